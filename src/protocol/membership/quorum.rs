//! The quorum: the members whose copies count for `ack=majority` and `read=majority`.
//!
//! A majority of all members would not be enough. Suppose that two of three members have a write, and that two new members
//! copy the data of the third. These three are a majority of five, and none of them has the write. A new member therefore
//! joins the quorum first, see [`crate::protocol::replication::quorum_join`]. Nodes may know different quorums for a while.
//! A confirmation counts only if its sender knows the same quorum as the receiver.
//!
//! Each message with data carries a digest of the sender's quorum for this purpose. Once a majority knows a
//! new quorum, the old one can therefore no longer reach a majority.

use std::collections::BTreeMap;

use super::Membership;
use crate::model::{MemberState, NodeId, QuorumState};

/// The quorum as one node knows it.
#[derive(Debug)]
pub struct Quorum {
    /// Digest of the members that belong to the quorum, and of their states.
    pub digest: u64,
    own: QuorumState,
    /// Whether this node is new, and its cluster may have a quorum that it has not met.
    is_sought: bool,
    others: BTreeMap<NodeId, QuorumState>,
}

/// The copies that a write or a read needs.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Copies {
    /// The number of nodes, including this one.
    pub nodes: u16,
    /// Whether they must include a majority of the quorum.
    pub is_majority: bool,
}

impl Quorum {
    /// Whether no member belongs to the quorum yet.
    pub fn is_empty(&self) -> bool {
        self.size() == 0
    }

    fn size(&self) -> usize {
        self.others.len() + usize::from(self.own != QuorumState::Outside)
    }

    /// The other members that belong to the quorum, and whether their copies count.
    pub fn others(&self) -> impl Iterator<Item = (&NodeId, bool)> {
        self.others.iter().map(|(id, state)| (id, is_counted(*state)))
    }

    /// Whether this node and the peers that have confirmed are a majority. `confirmed` contains, for each peer, the
    /// digest of the quorum that the peer knew. While a new cluster has no quorum yet, this is always so.
    pub fn is_majority(&self, confirmed: &BTreeMap<NodeId, u64>) -> bool {
        let confirms = |id: &NodeId| confirmed.get(id) == Some(&self.digest);
        let others = self.others().filter(|(id, is_counted)| *is_counted && confirms(id)).count();
        self.is_empty() && !self.is_sought || (others + usize::from(is_counted(self.own))) * 2 > self.size()
    }
}

fn is_counted(state: QuorumState) -> bool {
    matches!(state, QuorumState::Counted(_))
}

impl Membership {
    /// The quorum as this node knows it. Members that are down belong to it.
    pub fn quorum(&self) -> Quorum {
        let belongs = |state: QuorumState| state != QuorumState::Outside;
        let members = self.peers.values().map(|peer| &peer.member);
        let members = members.filter(|member| member.state <= MemberState::Down && belongs(member.quorum));
        let others: BTreeMap<_, _> = members.map(|member| (member.id.clone(), member.quorum)).collect();
        let own = self.me.quorum;
        let mut hasher = xxhash_rust::xxh3::Xxh3Default::new();
        let mine = belongs(own).then_some((&self.me.id, &own));
        let before = others.range(..&self.me.id);
        for (id, state) in before.chain(mine).chain(others.range(&self.me.id..)) {
            hasher.update(&(id.as_str().len() as u64).to_be_bytes());
            hasher.update(id.as_str().as_bytes());
            let (kind, number) = match state {
                QuorumState::Outside => (0, 0),
                QuorumState::Joining(number) => (1_u64, *number),
                QuorumState::Counted(number) => (2, *number),
            };
            hasher.update(&kind.to_be_bytes());
            hasher.update(&number.to_be_bytes());
        }
        Quorum { digest: hasher.digest(), own, is_sought: self.search.is_on, others }
    }
}
