//! Follows the changes of the keys with a prefix.
//!
//! [`crate::protocol::changes`] finds the changes after a cursor. The node keeps no queue for a client. A slow client gets
//! the latest state of the keys that it missed. If the node cannot give it that, it tells the client to start over.

use std::time::Duration;

use tokio::sync::watch;

use super::cursor::{self, FeedCursor, INLINE_BYTES_MAX};
use super::disk;
use super::error::{Cause, StoreError};
use super::row::KeyRow;
use super::state::Store;
use crate::model::{CursorId, Instant, PartitionChanges, PartitionId, Reply, Request};
use crate::node::scan;
use crate::partitioned::change_filter;
use crate::protocol::changes::FollowedKeys;
pub(crate) use crate::protocol::changes::StepBounds;

/// Maximum number of keys in one step.
pub(crate) const KEYS_MAX: usize = 500;
/// The size of a step that stays in memory while its client does not read.
pub(crate) const SMALL_STEP: StepBounds = StepBounds { keys_max: KEYS_MAX, bytes_max: 64 << 10 };
/// Asks for a cursor only.
pub(super) const NO_KEYS: StepBounds = StepBounds { keys_max: 0, bytes_max: 0 };
/// Maximum number of log entries of other keys that one step passes on a snapshot.
const PASSED_ENTRIES_MAX: usize = 65_536;
/// Maximum interval between two reads of the disk, even if no notification about new data arrives.
pub(super) const LOOK_INTERVAL_MAX: Duration = Duration::from_secs(5);
/// The longest pause between two looks at partitions.
const PARTITIONS_INTERVAL: Duration = Duration::from_millis(100);
/// A look at partitions occupies the loops of nodes. The next one waits for this many times its duration.
const PAUSE_FACTOR: u32 = 10;
/// Pause after a look for notifications has failed.
pub(super) const RETRY_PAUSE: Duration = Duration::from_secs(1);

/// The changes that a reader has not received yet. Each change of the store wakes it, so clients use it through a
/// [`FeedFollower`](super::follower::FeedFollower).
pub(crate) struct Feed {
    pub(super) store: Store,
    cursor: FeedCursor,
    pub(super) prefix: Vec<u8>,
    bounds: StepBounds,
    purpose: FeedPurpose,
    /// Changes when there may be new changes.
    turns: watch::Receiver<u64>,
    /// The earliest time of the next look at partitions.
    next_look: Instant,
    /// Whether the client has to discard its state. The next step says so.
    is_reset: bool,
    /// The client's last cursor, if a node keeps it.
    kept: Option<CursorId>,
}

/// The use that a reader makes of the changes.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum FeedPurpose {
    /// It keeps a copy of the keys.
    Mirror,
    /// It keeps no state, and only wants to hear of changes. Those of unreachable partitions come later than others, and a
    /// reset leads to the present instead of the beginning.
    Notifications,
    /// Like `Notifications`, but the rows may lack their versions.
    Keys,
}

/// Some changes.
#[derive(Default)]
pub(crate) struct FeedStep {
    /// The changed keys with their current versions.
    pub rows: Vec<KeyRow>,
    /// The changed rows of collections.
    pub elements: Vec<KeyRow>,
    /// Whether nothing is left.
    pub is_whole: bool,
    /// Whether the client has to discard its state before it applies these changes.
    pub is_reset: bool,
    /// Whether unreachable partitions were left out. A mirror gets an error instead.
    pub is_partial: bool,
}

impl Store {
    /// The changes after a cursor of [`Feed::cursor`]. An empty cursor stands for the beginning.
    pub(crate) async fn feed(
        &self,
        prefix: &[u8],
        cursor: &[u8],
        bounds: StepBounds,
    ) -> Result<Feed, StoreError> {
        let Some((keeper, id)) = cursor::decode_kept(cursor) else {
            return self.feed_after(prefix, cursor, bounds);
        };
        let found = match self.ask(Request::Cursor { keeper, id }, Duration::ZERO).await {
            Ok(Reply::Cursor(found)) => found.filter(|found| CursorId::of(found) == id),
            Ok(other) => return Err(StoreError::unexpected(&other)),
            // The client must not depend on the return of that node.
            Err(error) if matches!(error.cause(), Cause::Refused(_)) => None,
            Err(error) => return Err(error),
        };
        Ok(match found {
            Some(cursor) => Feed { kept: Some(id), ..self.feed_after(prefix, &cursor, bounds)? },
            None => Feed { is_reset: true, ..self.new_feed(prefix, bounds) },
        })
    }

    /// The changes after a cursor of [`Feed::full_cursor`].
    pub(super) fn feed_after(
        &self,
        prefix: &[u8],
        cursor: &[u8],
        bounds: StepBounds,
    ) -> Result<Feed, StoreError> {
        let mut feed = self.new_feed(prefix, bounds);
        let has_other_rules = cursor::has_other_rules(cursor, &self.partitions_below(b""));
        match FeedCursor::decode(cursor, &self.partitions_below(prefix))? {
            Some(cursor) if !has_other_rules => feed.cursor = cursor,
            _ => feed.is_reset = true,
        }
        Ok(feed)
    }

