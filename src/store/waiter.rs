//! Lets clients wait for the next change of a key or a prefix. A few tasks follow the changes for all of them, so an idle
//! client costs nothing but its entry in a table.

use std::time::Duration;

use tokio::sync::{SemaphorePermit, watch};

use super::error::StoreError;
use super::feed::RETRY_PAUSE;
use super::state::Store;
use super::waiter_table::KeySelection;

/// Minimum interval between two looks at the end of the changes, so that a busy node reads several together.
const PAUSE: Duration = Duration::from_millis(10);
/// Maximum number of prefixes that are followed on their own, so that other keys cross no link. One further task follows all keys.
const FOLLOWED_MAX: usize = 32;

/// A client that waits for changes.
pub(crate) struct Waiter {
    store: Store,
    selection: KeySelection,
    /// `None` only while it is dropped.
    changes: Option<watch::Receiver<()>>,
}

impl Store {
    /// Registers a client. It misses no change after a read that it begins later.
    pub(crate) fn waiter(&self, selection: KeySelection) -> Waiter {
        let mut entries = self.0.waiters.entries();
        let changes = Some(entries.add(&selection));
        if !entries.followed.iter().any(|prefix| selection.start.starts_with(prefix)) {
            let is_apart = self.is_partitioned() && entries.followed.len() < FOLLOWED_MAX;
            let prefix = if is_apart { selection.start.clone() } else { Vec::new() };
            entries.followed.insert(prefix.clone());
            drop(entries);
            self.0.tasks.spawn(Box::pin(self.clone().follow_for_waiters(prefix)));
        }
        Waiter { store: self.clone(), selection, changes }
    }

    /// Wakes the clients below a prefix until none is left. The first step is a reset, which wakes those that have read before it.
    async fn follow_for_waiters(self, prefix: Vec<u8>) {
        let mut feed = self.all_notifications(&prefix);
        loop {
            let step = feed.look().await;
            {
                let mut entries = self.0.waiters.entries();
                if !entries.has_below(&prefix) {
                    entries.followed.remove(&prefix);
                    return;
                }
                match &step {
                    Ok(Some(step)) if step.is_reset => entries.wake_below(&prefix),
                    Ok(Some(step)) => step.rows.iter().for_each(|row| entries.wake(row.key.as_bytes())),
                    Ok(None) | Err(_) => {}
                }
            }
            match step {
                Ok(Some(step)) if !step.is_whole => {}
                Ok(_) => {
                    self.sleep(PAUSE).await;
                    // The clients of a closed store leave by themselves.
                    let _ = feed.wait(Duration::MAX).await;
                }
                Err(_) => self.sleep(RETRY_PAUSE).await,
            }
        }
    }
}

impl Waiter {
    /// Waits until the keys may have changed since the last call. Fails if the store is closed.
    pub async fn changed(&mut self) -> Result<(), StoreError> {
        let changes = self.changes.as_mut().expect("it is not being dropped");
        tokio::select! {
            biased;
            error = self.store.closed() => Err(error),
            _ = changes.changed() => Ok(()),
        }
    }

    /// Waits until it is this client's turn to read its keys.
    pub async fn turn(&self) -> SemaphorePermit<'_> {
        self.store.0.waiters.readers.acquire().await.expect("it is never closed")
    }
}

impl Drop for Waiter {
    fn drop(&mut self) {
        self.changes = None;
        self.store.0.waiters.entries().release(&self.selection);
    }
}
