//! Whether a value may have expired or been evicted, and whether it must have expired (docs/conflicts.md, Deadlines).

use crate::case::Case;
use crate::history::Lifetime;
use crate::keys::{Moment, Write};
use crate::names::Limit;

/// The size from which an expired element is dropped without waiting for all members.
const LARGE_BYTES_MIN: usize = 512;

impl<'a> Case<'a> {
    /// Whether an operation can have found the deadline of a write passed.
    pub fn may_expire(&self, write: &Write, by: Moment) -> bool {
        let Some(ttl) = write.ttl() else { return false };
        let clocks = &self.cluster.clocks;
        // A peer answers for a node that catches up, and for keys that the node does not hold.
        let is_asked_elsewhere = self.is_placed(by)
            || by.is_routed
            || write.at.is_routed
            || self.read.is_majority
            || self.may_go_to_keeper(by);
        let latest = match is_asked_elsewhere {
            true => clocks.fastest(by.ended),
            false => clocks.hybrid(by.node, by.began, by.ended).max(clocks.confirmed(by.ended)),
        };
        // A node also drops a value that it has held for its whole lifetime, by a monotonic clock that may run fast.
        let has_lived = by.ended.saturating_sub(write.at.began) >= ttl.mul_f64(0.9);
        let has_passed = |start: u64| latest >= start.saturating_add(ttl.as_millis() as u64);
        // A timestamp follows the earlier writes, but a deadline follows the clock of the node that has carried out the write.
        let Moment { node, began, ended, .. } = write.at;
        let writer_clock =
            || match self.is_placed(write.at) || write.at.is_routed || self.may_go_to_keeper(write.at) {
                true => clocks.slowest(began, ended),
                false => clocks.range(node, began, ended).0,
            };
        // A node that is far ahead counts a new deadline by the clocks of its peers, and hides the value by its own.
        let time_of_peers = || {
            let own = clocks.range(node, began, ended).1;
            let has_started = |peer: &usize| *peer != node && self.cluster.nodes[*peer].has_started_by(ended);
            let peers = (0..self.cluster.nodes.len()).filter(has_started);
            let latest = peers.map(|peer| clocks.range(peer, began, ended).0).max()?;
            clocks.is_far_ahead(own, latest).then(|| clocks.slowest(began, ended))
        };
        has_lived
            || has_passed(write.stamps.0.0)
            || self.excuses(Limit::WrongTime, || has_passed(writer_clock()))
            || self.excuses(Limit::WrongTime, || time_of_peers().is_some_and(has_passed))
    }

    /// A node that catches up sends the commands on a collection to its keeper.
    fn may_go_to_keeper(&self, Moment { node, began, ended, .. }: Moment) -> bool {
        let mut peers = (0..self.cluster.nodes.len()).filter(|peer| *peer != node);
        !self.subject.facts.elements.is_empty()
            && peers.any(|peer| {
                self.cluster.nodes[peer].has_started_by(ended)
                    && !self.cluster.network.were_steady([node, peer], began, ended)
            })
    }

    /// The latest time that the deadline of a write can be.
    fn latest_deadline(write: &Write) -> u64 {
        write.ttl().map_or(u64::MAX, |ttl| write.stamps.1.0.saturating_add(ttl.as_millis() as u64 + 1))
    }

    /// Whether all clocks had passed the deadline of a write. A node whose clock is far ahead writes by those of its peers.
    pub fn is_past(&self, write: &Write, by: Moment) -> bool {
        self.cluster.clocks.slowest(by.began, by.ended) > Case::latest_deadline(write)
    }

    /// Whether an increment can have started at zero, because its node had passed a deadline and no peer to correct it.
    pub fn may_restart_early(&self, adds: &'a [Write]) -> bool {
        let facts = self.subject.facts;
        let is_alone = |at: Moment| {
            let mut peers = (0..self.cluster.nodes.len()).filter(|peer| *peer != at.node);
            !peers.any(|peer| self.cluster.network.were_steady([at.node, peer], at.began, at.ended))
        };
        let lives = self.earlier(&facts.renewals).chain(self.earlier(&facts.string.puts));
        let mut mortal = lives.filter(|life| life.ttl().is_some());
        let restarts = |life: &Write, add: &Write| {
            self.may_see(life, add.at) && self.may_expire(life, add.at) && is_alone(add.at)
        };
        self.excuses(Limit::WrongTime, || {
            mortal.any(|life| self.possible(adds).any(|add| restarts(life, add)))
        })
    }

    /// Whether the read must have found the deadline of a write passed.
    fn must_expire(&self, write: &Write) -> bool {
        let Moment { node, began, ended, .. } = self.read.at;
        let clocks = &self.cluster.clocks;
        let is_asked_elsewhere = self.is_placed(self.read.at)
            || self.read.is_majority
            || self.read.at.is_routed
            || write.at.is_routed;
        let (own, slowest) = (clocks.range(node, began, ended).0, clocks.slowest(began, ended));
        // In a transaction that writes, a node that is far ahead of its peers goes by their clocks.
        let earliest = if is_asked_elsewhere || clocks.is_far_ahead(own, slowest) { slowest } else { own };
        earliest >= Case::latest_deadline(write)
    }

