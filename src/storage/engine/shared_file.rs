//! A file in memory for tests. It survives the engine that uses it, and fails on request.

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use redb::backends::InMemoryBackend;
use redb::{BackendError, StorageBackend};

use super::place::Place;

/// A handle to the file.
#[derive(Clone, Debug, Default)]
pub(crate) struct SharedFile(Arc<SharedFileState>);

#[derive(Debug, Default)]
struct SharedFileState {
    bytes: InMemoryBackend,
    syncs: AtomicU64,
    written_bytes: AtomicU64,
    fails: AtomicBool,
    is_full: AtomicBool,
}

impl SharedFile {
    /// Sets whether the disk is full. The file cannot grow then.
    pub(crate) fn fill_disk(&self, is_full: bool) {
        self.0.is_full.store(is_full, Ordering::SeqCst);
    }

    /// Sets whether later calls fail.
    pub(crate) fn fail(&self, fails: bool) {
        self.0.fails.store(fails, Ordering::SeqCst);
    }

    /// The number of syncs so far.
    pub(crate) fn syncs(&self) -> u64 {
        self.0.syncs.load(Ordering::SeqCst)
    }

    /// The size of all writes so far.
    pub(crate) fn written_bytes(&self) -> u64 {
        self.0.written_bytes.load(Ordering::SeqCst)
    }

    /// The length in bytes.
    pub(crate) fn len(&self) -> u64 {
        self.0.bytes.len().expect("memory")
    }

    fn bytes(&self) -> io::Result<&InMemoryBackend> {
        let fails = self.0.fails.load(Ordering::SeqCst);
        if fails { Err(io::Error::other("told to fail")) } else { Ok(&self.0.bytes) }
    }
}

impl StorageBackend for SharedFile {
    fn len(&self) -> Result<u64, BackendError> {
        self.bytes()?.len()
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> Result<(), BackendError> {
        self.bytes()?.read(offset, out)
    }

    fn set_len(&self, len: u64) -> Result<(), BackendError> {
        if self.0.is_full.load(Ordering::SeqCst) && len > self.len() {
            return Err(io::Error::from(io::ErrorKind::StorageFull).into());
        }
        self.bytes()?.set_len(len)
    }

    fn sync_data(&self) -> Result<(), BackendError> {
        self.0.syncs.fetch_add(1, Ordering::SeqCst);
        self.bytes()?.sync_data()
    }

    fn write(&self, offset: u64, data: &[u8]) -> Result<(), BackendError> {
        let end = offset + data.len() as u64;
        if end > self.len() {
            self.set_len(end)?;
        }
        self.0.written_bytes.fetch_add(data.len() as u64, Ordering::SeqCst);
        self.bytes()?.write(offset, data)
    }
}

/// A disk in memory for tests: the store and its log. The log is small, so a few turns lead to a flush.
#[derive(Clone, Debug, Default)]
pub(crate) struct SharedDisk {
    /// The file of redb.
    pub(crate) store: SharedFile,
    /// The files of the write-ahead log.
    pub(crate) log: [SharedFile; 2],
}

impl Place for SharedDisk {
    type File = SharedFile;

    fn name(&self) -> String {
        "the disk in memory".into()
    }

    fn holds_store(&self) -> io::Result<bool> {
        Ok(self.store.len() > 0)
    }

    fn begin(&self) -> io::Result<SharedFile> {
        self.file()
    }

    fn finish(&self) -> io::Result<()> {
        Ok(())
    }

    fn file(&self) -> io::Result<SharedFile> {
        Ok(self.store.clone())
    }

    fn log(&self, number: usize) -> io::Result<SharedFile> {
        Ok(self.log[number].clone())
    }

    fn log_file_bytes_max(&self) -> usize {
        4096
    }
}
