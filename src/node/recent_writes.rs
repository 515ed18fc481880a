//! The writes that this process has made, forwarded or heard of in calls. Clients wait until other nodes have them.

use std::collections::BTreeMap;

use itertools::Itertools;

use crate::model::{Dot, Instant, PartitionId};

/// Maximum number of origins per partition. Beyond it, the origin with the oldest write is forgotten.
const ORIGINS_MAX: usize = 32;

/// For each partition, the last write of each origin and its time.
#[derive(Debug, Default)]
pub(crate) struct RecentWrites(BTreeMap<PartitionId, Vec<(Dot, Instant)>>);

impl RecentWrites {
    /// Adds a write, unless it or a later one of its origin is known.
    pub(crate) fn extend(&mut self, now: Instant, partition: PartitionId, write: Option<Dot>) {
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

    /// The time at which the last write of the same origin was added.
    pub(crate) fn time_of(&self, partition: PartitionId, write: Dot) -> Option<Instant> {
        self.0.get(&partition)?.iter().find(|(known, _)| known.origin == write.origin).map(|(_, at)| *at)
    }

    /// The latest of the wanted writes.
    pub(super) fn latest(
        &self,
        limit: usize,
        is_wanted: impl Fn(PartitionId, Dot, Instant) -> bool,
    ) -> Vec<(PartitionId, Dot)> {
        let all = self.0.iter().flat_map(|(id, writes)| writes.iter().map(|(write, at)| (*at, *id, *write)));
        all.filter(|(at, id, write)| is_wanted(*id, *write, *at))
            .k_largest(limit)
            .map(|(_, id, write)| (id, write))
            .collect()
    }

    /// The last writes from this time on, in the order of their partitions.
    pub(crate) fn since(&self, since: Instant) -> Vec<(PartitionId, Dot)> {
        let all =
            self.0.iter().flat_map(|(partition, writes)| writes.iter().map(move |write| (*partition, write)));
        all.filter(|(_, (_, at))| *at >= since).map(|(partition, (write, _))| (partition, *write)).collect()
    }
}

#[cfg(test)]
#[path = "recent_writes_tests.rs"]
mod tests;
