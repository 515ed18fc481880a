//! Judges the cluster at the end of each phase.

use std::collections::BTreeMap;
use std::time::Duration;

use reknit::internals::model::{Key, NodeId, Request, Version};
use reknit::internals::storage::rows;
use xxhash_rust::xxh3::Xxh3Default;

use super::Harness;
use super::nodes::{NodePower, SimNode};
use super::phases::{COLLECTION_MAX, NO_PULL_PROBES};
use super::progress::{ExpectedCount, IdlePeriod, Inspection, RunState};
use crate::aged_disks;
use crate::check::links::LinkWork;
use crate::check::membership::{self, StoredMembers, TrueState};
use crate::check::promises::{EXPECT, QUIET};
use crate::check::{Dump, Finding, Phase, Site, replication};
use crate::scenario::Expectation;
use crate::trace::TraceEvent;
use crate::world::requests::ExpectedReply;

/// Minimum number of probe rounds after which no node may request a pull stream. In each round, a node receives a
/// message from each other node about once, and information may pass through several nodes.
const NO_PULL_ROUNDS: u32 = 5;

impl Harness {
    /// The findings on the disk of one node, and its member table. The world reports all judged nodes before
    /// it calls [`Harness::inspected`].
    pub fn disk_judged(&mut self, at: Duration, node: usize, findings: Vec<Finding>, members: StoredMembers) {
        for finding in findings {
            self.report(at, Site::Dump, Some(node), finding);
        }
        self.membership.tables.insert(self.nodes[node].settings.id.clone(), members);
    }

    pub(crate) fn policies_of(&self, node: usize) -> &reknit::internals::model::Policies {
        &self.nodes[node].settings.policies
    }

    /// Receives the records that [`Order::Inspect`](crate::world::order::Order::Inspect)
    /// requested.
    pub fn inspected(&mut self, at: Duration, records: &BTreeMap<usize, Dump>) {
        match self.inspections.pop_front().expect("an inspection was ordered") {
            Inspection::Judge(_)
                if self.awaits_turn(at, records)
                    || self.awaits_links(at, records)
                    || self.awaits_sweeps(at, records) =>
            {
                self.membership.tables.clear()
            }
            Inspection::Judge(phase) => self.judge_phase(at, phase, records),
            Inspection::Detected { node, phase } => {
                self.judge_member_tables(at, phase);
                match phase {
                    Phase::Return => self.begin_expectations(at),
                    _ => self.restart_one(at, node),
                }
            }
            Inspection::Collected => self.judge_collected(at, records),
            Inspection::Count(expected) => {
                self.membership.tables.clear();
                let all = Vec::from_iter(self.judged_nodes().iter().filter_map(|node| records.get(node)));
                for node in self.nodes_at(&expected.place) {
                    let Some(own) = records.get(&node) else { continue };
                    self.judge_count(at, node, &self.oracle.shown_by(own, &all), &expected);
                }
            }
        }
    }

    /// Puts the end of a phase off if the replicas differ while a turn is under way. That turn may have joined concurrent versions,
    /// and only says so when it ends.
    fn awaits_turn(&mut self, at: Duration, records: &BTreeMap<usize, Dump>) -> bool {
        let ends = self.nodes.iter().map(|node| node.busy_until).max().unwrap_or_default();
        if ends <= at || !self.may_collect(at) || self.oracle.agree(&self.by_name(records)) {
            return false;
        }
        let (RunState::InSync { until, .. } | RunState::Idle(IdlePeriod { until, .. })) = &mut self.progress
        else {
            return false;
        };
        *until = ends + Duration::from_millis(1);
        true
    }

    /// Puts it off if sites have equal records while a version that loses is still on its way, within the time of their links.
    fn awaits_links(&mut self, at: Duration, records: &BTreeMap<usize, Dump>) -> bool {
        let sites = &self.scenario.sites;
        let Some(since) = self.membership.calm_since.filter(|_| sites.are_used()) else { return false };
        let limit = since + LinkWork::of(&self.scenario).time_max(&sites.links);
        let has_gaps = at < limit && !replication::judge(&self.by_name(records)).is_empty();
        let RunState::InSync { until, .. } = &mut self.progress else { return false };
        *until = limit.min(at + Duration::from_secs(60));
        has_gaps
    }

