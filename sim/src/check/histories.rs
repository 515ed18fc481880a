//! HIST: nodes keep every transaction of a history, except those below a checkpoint, and end with the same ones. No
//! patch of a deleted value changes a later value.
//!
//! A history keeps all its versions, so the order of versions that other checks use does not apply. This
//! check gathers its own facts.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use reknit::internals::model::{
    Dot, DotSet, Edit, EditKind, Key, Policies, Policy, Request, Strategy, Version, VersionVector,
};
use reknit::internals::protocol::conflict::history::{self, Dag, Transaction, View};
use reknit::internals::protocol::conflict::order;

use super::dump::Dump;
use super::promises::{DOT, HIST, NOINV};
use super::violation::Finding;

/// Checks all keys under policy `history`.
#[derive(Debug, Default)]
pub struct HistoryChecker {
    policies: Policies,
    keys: BTreeMap<Key, HistoryFacts>,
    /// The nodes whose disks were replaced.
    replaced: BTreeSet<String>,
    /// The nodes that have missed a garbage collection.
    outsiders: BTreeSet<String>,
    /// Whether a disk has been full.
    was_disk_full: bool,
}

/// Facts about one history.
#[derive(Debug, Default)]
struct HistoryFacts {
    /// Writes that clients submitted.
    submitted: BTreeSet<SubmittedTransaction>,
    /// All transactions observed.
    transactions: BTreeMap<Dot, Version>,
    /// All transactions that have reached a disk. A deleted history can go before any message or dump shows it.
    written: BTreeMap<Dot, Version>,
    /// Transactions that were durable at each node.
    held: BTreeMap<String, BTreeSet<Dot>>,
    /// Whether it had transactions when a disk was replaced, or got one from such a disk. Their parents may be lost.
    was_disk_replaced: bool,
    /// The same for a node that has missed a garbage collection. It may have written concurrently with a checkpoint.
    was_resynced: bool,
}

/// The part of a transaction that its client chooses.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct SubmittedTransaction {
    kind: &'static str,
    offset: u64,
    bytes: Bytes,
}

impl SubmittedTransaction {
    fn of(transaction: &Transaction) -> SubmittedTransaction {
        let offset = if let EditKind::Patch { offset } = transaction.kind { offset } else { 0 };
        SubmittedTransaction { kind: transaction.kind.word(), offset, bytes: transaction.bytes.clone() }
    }
}

/// The transactions of a history that a node holds or was allowed to remove.
struct KeptTransactions {
    held: BTreeSet<Dot>,
    /// Ancestors of held transactions. They may have been truncated; [`concurrent_with_truncated`] checks
    /// whether that was allowed.
    ancestors: VersionVector,
    collected: DotSet,
}

impl KeptTransactions {
    fn contains(&self, dot: Dot) -> bool {
        self.held.contains(&dot) || self.ancestors.covers(dot) && self.collected.contains(dot)
    }
}

impl HistoryFacts {
    fn accounted_for(&self, records: &Dump, key: &Key) -> KeptTransactions {
        let versions = records.get(key).map_or(&[][..], Vec::as_slice);
        let (dag, _) = history::read(versions, Strategy::Fail);
        let held = versions.iter().map(|version| version.dot).collect();
        let vectors = dag.shown().iter().filter_map(|at| dag.transaction(*at).vector.as_ref());
        let ancestors = self.closure(vectors.flat_map(VersionVector::dots).collect());
        KeptTransactions { held, ancestors, collected: records.collected.clone() }
    }

    fn known(&self) -> impl Iterator<Item = &Version> {
        self.written
            .values()
            .chain(self.transactions.values().filter(|it| !self.written.contains_key(&it.dot)))
    }

