//! The redb database, and read access to one state of it.
//!
//! A transaction syncs its pages, and only then the header that names them. After a failed sync, Linux keeps
//! pages in its cache that the disk never got; no header names those. Each transaction also stores the map of
//! free pages, so a start after a crash need not walk the file.

use std::iter::Peekable;
use std::ops::{Bound, Deref};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};

use redb::{
    Database, ReadOnlyTable, ReadTransaction, ReadableDatabase, ReadableTable, ReadableTableMetadata,
    StorageBackend, TableDefinition, TableError, TableHandle, WriteTransaction,
};

use super::block::{Block, is_state};
use super::block_writer::write_changes;
use super::deferred_syncs::DeferredSyncs;
use super::errors::{broken, caught, open_error, quietly};
use super::layer::Rows;
use super::sorted_changes::SortedChanges;
use super::thin_file::{ThinFile, is_thin};
use crate::storage::{Batch, Range, RawRow, StorageError, Table};

type Bytes = &'static [u8];

/// The number of the last turn that the other tables contain. This table does not exist while the store has no
/// write-ahead log.
const FLUSHED: TableDefinition<'static, (), u64> = TableDefinition::new("flushed");

/// Numbers by name. Earlier releases ignore this table, so a number may be outdated.
const NOTES: TableDefinition<'static, &str, u64> = TableDefinition::new("notes");
/// The note with a turn that was durable in the write-ahead log.
const LOGGED: &str = "logged";
/// The note with the space that deleted blocks have left in the file, and that no later blocks have taken.
const SPARE_BYTES: &str = "spare-bytes";

/// Each transaction also writes the map of free pages, which takes about 1/16,000 of the file. It should therefore change
/// at least the length of the file, divided by this number.
const TRANSACTIONS_PER_FILE_MAX: u64 = 512;
/// Maximum memory for cached pages. The default of redb is 1 GiB.
const CACHE_BYTES_MAX: usize = 64 << 20;
/// Number of rows of an earlier format that one transaction moves into blocks.
const UPGRADED_ROWS_MAX: usize = 8192;
/// Such a transaction takes no further rows once they have this size.
const UPGRADED_BYTES_MAX: usize = 4 << 20;

/// The open database. redb may panic when it closes a damaged file, so dropping it catches panics.
#[derive(Debug)]
pub struct OpenDatabase {
    database: Option<Database>,
    file: DeferredSyncs,
    /// The size of the real file, if it is a thin one.
    stored_bytes: Option<Arc<AtomicU64>>,
    is_new: bool,
}

impl Deref for OpenDatabase {
    type Target = Database;

    fn deref(&self) -> &Database {
        self.database.as_ref().expect("it is there until it is dropped")
    }
}

impl Drop for OpenDatabase {
    fn drop(&mut self) {
        let database = self.database.take();
        quietly(move || drop(database));
    }
}

impl OpenDatabase {
    /// Opens the database in `file`, or creates one without tables in a thin file if `file` is empty.
    pub fn open(file: impl StorageBackend) -> Result<OpenDatabase, StorageError> {
        if !is_thin(&file).map_err(broken)? {
            return OpenDatabase::open_plain(file);
        }
        let file = ThinFile::open(file).map_err(broken)?;
        let stored_bytes = file.stored_bytes();
        let mut opened = OpenDatabase::open_plain(file)?;
        opened.stored_bytes = Some(stored_bytes);
        Ok(opened)
    }

    /// Like [`OpenDatabase::open`], for a plain file of redb.
    pub fn open_plain(file: impl StorageBackend) -> Result<OpenDatabase, StorageError> {
        let file = DeferredSyncs::new(file);
        let is_new = file.len().map_err(broken)? == 0;
        // redb may panic on a damaged file.
        caught(|| {
            let opened =
                Database::builder().set_cache_size(CACHE_BYTES_MAX).create_with_backend(file.clone());
            Ok(OpenDatabase { database: Some(opened.map_err(open_error)?), file, stored_bytes: None, is_new })
        })
    }

    /// The file of redb.
    pub fn file(&self) -> &DeferredSyncs {
        &self.file
    }

    /// Whether the file was empty when it was opened.
    pub fn is_new(&self) -> bool {
        self.is_new
    }

    /// The size of the file on the disk.
    pub fn file_bytes(&self) -> Result<u64, StorageError> {
        let stored = self.stored_bytes.as_ref().map(|bytes| bytes.load(Ordering::SeqCst));
        stored.map_or_else(|| self.file.len().map_err(broken), Ok)
    }

