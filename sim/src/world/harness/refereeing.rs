//! Tells the [referee](crate::referee) about faults and calls, and reports its findings.

use std::collections::BTreeSet;
use std::time::Duration;

use reknit::internals::model::Key;
use reknit::internals::node::Event;

use super::Harness;
use crate::check::promises::ABSENT;
use crate::check::{Dump, Finding, Site};
use crate::referee::Absence;
use crate::referee::absences::Witness;
use crate::referee::tap::TurnTap;
use crate::scenario::{SharedStep, Step, Timed};

/// A peer is near if no message and no disk sync takes longer than this.
const NEAR_DELAY_MAX: Duration = Duration::from_millis(60);

impl Harness {
    /// Watches a process that starts now, unless it belongs to another cluster.
    pub(crate) fn tap(&self, node: usize) -> Option<TurnTap> {
        let rules = self.nodes[node].placement.placement.clone();
        let config = &self.scenario.config;
        let mut tap = TurnTap::new(self.referee.clone(), node, rules);
        tap.turn_rows = config.turn_rows;
        tap.sightings = self.details.as_ref().map(|details| details.sightings[node].clone());
        self.nodes[node].copy.is_none().then_some(tap)
    }

    pub(super) fn disk_size(&self, node: usize) -> Option<u32> {
        let config = &self.scenario.config;
        config.disk_size.filter(|_| config.small_disk.as_ref().is_none_or(|it| *it == self.nodes[node].name))
    }

    /// A record was corrupted on a disk that names these members.
    pub(crate) fn show_corruption(
        &mut self,
        node: usize,
        key: &Key,
        disk: &Dump,
        members: &BTreeSet<String>,
    ) {
        let partition =
            disk.placed.as_ref().map(|placed| placed.rules.placement.partition_of(key.as_bytes()));
        let members = partition.and_then(|id| disk.replica(id)).map_or(members, |replica| &replica.members);
        let peers = members.iter().filter_map(|name| self.node_called(name));
        self.referee.lock().corrupted(node, key, peers.collect());
    }

    pub(super) fn show_event(&mut self, node: usize, event: &Event) {
        match event.name {
            "member-left" | "member-forgotten" => {
                self.referee.lock().removals.former.extend(self.member_in(event))
            }
            "member-suspect" => self.referee.lock().calls.were_apart = true,
            "resync" => self.referee.lock().resync_began(node),
            _ => {}
        }
        match event.name {
            "member-left" | "member-forgotten" | "forgotten-returned" | "partition-gaining"
            | "partition-lost" => {
                self.referee.lock().upset();
            }
            "member-joined" | "level-raised" => self.referee.lock().member_met(),
            _ => {}
        }
    }

    pub(super) fn report_rulings(&mut self, at: Duration) {
        self.note_full_disks(at);
        self.show_true_time(at);
        let mut findings = std::mem::take(&mut self.referee.lock().findings);
        let absences = std::mem::take(&mut self.referee.lock().absences);
        for absence in absences {
            let read = Some(&absence).filter(|it| !it.is_write);
            let finding = read.and_then(|read| self.judge_absence(at, read.node, &read.key));
            let finding = finding.or_else(|| self.judge_unasked_peer(at, &absence));
            findings.extend(finding.map(|finding| (absence.node, finding)));
        }
        findings.into_iter().for_each(|(node, finding)| self.report(at, Site::Reply, Some(node), finding));
    }

    /// A node has answered `PING`.
    pub(super) fn judge_readiness(&self, at: Duration, node: usize) -> Option<Finding> {
        self.referee.lock().ready(node, &self.reachable_since_start(at, node))
    }

