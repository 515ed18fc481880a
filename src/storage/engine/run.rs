//! A sorted run: changes of one table, in a redb table of their own. Appending them costs their size, however scattered their keys are.
//!
//! ```text
//! run.ID:      blocks of rows; a value has one more byte, and an empty one removes its row
//! run.filters: ID, last key → words of a Bloom filter for the keys up to there | checksum
//! runs:        position → id | table | bytes | weight | target or 2^64 - 1 | first valid key | checksum
//! ```

use std::ops::Bound;
use std::sync::Arc;

use redb::{ReadTransaction, ReadableTable, TableDefinition, WriteTransaction};
use xxhash_rust::xxh3::{xxh3_64, xxh3_64_with_seed};

use super::block_writer::write_changes;
use super::errors::{broken, existing};
use super::sorted_changes::SortedChanges;
use crate::storage::{Range, StorageError, Table};

const BITS_PER_KEY: u32 = 4;
const RUNS: TableDefinition<'static, u64, &[u8]> = TableDefinition::new("runs");
const FILTERS: TableDefinition<'static, (u64, &[u8]), &[u8]> = TableDefinition::new("run.filters");
/// The blocks of all runs are encoded like those of this table, which holds no state.
pub const ROWS: Table = Table::Records;
/// Follows each value.
pub const TAG: u8 = 1;
/// As the target of a merge: the blocks of the table itself.
pub const BASE: u64 = 0;
/// About one in 200 absent keys passes such a filter.
const KEYS_PER_WORD: usize = 4;

#[derive(Clone, Debug)]
pub struct SortedRun {
    pub id: u64,
    pub table: Table,
    /// The size of all rows that were added.
    pub bytes: u64,
    /// An estimate of the size of the rows that these replace.
    pub weight: u64,
    /// The run into which it is being merged, or [`BASE`].
    pub target: Option<u64>,
    /// The target has the rows before this key, so they are void here.
    pub from: Vec<u8>,
    filters: Vec<Arc<RunFilter>>,
}

#[derive(Debug)]
struct RunFilter {
    last: Vec<u8>,
    words: Vec<u64>,
}

/// The value in a row of a run; `None` if it removes the row.
pub fn untagged(mut value: Vec<u8>) -> Option<Vec<u8>> {
    value.pop().map(|_| value)
}

impl SortedRun {
    /// An empty run whose id none of the others has.
    pub fn new(table: Table, others: &[SortedRun]) -> SortedRun {
        let id = others.iter().map(|run| run.id).max().unwrap_or(BASE) + 1;
        SortedRun { id, table, bytes: 0, weight: 0, target: None, from: Vec::new(), filters: Vec::new() }
    }

    pub fn name(&self) -> String {
        format!("run.{}", self.id)
    }

    pub fn may_have(&self, key: &[u8], hash: u64) -> bool {
        let filter = self.filters.get(self.filters.partition_point(|filter| *filter.last < *key));
        filter.is_some_and(|it| bits(hash) & !it.words[word_at(hash, it.words.len())] == 0)
            && *key >= *self.from
    }

    pub fn valid_part<'a>(&'a self, range: Range<'a>) -> Range<'a> {
        match range.0 {
            Bound::Included(start) | Bound::Excluded(start) if *start >= *self.from => range,
            _ => (Bound::Included(&self.from), range.1),
        }
    }

    /// Adds tagged rows whose keys come after all earlier ones, and end with `last`.
    pub fn append(
        &mut self,
        write: &WriteTransaction,
        mut rows: SortedChanges<'_>,
        last: &[u8],
    ) -> Result<(), StorageError> {
        let mut words = vec![0; rows.count() / KEYS_PER_WORD + 1];
        for row in rows.rest() {
            let (hash, count) = (xxh3_64(row.key), words.len());
            words[word_at(hash, count)] |= bits(hash);
        }
        let mut blocks = write.open_table(TableDefinition::new(&self.name())).map_err(broken)?;
        self.bytes += write_changes(&mut blocks, &mut rows, usize::MAX)?.growth.unsigned_abs();
        let stored = sealed(&words, &[], self.id ^ xxh3_64(last));
        write.open_table(FILTERS).map_err(broken)?.insert((self.id, last), &*stored).map_err(broken)?;
        self.filters.push(Arc::new(RunFilter { last: last.to_vec(), words }));
        Ok(())
    }

