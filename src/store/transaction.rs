//! A transaction: reads that see its own writes, and writes that become one request to the node.
//!
//! Its code never waits. A key that it cannot read at once counts as absent and is noted as missing. The result of such a
//! run is discarded, and the code runs again once the keys are fetched.

mod counts;
mod elements;
mod evict;
mod majority;
mod owners;
mod partial;
mod place;
mod ranges;
mod removals;
mod row_walk;

use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use uuid::Uuid;

pub(crate) use self::elements::Collection;
use self::owners::OpenCollection;
pub(crate) use self::partial::ElementNeed;
pub(crate) use self::place::RemoteCaller;
pub(crate) use self::ranges::ElementRange;
use super::disk;
use super::error::{Cause, StoreError};
use super::holds::AwayKeys;
use super::key_edit::{KeyEdit, LiveValue, NumberIncrement};
use super::read_meter::ReadMeter;
use super::row::KeyRow;
use super::scan::Visit;
use super::span::{KeySpan, Position};
use super::state::Store;
use crate::collections::KeyHead;
use crate::model::collection::CollectionKind;
use crate::model::keeper::KeeperRole;
use crate::model::procedure::{RecordPart, TurnReader};
use crate::model::steps::{
    AtomicStep, StepAction, StepCondition, TRANSACTION_BYTES_MAX, TRANSACTION_STEPS_MAX,
};
use crate::model::turn_budget::TurnBudget;
use crate::model::{Condition, Dot, Key, KeyRecord, Request, Row, Version, WallTime, WriteClock, row};
use crate::protocol::gate::known_part;
use crate::storage::rows::evidence::{self, KeyHash};
use crate::storage::rows::{self, Record};
use crate::storage::{Read, Table};

/// Maximum number of bytes that a transaction reads. The node does nothing else meanwhile.
const READ_BYTES_MAX: usize = 1 << 30;
/// A transaction counts one row for each so many bytes that it reads.
const PROGRESS_BYTES: usize = 64 << 10;
/// The memory that one change takes until its turn is durable, however short it is on the wire: its edit, its step, its rows and its push.
const CHANGE_BYTES: usize = 2048;
/// The memory that an element takes while it is sorted, beside its bytes.
const SORTED_BYTES: usize = 256;
/// This many changes fit into the smallest budget.
const FEW_CHANGES: usize = 16_384;
/// Maximum number of rows that the listings of a transaction read.
const LISTED_ROWS_MAX: usize = 200_000;

/// The keys that were read before a run.
pub(super) type FetchedKeys = BTreeMap<Key, FetchedKey>;

/// Keys with the types of their collections.
type ListedTypes = BTreeMap<Key, Option<CollectionKind>>;

pub(super) struct FetchedKey {
    pub values: Vec<Version>,
    /// See [`KeyRow::needs_delete`]. It takes another request, so only a run that misses it gets it.
    pub needs_delete: Option<bool>,
    /// Whether its record is corrupt. Only a delete can do without its values.
    pub is_corrupt: bool,
}

