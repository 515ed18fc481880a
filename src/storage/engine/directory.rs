//! A data directory: the file of the store, its temporary name during creation, its log, and a lock against a
//! second process.

use std::fs::{File, Metadata, OpenOptions, TryLockError};
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};

use reknit_actor::parts::{lock_directory, sync_directory, sync_parent};

use super::data_file::DataFile;
use super::place::Place;
use crate::storage::StorageError;

/// The file name of the store.
pub(crate) const FILE: &str = "reknit.redb";
/// The file name of the store during its creation, and of its compacted copy.
const TEMPORARY: &str = "reknit.redb.new";
/// The name that a scratch file has for a moment.
const SCRATCH: &str = "reknit.scratch";
/// The file names of the write-ahead log.
pub(crate) const LOG: [&str; 2] = ["reknit.log.0", "reknit.log.1"];
/// The lock file. redb also locks its own file, but two processes could create that file at the same time.
pub(super) const LOCK: &str = "reknit.lock";

/// A locked data directory. Dropping it releases the lock.
#[derive(Debug)]
pub(super) struct Directory {
    /// The path as the user gave it.
    shown: PathBuf,
    path: PathBuf,
    /// The paths that each turn checks.
    store_path: PathBuf,
    log_paths: [PathBuf; 2],
    /// The inode numbers of the files that were opened last.
    store_inode: AtomicU64,
    temporary_inode: AtomicU64,
    log_inodes: [AtomicU64; 2],
    _lock: File,
}

impl Directory {
    /// Locks the directory, and creates it if necessary, hidden from other users.
    pub(super) fn lock(shown: &Path) -> Result<Directory, StorageError> {
        let failed = |error: io::Error| StorageError::Disk(format!("{}: {error}", shown.display()));
        let path = std::path::absolute(Path::new(".").join(shown)).map_err(failed)?;
        match lock_directory(&path, LOCK) {
            Ok(lock) => Ok(Directory {
                shown: shown.to_owned(),
                store_path: path.join(FILE),
                log_paths: LOG.map(|name| path.join(name)),
                path,
                store_inode: AtomicU64::default(),
                temporary_inode: AtomicU64::default(),
                log_inodes: Default::default(),
                _lock: lock,
            }),
            Err(TryLockError::WouldBlock) => Err(StorageError::Locked),
            Err(TryLockError::Error(error)) => Err(failed(error)),
        }
    }

    /// Creates an empty file without a name. The system frees its space when it is closed, also by a crash.
    pub(super) fn scratch(&self) -> io::Result<DataFile> {
        let path = self.path.join(SCRATCH);
        let file = OpenOptions::new().read(true).write(true).create(true).truncate(true).open(&path)?;
        std::fs::remove_file(path)?;
        DataFile::new(file)
    }

    /// Opens a file for reading and writing, and remembers its inode number.
    fn open(&self, name: &str, options: &mut OpenOptions, number: &AtomicU64) -> io::Result<DataFile> {
        let path = self.path.join(name);
        let file = options.read(true).write(true).open(&path)?;
        number.store(inode(&path.metadata()?), Ordering::SeqCst);
        DataFile::new(file)
    }

    /// Fails if a name does not lead to the open file any more. `is_open` gets an inode number.
    fn check_name(&self, path: &Path, is_open: impl Fn(u64) -> bool) -> io::Result<()> {
        let fate = match inode_and_length(path) {
            Ok((inode, _)) if !is_open(inode) => "replaced",
            Ok((_, 0)) => "emptied",
            Err(error) if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory) => "removed",
            Ok(_) | Err(_) => return Ok(()),
        };
        let shown = self.shown.join(path.file_name().unwrap_or_default());
        Err(io::Error::other(format!("{} was {fate} while it was in use", shown.display())))
    }
}

impl Place for Directory {
    type File = DataFile;

    fn name(&self) -> String {
        self.shown.join(FILE).display().to_string()
    }

