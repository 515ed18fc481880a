//! The outputs of the protocol machines during one turn, in order, and the node's counters.

use std::collections::BTreeMap;

use crate::model::{Address, ClusterLevel, NodeId, Reply, RequestId};
use crate::protocol::completeness::Testimony;
use crate::protocol::link::LinkView;
use crate::protocol::wire::message::{Data, Message};
use crate::protocol::wire::tenth_level;

pub use reknit_actor::{Event, Level};

/// One output.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Action {
    /// Send to a member, at the address in its record.
    Send(NodeId, Message),
    /// Send to an address whose node may still be unknown.
    SendTo(Address, Message),
    /// Answer a client.
    Reply(RequestId, Reply),
    /// Write to the log.
    Event(Event),
    /// Stop the process.
    Stop,
}

/// Collects the actions of one turn. The counters last as long as the node runs.
#[derive(Debug, Default)]
pub struct Outbox {
    actions: Vec<Action>,
    counters: BTreeMap<&'static str, u64>,
    /// The open handshakes: for each peer, the sum of both nodes' handshake ids.
    handshakes: BTreeMap<NodeId, u64>,
    /// Digest of the quorum. Each message with data names it.
    pub(crate) quorum: u64,
    /// Each message with data carries it.
    pub(crate) testimony: Testimony,
    /// The cluster level that this node has stored. Its messages have the forms of that level.
    pub(crate) level: ClusterLevel,
    /// The links that the messages will take.
    pub(crate) links: LinkView,
}

impl Outbox {
    /// Sends a message to a member. Data is wrapped in [`Message::TestifiedData`]; without an open handshake it is
    /// dropped, and the peer pulls it later.
    pub fn send(&mut self, to: &NodeId, mut message: Message) {
        if message.needs_handshake() {
            let Some(&handshake) = self.handshakes.get(to) else {
                return self.count("messages_without_handshake", 1);
            };
            let data = Data { handshake, quorum: self.quorum, data: Box::new(message) };
            message = Message::TestifiedData(data, self.testimony);
        }
        self.actions.push(Action::Send(to.clone(), tenth_level::lowered(message, self.level)));
    }

    /// Sets the handshake that data to a peer is sent in, or closes it with `None`.
    pub fn set_handshake(&mut self, with: &NodeId, number: Option<u64>) {
        match number {
            Some(number) => drop(self.handshakes.insert(with.clone(), number)),
            None => drop(self.handshakes.remove(with)),
        }
    }

    /// Whether data can be sent to a peer.
    pub(crate) fn has_handshake(&self, with: &NodeId) -> bool {
        self.handshakes.contains_key(with)
    }

    /// Whether this turn sends anything.
    pub(crate) fn has_messages(&self) -> bool {
        self.actions.iter().any(|action| matches!(action, Action::Send(..) | Action::SendTo(..)))
    }

    /// Sets the digest of the quorum as this node knows it.
    pub fn set_quorum(&mut self, digest: u64) {
        self.quorum = digest;
    }

    /// Sends a message to the node that listens at an address.
    pub fn send_to(&mut self, to: &Address, message: Message) {
        self.actions.push(Action::SendTo(to.clone(), message));
    }

    /// Answers a client request.
    pub fn reply(&mut self, id: RequestId, reply: Reply) {
        self.actions.push(Action::Reply(id, reply));
    }

    /// Writes an event to the log, and counts it under its name.
    pub fn event(&mut self, level: Level, name: &'static str, text: String) {
        self.count(name, 1);
        self.actions.push(Action::Event(Event { level, name, text }));
    }

    /// Stops the process.
    pub fn stop(&mut self) {
        self.actions.push(Action::Stop);
    }

    /// Adds to a counter.
    pub fn count(&mut self, name: &'static str, by: u64) {
        *self.counters.entry(name).or_default() += by;
    }

    /// All counters, by name.
    pub fn counters(&self) -> Vec<(&'static str, u64)> {
        self.counters.iter().map(|(name, count)| (*name, *count)).collect()
    }

    /// Returns the actions since the last call.
    pub fn take(&mut self) -> Vec<Action> {
        std::mem::take(&mut self.actions)
    }
}
