//! The order of versions, written a second time from its documentation: a mistake in either implementation
//! shows as a difference between them.

use std::cmp::Ordering;

use reknit::internals::model::{Version, VersionId};

/// A version's place in the order of its key. The later timestamp wins, then the tombstone, the greater
/// number of votes, the author that joined first, and the greater dot.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct VersionRank {
    /// Milliseconds and counter of the timestamp.
    pub stamp: (u64, u16),
    /// Whether the version is a delete.
    pub tombstone: bool,
    /// Number of votes; 0 for a client's own write.
    pub votes: u16,
    /// Time at which the author joined; unknown while only the reply to the client has named the version.
    pub author: Option<u64>,
    /// Origin and sequence number.
    pub dot: (u64, u64),
}

impl VersionRank {
    /// The rank of a version whose content is known.
    pub fn of(version: &Version) -> VersionRank {
        VersionRank {
            stamp: (version.stamp.millis, version.stamp.counter),
            tombstone: version.tombstone,
            votes: version.votes,
            author: Some(version.author_joined.0),
            dot: (version.dot.origin.0, version.dot.seq),
        }
    }

    /// The rank of a client's write that is known only from the reply.
    pub fn of_acked(id: &VersionId, tombstone: bool) -> VersionRank {
        VersionRank {
            stamp: (id.stamp.millis, id.stamp.counter),
            tombstone,
            votes: 0,
            author: None,
            dot: (id.dot.origin.0, id.dot.seq),
        }
    }

    /// Compares two versions of one key. Returns `None` if the order depends on an author that is not known
    /// yet.
    ///
    /// Two versions with the same dot may compare as equal although their values differ: the check DOT reports them.
    pub fn compare(&self, other: &VersionRank) -> Option<Ordering> {
        let by_content = (self.stamp.cmp(&other.stamp))
            .then(self.tombstone.cmp(&other.tombstone))
            .then(self.votes.cmp(&other.votes));
        if by_content != Ordering::Equal || self.dot == other.dot {
            return Some(by_content);
        }
        let older_wins = other.author?.cmp(&self.author?);
        Some(older_wins.then(self.dot.cmp(&other.dot)))
    }

    /// Whether this version certainly loses against `other`.
    pub fn loses_to(&self, other: &VersionRank) -> bool {
        self.compare(other) == Some(Ordering::Less)
    }
}
