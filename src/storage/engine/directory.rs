//! A data directory: the file of the store, its temporary name during creation, its log, and a lock against a
//! second process.

use std::fs::{File, OpenOptions, TryLockError};
use std::io;
use std::path::{Path, PathBuf};

use redb::backends::FileBackend;

use super::place::Place;
use crate::storage::StorageError;

/// The file name of the store.
const FILE: &str = "reknit.redb";
/// The file name of the store during its creation.
const TEMPORARY: &str = "reknit.redb.new";
/// The name that a scratch file has for a moment.
const SCRATCH: &str = "reknit.scratch";
/// The file names of the write-ahead log.
const LOG: [&str; 2] = ["reknit.log.0", "reknit.log.1"];
/// The lock file. redb also locks its own file, but two processes could create that file at the same time.
const LOCK: &str = "reknit.lock";

/// A locked data directory. Dropping it releases the lock.
#[derive(Debug)]
pub(super) struct Directory {
    path: PathBuf,
    _lock: File,
}

impl Directory {
    /// Locks the directory, and creates it if necessary.
    pub(super) fn lock(path: &Path) -> Result<Directory, StorageError> {
        let failed = |error: io::Error| StorageError::Disk(format!("{}: {error}", path.display()));
        if !path.is_dir() {
            create(path).map_err(failed)?;
        }
        let lock = OpenOptions::new().create(true).truncate(false).write(true).open(path.join(LOCK));
        let lock = lock.map_err(failed)?;
        match lock.try_lock() {
            Ok(()) => Ok(Directory { path: path.to_owned(), _lock: lock }),
            Err(TryLockError::WouldBlock) => Err(StorageError::Locked),
            Err(TryLockError::Error(error)) => Err(failed(error)),
        }
    }

    /// Creates an empty file without a name. The system frees its space when it is closed, also by a crash.
    pub(super) fn scratch(&self) -> io::Result<FileBackend> {
        let path = self.path.join(SCRATCH);
        let file = OpenOptions::new().read(true).write(true).create(true).truncate(true).open(&path)?;
        std::fs::remove_file(path)?;
        backend(file)
    }
}

impl Place for Directory {
    type File = FileBackend;

    fn name(&self) -> String {
        self.path.join(FILE).display().to_string()
    }

    fn holds_store(&self) -> io::Result<bool> {
        exists(&self.path.join(FILE))
    }

    fn begin(&self) -> io::Result<FileBackend> {
        for name in LOG.into_iter().chain([TEMPORARY]) {
            let path = self.path.join(name);
            if exists(&path)? {
                std::fs::remove_file(path)?;
            }
        }
        sync(&self.path)?;
        let new =
            OpenOptions::new().read(true).write(true).create_new(true).open(self.path.join(TEMPORARY))?;
        backend(new)
    }

    fn finish(&self) -> io::Result<()> {
        let temporary = self.path.join(TEMPORARY);
        File::open(&temporary)?.sync_all()?;
        std::fs::rename(temporary, self.path.join(FILE))?;
        sync(&self.path)
    }

    fn abandon(&self) {
        // If this fails, the next attempt deletes it.
        let _ = std::fs::remove_file(self.path.join(TEMPORARY));
    }

    fn file(&self) -> io::Result<FileBackend> {
        backend(OpenOptions::new().read(true).write(true).open(self.path.join(FILE))?)
    }

    fn log(&self, number: usize) -> io::Result<FileBackend> {
        let path = self.path.join(LOG[number]);
        let is_new = !exists(&path)?;
        let file = OpenOptions::new().read(true).write(true).create(true).truncate(false).open(path)?;
        if is_new {
            sync(&self.path)?;
        }
        backend(file)
    }
}

/// Whether the path exists. A broken symbolic link counts.
fn exists(path: &Path) -> io::Result<bool> {
    match path.symlink_metadata() {
        Ok(_) => Ok(true),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(false),
        Err(error) => Err(error),
    }
}

fn backend(file: File) -> io::Result<FileBackend> {
    FileBackend::new(file).map_err(io::Error::other)
}

/// Creates a directory and makes it durable.
fn create(path: &Path) -> io::Result<()> {
    std::fs::create_dir_all(path)?;
    match path.parent() {
        Some(parent) if parent != Path::new("") => sync(parent),
        Some(_) | None => sync(Path::new(".")),
    }
}

/// Makes the file names in a directory durable.
fn sync(directory: &Path) -> io::Result<()> {
    // Other systems cannot sync a directory and do not need it.
    if cfg!(unix) { File::open(directory)?.sync_all() } else { Ok(()) }
}