/// The place from which a transaction reads.
pub(super) enum TransactionSource<'a> {
    /// Nowhere: writes that need no old value go straight to the node.
    Blind,
    /// A durable snapshot, for code that only reads.
    Disk { disk: &'a dyn Read },
    /// The current turn of the node.
    Turn(&'a mut dyn TurnReader),
}

/// The result of one run of a transaction's code.
pub(super) enum TransactionEnd {
    /// It needs these keys, or the node's turn.
    Missing(BTreeSet<Key>),
    Failed(StoreError),
    /// Its writes, if it has any.
    Planned(Option<Request>),
}

/// The state of a key, for the question whether it changes.
#[derive(Clone, PartialEq, Eq, Debug, serde::Serialize, serde::Deserialize)]
pub(crate) struct KeyMark {
    tag: Option<Uuid>,
    /// With [`ABSENT_SINCE`], the key has none, and this is the time of the mark.
    deadlines: Vec<Option<WallTime>>,
    /// These also reveal a key that was written and deleted again.
    dots: Option<Vec<Dot>>,
    /// The last change of its collection, as a place in the change log of one node. With [`ABSENT_SINCE`], it has none.
    changed_at: Option<u64>,
}

/// This bit turns `changed_at` into the end of the log at which a key had no collection. A mark is a wire format, so it gets no new field.
const ABSENT_SINCE: u64 = 1 << 63;
/// Maximum number of later changes among which a transaction looks for those of a watched key. Beyond it, the key counts as changed.
const WATCHED_CHANGES_MAX: usize = 1 << 18;

impl KeyMark {
    pub(super) fn has_row(&self) -> bool {
        self.dots.is_some()
    }

    pub(super) fn with_row(self, stored: &[Version]) -> KeyMark {
        KeyMark { dots: Some(stored.iter().map(|version| version.dot).collect()), ..self }
    }
}

/// Reads and writes that take effect together on one node, or not at all.
pub(crate) struct KeyTransaction<'a> {
    store: &'a Store,
    source: TransactionSource<'a>,
    fetched: &'a FetchedKeys,
    now: OnceCell<WallTime>,
    /// The state in which keys were read, if it can change before the writes.
    conditions: BTreeMap<Key, StepCondition>,
    edits: BTreeMap<Key, KeyEdit>,
    collections: BTreeMap<Key, OpenCollection>,
    /// See [`KeyTransaction::require_keeper`].
    queues: BTreeSet<Key>,
    /// See [`KeyTransaction::make_conditional`].
    condition_role: Option<KeeperRole>,
    /// The keys that it has read or written, and those of this node's transactions that run elsewhere.
    used: Vec<Key>,
    away: &'a [AwayKeys],
    caller: Option<Arc<RemoteCaller>>,
    missing: Option<BTreeSet<Key>>,
    failure: Option<StoreError>,
    /// Whether the next key that is read belongs to a command that may write.
    may_write: bool,
    /// Whether the current command may write.
    is_writing: bool,
    has_exact_deadlines: bool,
    /// The deadlines of the values that it has read under placement rules. A write that keeps one must not move it.
    read_deadlines: BTreeSet<WallTime>,
    /// The need of the current command.
    need: ElementNeed,
    /// A key of such a command, if the node refuses its writes.
    refused: Option<Key>,
    meter: ReadMeter,
    read_bytes: usize,
    written_bytes: usize,
    listed_rows: usize,
}

impl<'a> KeyTransaction<'a> {
    pub(super) fn new(
        store: &'a Store,
        source: TransactionSource<'a>,
        fetched: &'a FetchedKeys,
        away: &'a [AwayKeys],
    ) -> Self {
        KeyTransaction {
            store,
            source,
            fetched,
            now: OnceCell::new(),
            conditions: BTreeMap::new(),
            edits: BTreeMap::new(),
            collections: BTreeMap::new(),
            queues: BTreeSet::new(),
            condition_role: None,
            used: Vec::new(),
            away,
            caller: None,
            missing: None,
            failure: None,
            may_write: false,
            is_writing: false,
            has_exact_deadlines: false,
            read_deadlines: BTreeSet::new(),
            need: ElementNeed::All,
            refused: None,
            meter: ReadMeter::default(),
            read_bytes: 0,
            written_bytes: 0,
            listed_rows: 0,
        }
    }

    /// The hybrid time. It stands still during a transaction.
    pub fn now(&self) -> WallTime {
        *self.now.get_or_init(|| match &self.source {
            TransactionSource::Blind => self.store.now(),
            TransactionSource::Disk { disk, .. } => {
                // A read of a key reports a broken disk.
                let wall = self.store.now();
                disk::read_millis(*disk, wall).map_or(wall, WallTime)
            }
            TransactionSource::Turn(reader) => WallTime(reader.millis()),
        })
    }

    /// The clock of a turn that is far ahead of its peers. Code in a turn may write, so it sees the values that live for them.
    fn clock_ahead(&self) -> Option<WriteClock> {
        let TransactionSource::Turn(reader) = &self.source else { return None };
        Some(reader.write_clock()).filter(|clock| clock.is_ahead())
    }

    /// The budget of the turn in which the code runs.
    pub fn budget(&self) -> Option<&Arc<TurnBudget>> {
        if let TransactionSource::Turn(reader) = &self.source { reader.budget() } else { None }
    }

    /// Makes the deadlines that the code writes exact to the millisecond. It then runs in the turn of a node that holds their keys,
    /// because a request carries only the time that is left.
    pub fn require_exact_deadlines(&mut self) {
        self.has_exact_deadlines = true;
        if matches!(self.source, TransactionSource::Blind) {
            self.missing.get_or_insert_default();
        }
    }

