//! Things that only one client may get: an absent key, and a number (docs/promises.md).

use std::collections::BTreeMap;
use std::time::Duration;

use crate::case::{Subject, quoted};
use crate::history::{Change, Found};
use crate::keys::{Moment, Seen, Write};
use crate::names::Rule;
use crate::violation::Violation;

impl Subject<'_> {
    /// Of two writes that need an absent key, only one succeeds while the nodes share a keeper, unless its value may have ended.
    pub fn judge_winners(&self, until: Duration) -> Option<Violation> {
        let puts = self.facts.string.puts.iter();
        let winners =
            Vec::from_iter(puts.filter(|put| put.creates && put.is_acknowledged() && put.at.ended < until));
        let (_, second) =
            winners.array_windows().map(|[first, second]| (*first, *second)).find(|(first, second)| {
                let end = first.at.ended.max(second.at.ended);
                self.cluster.settings.share_a_keeper
                    && self.cluster.was_calm(first.at.began, end)
                    && !self.may_have_ended(first.stamps.0.0.min(second.stamps.0.0), end)
            })?;
        Some(self.violation(
            Rule::OneWinner,
            second.at,
            "two writes have found the key absent, and both have succeeded".to_owned(),
        ))
    }

    /// Under `majority_prefixes`, each write that needs an absent key and succeeds takes an absence of its own, under any fault but the
    /// loss of a disk or a member. If nothing has ended its value, no other such write replaces it.
    pub fn judge_successors(&self, until: Duration) -> Option<Violation> {
        if !self.cluster.settings.needs_majority(self.key) {
            return None;
        }
        let is_judged = |at: Moment| at.ended < until && !self.has_lost_copies(at.ended);
        let puts = &self.facts.string.puts;
        let mut winners = Vec::from_iter(puts.iter().filter(|put| put.creates && put.is_acknowledged()));
        winners.sort_by_key(|winner| winner.at.ended);
        // A winner's own deadline frees the key for no earlier one.
        let absences = |winner: &Write| {
            1 + self.ends().filter(|end| end.at != winner.at && end.at.began <= winner.at.ended).count()
        };
        let mut ranked = winners.iter().enumerate().filter(|(_, winner)| is_judged(winner.at));
        if let Some((_, late)) = ranked.find(|(earlier, winner)| *earlier >= absences(winner)) {
            let text = "more writes have found the key absent, and were confirmed, than it has had absences";
            return Some(self.violation(Rule::OneSuccessor, late.at, text.to_owned()));
        }
        let is_alone = self.ends().next().is_none() && puts.iter().all(|put| put.creates);
        let Change::Put(value, _) = &winners.first().filter(|_| is_alone)?.change else { return None };
        let is_other = |seen: &Seen| matches!(seen, Seen::String(Found::Values(all)) if !all.contains(value));
        let mut last = self.facts.reads.iter().filter(|read| read.at.began >= self.cluster.settled);
        let read = last.find(|read| is_judged(read.at) && is_other(&read.seen))?;
        let text = format!("the confirmed {} is gone, although no write has built on it", quoted(value));
        Some(self.violation(Rule::OneSuccessor, read.at, text))
    }

    /// No id is given twice, under any partition. A key that has ended begins again, and so may one whose disks are lost.
    pub fn judge_numbers(&self, until: Duration) -> Option<Violation> {
        let mut given = BTreeMap::new();
        self.facts.numbers.iter().find_map(|(at, id)| {
            let end = given.insert(id, at.ended)?.max(at.ended);
            // Only a majority is void after a removal.
            let has_lost = match self.cluster.settings.needs_majority(self.key) {
                true => self.has_lost_copies(end),
                false => self.has_lost_disks(end),
            };
            let is_replaced = self.facts.string.puts.iter().any(|put| put.at.began <= end);
            (end < until && !has_lost && !is_replaced && !self.may_have_ended(0, end)).then(|| {
                self.violation(Rule::UniqueNumbers, *at, format!("the id {} was given twice", quoted(id)))
            })
        })
    }

    /// Whether a delete, an eviction or a deadline until `end` can have ended a value whose timestamp has at least these milliseconds.
    fn may_have_ended(&self, millis: u64, end: Duration) -> bool {
        self.ends().any(|write| write.at.began <= end && write.stamps.1.0 >= millis)
    }

    /// The writes that can end a value.
    fn ends(&self) -> impl Iterator<Item = &Write> {
        let facts = self.facts;
        let mortal = facts.string.puts.iter().chain(&facts.renewals).filter(|life| life.ttl().is_some());
        facts.string.deletes.iter().chain(&facts.evictions).chain(mortal)
    }

    fn has_lost_disks(&self, end: Duration) -> bool {
        let mut lives = self.cluster.nodes.iter();
        lives.any(|life| life.was_stranger || life.losses_of(self.key).any(|loss| loss.at <= end))
    }

    fn has_lost_copies(&self, end: Duration) -> bool {
        self.has_lost_disks(end) || self.cluster.nodes.iter().any(|life| life.was_cast_out_by(end))
    }

    fn violation(&self, rule: Rule, at: Moment, text: String) -> Violation {
        Violation { rule, at: at.ended, node: at.node, key: Some(self.key.clone()), text }
    }
}
