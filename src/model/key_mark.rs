//! How far a reader has come in a pass over the keys of a node.

use serde::{Deserialize, Serialize};

use super::{Dot, Key, LogPosition};

/// The versions that the puller requests in one pass over a change log.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Selection {
    /// All versions.
    All,
    /// Versions with stamps from this millisecond on.
    Recent {
        /// Unix time in milliseconds.
        since: u64,
    },
    /// All versions except those that an earlier `Recent` pass has sent.
    Rest {
        /// The `since` of that pass.
        since: u64,
        /// The position at which that pass ended.
        until: LogPosition,
    },
}

/// The selection of a node without room. It has all versions, but its end vouches for none.
pub(crate) const SKIMMED: Selection = Selection::Recent { since: 0 };

/// The state of a pass in key order. The puller stores it with the versions of each step, and the server needs no other memory.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct PassMark {
    pub(crate) selection: Selection,
    /// The pass stands for the log up to here.
    pub(crate) covers: LogPosition,
    pub(crate) reached: KeysReached,
    /// Whether the pass has left a version to a later one.
    pub(crate) has_left_out: bool,
}

/// The part of the keys that a pass has read.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) enum KeysReached {
    Start,
    /// Up to this version of this key.
    Version(Key, Dot),
    End,
}

impl PassMark {
    /// Whether a pull with this selection continues the pass.
    pub(crate) fn serves(&self, selection: Selection) -> bool {
        match (self.selection, selection) {
            // The pass over recent versions may have gone on since.
            (Selection::Rest { since, .. }, Selection::Rest { since: wanted, .. }) => since == wanted,
            (marked, wanted) => marked == wanted,
        }
    }

    /// Whether the puller has everything that the log has up to `covers`.
    pub(crate) fn is_whole(&self) -> bool {
        self.reached == KeysReached::End && !self.has_left_out
    }
}
