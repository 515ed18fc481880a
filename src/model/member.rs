//! Members: nodes as the others know them.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::dot::Origin;
use super::member_placement::{CERTIFIED, MemberPlacement, NEXT_RULES, PLACED_AS};
use super::time::WallTime;

pub use reknit_actor::{Address, NodeId};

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
    /// The range in the member table of a partition. Its replicas work at the levels of their nodes, and refuse any other range.
    pub(crate) const OF_REPLICA: ProtocolRange = ProtocolRange { min: 1, max: 1 };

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
    /// The partitions that the member holds, and its labels. Without placement rules, only a member with a zone or with next rules has it.
    pub placement: Option<Box<MemberPlacement>>,
}

impl Member {
    /// Its share of the partitions, if it runs with placement rules.
    pub(crate) fn partitions(&self) -> Option<&MemberPlacement> {
        self.placement.as_deref().filter(|placement| placement.partitions != 0)
    }

    pub(crate) fn label(&self, name: &str) -> Option<&str> {
        Some(self.placement.as_ref()?.labels.get(name)?)
    }

    /// The time at which its certificate was issued, if it has one.
    pub(crate) fn certified(&self) -> Option<WallTime> {
        self.label(CERTIFIED)?.parse().ok().map(WallTime)
    }

    /// The former name from which its partitions follow, if it was renamed.
    pub(crate) fn placed_as(&self) -> Option<&str> {
        self.label(PLACED_AS)
    }

    /// The digest of the rules in its configuration, while it runs with others.
    pub(crate) fn next_rules(&self) -> Option<u64> {
        u64::from_str_radix(self.label(NEXT_RULES)?, 16).ok()
    }
}
