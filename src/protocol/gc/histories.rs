//! Garbage collection of histories: the transactions below a checkpoint, and the whole row after a delete.
//!
//! A removed delete leaves [evidence](super::evidence), like a tombstone. A member that returns later can then tell that its
//! branch belongs to a value which is gone.

use std::collections::BTreeSet;

use super::evidence;
use crate::model::{Dot, DotSet, Key, Row, Strategy, Version};
use crate::protocol::conflict::history;
use crate::protocol::context::Context;
use crate::storage::rows::{self, Record, RowOutline};
use crate::storage::{Batch, Read, Storage, StorageError, Table};

/// Maximum number of rows that one turn reads after a sync session. The next session names further ones.
const INDEXED_MAX: usize = 1024;

/// Finds the latest checkpoint of a key that is stable twice, as are all its ancestors, and removes these ancestors.
/// Returns the number of removed versions. `dots` are the index entries of the key. Entries of checkpoints
/// without remaining ancestors are removed from the index, unless the history ends with them.
pub(super) fn truncate(
    cx: &mut Context<impl Storage>,
    key: &Key,
    dots: &[Dot],
    twice: &DotSet,
) -> Result<u64, StorageError> {
    let Some(RowOutline { row, shelved }) = rows::outline(&cx.store, key)? else { return Ok(0) };
    let dag = history::dag_of_outline(&row.versions, &shelved, cx.replica.seen());
    let gone = history::truncatable(&dag, twice);
    let is_bare = |dot: &&Dot| match dag.place(**dot) {
        Some(at) => twice.contains(**dot) && dag.is_bottom_without(at, &gone),
        // An index entry without a version was left behind when a corrupt record was replaced.
        None => twice.contains(**dot) || row.version(**dot).is_none(),
    };
    if !dag.is_deleted() {
        let mut batch = Batch::default();
        for dot in dots.iter().filter(is_bare) {
            batch.remove(Table::GcCandidates, rows::encode_dot(*dot));
        }
        cx.store.apply(batch)?;
    }
    remove(cx, key, RowOutline { row, shelved }, &gone)
}

/// Removes the row of a deleted history if `may_go` holds for all its versions. Returns their number. A version with a timestamp far
/// ahead stays until it is in the cut of a peer, `elsewhere`.
pub(super) fn drop_deleted(
    cx: &mut Context<impl Storage>,
    key: &Key,
    elsewhere: &DotSet,
    may_go: impl Fn(Dot) -> bool,
) -> Result<u64, StorageError> {
    let Some(RowOutline { row, shelved }) = rows::outline(&cx.store, key)? else { return Ok(0) };
    let is_far = |version: &Version| {
        cx.replica.clock().is_far(version.stamp, cx.now) && !elsewhere.contains(version.dot)
    };
    let may_go = |version: &Version| may_go(version.dot) && !is_far(version);
    if !row.versions.iter().all(may_go) {
        return Ok(0);
    }
    let dag = history::dag_of_outline(&row.versions, &shelved, cx.replica.seen());
    if !dag.is_deleted() {
        return Ok(0);
    }
    let gone = row.dots().collect();
    remove(cx, key, RowOutline { row, shelved }, &gone)
}

/// Records the delete of a history that is in the GC cut, and far ahead of the clock. A new member adopts the cut, and may never
/// receive the delete. Its next write must still be the later one (regression `history_deleted_in_the_future_and_a_new_member`).
pub(super) fn record_far_delete(
    cx: &mut Context<impl Storage>,
    key: &Key,
    in_cut: &[Dot],
) -> Result<(), StorageError> {
    if cx.membership.count() == 1 {
        return Ok(());
    }
    let record = rows::recent(&cx.store, key)?;
    let is_due = |it: &&Version| in_cut.contains(&it.dot) && cx.replica.clock().is_far(it.stamp, cx.now);
    let deletes = record.versions().iter().filter(|it| it.deletes_history()).filter(is_due);
    match deletes.map(|delete| delete.stamp).max() {
        Some(stamp) if history::is_deleted(record.versions()) => evidence::record_in(cx, key, stamp),
        _ => Ok(()),
    }
}

/// Removes the edits below the delete of a history without waiting for any member, as a tombstone replaces its value.
///
/// No view and no fingerprint depends on them. A member that forks below the delete has the ancestors of its branch, and a repair fetches these.
pub(crate) fn free_deleted(cx: &mut Context<impl Storage>, key: &Key) -> Result<(), StorageError> {
    let recent = rows::recent(&cx.store, key)?;
    if !history::is_deleted(recent.versions()) {
        return Ok(());
    }
    let Some(outline) = rows::outline(&cx.store, key)? else { return Ok(()) };
    let mut gone = history::past(recent.versions());
    gone.extend(outline.row.dots().filter(|dot| recent.versions().iter().all(|version| version.dot != *dot)));
    let freed = remove(cx, key, outline, &gone)?;
    cx.out.count("transactions_truncated", freed);
    Ok(())
}

