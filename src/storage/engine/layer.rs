//! Recent turns in memory. They override the rows that redb holds.
//!
//! A layer keeps the changes of each turn in one buffer, and gives each changed row a number. A hash index finds the
//! number of a key, and sorted runs list the numbers in key order. One thread adds turns while others read. Each change
//! links to the one that it replaced, so a reader can ignore later turns.

use std::hash::BuildHasher;
use std::ops::Bound;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use arc_swap::ArcSwap;
use hashbrown::DefaultHashBuilder;

use super::changes::{ChangeList, RowChange};
use super::hash_index::HashIndex;
use super::sorted_runs::SortedRuns;
use crate::storage::{Range, RawRow, StorageError, Table};

/// Number of rows that a flush looks up together.
const LOOKUP_ROWS: usize = 128;

/// Rows in the order of a scan.
pub type Rows<'a> = Box<dyn Iterator<Item = Result<RawRow, StorageError>> + 'a>;

/// The changes of consecutive turns.
#[derive(Debug, Default)]
pub struct Layer {
    turns: boxcar::Vec<LayerTurn>,
    tables: [LayerTable; Table::ALL.len()],
    /// Its seed differs between processes, so that clients cannot choose keys that collide. No result depends on it.
    hasher: DefaultHashBuilder,
}

#[derive(Debug)]
struct LayerTurn {
    number: u64,
    changes: ChangeList,
    /// The offsets of changes in ascending order, each with the earlier change of the same row.
    replaced: Vec<(u32, ChangePlace)>,
}

#[derive(Debug, Default)]
struct LayerTable {
    /// The [`ChangePlace`] of each row's latest change, by the number of the row.
    latest: boxcar::Vec<AtomicU64>,
    by_hash: ArcSwap<HashIndex>,
    by_key: ArcSwap<SortedRuns>,
}

/// The index of a turn in the upper half, and the offset of one of its changes in the lower half.
#[derive(Clone, Copy, Debug)]
struct ChangePlace(u64);

/// A change on its way into the indexes.
struct NewChange {
    offset: u32,
    hash: u32,
    /// The number of the row, if an earlier turn has changed it.
    row: Option<u32>,
}

impl Layer {
    /// Adds a turn that changes each row at most once. Only one thread may add turns.
    pub fn add(&self, number: u64, changes: ChangeList) {
        let mut by_table: [Vec<NewChange>; Table::ALL.len()] = Default::default();
        for (offset, RowChange { table, key, .. }) in changes.iter() {
            by_table[table as usize].push(NewChange { offset, hash: self.hash(key), row: None });
        }
        let mut replaced = Vec::new();
        for (table, news) in self.tables.iter().zip(&mut by_table).filter(|(_, news)| !news.is_empty()) {
            let index = table.by_hash.load();
            for new in news {
                let is_same = |row: &u32| self.key_of(table, *row) == changes.at(new.offset).key;
                new.row = index.candidates(new.hash).find(is_same);
                replaced.extend(new.row.map(|row| (new.offset, table.latest(row))));
            }
        }
        replaced.sort_unstable_by_key(|(offset, _)| *offset);
        // The turn must be there before an index points to it.
        let turn = self.turns.push(LayerTurn { number, changes, replaced });
        for (table, news) in self.tables.iter().zip(&by_table).filter(|(_, news)| !news.is_empty()) {
            self.index(table, turn, news);
        }
    }

    fn index(&self, table: &LayerTable, turn: usize, news: &[NewChange]) {
        if let Some(larger) = table.by_hash.load().grown_for(table.latest.count() + news.len()) {
            table.by_hash.store(Arc::new(larger));
        }
        let index = table.by_hash.load();
        for new in news {
            let place = (turn as u64) << 32 | u64::from(new.offset);
            match new.row {
                Some(row) => table.latest[row as usize].store(place, Ordering::Release),
                None => index.insert(new.hash, table.latest.push(AtomicU64::new(place)) as u32),
            }
        }
        if let Some(runs) = table.by_key.load().extended(table.rows(), |row| self.key_of(table, row)) {
            table.by_key.store(Arc::new(runs));
        }
    }

