//! Opens a data directory without changing or locking it, to learn whether a node could start on it.

use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use redb::backends::InMemoryBackend;
use redb::{BackendError, StorageBackend};

use super::Engine;
use super::directory::{FILE, LOG, exists, has_content};
use super::errors::{broken, caught, name_it};
use super::format1_tables::Format1Tables;
use super::held_writes::HeldWrites;
use super::open::{check_no_turns, check_vacant, is_plain, open_held};
use super::place::Place;
use crate::model::Policies;
use crate::storage::{Batch, Range, RawRow, Read, Storage, StorageError, Table, file_steps, format1};

impl Engine {
    /// Opens the store in `data_dir` like [`Engine::open`], but all its changes stay in memory. Returns `None` if there is no
    /// store, or if it has format 1 and `policies` can convert it.
    ///
    /// A node may use the directory meanwhile. Its writes can make intact data look damaged.
    pub(crate) fn inspect(data_dir: &Path, policies: &Policies) -> Result<Option<Engine>, StorageError> {
        let place = UnchangedDirectory(data_dir);
        if !has_current_store(&place, policies).map_err(|error| name_it(&place.name(), error))? {
            return Ok(None);
        }
        let mut engine = Engine::open_in(&place)?;
        // This stops each flush before its first write.
        engine.set_free_space(Arc::new(|| 0));
        Ok(Some(engine))
    }

    /// Whether `data_dir` contains no file of a store, so that a backup can be restored into it.
    pub(crate) fn is_vacant(data_dir: &Path) -> bool {
        let place = UnchangedDirectory(data_dir);
        place.holds_store().is_ok_and(|holds| !holds) && check_vacant(&place).is_ok()
    }
}

/// Whether there is a store that needs no conversion. If it needs one, tries it.
fn has_current_store(place: &impl Place, policies: &Policies) -> Result<bool, StorageError> {
    if !place.holds_store().map_err(broken)? {
        return check_vacant(place).map(|()| false);
    }
    if !is_plain(place)? {
        return Ok(true);
    }
    let (database, _) = open_held(place, super::memory_shares::MemoryShares::DEFAULT)?;
    caught(|| {
        let Some(old) = Format1Tables::of(&database)? else { return Ok(true) };
        check_no_turns(place)?;
        format1::convert(&old, &mut Discard, Some(policies), &mut |_| {}).map(|_| false)
    })
}

/// A directory whose files are only read. Their changes are held back for ever.
pub(super) struct UnchangedDirectory<'a>(pub &'a Path);

impl Place for UnchangedDirectory<'_> {
    type File = HeldWrites;

    fn name(&self) -> String {
        self.0.join(FILE).display().to_string()
    }

    fn holds_store(&self) -> io::Result<bool> {
        exists(&self.0.join(FILE))
    }

    fn holds_log(&self, number: usize) -> io::Result<bool> {
        has_content(&self.0.join(LOG[number]))
    }

    fn begin(&self) -> io::Result<HeldWrites> {
        Err(io::ErrorKind::ReadOnlyFilesystem.into())
    }

    fn finish(&self) -> io::Result<()> {
        Err(io::ErrorKind::ReadOnlyFilesystem.into())
    }

    fn file(&self) -> io::Result<HeldWrites> {
        Ok(HeldWrites::new(ReadOnlyFile(File::open(self.0.join(FILE))?)))
    }

    fn log(&self, number: usize) -> io::Result<HeldWrites> {
        Ok(match self.holds_log(number)? {
            true => HeldWrites::new(ReadOnlyFile(File::open(self.0.join(LOG[number]))?)),
            false => HeldWrites::new(InMemoryBackend::new()),
        })
    }
}

/// Unlike the files of redb, it takes no locks.
#[derive(Debug)]
struct ReadOnlyFile(File);

impl StorageBackend for ReadOnlyFile {
    fn len(&self) -> Result<u64, BackendError> {
        Ok(self.0.metadata()?.len())
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> Result<(), BackendError> {
        file_steps::count();
        Ok(self.0.read_exact_at(out, offset)?)
    }

    fn set_len(&self, _: u64) -> Result<(), BackendError> {
        Err(io::Error::from(io::ErrorKind::ReadOnlyFilesystem).into())
    }

    fn sync_data(&self) -> Result<(), BackendError> {
        Ok(())
    }

    fn write(&self, _: u64, _: &[u8]) -> Result<(), BackendError> {
        Err(io::Error::from(io::ErrorKind::ReadOnlyFilesystem).into())
    }
}

/// A store that stays empty. A conversion never reads what it has written.
struct Discard;

impl Read for Discard {
    fn get(&self, _: Table, _: &[u8]) -> Result<Option<Vec<u8>>, StorageError> {
        Ok(None)
    }

    fn scan(&self, _: Table, _: Range<'_>, _: usize, _: bool) -> Result<Vec<RawRow>, StorageError> {
        Ok(Vec::new())
    }
}

impl Storage for Discard {
    fn apply(&mut self, _: Batch) -> Result<(), StorageError> {
        Ok(())
    }

    fn persist(&mut self) -> Result<Duration, StorageError> {
        Ok(Duration::ZERO)
    }
}
