//! The parts of a process on which a store runs, and the way to its node.

use std::fmt;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use arc_swap::ArcSwapOption;
use tokio::sync::{Mutex, MutexGuard, Semaphore, SemaphorePermit, oneshot, watch};

use super::byte_budget::ByteBudget;
use super::cache_sizes::CacheFigures;
use super::client_pool::ClientPool;
use super::dead_keys::DeadElsewhere;
use super::dead_sums::DeadSums;
use super::disk::SharedReader;
use super::error::{Cause, StoreError};
use super::holds::{HoldTable, HoldWait, KeyHold, OVERDUE_AFTER};
use super::lagging::LaggingCursors;
use super::settings_look::SettingsLook;
use super::turn_taking::TurnTakingReader;
use super::waiter_table::WaiterTable;
use crate::driver::{Clock, DurableNotifier, MAILBOX_MAX, Mailbox, NoAnswer, PendingReply, Tasks};
use crate::model::key_scope::KeyScope;
use crate::model::{
    Instant, Key, LinkStatus, MajorityPrefixes, PartitionId, Placement, Policies, Policy, Reply, Request,
    Version, WallTime,
};
use crate::storage::{Read, StorageError, rows};

/// Maximum time to wait for the node's reply, in addition to what the request itself allows.
const REPLY_TIMEOUT: Duration = Duration::from_secs(30);
/// Interval between two looks at the links, once that time has passed.
const TRANSFER_LOOK_INTERVAL: Duration = Duration::from_secs(5);
/// Maximum number of scans at once; further ones wait. A scan takes a thread and up to 32 MiB.
const SCANS_MAX: usize = 4;
/// Maximum number of threads for long reads of commands; further ones wait.
const LONG_READS_MAX: usize = 4;
/// Maximum number of prefixes that are being deleted at once.
pub(super) const PREFIX_DELETES_MAX: u32 = 64;
/// Maximum number of requests of batches, pipelines and embedding programs that wait for the node. The rest of its
/// mailbox is left to single HTTP requests.
const QUOTA_MAX: usize = MAILBOX_MAX * 3 / 4;
/// Number of locks at which transactions take turns. Keys share them.
const KEY_TURNS: usize = 256;

/// The keys and values of a cluster, as one node serves them. Clones share the node.
///
/// Every answer is true for this node, or an error: a node that is still copying data does not report a key as absent,
/// or a listing as complete. A write is durable on this node when it returns, and reaches the others soon after.
#[derive(Clone)]
pub struct Store(pub(super) Arc<StoreState>);

/// The parts of a process on which a store runs.
#[doc(hidden)]
#[non_exhaustive]
pub struct StoreParts {
    /// Sends requests to the node.
    pub mailbox: Mailbox,
    /// Reads durable data without a request to the node's loop.
    pub reader: SharedReader,
    /// The process's clock.
    pub clock: Arc<dyn Clock>,
    /// The process's tasks and threads.
    pub tasks: Arc<dyn Tasks>,
    /// Wakes watches after a turn has become durable.
    pub notifier: DurableNotifier,
    /// Conflict policies by key prefix.
    pub policies: Policies,
    /// The keys whose writes all need a majority.
    pub majority_prefixes: MajorityPrefixes,
    /// Placement rules, which assign keys to nodes.
    pub placement: Placement,
    /// Largest value in bytes; at most [`Version::VALUE_BYTES_MAX`].
    pub value_bytes_max: usize,
    /// Called for each read of a record that fails its checksum.
    pub on_corrupt_read: Box<dyn Fn() + Send + Sync>,
    /// Bearer tokens of clients.
    #[cfg(feature = "server")]
    pub tokens: super::tokens::Tokens,
}

pub(super) struct StoreState {
    /// `None` once the store is closed. The node's loop ends when no mailbox is left.
    mailbox: ArcSwapOption<Mailbox>,
    reader: SharedReader,
    pub clock: Arc<dyn Clock>,
    pub tasks: Arc<dyn Tasks>,
    pub notifier: DurableNotifier,
    pub policies: Policies,
    pub majority_prefixes: MajorityPrefixes,
    pub placement: Placement,
    pub value_bytes_max: usize,
    pub on_corrupt_read: Box<dyn Fn() + Send + Sync>,
    #[cfg(feature = "server")]
    tokens: super::tokens::Tokens,
    is_closed: watch::Sender<bool>,
    /// Whether this node has seed nodes, and does not know yet whether they have data.
    pub expects_contact: AtomicBool,
    /// Whether this node has passed a health check. A member that joins later does not make it fail again.
    pub was_ready: AtomicBool,
    /// Whether this process has made or served a call between nodes.
    pub has_called: AtomicBool,
    pub last_look: ArcSwapOption<SettingsLook>,
    pub holds: Arc<HoldTable>,
    key_turns: [Mutex<()>; KEY_TURNS],
    scans: Arc<Semaphore>,
    pub long_reads: Arc<Semaphore>,
    byte_budget: ByteBudget,
    /// See [`TurnTakingReader`].
    pub wide_turn: std::sync::Mutex<()>,
    quota: Semaphore,
    pub prefix_deletes: Arc<Semaphore>,
    pub lagging: LaggingCursors,
    pub caches: CacheFigures,
    pub waiters: WaiterTable,
    pub dead_sums: DeadSums,
    pub dead_elsewhere: DeadElsewhere,
    redis_pool: ClientPool,
    /// The last answer of the node to [`Request::AwaitChanges`].
    pub change_signal: watch::Sender<u64>,
    /// Lets one feed at a time wait for the next answer, on behalf of all.
    pub signal_turn: Mutex<()>,
}

