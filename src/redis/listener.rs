//! Accepts the connections of Redis clients.
#![allow(clippy::disallowed_methods, reason = "a server needs clocks and tasks")]

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use socket2::{SockRef, TcpKeepalive};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};
use tokio_util::sync::CancellationToken;

use super::connection;
use super::session::RedisService;
use super::shared::RedisSettings;
use crate::driver::tokio_world::Tls;
use crate::store::{PLAIN_REFUSAL, Store};

/// Pause after the kernel refused to accept a connection, for example for lack of file descriptors.
const ACCEPT_RETRY: Duration = Duration::from_millis(200);
/// Maximum time for a TLS handshake.
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(10);
/// A client that lacks TLS has this many bytes and words searched for its token.
const FIRST_BYTES_MAX: usize = 4096;
const FIRST_WORDS_MAX: usize = 32;
/// Maximum time for commands in progress to finish after a shutdown.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(10);
/// The kernel probes a client that is silent for this time, and then at this interval. It closes the connection of one
/// that has vanished.
const KEEPALIVE: (Duration, Duration) = (Duration::from_secs(60), Duration::from_secs(10));

/// The state that all connections share.
struct RedisServer {
    service: RedisService,
    tls: Option<Tls>,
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
    let port = listener.local_addr().ok().map(|address| (address.port(), connections_max));
    let seed = getrandom::u64().unwrap_or_default();
    let service = RedisService::at_port(store.into(), seed, port, RedisSettings::default());
    let clients = accept_clients(listener, service.clone(), tls, connections_max, shutdown.clone());
    tokio::join!(biased; clients, shutdown.run_until_cancelled(service.attend_port()));
}

/// Like [`serve`], for a service whose tasks already run.
pub(crate) async fn accept_clients(
    listener: TcpListener,
    service: RedisService,
    tls: Option<Tls>,
    connections_max: usize,
    shutdown: CancellationToken,
) {
    let server = Arc::new(RedisServer { service: service.clone(), tls, shutdown: shutdown.clone() });
    // A new node stores in its first turn that it lacks the data of its cluster. Clients get the errors of the node themselves.
    let _ = service.0.store.member_table().await;
    let mut connections = JoinSet::new();
    let (store, pool) = (&service.0.store, service.0.store.redis_pool());
    pool.limit.store(connections_max as u64, Relaxed);
    loop {
        pool.open.store(connections.len() as u64, Relaxed);
        tokio::select! {
            biased;
            () = shutdown.cancelled() => break,
            Some(_) = connections.join_next() => {}
            accepted = listener.accept() => match accepted {
                Ok((stream, _)) if connections.len() >= connections_max => {
                    if let Some(warning) = pool.refuse(store.uptime()) {
                        tracing::warn!(event = "too-many-clients", "{warning}");
                    }
                    tokio::spawn(refuse(stream));
                }
                Ok((stream, address)) => {
                    let server = Arc::clone(&server);
                    connections.spawn(async move {
                        if let Err(error) = server.run(stream, address).await {
                            tracing::debug!("a Redis connection ended: {error}");
                        }
                    });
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

/// Ends a connection whose token others could read, as Redis does in its protected mode.
async fn refuse_plain(store: &Store, mut stream: TcpStream, address: SocketAddr) -> io::Result<()> {
    let mut first = vec![0; FIRST_BYTES_MAX];
    let count = timeout(HANDSHAKE_TIMEOUT, stream.read(&mut first)).await.unwrap_or(Ok(0))?;
    let words = first[..count].split(u8::is_ascii_whitespace).filter(|word| !word.is_empty());
    let grant = words.take(FIRST_WORDS_MAX).find_map(|word| store.tokens().authenticate(Some(word)).ok());
    if let Some(name) = grant.as_ref().and_then(|grant| grant.name()) {
        store.tokens().plain.report(name, address.ip(), store.uptime());
    }
    stream.write_all(format!("-DENIED {PLAIN_REFUSAL}\r\n").as_bytes()).await
}

impl RedisServer {
    async fn run(&self, stream: TcpStream, address: SocketAddr) -> io::Result<()> {
        let store = &self.service.0.store;
        if self.tls.is_none() && store.tokens().needs_tls(address.ip()) {
            return Box::pin(refuse_plain(store, stream, address)).await;
        }
        // Replies are written whole, so Nagle's algorithm would only delay them.
        stream.set_nodelay(true)?;
        SockRef::from(&stream)
            .set_tcp_keepalive(&TcpKeepalive::new().with_time(KEEPALIVE.0).with_interval(KEEPALIVE.1))?;
        let own = crate::model::Address::new(&stream.local_addr()?.to_string()).ok();
        let session = self.service.connect_from(address.to_string()).reached_at(own);
        match &self.tls {
            None => connection::serve(session, stream, &self.shutdown).await,
            Some(tls) => {
                // Without the box, each plain connection would reserve the memory of this larger future.
                Box::pin(async {
                    let stream = timeout(HANDSHAKE_TIMEOUT, tls.accept(stream)).await??;
                    connection::serve(session, Box::new(stream), &self.shutdown).await
                })
                .await
            }
        }
    }
}
