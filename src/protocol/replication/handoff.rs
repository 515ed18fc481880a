//! Handoff: how a node drops its replica of a partition that others own.
//!
//! The node asks all owners and all other members of the quorum for their state. It may drop its replica once each of them
//! has answered this question, knew the same owners and the same quorum, and has everything that this node has. While it
//! asks, it accepts no new data.
//!
//! After an import, the node may hold versions for which `seen` has no room. The others then read its change log to the end
//! before they answer.
//!
//! The last replica of a version is therefore never dropped. Suppose that it was, and that X dropped last. Each owner that X
//! knew agreed while X asked, and did not ask itself, because it knew that it was an owner. So it dropped its own replica
//! later than X, or still has it.
//!
//! Each answer repeats a random number from the question, so that an old answer does not count.

use std::collections::BTreeSet;
use std::time::Duration;

use rand::{Rng, RngExt};

use crate::model::{Instant, NodeId};
use crate::protocol::context::Context;
use crate::protocol::gc::handshake::Handshakes;
use crate::protocol::questions;
use crate::storage::Storage;

/// Maximum time for which a node accepts no new data while it waits for answers.
const ASKING_MAX: Duration = Duration::from_secs(1);

/// Ends the replica of a node that is not an owner.
#[derive(Debug, Default)]
pub struct Handoff {
    /// The owners, while this node is not one of them.
    owners: Option<BTreeSet<NodeId>>,
    /// The question that waits for answers.
    question: Option<u64>,
    /// The end of the change log at the time of the question, if the others have to read it first.
    log_end: Option<u64>,
    /// The end of the question, or the time of the next one.
    next: Instant,
    waits_for: String,
    /// Whether the node has yet to compare its histories with an owner.
    awaits_comparison: bool,
}

impl Handoff {
    /// Sets the owners if this node is not one of them; `None` if it keeps its replica. Answers to an earlier question do
    /// not count any more.
    pub fn set_owners(&mut self, owners: Option<BTreeSet<NodeId>>) {
        if self.owners != owners {
            *self = Handoff { owners, next: self.next, ..Handoff::default() };
        }
    }

    /// The owners, while this node is not one of them.
    pub(crate) fn owners(&self) -> Option<&BTreeSet<NodeId>> {
        self.owners.as_ref()
    }

    /// Sets whether the node has yet to compare its histories with an owner. It keeps its replica until then.
    pub(crate) fn await_comparison(&mut self, awaits_comparison: bool) {
        self.awaits_comparison = awaits_comparison;
        self.question = self.question.filter(|_| !awaits_comparison);
    }

    /// Whether the node is waiting for answers.
    pub fn is_asking(&self) -> bool {
        self.question.is_some()
    }

    /// A peer asks a question for which this node has to read its log. An asking node reads nothing, so two of them could
    /// block each other for ever. The greater question goes first.
    pub(crate) fn give_way(&mut self, now: Instant, question: u64) {
        if self.owners.is_some() && self.question.is_none_or(|own| own < question) {
            (self.question, self.next) = (None, self.next.max(now + ASKING_MAX));
        }
    }

    /// The reason why the replica cannot be dropped yet, if it should be.
    pub fn waits_for(&self) -> Option<&str> {
        self.owners.as_ref().map(|_| self.waits_for.as_str())
    }

    /// The time of the next step.
    pub fn next_wakeup(&self) -> Option<Instant> {
        self.owners.as_ref().map(|_| self.next)
    }

    /// Takes the next step. Returns whether the replica can be dropped.
    pub fn look(&mut self, cx: &mut Context<impl Storage>, handshakes: &mut Handshakes) -> bool {
        let Some(owners) = &self.owners else { return false };
        let now = cx.now.mono;
        if let Some(question) = self.question {
            let is_described = !cx.replica.has_unconfirmed() || self.log_end == Some(cx.replica.log().end());
            if is_described && missing(cx, handshakes, owners, Some(question)).is_none() {
                debug_assert!(!self.awaits_comparison, "a replica is dropped before its last comparison");
                return true;
            }
            if now >= self.next {
                // Accepts data again, and catches up.
                self.question = None;
                self.next =
                    now + cx.membership.timing().probe_interval.mul_f64(cx.rng.random_range(1.0..3.0));
            }
            return false;
        }
        if now < self.next {
            return false;
        }
        self.next = now + cx.membership.timing().probe_interval;
        match missing(cx, handshakes, owners, None) {
            Some(reason) => self.waits_for = reason,
            None if self.awaits_comparison => self.waits_for = "a sync session with an owner".into(),
            None => {
                let question = cx.rng.next_u64().max(1);
                (self.question, self.next) =
                    (Some(question), questions::deadline(now, &cx.out.links, ASKING_MAX));
                self.log_end = cx.replica.has_unconfirmed().then(|| cx.replica.log().end());
                self.waits_for = "the others to confirm that they have everything".into();
                let peers: Vec<NodeId> =
                    cx.membership.quorum().others().map(|(peer, _)| peer.clone()).collect();
                for peer in peers {
                    handshakes.question_state(cx, &peer, question);
                }
            }
        }
        false
    }
}

/// The first reason why the replica cannot be dropped. Without a question, looks only for reasons that do not need an
/// answer.
fn missing(
    cx: &Context<impl Storage>,
    handshakes: &Handshakes,
    owners: &BTreeSet<NodeId>,
    question: Option<u64>,
) -> Option<String> {
    if owners.is_empty() {
        return Some("a node that qualifies as an owner".into());
    }
    let quorum = cx.membership.quorum();
    let counted: BTreeSet<&NodeId> =
        quorum.others().filter(|(_, is_counted)| *is_counted).map(|(peer, _)| peer).collect();
    if let Some(owner) = owners.iter().find(|owner| !counted.contains(owner)) {
        return Some(format!("{owner} to receive the data"));
    }
    let reachable = cx.membership.reachable();
    for (peer, is_counted) in quorum.others() {
        if !is_counted {
            return Some(format!("{peer} to receive the data"));
        }
        if !reachable.contains(peer) {
            return Some(format!("{peer}, which is down"));
        }
        let has_all = |question| handshakes.has_everything(cx, peer, question, quorum.digest);
        if question.is_some_and(|question| !has_all(question)) {
            return Some(format!("{peer} to confirm that it has everything"));
        }
    }
    None
}
