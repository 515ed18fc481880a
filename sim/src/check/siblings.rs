//! SIB: a write replaces exactly the siblings that its client had seen. Nothing else removes a sibling, a
//! replaced one never returns, and all nodes end with the same ones.
//!
//! No order of versions says which siblings stay, so this check gathers its own facts. A version itself says
//! what it replaces; the client's token says what it may replace.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use bytes::Bytes;
use reknit::internals::model::{
    Causality, Condition, Dot, DotSet, Key, Policies, Policy, Request, Version, WallTime,
};
use reknit::internals::protocol::conflict::{order, siblings};

use super::dump::Dump;
use super::promises::{DOT, NOINV, SIB};
use super::violation::Finding;

/// A node may replace an expired value of this size by a marker.
const BULKY_BYTES_MIN: usize = 512;

/// Checks all keys under policy `siblings`.
#[derive(Debug, Default)]
pub struct SiblingChecker {
    policies: Policies,
    keys: BTreeMap<Key, SiblingFacts>,
    /// Dots of versions that some node orphaned. No node has to keep them any more.
    orphaned: DotSet,
    /// The latest time that any clock may have shown.
    pub(crate) fastest_clock: Option<WallTime>,
}

/// Facts about one key.
#[derive(Debug, Default)]
struct SiblingFacts {
    /// Values that clients submitted.
    submitted: BTreeSet<Bytes>,
    is_deleted: bool,
    /// Whether a record was corrupted. A node may then write a tombstone in the place of an expired version.
    was_corrupt: bool,
    /// Number of submitted writes that are deletes or expire.
    hiders: usize,
    /// Whether a value with a deadline is large enough for a marker in its place.
    has_bulky: bool,
    /// Submitted values that were not observed yet, each with its time to live and the dots that its client had seen.
    unobserved: Vec<(Bytes, Option<Duration>, Option<DotSet>)>,
    /// All versions observed.
    versions: BTreeMap<Dot, Version>,
    /// Versions that were durable at each node.
    held: BTreeMap<String, BTreeSet<Dot>>,
    /// The dots that the client of an acknowledged write had seen, if its request says so.
    seen_by_client: BTreeMap<Dot, DotSet>,
    /// The dots that each acknowledged write replaced. Needed until the write itself is observed.
    replaced_by_acked: BTreeMap<Dot, DotSet>,
    /// The acknowledged writes that were not observed yet.
    acked_unobserved: BTreeSet<Dot>,
    /// The dots that any observed version replaces, and the observed versions that are not among them.
    replaced: DotSet,
    unreplaced: BTreeSet<Dot>,
    /// The observed tombstones and expiring values, and the dots that they replace. Any write may replace these.
    hidden: DotSet,
}

/// The dots that the client of a write had seen, if its request says so.
pub fn seen_by_client(request: &Request) -> Option<DotSet> {
    match request {
        Request::Put { condition: Condition::Saw(token), .. }
        | Request::Delete { condition: Condition::Saw(token), .. } => Some(token.context.clone()),
        Request::Put { condition: Condition::None, .. } => Some(DotSet::default()),
        // A delete without a token replaces everything that its node holds.
        _ => None,
    }
}

impl SiblingChecker {
    /// Sets which keys have siblings.
    pub fn set_policies(&mut self, policies: Policies) {
        self.policies = policies;
    }

    /// Whether a key has siblings.
    pub fn applies_to(&self, key: &Key) -> bool {
        self.policies.of(key) == Policy::Siblings
    }

    /// A client submits a request.
    pub fn submitted(&mut self, request: &Request) {
        match request {
            Request::Put { key, value, ttl, .. } => {
                let facts = self.keys.entry(key.clone()).or_default();
                facts.submitted.insert(value.clone());
                facts.hiders += usize::from(ttl.is_some());
                facts.has_bulky |= ttl.is_some() && value.len() >= BULKY_BYTES_MIN;
                facts.unobserved.push((value.clone(), *ttl, seen_by_client(request)));
            }
            Request::Delete { key, .. } => {
                let facts = self.keys.entry(key.clone()).or_default();
                facts.is_deleted = true;
                facts.hiders += 1;
            }
            _ => {}
        }
    }

