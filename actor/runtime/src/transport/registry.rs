//! The state of all connections: queues by address, connections by node id, and the rule that keeps one
//! connection per pair.
//!
//! This is plain state behind one lock. Functions take the current time as an argument and never wait.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use bytes::Bytes;
use tokio::sync::Notify;

use super::dialect::Dialect;
use super::queue::Queue;
use crate::dialling::{
    BACKOFF_MAX, BACKOFF_MIN, can_be_dialled, named_address, next_backoff, older_stays, with_name,
};
use crate::{Address, NodeId};

/// Maximum number of connections, including those that are being established.
pub const CONNECTIONS_MAX: usize = 256;
/// Maximum number of connections that a peer has opened, including those being closed.
pub const CONNECTIONS_PER_PEER_MAX: usize = 8;
/// Maximum number of addresses with a queue. Beyond it, the least recently used one is forgotten.
pub const ROUTES_MAX: usize = 1024;
/// Maximum number of remembered aliases, and of remembered own addresses. A full table is cleared, and new connection
/// attempts fill it again.
pub const ALIASES_MAX: usize = 256;
/// Time for which an address that led to this node itself is not tried again.
pub const SELF_MEMORY: Duration = Duration::from_secs(60);
/// Time for which an unreachable address is listed after the last frame for it. A node that still needs the address
/// sends frames to it more often.
pub const FAILURE_MEMORY: Duration = Duration::from_secs(90);

/// The authenticated node at the other end of a connection.
#[derive(Clone, Debug)]
pub struct Peer {
    /// Its id.
    pub id: NodeId,
    /// The address to which frames for it are sent.
    pub address: Address,
    /// A random number of its process.
    pub instance: u128,
}

/// The shared state of all connections of this process.
#[derive(Debug, Default)]
pub struct Registry<D> {
    routes: BTreeMap<Address, PeerRoute<D>>,
    /// Addresses that led to a node with another advertised address.
    aliases: BTreeMap<Address, Address>,
    /// Addresses that led to this node itself, with the end of their validity.
    own: BTreeMap<Address, Instant>,
    connections: BTreeMap<NodeId, PeerConnection>,
    /// The last connection number. The number distinguishes the current connection to a peer from replaced ones.
    serial: u64,
    /// The number of connections, including those being established or closed.
    open: usize,
    /// The number of connections that each peer has opened.
    accepted: BTreeMap<NodeId, usize>,
    stopping: bool,
}

/// The queue for one address.
#[derive(Debug)]
struct PeerRoute<D> {
    queue: Queue<D>,
    /// The peer whose connection sends the queue.
    peer: Option<NodeId>,
    dialing: bool,
    /// No connection attempt happens before this time.
    retry_at: Instant,
    backoff: Duration,
    used: Instant,
    /// Why the last attempt failed. `None` once a peer has connected.
    failure: Option<(DialFailure, String)>,
}

/// The current connection to a peer.
#[derive(Debug)]
struct PeerConnection {
    serial: u64,
    instance: u128,
    address: Address,
    dialed_by_lower: bool,
    since: Instant,
    wake: Arc<Notify>,
    end: Arc<Notify>,
}

/// The result of queueing a frame, and what the caller must do.
#[derive(Debug)]
pub enum QueueResult {
    /// The frame waits. Wake the connection.
    Wake(Arc<Notify>),
    /// The frame waits. Connect to this address.
    Dial(Address),
    /// The frame waits for a connection that is being established.
    Waits,
    /// The queue is full, and the frame was dropped.
    Full,
    /// The address is not tried at the moment, and the frame was dropped.
    Unreachable,
    /// The address belongs to this node.
    Own,
}

/// A new connection.
#[derive(Debug)]
pub struct Registered {
    /// The number of the connection.
    pub serial: u64,
    /// Notified when there are frames to write, or when the connection is replaced.
    pub wake: Arc<Notify>,
    /// Notified when the link layer gives the connection up.
    pub end: Arc<Notify>,
}

/// The next action of a connection's writer.
#[derive(Debug, PartialEq, Eq)]
pub enum WriterAction {
    /// Write these frames.
    Write(Vec<Bytes>),
    /// Wait, because the queue is empty.
    Wait,
    /// Close the connection for writing.
    Finish,
}

/// The result of a failed connection attempt.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DialFailure {
    /// There was no answer.
    Unreachable,
    /// The host name could not be looked up.
    Unresolved,
    /// One of the nodes refused.
    Refused,
    /// The address belongs to this node.
    Own,
}

