//! The age of this node as an author, which breaks the ties of collisions and forks.
//!
//! It is the time of the node's first start. A slow clock would make a newcomer the oldest member for good, so a node that joins a
//! running cluster takes a later time than all members that it finds. So does one that has left, and joins again.

use crate::model::{Member, MemberState, QuorumState, WallTime};
use crate::node::Node;
use crate::storage::rows::age::{self, AuthorAge};
use crate::storage::rows::own_place::PlaceRow;
use crate::storage::{Batch, Storage, StorageError};

impl<S: Storage> Node<S> {
    /// The time that this node's writes name as that of its join.
    pub(crate) fn author_joined(&self) -> WallTime {
        if let Some(of_host) = self.gossip.age_of_host {
            return of_host;
        }
        let joined = self.cx.membership.me().joined;
        match self.gossip.age {
            // Otherwise, the cluster has remembered an earlier join of this node.
            Some(AuthorAge { first_start, after: Some(after), .. }) if first_start == joined => {
                joined.max(after)
            }
            _ => joined,
        }
    }

    /// Settles the age once the node has met its cluster, or has founded it.
    pub(in crate::node) fn settle_age(&mut self) -> Result<(), StorageError> {
        let Some(age @ AuthorAge { after: None, .. }) = self.gossip.age else { return Ok(()) };
        let members = &self.cx.membership;
        if members.me().state == MemberState::Left {
            return Ok(());
        }
        let has_founded = is_established(members.me());
        let has_met = members.knows_members() && members.others().next().is_some();
        if !has_founded && !has_met {
            return Ok(());
        }
        let latest =
            members.others().filter(|member| is_established(member)).map(|member| member.joined).max();
        // Others may have taken a later time than their records show. Each has added fewer milliseconds than this.
        let after = latest.map_or(0, |latest| latest.0.saturating_add(members.others().count() as u64));
        let age = if age.has_left || members.has_left_before() {
            let after = WallTime(after).max(self.cx.now.wall);
            AuthorAge { first_start: members.me().joined, after: Some(after), has_left: false }
        } else {
            AuthorAge { after: Some(WallTime(after)), ..age }
        };
        self.store_age(age)
    }

    /// Gives up the age of a node that leaves its cluster.
    pub(super) fn give_up_age(&mut self) -> Result<(), StorageError> {
        if self.settings.is_partition {
            return Ok(());
        }
        let mut batch = Batch::default();
        PlaceRow::Leaving.put(&mut batch, None);
        self.cx.store.apply(batch)?;
        self.store_age(AuthorAge { first_start: self.cx.membership.me().joined, after: None, has_left: true })
    }

    /// Lets the replica of a partition write with the age of its node.
    pub(in crate::node) fn set_age_of_host(&mut self, joined: WallTime) {
        self.gossip.age_of_host = Some(joined);
    }

    fn store_age(&mut self, age: AuthorAge) -> Result<(), StorageError> {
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
