//! The harness around the nodes of one run: network, clocks, disk timing, faults, clients and checks.
//!
//! Everything it does is a function of the scenario, the seed, and the world's reports in their order.

mod calls;
mod certificates;
mod clients;
mod clock_bounds;
mod collections;
mod copies;
mod delays;
mod details;
mod expectations;
mod health;
mod identities;
mod judge;
mod levels;
mod losses;
mod monitors;
mod moves;
mod nodes;
mod notary;
mod observations;
mod outages;
mod partitions;
mod phases;
mod progress;
mod refereeing;
mod refusals;
mod refused_steps;
mod repairs;
pub(super) mod script;
mod sites;
mod steps;
pub(super) mod witness;

pub(crate) use repairs::RepairedDisk;
use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use reknit::internals::model::TimeBase;
use reknit::internals::model::{Address, Instant, Now, Policies};

use super::cables::{Cables, cables};
use super::order::Order;
use super::result::{RunResult, STEPS_REFUSED};
use super::settings;
use crate::check::bounded::Sizes;
use crate::check::version_names::VersionNames;
use crate::check::{Finding, Phase, Site, Violation, promises};
use crate::links::SimLinks;
use crate::oracle::VIOLATIONS_MAX;
use crate::oracle::groups::Groups;
use crate::referee::SharedReferee;
use crate::referee::collections::NodeHistories;
use crate::scenario::{CheckedNodes, OnCrash, Scenario, Step};
use crate::trace::{Trace, TraceDetail, TraceEvent};
use monitors::{
    Clients, CollectionMonitor, DetailMonitor, LevelMonitor, MembershipMonitor, PartitionMonitors, Traffic,
};
use nodes::{NodePower, SimNode};
use progress::{Inspection, RunState};
use script::Script;

pub use monitors::{NewCollection, Transmission};
pub use nodes::NodeStart;

/// Everything around the nodes of one run.
#[derive(Debug)]
pub struct Harness {
    /// The links between the nodes.
    pub links: SimLinks,
    /// All events so far.
    pub trace: Trace,
    scenario: Scenario,
    /// The policies by which the checks judge.
    policies: Policies,
    cables: Cables,
    identities: identities::Identities,
    seed: u64,
    limits: RunLimits,
    nodes: Vec<SimNode>,
    script: Script,
    progress: RunState,
    /// Orders for the current instant.
    orders: VecDeque<Order>,
    /// The purposes of the inspections that are ordered but not done yet, oldest first.
    inspections: VecDeque<Inspection>,
    clients: Clients,
    calls: calls::StoreCalls,
    traffic: Traffic,
    membership: MembershipMonitor,
    collections: CollectionMonitor,
    levels: LevelMonitor,
    /// The sizes of disks and messages.
    pub sizes: Sizes,
    /// Collects details for trace observers that want them.
    details: Option<DetailMonitor>,
    partitions: PartitionMonitors,
    oracle: Groups,
    referee: SharedReferee,
    refusals: refusals::RefusalMonitor,
    refused_steps: refused_steps::RefusedSteps,
    health: health::HealthMonitor,
    event_counts: expectations::EventCounts,
    outages: outages::Outages,
    delays: delays::DelayMonitor,
    histories: NodeHistories,
    version_names: VersionNames,
    witness: witness::RunWitness,
    /// Violations found by the harness itself.
    violations: Vec<Violation>,
    converged_after: Option<Duration>,
    /// Whether a node panicked or failed, which ends the run.
    has_node_failed: bool,
    /// Whether clients use hashes, sets and the like.
    has_collections: bool,
    /// Whether nodes evict or run a Sentinel. Their stores then also run between the calls of clients.
    has_standing_tasks: bool,
}

/// Reasons to end a run early.
#[derive(Debug, Default)]
struct RunLimits {
    /// Virtual time at which the run ends.
    until: Option<Duration>,
    /// Set by the user to interrupt the run.
    stop: Option<Arc<AtomicBool>>,
    /// Whether the first violation ends the run.
    stops_at_violation: bool,
}

