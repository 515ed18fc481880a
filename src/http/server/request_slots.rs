//! Permits for requests in progress, and pacing of clients that retry at once after a 503.
//!
//! Load shedding alone does not protect a node from clients that ignore `Retry-After`: refusing them again
//! and again takes a third of its throughput (`docs/limits.md`). Neither hyper nor tower delays such a
//! connection.
//!
//! A delayed connection continues when half of the slots are free, or at its turn. There are 1,200 turns per
//! second, and no connection waits longer than one second.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::sync::{Notify, Semaphore, SemaphorePermit};
use tokio::time::{Instant, timeout_at};

/// Permits for requests in progress.
#[derive(Debug)]
pub struct RequestSlots {
    permits: Semaphore,
    /// Minimum number of free permits at which a delayed connection may continue before its turn.
    spare_min: usize,
    spare: Notify,
}

impl RequestSlots {
    /// Slots for `count` requests at once.
    pub fn new(count: usize) -> RequestSlots {
        RequestSlots { permits: Semaphore::new(count), spare_min: count / 2 + 1, spare: Notify::new() }
    }

    /// Takes a slot, if one is free.
    pub fn take(&self) -> Option<SemaphorePermit<'_>> {
        self.permits.try_acquire().ok()
    }

    /// Whether a further request would be shed.
    pub fn are_taken(&self) -> bool {
        self.permits.available_permits() == 0
    }

    /// Wakes one delayed connection if half of the slots are free. Call it after a request has finished.
    pub fn released(&self) {
        if self.permits.available_permits() >= self.spare_min {
            self.spare.notify_one();
        }
    }

    /// Waits until half of the slots are free. Waiting connections continue in the order in which they began to
    /// wait.
    async fn wait_for_spare(&self) {
        if self.permits.available_permits() < self.spare_min {
            self.spare.notified().await;
        }
    }
}

/// Response extension: the request was shed, so the connection's next request is delayed by [`RetryPacing`].
#[derive(Clone, Debug)]
pub struct Shed(pub Arc<RequestSlots>);

/// Spaces out the retries of connections whose last request was shed.
#[derive(Debug)]
pub struct RetryPacing {
    interval: Duration,
    delay_max: Duration,
    last: Mutex<Instant>,
}

impl RetryPacing {
    /// One retry per `interval`, none delayed by more than `delay_max`.
    pub fn new(interval: Duration, delay_max: Duration) -> RetryPacing {
        RetryPacing { interval, delay_max, last: Mutex::new(Instant::now()) }
    }

    /// Waits until enough slots are free again, or until this connection's turn.
    pub async fn wait(&self, Shed(slots): Shed) {
        // The request continues in both cases.
        let _ = timeout_at(self.next_turn(Instant::now()), slots.wait_for_spare()).await;
    }

    /// Reserves the next free turn.
    pub(super) fn next_turn(&self, now: Instant) -> Instant {
        let mut last = self.last.lock().expect("nothing panics while holding it");
        *last = ((*last).max(now) + self.interval).min(now + self.delay_max);
        *last
    }
}