    /// The size of the changes that one transaction should write: `least`, or more in a large file.
    pub fn transaction_bytes(&self, least: usize) -> usize {
        let share = self.file.len().unwrap_or(0) / TRANSACTIONS_PER_FILE_MAX;
        least.max(usize::try_from(share).unwrap_or(least))
    }

    /// Begins a transaction that commits in two phases, and stores the map of free pages.
    ///
    /// The header then names only pages whose sync has succeeded. So the file is valid even if it is opened from a page cache
    /// with pages that the disk never got. After a crash, redb need not read and verify the whole file.
    fn begin_transaction(&self) -> Result<WriteTransaction, StorageError> {
        let mut write = self.begin_write().map_err(broken)?;
        write.set_quick_repair(true);
        Ok(write)
    }

    /// Creates all tables.
    pub fn lay_out(&self) -> Result<(), StorageError> {
        let write = self.begin_transaction()?;
        for table in Table::ALL {
            write.open_table(definition(table)).map_err(broken)?;
        }
        write.commit().map_err(broken)
    }

    /// The number of the last turn that the tables contain. `None` if the store has no write-ahead log yet.
    pub fn flushed(&self) -> Result<Option<u64>, StorageError> {
        match self.begin_read().map_err(broken)?.open_table(FLUSHED) {
            Err(TableError::TableDoesNotExist(_)) => Ok(None),
            table => {
                let turn = table.map_err(broken)?.get(()).map_err(broken)?;
                Ok(turn.map(|turn| turn.value()))
            }
        }
    }

    /// A turn that was durable in the write-ahead log. `None` if only earlier releases have written to the file.
    pub fn logged(&self) -> Result<Option<u64>, StorageError> {
        self.note(LOGGED)
    }

    /// Stores that the write-ahead log durably has the turns up to this one.
    pub fn set_logged(&self, turn: u64) -> Result<(), StorageError> {
        let write = self.begin_transaction()?;
        update_note(&write, LOGGED, |logged| logged.max(turn))?;
        write.commit().map_err(broken)
    }

    /// An estimate of the space that a compaction would free.
    pub fn spare_bytes(&self) -> Result<u64, StorageError> {
        Ok(self.note(SPARE_BYTES)?.unwrap_or(0))
    }

    fn note(&self, name: &str) -> Result<Option<u64>, StorageError> {
        match self.begin_read().map_err(broken)?.open_table(NOTES) {
            Err(TableError::TableDoesNotExist(_)) => Ok(None),
            table => Ok(table.map_err(broken)?.get(name).map_err(broken)?.map(|number| number.value())),
        }
    }

    /// Prepares this database to replace `old`, whose rows it has. It gets the place of `old` in the write-ahead log.
    pub fn adopt(&self, old: &OpenDatabase) -> Result<(), StorageError> {
        self.file.share_runner(&old.file);
        let (flushed, logged) = (old.flushed()?.unwrap_or(0), old.logged()?.unwrap_or(0));
        let write = self.begin_transaction()?;
        write.open_table(FLUSHED).map_err(broken)?.insert((), flushed).map_err(broken)?;
        update_note(&write, LOGGED, |_| logged)?;
        write.commit().map_err(broken)
    }

