//! Asks all nodes for their status while no fault begins or ends, and passes the answers to [`crate::check::health`].
//!
//! A round may meet a change whose news is still on its way. An error therefore counts only if two rounds in a row find it.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use reknit::internals::model::{Reply, Request, Status};

use super::Harness;
use super::clock_bounds::clock_bounds;
use super::progress::RunState;
use crate::check::health::{ClusterHealth, MemberHealth};
use crate::check::promises::HEALTH;
use crate::check::{Finding, Site};
use crate::scenario::Step;
use crate::world::order::Order;

/// Minimum time from a fault to a round, and between two rounds. Rounds become rarer while nothing happens.
const ROUND_INTERVAL: Duration = Duration::from_secs(10);
/// The ids of these requests. They are no requests of clients, so no other check sees them.
const ROUND_IDS: std::ops::Range<u64> = 1 << 38..1 << 39;
/// The beginnings of the names of events after which nodes have news for each other.
const UNSETTLING_EVENTS: [&str; 6] = ["time-", "member-", "level-", "record-", "forgotten-", "disk-"];

#[derive(Debug, Default)]
pub(super) struct HealthMonitor {
    next_round: Duration,
    requests: u64,
    /// The nodes that have not answered in this round, by the id of their request.
    open: BTreeMap<u64, usize>,
    answers: BTreeMap<usize, Box<Status>>,
    /// The time of the last fault before this round.
    upset_at: Duration,
    /// The time of the last of [`UNSETTLING_EVENTS`].
    unsettled_at: Duration,
    /// The errors of the last round, by node.
    suspected: BTreeSet<(usize, String)>,
    has_failed: bool,
}

impl HealthMonitor {
    pub fn note_event(&mut self, at: Duration, name: &str) {
        if UNSETTLING_EVENTS.iter().any(|start| name.starts_with(start)) {
            self.unsettled_at = at;
            self.suspected.clear();
        }
    }
}

impl Harness {
    /// Begins a round in place of a wait, or ends the wait in time for the next one.
    pub(super) fn with_health_round(&mut self, at: Duration, order: Order) -> Order {
        let Order::Until(until) = order else { return order };
        if !self.orders.is_empty() {
            return order;
        }
        if self.health.next_round <= at {
            self.begin_health_round(at);
        }
        self.orders.pop_front().unwrap_or(Order::Until(until.min(self.health.next_round)))
    }

    fn begin_health_round(&mut self, at: Duration) {
        let upset_at = self.last_upset(at);
        if std::mem::replace(&mut self.health.upset_at, upset_at) != upset_at {
            self.health.suspected.clear();
        }
        self.health.open.clear();
        self.health.answers.clear();
        if at < upset_at + ROUND_INTERVAL {
            self.health.next_round = upset_at + ROUND_INTERVAL;
            return;
        }
        self.health.next_round = at + ROUND_INTERVAL.max((at - upset_at) / 4);
        // A request would cause a crash that waits for the next turn.
        let is_held = self.nodes.iter().any(|node| node.is_crash_armed || node.is_paused);
        if is_held || self.health.has_failed || matches!(self.progress, RunState::Expectations { .. }) {
            return;
        }
        for node in self.judged_nodes() {
            let id = ROUND_IDS.start + self.health.requests;
            self.health.requests += 1;
            self.health.open.insert(id, node);
            self.orders.push_back(Order::Request { node, id, request: Request::Status });
        }
    }

    /// Returns whether the reply belongs to a round.
    pub(super) fn take_health_reply(&mut self, at: Duration, id: u64, reply: &Reply) -> bool {
        if let Reply::Status(status) = reply
            && let Some(node) = self.health.open.remove(&id)
        {
            self.judge_queues(at, node, status);
            self.health.answers.insert(node, status.clone());
            if self.health.open.is_empty() && self.last_upset(at) == self.health.upset_at {
                self.judge_health(at);
            }
        }
        ROUND_IDS.contains(&id)
    }

