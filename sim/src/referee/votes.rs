//! VOTE: of several values with one timestamp, the one that most members had first wins. The oldest author wins a tie.

use std::cmp::Reverse;

use reknit::model::{Causality, Policy, Version};

use super::state::Referee;
use crate::check::Finding;
use crate::check::promises::VOTE;
use crate::check::version_text::ValueText;

impl Referee {
    /// Judges the keys that end in a timestamp collision. These members have had the time to vote. A poll stays open
    /// while the `absent` ones could change its outcome.
    pub fn judge_votes(&mut self, members: &[usize], absent: usize) -> Vec<Finding> {
        let mut findings = Vec::new();
        for (key, ledger) in self.keys.iter().filter(|(key, _)| self.policies.of(key) == Policy::Lww) {
            let voters: Vec<usize> =
                members.iter().copied().filter(|node| !ledger.dots(*node).is_empty()).collect();
            let Some(held) = voters.first().map(|node| ledger.version(ledger.dots(*node)[0])) else {
                continue;
            };
            let rivals: Vec<_> =
                ledger.versions.values().filter(|known| known.version.stamp >= held.stamp).collect();
            let is_plain =
                |it: &Version| it.stamp == held.stamp && !it.tombstone && it.causality == Causality::None;
            let values = || rivals.iter().map(|known| &known.version).filter(|version| version.votes == 0);
            if values().count() < 2 || !rivals.iter().all(|known| is_plain(&known.version)) {
                continue;
            }
            let is_judged = ledger.removed < Some(held.stamp)
                && rivals.iter().all(|known| known.born > self.upset_at.max(ledger.upset_at));
            self.shares.add("collisions", is_judged);
            let votes = |value: &Version| {
                voters
                    .iter()
                    .filter(|node| ledger.disks[node].first.get(&held.stamp) == Some(&value.dot))
                    .count()
            };
            let rank =
                |value: &Version, more: usize| (votes(value) + more, Reverse(value.author_joined), value.dot);
            let right = values().max_by_key(|value| rank(value, 0));
            let right = right.expect("there are several");
            let is_open = held.votes == 0
                && values().any(|value| value.dot != right.dot && rank(value, absent) > rank(right, 0));
            if is_judged && !is_open && held.vote_winner.unwrap_or(held.dot) != right.dot {
                let (won, count, all) = (ValueText(&held.value), votes(right), voters.len());
                let text = format!(
                    "{won} won instead of {}, which {count} of {all} members had first",
                    ValueText(&right.value)
                );
                findings.push(Finding::of_key(VOTE, key, text));
            }
        }
        findings
    }
}
