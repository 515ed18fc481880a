//! Offers: what the nodes tell each other so that all name the same node to Sentinel clients. No node stores them.

use serde::{Deserialize, Serialize};

use super::member::{Address, Member, NodeId};

/// The state of a node with a Redis port. The fields are part of the wire format.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct RedisOffer {
    pub(crate) address: Address,
    pub(crate) zone: Option<String>,
    /// Whether the node has caught up, and takes writes.
    pub(crate) is_ready: bool,
    /// Set while the node names itself. It is 0 until a majority of its zone names it, too.
    pub(crate) term: Option<u64>,
    /// The node that it names to clients.
    pub(crate) names: Option<NodeId>,
    /// Whether this process has answered a Sentinel client.
    pub(crate) was_asked: bool,
}

/// A node's knowledge of another member's offer.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum PeerOffer {
    /// The member is down, or exchanges no data with this node.
    Away,
    /// The member has not answered since its start or return.
    Unheard,
    /// The member serves no Redis clients.
    NoPort,
    Made(RedisOffer),
}

/// A node's own record, and the offers of all other members.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct OfferTable {
    pub(crate) me: Member,
    pub(crate) peers: Vec<(NodeId, PeerOffer)>,
}
