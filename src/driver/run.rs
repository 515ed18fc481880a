//! Runs a node in the loop of `reknit_actor`: turns frames into messages and back, and tells an observer of each turn.
//! One storage transaction makes a whole turn durable (group commit).
//!
//! A storage error ends the run of the node. The process opens the disk again, which shows the state before
//! or after the failed turn. Both are safe, because a new start writes under a new origin and never reuses a
//! dot.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use bytes::Bytes;
use reknit_actor::parts::{self, Emitted, ReplyBatch, Turns};
use tokio::sync::mpsc;

use super::{Clock, LoopEnd, Network, RequestEnvelope};
use crate::model::{Address, Instant, NodeId, Now, Reply, Request, RequestId, Revocations, TimeBase};
use crate::node::{Event, Input, Level, Output, Pulse, RequestQueue, StateMachine};
use crate::protocol::link::{LinkFrame, Notary, Switch};
use crate::protocol::wire::codec::{self, Assembler, WireError};
use crate::protocol::wire::kinds::NodePart;
use crate::storage::StorageError;

/// Maximum number of peers with incomplete messages. Beyond it, the loop drops the incomplete messages of the peer
/// that has been silent for the longest time.
pub const ASSEMBLERS_MAX: usize = 256;

/// A node without work renews its pulse this many times less often. A pulse has frames for all members.
const IDLE_PULSE_FACTOR: u32 = 20;

/// Observes the turns of a node. Can simulate a power failure.
pub trait TurnObserver: Send {
    /// A turn begins with these inputs.
    fn turn(&mut self, _now: Now, _inputs: &[Input]) {}

    /// Whether the kernel says that a service such as NTP sets the wall clock.
    fn is_clock_synchronized(&mut self, _now: Instant) -> bool {
        false
    }

    /// The node's time has this base from now on.
    fn set_time_base(&mut self, _base: TimeBase) {}

    /// The connections must refuse these certificates from now on.
    fn set_revocations(&mut self, _revocations: &Revocations) {}

    /// The turn is durable, and its outputs come next. `Some(n)` simulates a power failure after `n` outputs.
    fn before_outputs(&mut self, _now: Now, _outputs: &[Output]) -> Option<usize> {
        None
    }

    /// The node's current pulse. The observer sends it while a turn takes long.
    #[doc(hidden)]
    fn set_pulse(&mut self, _pulse: Pulse) {}

    /// Lets the replies of a turn reach their clients.
    #[doc(hidden)]
    fn deliver(&mut self, replies: ReplyBatch<Reply>) {
        replies.deliver();
    }

    /// A peer sent an invalid frame.
    fn invalid_frame(&mut self, _from: &NodeId, _error: &WireError) {}

    /// The node built a message that the codec refuses. This is a bug.
    fn message_refused(&mut self, _error: &WireError) {}

    /// A message was dropped, because too many wait for its receiver.
    fn queue_full(&mut self, _to: &Address) {}

    /// The notary for relayed packets, if nodes have certificates.
    fn notary(&mut self) -> Option<Box<dyn Notary>> {
        None
    }
}

/// No observer.
impl TurnObserver for () {}

/// Runs a node until it has left the cluster, or until nobody can send it requests any more.
///
/// # Errors
/// Fails if the disk is broken. Drop the node then. Its last turn may or may not be durable.
pub async fn run(
    node: &mut impl StateMachine,
    clock: &dyn Clock,
    network: &mut dyn Network,
    mailbox: &mut mpsc::Receiver<RequestEnvelope>,
    observer: &mut dyn TurnObserver,
) -> Result<LoopEnd, StorageError> {
    parts::run(&mut DrivenNode::new(node, observer), clock, network, mailbox).await
}

/// A node with its observer and the state of its connections.
struct DrivenNode<'a, N> {
    node: &'a mut N,
    observer: &'a mut dyn TurnObserver,
    /// Starts at a random number. After a crash, peers can therefore not mistake the parts of an unfinished message
    /// for parts of a later one.
    message_number: u64,
    peers: BTreeMap<NodeId, PeerFrames>,
    frames: u64,
    switch: Option<Switch>,
    /// The frames of this turn that are for the switch.
    packets: Vec<(NodeId, Bytes)>,
    requests: RequestQueue,
    /// The time and the interval of the observer's pulse.
    last_pulse: (Instant, Duration),
    /// The base that the observer has.
    time_base: Option<TimeBase>,
    /// The revocations that the observer has.
    revocations: Revocations,
}

