//! DROP and HELD: compare the partitions of disks.

use std::collections::{BTreeMap, BTreeSet};

use reknit::internals::model::{Key, PartitionId, Policies, Policy, Version};

use super::dump::{Dump, StoredReplica};
use super::promises::{DROP, HELD};
use super::version_text::VersionText;
use super::violation::Finding;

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
        let key = records.keys().find(|key| placed.rules.placement.partition_of(key.as_bytes()) != id)?;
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