impl Harness {
    /// Prepares a run of `scenario` with all random draws from `seed`. With `until`, the run ends at that
    /// virtual time.
    pub fn new(scenario: &Scenario, seed: u64, until: Option<Duration>, mut trace: Trace) -> Harness {
        let names: Vec<String> = scenario.all_nodes().cloned().collect();
        let settings = settings::settings(scenario);
        let bounds = clock_bounds::clock_bounds(scenario, &settings);
        let policies = scenario.last_policies();
        trace.record_detail(Duration::ZERO, None, &TraceDetail::Policies(&policies));
        trace.record_detail(Duration::ZERO, None, &TraceDetail::DriftMax(settings[0].clock_drift_max));
        let oracle = Groups::new(&scenario.placements().collect::<Vec<_>>(), &policies, bounds);
        let witness = witness::RunWitness::of(scenario, &settings[0]);
        let restarts = scenario.timeline.iter().filter(|it| matches!(it.step, Step::Restart(_)));
        let sizes =
            Sizes::new(scenario.end()).with_restarts(restarts.count(), names.len(), &settings[0].bounds);
        let nodes = names.iter().zip(settings);
        let has_collections = !collections::reads_of(scenario).is_empty();
        let referee = SharedReferee::new(policies.clone());
        referee.lock().calls.are_used = has_collections;
        referee.lock().losses.undeleted = losses::undeleted_keys(scenario);
        referee.lock().losses.drift_max = bounds.drift_max;
        referee.lock().losses.caches = losses::caches(scenario);
        referee.lock().removals.have_clocks_drifted = !bounds.are_within_drift();
        Harness {
            links: SimLinks::new(&scenario.network, &names, seed),
            details: trace.wants_details().then(|| DetailMonitor::new(names.len())),
            trace,
            scenario: scenario.clone(),
            policies,
            cables: cables(scenario),
            identities: identities::Identities::default(),
            seed,
            limits: RunLimits { until, ..RunLimits::default() },
            nodes: nodes.map(|(name, settings)| SimNode::new(scenario, seed, name, settings)).collect(),
            script: Script::new(scenario),
            progress: RunState::Faults,
            orders: VecDeque::new(),
            inspections: VecDeque::new(),
            clients: Clients::default(),
            calls: calls::StoreCalls::default(),
            traffic: Traffic::default(),
            membership: MembershipMonitor::default(),
            collections: CollectionMonitor::default(),
            levels: LevelMonitor::default(),
            sizes,
            partitions: PartitionMonitors::default(),
            oracle,
            referee,
            refusals: refusals::RefusalMonitor::default(),
            refused_steps: refused_steps::RefusedSteps::of(scenario),
            health: health::HealthMonitor::default(),
            event_counts: expectations::EventCounts::default(),
            outages: outages::Outages::default(),
            delays: delays::DelayMonitor::of(scenario),
            histories: NodeHistories::of(scenario),
            has_collections,
            has_standing_tasks: scenario.sets("cache_limits") || scenario.sets("redis_port"),
            version_names: VersionNames::default(),
            witness,
            violations: Vec::new(),
            converged_after: None,
            has_node_failed: false,
        }
    }

    /// Ends the run without a verdict as soon as `stop` is set.
    pub fn stop_at(&mut self, stop: Arc<AtomicBool>) {
        self.limits.stop = Some(stop);
    }

    /// Ends the run after the first violation.
    pub fn stop_at_violation(&mut self) {
        self.limits.stops_at_violation = true;
    }

    /// Whether the run must end now, before the end of the scenario.
    pub fn is_cut_short(&self) -> bool {
        let is_stopped = self.limits.stop.as_ref().is_some_and(|stop| stop.load(Ordering::Relaxed));
        let has_violation = || !self.violations.is_empty() || self.oracle.has_violations();
        self.has_node_failed || is_stopped || self.limits.stops_at_violation && has_violation()
    }

    /// Whether the engines flush every few turns. They do with every third seed, and with the own seed of a written scenario.
    pub(crate) fn flushes_often(&self) -> bool {
        self.seed % 3 == 1
            || self.scenario.seed == Some(self.seed) && !self.scenario.name.starts_with("random")
    }

    /// The seed of all random draws.
    pub fn seed(&self) -> u64 {
        self.seed
    }

    /// The effect of a crash on unsynced writes.
    pub fn on_crash(&self) -> OnCrash {
        self.scenario.disks.on_crash
    }