#[derive(Default)]
struct PeerFrames {
    assembler: Assembler,
    last_frame: u64,
    logged: BTreeSet<&'static str>,
}

impl<'a, N: StateMachine> DrivenNode<'a, N> {
    fn new(node: &'a mut N, observer: &'a mut dyn TurnObserver) -> Self {
        let (message_number, switch) =
            (node.draw(), node.switch().map(|it| it.with_notary(observer.notary())));
        let revocations = node.revocations().clone();
        observer.set_revocations(&revocations);
        DrivenNode {
            revocations,
            message_number,
            node,
            observer,
            peers: BTreeMap::new(),
            frames: 0,
            switch,
            packets: Vec::new(),
            requests: RequestQueue::default(),
            last_pulse: Default::default(),
            time_base: None,
        }
    }

    fn share_time_base(&mut self) {
        let base = self.node.time_base();
        if self.time_base.replace(base) != Some(base) {
            self.observer.set_time_base(base);
        }
    }

    /// A revoked node must get no output of the turn that has revoked it. It would refute its removal.
    fn share_revocations(&mut self) {
        if self.revocations != *self.node.revocations() {
            self.revocations = self.node.revocations().clone();
            self.observer.set_revocations(&self.revocations);
        }
    }

    /// Lets the pulse follow the members and the links.
    fn renew_pulse(&mut self, now: Instant, inputs: &[Input]) {
        let is_idle = self.requests.is_empty() && inputs.iter().all(is_upkeep);
        let (renewed, interval) = self.last_pulse;
        if now.since(renewed) >= interval * if is_idle { IDLE_PULSE_FACTOR } else { 1 }
            && let Some(pulse) = self.node.pulse(self.switch.as_ref())
        {
            self.last_pulse = (now, pulse.interval);
            self.observer.set_pulse(pulse);
        }
    }

    /// Adds the messages from pipes to the inputs, before the requests, and shows the links to the node.
    fn run_switch(&mut self, now: Now, inputs: &mut Vec<Input>) {
        let Some(mut switch) = self.switch.take() else { return };
        let mut messages = Vec::new();
        for (from, frame) in std::mem::take(&mut self.packets) {
            match switch.receive(now.mono, &from, frame) {
                Ok(more) => messages.extend(more),
                Err(error) => self.report_invalid_frame(&from, &error),
            }
        }
        let requests = inputs.partition_point(|input| !matches!(input, Input::Request { .. }));
        if inputs[requests..]
            .iter()
            .any(|input| matches!(input, Input::Request { request: Request::Drain, .. }))
        {
            switch.drain();
        }
        inputs.splice(
            requests..requests,
            messages.into_iter().map(|(from, message)| Input::Message { from, message }),
        );
        self.node.set_links(switch.view(now.mono));
        self.switch = Some(switch);
    }

    fn send(&mut self, to: &Address, frames: Vec<Bytes>, network: &mut dyn Network) {
        let Some(switch) = &mut self.switch else {
            return frames.into_iter().for_each(|frame| network.send(to, frame));
        };
        if !switch.send(to, frames) {
            self.observer.queue_full(to);
        }
    }

    fn peer(&mut self, id: &NodeId) -> &mut PeerFrames {
        if !self.peers.contains_key(id) && self.peers.len() >= ASSEMBLERS_MAX {
            let silent = self.peers.iter().min_by_key(|(_, peer)| peer.last_frame).map(|(id, _)| id.clone());
            self.peers.remove(&silent.expect("the table is full"));
        }
        self.frames += 1;
        let peer = self.peers.entry(id.clone()).or_default();
        peer.last_frame = self.frames;
        peer
    }

    /// Reports an invalid frame. Logs only the first one per peer and kind.
    fn report_invalid_frame(&mut self, from: &NodeId, error: &WireError) {
        self.observer.invalid_frame(from, error);
        if self.peer(from).logged.insert(error_name(error)) {
            tracing::warn!(node = %self.node.id(), peer = %from, event = "frame-dropped", "{error}");
        }
    }
}

