//! COUNT, NORES, NOINV and TTL for keys that clients increment, write, delete and give deadlines, all at once.
//!
//! The check knows nothing about cells. Each increment of a key adds a bit of its own, and each put writes a number of its own
//! above these bits. So a value tells which operations count. A key with other numbers is not judged.

use std::collections::BTreeMap;
use std::time::Duration;

use reknit::internals::model::{
    Causality, Dot, Key, Lifetime, Policies, Refusal, Reply, Request, Stamp, Version, WallTime,
};
use reknit::internals::protocol::conflict::view;

use super::clock::ClockBounds;
use super::dump::Dump;
use super::promises::{COUNT, NOINV, NORES, TTL};
use super::violation::Finding;

/// The keys of this check begin with this.
pub const PREFIX: &str = "cell/";
/// The elements of this check have this name.
pub const COUNTED_ELEMENT: &str = "cell";
/// Number of bits for increments.
pub const BITS: u32 = 40;
/// A shorter time to live ends before the last check, and a longer one outlasts the run.
pub const LONG: Duration = Duration::from_secs(3600);
/// Nodes follow no clock that is further ahead.
const FAR: Duration = Duration::from_secs(60);

/// Checks the keys under [`PREFIX`].
#[derive(Debug, Default)]
pub struct CellChecker {
    policies: Policies,
    keys: BTreeMap<Key, KeyOperations>,
    /// The key and the place of each operation without an answer.
    open: BTreeMap<u64, (Key, usize)>,
    /// Counts requests, replies, and the moments at which a node may lose versions.
    moment: u64,
    /// The last such moment.
    last_loss: u64,
    had_departure: bool,
    /// The number of corruptions, lost disks and dropped replicas.
    copies_gone: u32,
    latest: Stamp,
}

#[derive(Debug, Default)]
struct KeyOperations {
    operations: Vec<CellOperation>,
    /// Whether its numbers are ambiguous, or it has versions that are no cells.
    is_unjudged: bool,
    /// Whether a deadline may lie before or after the time at which its value is read.
    has_unclear_deadline: bool,
}

#[derive(Debug)]
struct CellOperation {
    node: String,
    effect: CellEffect,
    /// The time to live that it sets; [`Duration::MAX`] for none.
    ttl: Option<Duration>,
    invoked: u64,
    /// The latest time on the wall clock of its node until the reply.
    wall: Option<WallTime>,
    outcome: CellOutcome,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum CellEffect {
    Add(i64),
    /// A put of this number, or a delete.
    Replace(Option<i64>),
    Expire,
}

#[derive(Debug)]
enum CellOutcome {
    Unknown,
    Refused,
    Done(Acknowledged),
}

#[derive(Debug)]
struct Acknowledged {
    moment: u64,
    dot: Dot,
    stamp: Stamp,
    /// The value in the reply.
    shown: i64,
    /// The deadline that the operation has set, or a later time.
    deadline: Option<WallTime>,
    /// The last moment before the reply at which a node may have lost versions.
    last_loss: u64,
    /// Whether it may have been lost with a disk.
    is_lost: bool,
}

impl CellChecker {
    /// Sets the conflict policies.
    pub fn set_policies(&mut self, policies: Policies) {
        self.policies = policies;
    }

    /// Whether this check judges a key.
    pub fn applies_to(key: &Key) -> bool {
        key.as_bytes().starts_with(PREFIX.as_bytes())
            || key.element().is_some_and(|(_, name)| name == COUNTED_ELEMENT.as_bytes())
    }

