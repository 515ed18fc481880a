//! The connections of the Redis port. Its listener counts them here, and metrics and verdict read them.

use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::Duration;

use crate::model::Instant;

/// Time for which a refused connection is a problem, and the least time between two warnings.
const MEMORY: Duration = Duration::from_secs(60);

#[derive(Default)]
pub(crate) struct ClientPool {
    pub open: AtomicU64,
    /// Zero without a listener.
    pub limit: AtomicU64,
    pub refused: AtomicU64,
    /// In seconds of uptime.
    problem_until: AtomicU64,
    next_warning: AtomicU64,
}

impl ClientPool {
    /// Counts a refused connection. Returns a warning for the log, if one is due.
    pub fn refuse(&self, now: Instant) -> Option<String> {
        let until = (now.0 + MEMORY).as_secs();
        self.refused.fetch_add(1, Relaxed);
        self.problem_until.store(until, Relaxed);
        self.next_warning
            .try_update(Relaxed, Relaxed, |due| (due <= now.0.as_secs()).then_some(until))
            .ok()?;
        self.problem(now)
    }

    /// Describes recent refusals.
    pub fn problem(&self, now: Instant) -> Option<String> {
        (now.0.as_secs() < self.problem_until.load(Relaxed)).then(|| {
            format!(
                "Redis clients were refused at the limit of {} connections; use smaller pools, or raise \
                 `redis_max_clients` and the limit of open files",
                self.limit.load(Relaxed)
            )
        })
    }
}