    /// `node` acknowledged the write `dot` to a client that had seen the dots `seen`.
    pub fn acked(&mut self, node: &str, key: &Key, dot: Dot, seen: Option<DotSet>) -> Option<Finding> {
        let facts = self.keys.entry(key.clone()).or_default();
        // No message may have shown what the node has received, so it may hold what any node does.
        let held = || facts.held.values().flatten().copied().collect();
        let replaced = seen.clone().unwrap_or_else(held);
        facts.replaced_by_acked.insert(dot, replaced);
        facts.acked_unobserved.extend((!facts.versions.contains_key(&dot)).then_some(dot));
        facts.hold(node, dot);
        facts.seen_by_client.insert(dot, seen?);
        facts.judge_write(dot).map(|text| Finding::of_key(SIB, key, text))
    }

    /// Adds a version without saying that any node holds it.
    pub fn add_version(&mut self, key: &Key, version: &Version) {
        let facts = self.keys.entry(key.clone()).or_default();
        if !facts.versions.contains_key(&version.dot) {
            facts.learn(version);
        }
    }

    /// A message or a disk shows that `node` holds this version.
    pub fn observed(&mut self, node: &str, key: &Key, version: &Version) -> Option<Finding> {
        let facts = self.keys.entry(key.clone()).or_default();
        facts.hold(node, version.dot);
        match facts.versions.get(&version.dot) {
            Some(known) if known == version => return None,
            Some(_) => return Some(Finding::of_key(DOT, key, format!("{} names two siblings", version.dot))),
            None => {}
        }
        facts.learn(version);
        if let Some(at) = facts.unobserved.iter().position(|it| !version.tombstone && it.0 == version.value) {
            facts.unobserved.remove(at);
        }
        let is_submitted = match version.tombstone {
            true => {
                facts.is_deleted
                    || facts.was_corrupt && facts.hiders > 0
                    || facts.drops_expired(version, self.fastest_clock)
            }
            false => facts.submitted.contains(&version.value),
        };
        if !is_submitted {
            return Some(Finding::of_key(NOINV, key, format!("no client wrote {}", version.dot)));
        }
        facts.judge_write(version.dot).map(|text| Finding::of_key(SIB, key, text))
    }

    /// The record of a key was corrupted on some disk.
    pub(crate) fn record_corrupted(&mut self, key: &Key) {
        self.keys.entry(key.clone()).and_modify(|facts| facts.was_corrupt = true);
    }

    /// The disk of `node` is replaced: nothing is known of its content any more.
    pub fn forget(&mut self, node: &str) {
        for facts in self.keys.values_mut() {
            facts.held.remove(node);
        }
    }

    /// Checks the siblings that one node holds against those that it held before.
    pub fn judge_dump(&mut self, node: &str, records: &Dump) -> Vec<Finding> {
        self.orphaned.union(&records.orphaned);
        // No message may have shown what an orphaned version replaces.
        for (key, version) in &records.orphans {
            if self.applies_to(key) {
                self.add_version(key, version);
            }
        }
        let mut findings = Vec::new();
        for (key, versions) in records {
            if self.applies_to(key) {
                findings.extend(versions.iter().filter_map(|version| self.observed(node, key, version)));
            }
        }
        for (key, facts) in &self.keys {
            let versions = records.get(key).map_or(&[][..], Vec::as_slice);
            let text = facts.judge_node(node, versions, &self.orphaned, &records.collected);
            findings.extend(text.map(|text| Finding::of_key(SIB, key, text)));
        }
        findings
    }

    /// Checks the records of all nodes that had the time to converge.
    pub fn judge_cluster(&self, running: &BTreeMap<String, Dump>) -> Vec<Finding> {
        let mut findings = Vec::new();
        for (key, facts) in &self.keys {
            let held = facts.held.iter().filter(|(node, _)| running.contains_key(*node));
            let all: BTreeSet<Dot> = held.flat_map(|(_, dots)| dots.iter().copied()).collect();
            let mut may_be_gone = facts.replaced_by(facts.versions.values());
            may_be_gone.union(&self.orphaned);
            for dump in running.values() {
                may_be_gone.union(&facts.replaced_unseen(&dump.collected));
                may_be_gone.union(&facts.replaced_by_equal(&dump.collected));
            }
            let expected = all.iter().filter(|dot| facts.is_permanent(**dot) && !may_be_gone.contains(**dot));
            let expected: BTreeSet<Dot> = expected.copied().collect();
            let replaced =
                facts.replaced_by(facts.versions.values().filter(|version| all.contains(&version.dot)));
            for (node, records) in running {
                let found: BTreeSet<Dot> =
                    records.get(key).into_iter().flatten().map(|version| version.dot).collect();
                if let Some(lost) = expected.difference(&found).next() {
                    findings.push(Finding::of_key(SIB, key, format!("{node} lacks sibling {lost}")));
                }
                if let Some(back) = found.iter().find(|dot| replaced.contains(**dot)) {
                    let text = format!("{node} still has {back}, which another write replaced");
                    findings.push(Finding::of_key(SIB, key, text));
                }
            }
        }
        findings
    }
}

