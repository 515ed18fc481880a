//! Moves a run through its phases, and gives the world the orders for each phase.
//!
//! 1. Clients send requests while faults happen.
//! 2. All faults end. The replicas converge and stay in sync.
//! 3. All nodes lose their power at once and converge again.
//! 4. The nodes are idle.
//! 5. One node crashes and restarts. The others must notice both.
//! 6. The scenario's own checks run.
//!
//! Sites skip 3 and 4, whose counts of frames assume a fast network. Their bytes are judged instead. Most generated runs
//! [skip](LastPhase) 3 to 5.

use std::collections::BTreeMap;
use std::time::Duration;

use reknit::internals::model::Request;
use reknit::internals::node::settings::Timing;

use super::Harness;
use super::clients::ClientRequest;
use super::moves::{MOVES_INTERVAL, MOVES_MAX};
use super::nodes::{NodePower, SimNode};
use super::progress::{IdlePeriod, Inspection, RunState};
use super::script::Cue;
use crate::check::links::LinkWork;
use crate::check::{Dump, Finding, Phase, Site, membership, promises};
use crate::random::{self, MomentRng};
use crate::scenario::{Boundary, Expectation, LastPhase, Step};
use crate::trace::TraceEvent;
use crate::world::order::Order;
use crate::world::requests::ExpectedReply;
use crate::world::settings::convergence_bound;

/// Interval between two comparisons of the replicas while they converge.
const COMPARE_INTERVAL: Duration = Duration::from_millis(50);
/// The faults last at most this much longer than the last step, so that its reply can arrive.
const LAST_REPLY_PATIENCE: Duration = Duration::from_secs(1);
/// Upper limit of the time for which replicas must stay in sync. It matters if the scenario configures long
/// intervals.
const OBSERVATION_MAX: Duration = Duration::from_secs(60);
/// Duration of the phase in which no node may request a pull stream, in probe intervals. Each probe says what its
/// sender has seen, so a node that lacks data would request a stream.
pub(super) const NO_PULL_PROBES: u32 = 10;
/// Maximum time from the last restart until the last delete or expired version is garbage-collected. Covers the
/// grace period, the longest time to live, and the greatest difference between two clocks.
pub(super) const COLLECTION_MAX: Duration = Duration::from_secs(180);
/// Typical size of an entry in a stream.
const ENTRY_BYTES: u64 = 100;
/// Time that the requests of the scenario's own checks may take.
const EXPECTATIONS_MAX: Duration = Duration::from_secs(1);

impl Harness {
    /// Returns the next order for the world at virtual time `at`.
    pub fn next(&mut self, at: Duration) -> Order {
        self.show_true_time(at);
        loop {
            if self.is_cut_short() {
                return Order::Over;
            }
            if let Some(order) = self.orders.pop_front() {
                self.identities.follow(&order);
                self.witness_order(at, &order);
                return order;
            }
            if let Some(order) = self.order_final_reads(at) {
                return order;
            }
            let Some(order) = self.order_for_calls(at).or_else(|| self.advance(at)) else { continue };
            let order = self.until_next_round(at, order);
            let order = self.with_health_round(at, self.until_restart(at, order));
            let Some(until) = self.limits.until else { return order };
            return match order {
                Order::Until(_) if at >= until => Order::Over,
                Order::Until(next) => Order::Until(next.min(until)),
                other => other,
            };
        }
    }

