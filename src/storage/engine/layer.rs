//! Recent turns in memory. They override the rows that redb holds.
//!
//! A layer keeps one buffer for each turn and [lane](super::lane). One thread adds turns while others read.
//!
//! Some tables are hardly ever read, so turns enter the indexes only when a reader needs them. Each changed row then gets a
//! number. A hash index finds the number of a key, and sorted runs list the numbers in key order. Each change links to the
//! one that it replaced, so a reader can ignore later turns.

use std::hash::BuildHasher;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::sync::{Arc, OnceLock};

use arc_swap::ArcSwap;
use hashbrown::DefaultHashBuilder;

use super::hash_index::HashIndex;
use super::lane::{self, LANES, LaneKind};
use super::sorted_changes::SortedChanges;
use super::sorted_runs::SortedRuns;
use crate::storage::{Batch, Range, RawRow, RowChange, StorageError, Table};

/// Rows in the order of a scan.
pub type Rows<'a> = Box<dyn Iterator<Item = Result<RawRow, StorageError>> + 'a>;

/// The changes of consecutive turns.
#[derive(Debug)]
pub struct Layer {
    /// By lane.
    tables: [Arc<LayerTable>; LANES],
}

impl Default for Layer {
    fn default() -> Layer {
        Layer { tables: std::array::from_fn(|_| Arc::default()) }
    }
}

#[derive(Debug, Default)]
struct LayerTable {
    /// The turns that have changed this table.
    turns: boxcar::Vec<LayerTurn>,
    /// The number of these turns that the indexes contain.
    indexed: AtomicUsize,
    /// The [`ChangePlace`] of each row's latest change, by the number of the row.
    latest: boxcar::Vec<AtomicU64>,
    by_hash: ArcSwap<HashIndex>,
    by_key: ArcSwap<SortedRuns>,
    /// Its seed differs between processes, so that clients cannot choose keys that collide. No result depends on it.
    hasher: DefaultHashBuilder,
}

#[derive(Debug)]
struct LayerTurn {
    number: u64,
    changes: Batch,
    /// The offsets of changes in ascending order, each with the earlier change of the same row. The thread that
    /// initializes it adds the turn to the indexes.
    replaced: OnceLock<Vec<(u32, ChangePlace)>>,
}

#[derive(Clone, Copy, Debug)]
struct ChangePlace {
    /// An index into the turns of the table.
    turn: u32,
    offset: u32,
}

impl Layer {
    /// Adds a turn, with one batch for each lane that it changed. Only one thread may add turns.
    pub fn add(&self, number: u64, batches: Vec<Batch>) {
        for changes in batches {
            let first = changes.at(0);
            let table = &self.tables[lane::of_row(first.table, first.key)];
            // Further reads are likely. They should not have to index many turns at once.
            if table.was_read() {
                table.index_up_to(number);
            }
            table.turns.push(LayerTurn { number, changes, replaced: OnceLock::new() });
        }
    }

    /// The last change of a row up to `turn`.
    pub fn get(&self, table: Table, key: &[u8], turn: u64) -> Option<RowChange<'_>> {
        let table = &self.tables[lane::of_row(table, key)];
        if table.turns.is_empty() {
            return None;
        }
        table.index_up_to(turn);
        let index = table.by_hash.load();
        let rows = index.candidates(table.hash(key));
        rows.filter_map(|row| table.change_of(row, turn)).find(|change| change.key == key)
    }

    /// The last change of each row of a lane in `range` up to `turn`, in key order or in reverse order.
    pub fn range<'a>(
        &'a self,
        lane: usize,
        range: Range<'_>,
        turn: u64,
        reverse: bool,
    ) -> impl Iterator<Item = RowChange<'a>> + use<'a> {
        let table = &self.tables[lane];
        table.index_up_to(turn);
        let rows = table.by_key.load().range(table.rows(), range, reverse, move |row| table.key_of(row));
        rows.filter_map(move |row| table.change_of(row, turn))
    }

    /// The last change of each row in some lanes of a table, in key order. The layer must receive no more turns.
    pub fn last_changes(&self, table: Table, kind: LaneKind) -> SortedChanges<'_> {
        let lanes = lane::of_table(table).filter(|lane| lane::kind(*lane) == kind);
        SortedChanges::new(
            lanes.flat_map(|lane| self.tables[lane].turns.iter().map(|(_, turn)| &turn.changes)).collect(),
        )
    }

    /// The changes of a table: lane by lane, and in each lane turn by turn.
    pub fn batches(&self, table: Table) -> impl Iterator<Item = &Batch> {
        self.tables[lane::of_table(table)]
            .iter()
            .flat_map(|lane| lane.turns.iter().map(|(_, turn)| &turn.changes))
    }

    /// A layer with only those tables of this one that were read.
    pub fn read_tables(&self) -> Layer {
        let kept = |table: &Arc<LayerTable>| if table.was_read() { table.clone() } else { Arc::default() };
        Layer { tables: self.tables.each_ref().map(kept) }
    }
}

