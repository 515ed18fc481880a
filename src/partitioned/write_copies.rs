//! Counts the replicas that have the recent writes of a node.

use super::PartitionedNode;
use crate::model::{ClusterLevel, Dot, Now, PartitionId, Reply, Request};
use crate::storage::{Storage, StorageError};

impl<S: Storage> PartitionedNode<S> {
    /// Notes the writes that another node has made for a forwarded request.
    pub(super) fn note_forwarded(
        &mut self,
        now: Now,
        partition: PartitionId,
        request: &Request,
        reply: &Reply,
    ) {
        match (request, reply) {
            (Request::Atomic { steps }, Reply::Applied(outcomes)) => {
                for (step, outcome) in steps.iter().zip(outcomes) {
                    let partition = self.own.placement.partition_of(step.key.as_bytes());
                    self.main.keeper.writes.extend(now.mono, partition, outcome.written.map(|id| id.dot));
                }
            }
            (_, Reply::Written { id, .. }) => {
                self.main.keeper.writes.extend(now.mono, partition, Some(id.dot))
            }
            (
                Request::Add { .. } | Request::AddDecimal { .. } | Request::Expire { .. },
                Reply::Value(value),
            ) => {
                self.main.keeper.writes.extend(
                    now.mono,
                    partition,
                    value.as_ref().map(|version| version.dot),
                );
            }
            _ => {}
        }
    }

    /// The lowest number of reachable replicas that have these writes, among partitions that this node serves.
    pub(super) fn count_copies(&mut self, writes: &[(PartitionId, Dot)]) -> Result<Reply, StorageError> {
        let (asks, mut counts) = (self.cluster_level() >= ClusterLevel::EIGHTH, Vec::new());
        for writes in writes.chunk_by(|one, other| one.0 == other.0) {
            let (partition, writes) = (writes[0].0, writes.iter().map(|(_, write)| *write));
            if asks {
                self.run(partition, |node| {
                    node.ask_for_copies(writes.clone());
                    Ok(())
                })?;
            }
            counts.push(self.held.get(&partition).map_or(&self.main, |held| &held.node).copies_of(writes));
        }
        Ok(Reply::Count(counts.into_iter().min().unwrap_or(0)))
    }
}
