//! Links the transactions of a graph, parents before children, and decides which of them are hidden.

use std::collections::{BTreeMap, BTreeSet};

use super::chains::Chains;
use super::dag::{Dag, Hidden};
use super::transaction::Transaction;
use crate::model::{Dot, DotSet, EditKind, Origin, SideNote, VersionVector};

impl Dag {
    /// Links transactions. `seen` are the dots that the node has seen.
    pub fn new(transactions: Vec<Transaction>, seen: &DotSet) -> Dag {
        Dag::with_notes(transactions, Vec::new(), Vec::new(), seen)
    }

    /// Like [`Dag::new`], and ranks the branches by these notes of both kinds.
    pub(super) fn with_notes(
        mut transactions: Vec<Transaction>,
        notes: Vec<(Dot, SideNote)>,
        joins: Vec<(Dot, SideNote)>,
        seen: &DotSet,
    ) -> Dag {
        transactions.sort_by_key(|transaction| transaction.dot);
        cover_earlier_deletes(&mut transactions);
        let by_dot = transactions.iter().enumerate().map(|(at, transaction)| (transaction.dot, at)).collect();
        let count = transactions.len();
        let mut dag = Dag {
            transactions,
            notes,
            joins,
            by_dot,
            hidden: BTreeMap::new(),
            parents: vec![Vec::new(); count],
            children: vec![Vec::new(); count],
            roots: Vec::new(),
            order: Vec::new(),
            ancestors: Chains::new(count),
        };
        Linker::new(&mut dag, seen).link_all();
        super::rank::sort_branches(&mut dag);
        dag
    }
}

/// Fills in the vectors of writes whose node had garbage-collected the history. Other nodes may still hold its delete.
fn cover_earlier_deletes(transactions: &mut [Transaction]) {
    let deletes = transactions.iter().filter(|one| one.kind == EditKind::Delete);
    let deletes: Vec<_> = deletes.map(|delete| (delete.stamp, delete.dot)).collect();
    for first in transactions.iter_mut().filter(|one| one.parents.is_empty()) {
        let Some(vector) = &mut first.vector else { continue };
        let known = super::collected_delete(vector).unwrap_or(u64::MAX);
        for (_, delete) in deletes.iter().filter(|(stamp, _)| *stamp < first.stamp && stamp.millis <= known) {
            vector.insert(*delete);
        }
    }
}

/// A graph whose transactions are linked one after the other.
///
/// A transaction is settled once it is linked or hidden. Its parents are settled before it, and so is
/// everything that its version vector covers.
struct Linker<'a> {
    dag: &'a mut Dag,
    settled: Vec<bool>,
    /// For each transaction, those that wait for it.
    waiting: Vec<Vec<usize>>,
    /// For each transaction, how many it waits for.
    open: Vec<usize>,
    /// For each origin, the index below which all its transactions are settled.
    settled_below: BTreeMap<Origin, usize>,
    /// For each origin, its last linked transaction.
    last: BTreeMap<Origin, usize>,
    /// Origins whose transactions do not form a chain: one of them does not have the previous one as an ancestor.
    /// This happens only after a disk loss or a fault.
    broken: BTreeSet<Origin>,
}

