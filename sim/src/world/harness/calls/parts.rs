//! Shows the oracle each write of atomic steps as a request of its own.

use std::time::Duration;

use reknit::model::{Reply, Request};

use crate::oracle::OpId;
use crate::oracle::steps::{reply_of, write_of};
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
            match reply.map(|reply| reply_of(reply, position)) {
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
