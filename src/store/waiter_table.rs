//! The keys and prefixes for whose next change clients wait, and the readers of the log that serve them.

use std::collections::BTreeMap;
use std::ops::Bound;
use std::sync::{Arc, Mutex, MutexGuard, OnceLock};
use std::time::Duration;

use tokio::sync::{Semaphore, watch};

use super::cursor::FeedCursor;
use crate::model::Instant;

/// Maximum number of waiting clients that read their keys again at once. One change can wake thousands of them, and
/// other clients must not queue behind all of these.
const READERS_MAX: usize = 8;
/// Minimum length of a [`QuietSpan`]. The followers of a busier prefix have recent cursors of their own.
const QUIET_TIME_MIN: Duration = Duration::from_secs(1);

/// One key, or all keys with a prefix.
#[derive(Clone, Debug)]
pub(crate) struct KeySelection {
    /// A key, or the beginning of keys.
    pub start: Vec<u8>,
    pub is_prefix: bool,
}

/// The waiting clients of a store.
pub(super) struct WaiterTable {
    entries: Mutex<WaiterEntries>,
    pub readers: Semaphore,
    /// See [`Store::cursor_interval`](super::state::Store::cursor_interval).
    pub cursor_interval: OnceLock<Duration>,
}

/// A channel for each key or prefix, which wakes its clients.
type Wakeups<T = ()> = BTreeMap<Vec<u8>, watch::Sender<T>>;

#[derive(Default)]
pub(super) struct WaiterEntries {
    keys: Wakeups,
    prefixes: Wakeups,
    /// Unlike waiters, followers also hear of the rows of collections.
    followers: Wakeups<FollowerWakeups>,
    /// The readers of the log, by prefix. Followers hold the receivers.
    pub shared_readers: BTreeMap<Vec<u8>, watch::Sender<ReaderProgress>>,
}

/// How far a shared reader has woken its clients.
#[derive(Clone, Default)]
pub(super) struct ReaderProgress {
    /// Grows whenever the reader may have passed a change without waking its clients.
    pub epoch: u64,
    /// The cursor with which it has last reached the end of the changes in this epoch.
    pub cursor: Option<Arc<FeedCursor>>,
    /// The time of this report.
    pub at: Instant,
}

/// The wakeups of the followers of one prefix.
#[derive(Default)]
pub(super) struct FollowerWakeups {
    pub count: u64,
    /// The time of the reader's progress before the last wakeup.
    last_at: Instant,
    /// The latest pause between two wakeups.
    pub quiet: Option<QuietSpan>,
}

/// A part of the log without a change of a prefix. A follower skips it, because a garbage collection may have passed its beginning.
pub(super) struct QuietSpan {
    /// The number of wakeups before it.
    pub after: u64,
    pub end: ReaderProgress,
}

impl FollowerWakeups {
    fn add(&mut self, before: &ReaderProgress) {
        if before.at.since(self.last_at) >= QUIET_TIME_MIN {
            self.quiet = Some(QuietSpan { after: self.count, end: before.clone() });
        }
        self.count += 1;
        self.last_at = before.at;
    }
}

impl Default for WaiterTable {
    fn default() -> WaiterTable {
        WaiterTable {
            entries: Mutex::default(),
            readers: Semaphore::new(READERS_MAX),
            cursor_interval: OnceLock::new(),
        }
    }
}

impl WaiterTable {
    pub fn entries(&self) -> MutexGuard<'_, WaiterEntries> {
        self.entries.lock().expect("nothing panics while holding it")
    }
}

impl WaiterEntries {
    pub fn add(&mut self, selection: &KeySelection) -> watch::Receiver<()> {
        self.of(selection).entry(selection.start.clone()).or_default().subscribe()
    }

    /// Removes a selection if nobody waits for it any more.
    pub fn release(&mut self, selection: &KeySelection) {
        remove_if_unused(self.of(selection), &selection.start);
    }

    fn of(&mut self, selection: &KeySelection) -> &mut Wakeups {
        if selection.is_prefix { &mut self.prefixes } else { &mut self.keys }
    }