/// Allows one scan. Clones share it, so that a thread keeps it after its client has left.
pub(super) type ScanPermit = Arc<tokio::sync::OwnedSemaphorePermit>;

impl StoreParts {
    /// The parts of a node with the default policy, and without placement rules and tokens.
    pub fn new(
        mailbox: Mailbox,
        reader: SharedReader,
        clock: Arc<dyn Clock>,
        tasks: Arc<dyn Tasks>,
    ) -> StoreParts {
        StoreParts {
            mailbox,
            reader,
            clock,
            tasks,
            notifier: DurableNotifier::default(),
            policies: Policies::default(),
            majority_prefixes: MajorityPrefixes::default(),
            placement: Placement::default(),
            value_bytes_max: Version::VALUE_BYTES_MAX,
            on_corrupt_read: Box::new(|| {}),
            #[cfg(feature = "server")]
            tokens: Default::default(),
        }
    }

    /// The store on these parts.
    pub fn into_store(self) -> Store {
        assert!(self.value_bytes_max <= Version::VALUE_BYTES_MAX, "accepted values must fit into storage");
        Store(Arc::new(StoreState {
            mailbox: ArcSwapOption::from_pointee(self.mailbox),
            reader: self.reader,
            clock: self.clock,
            tasks: self.tasks,
            notifier: self.notifier,
            policies: self.policies,
            majority_prefixes: self.majority_prefixes,
            placement: self.placement,
            value_bytes_max: self.value_bytes_max,
            on_corrupt_read: self.on_corrupt_read,
            #[cfg(feature = "server")]
            tokens: self.tokens,
            is_closed: watch::Sender::new(false),
            expects_contact: AtomicBool::new(false),
            was_ready: AtomicBool::new(false),
            has_called: AtomicBool::new(false),
            last_look: ArcSwapOption::empty(),
            holds: Arc::default(),
            key_turns: std::array::from_fn(|_| Mutex::new(())),
            scans: Arc::new(Semaphore::new(SCANS_MAX)),
            long_reads: Arc::new(Semaphore::new(LONG_READS_MAX)),
            byte_budget: ByteBudget::default(),
            wide_turn: Default::default(),
            quota: Semaphore::new(QUOTA_MAX),
            prefix_deletes: Arc::new(Semaphore::new(PREFIX_DELETES_MAX as usize)),
            lagging: LaggingCursors::default(),
            caches: Default::default(),
            redis_pool: ClientPool::default(),
            waiters: WaiterTable::default(),
            dead_sums: Default::default(),
            dead_elsewhere: Default::default(),
            change_signal: watch::Sender::new(0),
            signal_turn: Mutex::new(()),
        }))
    }
}

impl fmt::Debug for Store {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Store").finish_non_exhaustive()
    }
}

impl Store {
    pub(crate) fn byte_budget(&self) -> &ByteBudget {
        &self.0.byte_budget
    }

    pub(crate) fn redis_pool(&self) -> &ClientPool {
        &self.0.redis_pool
    }

    /// Sends a request to the node and waits for its reply, for at most `allowed` plus [`REPLY_TIMEOUT`].
    pub(crate) async fn ask(&self, request: Request, allowed: Duration) -> Result<Reply, StoreError> {
        self.finish(self.send(request)?, allowed).await
    }

    /// Sends a request to the node, which handles requests in this order. Clients' writes go through [`Store::start`].
    pub(crate) fn send(&self, request: Request) -> Result<PendingReply, StoreError> {
        let mailbox = self.0.mailbox.load();
        Ok(mailbox.as_ref().ok_or(NoAnswer::Stopped)?.send(request)?)
    }

