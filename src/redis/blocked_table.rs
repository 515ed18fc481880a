//! The clients of a node that wait for a key, in the order of their arrival.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use tokio::sync::Notify;

use crate::model::Key;
use crate::model::collection::CollectionKind;

/// Maximum number of keys for which the clients of a node wait.
pub(super) const AWAITED_KEYS_MAX: usize = 65_536;

#[derive(Default)]
pub(super) struct BlockedTable {
    arrivals: u64,
    /// By the number of their arrival.
    clients: BTreeMap<u64, BlockedClient>,
    /// One task follows each of these keys, and removes its line.
    lines: BTreeMap<Key, WaitingLine>,
}

pub(super) struct BlockedClient {
    pub id: u64,
    pub keys: Vec<Key>,
    pub kind: Option<CollectionKind>,
    pub wake: Arc<Notify>,
    /// Set by `CLIENT UNBLOCK`: whether the client gets an error.
    pub unblocked: Option<bool>,
}

#[derive(Default)]
struct WaitingLine {
    /// The type of the key at the last look.
    kind: Option<CollectionKind>,
    places: BTreeSet<u64>,
}

impl BlockedTable {
    pub fn count(&self) -> usize {
        self.clients.len()
    }

    /// Returns the place of a client, and the keys that no task follows yet. `None` at the limit.
    pub fn add(&mut self, client: BlockedClient) -> Option<(u64, BTreeSet<Key>)> {
        let new: BTreeSet<Key> =
            client.keys.iter().filter(|key| !self.lines.contains_key(key)).cloned().collect();
        if self.lines.len() + new.len() > AWAITED_KEYS_MAX {
            return None;
        }
        self.arrivals += 1;
        for key in &client.keys {
            self.lines.entry(key.clone()).or_default().places.insert(self.arrivals);
        }
        self.clients.insert(self.arrivals, client);
        // A key may have changed since the client's last try.
        if self.has_turn(self.arrivals) {
            self.clients[&self.arrivals].wake.notify_one();
        }
        Some((self.arrivals, new))
    }

    /// Removes a client, and gives its turn to the next one.
    pub fn remove(&mut self, place: u64) {
        let Some(client) = self.clients.remove(&place) else { return };
        for key in &client.keys {
            self.lines.entry(key.clone()).and_modify(|line| _ = line.places.remove(&place));
            if client.kind != Some(CollectionKind::Stream) {
                self.wake(key);
            }
        }
    }

    /// Wakes the clients that a changed key may serve.
    pub fn on_change(&mut self, key: &Key, kind: Option<CollectionKind>) {
        self.lines.entry(key.clone()).and_modify(|line| line.kind = kind);
        self.wake(key);
    }

    /// Removes the line of a key if it is empty. Returns whether it stays.
    pub fn keep(&mut self, key: &Key) -> bool {
        let is_needed = self.lines.get(key).is_some_and(|line| !line.places.is_empty());
        if !is_needed {
            self.lines.remove(key);
        }
        is_needed
    }

    /// The number of clients that wait for items of this type under a key.
    pub fn waiting_for(&self, key: &Key, kind: CollectionKind) -> u64 {
        let places = self.lines.get(key).into_iter().flat_map(|line| &line.places);
        places.filter(|place| self.clients[place].kind == Some(kind)).count() as u64
    }

    /// Whether one of a client's keys has items, and no other client comes first.
    pub fn has_turn(&self, place: u64) -> bool {
        self.clients[&place].keys.iter().any(|key| self.next_in(key).any(|next| next == place))
    }

    /// Whether one of a client's keys has items of its type, but other clients come first.
    pub fn stands_behind(&self, place: u64) -> bool {
        let client = &self.clients[&place];
        let has_items =
            |key| self.lines.get(key).is_some_and(|line| line.kind.is_some() && line.kind == client.kind);
        client.keys.iter().any(has_items) && !self.has_turn(place)
    }

    /// `CLIENT UNBLOCK`. Returns whether the client was waiting.
    pub fn unblock(&mut self, id: u64, is_error: bool) -> bool {
        let Some(client) = self.clients.values_mut().find(|client| client.id == id) else { return false };
        client.wake.notify_one();
        client.unblocked.replace(is_error).is_none()
    }

    pub fn unblocked(&self, place: u64) -> Option<bool> {
        self.clients[&place].unblocked
    }

    fn wake(&self, key: &Key) {
        self.next_in(key).for_each(|place| self.clients[&place].wake.notify_one());
    }

    /// The first client that waits for the type of a key, or all readers of a stream.
    fn next_in(&self, key: &Key) -> impl Iterator<Item = u64> {
        self.lines.get(key).filter(|line| line.kind.is_some()).into_iter().flat_map(|line| {
            let count = if line.kind == Some(CollectionKind::Stream) { usize::MAX } else { 1 };
            line.places.iter().copied().filter(|place| self.clients[place].kind == line.kind).take(count)
        })
    }
}