    pub fn add_follower(&mut self, prefix: &[u8]) -> watch::Receiver<FollowerWakeups> {
        self.followers.entry(prefix.to_vec()).or_default().subscribe()
    }

    /// Removes a prefix if it has no follower any more.
    pub fn release_follower(&mut self, prefix: &[u8]) {
        remove_if_unused(&mut self.followers, prefix);
    }

    /// The number of followers of exactly this prefix.
    pub fn followers_of(&self, prefix: &[u8]) -> usize {
        self.followers.get(prefix).map_or(0, watch::Sender::receiver_count)
    }

    /// Whether a reader follows all keys that begin with `start`.
    pub fn has_reader_of(&self, start: &[u8]) -> bool {
        above(&self.shared_readers, start).next().is_some()
    }

    /// Whether a waiter has keys that all have this prefix.
    pub fn has_waiter_below(&self, prefix: &[u8]) -> bool {
        below(&self.keys, prefix).chain(below(&self.prefixes, prefix)).next().is_some()
    }

    pub fn wake_waiters(&self, key: &[u8]) {
        for sender in above(&self.prefixes, key).chain(self.keys.get(key)) {
            sender.send_replace(());
        }
    }

    pub fn wake_waiters_below(&self, prefix: &[u8]) {
        for sender in below(&self.keys, prefix).chain(below(&self.prefixes, prefix)) {
            sender.send_replace(());
        }
    }

    /// `before` is the last progress of the reader that has found the change.
    pub fn wake_followers(&self, key: &[u8], before: &ReaderProgress) {
        for sender in above(&self.followers, key) {
            sender.send_modify(|wakeups| wakeups.add(before));
        }
    }

    /// Wakes the followers that a reader serves: all below its prefix, or only those of exactly that prefix.
    pub fn wake_served_followers(&self, prefix: &[u8], serves_all: bool, before: &ReaderProgress) {
        let wake =
            |sender: &watch::Sender<FollowerWakeups>| sender.send_modify(|wakeups| wakeups.add(before));
        if serves_all {
            below(&self.followers, prefix).for_each(wake);
        } else if let Some(sender) = self.followers.get(prefix) {
            wake(sender);
        }
    }
}

fn remove_if_unused<T>(wakeups: &mut Wakeups<T>, start: &[u8]) {
    if wakeups.get(start).is_some_and(watch::Sender::is_closed) {
        wakeups.remove(start);
    }
}

/// The entries whose names begin with `prefix`.
fn below<'a, T>(wakeups: &'a Wakeups<T>, prefix: &'a [u8]) -> impl Iterator<Item = &'a watch::Sender<T>> {
    let later = wakeups.range::<[u8], _>((Bound::Included(prefix), Bound::Unbounded));
    later.take_while(move |(start, _)| start.starts_with(prefix)).map(|(_, sender)| sender)
}

/// The entries with whose names `key` begins. The cost does not grow with the length of the key.
fn above<'a, T>(entries: &'a BTreeMap<Vec<u8>, T>, key: &'a [u8]) -> impl Iterator<Item = &'a T> {
    let mut end = Bound::Included(key);
    std::iter::from_fn(move || {
        loop {
            let (name, entry) = entries.range::<[u8], _>((Bound::Unbounded, end)).next_back()?;
            let shared = name.iter().zip(key).take_while(|(one, other)| one == other).count();
            if shared == name.len() {
                end = Bound::Excluded(name);
                return Some(entry);
            }
            // A longer prefix of the key would sort after this name.
            end = Bound::Included(&key[..shared]);
        }
    })
}

#[cfg(test)]
mod tests {
    use proptest::collection::{btree_set, vec};
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn a_key_finds_all_its_prefixes(names in btree_set(vec(0..3_u8, 0..5), 0..40), key in vec(0..3_u8, 0..6)) {
            let entries = BTreeMap::from_iter(names.iter().map(|name| (name.clone(), name)));
            let expected = Vec::from_iter(names.iter().rev().filter(|name| key.starts_with(name)));
            prop_assert_eq!(Vec::from_iter(above(&entries, &key).copied()), expected);
        }
    }
}