    /// Names of all nodes, in the order of their numbers.
    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.nodes.iter().map(|node| node.name.as_str())
    }

    /// Number of the node called `name`.
    pub fn node_called(&self, name: &str) -> Option<usize> {
        self.nodes.iter().position(|node| node.name == name)
    }

    /// Number of the node that listens at `address`.
    pub fn node_at(&self, address: &Address) -> Option<usize> {
        let listens = |node: &usize, at: &Address| self.nodes[*node].config.advertise_address == *at;
        if let Some((id, address)) = reknit::internals::protocol::link::named_address(address) {
            return self.node_called(id.as_str()).filter(|node| listens(node, &address));
        }
        (0..self.nodes.len())
            .filter(|node| listens(node, address))
            .min_by_key(|node| (self.nodes[*node].copy.is_some(), !self.is_on(*node)))
    }

    /// The nodes that the checks expect to be in sync: all running members. A removed node is a member again once it restarts or
    /// returns, and at the latest when the faults end.
    pub fn judged_nodes(&self) -> Vec<usize> {
        let is_judged = |node: &SimNode| node.power == NodePower::On && !node.is_removed;
        (0..self.nodes.len()).filter(|&node| is_judged(&self.nodes[node])).collect()
    }

    /// The nodes whose disks the next inspection reads.
    pub(crate) fn inspected_nodes(&self) -> Vec<usize> {
        let mut nodes = self.judged_nodes();
        if let Some(Inspection::Count(expected)) = self.inspections.front() {
            nodes.extend(self.nodes_at(&expected.place).into_iter().filter(|node| self.is_on(*node)));
            nodes.sort_unstable();
            nodes.dedup();
        }
        nodes
    }

    /// The nodes that an expectation reads. The nodes of a restored copy are another cluster.
    fn nodes_at(&self, place: &CheckedNodes) -> Vec<usize> {
        let is_read = |node: &usize| self.is_on(*node) && self.nodes[*node].copy.is_none();
        match place {
            CheckedNodes::Node(name) => vec![self.number(name)],
            CheckedNodes::Everywhere => (0..self.nodes.len()).filter(is_read).collect(),
        }
    }

    /// Whether a node has power.
    pub fn is_on(&self, node: usize) -> bool {
        self.nodes[node].power == NodePower::On
    }

    /// The state of a node as summaries name it.
    pub fn state_name(&self, node: usize) -> &'static str {
        self.nodes[node].state_name()
    }

    /// The time that the clocks of a node's machine show.
    pub fn clock(&self, node: usize, at: Duration) -> Now {
        let node = &self.nodes[node];
        node.clock.now(at, node.started_at)
    }

    /// The time by which a node goes. The judge checks it against the clocks, and all other checks take it as given.
    pub fn now(&self, node: usize, at: Duration) -> Now {
        self.nodes[node].time_base.time_at(self.clock(node, at))
    }

    /// Whether the kernel of a node says that its clock is synchronized.
    pub fn is_synchronized(&self, node: usize) -> bool {
        self.scenario.clocks.synchronized.contains(&self.nodes[node].name)
    }

    /// The time of a node has this base from now on.
    pub fn set_time_base(&mut self, at: Duration, node: usize, base: TimeBase) {
        let moves = base.time_at(self.clock(node, at)) != self.now(node, at);
        if moves {
            self.note_wall(at, node);
        }
        self.nodes[node].time_base = base;
        if moves {
            self.note_wall(at, node);
            self.health.note_event(at, "time-moved");
        }
    }

    /// The virtual time at which a node's monotonic clock will show `mono`.
    pub fn when(&self, node: usize, mono: Instant) -> Duration {
        let node = &self.nodes[node];
        node.clock.when(mono, node.started_at)
    }

    /// Ends the run and returns its result.
    ///
    /// # Errors
    /// The trace could not be written.
    pub fn finish(mut self, at: Duration) -> std::io::Result<RunResult> {
        for finding in self.sizes.judge() {
            self.report(at, Site::Phase(Phase::Quiet), None, finding);
        }
        self.judge_ended_calls(at);
        self.judge_history(at);
        let mut violations = std::mem::take(&mut self.violations);
        for mut violation in self.oracle.violations() {
            violation.text = self.version_names.rewrite(violation.key.as_ref(), &violation.text);
            let event = TraceEvent::Broken { code: violation.code, text: &violation.text };
            let node = violation.node.as_ref().and_then(|name| self.node_called(name));
            self.trace.record(violation.at, node, &event);
            violations.push(violation);
        }
        violations.sort_by_key(|violation| violation.at);
        let links = self.links.counts;
        let own = [
            ("frames_sent", links.sent),
            ("frames_lost", links.lost),
            ("frames_cut", links.cut),
            ("frames_duplicated", links.duplicated),
            ("frames_corrupted", links.corrupted),
            ("frames_late", links.tail),
            ("frames_clogged", links.clogged),
            ("frames_overflowed", links.overflowed),
            ("frame_bytes", self.traffic.frame_bytes),
            ("data_frames", self.traffic.data_frames),
            ("requests", self.clients.requests),
            ("requests_unreachable", self.clients.unreachable),
        ];
        let link_bytes = self
            .cables
            .values()
            .filter(|it| !it.link.is_mutual)
            .map(|it| it.bytes)
            .reduce(u64::saturating_add);
        let counts =
            own.into_iter().chain(link_bytes.map(|bytes| ("site_bytes", bytes))).chain(self.oracle.counts());
        let refused = Some((STEPS_REFUSED, self.refused_steps.count)).filter(|(_, count)| *count > 0);
        let mut counts = counts.chain(refused).map(|(name, count)| (name.to_owned(), count)).collect();
        self.referee.lock().shares.count_in(&mut counts);
        Ok(RunResult {
            is_complete: matches!(self.progress, RunState::Over) && !self.has_node_failed,
            converged_after: self.converged_after,
            counts,
            largest: self.sizes.largest(),
            events: self.trace.events(),
            trace_hash: self.trace.finish()?,
            virtual_time: at,
            violations,
            refused_steps: self.refused_steps.descriptions,
        })
    }

    /// Reports a violation that the harness found itself. Without `node`, the whole cluster violated the
    /// promise.
    fn report(&mut self, at: Duration, site: Site, node: Option<usize>, finding: Finding) {
        let Finding { code, key, text } = finding;
        debug_assert!(promises::is_known(code), "{code} is not a promise");
        self.trace.record(at, node, &TraceEvent::Broken { code, text: &text });
        if self.violations.len() < VIOLATIONS_MAX {
            let node = node.map(|node| self.nodes[node].name.clone());
            self.violations.push(Violation { code, site, at, node, key, text });
        }
    }
}

#[cfg(test)]
#[path = "harness_tests.rs"]
mod tests;
