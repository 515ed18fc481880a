//! The graph of a history: its transactions, the links between them, and which of them can be shown.
//!
//! A patch is shown once all its ancestors are shown. It waits while a parent has not arrived yet. It is orphaned if
//! a parent will never arrive, or if no writer can have seen its parents as heads at the same time.
//!
//! A full write or a delete needs no ancestors and is always shown. Its version vector names all of its ancestors. It
//! is linked to those that this node holds, including orphaned patches that its writer had seen. The first patch after a
//! delete stands alone in the same way.
//!
//! Concurrent branches are [ranked](super::rank). The first one is the network's.
//!
//! The graph is a function of the set of transactions, so nodes with equal sets show equal values. The set `seen` of
//! a node only decides whether a transaction that is not shown counts as waiting or as orphaned.
//!
//! A full write or a delete on every path from the beginning to every head is a *checkpoint*. Its ancestors
//! make no difference to any view, so they are truncated once no node can write concurrently with it any
//! more.

use std::collections::{BTreeMap, BTreeSet};

use super::chains::Chains;
use super::transaction::Transaction;
use crate::model::{Dot, EditKind, Parent, SideNote, TransactionId, VersionVector, WallTime};

/// The reason why a transaction is not shown.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Hidden {
    /// An ancestor has not arrived yet.
    Awaiting,
    /// An ancestor is gone, or the parents cannot be heads that a writer saw together.
    Orphaned,
}

/// The transactions of one key and the links between them.
#[derive(Debug)]
pub struct Dag {
    /// In dot order. All indexes below refer to this list.
    pub(super) transactions: Vec<Transaction>,
    /// The side notes, each with its own dot.
    pub(super) notes: Vec<(Dot, SideNote)>,
    /// The notes that two branches come from one side, each with its own dot.
    pub(super) joins: Vec<(Dot, SideNote)>,
    pub(super) by_dot: BTreeMap<Dot, usize>,
    pub(super) hidden: BTreeMap<usize, Hidden>,
    /// Shown parents of shown transactions.
    pub(super) parents: Vec<Vec<usize>>,
    /// Shown children of shown transactions, by rank.
    pub(super) children: Vec<Vec<usize>>,
    /// Shown transactions without shown parents, by rank.
    pub(super) roots: Vec<usize>,
    /// Shown transactions, parents before children.
    pub(super) order: Vec<usize>,
    pub(super) ancestors: Chains,
}

impl Dag {
    /// All transactions, in dot order.
    pub fn transactions(&self) -> &[Transaction] {
        &self.transactions
    }

    /// The transaction with this index.
    pub fn transaction(&self, at: usize) -> &Transaction {
        &self.transactions[at]
    }

    /// The index of the transaction with this dot.
    pub fn place(&self, dot: Dot) -> Option<usize> {
        self.by_dot.get(&dot).copied()
    }

    /// The reason why a transaction is not shown; `None` if it is shown.
    pub fn hidden(&self, at: usize) -> Option<Hidden> {
        self.hidden.get(&at).copied()
    }

    /// Shown transactions, parents before children.
    pub fn shown(&self) -> &[usize] {
        &self.order
    }

    /// Shown transactions without parents, by rank.
    pub fn roots(&self) -> &[usize] {
        &self.roots
    }

    /// The shown children of a transaction, by rank.
    pub fn children(&self, at: usize) -> &[usize] {
        &self.children[at]
    }

    /// The first transactions of the branches of each fork, by rank.
    pub(crate) fn forks(&self) -> impl Iterator<Item = &[usize]> {
        std::iter::once(&self.roots)
            .chain(&self.children)
            .map(Vec::as_slice)
            .filter(|branches| branches.len() > 1)
    }

    /// The branches of the forks after the latest checkpoint whose ranks differ from the ages of their authors.
    pub(super) fn outranked(&self) -> Vec<usize> {
        let is_overruled = |branches: &&[usize]| !branches.is_sorted_by_key(|&at| self.age_of(at));
        let mut branches: Vec<usize> = self.forks().filter(is_overruled).flatten().copied().collect();
        if !branches.is_empty()
            && let Some(checkpoint) = self.checkpoints().next()
        {
            branches.retain(|&at| !self.is_above(checkpoint, at));
        }
        branches
    }

