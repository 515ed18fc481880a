//! The state of a replica: whether it has the data of its cluster. It is durable, and apart from the operator's mode.
//!
//! ```text
//! Empty ── seeks data ──▶ Copying ── caught up ──▶ Complete ◀── caught up ── Resyncing
//!   └────────── stores a first version ──────────▶    └───── finds gaps ─────────▶
//! ```
//!
//! A replica that is copying or resyncing calls no key absent, joins no quorum and confirms no departure. It collects garbage only
//! if its disk has no room for the rest.
//! Each message with data carries its sender's [`Testimony`], so no node has to guess the state of another.

use serde::{Deserialize, Serialize};

use crate::storage::{Batch, Read, StorageError, rows};

/// The numbers are part of the wire format.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) enum Completeness {
    /// It may be stale, but has no gaps.
    #[default]
    Complete = 0,
    /// It has no data, and knows of none.
    Empty = 1,
    Copying = 2,
    /// A resync has removed values whose successors may not have arrived, or the replica has begun apart from other ones.
    Resyncing = 3,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum ReplicaEvent {
    /// A peer has data, or may have some and is away or unknown.
    MetData,
    StoredVersion,
    /// A resync has left gaps, or a node that this replica has never met serves its partition.
    FoundGaps,
    /// It has read the log of a peer that vouches, or those of all members.
    CaughtUp {
        has_data: bool,
    },
}

impl Completeness {
    const ALL: [Completeness; 4] = [Self::Complete, Self::Empty, Self::Copying, Self::Resyncing];

    /// All transitions. `None` for an event that the node cannot raise in this state.
    pub fn after(self, event: ReplicaEvent) -> Option<Completeness> {
        Some(match (self, event) {
            (Self::Empty, ReplicaEvent::MetData) => Self::Copying,
            (Self::Empty, ReplicaEvent::StoredVersion) => Self::Complete,
            (Self::Empty | Self::Complete, ReplicaEvent::FoundGaps) => Self::Resyncing,
            (Self::Copying | Self::Resyncing, ReplicaEvent::CaughtUp { has_data: true }) => Self::Complete,
            (Self::Copying | Self::Resyncing, ReplicaEvent::CaughtUp { has_data: false }) => Self::Empty,
            // The replica has data, or catches up already.
            (_, ReplicaEvent::MetData | ReplicaEvent::FoundGaps) => self,
            (_, ReplicaEvent::StoredVersion | ReplicaEvent::CaughtUp { .. }) => return None,
        })
    }

    /// Whether a key that is missing here may have had a value all the time.
    pub fn may_lack_keys(self) -> bool {
        matches!(self, Self::Copying | Self::Resyncing)
    }

    pub fn load(store: &impl Read, has_data: bool) -> Result<Completeness, StorageError> {
        Ok(match (rows::is_filling(store)?, rows::is_refilling(store)?, has_data) {
            (true, ..) => Self::Copying,
            (_, true, _) => Self::Resyncing,
            (.., true) => Self::Complete,
            _ => Self::Empty,
        })
    }

    /// All formats have these two rows.
    pub fn save(self, batch: &mut Batch) {
        rows::put_filling(batch, self == Self::Copying);
        rows::put_refilling(batch, self == Self::Resyncing);
    }
}

/// The word of a replica about itself, at the moment at which it sends a message.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
#[serde(into = "u8", try_from = "u8")]
pub struct Testimony {
    pub(crate) state: Completeness,
    /// Whether it is outside the quorum. It may then have begun alone, with only its own writes.
    pub(crate) is_outside: bool,
    /// Whether it is searching for the versions of a corrupt record.
    pub(crate) is_damaged: bool,
}

impl Testimony {
    /// Whether a key is absent if this replica lacks it, and a copy may end with its data.
    pub fn vouches(self) -> bool {
        self.state == Completeness::Complete && !self.is_outside
    }
}

impl From<Testimony> for u8 {
    fn from(told: Testimony) -> u8 {
        told.state as u8 | u8::from(told.is_outside) << 2 | u8::from(told.is_damaged) << 3
    }
}

impl TryFrom<u8> for Testimony {
    type Error = &'static str;

    fn try_from(bits: u8) -> Result<Testimony, &'static str> {
        let state = Completeness::ALL[usize::from(bits & 3)];
        let told = Testimony { state, is_outside: bits & 4 != 0, is_damaged: bits & 8 != 0 };
        (bits < 16).then_some(told).ok_or("an unknown state of a replica")
    }
}

#[cfg(test)]
#[path = "completeness_tests.rs"]
mod tests;
