//! The result of a run, before it is written to files.

use std::collections::BTreeMap;
use std::ops::Bound;
use std::time::Duration;

use reknit::internals::model::PartitionId;
use reknit::internals::storage::partition::{self, PartitionReader};
use reknit::internals::storage::{RawRow, Read, StorageError, Table};
use xxhash_rust::xxh3::Xxh3Default;

use crate::check::Violation;

/// The name under which a run counts its refused steps.
pub(crate) const STEPS_REFUSED: &str = "steps_refused";

/// The final state of one node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeSummary {
    /// The node's name.
    pub node: String,
    /// `up`, `paused`, `down`, `left` or `never started`.
    pub state: &'static str,
    /// Number of records on the disk, tombstones included.
    pub records: usize,
    /// Hash of all records.
    pub root: u64,
    /// Hash of the dots that the node has seen.
    pub seen: u64,
}

impl NodeSummary {
    /// Summarises the disk of a node, with all its partitions.
    pub(super) fn read(
        node: &str,
        state: &'static str,
        store: &dyn Read,
    ) -> Result<NodeSummary, StorageError> {
        let (dropped, mut replicas) = (partition::dropped(store)?, partition::stored_partitions(store)?);
        replicas.retain(|id| !dropped.contains(id));
        replicas.insert(0, PartitionId::UNPLACED);
        let rows = |table| -> Result<Vec<RawRow>, StorageError> {
            let all = (Bound::Unbounded, Bound::Unbounded);
            let scan =
                |id: &PartitionId| PartitionReader::new(store, *id).scan(table, all, usize::MAX, false);
            Ok(replicas.iter().map(scan).collect::<Result<Vec<_>, _>>()?.concat())
        };
        let records = rows(Table::Records)?;
        let (root, seen) = (hash(&records), hash(&rows(Table::Seen)?));
        Ok(NodeSummary { node: node.to_owned(), state, records: records.len(), root, seen })
    }
}

fn hash(rows: &[RawRow]) -> u64 {
    let mut hasher = Xxh3Default::new();
    for bytes in rows.iter().flat_map(|(key, value)| [key, value]) {
        hasher.update(&(bytes.len() as u64).to_le_bytes());
        hasher.update(bytes);
    }
    hasher.digest()
}

/// The result of a run.
#[derive(Clone, Debug)]
pub struct RunResult {
    /// Violated promises, by time.
    pub violations: Vec<Violation>,
    /// The first steps of a written scenario that were refused or got no answer, each with its reason.
    pub refused_steps: Vec<String>,
    /// Whether the run reached its end. False if it ended early: at `until=`, by an interruption, or because a node
    /// failed.
    pub is_complete: bool,
    /// Hash of all events.
    pub trace_hash: u64,
    /// Number of events.
    pub events: u64,
    /// Virtual time at the end.
    pub virtual_time: Duration,
    /// Time from the end of all faults until the replicas were in sync.
    pub converged_after: Option<Duration>,
    /// How often each counted event happened.
    pub counts: BTreeMap<String, u64>,
    /// The largest size of each table and each kind of message, in bytes.
    pub largest: BTreeMap<String, u64>,
}