    /// A client submits a request about a key, or a node forwards it.
    pub fn submitted(&mut self, op: u64, node: &str, key: &Key, request: &Request) {
        let ttl = |lifetime: &Lifetime| match lifetime {
            Lifetime::Keep => None,
            Lifetime::Forever => Some(Duration::MAX),
            Lifetime::For(time) => Some(*time),
        };
        let (effect, ttl) = match request {
            Request::Add { delta, lifetime, .. } => (CellEffect::Add(*delta), ttl(lifetime)),
            Request::AddDecimal { delta, lifetime, .. } => {
                (CellEffect::Add(delta.to_string().parse().unwrap_or(-1)), ttl(lifetime))
            }
            Request::Expire { lifetime, .. } => (CellEffect::Expire, ttl(lifetime)),
            Request::Put { value, ttl, .. } => {
                (CellEffect::Replace(Some(number(value).unwrap_or(-1))), Some(ttl.unwrap_or(Duration::MAX)))
            }
            Request::Delete { .. } => (CellEffect::Replace(None), None),
            _ => return,
        };
        let history = self.keys.entry(key.clone()).or_default();
        // A node may forward a request that has no answer yet.
        let is_new = !history.has_done(effect);
        history.is_unjudged |= match effect {
            CellEffect::Add(bit) => !is_new || bit.count_ones() != 1 || bit >> BITS != 0,
            CellEffect::Replace(Some(value)) => !is_new || value <= 0 || value.trailing_zeros() < BITS,
            CellEffect::Replace(None) | CellEffect::Expire => false,
        };
        // The value is read at three times `LONG`, on clocks that differ by less than that.
        history.has_unclear_deadline |= ttl.is_some_and(|ttl| (LONG..LONG * 4).contains(&ttl));
        self.moment += 1;
        self.open.insert(op, (key.clone(), history.operations.len()));
        let (node, invoked) = (node.to_owned(), self.moment);
        history.operations.push(CellOperation {
            node,
            effect,
            ttl,
            invoked,
            wall: None,
            outcome: CellOutcome::Unknown,
        });
    }

    /// Sets the latest time that a node's wall clock showed during an operation.
    pub fn set_wall(&mut self, op: u64, wall: WallTime) {
        if let Some((key, place)) = self.open.get(&op) {
            self.keys.get_mut(key).expect("the key has an operation").operations[*place].wall = Some(wall);
        }
    }

    /// A node answers a request. Returns whether it was a write of this check.
    pub fn answered(&mut self, op: u64, reply: &Reply) -> bool {
        let Some((key, place)) = self.open.remove(&op) else { return false };
        let history = self.keys.get_mut(&key).expect("the key has an operation");
        let is_repeated = history.has_done(history.operations[place].effect);
        let operation = &mut history.operations[place];
        self.moment += 1;
        let (id, shown, deadline) = match reply {
            Reply::Value(Some(version)) => {
                history.is_unjudged |= !matches!(version.causality, Causality::Cell(_));
                (version.id(), number(&version.value).unwrap_or(-1), version.expires_at)
            }
            Reply::Written { id, .. } | Reply::Refused(Refusal::AckTimeout { id, .. }) => {
                let written = match operation.effect {
                    CellEffect::Replace(Some(value)) | CellEffect::Add(value) => value,
                    _ => 0,
                };
                (*id, written, operation.ttl.map(|ttl| WallTime(id.stamp.millis).after(ttl)))
            }
            Reply::Refused(Refusal::Silent(_)) => return true,
            _ => {
                operation.outcome = CellOutcome::Refused;
                return true;
            }
        };
        history.is_unjudged |= is_repeated;
        self.latest = self.latest.max(id.stamp);
        let (moment, last_loss) = (self.moment, self.last_loss);
        // The disk may have changed between the write and its reply.
        let is_lost = last_loss > operation.invoked;
        operation.outcome = CellOutcome::Done(Acknowledged {
            moment,
            dot: id.dot,
            stamp: id.stamp,
            shown,
            deadline,
            last_loss,
            is_lost,
        });
        true
    }

    /// The latest timestamp in a reply.
    pub fn latest(&self) -> Stamp {
        self.latest
    }

