//! The partitions on a disk, and the checks that compare them between disks: DROP and HELD.

use std::collections::{BTreeMap, BTreeSet};

use reknit::model::{
    Key, MemberState, NodeId, PartitionId, Placement, Policies, Policy, QuorumState, Version,
};
use reknit::storage::partition::{self, PartitionReader};
use reknit::storage::{Read, StorageError, rows, split};

use super::dump::{self, AccountedFor, Dump};
use super::promises::{DROP, HELD};
use super::version_text::VersionText;
use super::violation::Finding;

/// The part of a disk that placement rules add.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct PlacedDisk {
    /// The rules whose partitions the disk has.
    pub rules: Placement,
    /// Whether the power failed while the rows moved to the partitions of new rules.
    pub is_splitting: bool,
    pub replicas: BTreeMap<PartitionId, StoredReplica>,
    /// The members of the whole cluster that count as down. They still own partitions.
    pub down: Vec<NodeId>,
}

/// The rows of one partition.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct StoredReplica {
    pub records: Dump,
    /// Whether the node has dropped the replica. It deletes the rows in later turns.
    pub is_dropped: bool,
    pub is_serving: bool,
    /// The other members of the partition, those that are down included.
    pub members: BTreeSet<String>,
}

impl PlacedDisk {
    /// Returns `None` for a disk without placement rules.
    pub fn read(store: &(impl Read + ?Sized)) -> Result<Option<PlacedDisk>, StorageError> {
        let (rules, is_splitting) = (split::stored_rules(store)?, split::is_interrupted(store)?);
        if rules.is_empty() && !is_splitting {
            return Ok(None);
        }
        let (dropped, mut replicas) = (partition::dropped(store)?, BTreeMap::new());
        for id in partition::stored_partitions(store)?.into_iter().filter(|id| rules.number(*id).is_some()) {
            let rows = PartitionReader::new(store, id);
            let is_counted =
                rows::identity(&rows)?.is_some_and(|own| matches!(own.quorum, QuorumState::Counted(_)));
            let replica = StoredReplica {
                records: dump::replica(&rows)?,
                is_dropped: dropped.contains(&id),
                is_serving: is_counted && !rows::is_filling(&rows)?,
                members: dump::member_names(&rows)?,
            };
            replicas.insert(id, replica);
        }
        let members = rows::members(store)?.into_iter().map(|row| row.member);
        let down =
            members.filter(|member| member.state == MemberState::Down).map(|member| member.id).collect();
        Ok(Some(PlacedDisk { rules, is_splitting, replicas, down }))
    }
}

impl Dump {
    /// The replica of a partition on this disk, unless it was dropped.
    pub(crate) fn replica(&self, partition: PartitionId) -> Option<&StoredReplica> {
        self.placed.as_ref()?.replicas.get(&partition).filter(|replica| !replica.is_dropped)
    }
}

impl StoredReplica {
    /// The dots of all writes that the replica has received.
    pub fn accounted_for(&self) -> AccountedFor {
        let Dump { seen: seen_alone, collected, orphaned, .. } = &self.records;
        let mut seen = seen_alone.clone();
        seen.union(collected);
        AccountedFor { seen, seen_alone: seen_alone.clone(), orphaned: orphaned.clone() }
    }
}

/// DROP: finds a version of a dropped replica of which the `others` have no copy.
pub(crate) fn judge_drop(dropped: &Dump, others: &[&Dump], policies: &Policies) -> Option<Finding> {
    let has_copy = |other: &Dump, key: &Key, version: &Version| {
        let replaces = |held: &Version| policies.of(key) == Policy::Lww && held.stamp >= version.stamp;
        other.get(key).into_iter().flatten().any(|held| held.dot == version.dot || replaces(held))
            || [&other.seen, &other.collected, &other.orphaned].iter().any(|dots| dots.contains(version.dot))
    };
    let mut versions =
        dropped.iter().flat_map(|(key, versions)| versions.iter().map(move |version| (key, version)));
    let (key, lost) =
        versions.find(|(key, version)| !others.iter().any(|other| has_copy(other, key, version)))?;
    Some(Finding::of_key(DROP, key, format!("dropped the last copy of {}", VersionText(lost))))
}

/// Describes the replicas of a partition, unless exactly its owners have one and all of them serve.
pub(crate) fn misplaced(
    partition: PartitionId,
    owners: &BTreeSet<&str>,
    disks: &[(&str, &Dump)],
) -> Option<String> {
    let replicas = disks.iter().filter_map(|(node, disk)| Some((*node, disk.replica(partition)?.is_serving)));
    let replicas: BTreeMap<&str, bool> = replicas.collect();
    if replicas.keys().eq(owners) && replicas.values().all(|is_serving| *is_serving) {
        return None;
    }
    let show =
        |(node, is_serving): (&&str, &bool)| format!("{node}{}", if *is_serving { "" } else { " (filling)" });
    let replicas: Vec<String> = replicas.iter().map(show).collect();
    let owners: Vec<&str> = owners.iter().copied().collect();
    Some(format!(
        "partition {partition} has the owners [{}] and the replicas [{}]",
        owners.join(", "),
        replicas.join(", ")
    ))
}

/// HELD: finds a key in a replica to which it does not belong.
pub(crate) fn judge_keys(disk: &Dump) -> Option<Finding> {
    let placed = disk.placed.as_ref()?;
    let replicas = placed.replicas.iter().map(|(id, replica)| (*id, &replica.records));
    replicas.chain([(PartitionId::UNPLACED, disk)]).find_map(|(id, records)| {
        let key = records.keys().find(|key| placed.rules.partition_of(key.as_bytes()) != id)?;
        Some(Finding::of_key(HELD, key, "holds a key of another partition").in_partition(id))
    })
}

/// HELD: finds a version of a partition for which `seen` has no room. An import under the policy `lww` avoids this with new dots.
pub(crate) fn judge_seen(disk: &Dump, policies: &Policies) -> Option<Finding> {
    disk.placed.as_ref()?.replicas.values().find_map(|StoredReplica { records, .. }| {
        let is_outside = |version: &Version| !records.seen.contains(version.dot);
        let (key, _) = records
            .iter()
            .find(|(key, row)| policies.of(key) == Policy::Lww && row.iter().any(is_outside))?;
        Some(Finding::of_key(HELD, key, "holds a version that stays outside `seen`"))
    })
}

#[cfg(test)]
#[path = "placed_tests.rs"]
mod tests;
