//! Lets clients wait for the next change of a key or a prefix. One task follows the changes for all of them, so an idle
//! client costs nothing but its entry in a table.

use std::time::Duration;

use tokio::sync::{SemaphorePermit, watch};

use super::error::StoreError;
use super::feed::RETRY_PAUSE;
use super::state::Store;
use super::waiter_table::KeySelection;

/// Minimum interval between two looks at the end of the changes, so that a busy node reads several together.
const PAUSE: Duration = Duration::from_millis(10);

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
        let mut entries = self.0.waiters.entries();
        let changes = Some(entries.add(&selection));
        let is_followed = std::mem::replace(&mut entries.is_followed, true);
        drop(entries);
        if !is_followed {
            self.0.tasks.spawn(Box::pin(self.clone().follow_for_waiters()));
        }
        Waiter { store: self.clone(), selection, changes }
    }

    /// Wakes waiting clients until none is left. The first step is a reset, which wakes those that have read before it.
    async fn follow_for_waiters(self) {
        let mut feed = self.all_notifications(b"");
        loop {
            let step = feed.look().await;
            {
                let mut entries = self.0.waiters.entries();
                if entries.is_empty() {
                    entries.is_followed = false;
                    return;
                }
                match &step {
                    Ok(Some(step)) if step.is_reset => entries.wake_all(),
                    Ok(Some(step)) => step.rows.iter().for_each(|row| entries.wake(row.key.as_bytes())),
                    Ok(None) | Err(_) => {}
                }
            }
            match step {
                Ok(Some(step)) if !step.is_whole => {}
                Ok(_) => {
                    self.sleep(PAUSE).await;
                    // The clients of a closed store leave by themselves.
                    let _ = feed.wait(Duration::MAX).await;
                }
                Err(_) => self.sleep(RETRY_PAUSE).await,
            }
        }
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
