//! The state of a run as checks see it, and their verdict.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::time::Duration;

use reknit_actor::{Actor, Disk, NodeId};

use crate::device::SimDevice;

/// The nodes of a run and all requests so far.
pub struct Cluster<A: Actor> {
    pub(crate) now: Duration,
    pub(crate) ids: Vec<NodeId>,
    /// Whether each node has joined and not left.
    pub(crate) is_member: Vec<bool>,
    /// `None` while a node is down.
    pub(crate) actors: Vec<Option<A>>,
    pub(crate) disks: Vec<SimDevice>,
    pub(crate) history: Vec<Call<A::Request, A::Reply>>,
    /// The length of the history when the faults ended.
    pub(crate) calls_under_faults: Option<usize>,
    pub(crate) counts: RefCell<BTreeMap<&'static str, u64>>,
}

impl<A: Actor> Cluster<A> {
    /// The true time since the run began. The clocks of the actors differ from it.
    pub fn now(&self) -> Duration {
        self.now
    }

    /// The nodes that are not down, with their actors.
    pub fn actors(&self) -> impl Iterator<Item = (&NodeId, &A)> {
        self.ids.iter().zip(&self.actors).filter_map(|(id, actor)| Some((id, actor.as_ref()?)))
    }

    /// The nodes that have joined and not left, also those that are down.
    pub fn members(&self) -> impl Iterator<Item = &NodeId> {
        self.ids.iter().zip(&self.is_member).filter_map(|(id, is_member)| is_member.then_some(id))
    }

    /// A copy of the synced values of a node, also of one that is down. `None` if the run has no such node.
    pub fn disk(&self, node: &NodeId) -> Option<Disk> {
        let position = self.ids.iter().position(|id| id == node)?;
        Some(self.disks[position].copy())
    }

    /// All requests that were sent to a running node, in the order of sending. Each attempt is a call of its own.
    pub fn history(&self) -> &[Call<A::Request, A::Reply>] {
        &self.history
    }

    /// The part of the history since the faults have ended, with the requests of [`System::after_faults`](crate::System::after_faults).
    pub fn history_after_faults(&self) -> &[Call<A::Request, A::Reply>] {
        &self.history[self.calls_under_faults.unwrap_or(self.history.len())..]
    }

    /// Counts the situation `name` if `has_happened`. See [`System::SOMETIMES`](crate::System::SOMETIMES).
    pub fn sometimes(&self, name: &'static str, has_happened: bool) {
        *self.counts.borrow_mut().entry(name).or_default() += u64::from(has_happened);
    }
}

/// A request `Q` of a client, with its reply `R`. Times are true times since the run began.
#[derive(Clone, Debug)]
pub struct Call<Q, R> {
    /// The node that got the request.
    pub node: NodeId,
    /// The request.
    pub request: Q,
    /// The time of the request.
    pub asked: Duration,
    /// The time of the reply, and the reply. Without one, the request may or may not have had an effect.
    pub answer: Option<(Duration, R)>,
}

impl<Q, R> Call<Q, R> {
    /// The reply, if there is one.
    pub fn reply(&self) -> Option<&R> {
        self.answer.as_ref().map(|(_, reply)| reply)
    }
}

/// A failed check. It ends the run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violation {
    /// A short name of the check, such as `lost-write`. A shrunk scenario fails with the same code.
    pub code: &'static str,
    /// The observed state, and the expected one.
    pub text: String,
}

impl Violation {
    /// A violation of the check `code`.
    pub fn new(code: &'static str, text: impl Into<String>) -> Violation {
        Violation { code, text: text.into() }
    }

    /// Equal for failures that probably have the same cause: the code, with the place of a panic or the name of an error.
    pub(crate) fn signature(&self) -> (&'static str, &str) {
        let after = |marker: &str| self.text.split_once(marker).and_then(|(_, rest)| rest.split(": ").next());
        let detail = match self.code {
            "panic" => after(" panicked at "),
            "error" => after(" logs the error "),
            _ => None,
        };
        (self.code, detail.unwrap_or_default())
    }
}