    /// Whether nothing is left of the value under any strategy: all heads are deletes, and no patch waits beside them.
    pub(crate) fn is_deleted(&self) -> bool {
        let heads = self.heads();
        let is_below_a_head = |hidden: &usize| heads.iter().any(|&head| self.covers(head, *hidden));
        heads.iter().all(|&head| self.transactions[head].kind == EditKind::Delete)
            && self.hidden.keys().all(is_below_a_head)
    }

    /// The heads of a deleted history, if there are several, and each is shown without any other transaction.
    pub(super) fn concurrent_deletes(&self) -> Option<BTreeSet<Dot>> {
        let heads = Vec::from_iter(self.heads().into_iter().map(|at| &self.transactions[at]));
        let stand_alone = heads.iter().all(|head| head.vector.is_some() || head.parents.is_empty());
        (heads.len() > 1 && stand_alone && self.is_deleted())
            .then(|| heads.iter().map(|head| head.dot).collect())
    }

    /// The dots of the side notes about the ancestors of a checkpoint, also about truncated ones.
    pub(super) fn notes_before(
        &self,
        checkpoint: usize,
        past: &BTreeSet<usize>,
    ) -> impl Iterator<Item = Dot> {
        // An ancestor can cover more than the checkpoint: a delete that the writers of both had garbage-collected.
        let vectors = move || {
            past.iter().copied().chain([checkpoint]).filter_map(|at| self.transactions[at].vector.as_ref())
        };
        let is_past = move |had: Dot| match self.place(had) {
            Some(at) => past.contains(&at),
            None => vectors().rev().any(|vector| vector.covers(had)),
        };
        let notes = self.notes.iter().chain(&self.joins);
        notes.filter(move |(_, note)| is_past(note.subject())).map(|(dot, _)| *dot)
    }

    /// The dots of the side notes that name no transaction of the row, once those in `gone` have left it.
    pub(super) fn notes_without_branch(&self, gone: &BTreeSet<Dot>) -> impl Iterator<Item = Dot> {
        let stays = move |branch: Dot| self.place(branch).is_some() && !gone.contains(&branch);
        let notes = self.notes.iter().chain(&self.joins);
        notes.filter(move |(_, note)| !stays(note.had) && !stays(note.lacked)).map(|(dot, _)| *dot)
    }

    /// The nearest shown ancestors of a transaction.
    pub fn parents(&self, at: usize) -> &[usize] {
        &self.parents[at]
    }

    /// Whether `at` is `other` or a descendant of it.
    pub fn is_above(&self, at: usize, other: usize) -> bool {
        self.ancestors.is_above(at, other)
    }

    /// Shown transactions without children, the older author's first.
    pub fn heads(&self) -> Vec<usize> {
        let mut heads: Vec<usize> =
            self.order.iter().copied().filter(|&at| self.children[at].is_empty()).collect();
        heads.sort_by_key(|&at| self.age_of(at));
        heads
    }

    /// These shown transactions and all their ancestors.
    pub fn ancestors(&self, of: impl IntoIterator<Item = usize>) -> BTreeSet<usize> {
        let set = self.ancestors.union(of);
        self.order.iter().copied().filter(|&at| self.ancestors.is_in(at, &set)).collect()
    }

    /// The latest transaction that lies on every path from the beginning to every head, if there is one.
    pub fn common(&self) -> Option<usize> {
        self.on_every_path().first().copied()
    }