/// Removes versions of a history, and returns their number. Those on the shelf go first, so that their values stay unread.
fn remove(
    cx: &mut Context<impl Storage>,
    key: &Key,
    outline: RowOutline,
    gone: &BTreeSet<Dot>,
) -> Result<u64, StorageError> {
    if gone.is_empty() {
        return Ok(0);
    }
    let removed = outline.row.versions.iter().filter(|it| gone.contains(&it.dot));
    let last_delete = removed.filter(|it| it.deletes_history()).map(|it| it.stamp).max();
    if let Some(stamp) = last_delete.filter(|stamp| !cx.replica.clock().is_far(*stamp, cx.now)) {
        evidence::record_in(cx, key, stamp)?;
    }
    let mut from_shelf =
        BTreeSet::from_iter(gone.iter().copied().filter(|dot| outline.shelved.contains(*dot)));
    if strands_note(&outline, gone) {
        from_shelf.clear();
    }
    if !from_shelf.is_empty() {
        cx.replica.remove_shelved(&mut cx.store, key, &from_shelf)?;
    }
    if from_shelf.len() < gone.len() {
        let record =
            if outline.shelved.is_empty() { Record::Row(outline.row) } else { rows::record(&cx.store, key)? };
        let Record::Row(row) = record else { return Ok(from_shelf.len() as u64) };
        let versions = row.versions.iter().filter(|it| !gone.contains(&it.dot)).cloned().collect();
        cx.replica.set_row(&mut cx.store, key, &Row { versions }, &row.versions)?;
    }
    Ok(gone.len() as u64)
}

/// Whether a side note would stay on the shelf without its subject. Only the whole row tells whether it then counts for the digest.
fn strands_note(RowOutline { row, shelved }: &RowOutline, gone: &BTreeSet<Dot>) -> bool {
    let stays = |dot: Dot| shelved.contains(dot) && !gone.contains(&dot);
    row.versions
        .iter()
        .filter(|it| stays(it.dot))
        .filter_map(Version::side_note)
        .any(|note| !stays(note.subject()))
}

/// The deletes of a deleted history, and none of any other row.
fn final_deletes(versions: &[Version]) -> impl Iterator<Item = Dot> + '_ {
    let is_deleted = history::is_deleted(versions);
    versions.iter().filter(move |version| is_deleted && version.deletes_history()).map(|version| version.dot)
}

/// The versions that an earlier release has taken out of the collector's index, although they can go.
pub(crate) fn left_behind(versions: &[Version]) -> impl Iterator<Item = Dot> + '_ {
    final_deletes(versions).chain(history::stray_notes(versions))
}

/// Puts such a version into that index again.
pub(crate) fn index_again(
    store: &impl Read,
    batch: &mut Batch,
    key: &Key,
    dot: Dot,
) -> Result<(), StorageError> {
    // The scrub comes by again and again, and an idle node must not write (regression `scrub_passes_a_deleted_history`).
    if store.get(Table::GcCandidates, &rows::encode_dot(dot))?.is_none() {
        batch.put(Table::GcCandidates, rows::encode_dot(dot), key.as_bytes());
    }
    Ok(())
}

/// Does the same for the histories with these dots, which a peer has removed.
pub(crate) fn index_removed(store: &mut impl Storage, removed: &DotSet) -> Result<(), StorageError> {
    let (mut batch, mut left) = (Batch::default(), INDEXED_MAX);
    for (origin, first, last) in removed.iter() {
        for (_, key) in rows::dots(store, Dot { origin, seq: first }, Dot { origin, seq: last }, left)? {
            for dot in final_deletes(rows::recent(store, &key)?.versions()) {
                index_again(store, &mut batch, &key, dot)?;
            }
            left -= 1;
        }
        if left == 0 {
            break;
        }
    }
    if batch.is_empty() { Ok(()) } else { store.apply(batch) }
}

/// Decides at a resyncing node about the branch on top of a transaction that the cluster has removed. `known` are the dots that
/// the cluster has seen. Returns the transactions to orphan, or `None` if the strategy keeps the branch with its ancestors.
///
/// As under `lww`, only writes from before the delete are orphaned. A later full write stays, and a later patch lacks its value.
pub(super) fn stale_branch(
    store: &impl Read,
    strategy: Strategy,
    key: &Key,
    removed: Dot,
    known: &DotSet,
) -> Result<Option<Vec<Dot>>, StorageError> {
    let (record, mut orphans) = (rows::record(store, key)?, Vec::new());
    if record.versions().iter().all(|version| known.contains(version.dot)) {
        return Ok(Some(orphans));
    }
    let dag = history::dag(record.versions(), &DotSet::default());
    let Some(base) = dag.place(removed) else { return Ok(Some(orphans)) };
    let branch = dag.shown().iter().filter(|at| **at != base && dag.is_above(**at, base));
    for news in branch.map(|at| dag.transaction(*at)).filter(|one| !known.contains(one.dot)) {
        if strategy == Strategy::PreferLocal {
            return Ok(None);
        }
        orphans.extend(evidence::is_deleted(store, key, news.stamp)?.then_some(news.dot));
    }
    Ok(Some(orphans))
}

/// Whether a new transaction of a resyncing node is a first patch whose writer knew nothing of a delete that the cluster has removed.
/// A strategy that combines branches would apply it to the value that follows this delete.
pub(super) fn misses_delete(cx: &Context<impl Storage>, key: &Key, dot: Dot) -> Result<bool, StorageError> {
    let strategy = cx.replica.policy(key).strategy();
    if !matches!(strategy, Some(Strategy::LocalOverNetwork | Strategy::NetworkOverLocal)) {
        return Ok(false);
    }
    let record = rows::record(&cx.store, key)?;
    let missed = record.versions().iter().find(|it| it.dot == dot).and_then(history::misses_deletes_from);
    missed.map_or(Ok(false), |missed| evidence::is_deleted(&cx.store, key, missed))
}
