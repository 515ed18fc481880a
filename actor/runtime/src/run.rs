//! The loop of a node. It waits for timers, messages and requests, and handles a bounded number of each per turn.
//! One flush makes the whole turn durable (group commit).
//!
//! Every turn has the same form: first a tick, then messages, then requests. No source can therefore block another,
//! and runs are reproducible. This code uses none of tokio's timers or tasks, so it also runs inside the simulator.

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use tokio::sync::{mpsc, oneshot};

use crate::gathering::Gathering;
use crate::mailbox::RequestEnvelope;
use crate::{Clock, Instant, Network, NodeId, Now, RequestId};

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
/// With fewer open requests, the loop does not look for those whose clients have given up.
const SWEEP_MIN: usize = 16_384;
/// Minimum wait of the loop. It keeps the loop from spinning if a timer is due but does not fire.
pub const SLEEP_MIN: Duration = Duration::from_millis(1);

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

/// An actor together with its wire format, as the loop drives it.
pub trait Turns {
    /// A tick, a message or a request.
    type Input;
    /// A message, a reply, an event or the wish to stop.
    type Output;
    /// A client's request.
    type Request;
    /// The reply to a request.
    type Reply;
    /// An error that ends the loop.
    type Error;

    /// The input that runs the timers that are due.
    fn tick() -> Self::Input;

    /// The input for a request.
    fn request(id: RequestId, request: Self::Request) -> Self::Input;

    /// The size of a request, which counts towards [`TURN_BYTES_MAX`].
    fn request_bytes(request: &Self::Request) -> usize;

    /// The input for a frame. `None` if the frame is invalid, or not the last one of its message.
    fn receive(&mut self, from: NodeId, frame: Bytes) -> Option<Self::Input>;

    /// Handles the inputs and makes their effects durable. Returns a pause, and the outputs to send after it.
    ///
    /// # Errors
    /// The actor cannot go on.
    fn turn(
        &mut self,
        now: Now,
        inputs: Vec<Self::Input>,
    ) -> Result<(Duration, Vec<Self::Output>), Self::Error>;

    /// Whether the actor has left requests of earlier turns for later ones. The loop does not end before they are done.
    fn has_requests_left(&self) -> bool {
        false
    }

    /// Whether the next turn may bring further requests.
    fn takes_requests(&self) -> bool {
        true
    }

    /// The outputs come next. `Some(n)` simulates a power failure after `n` of them.
    fn before_outputs(&mut self, _now: Now, _outputs: &[Self::Output]) -> Option<usize> {
        None
    }

    /// Sends a message or logs an event. Returns the other outputs to the loop.
    fn emit(&mut self, output: Self::Output, network: &mut dyn Network) -> Emitted<Self::Reply>;

    /// Lets the replies of a turn reach their clients.
    fn deliver(&mut self, replies: ReplyBatch<Self::Reply>) {
        replies.deliver();
    }

    /// The time for which the last turn has waited for the disk. Zero if it has written nothing, or if that time is unknown.
    fn sync_time(&self) -> Duration {
        Duration::ZERO
    }

    /// All outputs of a turn were emitted.
    fn after_outputs(&mut self, _clock: &dyn Clock, _network: &mut dyn Network) {}

    /// The time of the next tick, if no other input comes first.
    fn next_wakeup(&self) -> Option<Instant>;
}

/// The work that an output leaves to the loop.
#[derive(Debug)]
pub enum Emitted<R> {
    /// None.
    Done,
    /// Answer this request.
    Reply(RequestId, R),
    /// End after this turn.
    Stop,
}

/// The replies of one turn. They can travel to the thread of their clients together, which then wakes only once.
#[derive(Debug)]
pub struct ReplyBatch<R>(Vec<(oneshot::Sender<R>, R)>);

impl<R> ReplyBatch<R> {
    /// The number of replies.
    pub fn count(&self) -> usize {
        self.0.len()
    }

