//! Whether other nodes answer this node directly.
//!
//! A member stays alive while any node reaches it, so the member table does not show a broken link. A write that got no answer
//! cannot be sent to a second node. Before a write goes to a node that has not answered lately, that node is therefore pinged.
//! All requests for it wait for the outcome, so that they keep their order.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use crate::model::{Instant, NodeId};

/// Time for which an answer shows that a link works.
const ANSWER_AGE_MAX: Duration = Duration::from_secs(2);
/// Time after which a request or a ping without an answer puts a link in doubt.
const LINK_PATIENCE: Duration = Duration::from_millis(500);

/// The links to the other members.
#[derive(Debug, Default)]
pub(super) struct Links {
    /// The time until which each link is known to work.
    trusted: BTreeMap<NodeId, Instant>,
    /// The ends of the running checks.
    checks: BTreeMap<NodeId, Instant>,
    /// Nodes that did not answer. They are asked last, until they answer a probe.
    silent: BTreeSet<NodeId>,
}

impl Links {
    /// Notes an answer to a ping or a request. Returns whether requests have waited for it.
    pub(super) fn on_answer(&mut self, now: Instant, node: &NodeId) -> bool {
        self.trusted.insert(node.clone(), now + ANSWER_AGE_MAX);
        self.silent.remove(node);
        self.checks.remove(node).is_some()
    }

    /// Notes that a request was sent.
    pub(super) fn on_request(&mut self, now: Instant, node: &NodeId) {
        if let Some(until) = self.trusted.get_mut(node) {
            *until = (*until).min(now + LINK_PATIENCE);
        }
    }

    /// Notes that a request got no answer in time.
    pub(super) fn on_silence(&mut self, node: &NodeId) {
        self.silent.insert(node.clone());
    }

    pub(super) fn is_silent(&self, node: &NodeId) -> bool {
        self.silent.contains(node)
    }

    /// Begins a check, unless the link is known to work or a check is running. Returns whether the caller must ping the node.
    pub(super) fn begin_check(&mut self, now: Instant, node: &NodeId) -> bool {
        let is_needed =
            self.trusted.get(node).is_none_or(|until| *until < now) && !self.checks.contains_key(node);
        if is_needed {
            self.checks.insert(node.clone(), now + LINK_PATIENCE);
        }
        is_needed
    }

    /// The end of the running check of a link.
    pub(super) fn check_ends(&self, node: &NodeId) -> Option<Instant> {
        self.checks.get(node).copied()
    }

    /// Ends the checks that got no answer in time. Returns whether there were any.
    pub(super) fn end_checks(&mut self, now: Instant) -> bool {
        let running = self.checks.len();
        self.silent
            .extend(self.checks.iter().filter(|(_, ends)| **ends <= now).map(|(node, _)| node.clone()));
        self.checks.retain(|_, ends| *ends > now);
        self.checks.len() < running
    }

    /// Forgets nodes that are no longer members.
    pub(super) fn keep(&mut self, is_member: impl Fn(&NodeId) -> bool) {
        self.trusted.retain(|node, _| is_member(node));
        self.silent.retain(is_member);
    }
}

#[cfg(test)]
#[path = "links_tests.rs"]
mod tests;
