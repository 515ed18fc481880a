//! A timer that the requests of one connection use one after another.
//!
//! tokio takes a global lock to start a timer, and again to drop it. Postponing a running timer needs no such lock.

use std::future::poll_fn;
use std::pin::Pin;
use std::sync::Mutex;
use std::time::Duration;

use tokio::time::{Instant, Sleep, sleep_until};

/// A timer for one wait at a time.
#[derive(Debug, Default)]
pub struct ReusableTimer(Mutex<Option<Pin<Box<Sleep>>>>);

impl ReusableTimer {
    /// Waits for `duration`. If the wait is cancelled, the timer keeps running and may wake the task once.
    pub async fn sleep(&self, duration: Duration) {
        let deadline = Instant::now() + duration;
        poll_fn(|cx| {
            let mut timer = self.0.lock().expect("nothing panics while holding it");
            let timer = timer.get_or_insert_with(|| Box::pin(sleep_until(deadline)));
            if timer.deadline() != deadline {
                timer.as_mut().reset(deadline);
            }
            timer.as_mut().poll(cx)
        })
        .await;
    }
}

#[cfg(test)]
#[path = "reusable_timer_tests.rs"]
mod tests;
