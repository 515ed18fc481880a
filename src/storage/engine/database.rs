//! The redb database and its transactions.
//!
//! A transaction syncs its pages, and only then the header that names them. After a failed sync, Linux keeps
//! pages in its cache that the disk never got; no header names those. Each transaction also stores the map of
//! free pages, so a start after a crash need not walk the file.

use std::ops::Deref;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use arc_swap::ArcSwapOption;
use redb::{
    Database, ReadableDatabase, ReadableTable, StorageBackend, TableDefinition, TableError, TableHandle,
    WriteTransaction,
};

use super::block_writer::write_changes;
use super::errors::{broken, caught, open_error, quietly};
use super::held_writes::HeldWrites;
use super::memory_shares::MemoryShares;
use super::run::{self, SortedRun};
use super::sorted_changes::SortedChanges;
use super::thin_file::{ThinFile, is_thin};
use super::verified_file::{MetDamage, VerifiedFile, read_header};
use crate::storage::{Batch, StorageError, Table};

type Bytes = &'static [u8];

/// The number of the last turn that the other tables contain. This table does not exist while the store has no
/// write-ahead log.
const FLUSHED: TableDefinition<'static, (), u64> = TableDefinition::new("flushed");

/// Numbers by name. Earlier releases ignore this table, so a number may be outdated.
const NOTES: TableDefinition<'static, &str, u64> = TableDefinition::new("notes");
/// The note with a turn that was durable in the write-ahead log.
pub const LOGGED: &str = "logged";
/// The same note for a turn with a checked record. Earlier releases cannot read such a record. If they missed it, they would repair
/// the store, instead of refusing its format.
pub const LOGGED_CHECKED: &str = "logged-checked";
/// The note with the space of free pages and runs: as redb has last counted it, less the growth of the tables since.
const SPARE_BYTES: &str = "spare-bytes";

/// Each transaction also writes the map of free pages, which takes about 1/16,000 of the file. It should therefore change
/// at least the length of the file, divided by this number.
const TRANSACTIONS_PER_FILE_MAX: u64 = 512;
/// Pages that are never freed, by the size that the file had. redb fills its smallest gaps first. Without these posts, deleted rows
/// could leave a gap so large that redb would rather grow the file, even on a full disk.
const POSTS: TableDefinition<'static, u64, &[u8]> = TableDefinition::new("posts");
const POST: [u8; 5000] = [0; 5000];
const POST_DISTANCE: u64 = 1 << 20;
/// A reader counts as old once this many transactions have followed its state.
const READER_COMMITS_MAX: u64 = 8;
/// Number of rows of an earlier format that one transaction moves into blocks.
const UPGRADED_ROWS_MAX: usize = 8192;
/// Such a transaction takes no further rows once they have this size.
const UPGRADED_BYTES_MAX: usize = 4 << 20;

/// The open database. redb may panic when it closes a damaged file, so dropping it catches panics.
#[derive(Debug)]
pub struct OpenDatabase {
    database: Option<Database>,
    /// A second handle to the file of redb. It holds nothing back.
    file: HeldWrites,
    /// The size of the real file, if it is a thin one.
    stored_bytes: Option<Arc<AtomicU64>>,
    is_new: bool,
    damage: MetDamage,
    pub memory: MemoryShares,
    /// The runs of the last committed state; `None` until they are read.
    runs: ArcSwapOption<Vec<SortedRun>>,
    commits: AtomicU64,
    /// Scans of a state before this number of commits fail.
    oldest_readable: AtomicU64,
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
    pub fn open(file: impl StorageBackend, memory: MemoryShares) -> Result<OpenDatabase, StorageError> {
        if !is_thin(&file).map_err(broken)? {
            return OpenDatabase::open_plain(file, memory);
        }
        let file = ThinFile::open(file).map_err(broken)?;
        let stored_bytes = file.stored_bytes();
        let mut opened = OpenDatabase::open_plain(file, memory)?;
        opened.stored_bytes = Some(stored_bytes);
        Ok(opened)
    }

    /// Like [`OpenDatabase::open`], for a plain file of redb.
    pub fn open_plain(file: impl StorageBackend, memory: MemoryShares) -> Result<OpenDatabase, StorageError> {
        let file = HeldWrites::new(file);
        file.release().map_err(broken)?;
        let is_new = file.len().map_err(broken)? == 0;
        let mut builder = Database::builder();
        builder.set_cache_size(memory.pages());
        // redb may panic on a damaged header.
        caught(|| {
            if read_header(&file).map_err(broken)?.is_some_and(|header| !header.has_two_phases()) {
                // A crash of an earlier release has left this file. redb verifies all of it, and commits in two phases.
                drop(builder.create_with_backend(file.clone()).map_err(open_error)?);
            }
            let damage = MetDamage::default();
            let verified = VerifiedFile::open(file.clone(), damage.clone()).map_err(broken)?;
            Ok(OpenDatabase {
                database: Some(builder.create_with_backend(verified).map_err(open_error)?),
                file,
                stored_bytes: None,
                is_new,
                damage,
                memory,
                runs: None.into(),
                commits: 0.into(),
                oldest_readable: 0.into(),
            })
        })
    }

    /// Whether the file was empty when it was opened.
    pub fn is_new(&self) -> bool {
        self.is_new
    }

