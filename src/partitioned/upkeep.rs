//! The periodic work of all replicas of a node, on two timers. An idle replica then needs none of its own.
//!
//! In each `scrub_interval`, a few replicas scrub one chunk each. In each `sync_interval`, the node sends every peer one digest
//! of all partitions that they share. A peer with the same digest does not answer. Any other one answers with the digest of
//! each partition, and only the partitions that differ open a sync session.

use std::collections::BTreeMap;
use std::ops::Bound;

use super::PartitionedNode;
use crate::model::{NodeId, Now, PartitionId};
use crate::node::{Input, SCRUB_BYTES_MAX};
use crate::protocol::Message;
use crate::storage::{Storage, StorageError};

/// Maximum number of chunks that the replicas of a node scrub together in one interval.
const SCRUBS_MAX: usize = 8;

impl<S: Storage> PartitionedNode<S> {
    /// Runs the timers that are due: those of single replicas, and those that all share.
    pub(super) fn tick_replicas(&mut self, now: Now) -> Result<(), StorageError> {
        // A replica with deadlines has to notice at once that the clock was set back. It is never dormant.
        let is_set_back = now.wall < std::mem::replace(&mut self.upkeep.wall, now.wall);
        let due = self.wakeups.iter().take_while(|(at, _)| is_set_back || *at <= now.mono);
        for partition in due.map(|(_, partition)| *partition).collect::<Vec<_>>() {
            self.input(now, partition, Input::Tick)?;
            self.run(partition, |node| node.look_for_garbage())?;
        }
        if self.upkeep.next_scrub.is_some_and(|at| at <= now.mono) {
            self.upkeep.next_scrub = self.settings.timing.scrub_interval.map(|interval| now.mono + interval);
            self.scrub_next(now)?;
        }
        if self.upkeep.next_comparison <= now.mono {
            self.upkeep.next_comparison = now.mono + self.settings.timing.sync_interval;
            self.send_digests()?;
        }
        Ok(())
    }

    fn scrub_next(&mut self, now: Now) -> Result<(), StorageError> {
        let (last, mut bytes_left) = (self.upkeep.scrubbed, SCRUB_BYTES_MAX);
        let in_turn =
            self.held.range((Bound::Excluded(last), Bound::Unbounded)).chain(self.held.range(..=last));
        for partition in in_turn.take(SCRUBS_MAX).map(|(partition, _)| *partition).collect::<Vec<_>>() {
            self.run(partition, |node| node.scrub(now, &mut bytes_left))?;
            self.upkeep.scrubbed = partition;
            if bytes_left == 0 {
                break;
            }
        }
        Ok(())
    }

    fn send_digests(&mut self) -> Result<(), StorageError> {
        for peer in self.main.membership().data_peers() {
            let digests = self.digests_with(&peer)?;
            if !digests.is_empty() {
                self.send(&peer, Message::SharedDigest(sum(&digests)));
            }
        }
        Ok(())
    }

    /// Compares the digest of all shared partitions with that of a peer.
    pub(super) fn on_shared_digest(&mut self, from: &NodeId, theirs: u64) -> Result<(), StorageError> {
        let digests = self.digests_with(from)?;
        if sum(&digests) != theirs {
            self.send(from, Message::PartitionDigests(digests));
        }
        Ok(())
    }

    /// Lets the partitions that differ from those of a peer plan a sync session with it.
    pub(super) fn on_partition_digests(
        &mut self,
        now: Now,
        from: &NodeId,
        theirs: Vec<(PartitionId, u64)>,
    ) -> Result<(), StorageError> {
        let theirs: BTreeMap<PartitionId, u64> = theirs.into_iter().collect();
        for (partition, digest) in self.digests_with(from)? {
            if theirs.get(&partition) != Some(&digest) {
                self.run(partition, |node| {
                    node.on_difference(now, from);
                    Ok(())
                })?;
            }
        }
        Ok(())
    }

    /// The digests of the partitions that exchange data with a peer.
    fn digests_with(&self, peer: &NodeId) -> Result<Vec<(PartitionId, u64)>, StorageError> {
        let mut digests = Vec::new();
        for (partition, held) in &self.held {
            digests.extend(held.node.digest_with(peer)?.map(|digest| (*partition, digest)));
        }
        Ok(digests)
    }
}

/// Each digest contains the random number of a handshake, so the differences of two partitions do not cancel out.
fn sum(digests: &[(PartitionId, u64)]) -> u64 {
    digests.iter().fold(0, |sum, (_, digest)| sum.wrapping_add(*digest))
}