    /// The checkpoints, the latest first. A transaction does not count as a checkpoint while a waiting or orphaned
    /// patch lacks nothing but ancestors of it. A patch that lacks another parent too makes no difference, so the truncation
    /// of its remaining parents changes no checkpoint.
    pub fn checkpoints(&self) -> impl Iterator<Item = usize> + '_ {
        let needs = |&at: &usize| {
            let dot = self.transactions[at].dot;
            let is_open = |parent: &&Parent| self.held(parent).is_none_or(|at| self.hidden.contains_key(&at));
            let missing = self.transactions[at].parents.iter().filter(is_open);
            (dot, missing.map(|parent| parent.dot).collect())
        };
        let needed: Vec<(Dot, Vec<Dot>)> = self.hidden.keys().map(needs).collect();
        let is_free = move |vector: &VersionVector| {
            let is_beside = |parent: &Dot| !vector.covers(*parent);
            needed.iter().all(|(dot, missing)| {
                vector.covers(*dot) || missing.is_empty() || missing.iter().any(is_beside)
            })
        };
        self.on_every_path()
            .into_iter()
            .filter(move |at| self.transactions[*at].vector.as_ref().is_some_and(&is_free))
    }

    /// The ancestors of a transaction that are here, including hidden ones that its version vector covers.
    pub fn past(&self, at: usize) -> BTreeSet<usize> {
        let mut past = self.ancestors(self.parents[at].iter().copied());
        past.extend(self.hidden_past(at));
        past
    }

    /// Whether all ancestors of a transaction are in `gone`. For each transaction in `gone`, all of its ancestors
    /// must be in `gone`, too.
    pub fn is_bottom_without(&self, at: usize, gone: &BTreeSet<Dot>) -> bool {
        let is_gone = |at: usize| gone.contains(&self.transactions[at].dot);
        self.parents[at].iter().copied().chain(self.hidden_past(at)).all(is_gone)
    }

    fn hidden_past(&self, at: usize) -> impl Iterator<Item = usize> + '_ {
        self.hidden.keys().copied().filter(move |hidden| self.covers(at, *hidden))
    }

    /// Whether the version vector of a transaction names another one.
    fn covers(&self, at: usize, other: usize) -> bool {
        self.transactions[at]
            .vector
            .as_ref()
            .is_some_and(|vector| vector.covers(self.transactions[other].dot))
    }

    /// The transactions that lie on every path from the beginning to every head, the latest first: the
    /// dominators of the heads. Parents come first in `order`, so one pass finds them.
    fn on_every_path(&self) -> Vec<usize> {
        let mut dominators =
            Dominators { next: vec![None; self.transactions.len()], depth: vec![0; self.transactions.len()] };
        for &at in &self.order {
            dominators.next[at] = dominators.common(&self.parents[at]);
            dominators.depth[at] = dominators.next[at].map_or(1, |next| dominators.depth[next] + 1);
        }
        std::iter::successors(dominators.common(&self.heads()), |&at| dominators.next[at]).collect()
    }

    /// The id under which a parent is listed. A converted transaction names its parents by their ids of format 1.
    pub(crate) fn id_of(&self, parent: &Parent) -> TransactionId {
        self.held(parent).map_or(parent.id, |at| self.transactions[at].id)
    }

    /// The index of a parent, if the transaction with its dot is here and has the right hash.
    pub(super) fn held(&self, parent: &Parent) -> Option<usize> {
        self.by_dot.get(&parent.dot).copied().filter(|&at| self.transactions[at].has_id(parent.id))
    }

    /// The index of a shown transaction.
    pub(super) fn shown_place(&self, dot: Dot) -> Option<usize> {
        self.place(dot).filter(|at| self.hidden(*at).is_none())
    }

    pub(super) fn age_of(&self, at: usize) -> (WallTime, Dot) {
        (self.transactions[at].author_joined, self.transactions[at].dot)
    }
}

/// The dominator tree of a graph, by index.
struct Dominators {
    /// The nearest dominator of each transaction.
    next: Vec<Option<usize>>,
    /// The number of dominators of each transaction.
    depth: Vec<usize>,
}

impl Dominators {
    /// The nearest transaction that dominates all of `places`.
    fn common(&self, places: &[usize]) -> Option<usize> {
        let mut places = places.iter().copied();
        let mut met = places.next()?;
        for mut other in places {
            while met != other {
                if self.depth[met] >= self.depth[other] {
                    met = self.next[met]?;
                } else {
                    other = self.next[other]?;
                }
            }
        }
        Some(met)
    }
}
