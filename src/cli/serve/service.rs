//! Notifications for systemd: the progress of a start, ready, stopping, and the watchdog. Without systemd, they do nothing.

use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::Duration;

use sd_notify::NotifyState;
use tokio::time::{sleep, timeout};

use crate::server::LoopProgress;
use crate::store::Store;

/// Number of reports within the watchdog's limit. One pause between them is lost to a stall, and the rest is left for it.
const REPORTS_PER_LIMIT: u32 = 10;
/// Time between two looks at the progress of a start.
const START_LOOK_INTERVAL: Duration = Duration::from_millis(500);
/// Time for which systemd is asked to wait after each progress of a start: ten minutes, for the sync of a large file.
const START_EXTENSION_MICROS: u32 = 600_000_000;

/// Asks systemd for more time while a restore, a conversion, a repair or a move to new partitions advances. Dropping it ends that.
pub struct StartReports {
    _running: mpsc::Sender<()>,
}

impl StartReports {
    /// Uses a thread, because a restore runs before the runtime.
    pub fn begin() -> StartReports {
        let (running, ended) = mpsc::channel();
        let mut has_advanced = LoopProgress::default().watch();
        let report = move || {
            while ended.recv_timeout(START_LOOK_INTERVAL) == Err(RecvTimeoutError::Timeout) {
                if has_advanced() {
                    notify(NotifyState::ExtendTimeoutUsec(START_EXTENSION_MICROS));
                }
            }
        };
        if let Err(error) = std::thread::Builder::new().name("start reports".into()).spawn(report) {
            tracing::warn!(
                event = "not-notified",
                "cannot start a thread to notify the service manager: {error}"
            );
        }
        StartReports { _running: running }
    }

    /// Reports that the node accepts requests.
    pub fn ready(self) {
        drop(self);
        notify(NotifyState::Ready);
    }
}

/// Reports that the node is stopping.
pub fn stopping() {
    notify(NotifyState::Stopping);
}

/// Reports to the watchdog, if there is one, as long as the node's loop answers or its work advances.
pub async fn run_watchdog(store: Store, progress: LoopProgress) {
    let Some(limit) = sd_notify::watchdog_enabled() else { return };
    let report = || notify(NotifyState::Watchdog);
    let mut has_advanced = progress.watch();
    tokio::join!(
        biased;
        report_while_alive(limit, || async { store.status().await.is_ok() }, report),
        report_while_alive(limit, || std::future::ready(has_advanced()), report),
    );
}

/// Reports to the watchdog until `work` is done. A node that stops, or moves its rows to new partitions, has no loop that could answer.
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
    mut ask: impl FnMut() -> F,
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