    /// Whether a version was written before the key became a history, and a later one of that time has replaced it, or it may have expired.
    fn has_ended_under_former_policy(&self, dot: Dot) -> bool {
        let plain = || self.known().filter(|version| version.causality.is_plain());
        let is_replaced = |old: &Version| plain().any(|new| order::beats(new, old));
        plain().find(|old| old.dot == dot).is_some_and(|old| old.expires_at.is_some() || is_replaced(old))
    }

    /// The deletes in a GC cut, with all their ancestors. The whole row may be gone with them.
    fn deleted(&self, collected: &DotSet) -> VersionVector {
        let deletes = self.deletes().filter(|delete| collected.contains(delete.dot));
        let named = |delete: Transaction| {
            Vec::from_iter(delete.vector.iter().flat_map(VersionVector::dots).chain([delete.dot]))
        };
        self.closure(deletes.flat_map(named).collect())
    }

    /// The ancestors of all deletes.
    fn below_deletes(&self) -> VersionVector {
        self.closure(self.deletes().filter_map(|delete| delete.vector).flat_map(Vec::from).collect())
    }

    fn deletes(&self) -> impl Iterator<Item = Transaction> {
        let is_delete =
            |it: &&Version| it.causality.edit().map_or(it.tombstone, |edit| edit.kind == EditKind::Delete);
        self.known().filter(is_delete).map(Transaction::read)
    }

    /// Whether a resync may have orphaned a transaction, or left it without its parents: it is based on a value whose delete
    /// its writer had not seen, or is itself such a value, and that delete is collected. A first patch that has missed it counts as one.
    fn is_of_deleted_value(&self, dot: Dot, deleted: &VersionVector) -> bool {
        let Some(transaction) = self.known().find(|it| it.dot == dot).map(Transaction::read) else {
            return false;
        };
        let parents = transaction.parents.iter().map(|parent| parent.dot);
        let named = parents.chain(transaction.vector.iter().flat_map(VersionVector::dots)).collect();
        let ancestors = self.closure(named);
        let collected = self.deletes().filter(|delete| deleted.covers(delete.dot));
        let deleted_at = collected.map(|delete| delete.stamp).max();
        let mut branch = self.known().filter(|it| it.dot == dot || ancestors.covers(it.dot));
        ancestors.dots().any(|ancestor| deleted.covers(ancestor))
            || branch.any(|it| {
                it.side_note().is_none()
                    && Some(history::misses_deletes_from(it).unwrap_or(it.stamp)) <= deleted_at
            })
    }

    /// Adds the parents and vectors of all ancestors. A version vector leaves out dots that were collected before it was
    /// written, or that are retired and had not reached its writer.
    fn closure(&self, mut ancestors: VersionVector) -> VersionVector {
        loop {
            let before = ancestors.clone();
            let known = self.known().filter(|version| before.covers(version.dot));
            for Edit { parents, vector, .. } in known.filter_map(|version| version.causality.edit()) {
                parents.iter().for_each(|parent| ancestors.insert(parent.dot));
                vector.iter().flat_map(VersionVector::dots).for_each(|dot| ancestors.insert(dot));
            }
            if ancestors == before {
                return ancestors;
            }
        }
    }
}

impl HistoryChecker {
    /// Sets which keys have histories.
    pub fn set_policies(&mut self, policies: Policies) {
        self.policies = policies;
    }

    /// A disk has become full.
    pub(crate) fn disk_filled(&mut self) {
        self.was_disk_full = true;
    }

    /// Whether a full disk may have dropped the transactions below a delete, as it does at once.
    fn may_be_freed(&self, facts: &HistoryFacts) -> bool {
        self.was_disk_full && facts.deletes().next().is_some()
    }

    /// Whether a key has a history.
    pub fn applies_to(&self, key: &Key) -> bool {
        matches!(self.policies.of(key), Policy::History(_))
    }