impl<D: Dialect> Registry<D> {
    /// Queues a frame for the node at `to`.
    pub fn send(&mut self, own: &Address, to: &Address, frame: Bytes, now: Instant) -> QueueResult {
        let (id, plain) = named_address(to).map_or((None, to.clone()), |(id, plain)| (Some(id), plain));
        let connection = id
            .as_ref()
            .and_then(|id| self.connections.get(id))
            .filter(|it| it.address == plain || it.address == *to);
        if D::is_close(&frame) {
            connection.into_iter().for_each(|connection| connection.end.notify_one());
            return QueueResult::Waits;
        }
        let to = match connection {
            Some(connection) => connection.address.clone(),
            None if plain == *own || self.own.get(&plain).is_some_and(|until| now < *until) => {
                return QueueResult::Own;
            }
            None => self.aliases.get(&plain).unwrap_or(&plain).clone(),
        };
        let is_other = id.is_some_and(|id| self.is_taken(&to, &id));
        if is_other && !D::is_public(&frame) || !can_be_dialled(&to) && self.peer_at(&to).is_none() {
            return QueueResult::Unreachable;
        }
        let stopping = self.stopping;
        let Some(route) = self.route(&to, now) else { return QueueResult::Full };
        route.used = now;
        if route.peer.is_none() && !route.dialing && (route.drops_frames(now) || stopping) {
            return QueueResult::Unreachable;
        }
        if !route.queue.push(frame) {
            return QueueResult::Full;
        }
        if let Some(id) = route.peer.clone() {
            return QueueResult::Wake(self.connections[&id].wake.clone());
        }
        if std::mem::replace(&mut route.dialing, true) { QueueResult::Waits } else { QueueResult::Dial(to) }
    }

    /// Returns the queue for an address. Creates it if necessary. Returns `None` if all [`ROUTES_MAX`] queues are in
    /// use.
    fn route(&mut self, to: &Address, now: Instant) -> Option<&mut PeerRoute<D>> {
        if !self.routes.contains_key(to) && self.routes.len() >= ROUTES_MAX {
            let idle = self.routes.iter().filter(|(_, route)| route.peer.is_none() && !route.dialing);
            let oldest = idle.min_by_key(|(_, route)| route.used).map(|(address, _)| address.clone())?;
            self.routes.remove(&oldest);
        }
        Some(self.routes.entry(to.clone()).or_insert_with(|| PeerRoute {
            queue: Queue::default(),
            peer: None,
            dialing: false,
            retry_at: now,
            backoff: BACKOFF_MIN,
            used: now,
            failure: None,
        }))
    }

    /// Reserves one connection. `peer` is the node that has opened it, or `None` for this node. [`Registry::leave`]
    /// releases it.
    pub fn enter(&mut self, peer: Option<&NodeId>) -> bool {
        let accepted = peer.and_then(|peer| self.accepted.get(peer)).copied().unwrap_or_default();
        let has_room = self.open < CONNECTIONS_MAX && accepted < CONNECTIONS_PER_PEER_MAX && !self.stopping;
        if has_room {
            self.open += 1;
            peer.into_iter().for_each(|peer| *self.accepted.entry(peer.clone()).or_default() += 1);
        }
        has_room
    }

    /// Releases the reservation of a connection.
    pub fn leave(&mut self, peer: Option<&NodeId>) {
        self.open -= 1;
        if let Some(peer) = peer
            && let Some(accepted) = self.accepted.get_mut(peer)
        {
            *accepted -= 1;
            if *accepted == 0 {
                self.accepted.remove(peer);
            }
        }
    }

    /// Ends all connections after they have written their current frames. The next frame to a peer opens a new
    /// connection.
    pub fn disconnect_all(&mut self) {
        for (id, connection) in std::mem::take(&mut self.connections) {
            self.unlink(&connection.address, &id);
            connection.wake.notify_one();
        }
    }

    /// The number of connections, including those being established.
    pub fn open(&self) -> usize {
        self.open
    }

    /// Whether another node than `id` is connected and has this advertised address.
    pub fn is_taken(&self, address: &Address, id: &NodeId) -> bool {
        let peer = self.routes.get(address).and_then(|route| route.peer.as_ref());
        peer.is_some_and(|peer| peer != id)
    }

    /// The time that is left of the backoff for an address.
    pub(super) fn backoff_left(&self, to: &Address, now: Instant) -> Duration {
        self.routes.get(to).map_or(Duration::ZERO, |route| route.retry_at.saturating_duration_since(now))
    }

    /// Cancels an attempt to connect if the peer has connected meanwhile. Returns whether it has.
    pub(super) fn cancel_dial(&mut self, to: &Address) -> bool {
        let route = self.routes.get_mut(to).filter(|route| route.peer.is_some());
        route.map(|route| route.dialing = false).is_some()
    }

    /// Ends the connection to an address at once, and drops the frames that wait for it.
    pub(crate) fn forget(&mut self, address: &Address) {
        let peer = self.routes.remove(address).and_then(|route| route.peer);
        if let Some(connection) = peer.and_then(|peer| self.connections.remove(&peer)) {
            connection.end.notify_one();
        }
    }

