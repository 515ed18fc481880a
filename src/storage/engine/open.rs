//! The ways to an [`Engine`]: a store is opened, created, restored from a backup, or converted from format 1.
//!
//! A new store is written under a temporary name, and renamed once it is complete. A crash at any point therefore leaves
//! either what was there before, unchanged, or the whole new store.

use std::cell::Cell;
use std::fs::File;
use std::io::BufReader;
use std::path::Path;
use std::sync::Arc;

use redb::StorageBackend;

use super::database::OpenDatabase;
use super::directory::{Directory, FILE, exists};
use super::errors::{broken, caught, incomplete, name_it};
use super::format1_tables::Format1Tables;
use super::held_writes::HeldWrites;
use super::log::Log;
use super::memory_shares::MemoryShares;
use super::place::Place;
use super::snapshot::DurableState;
use super::thin_file::{is_thin, later_layout};
use super::turn::Turn;
use super::write_ahead::WriteAhead;
use super::{Engine, Reader};
use crate::model::Policies;
use crate::storage::backup::{self, BackupError, BackupSize, Rewind};
use crate::storage::format1::{self, ConversionProgress};
use crate::storage::{StorageError, format};

/// Receives the progress of a conversion.
type Report<'a> = &'a mut dyn FnMut(ConversionProgress);

impl Engine {
    /// Opens the store in `data_dir`, or creates a new one. The file of an existing store stays unchanged until the first
    /// turn is persisted.
    ///
    /// A store of format 1 is converted first. If that needs its conflict policies, call [`Engine::convert`] before.
    ///
    /// # Errors
    /// [`StorageError::Locked`] if another process uses the directory, [`StorageError::Damaged`] if the file
    /// is not a valid store, [`StorageError::Format`] if this release cannot use its format, and [`StorageError::Disk`] if
    /// the system refuses access.
    pub fn open(data_dir: &Path) -> Result<Engine, StorageError> {
        Engine::open_within(data_dir, MemoryShares::DEFAULT.0)
    }

    /// Like [`Engine::open`], for a node with this many bytes of memory.
    pub(crate) fn open_within(data_dir: &Path, memory: usize) -> Result<Engine, StorageError> {
        let (directory, memory) = (Directory::lock(data_dir)?, MemoryShares(memory));
        let mut engine =
            open_or_create(&directory, memory).map_err(|error| name_it(&directory.name(), error))?;
        engine.write_ahead.iter_mut().for_each(|log| log.set_layer_bytes(memory.layer()));
        engine.set_place(directory);
        Ok(engine)
    }

    /// Fails if `data_dir` has no store. Call it if the store must exist, because [`Engine::open`] would create a new one.
    ///
    /// # Errors
    /// [`StorageError::Damaged`] if there is none.
    pub fn check_exists(data_dir: &Path) -> Result<(), StorageError> {
        let path = data_dir.join(FILE);
        let found =
            exists(&path).map_err(broken).and_then(|found| found.then_some(()).ok_or_else(missing_store));
        found.map_err(|error| name_it(&path.display().to_string(), error))
    }

    /// Opens the store at `place`, or creates a new one. The caller must ensure that nobody else uses the
    /// place.
    ///
    /// # Errors
    /// Returns the same errors as [`Engine::open`].
    pub fn open_in(place: &impl Place) -> Result<Engine, StorageError> {
        open_or_create(place, MemoryShares::DEFAULT).map_err(|error| name_it(&place.name(), error))
    }

    /// Opens the store in `backend`, or creates one if `backend` is empty. The store has no write-ahead log.
    ///
    /// # Errors
    /// Returns the same errors as [`Engine::open`].
    pub fn open_with(backend: impl StorageBackend) -> Result<Engine, StorageError> {
        OpenDatabase::open_plain(backend, MemoryShares::DEFAULT)
            .and_then(|database| engine_of(database, None))
            .map_err(|error| name_it("the store", error))
    }

    /// Converts the store in `data_dir` if it has format 1. Returns `None` if there is no such store. `policies` must be
    /// those that it was written with. The disk needs room for a second copy.
    ///
    /// # Errors
    /// Returns the same errors as [`Engine::open`]. The store is unchanged then.
    pub fn convert(
        data_dir: &Path,
        policies: &Policies,
        mut report: impl FnMut(ConversionProgress),
    ) -> Result<Option<ConversionProgress>, StorageError> {
        Engine::convert_in(&Directory::lock(data_dir)?, policies, &mut report)
    }