impl<'a> Linker<'a> {
    /// A linker for a graph without links. `seen` are the dots that the node has seen.
    fn new(dag: &'a mut Dag, seen: &DotSet) -> Linker<'a> {
        let count = dag.transactions.len();
        let mut linker = Linker {
            dag,
            settled: vec![false; count],
            waiting: vec![Vec::new(); count],
            open: vec![0; count],
            settled_below: BTreeMap::new(),
            last: BTreeMap::new(),
            broken: BTreeSet::new(),
        };
        (0..count).for_each(|at| linker.wait_for_parents(at, seen));
        linker
    }

    /// Settles all transactions.
    fn link_all(mut self) {
        let count = self.settled.len();
        let mut ready: Vec<usize> = (0..count).filter(|&at| self.open[at] == 0).collect();
        while let Some(at) = ready.pop().or_else(|| self.first_in_cycle()) {
            if self.settled[at] {
                continue;
            }
            if self.open[at] == 0
                && let Some(other) = self.unsettled_past(at)
            {
                self.wait(at, other);
                continue;
            }
            self.settled[at] = true;
            self.link(at);
            let reason = self.dag.hidden(at);
            for child in std::mem::take(&mut self.waiting[at]) {
                self.hide_with_parent(child, reason);
                self.open[child] -= 1;
                if self.open[child] == 0 {
                    ready.push(child);
                }
            }
        }
        // The remaining transactions are invalid: they have themselves as ancestors, or depend on such transactions.
        let cycles = (0..count).filter(|&at| !self.settled[at]);
        self.dag.hidden.extend(cycles.map(|at| (at, Hidden::Orphaned)));
    }

    /// Lets a transaction wait for its parents. Hides the transaction if a parent is missing and it cannot be shown
    /// without that parent.
    fn wait_for_parents(&mut self, at: usize, seen: &DotSet) {
        let can_stand_alone = self.dag.transactions[at].vector.is_some();
        for parent in self.dag.transactions[at].parents.clone() {
            match self.dag.held(&parent) {
                Some(held) => self.wait(at, held),
                None if can_stand_alone => {}
                None if seen.contains(parent.dot) || self.dag.place(parent.dot).is_some() => {
                    self.dag.hidden.insert(at, Hidden::Orphaned);
                }
                None => drop(self.dag.hidden.entry(at).or_insert(Hidden::Awaiting)),
            }
        }
    }

    fn wait(&mut self, at: usize, other: usize) {
        self.waiting[other].push(at);
        self.open[at] += 1;
    }

    /// Hides a patch whose parent is hidden for this reason.
    fn hide_with_parent(&mut self, child: usize, reason: Option<Hidden>) {
        if let Some(reason) = reason
            && self.dag.transactions[child].vector.is_none()
            && self.dag.hidden(child) != Some(Hidden::Orphaned)
        {
            self.dag.hidden.insert(child, reason);
        }
    }

    /// Called when no other transaction can be settled. Returns the first one whose parents are settled although its
    /// version vector covers some of its own descendants. Such an invalid vector must not hide other transactions.
    fn first_in_cycle(&self) -> Option<usize> {
        let has_settled_parents = |at: &usize| {
            let mut parents =
                self.dag.transactions[*at].parents.iter().filter_map(|parent| self.dag.held(parent));
            parents.all(|parent| self.settled[parent])
        };
        let has_vector = |at: &usize| self.dag.transactions[*at].vector.is_some();
        (0..self.settled.len()).filter(|&at| !self.settled[at]).filter(has_vector).find(has_settled_parents)
    }

    /// Links a transaction to its parents, unless it is hidden.
    fn link(&mut self, at: usize) {
        if self.dag.hidden.contains_key(&at) {
            return;
        }
        let transaction = &self.dag.transactions[at];
        let has_vector = transaction.vector.is_some();
        let named = transaction.parents.iter().filter_map(|parent| self.dag.held(parent));
        let mut parents: Vec<usize> = named.filter(|&parent| self.dag.ancestors.contains(parent)).collect();
        if has_vector {
            let below = self.dag.ancestors.union(parents.iter().copied());
            let others = self.linked_past(at);
            parents.extend(others.into_iter().filter(|&other| !self.dag.ancestors.is_in(other, &below)));
        }
        if parents.len() > 1 {
            let grandparents = parents.iter().flat_map(|&parent| self.dag.parents[parent].iter().copied());
            let lower = self.dag.ancestors.union(grandparents);
            let is_head = |parent: &usize| !self.dag.ancestors.is_in(*parent, &lower);
            if !has_vector && !parents.iter().all(is_head) {
                self.dag.hidden.insert(at, Hidden::Orphaned);
                return;
            }
            parents.retain(is_head);
        }
        self.dag.ancestors.add(at, &parents);
        self.dag.parents[at] = parents;
        self.dag.order.push(at);
        self.note_origin(at);
    }

    /// Notes whether the transactions of an origin still are a chain.
    fn note_origin(&mut self, at: usize) {
        let origin = self.dag.transactions[at].dot.origin;
        let last = self.last.insert(origin, at);
        if last.is_some_and(|last| last > at || !self.dag.is_above(at, last)) {
            self.broken.insert(origin);
        }
    }

    /// The linked transactions that the version vector of `at` covers. If the transactions of an origin form a chain,
    /// only the last one is returned, because the others are its ancestors.
    fn linked_past(&self, at: usize) -> Vec<usize> {
        let mut found = Vec::new();
        for last in self.dag.transactions[at].vector.iter().flat_map(VersionVector::dots) {
            let (first, end) = self.range(last);
            let is_linked = |other: &usize| *other != at && self.dag.ancestors.contains(*other);
            let linked = (first..end).rev().filter(is_linked);
            let most = if self.broken.contains(&last.origin) { usize::MAX } else { 1 };
            found.extend(linked.take(most));
        }
        found
    }

    /// A transaction that the version vector of `at` covers and that is not settled yet.
    fn unsettled_past(&mut self, at: usize) -> Option<usize> {
        let last: Vec<Dot> = self.dag.transactions[at].vector.iter().flat_map(VersionVector::dots).collect();
        last.into_iter().find_map(|last| {
            let (first, end) = self.range(last);
            let from = self.settled_below.entry(last.origin).or_insert(first);
            while *from < end && self.settled[*from] {
                *from += 1;
            }
            (*from..end).find(|&other| other != at && !self.settled[other])
        })
    }

    /// The indexes of all transactions of an origin up to `last`.
    fn range(&self, last: Dot) -> (usize, usize) {
        let first = self.dag.transactions.partition_point(|one| one.dot < Dot { seq: 0, ..last });
        let end = self.dag.transactions.partition_point(|one| one.dot <= last);
        (first, end)
    }
}
