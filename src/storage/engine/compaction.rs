//! Returns the space of deleted rows to the file system, while the node serves.
//!
//! redb reuses free pages, but shrinks its file only if they lie at the end. So the rows are copied to a new file, step by step.
//! Each flush in between is written to both files. The complete copy then takes the place of the old file by a rename.
//! Both files hold the same turns at that moment, so a crash may leave either one.
//!
//! A compaction begins when deleted rows take a third of the file and at least 4 MiB. A step copies 16 MiB.

use std::fmt;
use std::ops::Bound;
use std::sync::Arc;

use super::database::OpenDatabase;
use super::errors::{broken, caught};
use super::layer::Layer;
use super::layer_writer::{LayerWriter, RowLayout};
use super::memory_shares::MemoryShares;
use super::place::Place;
use super::snapshot::DurableState;
use super::turn::Turn;
use super::view::DurableView;
use crate::storage::{Batch, StorageError, Table};

/// A compaction begins when the deleted rows take the size of the file, divided by this number. It then copies at most two
/// bytes for each one that it frees.
const SPARE_SHARE: u64 = 3;
/// The deleted rows must also take the size of a step, divided by this number: 4 MiB on real disks.
const SPARE_PER_STEP: u64 = 4;
/// Number of transactions in one step.
const STEP_TRANSACTIONS: usize = 8;
/// Number of flushes after a failure before the next attempt.
const RETRY_FLUSHES: u32 = 32;

/// The functions of a [`Place`] that an open engine needs.
pub(super) trait OwnedPlace: Send + Sync {
    /// Creates the temporary file. Returns `None` if it could not replace the store.
    fn begin_copy(&self, memory: MemoryShares) -> Result<Option<OpenDatabase>, StorageError>;

    /// Renames the temporary file. The inner result is an error if the old file is still in place. After an outer error,
    /// either file may be.
    fn finish_copy(&self) -> Result<Result<(), StorageError>, StorageError>;

    fn abandon_copy(&self);

    /// See [`Place::check_files`].
    fn check(&self) -> Result<(), StorageError>;
}

impl<P: Place + Send + Sync> OwnedPlace for P {
    fn begin_copy(&self, memory: MemoryShares) -> Result<Option<OpenDatabase>, StorageError> {
        self.is_replaceable().then(|| OpenDatabase::open(self.begin().map_err(broken)?, memory)).transpose()
    }

    fn finish_copy(&self) -> Result<Result<(), StorageError>, StorageError> {
        match self.finish().map_err(broken) {
            Err(error) if !self.is_unfinished() => Err(error),
            renamed => Ok(renamed),
        }
    }

    fn abandon_copy(&self) {
        self.abandon();
    }

    fn check(&self) -> Result<(), StorageError> {
        self.check_files().map_err(|error| StorageError::Disk(error.to_string()))
    }
}

impl fmt::Debug for dyn OwnedPlace {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("OwnedPlace")
    }
}

/// Compacts a store whenever that is worth it. It runs in turn with the flushes, never beside one.
pub(super) struct Compactor {
    place: Arc<dyn OwnedPlace>,
    /// The size of the rows that one step copies. A flush may have to wait for one step.
    step_bytes: usize,
    copy: Option<StoreCopy>,
    /// Whether a compaction was due when the store was opened, and has not been tried since.
    is_overdue: bool,
    flushes_to_skip: u32,
}

/// The new file. It has all rows up to a position, and all that were flushed since it was created.
struct StoreCopy {
    database: OpenDatabase,
    /// The index of the table that is being copied, and the last key that was copied from it.
    table: usize,
    last_key: Option<Vec<u8>>,
}

/// Returns the number of free bytes that a copy may take.
type FreeBytes<'a> = &'a dyn Fn() -> u64;

impl Compactor {
    pub(super) fn new(place: Arc<dyn OwnedPlace>, step_bytes: usize, store: &DurableState) -> Compactor {
        let mut new = Compactor { place, step_bytes, copy: None, is_overdue: false, flushes_to_skip: 0 };
        // The first flush reports a damaged file.
        new.is_overdue = caught(|| new.bytes_to_copy(&store.database())).is_ok_and(|bytes| bytes.is_some());
        new
    }

    /// Whether a step should run even if nothing has to be flushed.
    pub(super) fn has_work(&self) -> bool {
        self.copy.is_some() || self.is_overdue
    }

    /// Runs one step. `flushed` is the layer that the store has received since the last one.
    ///
    /// # Errors
    /// Fails only if it is unknown which file the store has now. Other failures only end this compaction.
    pub(super) fn step(
        &mut self,
        store: &DurableState,
        flushed: Option<&Layer>,
        free_bytes: FreeBytes<'_>,
    ) -> Result<(), StorageError> {
        self.is_overdue = false;
        let result = match caught(|| self.advance(store, flushed, free_bytes)) {
            Ok(None) => Ok(()),
            Ok(Some(copy)) => match self.place.finish_copy()? {
                Ok(()) => return replace(store, copy),
                failed => failed,
            },
            Err(error) => Err(error),
        };
        if let Err(error) = result {
            tracing::warn!(event = "not-compacted", "cannot return the space of deleted data yet: {error}");
            self.copy = None;
            self.place.abandon_copy();
            self.flushes_to_skip = RETRY_FLUSHES;
        }
        Ok(())
    }

