//! The age of this node as an author, which breaks the ties of collisions and forks.
//!
//! It is the time of the node's first start. A slow clock would make a newcomer the oldest member for good, so a node that joins a
//! running cluster takes a later time than all members that it finds.

use crate::model::{Member, QuorumState, WallTime};
use crate::node::Node;
use crate::storage::rows::age::{self, AuthorAge};
use crate::storage::{Batch, Storage, StorageError};

impl<S: Storage> Node<S> {
    /// The time that this node's writes name as that of its join.
    pub(crate) fn author_joined(&self) -> WallTime {
        let joined = self.cx.membership.me().joined;
        match self.gossip.age {
            // Otherwise, the cluster has remembered an earlier join of this node.
            Some(AuthorAge { first_start, after: Some(after) }) if first_start == joined => joined.max(after),
            _ => joined,
        }
    }

    /// Settles the age once the node has met its cluster, or has founded it.
    pub(in crate::node) fn settle_age(&mut self) -> Result<(), StorageError> {
        let Some(age @ AuthorAge { after: None, .. }) = self.gossip.age else { return Ok(()) };
        let members = &self.cx.membership;
        let has_founded = is_established(members.me());
        let has_met = members.knows_members() && members.others().next().is_some();
        if !has_founded && !has_met {
            return Ok(());
        }
        let latest =
            members.others().filter(|member| is_established(member)).map(|member| member.joined).max();
        // Others may have taken a later time than their records show. Each has added fewer milliseconds than this.
        let after = latest.map_or(0, |latest| latest.0.saturating_add(members.others().count() as u64));
        let age = AuthorAge { after: Some(WallTime(after)), ..age };
        self.gossip.age = Some(age);
        let mut batch = Batch::default();
        age::put(&mut batch, age);
        self.cx.store.apply(batch)
    }
}

/// Nodes that start a cluster together are not established yet, and keep the order of their clocks.
fn is_established(member: &Member) -> bool {
    matches!(member.quorum, QuorumState::Counted(_))
}
