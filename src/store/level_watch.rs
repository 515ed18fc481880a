//! The knowledge of a store about the cluster level.

use std::sync::atomic::{AtomicU64, Ordering};

use crate::model::Instant;

pub(super) struct LevelWatch {
    pub started: Instant,
    /// The number of the level that was read last, in the low 16 bits. The others have the number of the node's events before that.
    known: AtomicU64,
    /// The time before which no request waits, in milliseconds since `started`.
    pub next_look: AtomicU64,
}

impl LevelWatch {
    pub(super) fn new(started: Instant) -> LevelWatch {
        LevelWatch { started, known: AtomicU64::new(0), next_look: AtomicU64::new(0) }
    }

    /// The number of a level that the node has at least, after this many events. It does not fall without one.
    pub(super) fn known_after(&self, events: u64) -> u16 {
        let known = self.known.load(Ordering::Relaxed);
        if known >> u16::BITS == events { known as u16 } else { 0 }
    }

    pub(super) fn note(&self, events: u64, level: u16) {
        self.known.fetch_max(events << u16::BITS | u64::from(level), Ordering::Relaxed);
    }
}
