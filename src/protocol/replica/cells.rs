//! The facts about its own writes that a process needs to continue its shares of cells.

use super::Replica;
use crate::model::{Dot, DotSet, Stamp, WallTime};
use crate::protocol::conflict::cell::CellWriter;

/// Sequence numbers of the current origin. See [`CellWriter`].
#[derive(Debug, Default)]
pub(super) struct OwnWrites {
    lost: u64,
    delivered: u64,
}

impl OwnWrites {
    pub(super) fn writer(&self, stamp: Stamp, dot: Dot, author_joined: WallTime) -> CellWriter {
        CellWriter { stamp, dot, author_joined, lost: self.lost, delivered: self.delivered }
    }
}

impl Replica {
    /// Notes that a version was lost. This process then begins new shares of all cells, and new parts of all counters.
    pub(super) fn note_loss(&mut self) {
        self.parts_since = self.clock.high_water();
        self.own_writes.lost = self.issued;
    }

    /// Notes that a peer has these dots.
    pub(crate) fn note_delivered(&mut self, dots: &DotSet) {
        let last = self.origin.map_or(0, |origin| dots.last(origin));
        self.own_writes.delivered = self.own_writes.delivered.max(last.min(self.issued));
    }
}
