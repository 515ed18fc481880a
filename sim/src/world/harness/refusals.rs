//! Gathers the reasons by which [`crate::check::refusals`] judges a refusal.

use std::collections::BTreeMap;
use std::time::Duration;

use reknit::internals::model::Mode;

use super::Harness;
use super::nodes::NodePower;
use crate::check::promises::NAMED;
use crate::check::refusals::{self, ADAPT_TIME_MAX, Needs, Reasons};
use crate::check::{Finding, Site};
use crate::scenario::Step;

/// The time for which a disk counts as full after its node last found it so.
const FULL_AGE_MAX: Duration = Duration::from_secs(2);
/// The time in which Sentinels leave a node, as docs/redis.md promises.
const FAILOVER_TIME_MAX: Duration = Duration::from_secs(10);

#[derive(Debug, Default)]
pub(super) struct RefusalMonitor {
    /// The open requests and calls of clients by id, each with the time of its start.
    open: BTreeMap<u64, (Duration, Needs)>,
    /// By node, the first and the last turn of its latest time with a full disk.
    full_at: BTreeMap<usize, [Duration; 2]>,
}

impl Harness {
    /// A client begins a request or a call.
    pub(super) fn expect_service(&mut self, at: Duration, id: u64, needs: Needs) {
        self.refusals.open.insert(id, (at, needs));
    }

    pub(super) fn note_full_disks(&mut self, at: Duration) {
        let full = std::mem::take(&mut self.referee.lock().full_disks);
        for node in full {
            let [first, last] = self.refusals.full_at.entry(node).or_insert([at; 2]);
            (*first, *last) = (if *last + FULL_AGE_MAX < at { at } else { *first }, at);
        }
    }

    /// The time since which the disk of a node has been full, if it was at this time or later.
    fn full_since(&self, node: usize, at: Duration) -> Option<Duration> {
        let [first, last] = *self.refusals.full_at.get(&node)?;
        (last + FULL_AGE_MAX >= at).then_some(first)
    }

    /// NAMED: a Sentinel that takes all writes itself sends no client to a full node. `reply` has a host and a port.
    pub(super) fn judge_referral(&self, at: Duration, asked: usize, reply: &str) -> Option<Finding> {
        let host = reply.split(' ').next()?;
        let since = self.full_since(self.node_called(host)?, at)?;
        let Reasons { is_read_only, lacks_data, is_disturbed, is_placed, .. } = self.reasons(asked, at);
        let is_excused = is_read_only
            || lacks_data
            || is_disturbed
            || is_placed
            || self.full_since(asked, since).is_some();
        let is_due = (since + FAILOVER_TIME_MAX).max(self.last_upset(at) + ADAPT_TIME_MAX) <= at;
        (is_due && !is_excused)
            .then(|| Finding::new(NAMED, format!("sends Sentinel clients to {host}, whose disk is full")))
    }

    /// A request or a call has ended, perhaps with the text of a refusal.
    pub(super) fn judge_service(&mut self, at: Duration, id: u64, node: usize, refusal: Option<&str>) {
        let Some(((began, needs), text)) = self.refusals.open.remove(&id).zip(refusal) else { return };
        let is_member = !self.nodes[node].is_removed && !self.nodes[node].is_leaving;
        let is_judged = is_member && self.last_upset(at) + ADAPT_TIME_MAX <= began;
        self.referee.lock().shares.add("refusals", is_judged);
        self.note_full_disks(at);
        if is_judged && let Some(finding) = refusals::judge(needs, text, self.reasons(node, began)) {
            self.report(at, Site::Reply, Some(node), finding);
        }
    }

    /// The last time at which a fault began or ended. All faults end with the timeline.
    pub(super) fn last_upset(&self, at: Duration) -> Duration {
        let faults = self.scenario.timeline.iter().filter(|timed| !timed.step.is_of_client());
        let starts = self.nodes.iter().map(|node| node.started_at);
        let all = faults.map(|timed| timed.at).chain(starts).chain([self.scenario.end()]);
        all.filter(|time| *time <= at).max().unwrap_or_default()
    }

    /// Whether any member may fail to answer this node, or answer late.
    pub(super) fn is_disturbed(&self, node: usize, at: Duration) -> bool {
        self.reasons(node, at).is_disturbed
    }

    fn reasons(&self, asked: usize, began: Duration) -> Reasons {
        let is_placed = self.scenario.placements().any(|rules| !rules.is_empty());
        let members = (0..self.nodes.len()).filter(|node| self.nodes[*node].power != NodePower::NeverStarted);
        let is_cut = |node: usize| [self.links.is_cut(asked, node), self.links.is_cut(node, asked)];
        let is_silent = |node: usize| !self.is_on(node) || self.nodes[node].is_paused;
        let reached = Vec::from_iter(
            members.clone().filter(|node| *node == asked || !is_silent(*node) && is_cut(*node) != [true; 2]),
        );
        let past = || self.scenario.timeline.iter().take_while(|timed| timed.at <= began).map(|it| &it.step);
        let is_slowed = |step: &Step| {
            matches!(
                step,
                Step::SetDelay(_) | Step::SetBandwidth(_) | Step::Slow(..) | Step::Clog(_) | Step::Shared(_)
            )
        };
        let (counts, rules_of) = (self.links.counts, |node: usize| &self.nodes[node].placement.placement);
        let is_full = |node: &usize| self.full_since(*node, began).is_some();
        let is_read_only = |node: &usize| self.nodes[*node].settings.mode == Mode::ReadOnly;
        let is_away = |node: usize| is_silent(node) || is_cut(node) != [false; 2];
        let may_miss_seed = self.nodes[asked].is_new && (0..self.nodes.len()).any(is_away);
        Reasons {
            is_read_only: is_read_only(&asked) || is_placed && reached.iter().any(is_read_only),
            is_full: reached.iter().any(is_full) || self.nodes[asked].is_crash_armed,
            lacks_data: self.nodes[asked].is_bootstrapping || may_miss_seed || self.collections.has_resynced,
            is_alone: reached == [asked],
            is_disturbed: members.clone().any(is_away)
                || counts.lost + counts.corrupted + counts.tail > 0
                || self.scenario.sites.are_used()
                || past().any(is_slowed),
            is_placed,
            has_corruption: past().any(Step::may_corrupt),
            has_waiting_rules: self.nodes[asked].settings.next_rules.is_some()
                || is_placed && reached.iter().any(|node| self.nodes[*node].settings.next_rules.is_some()),
            has_other_rules: members.clone().any(|node| rules_of(node) != rules_of(asked)),
        }
    }
}
