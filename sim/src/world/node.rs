//! The node that a machine runs, with the meters and taps of the checks.

use std::any::Any;
use std::marker::PhantomData;
use std::sync::Arc;
use std::time::Duration;

use reknit::internals::assembly::AssembledNode;
use reknit::internals::model::turn_budget::TurnBudget;
use reknit::internals::model::{Instant, NodeId, Now};
use reknit::internals::model::{Revocations, TimeBase};
use reknit::internals::node::{Flushed, Input, Pulse, StateMachine};
use reknit::internals::partitioned::PlacementSettings;
use reknit::internals::protocol::link::{LinkView, Switch};
use reknit::internals::storage::memory::Memory;
use reknit::internals::storage::{
    Batch, DiskFill, DiskRoom, Range, RawRow, Read, Storage, StorageError, Table,
};

use super::harness::NodeStart;
use crate::disks::SimEngine;
use crate::referee::costs::CostMeter;
use crate::referee::tap::TurnTap;
use crate::referee::work::WorkMeter;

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
struct AnyStore(Box<dyn SimStore>, Option<TurnTap>, CostMeter, WorkMeter);

impl AnyStore {
    fn count_read(&self, value: &[u8]) {
        self.2.read(value.len());
        self.3.budget.spend(1, value.len());
    }
}

impl Read for AnyStore {
    fn get(&self, table: Table, key: &[u8]) -> Result<Option<Vec<u8>>, StorageError> {
        self.0.get(table, key).inspect(|value| self.count_read(value.as_deref().unwrap_or_default()))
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
            .inspect(|rows| rows.iter().for_each(|(_, value)| self.count_read(value)))
    }
}

#[warn(clippy::missing_trait_methods, reason = "a default would hide the method of the real store")]
impl Storage for AnyStore {
    fn apply(&mut self, batch: Batch) -> Result<(), StorageError> {
        self.2.write(&*self.0, &batch)?;
        batch.iter().for_each(|row| self.3.budget.spend(1, row.value.map_or(0, <[u8]>::len)));
        match &self.1 {
            Some(tap) => tap.apply(&mut *self.0, batch),
            None => self.0.apply(batch),
        }
    }

    fn persist(&mut self) -> Result<Duration, StorageError> {
        self.3.budget.renew();
        self.0.persist()
    }

    fn take_sync_time(&mut self) -> Duration {
        self.0.take_sync_time()
    }

    fn room(&self) -> DiskRoom {
        let room = self.2.room();
        if let Some(tap) = self.1.as_ref().filter(|_| room >= DiskRoom::Short) {
            tap.found_disk_full();
        }
        room
    }

    fn fill(&self) -> Option<DiskFill> {
        self.2.fill()
    }

    fn budget(&self) -> Option<&Arc<TurnBudget>> {
        Some(&self.3.budget)
    }

    fn allows_recounts(&self) -> bool {
        self.0.allows_recounts()
    }

    fn is_turn_long(&self) -> bool {
        self.3.budget.is_spent() || self.0.is_turn_long()
    }

    fn input_bytes_max(&self) -> usize {
        self.0.input_bytes_max()
    }

    fn has_space(&self) -> bool {
        self.0.has_space()
    }

    fn regain_space(&mut self) -> Result<bool, StorageError> {
        self.0.regain_space()
    }
}

/// A running node on a store of the type `S`.
pub(crate) struct AnyNode<S>(AssembledNode<AnyStore>, PhantomData<S>);

const OWN_STORE: &str = "the node was opened with such a store";

impl<S: SimStore> AnyNode<S> {
    /// Starts a node from its disk. It has partitions if it has `placement`.
    pub fn open(
        store: S,
        start: NodeStart,
        placement: Option<PlacementSettings>,
        tap: Option<TurnTap>,
        now: Now,
    ) -> Result<AnyNode<S>, StorageError> {
        let NodeStart { settings, rng, disk_size, .. } = start;
        let meter = CostMeter::new(&store, disk_size)?;
        let store = AnyStore(
            Box::new(store),
            None,
            meter,
            WorkMeter::new(tap.as_ref().and_then(|tap| tap.turn_rows)),
        );
        let mut node = AssembledNode::open(store, settings, placement, rng, now)?;
        if let AssembledNode::Partitioned(node) = &mut node {
            node.report_all_events();
        }
        let store = node.store_mut();
        tap.iter().try_for_each(|tap| tap.opened(store))?;
        store.1 = tap;
        // A start takes no time.
        store.3.end_turn();
        store.3.budget.renew();
        Ok(AnyNode(node, PhantomData))
    }

