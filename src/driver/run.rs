//! The loop of a node. It waits for timers, messages and requests, and handles a bounded number of each per turn.
//! One storage transaction makes the whole turn durable (group commit).
//!
//! Every turn has the same form: first a tick, then messages, then requests. No source can therefore block another,
//! and runs are reproducible. This code uses none of tokio's timers or tasks, so it also runs inside the simulator.
//!
//! A storage error ends the run of the node. The process opens the disk again, which shows the state before
//! or after the failed turn. Both are safe, because a new start writes under a new origin and never reuses a
//! dot.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use bytes::Bytes;
use tokio::sync::{mpsc, oneshot};

use super::{Clock, Network, RequestEnvelope};
use crate::model::{Instant, NodeId, Now, Reply, Request, RequestId};
use crate::node::{Event, Input, Level, Output, StateMachine};
use crate::protocol::wire::codec::{self, Assembler, WireError};
use crate::storage::StorageError;

/// Maximum number of frames per turn.
pub const TURN_FRAMES_MAX: usize = 256;
/// Maximum number of requests per turn.
pub const TURN_REQUESTS_MAX: usize = 1024;
/// For each pause of this length, the next turn takes half as many requests. Short pauses can then slow
/// writes down enough for a late flush.
const HALVING_PAUSE: Duration = Duration::from_millis(5);
/// Maximum number of such halvings.
const HALVINGS_MAX: u128 = 3;
/// A turn accepts no more frames once it has this many bytes of them. The same applies to requests.
pub const TURN_BYTES_MAX: usize = 8 << 20;
/// Maximum number of peers with incomplete messages. Beyond it, the loop drops the incomplete messages of the peer
/// that has been silent for the longest time.
pub const ASSEMBLERS_MAX: usize = 256;
/// Number of inputs whose data is loaded into the processor's cache together.
const PREFETCHED_INPUTS: usize = 64;
/// Minimum wait of the loop. It keeps the loop from spinning if a timer is due but does not fire.
const SLEEP_MIN: Duration = Duration::from_millis(1);

/// The reason why the loop ended without an error.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum LoopEnd {
    /// All senders of the mailbox were dropped.
    NoClients,
    /// The node left its cluster.
    Left,
    /// The observer simulated a power failure.
    PowerFailed,
}

/// Observes the turns of a node. Can simulate a power failure.
pub trait TurnObserver: Send {
    /// A turn begins with these inputs.
    fn turn(&mut self, _now: Now, _inputs: &[Input]) {}

    /// The turn is durable, and its outputs come next. `Some(n)` simulates a power failure after `n` outputs.
    fn before_outputs(&mut self, _now: Now, _outputs: &[Output]) -> Option<usize> {
        None
    }

    /// A peer sent an invalid frame.
    fn invalid_frame(&mut self, _from: &NodeId, _error: &WireError) {}

    /// The node built a message that the codec refuses. This is a bug.
    fn message_refused(&mut self, _error: &WireError) {}
}

/// An observer that does nothing.
#[derive(Clone, Copy, Debug, Default)]
pub struct NoObserver;

impl TurnObserver for NoObserver {}

/// Runs a node until it has left the cluster, or until nobody can send it requests any more.
///
/// # Errors
/// Fails if the disk is broken. Drop the node then. Its last turn may or may not be durable.
pub async fn run(
    node: &mut impl StateMachine,
    clock: &dyn Clock,
    network: &mut dyn Network,
    mailbox: &mut mpsc::Receiver<RequestEnvelope>,
) -> Result<LoopEnd, StorageError> {
    run_observed(node, clock, network, mailbox, &mut NoObserver).await
}