    /// Wakes the clients.
    pub fn deliver(self) {
        for (answer, reply) in self.0 {
            // The client may have stopped waiting.
            drop(answer.send(reply));
        }
    }
}

type Envelope<T> = RequestEnvelope<<T as Turns>::Request, <T as Turns>::Reply>;

/// Runs an actor until it stops, or until nobody can send it requests any more.
///
/// # Errors
/// The error of a turn. Drop the actor then. Its last turn may or may not be durable.
pub async fn run<T: Turns>(
    actor: &mut T,
    clock: &dyn Clock,
    network: &mut dyn Network,
    mailbox: &mut mpsc::Receiver<Envelope<T>>,
) -> Result<LoopEnd, T::Error> {
    let mut pending =
        PendingRequests::<T> { answers: BTreeMap::new(), requests: 0, swept: 0, sweep_at: SWEEP_MIN };
    // The first turn does not wait, because opening the actor may have produced outputs.
    let mut ready = TurnInputs::new();
    let mut pause = Duration::ZERO;
    let mut gathering = Gathering::default();
    loop {
        ready.fill(network, mailbox, if actor.takes_requests() { requests_after(pause) } else { 0 });
        let (closed, network_ended) = (ready.closed, ready.network_ended);
        let now = clock.now();
        let inputs = pending.inputs(actor, ready);
        let outputs;
        (pause, outputs) = actor.turn(now, inputs)?;
        clock.wait(pause).await;

        let fails_after = actor.before_outputs(now, &outputs);
        let count = fails_after.unwrap_or(outputs.len());
        let (replies, stop) = pending.send_outputs(actor, outputs.into_iter().take(count), network);
        let (waiting, answered) = (mailbox.len(), replies.count());
        actor.deliver(replies);
        if fails_after.is_some() {
            return Ok(LoopEnd::PowerFailed);
        }
        actor.after_outputs(clock, network);
        if stop {
            return Ok(LoopEnd::Left);
        }
        let has_requests = actor.has_requests_left();
        if closed && !has_requests {
            return Ok(LoopEnd::NoClients);
        }
        let wakeup = if has_requests { Some(now.mono) } else { actor.next_wakeup() };
        let deadline = wakeup.map(|at| at.max(now.mono + SLEEP_MIN));
        ready = TurnInputs { network_ended, ..TurnInputs::new() };
        let patience = gathering.after_turn(actor.sync_time(), waiting);
        if let Some(patience) = patience.filter(|_| answered > 0 && !has_requests) {
            let wanted = (waiting + answered).min(requests_after(pause));
            if !ready.gather(clock, clock.now().mono + patience, network, mailbox, wanted).await {
                gathering.on_timeout();
            }
        }
        if ready.frames.is_empty() && ready.envelopes.is_empty() {
            ready.wait(clock, deadline, network, mailbox).await;
        }
    }
}

/// The maximum number of requests in the turn after a pause.
fn requests_after(pause: Duration) -> usize {
    TURN_REQUESTS_MAX >> (pause.as_millis() / HALVING_PAUSE.as_millis()).min(HALVINGS_MAX)
}

/// The messages and requests of one turn.
struct TurnInputs<T: Turns> {
    frames: Vec<(NodeId, Bytes)>,
    frame_bytes: usize,
    envelopes: Vec<Envelope<T>>,
    envelope_bytes: usize,
    /// All senders of the mailbox were dropped.
    closed: bool,
    /// The network has ended.
    network_ended: bool,
}

impl<T: Turns> TurnInputs<T> {
    fn new() -> Self {
        TurnInputs {
            frames: Vec::new(),
            frame_bytes: 0,
            envelopes: Vec::new(),
            envelope_bytes: 0,
            closed: false,
            network_ended: false,
        }
    }

