//! Holds an item back until the rest of its job has arrived in other partitions.
//!
//! Partitions replicate independently, so such an item [names](crate::model::Causality::After) these writes. A keeper that serves their partition
//! needs them itself, and can pass them on to the worker's node. Any other keeper waits until all reachable replicas have them.

use std::collections::BTreeSet;
use std::time::Duration;

use super::fate::WriteFate;
use super::recent_writes::RecentWrites;
use crate::model::steps::AtomicStep;
use crate::model::{Dot, Instant, Origin, PartitionId, Refusal};
use crate::node::Node;
use crate::node::steps::adds_item;
use crate::storage::Storage;

/// Maximum number of items in a transaction, times the number of its partitions. Their names then take 24 MiB.
const NAMES_MAX: usize = 1 << 20;
/// A write that is still missing after all its replicas have been connected for this time is lost, and its item waits no longer.
const LOST_AFTER: Duration = Duration::from_secs(60);

/// The copies of writes to partitions that this node does not serve.
#[derive(Debug, Default)]
pub(crate) struct JobCopies {
    /// The last writes that all reachable replicas were found to have.
    complete: RecentWrites,
    /// The origins whose copies are being counted.
    counting: BTreeSet<(PartitionId, Origin)>,
}

/// Refuses steps in this many partitions if their items would name too many writes.
pub(crate) fn refusal_of(steps: &[AtomicStep], partitions: usize) -> Option<Refusal> {
    let items = steps.iter().filter(|step| adds_item(step)).count();
    (items * partitions > NAMES_MAX).then(|| {
        let text = format!(
            "a transaction over {partitions} partitions can add at most {} members or items; nothing was changed",
            NAMES_MAX / partitions
        );
        Refusal::Policy(text.into())
    })
}

impl JobCopies {
    /// Whether an item has to wait for a write. `calm` is the time since the item was written and all replicas of that partition
    /// were connected. The write's only disk may be gone, or the item may come from an import.
    pub fn awaits<S: Storage>(
        &self,
        replica: Option<&Node<S>>,
        partition: PartitionId,
        write: Dot,
        calm: Duration,
    ) -> bool {
        let has_source = calm < LOST_AFTER;
        match replica {
            Some(replica) if has_source && replica.state().may_lack_keys() => true,
            Some(replica) => replica.fate(write, has_source) == WriteFate::Coming,
            None => has_source && !self.is_complete(partition, write),
        }
    }

    /// Whether the copies of a write have to be counted now.
    pub fn begins_count(&mut self, partition: PartitionId, write: Dot) -> bool {
        !self.is_complete(partition, write) && self.counting.insert((partition, write.origin))
    }

    pub fn on_count(&mut self, now: Instant, partition: PartitionId, write: Dot, is_complete: bool) {
        self.counting.remove(&(partition, write.origin));
        self.complete.extend(now, partition, is_complete.then_some(write));
    }

    fn is_complete(&self, partition: PartitionId, write: Dot) -> bool {
        self.complete
            .of(partition)
            .iter()
            .any(|(last, _)| last.origin == write.origin && last.seq >= write.seq)
    }
}
