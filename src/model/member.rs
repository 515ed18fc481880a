//! Members: nodes as the others know them.

use std::fmt;
use std::sync::Arc;

use serde::{Deserialize, Deserializer, Serialize, Serializer, de};

use super::dot::Origin;
use super::member_placement::MemberPlacement;
use super::time::WallTime;

/// The name of a node in its cluster, such as `node1`. Cheap to clone.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct NodeId(Arc<str>);

/// The address of a node, as `host:port`. Cheap to clone.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Address(Arc<str>);

/// An invalid node id or address.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum NameError {
    /// The text is not a node id.
    #[error("`{0}` is no node id: 1 to 64 letters, digits, `.`, `_` or `-`")]
    NodeId(String),
    /// The text is not an address.
    #[error("`{0}` is no address: host:port with at most 255 bytes, such as 127.0.0.1:8080")]
    Address(String),
}

impl NodeId {
    /// Checks a node id.
    ///
    /// # Errors
    /// Returns [`NameError::NodeId`] unless the name has 1 to 64 letters, digits, `.`, `_` or `-`.
    pub fn new(name: &str) -> Result<NodeId, NameError> {
        let allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"._-".contains(&byte);
        if name.is_empty() || name.len() > 64 || !name.bytes().all(allowed) {
            return Err(NameError::NodeId(name.to_owned()));
        }
        Ok(NodeId(name.into()))
    }

    /// The node id as text.
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl Address {
    /// Checks an address.
    ///
    /// # Errors
    /// Returns [`NameError::Address`] unless the text has the form `host:port`.
    pub fn new(text: &str) -> Result<Address, NameError> {
        let port = text.rsplit_once(':').filter(|(host, _)| !host.is_empty()).map(|(_, port)| port);
        let is_port = port.is_some_and(|port| port.parse::<u16>().is_ok_and(|port| port != 0));
        if !is_port || text.len() > 255 || !text.bytes().all(|byte| byte.is_ascii_graphic()) {
            return Err(NameError::Address(text.to_owned()));
        }
        Ok(Address(text.into()))
    }

    /// The address as `host:port`.
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

macro_rules! text_type {
    ($name:ident) => {
        // These impls are written by hand, because the derived ones would copy the text once more. This matters,
        // because most messages contain node ids.
        impl Serialize for $name {
            fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                serializer.serialize_str(&self.0)
            }
        }

        impl<'de> Deserialize<'de> for $name {
            fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<$name, D::Error> {
                struct Text;

                impl de::Visitor<'_> for Text {
                    type Value = $name;

                    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                        f.write_str("a name")
                    }

                    fn visit_str<E: de::Error>(self, text: &str) -> Result<$name, E> {
                        $name::new(text).map_err(E::custom)
                    }
                }

                deserializer.deserialize_str(Text)
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.pad(&self.0)
            }
        }

        impl fmt::Debug for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str(&self.0)
            }
        }
    };
}

text_type!(NodeId);
text_type!(Address);

/// The state of a member. States are ordered: among records of equal boot count and incarnation, the greater
/// state wins.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum MemberState {
    /// The member answers.
    Alive,
    /// The member missed a probe. It has `suspect_timeout` to answer.
    Suspect,
    /// The member does not answer. It stays in the member table, is still probed, and can return without an operator.
    Down,
    /// The member left the cluster.
    Left,
    /// The member was removed by an operator, or after `forget_after`.
    Forgotten,
}

/// The requests that a node accepts from clients.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Mode {
    /// The node serves reads and writes.
    Normal,
    /// The node refuses client writes and accepts replication.
    ReadOnly,
    /// The node is stopping. It finishes running requests and refuses new writes.
    Draining,
    /// The node is new and copies the data of the others. It refuses client writes and accepts replication.
    Syncing,
}

impl Mode {
    /// Whether a node may change from this mode to `next`. A draining node stays draining until it restarts.
    pub fn may_become(self, next: Mode) -> bool {
        match (self, next) {
            (Mode::Draining, _) => next == Mode::Draining,
            (_, Mode::Syncing) => self == Mode::Normal || self == Mode::ReadOnly,
            (Mode::Normal | Mode::ReadOnly | Mode::Syncing, _) => true,
        }
    }
}

/// Whether a member's copies count for majorities. The numbers are drawn at each change. Two lists of members and their
/// states are therefore equal only if nothing has changed in between.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum QuorumState {
    /// The member does not belong to the quorum.
    #[default]
    Outside,
    /// The member joins the quorum. It already counts for the size of a majority, but its copies do not count yet.
    Joining(u64),
    /// The member's copies count.
    Counted(u64),
}

impl fmt::Display for QuorumState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            QuorumState::Outside => "outside",
            QuorumState::Joining(_) => "joining",
            QuorumState::Counted(_) => "counted",
        })
    }
}

/// The range of [cluster levels](super::ClusterLevel) at which a node can work.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Hash, Serialize, Deserialize)]
pub struct ProtocolRange {
    /// The level that the node has stored.
    pub min: u16,
    /// The highest level to which the node can rise.
    pub max: u16,
}

impl ProtocolRange {
    /// Whether two nodes can work at a common level.
    pub fn meets(self, other: ProtocolRange) -> bool {
        self.min <= other.max && other.min <= self.max
    }
}

impl fmt::Display for ProtocolRange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.min == self.max {
            write!(f, "{}", self.min)
        } else {
            write!(f, "{} to {}", self.min, self.max)
        }
    }
}

/// The record of a member.
///
/// Of two records, the one with the greater `(boot count, incarnation, state)` wins. Records from gossip and from
/// exchanges of the whole member table are therefore merged in the same way.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Member {
    /// The member's node id.
    pub id: NodeId,
    /// The address under which other nodes reach the member.
    pub address: Address,
    /// The number of starts of the node.
    pub boot_count: u64,
    /// A counter that the member raises to refute `Suspect` and `Down`.
    pub incarnation: u32,
    /// The member's state, as the others see it.
    pub state: MemberState,
    /// The time at which the member first joined the cluster. It never changes.
    pub joined: WallTime,
    /// The requests that the member accepts from clients.
    pub mode: Mode,
    /// Time in milliseconds for which this member has been down. Only members that see a majority alive count it. Of
    /// two otherwise equal records, the greater value counts. A sign of life resets it.
    pub down_ms: u64,
    /// The origin of the member's writes since its last start, once it has written.
    pub origin: Option<Origin>,
    /// Whether the member's copies count for majorities.
    pub quorum: QuorumState,
    /// Digest of the member's conflict policies. Members with different policies exchange no data.
    pub policies: u64,
    /// The cluster levels at which the member can work.
    pub protocol: ProtocolRange,
    /// The partitions that the member holds, if its configuration has placement rules.
    pub placement: Option<Box<MemberPlacement>>,
}