    /// Tells whether the next command may write. A node that takes no writes then refuses it, even if it would change nothing.
    pub fn begin_command(&mut self, may_write: bool, need: ElementNeed) {
        (self.may_write, self.is_writing, self.need) = (may_write, may_write, need);
    }

    pub(super) fn set_meter(&mut self, meter: ReadMeter) {
        self.meter = meter;
    }

    /// Counts work that brings this many bytes into memory. Fails if the code has to run elsewhere for that.
    pub fn count_effort(&mut self, bytes: usize) -> Result<(), StoreError> {
        self.meter.count(bytes).map_err(|error| self.fail(error))
    }

    /// Discards all writes, and makes this error the result. Returns it.
    pub fn fail(&mut self, error: StoreError) -> StoreError {
        self.failure.get_or_insert(error).clone()
    }

    /// Fails at once if a command that will make at least this many changes would fail at their end.
    pub fn expect_changes(&mut self, count: u64) -> Result<(), StoreError> {
        self.check_changes(usize::try_from(count).unwrap_or(usize::MAX)).map_err(|error| self.fail(error))
    }

    /// Fails at once if the `memory` of this node has no room to sort this many elements.
    pub fn expect_sorted(&self, count: u64) -> Result<(), StoreError> {
        let count_max = self.store.byte_budget().pipeline_bytes_max() / SORTED_BYTES;
        if count <= count_max as u64 {
            return Ok(());
        }
        let text = format!(
            "with its setting `memory`, this node can sort {count_max} elements; nothing was changed"
        );
        Err(StoreError::new(Cause::TooLarge(count_max), text))
    }

    /// Fails if one transaction cannot make this many changes, on any node or within the `memory` of this one.
    fn check_changes(&self, count: usize) -> Result<(), StoreError> {
        if count > TRANSACTION_STEPS_MAX {
            return Err(too_large());
        }
        if count <= FEW_CHANGES {
            return Ok(());
        }
        let count_max = self.store.byte_budget().pipeline_bytes_max() / CHANGE_BYTES;
        if count <= count_max {
            return Ok(());
        }
        let text = format!(
            "with its setting `memory`, this node can make {count_max} changes in one command; nothing was changed"
        );
        Err(StoreError::new(Cause::TooLarge(count_max), text))
    }

    /// The number of keys and elements that it has changed so far.
    #[cfg(feature = "lua")]
    pub fn changes(&self) -> usize {
        self.edits.len()
    }

    /// Whether nothing that the code still does can count.
    pub fn has_failed(&self) -> bool {
        self.failure.is_some()
    }

    /// The value of a key. Fails if it has several, or a collection.
    pub fn get(&mut self, key: &Key) -> Result<Option<LiveValue>, StoreError> {
        match self.string(key, RecordPart::Whole)? {
            None if self.collection_head(key)?.is_some() => Err(StoreError::wrong_type()),
            value => Ok(value),
        }
    }

    /// The type, the size and the deadline of a key. Fails if it has several values.
    pub fn describe(&mut self, key: &Key) -> Result<Option<KeyHead>, StoreError> {
        self.head(key, RecordPart::Whole)
    }

    /// Like [`KeyTransaction::describe`], but reads no large value, and gives 0 as its size.
    pub fn outline(&mut self, key: &Key) -> Result<Option<KeyHead>, StoreError> {
        self.head(key, RecordPart::Head)
    }

    fn head(&mut self, key: &Key, part: RecordPart) -> Result<Option<KeyHead>, StoreError> {
        match self.string(key, part)? {
            Some(value) => {
                Ok(Some(KeyHead { kind: None, len: value.bytes.len() as u64, deadline: value.deadline }))
            }
            None => self.collection_head(key),
        }
    }

    fn string(&mut self, key: &Key, part: RecordPart) -> Result<Option<LiveValue>, StoreError> {
        // A change of the deadline alone may not have read the value.
        let renewal = self.edits.get(key).filter(|edit| edit.is_only_deadline()).map(KeyEdit::deadline);
        if let (Some(edit), None) = (self.edits.get(key), renewal) {
            let value = edit.value.clone();
            self.count_read(value.as_ref().map_or(0, |value| value.bytes.len()))?;
            return Ok(value);
        }
        let mut values = self.read(key, part)?;
        if values.len() > 1 {
            return Err(StoreError::siblings(key, values.len()));
        }
        let Some(mut value) = values.pop().map(LiveValue::from) else { return Ok(None) };
        if let Some(clock) = self.clock_ahead() {
            // A write that keeps a deadline of the past would be a delete.
            value.deadline = value.deadline.map(|end| clock.own_deadline(end));
        }
        Ok(Some(LiveValue { deadline: renewal.unwrap_or(value.deadline), ..value }))
    }

