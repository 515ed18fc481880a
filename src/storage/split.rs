//! Moves the rows of a store into the partitions of new placement rules.
//!
//! This happens at the start of a node, before it serves. Each new partition is a part of an old one, or of the keys that no
//! rule covered. It gets the rows of its keys, and what the node had seen and garbage-collected. Its replica can therefore
//! go on as if nothing had changed. The parts of an unfinished copy are unfinished, too.
//!
//! The rows are copied first and deleted afterwards, in bounded steps. After a crash, the copy of a partition begins again, or
//! its deletion continues.
//!
//! The replicas of different nodes then differ only as after a network partition.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;

use super::partition::{PartitionReader, delete_rows, dropped, placed, put_dropped, stored_partitions};
use super::{Batch, Range, Read, Storage, StorageError, Table, rows};
use crate::model::{PartitionId, Placement, QuorumState};

/// Number of rows in one step.
const STEP_ROWS: usize = 2000;
/// The partitions that the rows on this disk have.
pub(super) const PLACEMENT: &[u8] = b"placement";
/// Maximum number of sets of rules that are tried for lost ones.
const COARSER_RULES_MAX: usize = 4096;
/// Stands in the place of [`PLACEMENT`] after damage.
pub(super) const RULES_LOST: &[u8] = b"placement-lost";
/// Names of partitions whose rows were copied, in [`Table::Meta`], begin with this.
const COPIED: &[u8] = b"copied-";
/// The row of [`Table::Meta`] with the numbers of collections. A replica without it counts them at its start.
pub(crate) const COLLECTION_COUNTS: &[u8] = b"collections";

/// The tables whose rows belong to keys. [`Table::Dots`] follows [`Table::Log`].
const TABLES: [Table; 7] = [
    Table::Records,
    Table::Versions,
    Table::Bodies,
    Table::Quarantine,
    Table::Log,
    Table::GcCandidates,
    Table::Orphans,
];

/// The result of a change of the rules.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Moved {
    /// Number of moved records.
    pub records: usize,
}

/// Moves all rows to the partitions of `placement`. Does nothing if they are there already.
///
/// # Errors
/// The disk failed, or a new partition contains keys of several old ones.
pub fn apply_rules(store: &mut impl Storage, placement: &Placement) -> Result<Moved, StorageError> {
    if are_rules_lost(store)? {
        recover_rules(store, placement)?;
    }
    let old = stored_rules(store)?;
    let mut moved = Moved::default();
    if old.digest() == placement.digest() {
        return Ok(moved);
    }
    placement.check_refines(&old).map_err(StorageError::Rules)?;
    // A dropped replica may have lost some of its records already, and still lists them as seen.
    let (mut stored, dropped) = (stored_partitions(store)?, dropped(store)?);
    stored.retain(|id| !dropped.contains(id));
    let sources =
        stored.into_iter().filter(|id| old.number(*id).is_some() && placement.number(*id).is_none());
    for source in sources.chain([PartitionId::UNPLACED]) {
        let mark = [COPIED, &source.0.to_be_bytes()].concat();
        if store.get(Table::Meta, &mark)?.is_none() {
            moved.records += copy(store, source, placement, &old)?;
            let mut batch = Batch::default();
            batch.put(Table::Meta, mark, []);
            commit(store, batch)?;
        }
        delete_moved(store, source, placement)?;
    }
    let mut batch = Batch::default();
    let marks = store.scan(Table::Meta, (Bound::Included(COPIED), Bound::Unbounded), usize::MAX, false)?;
    let marks = marks.into_iter().filter(|(name, _)| name.starts_with(COPIED));
    marks.for_each(|(name, _)| batch.remove(Table::Meta, name));
    batch.put(Table::Meta, PLACEMENT, placement.encode());
    commit(store, batch)?;
    Ok(moved)
}

/// Stores the rules that damage has taken. The names of partitions follow from their rules, and the configured rules refine those.
fn recover_rules(store: &mut impl Storage, placement: &Placement) -> Result<(), StorageError> {
    let stored = stored_partitions(store)?;
    let has_all = |rules: &Placement| stored.iter().all(|id| rules.number(*id).is_some());
    // A rule without a stored partition may be new. The coarsest rules let the split look for its keys.
    let candidates = placement.coarser().take(COARSER_RULES_MAX).filter(has_all);
    let Some(former) = candidates.min_by_key(|rules| rules.partitions().len()) else {
        let text = "damage has taken the placement rules from the disk; start with the `placement` that the node had";
        return Err(StorageError::Format(text.into()));
    };
    let mut batch = Batch::default();
    batch.put(Table::Meta, PLACEMENT, former.encode());
    batch.remove(Table::Meta, RULES_LOST);
    commit(store, batch)
}

