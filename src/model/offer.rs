//! Offers: what the nodes tell each other so that all name the same node to Sentinel clients. No node stores them.

use std::collections::BTreeMap;

use reknit_actor::parts::dialling::can_be_dialled;
use serde::{Deserialize, Serialize};

use super::intake::Intake;
use super::member::{Address, Member, Mode, NodeId};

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

impl RedisOffer {
    /// Whether the clients of other nodes can be sent here.
    pub(crate) fn has_address(&self) -> bool {
        can_be_dialled(&self.address)
    }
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
    pub(crate) intake: Intake,
    /// The mode for writes that free space.
    pub(crate) mode: Mode,
    /// Whether a peer with a ready offer takes all writes.
    pub(crate) has_peer_with_room: bool,
    pub(crate) peers: Vec<(NodeId, PeerOffer)>,
    /// Of this node, too.
    pub(crate) burdens: BTreeMap<NodeId, Burden>,
}

/// The worst reason against choosing a node, from the lightest on. This is a wire format.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default, Serialize, Deserialize)]
pub enum Burden {
    #[default]
    None,
    SlowDisk,
    /// It reaches half of its peers only through a hub.
    BehindHub,
    /// Nobody can dial it.
    NoAddress,
    Metered,
    /// It is full, read-only, or lacks data.
    Unfit,
}

impl Burden {
    /// Continues a sentence about its node.
    pub(crate) fn text(self) -> &'static str {
        match self {
            Burden::None => "is sound",
            Burden::SlowDisk => "has a slow disk",
            Burden::BehindHub => "is behind a hub",
            Burden::NoAddress => "only dials out",
            Burden::Metered => "is metered",
            Burden::Unfit => "is full, read-only or copying",
        }
    }
}
