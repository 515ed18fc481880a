//! Lets a procedure read the rows of a node inside a turn.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::ops::Bound;
use std::sync::Arc;

use bytes::Bytes;

use super::{Node, scan};
use crate::model::keeper::KeeperRole;
use crate::model::procedure::{Procedure, RecordPart, TurnReader};
use crate::model::turn_budget::TurnBudget;
use crate::model::{Ack, Key, NodeId, Now, Origin, PartitionId, RecordQuery, Request, Version, WriteClock};
use crate::protocol::gate::known_part;
use crate::protocol::link::LinkView;
use crate::storage::partition::PartitionReader;
use crate::storage::rows::Record;
use crate::storage::rows::walk::RecordNeed;
use crate::storage::{Range, RawRow, Read, Storage, StorageError, Table};

/// Number of rows that a procedure reads at a time.
const ROWS_AT_A_TIME: u32 = 256;

/// The last needed sequence number of each origin in each partition.
pub(crate) type NeededWrites = BTreeMap<(PartitionId, Origin), u64>;

/// The rows that a procedure can read.
pub(crate) trait ProcedureRows {
    /// The record of a key, unless it is in doubt.
    fn record(&self, key: &Key, part: RecordPart) -> Result<Option<Record>, StorageError>;

    /// Whether this node refuses all writes of a key now.
    fn refuses_writes(&self, key: &Key) -> bool;

    /// The store, if it has all keys of the cluster.
    fn all_keys(&self) -> Option<&dyn Read>;

    /// Whether a listing of these may pass over chunks by their stored outlooks.
    fn has_current_outlooks(&self) -> bool {
        false
    }

    /// The store, and the partition of a key.
    fn place_of(&self, key: &Key) -> (&dyn Read, PartitionId);

    /// See [`TurnReader::serves`].
    fn serves_rows(&self, key: &Key) -> bool;

    /// See [`TurnReader::is_cut_off`].
    fn is_cut_off(&self, key: &Key) -> bool;

    /// See [`TurnReader::keeps`]. Adds the writes to other partitions that an item needs.
    fn keeps(&self, millis: u64, key: &Key, needs: &mut NeededWrites) -> Result<bool, StorageError>;

    /// See [`TurnReader::undecided`].
    fn undecided<'k>(&self, keys: &'k [Key], role: KeeperRole) -> Option<&'k Key>;

    /// See [`TurnReader::numbers_alone`].
    fn numbers_alone(&self, key: &Key) -> bool;

    /// See [`TurnReader::is_far_from_keeper`].
    fn has_far_keeper(&self, key: &Key) -> bool;

    fn turn_budget(&self) -> Option<&Arc<TurnBudget>>;

    fn link_view(&self) -> &LinkView;

    fn writers(&self) -> (u64, u64);

    /// See [`TurnReader::removals_max`].
    fn removal_limit(&self) -> u64;

    /// Runs a procedure at a hybrid time, and returns the request that it has planned, and the needs of the items that it wants.
    fn plan(
        &self,
        clock: WriteClock,
        procedure: &Procedure<Request>,
    ) -> Result<(Option<Request>, NeededWrites), StorageError> {
        let mut reader =
            FallibleReader { rows: self, clock, failure: Cell::new(None), needs: RefCell::default() };
        let request = procedure.plan(&mut reader);
        reader.failure.take().map_or(Ok((request, reader.needs.into_inner())), Err)
    }
}

impl<S: Storage> ProcedureRows for Node<S> {
    fn record(&self, key: &Key, part: RecordPart) -> Result<Option<Record>, StorageError> {
        Ok(known_part(&self.cx.store, key, self.cx.replica.policy(key), part)?
            .ok()
            .filter(|_| !self.holds_back(key)))
    }

    fn refuses_writes(&self, _key: &Key) -> bool {
        self.refuses(self.copies(Ack::Local)).is_some()
    }

    fn all_keys(&self) -> Option<&dyn Read> {
        (!self.state().may_lack_keys()).then_some(&self.cx.store as &dyn Read)
    }

    fn has_current_outlooks(&self) -> bool {
        self.cx.replica.chunks().is_saved()
    }

    fn place_of(&self, _key: &Key) -> (&dyn Read, PartitionId) {
        (&self.cx.store, PartitionId::UNPLACED)
    }

    fn serves_rows(&self, key: &Key) -> bool {
        !self.holds_back_rows(key)
    }

    fn is_cut_off(&self, key: &Key) -> bool {
        self.is_cut_off_copy() && !self.holds_back(key)
    }

    fn keeps(&self, _millis: u64, key: &Key, _needs: &mut NeededWrites) -> Result<bool, StorageError> {
        self.may_take(self, key, || self.record(key, RecordPart::Head))
    }

