//! The [sum](super::dead_sums) of the dead versions below a prefix, from a snapshot of this node.

use super::dead_sums::{DeadRank, DeadVersions};
use super::disk;
use super::error::StoreError;
use super::state::Store;
use crate::model::PartitionId;
use crate::storage::{Read, StorageError, partition};

impl Store {
    /// The dead versions of the plain keys with a prefix. `None` if they are few, or if only other nodes serve some of them.
    pub(crate) async fn dead_versions(
        &self,
        prefix: &[u8],
        rank: DeadRank,
    ) -> Result<Option<DeadVersions>, StoreError> {
        let (partitions, prefix) = (self.partitions_below(prefix), prefix.to_vec());
        let read = move |store: &Store| {
            store.snapshot(|disk| {
                if !store.are_readable(disk, &partitions)? {
                    return Ok(None);
                }
                let now = disk::read_millis(disk, store.now())?;
                store.0.dead_sums.below(disk, &partitions, &prefix, now, rank)
            })
        };
        self.heavy(read).await
    }

    /// Whether this node serves all these partitions in a snapshot.
    pub(super) fn are_readable(
        &self,
        disk: &dyn Read,
        partitions: &[PartitionId],
    ) -> Result<bool, StorageError> {
        partition::are_readable(disk, partitions.iter().filter_map(|id| self.0.placement.number(*id)))
    }
}
