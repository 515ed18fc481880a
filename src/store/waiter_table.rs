//! The keys and prefixes for whose next change clients wait.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;
use std::sync::{Mutex, MutexGuard};

use tokio::sync::{Semaphore, watch};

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

#[derive(Default)]
pub(super) struct WaiterEntries {
    keys: BTreeMap<Vec<u8>, watch::Sender<()>>,
    prefixes: BTreeMap<Vec<u8>, watch::Sender<()>>,
    /// The prefixes whose changes a task follows for these clients.
    pub followed: BTreeSet<Vec<u8>>,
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
        let entries = self.of(selection);
        if entries.get(&selection.start).is_some_and(watch::Sender::is_closed) {
            entries.remove(&selection.start);
        }
    }

    fn of(&mut self, selection: &KeySelection) -> &mut BTreeMap<Vec<u8>, watch::Sender<()>> {
        if selection.is_prefix { &mut self.prefixes } else { &mut self.keys }
    }

    /// Whether a client waits for keys that all have this prefix.
    pub fn has_below(&self, prefix: &[u8]) -> bool {
        self.below(prefix).next().is_some()
    }

    /// Wakes the clients whose selection contains a key.
    pub fn wake(&self, key: &[u8]) {
        let prefixes = (0..=key.len()).filter_map(|len| self.prefixes.get(&key[..len]));
        prefixes.chain(self.keys.get(key)).for_each(|sender| sender.send_replace(()));
    }

    pub fn wake_below(&self, prefix: &[u8]) {
        self.below(prefix).for_each(|sender| sender.send_replace(()));
    }

    fn below<'a>(&'a self, prefix: &'a [u8]) -> impl Iterator<Item = &'a watch::Sender<()>> {
        [&self.keys, &self.prefixes].into_iter().flat_map(move |entries| {
            let later = entries.range::<[u8], _>((Bound::Included(prefix), Bound::Unbounded));
            later.take_while(move |(start, _)| start.starts_with(prefix)).map(|(_, sender)| sender)
        })
    }
}
