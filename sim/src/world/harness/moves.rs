//! Changes the placement of nodes, and checks that all moves end: L-MOVE, HELD and SERVED.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use reknit::internals::model::{
    Candidate, MemberPlacement, NodeId, PartitionId, Placement, Refusal, Reply, Request,
};
use reknit::internals::node::Event;
use reknit::internals::node::rules::{RULES_DUE, StartRules, rules_for_start};
use reknit::internals::partitioned::PlacementSettings;
use reknit::internals::storage::Read;

use super::Harness;
use super::clients::ClientRequest;
use super::nodes::{NodePower, SimNode};
use super::progress::RunState;
use crate::check::promises::{HELD, L_MOVE, REPLY};
use crate::check::{Dump, Finding, Phase, Site, placed};
use crate::scenario::process::POLICIES;
use crate::scenario::{Boundary, PlacementStep, Step};
use crate::trace::TraceEvent;
use crate::world::order::Order;
use crate::world::requests::ExpectedReply;

/// Time in which all moves end after the last fault.
pub(super) const MOVES_MAX: Duration = Duration::from_secs(60);
/// Interval between two looks at all disks while replicas move.
pub(super) const MOVES_INTERVAL: Duration = Duration::from_millis(250);
/// Interval at which the operator removes members that will not return.
const REMOVAL_INTERVAL: Duration = Duration::from_secs(2);

impl Harness {
    /// The placement with which a node last started. `None` if it has no rules.
    pub fn placement_of(&self, node: usize) -> Option<PlacementSettings> {
        Some(&self.nodes[node].placement).filter(|own| !own.placement.is_empty()).cloned()
    }

    /// Changes the settings with which nodes start from now on.
    pub(super) fn place(&mut self, at: Duration, step: &PlacementStep) {
        self.trace.record(at, None, &TraceEvent::Links { action: &step.to_string() });
        match step {
            PlacementStep::Rules(rules) => {
                self.nodes.iter_mut().for_each(|node| node.next_placement.placement = rules.clone());
            }
            PlacementStep::Labels(node, labels) => {
                let node = self.number(node);
                self.nodes[node].next_placement.labels = labels.clone();
            }
            PlacementStep::Capacity(node, capacity) => {
                let node = self.number(node);
                self.nodes[node].next_placement.capacity = *capacity;
            }
        }
    }

    /// Whether [`Harness::choose_rules`] needs the disk of a node.
    pub(crate) fn waits_for_rules(&self, node: usize) -> bool {
        self.nodes[node].starts > 0 && self.nodes[node].waits_for_rules()
    }

    /// Lets a node that is about to start choose its rules. If its data does not fit, the start itself reports that.
    pub(crate) fn choose_rules(&mut self, node: usize, disk: &dyn Read) {
        let configured = self.nodes[node].configured_rules(&self.scenario.config.policies);
        self.nodes[node].start_rules = rules_for_start(disk, configured).ok();
    }

    /// Starts a node again that asks for it. Its process would stop in order; a crash is the harder case.
    pub(super) fn follow_rules(&mut self, number: usize, event: &Event) {
        if event.name == RULES_DUE && !self.nodes[number].is_crash_armed && !self.is_stopping(number) {
            self.orders.extend([Order::Crash(number, Boundary::BetweenTurns), Order::Start(number)]);
        }
    }

    /// Shortens a wait while a node may ask for its restart. Orders are carried out only between two waits.
    pub(super) fn until_restart(&self, at: Duration, order: Order) -> Order {
        let waits = |node: &SimNode| node.power == NodePower::On && node.settings.next_rules.is_some();
        match order {
            Order::Until(until) if self.nodes.iter().any(waits) => {
                Order::Until(until.min(at + MOVES_INTERVAL))
            }
            order => order,
        }
    }

    /// Notes the rules with which a node starts.
    pub(super) fn follow_placement(&mut self, number: usize, has_past: bool) {
        if self.nodes.iter().all(|node| node.starts == 0) {
            self.nodes.iter_mut().for_each(|node| node.placement = node.next_placement.clone());
        }
        let node = &mut self.nodes[number];
        node.rules_at_start = node.configured_rules(&self.scenario.config.policies);
        let at_once = || StartRules { present: node.rules_at_start.clone(), next: None };
        let StartRules { present, next } = node.start_rules.clone().unwrap_or_else(at_once);
        node.placement = PlacementSettings { placement: present.placement, ..node.next_placement.clone() };
        (node.settings.policies, node.settings.next_rules) = (present.policies, next.map(Box::new));
        (node.start_rules, node.is_leaving, node.leaves_at_once) = (None, false, false);
        self.oracle.started(&node.name, &node.placement.placement, has_past);
        self.partitions.restarted(number, &node.name);
    }

