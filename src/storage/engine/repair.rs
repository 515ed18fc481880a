//! Examines, repairs and salvages a data directory.

use std::fs::{File, TryLockError};
use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

use redb::StorageBackend;

use super::Engine;
use super::directory::{Directory, FILE, LOCK};
use super::errors::{broken, name_it};
use super::inspection::UnchangedDirectory;
use super::memory_shares::MemoryShares;
use super::open::{check_vacant, create, open_held};
use super::place::Place;
use super::rebuild::{RowCopy, fill};
use super::remains::{self, StoreDamage};
use super::thin_file::{ThinFile, is_thin};
use crate::model::Member;
use crate::storage::memory::Memory;
use crate::storage::mending::MendedStore;
use crate::storage::{Batch, RowChange, StorageError, Table, rows};

/// The damaged file keeps this name, or a list of its corrected pages gets it, with the number of repairs in a row.
const SET_ASIDE: &str = "reknit.redb.damaged-";
/// An empty file: a run has met damage, so the next start must look for it before it serves.
const SUSPECT: &str = "reknit.suspect";
/// Repairs are in a row if the file between them was in use for less than this time.
const SOUND_TIME_MIN: Duration = Duration::from_secs(86_400);

/// The result of [`Engine::examine`].
#[derive(Debug)]
pub(crate) struct ExaminedStore {
    pub damage: StoreDamage,
    /// The readable part of the member table.
    pub members: Vec<Member>,
    /// The number of repairs in a row that have led to this file.
    pub recent_repairs: u32,
    /// Whether a new file may take its name.
    pub is_replaceable: bool,
}

/// The damaged file of the last repair.
#[derive(Debug)]
pub(crate) struct SetAsideFile {
    pub path: PathBuf,
    /// The number of repairs in a row.
    pub number: u32,
}

impl Engine {
    /// Verifies all pages and the log of the store in `data_dir`, and that redb opens it. Changes nothing. `progress` gets the number of bytes that were read.
    pub(crate) fn examine(
        data_dir: &Path,
        progress: &mut dyn FnMut(u64),
    ) -> Result<ExaminedStore, StorageError> {
        Engine::check_exists(data_dir)?;
        let (place, mut kept) = (UnchangedDirectory(data_dir), Memory::default());
        let keeps = |change: &RowChange<'_>| change.table == Table::Members;
        let mut copy = RowCopy { store: &mut kept, batch: Batch::default(), keeps, bytes_read: 0, progress };
        let mut damage = remains::read(&place, &mut copy).map_err(|error| name_it(&place.name(), error))?;
        copy.commit()?;
        // The sizes in the headers have no checksum, and the reading of the pages does not need them.
        if damage.fault_count == 0
            && let Err(StorageError::Damaged(reason)) = open_held(&place, MemoryShares::DEFAULT)
        {
            damage.note(FILE, &format!("all pages are sound, but the database refuses the file ({reason})"));
        }
        Ok(ExaminedStore {
            damage,
            members: rows::members(&kept).unwrap_or_default().into_iter().map(|row| row.member).collect(),
            recent_repairs: recent_repairs(data_dir),
            is_replaceable: !data_dir.join(FILE).is_symlink(),
        })
    }

    /// Writes back the pages with one flipped bit, if they are all of the damage. Returns whether that has repaired the store.
    ///
    /// Each sector is right or as before after a crash. A second repair in a row needs a new file, because the bit may be stuck.
    pub(crate) fn correct_pages(data_dir: &Path, examined: &ExaminedStore) -> Result<bool, StorageError> {
        let damage = &examined.damage;
        if damage.corrected_pages.len() != damage.fault_count || examined.recent_repairs > 0 {
            return Ok(false);
        }
        let directory = Directory::lock(data_dir)?;
        let file = directory.file().map_err(broken)?;
        if !is_thin(&file).map_err(broken)? {
            return Ok(false);
        }
        let file = ThinFile::open(file).map_err(broken)?;
        for (position, page) in &damage.corrected_pages {
            file.write(*position, page).map_err(broken)?;
        }
        file.sync_data().map_err(broken)?;
        drop(file);
        if open_held(&UnchangedDirectory(data_dir), MemoryShares::DEFAULT).is_err() {
            return Ok(false);
        }
        remove_set_aside(data_dir)?;
        let list = damage.faults.join("\n") + "\n";
        // A full disk may have no room for it, and must not stop a node whose store is sound.
        let _ = std::fs::write(data_dir.join(format!("{SET_ASIDE}1")), list);
        Ok(true)
    }