    /// Returns the next order. Returns `None` if it only changed `progress` or queued orders; the caller then tries
    /// again.
    fn advance(&mut self, at: Duration) -> Option<Order> {
        match self.progress {
            RunState::Faults => return self.follow_script(at),
            RunState::Converging { ref mut compare_at, .. } => {
                if at < *compare_at {
                    return Some(Order::Until(*compare_at));
                }
                if self.oracle.has_rules() {
                    *compare_at = at + MOVES_INTERVAL;
                    return Some(Order::ReadDisks);
                }
                *compare_at = at + COMPARE_INTERVAL * if self.scenario.sites.are_used() { 20 } else { 1 };
                return Some(Order::Compare);
            }
            RunState::Settling { until }
            | RunState::InSync { until, .. }
            | RunState::NoPulls { until, .. }
            | RunState::Idle(IdlePeriod { until, .. })
            | RunState::Detecting { until, .. }
                if at < until =>
            {
                return Some(Order::Until(until));
            }
            RunState::Settling { .. } => self.settled(at),
            RunState::InSync { phase, .. } => return Some(self.inspect(Inspection::Judge(phase))),
            RunState::NoPulls { since, .. } => {
                self.judge_pulls(at, since);
                self.begin_late_phases(at);
            }
            RunState::Idle(period) => return self.end_idle_period(at, period),
            RunState::Detecting { node, phase, .. } => {
                return Some(self.inspect(Inspection::Detected { node, phase }));
            }
            RunState::Expectations { until } => {
                if !self.clients.pending.is_empty() && at < until {
                    return Some(Order::Until(at + COMPARE_INTERVAL));
                }
                (0..self.nodes.len()).for_each(|node| self.lose_requests(at, node));
                self.progress = RunState::Over;
            }
            RunState::Over => return Some(Order::Over),
        }
        None
    }

    fn follow_script(&mut self, at: Duration) -> Option<Order> {
        if let Some(next) = self.script.peek().filter(|next| next.at > at) {
            return Some(Order::Until(next.at));
        }
        match self.script.pop().map(|timed| timed.cue) {
            Some(Cue::Start(node)) if self.nodes[node].power == NodePower::NeverStarted => {
                self.orders.push_back(Order::Start(node));
            }
            Some(Cue::Start(_)) => {}
            Some(Cue::Step(step)) => {
                self.judge_space(at, &step);
                self.note_outage(at, &step);
                self.execute_and_follow(at, step);
            }
            None if self.awaits_last_reply(at) => return Some(Order::Until(at + COMPARE_INTERVAL)),
            None => self.end_faults(at),
        }
        None
    }

    /// Whether the story expects a reply from a node that the end of the faults would restart for its release or its rules.
    fn awaits_last_reply(&self, at: Duration) -> bool {
        let is_outdated = |number: usize| {
            let node = &self.nodes[number];
            self.levels.held.contains(&number)
                || node.rules_at_start != node.configured_rules(&self.scenario.config.policies)
        };
        let mut expected =
            self.clients.pending.values().filter(|request| request.expected != ExpectedReply::Any);
        self.scenario.timeline.last().is_some_and(|last| at < last.at + LAST_REPLY_PATIENCE)
            && expected.any(|request| is_outdated(request.node))
    }

    /// Returns the order to read all disks. `purpose` says what the result is used for.
    pub(super) fn inspect(&mut self, purpose: Inspection) -> Order {
        self.inspections.push_back(purpose);
        Order::Inspect
    }

    /// Repairs links, clocks, disks and processes.
    fn end_faults(&mut self, at: Duration) {
        self.record_phase(at, "heal");
        self.note_outage(at, &Step::Heal);
        self.note_end_of_faults(at);
        self.links.become_benign();
        self.show_cut_links(at);
        for (number, node) in self.nodes.iter_mut().enumerate() {
            (node.disk.slowdown, node.disk.stalls, node.disk.extra) = (1, 0.0, Duration::ZERO);
            node.isolate_on = None;
            node.clock.thaw();
            if std::mem::take(&mut node.is_crash_armed) {
                self.orders.push_back(Order::Disarm(number));
            }
            if std::mem::take(&mut node.is_paused) {
                self.orders.push_back(Order::Resume(number));
            }
        }
        self.witness_clocks(at);
        (0..self.nodes.len()).for_each(|node| self.readmit(node));
        self.stop_copies();
        self.finish_policies();
        self.start_all();
        self.finish_upgrade(at);
        self.finish_placement();
        let until = self.nodes.iter().map(|node| node.busy_until).max().unwrap_or_default();
        self.progress = RunState::Settling { until };
    }

