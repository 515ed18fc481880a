//! The ways to an [`Engine`]: a store is opened, created, restored from a backup, or converted from format 1.
//!
//! A new store is written under a temporary name, and renamed once it is complete. A crash at any point therefore leaves
//! either what was there before, unchanged, or the whole new store.

use std::cell::Cell;
use std::path::Path;
use std::sync::Arc;

use redb::StorageBackend;

use super::database::OpenDatabase;
use super::deferred_syncs::DeferredSyncs;
use super::directory::Directory;
use super::errors::{broken, caught, name_it};
use super::format1_tables::Format1Tables;
use super::held_writes::HeldWrites;
use super::place::Place;
use super::snapshot::DurableState;
use super::thin_file::{ThinFile, is_thin, later_layout};
use super::turn::Turn;
use super::write_ahead::WriteAhead;
use super::{Engine, Reader};
use crate::model::Policies;
use crate::storage::backup::{self, BackupError, BackupSize};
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
        let directory = Directory::lock(data_dir)?;
        let mut engine = Engine::open_in(&directory)?;
        engine._place = Some(directory);
        Ok(engine)
    }

    /// Opens the store at `place`, or creates a new one. The caller must ensure that nobody else uses the
    /// place.
    ///
    /// # Errors
    /// Returns the same errors as [`Engine::open`].
    pub fn open_in(place: &impl Place) -> Result<Engine, StorageError> {
        open_or_create(place).map_err(|error| name_it(&place.name(), error))
    }

    /// Opens the store in `backend`, or creates one if `backend` is empty. The store has no write-ahead log.
    ///
    /// # Errors
    /// Returns the same errors as [`Engine::open`].
    pub fn open_with(backend: impl StorageBackend) -> Result<Engine, StorageError> {
        OpenFile::plain(backend).and_then(OpenFile::into_engine).map_err(|error| name_it("the store", error))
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
        let mut convert = || {
            if !place.holds_store().map_err(broken)?
                || is_thin(&place.file().map_err(broken)?).map_err(broken)?
            {
                return Ok(None);
            }
            OpenFile::held(place)?.convert(place, Some(policies), &mut report)
        };
        convert().map_err(|error| name_it(&place.name(), error))
    }

    /// Creates a store in `data_dir` from a backup. The store appears only once it is complete.
    ///
    /// A backup of format 1 is converted. If that needs its conflict policies, call [`Engine::restore_with`] instead.
    ///
    /// # Errors
    /// Fails if a store exists already, if the backup is damaged or of a later format, or if the system refuses access.
    pub fn restore(data_dir: &Path, backup: &Path) -> Result<BackupSize, BackupError> {
        Ok(restore(data_dir, backup, None, &mut |_| {})?.0)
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
        Ok(restore(data_dir, backup, Some(policies), &mut report)?.0)
    }

    /// Like [`Engine::restore_with`], and also says which keys of its cluster the backup lacks.
    pub(crate) fn restore_with_gap(
        data_dir: &Path,
        backup: &Path,
        policies: &Policies,
        mut report: impl FnMut(ConversionProgress),
    ) -> Result<(BackupSize, Option<String>), BackupError> {
        restore(data_dir, backup, Some(policies), &mut report)
    }
}

fn open_or_create(place: &impl Place) -> Result<Engine, StorageError> {
    if !place.holds_store().map_err(broken)? {
        create(place, |_| Ok::<_, StorageError>(()))?;
    }
    let mut file = OpenFile::held(place)?;
    if caught(|| Format1Tables::of(&file.database))?.is_some() {
        file.convert(place, None, &mut |_| {})?;
        file = OpenFile::held(place)?;
    }
    let mut engine = file.into_engine()?;
    // A later release may have other files than these logs.
    format::of(&engine)?;
    if engine.store.flushed()?.is_none() {
        // The store is new, and must note at once that it gets a log.
        engine.release()?;
    }
    let log = [Box::new(place.log(0).map_err(broken)?) as _, Box::new(place.log(1).map_err(broken)?) as _];
    engine.write_ahead = Some(caught(|| WriteAhead::open(&engine.store, log, place.log_file_bytes_max()))?);
    format::of(&engine)?;
    Ok(engine)
}

