//! The node that a machine runs: with or without placement rules.

use std::any::Any;
use std::marker::PhantomData;
use std::time::Duration;

use reknit::model::{Instant, NodeId, Now};
use reknit::node::{Flushed, Input, Node, StateMachine};
use reknit::partitioned::{PartitionedNode, PlacementSettings};
use reknit::protocol::link::{LinkView, Switch};
use reknit::storage::memory::Memory;
use reknit::storage::{Batch, DiskRoom, Range, RawRow, Read, Storage, StorageError, Table};

use super::harness::NodeStart;
use crate::disks::SimEngine;
use crate::referee::costs::CostMeter;
use crate::referee::tap::TurnTap;

/// A store that knows whether all its writes are durable.
pub(crate) trait SimStore: Storage + Any + Send {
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

/// The store of either world. With one type for both, the compiler builds the generic node half as often.
struct AnyStore(Box<dyn SimStore>, Option<TurnTap>, CostMeter);

impl Read for AnyStore {
    fn get(&self, table: Table, key: &[u8]) -> Result<Option<Vec<u8>>, StorageError> {
        self.0.get(table, key).inspect(|value| self.2.read(value.as_ref().map_or(0, Vec::len)))
    }

    fn scan(
        &self,
        table: Table,
        range: Range<'_>,
        limit: usize,
        reverse: bool,
    ) -> Result<Vec<RawRow>, StorageError> {
        self.0
            .scan(table, range, limit, reverse)
            .inspect(|rows| rows.iter().for_each(|(_, value)| self.2.read(value.len())))
    }
}

#[warn(clippy::missing_trait_methods, reason = "a default would hide the method of the real store")]
impl Storage for AnyStore {
    fn apply(&mut self, batch: Batch) -> Result<(), StorageError> {
        self.2.write(&*self.0, &batch)?;
        match &self.1 {
            Some(tap) => tap.apply(&mut *self.0, batch),
            None => self.0.apply(batch),
        }
    }

    fn persist(&mut self) -> Result<Duration, StorageError> {
        self.0.persist()
    }

    fn prefetch(&self, table: Table, keys: &[&[u8]]) {
        self.0.prefetch(table, keys);
    }

    fn room(&self) -> DiskRoom {
        self.2.room()
    }

    fn has_space(&self) -> bool {
        self.0.has_space()
    }

    fn regain_space(&mut self) -> Result<bool, StorageError> {
        self.0.regain_space()
    }
}

/// A running node on a store of the type `S`.
pub(crate) struct AnyNode<S>(EitherNode, PhantomData<S>);

enum EitherNode {
    Whole(Box<Node<AnyStore>>),
    Partitioned(Box<PartitionedNode<AnyStore>>),
}

const OWN_STORE: &str = "the node was opened with such a store";

/// Evaluates an expression for either kind of node.
macro_rules! either {
    ($any:expr, $node:ident => $call:expr) => {
        match $any {
            EitherNode::Whole($node) => $call,
            EitherNode::Partitioned($node) => $call,
        }
    };
}

impl<S: SimStore> AnyNode<S> {
    /// Starts a node from its disk. It has partitions if it has `placement`.
    pub fn open(
        store: S,
        start: NodeStart,
        placement: Option<PlacementSettings>,
        tap: Option<TurnTap>,
        now: Now,
    ) -> Result<AnyNode<S>, StorageError> {
        let NodeStart { settings, rng, .. } = start;
        let meter = CostMeter::new(&store, tap.as_ref().and_then(|tap| tap.disk_size))?;
        let store = AnyStore(Box::new(store), None, meter);
        let mut node = match placement {
            None => EitherNode::Whole(Box::new(Node::open(store, settings, rng, now)?)),
            Some(placement) => {
                let mut node = PartitionedNode::open(store, settings, placement, rng, now)?;
                node.report_all_events();
                EitherNode::Partitioned(Box::new(node))
            }
        };
        let store = either!(&mut node, node => node.store_mut());
        tap.iter().try_for_each(|tap| tap.opened(store))?;
        store.1 = tap;
        Ok(AnyNode(node, PhantomData))
    }

    fn meter(&self) -> &CostMeter {
        &either!(&self.0, node => node.store()).2
    }

    fn tap(&self) -> Option<&TurnTap> {
        either!(&self.0, node => node.store()).1.as_ref()
    }

    pub fn store(&self) -> &S {
        <dyn Any>::downcast_ref(&*either!(&self.0, node => node.store()).0).expect(OWN_STORE)
    }

    pub fn store_mut(&mut self) -> &mut S {
        <dyn Any>::downcast_mut(&mut *either!(&mut self.0, node => node.store_mut()).0).expect(OWN_STORE)
    }

    /// Stops the node as a crash would.
    pub fn into_store(self) -> S {
        *Box::<dyn Any>::downcast(either!(self.0, node => node.into_store()).0).expect(OWN_STORE)
    }
}

impl<S: SimStore> StateMachine for AnyNode<S> {
    fn id(&self) -> &NodeId {
        either!(&self.0, node => node.id())
    }

    fn draw(&mut self) -> u64 {
        either!(&mut self.0, node => node.draw())
    }

    fn switch(&mut self) -> Option<Switch> {
        either!(&mut self.0, node => node.switch())
    }

    fn set_links(&mut self, links: LinkView) {
        either!(&mut self.0, node => node.set_links(links));
    }

    fn prefetch(&self, inputs: &[Input]) {
        either!(&self.0, node => node.prefetch(inputs));
    }

    fn handle(&mut self, now: Now, input: Input) -> Result<(), StorageError> {
        let input = match self.tap() {
            Some(tap) => tap.input(input),
            None => input,
        };
        let allowed = self.meter().begin(&input);
        either!(&mut self.0, node => node.handle(now, input))?;
        self.tap()
            .zip(self.meter().judge(allowed))
            .into_iter()
            .for_each(|(tap, finding)| tap.report(finding));
        // Earlier inputs of this turn may have moved the clock beyond the stored one.
        let wall = now.wall.max(reknit::model::WallTime(either!(&self.0, node => node.clock()).millis));
        self.tap()
            .map_or(Ok(()), |tap| tap.handled(Now { wall, ..now }, self.store(), self.meter().rows_read()))
    }

    fn flush(&mut self, now: Now) -> Result<Flushed, StorageError> {
        let flushed = either!(&mut self.0, node => node.flush(now))?;
        assert!(!self.store().has_unpersisted(), "a turn is durable before its outputs leave");
        if let Some(tap) = self.tap() {
            tap.handled(now, self.store(), 0)?;
            tap.flushed(now, self.store(), &flushed.outputs);
        }
        Ok(flushed)
    }

    fn next_wakeup(&self) -> Option<Instant> {
        either!(&self.0, node => node.next_wakeup())
    }

    fn start_disk_full(&mut self, now: Now, until: Instant) {
        either!(&mut self.0, node => node.start_disk_full(now, until));
    }
}
