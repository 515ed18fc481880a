//! The state that all connections of a node share.

use std::sync::{Mutex, MutexGuard};
use std::time::Duration;

use bytes::Bytes;
use tokio::runtime::Handle;
use tokio::sync::{OwnedSemaphorePermit, mpsc};

use super::counters::Counters;
use super::dialect::Dialect;
use super::lookup::LastAddresses;
use super::registry::Registry;
use crate::{Address, NodeId};

/// Maximum number of frames from all peers that wait for the loop. Beyond it, connections are not read.
const INBOUND_FRAMES_MAX: usize = 4096;

/// The queues, connections and counters of one node.
pub struct Transport<D> {
    pub(crate) id: NodeId,
    pub(crate) address: Address,
    /// The counters since the start.
    pub counters: Counters,
    /// Runs the tasks of the connections.
    pub runtime: Handle,
    /// The addresses that are dialled while look-ups fail or are slow.
    pub last_addresses: LastAddresses,
    pub(super) pace: Pace,
    pub(super) inbound: mpsc::Sender<Inbound>,
    registry: Mutex<Registry<D>>,
}

impl<D: Dialect> Transport<D> {
    /// A node without connections. Must be called on the runtime that will run them.
    pub fn new(id: NodeId, address: Address, pace: Pace) -> (Self, Inbox) {
        let (inbound, inbox) = mpsc::channel(INBOUND_FRAMES_MAX);
        let (counters, registry) = Default::default();
        let last_addresses = LastAddresses::default();
        (
            Transport {
                id,
                address,
                counters,
                runtime: Handle::current(),
                last_addresses,
                pace,
                inbound,
                registry,
            },
            Inbox(inbox),
        )
    }

    /// Locks the queues and connections. The lock is never held while waiting.
    pub fn registry(&self) -> MutexGuard<'_, Registry<D>> {
        self.registry.lock().expect("no holder panics")
    }

    /// Hands the loop a frame that no connection has carried, unless the loop is busy.
    pub(crate) fn hint(&self, from: NodeId, frame: Bytes) {
        let _ = self.inbound.try_send(Inbound { from, frame, _room: None });
    }

    /// Refuses new connections and closes the existing ones after their queues are sent. Waits at most `patience`.
    pub async fn stop(&self, patience: Duration) {
        self.registry().stop();
        self.wait_while(patience, |registry| registry.open() > 0).await;
    }

    pub(crate) async fn wait_while(&self, patience: Duration, holds: impl Fn(&Registry<D>) -> bool) {
        let over = async {
            while holds(&self.registry()) {
                tokio::time::sleep(Duration::from_millis(5)).await;
            }
        };
        let _ = tokio::time::timeout(patience, over).await;
    }
}

/// The frames that the connections have read.
#[derive(Debug)]
pub struct Inbox(mpsc::Receiver<Inbound>);

impl Inbox {
    /// Waits for a frame, and returns it with its sender. Cancel safe.
    pub async fn recv(&mut self) -> Option<(NodeId, Bytes)> {
        self.0.recv().await.map(|inbound| (inbound.from, inbound.frame))
    }

    /// Returns a frame that has already arrived.
    pub fn try_recv(&mut self) -> Option<(NodeId, Bytes)> {
        self.0.try_recv().ok().map(|inbound| (inbound.from, inbound.frame))
    }
}

#[derive(Debug)]
pub(super) struct Inbound {
    pub from: NodeId,
    pub frame: Bytes,
    /// Reserves the frame's bytes in the budget of its connection until the loop takes it.
    pub _room: Option<OwnedSemaphorePermit>,
}

/// Intervals and timeouts of connections.
#[derive(Clone, Copy, Debug)]
pub struct Pace {
    /// Time between two keepalives on an idle connection.
    pub keepalive_interval: Duration,
    /// A connection that receives nothing for this long is closed.
    pub silence_max: Duration,
    /// A connection that cannot write for this long is closed.
    pub write_timeout: Duration,
    /// Maximum time that one direction of a connection stays open after the other has ended.
    pub finish_timeout: Duration,
}

impl Default for Pace {
    fn default() -> Pace {
        Pace {
            keepalive_interval: Duration::from_secs(5),
            silence_max: Duration::from_secs(20),
            write_timeout: Duration::from_secs(15),
            finish_timeout: Duration::from_secs(5),
        }
    }
}