impl SiblingFacts {
    fn hold(&mut self, node: &str, dot: Dot) {
        self.held.entry(node.to_owned()).or_default().insert(dot);
    }

    /// Adds a new version.
    fn learn(&mut self, version: &Version) {
        let replaces = siblings::replaces(version);
        self.versions.insert(version.dot, version.clone());
        self.acked_unobserved.remove(&version.dot);
        self.replaced.union(&replaces);
        self.unreplaced.insert(version.dot);
        self.replaced.union(&self.replaced_by([version].into_iter()));
        self.unreplaced.retain(|dot| !self.replaced.contains(*dot));
        if !self.is_permanent(version.dot) {
            self.hidden.insert(version.dot);
            self.hidden.union(&replaces);
        }
    }

    /// The dots that these versions replace.
    fn replaced_by<'a>(&self, versions: impl Iterator<Item = &'a Version>) -> DotSet {
        let mut out = DotSet::default();
        let plain = || self.versions.values().filter(|old| old.causality.is_plain());
        for version in versions {
            out.union(&siblings::replaces(version));
            // Before the key got its policy, the later write won. A sibling names the time up to which it replaces such writes.
            let is_beaten = |old: &&Version| match (&version.causality, &old.causality) {
                (Causality::None, Causality::None) => order::beats(version, old),
                (new, _) if new.is_plain() => old.stamp < version.stamp,
                (new, _) => Some(old.stamp) <= new.plain_until(),
            };
            out.union(&plain().filter(is_beaten).map(|old| old.dot).collect());
        }
        out
    }

    /// The dots replaced by those of `writes` that were acknowledged, but have not been observed.
    fn replaced_unseen(&self, writes: &DotSet) -> DotSet {
        let is_unseen = |dot: &Dot| writes.contains(*dot) && !self.versions.contains_key(dot);
        let mut out = DotSet::default();
        let unseen = self.replaced_by_acked.iter().filter(|(dot, _)| is_unseen(dot));
        unseen.for_each(|(_, replaced)| out.union(replaced));
        out
    }

    /// The collected versions whose place an unobserved write of the same value may have taken. Its successors need not name them.
    fn replaced_by_equal(&self, collected: &DotSet) -> DotSet {
        self.versions
            .keys()
            .copied()
            .filter(|dot| collected.contains(*dot) && self.is_repeated(*dot))
            .collect()
    }

    /// Whether a write with the value of this version has not been observed yet.
    fn is_repeated(&self, dot: Dot) -> bool {
        let version = self.versions.get(&dot);
        version.is_some_and(|version| self.unobserved.iter().any(|(value, ..)| *value == version.value))
    }

    /// Whether a version stays until another one replaces it: it neither expires nor is garbage-collected.
    fn is_permanent(&self, dot: Dot) -> bool {
        // Under a former policy, a later change of the deadline replaces an earlier one without naming it.
        let is_renewal = |version: &Version| matches!(version.causality, Causality::Cell(_));
        self.versions.get(&dot).is_some_and(|it| !it.tombstone && it.expires_at.is_none() && !is_renewal(it))
    }

    /// The replaced version whose timestamp a marker has taken. The delete of a client has a later one.
    fn marked_by(&self, marker: &Version) -> Option<&Version> {
        let replaced = marker.tombstone.then(|| siblings::replaces(marker))?;
        self.versions.values().find(|old| old.stamp == marker.stamp && replaced.contains(old.dot))
    }

    /// Whether a tombstone only takes the place of values whose deadlines a clock has reached.
    fn drops_expired(&self, marker: &Version, fastest: Option<WallTime>) -> bool {
        let values = || self.versions.values().filter(|version| !version.tombstone);
        let ended = siblings::replaces(marker)
            .minus(&self.replaced_by(self.versions.values().filter(|it| it.dot != marker.dot)));
        // The only holder of a key may have dropped a value before it was observed.
        let mut lives = self.unobserved.iter().filter_map(|(_, ttl, _)| *ttl);
        let marks_unobserved = lives.any(|ttl| Some(WallTime(marker.stamp.millis).after(ttl)) <= fastest);
        let has_passed = |value: &Version| {
            value.expires_at.is_some_and(|end| Some(end) <= fastest)
                || self
                    .unobserved
                    .iter()
                    .any(|(.., seen)| seen.as_ref().is_none_or(|it| it.contains(value.dot)))
        };
        self.has_bulky
            && (marks_unobserved || self.marked_by(marker).is_some())
            && values().filter(|value| ended.contains(value.dot)).all(has_passed)
    }

    /// Checks the versions that a node holds now against those it held before.
    fn judge_node(
        &self,
        node: &str,
        versions: &[Version],
        orphaned: &DotSet,
        collected: &DotSet,
    ) -> Option<String> {
        let held = self.held.get(node)?;
        let found: BTreeSet<Dot> = versions.iter().map(|version| version.dot).collect();
        // A resync removes versions that the peer knows to be replaced. So a version may be missing if any known
        // version replaces it, even one that this node does not hold.
        let mut may_be_gone = self.replaced_by(self.versions.values());
        may_be_gone.union(orphaned);
        may_be_gone.union(&self.replaced_unseen(collected));
        may_be_gone.union(&self.replaced_by_equal(collected));
        // The peer of a resync may not have sent its write yet. Every resync leaves a GC cut.
        for (_, dots) in self.held.iter().filter(|(peer, _)| *peer != node && !collected.is_empty()) {
            may_be_gone.union(&self.replaced_unseen(&dots.iter().copied().collect()));
        }
        let is_lost =
            |dot: &&Dot| self.is_permanent(**dot) && !found.contains(dot) && !may_be_gone.contains(**dot);
        if let Some(lost) = held.iter().find(is_lost) {
            return Some(format!("lost sibling {lost}, which no write replaced"));
        }
        let replaced = self.replaced_by(held.iter().filter_map(|dot| self.versions.get(dot)));
        let back = found.iter().find(|dot| replaced.contains(**dot))?;
        Some(format!("has {back} again, which a write at this node had replaced"))
    }

    /// Checks that a write replaced everything that its client had seen, and nothing else.
    fn judge_write(&self, dot: Dot) -> Option<String> {
        let (version, seen) = (self.versions.get(&dot)?, self.seen_by_client.get(&dot)?);
        let replaced = siblings::replaces(version);
        if let Some(other) = self.replaced_unseen_version(version, &replaced, seen) {
            return Some(format!("{dot} replaced {other}, which its client had not seen"));
        }
        // The only holder of a key sends its writes to nobody, so one may be replaced before it is observed.
        let is_replaced_unobserved = |other: Dot| {
            self.acked_unobserved.iter().any(|write| self.replaced_by_acked[write].contains(other))
        };
        // Such a write has also replaced the tombstones and expired versions that its node held.
        let has_unobserved = !self.acked_unobserved.is_empty();
        let is_missed = |other: &&Dot| {
            seen.contains(**other)
                && (self.is_permanent(**other) || !has_unobserved)
                && !is_replaced_unobserved(**other)
                && !self.is_repeated(**other)
                && **other != dot
        };
        let missed = self.unreplaced.iter().find(is_missed)?;
        Some(format!("{dot} did not replace {missed}, which its client had seen"))
    }

    /// A version among those that a write has `replaced`, which its client had not `seen`.
    fn replaced_unseen_version(&self, write: &Version, replaced: &DotSet, seen: &DotSet) -> Option<Dot> {
        // Any write replaces tombstones and expired versions, and with them everything that those had replaced.
        let mut may_replace = seen.clone();
        may_replace.union(&self.hidden);
        if may_replace.includes(replaced) {
            return None;
        }
        // A client's token leaves out garbage-collected dots, so the dots that its siblings had replaced are added.
        may_replace
            .union(&self.replaced_by(self.versions.values().filter(|version| seen.contains(version.dot))));
        // A write also takes the place of a lasting sibling with its own content, if it lasts itself.
        let is_equal =
            |old: &&Version| (&old.value, &old.content_type) == (&write.value, &write.content_type);
        for equal in self.versions.values().filter(is_equal) {
            if self.is_permanent(write.dot) && equal.dot != write.dot {
                may_replace.insert(equal.dot);
                may_replace.union(&siblings::replaces(equal));
            }
        }
        // A delete or an expiring value that was never observed may have replaced any version. So this check runs
        // only if all of them were observed.
        let hiders = self.versions.values().filter(|version| !self.is_permanent(version.dot));
        if hiders.filter(|version| !self.has_bulky || self.marked_by(version).is_none()).count()
            != self.hiders
        {
            return None;
        }
        self.versions.keys().copied().find(|other| replaced.contains(*other) && !may_replace.contains(*other))
    }
}

#[cfg(test)]
#[path = "siblings_tests.rs"]
mod tests;