    /// Takes changes from each table's list, and writes them in one durable transaction of about `bytes_max` bytes.
    /// Returns whether all changes are written. If so, it also stores `flushed`, the number of the
    /// last turn that the tables contain.
    pub fn commit<'a>(
        &self,
        tables: &mut Peekable<impl Iterator<Item = SortedChanges<'a>>>,
        mut bytes_max: usize,
        flushed: Option<u64>,
    ) -> Result<bool, StorageError> {
        let (write, mut growth) = (self.begin_transaction()?, 0);
        while let Some(changes) = tables.peek_mut() {
            let Some(first) = changes.peek() else {
                tables.next();
                continue;
            };
            if bytes_max == 0 {
                break;
            }
            let mut blocks = write.open_table(definition(first.table)).map_err(broken)?;
            let written = write_changes(&mut blocks, changes, bytes_max)?;
            bytes_max = bytes_max.saturating_sub(written.pages);
            growth += written.growth;
        }
        update_note(&write, SPARE_BYTES, |spare| spare.saturating_add_signed(-growth))?;
        let is_complete = tables.peek().is_none();
        if let Some(turn) = flushed.filter(|_| is_complete) {
            write.open_table(FLUSHED).map_err(broken)?.insert((), turn).map_err(broken)?;
            update_note(&write, LOGGED, |logged| logged.max(turn))?;
        }
        write.commit().map_err(broken)?;
        Ok(is_complete)
    }

    /// The names of all tables in the file.
    pub fn table_names(&self) -> Result<Vec<String>, StorageError> {
        let read = self.begin_read().map_err(broken)?;
        Ok(read.list_tables().map_err(broken)?.map(|table| table.name().to_owned()).collect())
    }

    /// Whether [`OpenDatabase::upgrade`] has rows to move, and ends with all tables of a store.
    pub fn needs_upgrade(&self) -> Result<bool, StorageError> {
        let names = self.table_names()?;
        let has = |name: &str| names.iter().any(|found| found == name);
        let is_complete =
            Table::ALL.into_iter().all(|table| has(blocks_name(table)) || has(unblocked_name(table)));
        Ok(is_complete && Table::ALL.into_iter().any(|table| has(unblocked_name(table))))
    }

    /// Moves the rows of an earlier version into blocks. That version stored each row as one value of redb. After a
    /// crash, the next call continues.
    pub fn upgrade(&self) -> Result<(), StorageError> {
        for table in Table::ALL {
            let old = TableDefinition::<Bytes, Bytes>::new(unblocked_name(table));
            loop {
                match self.begin_read().map_err(broken)?.open_table(old) {
                    Err(TableError::TableDoesNotExist(_)) => break,
                    opened => drop(opened.map_err(broken)?),
                }
                self.move_into_blocks(old, table)?;
            }
        }
        Ok(())
    }

    /// Moves the first rows of `old`, or deletes that table if it is empty.
    fn move_into_blocks(
        &self,
        old: TableDefinition<'_, Bytes, Bytes>,
        table: Table,
    ) -> Result<(), StorageError> {
        let write = self.begin_transaction()?;
        let mut source = write.open_table(old).map_err(broken)?;
        let (mut rows, mut count) = (Batch::default(), 0);
        while count < UPGRADED_ROWS_MAX && rows.as_bytes().len() < UPGRADED_BYTES_MAX {
            let Some((key, value)) = source.pop_first().map_err(broken)? else { break };
            count += 1;
            rows.put(table, key.value(), value.value());
        }
        drop(source);
        write_changes(
            &mut write.open_table(definition(table)).map_err(broken)?,
            &mut SortedChanges::new(vec![&rows]),
            usize::MAX,
        )?;
        if rows.is_empty() {
            write.delete_table(old).map_err(broken)?;
        }
        write.commit().map_err(broken)
    }
}

/// Changes a note. A missing one counts as zero.
fn update_note(
    write: &WriteTransaction,
    name: &str,
    update: impl FnOnce(u64) -> u64,
) -> Result<(), StorageError> {
    let mut notes = write.open_table(NOTES).map_err(broken)?;
    let old = notes.get(name).map_err(broken)?.map(|number| number.value());
    let new = update(old.unwrap_or(0));
    if old != Some(new) {
        notes.insert(name, new).map_err(broken)?;
    }
    Ok(())
}

/// One committed state of the tables. Many threads can read it at the same time.
///
/// It opens each table once, because opening a table costs as much as reading a row.
pub struct DurableView {
    tables: [OnceLock<ReadOnlyTable<Bytes, Bytes>>; Table::ALL.len()],
    read: ReadTransaction,
}

impl std::fmt::Debug for DurableView {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("DurableView")
    }
}

impl DurableView {
    /// Begins to read the last committed state.
    pub fn new(database: &Database) -> Result<DurableView, StorageError> {
        Ok(DurableView { tables: Default::default(), read: database.begin_read().map_err(broken)? })
    }

    /// Opens every table to check that it exists. Also verifies [`Table::Meta`], because a lookup can miss a damaged key.
    pub fn open_all(&self) -> Result<(), StorageError> {
        Table::ALL.into_iter().try_for_each(|table| self.table(table).map(drop))?;
        self.range(Table::Meta, (Bound::Unbounded, Bound::Unbounded), false)?
            .try_for_each(|row| row.map(drop))
    }

    fn table(&self, table: Table) -> Result<&ReadOnlyTable<Bytes, Bytes>, StorageError> {
        let place = &self.tables[table as usize];
        if let Some(rows) = place.get() {
            return Ok(rows);
        }
        let rows = match self.read.open_table(definition(table)) {
            Err(TableError::TableDoesNotExist(name)) => {
                let reason = format!("the table `{name}` is missing, so this is not a Reknit store");
                return Err(StorageError::Damaged(reason));
            }
            opened => opened.map_err(broken)?,
        };
        Ok(place.get_or_init(|| rows))
    }
}

impl DurableView {
    /// The number of blocks in a table.
    pub fn block_count(&self, table: Table) -> Result<u64, StorageError> {
        self.table(table)?.len().map_err(broken)
    }