    fn holds_store(&self) -> io::Result<bool> {
        exists(&self.store_path)
    }

    fn holds_log(&self, number: usize) -> io::Result<bool> {
        has_content(&self.log_paths[number])
    }

    fn begin(&self) -> io::Result<DataFile> {
        let temporary = self.path.join(TEMPORARY);
        if exists(&temporary)? {
            std::fs::remove_file(&temporary)?;
        }
        let file = self.open(TEMPORARY, OpenOptions::new().create_new(true), &self.temporary_inode)?;
        if let Ok(replaced) = self.store_path.metadata() {
            // Some file systems have no permissions.
            let _ = std::fs::set_permissions(temporary, replaced.permissions());
        }
        Ok(file)
    }

    fn finish(&self) -> io::Result<()> {
        let temporary = self.path.join(TEMPORARY);
        File::open(&temporary)?.sync_all()?;
        std::fs::rename(temporary, &self.store_path)?;
        self.store_inode.store(self.temporary_inode.load(Ordering::SeqCst), Ordering::SeqCst);
        sync_directory(&self.path)
    }

    fn is_unfinished(&self) -> bool {
        self.path.join(TEMPORARY).exists()
    }

    fn abandon(&self) {
        // If this fails, the next attempt deletes it.
        let _ = std::fs::remove_file(self.path.join(TEMPORARY));
    }

    fn is_replaceable(&self) -> bool {
        // A rename would replace the link, and so move the data to another disk.
        !self.store_path.is_symlink()
    }

    fn file(&self) -> io::Result<DataFile> {
        // An earlier process may have ended between a rename and its sync.
        sync_directory(&self.path)?;
        self.open(FILE, &mut OpenOptions::new(), &self.store_inode)
    }

    fn log(&self, number: usize) -> io::Result<DataFile> {
        let is_new = !self.holds_log(number)?;
        let file = self.open(
            LOG[number],
            OpenOptions::new().create(true).truncate(false),
            &self.log_inodes[number],
        )?;
        if is_new {
            sync_parent(&self.log_paths[number])?;
        }
        Ok(file)
    }

    fn check_files(&self) -> io::Result<()> {
        // Another thread may rename the temporary file at any moment.
        let store = self.store_inode.load(Ordering::SeqCst);
        self.check_name(&self.store_path, |found| {
            found == store || found == self.temporary_inode.load(Ordering::SeqCst)
        })?;
        let mut logs = self.log_paths.iter().zip(&self.log_inodes);
        logs.try_for_each(|(path, open)| self.check_name(path, |found| found == open.load(Ordering::SeqCst)))
    }
}

/// Whether the path exists. A broken symbolic link counts.
pub(super) fn exists(path: &Path) -> io::Result<bool> {
    match path.symlink_metadata() {
        Ok(_) => Ok(true),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(false),
        Err(error) => Err(error),
    }
}

/// Whether a file exists and is not empty.
pub(super) fn has_content(path: &Path) -> io::Result<bool> {
    Ok(exists(path)? && path.metadata()?.len() > 0)
}

/// Linux stores exact times for a file whose times were read, so each later sync would write its metadata, too.
fn inode_and_length(path: &Path) -> io::Result<(u64, u64)> {
    #[cfg(all(feature = "server", target_os = "linux"))]
    {
        use rustix::fs::{AtFlags, CWD, StatxFlags, statx};
        if let Ok(file) = statx(CWD, path, AtFlags::empty(), StatxFlags::INO | StatxFlags::SIZE) {
            return Ok((file.stx_ino, file.stx_size));
        }
    }
    path.metadata().map(|file| (inode(&file), file.len()))
}

#[cfg(unix)]
fn inode(file: &Metadata) -> u64 {
    std::os::unix::fs::MetadataExt::ino(file)
}

/// Other systems do not let an open file be replaced.
#[cfg(not(unix))]
fn inode(_: &Metadata) -> u64 {
    0
}

#[cfg(test)]
#[path = "directory_tests.rs"]
mod tests;
