//! The settings and the state of a node's Sentinel.

use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

use tokio::sync::{Notify, watch};

use crate::model::offer::RedisOffer;
use crate::model::{Address, Intake, NodeId};

/// The channel on which a Sentinel tells its clients to move.
pub(super) const SWITCH_CHANNEL: &[u8] = b"+switch-master";

#[derive(Clone)]
pub(crate) struct SentinelSettings {
    /// The name for which clients ask.
    pub name: String,
    /// The address of the Redis port for clients. By default, it has the host of the member's address.
    pub address: Option<Address>,
    pub zone: Option<String>,
}

impl Default for SentinelSettings {
    fn default() -> SentinelSettings {
        SentinelSettings { name: "mymaster".into(), address: None, zone: None }
    }
}

#[derive(Default)]
pub(super) struct SentinelState {
    pub view: watch::Sender<SentinelView>,
    /// Tells the task that a first client has asked.
    pub asked: Notify,
    /// Set once this node takes no more writes, although its peers still name it.
    pub is_giving_way: AtomicBool,
    /// Tells the task of that.
    pub stopping: Notify,
    /// The number of clients whose commands are running.
    pub running_sessions: AtomicUsize,
}

/// Counts a client among the running ones, until it is dropped.
pub(super) struct RunningSession<'a>(&'a AtomicUsize);

impl Drop for RunningSession<'_> {
    fn drop(&mut self) {
        self.0.fetch_sub(1, Ordering::SeqCst);
    }
}

/// The answers to Sentinel clients.
#[derive(Clone, Default)]
pub(super) struct SentinelView {
    pub named: Option<(NodeId, RedisOffer)>,
    pub names_itself: bool,
    /// Whether this node or a reachable one sends clients here.
    pub is_named_by_any: bool,
    /// The other reachable nodes of this zone that have a Redis port.
    pub others: Vec<(NodeId, RedisOffer)>,
    /// Those that do not answer, each with its address if that is known.
    pub silent: Vec<(NodeId, Option<Address>)>,
    /// Whether the other nodes have been told that this one has Sentinel clients.
    pub was_asked: bool,
    pub intake: Intake,
}

impl SentinelState {
    /// Whether health checks fail for lack of room. Sentinel clients check the node that they are sent to, so that one passes.
    pub fn is_too_full(&self) -> bool {
        let is_full = self.view.borrow().intake != Intake::Everything;
        is_full && !self.has_own_clients()
    }

    /// Whether Sentinel clients are sent to this node.
    pub fn has_own_clients(&self) -> bool {
        let view = self.view.borrow();
        view.names_itself && (view.was_asked || view.others.iter().any(|(_, offer)| offer.was_asked))
    }

    pub fn begin_session(&self) -> RunningSession<'_> {
        self.running_sessions.fetch_add(1, Ordering::SeqCst);
        RunningSession(&self.running_sessions)
    }

    /// Whether a running client must not begin a write.
    pub fn refuses_writes(&self) -> bool {
        self.is_giving_way.load(Ordering::SeqCst)
    }
}

/// The two parts of an address. Clients put an IPv6 address into brackets themselves.
pub(super) fn host_and_port(address: &Address) -> [&str; 2] {
    let (host, port) = address.as_str().rsplit_once(':').expect("an address has a port");
    [host.trim_matches(['[', ']']), port]
}
