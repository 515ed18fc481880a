//! Policy `history`: every write of a key is kept as a transaction in a graph, and a read shows a view of the
//! graph.
//!
//! A merge is a set union, so it is commutative, associative and idempotent. A view is a pure function of the
//! graph, so nodes with the same transactions show the same value, and the strategy can be changed at any
//! time. Transactions that a view leaves out are still listed.

mod chains;
pub mod dag;
mod linker;
mod rank;
pub(crate) mod shelving;
pub(crate) mod sides;
pub mod transaction;
pub mod view;

pub use dag::{Dag, Hidden};
pub(crate) use rank::{BranchOrder, branch_order};
pub use transaction::{Transaction, is_well_formed};
pub use view::{Fate, View};

use std::collections::{BTreeMap, BTreeSet};

use crate::model::{
    Causality, Dot, DotSet, Edit, EditKind, Key, Parent, Stamp, Strategy, Version, VersionVector,
};
use crate::protocol::conflict::key_state::Known;
use crate::protocol::conflict::{order, plain};

/// Maximum number of transactions of a key from its latest full write or delete on. A patch that would exceed it is refused. Full
/// writes, deletes and merges have no limit.
pub const TRANSACTIONS_MAX: usize = 1024;
/// Maximum total size of these transactions, in bytes. A patch that would exceed it is refused.
pub const BYTES_MAX: usize = 8 << 20;

/// The graph of a key's versions at a node that has seen `seen`.
pub fn dag(versions: &[Version], seen: &DotSet) -> Dag {
    dag_of_outline(versions, &DotSet::default(), seen)
}

/// Like [`dag()`], for a row whose `shelved` edits may lack their values. It has the right links, but not their ids and bytes. An edit
/// goes to the shelf only while no patch is hidden, so the hashes of its parents have been compared.
pub(crate) fn dag_of_outline(versions: &[Version], shelved: &DotSet, seen: &DotSet) -> Dag {
    let (mut notes, mut joins) = (Vec::new(), Vec::new());
    for version in versions {
        match &version.causality {
            Causality::Side(note) => notes.push((version.dot, **note)),
            Causality::Together(note) => joins.push((version.dot, **note)),
            _ => {}
        }
    }
    let read = |version: &Version| {
        let mut transaction = Transaction::read(version);
        transaction.is_outline = shelved.contains(version.dot);
        transaction
    };
    Dag::with_notes(transactions(versions).map(read).collect(), notes, joins, seen)
}

/// The versions that are no side notes.
pub(crate) fn transactions(versions: &[Version]) -> impl Iterator<Item = &Version> {
    versions.iter().filter(|version| version.side_note().is_none())
}

/// Whether all heads are deletes. Every strategy shows such a key as absent, and its row is garbage-collected like a tombstone.
pub fn is_deleted(versions: &[Version]) -> bool {
    versions.iter().any(Version::deletes_history) && dag(versions, &DotSet::default()).is_deleted()
}

/// The graph and the view that a read shows.
pub fn read(versions: &[Version], strategy: Strategy) -> (Dag, View) {
    let dag = dag(versions, &DotSet::default());
    let view = View::of(&dag, strategy);
    (dag, view)
}

/// Turns a new version into a transaction whose parents are the heads on its node.
pub fn link(held: &[Version], known: Known<'_>, kind: EditKind, version: Version) -> Version {
    let (parents, vector) = heads(held, known);
    let causality = transaction::causality(kind, &parents, &vector);
    Version { causality, tombstone: false, expires_at: None, ..version }
}

/// Lets the first transaction after a delete stand alone, because other nodes may garbage-collect that delete before or after
/// this one. `was_collected` tells whether this node may have done so.
pub(crate) fn begin_anew(held: &[Version], known: Known<'_>, was_collected: bool, version: &mut Version) {
    let Causality::Transaction(edit) = &mut version.causality else { return };
    let follows_delete = || if edit.parents.is_empty() { was_collected } else { is_deleted(held) };
    if edit.vector.is_none() && follows_delete() {
        edit.vector = Some(heads(held, known).1).filter(|vector| vector.len() <= VersionVector::ORIGINS_MAX);
    }
}

