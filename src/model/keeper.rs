//! Calls between nodes, and the claims by which one replica becomes the *keeper* of queues and conditions.

use std::time::Duration;

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use super::dot::Dot;
use super::dots::DotSet;
use super::key::Key;
use super::key_scope::KeyScope;
use super::member::NodeId;
use super::placement::PartitionId;
use super::sent_duration;
use super::time::Instant;

/// Maximum size of a call or an answer, in bytes.
pub(crate) const CALL_BYTES_MAX: usize = 128 << 20;

/// The calling node, and its number for the call.
pub type CallId = (NodeId, u64);

/// The work for which a node is the keeper. It decides which holders take part.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum KeeperRole {
    /// All reachable holders, because two keepers would hand out one item twice, or overtake each other's writes for a majority.
    Queues,
    /// Only near holders. Otherwise each silent site would stop the conditions of its hub, and each of its own would wait for its line.
    Conditions,
}

/// A request of a store to its own node.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum KeeperRequest {
    /// Lists the reachable nodes that hold all of these keys. With `true`, for a write, which a read-only node refuses.
    /// The list is empty while bulk data lies between a holder and its keeper.
    Holders(Vec<Key>, bool, KeeperRole),
    /// Takes the next step to make this node the keeper of these keys.
    Claim(Vec<Key>, KeeperRole),
    /// Sends a call to a node, and waits for the answer.
    Call(NodeId, Bytes),
    /// Waits for the next calls of other nodes.
    Listen,
    /// Answers one of these.
    Answer(CallId, Bytes),
    /// Waits until a collection on this node may have changed.
    Await(Key),
    /// Lists the other nodes that get this node's plain requests about some keys, once no such write is open.
    Servers(KeyScope),
    /// Asks the peers to confirm the removal of all items that this process has handed out.
    HandOver,
    /// Carries out the other request, unless a removal under these keys that has begun since this time still lacks tombstones.
    AfterRemovals(KeyScope, Instant, Box<KeeperRequest>),
}

/// The reply to a [`KeeperRequest`].
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum KeeperReply {
    /// The holders in the order in which they are asked. `None` stands for this node.
    Holders(Vec<Option<NodeId>>),
    /// The state of the claim.
    Claim(ClaimState),
    /// The answer to a call.
    Answer(Bytes),
    /// Calls of other nodes.
    Calls(Vec<(CallId, Bytes)>),
    /// Nothing has happened, and the request has to be repeated.
    Later,
    /// Nothing has happened, because a removal still lacks tombstones.
    Removing,
    /// The call was not carried out.
    NotRun,
}

/// The progress of a claim, from best to worst.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum ClaimState {
    /// The node is the keeper.
    Held,
    /// It waits for other replicas.
    Pending,
    /// It takes no writes, or is far behind. Another holder should be asked.
    Unfit,
}

/// A message between two replicas about the role of the keeper.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ClaimNote {
    pub(crate) nonce: u64,
    /// `None` in a claim. In a grant, the dots that the new keeper must have first.
    pub(crate) seen: Option<DotSet>,
}

/// A piece of a call or of its answer. It also confirms the pieces of the other direction.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct CallPiece {
    pub(crate) number: u64,
    pub(crate) is_answer: bool,
    /// The random name of the called process, and a recent time of its clock. A caller without one asks for it.
    #[serde(default, deserialize_with = "sent_duration::in_ticket")]
    pub(crate) ticket: Option<(u64, Duration)>,
    /// The number of bytes that the sender has received.
    pub(crate) received: u32,
    pub(crate) offset: u32,
    pub(crate) bytes: Bytes,
    /// Only in the last piece: the receiver needs these writes, and all earlier ones of their origins.
    pub(crate) writes: Option<Vec<(PartitionId, Dot)>>,
    /// Earlier calls whose answers the caller has.
    pub(crate) done: Vec<u64>,
}
