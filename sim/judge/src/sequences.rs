//! Rules that compare two reads of a key.

use crate::case::{Breach, Case, Ruling};
use crate::history::{Found, Policy};
use crate::keys::{Read, Seen, Write};
use crate::names::{Limit, Rule};

impl<'a> Case<'a> {
    /// All final reads of a key get the same answer.
    pub fn judge_agreement(&self, other: &Read) -> Ruling {
        if sorted(&self.read.seen) == sorted(&other.seen) {
            return Ok(());
        }
        let facts = self.subject.facts;
        let clocks = &self.cluster.clocks;
        let slowest = clocks.slowest(other.at.began.min(self.read.at.began), self.read.at.ended);
        let fastest = clocks.fastest(self.read.at.ended);
        let is_between_clocks = |life: &Write| {
            let Some(ttl) = life.ttl().map(|ttl| ttl.as_millis() as u64) else { return false };
            life.stamps.0.0.saturating_add(ttl) <= fastest && life.stamps.1.0.saturating_add(ttl) >= slowest
        };
        let mut lives = self.earlier(&facts.string.puts).chain(self.earlier(&facts.renewals));
        let is_being_evicted =
            self.earlier(&facts.evictions).any(|eviction| eviction.at.ended >= self.cluster.settled);
        if is_being_evicted || self.excuses(Limit::WrongTime, || lives.any(is_between_clocks)) {
            return Ok(());
        }
        let name = &self.cluster.settings.nodes[other.at.node];
        Err(Breach { rule: Rule::Converge, text: format!("but {name} has {}", other.seen) })
    }

    /// A value that a node has shown as expired stays so, unless somebody has renewed it. `absence` is an earlier read at this node.
    pub fn judge_revival(&self, absence: &Read) -> Ruling {
        let facts = self.subject.facts;
        let Seen::String(Found::Values(values)) = &self.read.seen else { return Ok(()) };
        let ([put], [_]) = (&facts.string.puts[..], &values[..]) else { return Ok(()) };
        let node = self.read.at.node;
        let is_plain =
            self.subject.policy == Policy::Lww && facts.string.len() == 1 && facts.renewals.is_empty();
        let is_local = !self.is_placed(self.read.at) && !self.read.is_majority && !absence.is_majority;
        let is_same_disk = self.cluster.nodes[node].losses_of(self.subject.key).next().is_none();
        let had_expired = self.saw(put, absence.at) && absence.at.ended < self.read.at.began;
        let was_set_back = || self.cluster.clocks.was_set_back(node, absence.at.began, self.read.at.ended);
        if !(is_plain && is_local && is_same_disk && had_expired)
            || self.excuses(Limit::ClockSetBack, was_set_back)
        {
            return Ok(());
        }
        let text = format!("although it had expired at {:.3} s", absence.at.began.as_secs_f64());
        Err(Breach { rule: Rule::StaysExpired, text })
    }
}

/// An answer without the order that a node may choose.
fn sorted(seen: &Seen) -> Seen {
    let mut seen = seen.clone();
    match &mut seen {
        Seen::String(Found::Values(values)) => values.sort(),
        Seen::Elements(kind, elements) if *kind < crate::keys::Kind::SortedSet => elements.sort(),
        _ => {}
    }
    seen
}