impl LayerTable {
    fn was_read(&self) -> bool {
        self.indexed.load(Ordering::Relaxed) > 0
    }

    /// Adds the turns up to `last_turn` to the indexes. A turn is begun only after the one before it is complete, so one
    /// thread at a time changes the indexes.
    #[inline]
    fn index_up_to(&self, last_turn: u64) {
        let mut next = self.indexed.load(Ordering::Acquire);
        while self.turns.get(next).is_some_and(|turn| turn.number <= last_turn) {
            self.replaced(next as u32);
            next += 1;
            self.indexed.fetch_max(next, Ordering::Release);
        }
    }

    /// The changes that a turn replaced. Indexes the turn, or waits while another thread does so.
    fn replaced(&self, turn: u32) -> &[(u32, ChangePlace)] {
        self.turns[turn as usize].replaced.get_or_init(|| self.index(turn))
    }

    fn index(&self, turn: u32) -> Vec<(u32, ChangePlace)> {
        let changes = &self.turns[turn as usize].changes;
        if let Some(larger) = self.by_hash.load().grown_for(self.latest.count() + changes.iter().count()) {
            self.by_hash.store(Arc::new(larger));
        }
        let (index, mut replaced) = (self.by_hash.load(), Vec::new());
        for (offset, RowChange { key, .. }) in changes.iter_from(0) {
            let (hash, place) = (self.hash(key), u64::from(turn) << 32 | u64::from(offset));
            match index.candidates(hash).find(|row| self.key_of(*row) == key) {
                Some(row) => {
                    replaced.push((offset, self.latest(row)));
                    self.latest[row as usize].store(place, Ordering::Release);
                }
                None => index.insert(hash, self.latest.push(AtomicU64::new(place)) as u32),
            }
        }
        if let Some(runs) = self.by_key.load().extended(self.rows(), |row| self.key_of(row)) {
            self.by_key.store(Arc::new(runs));
        }
        replaced
    }

    #[inline]
    fn change_of(&self, row: u32, last_turn: u64) -> Option<RowChange<'_>> {
        let mut place = self.latest(row);
        loop {
            let turn = &self.turns[place.turn as usize];
            if turn.number <= last_turn {
                return Some(turn.changes.at(place.offset));
            }
            let replaced = self.replaced(place.turn);
            place = replaced[replaced.binary_search_by_key(&place.offset, |(offset, _)| *offset).ok()?].1;
        }
    }

    fn key_of(&self, row: u32) -> &[u8] {
        let place = self.latest(row);
        self.turns[place.turn as usize].changes.at(place.offset).key
    }

    fn hash(&self, key: &[u8]) -> u32 {
        self.hasher.hash_one(key) as u32
    }

    fn rows(&self) -> u32 {
        self.latest.count() as u32
    }

    fn latest(&self, row: u32) -> ChangePlace {
        let place = self.latest[row as usize].load(Ordering::Acquire);
        ChangePlace { turn: (place >> 32) as u32, offset: place as u32 }
    }
}

/// Applies `changes` to `rows`. Both must have the same order.
pub fn overlay<'a>(
    changes: impl Iterator<Item = RowChange<'a>> + 'a,
    rows: Rows<'a>,
    reverse: bool,
) -> Rows<'a> {
    let mut changes = changes.peekable();
    if changes.peek().is_none() {
        return rows;
    }
    let mut rows = rows.peekable();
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
