//! Things that only one client may get: an absent key, and a number (docs/promises.md).

use std::collections::BTreeMap;
use std::time::Duration;

use crate::case::{Subject, quoted};
use crate::keys::{Moment, Write};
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

    /// No id is given twice, under any partition. A key that has ended begins again, and so may one whose disks or members are lost.
    pub fn judge_numbers(&self, until: Duration) -> Option<Violation> {
        let mut given = BTreeMap::new();
        self.facts.numbers.iter().find_map(|(at, id)| {
            let end = given.insert(id, at.ended)?.max(at.ended);
            let has_lost =
                self.cluster.nodes.iter().any(|life| {
                    life.was_cast_out_by(end) || life.losses_of(self.key).any(|loss| loss.at <= end)
                });
            let is_replaced = self.facts.string.puts.iter().any(|put| put.at.began <= end);
            (end < until && !has_lost && !is_replaced && !self.may_have_ended(0, end)).then(|| {
                self.violation(Rule::UniqueNumbers, *at, format!("the id {} was given twice", quoted(id)))
            })
        })
    }

    /// Whether a delete, an eviction or a deadline until `end` can have ended a value whose timestamp has at least these milliseconds.
    fn may_have_ended(&self, millis: u64, end: Duration) -> bool {
        let facts = self.facts;
        let concerns = |write: &&Write| write.at.began <= end && write.stamps.1.0 >= millis;
        let mortal = facts.string.puts.iter().chain(&facts.renewals).filter(|life| life.ttl().is_some());
        facts.string.deletes.iter().chain(&facts.evictions).chain(mortal).any(|write| concerns(&write))
    }

    fn violation(&self, rule: Rule, at: Moment, text: String) -> Violation {
        Violation { rule, at: at.ended, node: at.node, key: Some(self.key.clone()), text }
    }
}
