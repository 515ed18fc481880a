//! The knowledge of a store about the cluster level.

use std::sync::atomic::{AtomicBool, AtomicU64};

use crate::model::Instant;

pub(super) struct LevelWatch {
    pub started: Instant,
    /// Whether this node is known to have the level that requests need. A level never falls.
    pub is_latest: AtomicBool,
    /// The time before which no request waits, in milliseconds since `started`.
    pub next_look: AtomicU64,
}

impl LevelWatch {
    pub(super) fn new(started: Instant) -> LevelWatch {
        LevelWatch { started, is_latest: AtomicBool::new(false), next_look: AtomicU64::new(0) }
    }
}