    /// Fails if any read has met a damaged page.
    pub fn check_sound(&self) -> Result<(), StorageError> {
        self.damage.get().map_or(Ok(()), |fault| Err(StorageError::Damaged(fault.clone())))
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
            table => Ok(table.map_err(broken)?.get(()).map_err(broken)?.map(|turn| turn.value())),
        }
    }

    /// A turn that was durable in the write-ahead log. `None` if only earlier releases have written to the file.
    pub fn logged(&self) -> Result<Option<u64>, StorageError> {
        Ok(self.note(LOGGED)?.max(self.note(LOGGED_CHECKED)?))
    }

    /// Stores that the write-ahead log durably has the turns up to this one. `note` is [`LOGGED`] or [`LOGGED_CHECKED`].
    pub fn set_logged(&self, note: &str, turn: u64) -> Result<(), StorageError> {
        let write = self.begin_transaction()?;
        update_note(&write, note, |logged| logged.max(turn))?;
        write.commit().map_err(broken)
    }

    /// An estimate of the space that a compaction would free.
    pub fn spare_bytes(&self) -> Result<u64, StorageError> {
        Ok(self.note(SPARE_BYTES)?.unwrap_or(0))
    }

    /// Lets redb count its free pages, and notes their space. This reads all other pages.
    pub fn count_spare_bytes(&self) -> Result<(), StorageError> {
        self.change(|write, runs| {
            let stats = write.stats().map_err(broken)?;
            let free = self.file_bytes()?.saturating_sub(stats.allocated_pages() * stats.page_size() as u64);
            update_note(write, SPARE_BYTES, |_| free + runs.iter().map(|run| run.bytes).sum::<u64>())?;
            Ok(0)
        })
    }

    /// The number of calls of [`OpenDatabase::change`] that have committed.
    pub fn commits(&self) -> u64 {
        self.commits.load(Ordering::SeqCst)
    }

    /// Ends the readers that keep old pages in use, such as a slow backup.
    pub fn end_old_readers(&self) {
        self.oldest_readable.store(self.commits().saturating_sub(READER_COMMITS_MAX), Ordering::SeqCst);
    }

    /// Fails if the state after this number of commits may no longer be read.
    pub fn check_reader(&self, commits: u64) -> Result<(), StorageError> {
        if commits >= self.oldest_readable.load(Ordering::SeqCst) {
            return Ok(());
        }
        Err(StorageError::Full(
            "this snapshot kept space that deletes need; read it faster, or make room".into(),
        ))
    }

    pub(super) fn note(&self, name: &str) -> Result<Option<u64>, StorageError> {
        match self.begin_read().map_err(broken)?.open_table(NOTES) {
            Err(TableError::TableDoesNotExist(_)) => Ok(None),
            table => Ok(table.map_err(broken)?.get(name).map_err(broken)?.map(|number| number.value())),
        }
    }

    /// Prepares this database to replace `old`, whose rows it has. It gets the place of `old` in the write-ahead log.
    pub fn adopt(&self, old: &OpenDatabase) -> Result<(), StorageError> {
        let flushed = old.flushed()?.unwrap_or(0);
        let write = self.begin_transaction()?;
        write.open_table(FLUSHED).map_err(broken)?.insert((), flushed).map_err(broken)?;
        for note in [LOGGED, LOGGED_CHECKED] {
            let logged = old.note(note)?.unwrap_or(0);
            update_note(&write, note, |_| logged)?;
        }
        write.commit().map_err(broken)
    }

    /// Prepares this database to replace one whose log has no later turn. That log may be damaged, so nothing is noted about it.
    pub fn follow_log(&self, last_turn: u64) -> Result<(), StorageError> {
        let write = self.begin_transaction()?;
        write.open_table(FLUSHED).map_err(broken)?.insert((), last_turn).map_err(broken)?;
        write.commit().map_err(broken)
    }

    /// The runs of the last committed state, oldest first.
    pub fn runs(&self) -> Result<Arc<Vec<SortedRun>>, StorageError> {
        if self.runs.load().is_none() {
            self.runs.store(Some(Arc::new(run::load(&self.begin_read().map_err(broken)?)?)));
        }
        Ok(self.runs.load_full().unwrap_or_default())
    }

    /// Runs one durable transaction. `work` returns the space that it has taken outside runs, less the space that it has freed.
    pub fn change(
        &self,
        work: impl FnOnce(&WriteTransaction, &mut Vec<SortedRun>) -> Result<i64, StorageError>,
    ) -> Result<(), StorageError> {
        let (before, write) = (self.runs()?, self.begin_transaction()?);
        let mut runs = Vec::clone(&before);
        let growth = work(&write, &mut runs)?;
        update_note(&write, SPARE_BYTES, |spare| spare.saturating_add_signed(-growth))?;
        if before.len() + runs.len() > 0 {
            run::save(&write, &runs)?;
        }
        if let post @ 1.. = self.file_bytes()? / POST_DISTANCE {
            let mut posts = write.open_table(POSTS).map_err(broken)?;
            if posts.get(post).map_err(broken)?.is_none() {
                posts.insert(post, &POST[..]).map_err(broken)?;
            }
        }
        write.commit().map_err(broken)?;
        self.runs.store(Some(Arc::new(runs)));
        self.commits.fetch_add(1, Ordering::SeqCst);
        Ok(())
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

/// Stores the number of the last turn that the tables contain.
pub fn set_flushed(write: &WriteTransaction, turn: u64) -> Result<(), StorageError> {
    write.open_table(FLUSHED).map_err(broken)?.insert((), turn).map_err(broken)?;
    update_note(write, LOGGED, |logged| logged.max(turn))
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

pub fn definition(table: Table) -> TableDefinition<'static, Bytes, Bytes> {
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
