//! The [`Intake`] of a node. Any other than `Everything` is announced as the mode read-only.
//!
//! A node whose own data fills its disk refuses [growth](super::growth), but keeps the [room](DiskRoom) to delete and to collect.
//! If something else takes that room, disk-full mode begins: the node serves reads and refuses writes until the disk has space again.
//!
//! The mode starts when the storage has no space for ordinary turns any more, or when the driver opens a node again
//! after the disk was full. Client writes are refused and entries from peers are dropped; peers send them again later.
//! Garbage collection waits. The node's own small writes use a reserve of the storage. From time to time, the node asks the storage to get space
//! again.

use std::time::Duration;

use super::{Level, Node, is_due};
use crate::model::{Instant, Intake, Mode, Now};
use crate::storage::{DiskRoom, Storage, StorageError};

/// Time between two attempts to get space.
const RETRY_INTERVAL: Duration = Duration::from_secs(5);

/// The longest grace period of a node that refuses values.
const SHORT_GRACE_MAX: Duration = Duration::from_secs(2);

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

impl<S: Storage> Node<S> {
    pub(crate) fn intake(&self) -> Intake {
        match (self.disk, self.room) {
            (DiskState::Full { .. }, _) => Intake::Nothing,
            (DiskState::Enough, DiskRoom::Short | DiskRoom::Scarce) => Intake::Shrinking,
            (DiskState::Enough, DiskRoom::Ample | DiskRoom::Low) => Intake::Everything,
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
        let before = std::mem::replace(&mut self.room, self.cx.store.room());
        if before == self.room {
            return;
        }
        self.announce_mode();
        if before == DiskRoom::Scarce {
            self.pulls.end_skimming(self.cx.now);
        }
        let (level, name, text) = match (before.min(DiskRoom::Short), self.room.min(DiskRoom::Short)) {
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
        self.collector.set_grace(
            self.cx.now,
            if self.room >= DiskRoom::Short { grace.min(SHORT_GRACE_MAX) } else { grace },
        );
        if !self.settings.is_partition {
            self.cx.out.event(level, name, text.into());
        }
    }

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
        self.follow_room();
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