    /// The last change of a row up to `turn`.
    pub fn get(&self, table: Table, key: &[u8], turn: u64) -> Option<RowChange<'_>> {
        let table = &self.tables[table as usize];
        if table.latest.is_empty() {
            return None;
        }
        let index = table.by_hash.load();
        let rows = index.candidates(self.hash(key));
        rows.filter_map(|row| self.change_of(table, row, turn)).find(|change| change.key == key)
    }

    /// The last change of each row in `range` up to `turn`, in key order or in reverse order.
    pub fn range<'a>(
        &'a self,
        table: Table,
        range: Range<'_>,
        turn: u64,
        reverse: bool,
    ) -> impl Iterator<Item = RowChange<'a>> + use<'a> {
        let table = &self.tables[table as usize];
        let rows =
            table.by_key.load().range(table.rows(), range, reverse, move |row| self.key_of(table, row));
        rows.filter_map(move |row| self.change_of(table, row, turn))
    }

    /// The last change of each row of a table, in key order. The layer must receive no more turns.
    pub fn last_changes(&self, table: Table) -> impl Iterator<Item = RowChange<'_>> {
        let table = &self.tables[table as usize];
        let all = (Bound::Unbounded, Bound::Unbounded);
        let mut rows =
            table.by_key.load().range(table.rows(), all, false, move |row| self.key_of(table, row));
        // The changes are scattered in memory. In short loops, the processor waits for several of them at once.
        let next_changes = move || {
            let rows: Vec<u32> = rows.by_ref().take(LOOKUP_ROWS).collect();
            let places: Vec<ChangePlace> = rows.into_iter().map(|row| table.latest(row)).collect();
            let turns: Vec<_> = places.into_iter().map(|place| self.turn_at(place)).collect();
            let changes: Vec<_> = turns.into_iter().map(|(turn, offset)| turn.changes.at(offset)).collect();
            (!changes.is_empty()).then_some(changes)
        };
        std::iter::from_fn(next_changes).flatten()
    }

    #[inline]
    fn turn_at(&self, place: ChangePlace) -> (&LayerTurn, u32) {
        (&self.turns[(place.0 >> 32) as usize], place.0 as u32)
    }

    #[inline]
    fn change_of(&self, table: &LayerTable, row: u32, last_turn: u64) -> Option<RowChange<'_>> {
        let mut place = table.latest(row);
        loop {
            let (turn, offset) = self.turn_at(place);
            if turn.number <= last_turn {
                return Some(turn.changes.at(offset));
            }
            let at = turn.replaced.binary_search_by_key(&offset, |(offset, _)| *offset).ok()?;
            place = turn.replaced[at].1;
        }
    }

    fn key_of(&self, table: &LayerTable, row: u32) -> &[u8] {
        self.change_of(table, row, u64::MAX).expect("each row has a change").key
    }

    fn hash(&self, key: &[u8]) -> u32 {
        self.hasher.hash_one(key) as u32
    }
}

impl LayerTable {
    fn rows(&self) -> u32 {
        self.latest.count() as u32
    }

    fn latest(&self, row: u32) -> ChangePlace {
        ChangePlace(self.latest[row as usize].load(Ordering::Acquire))
    }
}

/// Applies `changes` to `rows`. Both must have the same order.
pub fn overlay<'a>(
    changes: impl Iterator<Item = RowChange<'a>> + 'a,
    rows: Rows<'a>,
    reverse: bool,
) -> Rows<'a> {
    let (mut changes, mut rows) = (changes.peekable(), rows.peekable());
    Box::new(std::iter::from_fn(move || {
        loop {
            let order = match (changes.peek(), rows.peek()) {
                (None, _) | (_, Some(Err(_))) => return rows.next(),
                (Some(_), None) => std::cmp::Ordering::Less,
                (Some(change), Some(Ok((key, _)))) if reverse => key.as_slice().cmp(change.key),
                (Some(change), Some(Ok((key, _)))) => change.key.cmp(key),
            };
            // A change replaces the row with the same key.
            let row = if order.is_ge() { rows.next() } else { None };
            if order.is_gt() {
                return row;
            }
            if let Some(RowChange { key, value: Some(value), .. }) = changes.next() {
                return Some(Ok((key.to_vec(), value.to_vec())));
            }
        }
    }))
}

#[cfg(test)]
#[path = "layer_tests.rs"]
mod tests;
