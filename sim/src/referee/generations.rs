//! ANSWER and NO-ROWS: the past of a history stays what it was, and a deleted one leaves the disk.

use reknit::internals::model::{DotSet, Key, Version};
use reknit::internals::protocol::conflict::history;

use super::forks::EditGraph;
use super::ledger::KeyLedger;
use super::state::Referee;
use crate::check::Finding;
use crate::check::promises::ANSWER;
use crate::check::version_text::ValueText;

impl Referee {
    /// A node is about to store a row. `?at=` must show each edit that has closed a fork as the strategy did.
    pub(super) fn judge_past_values(&mut self, node: usize, key: &Key, row: &[Version]) {
        let Some(strategy) = self.policies.of(key).strategy() else { return };
        let versions: Vec<&Version> = row.iter().collect();
        let Some(graph) = EditGraph::of(&versions) else { return };
        let Some(dot) = graph.dots().filter(|dot| graph.parents(*dot).len() > 1).last() else { return };
        let dag = history::dag(row, &DotSet::default());
        let Some(place) = dag.place(dot).filter(|place| dag.hidden(*place).is_none()) else { return };
        let told = history::view::state_under(&dag, strategy, place).map(|state| state.bytes);
        let right = graph.value_at(strategy, dot);
        if told != right {
            let [told, right] = [told, right]
                .map(|value| value.map_or("no value".to_owned(), |it| ValueText(&it).to_string()));
            let text = format!("shows {told} as the value after {dot}, although that was {right}");
            self.findings.push((node, Finding::of_key(ANSWER, key, text)));
        }
    }

    /// A history whose heads at a node are all deletes from before `millis`.
    pub fn deleted_history(&self, node: usize, millis: u64) -> Option<Key> {
        let is_deleted = |ledger: &KeyLedger| {
            let row: Vec<&Version> = ledger.dots(node).iter().map(|dot| ledger.version(*dot)).collect();
            EditGraph::of(&row).is_some_and(|graph| graph.is_deleted())
                && row.iter().all(|version| version.stamp.millis < millis)
        };
        let mut histories = self.keys.iter().filter(|(key, _)| self.policies.of(key).is_history());
        let (key, _) = histories.find(|(_, ledger)| is_deleted(ledger))?;
        Some(key.clone())
    }
}
