//! Shows the oracle each write of atomic steps as a request of its own.

use std::time::Duration;

use reknit::model::steps::{AtomicStep, StepAction};
use reknit::model::{Ack, Condition, Lifetime, Reply, Request};

use crate::oracle::OpId;
use crate::world::Harness;

impl Harness {
    /// Reports the writes of a request with atomic steps. Returns their positions.
    pub(super) fn invoke_parts(
        &mut self,
        at: Duration,
        node: usize,
        id: u64,
        request: &Request,
    ) -> Vec<usize> {
        let Request::Atomic { steps } = request else { return Vec::new() };
        let mut positions = Vec::new();
        for (position, write) in steps.iter().enumerate().filter_map(|(at, step)| Some((at, write_of(step)?)))
        {
            self.oracle.invoked(at, part(id, position), &self.nodes[node].name, &write);
            self.version_names.invoked(at, part(id, position).0, &self.nodes[node].name, &write);
            positions.push(position);
        }
        positions
    }

    /// Reports the outcome of these writes. Without a reply, it stays unknown.
    pub(super) fn answer_parts(&mut self, at: Duration, id: u64, positions: &[usize], reply: Option<&Reply>) {
        for &position in positions {
            let reply = match reply {
                Some(Reply::Applied(outcomes)) => {
                    let written = outcomes.get(position).and_then(|outcome| outcome.written);
                    Some(written.map_or(Reply::Done, |id| Reply::Written { id, acked: 1 }))
                }
                Some(Reply::StepRefused { refusal, .. }) => Some(Reply::Refused(refusal.clone())),
                other => other.cloned(),
            };
            match reply {
                Some(reply) => {
                    self.oracle.answered(at, part(id, position), &reply);
                    self.version_names.answered(part(id, position).0, &reply);
                }
                None => self.oracle.lost(part(id, position)),
            }
        }
    }
}

/// An id that no request has.
fn part(id: u64, position: usize) -> OpId {
    OpId(id | (position as u64 + 1) << 40)
}

fn write_of(AtomicStep { key, action, .. }: &AtomicStep) -> Option<Request> {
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
