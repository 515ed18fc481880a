//! The HTTP server: [`serve`] accepts connections and runs a router on them.
//!
//! The server bounds connections, time and memory, so that slow or hostile clients cannot lock others out. Request
//! handlers do not need to know these bounds. axum's own `serve` does not have them. Limits of requests are layers of
//! the router, see [`RequestLimiter`]; `docs/limits.md` lists all limits.

mod activity;
mod body;
mod connection;
mod connection_slot;
mod handler;
mod limits;
mod metrics;
mod polling;
mod reaper;
mod rejection;
mod request_slots;
#[cfg(test)]
pub(crate) mod testbed;

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use tokio::net::{TcpListener, TcpSocket, TcpStream};
use tokio::sync::OwnedSemaphorePermit;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};
use tokio_util::sync::CancellationToken;

use crate::driver::tokio_world::{Peers, Tls};
pub(crate) use body::body_of_parts;
use connection::ClientConnection;
pub use connection::ConnectionLimits;
use connection_slot::ConnectionSlot;
pub(crate) use handler::LocalAddress;
pub use handler::{ConnectionInfo, RequestHandler};
pub use limits::{RequestLimiter, RequestLimits, run_to_completion};
pub(crate) use limits::{ResponseMemory, counted_in};
pub use metrics::ConnectionMetrics;
use metrics::OpenConnection;
use reaper::ConnectionReaper;
pub use rejection::Rejection;
use request_slots::RetryPacing;

/// Connections that the kernel queues until they are accepted.
const BACKLOG: u32 = 1024;
/// Pause after the kernel refused to accept a connection, for example for lack of file descriptors.
const ACCEPT_RETRY: Duration = Duration::from_millis(200);

/// Options of [`serve`].
#[derive(Clone, Default)]
pub struct ServeOptions {
    /// Limits of connections.
    pub limits: ConnectionLimits,
    /// With certificates, the server speaks TLS only.
    pub tls: Option<Tls>,
    /// Learns of the nodes that are refused before their first request.
    pub peers: Option<Peers>,
    /// Counters of connections.
    pub metrics: ConnectionMetrics,
    /// Cancel it to stop the server.
    pub shutdown: CancellationToken,
}

/// Listens on an address.
///
/// # Errors
/// The address is in use, or belongs to another host.
pub fn listen(address: SocketAddr) -> io::Result<TcpListener> {
    let socket = if address.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }?;
    // A restarted node must not wait for old connections in TIME_WAIT.
    socket.set_reuseaddr(true)?;
    socket.bind(address)?;
    socket.listen(BACKLOG)
}

/// Serves `router` until `options.shutdown` is cancelled and the requests in progress have finished, or until
/// [`ConnectionLimits::drain_timeout`] has passed.
pub async fn serve(listener: TcpListener, router: impl RequestHandler, options: ServeOptions) {
    let ServeOptions { limits, tls, peers, metrics, shutdown } = options;
    let pacing = Arc::new(RetryPacing::new(limits.retry_interval, limits.retry_delay_max));
    let mut reaper = ConnectionReaper::new(limits.connections_max, metrics.reaped.clone());
    let mut connections = JoinSet::new();
    let mut waiting = None;
    let mut was_full = false;
    loop {
        was_full = warn_once_full(reaper.free_slots(), was_full, limits.connections_max);
        tokio::select! {
            biased;
            () = shutdown.cancelled() => break,
            Some(_) = connections.join_next() => {}
            accepted = accept(&listener, &mut waiting, &mut reaper) => match accepted {
                Ok((slot, stream, remote)) => {
                    let registration = reaper.register(&shutdown);
                    let connection = ClientConnection {
                        remote,
                        router: router.clone(),
                        limits: limits.clone(),
                        pacing: Arc::clone(&pacing),
                        closing: registration.closing.clone(),
                        slot: ConnectionSlot::new(slot, registration),
                        metrics: metrics.clone(),
                    };
                    let open = OpenConnection::new(&metrics);
                    let tls = tls.clone();
                    let peers = peers.clone();
                    connections.spawn(async move {
                        connection.serve(stream, tls, peers).await;
                        drop(open);
                    });
                }
                Err(error) => {
                    tracing::warn!(event = "accept-failed", "cannot accept a connection: {error}");
                    sleep(ACCEPT_RETRY).await;
                }
            },
        }
    }
    // The kernel refuses new clients from here on, so that they try another node.
    drop(listener);
    let all = async { while connections.join_next().await.is_some() {} };
    if timeout(limits.drain_timeout, all).await.is_err() {
        let seconds = limits.drain_timeout.as_secs();
        tracing::warn!(event = "drain-cut-short", "stopped with requests in progress after {seconds} s");
    }
}

/// Accepts a connection and waits for a slot. `waiting` keeps the accepted client if the call is cancelled.
///
/// The reaper therefore closes idle connections only while a client waits for a slot.
async fn accept(
    listener: &TcpListener,
    waiting: &mut Option<(TcpStream, SocketAddr)>,
    reaper: &mut ConnectionReaper,
) -> io::Result<(OwnedSemaphorePermit, TcpStream, SocketAddr)> {
    if waiting.is_none() {
        *waiting = Some(listener.accept().await?);
    }
    let slot = reaper.slot().await;
    let (stream, remote) = waiting.take().expect("accepted above");
    Ok((slot, stream, remote))
}

/// Logs a warning when the last connection slot is taken, and again only after half of the slots were free.
fn warn_once_full(free_slots: usize, was_full: bool, connections_max: usize) -> bool {
    if free_slots == 0 && !was_full {
        tracing::warn!(
            event = "connections-full",
            "all {connections_max} connection slots are taken; closing idle connections for new clients"
        );
    }
    free_slots == 0 || (was_full && free_slots <= connections_max / 2)
}

#[cfg(test)]
mod tests;
