//! The value of a string or an element under the policies `lww` and `counter`.
//!
//! An answer is right if some *base* explains it: a put, a delete, or the absence before all writes. No write that the read must
//! know may beat that base. [`crate::sums`] adds the increments.

use bytes::Bytes;

use crate::case::{Breach, Case, Ruling};
use crate::history::Change;
use crate::keys::{Kind, Moment, Register, Write};
use crate::names::{Limit, Rule};

/// A string or an element.
#[derive(Clone, Copy)]
pub(crate) struct Slot<'a> {
    pub register: &'a Register,
    /// The type of an element.
    pub kind: Option<Kind>,
}

impl<'a> Case<'a> {
    /// Judges the value that a read has found.
    pub fn judge_value(&self, slot: Slot<'a>, found: Option<&Bytes>) -> Ruling {
        let owed: Vec<&Write> =
            self.overwrites(slot).into_iter().flat_map(|writes| self.owed(writes)).collect();
        if self.earlier(&slot.register.adds).next().is_some() {
            return self.judge_sum(slot, &owed, found);
        }
        match found {
            Some(value) => self.judge_presence(slot, &owed, value),
            None => self.judge_absence(slot, &owed),
        }
    }

    /// The writes that replace the value of a slot. A put or a delete of a key also removes its elements.
    pub fn overwrites(&self, slot: Slot<'a>) -> Vec<&'a [Write]> {
        let string = &self.subject.facts.string;
        let mut lists = vec![&slot.register.puts[..], &slot.register.deletes];
        if slot.kind.is_some() {
            lists.extend([&string.puts[..], &string.deletes]);
        }
        lists
    }

    /// The writes that can have removed an element.
    pub fn removals(&self, slot: Slot<'a>) -> impl Iterator<Item = &'a Write> {
        let facts = self.subject.facts;
        let trims = slot.kind.and_then(|kind| facts.trims.get(&kind)).map_or(&[][..], Vec::as_slice);
        let lists = [&slot.register.deletes[..], &facts.string.deletes, &facts.string.puts, trims];
        lists.into_iter().flat_map(|writes| self.possible(writes))
    }

    fn judge_presence(&self, slot: Slot<'a>, owed: &[&'a Write], value: &Bytes) -> Ruling {
        let mut first_breach = None;
        for put in self.possible(&slot.register.puts).filter(|put| put.value() == Some(value)) {
            let breach = match self.winner_over(slot, owed, put) {
                Some(breach) => breach,
                None if self.is_past_deadline(slot, put) => Breach {
                    rule: Rule::Expires,
                    text: format!("after the deadline of {}", self.describe(put)),
                },
                None => return Ok(()),
            };
            first_breach.get_or_insert(breach);
        }
        Err(first_breach.unwrap_or_else(unwritten))
    }

    /// Whether a put must have expired. The deadline of a collection is certain only if it was set after all writes of the key.
    pub fn is_past_deadline(&self, slot: Slot<'a>, put: &'a Write) -> bool {
        let facts = self.subject.facts;
        let has_expired = self.has_expired(put);
        if !has_expired || slot.kind.is_none() {
            return has_expired;
        }
        let Some(last) = self.earlier(&facts.renewals).next() else { return false };
        // `limit:wrong-time`: a clock that is far behind can set a deadline before the timestamp of the element.
        let clocks = &self.cluster.clocks;
        let setter = clocks.range(last.at.node, last.at.began, last.at.ended).0;
        let deadline = last.ttl().map_or(u64::MAX, |ttl| setter.saturating_add(ttl.as_millis() as u64));
        if clocks.is_far_ahead(put.stamps.1.0, setter) && put.stamps.1.0 >= deadline {
            return false;
        }
        let registers = facts.elements.values().flat_map(|elements| elements.values()).chain([&facts.string]);
        let lists = registers.flat_map(Register::lists).chain([&facts.renewals[..]]);
        lists
            .flat_map(|writes| self.earlier(writes))
            .all(|write| write.at == last.at || self.saw(write, last.at))
    }

    fn judge_absence(&self, slot: Slot<'a>, owed: &[&'a Write]) -> Ruling {
        let Some(kept) = self.unexplained_put(slot, owed) else { return Ok(()) };
        let clocks = &self.cluster.clocks;
        let deadline = kept.ttl().or_else(|| self.renewals_of(kept).find_map(Write::ttl));
        let is_past_somewhere = |ttl: std::time::Duration| {
            clocks.fastest(self.read.at.ended) >= kept.stamps.0.0.saturating_add(ttl.as_millis() as u64)
        };
        let mut lives = [kept].into_iter().chain(self.renewals_of(kept));
        let rule = match slot.kind {
            _ if lives.any(|life| self.may_expire(life, self.read.at)) => Rule::LongestLife,
            _ if deadline.is_some_and(is_past_somewhere) => Rule::WrongClock,
            Some(_) => Rule::Elements,
            None => Rule::Durable,
        };
        Err(self.overlooked(kept, rule))
    }

