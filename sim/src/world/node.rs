//! The node that a machine runs: with or without placement rules.

use reknit::model::{Instant, NodeId, Now};
use reknit::node::{Flushed, Input, Node, StateMachine};
use reknit::partitioned::{PartitionedNode, PlacementSettings};
use reknit::storage::memory::Memory;
use reknit::storage::{Storage, StorageError};

use super::harness::NodeStart;
use crate::disks::SimEngine;

/// A store that knows whether all its writes are durable.
pub(crate) trait SimStore: Storage {
    fn has_unpersisted(&self) -> bool;
}

impl SimStore for Memory {
    fn has_unpersisted(&self) -> bool {
        self.is_dirty()
    }
}

impl SimStore for SimEngine {
    fn has_unpersisted(&self) -> bool {
        self.is_dirty()
    }
}

/// A running node.
pub(crate) enum AnyNode<S> {
    Whole(Box<Node<S>>),
    Partitioned(Box<PartitionedNode<S>>),
}

/// Evaluates an expression for either kind of node.
macro_rules! either {
    ($any:expr, $node:ident => $call:expr) => {
        match $any {
            AnyNode::Whole($node) => $call,
            AnyNode::Partitioned($node) => $call,
        }
    };
}

impl<S: Storage> AnyNode<S> {
    /// Starts a node from its disk. It has partitions if it has `placement`.
    pub fn open(
        store: S,
        start: NodeStart,
        placement: Option<PlacementSettings>,
        now: Now,
    ) -> Result<AnyNode<S>, StorageError> {
        let NodeStart { settings, rng, .. } = start;
        let Some(placement) = placement else {
            return Ok(AnyNode::Whole(Box::new(Node::open(store, settings, rng, now)?)));
        };
        let mut node = PartitionedNode::open(store, settings, placement, rng, now)?;
        node.report_all_events();
        Ok(AnyNode::Partitioned(Box::new(node)))
    }

    pub fn store(&self) -> &S {
        either!(self, node => node.store())
    }

    pub fn store_mut(&mut self) -> &mut S {
        either!(self, node => node.store_mut())
    }

    /// Stops the node as a crash would.
    pub fn into_store(self) -> S {
        either!(self, node => node.into_store())
    }
}

impl<S: SimStore> StateMachine for AnyNode<S> {
    fn id(&self) -> &NodeId {
        either!(self, node => node.id())
    }

    fn draw(&mut self) -> u64 {
        either!(self, node => node.draw())
    }

    fn prefetch(&self, inputs: &[Input]) {
        either!(self, node => node.prefetch(inputs));
    }

    fn handle(&mut self, now: Now, input: Input) -> Result<(), StorageError> {
        either!(self, node => node.handle(now, input))
    }

    fn flush(&mut self, now: Now) -> Result<Flushed, StorageError> {
        let flushed = either!(self, node => node.flush(now))?;
        assert!(!self.store().has_unpersisted(), "a turn is durable before its outputs leave");
        Ok(flushed)
    }

    fn next_wakeup(&self) -> Option<Instant> {
        either!(self, node => node.next_wakeup())
    }

    fn start_disk_full(&mut self, now: Now, until: Instant) {
        either!(self, node => node.start_disk_full(now, until));
    }
}
