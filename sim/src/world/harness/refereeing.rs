//! Tells the [referee](crate::referee) about faults and calls, and reports its findings.

use std::collections::BTreeSet;
use std::time::Duration;

use reknit::model::{Key, MemberState};
use reknit::node::settings::CollisionRule;

use super::Harness;
use crate::check::{Dump, Finding, Phase, Site};
use crate::referee::tap::TurnTap;
use crate::scenario::Step;

impl Harness {
    /// Watches a process that starts now, unless it belongs to another cluster.
    pub(crate) fn tap(&self, node: usize) -> Option<TurnTap> {
        let rules = self.nodes[node].placement.placement.clone();
        let config = &self.scenario.config;
        self.referee.lock().counts_votes = config.collision != Some(CollisionRule::Oldest);
        let size = config
            .disk_size
            .filter(|_| config.small_disk.as_ref().is_none_or(|it| *it == self.nodes[node].name));
        self.nodes[node].copy.is_none().then(|| TurnTap::new(self.referee.clone(), node, rules, size))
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

    pub(super) fn show_event(&mut self, event: &str) {
        match event {
            "member-left" | "member-forgotten" => self.referee.lock().removals.may_miss_renewals = true,
            "member-suspect" => self.referee.lock().calls.were_apart = true,
            "resync" => self.referee.lock().has_resynced = true,
            _ => {}
        }
        match event {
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
        for (key, version) in std::mem::take(&mut self.referee.lock().edits) {
            self.oracle.edit_written(key, version);
        }
        let findings = std::mem::take(&mut self.referee.lock().findings);
        findings.into_iter().for_each(|(node, finding)| self.report(at, Site::Reply, Some(node), finding));
    }

    pub(super) fn judge_votes(&mut self, at: Duration, phase: Phase) {
        if phase == Phase::Quiet && self.scenario.config.collision != Some(CollisionRule::Oldest) {
            let tables = &self.membership.tables;
            let known = tables
                .values()
                .flat_map(|table| &table.others)
                .filter(|(_, it)| it.state <= MemberState::Down);
            let absent: BTreeSet<_> = known.map(|(id, _)| id).filter(|id| !tables.contains_key(id)).collect();
            let findings = self.referee.lock().judge_votes(&self.judged_nodes(), absent.len());
            findings.into_iter().for_each(|finding| self.report(at, Site::Phase(phase), None, finding));
        }
    }

    /// A node has answered `PING`. Its peers count as reachable if no fault has happened since its start, or still lasts.
    pub(super) fn judge_readiness(&self, at: Duration, node: usize) -> Option<Finding> {
        let since = self.nodes[node].started_at;
        let is_calm =
            self.scenario.timeline.iter().take_while(|timed| timed.at <= at).all(|timed| match timed.step {
                Step::Put { .. }
                | Step::Delete { .. }
                | Step::Change { .. }
                | Step::Get { .. }
                | Step::Call { .. }
                | Step::Expect(_) => true,
                Step::SetLoss(_)
                | Step::SetDelay(_)
                | Step::SetBandwidth(_)
                | Step::Shared(_)
                | Step::Clog(_)
                | Step::Slow(..)
                | Step::Downgrade(_)
                | Step::Hold(..) => false,
                _ => timed.at <= since,
            });
        let is_whole = |peer: &usize| {
            self.is_on(*peer)
                && !self.nodes[*peer].is_paused
                && !self.links.is_cut(node, *peer)
                && !self.links.is_cut(*peer, node)
        };
        let is_reliable = is_calm && self.links.counts.lost == 0;
        self.referee.lock().ready(
            node,
            &self
                .judged_nodes()
                .into_iter()
                .filter(|peer| is_reliable && *peer != node && is_whole(peer))
                .collect(),
        )
    }
}
