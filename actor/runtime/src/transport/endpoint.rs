//! Sends frames, and opens the connections that they need.

use std::hash::{BuildHasher, RandomState};
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::{Duration, Instant};

use bytes::Bytes;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tokio::time::{sleep, timeout};

use super::connection::{Connection, transfer};
use super::counters::PeerCounter;
use super::dialect::Dialect;
use super::lookup::{LastAddress, Lookup, is_name, look_up};
use super::registry::{DialFailure, Peer, QueueResult};
use super::state::Transport;
use crate::dialling::{CONNECT_MAX, authentication_max, can_be_dialled};
use crate::{Address, NodeId};

/// Time for which a dial waits for a look-up, before it tries the last address of the peer.
const LOOKUP_PATIENCE: Duration = Duration::from_millis(200);

/// A node with its way to authenticate peers.
pub trait Endpoint: Send + Sync + Sized + 'static {
    /// Its frames.
    type Dialect: Dialect;
    /// The stream of an authenticated connection.
    type Stream: AsyncRead + AsyncWrite + Send;

    /// Its queues and connections.
    fn transport(&self) -> &Transport<Self::Dialect>;

    /// Checks a host of the address `to` before it is dialled.
    ///
    /// # Errors
    /// This node does not talk to that host.
    fn check_host(&self, _to: &Address, _host: IpAddr) -> Result<(), DialError> {
        Ok(())
    }

    /// Performs the handshake on a connection that this node has opened.
    fn introduce(
        self: &Arc<Self>,
        to: &Address,
        stream: TcpStream,
    ) -> impl Future<Output = Result<Connection<Self::Stream>, DialError>> + Send;

    /// Tells operators of a refused connection.
    fn refused(&self, to: &Address, code: &'static str, reason: &str);
}

