//! The one budget for the bytes of requests and replies, of all protocols.
//!
//! A client may hold at most as much as it leaves free, so large holders never lock out smaller ones. One client at a time has
//! the *pass*, with which its bytes lie outside the budget. That client never waits for another, so clients that each hold
//! a part cannot deadlock. The pass goes to waiting clients in order, so none of them starves.

use std::pin::pin;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::sync::{Arc, Mutex, MutexGuard};

use tokio::sync::{Notify, OwnedSemaphorePermit, Semaphore};

use super::error::{Cause, StoreError};

/// A part up to this size is not counted. The number of connections limits the sum of such parts.
pub(crate) const UNCOUNTED_BYTES_MAX: usize = 64 << 10;
/// The budget of a node with the default of the setting `memory`.
const DEFAULT_BYTES: usize = 128 << 20;
/// The body of the largest batch fits into this without the pass, which its response may need.
const BUDGET_BYTES_MIN: usize = 32 << 20;
/// Maximum size of the requests, and of the replies, of one pipeline.
const PIPELINE_BYTES_MAX: usize = 256 << 20;

/// The memory for requests and replies. Clones share it.
#[derive(Clone, Debug, Default)]
pub(crate) struct ByteBudget(Arc<SharedBudget>);

#[derive(Debug)]
struct SharedBudget {
    ledger: Mutex<Ledger>,
    pass: Arc<Semaphore>,
    freed: Notify,
}

#[derive(Debug)]
struct Ledger {
    bytes_max: usize,
    /// The bytes of all clients but the one with the pass.
    used: usize,
    /// The number of times that a client has found no room.
    refusals: u64,
    waiting: usize,
}

/// Some bytes of one client. They go back to the budget when this is dropped.
#[derive(Debug)]
pub(crate) struct HeldBytes {
    client: Arc<BudgetClient>,
    bytes: AtomicUsize,
}

#[derive(Debug)]
struct BudgetClient {
    budget: ByteBudget,
    account: Mutex<Account>,
}

#[derive(Debug, Default)]
struct Account {
    /// The sum of the client's counted parts.
    bytes: usize,
    pass: Option<OwnedSemaphorePermit>,
}

/// The way in which a client grows if the budget has no room.
enum Excess {
    Refused,
    /// With the pass, if that is free.
    FreePass,
    Pass(OwnedSemaphorePermit),
    /// With the pass or without it.
    Forced,
}

/// Counts a client as waiting until it is dropped.
struct WaitingClient<'a>(&'a ByteBudget);

impl Default for SharedBudget {
    fn default() -> SharedBudget {
        let ledger = Ledger { bytes_max: DEFAULT_BYTES, used: 0, refusals: 0, waiting: 0 };
        SharedBudget { ledger: Mutex::new(ledger), pass: Arc::new(Semaphore::new(1)), freed: Notify::new() }
    }
}

impl ByteBudget {
    /// Takes a quarter of the setting `memory`.
    pub fn follow_memory(&self, memory: usize) {
        self.set_bytes_max((memory / 4).max(BUDGET_BYTES_MIN));
    }

    pub fn set_bytes_max(&self, bytes_max: usize) {
        self.ledger().bytes_max = bytes_max;
    }

    pub fn bytes_max(&self) -> usize {
        self.ledger().bytes_max
    }

    /// Maximum size of the requests, and of the replies, of one pipeline. It bounds the client with the pass.
    pub fn pipeline_bytes_max(&self) -> usize {
        self.bytes_max().saturating_mul(2).clamp(2 * BUDGET_BYTES_MIN, PIPELINE_BYTES_MAX)
    }

    /// The first, empty part of a new client.
    pub fn hold(&self) -> HeldBytes {
        let client = BudgetClient { budget: self.clone(), account: Mutex::default() };
        HeldBytes { client: Arc::new(client), bytes: AtomicUsize::new(0) }
    }

    /// Waits for `pause`, and tells whether a client has lacked room meanwhile.
    pub async fn is_short_during(&self, pause: impl Future<Output = ()>) -> bool {
        let before = self.ledger().refusals;
        pause.await;
        let ledger = self.ledger();
        ledger.waiting > 0 || ledger.refusals != before
    }

    /// The error for a client that gets no room.
    pub fn refusal(&self) -> StoreError {
        let bytes_max = self.bytes_max();
        let text = format!(
            "the requests and replies of other clients fill their {} MiB of `memory`; nothing was changed",
            bytes_max >> 20
        );
        StoreError::new(Cause::Busy(bytes_max), text)
    }

