//! Lets clients wait for the next change of a key or a prefix. The [shared reader](super::shared_reader) wakes them.

use tokio::sync::{SemaphorePermit, watch};

use super::error::StoreError;
use super::state::Store;
use super::waiter_table::KeySelection;

/// A client that waits for changes.
pub(crate) struct Waiter {
    store: Store,
    selection: KeySelection,
    /// `None` only while it is dropped.
    changes: Option<watch::Receiver<()>>,
}

impl Store {
    /// Registers a client. It misses no change after a read that it begins later.
    pub(crate) fn waiter(&self, selection: KeySelection) -> Waiter {
        let changes = Some(self.0.waiters.entries().add(&selection));
        self.start_reader_for_waiters(&selection.start);
        Waiter { store: self.clone(), selection, changes }
    }
}

impl Waiter {
    /// Waits until the keys may have changed since the last call. Fails if the store is closed.
    pub async fn changed(&mut self) -> Result<(), StoreError> {
        let changes = self.changes.as_mut().expect("it is not being dropped");
        tokio::select! {
            biased;
            error = self.store.closed() => Err(error),
            _ = changes.changed() => Ok(()),
        }
    }

    /// Waits until it is this client's turn to read its keys.
    pub async fn turn(&self) -> SemaphorePermit<'_> {
        self.store.0.waiters.readers.acquire().await.expect("it is never closed")
    }
}

impl Drop for Waiter {
    fn drop(&mut self) {
        self.changes = None;
        self.store.0.waiters.entries().release(&self.selection);
    }
}
