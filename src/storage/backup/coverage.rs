//! The share of a cluster's keys that a disk or a backup has.
//!
//! It follows from the rows themselves, so it is also known for the backups of earlier releases.

use std::collections::BTreeSet;

use crate::model::{PartitionId, Placement, QuorumState};
use crate::storage::partition::{self, PartitionReader};
use crate::storage::{Read, StorageError, rows, split};

/// The partitions of which a disk has all keys.
#[derive(Clone, Debug)]
pub(crate) struct Coverage {
    placement: Placement,
    /// Contains [`PartitionId::UNPLACED`] for the keys without a rule.
    complete: BTreeSet<PartitionId>,
    /// Partitions whose remaining rows are outdated.
    dropped: Vec<PartitionId>,
}

impl Coverage {
    /// Reads only rows of [`Table::Meta`](crate::storage::Table::Meta), of the disk and of its partitions.
    pub(crate) fn of(store: &dyn Read) -> Result<Coverage, StorageError> {
        let (placement, dropped) = (split::stored_rules(store)?, partition::dropped(store)?);
        let mut complete = BTreeSet::new();
        for id in placement.partitions().iter().chain([&PartitionId::UNPLACED]) {
            let part = PartitionReader::new(store, *id);
            let Some(identity) = rows::identity(&part)? else { continue };
            let serves = *id == PartitionId::UNPLACED || matches!(identity.quorum, QuorumState::Counted(_));
            if serves && !dropped.contains(id) && !rows::is_filling(&part)? {
                complete.insert(*id);
            }
        }
        Ok(Coverage { placement, complete, dropped })
    }

    /// The coverage of a node that holds every key.
    pub(super) fn whole() -> Coverage {
        Coverage {
            placement: Placement::default(),
            complete: [PartitionId::UNPLACED].into(),
            dropped: Vec::new(),
        }
    }

    /// The placement rules that the rows follow.
    #[cfg(feature = "server")]
    pub(crate) fn placement(&self) -> &Placement {
        &self.placement
    }

    pub(crate) fn is_complete(&self, partition: PartitionId) -> bool {
        self.complete.contains(&partition)
    }

    /// Whether the rows of a partition count. Those that only wait for their deletion do not.
    pub(crate) fn is_current(&self, partition: PartitionId) -> bool {
        partition == PartitionId::UNPLACED
            || self.placement.number(partition).is_some() && !self.dropped.contains(&partition)
    }

    /// Says what is missing of the keys with a prefix, if anything is.
    pub(crate) fn gap(&self, prefix: &[u8]) -> Option<String> {
        let (partitions, has_others) = self.placement.below(prefix);
        let held = partitions.iter().filter(|id| self.is_complete(**id)).count();
        if held < partitions.len() {
            return Some(format!(
                "the backup is partial: it has all keys of only {held} of {} partitions",
                partitions.len()
            ));
        }
        (has_others && !self.is_complete(PartitionId::UNPLACED))
            .then(|| "the backup is partial: its node had not copied all keys of its cluster yet".into())
    }
}
