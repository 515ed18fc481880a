//! A timer that earlier releases offered to handlers. New code calls `tokio::time::sleep`.

use std::time::Duration;

/// A timer for one wait at a time.
#[derive(Debug, Default)]
pub struct ReusableTimer(());

impl ReusableTimer {
    /// Waits for `duration`.
    pub async fn sleep(&self, duration: Duration) {
        tokio::time::sleep(duration).await;
    }
}