/// Lets a first patch name the time of the last delete that its node has garbage-collected. It would otherwise count as following all
/// deletes before its own time, also one that its node has missed, and change the value that was written after that.
pub(crate) fn name_collected_delete(deleted_at: Stamp, version: &mut Version) {
    if let Causality::Transaction(edit) = &mut version.causality
        && matches!(edit.kind, EditKind::Patch { .. })
        && edit.parents.is_empty()
        && let Some(vector) = &mut edit.vector
        && vector.len() < VersionVector::ORIGINS_MAX
    {
        vector.insert(Dot { origin: Dot::NEVER.origin, seq: deleted_at.millis.max(1) });
    }
}

/// The time that [`name_collected_delete`] has put into a vector, in milliseconds. It is the entry of an origin that no node has.
fn collected_delete(vector: &VersionVector) -> Option<u64> {
    vector.dots().find(|dot| dot.origin == Dot::NEVER.origin).map(|dot| dot.seq)
}

/// For the first patch of a history: the time from which its writer knew no delete. `None` for other versions, and if that time is unknown.
#[doc(hidden)]
pub fn misses_deletes_from(version: &Version) -> Option<Stamp> {
    let first = edit(version).filter(|edit| edit.parents.is_empty())?;
    // Only a patch can lack a vector, and only if its node knew of no delete.
    let Some(vector) = &first.vector else { return Some(Stamp::default()) };
    collected_delete(vector).map(|known| Stamp { millis: known + 1, counter: 0 })
}

/// Gives a new transaction the timestamp of the latest majority edit: its own if `is_majority_edit`, or that of an ancestor.
pub(crate) fn mark_majority(held: &[Version], is_majority_edit: bool, version: &mut Version) {
    let Causality::Transaction(edit) = &version.causality else { return };
    let latest = if is_majority_edit { Some(version.stamp) } else { latest_majority_below(held, edit) };
    if latest.is_some() {
        version.causality = Causality::of_edit(Edit::clone(edit), latest);
    }
}

/// Each parent repeats the marks of its own ancestors.
fn latest_majority_below(held: &[Version], edit: &Edit) -> Option<Stamp> {
    let parent = |dot: Dot| held.binary_search_by_key(&dot, |version| version.dot).ok().map(|at| &held[at]);
    edit.parents.iter().filter_map(|named| parent(named.dot)?.causality.majority()).max()
}

/// The transactions that a node needs beside a new one in order to show it.
pub(crate) fn basis(held: &[Version], new: &Version) -> DotSet {
    let mut needed = BTreeSet::new();
    let mut todo = vec![new];
    while let Some(version) = todo.pop() {
        let parents =
            edit(version).filter(|edit| edit.vector.is_none()).into_iter().flat_map(|edit| &edit.parents);
        for parent in parents {
            if needed.insert(parent.dot)
                && let Ok(at) = held.binary_search_by_key(&parent.dot, |version| version.dot)
            {
                todo.push(&held[at]);
            }
        }
    }
    needed.into_iter().collect()
}

