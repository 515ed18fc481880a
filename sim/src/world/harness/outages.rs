//! Tells which faults can have affected a call. Lost messages, slow machines, modes and orderly stops excuse nothing.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use reknit::internals::node::Event;

use super::Harness;
use crate::referee::collections::CallFaults;
use crate::scenario::{SharedStep, Step};

/// The time in which nodes on a fast network find each other again, and exchange their writes.
const RECOVERY_TIME_MAX: Duration = Duration::from_secs(10);
/// The time in which all nodes hear of a new member or replica.
const NEWS_TIME_MAX: Duration = Duration::from_secs(3);

#[derive(Debug, Default)]
pub(super) struct Outages {
    /// The end of the last outage that is over, with the time to recover from it.
    until: Duration,
    clogged: BTreeSet<String>,
    /// Whether every message of some kind fails.
    has_lasting_fault: bool,
    /// Each node with a member that it has declared down, and not seen since.
    missed: BTreeSet<(usize, usize)>,
    /// The nodes that have crashed, each with the time at which it had recovered.
    crashed: BTreeMap<usize, Duration>,
    /// The nodes whose process is ending after an orderly stop.
    pub stopped: BTreeSet<usize>,
    /// Each node with a peer that it could not reach until the faults ended, and that time.
    apart_until: BTreeMap<(usize, usize), Duration>,
}

impl Harness {
    /// A step is about to be played. It may end an outage.
    pub(super) fn note_outage(&mut self, at: Duration, step: &Step) {
        if step.may_lose_data() || !step.is_of_client() && self.has_outage() {
            self.extend_outage(at + self.detection_time(RECOVERY_TIME_MAX));
        }
        match step {
            Step::Clog(node) => _ = self.outages.clogged.insert(node.clone()),
            Step::Unclog(node) => _ = self.outages.clogged.remove(node),
            Step::Shared(SharedStep::Message(fault)) if *fault.positions.end() == u32::MAX => {
                self.outages.has_lasting_fault = true;
            }
            Step::Heal => self.outages.has_lasting_fault = false,
            _ => {}
        }
    }

    /// The faults are about to end. No step of the timeline tells which nodes this connects.
    pub(super) fn note_end_of_faults(&mut self, at: Duration) {
        for node in 0..self.nodes.len() {
            for peer in 0..self.nodes.len() {
                if self.nodes[peer].is_removed || !self.can_reach(node, peer) {
                    self.outages.apart_until.insert((node, peer), at);
                }
            }
        }
    }

    /// Whether a peer runs, and the links between it and a node are whole.
    pub(super) fn can_reach(&self, node: usize, peer: usize) -> bool {
        let is_cut = self.links.is_cut(node, peer) || self.links.is_cut(peer, node);
        self.is_on(peer) && !self.nodes[peer].is_paused && !is_cut
    }

    /// Whether the end of the faults has given a node this peer back since the node's start.
    pub(super) fn has_regained(&self, node: usize, peer: usize) -> bool {
        self.outages.apart_until.get(&(node, peer)).is_some_and(|until| *until > self.nodes[node].started_at)
    }

    pub(super) fn note_outage_in(&mut self, at: Duration, node: usize, event: &Event) {
        match (event.name, self.member_in(event)) {
            ("member-down", Some(member)) if self.is_on(member) => {
                _ = self.outages.missed.insert((node, member))
            }
            ("member-back" | "member-rejoined", Some(member))
                if self.outages.missed.remove(&(node, member)) =>
            {
                self.extend_outage(at + self.detection_time(RECOVERY_TIME_MAX));
            }
            ("member-joined" | "partition-gaining" | "partition-gained" | "partition-lost", _) => {
                self.extend_outage(at + NEWS_TIME_MAX);
            }
            _ => {}
        }
    }

    pub(super) fn note_end_of_process(&mut self, node: usize) {
        // During an outage, an orderly stop cannot hand over the last writes.
        if !self.outages.stopped.remove(&node) || self.has_outage() {
            self.outages.crashed.insert(node, Duration::MAX);
        }
    }

    pub(super) fn note_start_of_process(&mut self, at: Duration, node: usize) {
        let recovered = at + self.detection_time(RECOVERY_TIME_MAX);
        self.outages.crashed.entry(node).and_modify(|until| *until = recovered.min(*until));
    }

    /// The faults that have been at work at some time from `since` on.
    pub(super) fn faults_since(&self, since: Duration) -> CallFaults {
        let crashed = self.outages.crashed.iter().filter(|(_, until)| **until >= since);
        CallFaults {
            were_apart: self.has_outage() || self.outages.until >= since,
            crashed: crashed.map(|(node, _)| *node).collect(),
        }
    }

    fn extend_outage(&mut self, until: Duration) {
        self.outages.until = until.max(self.outages.until);
    }

    /// Whether two running nodes may be unable to exchange their writes now.
    fn has_outage(&self) -> bool {
        let Outages { clogged, has_lasting_fault, missed, .. } = &self.outages;
        let all = 0..self.nodes.len();
        let is_apart = |node: usize| match self.is_on(node) {
            true => {
                let rules = |node: usize| &self.nodes[node].placement.placement;
                let is_foreign = |other| self.is_on(other) && rules(other) != rules(node);
                self.nodes[node].is_paused
                    || self.nodes[node].is_removed
                    || !self.is_steady(node)
                    || all.clone().any(|other| self.links.is_cut(node, other) || is_foreign(other))
            }
            false => self.has_sites() && self.is_hub(node),
        };
        *has_lasting_fault || !clogged.is_empty() || !missed.is_empty() || all.clone().any(is_apart)
    }
}