    /// Frees the rows up to a key, or all of them.
    pub fn drop_rows(&mut self, write: &WriteTransaction, last: Option<&[u8]>) -> Result<(), StorageError> {
        let mut stored = write.open_table(FILTERS).map_err(broken)?;
        for filter in self.filters.extract_if(.., |filter| last.is_none_or(|last| *filter.last <= *last)) {
            stored.remove((self.id, &*filter.last)).map_err(broken)?;
        }
        let name = self.name();
        let table = TableDefinition::<&[u8], &[u8]>::new(&name);
        let Some(last) = last else { return write.delete_table(table).map(drop).map_err(broken) };
        self.from = [last, &[0]].concat().max(std::mem::take(&mut self.from));
        write.open_table(table).map_err(broken)?.retain_in(..=last, |_, _| false).map_err(broken)
    }
}

/// Replaces the list of all runs.
pub fn save(write: &WriteTransaction, runs: &[SortedRun]) -> Result<(), StorageError> {
    let mut table = write.open_table(RUNS).map_err(broken)?;
    table.retain_in(runs.len() as u64.., |_, _| false).map_err(broken)?;
    for (at, run) in (0..).zip(runs) {
        let numbers = [run.id, run.table as u64, run.bytes, run.weight, run.target.unwrap_or(u64::MAX)];
        table.insert(at, &*sealed(&numbers, &run.from, at << 32 | runs.len() as u64)).map_err(broken)?;
    }
    Ok(())
}

pub fn load(read: &ReadTransaction) -> Result<Vec<SortedRun>, StorageError> {
    let damaged = || StorageError::Damaged("the list of sorted runs or a filter fails its checksum".into());
    let (list, filters) = match (existing(read.open_table(RUNS))?, existing(read.open_table(FILTERS))?) {
        (None, None) => return Ok(Vec::new()),
        (list, filters) => list.zip(filters).ok_or_else(damaged)?,
    };
    let rows = list.iter().map_err(broken)?.collect::<Result<Vec<_>, _>>().map_err(broken)?;
    let mut runs =
        decode_list(&Vec::from_iter(rows.iter().map(|(_, row)| row.value()))).ok_or_else(damaged)?;
    for row in filters.iter().map_err(broken)? {
        let (name, words) = row.map_err(broken)?;
        let (id, last) = name.value();
        let words = numbers(unsealed(words.value(), id ^ xxh3_64(last)).ok_or_else(damaged)?);
        let run = runs.iter_mut().find(|run| run.id == id).ok_or_else(damaged)?;
        run.filters.push(Arc::new(RunFilter { last: last.to_vec(), words }));
    }
    Ok(runs)
}

/// The runs that the rows of the list name, without their filters. `None` if a row fails its checksum.
pub fn decode_list(rows: &[&[u8]]) -> Option<Vec<SortedRun>> {
    let decode = |(at, row): (u64, &&[u8])| {
        let (head, from) = unsealed(row, at << 32 | rows.len() as u64)?.split_at_checked(40)?;
        let [id, table, bytes, weight, target] = numbers(head)[..] else { return None };
        let (table, target) = (*Table::ALL.get(table as usize)?, Some(target).filter(|id| *id != u64::MAX));
        Some(SortedRun { id, table, bytes, weight, target, from: from.to_vec(), filters: Vec::new() })
    };
    (0..).zip(rows).map(decode).collect()
}

fn sealed(numbers: &[u64], rest: &[u8], seed: u64) -> Vec<u8> {
    let mut bytes: Vec<u8> = numbers.iter().flat_map(|number| number.to_be_bytes()).collect();
    bytes.extend(rest);
    bytes.extend(xxh3_64_with_seed(&bytes, seed).to_be_bytes());
    bytes
}

fn unsealed(bytes: &[u8], seed: u64) -> Option<&[u8]> {
    let (content, sum) = bytes.split_last_chunk()?;
    (xxh3_64_with_seed(content, seed).to_be_bytes() == *sum).then_some(content)
}

fn numbers(bytes: &[u8]) -> Vec<u64> {
    bytes.as_chunks().0.iter().copied().map(u64::from_be_bytes).collect()
}

pub fn bits(hash: u64) -> u64 {
    (0..BITS_PER_KEY).fold(0, |bits, number| bits | 1 << (hash >> (6 * number) & 63))
}

/// The word of a key among `count`. Like [`bits`], it is part of the disk format of runs.
pub fn word_at(hash: u64, count: usize) -> usize {
    (((hash >> 32) * count as u64) >> 32) as usize
}