    fn undecided<'k>(&self, keys: &'k [Key], role: KeeperRole) -> Option<&'k Key> {
        keys.first().filter(|_| self.has_kept_conditions() && !self.may_decide(self, role))
    }

    fn numbers_alone(&self, _key: &Key) -> bool {
        self.knows_all_numberers() && self.has_all_grants()
    }

    fn has_far_keeper(&self, _key: &Key) -> bool {
        self.is_far_from_keeper(self, || self.holders(|_| true))
    }

    fn turn_budget(&self) -> Option<&Arc<TurnBudget>> {
        self.cx.store.budget()
    }

    fn link_view(&self) -> &LinkView {
        self.links()
    }

    fn removal_limit(&self) -> u64 {
        self.removals_max()
    }

    fn writers(&self) -> (u64, u64) {
        self.writer_numbers()
    }
}

impl<S: Storage> Node<S> {
    /// The hybrid time against which deadlines are checked.
    pub(crate) fn read_millis(&self, now: Now) -> u64 {
        self.cx.replica.clock().read_millis(now)
    }

    pub(crate) fn write_clock(&self, now: Now) -> WriteClock {
        self.cx.replica.clock().for_writes(now)
    }
}

/// Keeps an error of the disk for the node. The procedure only learns that it cannot read.
struct FallibleReader<'a, R: ?Sized> {
    rows: &'a R,
    clock: WriteClock,
    failure: Cell<Option<StorageError>>,
    needs: RefCell<NeededWrites>,
}

impl<R: ProcedureRows + ?Sized> TurnReader for FallibleReader<'_, R> {
    fn millis(&self) -> u64 {
        self.clock.own
    }

    fn write_clock(&self) -> WriteClock {
        self.clock
    }

    fn budget(&self) -> Option<&Arc<TurnBudget>> {
        self.rows.turn_budget()
    }

    fn versions(&mut self, key: &Key, part: RecordPart) -> Option<Vec<Version>> {
        let record = self.rows.record(key, part).map_err(|error| self.failure.set(Some(error))).ok()??;
        Some(record.row().unwrap_or_default().versions)
    }

    fn refuses_writes(&self, key: &Key) -> bool {
        self.rows.refuses_writes(key)
    }

    fn rows(
        &mut self,
        from: Bound<Bytes>,
        to: Bound<Bytes>,
        with_dead: bool,
    ) -> Option<Vec<(Key, Option<Vec<Version>>)>> {
        let query = RecordQuery { from, to, limit: ROWS_AT_A_TIME, reverse: false };
        let found = scan::needed_records(
            self.rows.all_keys()?,
            &[crate::model::PartitionId::UNPLACED],
            &query,
            RecordNeed {
                live_at: (!with_dead && self.rows.has_current_outlooks()).then_some(self.clock.own),
                folds_at: Some(self.clock.own),
                ..RecordNeed::ALL
            },
            false,
        );
        let (records, _) = found.map_err(|error| self.failure.set(Some(error))).ok()?;
        Some(records.into_iter().map(|record| (record.key, record.versions)).collect())
    }

    fn serves(&self, key: &Key) -> bool {
        self.rows.serves_rows(key)
    }

    fn is_cut_off(&self, key: &Key) -> bool {
        self.rows.is_cut_off(key)
    }

    fn get(&self, key: &Key, table: u8, row: &[u8]) -> Option<Vec<u8>> {
        let (store, partition) = self.rows.place_of(key);
        let found = PartitionReader::new(store, partition).get(Table::ALL[usize::from(table)], row);
        found.map_err(|error| self.failure.set(Some(error))).ok()?
    }

    fn scan(&self, key: &Key, table: u8, range: Range<'_>, limit: usize, reverse: bool) -> Vec<RawRow> {
        let (store, partition) = self.rows.place_of(key);
        let found = PartitionReader::new(store, partition).scan(
            Table::ALL[usize::from(table)],
            range,
            limit,
            reverse,
        );
        found.map_err(|error| self.failure.set(Some(error))).unwrap_or_default()
    }

    fn keeps(&self, key: &Key) -> bool {
        self.rows
            .keeps(self.clock.own, key, &mut self.needs.borrow_mut())
            .map_err(|error| self.failure.set(Some(error)))
            .unwrap_or(false)
    }

    fn undecided<'k>(&self, keys: &'k [Key], role: KeeperRole) -> Option<&'k Key> {
        // A node that takes no writes wins nothing, and tells its client the reason.
        self.rows.undecided(keys, role).filter(|key| !self.rows.refuses_writes(key))
    }

    fn numbers_alone(&self, key: &Key) -> bool {
        self.rows.numbers_alone(key)
    }

    fn is_far_from_keeper(&self, key: &Key) -> bool {
        self.rows.has_far_keeper(key)
    }

    fn has_bulk_for(&self, caller: &NodeId) -> bool {
        self.rows.link_view().has_bulk(caller)
    }

    fn removals_max(&self) -> u64 {
        self.rows.removal_limit()
    }

    fn writer_numbers(&self) -> (u64, u64) {
        self.rows.writers()
    }
}