    /// A client submits a request.
    pub fn submitted(&mut self, request: &Request) {
        let (key, kind, offset, bytes) = match request {
            Request::Put { key, value, .. } => (key, "full", 0, value.clone()),
            Request::Patch { key, offset, value, .. } => (key, "patch", *offset, value.clone()),
            Request::Delete { key, .. } => (key, "delete", 0, Bytes::new()),
            _ => return,
        };
        let submitted = SubmittedTransaction { kind, offset, bytes };
        self.keys.entry(key.clone()).or_default().submitted.insert(submitted);
    }

    /// A transaction has reached its first disk, which is that of `node`.
    pub(crate) fn written(&mut self, node: &str, key: Key, version: Version) {
        let facts = self.keys.entry(key).or_default();
        facts.was_disk_replaced |= self.replaced.contains(node);
        facts.was_resynced |= self.outsiders.contains(node);
        facts.written.insert(version.dot, version);
    }

    /// `node` acknowledged the transaction `dot` to its client.
    pub fn acked(&mut self, node: &str, key: &Key, dot: Dot) {
        self.keys.entry(key.clone()).or_default().held.entry(node.to_owned()).or_default().insert(dot);
    }

    /// A message or a disk shows that `node` holds this version.
    pub fn observed(&mut self, node: &str, key: &Key, version: &Version) -> Option<Finding> {
        let facts = self.keys.entry(key.clone()).or_default();
        if version.side_note().is_none() {
            facts.held.entry(node.to_owned()).or_default().insert(version.dot);
        }
        match facts.transactions.get(&version.dot) {
            Some(known) if known == version => return None,
            Some(_) => {
                return Some(Finding::of_key(DOT, key, format!("{} names two transactions", version.dot)));
            }
            None => {}
        }
        facts.transactions.insert(version.dot, version.clone());
        if version.side_note().is_some() {
            // The referee judges it.
            return None;
        }
        let content = SubmittedTransaction::of(&Transaction::read(version));
        let text = || format!("no client wrote {}: {content:?}", version.dot);
        (!facts.submitted.contains(&content)).then(|| Finding::of_key(NOINV, key, text()))
    }

    /// A node begins to resync: others garbage-collected without it.
    pub fn resync_began(&mut self) {
        self.begun().for_each(|facts| facts.was_resynced = true);
    }

    /// Like [`HistoryChecker::resync_began`], but also concerns the later writes of that node.
    pub(crate) fn was_outside(&mut self, node: &str) {
        self.resync_began();
        self.outsiders.insert(node.to_owned());
    }

    /// The histories that have a transaction by now.
    fn begun(&mut self) -> impl Iterator<Item = &mut HistoryFacts> {
        self.keys.values_mut().filter(|facts| facts.known().next().is_some())
    }

    /// The disk of `node` is replaced: nothing is known of its content any more.
    pub fn forget(&mut self, node: &str) {
        self.begun().for_each(|facts| facts.was_disk_replaced = true);
        self.replaced.insert(node.to_owned());
        self.handed_off(node);
    }

    /// `node` has dropped its replica, and need not hold anything any more.
    pub(crate) fn handed_off(&mut self, node: &str) {
        for facts in self.keys.values_mut() {
            facts.held.remove(node);
        }
    }

    /// Checks that one node still holds the transactions that it held before.
    pub fn judge_dump(&mut self, node: &str, records: &Dump) -> Vec<Finding> {
        let mut findings = Vec::new();
        for (key, facts) in &self.keys {
            let found = facts.accounted_for(records, key);
            let held = facts.held.get(node).into_iter().flatten();
            if let Some(lost) = self.first_lost(facts, &found, held.copied()) {
                findings.push(Finding::of_key(HIST, key, format!("lost transaction {lost}")));
            }
        }
        for (key, versions) in records {
            if self.applies_to(key) {
                findings.extend(versions.iter().filter_map(|version| self.observed(node, key, version)));
            }
        }
        findings
    }

