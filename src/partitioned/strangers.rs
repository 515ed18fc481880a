//! Replicas of one partition that have begun apart.
//!
//! Two clusters that merge have each founded all partitions. So has a node that lost its disk and started without seed nodes. Such a
//! replica serves, but has none of the keys of the others, and requests of their clients reach it. It notices this by a *stranger*:
//! a node that serves its partition, and is not in its member table. It then calls no key absent until it has caught up.

use super::PartitionedNode;
use crate::model::{Address, Member, MemberState, NodeId, PartitionId, ReplicaState};
use crate::storage::Storage;

/// Of two replicas that reach each other, only the one on the younger node waits. If both did, neither could end the other's wait
/// while a third one is down.
fn waits_for(me: &Member, stranger: &Member) -> bool {
    stranger.state > MemberState::Suspect || stranger.joined <= me.joined
}

impl<S: Storage> PartitionedNode<S> {
    /// The strangers for which a replica waits. One that does not serve yet has to meet the others anyway.
    pub(super) fn strangers_of(
        &self,
        partition: PartitionId,
        others: &[(NodeId, Address, ReplicaState)],
    ) -> Vec<NodeId> {
        if self.replica_state(partition) != ReplicaState::Serving {
            return Vec::new();
        }
        let cluster = self.main.membership();
        let met = self.held[&partition].node.membership();
        let serving = others.iter().filter(|(.., state)| *state == ReplicaState::Serving).map(|(id, ..)| id);
        let unmet = serving.filter(|id| met.member(id).is_none()).filter_map(|id| cluster.member(id));
        unmet.filter(|member| waits_for(cluster.me(), member)).map(|member| member.id.clone()).collect()
    }
}

#[cfg(test)]
#[path = "strangers_tests.rs"]
mod tests;
