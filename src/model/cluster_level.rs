//! Cluster levels: which messages and kinds of data the members of a cluster may use.
//!
//! A release speaks the level of the last one, and its own. It converts older data when that opens, and refuses older nodes.
//!
//! To change a format or a message:
//! - Do not change an existing type of the wire, the frame header or the token `reknit/1`. Add a variant at the end of its
//!   enum, and leave [`Vacant`] in the place of one that goes. Hide no meaning in the value of another field.
//! - Use a new message or kind of data only from a new level on, and name it as a `Feature`. Each level has its own format, which locks
//!   out earlier releases.
//! - Do not leave out versions for a peer of a lower level. It would count them as seen. Data flows only
//!   between nodes of the same level.
//! - The checksums of blocks and the table `notes` of redb need no level. Earlier releases ignore them, so a
//!   checksum may be missing and a note may be outdated.
//! - A new layout of the files needs a new number in the header of the thin file, and a conversion.
//! - Record golden data of the new format.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::member::{Member, MemberState, Mode, ProtocolRange};

/// The content of a variant that no supported level has. Variants are numbered by their position, so this keeps its place.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Vacant {}

/// The set of messages and kinds of data that all members of a cluster understand. A level includes all lower ones.
///
/// A member announces two levels in its [`ProtocolRange`]: the one that it has stored, and the highest one that it
/// supports.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct ClusterLevel(u16);

impl ClusterLevel {
    /// The level of the last release, and the one at which a node with an empty disk begins.
    pub const OLDEST: ClusterLevel = ClusterLevel(10);
    /// Level 11: siblings replace the values of a former policy by their timestamps, and votes name their values.
    pub const ELEVENTH: ClusterLevel = ClusterLevel(11);
    /// The highest level that this release supports.
    pub const LATEST: ClusterLevel = ClusterLevel::ELEVENTH;

    /// The ways forward for a cluster below the oldest level.
    pub(crate) const WAY_FORWARD: &str = "run release 0.1.11 on all members without `max_cluster_level`, until `reknit status` \
        shows level 10; or stop all members, and start each with this release and `convert_old_cluster: true`, also without `max_cluster_level`";

    /// The level with this number, if this release supports it.
    pub fn new(number: u16) -> Option<ClusterLevel> {
        ClusterLevel::all().find(|level| level.0 == number)
    }

    /// The number of the level.
    pub const fn number(self) -> u16 {
        self.0
    }

    /// All levels that this release supports, in ascending order.
    pub(crate) fn all() -> impl Iterator<Item = ClusterLevel> {
        (ClusterLevel::OLDEST.0..=ClusterLevel::LATEST.0).map(ClusterLevel)
    }

    /// The range that a node at this level announces if it may rise to `max`. A level never falls.
    pub(crate) fn up_to(self, max: ClusterLevel) -> ProtocolRange {
        ProtocolRange { min: self.0, max: self.max(max).0 }
    }

    /// Whether the cluster has to wait for this member before it rises to this level. A member that does not answer may
    /// come back as an earlier release. A new level would interrupt the streams of one that still copies its first data.
    pub(crate) fn waits_for(self, member: &Member) -> bool {
        match member.state {
            MemberState::Alive => member.protocol.max < self.0 || member.mode == Mode::Syncing,
            MemberState::Suspect | MemberState::Down => member.protocol.min < self.0,
            MemberState::Left | MemberState::Forgotten => false,
        }
    }
}

impl Default for ClusterLevel {
    fn default() -> ClusterLevel {
        ClusterLevel::OLDEST
    }
}

impl fmt::Display for ClusterLevel {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}
