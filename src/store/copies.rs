//! Counts the nodes that have the earlier writes of a client.

use std::sync::atomic::Ordering;
use std::time::Duration;

use super::error::{Cause, StoreError};
use super::state::Store;
use crate::model::{Dot, Instant, PartitionId, Refusal, Reply, Request};

/// The first and the longest time between two counts.
const PAUSES: (Duration, Duration) = (Duration::from_millis(1), Duration::from_millis(50));

/// The writes that a node has accepted before the first count. Later ones do not matter.
pub(crate) struct AwaitedWrites {
    /// The time at which the client connected.
    since: Instant,
    /// The last write without a partition.
    through: Option<Dot>,
    placed: Option<Vec<(PartitionId, Dot)>>,
    pause: Duration,
}

impl AwaitedWrites {
    /// The writes of a client that has connected at this time of [`Store::uptime`].
    pub fn since(since: Instant) -> AwaitedWrites {
        AwaitedWrites { since, through: None, placed: None, pause: PAUSES.0 }
    }
}

impl Store {
    /// The number of reachable nodes that have the writes, apart from the first one. With placement rules, the partition with
    /// the fewest such replicas counts.
    ///
    /// Waits for `wanted` nodes, but no longer than `patience`. The caller asks again if it gets fewer.
    pub(crate) async fn copies(
        &self,
        awaited: &mut AwaitedWrites,
        wanted: usize,
        patience: Duration,
    ) -> Result<usize, StoreError> {
        let (began, pause) = (self.uptime(), awaited.pause.min(patience));
        let copies = self.count_copies(awaited, wanted, patience).await?;
        if copies < wanted {
            // Other nodes count at once.
            self.0.clock.sleep_until(Some(began + pause)).await;
            awaited.pause = (awaited.pause * 3 / 2).min(PAUSES.1);
        }
        Ok(copies)
    }

    async fn count_copies(
        &self,
        awaited: &mut AwaitedWrites,
        wanted: usize,
        patience: Duration,
    ) -> Result<usize, StoreError> {
        let may_forward = self.is_partitioned() || self.0.has_called.load(Ordering::Relaxed);
        if may_forward && awaited.placed.is_none() && awaited.through.is_none() {
            match self.ask(Request::RecentWrites { since: awaited.since }, Duration::ZERO).await? {
                Reply::RecentWrites(writes) => awaited.placed = Some(writes),
                other => return Err(StoreError::unexpected(&other)),
            }
            if wanted > 0 && awaited.placed.as_ref().is_some_and(|writes| !writes.is_empty()) {
                // A count of several partitions cannot wait. The latest write is usually the last to be confirmed.
                // Only the count decides, so the result does not matter.
                drop(self.ask(Request::AwaitLastWrite { wanted, patience }, Duration::ZERO).await);
            }
        }
        let request = match awaited.placed.clone().filter(|writes| !writes.is_empty()) {
            Some(writes) => Request::CountCopies { writes },
            None => Request::AwaitCopies { through: awaited.through, wanted, patience },
        };
        match self.ask(request, Duration::ZERO).await {
            Ok(Reply::Copies { through, members }) => {
                awaited.through = through;
                Ok(members)
            }
            Ok(Reply::Count(replicas)) => Ok(replicas.saturating_sub(1) as usize),
            Ok(other) => Err(StoreError::unexpected(&other)),
            Err(error) => match error.cause() {
                Cause::Refused(Refusal::Unserved { .. } | Refusal::NotServing(_) | Refusal::Silent(_)) => {
                    Ok(0)
                }
                _ => Err(error),
            },
        }
    }
}
