//! The reaction of a simulated client.

use std::time::Duration;

use reknit_actor::NodeId;

/// A client needs at least this long to react.
pub(crate) const REACTION_MIN: Duration = Duration::from_millis(1);

/// The request `Q` that a client sends next. [`System::react`](crate::System::react) returns it.
#[derive(Clone, Debug)]
pub struct FollowUp<Q> {
    pub(crate) node: NodeId,
    pub(crate) request: Q,
    pub(crate) wait: Duration,
    pub(crate) is_retry: bool,
}

impl<Q> FollowUp<Q> {
    /// A further attempt at the same operation. The reply that a scenario expects is that of the last attempt.
    /// [`linearizable`](crate::linearizable) expects that all attempts together take effect at most once.
    pub fn retry(node: NodeId, request: Q) -> Self {
        FollowUp { node, request, wait: REACTION_MIN, is_retry: true }
    }

    /// A new operation, such as a write that depends on a read. Once the faults have ended, only the clients of
    /// [`System::after_faults`](crate::System::after_faults) begin any.
    pub fn next(node: NodeId, request: Q) -> Self {
        FollowUp { is_retry: false, ..FollowUp::retry(node, request) }
    }

    /// Lets the client wait before it sends the request. The default and minimum is 1 ms.
    #[must_use]
    pub fn after(self, wait: Duration) -> Self {
        FollowUp { wait: wait.max(REACTION_MIN), ..self }
    }
}
