//! Keeps the replicas of partitions inside the cluster of their node.
//!
//! Each replica has a member table of its own, and a backup contains these tables. A restored disk can therefore remember
//! nodes of another cluster. Only the member table of the whole cluster decides with whom a replica exchanges messages.

use super::PartitionedNode;
use crate::model::{Address, Member, MemberState, NodeId, QuorumState};
use crate::storage::partition::PartitionStore;
use crate::storage::rows::{self, Identity};
use crate::storage::{Batch, Storage, StorageError};

impl<S: Storage> PartitionedNode<S> {
    /// Whether replicas may accept messages from this node.
    pub(super) fn is_member(&self, id: &NodeId) -> bool {
        self.main.membership().member(id).is_some_and(is_inside)
    }

    /// Whether replicas may send messages to this address.
    pub(super) fn is_address_of_member(&self, address: &Address) -> bool {
        let address = address.as_str().split_once('@').map_or(address.as_str(), |(_, plain)| plain);
        self.main.membership().others().any(|member| member.address.as_str() == address && is_inside(member))
    }

    /// Empties the stored member table of a replica if this node knows no other member, as after a restore. The replica then
    /// joins a quorum like a new one, and need not wait until the nodes that it remembers count as down.
    pub(super) fn forget_former_cluster(&self, store: &mut PartitionStore<S>) -> Result<(), StorageError> {
        if self.main.membership().others().next().is_some() {
            return Ok(());
        }
        let mut batch = Batch::default();
        for row in rows::members(store)? {
            rows::remove_member(&mut batch, &row.member.id);
        }
        let Some(identity) = rows::identity(store)?.filter(|_| !batch.is_empty()) else { return Ok(()) };
        rows::put_identity(&mut batch, &Identity { quorum: QuorumState::Outside, ..identity });
        store.apply(batch)
    }
}

fn is_inside(member: &Member) -> bool {
    member.state != MemberState::Forgotten
}
