//! The id and the key of a cluster, and which of two gives way.

use serde::{Deserialize, Serialize};
use uuid::Uuid;

/// Maximum number of remembered ids of clusters that have joined this one.
const FORMER_MAX: usize = 16;

/// The identity of a cluster.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ClusterCredentials {
    /// The random id.
    pub id: Uuid,
    /// A random key that all members share. Clients never see it.
    pub key: [u8; 32],
    /// Whether the node would still give up this identity for that of another cluster.
    pub is_provisional: bool,
    /// Ids of clusters that have joined this one, at most [`FORMER_MAX`]. A node that still has one of these ids
    /// joins this cluster when it connects.
    pub former: Vec<Uuid>,
}

/// The result of comparing the identities of two connected nodes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Comparison {
    /// Both nodes belong to the same cluster.
    Same,
    /// This node takes over the identity of the peer.
    Join,
    /// The peer takes over the identity of this node.
    PeerJoins,
    /// This node must first join the cluster of its seed nodes.
    NotJoined,
    /// The nodes belong to different clusters.
    Different,
}

impl std::fmt::Debug for ClusterCredentials {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "ClusterCredentials({}, is_provisional: {})", self.id, self.is_provisional)
    }
}

impl ClusterCredentials {
    /// Draws a new identity from random bytes.
    pub fn new(random: [u8; 32], is_provisional: bool) -> ClusterCredentials {
        let id: [u8; 32] = blake3::derive_key("reknit 2026-12 cluster id", &random);
        let id = id.first_chunk().expect("32 bytes are more than 16");
        let key = blake3::derive_key("reknit 2026-12 cluster key", &random);
        ClusterCredentials {
            id: uuid::Builder::from_random_bytes(*id).into_uuid(),
            key,
            is_provisional,
            former: Vec::new(),
        }
    }

    /// Compares the identities of two nodes. Both sides of a connection come to matching results.
    ///
    /// A node with a provisional identity joins an established cluster only through a connection that it has opened.
    /// Otherwise, a cluster that still connects to the previous owner of this node's address could take over the
    /// node.
    pub fn compare(&self, peer: &ClusterCredentials, dialed_by_me: bool) -> Comparison {
        if self.id == peer.id {
            return Comparison::Same;
        }
        let is_lower = self.id < peer.id;
        match (peer.former.contains(&self.id), self.former.contains(&peer.id)) {
            (false, false) => {}
            (true, true) if is_lower => return Comparison::PeerJoins,
            (true, _) => return Comparison::Join,
            (false, true) => return Comparison::PeerJoins,
        }
        match (self.is_provisional, peer.is_provisional) {
            (false, false) => Comparison::Different,
            (true, true) if !is_lower => Comparison::Join,
            (true, true) | (false, true) => Comparison::PeerJoins,
            (true, false) if dialed_by_me => Comparison::Join,
            (true, false) => Comparison::NotJoined,
        }
    }

    /// The identity of this node after it has joined the cluster of a peer. The other nodes of its old cluster can
    /// follow, because `former` contains the old id.
    pub fn joined(&self, peer: &ClusterCredentials) -> ClusterCredentials {
        let mut former = peer.former.clone();
        for id in self.former.iter().chain([&self.id]) {
            if *id != peer.id && !former.contains(id) {
                former.push(*id);
            }
        }
        former.drain(..former.len().saturating_sub(FORMER_MAX));
        ClusterCredentials { former, ..peer.clone() }
    }
}
