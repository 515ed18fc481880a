//! The features that wait for the latest cluster level. They lose their gates once that level is the oldest.

use super::cluster_level::ClusterLevel;

/// A message, a kind of data or a rule that the last release does not know.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Feature {
    /// A sibling names the time up to which it replaces the values from before its policy.
    Successions,
    /// A vote names its value, so that equal values of several authors share their votes.
    ValueVotes,
    /// Each sector of the write-ahead log has a checksum and the number of its turn.
    CheckedSectors,
    /// The outlook of a chunk sums up its tombstones.
    TombstoneSums,
    /// Messages have fields for the level, the state of a replica and a damaged row.
    MessageFields,
    /// Writes that depend on a read run at a keeper.
    KeptConditions,
    /// Those that ask for a majority reserve their timestamp.
    Reservations,
    /// Checkups carry what nodes need to agree on the time.
    OneTime,
    /// Members share the certificates that an operator has revoked.
    Revocations,
    /// A departure asks for the room of the other members, and survives a restart.
    StoredDepartures,
    /// A renamed node keeps its partitions.
    KeptPlaces,
    /// A read of several nodes does not fetch the large values that its node has.
    SparingReads,
    /// A large backlog comes in key order, and the puller stores how far it has come.
    KeyMarks,
    /// A listing has only the recent edits of a history. The old ones travel in pieces, on request.
    HistoryPieces,
}

impl Feature {
    /// The lowest level with this feature.
    pub(crate) const fn level(self) -> ClusterLevel {
        match self {
            Feature::Successions
            | Feature::ValueVotes
            | Feature::CheckedSectors
            | Feature::TombstoneSums
            | Feature::MessageFields
            | Feature::KeptConditions
            | Feature::Reservations
            | Feature::OneTime
            | Feature::Revocations
            | Feature::StoredDepartures
            | Feature::KeptPlaces
            | Feature::SparingReads
            | Feature::KeyMarks
            | Feature::HistoryPieces => ClusterLevel::ELEVENTH,
        }
    }
}

impl ClusterLevel {
    pub(crate) fn has(self, feature: Feature) -> bool {
        self >= feature.level()
    }
}