    /// A node has called a key absent. It had to ask its peers first if all are near, and it has room for their answers.
    fn judge_absence(&self, at: Duration, node: usize, key: &Key) -> Option<Finding> {
        let others = (0..self.nodes.len()).filter(|peer| *peer != node && self.is_on(*peer)).collect();
        let finding = self.referee.lock().judge_absence(node, key, &others)?;
        let scenario = &self.scenario;
        let is_near =
            !scenario.sites.are_used() && scenario.network.bandwidth.is_none() && self.has_short_delays();
        (is_near && scenario.config.disk_size.is_none() && self.reachable_since_start(at, node) == others)
            .then_some(finding)
    }

    /// A node has acted on an absence, although one near peer has the key. The word of the others is not enough.
    fn judge_unasked_peer(&self, at: Duration, absence: &Absence) -> Option<Finding> {
        let witnesses = self.referee.lock().witnesses(absence);
        let (scenario, node) = (&self.scenario, absence.node);
        let since = self.nodes[node].started_at;
        let past = || scenario.timeline.iter().take_while(|timed| timed.at <= at);
        let is_calm = |timed: &Timed| match timed.step {
            Step::Restart(_) | Step::SetBandwidth(_) => true,
            Step::Shared(SharedStep::Message(_) | SharedStep::Wait) => true,
            Step::SetLoss(_) | Step::SetDelay(_) | Step::Shared(_) | Step::Clog(_) | Step::Slow(..) => false,
            _ => timed.step.is_of_client() || timed.at <= since,
        };
        let is_near = || {
            !scenario.sites.are_used()
                && scenario.config.disk_size.is_none()
                && self.links.counts.lost == 0
                && self.has_short_delays()
                && past().all(is_calm)
        };
        // Until a handshake arrives, a node cannot tell a slow peer from one that is off.
        let is_prompt = || {
            let delays = |timed: &Timed| {
                matches!(timed.step, Step::SetBandwidth(_) | Step::Shared(SharedStep::Message(_)))
            };
            scenario.network.bandwidth.is_none() && !past().any(delays)
        };
        let is_reachable = |peer: usize| {
            self.judged_nodes().contains(&peer)
                && self.nodes[peer].started_at <= since
                && self.is_connected(node, peer)
        };
        let Witness { peer, dot, .. } = witnesses
            .into_iter()
            .find(|it| is_near() && is_reachable(it.peer) && (it.is_announced || is_prompt()))?;
        let text =
            format!("took the key for absent without the word of {}, which has {dot}", self.nodes[peer].name);
        Some(Finding::of_key(ABSENT, &absence.key, text))
    }

    fn has_short_delays(&self) -> bool {
        self.scenario.network.tail == 0.0
            && self.scenario.network.delay.greatest() <= NEAR_DELAY_MAX
            && self.nodes.iter().all(|peer| peer.disk.persist_max() <= NEAR_DELAY_MAX)
    }

    fn is_connected(&self, node: usize, peer: usize) -> bool {
        self.can_reach(node, peer) && !self.has_regained(node, peer)
    }

    /// Peers count as reachable if no fault has happened since the start of the node, or still lasts.
    fn reachable_since_start(&self, at: Duration, node: usize) -> BTreeSet<usize> {
        let since = self.nodes[node].started_at;
        let is_calm =
            self.scenario.timeline.iter().take_while(|timed| timed.at <= at).all(|timed| match timed.step {
                Step::Put { .. }
                | Step::Delete { .. }
                | Step::Change { .. }
                | Step::Get { .. }
                | Step::Call { .. }
                | Step::Expect(_)
                | Step::Shared(SharedStep::Wait) => true,
                Step::SetLoss(_)
                | Step::SetDelay(_)
                | Step::SetBandwidth(_)
                | Step::Shared(_)
                | Step::Clog(_)
                | Step::Slow(..)
                | Step::Downgrade(_) => false,
                _ => timed.at <= since,
            });
        let is_reliable = is_calm && self.links.counts.lost == 0;
        self.judged_nodes()
            .into_iter()
            .filter(|peer| is_reliable && *peer != node && self.is_connected(node, *peer))
            .collect()
    }
}
