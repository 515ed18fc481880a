//! The writes that this process has made, forwarded or heard of in calls. Clients wait until other nodes have them.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use itertools::Itertools;

use crate::model::{Dot, Instant, PartitionId};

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
                writes.sort_by_key(|(_, at)| Reverse(*at));
                writes.truncate(ORIGINS_MAX - 1);
                writes.push((write, now));
            }
        }
    }

    /// Like [`RecentWrites::extend`], but the last write of its origin always gets the new time.
    pub(super) fn renew(&mut self, now: Instant, partition: PartitionId, write: Dot) {
        self.extend(now, partition, Some(write));
        let writes = self.0.entry(partition).or_default().iter_mut();
        writes.filter(|(known, _)| known.origin == write.origin).for_each(|(_, at)| *at = now);
    }

    /// The last writes to a partition, with their times.
    pub(super) fn of(&self, partition: PartitionId) -> &[(Dot, Instant)] {
        self.0.get(&partition).map_or(&[], Vec::as_slice)
    }

    /// The time at which the last write of the same origin was added.
    pub(super) fn time_of(&self, partition: PartitionId, write: Dot) -> Option<Instant> {
        self.of(partition).iter().find(|(known, _)| known.origin == write.origin).map(|(_, at)| *at)
    }

    /// The latest of the wanted writes in some tables.
    pub(super) fn latest<'a>(
        tables: impl Iterator<Item = &'a RecentWrites>,
        limit: usize,
        is_wanted: impl Fn(PartitionId, Dot, Instant) -> bool,
    ) -> Vec<(PartitionId, Dot)> {
        let all = tables
            .flat_map(|table| &table.0)
            .flat_map(|(id, writes)| writes.iter().map(|(write, at)| (*at, *id, *write)));
        all.filter(|(at, id, write)| is_wanted(*id, *write, *at))
            .sorted_by_key(|(at, id, write)| (*id, *write, Reverse(*at)))
            .dedup_by(|one, other| (one.1, one.2) == (other.1, other.2))
            .k_largest(limit)
            .map(|(_, id, write)| (id, write))
            .collect()
    }

    /// The partition of the latest write.
    pub(super) fn last_partition(&self) -> Option<PartitionId> {
        let latest = self.0.iter().max_by_key(|(_, writes)| writes.iter().map(|(_, at)| *at).max());
        latest.map(|(partition, _)| *partition)
    }

    /// The last writes from this time on, in the order of their partitions.
    pub(super) fn since(&self, since: Instant) -> Vec<(PartitionId, Dot)> {
        let all =
            self.0.iter().flat_map(|(partition, writes)| writes.iter().map(move |write| (*partition, write)));
        all.filter(|(_, (_, at))| *at >= since).map(|(partition, (write, _))| (partition, *write)).collect()
    }
}

#[cfg(test)]
#[path = "recent_writes_tests.rs"]
mod tests;
