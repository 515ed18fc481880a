//! Tracks whether a connection has requests in progress, and since when it has had none.
//!
//! hyper's own timeout for the head of a request allocates and starts a timer for each request. This one only reads the clock.

use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use tokio::time::{Instant, sleep};

/// The requests of one connection.
#[derive(Debug)]
pub struct Activity(Mutex<ActivityState>);

#[derive(Debug)]
struct ActivityState {
    in_progress: usize,
    /// When the last request ended, or when the connection began.
    last_end: Instant,
}

/// Counts a request as in progress until it is dropped.
#[derive(Debug)]
pub struct ActiveRequest(Arc<Activity>);

impl Activity {
    /// The connection is idle from now on.
    pub fn new() -> Arc<Activity> {
        Arc::new(Activity(Mutex::new(ActivityState { in_progress: 0, last_end: Instant::now() })))
    }

    /// Call it when the head of a request has arrived.
    pub fn begin(self: &Arc<Activity>) -> ActiveRequest {
        self.state().in_progress += 1;
        ActiveRequest(Arc::clone(self))
    }

    /// The time since the last request ended. `None` while a request is in progress.
    pub fn idle_time(&self) -> Option<Duration> {
        let state = self.state();
        (state.in_progress == 0).then(|| state.last_end.elapsed())
    }

    /// Waits until no request has been in progress for `limit`.
    pub async fn idle_for(&self, limit: Duration) {
        loop {
            match limit.saturating_sub(self.idle_time().unwrap_or_default()) {
                Duration::ZERO => return,
                rest => sleep(rest).await,
            }
        }
    }

    fn state(&self) -> MutexGuard<'_, ActivityState> {
        self.0.lock().expect("nothing panics while holding it")
    }
}

impl Drop for ActiveRequest {
    fn drop(&mut self) {
        let mut state = self.0.state();
        state.in_progress -= 1;
        state.last_end = Instant::now();
    }
}

#[cfg(test)]
#[path = "activity_tests.rs"]
mod tests;
