//! The knowledge of a store about the cluster level.

use std::sync::atomic::{AtomicU16, AtomicU64};

use crate::model::Instant;

pub(super) struct LevelWatch {
    pub started: Instant,
    /// The number of a level that this node is known to have. A level never falls.
    pub known: AtomicU16,
    /// The time before which no request waits, in milliseconds since `started`.
    pub next_look: AtomicU64,
}

impl LevelWatch {
    pub(super) fn new(started: Instant) -> LevelWatch {
        LevelWatch { started, known: AtomicU16::new(0), next_look: AtomicU64::new(0) }
    }
}