    /// Counts a removed node that still runs as a member again: it refutes its removal as soon as it reaches the others. With
    /// placement rules, the operator restarts it instead.
    pub(super) fn readmit(&mut self, node: usize) {
        if self.is_on(node) && self.nodes[node].copy.is_none() && !self.oracle.has_rules() {
            self.nodes[node].is_removed = false;
        }
    }

    fn start_all(&mut self) {
        for (number, node) in self.nodes.iter().enumerate() {
            if node.power == NodePower::Off
                && !node.is_removed
                && !self.scenario.sites.away.contains(&node.name)
            {
                self.orders.push_back(Order::Start(number));
            }
        }
    }

    /// All turns that began before the end of the faults are over.
    fn settled(&mut self, at: Duration) {
        // One of these turns may have ended with an ordered crash, so its node has to start again.
        self.start_all();
        self.membership.calm_since = Some(at);
        self.begin_convergence(at, Phase::Quiet);
    }

    fn begin_convergence(&mut self, at: Duration, phase: Phase) {
        self.record_phase(at, phase.name());
        self.oracle.quiet_began(at);
        let allowed = self.scenario.check.iter().map(|expectation| match expectation {
            Expectation::Agree { within } => *within,
            _ => Duration::ZERO,
        });
        let bound = convergence_bound(&self.slowest_timing(), self.nodes.len())
            + self.copy_time(self.clients.requests);
        let bound = if self.has_sites() { self.link_time() } else { bound };
        let bound = if self.oracle.has_rules() { bound + MOVES_MAX } else { bound };
        let limit = at + bound.max(allowed.max().unwrap_or_default());
        self.progress = RunState::Converging { phase, since: at, compare_at: at, limit };
    }

    /// The world compared the records of [`Harness::judged_nodes`].
    pub fn compared(&mut self, at: Duration, in_sync: bool) {
        let RunState::Converging { phase, since, limit, .. } = self.progress else { return };
        self.oracle.compared(at, in_sync);
        if in_sync {
            let after_millis = (at - since).as_millis() as u64;
            self.trace.record(at, None, &TraceEvent::Agree { after_millis });
            if phase == Phase::Quiet {
                // A bootstrap ends only with the data of a member of the quorum. After lost disks, none of them may be left.
                self.remove_departed_members(at);
            }
            // Frames that are still in transit may start another pull stream. The replicas must stay in sync in spite
            // of it.
            // A replica also goes on asking one that is lost, until it calls that one down.
            let last_reason = self.links.last_arrival().max(self.traffic.lost_replicas_until);
            let mut until = last_reason.max(at) + self.observation_time();
            if self.judged_nodes().into_iter().any(|node| self.nodes[node].is_bootstrapping) {
                // A sync session may have brought the rows. The first copy still has to read the whole log.
                until += self.copy_time(self.clients.requests);
            }
            if self.judged_nodes().into_iter().any(|node| !self.missed_departures(node).is_empty()) {
                // A departure that a node has missed looks like a crash, and its suspicion has to run out.
                until = until.max(since + membership::calm_after(&self.slowest_timing()));
            }
            self.progress = RunState::InSync { phase, until };
        } else if at >= limit && phase == Phase::Quiet && self.frees_waiting_resyncs(at) {
            self.progress =
                RunState::Converging { phase, since, compare_at: at, limit: at + (limit - since) };
        } else if at >= limit + self.session_time() {
            if self.scenario.sites.are_used() {
                self.report(at, Site::Phase(phase), None, LinkWork::judge_time(limit - since));
            }
            // The inspection reports the differing keys. The later phases are skipped, because they require replicas
            // that are in sync.
            let order = self.inspect(Inspection::Judge(phase));
            self.orders.push_back(order);
            self.progress = RunState::Over;
        }
    }

