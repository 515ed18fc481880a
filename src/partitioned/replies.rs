//! Combines the replies of several replicas.

use std::ops::Bound;

use bytes::Bytes;

use crate::model::{Imported, KeyRecord, PartitionChanges, PartitionId, RecordQuery, Reply, SyncReport};
use crate::node::scan::BYTES_MAX;
use crate::protocol::changes::{StepBounds, weight};

/// A node is asked for this many records beyond its share, because keys are spread unevenly.
const SPARE_RECORDS: u32 = 16;

/// A prefix of all keys in the range of a query.
pub(crate) fn common_prefix(query: &RecordQuery) -> Vec<u8> {
    let (Bound::Included(from) | Bound::Excluded(from), Bound::Included(to) | Bound::Excluded(to)) =
        (&query.from, &query.to)
    else {
        return Vec::new();
    };
    let common = from.iter().zip(to).take_while(|(one, other)| one == other).count();
    // The keys with prefix `a/` end before `a0`.
    let ends_after = matches!(query.to, Bound::Excluded(_))
        && to.len() == common + 1
        && from.get(common).is_some_and(|byte| byte.checked_add(1) == Some(to[common]));
    from[..common + usize::from(ends_after)].to_vec()
}

/// The query for a node that reads `own` of `all` partitions. With the whole limit, most of its records would be dropped.
pub(super) fn share_of(query: &RecordQuery, own: usize, all: usize) -> RecordQuery {
    let share = (u64::from(query.limit) * own as u64 / all as u64) as u32;
    RecordQuery { limit: query.limit.min(share.saturating_add(SPARE_RECORDS)), ..query.clone() }
}

/// Merges records of several partitions, up to the limit of the query and the size of a reply. If a part is incomplete, the
/// keys after its last one are left out, because others may lie between them. Also returns whether no record is left out.
pub(super) fn merge_records(
    parts: Vec<(Vec<KeyRecord>, bool)>,
    query: &RecordQuery,
) -> (Vec<KeyRecord>, bool) {
    let incomplete = parts.iter().filter(|(_, is_complete)| !is_complete);
    let ends = incomplete.filter_map(|(records, _)| records.last().map(|record| record.key.clone()));
    let end = if query.reverse { ends.max() } else { ends.min() };
    let is_before = |record: &KeyRecord| match &end {
        None => true,
        Some(end) if query.reverse => record.key >= *end,
        Some(end) => record.key <= *end,
    };
    let all = parts.into_iter().flat_map(|(records, _)| records);
    let mut records: Vec<KeyRecord> = all.filter(is_before).collect();
    records.sort_by(|one, other| one.key.cmp(&other.key));
    if query.reverse {
        records.reverse();
    }
    let mut bytes = 0;
    let fitting = records.iter().take_while(|record| {
        bytes += bytes_of(record);
        bytes <= BYTES_MAX
    });
    let count = fitting.count().max(1).min(query.limit as usize);
    let is_complete = end.is_none() && records.len() <= count;
    records.truncate(count);
    (records, is_complete)
}

/// A partition whose changes were not read, because the reply is full.
pub(super) fn unread(partition: PartitionId, after: Bytes) -> PartitionChanges {
    PartitionChanges { partition, cursor: Some(after), changes: Vec::new(), is_whole: false }
}

/// Leaves out the changes of partitions that would exceed the limit. Each node has kept to it only for its own partitions.
pub(super) fn limit_changes(
    parts: Vec<PartitionChanges>,
    after: &[(PartitionId, Bytes)],
    bounds: StepBounds,
) -> Vec<PartitionChanges> {
    let (mut keys, mut bytes) = (0, 0);
    let limit = |part: PartitionChanges| {
        let size: usize = part.changes.iter().map(bytes_of).sum();
        let fits = keys + part.changes.len() <= bounds.keys_max && bytes + size <= bounds.bytes_max;
        if fits || keys == 0 || part.changes.is_empty() {
            (keys, bytes) = (keys + part.changes.len(), bytes + size);
            return part;
        }
        let cursor = after.iter().find(|(partition, _)| *partition == part.partition);
        unread(part.partition, cursor.map(|(_, cursor)| cursor.clone()).unwrap_or_default())
    };
    parts.into_iter().map(limit).collect()
}

/// Size of a record in a reply.
pub(super) fn bytes_of(record: &KeyRecord) -> usize {
    weight(&record.key, record.versions.as_deref().unwrap_or_default())
}

pub(super) fn count_in(reply: &Reply) -> u64 {
    if let Reply::Count(count) = reply { *count } else { 0 }
}

pub(super) fn add_imported(mut sum: Imported, reply: &Reply) -> Imported {
    if let Reply::Imported(part) = reply {
        sum.taken += part.taken;
        sum.beaten += part.beaten;
        sum.known += part.known;
        sum.malformed += part.malformed;
    }
    sum
}

pub(super) fn add_synced(mut sum: SyncReport, reply: Reply) -> SyncReport {
    let Reply::Synced(part) = reply else { return sum };
    // The worst end counts: an aborted session, then a repair.
    if matches!(sum.ended, "" | "equal") || sum.ended == "repaired" && part.ended != "equal" {
        sum.ended = part.ended;
    }
    sum.ahead += part.ahead;
    sum.behind += part.behind;
    sum.sent += part.sent;
    sum.took += part.took;
    sum.bytes += part.bytes;
    sum.messages += part.messages;
    sum
}

#[cfg(test)]
#[path = "replies_tests.rs"]
mod tests;