    /// Whether no client holds any counted bytes.
    #[cfg(test)]
    pub fn is_unused(&self) -> bool {
        self.ledger().used == 0 && self.0.pass.available_permits() == 1
    }

    fn ledger(&self) -> MutexGuard<'_, Ledger> {
        self.0.ledger.lock().expect("nothing panics while holding it")
    }
}

impl HeldBytes {
    /// Another, empty part of the same client.
    pub fn sibling(&self) -> HeldBytes {
        HeldBytes { client: Arc::clone(&self.client), bytes: AtomicUsize::new(0) }
    }

    pub fn budget(&self) -> &ByteBudget {
        &self.client.budget
    }

    pub fn bytes(&self) -> usize {
        self.bytes.load(Relaxed)
    }

    pub fn has_pass(&self) -> bool {
        self.account().pass.is_some()
    }

    /// Changes the size, unless that needs a wait.
    pub fn try_resize(&self, bytes: usize) -> bool {
        self.change(bytes, Excess::FreePass)
    }

    /// Changes the size at once: for fewer bytes, and for bytes that exist and must not be dropped.
    pub fn set(&self, bytes: usize) {
        self.change(bytes, Excess::Forced);
    }

    /// Waits for room or for the pass, and changes the size.
    pub async fn resize(&self, bytes: usize) {
        if self.try_resize(bytes) {
            return;
        }
        tokio::select! {
            biased;
            pass = Arc::clone(&self.budget().0.pass).acquire_owned() => {
                self.change(bytes, Excess::Pass(pass.expect("it is never closed")));
            }
            () = self.resize_without_pass(bytes) => {}
        }
    }

    /// Like [`HeldBytes::resize`], for a client that may keep the bytes for any time.
    pub async fn resize_without_pass(&self, bytes: usize) {
        let (budget, mut waiting) = (self.budget(), None);
        loop {
            let freed = pin!(budget.0.freed.notified());
            if self.change(bytes, Excess::Refused) {
                return;
            }
            waiting.get_or_insert_with(|| WaitingClient::new(budget));
            freed.await;
        }
    }

    fn change(&self, bytes: usize, excess: Excess) -> bool {
        let counted = |bytes: usize| bytes.saturating_sub(UNCOUNTED_BYTES_MAX);
        let (old, new) = (counted(self.bytes()), counted(bytes));
        let is_changed = old == new || self.budget().change(&mut self.account(), old, new, excess);
        if is_changed {
            self.bytes.store(bytes, Relaxed);
        }
        is_changed
    }

    fn account(&self) -> MutexGuard<'_, Account> {
        self.client.account.lock().expect("nothing panics while holding it")
    }
}

impl ByteBudget {
    /// Changes one part of an account from `old` to `new` bytes.
    fn change(&self, account: &mut Account, old: usize, new: usize, excess: Excess) -> bool {
        let mut ledger = self.ledger();
        let (total, before) = (account.bytes - old + new, ledger.used);
        let others = before - if account.pass.is_some() { 0 } else { account.bytes };
        let fits = total <= ledger.bytes_max.saturating_sub(others) / 2;
        if new < old {
            account.pass.take_if(|_| fits);
        } else if !fits && account.pass.is_none() {
            let is_forced = matches!(excess, Excess::Forced);
            account.pass = match excess {
                Excess::Refused => None,
                Excess::FreePass | Excess::Forced => Arc::clone(&self.0.pass).try_acquire_owned().ok(),
                Excess::Pass(pass) => Some(pass),
            };
            if account.pass.is_none() && !is_forced {
                ledger.refusals += 1;
                return false;
            }
        }
        account.bytes = total;
        ledger.used = others + if account.pass.is_some() { 0 } else { total };
        if ledger.used < before {
            self.0.freed.notify_waiters();
        }
        true
    }
}

impl Drop for HeldBytes {
    fn drop(&mut self) {
        self.set(0);
    }
}

impl<'a> WaitingClient<'a> {
    fn new(budget: &'a ByteBudget) -> WaitingClient<'a> {
        budget.ledger().waiting += 1;
        WaitingClient(budget)
    }
}

impl Drop for WaitingClient<'_> {
    fn drop(&mut self) {
        self.0.ledger().waiting -= 1;
    }
}

#[cfg(test)]
#[path = "byte_budget_tests.rs"]
mod tests;