    /// A node sends a version.
    pub fn observed(&mut self, key: &Key, version: &Version) {
        self.keys.entry(key.clone()).or_default().is_unjudged |=
            matches!(version.causality, Causality::Counter(_));
    }

    /// A disk was replaced. Operations that none of the `others` has seen may be lost.
    pub fn disk_replaced(&mut self, others: &[(&str, Dump)]) {
        self.may_lose_versions();
        self.copies_gone += 1;
        for operation in self.keys.values_mut().flat_map(|history| &mut history.operations) {
            if let CellOutcome::Done(done) = &mut operation.outcome {
                done.is_lost |= others.iter().all(|(_, disk)| !disk.seen.contains(done.dot));
            }
        }
    }

    /// A node may no longer hold what it has shown.
    pub fn may_lose_versions(&mut self) {
        self.moment += 1;
        self.last_loss = self.moment;
    }

    /// A node left the cluster or was removed, or others believe so.
    pub fn departed(&mut self) {
        self.had_departure = true;
    }

    /// A node has dropped its replica.
    pub(crate) fn handed_off(&mut self) {
        self.may_lose_versions();
        self.copies_gone += 1;
    }

    /// A node logs `record-lost` with this text. The sound copy may have gone with a node, a disk or a replica before anyone found the damage.
    pub(crate) fn record_lost(&mut self, text: &str) {
        if !self.had_departure && self.copies_gone < 2 {
            return;
        }
        let named = self.keys.iter_mut().filter(|(key, _)| text.contains(&format!("record of {key};")));
        for operation in named.flat_map(|(_, history)| &mut history.operations) {
            if let CellOutcome::Done(done) = &mut operation.outcome {
                done.is_lost = true;
            }
        }
    }

    /// Checks the values on all nodes that had the time to converge.
    pub fn judge_cluster(
        &self,
        running: &BTreeMap<String, Dump>,
        clocks: Option<&ClockBounds>,
    ) -> Vec<Finding> {
        let mut findings = Vec::new();
        let are_clocks_usable = clocks.is_none_or(|clocks| clocks.ahead_max + clocks.behind_max < LONG);
        let end = clocks.map_or(0, |clocks| clocks.epoch.after(LONG * 3).0);
        for (key, history) in self.keys.iter().filter(|(_, history)| !history.is_unjudged) {
            let has_orphans =
                running.values().flat_map(|disk| &disk.orphans).any(|(orphaned, _)| orphaned == key);
            for (node, disk) in running {
                let versions = disk.get(key).map_or(&[][..], Vec::as_slice);
                let shown = view::shown(self.policies.of(key), versions, end);
                let value = shown.map_or(0, |version| number(&version.value).unwrap_or(-1));
                let is_retired = |dot: Dot| dot.origin.generation() < disk.seen.retired().below;
                let has_arrived = |done: &Acknowledged| {
                    let may_be_left = self.had_departure && is_retired(done.dot);
                    !done.is_lost && !has_orphans && !may_be_left && disk.seen.contains(done.dot)
                };
                let ending = KeyEnding {
                    operations: &history.operations,
                    value,
                    last_loss: self.last_loss,
                    has_arrived: &has_arrived,
                };
                let by_time = || {
                    ending
                        .lost()
                        .or_else(|| ending.unrenewed())
                        .or_else(|| ending.unexpired())
                        .or_else(|| ending.outdated())
                };
                let found = ending.invented().or_else(|| ending.resurrected());
                let is_timed = are_clocks_usable && !history.has_unclear_deadline;
                let found = found.or_else(|| is_timed.then(by_time).flatten());
                findings.extend(found.map(|(code, text)| {
                    Finding::of_key(code, key, format!("{node} has {value:#x}: {text}"))
                }));
            }
        }
        findings
    }
}

/// A promise, and how it is broken.
type Broken = Option<(&'static str, String)>;

/// The value of a key on one node after all short deadlines.
struct KeyEnding<'a> {
    operations: &'a [CellOperation],
    value: i64,
    last_loss: u64,
    /// Whether the node certainly accounts for an operation.
    has_arrived: &'a dyn Fn(&Acknowledged) -> bool,
}

impl KeyEnding<'_> {
    /// The operations that may have been carried out.
    fn possible(&self) -> impl Iterator<Item = &CellOperation> {
        self.operations.iter().filter(|operation| !matches!(operation.outcome, CellOutcome::Refused))
    }

