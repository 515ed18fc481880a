//! An actor and the connections of its node, as the loop sees them.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use tokio::sync::watch;

use super::members::Addresses;
use super::node::Node;
use super::wire::{Messages, content, sealed};
use crate::actor::{decode, encode, take_turn};
use crate::backlog::Backlog;
use crate::run::{Emitted, Turns};
use crate::transport::{Inbox, PeerCounter, Queue, send};
use crate::{
    Actor, Address, Clock, Disk, Event, Fatal, Input, Instant, Level, Network, NodeId, Now, Output,
    RequestId, Start,
};

/// An actor with its wire format.
pub(super) struct Served<A> {
    actor: A,
    node: Arc<Node>,
    /// The members that the actor knows.
    members: Addresses,
    changes: watch::Receiver<Addresses>,
    /// The messages of this turn. Counting them makes the fate of a burst independent of the speed of a connection.
    sent: BTreeMap<Address, Backlog>,
}

impl<A: Actor> Served<A> {
    pub fn open(node: &Arc<Node>, config: A::Config, disk: Disk, now: Now) -> Result<Self, Fatal> {
        let mut changes = node.addresses.subscribe();
        let (id, members) = (node.id().clone(), changes.borrow_and_update().clone());
        let seed = super::handshake::random() as u64;
        let actor = A::open(Start { peers: peers(&members, &id), id, config, disk, seed, now })?;
        Ok(Served { actor, node: node.clone(), members, changes, sent: BTreeMap::new() })
    }

    fn send(&mut self, to: &NodeId, message: &A::Message, network: &mut dyn Network) -> Result<(), String> {
        let (to, bytes) =
            (self.members.get(to).ok_or_else(|| format!("{to} is no member"))?, encode(message)?);
        let sent = self.sent.entry(to.clone()).or_default();
        if sent.has_room(bytes.len()) {
            sent.add(bytes.len());
            network.send(to, sealed(&bytes));
        } else {
            report_full_queue(&self.node, to);
        }
        Ok(())
    }

    fn log(&self, Event { level, name, text }: Event) {
        match level {
            Level::Info => tracing::info!(node = %self.node.id(), event = name, "{text}"),
            Level::Warn => tracing::warn!(node = %self.node.id(), event = name, "{text}"),
            Level::Error => tracing::error!(node = %self.node.id(), event = name, "{text}"),
        }
    }
}

impl<A: Actor> Turns for Served<A> {
    type Input = Input<A>;
    type Output = Output<A>;
    type Request = A::Request;
    type Reply = A::Reply;
    type Error = Fatal;

    fn tick() -> Input<A> {
        Input::Tick
    }

    fn request(id: RequestId, request: A::Request) -> Input<A> {
        Input::Request { id, request }
    }

    fn request_bytes(request: &A::Request) -> usize {
        size_of_val(request)
    }

    fn receive(&mut self, from: NodeId, frame: Bytes) -> Option<Input<A>> {
        let warn = |text| self.log(Event { level: Level::Warn, name: "frame-dropped", text });
        let message = decode(content(&frame)?).map_err(|error| warn(format!("from {from}: {error}"))).ok()?;
        Some(Input::Message { from, message })
    }

    fn turn(&mut self, now: Now, mut inputs: Vec<Input<A>>) -> Result<(Duration, Vec<Output<A>>), Fatal> {
        if self.changes.has_changed()? {
            let before = std::mem::replace(&mut self.members, self.changes.borrow_and_update().clone());
            if !before.keys().eq(self.members.keys()) {
                self.actor.peers_changed(now, peers(&self.members, self.node.id()))?;
            }
        }
        inputs.retain(
            |input| !matches!(input, Input::Message { from, .. } if !self.members.contains_key(from)),
        );
        Ok((Duration::ZERO, take_turn(&mut self.actor, now, inputs)?))
    }

    fn emit(&mut self, output: Output<A>, network: &mut dyn Network) -> Emitted<A::Reply> {
        match output {
            Output::Send { to, message } => {
                if let Err(text) = self.send(&to, &message, network) {
                    self.log(Event { level: Level::Error, name: "message-not-sent", text });
                }
            }
            Output::Reply { id, reply } => return Emitted::Reply(id, reply),
            Output::Event(event) => self.log(event),
            Output::Stop => return Emitted::Stop,
        }
        Emitted::Done
    }

    fn after_outputs(&mut self, _: &dyn Clock, _: &mut dyn Network) {
        self.sent.clear();
    }

    fn next_wakeup(&self) -> Option<Instant> {
        self.actor.next_wakeup()
    }
}

fn peers(members: &Addresses, own: &NodeId) -> Vec<NodeId> {
    members.keys().filter(|peer| *peer != own).cloned().collect()
}

/// Counts a dropped message, and logs ever fewer of them.
fn report_full_queue(node: &Node, to: &Address) {
    let count = node.transport.counters.next(PeerCounter::DroppedFull);
    if count.is_power_of_two() {
        tracing::warn!(node = %node.id(), event = "queue-full", count, "dropped a message, because too many wait for {to}");
        node.warn_unheard(format_args!("dropped a message, because too many wait for {to}"));
    }
}

/// The network of one process of the actor.
pub(super) struct Links<'a> {
    node: &'a Arc<Node>,
    inbox: &'a mut Inbox,
    /// The messages of the node to itself.
    own: Queue<Messages>,
    /// Own messages and those of peers take turns.
    prefers_own: bool,
}

impl<'a> Links<'a> {
    pub fn new(node: &'a Arc<Node>, inbox: &'a mut Inbox) -> Self {
        Links { node, inbox, own: Queue::default(), prefers_own: false }
    }
}

#[async_trait]
impl Network for Links<'_> {
    fn send(&mut self, to: &Address, frame: Bytes) {
        let fits = if *to == self.node.transport.address {
            self.own.push(frame)
        } else {
            send(self.node, to, frame)
        };
        if !fits {
            report_full_queue(self.node, to);
        }
    }

    async fn recv(&mut self) -> Option<(NodeId, Bytes)> {
        match self.try_recv() {
            None => self.inbox.recv().await,
            frame => frame,
        }
    }

    fn try_recv(&mut self) -> Option<(NodeId, Bytes)> {
        self.prefers_own = !self.prefers_own;
        let mut own = || self.own.pop().map(|frame| (self.node.id().clone(), frame));
        if self.prefers_own {
            own().or_else(|| self.inbox.try_recv())
        } else {
            self.inbox.try_recv().or_else(own)
        }
    }
}