    /// Whether a key has a value, several, or a collection.
    pub fn exists(&mut self, key: &Key) -> Result<bool, StoreError> {
        Ok(self.has_string(key)? || self.collection_head(key)?.is_some())
    }

    fn has_string(&mut self, key: &Key) -> Result<bool, StoreError> {
        match self.edits.get(key) {
            Some(edit) => Ok(edit.value.is_some()),
            None => Ok(!self.read(key, RecordPart::Head)?.is_empty()),
        }
    }

    /// Whether a key was neither written nor has expired since [`Store::mark`].
    pub fn is_unchanged(&mut self, key: &Key, mark: &KeyMark) -> Result<bool, StoreError> {
        let now = self.mark(key)?;
        // Garbage collection removes dots, which is no change.
        let has_new_dot =
            now.dots.iter().flatten().any(|dot| mark.dots.as_ref().is_some_and(|dots| !dots.contains(dot)));
        let has_same_rest = match mark.changed_at {
            Some(end) if end & ABSENT_SINCE != 0 => {
                let since = mark.deadlines.first().copied().flatten();
                now.changed_at.is_none()
                    && !self.may_have_had_elements(key, end & !ABSENT_SINCE, since)?
                    && !self.has_collected_since(key, since)?
            }
            changed_at => now.changed_at == changed_at && now.deadlines == mark.deadlines,
        };
        Ok(now.tag == mark.tag && has_same_rest && !has_new_dot)
    }

    /// Whether a delete from this time or later was collected in the group of a key. A key that came and went has left no trace then.
    fn has_collected_since(&self, key: &Key, since: Option<WallTime>) -> Result<bool, StoreError> {
        let latest = self.with_rows(key, |rows| rows::gc_watermark(rows, rows::chunk(key)))?;
        Ok(latest.zip(since).is_none_or(|(latest, since)| latest.millis >= since.0))
    }

    /// Whether an element of a key was written after a place of the change log. An emptied collection leaves only its tombstones.
    ///
    /// Those of a large removal are written late. They keep the timestamps of their elements, which were gone before the time `since`.
    fn may_have_had_elements(
        &mut self,
        key: &Key,
        after: u64,
        since: Option<WallTime>,
    ) -> Result<bool, StoreError> {
        let look = |rows: &dyn Read| {
            let (first, end) = (key.head(), key.row(u8::MAX, &[]));
            let range = (Bound::Included(first.as_bytes()), Bound::Excluded(end.as_bytes()));
            if rows.scan(Table::Records, range, 1, false)?.is_empty() {
                return Ok(false);
            }
            let later = rows::log_entries(rows, after, WATCHED_CHANGES_MAX)?;
            let is_own = |row: &Key| row.element().is_some() && row.owner().as_ref() == Some(key);
            let was_gone = |it: &Version| it.tombstone && Some(WallTime(it.stamp.millis)) < since;
            for entry in later.iter().filter(|entry| is_own(&entry.key)) {
                let record = rows::record(rows, &entry.key)?;
                if !record.is_sound() || !record.versions().iter().all(was_gone) {
                    return Ok(true);
                }
            }
            Ok(later.len() == WATCHED_CHANGES_MAX)
        };
        Ok(self.with_rows(key, look)?.unwrap_or(true))
    }

    /// Like [`KeyTransaction::mark`], but also reveals later changes that undo each other. Only a holder of the key can see these.
    pub(super) fn watch(&mut self, key: &Key) -> Result<KeyMark, StoreError> {
        if !self.has_replica_of(key)? {
            return Err(self.fail(StoreError::lacking(key)));
        }
        let mark = self.mark(key)?;
        if mark.tag.is_some() || mark.changed_at.is_some() {
            return Ok(mark);
        }
        let last_change = |rows: &dyn Read| {
            let last = rows.scan(Table::Log, (Bound::Unbounded, Bound::Unbounded), 1, true)?.pop();
            Ok(last.and_then(|(at, _)| at.first_chunk().copied()).map_or(0, u64::from_be_bytes))
        };
        let Some(end) = self.with_rows(key, last_change)? else { return Ok(mark) };
        Ok(KeyMark { changed_at: Some(end | ABSENT_SINCE), deadlines: vec![Some(self.now())], ..mark })
    }