/// The parents and the version vector of a new transaction on top of these versions.
///
/// The parents are the heads of the graph, at most [`Edit::PARENTS_MAX`] of them. Any other heads remain heads. The
/// vector covers all ancestors and all orphaned transactions. If it would be too long, ancestors that are
/// garbage-collected everywhere are left out.
pub fn heads(versions: &[Version], known: Known<'_>) -> (Vec<Parent>, VersionVector) {
    let dag = dag(versions, known.seen);
    let heads: Vec<usize> = dag.heads().into_iter().take(Edit::PARENTS_MAX).collect();
    let below: Vec<&Transaction> =
        dag.ancestors(heads.iter().copied()).into_iter().map(|at| dag.transaction(at)).collect();
    let vectors = || below.iter().filter_map(|one| one.vector.as_ref());
    let named = || vectors().flat_map(VersionVector::dots).filter(|dot| dot.origin != Dot::NEVER.origin);
    let orphaned = (0..dag.transactions().len()).filter(|at| dag.hidden(*at) == Some(Hidden::Orphaned));
    let orphaned: Vec<Dot> = orphaned.map(|at| dag.transaction(at).dot).collect();
    let held = || below.iter().map(|one| one.dot).chain(orphaned.iter().copied());
    let mut vector: VersionVector = held().chain(named()).collect();
    if vector.len() > VersionVector::ORIGINS_MAX {
        vector = held().chain(named().filter(|dot| !known.collected.contains(*dot))).collect();
    }
    (heads.into_iter().map(|at| dag.transaction(at).as_parent()).collect(), vector)
}

/// Whether a patch lacks an ancestor that this node has seen. A repair may bring that back, and change the view without a new dot.
pub(crate) fn has_orphans(versions: &[Version], seen: &DotSet) -> bool {
    versions.iter().any(|version| edit(version).is_some())
        && dag(versions, seen).hidden.values().any(|hidden| *hidden == Hidden::Orphaned)
}

/// Whether a row has branches whose common ancestors this node has removed. Without these, it may show or rank them differently from its peers.
pub(crate) fn lacks_base_of_fork(versions: &[Version], seen: &DotSet) -> bool {
    if ends(versions) < 2 {
        return false;
    }
    let dag = dag(versions, seen);
    let had_parent = |root: &usize| dag.transaction(*root).parents.iter().any(|it| seen.contains(it.dot));
    let has_loose_roots = dag.roots().len() > 1 && dag.roots().iter().any(had_parent);
    (has_loose_roots || dag.hidden.values().any(|hidden| *hidden == Hidden::Orphaned)) && !dag.is_deleted()
}

/// Whether a row needs some old versions back: it has a fork or a gap, or one of them belongs to a transaction that it holds.
pub(crate) fn needs(versions: &[Version], old: &[Version]) -> bool {
    let dag = dag(versions, &DotSet::default());
    let names_held = |old: &Version| {
        let is_named = |held: &Version| match old.side_note() {
            Some(note) => note.subject() == held.dot,
            None => held.dot != old.dot && knows(std::slice::from_ref(old), held.dot),
        };
        versions.iter().any(is_named)
    };
    dag.heads().len() > 1
        || !dag.hidden.is_empty()
        || old.iter().any(names_held)
        || begins_with(&dag, versions, old)
        || forks_with_delete(&dag, versions, old)
        || has_rival_of_delete(versions, old)
}

/// Whether an old write is a head beside a later one of the old deletes. The peer that holds both has a fork, and can remove neither.
fn has_rival_of_delete(versions: &[Version], old: &[Version]) -> bool {
    let Some(deleted) = old.iter().filter(|it| it.deletes_history()).map(|it| it.stamp).max() else {
        return false;
    };
    let after = dag(&merge(versions, old), &DotSet::default());
    let heads = after.heads();
    old.iter().any(|write| {
        let is_head = after.place(write.dot).is_some_and(|at| heads.contains(&at));
        is_head && !write.deletes_history() && write.stamp <= deleted
    })
}

/// Whether an old delete is concurrent with the edits of a row. A node that still held it when they arrived has a fork, and can no longer
/// remove it.
fn forks_with_delete(before: &Dag, versions: &[Version], old: &[Version]) -> bool {
    if before.transactions().is_empty() {
        return false;
    }
    let after = dag(&merge(versions, old), &DotSet::default());
    let is_head = |delete: &Version| after.place(delete.dot).is_some_and(|at| after.heads().contains(&at));
    old.iter().filter(|old| old.deletes_history()).any(is_head)
}

