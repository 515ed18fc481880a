//! A file whose changes are held back in memory until they are released.
//!
//! redb writes to its file when it opens it. A node decides only afterwards whether it can use the content. With its
//! writes held back, a node that refuses a file leaves every byte as it was.

use std::io;
use std::ops::Bound;
use std::sync::Arc;

use arc_swap::ArcSwapOption;
use redb::{BackendError, StorageBackend};

/// A handle to the file. Reads include the changes that are held back.
#[derive(Clone, Debug)]
pub(super) struct HeldWrites(Arc<HeldFile>);

#[derive(Debug)]
struct HeldFile {
    file: Box<dyn StorageBackend>,
    /// `None` once they are released. Opening a store changes its header and the state of its allocator, so there are few.
    changes: ArcSwapOption<boxcar::Vec<FileChange>>,
}

#[derive(Debug)]
enum FileChange {
    Write { offset: u64, data: Vec<u8> },
    SetLength(u64),
    Sync,
}

impl HeldWrites {
    /// Holds back all changes of `file`.
    pub(super) fn new(file: impl StorageBackend) -> HeldWrites {
        HeldWrites(Arc::new(HeldFile {
            file: Box::new(file),
            changes: ArcSwapOption::from_pointee(boxcar::Vec::new()),
        }))
    }

    /// Makes the changes so far in their order, with their syncs. Later ones go to the file at once. No other thread may
    /// change the file meanwhile.
    pub(super) fn release(&self) -> io::Result<()> {
        let HeldFile { file, changes } = &*self.0;
        let Some(held) = &*changes.load() else { return Ok(()) };
        for (_, change) in held.iter() {
            match change {
                FileChange::Write { offset, data } => file.write(*offset, data)?,
                FileChange::SetLength(length) => file.set_len(*length)?,
                FileChange::Sync => file.sync_data()?,
            }
        }
        changes.store(None);
        Ok(())
    }

    /// Holds a change back. Returns `false` if the changes are released.
    fn hold(&self, change: impl FnOnce() -> FileChange) -> bool {
        self.0.changes.load().as_ref().map(|held| held.push(change())).is_some()
    }
}

impl StorageBackend for HeldWrites {
    fn len(&self) -> Result<u64, BackendError> {
        let changes = self.0.changes.load();
        let after = |length: u64, (_, change): (usize, &FileChange)| match change {
            FileChange::Write { offset, data } => length.max(offset + data.len() as u64),
            FileChange::SetLength(length) => *length,
            FileChange::Sync => length,
        };
        Ok(changes.iter().flat_map(|held| held.iter()).fold(self.0.file.len()?, after))
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> Result<(), BackendError> {
        let Some(held) = &*self.0.changes.load() else { return self.0.file.read(offset, out) };
        let end = offset.saturating_add(out.len() as u64);
        if end > self.len()? {
            return Err(io::Error::from(io::ErrorKind::UnexpectedEof).into());
        }
        let place = |position: u64| (position.clamp(offset, end) - offset) as usize;
        let (stored, beyond) = out.split_at_mut(place(self.0.file.len()?));
        if !stored.is_empty() {
            self.0.file.read(offset, stored)?;
        }
        beyond.fill(0);
        for (_, change) in held.iter() {
            match change {
                FileChange::Write { offset: start, data } => {
                    let part = &mut out[place(*start)..place(start + data.len() as u64)];
                    let skipped = (offset.saturating_sub(*start) as usize).min(data.len());
                    part.copy_from_slice(&data[skipped..][..part.len()]);
                }
                FileChange::SetLength(length) => out[place(*length)..].fill(0),
                FileChange::Sync => {}
            }
        }
        Ok(())
    }

    fn set_len(&self, length: u64) -> Result<(), BackendError> {
        if self.hold(|| FileChange::SetLength(length)) { Ok(()) } else { self.0.file.set_len(length) }
    }

    fn sync_data(&self) -> Result<(), BackendError> {
        // A sync before the first change is about what an earlier process wrote. It changes no byte.
        let has_changes = self.0.changes.load().as_ref().is_some_and(|held| !held.is_empty());
        if has_changes && self.hold(|| FileChange::Sync) { Ok(()) } else { self.0.file.sync_data() }
    }

    fn write(&self, offset: u64, data: &[u8]) -> Result<(), BackendError> {
        if self.hold(|| FileChange::Write { offset, data: data.to_vec() }) {
            Ok(())
        } else {
            self.0.file.write(offset, data)
        }
    }

    fn close(&self) -> Result<(), BackendError> {
        self.0.file.close()
    }

    fn try_lock_range(&self, start: Bound<u64>, end: Bound<u64>) -> Result<bool, BackendError> {
        self.0.file.try_lock_range(start, end)
    }

    fn unlock_range(&self, start: Bound<u64>, end: Bound<u64>) -> Result<(), BackendError> {
        self.0.file.unlock_range(start, end)
    }
}

#[cfg(test)]
#[path = "held_writes_tests.rs"]
mod tests;