    /// The changes of the deadline that can concern a value.
    pub fn renewals_of(&self, value: &'a Write) -> impl Iterator<Item = &'a Write> {
        let renewals = self.possible(&self.subject.facts.renewals);
        renewals.filter(move |renewal| renewal.at == value.at || self.may_see(value, renewal.at))
    }

    /// Whether a value must be gone, because each deadline that it can have has passed.
    pub fn has_expired(&self, value: &'a Write) -> bool {
        let renewals = &self.subject.facts.renewals;
        let is_replaced = |life: &Write| {
            self.owed(renewals)
                .any(|later| later.at != life.at && self.saw(life, later.at) && self.saw(value, later.at))
        };
        [value]
            .into_iter()
            .chain(self.renewals_of(value))
            .all(|life| self.must_expire(life) || is_replaced(life))
    }

    /// The last change of a counter's deadline, if that has passed, and each other write came clearly before it or after its end.
    pub fn passed_deadline(&self) -> Option<&'a Write> {
        let facts = self.subject.facts;
        let last = self
            .earlier(&facts.renewals)
            .next()
            .filter(|last| self.is_past(last, self.read.at) && self.is_owed(last))?;
        let is_after = |write: &Write| self.is_past(last, write.at) && self.saw(last, write.at);
        let lists = facts.string.lists().into_iter().chain([&facts.renewals[..]]);
        let mut others = lists.flat_map(|writes| self.earlier(writes)).filter(|write| write.at != last.at);
        others.all(|write| self.saw(write, last.at) || is_after(write)).then_some(last)
    }

    /// Whether the deadline that `life` has set can have ended a value.
    pub fn may_end(&self, life: &'a Write, value: &'a Write) -> bool {
        self.may_expire(life, self.read.at)
            && !self.owed(&self.subject.facts.renewals).any(|it| self.extends(it, life, value))
    }

    /// Whether a renewal has certainly saved a value from the deadline of `life`. Of concurrent changes, the longest life wins.
    fn extends(&self, renewal: &'a Write, life: &'a Write, value: &'a Write) -> bool {
        let string = &self.subject.facts.string;
        // A renewal needs a value, so it was in time if the key never had another one.
        let is_only_value =
            self.subject.facts.elements.is_empty() && string.puts.len() + string.adds.len() == 1;
        let is_in_time = is_only_value || !self.may_expire(life, renewal.at) && self.saw(value, renewal.at);
        let is_longer = renewal.lifetime() == Lifetime::Forever || !self.may_expire(renewal, self.read.at);
        // A write beats the change that has not seen it, and its own deadline then ends the increments.
        let is_beaten = life.at != value.at && life.value().is_some() && !self.saw(life, renewal.at);
        renewal.at != life.at
            && !is_beaten
            && is_longer
            && is_in_time
            && !self.may_see(renewal, life.at)
            && !self.may_miss_renewal(renewal, life, value)
    }

    fn may_miss_renewal(&self, renewal: &'a Write, life: &'a Write, value: &'a Write) -> bool {
        let facts = self.subject.facts;
        let is_element = !facts.elements.is_empty();
        let restarts = |other: &Write| {
            other.at != renewal.at && !self.saw(renewal, other.at) && self.may_expire(life, other.at)
        };
        let is_far_behind = || {
            let Moment { node, began, ended, .. } = renewal.at;
            self.cluster.clocks.hybrid(node, began, ended) < self.cluster.clocks.fastest(ended)
        };
        let is_large = value.value().is_some_and(|bytes| bytes.len() >= LARGE_BYTES_MIN);
        self.excuses(Limit::MissedRenewal, || is_element && self.earlier(&facts.renewals).any(restarts))
            || self.excuses(Limit::LargeElement, || is_element && is_large && is_far_behind())
    }

    /// Whether the string of a put may have expired or been evicted.
    pub fn may_have_ended(&self, put: &'a Write) -> bool {
        let mut lives = [put].into_iter().chain(self.renewals_of(put));
        lives.any(|life| self.may_end(life, put)) || self.may_be_evicted(put)
    }

    /// Whether an increment or an element may have expired or been evicted. Any deadline of its key can concern it, unless it was
    /// written after that deadline.
    pub fn may_have_ended_with_key(&self, write: &'a Write, is_element: bool) -> bool {
        let facts = self.subject.facts;
        let puts = if is_element { &[][..] } else { &facts.string.puts };
        let is_after = |life: &Write| {
            life.at != write.at && self.is_past(life, write.at) && !self.may_see(write, life.at)
        };
        let mut lives = self.possible(&facts.renewals).chain(self.possible(puts));
        lives.any(|life| !is_after(life) && self.may_end(life, write)) || self.may_be_evicted(write)
    }

    /// An eviction needs a full cache and a deadline, and loses to each write that its node has not seen.
    fn may_be_evicted(&self, write: &'a Write) -> bool {
        let facts = self.subject.facts;
        let has_deadline = || {
            self.earlier(&facts.renewals).chain(self.earlier(&facts.string.puts)).any(|it| it.ttl().is_some())
        };
        let is_covered = |eviction: &Write| self.may_see(write, eviction.at);
        let mut evictions =
            self.earlier(&facts.evictions).filter(|eviction| eviction.at.ended >= self.subject.full_since);
        evictions.any(is_covered) && has_deadline()
    }
}
