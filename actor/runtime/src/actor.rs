//! The trait that an actor implements, with its inputs and outputs.

use std::fmt::Debug;

use bytes::Bytes;
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::{Disk, Event, Instant, NodeId, Now, RequestId};

/// Maximum size of an encoded message.
pub const MESSAGE_BYTES_MAX: usize = 1 << 20;

/// An error that ends the process of an actor. The actor can be opened again from its disk.
pub type Fatal = Box<dyn std::error::Error + Send + Sync>;

/// One node of a distributed system, as a state machine.
///
/// An actor works in *turns*: it handles a tick and all waiting inputs, and then flushes once. Equal inputs must give
/// equal outputs. So take the time from `now` and random numbers from [`Start::seed`], and do not iterate over a
/// `HashMap`.
pub trait Actor: Sized {
    /// The settings of a node.
    type Config;
    /// A message between nodes. It travels in the format of the crate `postcard`.
    type Message: Serialize + DeserializeOwned + Debug;
    /// A client's request.
    type Request: Clone + Debug;
    /// The reply to a request.
    type Reply: Debug;

    /// Starts the actor, for the first time or after a crash.
    ///
    /// # Errors
    /// The actor cannot start.
    fn open(start: Start<Self::Config>) -> Result<Self, Fatal>;

    /// Handles one input. The outputs wait for [`Actor::flush`].
    ///
    /// # Errors
    /// The actor cannot go on.
    fn handle(&mut self, now: Now, input: Input<Self>) -> Result<(), Fatal>;

    /// Ends a turn: calls [`Disk::sync`] if the outputs rely on its writes, and then returns the outputs.
    ///
    /// # Errors
    /// The actor cannot go on. No output of this turn is sent.
    fn flush(&mut self, now: Now) -> Result<Vec<Output<Self>>, Fatal>;

    /// The time of the next [`Input::Tick`], if no other input comes first. By default, the actor has no timers.
    fn next_wakeup(&self) -> Option<Instant> {
        None
    }

    /// A node has joined or left. `peers` replaces [`Start::peers`]. This comes at the beginning of a turn, before any message
    /// of a new peer. The nodes of a cluster learn of a change at different times.
    ///
    /// # Errors
    /// The actor cannot go on.
    fn peers_changed(&mut self, _now: Now, _peers: Vec<NodeId>) -> Result<(), Fatal> {
        Ok(())
    }
}

/// Everything that an actor gets when it starts.
#[derive(Debug)]
pub struct Start<C> {
    /// The name of this node.
    pub id: NodeId,
    /// All other nodes, sorted by name.
    pub peers: Vec<NodeId>,
    /// The settings of this node.
    pub config: C,
    /// The disk, with all that earlier starts have synced.
    pub disk: Disk,
    /// A random number that differs from start to start. Seed all random generators with it.
    pub seed: u64,
    /// The time of the start.
    pub now: Now,
}

/// An input to an actor. Nothing else changes its state.
#[derive(Debug)]
pub enum Input<A: Actor> {
    /// Runs the timers that are due. Each turn begins with a tick, so most ticks find none.
    Tick,
    /// A message from a peer. It may be late, duplicated or out of order.
    Message {
        /// The sender.
        from: NodeId,
        /// The message.
        message: A::Message,
    },
    /// A client's request. Answer it once, in this turn or a later one.
    Request {
        /// Repeat it in [`Output::Reply`].
        id: RequestId,
        /// The request.
        request: A::Request,
    },
}

/// An output of an actor.
#[derive(Debug)]
pub enum Output<A: Actor> {
    /// Send a message of at most [`MESSAGE_BYTES_MAX`]. It may be lost.
    Send {
        /// A peer, or this node itself.
        to: NodeId,
        /// The message.
        message: A::Message,
    },
    /// Answer a request.
    Reply {
        /// The id of the request.
        id: RequestId,
        /// The answer.
        reply: A::Reply,
    },
    /// Write an event to the log. The simulator also counts it by its name.
    Event(Event),
    /// End the process after this turn.
    Stop,
}

/// Runs one turn of an actor. The first input is a tick.
///
/// # Errors
/// The error of the actor.
pub fn take_turn<A: Actor>(actor: &mut A, now: Now, inputs: Vec<Input<A>>) -> Result<Vec<Output<A>>, Fatal> {
    inputs.into_iter().try_for_each(|input| actor.handle(now, input))?;
    // An input may have set a timer to the current time. It fires in the same turn.
    if actor.next_wakeup().is_some_and(|at| at <= now.mono) {
        actor.handle(now, Input::Tick)?;
    }
    actor.flush(now)
}

/// The frame of a message.
///
/// # Errors
/// The message is too large, or its type has no encoding.
pub fn encode(message: &impl Serialize) -> Result<Bytes, String> {
    let frame = postcard::to_vec(message).map_err(|error| format!("cannot encode a message: {error}"))?;
    if frame.len() > MESSAGE_BYTES_MAX {
        return Err(format!("a message has {} bytes, but the limit is {MESSAGE_BYTES_MAX}", frame.len()));
    }
    Ok(frame.into())
}

/// The message in a frame.
///
/// # Errors
/// The frame is no message of this type.
pub fn decode<M: DeserializeOwned>(frame: &[u8]) -> Result<M, String> {
    postcard::from_bytes(frame).map_err(|error| format!("cannot decode a message: {error}"))
}
