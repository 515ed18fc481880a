//! The writes that this process has made or forwarded, for clients that wait until other nodes have them.

use std::collections::BTreeMap;

use super::PartitionedNode;
use crate::model::{Dot, Instant, Now, PartitionId, Reply, Request};
use crate::storage::Storage;

/// Maximum number of origins per partition. Beyond it, the origin with the oldest write is forgotten.
const ORIGINS_MAX: usize = 32;

/// For each partition, the last write of each origin and its time.
#[derive(Debug, Default)]
pub(super) struct RecentWrites(BTreeMap<PartitionId, Vec<(Dot, Instant)>>);

impl RecentWrites {
    /// Adds a write, unless it or a later one of its origin is known.
    pub(super) fn extend(&mut self, now: Instant, partition: PartitionId, write: Option<Dot>) {
        let Some(write) = write else { return };
        let writes = self.0.entry(partition).or_default();
        match writes.iter_mut().find(|(known, _)| known.origin == write.origin) {
            Some(last) if last.0.seq < write.seq => *last = (write, now),
            Some(_) => {}
            None => {
                writes.sort_by_key(|(_, at)| std::cmp::Reverse(*at));
                writes.truncate(ORIGINS_MAX - 1);
                writes.push((write, now));
            }
        }
    }

    /// The last writes from this time on, in the order of their partitions.
    pub(super) fn since(&self, since: Instant) -> Vec<(PartitionId, Dot)> {
        let all =
            self.0.iter().flat_map(|(partition, writes)| writes.iter().map(move |write| (*partition, write)));
        all.filter(|(_, (_, at))| *at >= since).map(|(partition, (write, _))| (partition, *write)).collect()
    }
}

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
                    self.recent_writes.extend(now.mono, partition, outcome.written.map(|id| id.dot));
                }
            }
            (_, Reply::Written { id, .. }) => self.recent_writes.extend(now.mono, partition, Some(id.dot)),
            (
                Request::Add { .. } | Request::AddDecimal { .. } | Request::Expire { .. },
                Reply::Value(value),
            ) => {
                self.recent_writes.extend(now.mono, partition, value.as_ref().map(|version| version.dot));
            }
            _ => {}
        }
    }

    /// The lowest number of reachable replicas that have these writes, among partitions that this node serves.
    pub(super) fn count_copies(&self, writes: &[(PartitionId, Dot)]) -> Reply {
        let of_partition = |writes: &[(PartitionId, Dot)]| {
            let replica = self.held.get(&writes[0].0).map_or(&self.main, |held| &held.node);
            replica.copies_of(writes.iter().map(|(_, write)| *write))
        };
        Reply::Count(writes.chunk_by(|one, other| one.0 == other.0).map(of_partition).min().unwrap_or(0))
    }
}

#[cfg(test)]
#[path = "recent_writes_tests.rs"]
mod tests;