/// The rules whose partitions the rows of a store have. They name no numbers of replicas and no labels.
///
/// # Errors
/// The disk failed, or the rules on it are invalid.
pub fn stored_rules(store: &(impl Read + ?Sized)) -> Result<Placement, StorageError> {
    let Some(bytes) = store.get(Table::Meta, PLACEMENT)? else { return Ok(Placement::default()) };
    Placement::decode(&bytes)
        .ok_or_else(|| StorageError::Damaged("the placement rules on the disk are invalid".into()))
}

/// Whether [`apply_rules`] was interrupted, so that some rows have left the partitions of [`stored_rules`].
///
/// # Errors
/// The disk failed.
pub fn is_interrupted(store: &(impl Read + ?Sized)) -> Result<bool, StorageError> {
    let marks = store.scan(Table::Meta, (Bound::Included(COPIED), Bound::Unbounded), 1, false)?;
    Ok(marks.iter().any(|(name, _)| name.starts_with(COPIED)))
}

/// Whether damage has taken the stored rules, so that [`stored_rules`] is wrong until the next [`apply_rules`].
pub(crate) fn are_rules_lost(store: &(impl Read + ?Sized)) -> Result<bool, StorageError> {
    Ok(store.get(Table::Meta, RULES_LOST)?.is_some())
}

fn commit(store: &mut impl Storage, batch: Batch) -> Result<(), StorageError> {
    store.apply(batch)?;
    store.persist()?;
    Ok(())
}

/// Copies the rows of `source` to the new partitions. Returns the number of records.
fn copy(
    store: &mut impl Storage,
    source: PartitionId,
    placement: &Placement,
    old: &Placement,
) -> Result<usize, StorageError> {
    let has_seen = PartitionReader::new(store, source).scan(
        Table::Seen,
        (Bound::Unbounded, Bound::Unbounded),
        1,
        false,
    )?;
    if has_seen.is_empty() {
        // A new disk, or one that has never had data. Its node copies its partitions from others.
        return Ok(0);
    }
    // An earlier attempt may have been interrupted.
    let targets: BTreeSet<PartitionId> = placement.parts_of(old, source).into_iter().collect();
    for target in &targets {
        while !delete_rows(store, *target, STEP_ROWS)? {
            store.persist()?;
        }
    }
    let mut records = 0;
    for target in &targets {
        let mut batch = Batch::default();
        let from = PartitionReader::new(store, source);
        for table in [Table::Seen, Table::Collected] {
            for (key, value) in from.scan(table, (Bound::Unbounded, Bound::Unbounded), usize::MAX, false)? {
                batch.put(table, key, value);
            }
        }
        if let Some(identity) = rows::identity(&from)? {
            let identity = rows::Identity { boot_count: 0, quorum: QuorumState::Outside, ..identity };
            rows::put_identity(&mut batch, &identity);
        }
        if rows::may_lack_keys(&from)? {
            rows::put_filling(&mut batch, true);
        }
        rows::put_unshared_origins(&mut batch, &rows::unshared_origins(&from)?);
        rows::late::inherit(&from, &mut batch)?;
        rows::reserved::load(&from)?.into_iter().for_each(|ceiling| rows::reserved::put(&mut batch, ceiling));
        rows::rebuilt::inherit(&from, &mut batch)?;
        rows::ChangeLog::load(&from)?.put_end(&mut batch);
        store.apply(placed(*target, batch))?;
        store.persist()?;
    }
    let owners = |group| targets.iter().copied().filter(|id| placement.has_hashes(*id, group)).collect();
    let (all, mut by_group) = (Vec::from_iter(targets.iter().copied()), BTreeMap::new());
    copy_rows(store, source, Table::GcWatermarks, (Bound::Unbounded, Bound::Unbounded), |row| {
        let group = rows::evidence::group_of_row(row);
        group.map_or(&all, |group| by_group.entry(group).or_insert_with(|| owners(group))).clone()
    })?;
    let verdicts = (Bound::Included(rows::verdicts::PREFIX), Bound::Excluded(rows::verdicts::END));
    copy_rows(store, source, Table::Meta, verdicts, |_| all.clone())?;
    copy_rows(store, source, Table::Meta, rows::ballots::ALL, |row| {
        Vec::from_iter(targets.get(&placement.partition_of(&row[rows::ballots::PREFIX.len()..])).copied())
    })?;
    for table in TABLES {
        let mut after = Bound::Unbounded;
        loop {
            let range = (after.as_ref().map(Vec::as_slice), Bound::Unbounded);
            let page = PartitionReader::new(store, source).scan(table, range, STEP_ROWS, false)?;
            let Some((last, _)) = page.last() else { break };
            after = Bound::Excluded(last.clone());
            for (place, value) in page {
                let target = placement.partition_of(key_of(table, &place, &value)?);
                if !targets.contains(&target) {
                    continue;
                }
                let mut batch = Batch::default();
                if table == Table::Log {
                    // The log has one entry for each version, and the dot of the version names its place.
                    batch.put(Table::Dots, &value[..rows::DOT_BYTES], place.clone());
                }
                records += usize::from(table == Table::Records);
                batch.put(table, place, value);
                store.apply(placed(target, batch))?;
            }
            store.persist()?;
        }
    }
    Ok(records)
}