impl<N: StateMachine> Turns for DrivenNode<'_, N> {
    type Input = Input;
    type Output = Output;
    type Request = Request;
    type Reply = Reply;
    type Error = StorageError;

    fn tick() -> Input {
        Input::Tick
    }

    fn request(id: RequestId, request: Request) -> Input {
        Input::Request { id, request }
    }

    fn request_bytes(request: &Request) -> usize {
        request.size()
    }

    fn receive(&mut self, from: NodeId, frame: Bytes) -> Option<Input> {
        if LinkFrame::of(&frame).is_some() && self.switch.is_some() {
            self.packets.push((from, frame));
            return None;
        }
        self.switch.iter_mut().for_each(|switch| switch.on_bare(&from));
        match self.peer(&from).assembler.push(frame) {
            Ok(message) => message.map(|message| Input::Message { from, message }),
            Err(error) => {
                self.report_invalid_frame(&from, &error);
                None
            }
        }
    }

    fn turn(&mut self, clock: Now, mut inputs: Vec<Input>) -> Result<(Duration, Vec<Output>), StorageError> {
        let now = self.node.read_clock(clock, self.observer.is_clock_synchronized(clock.mono));
        self.share_time_base();
        self.run_switch(now, &mut inputs);
        self.renew_pulse(now.mono, &inputs);
        self.observer.turn(now, &inputs);
        self.requests.run_turn(self.node, now, inputs)?;
        let flushed = self.node.flush(now)?;
        self.share_revocations();
        self.share_time_base();
        debug_assert!(
            flushed.outputs.contains(&Output::Stop) || self.node.next_wakeup().is_none_or(|at| at > now.mono),
            "every timer that was due has fired"
        );
        Ok((flushed.persist_takes, flushed.outputs))
    }

    fn has_requests_left(&self) -> bool {
        !self.requests.is_empty()
    }

    fn takes_requests(&self) -> bool {
        self.requests.has_room()
    }

    fn before_outputs(&mut self, now: Now, outputs: &[Output]) -> Option<usize> {
        self.observer.before_outputs(self.node.time_base().time_at(now), outputs)
    }

    fn emit(&mut self, output: Output, network: &mut dyn Network) -> Emitted<Reply> {
        match output {
            Output::Send { to, message } => {
                self.message_number = self.message_number.wrapping_add(1);
                match codec::encode(&message, self.message_number) {
                    Ok(frames) => self.send(&to, frames, network),
                    Err(error) => {
                        self.observer.message_refused(&error);
                        tracing::error!(node = %self.node.id(), %to, event = "message-not-sent", "{error}");
                    }
                }
            }
            Output::Reply { id, reply } => return Emitted::Reply(id, reply),
            Output::Event(event) => log(self.node.id(), &event),
            Output::Stop => {
                self.switch.iter_mut().for_each(Switch::drain);
                return Emitted::Stop;
            }
        }
        Emitted::Done
    }

    fn deliver(&mut self, replies: ReplyBatch<Reply>) {
        self.observer.deliver(replies);
    }

    fn sync_time(&self) -> Duration {
        self.node.sync_time()
    }

    fn after_outputs(&mut self, clock: &dyn Clock, network: &mut dyn Network) {
        let frames = self.switch.iter_mut().flat_map(|switch| switch.finish(clock.now().mono));
        frames.for_each(|(to, frame)| network.send(&to, frame));
    }

    fn next_wakeup(&self) -> Option<Instant> {
        self.node.next_wakeup().into_iter().chain(self.switch.as_ref().and_then(Switch::next_wakeup)).min()
    }
}

/// Whether an idle node gets this input, too.
fn is_upkeep(input: &Input) -> bool {
    match input {
        Input::Tick => true,
        Input::Message { message, .. } => message.part() == NodePart::Gossip,
        Input::Request { .. } => false,
    }
}

fn log(node: &NodeId, Event { level, name, text }: &Event) {
    // The text of such an event only names the member.
    let text =
        name.strip_prefix("member-").map_or_else(|| text.clone(), |change| format!("{text}: {change}"));
    match level {
        Level::Info => tracing::info!(%node, event = name, "{text}"),
        Level::Warn => tracing::warn!(%node, event = name, "{text}"),
        Level::Error => tracing::error!(%node, event = name, "{text}"),
    }
}

fn error_name(error: &WireError) -> &'static str {
    match error {
        WireError::Length { .. } => "length",
        WireError::Magic => "magic",
        WireError::Version(_) => "version",
        WireError::Codec { .. } => "codec",
        WireError::Checksum => "checksum",
        WireError::Payload(_) => "payload",
        WireError::Parts => "parts",
        WireError::Compressed => "compressed",
    }
}

#[cfg(test)]
#[path = "run_tests.rs"]
mod tests;