/// Whether old versions lie below the heads of a row, but below no checkpoint: a delete below concurrent first writes that a
/// patch has joined. Fingerprints include such a delete, and a node that holds it cannot truncate it.
fn begins_with(before: &Dag, versions: &[Version], old: &[Version]) -> bool {
    let merged = merge(versions, old);
    let (after, past) = (dag(&merged, &DotSet::default()), past(&merged));
    let heads = |dag: &Dag| Vec::from_iter(dag.heads().into_iter().map(|at| dag.transaction(at).dot));
    let is_shown = |dot: Dot| after.place(dot).is_some_and(|at| after.hidden(at).is_none());
    heads(before) == heads(&after) && old.iter().any(|old| is_shown(old.dot) && !past.contains(&old.dot))
}

/// The parents of a patch that are not among `versions`, which are in dot order.
pub(crate) fn missing_parents(patch: &Version, versions: &[Version]) -> impl Iterator<Item = Dot> {
    let parents = edit(patch).filter(|edit| edit.vector.is_none()).into_iter().flat_map(|edit| &edit.parents);
    parents
        .map(|parent| parent.dot)
        .filter(|dot| versions.binary_search_by_key(dot, |held| held.dot).is_err())
}

/// The ancestors of the latest checkpoint or of concurrent deletes, and their side notes. They make no difference to any view. Nodes
/// truncate them at different times, so no fingerprint includes them.
pub fn past(versions: &[Version]) -> BTreeSet<Dot> {
    if versions.len() < 2 || !versions.iter().any(Version::may_be_checkpoint) {
        return BTreeSet::new();
    }
    let dag = dag(versions, &DotSet::default());
    if let Some(deletes) = dag.concurrent_deletes() {
        return versions.iter().map(|version| version.dot).filter(|dot| !deletes.contains(dot)).collect();
    }
    let Some(checkpoint) = dag.checkpoints().next() else { return BTreeSet::new() };
    let past = dag.past(checkpoint);
    past.iter().map(|at| dag.transaction(*at).dot).chain(dag.notes_before(checkpoint, &past)).collect()
}

/// Whether a transaction is shown without any other.
pub(crate) fn stands_alone(version: &Version) -> bool {
    edit(version).is_some_and(|edit| edit.vector.is_some() || edit.parents.is_empty())
}

/// The transactions that can be truncated if no node can write concurrently with those in `stable` any more.
/// These are the ancestors of the latest checkpoint whose ancestors are all stable, and their stable side notes.
pub fn truncatable(dag: &Dag, stable: &DotSet) -> BTreeSet<Dot> {
    let is_stable = |at: &usize| stable.contains(dag.transaction(*at).dot);
    let pasts = dag.checkpoints().filter(is_stable).map(|at| (at, dag.past(at)));
    let mut gone = BTreeSet::new();
    if let Some((checkpoint, past)) = pasts.into_iter().find(|(_, past)| past.iter().all(is_stable)) {
        gone.extend(past.iter().map(|at| dag.transaction(*at).dot));
        gone.extend(dag.notes_before(checkpoint, &past).filter(|dot| stable.contains(*dot)));
    }
    // The writer of a stable note had its branch, so a branch that is missing now will not come. Nodes differ in when they count
    // such a dot as seen (regression `side_notes_about_a_lost_delete`).
    let strays = Vec::from_iter(dag.notes_without_branch(&gone).filter(|dot| stable.contains(*dot)));
    gone.extend(strays);
    gone
}

/// The side notes that name no transaction among `versions`.
pub(crate) fn stray_notes(versions: &[Version]) -> Vec<Dot> {
    if versions.iter().all(|version| version.side_note().is_none()) {
        return Vec::new();
    }
    dag(versions, &DotSet::default()).notes_without_branch(&BTreeSet::new()).collect()
}

