//! The view of a history: a pure function of its graph, chosen by the strategy.
//!
//! Let P be the common part, N the first branch by [rank](super::rank) (the network's updates) and L the last
//! one (the local updates). The five strategies show P N, P L, P N L, P L N, and P alone with a conflict.

use std::collections::BTreeSet;

use bytes::Bytes;

use super::dag::{Dag, Hidden};
use super::transaction::Transaction;
use crate::model::{Causality, Dot, EditKind, Origin, Strategy, TransactionId, Version, WallTime};

/// The value after the last transaction of a view.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct State {
    /// The bytes.
    pub bytes: Bytes,
    /// The media type of the last full write, or of the first patch if there is no full write since the last delete.
    pub content_type: String,
    /// The deadline of the last full write.
    pub expires_at: Option<WallTime>,
}

/// The result of a strategy for a graph.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct View {
    /// The transactions of the view, in the order in which they take effect.
    pub order: Vec<usize>,
    /// Transactions of `order` without effect: patches of a value that was deleted before them.
    pub skipped: BTreeSet<usize>,
    /// The value; `None` if it was deleted or never written.
    pub state: Option<State>,
    /// The heads of the graph, the older author's first.
    pub heads: Vec<usize>,
    /// Whether a client has to resolve the fork before the key can be read.
    pub conflict: bool,
}

/// Whether a transaction is part of a view, and if not, why.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Fate {
    /// Part of the view.
    Kept,
    /// Stored and not part of the view.
    Discarded,
    /// An ancestor has not arrived yet.
    Awaiting,
    /// An ancestor is gone.
    Orphaned,
}

impl Fate {
    /// The name in listings.
    pub fn word(self) -> &'static str {
        match self {
            Fate::Kept => "kept",
            Fate::Discarded => "discarded",
            Fate::Awaiting => "awaiting",
            Fate::Orphaned => "orphaned",
        }
    }
}

impl View {
    /// The view of a graph.
    pub fn of(dag: &Dag, strategy: Strategy) -> View {
        let heads = dag.heads();
        let conflict = strategy == Strategy::Fail && heads.len() > 1 && !dag.is_deleted();
        let order = match strategy {
            Strategy::PreferNetwork => follow(dag, |children| children.first().copied()),
            Strategy::PreferLocal => follow(dag, |children| children.last().copied()),
            Strategy::LocalOverNetwork => all(dag, false),
            Strategy::NetworkOverLocal => all(dag, true),
            Strategy::Fail if heads.len() > 1 && !conflict => all(dag, false),
            Strategy::Fail => common_part(dag),
        };
        let (state, skipped) = replay(dag, &order);
        View { order, skipped, state, heads, conflict }
    }

    /// The fate of the transaction with this index.
    pub fn fate(&self, dag: &Dag, at: usize) -> Fate {
        match dag.hidden(at) {
            Some(Hidden::Awaiting) => Fate::Awaiting,
            Some(Hidden::Orphaned) => Fate::Orphaned,
            None if self.order.contains(&at) && !self.skipped.contains(&at) => Fate::Kept,
            None => Fate::Discarded,
        }
    }

    /// An artificial dot that identifies the heads, and the order of the `outranked` branches. No version has this dot,
    /// because its sequence number is 0 and those of versions start at 1.
    fn name(&self, dag: &Dag, outranked: &[usize]) -> Dot {
        let mut ids: Vec<TransactionId> = self.heads.iter().map(|at| dag.transaction(*at).id).collect();
        ids.sort();
        ids.extend(outranked.iter().map(|at| dag.transaction(*at).id));
        let mut hasher = blake3::Hasher::new_derive_key("reknit 2026-11 name of several heads");
        for id in ids {
            hasher.update(&id.0.to_be_bytes());
        }
        let mut bytes = [0; 8];
        bytes.copy_from_slice(&hasher.finalize().as_bytes()[..8]);
        Dot { origin: Origin(u64::from_be_bytes(bytes)), seq: 0 }
    }

    /// Number of transactions that have no effect on the view, not counting those that are awaiting or orphaned.
    pub fn discarded(&self, dag: &Dag) -> usize {
        dag.shown().len() - self.order.len() + self.skipped.len()
    }

    /// The view as one version, as a read shows it. Its dot is that of the head. It is an artificial dot if there are several
    /// heads, or if the ranks of branches have changed the view.
    pub fn version(&self, dag: &Dag) -> Option<Version> {
        let state = self.state.as_ref()?;
        let stamp = self.heads.iter().map(|at| dag.transaction(*at).stamp).max()?;
        let Transaction { dot, author_joined, .. } = *dag.transaction(*self.heads.first()?);
        let outranked = dag.outranked();
        let dot =
            if self.heads.len() == 1 && outranked.is_empty() { dot } else { self.name(dag, &outranked) };
        Some(Version {
            stamp,
            dot,
            author_joined,
            causality: Causality::None,
            votes: 0,
            vote_winner: None,
            tombstone: false,
            expires_at: state.expires_at,
            content_type: state.content_type.clone(),
            value: state.bytes.clone(),
        })
    }
}

/// The value that a strategy shows for the transaction `at` and its ancestors alone.
#[doc(hidden)]
pub fn state_under(dag: &Dag, strategy: Strategy, at: usize) -> Option<State> {
    replay(dag, &order_under(dag, strategy, at)).0
}