    /// The further time for a difference that no stream knows of. A node compares with one peer in each interval.
    fn session_time(&self) -> Duration {
        let peers = u32::try_from(self.nodes.len() - 1).unwrap_or(u32::MAX);
        if self.oracle.may_await_sync_session() {
            self.slowest_timing().sync_interval * peers
        } else {
            Duration::ZERO
        }
    }

    /// Removes members whose departure a node has missed, as an operator would if its bootstrap waits for them. With placement
    /// rules, the operator always does.
    fn remove_departed_members(&mut self, at: Duration) {
        if self.oracle.has_rules() {
            return;
        }
        // A restored node that is left alone may wait for the rest of its resync, and has nobody to tell it of a departure.
        let is_alone = self.judged_nodes().len() == 1;
        let waits =
            |node: &SimNode| node.is_bootstrapping || node.is_new || is_alone && node.was_disk_replaced;
        let waiting = self.judged_nodes().into_iter().filter(|node| waits(&self.nodes[*node]));
        for node in waiting.collect::<Vec<_>>() {
            self.remove_missed_departures(at, node);
        }
    }

    /// Removes departed members once, as the event `resync-waits` tells an operator to. Returns whether there were any.
    fn frees_waiting_resyncs(&mut self, at: Duration) -> bool {
        let mut waiting = self.judged_nodes();
        waiting.retain(|node| {
            self.event_counts.has("resync-waits", *node) && !self.missed_departures(*node).is_empty()
        });
        if waiting.is_empty() || self.collections.has_freed_resyncs {
            return false;
        }
        self.collections.has_freed_resyncs = true;
        waiting.into_iter().for_each(|node| self.remove_missed_departures(at, node));
        true
    }

    /// Asks a node to remove the members of whose departure it may not have heard.
    pub(super) fn remove_missed_departures(&mut self, at: Duration, node: usize) {
        for member in self.missed_departures(node) {
            let request = Request::Remove { id: self.nodes[member].settings.id.clone(), force: true };
            self.send_request(at, node, ClientRequest::operator("remove", request));
        }
    }

    /// The nodes that have left or were removed, and that this one may still count as members.
    fn missed_departures(&self, node: usize) -> Vec<usize> {
        let is_absent = |node: &SimNode| node.power == NodePower::Left || node.is_removed;
        // A node logs nothing if it learns of a member that is down already, or from a restored disk.
        let may_be_known = |member: usize| {
            self.collections.gone.get(&(node, member)).is_none_or(Option::is_some)
                || self.nodes[node].was_disk_replaced
        };
        (0..self.nodes.len())
            .filter(|member| may_be_known(*member) && is_absent(&self.nodes[*member]))
            .collect()
    }

    /// A garbage collection has joined the concurrent versions of `keys` keys. These are writes, and every node may make them, so the
    /// replicas get the time to fetch them from each peer. Joins that never end get no time.
    pub(super) fn await_joined_versions(&mut self, at: Duration, keys: u64) {
        let timing = self.slowest_timing();
        let peers = u32::try_from(self.nodes.len() - 1).unwrap_or(u32::MAX);
        let copying = self.copy_time(keys).max(self.step_time()) * peers;
        let fetching = timing.catchup_interval + timing.probe_interval * 5 + copying;
        if self.may_collect(at)
            && let RunState::InSync { until, .. } = &mut self.progress
        {
            *until = (at + fetching.min(OBSERVATION_MAX)).max(*until);
        }
    }

    /// Whether something that the faults have left may still wait for its garbage collection.
    pub(super) fn may_collect(&self, at: Duration) -> bool {
        self.membership.calm_since.is_some_and(|since| at < since + COLLECTION_MAX)
    }

    /// Time to copy entries over one stream. With a stream credit of one entry, each takes a step.
    fn copy_time(&self, entries: u64) -> Duration {
        let Some(credit) = self.scenario.config.stream_credit else { return Duration::ZERO };
        let steps = entries * ENTRY_BYTES / u64::from(credit.max(1)).max(ENTRY_BYTES);
        self.step_time() * u32::try_from(steps).unwrap_or(u32::MAX)
    }