    /// Whether frames wait for any peer.
    pub(crate) fn has_frames(&self) -> bool {
        self.routes.values().any(|route| !route.queue.is_empty())
    }

    /// An attempt to connect to `dialed` reached a node with the advertised address `says`.
    pub fn dial_succeeded(&mut self, dialed: &Address, says: &Address, now: Instant) {
        let Some(route) = self.routes.get_mut(dialed) else { return };
        route.dialing = false;
        // A connected peer with the advertised address `dialed` keeps its queue.
        if dialed == says || route.peer.is_some() {
            return;
        }
        let mut waiting = self.routes.remove(dialed).expect("just looked at").queue;
        self.remember_alias(dialed, says);
        let Some(route) = self.route(says, now) else { return };
        loop {
            let frames = waiting.next_batch();
            if frames.is_empty() {
                return;
            }
            // Frames that do not fit into the queue are dropped.
            for frame in frames {
                let _ = route.queue.push(frame);
            }
        }
    }

    /// Remembers an alias. Aliases never point to other aliases.
    fn remember_alias(&mut self, alias: &Address, says: &Address) {
        if self.aliases.len() >= ALIASES_MAX {
            self.aliases.clear();
        }
        self.aliases.remove(says);
        self.aliases
            .values_mut()
            .filter(|address| *address == alias)
            .for_each(|address| *address = says.clone());
        self.aliases.insert(alias.clone(), says.clone());
    }

    /// An attempt to connect to `dialed` failed. `jitter` is between 0 and 1.
    ///
    /// Drops the waiting frames, because they would be outdated at the next attempt. Returns their number.
    pub fn dial_failed(&mut self, dialed: &Address, failed: DialFailure, jitter: f64, now: Instant) -> usize {
        // The node with this advertised address is gone. Other addresses that led to this node may now lead to
        // another one.
        self.aliases.retain(|_, says| says != dialed);
        if failed == DialFailure::Own {
            if self.own.len() >= ALIASES_MAX {
                self.own.clear();
            }
            self.own.insert(dialed.clone(), now + SELF_MEMORY);
        }
        let Some(route) = self.routes.get_mut(dialed) else { return 0 };
        route.dialing = false;
        if route.peer.is_some() {
            // The peer has connected to this node meanwhile.
            return 0;
        }
        if failed == DialFailure::Refused {
            route.backoff = BACKOFF_MAX;
        }
        route.back_off(jitter, now);
        route.queue.clear()
    }

    /// Lets the next frame to each address dial at once, because an operator may have ended the cause of a refusal.
    pub fn end_backoffs(&mut self, now: Instant) {
        for route in self.routes.values_mut() {
            route.retry_at = now;
            route.backoff = BACKOFF_MIN;
        }
    }

    /// Remembers why an attempt to connect to `dialed` failed. Returns whether the attempt before it has ended in another way.
    pub fn remember_failure(&mut self, dialed: &Address, failed: DialFailure, reason: &str) -> bool {
        let Some(route) = self.routes.get_mut(dialed).filter(|route| route.peer.is_none()) else {
            return false;
        };
        route.failure.replace((failed, reason.to_owned())).is_none_or(|(before, _)| before != failed)
    }

    /// Addresses that this node tries to reach without success, each with the reason.
    pub fn unreachable(&self, now: Instant) -> Vec<(Address, String)> {
        let routes = self.routes.iter();
        routes.filter_map(|(address, route)| Some((address.clone(), route.failure(now)?.1.clone()))).collect()
    }

    /// How the last attempt has failed, if this node still tries to reach the address.
    pub fn last_failure(&self, address: &Address, now: Instant) -> Option<DialFailure> {
        Some(self.routes.get(address)?.failure(now)?.0)
    }

    /// Whether an attempt to connect to an address has led to this node itself.
    pub fn is_own(&self, address: &Address) -> bool {
        self.own.contains_key(address)
    }

    /// The peer that an address leads to, if it is connected.
    pub fn peer_at(&self, address: &Address) -> Option<&NodeId> {
        let address = self.aliases.get(address).unwrap_or(address);
        self.routes.get(address)?.peer.as_ref()
    }