    /// The changes from now on.
    pub(crate) async fn feed_from_now(&self, prefix: &[u8], bounds: StepBounds) -> Result<Feed, StoreError> {
        let mut feed = self.new_feed(prefix, bounds);
        feed.skip_to_now().await?;
        Ok(feed)
    }

    /// The changes from now on, for a client that keeps no state.
    pub(crate) async fn notifications(&self, prefix: &[u8]) -> Result<Feed, StoreError> {
        Ok(Feed { purpose: FeedPurpose::Notifications, ..self.feed_from_now(prefix, SMALL_STEP).await? })
    }

    /// Like [`Store::notifications`], but it takes large steps, begins with a reset, and cannot fail to begin.
    pub(super) fn all_notifications(&self, prefix: &[u8]) -> Feed {
        let bounds = StepBounds { keys_max: 4096, bytes_max: 1 << 20 };
        Feed { purpose: FeedPurpose::Notifications, is_reset: true, ..self.new_feed(prefix, bounds) }
    }

    /// Like [`Store::all_notifications`], for a reader that needs only the keys.
    pub(super) fn changed_keys(&self, prefix: &[u8]) -> Feed {
        Feed { purpose: FeedPurpose::Keys, ..self.all_notifications(prefix) }
    }

    /// Fails if this node is still copying keys with this prefix.
    pub(crate) fn check_filled(&self, prefix: &[u8]) -> Result<(), StoreError> {
        self.check_settings()?;
        let is_concerned = self.partitions_below(prefix).contains(&PartitionId::UNPLACED);
        if is_concerned && self.is_filling()? { Err(StoreError::filling()) } else { Ok(()) }
    }

    pub(super) fn new_feed(&self, prefix: &[u8], bounds: StepBounds) -> Feed {
        Feed {
            store: self.clone(),
            cursor: FeedCursor::for_all(&self.partitions_below(prefix), &[]),
            prefix: prefix.to_vec(),
            bounds,
            purpose: FeedPurpose::Mirror,
            turns: if self.is_partitioned() {
                self.0.change_signal.subscribe()
            } else {
                self.0.notifier.listen()
            },
            next_look: Instant::default(),
            is_reset: false,
            kept: None,
        }
    }

    /// Waits until a partition that this node has looked at may have changed, and then wakes all feeds.
    async fn await_changes(&self) {
        let turn = self.0.signal_turn.lock().await;
        let known = *self.0.change_signal.borrow();
        if let Ok(reply) = self.send(Request::AwaitChanges { known })
            && let Ok(Reply::Count(signal)) = reply.wait().await
        {
            self.0.change_signal.send_replace(signal);
            return;
        }
        drop(turn);
        self.sleep(PARTITIONS_INTERVAL).await;
    }

    /// The changes of each partition after its cursor, and the hybrid time. Those of keys without the prefix may be left out.
    pub(super) async fn changes_after(
        &self,
        prefix: &[u8],
        cursor: &FeedCursor,
        bounds: StepBounds,
        purpose: FeedPurpose,
    ) -> Result<(Vec<PartitionChanges>, u64), StoreError> {
        let after = cursor.0.clone();
        if !self.is_partitioned() {
            let prefix = prefix.to_vec();
            let look = move |store: &Store| {
                store.snapshot_of_keys(|disk, is_filling| {
                    if is_filling {
                        return Ok(Err(StoreError::filling()));
                    }
                    let has_records = purpose != FeedPurpose::Keys;
                    let keys = FollowedKeys { prefix: &prefix, passed_max: PASSED_ENTRIES_MAX, has_records };
                    let changes = scan::changes_of(disk, PartitionId::UNPLACED, &after[0].1, bounds, keys)?;
                    Ok(Ok((vec![changes], disk::read_millis(disk, store.now())?)))
                })?
            };
            return self.heavy(look).await;
        }
        let after = change_filter::with_prefix(after, prefix);
        let small = |number: usize| u32::try_from(number).unwrap_or(u32::MAX);
        let (keys_max, bytes_max) = (small(bounds.keys_max), small(bounds.bytes_max));
        let is_partial = purpose != FeedPurpose::Mirror;
        match self.ask(Request::Changes { after, keys_max, bytes_max, is_partial }, Duration::ZERO).await? {
            Reply::Changes(changes) => Ok((changes, self.millis()?)),
            other => Err(StoreError::unexpected(&other)),
        }
    }
}