    /// The state of a key before the transaction.
    pub fn mark(&mut self, key: &Key) -> Result<KeyMark, StoreError> {
        let (row, values) = (self.local_row(key, RecordPart::Head)?, self.read(key, RecordPart::Head)?);
        let is_shown = values.is_empty() && self.collection_head(key)?.is_some();
        Ok(KeyMark {
            tag: row::tag(&values),
            deadlines: values.iter().map(|version| version.expires_at).collect(),
            dots: row.map(|row| row.versions().iter().map(|version| version.dot).collect()),
            changed_at: self.collections.get(key).filter(|_| is_shown).map(|open| open.stored.changed_at),
        })
    }

    /// Replaces all values of a key. A deadline in the past deletes it.
    pub fn put(&mut self, key: &Key, value: LiveValue) -> Result<(), StoreError> {
        if value.deadline.is_some_and(|deadline| deadline <= self.now()) {
            return self.delete(key).map(drop);
        }
        self.store.check_value(&value.bytes, &value.content_type, self.time_until(value.deadline))?;
        if value.deadline.is_some_and(|deadline| self.read_deadlines.contains(&deadline)) {
            self.require_exact_deadlines();
        }
        if self.store.keeps_unread(key) {
            self.exists(key)?;
        }
        self.forget_elements(key);
        self.edit(key, KeyEdit::put(value))
    }

    /// Deletes a key. Returns whether it had a value.
    pub fn delete(&mut self, key: &Key) -> Result<bool, StoreError> {
        let is_corrupt =
            !self.edits.contains_key(key) && self.fetched.get(key).is_some_and(|it| it.is_corrupt);
        let exists = is_corrupt || self.has_string(key)?;
        let had_collection = self.delete_collection(key)?;
        if exists || !self.edits.contains_key(key) && self.needs_delete(key)? {
            self.edit(key, KeyEdit::delete())?;
        }
        Ok(exists || had_collection)
    }

    /// Whether another node may have renewed a value that has expired here, even one that this node has collected since.
    fn needs_delete(&mut self, key: &Key) -> Result<bool, StoreError> {
        let known = match self.local_row(key, RecordPart::Head)? {
            Some(row) => Some(row.needs_delete() || row.versions().is_empty() && self.was_collected(key)?),
            None => self.fetched.get(key).and_then(|fetched| fetched.needs_delete),
        };
        if known.is_none() {
            self.missing.get_or_insert_default().insert(key.clone());
        }
        Ok(known == Some(true))
    }

    fn was_collected(&self, key: &Key) -> Result<bool, StoreError> {
        Ok(self.with_rows(key, |rows| evidence::deleted_at(rows, KeyHash::of(key)))?.flatten().is_some())
    }

    /// Adds to the number in a key, and returns the sum as text. Increments of all nodes add up.
    ///
    /// In a blind run, the sum is only in the node's reply.
    pub fn add(&mut self, key: &Key, increment: NumberIncrement) -> Result<Bytes, StoreError> {
        let old = if matches!(self.source, TransactionSource::Blind) { None } else { self.get(key)? };
        let sum = increment.sum(old.as_ref())?;
        if old.is_none() && self.collections.contains_key(key) {
            // The node checks an increment against the collection as it was before the transaction.
            self.forget_elements(key);
            self.edit(key, KeyEdit::delete())?;
        }
        self.change(key, old, |edit| edit.add(increment, sum.clone()))?;
        Ok(sum)
    }

    /// Changes the deadline of a key that has a value. A deadline in the past deletes it.
    pub fn expire(&mut self, key: &Key, deadline: Option<WallTime>) -> Result<(), StoreError> {
        if deadline.is_some_and(|deadline| deadline <= self.now()) {
            return self.delete(key).map(drop);
        }
        self.store.check_value(&[], "", self.time_until(deadline))?;
        let Some(old) = self.string(key, RecordPart::Head)? else {
            return self.collection_head(key)?.map_or(Ok(()), |_| self.set_life(key, deadline));
        };
        self.change(key, Some(old), |edit| edit.expire(deadline))
    }

