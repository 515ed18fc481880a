//! Notifications for systemd: ready, stopping, and the watchdog. Without systemd, they do nothing.

use std::time::Duration;

use sd_notify::NotifyState;
use tokio::time::{sleep, timeout};

use crate::store::Store;

/// Reports that the node accepts requests.
pub fn ready() {
    notify(NotifyState::Ready);
}

/// Reports that the node is stopping.
pub fn stopping() {
    notify(NotifyState::Stopping);
}

/// Reports to the watchdog, if there is one, as long as the node's loop answers.
pub async fn run_watchdog(store: Store) {
    let Some(limit) = sd_notify::watchdog_enabled() else { return };
    let pause = limit / 3;
    loop {
        // A node that is busy or stuck sends no notification. It is asked again after the pause.
        if let Ok(Ok(_)) = timeout(pause.max(Duration::from_millis(1)), store.status()).await {
            notify(NotifyState::Watchdog);
        }
        sleep(pause).await;
    }
}

fn notify(state: NotifyState<'_>) {
    if let Err(error) = sd_notify::notify(&[state]) {
        tracing::debug!(event = "not-notified", "cannot notify the service manager: {error}");
    }
}