    fn judge_health(&mut self, at: Duration) {
        let answers = std::mem::take(&mut self.health.answers);
        let truth = self.true_health(at, &answers);
        let (mut errors, mut if_connected) = (BTreeSet::new(), Vec::new());
        for ((node, status), me) in answers.iter().zip(&truth.members) {
            errors.extend(truth.judge_alone(me, &status.troubles).into_iter().map(|text| (*node, text)));
            if_connected
                .extend(truth.judge_connected(me, &status.troubles).into_iter().map(|text| (*node, text)));
        }
        if !if_connected.is_empty() && self.have_all_news(at, &answers) {
            errors.extend(if_connected);
        }
        if let Some((node, text)) = errors.intersection(&self.health.suspected).next().cloned() {
            self.health.has_failed = true;
            self.report(at, Site::Reply, Some(node), Finding::new(HEALTH, text));
        }
        self.health.suspected = errors;
    }

    fn true_health(&self, at: Duration, answers: &BTreeMap<usize, Box<Status>>) -> ClusterHealth {
        let mut members = Vec::new();
        for (&number, status) in answers {
            let node = &self.nodes[number];
            members.push(MemberHealth {
                id: node.settings.id.clone(),
                wall: self.now(number, at).wall.0.min(1 << 60) as i64,
                clock_lead: self
                    .clock(number, at)
                    .wall
                    .0
                    .wrapping_sub(self.now(number, at).wall.0)
                    .cast_signed(),
                settings: [node.settings.policies.digest(), node.placement.placement.digest()],
                has_quarantine: !status.quarantined.is_empty(),
            });
        }
        let clocks = &self.scenario.clocks;
        let models = clocks.nodes.iter().map(|(_, model)| model).chain([&clocks.all]);
        let errors = models.map(|it| it.granularity + at.mul_f64(it.drift_ppm.unsigned_abs() as f64 / 1e6));
        let clock_error = 2 * errors.max().unwrap_or_default();
        let bounds = clock_bounds(&self.scenario, std::slice::from_ref(&self.nodes[0].settings));
        let has = |is_it: fn(&Step) -> bool| self.scenario.timeline.iter().any(|timed| is_it(&timed.step));
        ClusterHealth {
            members,
            drift_max: bounds.drift_max,
            clock_error,
            had_wrong_clock: bounds.behind_max + bounds.ahead_max + clock_error > bounds.drift_max,
            has_frozen_clock: self.membership.calm_since.is_none() && has(|it| matches!(it, Step::Freeze(_))),
            has_only_servers: !self.has_sites(),
            had_corruption: has(Step::may_corrupt),
        }
    }

    /// Whether the nodes that have answered are the only running ones, and have had the time to tell each other everything.
    fn have_all_news(&self, at: Duration, answers: &BTreeMap<usize, Box<Status>>) -> bool {
        let nodes = || answers.keys().copied();
        let running =
            (0..self.nodes.len()).filter(|node| self.is_on(*node) && self.nodes[*node].copy.is_none());
        if !running.eq(nodes()) || answers.values().any(|status| status.alive_count != answers.len()) {
            return false;
        }
        let are_connected = match self.has_sites() {
            true => {
                nodes().all(|one| nodes().all(|other| one >= other || self.are_in_touch(at, [one, other])))
            }
            false => self.membership.calm_since.is_some() || !nodes().any(|it| self.is_disturbed(it, at)),
        };
        let slowest_turn = self.nodes.iter().map(|node| node.disk.persist_max()).max().unwrap_or_default();
        let hop =
            self.slowest_timing().probe_interval + self.scenario.network.delay.greatest() + slowest_turn;
        let links = if self.has_sites() { self.unrest() + self.link_time() } else { Duration::ZERO };
        // A node looks for due questions once a second. It may need two exchanges, the second one with witnesses.
        let needed = Duration::from_secs(5) + 8 * hop + links;
        are_connected && self.health.upset_at.max(self.health.unsettled_at) + needed <= at
    }
}
