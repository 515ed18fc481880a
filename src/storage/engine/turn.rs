//! The changes of a turn that is not persisted yet.
//!
//! Each row is written once, however often it changed.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::hash::BuildHasher;
use std::ops::Bound;

use hashbrown::hash_table::Entry;
use hashbrown::{DefaultHashBuilder, HashTable};

use super::changes::{ChangeList, RowChange};
use crate::storage::memory::is_empty;
use crate::storage::{Batch, Range, Table};

/// Maximum memory for changes that is kept from one turn to the next.
const KEPT_BYTES_MAX: usize = 1 << 20;
/// The index of a table keeps memory for at most this many rows from one turn to the next.
const KEPT_ROWS_MAX: usize = 2048;

/// The changes of one turn: for each row, the latest one. The driver limits the size of a turn.
#[derive(Debug, Default)]
pub struct Turn {
    changes: ChangeList,
    /// The offsets of changes that later ones have replaced.
    replaced: Vec<u32>,
    tables: [TurnIndex; Table::ALL.len()],
    hasher: DefaultHashBuilder,
}

/// Finds the changes of one table, as offsets.
#[derive(Debug, Default)]
struct TurnIndex {
    latest: HashTable<u32>,
    /// Most turns scan nothing, so changes enter `sorted` only when a scan needs them.
    unsorted: RefCell<Vec<u32>>,
    sorted: RefCell<BTreeMap<Vec<u8>, u32>>,
}

impl Turn {
    /// Whether any change was applied.
    pub fn is_begun(&self) -> bool {
        !self.changes.as_bytes().is_empty()
    }

    /// Adds changes. A later change of a row replaces an earlier one.
    pub fn apply(&mut self, batch: &Batch) {
        for (table, key, value) in &batch.changes {
            let (table, key) = (*table, key.as_slice());
            let offset = self.changes.push(RowChange { table, key, value: value.as_deref() });
            let index = &mut self.tables[table as usize];
            index.unsorted.get_mut().push(offset);
            let key_at = |offset: &u32| self.changes.at(*offset).key;
            let hash = |key: &[u8]| self.hasher.hash_one(key);
            match index.latest.entry(hash(key), |at| key_at(at) == key, |at| hash(key_at(at))) {
                Entry::Occupied(entry) => self.replaced.push(std::mem::replace(entry.into_mut(), offset)),
                Entry::Vacant(entry) => _ = entry.insert(offset),
            }
        }
    }

    /// Ends the turn. Returns the latest change of each row.
    pub fn take(&mut self) -> ChangeList {
        self.replaced.sort_unstable();
        let changes = self.changes.without(&self.replaced);
        self.replaced.clear();
        self.changes.clear(KEPT_BYTES_MAX);
        for index in self.tables.iter_mut().filter(|index| !index.latest.is_empty()) {
            if index.latest.len() > KEPT_ROWS_MAX {
                *index = TurnIndex::default();
            }
            index.latest.clear();
            index.unsorted.get_mut().clear();
            index.sorted.get_mut().clear();
        }
        changes
    }

    /// The latest change of a row.
    pub fn get(&self, table: Table, key: &[u8]) -> Option<RowChange<'_>> {
        let latest = &self.tables[table as usize].latest;
        let offset = latest.find(self.hasher.hash_one(key), |offset| self.changes.at(*offset).key == key)?;
        Some(self.changes.at(*offset))
    }

    /// The changed rows in `range`, in key order or in reverse order.
    pub fn range<'a>(
        &'a self,
        table: Table,
        mut range: Range<'a>,
        reverse: bool,
    ) -> impl Iterator<Item = RowChange<'a>> {
        let TurnIndex { unsorted, sorted, .. } = &self.tables[table as usize];
        let with_key = |offset| (self.changes.at(offset).key.to_vec(), offset);
        sorted.borrow_mut().extend(unsorted.borrow_mut().drain(..).map(with_key));
        std::iter::from_fn(move || {
            if is_empty(range) {
                return None;
            }
            let sorted = sorted.borrow();
            let mut rest = sorted.range::<[u8], _>(range);
            let (next, bound) =
                if reverse { (rest.next_back(), &mut range.1) } else { (rest.next(), &mut range.0) };
            let change = self.changes.at(*next?.1);
            *bound = Bound::Excluded(change.key);
            Some(change)
        })
    }
}
