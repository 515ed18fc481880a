//! Finds the copies of a version on the disks of a cluster with partitions. The simulator checks drops and removals with it.

use std::ops::Bound;

use crate::model::{Entry, Key, PartitionId, Stamp};
use crate::storage::partition::{self, PartitionReader};
use crate::storage::{Read, Table, rows};

const READABLE: &str = "the disk does not break";

/// All versions in the rows of a partition.
pub(super) fn entries(disk: &dyn Read, partition: PartitionId) -> Vec<Entry> {
    let all = (Bound::Unbounded, Bound::Unbounded);
    let records =
        rows::records(&PartitionReader::new(disk, partition), all, usize::MAX, false).expect(READABLE);
    let entries = records.iter().flat_map(|(key, record)| {
        record.versions().iter().map(|version| Entry { key: key.clone(), version: version.clone() })
    });
    entries.collect()
}

/// Whether a disk has this version or a later one of its key. A garbage-collected tombstone counts, too.
pub(super) fn has_copy(disk: &dyn Read, partition: PartitionId, Entry { key, version }: &Entry) -> bool {
    let has_seen = || {
        let replica = PartitionReader::new(disk, partition);
        let seen = rows::dot_set(&replica, Table::Seen).expect(READABLE);
        kept(disk).contains(&partition) && rows::has_seen(&replica, &seen, version.dot).expect(READABLE)
    };
    latest(disk, key).map_or_else(|| version.tombstone && has_seen(), |stamp| stamp >= version.stamp)
}

/// The timestamp of the latest version of a key on a disk, under any placement rules.
pub(super) fn latest(disk: &dyn Read, key: &Key) -> Option<Stamp> {
    let latest_in = |partition| {
        let record = rows::record(&PartitionReader::new(disk, partition), key).expect(READABLE);
        record.versions().iter().map(|version| version.stamp).max()
    };
    kept(disk).into_iter().filter_map(latest_in).max()
}

/// The partitions on a disk that were not dropped.
fn kept(disk: &dyn Read) -> Vec<PartitionId> {
    let dropped = partition::dropped(disk).expect(READABLE);
    let stored = partition::stored_partitions(disk).expect(READABLE);
    stored.into_iter().filter(|id| !dropped.contains(id)).chain([PartitionId::UNPLACED]).collect()
}