    /// Shows `visit` the keys of a span that have a value, in order. Returns the next one if it ends the listing.
    pub fn list(
        &mut self,
        mut span: KeySpan,
        with_expired: bool,
        mut visit: impl FnMut(Key, Option<CollectionKind>) -> Result<Visit, StoreError>,
    ) -> Result<Option<Key>, StoreError> {
        self.store.check_settings().map_err(|error| self.fail(error))?;
        let mut is_full = false;
        while !span.is_empty() {
            let (keys, mut last) = self.next_keys(&span, with_expired)?;
            for (key, kind) in keys {
                if is_full {
                    return Ok(Some(key));
                }
                let visited = visit(key, kind)?;
                is_full = visited.is_full;
                if let Some(group) = visited.group {
                    last = Some(Position::Group(group));
                    break;
                }
            }
            let Some(last) = last else { break };
            span = span.after(Some(&last));
        }
        Ok(None)
    }

    /// The first keys of a span with a value, and the place up to which they are complete, unless that is its end.
    fn next_keys(
        &mut self,
        span: &KeySpan,
        with_expired: bool,
    ) -> Result<(ListedTypes, Option<Position>), StoreError> {
        let query = span.query(0);
        let rows = match &mut self.source {
            TransactionSource::Turn(reader) => reader.rows(query.from, query.to, with_expired),
            TransactionSource::Blind | TransactionSource::Disk { .. } => None,
        };
        let Some(rows) = rows else {
            let text = "with placement rules, a transaction or script cannot list keys";
            let is_placed = self.store.is_partitioned();
            return Err(if is_placed {
                StoreError::new(Cause::Argument, text)
            } else {
                StoreError::filling()
            });
        };
        self.listed_rows += rows.len() + self.edits.len() / 64 + 1;
        if self.listed_rows > LISTED_ROWS_MAX {
            let text = format!("a transaction or script can list at most {LISTED_ROWS_MAX} keys");
            return Err(self.fail(StoreError::new(Cause::TooLarge(LISTED_ROWS_MAX), text)));
        }
        self.count_read(
            rows.iter().flat_map(|(_, versions)| versions.iter().flatten()).map(Version::size).sum(),
        )?;
        let last = rows.last().map(|(key, _)| key.clone());
        let row =
            |(key, versions)| KeyRow::of(KeyRecord { key, versions }, &self.store.0.policies, self.now().0);
        let is_listed =
            |row: &KeyRow| row.exists() || with_expired && (row.needs_delete() || row.key.is_head());
        let named = |row: KeyRow| {
            (
                row.key.owner().unwrap_or(row.key.clone()),
                row.versions().first().and_then(|it| KeyHead::of(it).kind),
            )
        };
        let mut keys: ListedTypes = rows.into_iter().map(row).filter(is_listed).map(named).collect();
        keys.retain(|key, _| {
            !self.edits.contains_key(key) && (with_expired || !self.collections.contains_key(key))
        });
        let is_covered = |key: &Key| span.contains(key) && last.as_ref().is_none_or(|last| key <= last);
        let edited = self.edits.keys().filter(|key| key.row_part().is_none()).chain(self.collections.keys());
        for key in Vec::from_iter(edited.filter(|key| is_covered(key)).cloned()) {
            keys.extend(self.outline(&key)?.map(|head| (key, head.kind)));
        }
        let place = |last: Key| match last.owner() {
            Some(owner) => Position::Group(owner.head().as_bytes().to_vec()),
            None => Position::Key(last.as_bytes().to_vec()),
        };
        Ok((keys, last.map(place)))
    }

