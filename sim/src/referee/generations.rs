//! HIST and NO-ROWS: the past of a history stays what it was, and a delete ends it for good.

use reknit::internals::model::{Dot, DotSet, EditKind, Key, Version};
use reknit::internals::protocol::conflict::history;

use super::forks::EditGraph;
use super::ledger::KeyLedger;
use super::state::Referee;
use crate::check::Finding;
use crate::check::promises::HIST;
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
            self.findings.push((node, Finding::of_key(HIST, key, text)));
        }
    }

    /// The replicas agree. No patch of a deleted value may be a part of the value that was written after the delete.
    pub fn judge_generations(&self, node: usize) -> Vec<Finding> {
        let mix_of = |(key, ledger): (&Key, &KeyLedger)| {
            let strategy = self.policies.of(key).strategy().filter(|_| ledger.upset_at == 0)?;
            let row: Vec<&Version> = ledger.dots(node).iter().map(|dot| ledger.version(*dot)).collect();
            let graph = EditGraph::of(&row).filter(|graph| graph.values(strategy).is_some())?;
            let effective = graph.effective(strategy, None);
            let (base, patches) = effective.split_first()?;
            let deletes: Vec<Dot> = ledger.deletes_before(*base).collect();
            let (patch, delete) = patches.iter().filter(|_| !deletes.is_empty()).find_map(|patch| {
                let past = ledger.past(*patch);
                let is_missed = |delete: &Dot| {
                    let was_collected = |edit: &Dot| ledger.follows_collection(*edit, *delete);
                    !past.contains(delete) && !past.contains(base) && !past.iter().any(was_collected)
                };
                Some((patch, deletes.iter().copied().find(is_missed)?))
            })?;
            let text = format!(
                "the patch {patch} changes {base}, although it did not know the delete {delete} before that"
            );
            Some(Finding::of_key(HIST, key, text))
        };
        self.keys.iter().filter_map(mix_of).collect()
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

impl KeyLedger {
    /// Whether an edit begins a history at a node that knew of a collection, after a delete had been collected.
    fn follows_collection(&self, edit: Dot, delete: Dot) -> bool {
        let edit = &self.versions[&edit];
        let stands_alone = edit.version.causality.edit().is_some_and(|edit| edit.vector.is_some());
        edit.base.dots.is_empty() && stands_alone && edit.removed_before >= Some(self.version(delete).stamp)
    }

    /// The deletes that the author of a full write had held before, even if it has removed them since.
    fn deletes_before(&self, write: Dot) -> impl Iterator<Item = Dot> {
        let write = &self.versions[&write];
        let is_full = kind_of(&write.version) == Some(EditKind::Full);
        let past = self.past(write.version.dot);
        self.versions.keys().copied().filter(move |dot| {
            let delete = &self.versions[dot];
            let was_removed =
                write.base.dots.is_empty() && delete.author == write.author && delete.born < write.born;
            is_full
                && kind_of(&delete.version) == Some(EditKind::Delete)
                && (was_removed || past.contains(dot))
        })
    }
}

fn kind_of(version: &Version) -> Option<EditKind> {
    version.causality.edit().map(|edit| edit.kind)
}