    /// Waits for a frame or a request, and takes one. Returns `false` at the deadline.
    async fn wait(
        &mut self,
        clock: &dyn Clock,
        deadline: Option<Instant>,
        network: &mut dyn Network,
        mailbox: &mut mpsc::Receiver<Envelope<T>>,
    ) -> bool {
        tokio::select! {
            biased;
            () = clock.sleep_until(deadline) => return false,
            frame = network.recv(), if !self.network_ended => match frame {
                Some((from, frame)) => self.take_frame(from, frame),
                None => self.network_ended = true,
            },
            envelope = mailbox.recv() => match envelope {
                Some(envelope) => self.take_envelope(envelope),
                None => self.closed = true,
            },
        }
        true
    }

    /// Waits until the turn has this many requests, or is full. Returns `false` at the deadline.
    async fn gather(
        &mut self,
        clock: &dyn Clock,
        deadline: Instant,
        network: &mut dyn Network,
        mailbox: &mut mpsc::Receiver<Envelope<T>>,
        wanted: usize,
    ) -> bool {
        loop {
            self.fill(network, mailbox, wanted);
            let is_full = self.frames.len() >= TURN_FRAMES_MAX
                || self.frame_bytes.max(self.envelope_bytes) >= TURN_BYTES_MAX;
            if self.envelopes.len() >= wanted || is_full || self.closed {
                return true;
            }
            if !self.wait(clock, Some(deadline), network, mailbox).await {
                return false;
            }
        }
    }

    fn fill(
        &mut self,
        network: &mut dyn Network,
        mailbox: &mut mpsc::Receiver<Envelope<T>>,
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

    fn take_envelope(&mut self, envelope: Envelope<T>) {
        self.envelope_bytes += T::request_bytes(&envelope.request);
        self.envelopes.push(envelope);
    }
}

/// The requests without a reply.
struct PendingRequests<T: Turns> {
    /// Their senders limit the number of those that are still awaited.
    answers: BTreeMap<RequestId, oneshot::Sender<T::Reply>>,
    requests: u64,
    /// Abandoned requests up to this number may be missing in `answers`.
    swept: u64,
    /// The size of `answers` at which abandoned requests are removed next.
    sweep_at: usize,
}

impl<T: Turns> PendingRequests<T> {
    /// Converts the inputs of a turn: first a tick, then messages, then requests.
    fn inputs(&mut self, actor: &mut T, ready: TurnInputs<T>) -> Vec<T::Input> {
        if self.answers.len() >= self.sweep_at {
            self.answers.retain(|_, answer| !answer.is_closed());
            (self.swept, self.sweep_at) = (self.requests, SWEEP_MIN.max(2 * self.answers.len()));
        }
        let mut inputs = Vec::with_capacity(1 + ready.frames.len() + ready.envelopes.len());
        inputs.push(T::tick());
        inputs.extend(ready.frames.into_iter().filter_map(|(from, frame)| actor.receive(from, frame)));
        for RequestEnvelope { request, answer } in ready.envelopes {
            self.requests += 1;
            let id = RequestId(self.requests);
            self.answers.insert(id, answer);
            inputs.push(T::request(id, request));
        }
        inputs
    }

    /// Sends all outputs but the replies. Returns those, and whether the actor wants to stop.
    fn send_outputs(
        &mut self,
        actor: &mut T,
        outputs: impl Iterator<Item = T::Output>,
        network: &mut dyn Network,
    ) -> (ReplyBatch<T::Reply>, bool) {
        let (mut replies, mut stop) = (Vec::new(), false);
        for output in outputs {
            match actor.emit(output, network) {
                Emitted::Done => {}
                Emitted::Reply(id, reply) => match self.answers.remove(&id) {
                    Some(answer) => replies.push((answer, reply)),
                    None => assert!(id.0 <= self.swept, "one reply per request"),
                },
                Emitted::Stop => stop = true,
            }
        }
        (ReplyBatch(replies), stop)
    }
}
