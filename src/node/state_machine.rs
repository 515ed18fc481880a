//! The interface between a node and its driver: inputs, outputs and turns.

use std::sync::Arc;
use std::time::Duration;

use super::pulse::Pulse;
use crate::model::turn_budget::TurnBudget;
use crate::model::{Address, Instant, NodeId, Now, Reply, Request, RequestId, Revocations, TimeBase};
use crate::protocol::Message;
use crate::protocol::link::{LinkView, Switch};
use crate::protocol::outbox::Event;
use crate::storage::StorageError;

/// A state machine that the driver runs: a `Node`, or a node that holds only some partitions.
pub trait StateMachine {
    /// The node's id.
    fn id(&self) -> &NodeId;

    /// Draws a random number. Used for names that must differ between runs.
    fn draw(&mut self) -> u64;

    /// Creates the link layer that the driver must run for this node, if it has one.
    fn switch(&mut self) -> Option<Switch> {
        None
    }

    /// Shows the links at the start of a turn.
    fn set_links(&mut self, _links: LinkView) {}

    /// See [`Storage::budget`](crate::storage::Storage::budget).
    #[doc(hidden)]
    fn budget(&self) -> Option<&Arc<TurnBudget>> {
        None
    }

    /// See [`Storage::is_turn_long`](crate::storage::Storage::is_turn_long).
    #[doc(hidden)]
    fn is_turn_long(&self) -> bool {
        false
    }

    /// The time for which the last turn has waited for the disk. Zero if it has written nothing.
    #[doc(hidden)]
    fn sync_time(&self) -> Duration {
        Duration::ZERO
    }

    /// The frames that tell the peers that this node lives while one input takes long.
    #[doc(hidden)]
    fn pulse(&self, _switch: Option<&Switch>) -> Option<Pulse> {
        None
    }

    /// Takes the machine's clocks at the start of a turn, and returns the time for that turn. The node's cluster may have corrected it.
    fn read_clock(&mut self, clock: Now, is_synchronized: bool) -> Now;

    /// The base of that time, for those who need it between two turns.
    fn time_base(&self) -> TimeBase;

    /// The certificates that the node's connections must refuse.
    fn revocations(&self) -> &Revocations;

    /// Handles one input.
    ///
    /// # Errors
    /// The storage failed. Drop the node and open it again.
    fn handle(&mut self, now: Now, input: Input) -> Result<(), StorageError>;

    /// Makes the turn's writes durable, and then returns its outputs.
    ///
    /// # Errors
    /// The storage failed. Drop the node and open it again.
    fn flush(&mut self, now: Now) -> Result<Flushed, StorageError>;

    /// The time of the next [`Input::Tick`], if no other input comes first.
    fn next_wakeup(&self) -> Option<Instant>;

    /// Starts disk-full mode. The first attempt to get space starts at `until`.
    fn start_disk_full(&mut self, now: Now, until: Instant);
}

/// An input to a node. Nothing else changes its state.
#[derive(Clone, Debug)]
pub enum Input {
    /// A client request. Exactly one [`Output::Reply`] with the same id follows.
    Request {
        /// Repeated in the reply.
        id: RequestId,
        /// The request.
        request: Request,
    },
    /// A message from a peer. It may be late, duplicated or out of order.
    Message {
        /// The sender, as the connection identified it.
        from: NodeId,
        /// The message.
        message: Message,
    },
    /// Runs the timers that are due. Early, late and repeated ticks are harmless.
    Tick,
}

/// An output of a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Output {
    /// Send a message. It may be lost or duplicated.
    Send {
        /// The peer's address.
        to: Address,
        /// The message.
        message: Message,
    },
    /// Answer a client request.
    Reply {
        /// The id of the request.
        id: RequestId,
        /// The answer.
        reply: Reply,
    },
    /// Write an event to the log.
    Event(Event),
    /// Stop the process, because the node has left its cluster.
    Stop,
}

/// The result of a turn.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Flushed {
    /// Time to wait before the outputs may be sent. Zero with a real disk, because `flush` has then already waited
    /// for the disk. A late flush adds a pause.
    pub persist_takes: Duration,
    /// The outputs, in order.
    pub outputs: Vec<Output>,
}