    fn meter(&self) -> &CostMeter {
        &self.0.store().2
    }

    fn tap(&self) -> Option<&TurnTap> {
        self.0.store().1.as_ref()
    }

    pub fn store(&self) -> &S {
        <dyn Any>::downcast_ref(&*self.0.store().0).expect(OWN_STORE)
    }

    pub fn store_mut(&mut self) -> &mut S {
        <dyn Any>::downcast_mut(&mut *self.0.store_mut().0).expect(OWN_STORE)
    }

    /// Stops the node as a crash would.
    pub fn into_store(self) -> S {
        *Box::<dyn Any>::downcast(self.0.into_store().0).expect(OWN_STORE)
    }
}

impl<S: SimStore> StateMachine for AnyNode<S> {
    fn id(&self) -> &NodeId {
        self.0.id()
    }

    fn draw(&mut self) -> u64 {
        self.0.draw()
    }

    fn switch(&mut self) -> Option<Switch> {
        self.0.switch()
    }

    fn set_links(&mut self, links: LinkView) {
        self.0.set_links(links);
    }

    fn budget(&self) -> Option<&Arc<TurnBudget>> {
        self.0.budget()
    }

    fn is_turn_long(&self) -> bool {
        self.0.is_turn_long()
    }

    fn read_clock(&mut self, clock: Now, is_synchronized: bool) -> Now {
        self.0.read_clock(clock, is_synchronized)
    }

    fn time_base(&self) -> TimeBase {
        self.0.time_base()
    }

    fn revocations(&self) -> &Revocations {
        self.0.revocations()
    }

    fn sync_time(&self) -> Duration {
        self.0.sync_time()
    }

    fn pulse(&self, switch: Option<&Switch>) -> Option<Pulse> {
        self.0.pulse(switch)
    }

    fn handle(&mut self, now: Now, input: Input) -> Result<(), StorageError> {
        let input = match self.tap() {
            Some(tap) => tap.input(input),
            None => input,
        };
        let allowed = self.meter().begin(&input, |key| self.tap().is_some_and(|tap| tap.keeps_versions(key)));
        let began = matches!(input, Input::Request { .. }).then(|| self.0.store().3.budget.spent());
        self.0.handle(now, input)?;
        if let Some(began) = began {
            self.0.store_mut().3.request_ended(began);
        }
        self.tap()
            .zip(self.meter().judge(allowed))
            .into_iter()
            .for_each(|(tap, finding)| tap.report(finding));
        // Earlier inputs of this turn may have moved the clock beyond the stored one.
        let wall = now.wall.max(reknit::internals::model::WallTime(self.0.clock().millis));
        self.tap()
            .map_or(Ok(()), |tap| tap.handled(Now { wall, ..now }, self.store(), self.meter().rows_read()))
    }

    fn flush(&mut self, now: Now) -> Result<Flushed, StorageError> {
        let mut flushed = self.0.flush(now)?;
        let (work, finding) = self.0.store_mut().3.end_turn();
        flushed.persist_takes += work.time;
        assert!(!self.store().has_unpersisted(), "a turn is durable before its outputs leave");
        if let Some(tap) = self.tap() {
            tap.worked(work);
            finding.into_iter().for_each(|finding| tap.report(finding));
            tap.handled(now, self.store(), 0)?;
            tap.flushed(now, self.store(), &flushed.outputs);
        }
        Ok(flushed)
    }

    fn next_wakeup(&self) -> Option<Instant> {
        self.0.next_wakeup()
    }

    fn start_disk_full(&mut self, now: Now, until: Instant) {
        self.0.start_disk_full(now, until);
    }
}