    /// One step of a stream takes a round trip and a persist.
    fn step_time(&self) -> Duration {
        self.scenario.network.delay.greatest() * 2 + self.scenario.disks.persist.greatest()
    }

    /// Time within which every node sends all data that it still has to send.
    pub(super) fn observation_time(&self) -> Duration {
        if self.scenario.sites.are_used() {
            let periods =
                self.scenario.sites.links.iter().filter_map(|link| link.online).map(|(_, period)| period);
            return self.unrest() + periods.max().unwrap_or_default();
        }
        let timing = &self.slowest_timing();
        // Includes the time to vote on the last timestamp collision and to replicate the vote result.
        let intervals = timing.sync_interval
            + timing.gossip_interval_max
            + timing.probe_interval * 5
            + timing.vote_max * 3;
        intervals.min(OBSERVATION_MAX)
    }

    /// The longest interval of each timer at any node.
    pub(super) fn slowest_timing(&self) -> Timing {
        let mut slowest = self.nodes[0].settings.timing.clone();
        for timing in self.nodes.iter().map(|node| &node.settings.timing) {
            slowest.probe_interval = slowest.probe_interval.max(timing.probe_interval);
            slowest.suspect_timeout = slowest.suspect_timeout.max(timing.suspect_timeout);
            slowest.gossip_interval_max = slowest.gossip_interval_max.max(timing.gossip_interval_max);
            slowest.sync_interval = slowest.sync_interval.max(timing.sync_interval);
            slowest.catchup_interval = slowest.catchup_interval.max(timing.catchup_interval);
        }
        slowest
    }

    /// The shortest interval of each timer at any node.
    pub(super) fn fastest_timing(&self) -> Timing {
        let mut fastest = self.nodes[0].settings.timing.clone();
        for timing in self.nodes.iter().map(|node| &node.settings.timing) {
            fastest.probe_interval = fastest.probe_interval.min(timing.probe_interval);
            fastest.gossip_interval_min = fastest.gossip_interval_min.min(timing.gossip_interval_min);
            fastest.gossip_interval_max = fastest.gossip_interval_max.min(timing.gossip_interval_max);
            fastest.sync_interval = fastest.sync_interval.min(timing.sync_interval);
            fastest.catchup_interval = fastest.catchup_interval.min(timing.catchup_interval);
        }
        fastest
    }

    /// Requires that no node requests a pull stream for a while.
    pub(super) fn begin_no_pulls(&mut self, at: Duration) {
        self.record_phase(at, "still");
        self.traffic.pulls = 0;
        let until = at + self.slowest_timing().probe_interval * NO_PULL_PROBES;
        self.progress = RunState::NoPulls { since: at, until };
    }

    /// Notes whether a later phase could see a garbage collection.
    pub(super) fn note_garbage(&mut self, at: Duration, records: &BTreeMap<usize, Dump>) {
        let has_garbage = |(node, disk): (&usize, &Dump)| {
            let soon = self.now(*node, at).wall.0 + OBSERVATION_MAX.as_millis() as u64;
            disk.with_partitions().values().flatten().any(|version| !version.is_live_at(soon))
        };
        self.collections.had_garbage = records.iter().any(has_garbage);
    }

    /// Begins the phases after the hold, or skips them. Garbage keeps them, because only the idle phase waits for its
    /// collection, and judges the result.
    pub(super) fn begin_late_phases(&mut self, at: Duration) {
        if self.scenario.last_phase == LastPhase::Hold && !self.collections.had_garbage {
            self.begin_expectations(at);
        } else if self.scenario.sites.are_used() {
            self.crash_one(at);
        } else {
            self.restart_all(at);
        }
    }

    /// Lets all nodes lose their power at once. The cluster must also converge from the data on its disks alone.
    fn restart_all(&mut self, at: Duration) {
        self.record_phase(at, "power-cycle");
        let nodes = self.judged_nodes();
        self.orders.extend(nodes.iter().map(|&node| Order::Crash(node, Boundary::BetweenTurns)));
        self.orders.extend(nodes.iter().map(|&node| Order::Start(node)));
        self.begin_convergence(at, Phase::Cold);
    }

