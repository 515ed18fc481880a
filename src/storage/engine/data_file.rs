//! A file of a data directory, with what Linux and its file systems need beyond reads, writes and syncs.

use std::fs::File;
use std::io;
use std::ops::Bound;
use std::sync::atomic::{AtomicBool, Ordering};

use redb::backends::FileBackend;
use redb::{BackendError, StorageBackend};

use crate::storage::file_steps;

/// An open file. If one of its syncs has failed, it leaves the page cache when it is closed.
///
/// Linux reports a failed write-back once, and then treats the cached pages as written (Rebello et al., "Can Applications
/// Recover from fsync Failures?", 2020). Without these pages, the next user of the file reads what the disk really has.
#[derive(Debug)]
pub(super) struct DataFile {
    backend: FileBackend,
    file: File,
    has_sync_failed: AtomicBool,
}

impl DataFile {
    pub(super) fn new(file: File) -> io::Result<DataFile> {
        if file.metadata()?.len() == 0 {
            system::overwrite_in_place(&file);
        }
        let backend = FileBackend::new(file.try_clone()?);
        Ok(DataFile { backend, file, has_sync_failed: AtomicBool::new(false) })
    }

    fn evict_after_failure(&self) {
        if self.has_sync_failed.swap(false, Ordering::SeqCst) {
            system::evict(&self.file);
        }
    }
}

impl Drop for DataFile {
    fn drop(&mut self) {
        self.evict_after_failure();
    }
}

impl StorageBackend for DataFile {
    fn len(&self) -> Result<u64, BackendError> {
        self.backend.len()
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> Result<(), BackendError> {
        file_steps::count();
        self.backend.read(offset, out)
    }

    fn set_len(&self, length: u64) -> Result<(), BackendError> {
        self.backend.set_len(length)
    }

    fn sync_data(&self) -> Result<(), BackendError> {
        file_steps::count();
        self.backend.sync_data().inspect_err(|_| self.has_sync_failed.store(true, Ordering::SeqCst))
    }

    fn write(&self, offset: u64, data: &[u8]) -> Result<(), BackendError> {
        file_steps::count();
        self.backend.write(offset, data)
    }

    fn close(&self) -> Result<(), BackendError> {
        // The next user may open the file as soon as it is unlocked.
        self.evict_after_failure();
        self.backend.close()
    }

    fn try_lock_range(&self, start: Bound<u64>, end: Bound<u64>) -> Result<bool, BackendError> {
        self.backend.try_lock_range(start, end)
    }

    fn unlock_range(&self, start: Bound<u64>, end: Bound<u64>) -> Result<(), BackendError> {
        self.backend.unlock_range(start, end)
    }
}

#[cfg(all(feature = "server", target_os = "linux"))]
mod system {
    use std::fs::File;

    use rustix::fs::{Advice, IFlags, fadvise, ioctl_getflags, ioctl_setflags};

    /// Switches off copy-on-write for an empty file, like `chattr +C`. On btrfs, the file can then be overwritten while the
    /// disk is full. Other file systems refuse or ignore the attribute.
    pub(super) fn overwrite_in_place(file: &File) {
        let _ = ioctl_getflags(file).and_then(|flags| ioctl_setflags(file, flags | IFlags::NOCOW));
    }

    /// Removes the pages of a file from the page cache. It fails only for files that have none.
    pub(super) fn evict(file: &File) {
        let _ = fadvise(file, 0, None, Advice::DontNeed);
    }
}

#[cfg(not(all(feature = "server", target_os = "linux")))]
mod system {
    pub(super) fn overwrite_in_place(_: &std::fs::File) {}

    pub(super) fn evict(_: &std::fs::File) {}
}