/// The reason why no connection was established.
#[derive(Debug)]
pub enum DialError {
    /// There was no answer, or not in this protocol.
    Unreachable(String),
    /// The host name could not be looked up, and the peer is not at its last address.
    Unresolved(String),
    /// One of the two nodes refused, with a code and a reason.
    Refused(&'static str, String),
    /// A refusal that is a normal part of joining.
    Postponed(&'static str, String),
    /// The address belongs to this node.
    Own,
}

impl<E: std::error::Error> From<E> for DialError {
    fn from(error: E) -> DialError {
        DialError::Unreachable(error.to_string())
    }
}

/// Queues a frame, and connects if necessary. Returns `false` if the queue is full, which the caller reports.
#[must_use]
pub fn send(node: &Arc<impl Endpoint>, to: &Address, frame: Bytes) -> bool {
    let transport = node.transport();
    let sent = transport.registry().send(&transport.address, to, frame, Instant::now());
    match sent {
        QueueResult::Wake(connection) => connection.notify_one(),
        QueueResult::Dial(address) => start_dial(node, address),
        QueueResult::Waits | QueueResult::Own => {}
        QueueResult::Full => return false,
        QueueResult::Unreachable => transport.counters.one(PeerCounter::DroppedUnreachable),
    }
    true
}

/// The reservation of one connection. Dropping it releases the reservation.
pub struct ConnectionPermit<E: Endpoint>(Arc<E>, Option<NodeId>);

impl<E: Endpoint> ConnectionPermit<E> {
    /// Reserves a connection that a peer has opened, or else this node. `None` if there are too many.
    pub fn reserve(node: &Arc<E>, opener: Option<&NodeId>) -> Option<Self> {
        let has_room = node.transport().registry().enter(opener);
        has_room.then(|| ConnectionPermit(node.clone(), opener.cloned()))
    }
}

impl<E: Endpoint> Drop for ConnectionPermit<E> {
    fn drop(&mut self) {
        self.0.transport().registry().leave(self.1.as_ref());
    }
}

/// Transfers frames until the connection ends. Reconnects if frames are still waiting then.
pub async fn carry<E: Endpoint>(room: ConnectionPermit<E>, connection: Connection<E::Stream>) {
    let (ConnectionPermit(node, opener), peer) = (&room, connection.peer.id.clone());
    if opener.is_some() {
        learn_address(node, &connection.peer);
    }
    let ended = |serial| {
        let waiting = node.transport().registry().ended(&peer, serial, jitter(), Instant::now());
        waiting.into_iter().for_each(|address| start_dial(node, address));
    };
    transfer(node.transport(), connection, opener.is_none(), ended).await;
}

/// Looks up the name of a peer that has dialled this node, because look-ups may fail by the time of the next dial.
fn learn_address(node: &Arc<impl Endpoint>, peer: &Peer) {
    if !is_name(&peer.address) || !can_be_dialled(&peer.address) {
        return;
    }
    let node = node.clone();
    let Peer { id, address, .. } = peer.clone();
    tokio::spawn(async move {
        if let Ok(sockets) = look_up(&address).await {
            node.transport().last_addresses.remember(&address, LastAddress { peer: id, sockets });
        }
    });
}

fn start_dial(node: &Arc<impl Endpoint>, to: Address) {
    node.transport().runtime.spawn(dial(node.clone(), to));
}

async fn dial<E: Endpoint>(node: Arc<E>, to: Address) {
    let transport = node.transport();
    if let Some(longest) = E::Dialect::RETRY_WAIT_MAX {
        let left = transport.registry().backoff_left(&to, Instant::now());
        sleep(left.min(longest)).await;
        if transport.registry().cancel_dial(&to) {
            return;
        }
    }
    let Some(room) = ConnectionPermit::reserve(&node, None) else {
        return fail(&*node, &to, DialError::Unreachable("too many connections".into()));
    };
    let name = to.clone();
    match connect(&node, &to, Lookup::start(async move { look_up(&name).await })).await {
        Ok(connection) => {
            transport.registry().dial_succeeded(&to, &connection.peer.address, Instant::now());
            carry(room, connection).await;
        }
        Err(error) => fail(&*node, &to, error),
    }
}

/// Connects to the result of the look-up. While that is late or fails, it tries the last address of the peer.
async fn connect<E: Endpoint>(
    node: &Arc<E>,
    to: &Address,
    mut lookup: Lookup,
) -> Result<Connection<E::Stream>, DialError> {
    let addresses = &node.transport().last_addresses;
    let mut refusal = None;
    if let Some(last) = addresses.get(to)
        && !matches!(timeout(LOOKUP_PATIENCE, lookup.found()).await, Ok(Ok(_)))
    {
        match connect_at(node, to, &last.sockets).await {
            Ok(connection) if connection.peer.id == last.peer => {
                tokio::spawn(finish_lookup(node.clone(), to.clone(), last.peer, lookup));
                return Ok(connection);
            }
            // Another node has got that address since.
            Ok(_) | Err(DialError::Own) => addresses.forget(to),
            Err(error @ (DialError::Refused(..) | DialError::Postponed(..))) => refusal = Some(error),
            Err(DialError::Unreachable(_) | DialError::Unresolved(_)) => {}
        }
    }
    let sockets = lookup.found().await.map_err(|reason| refusal.unwrap_or(DialError::Unresolved(reason)))?;
    let connection = connect_at(node, to, &sockets).await?;
    addresses.remember(to, LastAddress { peer: connection.peer.id.clone(), sockets });
    Ok(connection)
}

/// Remembers or logs the result of a look-up that a connection has not waited for.
async fn finish_lookup(node: Arc<impl Endpoint>, to: Address, peer: NodeId, mut lookup: Lookup) {
    let found = lookup.found().await;
    let transport = node.transport();
    match found {
        Ok(sockets) => transport.last_addresses.remember(&to, LastAddress { peer, sockets }),
        Err(reason) => tracing::warn!(node = %transport.id, address = %to, event = "name-unresolved",
            "reached {to} at its last address, because {reason}; check the name servers of this host"),
    }
}

async fn connect_at<E: Endpoint>(
    node: &Arc<E>,
    to: &Address,
    sockets: &[SocketAddr],
) -> Result<Connection<E::Stream>, DialError> {
    let began = Instant::now();
    let late = |_| DialError::Unreachable("no answer within the timeout".into());
    let stream = timeout(CONNECT_MAX, open(&**node, to, sockets)).await.map_err(late)??;
    stream.set_nodelay(true)?;
    timeout(authentication_max(began.elapsed()), node.introduce(to, stream)).await.map_err(late)?
}

/// Opens a TCP connection to the first of the sockets that accepts one.
async fn open(node: &impl Endpoint, to: &Address, sockets: &[SocketAddr]) -> Result<TcpStream, DialError> {
    let mut last = DialError::Unreachable("the host name has no address".into());
    for socket in sockets {
        last = match node.check_host(to, socket.ip()) {
            Err(refused) => refused,
            Ok(()) => match TcpStream::connect(socket).await {
                Ok(stream) => return Ok(stream),
                Err(error) => error.into(),
            },
        };
    }
    Err(last)
}

fn fail(node: &impl Endpoint, to: &Address, error: DialError) {
    let transport = node.transport();
    let failed = match &error {
        DialError::Own => DialFailure::Own,
        DialError::Refused(..) | DialError::Postponed(..) => DialFailure::Refused,
        DialError::Unreachable(_) => DialFailure::Unreachable,
        DialError::Unresolved(_) => DialFailure::Unresolved,
    };
    let dropped = transport.registry().dial_failed(to, failed, jitter(), Instant::now());
    let record = |counter, reason: &str| {
        transport.counters.one(counter);
        transport.counters.add(PeerCounter::DroppedUnreachable, dropped as u64);
        transport.registry().remember_failure(to, failed, reason)
    };
    match error {
        DialError::Own => {}
        DialError::Postponed(code, reason) => {
            tracing::debug!(node = %transport.id, address = %to, event = "peer-refused", code, "{reason}");
        }
        DialError::Refused(code, reason) => {
            record(PeerCounter::DialRefused, &reason);
            node.refused(to, code, &reason);
        }
        DialError::Unreachable(reason) | DialError::Unresolved(reason) => {
            let is_new = record(PeerCounter::DialFailed, &reason);
            if is_new {
                tracing::warn!(node = %transport.id, address = %to, event = "peer-unreachable",
                    "cannot reach {to}: {reason}; retrying at least every 30 s");
            }
        }
    }
}

/// A random number from 0 to 1.
fn jitter() -> f64 {
    RandomState::new().hash_one(0) as f64 / u64::MAX as f64
}

#[cfg(test)]
#[path = "endpoint_tests.rs"]
mod tests;
