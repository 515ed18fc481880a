//! HIST: the author of a branch notes its side when the rival arrives. The model of views counts these notes.

use reknit::internals::model::{Causality, Dot, Key, Version};

use super::forks::EditGraph;
use super::state::Referee;
use crate::check::Finding;
use crate::check::promises::HIST;

impl Referee {
    /// A node is about to change a row.
    pub(super) fn judge_sides(&mut self, node: usize, key: &Key, row: &[Version]) {
        let Some(ledger) = self.keys.get(key).filter(|_| self.policies.of(key).is_history()) else { return };
        let process = self.processes.entry(node).or_default();
        let is_written = |version: &&Version| !ledger.versions.contains_key(&version.dot);
        for version in row.iter().filter(is_written) {
            let Causality::Side(note) = &version.causality else { continue };
            process.owed_sides.retain(|(owed, branch)| owed != key || !branch.contains(&note.had));
        }
        let held: Vec<&Version> = ledger.dots(node).iter().map(|dot| ledger.version(*dot)).collect();
        let merged: Vec<&Version> = row.iter().collect();
        let Some(after) = EditGraph::of(&merged).filter(|after| after.heads().len() == 2) else { return };
        let Some(before) = EditGraph::of(&held) else { return };
        let ([own], [one, other]) = (&before.heads()[..], &after.heads()[..]) else { return };
        let Some(rival) =
            [(one, other), (other, one)].into_iter().find_map(|(it, rival)| (it == own).then_some(*rival))
        else {
            return;
        };
        let is_author = |dot: Dot| ledger.versions.get(&dot).is_some_and(|known| known.author == node);
        let branch: Vec<Dot> =
            after.dots().filter(|dot| after.includes(*own, *dot) && !after.includes(rival, *dot)).collect();
        let has_note = held.iter().any(|version| version.side_note().is_some() && is_author(version.dot));
        let is_intact = ledger.upset_at == 0 && !self.replaced_at.contains_key(&node);
        if branch.iter().copied().all(is_author) && !has_note && is_intact && self.counts_votes {
            process.owed_sides.push((key.clone(), branch));
        }
    }

    /// A turn has ended, in which each owed note had to be written.
    pub(super) fn judge_owed_sides(&mut self, node: usize) {
        for (key, _) in std::mem::take(&mut self.processes.entry(node).or_default().owed_sides) {
            let text = "has written one branch of a fork, and does not note its side".to_owned();
            self.findings.push((node, Finding::of_key(HIST, &key, text)));
        }
    }
}
