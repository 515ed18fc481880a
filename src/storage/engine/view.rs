//! Reads one committed state of redb. A row is in the latest [run](super::run) that has its key, or else in the blocks of its table.

use std::ops::Bound;
use std::sync::{Arc, OnceLock};

use itertools::Itertools;
use redb::{ReadTransaction, ReadableDatabase, ReadableTableMetadata, TableDefinition, TableError};
use xxhash_rust::xxh3::xxh3_64;

use super::block_reader::{self, StoredBlocks};
use super::database::{OpenDatabase, blocks_name};
use super::errors::broken;
use super::lane::{self, LaneKind};
use super::layer::Rows;
use super::memory_shares::MemoryShares;
use super::pieces::{self, StoredPieces};
use super::run::{self, SortedRun};
use crate::storage::memory::is_empty;
use crate::storage::{Range, StorageError, Table};

/// One committed state of the tables. Many threads can read it at the same time.
///
/// It opens each table once, because opening a table costs as much as reading a row.
pub struct DurableView {
    tables: [OnceLock<StoredBlocks>; Table::ALL.len()],
    /// Oldest first.
    pub runs: Arc<Vec<SortedRun>>,
    run_tables: Vec<OnceLock<StoredBlocks>>,
    pieces: Option<StoredPieces>,
    pub memory: MemoryShares,
    /// The number of transactions since the file was opened.
    pub commits: u64,
    read: ReadTransaction,
}

impl std::fmt::Debug for DurableView {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("DurableView")
    }
}

impl DurableView {
    /// Begins to read the last committed state. No other thread may commit meanwhile.
    pub fn new(database: &OpenDatabase) -> Result<DurableView, StorageError> {
        let (read, runs) = (database.begin_read().map_err(broken)?, database.runs()?);
        let run_tables = runs.iter().map(|_| OnceLock::new()).collect();
        Ok(DurableView {
            tables: Default::default(),
            runs,
            run_tables,
            pieces: pieces::open(&read)?,
            memory: database.memory,
            commits: database.commits(),
            read,
        })
    }

    /// Opens every table to check that it exists. Also verifies [`Table::Meta`], because a lookup can miss a damaged key.
    pub fn open_all(&self) -> Result<(), StorageError> {
        Table::ALL.into_iter().try_for_each(|table| self.table(table).map(drop))?;
        self.range(Table::Meta, (Bound::Unbounded, Bound::Unbounded), false)?
            .try_for_each(|row| row.map(drop))
    }

    /// The blocks of a table, without its runs.
    pub fn table(&self, table: Table) -> Result<&StoredBlocks, StorageError> {
        self.open(&self.tables[table as usize], || blocks_name(table).to_owned())
    }

    /// The blocks of the run at an index of `runs`.
    pub fn run_table(&self, at: usize) -> Result<&StoredBlocks, StorageError> {
        self.open(&self.run_tables[at], || self.runs[at].name())
    }

    fn open<'a>(
        &self,
        place: &'a OnceLock<StoredBlocks>,
        name: impl FnOnce() -> String,
    ) -> Result<&'a StoredBlocks, StorageError> {
        if let Some(rows) = place.get() {
            return Ok(rows);
        }
        let rows = match self.read.open_table(TableDefinition::new(&name())) {
            Err(TableError::TableDoesNotExist(name)) => {
                let reason = format!("the table `{name}` is missing, so this is not a Reknit store");
                return Err(StorageError::Damaged(reason));
            }
            opened => opened.map_err(broken)?,
        };
        Ok(place.get_or_init(|| rows))
    }

    /// The number of blocks in a table, without its runs.
    pub fn block_count(&self, table: Table) -> Result<u64, StorageError> {
        self.table(table)?.len().map_err(broken)
    }

    /// The space of all blocks and pieces if each fills its pages. Rows that are larger than a block take more.
    pub fn block_bytes_max(&self) -> Result<u64, StorageError> {
        let pieces = self.pieces.as_ref().map_or(Ok(0), |pieces| pieces.len()).map_err(broken)?;
        let blocks = Table::ALL.into_iter().map(|table| self.block_count(table)).sum::<Result<u64, _>>()?;
        Ok((pieces + blocks) * super::block::BLOCK_BYTES_MAX.next_power_of_two() as u64)
    }

    /// The runs of a table with their indexes, latest first.
    pub fn runs_of(&self, table: Table) -> impl Iterator<Item = (usize, &SortedRun)> {
        self.runs.iter().enumerate().rev().filter(move |(_, run)| run.table == table)
    }

    /// The value of a row.
    pub fn get(&self, table: Table, key: &[u8]) -> Result<Option<Vec<u8>>, StorageError> {
        match (lane::kind(lane::of_row(table, key)), &self.pieces) {
            (LaneKind::Scattered, _) => {
                let hash = xxh3_64(key);
                for (at, _) in self.runs_of(table).filter(|(_, run)| run.may_have(key, hash)) {
                    if let Some(value) = block_reader::get(self.run_table(at)?, run::ROWS, key)? {
                        return Ok(run::untagged(value));
                    }
                }
            }
            (LaneKind::Large, Some(stored)) => {
                if let Some(value) = pieces::get(stored, table, key)? {
                    return Ok(Some(value));
                }
            }
            _ => {}
        }
        block_reader::get(self.table(table)?, table, key)
    }

    /// The rows in `range`, in key order or in reverse order.
    pub fn range<'a>(
        &'a self,
        table: Table,
        range: Range<'a>,
        reverse: bool,
    ) -> Result<Rows<'a>, StorageError> {
        let has = |kind| lane::of_range(table, range).any(|lane| lane::kind(lane) == kind);
        let mut sources = Vec::new();
        for (at, run) in self.runs_of(table).filter(|_| has(LaneKind::Scattered)) {
            if let Some(range) = Some(run.valid_part(range)).filter(|range| !is_empty(*range)) {
                sources.push(block_reader::range(self.run_table(at)?, run::ROWS, range, reverse)?);
            }
        }
        let runs = sources.len();
        let stored = self.pieces.as_ref().filter(|_| has(LaneKind::Large));
        sources.extend(stored.map(|stored| pieces::range(stored, table, range, reverse)));
        let rows = block_reader::range(self.table(table)?, table, range, reverse)?;
        if sources.is_empty() {
            return Ok(rows);
        }
        sources.push(rows);
        Ok(merged(sources, runs, reverse))
    }
}

/// Takes each key from the first source that has it. The first `runs` sources have tagged values.
fn merged(sources: Vec<Rows<'_>>, runs: usize, reverse: bool) -> Rows<'_> {
    let aged =
        sources.into_iter().enumerate().map(|(age, rows)| rows.map_ok(move |(key, value)| (key, age, value)));
    let rows = aged.kmerge_by(move |one, other| match (one, other) {
        (Ok(one), Ok(other)) if reverse => (&other.0, one.1) < (&one.0, other.1),
        (Ok(one), Ok(other)) => (&one.0, one.1) < (&other.0, other.1),
        _ => one.is_err(),
    });
    let latest = rows.dedup_by(|one, other| matches!((one, other), (Ok(one), Ok(other)) if one.0 == other.0));
    Box::new(latest.filter_map_ok(move |(key, age, value)| {
        Some((key, if age < runs { run::untagged(value)? } else { value }))
    }))
}
