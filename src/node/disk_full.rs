//! Disk-full mode: the node serves reads and refuses writes until the disk has space again.
//!
//! The mode starts when the storage has no space for ordinary turns any more, or when the driver opens a node again
//! after the disk was full. Client writes are refused and entries from peers are dropped; peers send them again later.
//! Garbage collection waits. The node's own small writes use a reserve of the storage. From time to time, the node asks the storage to get space
//! again.

use std::time::Duration;

use super::{Level, Node, is_due};
use crate::model::{Instant, Now};
use crate::protocol::Message;
use crate::storage::{Storage, StorageError};

/// Time between two attempts to get space.
const RETRY_INTERVAL: Duration = Duration::from_secs(5);

/// Whether the disk has space.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum DiskState {
    Enough,
    /// The disk was full. The next attempt to get space starts at `until`.
    Full {
        until: Instant,
    },
}

impl DiskState {
    pub(super) fn is_enough(self) -> bool {
        self == DiskState::Enough
    }

    pub(super) fn next_wakeup(self) -> Option<Instant> {
        match self {
            DiskState::Enough => None,
            DiskState::Full { until } => Some(until),
        }
    }
}

/// Whether a message may lead to writes.
pub(super) fn needs_space(message: &Message) -> bool {
    matches!(
        message,
        Message::Push(_)
            | Message::Renewal(_)
            | Message::Step(_)
            | Message::StepEnd(_)
            | Message::RetiredRanges(_)
            | Message::SyncOpen(_)
            | Message::SyncEqual(_)
            | Message::Sync(_)
            | Message::ReadReply(_)
            | Message::Repair(_)
            | Message::Evidence(_)
            | Message::ResyncVerdicts(_)
    )
}

impl<S: Storage> Node<S> {
    /// Starts disk-full mode. The first attempt to get space starts at `until`.
    pub fn start_disk_full(&mut self, now: Now, until: Instant) {
        self.cx.now = now;
        self.disk = DiskState::Full { until };
        self.announce_mode();
        self.cx.out.event(
            Level::Warn,
            "disk-full",
            "the disk is full; refusing writes until it has space".into(),
        );
    }

    /// Starts disk-full mode if the disk is full, and ends it once the disk has space.
    pub(super) fn check_disk(&mut self) -> Result<(), StorageError> {
        let retry_at = self.cx.now.mono + RETRY_INTERVAL;
        if self.disk.is_enough() {
            if !self.cx.store.has_space() && !self.cx.store.regain_space()? {
                self.start_disk_full(self.cx.now, retry_at);
            }
            return Ok(());
        }
        if !is_due(self.disk.next_wakeup(), self.cx.now) {
            return Ok(());
        }
        if !self.cx.store.regain_space()? {
            self.disk = DiskState::Full { until: retry_at };
            return Ok(());
        }
        self.disk = DiskState::Enough;
        self.announce_mode();
        self.cx.out.event(Level::Info, "disk-has-space", "the disk has space again; accepting writes".into());
        Ok(())
    }
}
