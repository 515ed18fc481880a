//! Lets nodes that join together learn of each other before any of them takes a partition.
//!
//! A node that knows only a few members owns many partitions, and would have to hand most of them off again.

use std::time::Duration;

use crate::model::{Candidate, Instant};

/// While new members keep arriving, moves wait for at most this many pauses.
const PAUSES_MAX: u32 = 10;

/// The members that have arrived lately.
#[derive(Debug, Default)]
pub(super) struct MemberArrivals {
    known: Vec<Candidate>,
    wait: Option<ArrivalWait>,
}

#[derive(Clone, Copy, Debug)]
struct ArrivalWait {
    began: Instant,
    ends: Instant,
}

impl MemberArrivals {
    /// No member has arrived besides these.
    pub(super) fn after(known: Vec<Candidate>) -> MemberArrivals {
        MemberArrivals { known, wait: None }
    }

    /// Notes the members that can become owners. Returns whether no new one has arrived for `pause`.
    pub(super) fn are_over(&mut self, now: Instant, candidates: &[Candidate], pause: Duration) -> bool {
        if candidates != self.known {
            if candidates.iter().any(|candidate| self.known.iter().all(|known| known.id != candidate.id)) {
                let began = self.wait.map_or(now, |wait| wait.began);
                self.wait = Some(ArrivalWait { began, ends: (now + pause).min(began + pause * PAUSES_MAX) });
            }
            self.known = candidates.to_vec();
        }
        self.wait.take_if(|wait| wait.ends <= now);
        self.wait.is_none()
    }

    /// The end of the wait.
    pub(super) fn end(&self) -> Option<Instant> {
        self.wait.map(|wait| wait.ends)
    }
}

#[cfg(test)]
#[path = "arrivals_tests.rs"]
mod tests;
