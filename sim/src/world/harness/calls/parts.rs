//! Shows the oracle each write of atomic steps and procedures as a request of its own.

use std::time::Duration;

use reknit::internals::model::{Reply, Request};

use crate::oracle::OpId;
use crate::oracle::steps::{removes_rows, reply_of, write_of};
use crate::world::Harness;

impl Harness {
    /// Reports the writes of a request. Returns their positions.
    pub(super) fn invoke_parts(
        &mut self,
        at: Duration,
        node: usize,
        id: u64,
        writes: &[(usize, Request)],
    ) -> Vec<usize> {
        let writes = writes.iter().filter(|(_, write)| !removes_rows(write));
        for (position, write) in writes.clone() {
            self.oracle.invoked(at, part(id, *position), &self.nodes[node].name, write);
            self.version_names.invoked(at, part(id, *position).0, &self.nodes[node].name, write);
        }
        writes.map(|(position, _)| *position).collect()
    }

    /// Reports the requests that procedures have planned, before any of their versions can be observed.
    pub(super) fn invoke_planned(&mut self, at: Duration) {
        if self.calls.requests.is_empty() && !self.has_collections {
            return;
        }
        let planned = std::mem::take(&mut *self.calls.planned.lock().expect("no panic with the lock held"));
        for (id, request) in planned {
            let Some(node) = self.calls.requests.get(&id).map(|waiting| waiting.node) else { continue };
            self.witness_plan(at, node, &request);
            let is_atomic = matches!(request, Request::Atomic { .. });
            let writes = if is_atomic { writes_of_steps(&request) } else { vec![(0, request)] };
            let parts = self.invoke_parts(at, node, id, &writes);
            self.calls.requests.get_mut(&id).expect("it was just there").parts = parts;
        }
        self.report_removals(at);
    }

    /// Reports the outcome of these writes. Without a reply, it stays unknown.
    pub(super) fn answer_parts(&mut self, at: Duration, id: u64, positions: &[usize], reply: Option<&Reply>) {
        for &position in positions {
            // A step that a later one of the same key continues writes no version of its own.
            match reply.map(|reply| reply_of(reply, position)).filter(|reply| *reply != Reply::Done) {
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
    OpId(id | ((position as u64 + 1) << 40))
}

/// The writes among the atomic steps of a request, with their positions.
pub(super) fn writes_of_steps(request: &Request) -> Vec<(usize, Request)> {
    let Request::Atomic { steps } = request else { return Vec::new() };
    steps.iter().enumerate().filter_map(|(position, step)| Some((position, write_of(step)?))).collect()
}
