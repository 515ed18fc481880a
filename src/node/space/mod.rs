//! The part *space*: the [`Intake`] of a node, and the removal of expired values. Any other intake than `Everything` is announced as the mode read-only.
//!
//! A node whose own data fills its disk refuses [growth], but keeps the [room](DiskRoom) to delete and to collect.
//! If something else takes that room, disk-full mode begins: the node serves reads and refuses writes until the disk has space again.
//!
//! The mode starts when the storage has no space for ordinary turns any more, or when the driver opens a node again
//! after the disk was full. Client writes are refused and entries from peers are dropped; peers send them again later.
//! Garbage collection waits. The node's own small writes use a reserve of the storage. From time to time, the node asks the storage to get space
//! again.

mod dropping;
mod expiry;
pub(super) mod growth;
mod survey;

use std::time::Duration;

use crate::model::{Instant, Intake, Mode, Now, Stamp};
use crate::node::timers::NodeTimer;
use crate::node::{Level, Node};
use crate::storage::{DiskRoom, Storage, StorageError};

/// Time between two attempts to get space.
const RETRY_INTERVAL: Duration = Duration::from_secs(5);

/// The longest grace period of a node that refuses values.
const SHORT_GRACE_MAX: Duration = Duration::from_secs(2);

#[derive(Debug)]
pub(super) struct SpacePart {
    is_full: bool,
    room: DiskRoom,
    expiry: expiry::ExpiryGuard,
    surveyor: survey::Surveyor,
}

impl SpacePart {
    /// `stored` is the hybrid time on the disk.
    pub fn new(stored: Stamp, now: Now) -> SpacePart {
        let expiry = expiry::ExpiryGuard::new(stored, now);
        SpacePart { is_full: false, room: DiskRoom::Ample, expiry, surveyor: survey::Surveyor::default() }
    }

    /// Whether the node is outside disk-full mode.
    pub fn is_enough(&self) -> bool {
        !self.is_full
    }

    pub fn room(&self) -> DiskRoom {
        self.room
    }
}

impl<S: Storage> Node<S> {
    pub(crate) fn intake(&self) -> Intake {
        match self.space.room {
            _ if self.space.is_full => Intake::Nothing,
            DiskRoom::Short | DiskRoom::Scarce => Intake::Shrinking,
            DiskRoom::Ample | DiskRoom::Low => Intake::Everything,
        }
    }

    /// The mode that applies to writes at this node. A node that shows as read-only for lack of room still deletes.
    pub(crate) fn write_mode(&self) -> Mode {
        match (self.cx.membership.me().mode, self.intake()) {
            (Mode::ReadOnly, Intake::Shrinking) => self.settings.mode,
            (mode, _) => mode,
        }
    }

    fn follow_room(&mut self) {
        let before = std::mem::replace(&mut self.space.room, self.cx.store.room());
        if before == self.space.room {
            return;
        }
        self.announce_mode();
        if before == DiskRoom::Scarce {
            self.replication.end_skimming(self.cx.now);
        }
        let (level, name, text) = match (before.min(DiskRoom::Short), self.space.room.min(DiskRoom::Short)) {
            (before, now) if before == now => return,
            (_, DiskRoom::Short) => {
                (Level::Warn, "disk-full", "the disk is full; taking only writes that free space")
            }
            (DiskRoom::Short, _) => {
                (Level::Info, "disk-has-space", "the disk has space again; accepting writes")
            }
            (_, DiskRoom::Low) => {
                (Level::Warn, "disk-low", "the disk is nearly full; delete keys, or make it larger")
            }
            _ => return,
        };
        let grace = self.settings.timing.tombstone_grace;
        self.deletes.set_grace(
            self.cx.now,
            if self.space.room >= DiskRoom::Short { grace.min(SHORT_GRACE_MAX) } else { grace },
        );
        if !self.settings.is_partition {
            self.cx.out.event(level, name, text.into());
        }
    }

    /// Starts disk-full mode. The first attempt to get space starts at `until`.
    pub fn start_disk_full(&mut self, now: Now, until: Instant) {
        self.cx.now = now;
        self.space.is_full = true;
        self.timers[NodeTimer::DiskRetry] = Some(until);
        self.announce_mode();
        self.cx.out.event(
            Level::Warn,
            "disk-full",
            "the disk is full; refusing writes until it has space".into(),
        );
    }

    /// Starts disk-full mode if the disk is full, and ends it once the disk has space.
    pub(super) fn check_disk(&mut self) -> Result<(), StorageError> {
        self.follow_room();
        let retry_at = self.cx.now.mono + RETRY_INTERVAL;
        if self.space.is_enough() {
            if !self.cx.store.has_space() && !self.cx.store.regain_space()? {
                self.start_disk_full(self.cx.now, retry_at);
            }
            return Ok(());
        }
        if !self.is_due(NodeTimer::DiskRetry) {
            return Ok(());
        }
        if !self.cx.store.regain_space()? {
            self.timers[NodeTimer::DiskRetry] = Some(retry_at);
            return Ok(());
        }
        self.space.is_full = false;
        self.timers[NodeTimer::DiskRetry] = None;
        self.announce_mode();
        self.cx.out.event(Level::Info, "disk-has-space", "the disk has space again; accepting writes".into());
        Ok(())
    }
}
