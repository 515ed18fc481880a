//! The part of the byte budget for the replies of one client.
//!
//! The size of a reply is known only once it exists. A reply without room is therefore dropped before its command has any
//! effect. The command runs again when the room is there, so a waiting client holds no reply.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::time::Duration;

use super::byte_budget::{HeldBytes, UNCOUNTED_BYTES_MAX};
use super::error::StoreError;
use super::state::Store;

/// Maximum time for which a command waits for room. A client that reads nothing is disconnected sooner.
const WAIT_MAX: Duration = Duration::from_secs(40);

/// Room for the replies that a client has yet to get, and for the next one.
#[derive(Debug)]
pub(crate) struct ReplyRoom {
    held: HeldBytes,
    /// The size of the replies that exist.
    used: AtomicUsize,
}

impl ReplyRoom {
    pub fn new(held: HeldBytes) -> Arc<ReplyRoom> {
        Arc::new(ReplyRoom { held, used: AtomicUsize::new(0) })
    }

    /// Makes room for a further reply, unless that needs a wait.
    pub fn try_reserve(&self, bytes: usize) -> bool {
        let total = self.used.load(Relaxed) + bytes;
        total <= self.held.bytes() || self.held.try_resize(total)
    }

    /// Makes room for a further reply. Fails after [`WAIT_MAX`].
    pub async fn reserve(&self, store: &Store, bytes: usize) -> Result<(), StoreError> {
        let used = self.used.load(Relaxed);
        self.held.set(used);
        tokio::select! {
            biased;
            () = self.held.resize(used + bytes) => Ok(()),
            () = async { store.sleep(WAIT_MAX).await } => Err(self.held.budget().refusal()),
        }
    }

    /// Counts a reply, also without room.
    pub fn add(&self, bytes: usize) {
        let total = self.used.fetch_add(bytes, Relaxed) + bytes;
        self.held.set(total.max(self.held.bytes()));
    }

    /// Counts the reply of a read if there is room. A small one needs none, because the next read waits until it is sent.
    pub fn admits_read(&self, bytes: usize) -> bool {
        if bytes <= UNCOUNTED_BYTES_MAX {
            return true;
        }
        let has_room = self.try_reserve(bytes);
        if has_room {
            self.add(bytes);
        }
        has_room
    }

    /// Keeps room for just these bytes, once no command of the client runs.
    pub fn settle(&self, bytes: usize) {
        self.used.store(bytes, Relaxed);
        self.held.set(bytes);
    }
}
