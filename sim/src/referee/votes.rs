//! VOTE: of several values with one timestamp, the one that most members had first wins. The oldest author wins a tie.
//! A member that had no value before the sides met has no vote.

use std::cmp::Reverse;

use reknit::model::{Causality, ClusterLevel, DotSet, Key, PartitionId, Policy, Version};

use super::state::Referee;
use crate::check::Finding;
use crate::check::promises::VOTE;
use crate::check::version_text::ValueText;

impl Referee {
    /// A replica has got a handshake that names these dots.
    pub(super) fn greeted(&mut self, node: usize, replica: PartitionId, seen: DotSet) {
        self.greeted_at.insert(node, self.moment);
        let announced = &mut self.processes.entry(node).or_default().announced;
        announced.entry(replica).and_modify(|all| *all = all.intersection(&seen)).or_insert(seen);
    }

    /// Notes the first values of a node that may have come from a peer which knew their rivals.
    pub(super) fn note_copy(&mut self, node: usize, key: &Key, row: &[Version]) {
        let Some(ledger) = self.keys.get_mut(key) else { return };
        let process = self.processes.get(&node);
        for version in row {
            let Some(known) = ledger.versions.get(&version.dot) else { continue };
            let disk = ledger.disks.entry(node).or_default();
            let is_direct =
                process.is_some_and(|it| it.is_pushed) && self.greeted_at.get(&node) < Some(&known.born);
            if is_direct || disk.first.contains_key(&version.stamp) {
                continue;
            }
            let announced = process
                .filter(|it| it.level >= Some(ClusterLevel::NINTH))
                .and_then(|it| it.announced.get(&it.rules.partition_of(key.as_bytes())));
            let rivals =
                ledger.versions.values().map(|it| &it.version).filter(|it| it.stamp == version.stamp);
            let rivals =
                rivals.map(|it| it.dot).filter(|dot| announced.is_some_and(|all| all.contains(*dot)));
            disk.copied.insert(version.stamp, rivals.collect());
        }
    }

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
            // Only a member knows whether it has copied its value from its own side, so it may abstain with a copy. It must if all
            // its peers had announced all rivals.
            let votes = |value: &Version, with_doubtful: bool| {
                let counts = |node: &&usize| {
                    ledger.disks[*node].copied.get(&held.stamp).is_none_or(|announced| {
                        (with_doubtful || !self.abstainers.contains(*node))
                            && !values().all(|rival| announced.contains(&rival.dot))
                    })
                };
                let had_it = |node: &&usize| ledger.disks[*node].first.get(&held.stamp) == Some(&value.dot);
                voters.iter().filter(had_it).filter(counts).count()
            };
            let rank = |value: &Version, votes: usize| (votes, Reverse(value.author_joined), value.dot);
            let can_beat = |one: &Version, more: usize, other: &Version| {
                rank(one, votes(one, true) + more) >= rank(other, votes(other, false))
            };
            let can_win = |one: &&Version| values().all(|other| can_beat(one, 0, other));
            let right = values().max_by_key(|value| rank(value, votes(value, false)));
            let right = right.expect("there are several");
            let is_open = held.votes == 0
                && values()
                    .any(|value| value.dot != right.dot && absent > 0 && can_beat(value, absent, right));
            let winner = held.vote_winner.unwrap_or(held.dot);
            if is_judged && !is_open && !values().filter(can_win).any(|value| value.dot == winner) {
                let (won, count, all) = (ValueText(&held.value), votes(right, false), voters.len());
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
