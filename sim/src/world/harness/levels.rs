//! Upgrades and rollbacks of nodes, and the check `LEVEL`.
//!
//! A node that is held at the oldest cluster level stands for the last release: it sends the same messages.

use std::time::Duration;

use reknit::internals::model::ClusterLevel;
use reknit::internals::node::Event;

use super::Harness;
use super::nodes::NodePower;
use crate::check::promises::LEVEL;
use crate::check::{Finding, Site};
use crate::scenario::Boundary;
use crate::trace::TraceEvent;
use crate::world::order::Order;

impl Harness {
    /// Lets a node run the release that supports this level. Restarts it, unless it is off, paused or about to crash.
    pub(super) fn change_release(&mut self, at: Duration, number: usize, level: ClusterLevel) {
        let action = if level == ClusterLevel::LATEST { "upgrade" } else { "downgrade" };
        self.trace.record(at, Some(number), &TraceEvent::Disk { action });
        let is_stopping = self.is_stopping(number);
        let node = &mut self.nodes[number];
        node.settings.level_max = level;
        if node.power == NodePower::On && !node.is_paused && !node.is_crash_armed && !is_stopping {
            self.orders.extend([Order::Crash(number, Boundary::BetweenTurns), Order::Start(number)]);
        }
    }

    /// Upgrades all nodes. Once the level has risen, the others refuse a node of an earlier release.
    pub(super) fn finish_upgrade(&mut self, at: Duration) {
        for number in 0..self.nodes.len() {
            self.nodes[number].settings.level_max = ClusterLevel::LATEST;
            if self.levels.held.contains(&number) && !self.nodes[number].is_removed {
                self.change_release(at, number, ClusterLevel::LATEST);
            }
        }
    }

    /// Notes the release with which a node starts.
    pub(super) fn follow_release(&mut self, node: usize) {
        let level = self.nodes[node].settings.level_max;
        let supported = self.levels.supported.entry(node).or_default();
        *supported = level.number().max(*supported);
        if level < ClusterLevel::LATEST {
            self.levels.held.insert(node);
        } else {
            self.levels.held.remove(&node);
        }
    }

    /// Judges a node that logs a higher level. `member` is the node that the event is about.
    pub(super) fn follow_level(&mut self, at: Duration, node: usize, event: &Event, member: Option<usize>) {
        match (event.name, member) {
            ("member-joined", Some(member)) => drop(self.levels.known.insert((node, member))),
            ("member-left" | "member-forgotten", Some(member)) => drop(self.levels.departed.insert(member)),
            ("level-raised", _) => {
                if let Some(text) = self.judge_rise(node, level_in(event)) {
                    self.report(at, Site::Log, Some(node), Finding::new(LEVEL, text));
                }
            }
            ("level-lowered", _) => drop(self.levels.raised.insert(node, level_in(event))),
            _ => {}
        }
    }

    fn judge_rise(&mut self, node: usize, level: u16) -> Option<String> {
        if self.levels.raised.insert(node, level) >= Some(level) {
            return Some("raised its cluster level a second time, so its disk had lost it".into());
        }
        // Only the first node decides. The others follow it.
        let follows = level <= self.levels.highest;
        self.levels.highest = level.max(self.levels.highest);
        if follows {
            return None;
        }
        let lags = |member: &usize| {
            let is_member =
                self.nodes[*member].power != NodePower::Left && !self.levels.departed.contains(member);
            is_member
                && self.levels.known.contains(&(node, *member))
                && self.levels.supported.get(member) < Some(&level)
        };
        let member = &self.nodes[(0..self.nodes.len()).find(lags)?].name;
        Some(format!("raised the cluster level although {member} has only run an earlier release"))
    }
}

/// The level in the event `level-raised`.
fn level_in(event: &Event) -> u16 {
    event.text.split([' ', ',']).find_map(|word| word.parse().ok()).expect("the event names its level")
}