    /// Begins the idle phase, in which nodes may still garbage-collect.
    pub(super) fn begin_idle(&mut self, at: Duration) {
        self.collections.completed_by = at + COLLECTION_MAX;
        self.begin_idle_period(at, false);
    }

    /// `was_equal` says whether the records of all nodes are byte-equal at the beginning.
    pub(super) fn begin_idle_period(&mut self, at: Duration, was_equal: bool) {
        self.record_phase(at, "idle");
        self.referee.lock().rows_written = 0;
        self.traffic.pulls = 0;
        self.progress = RunState::Idle(IdlePeriod {
            until: at + self.observation_time() * 2,
            data_frames_before: self.traffic.data_frames,
            frames_before: self.traffic.frames,
            was_equal,
        });
    }

    /// Checks an idle period that has ended. Begins another one instead if nodes may still garbage-collect. The
    /// records of the nodes are only equal after all nodes have garbage-collected.
    fn end_idle_period(&mut self, at: Duration, period: IdlePeriod) -> Option<Order> {
        let may_collect = at < self.collections.completed_by;
        let began = period.until.saturating_sub(self.observation_time() * 2);
        let written = self.scenario.config.disk_size.map_or(0, |_| self.referee.lock().rows_written);
        if may_collect && (self.collections.last >= began || written > 0) {
            self.begin_idle_period(at, false);
            return None;
        }
        if may_collect && self.traffic.data_frames > period.data_frames_before {
            return Some(self.inspect(Inspection::Collected));
        }
        if written > 0 {
            self.report(
                at,
                Site::Phase(Phase::Idle),
                None,
                Finding::new(promises::COST, format!("idle nodes wrote {written} rows")),
            );
        }
        self.judge_idle_traffic(at, period);
        self.judge_idle_data(at, period);
        Some(self.inspect(Inspection::Judge(Phase::Idle)))
    }

    /// Lets one node crash. All others must notice.
    pub(super) fn crash_one(&mut self, at: Duration) {
        let mut nodes = self.judged_nodes();
        let is_alone = nodes.len() < 2;
        // Without a hub, the others would rightly count each other as down.
        nodes.retain(|node| !self.is_hub(*node));
        if is_alone || nodes.is_empty() {
            self.begin_expectations(at);
            return;
        }
        let mut rng = MomentRng::new(random::key(self.seed, "death"), at, 0);
        let node = nodes[rng.below(nodes.len() as u64) as usize];
        self.record_phase(at, Phase::Death.name());
        self.orders.push_back(Order::Crash(node, Boundary::BetweenTurns));
        self.read_all_partitions(at, Some(node));
        let within = membership::crash_detected_within(&self.slowest_timing(), nodes.len());
        self.progress =
            RunState::Detecting { node, phase: Phase::Death, until: at + self.detection_time(within) };
    }

    /// Restarts the crashed node. All others must notice.
    pub(super) fn restart_one(&mut self, at: Duration, node: usize) {
        self.record_phase(at, Phase::Return.name());
        self.orders.push_back(Order::Start(node));
        let within = membership::return_detected_within(&self.slowest_timing(), self.nodes.len());
        self.progress =
            RunState::Detecting { node, phase: Phase::Return, until: at + self.detection_time(within) };
    }

    /// Sends a read to every node, and evaluates the scenario's own checks.
    pub(super) fn begin_expectations(&mut self, at: Duration) {
        self.record_phase(at, "check");
        self.progress = RunState::Expectations { until: at + self.detection_time(EXPECTATIONS_MAX) };
        self.read_from_all(at);
        self.begin_final_calls(at);
        for expectation in self.scenario.check.clone() {
            self.as_step(at, |harness| harness.expect(at, &expectation));
        }
    }

    fn record_phase(&mut self, at: Duration, name: &str) {
        self.trace.record(at, None, &TraceEvent::Phase { name });
    }
}
