//! Writes a new store from the [remains](super::remains) of a damaged one.
//!
//! The new file takes the place of the old one with a single rename. It follows the same log, behind the last turn that was found there.
//! So a crash leaves either the damaged store, or the whole new one.

use super::Engine;
use super::errors::name_it;
use super::memory_shares::MemoryShares;
use super::open::create;
use super::place::Place;
use super::remains::{self, RemainsSink, StoreDamage};
use crate::storage::mending::{self, MendedStore, WRITE_BYTES};
use crate::storage::{Batch, RowChange, Storage, StorageError};

impl Engine {
    /// Replaces the store at `place` by one with all its sound rows. The caller must ensure that nobody else uses the place.
    ///
    /// # Errors
    /// The disk failed, or the store has a format without blocks. The store is unchanged then.
    #[doc(hidden)]
    pub fn rebuild_in(place: &impl Place) -> Result<MendedStore, StorageError> {
        let rebuilt = create(place, MemoryShares::DEFAULT, |new| {
            let (damage, mended) = fill(new, place, &mut |_| {})?;
            new.store.database().follow_log(damage.last_turn)?;
            Ok(mended)
        });
        rebuilt.map_err(|error| name_it(&place.name(), error))
    }
}

/// Fills a new store with the sound rows of that at `old`. `progress` gets the number of bytes that were read.
pub(super) fn fill(
    new: &mut Engine,
    old: &impl Place,
    progress: &mut dyn FnMut(u64),
) -> Result<(StoreDamage, MendedStore), StorageError> {
    let mut copy = RowCopy { store: new, batch: Batch::default(), keeps: is_needed, bytes_read: 0, progress };
    let damage = remains::read(old, &mut copy)?;
    copy.commit()?;
    if damage.is_of_earlier_format {
        let text =
            "the file has format 1 or 2, whose rows cannot be salvaged; use a backup or another member";
        return Err(StorageError::Format(text.into()));
    }
    let mended = mending::mend(new, &damage.gaps)?;
    Ok((damage, mended))
}

fn is_needed(change: &RowChange<'_>) -> bool {
    !mending::is_derived(change.table, change.key)
}

/// Stores the rows that it `keeps`.
pub(super) struct RowCopy<'a, S> {
    pub store: &'a mut S,
    pub batch: Batch,
    pub keeps: fn(&RowChange<'_>) -> bool,
    pub bytes_read: u64,
    pub progress: &'a mut dyn FnMut(u64),
}

impl<S: Storage> RowCopy<'_, S> {
    pub fn commit(&mut self) -> Result<(), StorageError> {
        self.store.apply(std::mem::take(&mut self.batch))?;
        self.store.persist().map(drop)
    }
}

impl<S: Storage> RemainsSink for RowCopy<'_, S> {
    fn take(&mut self, change: RowChange<'_>) -> Result<(), StorageError> {
        if (self.keeps)(&change) {
            self.batch.push(change);
        }
        if self.batch.as_bytes().len() >= WRITE_BYTES { self.commit() } else { Ok(()) }
    }

    fn advance(&mut self, bytes: u64) {
        self.bytes_read += bytes;
        (self.progress)(self.bytes_read);
    }
}