    /// Checks the records of all nodes that had the time to converge.
    pub fn judge_cluster(&self, running: &BTreeMap<String, Dump>) -> Vec<Finding> {
        let mut findings = Vec::new();
        for (key, facts) in &self.keys {
            let held = facts.held.iter().filter(|(node, _)| running.contains_key(*node));
            let all: BTreeSet<Dot> = held.flat_map(|(_, dots)| dots.iter().copied()).collect();
            // A node that is gone may have had the only copy of a transaction.
            let is_complete = facts.held.values().flatten().all(|dot| all.contains(dot));
            for (node, records) in running {
                let mut found = facts.accounted_for(records, key);
                // Sync sessions leave out what lies below a checkpoint, so a node may have had nothing to truncate.
                running.values().for_each(|other| found.collected.union(&other.collected));
                if let Some(lost) = self.first_lost(facts, &found, all.iter().copied()) {
                    findings.push(Finding::of_key(HIST, key, format!("{node} lacks transaction {lost}")));
                }
                let versions = records.get(key).map_or(&[][..], Vec::as_slice);
                let deleted = facts.deleted(&found.collected);
                let may_be_hidden = |dot| facts.was_resynced && facts.is_of_deleted_value(dot, &deleted);
                let text =
                    facts.judge_graph(versions, is_complete && !self.may_be_freed(facts), may_be_hidden);
                findings.extend(text.map(|text| Finding::of_key(HIST, key, format!("{node}: {text}"))));
            }
        }
        findings
    }

    /// The first of these transactions that a node neither keeps, nor may have removed with a deleted value.
    fn first_lost(
        &self,
        facts: &HistoryFacts,
        found: &KeptTransactions,
        dots: impl Iterator<Item = Dot>,
    ) -> Option<Dot> {
        let deleted = std::cell::LazyCell::new(|| facts.deleted(&found.collected));
        let freed = std::cell::LazyCell::new(|| facts.below_deletes());
        dots.filter(|dot| !found.contains(*dot) && !facts.has_ended_under_former_policy(*dot)).find(|dot| {
            let is_collected = deleted.covers(*dot) && found.collected.contains(*dot);
            let is_freed = self.was_disk_full && freed.covers(*dot);
            !(is_collected || is_freed || facts.was_resynced && facts.is_of_deleted_value(*dot, &deleted))
        })
    }
}

impl HistoryFacts {
    fn judge_graph(
        &self,
        versions: &[Version],
        is_complete: bool,
        may_be_hidden: impl Fn(Dot) -> bool,
    ) -> Option<String> {
        let (dag, view) = history::read(versions, Strategy::Fail);
        // Transactions below a checkpoint make no difference. They may come back from a node that was removed for a while,
        // and are truncated again.
        let past = history::past(versions);
        // If that node has also forked the history, the former checkpoint is none any more, and they stay.
        let vectors = || dag.shown().iter().filter_map(|at| dag.transaction(*at).vector.as_ref());
        let is_past =
            |dot: Dot| past.contains(&dot) || self.was_resynced && vectors().any(|it| it.covers(dot));
        let is_hidden = |at: &usize| {
            let dot = dag.transaction(*at).dot;
            dag.hidden(*at).is_some() && !is_past(dot) && !may_be_hidden(dot)
        };
        if let Some(hidden) = (0..dag.transactions().len()).find(is_hidden)
            && !self.was_disk_replaced
            && is_complete
        {
            let dot = dag.transaction(hidden).dot;
            return Some(format!("{dot} is hidden although no transaction is missing"));
        }
        let may_not_truncate = !self.was_disk_replaced && !self.was_resynced && is_complete;
        if let Some(text) = concurrent_with_truncated(&dag, self).filter(|_| may_not_truncate) {
            return Some(text);
        }
        let mut origins = BTreeSet::new();
        for head in &view.heads {
            // Every write descends from all transactions that its node holds. So the second write of an origin
            // replaces its first one as a head.
            let origin = dag.transaction(*head).dot.origin;
            if !origins.insert(origin) {
                return Some(format!("{origin} wrote two heads"));
            }
        }
        Strategy::ALL.into_iter().find_map(|strategy| mixed_generations(&dag, &View::of(&dag, strategy)))
    }
}

