//! Reads of many keys: records in key order, and changes since a client's cursor.

use std::ops::Bound;

use bytes::Bytes;

use crate::collections;
use crate::model::{Dot, Key, KeyRecord, PartitionChanges, PartitionId, RecordQuery, Reply, Status, Version};
use crate::protocol::changes::{self, ChangeCursor, FollowedKeys, Look, StepBounds};
use crate::storage::rows::merged_walk::{self, MergedQuery, MergedWalk};
use crate::storage::rows::walk::RecordNeed;
use crate::storage::rows::{self, PieceEnd, Record, RowOutline};
use crate::storage::{Read, StorageError};

/// Maximum size of the records in a reply, unless the first one alone is larger. Either fits into a message.
pub(crate) const BYTES_MAX: usize = 512 << 10;
/// Maximum number of keys in quarantine, and of keys with orphaned versions, that `/status` lists.
const DAMAGED_MAX: usize = 100;

/// Reads records in key order. Also returns whether no other record is in the range.
///
/// # Errors
/// The disk is broken.
pub fn records(store: &dyn Read, query: &RecordQuery) -> Result<(Vec<KeyRecord>, bool), StorageError> {
    needed_records(store, &[PartitionId::UNPLACED], query, RecordNeed::ALL, true)
}

/// Like [`records`], for the rows of these partitions in `store`. It may leave out what the reader does not need.
pub(crate) fn needed_records(
    store: &dyn Read,
    partitions: &[PartitionId],
    query: &RecordQuery,
    need: RecordNeed,
    has_old_edits: bool,
) -> Result<(Vec<KeyRecord>, bool), StorageError> {
    let limit = query.limit as usize;
    let range = (query.from.as_ref().map(Bytes::as_ref), query.to.as_ref().map(Bytes::as_ref));
    let replicas = merged_walk::replicas(store, partitions);
    let query = MergedQuery { range, reverse: query.reverse, need, expected: limit };
    let mut rows = MergedWalk::new(&replicas, query, |_| true)?;
    let (mut found, mut bytes, mut passed) = (Vec::new(), 0, 0);
    while found.len() < limit {
        let Some((key, record, store)) = rows.next_record()? else { return Ok((found, true)) };
        let mut record = collections::fill_head(store, &key, record, need.folds_at.unwrap_or(0))?;
        if has_old_edits && record.versions().len() > 1 && rows::has_shelf(store, &key)? {
            record = rows::record(store, &key)?;
        }
        let is_dead = |now| matches!(record.versions(), [only] if !only.is_live_at(now));
        if passed < limit && need.live_at.is_some_and(is_dead) {
            passed += 1;
            continue;
        }
        bytes += changes::weight(&key, record.versions());
        if bytes > BYTES_MAX && !found.is_empty() {
            break;
        }
        found.push(key_record(key, record));
    }
    Ok((found, false))
}

/// Answers [`Request::HistoryPiece`](crate::model::Request::HistoryPiece). The reply fits into a message.
pub(crate) fn history_piece(
    store: &dyn Read,
    key: Key,
    after: Option<Dot>,
    has_values: bool,
) -> Result<Reply, StorageError> {
    let mut piece = Vec::new();
    let mut bytes = 0;
    let mut is_full_with = |version: Version| {
        bytes += changes::weight(&key, std::slice::from_ref(&version));
        let is_full = bytes > BYTES_MAX && !piece.is_empty();
        if !is_full {
            piece.push(version);
        }
        is_full
    };
    let end = if has_values {
        rows::visit_versions(store, &key, after, |_| true, is_full_with)?
    } else if let Some(RowOutline { row, shelved }) = rows::outline(store, &key)? {
        let mut old = row.versions.into_iter().filter(|it| Some(it.dot) > after && shelved.contains(it.dot));
        let full_at = old.find_map(|version| {
            let dot = version.dot;
            is_full_with(version).then_some(dot)
        });
        full_at.map_or(PieceEnd::Complete, PieceEnd::Full)
    } else if rows::recent(store, &key)? == Record::Absent {
        PieceEnd::Complete
    } else {
        PieceEnd::Corrupt
    };
    let record = KeyRecord { key, versions: (end != PieceEnd::Corrupt).then_some(piece) };
    Ok(Reply::Records { records: vec![record], is_complete: end == PieceEnd::Complete, unserved: Vec::new() })
}

/// Reads the changes of a partition after an encoded cursor. `store` contains its rows. Without keys, returns a cursor for
/// later changes.
///
/// # Errors
/// The disk is broken.
pub fn changes(
    store: &dyn Read,
    partition: PartitionId,
    after: &[u8],
    bounds: StepBounds,
) -> Result<PartitionChanges, StorageError> {
    changes_of(store, partition, after, bounds, FollowedKeys::ALL)
}

/// Like [`changes()`], for some of the keys.
pub(crate) fn changes_of(
    store: &dyn Read,
    partition: PartitionId,
    after: &[u8],
    bounds: StepBounds,
    keys: FollowedKeys<'_>,
) -> Result<PartitionChanges, StorageError> {
    let step = |cursor: &ChangeCursor, changes, is_whole| PartitionChanges {
        partition,
        cursor: Some(changes::encode(cursor).into()),
        changes,
        is_whole,
    };
    if bounds.keys_max == 0 {
        return Ok(step(&changes::now(store)?, Vec::new(), true));
    }
    // An invalid cursor was not made by any node. Its client starts over.
    let cursor = if after.is_empty() { Some(ChangeCursor::default()) } else { changes::decode(after) };
    let look = cursor.map(|cursor| changes::look_at(store, &cursor, bounds, keys)).transpose()?;
    Ok(match look {
        None | Some(Look::Behind | Look::Lost) => {
            let is_whole = look != Some(Look::Behind);
            PartitionChanges { partition, cursor: None, changes: Vec::new(), is_whole }
        }
        Some(Look::Step(found)) => {
            let changed = found.changes.into_iter().map(|(key, record)| key_record(key, record)).collect();
            step(&found.cursor, changed, found.is_whole)
        }
    })
}

/// Adds the first keys in quarantine, and the first ones with orphaned versions, to the status of a node.
///
/// # Errors
/// The disk is broken.
pub fn add_damaged_keys(status: &mut Status, store: &dyn Read) -> Result<(), StorageError> {
    status.quarantined.extend(rows::quarantine(store, Bound::Unbounded, DAMAGED_MAX)?);
    status.quarantined.truncate(DAMAGED_MAX);
    let orphans = rows::orphans(store, None, DAMAGED_MAX)?;
    status.orphaned_keys.extend(orphans.into_iter().filter_map(|(_, entry)| Some(entry?.key)));
    status.orphaned_keys.sort();
    status.orphaned_keys.dedup();
    status.orphaned_keys.truncate(DAMAGED_MAX);
    Ok(())
}

fn key_record(key: Key, record: Record) -> KeyRecord {
    let versions = match record {
        Record::Row(row) => Some(row.versions),
        Record::Absent => Some(Vec::new()),
        Record::Corrupt => None,
    };
    KeyRecord { key, versions }
}