fn restore(
    data_dir: &Path,
    path: &Path,
    policies: Option<&Policies>,
    report: Report<'_>,
) -> Result<(BackupSize, Option<String>), BackupError> {
    let open = || std::fs::File::open(path).map(std::io::BufReader::new);
    let content = backup::inspect(&mut open()?)?;
    let (is_format_1, gap) = (content.is_format_1, content.coverage()?.gap(b""));
    let directory = Directory::lock(data_dir)?;
    if directory.holds_store()? {
        return Err(BackupError::NotEmpty);
    }
    create(&directory, |new| {
        if !is_format_1 {
            return backup::restore(&mut open()?, new);
        }
        // A record refers to rows that come later in the backup.
        let mut old = OpenFile::new(directory.scratch()?)?.into_engine()?;
        let size = backup::copy_rows(&mut open()?, &mut old)?.size;
        format1::convert(&old, new, policies, report)?;
        Ok(size)
    })
    .map(|size| (size, gap))
}

/// Creates a store, lets `fill` write to it, and puts it in the place of an earlier one.
fn create<T, E: From<StorageError>>(
    place: &impl Place,
    fill: impl FnOnce(&mut Engine) -> Result<T, E>,
) -> Result<T, E> {
    let write = || fill(&mut OpenFile::new(place.begin().map_err(broken)?)?.into_engine()?);
    let result = write().inspect_err(|_| place.abandon())?;
    place.finish().map_err(broken)?;
    Ok(result)
}

/// An open redb file whose tables have not been looked at yet.
struct OpenFile {
    database: OpenDatabase,
    file: DeferredSyncs,
    held: Option<HeldWrites>,
    is_new: bool,
}

impl OpenFile {
    /// Opens the existing store at `place`, and holds back all changes of its file.
    fn held(place: &impl Place) -> Result<OpenFile, StorageError> {
        let file = HeldWrites::new(place.file().map_err(broken)?);
        if file.len().map_err(broken)? == 0 {
            return Err(StorageError::Damaged("the file is empty".into()));
        }
        if let Some(layout) = later_layout(&file).map_err(broken)? {
            return Err(format::too_new(&format!("the file has the layout {layout} of a later format")));
        }
        Ok(OpenFile { held: Some(file.clone()), ..OpenFile::new(file)? })
    }

    fn new(file: impl StorageBackend) -> Result<OpenFile, StorageError> {
        match is_thin(&file).map_err(broken)? {
            true => OpenFile::plain(ThinFile::open(file).map_err(broken)?),
            false => OpenFile::plain(file),
        }
    }

    fn plain(file: impl StorageBackend) -> Result<OpenFile, StorageError> {
        let file = DeferredSyncs::new(file);
        let is_new = file.len().map_err(broken)? == 0;
        Ok(OpenFile { database: OpenDatabase::open(file.clone())?, file, held: None, is_new })
    }

    /// Replaces this file at `place` by a converted one, if it has format 1.
    fn convert(
        self,
        place: &impl Place,
        policies: Option<&Policies>,
        report: Report<'_>,
    ) -> Result<Option<ConversionProgress>, StorageError> {
        caught(|| {
            let Some(old) = Format1Tables::of(&self.database)? else { return Ok(None) };
            create(place, |new| format1::convert(&old, new, policies, report)).map(Some)
        })
    }

    /// An engine without a write-ahead log.
    fn into_engine(self) -> Result<Engine, StorageError> {
        let OpenFile { database, file, held, is_new } = self;
        let store = Arc::new(caught(|| {
            if is_new {
                database.lay_out()?;
            }
            if database.needs_upgrade()? {
                // The moved rows would not fit into memory.
                held.as_ref().map_or(Ok(()), HeldWrites::release).map_err(broken)?;
                database.upgrade()?;
            }
            DurableState::new(database, file)
        })?);
        Ok(Engine {
            turn: Turn::default(),
            write_ahead: None,
            reader: Reader { store: Arc::new(Some(store.clone()).into()) },
            store,
            held,
            broken: Cell::new(false),
            _place: None,
        })
    }
}

#[cfg(test)]
#[path = "open_tests.rs"]
mod tests;