/// Finds a patch that takes effect after a delete, although its writer had seen neither the delete nor a
/// later write.
fn mixed_generations(dag: &Dag, view: &View) -> Option<String> {
    let mut generation: Option<Vec<usize>> = None;
    for &at in &view.order {
        match dag.transaction(at).kind {
            EditKind::Delete => generation = Some(vec![at]),
            EditKind::Full => generation.iter_mut().for_each(|generation| generation.push(at)),
            EditKind::Patch { .. } => {
                let is_in = |generation: &Vec<usize>| {
                    let parents =
                        dag.transaction(at).parents.iter().filter_map(|parent| dag.place(parent.dot));
                    let follows_last =
                        generation.last().is_some_and(|last| parents.into_iter().any(|it| it == *last));
                    follows_last
                        || stored_ancestors(dag, at).iter().any(|ancestor| generation.contains(ancestor))
                };
                if !view.skipped.contains(&at) && generation.as_ref().is_some_and(|known| !is_in(known)) {
                    return Some(format!("{} takes effect on a later generation", dag.transaction(at).dot));
                }
                // A descendant of this patch has its ancestors, too.
                if let Some(generation) = generation.as_mut().filter(|_| !view.skipped.contains(&at)) {
                    generation.push(at);
                }
            }
        }
    }
    None
}

fn stored_ancestors(dag: &Dag, at: usize) -> BTreeSet<usize> {
    let mut found = BTreeSet::new();
    let mut todo = vec![at];
    while let Some(at) = todo.pop() {
        let parents = dag.transaction(at).parents.iter().filter_map(|parent| dag.place(parent.dot));
        // The first patch after a delete has a vector, because the delete and what lies between may be gone.
        let vector = dag.transaction(at).vector.as_ref();
        let is_covered = |other: &usize| vector.is_some_and(|it| it.covers(dag.transaction(*other).dot));
        let covered = (0..dag.transactions().len()).filter(is_covered);
        todo.extend(parents.chain(covered).filter(|parent| found.insert(*parent)));
    }
    found
}

/// Finds a write that is concurrent with a transaction whose ancestors were truncated.
fn concurrent_with_truncated(dag: &Dag, facts: &HistoryFacts) -> Option<String> {
    let lacks_parent =
        |at: &usize| dag.transaction(*at).parents.iter().any(|parent| dag.place(parent.dot).is_none());
    let bottom = dag.shown().iter().copied().find(lacks_parent)?;
    let past = dag.past(bottom);
    // A node that has removed a deleted history begins anew, while a peer may still write on top of that delete.
    let follows_removed = |root: usize| {
        let first = dag.transaction(root);
        let is_earlier_delete = |dot: Dot| facts.deletes().any(|it| it.dot == dot && it.stamp < first.stamp);
        let mut parents = dag.transaction(bottom).parents.iter().map(|parent| parent.dot);
        first.parents.is_empty()
            && first.vector.is_some()
            && parents.all(|dot| dag.place(dot).is_some() || is_earlier_delete(dot))
    };
    let begins_anew =
        |at: usize| follows_removed(at) || dag.past(at).iter().any(|root| follows_removed(*root));
    let is_concurrent =
        |at: &&usize| !past.contains(*at) && !dag.is_above(**at, bottom) && !begins_anew(**at);
    let other = dag.shown().iter().find(is_concurrent)?;
    let (bottom, other) = (dag.transaction(bottom).dot, dag.transaction(*other).dot);
    Some(format!("the ancestors of {bottom} were truncated, but {other} was written concurrently"))
}

#[cfg(test)]
#[path = "histories_tests.rs"]
mod tests;
