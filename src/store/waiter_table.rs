//! The keys and prefixes for whose next change clients wait, and the readers of the log that serve them.

use std::collections::BTreeMap;
use std::ops::Bound;
use std::sync::{Arc, Mutex, MutexGuard};

use tokio::sync::{Semaphore, watch};

use super::cursor::FeedCursor;
use crate::model::Instant;

/// Maximum number of waiting clients that read their keys again at once. One change can wake thousands of them, and
/// other clients must not queue behind all of these.
const READERS_MAX: usize = 8;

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
}

/// A channel for each key or prefix, which wakes its clients.
type Wakeups = BTreeMap<Vec<u8>, watch::Sender<()>>;

#[derive(Default)]
pub(super) struct WaiterEntries {
    keys: Wakeups,
    prefixes: Wakeups,
    /// Unlike waiters, followers also hear of the rows of collections.
    followers: Wakeups,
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

impl Default for WaiterTable {
    fn default() -> WaiterTable {
        WaiterTable { entries: Mutex::default(), readers: Semaphore::new(READERS_MAX) }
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

    pub fn add_follower(&mut self, prefix: &[u8]) -> watch::Receiver<()> {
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

    /// Wakes the waiters and followers of a plain key.
    pub fn wake(&self, key: &[u8]) {
        for sender in above(&self.prefixes, key).chain(self.keys.get(key)) {
            sender.send_replace(());
        }
        self.wake_followers(key);
    }

    pub fn wake_followers(&self, key: &[u8]) {
        for sender in above(&self.followers, key) {
            sender.send_replace(());
        }
    }

    pub fn wake_below(&self, prefix: &[u8]) {
        for wakeups in [&self.keys, &self.prefixes, &self.followers] {
            for sender in below(wakeups, prefix) {
                sender.send_replace(());
            }
        }
    }
}

fn remove_if_unused(wakeups: &mut Wakeups, start: &[u8]) {
    if wakeups.get(start).is_some_and(watch::Sender::is_closed) {
        wakeups.remove(start);
    }
}

/// The entries whose names begin with `prefix`.
fn below<'a>(wakeups: &'a Wakeups, prefix: &'a [u8]) -> impl Iterator<Item = &'a watch::Sender<()>> {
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
