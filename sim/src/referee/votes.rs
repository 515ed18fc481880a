//! VOTE: of several values with one timestamp, the one that most members had first wins, whoever has written it. The oldest author wins a tie.
//! A member that had no value before the sides met has no vote.

use std::cmp::Reverse;

use reknit::internals::model::{
    Causality, ClusterLevel, Dot, DotSet, Key, PartitionId, Policy, Stamp, Version,
};

use super::ledger::{KeyLedger, LedgerVersion, is_lasting};
use super::members::KnownMembers;
use super::state::Referee;
use crate::check::Finding;
use crate::check::promises::VOTE;
use crate::check::version_text::ValueText;

/// The part of one member in a poll.
#[derive(Clone, Copy, PartialEq)]
enum MemberVote {
    For(Dot),
    /// It has this vote or none.
    MaybeFor(Dot),
    /// It may have voted for any value.
    Unknown,
}

/// The values of a collision, and the votes for them.
struct Ballots<'a> {
    values: Vec<&'a LedgerVersion>,
    votes: Vec<MemberVote>,
    /// Whether equal values share their votes, as from cluster level 11 on.
    by_value: bool,
}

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
            let announced = process.and_then(|it| it.announced.get(&it.rules.partition_of(key.as_bytes())));
            let rivals =
                ledger.versions.values().map(|it| &it.version).filter(|it| it.stamp == version.stamp);
            let rivals =
                rivals.map(|it| it.dot).filter(|dot| announced.is_some_and(|all| all.contains(*dot)));
            disk.copied.insert(version.stamp, rivals.collect());
        }
    }

    /// A node has written a vote result. Its members may have changed from `before` to `after` in this turn.
    pub(super) fn judge_result(
        &mut self,
        node: usize,
        key: &Key,
        result: &Version,
        [before, after]: [&KnownMembers; 2],
    ) {
        // A mark precedes its poll, so it may be wrong. If it is right, it counts as judged.
        let is_mark = result.votes == 1;
        let Some(ledger) = self.keys.get(key) else { return };
        let Some(mut ballots) = self.ballots_at(ledger, result.stamp) else { return };
        let Some(since) = ballots.values.iter().map(|known| known.born).min() else { return };
        // A resync gives a value a second dot.
        if ledger.upset_at >= since || ballots.values.iter().any(|known| known.write != known.version.dot) {
            return;
        }
        for id in before.all.union(&after.all) {
            let voter = self.numbers.get(id).copied().filter(|voter| {
                let emptied_at = ledger.disks.get(voter).map(|disk| &disk.emptied_at);
                emptied_at.max(self.replaced_at.get(voter)) < Some(&since)
            });
            let vote = voter.map_or(Some(MemberVote::Unknown), |voter| self.vote_of(ledger, voter, &ballots));
            ballots.votes.extend(match vote {
                Some(MemberVote::For(dot)) if before.all.contains(id) != after.all.contains(id) => {
                    Some(MemberVote::MaybeFor(dot))
                }
                vote => vote,
            });
        }
        let fault = ballots.fault(result, after.all.len());
        // A poll does not know the author of a third value. After a tie with it, both get a result, and the older one wins.
        let most = ballots.most(result.vote_winner.unwrap_or(result.dot));
        let is_tie = ballots.values.len() > 2 && most >= ballots.least(ballots.leader());
        let is_judged = fault.is_none() && ballots.possible_winners().count() == 1;
        let fault = fault.filter(|_| !is_tie && !is_mark);
        self.findings.extend(fault.map(|text| (node, Finding::of_key(VOTE, key, text))));
        self.keys.entry(key.clone()).or_default().judged_results.extend(is_judged.then_some(result.dot));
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
            let Some(mut ballots) = self.ballots_at(ledger, held.stamp) else { continue };
            if held.tombstone && self.counts_votes {
                let is_undisturbed =
                    rivals.iter().all(|known| known.born > self.upset_at.max(ledger.upset_at));
                let fault = rival_of_marker(ledger, held, &voters).filter(|_| is_undisturbed);
                findings.extend(fault.map(|text| Finding::of_key(VOTE, key, text)));
            }
            if ballots.values.len() < 2 || !rivals.iter().all(|known| is_plain(&known.version)) {
                continue;
            }
            let is_undisturbed = ledger.removed < Some(held.stamp)
                && rivals.iter().all(|known| known.born > self.upset_at.max(ledger.upset_at));
            self.shares.add("collisions", is_undisturbed || ledger.judged_results.contains(&held.dot));
            ballots.votes =
                voters.iter().filter_map(|voter| self.vote_of(ledger, *voter, &ballots)).collect();
            let marked =
                ballots.values().find(|value| held.votes == 1 && held.vote_winner == Some(value.dot));
            if let Some(marked) = marked.filter(|marked| ballots.least(marked) == 0) {
                // The vote of its author stays with a marked value.
                ballots.votes.push(MemberVote::For(marked.dot));
            }
            let leader = ballots.leader();
            let can_overtake = |value: &Version| {
                ballots.equals(leader.dot).all(|it| it.dot != value.dot)
                    && ballots.can_beat(value, absent, leader)
            };
            let is_open = held.votes <= 1 && absent > 0 && ballots.values().any(can_overtake);
            let fault = ballots.fault(held, voters.len()).filter(|_| is_undisturbed && !is_open);
            findings.extend(fault.map(|text| Finding::of_key(VOTE, key, text)));
        }
        findings
    }

    /// `None` if some values are equal, and the level may have changed the way in which they count.
    fn ballots_at<'a>(&self, ledger: &'a KeyLedger, stamp: Stamp) -> Option<Ballots<'a>> {
        let by_value = self.highest_level >= Some(ClusterLevel::ELEVENTH);
        let ballots = Ballots { by_value, ..Ballots::at(ledger, stamp) };
        let has_equals = ballots.values().any(|value| ballots.equals(value.dot).count() > 1);
        let may_predate_level = ballots.values.iter().any(|known| known.born <= self.without_value_votes_at);
        (!has_equals || !may_predate_level).then_some(ballots)
    }

    /// A member votes for the first version that it had, unless all its peers had announced all rivals by then.
    fn vote_of(&self, ledger: &KeyLedger, node: usize, ballots: &Ballots<'_>) -> Option<MemberVote> {
        let (disk, stamp) = (ledger.disks.get(&node)?, ballots.values().next()?.stamp);
        let first = *disk.first.get(&stamp)?;
        match disk.copied.get(&stamp) {
            Some(announced) if ballots.values().all(|rival| announced.contains(&rival.dot)) => None,
            _ => Some(MemberVote::For(first)),
        }
    }
}