/// If the caller of a method stops waiting, no change is lost.
impl Feed {
    /// The next changes, or `None` if this node has to catch up with the cursor first.
    pub async fn look(&mut self) -> Result<Option<FeedStep>, StoreError> {
        self.turns.mark_unchanged();
        loop {
            if self.is_reset && self.purpose != FeedPurpose::Mirror {
                self.skip_to_now().await?;
                self.is_reset = false;
                return Ok(Some(FeedStep { is_reset: true, ..FeedStep::default() }));
            }
            let began = self.store.uptime();
            let (parts, millis) =
                self.store.changes_after(&self.prefix, &self.cursor, self.bounds, self.purpose).await?;
            self.next_look =
                began + (self.store.uptime().since(began) * PAUSE_FACTOR).min(PARTITIONS_INTERVAL);
            // A client cannot go on while one partition is behind. Otherwise, it would never start over while the others
            // change all the time, and would miss the changes of this one.
            let stuck = || parts.iter().filter(|part| part.cursor.is_none());
            if stuck().next().is_none() {
                return Ok(Some(self.step(parts, millis)));
            }
            let state = &self.store.0;
            let is_overdue = || state.lagging.is_overdue(self.cursor.digest(), state.clock.now().mono);
            if self.is_reset || !stuck().any(|part| part.is_whole) && !is_overdue() {
                return Ok(None);
            }
            self.cursor.restart();
            self.is_reset = true;
        }
    }

    fn step(&mut self, parts: Vec<PartitionChanges>, millis: u64) -> FeedStep {
        self.cursor.advance(&parts);
        let is_whole = parts.iter().all(|part| part.is_whole);
        let is_partial = parts.len() < self.cursor.0.len();
        let records = parts.into_iter().flat_map(|part| part.changes);
        let wanted = records.filter(|record| record.key.as_bytes().starts_with(&self.prefix));
        let rows = wanted.map(|record| KeyRow::of(record, &self.store.0.policies, millis));
        let (rows, elements) = rows.partition(|row| row.key.row_part().is_none());
        FeedStep { rows, elements, is_whole, is_reset: std::mem::take(&mut self.is_reset), is_partial }
    }

    /// Moves to the cursor of another reader, which has reached the end of the changes and has found none for this feed.
    pub(super) fn adopt(&mut self, cursor: &FeedCursor) -> FeedStep {
        self.cursor.clone_from(cursor);
        FeedStep { is_whole: true, ..FeedStep::default() }
    }

    async fn skip_to_now(&mut self) -> Result<(), StoreError> {
        let (ends, _) = self.store.changes_after(b"", &self.cursor, NO_KEYS, self.purpose).await?;
        self.cursor.advance(&ends);
        Ok(())
    }

    /// Waits until there may be new changes, for at most `time`. Fails if the store is closed.
    pub async fn wait(&mut self, time: Duration) -> Result<(), StoreError> {
        let store = self.store.clone();
        self.wait_for_news(store.sleep(time.min(LOOK_INTERVAL_MAX))).await
    }

    /// Like [`Feed::wait`], but only `limit` makes up for news of another node that was lost.
    pub(super) async fn wait_for_news(&mut self, limit: impl Future<Output = ()>) -> Result<(), StoreError> {
        let Feed { store, turns, next_look, .. } = self;
        let changed = async {
            if store.is_partitioned() {
                store.0.clock.sleep_until(Some(*next_look)).await;
            }
            tokio::select! {
                biased;
                _ = turns.changed() => {}
                () = store.await_changes(), if store.is_partitioned() => {}
            }
        };
        tokio::select! {
            biased;
            error = store.closed() => return Err(error),
            () = changed => {}
            () = limit => {}
        }
        Ok(())
    }

    /// How far the client has come.
    pub fn position(&self) -> &FeedCursor {
        &self.cursor
    }

    /// The cursor from which a client continues after the steps so far, at any node. If it is long, this node keeps it.
    pub async fn cursor(&mut self) -> Result<Vec<u8>, StoreError> {
        let full = self.full_cursor();
        if full.len() <= INLINE_BYTES_MAX || !self.store.is_partitioned() {
            return Ok(full);
        }
        let id = CursorId::of(&full);
        let request = Request::KeepCursor { cursor: full.into(), replaces: self.kept.replace(id) };
        match self.store.ask(request, Duration::ZERO).await? {
            Reply::CursorKept(Some(keeper)) => Ok(cursor::encode_kept(&keeper, id)),
            Reply::CursorKept(None) => Ok(self.cursor.encode_short()),
            other => Err(StoreError::unexpected(&other)),
        }
    }

    /// Like [`Feed::cursor`], for a client that can store any number of bytes.
    pub fn full_cursor(&self) -> Vec<u8> {
        if self.is_reset {
            // The client has not heard of the reset yet, and must hear of it when it continues.
            return FeedCursor::lost();
        }
        if self.store.is_partitioned() { self.cursor.encode() } else { self.cursor.encode_whole() }
    }

    /// The cursor of a client that has discarded its state.
    pub fn first_cursor(&self) -> Vec<u8> {
        FeedCursor::default().encode_whole()
    }
}