/// Copies each row in a range of a table to the partitions that `targets` names for it.
fn copy_rows(
    store: &mut impl Storage,
    source: PartitionId,
    table: Table,
    (from, to): Range<'_>,
    mut targets: impl FnMut(&[u8]) -> Vec<PartitionId>,
) -> Result<(), StorageError> {
    let (mut from, mut written) = (from.map(<[u8]>::to_vec), 0);
    loop {
        let range = (from.as_ref().map(Vec::as_slice), to);
        let page = PartitionReader::new(store, source).scan(table, range, STEP_ROWS, false)?;
        let Some((last, _)) = page.last() else { return store.persist().map(drop) };
        from = Bound::Excluded(last.clone());
        for (row, value) in page {
            for target in targets(&row) {
                let mut batch = Batch::default();
                batch.put(table, &row, &value);
                store.apply(placed(target, batch))?;
                written += 1;
                if written % (STEP_ROWS * 8) == 0 {
                    store.persist()?;
                }
            }
        }
    }
}

/// Deletes the rows that were copied.
fn delete_moved(
    store: &mut impl Storage,
    source: PartitionId,
    placement: &Placement,
) -> Result<(), StorageError> {
    if source != PartitionId::UNPLACED {
        // The running node deletes the rows.
        let mut batch = Batch::default();
        put_dropped(&mut batch, source, true);
        return commit(store, batch);
    }
    for table in TABLES {
        let mut after = Bound::Unbounded;
        loop {
            let range = (after.as_ref().map(Vec::as_slice), Bound::Unbounded);
            let page = store.scan(table, range, STEP_ROWS, false)?;
            let Some((last, _)) = page.last() else { break };
            after = Bound::Excluded(last.clone());
            let mut batch = Batch::default();
            for (place, value) in page {
                if placement.partition_of(key_of(table, &place, &value)?) == PartitionId::UNPLACED {
                    continue;
                }
                if table == Table::Log {
                    batch.remove(Table::Dots, &value[..rows::DOT_BYTES]);
                }
                batch.remove(table, place);
            }
            commit(store, batch)?;
        }
    }
    // The range digests are counted again.
    let mut batch = Batch::default();
    for (start, _) in rows::chunks(store)? {
        batch.remove(Table::Chunks, start);
    }
    rows::remove_root(&mut batch);
    if store.get(Table::Meta, COLLECTION_COUNTS)?.is_some() {
        batch.remove(Table::Meta, COLLECTION_COUNTS);
    }
    commit(store, batch)
}

/// The key to which a row belongs.
pub(super) fn key_of<'a>(table: Table, place: &'a [u8], value: &'a [u8]) -> Result<&'a [u8], StorageError> {
    let damaged = || StorageError::Damaged(format!("a row of {table:?} has no key"));
    match table {
        // The index of collections. In a timetable, a number and a time come before the owner.
        Table::Versions if place.starts_with(b"/") => {
            place.get(if place.starts_with(b"/t") { 11 } else { 2 }..).ok_or_else(damaged)
        }
        // The dot of a version follows the key.
        Table::Versions => {
            place.len().checked_sub(rows::DOT_BYTES).map(|len| &place[..len]).ok_or_else(damaged)
        }
        // The length of the key precedes it, and the hash of the value follows.
        Table::Bodies => place.get(2..place.len().saturating_sub(rows::BODY_HASH_BYTES)).ok_or_else(damaged),
        Table::Log => value.get(rows::DOT_BYTES..).ok_or_else(damaged),
        Table::GcCandidates => Ok(value),
        Table::Orphans => rows::key_of_orphan(value).ok_or_else(damaged),
        _ => Ok(place),
    }
}

#[cfg(test)]
#[path = "split_tests.rs"]
mod tests;
