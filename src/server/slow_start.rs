//! Answers liveness probes while a node takes long to open its data, for example to convert it.

use std::io;
use std::os::fd::AsFd;
use std::time::Duration;

use tokio::net::TcpListener;
use tokio_util::sync::{CancellationToken, DropGuard};

use crate::api::starting_router;
use crate::driver::tokio_world::Tls;
use crate::http::server::{ServeOptions, serve};

/// A start is slow after this time. Until then, connections wait for the node instead of being refused.
pub(super) const SLOW_AFTER: Duration = Duration::from_secs(5);

/// Answers the connections of `listener` after `delay`, until the result is dropped.
pub(super) fn answer_probes(
    listener: &TcpListener,
    tls: Option<Tls>,
    delay: Duration,
) -> io::Result<DropGuard> {
    let listener = TcpListener::from_std(listener.as_fd().try_clone_to_owned()?.into())?;
    let shutdown = CancellationToken::new();
    let options = ServeOptions { tls, shutdown: shutdown.clone(), ..ServeOptions::default() };
    tokio::spawn(async move {
        if options.shutdown.run_until_cancelled(tokio::time::sleep(delay)).await.is_some() {
            tracing::info!(event = "slow-start", "still opening the data; answering only /livez meanwhile");
            serve(listener, starting_router(), options).await;
        }
    });
    Ok(shutdown.drop_guard())
}

#[cfg(test)]
#[path = "slow_start_tests.rs"]
mod tests;
