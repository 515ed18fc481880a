//! Holds an item back until the rest of its job has arrived in other partitions.
//!
//! Partitions replicate independently, so such an item [names](Causality::After) these writes. A keeper that serves their partition
//! needs them itself, and can pass them on to the worker's node. Any other keeper waits until all reachable replicas have them.

use std::collections::BTreeSet;
use std::time::Duration;

use super::PartitionedNode;
use super::spreading::Recipient;
use crate::model::steps::AtomicStep;
use crate::model::{Causality, Dot, MemberState, Now, Origin, PartitionId, Refusal, Reply, Request, Version};
use crate::node::Node;
use crate::node::procedure::NeededWrites;
use crate::node::recent_writes::RecentWrites;
use crate::node::steps::adds_item;
use crate::storage::partition::PartitionStore;
use crate::storage::{Storage, StorageError};

/// Maximum number of items in a transaction, times the number of its partitions. Their names then take 24 MiB.
const NAMES_MAX: usize = 1 << 20;
/// A write that is still missing after all members have been connected for this time is lost, and its item waits no longer.
const LOST_AFTER: Duration = Duration::from_secs(60);

/// The copies of writes to partitions that this node does not serve.
#[derive(Debug, Default)]
pub(super) struct JobCopies {
    /// The last writes that all reachable replicas were found to have.
    complete: RecentWrites,
    /// The origins whose copies are being counted.
    counting: BTreeSet<(PartitionId, Origin)>,
}

/// Refuses steps in this many partitions if their items would name too many writes.
pub(super) fn refusal_of(steps: &[AtomicStep], partitions: usize) -> Option<Refusal> {
    let items = steps.iter().filter(|step| adds_item(step)).count();
    (items * partitions > NAMES_MAX).then(|| {
        let text = format!(
            "a transaction over {partitions} partitions can add at most {} members or items; nothing was changed",
            NAMES_MAX / partitions
        );
        Refusal::Policy(text.into())
    })
}

impl<S: Storage> PartitionedNode<S> {
    /// Whether an item with these versions may be handed out. Adds the writes that they name to `needs`.
    pub(super) fn has_rest_of_job(
        &self,
        millis: u64,
        versions: &[Version],
        needs: &mut NeededWrites,
    ) -> bool {
        let mut has_all = true;
        for version in versions {
            let Causality::After(writes) = &version.causality else { continue };
            for &(partition, write) in writes {
                let last = needs.entry((partition, write.origin)).or_default();
                *last = write.seq.max(*last);
                has_all &=
                    self.has_arrived(partition, write) || self.is_lost(millis, version, partition, write);
            }
        }
        has_all
    }

    fn has_arrived(&self, partition: PartitionId, write: Dot) -> bool {
        let is_complete = |(last, _): &(Dot, _)| last.origin == write.origin && last.seq >= write.seq;
        match self.replica_serving(partition) {
            Some(replica) => !replica.state().may_lack_keys() && !replica.lacks(write),
            None => self.jobs.complete.of(partition).iter().any(is_complete),
        }
    }

    /// Its only disk may be gone, its item may come from an import, or the placement rules may have changed.
    fn is_lost(&self, millis: u64, item: &Version, partition: PartitionId, write: Dot) -> bool {
        let mut others = self.main.membership().others();
        millis >= item.stamp.millis + LOST_AFTER.as_millis() as u64
            && self.last_look.since(self.moved_at) >= LOST_AFTER
            && !others.any(|member| matches!(member.state, MemberState::Suspect | MemberState::Down))
            && !self.replica_serving(partition).is_some_and(|replica| replica.expects_before(write))
    }

    /// Names these writes from now on if their items are taken. Otherwise counts the copies of those that hold them back.
    pub(super) fn follow_needs(
        &mut self,
        now: Now,
        needs: NeededWrites,
        are_taken: bool,
    ) -> Result<(), StorageError> {
        for ((partition, origin), seq) in needs {
            let write = Dot { origin, seq };
            if are_taken {
                self.main.keeper.note_needed(now.mono, partition, write);
            } else if !self.serves(partition)
                && !self.has_arrived(partition, write)
                && self.jobs.counting.insert((partition, origin))
            {
                let request = Request::CountCopies { writes: vec![(partition, write)] };
                self.combine(now, Recipient::Keeper(partition, write), request)?;
            }
        }
        Ok(())
    }

    pub(super) fn on_copies_of_job(&mut self, now: Now, partition: PartitionId, write: Dot, reply: &Reply) {
        self.jobs.counting.remove(&(partition, write.origin));
        let replicas = self.serving_members(partition).len().max(1) as u64;
        if matches!(reply, Reply::Count(copies) if *copies >= replicas) {
            self.jobs.complete.extend(now.mono, partition, Some(write));
        }
    }

    fn replica_serving(&self, partition: PartitionId) -> Option<&Node<PartitionStore<S>>> {
        self.serves(partition).then(|| self.held.get(&partition).map_or(&self.main, |held| &held.node))
    }
}
