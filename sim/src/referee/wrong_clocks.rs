//! VANISH for a condition at a node whose clock is past a deadline that true time has not reached.
//!
//! It must rest on the living value. Otherwise, one wrong clock removes that from all nodes.

use reknit::internals::model::{Condition, Key, PartitionId, Request, Version};

use super::loss_notes::CLOCK_ERROR_MAX;
use super::state::Referee;
use crate::check::Finding;
use crate::check::promises::VANISH;

impl Referee {
    /// A node is about to store a row.
    pub(super) fn judge_mistimed_write(&mut self, node: usize, key: &Key, row: &[Version]) {
        let owner = key.owner().unwrap_or_else(|| key.clone());
        if self.losses.could_know_better(node, &owner) && !self.unknown(key, row).is_empty() {
            let finding = self.mistimed_write(node, key);
            self.findings.extend(finding.map(|finding| (node, finding)));
        }
    }

    fn mistimed_write(&self, node: usize, key: &Key) -> Option<Finding> {
        let process = &self.processes[&node];
        let knows_clocks = process.told.contains_key(&PartitionId::UNPLACED);
        let now = self.losses.true_time;
        let held = self.held_value(node, key)?;
        if !knows_clocks || held.end <= now.after(CLOCK_ERROR_MAX).0 || held.end > process.clock.0.0 {
            return None;
        }
        let mut parts = process.open.values().flat_map(|open| &open.parts).filter(|part| part.key == *key);
        let creates = parts.any(|part| {
            matches!(part.write, Some(Request::Put { .. })) && part.condition == Condition::Absent
        });
        let left = (held.end - now.0) / 1000;
        let text = format!("took the key for absent, and replaced a value that has {left} s to live");
        creates.then(|| Finding::of_key(VANISH, key, text))
    }
}
