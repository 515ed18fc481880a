//! The features that wait for a cluster level. Code asks for a feature, and only this table knows its number.

use super::cluster_level::ClusterLevel;
use super::member::Member;

/// A message, a kind of data or a rule that nodes of lower levels do not know.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Feature {
    /// Histories that were converted from format 1.
    ConvertedHistories,
    /// Nodes forward atomic steps and requests for kept cursors.
    ForwardedSteps,
    /// Increments and changes of deadlines on any key.
    Cells,
    /// Garbage collection leaves evidence of deletes, and a resync weighs it.
    Evidence,
    /// Keys that are no plain paths, and the databases of Redis.
    MarkedKeys,
    Notices,
    /// Bundles, shared digests and the news of changed partitions.
    SharedUpkeep,
    /// Each attempt of a forwarded write has its own number, and other nodes count its copies.
    TrackedWrites,
    /// Each message with data tells the state of its replica.
    Testimony,
    /// Ballots are stored, and a vote result can be outvoted.
    DurableBallots,
    /// A copy brings the ranges of retired origins.
    RetiredRanges,
    /// All members have a link layer, and take renewals and requests for confirmations.
    Pipes,
    /// Offers to Sentinel clients, and farewells.
    Offers,
    /// Placement rules with tags.
    Tags,
    /// Sorted runs, large values apart, and the outlooks of chunks.
    SortedRuns,
    /// Nodes list and count live keys for each other.
    LiveListings,
    /// A marker replaces an expired value early.
    DroppedValues,
    /// Collections, and calls that run at another node.
    Collections,
    /// An eviction gives each element of a collection a marker, and life rows tell when their collection began.
    EvictedElements,
    /// The clock in a handshake tells the time of an idle sender, too.
    ToldClocks,
    /// Items name the rest of their job in other partitions, and forwarded reads wait for it.
    JobsAcrossPartitions,
    /// A marker replaces an expired element early.
    DroppedElements,
    /// Offers tell the burden of their node.
    RankedOffers,
    /// Calls name the keys that their node holds back.
    HeldCalls,
    /// Members write down their side of a forked history.
    SideNotes,
    /// A deleted history leaves the disk.
    CollectedHistories,
    /// The rows of a collision or a fork tell that the rivals have met, and a member that has only copied them abstains.
    Abstention,
    /// A history ranks the edits first whose writers have read from a majority.
    MajorityEdits,
    /// Members note which branches of a history come from one side.
    JoinedSides,
    /// A history whose heads are all deletes leaves the disk, and a full disk drops the edits below a delete at once.
    FreedHistories,
    /// The record of a history does not list the edits below a recent checkpoint.
    Shelves,
    /// Members read each other's clocks, and tell the damage of their rows.
    Checkups,
    /// A sibling names the time up to which it replaces the values from before its policy.
    Successions,
    /// A vote names its value, so that equal values of several authors share their votes.
    ValueVotes,
    /// Each sector of the write-ahead log has a checksum and the number of its turn.
    CheckedSectors,
}

impl Feature {
    /// The lowest level with this feature.
    pub(crate) const fn level(self) -> ClusterLevel {
        use Feature::*;
        match self {
            ConvertedHistories | ForwardedSteps => ClusterLevel::SECOND,
            Cells | Evidence | MarkedKeys | Notices | SharedUpkeep | TrackedWrites => ClusterLevel::THIRD,
            Testimony | DurableBallots | RetiredRanges => ClusterLevel::FOURTH,
            Pipes | Offers | Tags => ClusterLevel::FIFTH,
            SortedRuns | LiveListings | DroppedValues => ClusterLevel::SIXTH,
            Collections => ClusterLevel::SEVENTH,
            JobsAcrossPartitions => ClusterLevel::EIGHTH,
            DroppedElements | RankedOffers | HeldCalls | SideNotes | CollectedHistories => {
                ClusterLevel::NINTH
            }
            Abstention | MajorityEdits | JoinedSides | FreedHistories | Shelves | EvictedElements
            | ToldClocks | Checkups => ClusterLevel::TENTH,
            Successions | ValueVotes | CheckedSectors => ClusterLevel::ELEVENTH,
        }
    }
}

impl ClusterLevel {
    pub(crate) fn has(self, feature: Feature) -> bool {
        self >= feature.level()
    }
}

impl Member {
    /// Whether the level that this member has stored includes a feature.
    pub(crate) fn has(&self, feature: Feature) -> bool {
        self.protocol.min >= feature.level().number()
    }
}