/// Like [`run`], with an observer.
///
/// # Errors
/// Returns the same errors as [`run`].
pub async fn run_observed(
    node: &mut impl StateMachine,
    clock: &dyn Clock,
    network: &mut dyn Network,
    mailbox: &mut mpsc::Receiver<RequestEnvelope>,
    observer: &mut dyn TurnObserver,
) -> Result<LoopEnd, StorageError> {
    let mut pending = PendingRequests::new(node);
    // The first turn does not wait, because opening the node may have produced outputs.
    let mut ready = TurnInputs::default();
    let mut pause = Duration::ZERO;
    loop {
        ready.fill(network, mailbox, requests_after(pause));
        let closed = ready.closed;
        let now = clock.now();
        let inputs = pending.inputs(ready, observer);
        observer.turn(now, &inputs);
        let flushed = turn(node, now, inputs)?;
        pause = flushed.persist_takes;
        clock.wait(pause).await;

        let fails_after = observer.before_outputs(now, &flushed.outputs);
        let count = fails_after.unwrap_or(flushed.outputs.len());
        let stop = pending.send_outputs(flushed.outputs.into_iter().take(count), network, observer);
        if fails_after.is_some() {
            return Ok(LoopEnd::PowerFailed);
        }
        if stop {
            return Ok(LoopEnd::Left);
        }
        if closed {
            return Ok(LoopEnd::NoClients);
        }
        let wakeup = node.next_wakeup();
        debug_assert!(wakeup.is_none_or(|at| at > now.mono), "every timer that was due has fired");
        let deadline = wakeup.map(|at| at.max(now.mono + SLEEP_MIN));
        ready = wait(clock, deadline, network, mailbox, pending.has_network).await;
        pending.has_network &= !ready.network_ended;
    }
}

/// The maximum number of requests in the turn after a pause.
fn requests_after(pause: Duration) -> usize {
    TURN_REQUESTS_MAX >> (pause.as_millis() / HALVING_PAUSE.as_millis()).min(HALVINGS_MAX)
}

/// Runs one turn of the node.
fn turn(
    node: &mut impl StateMachine,
    now: Now,
    inputs: Vec<Input>,
) -> Result<crate::node::Flushed, StorageError> {
    let mut inputs = inputs.into_iter();
    while let Some(next) = inputs.as_slice().chunks(PREFETCHED_INPUTS).next() {
        node.prefetch(next);
        inputs.by_ref().take(PREFETCHED_INPUTS).try_for_each(|input| node.handle(now, input))?;
    }
    // An input may have set a timer to the current time. It fires in the same turn.
    if node.next_wakeup().is_some_and(|at| at <= now.mono) {
        node.handle(now, Input::Tick)?;
    }
    node.flush(now)
}

/// Waits for a timer, a frame or a request. Takes at most one of them.
async fn wait(
    clock: &dyn Clock,
    deadline: Option<Instant>,
    network: &mut dyn Network,
    mailbox: &mut mpsc::Receiver<RequestEnvelope>,
    has_network: bool,
) -> TurnInputs {
    let mut ready = TurnInputs::default();
    tokio::select! {
        biased;
        () = clock.sleep_until(deadline) => {}
        frame = network.recv(), if has_network => match frame {
            Some((from, frame)) => ready.take_frame(from, frame),
            None => ready.network_ended = true,
        },
        envelope = mailbox.recv() => match envelope {
            Some(envelope) => ready.take_envelope(envelope),
            None => ready.closed = true,
        },
    }
    ready
}

/// The messages and requests of one turn.
#[derive(Default)]
struct TurnInputs {
    frames: Vec<(NodeId, Bytes)>,
    frame_bytes: usize,
    envelopes: Vec<RequestEnvelope>,
    envelope_bytes: usize,
    /// All senders of the mailbox were dropped.
    closed: bool,
    /// The network has ended.
    network_ended: bool,
}

impl TurnInputs {
    fn fill(
        &mut self,
        network: &mut dyn Network,
        mailbox: &mut mpsc::Receiver<RequestEnvelope>,
        requests_max: usize,
    ) {
        while self.frames.len() < TURN_FRAMES_MAX && self.frame_bytes < TURN_BYTES_MAX {
            let Some((from, frame)) = network.try_recv() else { break };
            self.take_frame(from, frame);
        }
        while self.envelopes.len() < requests_max && self.envelope_bytes < TURN_BYTES_MAX {
            match mailbox.try_recv() {
                Ok(envelope) => self.take_envelope(envelope),
                Err(mpsc::error::TryRecvError::Empty) => break,
                Err(mpsc::error::TryRecvError::Disconnected) => {
                    self.closed = true;
                    break;
                }
            }
        }
    }

