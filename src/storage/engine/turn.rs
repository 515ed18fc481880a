//! The changes of a turn that is not persisted yet.
//!
//! A turn reads few of the tables that it changes, so changes enter an index only when a read needs them.
//!
//! A record that changes many times in a turn is written once.

use std::cell::{RefCell, RefMut};
use std::collections::BTreeMap;
use std::hash::BuildHasher;
use std::ops::Bound;

use hashbrown::hash_table::Entry;
use hashbrown::{DefaultHashBuilder, HashTable};

use super::lane::{self, LANES};
use crate::storage::memory::is_empty;
use crate::storage::{Batch, Range, RowChange, Table};

/// Maximum memory for the changes of a table that is kept from one turn to the next.
const KEPT_BYTES_MAX: usize = 1 << 20;
/// The index of a table keeps memory for at most this many rows from one turn to the next.
const KEPT_ROWS_MAX: usize = 2048;

/// The changes of one turn. The driver limits the size of a turn.
#[derive(Debug)]
pub struct Turn {
    /// By lane.
    tables: [TurnTable; LANES],
    bytes: usize,
}

impl Default for Turn {
    fn default() -> Turn {
        Turn { tables: std::array::from_fn(|_| TurnTable::default()), bytes: 0 }
    }
}

#[derive(Debug, Default)]
struct TurnTable {
    changes: Batch,
    index: RefCell<TurnIndex>,
    hasher: DefaultHashBuilder,
}

/// Finds the latest change of each row, as an offset.
#[derive(Debug, Default)]
struct TurnIndex {
    by_hash: HashTable<u32>,
    /// The offset of the first change that `by_hash` lacks.
    hashed: u32,
    /// The offsets of changes that later ones have replaced in `by_hash`.
    replaced: Vec<u32>,
    by_key: BTreeMap<Vec<u8>, u32>,
    /// The offset of the first change that `by_key` lacks.
    sorted: u32,
}

impl Turn {
    /// Whether any change was applied.
    pub fn is_begun(&self) -> bool {
        self.bytes > 0
    }

    /// The size of all applied changes, including those that later ones have replaced.
    pub fn bytes(&self) -> usize {
        self.bytes
    }

    /// Adds changes, and returns their number. A later change of a row replaces an earlier one.
    pub fn apply(&mut self, batch: &Batch) -> usize {
        self.bytes += batch.as_bytes().len();
        let mut count = 0;
        for (change, bytes) in batch.encoded() {
            self.tables[lane::of_row(change.table, change.key)].changes.push_encoded(bytes);
            count += 1;
        }
        count
    }

    /// Ends the turn. Returns one batch for each changed lane. If the turn has read a lane after changing it, the
    /// batch contains only the latest change of each row.
    pub fn take(&mut self) -> Vec<Batch> {
        self.bytes = 0;
        self.tables.iter_mut().filter(|table| !table.changes.is_empty()).map(TurnTable::take).collect()
    }

    /// The latest change of a row.
    pub fn get(&self, table: Table, key: &[u8]) -> Option<RowChange<'_>> {
        let table = Some(&self.tables[lane::of_row(table, key)]).filter(|table| !table.changes.is_empty())?;
        let is_same = |offset: &u32| table.changes.at(*offset).key == key;
        let offset = *table.hashed().by_hash.find(table.hasher.hash_one(key), is_same)?;
        Some(table.changes.at(offset))
    }

    /// The changed rows of a lane in `range`, in key order or in reverse order.
    pub fn range<'a>(
        &'a self,
        lane: usize,
        mut range: Range<'a>,
        reverse: bool,
    ) -> impl Iterator<Item = RowChange<'a>> {
        let table = &self.tables[lane];
        std::iter::from_fn(move || {
            if is_empty(range) {
                return None;
            }
            let index = table.sorted();
            let mut rest = index.by_key.range::<[u8], _>(range);
            let (next, bound) =
                if reverse { (rest.next_back(), &mut range.1) } else { (rest.next(), &mut range.0) };
            let change = table.changes.at(*next?.1);
            *bound = Bound::Excluded(change.key);
            Some(change)
        })
    }
}

impl TurnTable {
    /// The index, with all changes in `by_hash`.
    fn hashed(&self) -> RefMut<'_, TurnIndex> {
        let mut index = self.index.borrow_mut();
        let TurnIndex { by_hash, hashed, replaced, .. } = &mut *index;
        let key_at = |offset: &u32| self.changes.at(*offset).key;
        let hash = |key: &[u8]| self.hasher.hash_one(key);
        for (offset, RowChange { key, .. }) in self.changes.iter_from(*hashed) {
            match by_hash.entry(hash(key), |at| key_at(at) == key, |at| hash(key_at(at))) {
                Entry::Occupied(entry) => replaced.push(std::mem::replace(entry.into_mut(), offset)),
                Entry::Vacant(entry) => _ = entry.insert(offset),
            }
        }
        *hashed = self.changes.end();
        index
    }

    /// The index, with all changes in `by_key`.
    fn sorted(&self) -> RefMut<'_, TurnIndex> {
        let mut index = self.index.borrow_mut();
        let unsorted = self.changes.iter_from(std::mem::replace(&mut index.sorted, self.changes.end()));
        index.by_key.extend(unsorted.map(|(offset, change)| (change.key.to_vec(), offset)));
        index
    }

    fn take(&mut self) -> Batch {
        if self.index.get_mut().hashed > 0 {
            self.hashed().replaced.sort_unstable();
        }
        let TurnIndex { mut by_hash, replaced, .. } = self.index.take();
        if by_hash.len() <= KEPT_ROWS_MAX {
            by_hash.clear();
            self.index.get_mut().by_hash = by_hash;
        }
        let changes = self.changes.without(&replaced);
        self.changes.clear(KEPT_BYTES_MAX);
        changes
    }
}