    /// Like [`Store::send`], once no transaction with one of its keys is away.
    pub(super) async fn send_write(&self, request: Request) -> Result<PendingReply, StoreError> {
        self.send_past_holds(|request| KeyScope::of(request.keys().cloned()), request).await
    }

    /// Like [`Store::send_write`], for a request that uses these keys.
    pub(super) async fn send_past_holds(
        &self,
        keys: impl FnOnce(&Request) -> KeyScope,
        request: Request,
    ) -> Result<PendingReply, StoreError> {
        let scope = {
            let (_frozen, away) = (self.0.holds.freeze(), self.0.holds.away());
            let scope = if away.is_empty() { KeyScope::default() } else { keys(&request) };
            if !away.iter().any(|held| held.scope.overlaps(&scope)) {
                return self.send(request);
            }
            scope
        };
        let _hold = Box::pin(self.hold_here(scope, HoldWait::UntilAnswer)).await;
        self.send(request)
    }

    /// Waits for the transactions with one of these keys that are away, and lets no further one leave.
    pub(crate) async fn hold_here(&self, scope: KeyScope, wait: HoldWait) -> KeyHold {
        self.0.holds.hold(scope, None, wait).await
    }

    /// Waits for a call to another node, and then ends the hold of its keys.
    pub(super) async fn await_away<T>(&self, hold: KeyHold, call: impl Future<Output = T>) -> T {
        let mut call = std::pin::pin!(call);
        tokio::select! {
            biased;
            answer = &mut call => return answer,
            () = self.sleep(OVERDUE_AFTER) => hold.set_overdue(),
        }
        call.await
    }

    /// Waits for the reply to a request, for at most `allowed` plus [`REPLY_TIMEOUT`].
    pub(crate) async fn finish(&self, reply: PendingReply, allowed: Duration) -> Result<Reply, StoreError> {
        self.finish_with(reply, allowed, |limit| self.sleep(limit)).await
    }

    /// Like [`Store::finish`], but `timer` waits for the time limit.
    pub(crate) async fn finish_with<F: Future<Output = ()>>(
        &self,
        mut reply: PendingReply,
        allowed: Duration,
        timer: impl FnOnce(Duration) -> F,
    ) -> Result<Reply, StoreError> {
        let limit = allowed.saturating_add(REPLY_TIMEOUT);
        // The replies to a pipeline arrive together, so most of them need no timer.
        let reply = match reply.try_take() {
            Some(reply) => reply?,
            None => tokio::select! {
                biased;
                reply = reply.wait() => reply?,
                () = async {
                    timer(limit).await;
                    Box::pin(self.outwait_transfers()).await;
                } => {
                    let detail = format!("the node did not reply within {} s", limit.as_secs());
                    return Err(StoreError::new(Cause::Timeout, detail));
                }
            },
        };
        match reply {
            Reply::Refused(refusal) => Err(refusal.into()),
            reply => Ok(reply),
        }
    }

    /// Waits while the node works, and one of its links moves a backlog. A forwarded request or its reply may be part of that.
    async fn outwait_transfers(&self) {
        let is_moving = |link: &LinkStatus| link.backlog > 0 && link.stalled < REPLY_TIMEOUT;
        while self.is_partitioned()
            && let Ok(mut status) = self.send(Request::Status)
        {
            self.sleep(TRANSFER_LOOK_INTERVAL).await;
            let Some(Ok(Reply::Status(status))) = status.try_take() else { return };
            if !status.peers.iter().filter_map(|peer| peer.link.as_ref()).any(is_moving) {
                return;
            }
        }
    }