    /// Like [`Engine::convert`], for the store at `place`. The caller must ensure that nobody else uses the place.
    ///
    /// # Errors
    /// Returns the same errors as [`Engine::convert`].
    pub fn convert_in(
        place: &impl Place,
        policies: &Policies,
        mut report: impl FnMut(ConversionProgress),
    ) -> Result<Option<ConversionProgress>, StorageError> {
        let mut attempt = || {
            if !place.holds_store().map_err(broken)? || !is_plain(place)? {
                return Ok(None);
            }
            convert(open_held(place, MemoryShares::DEFAULT)?.0, place, Some(policies), &mut report)
        };
        attempt().map_err(|error| name_it(&place.name(), error))
    }

    /// Creates a store in `data_dir` from a backup. The store appears only once it is complete.
    ///
    /// A backup of format 1 is converted. If that needs its conflict policies, call [`Engine::restore_with`] instead.
    ///
    /// # Errors
    /// Fails if a store exists already, if the backup is damaged or of a later format, or if the system refuses access.
    pub fn restore(data_dir: &Path, backup: &Path) -> Result<BackupSize, BackupError> {
        Ok(restore(data_dir, &mut File::open(backup)?, None, MemoryShares::DEFAULT, &mut |_| {})?.0)
    }

    /// Like [`Engine::restore`], with the conflict policies that a backup of format 1 was written with.
    ///
    /// # Errors
    /// Returns the same errors as [`Engine::restore`].
    pub fn restore_with(
        data_dir: &Path,
        backup: &Path,
        policies: &Policies,
        mut report: impl FnMut(ConversionProgress),
    ) -> Result<BackupSize, BackupError> {
        Ok(restore(data_dir, &mut File::open(backup)?, Some(policies), MemoryShares::DEFAULT, &mut report)?.0)
    }

    /// Like [`Engine::restore_with`], and also says which keys of its cluster the backup lacks. Its caches suit `memory` bytes.
    pub(crate) fn restore_with_gap(
        data_dir: &Path,
        backup: &mut dyn Rewind,
        policies: &Policies,
        memory: usize,
        mut report: impl FnMut(ConversionProgress),
    ) -> Result<(BackupSize, Option<String>), BackupError> {
        restore(data_dir, backup, Some(policies), MemoryShares(memory), &mut report)
    }
}

fn open_or_create(place: &impl Place, memory: MemoryShares) -> Result<Engine, StorageError> {
    if !place.holds_store().map_err(broken)? {
        check_vacant(place)?;
        create(place, memory, |_| Ok::<_, StorageError>(()))?;
    }
    let (mut database, mut held) = open_held(place, memory)?;
    if caught(|| Format1Tables::of(&database))?.is_some() {
        convert(database, place, None, &mut |_| {})?;
        (database, held) = open_held(place, memory)?;
    }
    let mut engine = engine_of(database, Some(held))?;
    // A later release may have other files than these logs.
    format::of(&engine)?;
    if engine.store.flushed()?.is_none() {
        check_no_turns(place)?;
        // The store is new, and must note at once that it gets a log.
        engine.release()?;
    } else if let Some(number) = (0..2).find(|number| place.holds_log(*number).is_ok_and(|holds| !holds)) {
        return Err(incomplete(&format!(
            "file {number} of the write-ahead log is missing ({} in the same directory)",
            super::directory::LOG[number]
        )));
    }
    let log = [Box::new(place.log(0).map_err(broken)?) as _, Box::new(place.log(1).map_err(broken)?) as _];
    engine.write_ahead = Some(caught(|| WriteAhead::open(&engine.store, log, place.log_file_bytes_max()))?);
    format::of(&engine)?;
    Ok(engine)
}

/// Fails if a place without a store has a log. A log is created after its store, so that store was lost.
pub(super) fn check_vacant(place: &impl Place) -> Result<(), StorageError> {
    let has_log = place.holds_log(0).map_err(broken)? || place.holds_log(1).map_err(broken)?;
    if has_log { Err(missing_store()) } else { Ok(()) }
}

fn missing_store() -> StorageError {
    incomplete("the file is missing, although the directory has been used")
}

