//! COUNT and VANISH for writes at a node whose clock is past a deadline that true time has not reached.
//!
//! An increment or a condition there must rest on the living value. Otherwise, one wrong clock removes it from all nodes.

use reknit::internals::model::{Condition, Key, PartitionId, Request, Version};
use reknit::internals::protocol::conflict::view;

use super::loss_notes::CLOCK_ERROR_MAX;
use super::state::Referee;
use crate::check::Finding;
use crate::check::promises::{COUNT, VANISH};
use crate::check::version_text::ValueText;

impl Referee {
    /// A node is about to store a row.
    pub(super) fn judge_mistimed_write(&mut self, node: usize, key: &Key, row: &[Version]) {
        let owner = key.owner().unwrap_or_else(|| key.clone());
        if self.losses.could_know_better(node, &owner) && !self.unknown(key, row).is_empty() {
            let finding = self.mistimed_write(node, &owner, key, row);
            self.findings.extend(finding.map(|finding| (node, finding)));
        }
    }

    fn mistimed_write(&self, node: usize, owner: &Key, key: &Key, row: &[Version]) -> Option<Finding> {
        let process = &self.processes[&node];
        let knows_clocks = process.told.contains_key(&PartitionId::UNPLACED);
        let now = self.losses.true_time;
        let held = self.held_value(node, key)?;
        if !knows_clocks || held.end <= now.after(CLOCK_ERROR_MAX).0 || held.end > process.clock.0.0 {
            return None;
        }
        let left = (held.end - now.0) / 1000;
        let parts = process.open.values().flat_map(|open| &open.parts).filter(|part| part.key == *key);
        let (mut added, mut is_replaced) = (None, false);
        for part in parts {
            match &part.write {
                Some(Request::Put { .. }) if part.condition == Condition::Absent => {
                    let text =
                        format!("took the key for absent, and replaced a value that has {left} s to live");
                    return Some(Finding::of_key(VANISH, key, text));
                }
                Some(Request::Add { delta, .. }) => added = Some(delta.to_string()),
                Some(Request::AddDecimal { delta, .. }) => added = Some(delta.to_string()),
                // No client deletes such a collection, so this is the node's own way to start again at zero.
                Some(Request::Delete { .. }) => {
                    is_replaced |= !self.losses.undeleted.contains(owner.as_bytes())
                }
                Some(Request::Put { .. }) => is_replaced = true,
                _ => {}
            }
        }
        let added = added.filter(|_| !is_replaced)?;
        let value = |row: &[Version]| Some(view::shown(self.policies.of(key), row, now.0)?.value.clone());
        let before =
            value(&Vec::from_iter(held.dots.iter().map(|dot| self.keys[key].version(*dot).clone())))?;
        let after = value(row);
        // The rows of several increments in one turn cannot be told apart, so only a fresh start counts as a fault.
        let starts_again = after.is_none_or(|after| after == added && before != "0");
        let text =
            format!("an increment has dropped the sum {}, which has {left} s to live", ValueText(&before));
        starts_again.then(|| Finding::of_key(COUNT, key, text))
    }
}