    /// Gives the last policies to the nodes whose configuration lacks them.
    pub(super) fn finish_policies(&mut self) {
        if let Some(last) = self.scenario.last_setting(POLICIES) {
            for node in &mut self.nodes {
                node.named.insert(POLICIES.into(), last.clone());
            }
        }
    }

    /// Restarts the nodes that run with earlier rules. A removed node that still runs is a member again after its restart.
    pub(super) fn finish_placement(&mut self) {
        for (number, node) in self.nodes.iter().enumerate() {
            let is_outdated = node.rules_at_start != node.configured_rules(&self.scenario.config.policies);
            let is_removed = node.is_removed && self.oracle.has_rules();
            if node.power == NodePower::On && node.copy.is_none() && (is_outdated || is_removed) {
                self.orders.extend([Order::Crash(number, Boundary::BetweenTurns), Order::Start(number)]);
            }
        }
    }

    /// Treats a running node whose removal was answered after the faults like one that was removed before their end.
    pub(super) fn follow_late_removal(&mut self, number: usize) {
        if matches!(self.progress, RunState::Faults) {
            return;
        }
        self.readmit(number);
        if self.oracle.has_rules() && self.is_on(number) {
            self.orders.extend([Order::Crash(number, Boundary::BetweenTurns), Order::Start(number)]);
        }
    }

    /// Asks a node to leave. With placement rules, it hands off its partitions first.
    pub(super) fn request_departure(&mut self, at: Duration, node: usize) {
        let has_rules = self.placement_of(node).is_some();
        self.nodes[node].is_leaving = has_rules;
        self.nodes[node].leaves_at_once = !has_rules;
        self.send_request(at, node, ClientRequest::operator("leave", Request::Leave { force: !has_rules }));
    }

    /// Notes that a node refuses to leave. Any other refusal only says that the handoff takes longer.
    pub(super) fn follow_departure(&mut self, node: usize, reply: &Reply) {
        if matches!(reply, Reply::Refused(Refusal::Member(text)) if text.contains("force")) {
            self.nodes[node].is_leaving = false;
        }
    }

    fn candidates(&self, nodes: &[usize]) -> Vec<Candidate> {
        let staying = nodes.iter().map(|node| &self.nodes[*node]).filter(|node| !node.is_leaving);
        let candidate = |node: &SimNode| {
            let mut record =
                MemberPlacement { labels: node.placement.labels.clone(), ..MemberPlacement::default() };
            record.set_placed_as(node.placed_as.as_ref().map(NodeId::as_str));
            Candidate {
                id: node.settings.id.clone(),
                labels: record.labels,
                capacity: node.placement.capacity,
            }
        };
        staying.map(candidate).collect()
    }

    /// The last rules of the run.
    fn rules(&self) -> &Placement {
        &self.nodes[0].next_placement.placement
    }

    /// The owners of each partition among the judged nodes.
    fn owners(&self) -> Vec<(PartitionId, Vec<NodeId>)> {
        let (rules, candidates) = (self.rules(), self.candidates(&self.judged_nodes()));
        rules
            .partitions()
            .iter()
            .enumerate()
            .map(|(number, id)| (*id, rules.owners(number, &candidates)))
            .collect()
    }

    /// The number of replicas in the cluster, those of the keys without a rule included.
    pub(super) fn replica_count(&self) -> usize {
        let nodes = self.judged_nodes().len();
        // Any node may keep a partition that no node can own.
        let replicas =
            self.owners().into_iter().map(|(_, owners)| if owners.is_empty() { nodes } else { owners.len() });
        nodes + replicas.sum::<usize>()
    }

    /// Receives the disks of all nodes that [`Order::ReadDisks`] requested, and sees whether the cluster has settled.
    pub fn disks_read(&mut self, at: Duration, disks: Vec<Dump>) {
        for (node, disk) in self.nodes.iter_mut().zip(&disks) {
            node.placed_as = disk.placed.as_ref().and_then(|placed| placed.placed_as.clone());
        }
        let judged = self.judged_nodes();
        let disks = disks.into_iter().enumerate().filter(|(node, _)| judged.contains(node));
        let running: BTreeMap<String, Dump> =
            disks.map(|(node, disk)| (self.nodes[node].name.clone(), disk)).collect();
        let is_complete = self.remove_absent_members(at, &running);
        self.remove_absent_laggards(at);
        let in_sync = is_complete && self.unsettled(&running).is_none() && self.oracle.agree(&running);
        self.compared(at, in_sync && self.unanswered().is_none());
    }

    /// Removes members that will not return, as an operator would: they still own partitions. A removal does not last if its
    /// node had missed the member's last start. Returns whether there are none.
    fn remove_absent_members(&mut self, at: Duration, running: &BTreeMap<String, Dump>) -> bool {
        let absent = running.iter().find_map(|(node, disk)| {
            let id = disk.placed.as_ref()?.down.iter().find(|id| !running.contains_key(id.as_str()))?;
            Some((self.number(node), id.clone()))
        });
        let Some((node, id)) = absent else { return true };
        if at >= self.partitions.next_removal {
            self.partitions.next_removal = at + REMOVAL_INTERVAL;
            self.send_request(
                at,
                node,
                ClientRequest::operator("remove", Request::Remove { id, force: true }),
            );
        }
        false
    }