/// Fails if there are turns in the log, beside a store that has never had a log.
pub(super) fn check_no_turns(place: &impl Place) -> Result<(), StorageError> {
    for number in 0..2 {
        if place.holds_log(number).map_err(broken)? && Log::has_turns(&place.log(number).map_err(broken)?)? {
            return Err(incomplete("the write-ahead log beside it belongs to another store"));
        }
    }
    Ok(())
}

fn restore(
    data_dir: &Path,
    source: &mut dyn Rewind,
    policies: Option<&Policies>,
    memory: MemoryShares,
    report: Report<'_>,
) -> Result<(BackupSize, Option<String>), BackupError> {
    let content = backup::inspect(&mut BufReader::new(&mut *source))?;
    source.start_again()?;
    let source = &mut BufReader::new(source);
    let (is_format_1, gap) = (content.is_format_1, content.coverage()?.gap(b""));
    let directory = Directory::lock(data_dir)?;
    if directory.holds_store()? || check_vacant(&directory).is_err() {
        return Err(BackupError::NotEmpty);
    }
    create(&directory, memory, |new| {
        if !is_format_1 {
            return backup::restore(source, new);
        }
        // A record refers to rows that come later in the backup.
        let mut old = engine_of(OpenDatabase::open(directory.scratch()?, memory)?, None)?;
        let size = backup::copy_rows(source, &mut old)?.size;
        format1::convert(&old, new, policies, report)?;
        Ok(size)
    })
    .map(|size| (size, gap))
}

/// Creates a store, lets `fill` write to it, and puts it in the place of an earlier one.
pub(super) fn create<T, E: From<StorageError>>(
    place: &impl Place,
    memory: MemoryShares,
    fill: impl FnOnce(&mut Engine) -> Result<T, E>,
) -> Result<T, E> {
    let write = || fill(&mut engine_of(OpenDatabase::open(place.begin().map_err(broken)?, memory)?, None)?);
    let result = write().inspect_err(|_| place.abandon())?;
    place.finish().map_err(broken)?;
    Ok(result)
}

/// Whether the existing store at `place` is a plain file of redb, as those of format 1 are.
pub(super) fn is_plain(place: &impl Place) -> Result<bool, StorageError> {
    Ok(!is_thin(&place.file().map_err(broken)?).map_err(broken)?)
}

/// Opens the existing store at `place`, and holds back all changes of its file.
pub(super) fn open_held(
    place: &impl Place,
    memory: MemoryShares,
) -> Result<(OpenDatabase, HeldWrites), StorageError> {
    let file = HeldWrites::new(place.file().map_err(broken)?);
    if file.len().map_err(broken)? == 0 {
        return Err(StorageError::Damaged("the file is empty".into()));
    }
    if let Some(layout) = later_layout(&file).map_err(broken)? {
        return Err(format::too_new(&format!("the file has the layout {layout} of a later format")));
    }
    Ok((OpenDatabase::open(file.clone(), memory)?, file))
}

/// Replaces the file of `database` at `place` by a converted one, if it has format 1.
fn convert(
    database: OpenDatabase,
    place: &impl Place,
    policies: Option<&Policies>,
    report: Report<'_>,
) -> Result<Option<ConversionProgress>, StorageError> {
    caught(|| {
        let Some(old) = Format1Tables::of(&database)? else { return Ok(None) };
        check_no_turns(place)?;
        create(place, MemoryShares::DEFAULT, |new| format1::convert(&old, new, policies, report)).map(Some)
    })
}

/// An engine without a write-ahead log. `held` is the file of `database`, if its changes are held back.
fn engine_of(database: OpenDatabase, held: Option<HeldWrites>) -> Result<Engine, StorageError> {
    let store = Arc::new(caught(|| {
        if database.is_new() {
            database.lay_out()?;
        }
        if database.needs_upgrade()? {
            // The moved rows would not fit into memory.
            held.as_ref().map_or(Ok(()), HeldWrites::release).map_err(broken)?;
            database.upgrade()?;
        }
        DurableState::new(database)
    })?);
    Ok(Engine {
        turn: Turn::default(),
        budget: Arc::default(),
        write_ahead: None,
        reader: Reader { store: Arc::new(Some(store.clone()).into()) },
        store,
        held,
        broken: Cell::new(false),
        has_met_damage: Arc::default(),
        idle_turns: 0,
        place: None,
    })
}

#[cfg(test)]
#[path = "open_tests.rs"]
mod tests;