    /// The operations that the node has to account for.
    fn certain(&self) -> impl Iterator<Item = (&CellOperation, &Acknowledged)> {
        let done = self.operations.iter().filter_map(|operation| Some((operation, operation.done()?)));
        done.filter(|(_, done)| (self.has_arrived)(done))
    }

    fn invented(&self) -> Broken {
        let bits = self.possible().filter_map(CellOperation::bit).fold(0, |all, bit| all | bit);
        let base = base(self.value);
        let is_written =
            base == 0 || self.possible().any(|operation| operation.effect == CellEffect::Replace(Some(base)));
        (!is_written || (self.value - base) & !bits != 0)
            .then(|| (NOINV, "no operations add up to that".to_owned()))
    }

    /// A put or delete replaces everything that its node had shown before.
    fn resurrected(&self) -> Broken {
        self.certain().filter(|(operation, _)| operation.is_replacement()).find_map(|(replacement, done)| {
            let is_before = |earlier: &Acknowledged| {
                earlier.moment < replacement.invoked
                    && earlier.last_loss == done.last_loss
                    && !earlier.is_lost
            };
            let same_node = self.operations.iter().filter(|earlier| earlier.node == replacement.node);
            let earlier = same_node.filter_map(CellOperation::done).filter(|earlier| is_before(earlier));
            let back = earlier.map(|earlier| common(earlier.shown, self.value)).find(|back| *back != 0)?;
            Some((NORES, format!("{} had replaced {back:#x} in {}", replacement.node, done.dot)))
        })
    }

    /// The value of a put loses to each later put or delete, whatever happens to its deadline.
    fn outdated(&self) -> Broken {
        let is_shown =
            |operation: &&CellOperation| operation.effect == CellEffect::Replace(Some(base(self.value)));
        let put = self.operations.iter().filter(is_shown).find_map(CellOperation::done)?;
        let (_, later) =
            self.certain().find(|(other, done)| other.is_replacement() && done.stamp > put.stamp)?;
        Some((NORES, format!("{} is later than the put {}", later.dot, put.dot)))
    }

    /// An increment counts unless a put, a delete or a deadline can have followed it.
    fn lost(&self) -> Broken {
        let (_, done) = self.certain().find(|(operation, _)| {
            operation.bit().is_some_and(|bit| bit & self.value == 0)
                && !self.possible().any(|other| other.is_replacement() && other.may_follow(operation))
                && self.has_no_deadline(operation, WallTime(u64::MAX))
        })?;
        Some((COUNT, format!("the increment {} is missing", done.dot)))
    }

    /// A long deadline keeps the increments that it was set for in time, unless a short one can have followed it. A resync
    /// takes an expired key for a deleted one.
    fn unrenewed(&self) -> Broken {
        let is_kept = |renewal: &CellOperation| {
            // `limit:clock-behind`: a deadline that lies before the timestamp of its value has passed at once for all other nodes.
            let is_born_expired =
                |done: &Acknowledged| done.deadline.is_some_and(|end| end.0 <= done.stamp.millis);
            let may_be_final = |short: &CellOperation| {
                short.may_follow(renewal) || short.done().is_some_and(is_born_expired)
            };
            let ends =
                |other: &CellOperation| other.is_replacement() || other.is_short() && may_be_final(other);
            renewal.ttl >= Some(LONG) && renewal.invoked > self.last_loss && !self.possible().any(ends)
        };
        self.certain().filter(|(renewal, _)| is_kept(renewal)).find_map(|(renewal, done)| {
            let renewed_at = WallTime(done.deadline?.0.saturating_sub(renewal.ttl?.as_millis() as u64));
            let is_missing = |bit: i64| bit & done.shown & !self.value != 0;
            let mut missing =
                self.operations.iter().filter(|increment| increment.bit().is_some_and(is_missing));
            let bit = missing.find(|increment| self.has_no_deadline(increment, renewed_at))?.bit()?;
            Some((COUNT, format!("{bit:#x} is missing, although {} renewed it in time", done.dot)))
        })
    }