/// The transactions whose bytes [`state_under`] needs: the last full write or delete, and the patches after it.
pub(crate) fn sources_under(dag: &Dag, strategy: Strategy, at: usize) -> Vec<usize> {
    let mut order = order_under(dag, strategy, at);
    let is_whole = |at: &usize| !matches!(dag.transaction(*at).kind, EditKind::Patch { .. });
    order.split_off(order.iter().rposition(is_whole).unwrap_or(0))
}

fn order_under(dag: &Dag, strategy: Strategy, at: usize) -> Vec<usize> {
    let part = dag.ancestors([at]);
    let known =
        |children: &[usize]| children.iter().copied().filter(|at| part.contains(at)).collect::<Vec<_>>();
    match strategy {
        Strategy::PreferNetwork => follow(dag, |children| known(children).first().copied()),
        Strategy::PreferLocal => follow(dag, |children| known(children).last().copied()),
        Strategy::LocalOverNetwork | Strategy::Fail => with_ancestors(dag, at),
        Strategy::NetworkOverLocal => all(dag, true).into_iter().filter(|at| part.contains(at)).collect(),
    }
}

/// The path from the beginning to a head along the children that `choose` returns.
fn follow(dag: &Dag, choose: impl Fn(&[usize]) -> Option<usize>) -> Vec<usize> {
    let first = choose(dag.roots());
    std::iter::successors(first, |&at| choose(dag.children(at))).collect()
}

/// All transactions in depth-first order, parents before children. Children of one parent are ordered by rank, or in
/// reverse if `is_reversed`.
fn all(dag: &Dag, is_reversed: bool) -> Vec<usize> {
    let mut out = Vec::with_capacity(dag.shown().len());
    let mut missing: Vec<usize> = (0..dag.transactions().len()).map(|at| dag.parents(at).len()).collect();
    let mut todo: Vec<usize> = Vec::new();
    // The next transaction is the last one of `todo`.
    let stack = |todo: &mut Vec<usize>, ready: Vec<usize>| match is_reversed {
        true => todo.extend(ready),
        false => todo.extend(ready.into_iter().rev()),
    };
    stack(&mut todo, dag.roots().to_vec());
    while let Some(at) = todo.pop() {
        out.push(at);
        let mut ready = Vec::new();
        for &child in dag.children(at) {
            missing[child] -= 1;
            if missing[child] == 0 {
                ready.push(child);
            }
        }
        stack(&mut todo, ready);
    }
    out
}

fn common_part(dag: &Dag) -> Vec<usize> {
    dag.common().map_or_else(Vec::new, |at| with_ancestors(dag, at))
}

fn with_ancestors(dag: &Dag, at: usize) -> Vec<usize> {
    let part = dag.ancestors([at]);
    all(dag, false).into_iter().filter(|at| part.contains(at)).collect()
}

/// Applies transactions in this order. Returns the value and the patches without effect.
///
/// A delete begins a new generation of the value. A patch belongs to it only if its writer had seen the
/// delete, or a full write that came after the delete.
fn replay(dag: &Dag, order: &[usize]) -> (Option<State>, BTreeSet<usize>) {
    let mut draft: Option<Draft> = None;
    let mut skipped = BTreeSet::new();
    // The last delete and the full writes after it. `None` before the first delete: every patch takes effect
    // then.
    let mut generation: Option<Vec<usize>> = None;
    for &at in order {
        let is_of = |generation: &Vec<usize>| generation.iter().any(|&start| dag.is_above(at, start));
        let transaction = dag.transaction(at);
        match transaction.kind {
            EditKind::Delete => {
                draft = None;
                generation = Some(vec![at]);
            }
            EditKind::Full => {
                draft = Some(Draft::of(transaction));
                if let Some(generation) = &mut generation
                    && !is_of(generation)
                {
                    generation.push(at);
                }
            }
            EditKind::Patch { offset } => {
                if generation.as_ref().is_none_or(is_of) {
                    draft.get_or_insert_with(|| Draft::below(transaction)).patch(offset, &transaction.bytes);
                } else {
                    skipped.insert(at);
                }
            }
        }
    }
    (draft.map(Draft::finish), skipped)
}

/// A value while transactions are applied. Its bytes are copied once, by the first patch.
struct Draft {
    state: State,
    patched: Option<Vec<u8>>,
}

impl Draft {
    fn of(full: &Transaction) -> Draft {
        Draft { state: State { bytes: full.bytes.clone(), ..Draft::below(full).state }, patched: None }
    }

    /// An empty value with the media type and deadline of a transaction.
    fn below(first: &Transaction) -> Draft {
        let content_type = first.content_type.clone();
        Draft {
            state: State { bytes: Bytes::new(), content_type, expires_at: first.expires_at },
            patched: None,
        }
    }

    fn patch(&mut self, offset: u64, patch: &[u8]) {
        let bytes = self.patched.get_or_insert_with(|| self.state.bytes.to_vec());
        // Validation ensures that a patch ends within the maximum size of a value.
        let offset = usize::try_from(offset).expect("offsets are validated before a merge");
        let end = offset + patch.len();
        if bytes.len() < end {
            bytes.resize(end, 0);
        }
        bytes[offset..end].copy_from_slice(patch);
    }

    fn finish(self) -> State {
        match self.patched {
            Some(bytes) => State { bytes: bytes.into(), ..self.state },
            None => self.state,
        }
    }
}