/// The limit that a patch of `bytes` bytes would exceed, if there is one.
pub fn exceeded_limit(versions: &[Version], bytes: usize) -> Option<usize> {
    if limited(versions).count() >= TRANSACTIONS_MAX {
        return Some(TRANSACTIONS_MAX);
    }
    let held: usize = limited(versions).map(Version::size).sum();
    (held + bytes > BYTES_MAX).then_some(BYTES_MAX)
}

/// The transactions that count for the limits: the latest full write or delete, and all later ones.
pub(crate) fn limited(versions: &[Version]) -> impl Iterator<Item = &Version> {
    let is_patch =
        |version: &Version| edit(version).is_some_and(|edit| matches!(edit.kind, EditKind::Patch { .. }));
    let whole = transactions(versions).filter(|version| !is_patch(version));
    let since = whole.map(|version| version.stamp).max().unwrap_or_default();
    transactions(versions).filter(move |version| version.stamp >= since)
}

/// Whether `dot` is one of `versions`, or a known ancestor of one of them. Some ancestors may be unknown, because a
/// long version vector omits those that were garbage-collected.
pub fn knows(versions: &[Version], dot: Dot) -> bool {
    let is_ancestor = |edit: &Edit| {
        edit.vector.as_ref().is_some_and(|vector| vector.covers(dot))
            || edit.parents.iter().any(|parent| parent.dot == dot)
    };
    versions.iter().any(|version| version.dot == dot || edit(version).is_some_and(is_ancestor))
}

/// Number of transactions that have no children.
#[doc(hidden)]
pub fn ends(versions: &[Version]) -> usize {
    let parents = versions.iter().filter_map(edit).flat_map(|edit| &edit.parents);
    let parents: BTreeSet<Dot> = parents.map(|parent| parent.dot).collect();
    transactions(versions).filter(|version| !parents.contains(&version.dot)).count()
}

fn edit(version: &Version) -> Option<&Edit> {
    version.causality.edit()
}

/// The union of two sets of transactions, in dot order. It lacks the [`plain`] versions that were replaced before the key got its policy.
pub fn merge(ours: &[Version], theirs: &[Version]) -> Vec<Version> {
    let mut merged: BTreeMap<Dot, &Version> = ours.iter().map(|version| (version.dot, version)).collect();
    for version in theirs {
        // Only a faulty disk produces two versions with one dot. All nodes choose the same one.
        if merged.get(&version.dot).is_none_or(|held| order::beats(version, held)) {
            merged.insert(version.dot, version);
        }
    }
    let mut merged = merged.into_values().cloned().collect();
    plain::drop_replaced(&mut merged, |new, old| {
        edit(new).is_some_and(|edit| edit.parents.iter().any(|parent| parent.dot == old.dot))
    });
    merged
}

/// The log events of a merge: a new fork, and transactions that reads do not show because of the fork.
pub fn events(
    strategy: Strategy,
    key: &Key,
    held: &[Version],
    merged: &[Version],
) -> Vec<(&'static str, String)> {
    let (before, after) = (ends(held), ends(merged));
    if after <= before.max(1) {
        return Vec::new();
    }
    let fork = format!("{key}: transactions were written concurrently; the history has {after} heads");
    let mut events = vec![("history-forked", fork)];
    let discarded = |versions: &[Version]| {
        let (dag, view) = read(versions, strategy);
        view.discarded(&dag)
    };
    let count = discarded(merged);
    if count > discarded(held) {
        let text = format!("{key}: strategy {} does not show {count} transactions", strategy.name());
        events.push(("branch-discarded", text));
    }
    events
}

#[cfg(test)]
#[path = "laws_tests.rs"]
mod laws_tests;
#[cfg(test)]
#[path = "traces_tests.rs"]
mod traces_tests;
#[cfg(test)]
#[path = "majority_model_tests.rs"]
mod majority_model_tests;
#[cfg(test)]
#[path = "sides_tests.rs"]
mod sides_tests;