    fn judge_phase(&mut self, at: Duration, phase: Phase, records: &BTreeMap<usize, Dump>) {
        for (&node, records) in records {
            self.show_records(at, node, records);
            let settings = &self.nodes[node].settings;
            // A node looks at its origins at least once per grace period.
            let has_looked =
                settings.timing.tombstone_grace <= Duration::from_secs(1) && !self.oracle.has_rules();
            if let Some(finding) =
                crate::check::bounded::judge_origins(records, &settings.bounds).filter(|_| has_looked)
            {
                self.report(at, Site::Phase(phase), Some(node), finding);
            }
            self.trace.record(
                at,
                Some(node),
                &TraceEvent::Digest { records: hash(&records.with_partitions()) },
            );
        }
        let by_name = self.by_name(records);
        self.judge_identities(at, phase);
        self.judge_placement(at, phase, &by_name);
        self.oracle.judge_phase(at, phase, &by_name);
        if matches!(self.progress, RunState::Over) {
            return;
        }
        self.judge_member_tables(at, phase);
        match phase {
            Phase::Quiet => {
                self.converged_after = self.oracle.converged_after();
                self.judge_convergence_time(at);
                self.event_counts.close();
                self.note_garbage(at, records);
                if self.scenario.sites.are_used() {
                    self.judge_thrift(at);
                    return self.begin_late_phases(at);
                }
                self.begin_no_pulls(at);
            }
            Phase::Cold => self.begin_idle(at),
            Phase::Idle => self.crash_one(at),
            Phase::Death | Phase::Return => unreachable!("judged by Inspection::Detected"),
        }
    }

    fn by_name(&self, records: &BTreeMap<usize, Dump>) -> BTreeMap<String, Dump> {
        records.iter().map(|(&node, dump)| (self.nodes[node].name.clone(), dump.clone())).collect()
    }

    /// Compares the member tables of the current inspection with the true state of all nodes.
    fn judge_member_tables(&mut self, at: Duration, phase: Phase) {
        if matches!(phase, Phase::Idle | Phase::Death) || phase == Phase::Quiet && self.has_sites() {
            self.judge_sentinels(at, phase);
        }
        let mut tables = std::mem::take(&mut self.membership.tables);
        for group in self.steady_groups() {
            let own = group.iter().filter_map(|node| tables.remove_entry(&self.nodes[*node].settings.id));
            for found in membership::judge_tables(&own.collect(), &self.true_states(&group)) {
                let node = self.node_called(found.holder.as_str());
                self.report(at, Site::Phase(phase), node, found.finding);
            }
        }
    }

    /// The state of each node, as far as the nodes of a group from [`Harness::steady_groups`] must know it.
    fn true_states(&self, group: &[usize]) -> BTreeMap<NodeId, TrueState> {
        // Both nodes of a probe may have to wait for their disks, so each may take less than half of the probe
        // interval.
        let persist_max = self.fastest_timing().probe_interval / 2;
        let is_slow = self.nodes.iter().any(|node| node.disk.persist_max() >= persist_max);
        // A group that is often offline knows nothing of the others, and they do not know whether its nodes run.
        let is_offline = group.iter().any(|node| self.dials_out(*node, group));
        let true_state = |number: usize, node: &SimNode| match node.power {
            _ if !group.contains(&number) && (is_offline || node.power == NodePower::On) => {
                TrueState::Removed
            }
            NodePower::On if node.is_removed => TrueState::Removed,
            NodePower::On if is_slow => TrueState::RunningSlowly,
            NodePower::On => TrueState::Running,
            NodePower::Off if !node.is_removed => TrueState::Off,
            NodePower::Off | NodePower::Left | NodePower::NeverStarted => TrueState::Gone,
        };
        let nodes = self.nodes.iter().enumerate();
        let nodes = nodes.map(|(number, node)| (node.settings.id.clone(), true_state(number, node)));
        let departed = aged_disks::departed(self.scenario.disks.past_starts);
        nodes.chain(departed.map(|id| (id, TrueState::Gone))).collect()
    }

    /// Judges the check `replicas agree within …` of the scenario.
    fn judge_convergence_time(&mut self, at: Duration) {
        let Some(took) = self.converged_after else { return };
        for expectation in self.scenario.check.clone() {
            if let Expectation::Agree { within } = expectation
                && took > within
            {
                let text =
                    format!("the replicas were in sync after {took:?}; the scenario allows {within:?}");
                self.report(at, Site::Phase(Phase::Quiet), None, Finding::new(EXPECT, text));
            }
        }
    }