    /// The live values before the transaction.
    fn read(&mut self, key: &Key, part: RecordPart) -> Result<Vec<Version>, StoreError> {
        if std::mem::take(&mut self.may_write)
            && matches!(&self.source, TransactionSource::Turn(reader) if reader.refuses_writes(key))
        {
            self.refused = Some(key.clone());
            return Err(self.fail(StoreError::new(Cause::Internal, "this node takes no writes now")));
        }
        let values = match (self.local_row(key, part)?, self.fetched.get(key)) {
            (Some(row), _) => row.into_values()?,
            (None, Some(fetched)) if fetched.is_corrupt => return Err(self.fail(StoreError::corrupt(key))),
            (None, Some(fetched)) if fetched.values.is_empty() => self.written_since_fetch(key)?,
            (None, Some(fetched)) => fetched.values.clone(),
            (None, None) => {
                self.leave_part_to_turn(key)?;
                self.missing.get_or_insert_default().insert(key.clone());
                Vec::new()
            }
        };
        if values.is_empty() {
            self.store.check_settings().map_err(|error| self.fail(error))?;
        }
        self.count_read(values.iter().map(Version::size).sum())?;
        if self.store.is_partitioned() {
            self.read_deadlines.extend(values.iter().filter_map(|version| version.expires_at));
        }
        // The tag of concurrent values lets a write replace them.
        if matches!(self.source, TransactionSource::Turn(_))
            && (self.store.is_partitioned() || !self.fetched.is_empty() || self.store.keeps_unread(key))
        {
            let condition = row::tag(&values).map_or(StepCondition::Absent, StepCondition::Matches);
            self.conditions.insert(key.clone(), condition);
        }
        Ok(values)
    }

    /// The row of a key, if the source can tell it at once.
    fn local_row(&mut self, key: &Key, part: RecordPart) -> Result<Option<KeyRow>, StoreError> {
        self.note_use(key);
        let store = self.store;
        let record = match &mut self.source {
            TransactionSource::Blind => None,
            // A long history takes time to read, and must not delay other clients.
            TransactionSource::Disk { .. } if store.policy(key).is_history() => None,
            TransactionSource::Disk { disk } => match store.0.placement.number_of_key(key.as_bytes()) {
                Some(number) => store.placed_record(*disk, number, key, part)?,
                None => known_part(*disk, key, store.policy(key), part)?.ok(),
            },
            TransactionSource::Turn(reader) => {
                reader.versions(key, part).map(|versions| match versions.is_empty() {
                    true => Record::Absent,
                    false => Record::Row(Row { versions }),
                })
            }
        };
        let record = if record.is_some() { record } else { self.partial_record(key)? };
        let row = record.map(|record| self.row_of(key, record));
        row.iter().try_for_each(|row| self.note_majority_read(row))?;
        Ok(row)
    }

    /// The value that this node has for a key which was fetched as absent. A value with a deadline stays in doubt while the node
    /// catches up, and no condition would keep a command from writing elements behind it.
    fn written_since_fetch(&self, key: &Key) -> Result<Vec<Version>, StoreError> {
        if !matches!(self.source, TransactionSource::Turn(_)) || self.store.policy(key).keeps_concurrent() {
            return Ok(Vec::new());
        }
        match self.with_rows(key, |disk| rows::record(disk, key))?.filter(Record::is_sound) {
            Some(record) => self.row_of(key, record).into_values(),
            None => Ok(Vec::new()),
        }
    }

    fn row_of(&self, key: &Key, record: Record) -> KeyRow {
        let millis = match self.clock_ahead() {
            _ if !KeyRow::may_expire(&record) => 0,
            Some(clock) => clock.millis_for(record.versions()),
            None => self.now().0,
        };
        KeyRow::new(key.clone(), record, &self.store.0.policies, millis)
    }

    fn count_read(&mut self, bytes: usize) -> Result<(), StoreError> {
        self.count_effort(bytes)?;
        self.count_bytes(bytes)
    }

    /// Counts bytes whose effort is counted already.
    fn count_bytes(&mut self, bytes: usize) -> Result<(), StoreError> {
        self.read_bytes += bytes;
        if self.read_bytes <= READ_BYTES_MAX {
            // Reads of the transaction's own writes reach no store, but the node must show that it works.
            if self.read_bytes % PROGRESS_BYTES < bytes {
                self.budget().inspect(|budget| budget.spend(1, 0));
            }
            return Ok(());
        }
        let text = "a command, transaction or script can read at most 1 GiB; nothing was changed";
        Err(self.fail(StoreError::new(Cause::TooLarge(READ_BYTES_MAX), text)))
    }

    /// Continues the edit of a key, or begins one from its stored value.
    fn change(
        &mut self,
        key: &Key,
        old: Option<LiveValue>,
        change: impl FnOnce(&mut KeyEdit),
    ) -> Result<(), StoreError> {
        let earlier = self.edits.remove(key).inspect(|edit| self.written_bytes -= edit.size(key));
        let mut edit = earlier.unwrap_or_else(|| KeyEdit::of(old));
        change(&mut edit);
        self.edit(key, edit)
    }

