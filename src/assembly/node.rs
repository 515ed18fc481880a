//! The node on a disk: with or without placement rules.

use std::sync::Arc;

use crate::model::TimeBase;
use crate::model::WallTime;
use crate::model::turn_budget::TurnBudget;
use crate::model::{Instant, NodeId, Now, Placement};
use crate::node::{Flushed, Input, Node, Pulse, Settings, StateMachine};
use crate::partitioned::{PartitionedNode, PlacementSettings};
use crate::protocol::link::{LinkView, Switch};
use crate::storage::rows;
use crate::storage::split::apply_rules;
use crate::storage::{Storage, StorageError};

/// The state machine of one process.
pub enum AssembledNode<S: Storage> {
    /// It holds every key.
    Whole(Box<Node<S>>),
    /// It holds the partitions that placement rules give it.
    Partitioned(Box<PartitionedNode<S>>),
}

/// Evaluates an expression for either kind of node.
macro_rules! either {
    ($any:expr, $node:ident => $call:expr) => {
        match $any {
            AssembledNode::Whole($node) => $call,
            AssembledNode::Partitioned($node) => $call,
        }
    };
}

impl<S: Storage> AssembledNode<S> {
    /// Starts a node from its disk.
    ///
    /// # Errors
    /// The disk failed, or its data does not fit the settings.
    pub fn open(
        mut store: S,
        settings: Settings,
        placement: Option<PlacementSettings>,
        rng: [u8; 32],
        clock: Now,
    ) -> Result<Self, StorageError> {
        let stored = rows::identity(&store)?.map_or(0, |identity| identity.high_water.millis);
        let base = TimeBase::at_start(clock, WallTime(stored));
        let now = base.time_at(clock);
        let mut opened = match placement {
            None => {
                // Refuses data that belongs to placement rules.
                apply_rules(&mut store, &Placement::default())?;
                Self::Whole(Box::new(Node::open(store, settings, rng, now)?))
            }
            Some(own) => Self::Partitioned(Box::new(PartitionedNode::open(store, settings, own, rng, now)?)),
        };
        either!(&mut opened, node => node.begin_time(clock, base));
        Ok(opened)
    }
}

#[cfg(feature = "simulation")]
impl<S: Storage> AssembledNode<S> {
    /// The disk.
    pub fn store(&self) -> &S {
        either!(self, node => node.store())
    }

    /// The disk, for injecting faults.
    pub fn store_mut(&mut self) -> &mut S {
        either!(self, node => node.store_mut())
    }

    /// Stops the node as a crash would.
    pub fn into_store(self) -> S {
        either!(self, node => node.into_store())
    }

    /// The reading of the hybrid logical clock.
    pub fn clock(&self) -> crate::model::Stamp {
        either!(self, node => node.clock())
    }
}

#[warn(clippy::missing_trait_methods, reason = "a default would hide the method of the node")]
impl<S: Storage> StateMachine for AssembledNode<S> {
    fn id(&self) -> &NodeId {
        either!(self, node => node.id())
    }

    fn draw(&mut self) -> u64 {
        either!(self, node => node.draw())
    }

    fn switch(&mut self) -> Option<Switch> {
        either!(self, node => node.switch())
    }

    fn set_links(&mut self, links: LinkView) {
        either!(self, node => node.set_links(links));
    }

    fn budget(&self) -> Option<&Arc<TurnBudget>> {
        either!(self, node => node.budget())
    }

    fn is_turn_long(&self) -> bool {
        either!(self, node => node.is_turn_long())
    }

    fn read_clock(&mut self, clock: Now, is_synchronized: bool) -> Now {
        either!(self, node => StateMachine::read_clock(&mut **node, clock, is_synchronized))
    }

    fn time_base(&self) -> TimeBase {
        either!(self, node => StateMachine::time_base(&**node))
    }

    fn revocations(&self) -> &crate::model::Revocations {
        either!(self, node => node.revocations())
    }

    fn sync_time(&self) -> std::time::Duration {
        either!(self, node => node.sync_time())
    }

    fn pulse(&self, switch: Option<&Switch>) -> Option<Pulse> {
        either!(self, node => node.pulse(switch))
    }

    fn handle(&mut self, now: Now, input: Input) -> Result<(), StorageError> {
        either!(self, node => node.handle(now, input))
    }

    fn flush(&mut self, now: Now) -> Result<Flushed, StorageError> {
        either!(self, node => node.flush(now))
    }

    fn next_wakeup(&self) -> Option<Instant> {
        either!(self, node => node.next_wakeup())
    }

    fn start_disk_full(&mut self, now: Now, until: Instant) {
        either!(self, node => node.start_disk_full(now, until));
    }
}
