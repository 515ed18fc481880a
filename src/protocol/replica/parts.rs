//! The state of a replica, by subject.

use std::collections::{BTreeMap, BTreeSet};

use crate::model::{Dot, DotSet, Key, LogPosition, NodeId, Origin, Stamp, Version};
use crate::protocol::replication::checkpoints::Checkpoints;
use crate::storage::Batch;
use crate::storage::rows::{ChangeLog, Runs};

/// The dots that a replica has seen or collected, and which of their stored rows are outdated.
#[derive(Debug)]
pub(super) struct ReplicaDots {
    /// The dots whose versions are stored here, or were replaced or collected.
    pub seen: DotSet,
    /// That of `seen`, once it is computed.
    pub digest: Option<u64>,
    /// Origins whose stored ranges in `seen` are outdated.
    pub unsaved: BTreeSet<Origin>,
    /// The final ranges of retired origins that are not saved yet.
    pub last_ranges: Vec<(Origin, Runs)>,
    /// Whether the stored retired origins are outdated.
    pub has_retired: bool,
    /// Whether `seen` has taken over retired origins since the last save without having had exactly their dots.
    pub has_copied_retired: bool,
    /// The union of the GC cuts of this node and of the peers from which it has resynced.
    pub collected: DotSet,
    /// Origins whose stored ranges in `collected` are outdated.
    pub uncollected: BTreeSet<Origin>,
    /// The latest of all GC watermarks; `None` if they could not be read at the start. A write then reports the error.
    pub latest_watermark: Option<Stamp>,
}

/// The replica as the author of writes: the dots that it issues.
#[derive(Debug)]
pub(super) struct ReplicaAuthor {
    /// `None` until this process writes.
    pub origin: Option<Origin>,
    /// The last sequence number that was issued under `origin`. A disk error may have removed it from `seen`.
    pub issued: u64,
    /// The lowest generation that a new origin of this node may have.
    pub first_generation: u32,
    /// The latest generation in the dot sets that peers have sent.
    pub peer_generation: u32,
    /// The time of the last loss. This process does not continue parts of counters that began earlier.
    pub parts_since: Stamp,
}

/// The change log of a replica, and its places in those of its peers.
#[derive(Debug)]
pub(super) struct ReplicaLogs {
    /// The change log of this node.
    pub log: ChangeLog,
    pub checkpoints: Checkpoints,
    /// How far this node has read the change logs of its peers.
    pub positions: BTreeMap<NodeId, LogPosition>,
    /// Peers whose stored position is outdated.
    pub unsaved_positions: BTreeSet<NodeId>,
}

/// The corrupt records of a replica, and the versions that it has lost with them.
#[derive(Debug)]
pub(super) struct ReplicaDamage {
    /// Number of versions that were lost since the start.
    pub losses: u64,
    /// Whether there may be records in quarantine.
    pub has_quarantine: bool,
    /// The lost dots of the records in quarantine for which the search has not ended.
    pub damaged: BTreeMap<Key, Vec<Dot>>,
    /// Whether `seen` has lost all dots that the lost versions may have replaced.
    pub is_trimmed: bool,
}

/// The rows of a merge of many entries, which reach the store together.
#[derive(Debug, Default)]
pub(super) struct RunningMerge {
    /// Changes of rows that are not in the store yet. They are written together.
    pub gathered: Batch,
    pub changed: Vec<Changed>,
    pub is_gathering: bool,
    /// Whether the current merge comes from a stream.
    pub is_streamed: bool,
    /// The keys behind those of the last step in key order.
    pub vacant: Option<super::vacant_keys::VacantKeys>,
}

/// A changed row, for the range digests.
#[derive(Debug)]
pub(super) struct Changed {
    pub key: Key,
    pub before: Vec<Version>,
    pub after: Vec<Version>,
}
