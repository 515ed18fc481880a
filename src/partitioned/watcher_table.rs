//! The nodes and clients that wait for changes of partitions.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use super::spreading::Recipient;
use crate::model::{NodeId, PartitionId};
use crate::node::Node;
use crate::storage::Storage;

/// The watchers of this node's replicas, and the clients of this node that wait for changes.
#[derive(Debug, Default)]
pub(super) struct ChangeWatchers {
    watched: BTreeMap<PartitionId, WatchedPartition>,
    /// The nodes that are woken at the end of the turn. This node can be one of them.
    pub due: BTreeSet<NodeId>,
    /// Changes whenever this node is woken.
    pub signal: u64,
    pub waiting: VecDeque<Recipient>,
}

#[derive(Debug)]
struct WatchedPartition {
    /// The state of the replica when the first of the nodes read its changes.
    mark: (u64, u64),
    nodes: BTreeSet<NodeId>,
}

impl ChangeWatchers {
    /// Adds a watcher to a partition whose replica has this state.
    pub(super) fn add(&mut self, partition: PartitionId, mark: (u64, u64), node: &NodeId) {
        let new = || WatchedPartition { mark, nodes: BTreeSet::new() };
        self.watched.entry(partition).or_insert_with(new).nodes.insert(node.clone());
    }

    /// Wakes the watchers of a replica if it has changed.
    pub(super) fn on_turn<S: Storage>(&mut self, partition: PartitionId, replica: &mut Node<S>) {
        if self.watched.get(&partition).is_some_and(|watched| watched.mark != replica.change_mark()) {
            self.on_dropped(partition);
        }
    }

    /// Wakes and forgets the watchers of a partition.
    pub(super) fn on_dropped(&mut self, partition: PartitionId) {
        self.due.extend(self.watched.remove(&partition).into_iter().flat_map(|watched| watched.nodes));
    }

    /// Wakes a node at the end of the turn.
    pub(super) fn wake(&mut self, node: &NodeId) {
        self.due.insert(node.clone());
    }
}
