//! Cluster levels: which messages and kinds of data the members of a cluster may use.
//!
//! To change a format or a message:
//! - Never change an existing type of the wire, the frame header or the token `reknit/1`. Add a variant at
//!   the end of its enum.
//! - Use a new message or kind of data only from a new level on, and name it as a `Feature`. Each level has its own format, which locks
//!   out earlier releases.
//! - Do not leave out versions for a peer of a lower level. It would count them as seen. Data flows only
//!   between nodes of the same level.
//! - The checksums of blocks and the table `notes` of redb need no level. Earlier releases ignore them, so a
//!   checksum may be missing and a note may be outdated.
//! - A new layout of the files needs a new number in the header of the thin file, and a conversion.
//! - Record golden data of the new format.

use std::fmt;

use super::member::{Member, MemberState, Mode, ProtocolRange};

/// The set of messages and kinds of data that all members of a cluster understand. A level includes all lower ones.
///
/// A member announces two levels in its [`ProtocolRange`]: the one that it has stored, and the highest one that it
/// supports.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct ClusterLevel(u16);

impl ClusterLevel {
    /// Level 1. Release d5583f5 knows no other.
    pub const FIRST: ClusterLevel = ClusterLevel(1);
    /// Level 2: histories that were converted from format 1.
    pub const SECOND: ClusterLevel = ClusterLevel(2);
    /// Level 3: increments and changes of deadlines on any key, evidence of deletes, and the key spaces of Redis.
    pub const THIRD: ClusterLevel = ClusterLevel(3);
    /// Level 4: replicas tell their state, ballots are durable, and a copy brings the ranges of retired origins.
    pub const FOURTH: ClusterLevel = ClusterLevel(4);
    /// Level 5: the messages and kinds of data that release 0.1.3 adds.
    pub const FIFTH: ClusterLevel = ClusterLevel(5);
    /// Level 6: sorted runs, large values apart, outlooks of chunks, and listings of live keys.
    pub const SIXTH: ClusterLevel = ClusterLevel(6);
    /// Level 7: collections, and calls that run at another node.
    pub const SEVENTH: ClusterLevel = ClusterLevel(7);
    /// Level 8: items that name the rest of their job in other partitions, and forwarded reads that wait for it.
    pub const EIGHTH: ClusterLevel = ClusterLevel(8);
    /// Level 9: markers in place of expired elements, which a member with a renewal answers with the values. Offers tell the
    /// burden of their node, and calls name the keys that their node holds back. Histories have side notes and are collected after a
    /// delete.
    pub const NINTH: ClusterLevel = ClusterLevel(9);
    /// Level 10: majority edits, joined sides and shelves in histories. The row of a collision or a fork tells that the rivals have met.
    /// An eviction writes a marker for each element, and handshakes tell the clocks of idle nodes.
    pub const TENTH: ClusterLevel = ClusterLevel(10);
    /// Level 11: siblings replace the values of a former policy by their timestamps, and votes name their values.
    pub const ELEVENTH: ClusterLevel = ClusterLevel(11);
    /// The level at which a node with an empty disk begins: the highest one of the last release.
    pub const OF_EMPTY_DISK: ClusterLevel = ClusterLevel::TENTH;
    /// The highest level that this release supports.
    pub const LATEST: ClusterLevel = ClusterLevel::ELEVENTH;

    /// The level with this number, if this release supports it.
    pub fn new(number: u16) -> Option<ClusterLevel> {
        ClusterLevel::all().find(|level| level.0 == number)
    }

    /// The number of the level, from 1.
    pub const fn number(self) -> u16 {
        self.0
    }

    /// All levels that this release supports, in ascending order.
    pub(crate) fn all() -> impl Iterator<Item = ClusterLevel> {
        (ClusterLevel::FIRST.0..=ClusterLevel::LATEST.0).map(ClusterLevel)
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

impl fmt::Display for ClusterLevel {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}