    /// Whether certainly no short deadline lies between an increment and a later time.
    fn has_no_deadline(&self, increment: &CellOperation, until: WallTime) -> bool {
        let Some(done) = increment.done() else { return false };
        let made = WallTime(done.stamp.millis).min(increment.wall.unwrap_or(WallTime(u64::MAX)));
        let lies_outside = |other: &CellOperation, short: &Acknowledged| {
            // A deadline that was set for the increment follows it, even if a clock was set back in between.
            let has_shown_it = increment.bit().is_some_and(|bit| short.shown & bit != 0);
            // `limit:hidden-base`: a node that is far ahead counts on by the clock of its peers, and says so in its reply.
            let is_far_ahead =
                other.wall.zip(increment.wall).is_some_and(|(theirs, own)| own > theirs.after(FAR));
            let is_for_it = has_shown_it || (is_far_ahead && done.deadline == short.deadline);
            short.deadline.is_some_and(|deadline| deadline <= made && !is_for_it || deadline > until)
        };
        let mut short = self.possible().filter(|other| other.is_short());
        short.all(|other| other.done().is_some_and(|done| lies_outside(other, done)))
    }

    /// If all deadlines are short, nothing is left that one of them was set for.
    fn unexpired(&self) -> Broken {
        if self.possible().any(|other| other.is_replacement() || other.ttl >= Some(LONG)) {
            return None;
        }
        let (_, done) =
            self.certain().find(|(_, done)| done.deadline.is_some() && done.shown & self.value != 0)?;
        Some((TTL, format!("{:#x} had a deadline in {}", done.shown & self.value, done.dot)))
    }
}

impl KeyOperations {
    /// Whether an acknowledged operation has used the same number.
    fn has_done(&self, effect: CellEffect) -> bool {
        let has_number = matches!(effect, CellEffect::Add(_) | CellEffect::Replace(Some(_)));
        has_number && self.operations.iter().any(|other| other.effect == effect && other.done().is_some())
    }
}

impl CellOperation {
    fn done(&self) -> Option<&Acknowledged> {
        if let CellOutcome::Done(done) = &self.outcome { Some(done) } else { None }
    }

    fn bit(&self) -> Option<i64> {
        if let CellEffect::Add(bit) = self.effect { Some(bit) } else { None }
    }

    /// Whether it may have been carried out after the other one.
    fn may_follow(&self, other: &CellOperation) -> bool {
        self.done().is_none_or(|done| done.moment > other.invoked)
    }

    fn is_replacement(&self) -> bool {
        matches!(self.effect, CellEffect::Replace(_))
    }

    fn is_short(&self) -> bool {
        self.ttl.is_some_and(|ttl| ttl < LONG)
    }
}

fn number(value: &[u8]) -> Option<i64> {
    std::str::from_utf8(value).ok()?.parse().ok()
}

/// The number that a put has written, without increments.
fn base(value: i64) -> i64 {
    value >> BITS << BITS
}

/// The put and the increments that are in both values.
fn common(a: i64, b: i64) -> i64 {
    let put = if base(a) == base(b) { base(a) } else { 0 };
    put | (a - base(a)) & (b - base(b))
}

#[cfg(test)]
#[path = "cells_tests.rs"]
mod tests;