    /// Checks that no node has requested a pull stream since `since`, when the replicas were in sync.
    ///
    /// A garbage collection or a retirement ends handshakes. A node then pulls from a peer until a probe brings its digest.
    /// The check therefore applies only if neither has happened for a while.
    pub(super) fn judge_pulls(&mut self, at: Duration, since: Duration) {
        let rounds = u32::try_from(self.judged_nodes().len()).unwrap_or(u32::MAX);
        let probes = NO_PULL_PROBES.max(rounds.saturating_mul(NO_PULL_ROUNDS));
        let allowance = self.slowest_timing().probe_interval * probes;
        if self.traffic.pulls > 0 && self.collections.last.max(self.traffic.retired_at) + allowance < since {
            let text =
                format!("{} pull streams were requested although all replicas agree", self.traffic.pulls);
            self.report(at, Site::Phase(Phase::Idle), None, Finding::new(QUIET, text));
        }
    }

    /// Judges the number of frames in an idle period.
    pub(super) fn judge_idle_traffic(&mut self, at: Duration, period: IdlePeriod) {
        let (nodes, time) = (self.replica_count(), self.observation_time() * 2);
        let frames = self.traffic.frames - period.frames_before;
        let finding = membership::judge_idle_traffic(&self.fastest_timing(), nodes, time, frames);
        if let Some(finding) = finding {
            self.report(at, Site::Phase(Phase::Idle), None, finding);
        }
    }

    /// Judges data frames and pull streams in an idle period.
    pub(super) fn judge_idle_data(&mut self, at: Duration, period: IdlePeriod) {
        // A node whose clock is far behind keeps expired versions longer, and offers them to nodes that
        // collected them.
        if self.clock_difference(at) <= COLLECTION_MAX {
            let data_frames = self.traffic.data_frames - period.data_frames_before;
            if let Some(finding) = membership::judge_idle_data(data_frames) {
                self.report(at, Site::Phase(Phase::Idle), None, finding);
            }
        }
        self.judge_pulls(at, at.saturating_sub(self.observation_time() * 2));
    }

    /// The greatest difference between the wall clocks of two judged nodes.
    fn clock_difference(&self, at: Duration) -> Duration {
        let walls: Vec<u64> = self.judged_nodes().into_iter().map(|node| self.now(node, at).wall.0).collect();
        let (first, last) = (walls.iter().min().copied(), walls.iter().max().copied());
        Duration::from_millis(last.unwrap_or_default() - first.unwrap_or_default())
    }

    /// Handles an idle period in which data was sent. That is allowed while one node has collected an expired version
    /// and another has not, because its clock is behind. The idle period is therefore repeated until the records of
    /// all nodes are byte-equal at its start and at its end.
    fn judge_collected(&mut self, at: Duration, records: &BTreeMap<usize, Dump>) {
        let RunState::Idle(period) = self.progress else { return };
        let is_equal = self.oracle.are_equal(&self.by_name(records));
        if is_equal && period.was_equal {
            self.judge_idle_data(at, period);
            let order = self.inspect(Inspection::Judge(Phase::Idle));
            self.orders.push_back(order);
        } else {
            self.begin_idle_period(at, is_equal);
        }
    }

    /// Every judged node must reply to a read.
    pub(super) fn read_from_all(&mut self, at: Duration) {
        if self.oracle.has_rules() {
            return self.read_all_partitions(at, None);
        }
        for node in self.judged_nodes() {
            let request = |key| Request::Get { key };
            self.send_key_request(at, node, b"nobody/wrote/this", ExpectedReply::Alive, request);
        }
    }

    fn judge_count(&mut self, at: Duration, node: usize, records: &Dump, expected: &ExpectedCount) {
        let ExpectedCount { prefix, count, .. } = expected;
        let wall = self.now(node, at).wall;
        let is_counted = |(key, versions): &(&Key, &Vec<Version>)| {
            key.as_bytes().starts_with(prefix) && versions.iter().any(|version| version.is_live_at(wall.0))
        };
        let found = records.iter().filter(is_counted).count();
        if found != *count {
            let prefix = String::from_utf8_lossy(prefix);
            let text = format!("expected {count} keys under `{prefix}`, but found {found}");
            self.report(at, Site::Dump, Some(node), Finding::new(EXPECT, text));
        }
    }
}

fn hash(records: &Dump) -> u64 {
    let mut hasher = Xxh3Default::new();
    for (key, versions) in records {
        hasher.update(key.as_bytes());
        for version in versions {
            hasher.update(&rows::encode_record(key, version));
        }
    }
    hasher.digest()
}