    /// Ends a compaction that is in progress, and frees the space of its file.
    pub(super) fn give_up(&mut self) {
        if self.copy.take().is_some() {
            self.place.abandon_copy();
        }
    }

    /// Returns the copy once it is complete and durable.
    fn advance(
        &mut self,
        store: &DurableState,
        flushed: Option<&Layer>,
        free_bytes: FreeBytes<'_>,
    ) -> Result<Option<OpenDatabase>, StorageError> {
        let (old, transaction_bytes) = (store.database(), self.step_bytes / STEP_TRANSACTIONS);
        let layout = store.allowed(RowLayout::Compact)?;
        match (&self.copy, flushed) {
            (None, _) => self.copy = self.begin(&old, free_bytes)?,
            (Some(copy), Some(layer)) => copy.write(layer, layout, transaction_bytes, free_bytes)?,
            (Some(_), None) => {}
        }
        let Some(copy) = &mut self.copy else { return Ok(None) };
        let (rows, mut copied) = (DurableView::new(&old)?, 0);
        while copy.table < Table::ALL.len() {
            if copied >= self.step_bytes {
                return Ok(None);
            }
            let batch = copy.next_rows(&rows, transaction_bytes)?;
            if !batch.is_empty() {
                copied += batch.as_bytes().len();
                let (layer, mut lanes) = (Layer::default(), Turn::default());
                lanes.apply(&batch);
                layer.add(0, lanes.take());
                copy.write(&layer, layout, usize::MAX, free_bytes)?;
            }
        }
        copy.database.adopt(&old)?;
        Ok(self.copy.take().map(|copy| copy.database))
    }

    /// Creates the new file, if a compaction is due and the disk has space for it.
    fn begin(
        &mut self,
        old: &OpenDatabase,
        free_bytes: FreeBytes<'_>,
    ) -> Result<Option<StoreCopy>, StorageError> {
        if let Some(rest) = self.flushes_to_skip.checked_sub(1) {
            self.flushes_to_skip = rest;
            return Ok(None);
        }
        if self.bytes_to_copy(old)?.is_none_or(|bytes| bytes >= free_bytes()) {
            return Ok(None);
        }
        let Some(database) = self.place.begin_copy(old.memory)? else { return Ok(None) };
        database.lay_out()?;
        Ok(Some(StoreCopy { database, table: 0, last_key: None }))
    }

    /// An estimate of the size of the copy. `None` if the file has too little space to return.
    fn bytes_to_copy(&self, old: &OpenDatabase) -> Result<Option<u64>, StorageError> {
        let (file, spare) = (old.file_bytes()?, old.spare_bytes()?);
        let is_due = spare >= (file / SPARE_SHARE).max(self.step_bytes as u64 / SPARE_PER_STEP);
        Ok(is_due.then_some(file.saturating_sub(spare)))
    }
}

impl Drop for Compactor {
    fn drop(&mut self) {
        self.give_up();
    }
}

fn replace(store: &DurableState, copy: OpenDatabase) -> Result<(), StorageError> {
    let (before, after) = (store.database().file_bytes()? >> 20, copy.file_bytes()? >> 20);
    store.set_database(copy)?;
    tracing::info!(event = "compacted", "compacted the store from {before} to {after} MiB");
    Ok(())
}

impl StoreCopy {
    /// Takes the next rows of one table, up to about `bytes_max` bytes.
    fn next_rows(&mut self, from: &DurableView, bytes_max: usize) -> Result<Batch, StorageError> {
        let (table, after) = (Table::ALL[self.table], self.last_key.clone());
        let range = (after.as_deref().map_or(Bound::Unbounded, Bound::Excluded), Bound::Unbounded);
        let mut batch = Batch::default();
        for row in from.range(table, range, false)? {
            let (key, value) = row?;
            if self.last_key.as_ref().is_some_and(|last| *last >= key) {
                return Err(StorageError::Damaged("the keys of a block are out of order".into()));
            }
            batch.put(table, &key, value);
            self.last_key = Some(key);
            if batch.as_bytes().len() >= bytes_max {
                return Ok(batch);
            }
        }
        (self.table, self.last_key) = (self.table + 1, None);
        Ok(batch)
    }

    fn write(
        &self,
        layer: &Layer,
        layout: RowLayout,
        transaction_bytes: usize,
        free_bytes: FreeBytes<'_>,
    ) -> Result<(), StorageError> {
        let mut writer = LayerWriter::new(layer, &DurableView::new(&self.database)?, layout)?;
        while free_bytes() > 0 {
            if writer.commit(&self.database, self.database.transaction_bytes(transaction_bytes), None)? {
                return Ok(());
            }
        }
        Err(StorageError::Full("it has no space for a copy of the remaining data".into()))
    }
}

#[cfg(test)]
#[path = "compaction_tests.rs"]
mod tests;
