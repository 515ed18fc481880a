//! The Redis protocol for clients: strings, keys and counters, over RESP2 and RESP3. `docs/redis.md` lists the commands
//! and what differs from Redis.
//!
//! Commands use the same store, tokens and certificates as the HTTP API. Each connection runs its commands in
//! order. Consecutive writes of a pipeline wait for the disk together.
#![allow(clippy::disallowed_methods, reason = "a server needs clocks and tasks")]

mod arguments;
mod catalogue;
mod connection;
mod glob;
mod keys;
mod reply;
mod request;
mod scan;
mod scan_cursors;
mod session;
mod settings;
mod strings;
mod subscriptions;
#[cfg(test)]
pub(crate) mod tests;
mod write;

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use tokio::io::AsyncWriteExt;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{Mutex, Semaphore};
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};
use tokio_util::sync::CancellationToken;

use crate::driver::tokio_world::Tls;
use crate::store::Store;
use scan_cursors::ScanCursors;
use subscriptions::Publisher;

/// Pause after the kernel refused to accept a connection, for example for lack of file descriptors.
const ACCEPT_RETRY: Duration = Duration::from_millis(200);
/// Maximum time for a TLS handshake.
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(10);
/// Maximum time for commands in progress to finish after a shutdown.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(10);
/// Maximum number of connections that send a request larger than [`request::SMALL_BYTES_MAX`] at the same time.
const LARGE_REQUESTS_MAX: usize = 64;

/// The state that all connections share.
struct RedisServer {
    store: Store,
    connections: AtomicU64,
    large_requests: Semaphore,
    scans: Mutex<ScanCursors>,
    publisher: Arc<Publisher>,
    shutdown: CancellationToken,
}

/// Serves Redis clients until `shutdown` is cancelled. With certificates, the port speaks TLS only.
pub async fn serve(
    listener: TcpListener,
    store: impl Into<Store>,
    tls: Option<Tls>,
    connections_max: usize,
    shutdown: CancellationToken,
) {
    let server = Arc::new(RedisServer::new(store.into(), shutdown.clone()));
    let mut connections = JoinSet::new();
    loop {
        tokio::select! {
            biased;
            () = shutdown.cancelled() => break,
            Some(_) = connections.join_next() => {}
            accepted = listener.accept() => match accepted {
                Ok((stream, _)) if connections.len() >= connections_max => {
                    connections.spawn(refuse(stream));
                }
                Ok((stream, _)) => {
                    connections.spawn(Arc::clone(&server).run(stream, tls.clone()));
                }
                Err(error) => {
                    tracing::warn!(event = "accept-failed", "cannot accept a Redis connection: {error}");
                    sleep(ACCEPT_RETRY).await;
                }
            },
        }
    }
    drop(listener);
    let all = async { while connections.join_next().await.is_some() {} };
    // The remaining connections end with the process.
    let _ = timeout(DRAIN_TIMEOUT, all).await;
}

async fn refuse(mut stream: TcpStream) {
    // The client may have gone already.
    let _ = timeout(ACCEPT_RETRY, stream.write_all(b"-ERR max number of clients reached\r\n")).await;
}

impl RedisServer {
    fn new(store: Store, shutdown: CancellationToken) -> RedisServer {
        RedisServer {
            store,
            connections: AtomicU64::new(0),
            large_requests: Semaphore::new(LARGE_REQUESTS_MAX),
            scans: Mutex::new(ScanCursors::new(getrandom::u32().unwrap_or_default())),
            publisher: Arc::new(Publisher::new()),
            shutdown,
        }
    }

    async fn run(self: Arc<RedisServer>, stream: TcpStream, tls: Option<Tls>) {
        // Replies are written whole, so Nagle's algorithm would only delay them.
        let _ = stream.set_nodelay(true);
        let number = self.connections.fetch_add(1, Ordering::Relaxed) + 1;
        let ended = match tls {
            None => connection::serve(&self, number, stream).await,
            Some(tls) => match timeout(HANDSHAKE_TIMEOUT, tls.accept(stream)).await {
                Ok(Ok(stream)) => connection::serve(&self, number, stream).await,
                Ok(Err(error)) => Err(error),
                Err(_) => Ok(()),
            },
        };
        if let Err(error) = ended {
            tracing::debug!("a Redis connection ended: {error}");
        }
    }
}
