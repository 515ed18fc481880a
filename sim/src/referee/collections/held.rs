//! The rows that a node holds under a key, and the content for which they stand.
//!
//! The content is kept between calls. Only the rows that have changed are read again, so a call costs no more in a large collection.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use reknit::internals::model::{Key, Policy, Version, WallTime};
use reknit::internals::protocol::conflict::view;

use super::content::{KeyContent, StoredElement};
use super::rows::{LIFE, bounds, lives};
use crate::referee::ledger::KeyLedger;
use crate::referee::losses::is_marker;
use crate::referee::state::Referee;

/// Stands between the key of a collection and the tag of one of its rows.
const SEPARATOR: [u8; 2] = [0, 1];

#[derive(Debug, Default)]
pub(crate) struct HeldCollections {
    /// By node and owner.
    by_node: BTreeMap<usize, BTreeMap<Key, HeldElements>>,
    /// By owner, the rows that were ever corrupt or imported. A key that is no row is its own owner.
    upset: BTreeMap<Key, BTreeSet<Key>>,
}

#[derive(Debug, Default)]
struct HeldElements {
    /// The rows that may have changed since they were read.
    stale: BTreeSet<Key>,
    /// The rows with a value or a marker. A marker has no element.
    rows: BTreeMap<Key, Option<StoredElement>>,
    /// The number of rows with an element.
    count: usize,
    /// Elements before this time count as expired in `content`.
    floor: u64,
    /// Without the string and the deadline.
    content: KeyContent,
}

impl HeldCollections {
    /// A node has stored or removed a row.
    pub fn row_changed(&mut self, node: usize, key: &Key) {
        let held = key.owner().and_then(|owner| self.by_node.get_mut(&node)?.get_mut(&owner));
        if let Some(held) = held {
            held.stale.insert(key.clone());
        }
    }

    /// A row is corrupt at some node, or was imported.
    pub fn row_upset(&mut self, key: &Key) {
        self.upset.entry(key.owner().unwrap_or_else(|| key.clone())).or_default().insert(key.clone());
    }

    pub fn disk_replaced(&mut self, node: usize) {
        self.by_node.remove(&node);
    }
}

impl HeldElements {
    fn set_row(&mut self, key: Key, row: &[Version]) {
        if let Some(old) = self.rows.remove(&key).flatten() {
            self.content.take_stored(&old, self.floor);
            self.count -= 1;
        }
        if !counts_as_element(row) {
            return;
        }
        let element = StoredElement::of(&key, row);
        if let Some(new) = &element {
            self.content.add_stored(new, self.floor);
            self.count += 1;
        }
        self.rows.insert(key, element);
    }

    fn set_floor(&mut self, floor: u64) {
        if floor != self.floor {
            self.floor = floor;
            self.content = KeyContent::default();
            self.rows.values().flatten().for_each(|element| self.content.add_stored(element, floor));
        }
    }
}

impl Referee {
    /// Everything that a node holds under a key, at a hybrid time.
    pub(super) fn content_at(&mut self, node: usize, owner: &Key, now: u64) -> KeyContent {
        let (floor, deadline) = bounds(&lives(&self.life_rows_at(node, owner)), now);
        let own_row = self.row_at(node, owner);
        let shown = view::shown(Policy::Lww, &own_row, now);
        let string = shown.map(|it| (it.value.clone(), it.expires_at.map(|at| at.0)));
        let held = self.held_elements(node, owner);
        held.set_floor(floor);
        KeyContent { string, deadline, ..held.content.clone() }
    }

    /// Whether a node has elements under a key that have not expired.
    pub(in crate::referee) fn has_collection(&mut self, node: usize, owner: &Key, now: WallTime) -> bool {
        self.calls.are_used
            && KeyContent { string: None, ..self.content_at(node, owner, now.0) }.type_name() != "none"
    }

    /// Whether a node has elements under a key, expired or not.
    pub(super) fn has_elements(&mut self, node: usize, owner: &Key) -> bool {
        self.held_elements(node, owner).count > 0
    }

    /// The rows of a collection's elements at a node, unless they have no value and no marker.
    pub(super) fn element_rows_at(&mut self, node: usize, owner: &Key) -> Vec<(Key, Vec<Version>)> {
        let keys = Vec::from_iter(self.held_elements(node, owner).rows.keys().cloned());
        keys.into_iter().map(|key| (key.clone(), self.row_at(node, &key))).collect()
    }

    /// The rows of a collection's deadline at a node.
    pub(in crate::referee) fn life_rows_at(&self, node: usize, owner: &Key) -> BTreeMap<Key, Vec<Version>> {
        let ledgers = self.ledgers_below([owner.as_bytes(), &SEPARATOR, &[LIFE]].concat());
        ledgers.map(|(key, _)| (key.clone(), self.row_at(node, key))).collect()
    }

    /// A row at a node, with the versions that it must not overlook. It is empty if the node has removed its versions.
    pub(super) fn row_at(&self, node: usize, key: &Key) -> Vec<Version> {
        let Some(ledger) = self.keys.get(key) else { return Vec::new() };
        let Some(disk) = ledger.disks.get(&node) else { return Vec::new() };
        let missed = disk.corrupt.iter().filter(|dot| disk.dots.is_empty() && ledger.misses(node, **dot));
        let row = Vec::from_iter(disk.dots.iter().chain(missed).map(|dot| ledger.version(*dot).clone()));
        if self.is_hidden(node, key, &row) { Vec::new() } else { row }
    }

    /// The histories of a key, and of the rows of its collection.
    pub(in crate::referee) fn ledgers_of<'a>(
        &'a self,
        owner: &'a Key,
    ) -> impl Iterator<Item = (&'a Key, &'a KeyLedger)> {
        let rows = self.ledgers_below([owner.as_bytes(), &SEPARATOR].concat());
        self.keys
            .get_key_value(owner)
            .into_iter()
            .chain(rows.filter(|(key, _)| key.owner().as_ref() == Some(owner)))
    }

    /// Those of them that were ever corrupt or imported.
    pub(super) fn upset_ledgers_of(&self, owner: &Key) -> impl Iterator<Item = &KeyLedger> {
        self.held.upset.get(owner).into_iter().flatten().map(|key| &self.keys[key])
    }

    fn ledgers_below(&self, prefix: Vec<u8>) -> impl Iterator<Item = (&Key, &KeyLedger)> {
        let first = Key::try_from(Bytes::from(prefix.clone())).ok();
        let later = first.into_iter().flat_map(|first| self.keys.range(first..));
        later.take_while(move |(key, _)| key.as_bytes().starts_with(&prefix))
    }

    /// The elements at a node, brought up to date.
    fn held_elements(&mut self, node: usize, owner: &Key) -> &mut HeldElements {
        let known = self.held.by_node.entry(node).or_default().remove(owner);
        let mut held = known.unwrap_or_else(|| {
            let stale = self.ledgers_of(owner).map(|(key, _)| key.clone()).collect();
            HeldElements { stale, ..HeldElements::default() }
        });
        // The content of a corrupt row also depends on other disks.
        held.stale.extend(self.held.upset.get(owner).into_iter().flatten().cloned());
        for key in std::mem::take(&mut held.stale).into_iter().filter(|key| key.element().is_some()) {
            let row = self.row_at(node, &key);
            held.set_row(key, &row);
        }
        self.held.by_node.entry(node).or_default().entry(owner.clone()).or_insert(held)
    }
}

/// Whether a row has a value, or the marker of one that a renewal may bring back.
fn counts_as_element(row: &[Version]) -> bool {
    view::shown(Policy::Lww, row, 0).is_some() || row.iter().any(is_marker)
}