    /// Replaces the store in `data_dir` by one with its sound rows, if `accept` agrees. The damaged file takes the place of
    /// that of the repair before.
    pub(crate) fn repair(
        data_dir: &Path,
        memory: usize,
        progress: &mut dyn FnMut(u64),
        accept: impl FnOnce(&MendedStore) -> Result<(), StorageError>,
    ) -> Result<MendedStore, StorageError> {
        let (directory, number) = (Directory::lock(data_dir)?, recent_repairs(data_dir) + 1);
        // The new file needs its room.
        remove_set_aside(data_dir)?;
        create(&directory, MemoryShares(memory), |new| {
            let (damage, mended) = fill(new, &UnchangedDirectory(data_dir), progress)?;
            accept(&mended)?;
            if directory.holds_log(0).map_err(broken)? {
                new.store.database().follow_log(damage.last_turn)?;
            }
            let aside = data_dir.join(format!("{SET_ASIDE}{number}"));
            // A file system without links keeps only the number.
            std::fs::hard_link(data_dir.join(FILE), &aside)
                .or_else(|_| std::fs::write(&aside, []))
                .map_err(broken)?;
            Ok(mended)
        })
    }

    /// Creates a store in `new_dir` with the sound rows of that in `data_dir`, which stays as it is.
    pub(crate) fn salvage(
        data_dir: &Path,
        new_dir: &Path,
        progress: &mut dyn FnMut(u64),
    ) -> Result<MendedStore, StorageError> {
        let directory = Directory::lock(new_dir)?;
        if directory.holds_store().map_err(broken)? || check_vacant(&directory).is_err() {
            return Err(StorageError::Format(format!("{} already contains data", new_dir.display())));
        }
        create(&directory, MemoryShares::DEFAULT, |new| {
            Ok(fill(new, &UnchangedDirectory(data_dir), progress)?.1)
        })
    }

    /// Keeps nodes from starting in `data_dir` until the result is dropped. It creates no file.
    pub(crate) fn hold_stopped(data_dir: &Path) -> Result<Option<File>, StorageError> {
        let Ok(lock) = File::open(data_dir.join(LOCK)) else { return Ok(None) };
        match lock.try_lock_shared() {
            Err(TryLockError::WouldBlock) => Err(StorageError::Locked),
            Ok(()) | Err(TryLockError::Error(_)) => Ok(Some(lock)),
        }
    }

    pub(crate) fn is_suspect(data_dir: &Path) -> bool {
        data_dir.join(SUSPECT).exists()
    }

    pub(crate) fn set_suspect(data_dir: &Path, is_suspect: bool) -> io::Result<()> {
        let path = data_dir.join(SUSPECT);
        if is_suspect { std::fs::write(path, []) } else { std::fs::remove_file(path) }
    }

    /// The damaged file of the last repair, unless the operator has deleted it.
    pub(crate) fn set_aside(data_dir: &Path) -> Option<SetAsideFile> {
        std::fs::read_dir(data_dir).ok()?.flatten().find_map(|file| {
            let number = file.file_name().to_str()?.strip_prefix(SET_ASIDE)?.parse().ok()?;
            Some(SetAsideFile { path: file.path(), number })
        })
    }
}

fn remove_set_aside(data_dir: &Path) -> Result<(), StorageError> {
    Engine::set_aside(data_dir).map_or(Ok(()), |earlier| std::fs::remove_file(earlier.path)).map_err(broken)
}

/// The times of the last writes to both files tell for how long the present one was in use.
fn recent_repairs(data_dir: &Path) -> u32 {
    let Some(earlier) = Engine::set_aside(data_dir) else { return 0 };
    let written = |path: &Path| path.metadata().and_then(|file| file.modified()).ok();
    let times = written(&data_dir.join(FILE)).zip(written(&earlier.path));
    let in_use = times.and_then(|(last, first)| last.duration_since(first).ok());
    if in_use >= Some(SOUND_TIME_MIN) { 0 } else { earlier.number }
}

#[cfg(test)]
#[path = "repair_tests.rs"]
mod tests;