/// Finds a lasting value of a member that has lost to the marker of a dropped one, although the dropping node had met no rival.
fn rival_of_marker(ledger: &KeyLedger, marker: &Version, voters: &[usize]) -> Option<String> {
    let [dropped] = ledger.versions[&marker.dot].base.dots[..] else { return None };
    let dropped = ledger.version(dropped);
    let is_unmet_write = dropped.votes == 0 && dropped.causality == Causality::None && !dropped.tombstone;
    if !is_unmet_write || dropped.stamp != marker.stamp || marker.vote_winner != Some(dropped.dot) {
        return None;
    }
    let firsts = voters.iter().filter_map(|voter| ledger.disks[voter].first.get(&marker.stamp));
    let rival = firsts.map(|dot| &ledger.versions[dot]).find(|known| {
        is_lasting(&known.version)
            && known.version.causality == Causality::None
            && Some(known.write) != marker.vote_winner
    })?;
    Some(format!("{} lost to a value that its node had dropped unasked", ValueText(&rival.version.value)))
}

impl<'a> Ballots<'a> {
    /// The values that clients have written with this timestamp, without votes.
    fn at(ledger: &'a KeyLedger, stamp: Stamp) -> Ballots<'a> {
        let is_rival = |known: &&LedgerVersion| (known.version.stamp, known.version.votes) == (stamp, 0);
        Ballots {
            values: ledger.versions.values().filter(is_rival).collect(),
            votes: Vec::new(),
            by_value: false,
        }
    }

    fn values(&self) -> impl Iterator<Item = &'a Version> {
        self.values.iter().map(|known| &known.version)
    }

    /// The writes that share their votes with this one, including itself.
    fn equals(&self, write: Dot) -> impl Iterator<Item = &'a Version> {
        let own = self.values().find(|value| value.dot == write).filter(|_| self.by_value);
        let is_equal = move |it: &Version| {
            own.is_some_and(|own| (&own.value, &own.content_type) == (&it.value, &it.content_type))
        };
        self.values().filter(move |value| value.dot == write || is_equal(value))
    }

    /// The number of votes that a value is sure to have.
    fn least(&self, value: &Version) -> usize {
        let is_for = |vote: &&MemberVote| self.equals(value.dot).any(|it| **vote == MemberVote::For(it.dot));
        self.votes.iter().filter(is_for).count()
    }

    /// The number of votes that a value can have.
    fn most(&self, value: Dot) -> usize {
        let is_possible = |vote: &&MemberVote| match **vote {
            MemberVote::For(dot) | MemberVote::MaybeFor(dot) => {
                dot == value || self.equals(value).any(|it| it.dot == dot)
            }
            MemberVote::Unknown => true,
        };
        self.votes.iter().filter(is_possible).count()
    }

    /// Whether `one` can beat `other`, if it gets `more` votes.
    fn can_beat(&self, one: &Version, more: usize, other: &Version) -> bool {
        let (most, least) = (self.most(one.dot) + more, self.least(other));
        // A poll does not know a third value. So of two that tie, and whose authors have one age, the first result stands.
        let is_even = self.values.len() > 2 && (most, one.author_joined) == (least, other.author_joined);
        is_even || rank(one, most) >= rank(other, least)
    }

    fn leader(&self) -> &'a Version {
        self.values().max_by_key(|value| rank(value, self.least(value))).expect("a collision has values")
    }

    fn possible_winners(&self) -> impl Iterator<Item = Dot> {
        self.values().filter(|one| self.values().all(|other| self.can_beat(one, 0, other))).map(|one| one.dot)
    }

    /// The reason why `held` cannot be the outcome among so many members.
    fn fault(&self, held: &Version, members: usize) -> Option<String> {
        let (winner, right) = (held.vote_winner.unwrap_or(held.dot), self.leader());
        let (won, lost, count) = (ValueText(&held.value), ValueText(&right.value), self.least(right));
        (!self.possible_winners().any(|dot| self.equals(dot).any(|it| it.dot == winner)))
            .then(|| format!("{won} won instead of {lost}, which {count} of {members} members had first"))
    }
}

fn rank(value: &Version, votes: usize) -> impl Ord + use<> {
    (votes, Reverse(value.author_joined), value.dot)
}