    /// The value of a row.
    pub fn get(&self, table: Table, key: &[u8]) -> Result<Option<Vec<u8>>, StorageError> {
        let blocks = self.table(table)?;
        if blocks.is_empty().map_err(broken)? {
            return Ok(None);
        }
        let mut cursor = blocks.lower_bound(Bound::Included(key)).map_err(broken)?;
        let Some((block_key, block)) = cursor.peek_next().map_err(broken)? else { return Ok(None) };
        let block = Block::parse(block.value())?;
        block.prefetch_keys();
        if is_state(table, key) {
            block.verify(table, block_key.value(), true)?;
        }
        let Ok(index) = block.search(key)? else { return Ok(None) };
        let mut value = Vec::new();
        block.read_value(index, &mut value)?;
        Ok(Some(value))
    }

    /// The rows in `range`, in key order or in reverse order.
    pub fn range<'a>(
        &'a self,
        table: Table,
        range: Range<'a>,
        reverse: bool,
    ) -> Result<Rows<'a>, StorageError> {
        let blocks = self.table(table)?;
        let cursor = if reverse { blocks.upper_bound(range.1) } else { blocks.lower_bound(range.0) };
        let mut cursor = cursor.map_err(broken)?;
        if reverse {
            // The next block ends after the range, but may begin within it.
            cursor.next().map_err(broken)?;
        }
        let mut scan = BlockScan { cursor, table, range, reverse, block: None, rows: 0..0, is_last: false };
        Ok(Box::new(std::iter::from_fn(move || scan.next_row().transpose())))
    }
}

/// Reads the rows of a range block by block.
struct BlockScan<'a> {
    cursor: redb::Cursor<'a, Bytes, Bytes>,
    table: Table,
    range: Range<'a>,
    reverse: bool,
    block: Option<redb::AccessGuard<'a, Bytes>>,
    /// The indexes of the rows in `block` that are still to come.
    rows: std::ops::Range<usize>,
    /// Whether the range ends in `block`.
    is_last: bool,
}

impl BlockScan<'_> {
    fn next_row(&mut self) -> Result<Option<RawRow>, StorageError> {
        while self.rows.is_empty() && !self.is_last {
            self.next_block()?;
        }
        let index = if self.reverse { self.rows.next_back() } else { self.rows.next() };
        let (Some(index), Some(block)) = (index, &self.block) else { return Ok(None) };
        let block = Block::parse(block.value())?;
        let (mut key, mut value) = RawRow::default();
        block.read_key(index, &mut key)?;
        block.read_value(index, &mut value)?;
        Ok(Some((key, value)))
    }

    fn next_block(&mut self) -> Result<(), StorageError> {
        let next = if self.reverse { self.cursor.prev() } else { self.cursor.next() };
        self.is_last = true;
        let Some((key, bytes)) = next.map_err(broken)? else { return Ok(()) };
        let block = Block::parse(self.block.insert(bytes).value())?;
        let start = match self.range.0 {
            Bound::Included(start) | Bound::Excluded(start) => start,
            Bound::Unbounded => &[],
        };
        block.verify(self.table, key.value(), is_state(self.table, start))?;
        self.rows = block.rows_in(self.range)?;
        self.is_last = if self.reverse { self.rows.start > 0 } else { self.rows.end < block.row_count() };
        Ok(())
    }
}

fn definition(table: Table) -> TableDefinition<'static, Bytes, Bytes> {
    TableDefinition::new(blocks_name(table))
}

/// The name of a table whose rows are not in blocks.
pub fn unblocked_name(table: Table) -> &'static str {
    blocks_name(table).trim_end_matches(".blocks")
}

/// The table names are part of the disk format.
pub fn blocks_name(table: Table) -> &'static str {
    match table {
        Table::Records => "records.blocks",
        Table::Dots => "dots.blocks",
        Table::Seen => "seen.blocks",
        Table::Members => "members.blocks",
        Table::Meta => "meta.blocks",
        Table::GcCandidates => "gc_candidates.blocks",
        Table::Collected => "collected.blocks",
        Table::GcWatermarks => "gc_watermarks.blocks",
        Table::Orphans => "orphans.blocks",
        Table::Chunks => "chunks.blocks",
        Table::Quarantine => "quarantine.blocks",
        Table::Versions => "versions.blocks",
        Table::Bodies => "bodies.blocks",
        Table::Log => "log.blocks",
        Table::Checkpoints => "checkpoints.blocks",
        Table::Positions => "positions.blocks",
        Table::Partitions => "partitions.blocks",
    }
}

#[cfg(test)]
#[path = "database_tests.rs"]
mod tests;
