//! Notifications for systemd: ready, stopping, and the watchdog. Without systemd, they do nothing.

use std::time::Duration;

use sd_notify::NotifyState;
use tokio::time::{sleep, timeout};

use crate::store::Store;

/// Number of reports within the watchdog's limit. One pause between them is lost to a stall, and the rest is left for it.
const REPORTS_PER_LIMIT: u32 = 10;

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
    report_while_alive(limit, || async { store.status().await.is_ok() }, || notify(NotifyState::Watchdog))
        .await;
}

/// Reports to the watchdog until `work` is done. A node that moves its rows to new partitions has no loop that could answer.
pub async fn report_during<T>(work: impl Future<Output = T>) -> T {
    let reports = async {
        if let Some(limit) = sd_notify::watchdog_enabled() {
            report_while_alive(limit, || async { true }, || notify(NotifyState::Watchdog)).await;
        }
        std::future::pending().await
    };
    tokio::select! {
        biased;
        result = work => result,
        never = reports => never,
    }
}

/// Calls `report` whenever the loop has answered. A stall therefore delays a report by no more than its own length.
async fn report_while_alive<F: Future<Output = bool>>(
    limit: Duration,
    ask: impl Fn() -> F,
    report: impl Fn(),
) {
    loop {
        if timeout(limit, ask()).await == Ok(true) {
            report();
        }
        sleep(limit / REPORTS_PER_LIMIT).await;
    }
}

fn notify(state: NotifyState<'_>) {
    if let Err(error) = sd_notify::notify(&[state]) {
        tracing::debug!(event = "not-notified", "cannot notify the service manager: {error}");
    }
}

#[cfg(test)]
#[path = "service_tests.rs"]
mod tests;
