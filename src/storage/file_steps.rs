//! Counts the reads, writes and syncs of data files in this process. Others can tell from it that long work still advances.
//!
//! No decision of a node may depend on it, because all nodes of a process share it.

use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

static STEPS: AtomicU64 = AtomicU64::new(0);

/// An operation on a file begins, so the one before it has ended.
pub(crate) fn count() {
    STEPS.fetch_add(1, Relaxed);
}

#[cfg(feature = "server")]
pub(crate) fn total() -> u64 {
    STEPS.load(Relaxed)
}