    /// Removes members that will not return at the nodes that wait for new rules, as `docs/sites.md` tells the operator.
    fn remove_absent_laggards(&mut self, at: Duration) {
        let mut waiting = self.judged_nodes();
        waiting.retain(|node| self.nodes[*node].settings.next_rules.is_some());
        if waiting.is_empty() || at < self.partitions.next_removal {
            return;
        }
        self.partitions.next_removal = at + REMOVAL_INTERVAL;
        for node in waiting {
            self.remove_missed_departures(at, node);
        }
    }

    /// A move or a departure that has not ended. A partition that no node can own stays where it is.
    fn unsettled(&self, running: &BTreeMap<String, Dump>) -> Option<String> {
        let disks: Vec<(&str, &Dump)> = running.iter().map(|(node, disk)| (node.as_str(), disk)).collect();
        let (unowned, owned): (Vec<_>, Vec<_>) =
            self.owners().into_iter().partition(|(_, owners)| owners.is_empty());
        let misplaced = owned.iter().find_map(|(id, owners)| {
            placed::misplaced(*id, &owners.iter().map(NodeId::as_str).collect::<BTreeSet<_>>(), &disks)
        });
        let can_leave = |(node, disk): &&(&str, &Dump)| {
            self.nodes[self.number(node)].is_leaving
                && unowned.iter().all(|(id, _)| disk.replica(*id).is_none())
        };
        misplaced.or_else(|| disks.iter().find(can_leave).map(|(node, _)| format!("{node} has not left")))
    }

    /// A request about a key that has no reply yet, with its node.
    fn unanswered(&self) -> Option<(usize, Finding)> {
        let (node, key) =
            self.clients.pending.values().find_map(|request| Some((request.node, request.key.as_ref()?)))?;
        Some((node, Finding::of_key(REPLY, key, "a request got no reply")))
    }

    /// Judges the partitions at the end of a phase.
    pub(super) fn judge_placement(&mut self, at: Duration, phase: Phase, running: &BTreeMap<String, Dump>) {
        if !self.oracle.has_rules() {
            return;
        }
        let site = Site::Phase(phase);
        if let Some(text) = self.unsettled(running) {
            let code = if matches!(self.progress, RunState::Over) { L_MOVE } else { HELD };
            self.report(at, site, None, Finding::new(code, text));
        }
        if let Some((node, finding)) = self.unanswered() {
            self.report(at, site, Some(node), finding);
        }
        let imports_into_partitions = self.imports_only_into_partitions();
        for (node, disk) in running {
            let outside = imports_into_partitions.then(|| placed::judge_seen(disk, &self.policies));
            if let Some(finding) = placed::judge_keys(disk).or(outside.flatten()) {
                self.report(at, site, Some(self.number(node)), finding);
            }
        }
    }

    /// Whether the run has imports, and had its last partitions from the beginning.
    fn imports_only_into_partitions(&self) -> bool {
        let steps = || self.scenario.timeline.iter();
        steps().any(|timed| matches!(timed.step, Step::ImportSparse { .. }))
            && steps().all(|timed| {
                timed.at.is_zero() || !matches!(timed.step, Step::Placement(PlacementStep::Rules(_)))
            })
    }

    /// Reads a key of each partition at each node. `crashed` has just lost its power, so the others still take it for alive.
    pub(super) fn read_all_partitions(&mut self, at: Duration, crashed: Option<usize>) {
        let owners = self.owners().into_iter();
        let keys =
            Vec::from_iter(owners.filter_map(|(id, owners)| Some((key_in(self.rules(), id)?, owners))));
        for node in self.judged_nodes().into_iter().filter(|node| Some(*node) != crashed) {
            for (key, owners) in &keys {
                // A metered owner whose relay has crashed dials only after its next probe.
                let can_answer = |owner: usize| {
                    crashed.is_none_or(|crashed| owner != crashed && !self.awaits_call(node, owner))
                };
                if owners.iter().any(|owner| can_answer(self.number(owner.as_str()))) {
                    self.send_key_request(at, node, key, ExpectedReply::Served, |key| Request::Get { key });
                }
            }
        }
    }
}

/// A key of a partition.
fn key_in(rules: &Placement, partition: PartitionId) -> Option<Vec<u8>> {
    const TRIES_MAX: usize = 100_000;
    let prefix = &rules.rule_of(rules.number(partition)?).prefix;
    let mut keys = (0..TRIES_MAX).map(|number| [prefix, format!("nobody/{number}").as_bytes()].concat());
    keys.find(|key| rules.partition_of(key) == partition)
}