    /// Waits until `count` more requests may wait for the node.
    pub(crate) async fn reserve(&self, count: usize) -> SemaphorePermit<'_> {
        self.0.quota.acquire_many(count.min(QUOTA_MAX) as u32).await.expect("it is never closed")
    }

    /// Like [`Store::reserve`], for a caller that must not wait because it holds a part of the quota.
    pub(crate) fn try_reserve(&self, count: usize) -> Option<SemaphorePermit<'_>> {
        self.0.quota.try_acquire_many(count.min(QUOTA_MAX) as u32).ok()
    }

    /// Reads from a durable snapshot.
    pub(super) fn snapshot<T>(
        &self,
        read: impl FnOnce(&dyn Read) -> Result<T, StorageError>,
    ) -> Result<T, StoreError> {
        self.0
            .reader
            .read(read)
            .map_err(|error| if self.is_closed() { NoAnswer::Stopped.into() } else { error })
    }

    /// Like [`Store::snapshot`]. `read` also learns whether the snapshot may lack keys, because this node is still
    /// copying those that every member holds.
    pub(super) fn snapshot_of_keys<T>(
        &self,
        read: impl FnOnce(&dyn Read, bool) -> Result<T, StorageError>,
    ) -> Result<T, StoreError> {
        self.snapshot(|disk| {
            let disk: &dyn Read = &TurnTakingReader::new(disk, &self.0.wide_turn);
            read(disk, rows::may_lack_keys(disk)?)
        })
    }

    /// Whether this node is still copying the keys that every member holds.
    pub(crate) fn is_filling(&self) -> Result<bool, StoreError> {
        self.snapshot(|disk| rows::may_lack_keys(disk))
    }

    /// Waits until fewer than [`SCANS_MAX`] scans run.
    pub(super) async fn scan_permit(&self) -> ScanPermit {
        Arc::new(Arc::clone(&self.0.scans).acquire_owned().await.expect("it is never closed"))
    }

    /// Runs a long read on a blocking thread, at most [`SCANS_MAX`] at once.
    pub(crate) async fn heavy<T: Send + 'static>(
        &self,
        read: impl FnOnce(&Store) -> Result<T, StoreError> + Send + 'static,
    ) -> Result<T, StoreError> {
        let permit = self.scan_permit().await;
        // The permit stays with the result, so that results cannot pile up.
        Ok(self.blocking(move |store| Ok((read(store)?, permit))).await?.0)
    }

    /// Runs `work` on a blocking thread.
    pub(crate) async fn blocking<T: Send + 'static>(
        &self,
        work: impl FnOnce(&Store) -> Result<T, StoreError> + Send + 'static,
    ) -> Result<T, StoreError> {
        let (store, (sender, result)) = (self.clone(), oneshot::channel());
        // The caller may have stopped waiting.
        self.0.tasks.spawn_blocking(Box::new(move || drop(sender.send(work(&store)))));
        result.await.unwrap_or_else(|_| Err(StoreError::panicked()))
    }

    /// Ends all watches, and lets the node's loop end. Later calls fail.
    pub(crate) fn close(&self) {
        self.0.is_closed.send_replace(true);
        self.0.mailbox.store(None);
        self.0.reader.set(None);
    }

    pub(crate) fn is_closed(&self) -> bool {
        *self.0.is_closed.borrow()
    }

    /// Waits until no other transaction that had to fetch this key runs.
    pub(super) async fn key_turn(&self, key: &Key) -> MutexGuard<'_, ()> {
        self.0.key_turns[xxhash_rust::xxh3::xxh3_64(key.as_bytes()) as usize % KEY_TURNS].lock().await
    }

    /// Runs a task to its end.
    pub(crate) fn spawn(&self, task: impl Future<Output = ()> + Send + 'static) {
        self.0.tasks.spawn(Box::pin(task));
    }

    /// The time of the monotonic clock.
    pub(crate) fn uptime(&self) -> Instant {
        self.0.clock.now().mono
    }

    /// The size of the largest value, in bytes.
    pub(crate) fn value_bytes_max(&self) -> usize {
        self.0.value_bytes_max
    }

    /// Waits until the store is closed.
    pub(crate) async fn closed(&self) -> StoreError {
        // The sender lives as long as `self`.
        let _ = self.0.is_closed.subscribe().wait_for(|is_closed| *is_closed).await;
        NoAnswer::Stopped.into()
    }

    pub(crate) fn sleep(&self, time: Duration) -> impl Future<Output = ()> + Send + '_ {
        self.0.clock.sleep_until(Some(self.0.clock.now().mono + time))
    }

    /// The time of the node.
    pub(crate) fn now(&self) -> WallTime {
        self.0.notifier.time_at(self.0.clock.now()).wall
    }

    pub(crate) fn policy(&self, key: &Key) -> Policy {
        self.0.policies.of(key)
    }

    /// Whether nodes hold only some of the keys.
    pub(crate) fn is_partitioned(&self) -> bool {
        !self.0.placement.is_empty()
    }

    /// Whether this node may not hold a key.
    pub(super) fn is_placed(&self, key: &Key) -> bool {
        self.partition_of(key) != PartitionId::UNPLACED
    }

    pub(crate) fn partition_of(&self, key: &Key) -> PartitionId {
        self.0.placement.partition_of(key.as_bytes())
    }

    /// The partitions that can contain keys with a prefix.
    pub(super) fn partitions_below(&self, prefix: &[u8]) -> Vec<PartitionId> {
        let (mut partitions, has_others) = self.0.placement.below(prefix);
        partitions.extend(has_others.then_some(PartitionId::UNPLACED));
        partitions
    }

    /// The bearer tokens of clients.
    #[cfg(feature = "server")]
    pub(crate) fn tokens(&self) -> &super::tokens::Tokens {
        &self.0.tokens
    }
}
