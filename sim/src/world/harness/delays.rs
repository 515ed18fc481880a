//! DELAY: until the first fault, no request makes a node look silent, or lets the writes of other clients wait long.

use std::collections::BTreeMap;
use std::time::Duration;

use reknit::internals::model::{Ack, Request};
use reknit::internals::node::Event;

use super::Harness;
use super::progress::RunState;
use crate::check::promises::DELAY;
use crate::check::{Finding, Site};
use crate::referee::work::BUDGET_TIME;
use crate::scenario::{Scenario, Step};

/// Number of parts of turns for which a write may wait, beside one for each call. It may be forwarded, and each turn has three.
const PARTS_MAX: u32 = 6;
/// The time for its messages.
const NETWORK_TIME_MAX: Duration = Duration::from_millis(500);

#[derive(Debug)]
pub(super) struct DelayMonitor {
    /// The time of the first fault; zero in a run without `turn_rows`.
    calm_until: Duration,
    /// By id.
    writes: BTreeMap<u64, WaitingWrite>,
}

#[derive(Debug, Default)]
struct WaitingWrite {
    since: Duration,
    /// The number of calls that were open then.
    calls: u32,
    /// The longest undivided work of any node since then.
    longest_part: Duration,
}

impl DelayMonitor {
    pub fn of(scenario: &Scenario) -> DelayMonitor {
        let first_fault = scenario.timeline.iter().find(|timed| match timed.step {
            Step::Put { .. }
            | Step::Get { .. }
            | Step::Delete { .. }
            | Step::Call { .. }
            | Step::Expect(_) => false,
            Step::Placement(_) => !timed.at.is_zero(),
            _ => true,
        });
        let is_judged = scenario.config.turn_rows.is_some() && scenario.disks.spikes == 0.0;
        let calm_until =
            if is_judged { first_fault.map_or(Duration::MAX, |it| it.at) } else { Duration::ZERO };
        DelayMonitor { calm_until, writes: BTreeMap::new() }
    }
}

impl Harness {
    /// Whether the scenario shrinks the budget of a turn.
    pub(crate) fn has_small_turns(&self) -> bool {
        self.scenario.config.turn_rows.is_some()
    }

    /// The time for which the last turn of a node works before it waits for its disk.
    pub(crate) fn work_time(&self, node: usize) -> Duration {
        let is_watched = self.nodes[node].copy.is_none();
        self.referee.lock().work.get(&node).filter(|_| is_watched).map_or(Duration::ZERO, |work| work.time)
    }

    pub(super) fn begin_wait(&mut self, at: Duration, id: u64, request: &Request) {
        if self.is_undisturbed(at) && matches!(request, Request::Put { ack: Ack::Local, .. }) {
            let calls = self.calls.open_count() as u32;
            self.delays.writes.insert(id, WaitingWrite { since: at, calls, ..WaitingWrite::default() });
        }
    }

    /// A turn of a node has ended.
    pub(super) fn follow_waits(&mut self, node: usize) {
        for write in self.delays.writes.values_mut() {
            let work = self.referee.lock().work.get(&node).copied().unwrap_or_default();
            write.longest_part = write.longest_part.max(work.longest_part);
        }
    }

    pub(super) fn judge_wait(&mut self, at: Duration, id: u64, node: usize) {
        let Some(write) = self.delays.writes.remove(&id).filter(|_| self.is_undisturbed(at)) else { return };
        let part = write.longest_part + BUDGET_TIME + self.nodes[node].disk.persist_max();
        let (waited, max) = (at - write.since, part * (PARTS_MAX + write.calls) + NETWORK_TIME_MAX);
        if waited > max {
            let text =
                format!("a write waited for {waited:.1?} behind other clients; the limit is {max:.1?}");
            self.report(at, Site::Reply, Some(node), Finding::new(DELAY, text));
        }
    }

    pub(super) fn judge_suspicion(&mut self, at: Duration, node: usize, event: &Event) {
        if event.name == "member-suspect" && self.is_undisturbed(at) {
            let text = format!("suspected a member that only works: {}", event.text);
            self.report(at, Site::Log, Some(node), Finding::new(DELAY, text));
        }
    }

    fn is_undisturbed(&self, at: Duration) -> bool {
        // The later phases crash nodes.
        matches!(self.progress, RunState::Faults | RunState::Settling { .. })
            && at < self.delays.calm_until
            && self.links.counts.lost == 0
    }
}