    fn take_frame(&mut self, from: NodeId, frame: Bytes) {
        self.frame_bytes += frame.len();
        self.frames.push((from, frame));
    }

    fn take_envelope(&mut self, envelope: RequestEnvelope) {
        self.envelope_bytes += match &envelope.request {
            Request::Put { value, .. } => value.len(),
            Request::Atomic { steps } => steps.iter().map(crate::model::steps::AtomicStep::size).sum(),
            Request::Procedure(procedure) => procedure.size(),
            Request::Broadcast(notices) => notices.iter().map(crate::model::notice::Notice::size).sum(),
            Request::Import { entries } => entries.iter().map(|entry| entry.version.value.len()).sum(),
            _ => 0,
        };
        self.envelopes.push(envelope);
    }
}

/// The state of the loop between turns: requests without a reply, and incomplete messages.
struct PendingRequests {
    id: NodeId,
    /// One entry per request without a reply. The node limits their number.
    answers: BTreeMap<RequestId, oneshot::Sender<Reply>>,
    requests: u64,
    /// Starts at a random number. After a crash, peers can therefore not mistake the parts of an unfinished message
    /// for parts of a later one.
    message_number: u64,
    peers: BTreeMap<NodeId, PeerFrames>,
    frames: u64,
    has_network: bool,
}

#[derive(Default)]
struct PeerFrames {
    assembler: Assembler,
    last_frame: u64,
    logged: BTreeSet<&'static str>,
}

impl PendingRequests {
    fn new(node: &mut impl StateMachine) -> PendingRequests {
        PendingRequests {
            id: node.id().clone(),
            answers: BTreeMap::new(),
            requests: 0,
            message_number: node.draw(),
            peers: BTreeMap::new(),
            frames: 0,
            has_network: true,
        }
    }

    /// Converts the inputs of a turn: first a tick, then messages, then requests.
    fn inputs(&mut self, ready: TurnInputs, observer: &mut dyn TurnObserver) -> Vec<Input> {
        let mut inputs = Vec::with_capacity(1 + ready.frames.len() + ready.envelopes.len());
        inputs.push(Input::Tick);
        for (from, frame) in ready.frames {
            match self.peer(&from).assembler.push(frame) {
                Ok(Some(message)) => inputs.push(Input::Message { from, message }),
                Ok(None) => {}
                Err(error) => self.report_invalid_frame(&from, &error, observer),
            }
        }
        for RequestEnvelope { request, answer } in ready.envelopes {
            self.requests += 1;
            let id = RequestId(self.requests);
            self.answers.insert(id, answer);
            inputs.push(Input::Request { id, request });
        }
        inputs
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
    fn report_invalid_frame(&mut self, from: &NodeId, error: &WireError, observer: &mut dyn TurnObserver) {
        observer.invalid_frame(from, error);
        if self.peer(from).logged.insert(error_name(error)) {
            tracing::warn!(node = %self.id, peer = %from, event = "frame-dropped", "{error}");
        }
    }

    /// Sends all outputs. Returns whether the node wants to stop.
    fn send_outputs(
        &mut self,
        outputs: impl Iterator<Item = Output>,
        network: &mut dyn Network,
        observer: &mut dyn TurnObserver,
    ) -> bool {
        let mut stop = false;
        for output in outputs {
            match output {
                Output::Send { to, message } => {
                    self.message_number = self.message_number.wrapping_add(1);
                    match codec::encode(&message, self.message_number) {
                        Ok(frames) => frames.into_iter().for_each(|frame| network.send(&to, frame)),
                        Err(error) => {
                            observer.message_refused(&error);
                            tracing::error!(node = %self.id, %to, event = "message-not-sent", "{error}");
                        }
                    }
                }
                Output::Reply { id, reply } => {
                    let answer = self.answers.remove(&id).expect("one reply per request");
                    // The client may have stopped waiting.
                    let _ = answer.send(reply);
                }
                Output::Event(event) => log(&self.id, &event),
                Output::Stop => stop = true,
            }
        }
        stop
    }
}

fn log(node: &NodeId, Event { level, name, text }: &Event) {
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