    /// Registers an authenticated connection.
    ///
    /// It replaces the current connection. If both nodes connected at the same time, the connection from the node
    /// with the lower id is used. A replaced connection sends nothing more, but is read until the peer closes it, so
    /// that no frame is lost.
    pub fn register(&mut self, me: &NodeId, peer: &Peer, dialed_by_me: bool, now: Instant) -> Registered {
        self.serial += 1;
        let serial = self.serial;
        let [wake, end]: [Arc<Notify>; 2] = Default::default();
        let dialed_by_lower = dialed_by_me == (*me < peer.id);
        if let Some(current) = self.connections.get(&peer.id) {
            if current.instance == peer.instance
                && older_stays(now - current.since, [current.dialed_by_lower, dialed_by_lower])
            {
                return Registered { serial, wake, end };
            }
            let current = self.connections.remove(&peer.id).expect("just looked at");
            self.unlink(&current.address, &peer.id);
            current.wake.notify_one();
        }
        // Sites behind different routers may have the same address.
        let is_shared = !dialed_by_me && self.is_taken(&peer.address, &peer.id);
        let address = if is_shared { with_name(&peer.id, &peer.address) } else { peer.address.clone() };
        if let Some(route) = self.route(&address, now) {
            route.failure = None;
            if let Some(other) = route.peer.replace(peer.id.clone()) {
                // The node was previously connected under another id.
                if let Some(replaced) = self.connections.remove(&other) {
                    replaced.wake.notify_one();
                }
            }
            let instance = peer.instance;
            let connection = PeerConnection {
                serial,
                instance,
                address,
                dialed_by_lower,
                since: now,
                wake: wake.clone(),
                end: end.clone(),
            };
            self.connections.insert(peer.id.clone(), connection);
        }
        wake.notify_one();
        Registered { serial, wake, end }
    }

    fn unlink(&mut self, address: &Address, id: &NodeId) {
        if let Some(route) = self.routes.get_mut(address).filter(|route| route.peer.as_ref() == Some(id)) {
            route.peer = None;
        }
    }

    fn current(&self, id: &NodeId, serial: u64) -> Option<&PeerConnection> {
        self.connections.get(id).filter(|connection| connection.serial == serial)
    }

    /// Returns the next action for the writer of a connection.
    pub fn next(&mut self, id: &NodeId, serial: u64) -> WriterAction {
        let Some(address) = self.current(id, serial).map(|connection| connection.address.clone()) else {
            return WriterAction::Finish;
        };
        let route = self.routes.get_mut(&address).expect("a connected route is kept");
        let batch = route.queue.next_batch();
        match (batch.is_empty(), self.stopping) {
            (false, _) => WriterAction::Write(batch),
            (true, false) => WriterAction::Wait,
            (true, true) => WriterAction::Finish,
        }
    }

    /// A connection has ended. Returns the address to connect to if frames are waiting.
    pub fn ended(&mut self, id: &NodeId, serial: u64, jitter: f64, now: Instant) -> Option<Address> {
        let connection = self.current(id, serial)?;
        let (address, since) = (connection.address.clone(), connection.since);
        self.connections.remove(id);
        let stopping = self.stopping;
        let route = self.routes.get_mut(&address)?;
        route.peer = None;
        if now - since < BACKOFF_MAX {
            // The backoff also applies to connections that end soon.
            route.back_off(jitter, now);
        } else {
            (route.retry_at, route.backoff) = (now, BACKOFF_MIN);
        }
        if route.drops_frames(now)
            || route.dialing
            || route.queue.is_empty()
            || stopping
            || !can_be_dialled(&address)
            || named_address(&address).is_some()
        {
            return None;
        }
        route.dialing = true;
        Some(address)
    }

    /// Refuses new connections. The existing ones end once their queues are empty.
    pub fn stop(&mut self) {
        self.stopping = true;
        self.connections.values().for_each(|connection| connection.wake.notify_one());
    }

    /// Whether a peer is connected.
    pub fn is_connected(&self, id: &NodeId) -> bool {
        self.connections.contains_key(id)
    }

    /// The random number of the process that is connected under this id and this advertised address.
    pub fn process_at(&self, id: &NodeId, address: &Address) -> Option<u128> {
        let is_there = |it: &&PeerConnection| it.address == *address || it.address == with_name(id, address);
        self.connections.get(id).filter(is_there).map(|connection| connection.instance)
    }

    /// The connected peers.
    pub fn connected(&self) -> Vec<NodeId> {
        self.connections.keys().cloned().collect()
    }
}

impl<D: Dialect> PeerRoute<D> {
    fn failure(&self, now: Instant) -> Option<&(DialFailure, String)> {
        self.failure.as_ref().filter(|_| self.peer.is_none() && now - self.used < FAILURE_MEMORY)
    }

    fn drops_frames(&self, now: Instant) -> bool {
        now < self.retry_at && D::RETRY_WAIT_MAX.is_none()
    }

    fn back_off(&mut self, jitter: f64, now: Instant) {
        self.retry_at = now + self.backoff.mul_f64(0.5 + jitter / 2.0);
        self.backoff = next_backoff(self.backoff);
    }
}

#[cfg(test)]
#[path = "registry_tests.rs"]
mod tests;
