//! The rows of a replica that was [rebuilt](crate::storage::mending) after damage. Earlier releases ignore the two marks in [`Table::Meta`].

use super::*;
use crate::model::PartitionId;
use crate::storage::RowChange;
use crate::storage::partition::{PartitionReader, stored_partitions};

/// The node has yet to index its collections, and to move its lost records to quarantine.
const UNREAD: &[u8] = b"rebuilt";
/// Its rows may be older than those that it had. The mark goes when it has copied a peer.
const OUTDATED: &[u8] = b"outdated";

pub(crate) fn is_unread(store: &impl Read) -> Result<bool, StorageError> {
    Ok(store.get(Table::Meta, UNREAD)?.is_some())
}

pub(crate) fn put_unread(batch: &mut Batch, is_unread: bool) {
    batch.push(RowChange { table: Table::Meta, key: UNREAD, value: is_unread.then_some(&[]) });
}

/// Whether the rows of a replica may be older than those that it had.
///
/// # Errors
/// The disk is broken.
pub fn is_outdated(store: &(impl Read + ?Sized)) -> Result<bool, StorageError> {
    Ok(store.may_be_outdated() && store.get(Table::Meta, OUTDATED)?.is_some())
}

pub(crate) fn put_outdated(batch: &mut Batch, is_outdated: bool) {
    batch.push(RowChange { table: Table::Meta, key: OUTDATED, value: is_outdated.then_some(&[]) });
}

/// Whether any replica of a disk is outdated.
pub(crate) fn is_any_outdated(disk: &(impl Read + ?Sized)) -> Result<bool, StorageError> {
    for partition in stored_partitions(disk)?.into_iter().chain([PartitionId::UNPLACED]) {
        if PartitionReader::new(disk, partition).get(Table::Meta, OUTDATED)?.is_some() {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Gives a new partition the marks of the replica whose rows it gets.
pub(in crate::storage) fn inherit(from: &impl Read, batch: &mut Batch) -> Result<(), StorageError> {
    for mark in [UNREAD, OUTDATED] {
        if from.get(Table::Meta, mark)?.is_some() {
            batch.put(Table::Meta, mark, []);
        }
    }
    Ok(())
}

/// A record that fails its checksum, in the place of a lost one. With its only dot, the quarantine need not search the log.
pub(in crate::storage) fn lost_record(only_dot: Option<Dot>) -> Vec<u8> {
    let Some(dot) = only_dot else { return vec![0] };
    let mut record = vec![0; DOT_AT];
    record[0] = FORMAT_ONE_VERSION;
    // It may have had increments.
    record[HEAD_BYTES] = FLAG_CAUSALITY;
    record.extend_from_slice(&encode_dot(dot));
    record
}

/// Enters a stored version into the index of the collector, and into the log unless it `is_logged`.
pub(in crate::storage) fn index_version(
    log: &mut ChangeLog,
    batch: &mut Batch,
    key: &Key,
    version: &Version,
    is_logged: bool,
) {
    if !is_logged {
        log.append(batch, version.dot, key);
    }
    if is_collected_one_day(version) {
        batch.put(Table::GcCandidates, encode_dot(version.dot), key.as_bytes());
    }
}

/// The rows of [`Table::Versions`] and [`Table::Bodies`] that belong to a sound record.
pub(in crate::storage) fn parts_of(
    store: &impl Read,
    key: &Key,
    row: &Row,
) -> Result<BTreeSet<Vec<u8>>, StorageError> {
    let mut parts = places_of_bodies(key, &row.versions);
    parts.extend(place_of_value(store, key)?);
    parts.extend(row.dots().filter(|_| lie_apart(&row.versions)).map(|dot| place_apart(key, dot)));
    Ok(parts)
}