    fn edit(&mut self, key: &Key, edit: KeyEdit) -> Result<(), StoreError> {
        self.note_use(key);
        self.written_bytes += edit.size(key);
        self.written_bytes -= self.edits.insert(key.clone(), edit).map_or(0, |earlier| earlier.size(key));
        if self.written_bytes > TRANSACTION_BYTES_MAX {
            return Err(self.fail(too_large()));
        }
        self.expect_changes(self.edits.len() as u64)
    }

    fn time_until(&self, deadline: Option<WallTime>) -> Option<Duration> {
        deadline.map(|deadline| Duration::from_millis(deadline.0.saturating_sub(self.now().0)))
    }

    /// Ends the run.
    pub(super) fn end(&mut self) -> TransactionEnd {
        if let Some(key) = self.refused.take() {
            // The node answers this write with its reason. No tag is in the empty list, so it could change nothing.
            return TransactionEnd::Planned(Some(super::requests::delete(
                key,
                Condition::Matches(Vec::new()),
            )));
        }
        let wait = self.hold_wait();
        let end = match (self.missing.take(), self.failure.take()) {
            (_, Some(error)) if error.needs_keeper().is_some() => TransactionEnd::Failed(error),
            // The keeper has the keys, so they need not be fetched.
            (Some(_), _)
                if self.queues.is_empty()
                    && let Err(error) = self.check_conditions() =>
            {
                TransactionEnd::Failed(error)
            }
            (Some(keys), _) => TransactionEnd::Missing(keys),
            (None, Some(error)) => TransactionEnd::Failed(error),
            (None, None) => self.request().map_or_else(TransactionEnd::Failed, TransactionEnd::Planned),
        };
        self.detour(&end, wait).map_or(end, |detour| TransactionEnd::Failed(detour.into()))
    }

    fn request(&mut self) -> Result<Option<Request>, StoreError> {
        self.check_queues()?;
        self.check_conditions()?;
        if self.edits.is_empty() {
            return Ok(None);
        }
        self.prepare_majority_write()?;
        let (edits, mut conditions) = (std::mem::take(&mut self.edits), std::mem::take(&mut self.conditions));
        let mut edits = Vec::from_iter(edits);
        let needs_clock = self.has_exact_deadlines && self.store.is_partitioned();
        if !self.collections.is_empty() || needs_clock {
            // No condition covers a collection or the time, so the steps must run in this turn.
            let mut keys = edits
                .iter()
                .map(|(key, _)| key)
                .filter(|key| key.row_part().is_none())
                .chain(conditions.keys());
            keys.try_for_each(|key| {
                self.with_rows(key, |_| Ok(()))?.ok_or_else(|| StoreError::lacking(key))
            })?;
            conditions.retain(|key, _| !self.collections.contains_key(key) || self.store.keeps_unread(key));
            // A peer that has an item of a queue, and all earlier writes of this process, has the rest of its job.
            edits.sort_by_key(|(key, edit)| key.element().map(|(kind, _)| (edit.value.is_none(), kind)));
        }
        let mut steps = Vec::with_capacity(edits.len());
        for (key, edit) in edits {
            let mut condition = conditions.remove(&key);
            let ttl = self.time_until(edit.deadline());
            steps.extend(edit.into_actions(ttl).map(|action| AtomicStep {
                key: key.clone(),
                condition: condition.take().unwrap_or(StepCondition::None),
                action,
            }));
        }
        let check = |(key, condition)| AtomicStep { key, condition, action: StepAction::Check };
        steps.extend(conditions.into_iter().map(check));
        if steps.len() == 1 && !steps[0].key.names_ranges() {
            return Ok(steps.pop().map(super::key_edit::single_request));
        }
        let bytes: usize = steps.iter().map(AtomicStep::size).sum();
        if steps.len() > TRANSACTION_STEPS_MAX || bytes > TRANSACTION_BYTES_MAX {
            return Err(too_large());
        }
        Ok(Some(Request::Atomic { steps }))
    }
}

fn too_large() -> StoreError {
    let text = format!(
        "a transaction or script can make {TRANSACTION_STEPS_MAX} changes of {} MiB together; nothing was changed",
        TRANSACTION_BYTES_MAX >> 20
    );
    StoreError::new(Cause::TooLarge(TRANSACTION_BYTES_MAX), text)
}
