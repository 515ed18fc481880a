//! Lets a flush prepare its next transaction while the disk syncs the last one.
//!
//! A deferred sync returns at once. The next change of the file waits for it, so the disk gets all writes and syncs in
//! their usual order. A crash therefore leaves a state that it could also leave during an ordinary sync.
//!
//! A transaction ends with a sync, a write of redb's header, and another sync. This write is deferred as well.

use std::fmt;
use std::io;
use std::ops::Bound;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};

use arc_swap::ArcSwapOption;
use redb::{BackendError, StorageBackend};

use super::errors::broken;
use crate::storage::StorageError;

/// redb keeps its header in this many bytes at the start of its file.
const HEADER_BYTES: u64 = 4096;

/// Starts deferred syncs, for example on a thread. If it drops one, the next change of the file runs it.
pub type SyncRunner = Box<dyn Fn(PendingSync) + Send + Sync>;

/// A file whose syncs can be deferred. Clones refer to the same file. Only one thread at a time may change it.
#[derive(Clone)]
pub struct DeferredSyncs {
    file: Arc<dyn StorageBackend>,
    state: Arc<SyncState>,
}

#[derive(Default)]
struct SyncState {
    is_deferring: AtomicBool,
    /// The last deferred call. If it has failed, it stays here, and all later changes fail, too.
    last: ArcSwapOption<PendingSync>,
    runner: ArcSwapOption<SyncRunner>,
}

/// A sync that redb takes as finished.
#[derive(Clone)]
pub struct PendingSync {
    file: Arc<dyn StorageBackend>,
    /// The deferred call that has to succeed first.
    before: Option<Arc<PendingSync>>,
    /// With a header, the call writes it instead of syncing.
    header: Option<Arc<[u8]>>,
    result: Arc<OnceLock<io::Result<()>>>,
}

impl PendingSync {
    /// Syncs the file, or waits for the thread that does. The flush learns the result.
    pub fn run(&self) {
        self.result();
    }

    fn result(&self) -> &io::Result<()> {
        self.result.get_or_init(|| {
            self.before.as_deref().map_or(Ok(()), PendingSync::wait)?;
            self.header.as_ref().map_or_else(|| self.file.sync_data(), |header| self.file.write(0, header))
        })
    }

    fn wait(&self) -> io::Result<()> {
        self.result().as_ref().copied().map_err(|error| io::Error::new(error.kind(), error.to_string()))
    }
}

impl DeferredSyncs {
    /// Wraps a file. Its syncs are deferred only within [`DeferredSyncs::defer_during`].
    pub fn new(file: impl StorageBackend) -> DeferredSyncs {
        DeferredSyncs { file: Arc::new(file), state: Arc::default() }
    }

    /// Hands all later deferred syncs to `runner`.
    pub fn set_runner(&self, runner: SyncRunner) {
        self.state.runner.store(Some(Arc::new(runner)));
    }

    /// Hands all later deferred syncs to the runner of another file.
    pub fn share_runner(&self, other: &DeferredSyncs) {
        self.state.runner.store(other.state.runner.load_full());
    }

    /// Defers the syncs of `work`, and then waits for the last one.
    ///
    /// # Errors
    /// Fails if `work` or that sync fails.
    pub fn defer_during<T>(&self, work: impl FnOnce() -> Result<T, StorageError>) -> Result<T, StorageError> {
        self.state.is_deferring.store(true, Ordering::SeqCst);
        let result = work();
        self.state.is_deferring.store(false, Ordering::SeqCst);
        self.wait().map_err(broken)?;
        result
    }

    fn wait(&self) -> io::Result<()> {
        self.state.last.load().as_deref().map_or(Ok(()), PendingSync::wait)
    }

    /// The last deferred call, if it has not ended yet.
    fn pending(&self) -> io::Result<Option<Arc<PendingSync>>> {
        match self.state.last.load_full() {
            Some(last) if last.result.get().is_some() => last.wait().map(|()| None),
            last => Ok(last),
        }
    }

    /// Defers a sync, or the write of a header.
    fn defer(&self, before: Option<Arc<PendingSync>>, header: Option<&[u8]>) -> PendingSync {
        let call = PendingSync {
            file: self.file.clone(),
            before,
            header: header.map(Arc::from),
            result: Arc::default(),
        };
        self.state.last.store(Some(Arc::new(call.clone())));
        call
    }
}

impl StorageBackend for DeferredSyncs {
    fn len(&self) -> io::Result<u64> {
        self.file.len()
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> io::Result<()> {
        if offset < HEADER_BYTES {
            self.wait()?;
        }
        self.file.read(offset, out)
    }

    fn set_len(&self, length: u64) -> io::Result<()> {
        self.wait()?;
        self.file.set_len(length)
    }

    fn sync_data(&self) -> io::Result<()> {
        if !self.state.is_deferring.load(Ordering::SeqCst) {
            self.wait()?;
            return self.file.sync_data();
        }
        let sync = self.defer(self.pending()?, None);
        if let Some(run) = self.state.runner.load().as_deref() {
            run(sync);
        }
        Ok(())
    }

    fn write(&self, offset: u64, data: &[u8]) -> io::Result<()> {
        let is_header = offset == 0 && data.len() as u64 <= HEADER_BYTES;
        if is_header && let Some(pending) = self.pending()? {
            self.defer(Some(pending), Some(data));
            return Ok(());
        }
        self.wait()?;
        self.file.write(offset, data)
    }

    fn close(&self) -> io::Result<()> {
        self.wait().and(self.file.close())
    }

    fn try_lock_range(&self, start: Bound<u64>, end: Bound<u64>) -> Result<bool, BackendError> {
        self.file.try_lock_range(start, end)
    }

    fn unlock_range(&self, start: Bound<u64>, end: Bound<u64>) -> Result<(), BackendError> {
        self.file.unlock_range(start, end)
    }
}

impl fmt::Debug for DeferredSyncs {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("DeferredSyncs").field(&self.file).finish()
    }
}

#[cfg(test)]
#[path = "deferred_syncs_tests.rs"]
mod tests;