    /// A put that the read owes, if nothing can have ended the value of the slot.
    pub fn unexplained_put(&self, slot: Slot<'a>, owed: &[&'a Write]) -> Option<&'a Write> {
        let kept = owed.iter().copied().find(|write| self.is_put_of(slot, write))?;
        let is_unbeaten = |base: &&'a Write| {
            !owed.iter().any(|put| self.is_put_of(slot, put) && self.beats(slot, put, base).is_some())
        };
        let is_explained = match slot.kind {
            None => {
                self.possible(&slot.register.deletes).any(|delete| is_unbeaten(&delete))
                    || self
                        .possible(&slot.register.puts)
                        .filter(|put| self.may_have_ended(put))
                        .any(|put| is_unbeaten(&put))
            }
            Some(_) => self
                .possible(&slot.register.puts)
                .filter(is_unbeaten)
                .any(|put| self.may_be_removed(slot, put)),
        };
        (!is_explained).then_some(kept)
    }

    /// Whether an element may be gone. A removal loses to each write that it has not seen.
    pub fn may_be_removed(&self, slot: Slot<'a>, write: &'a Write) -> bool {
        self.removals(slot).any(|removal| self.may_see(write, removal.at))
            || self.may_have_ended_with_key(write, true)
    }

    fn is_put_of(&self, slot: Slot<'a>, write: &Write) -> bool {
        slot.register.puts.as_ptr_range().contains(&std::ptr::from_ref(write))
    }

    /// The breach of a read that shows `base`, if a write that it owes beats that base.
    pub fn winner_over(&self, slot: Slot<'a>, owed: &[&'a Write], base: &'a Write) -> Option<Breach> {
        owed.iter().find_map(|winner| Some(self.overlooked(winner, self.beats(slot, winner, base)?)))
    }

    /// The rule by which `winner` certainly beats `loser`.
    fn beats(&self, slot: Slot<'a>, winner: &'a Write, loser: &'a Write) -> Option<Rule> {
        let is_same_list_item = slot.kind == Some(Kind::List) && slot.register.puts.len() > 1;
        if winner.at == loser.at || is_same_list_item {
            return None;
        }
        let is_removal = !self.is_put_of(slot, winner) && (winner.is_observed || slot.kind.is_some());
        let rule = if is_removal {
            // Only `DEL` of a string removes what its node takes for expired. Otherwise a renewal can bring that back.
            let is_logout =
                winner.ends_expired && slot.kind.is_none() && self.subject.facts.evictions.is_empty();
            let was_shown =
                self.saw(loser, winner.at) && (is_logout || !self.may_have_been_hidden(loser, winner));
            was_shown.then_some(if slot.kind.is_some() { Rule::Elements } else { Rule::LastWriter })
        } else {
            let is_void =
                || winner.is_observed && !self.saw(loser, winner.at) && self.is_taken_back(slot, winner);
            self.outranks(winner, loser).filter(|_| !is_void())
        };
        rule.filter(|_| loser.change == Change::Delete || !self.may_return(loser))
    }

    /// Whether a later command of the same operation has removed a put. Only the result of a transaction leaves its node.
    fn is_taken_back(&self, slot: Slot<'a>, put: &'a Write) -> bool {
        let follows =
            |removal: &Write| removal.at.operation == put.at.operation && removal.at.step > put.at.step;
        let removes = |removal: &Write| slot.kind.is_some() || removal.change == Change::Delete;
        self.is_put_of(slot, put) && self.removals(slot).any(|removal| follows(removal) && removes(removal))
    }

    fn may_have_been_hidden(&self, value: &'a Write, removal: &Write) -> bool {
        let facts = self.subject.facts;
        let mut lives = [value].into_iter().chain(self.earlier(&facts.renewals));
        lives.any(|life| self.may_expire(life, removal.at)) || self.earlier(&facts.evictions).next().is_some()
    }

    /// The order of two versions: the later timestamp, then the delete, then the vote.
    pub fn outranks(&self, winner: &'a Write, loser: &'a Write) -> Option<Rule> {
        if self.saw(loser, winner.at) {
            return Some(Rule::LastWriter);
        }
        let is_later = loser.at.ended < winner.at.began;
        let is_tie = winner.stamp().is_some() && winner.stamp() == loser.stamp();
        let is_delete = |write: &Write| write.change == Change::Delete;
        let rule = if winner.stamps.0 > loser.stamps.1 || is_tie && is_delete(winner) && !is_delete(loser) {
            Some(Rule::LastWriter)
        } else if is_tie {
            let are_values = !is_delete(winner) && !is_delete(loser);
            (are_values && self.wins_vote(winner, loser)).then_some(Rule::Vote)
        } else {
            (is_later && !self.excuses(Limit::WrongTime, || self.was_ahead(loser, winner)))
                .then_some(Rule::LastWriter)
        };
        // After the garbage collection of a key, a write with any timestamp creates it again.
        rule.filter(|_| loser.at.ended <= winner.at.ended || !self.may_have_been_collected(loser))
    }

    /// Whether some clock had reached the time of a later write by the end of an earlier one.
    fn was_ahead(&self, earlier: &Write, later: &Write) -> bool {
        let clocks = &self.cluster.clocks;
        let Moment { node, began, ended, .. } = later.at;
        let may_be_forwarded = later.at.is_routed || self.is_placed(later.at);
        let shown =
            if may_be_forwarded { clocks.slowest(began, ended) } else { clocks.range(node, began, ended).0 };
        clocks.fastest(earlier.at.ended) >= shown
    }

    /// Whether the key can have been deleted or expired, and then collected, before a write.
    fn may_have_been_collected(&self, write: &'a Write) -> bool {
        let facts = self.subject.facts;
        let is_before = |other: &&Write| other.at != write.at && self.may_see(other, write.at);
        let mut lives =
            self.earlier(&facts.string.puts).chain(self.earlier(&facts.renewals)).filter(is_before);
        !facts.elements.is_empty()
            || self
                .earlier(&facts.string.deletes)
                .chain(self.earlier(&facts.evictions))
                .any(|it| is_before(&it))
            || lives.any(|life| self.may_expire(life, write.at))
    }
}

/// The breach of a read whose value no write explains.
pub(crate) fn unwritten() -> Breach {
    Breach { rule: Rule::OnlyWritten, text: "although no write of this can have reached it".to_owned() }
}
