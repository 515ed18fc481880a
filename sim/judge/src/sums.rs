//! The value of a string or an element that has increments (docs/conflicts.md, Counters).

use bytes::Bytes;

use crate::case::{Breach, Case, Ruling};
use crate::history::Change;
use crate::keys::Write;
use crate::names::{Limit, Rule};
use crate::redis::number;
use crate::values::Slot;

/// The increments that a read can have counted.
#[derive(Default)]
struct Increments {
    /// The sum of those that it must count; `None` if there is none.
    certain: Option<i128>,
    /// The others, the largest first.
    optional: Vec<i128>,
}

impl<'a> Case<'a> {
    /// Judges a value that must be a base, plus each increment at most once.
    pub fn judge_sum(&self, slot: Slot<'a>, owed: &[&'a Write], found: Option<&Bytes>) -> Ruling {
        let may_restart = self.may_restart_early(&slot.register.adds);
        let increments = self.increments(slot, owed, may_restart);
        let may_start_at_zero =
            may_restart || self.unexplained_put(slot, owed).is_none() || self.may_lose_base(slot);
        let is_unbeaten = |put: &&'a Write| self.winner_over(slot, owed, put).is_none();
        let mut bases = self.possible(&slot.register.puts).filter(is_unbeaten).filter_map(Write::value);
        // Concurrent increments can pass the range of 64 bits.
        let sum_of = |value: &Bytes| std::str::from_utf8(value).ok()?.parse::<i128>().ok();
        let is_right = match found.map(|value| (value, sum_of(value))) {
            None => may_start_at_zero && (increments.certain.is_none() || self.may_hide_increments(slot)),
            Some((_, Some(sum))) => {
                let rest = sum.saturating_sub(increments.certain.unwrap_or(0));
                let fits = |base: i64| self.is_sum_of(rest.saturating_sub(base.into()), &increments.optional);
                may_start_at_zero && fits(0) || bases.filter_map(|base| number(base)).any(fits)
            }
            Some((text, None)) => {
                bases.any(|base| base == text)
                    && (increments.certain.is_none() || self.excuses(Limit::TextHidesSum, || true))
            }
        };
        if is_right {
            return Ok(());
        }
        let text = format!(
            "although the increments that must count add up to {}, and {} more may count",
            increments.certain.unwrap_or(0),
            increments.optional.len()
        );
        Err(Breach { rule: Rule::Sum, text })
    }

    /// An increment can give a deadline to a put that it has not seen, and so can a renewal of other increments.
    fn may_lose_base(&self, slot: Slot<'a>) -> bool {
        let mut puts = self.possible(&slot.register.puts);
        slot.kind.is_some() && puts.any(|put| self.may_have_ended_with_key(put, true))
    }

    /// Whether a text that has expired since can still hide increments.
    fn may_hide_increments(&self, slot: Slot<'a>) -> bool {
        let is_text = |put: &Write| put.value().is_some_and(|value| number(value).is_none());
        self.excuses(Limit::TextHidesSum, || self.possible(&slot.register.puts).any(is_text))
    }

    fn increments(&self, slot: Slot<'a>, owed: &[&'a Write], may_restart: bool) -> Increments {
        let mut increments = Increments::default();
        let deadline = self.passed_deadline().filter(|_| slot.kind.is_none());
        let mortal = if slot.kind.is_none() { self.expired_sums() } else { Vec::new() };
        for add in self.possible(&slot.register.adds) {
            let Change::Add(amount, _) = add.change else { continue };
            let amount = i128::from(amount);
            let has_expired = deadline.is_some_and(|last| last.at == add.at || self.saw(add, last.at))
                || mortal.iter().any(|sum| sum.at == add.at || add.was_sighted_in(sum.at));
            if has_expired || owed.iter().any(|reset| self.has_replaced(reset, add)) {
                continue;
            }
            let may_be_ended = may_restart
                && self
                    .earlier(&slot.register.adds)
                    .any(|later| later.at != add.at && self.may_see(add, later.at));
            if self.is_owed(add) && !may_be_ended && !self.may_be_replaced(slot, add) {
                *increments.certain.get_or_insert(0) += amount;
            } else {
                increments.optional.push(amount);
            }
            if self.excuses(Limit::IncrementsTwice, || self.may_count_twice(add)) {
                increments.optional.push(amount);
            }
        }
        increments.optional.sort_by_key(|amount| std::cmp::Reverse(amount.abs()));
        increments
    }

    /// The increments whose sums had a deadline, if all deadlines of a key that is only counted have passed.
    fn expired_sums(&self) -> Vec<&'a Write> {
        let facts = self.subject.facts;
        let string = &facts.string;
        let is_only_counted = string.len() == string.adds.len() && facts.evictions.is_empty();
        let lives = Vec::from_iter(self.earlier(&facts.renewals));
        if lives.is_empty() || !is_only_counted || !lives.iter().all(|life| self.is_past(life, self.read.at))
        {
            return Vec::new();
        }
        let setters = Vec::from_iter(self.earlier(&string.adds).filter(|add| add.ttl().is_some()));
        let had_deadline =
            |sum: &&Write| setters.iter().any(|setter| setter.at == sum.at || setter.was_sighted_in(sum.at));
        self.owed(&string.adds).filter(had_deadline).collect()
    }

    /// The increments that a sum has certainly counted: each amount exceeds all smaller ones together, so only one choice fits.
    pub fn parts_of(&self, sum: i64) -> Vec<&'a Write> {
        let string = &self.subject.facts.string;
        let amount_of = |add: &'a Write| match add.change {
            Change::Add(amount, _) => Some((i128::from(amount), add)),
            _ => None,
        };
        let mut amounts = Vec::from_iter(self.earlier(&string.adds).filter_map(amount_of));
        amounts.sort_by_key(|(amount, _)| std::cmp::Reverse(*amount));
        let mut smaller: i128 = amounts.iter().map(|(amount, _)| amount).sum();
        let mut rest = i128::from(sum);
        let mut parts = Vec::new();
        for (amount, add) in amounts {
            smaller -= amount;
            if amount <= smaller.max(0) {
                return Vec::new();
            }
            if amount <= rest {
                rest -= amount;
                parts.push(add);
            }
        }
        if rest == 0 && string.puts.is_empty() && self.steps.get() > 0 { parts } else { Vec::new() }
    }

    /// A write or a delete replaces the increments that its node has seen. A removal takes only those that its node shows.
    fn has_replaced(&self, reset: &'a Write, add: &'a Write) -> bool {
        let facts = self.subject.facts;
        let mut lives = self.earlier(&facts.renewals).chain(self.earlier(&facts.string.puts));
        self.saw(add, reset.at) && !lives.any(|life| self.may_expire(life, reset.at)) && !self.may_return(add)
    }

    fn may_be_replaced(&self, slot: Slot<'a>, add: &'a Write) -> bool {
        let is_of_removed = |reset: &Write| {
            self.cluster.nodes[reset.at.node].removals.first().is_some_and(|at| *at <= self.read.at.ended)
        };
        // Only the increments of a process that has ended are folded, or of one whose origin was retired.
        let is_folded = |reset: &Write| {
            let has_ended = self.cluster.nodes[add.at.node].next_stop(add.at.began) <= self.read.at.ended;
            (has_ended || self.is_placed(add.at) || self.cluster.settings.may_lack_evidence)
                && add.stamps.0 <= reset.stamps.1
        };
        let replaces = |reset: &Write| {
            self.may_see(add, reset.at)
                || self.excuses(Limit::RemovedReset, || is_of_removed(reset) && is_folded(reset))
        };
        self.possible(&slot.register.puts).chain(self.removals(slot)).any(replaces)
            || self.may_have_ended_with_key(add, slot.kind.is_some())
    }

    /// Whether an increment is in a backup that was restored in a cluster which may have retired its origin.
    fn may_count_twice(&self, add: &Write) -> bool {
        let losses = &self.cluster.nodes[add.at.node].losses;
        let is_restored =
            losses.iter().any(|loss| loss.at <= self.read.at.ended && loss.backup >= Some(add.at.began));
        is_restored && self.cluster.settings.may_lack_evidence
    }

    /// Whether some of these amounts add up to `target`.
    fn is_sum_of(&self, target: i128, amounts: &[i128]) -> bool {
        let mut least: i128 = amounts.iter().filter(|amount| **amount < 0).sum();
        let mut most: i128 = amounts.iter().filter(|amount| **amount > 0).sum();
        let mut rests = vec![target];
        for amount in amounts {
            if rests.contains(&0) {
                return true;
            }
            least -= amount.min(&0);
            most -= amount.max(&0);
            rests = rests
                .iter()
                .flat_map(|rest| [*rest, rest - amount])
                .filter(|rest| (least..=most).contains(rest))
                .collect();
            rests.sort_unstable();
            rests.dedup();
            self.steps.set(self.steps.get().saturating_sub(rests.len()));
            if self.steps.get() == 0 {
                break;
            }
        }
        rests.contains(&0)
    }
}
