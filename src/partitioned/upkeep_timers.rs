//! The state of the periodic work that a node does for all its replicas.

use crate::model::{Instant, Now, PartitionId, Timing, WallTime};

/// The timers that the replicas of a node share.
#[derive(Debug)]
pub(super) struct Upkeep {
    pub next_scrub: Option<Instant>,
    /// The partition that has scrubbed last.
    pub scrubbed: PartitionId,
    pub next_comparison: Instant,
    /// The wall clock at the last tick.
    pub wall: WallTime,
}

impl Upkeep {
    pub(super) fn new(timing: &Timing, now: Now) -> Upkeep {
        Upkeep {
            next_scrub: timing.scrub_interval.map(|interval| now.mono + interval),
            scrubbed: PartitionId::UNPLACED,
            next_comparison: now.mono + timing.sync_interval,
            wall: now.wall,
        }
    }

    pub(super) fn next_wakeup(&self) -> Instant {
        self.next_scrub.map_or(self.next_comparison, |at| at.min(self.next_comparison))
    }
}
