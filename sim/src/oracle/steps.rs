//! Each write of atomic steps as a request of its own, with its own reply.

use std::time::Duration;

use reknit::internals::model::steps::{AtomicStep, StepAction};
use reknit::internals::model::{Ack, Condition, Lifetime, Reply, Request};

/// The request that does the same as a step. `None` if the step writes nothing.
pub(crate) fn write_of(AtomicStep { key, action, .. }: &AtomicStep) -> Option<Request> {
    if key.names_ranges() {
        // The referee reports each of its tombstones.
        return None;
    }
    // Like a write that names a tag, a step replaces all concurrent values of its node.
    let (key, condition) = (key.clone(), Condition::Matches(Vec::new()));
    let (ack, timeout) = (Ack::Local, Duration::ZERO);
    Some(match action.clone() {
        StepAction::Put { value, content_type, ttl } => {
            Request::Put { key, value, content_type, ttl, condition, ack, timeout }
        }
        StepAction::Delete => Request::Delete { key, condition, ack, timeout },
        StepAction::Add(delta) => Request::Add { key, delta, lifetime: Lifetime::Keep, condition },
        StepAction::AddDecimal(delta) => {
            Request::AddDecimal { key, delta, lifetime: Lifetime::Keep, condition }
        }
        StepAction::Expire(lifetime) => Request::Expire { key, lifetime, condition },
        StepAction::Check | StepAction::Read => return None,
    })
}

/// Whether a request removes rows of a collection. It may write no tombstone or many, so the referee reports each one.
pub(crate) fn removes_rows(request: &Request) -> bool {
    matches!(request, Request::Delete { key, .. } if key.owner().is_some())
}

/// The part of a reply that concerns the step at this position.
pub(crate) fn reply_of(reply: &Reply, position: usize) -> Reply {
    match reply {
        Reply::Applied(outcomes) => {
            let written = outcomes.get(position).and_then(|outcome| outcome.written);
            written.map_or(Reply::Done, |id| Reply::Written { id, acked: 1 })
        }
        Reply::StepRefused { refusal, .. } => Reply::Refused(refusal.clone()),
        other => other.clone(),
    }
}
