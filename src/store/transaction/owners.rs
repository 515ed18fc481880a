//! Whole collections in a transaction: their types, deadlines, deletes and copies.

use std::collections::BTreeMap;

use super::{Collection, ElementRange, KeyTransaction, TransactionSource};
use crate::collections::{
    self, Element, ElementOrder, EntryPlace, KeyHead, Lives, OwnerSummary, Removals, RemovedRange, SectionId,
};
use crate::model::collection::{CollectionKind, LIFE, OWNER_BYTES_MAX, RANGES, STREAM_MARK};
use crate::model::procedure::TurnReader;
use crate::model::{Key, Refusal, Version, WallTime};
use crate::storage::partition::{self, PartitionReader};
use crate::storage::{Range, RawRow, Read, StorageError, Table, rows};
use crate::store::error::{Cause, StoreError};
use crate::store::key_edit::{KeyEdit, LiveValue};

/// A collection that the transaction has met, with its changes.
pub(super) struct OpenCollection {
    pub stored: OwnerSummary,
    /// Whether the stored elements count. If not, they have expired or the transaction has deleted them.
    pub shows_stored: bool,
    pub floor: u64,
    pub deadline: Option<WallTime>,
    /// The time at which the transaction fills it anew, if evicted elements may be left; otherwise 0.
    pub began: u64,
    /// By type.
    pub counts: [u64; 5],
    /// The entries that the transaction adds, or removes.
    pub entries: BTreeMap<SectionId, BTreeMap<EntryPlace, OwnEntry>>,
    /// The removals whose elements still have their rows, and the ranges that the transaction removes.
    pub removals: Removals,
    pub removed: Vec<RemovedRange>,
    /// A row in quarantine. Only a delete can do without it.
    pub damaged: Option<Key>,
    /// Whether this node may lack some of its rows.
    pub is_partial: bool,
}

#[derive(Clone, Copy)]
pub(super) struct OwnEntry {
    pub is_there: bool,
    pub is_stored: bool,
}

impl OpenCollection {
    /// The element in a stored row, unless it has expired or is removed.
    pub fn element_in(
        &self,
        rows: &dyn Read,
        key: &Key,
        versions: &[Version],
    ) -> Result<Option<Element>, StorageError> {
        let Some((element, time)) = Element::of_row(key, versions) else { return Ok(None) };
        let is_gone = time < self.floor
            || self.removed.iter().any(|range| range.contains(key, versions))
            || self.removals.covers(rows, key, versions)?;
        Ok((!is_gone).then_some(element))
    }
}

/// The rows of the replica that serves a key, inside a turn.
struct TurnRows<'a>(&'a dyn TurnReader, &'a Key);

impl Read for TurnRows<'_> {
    fn get(&self, table: Table, key: &[u8]) -> Result<Option<Vec<u8>>, StorageError> {
        Ok(self.0.get(self.1, table as u8, key))
    }

    fn scan(
        &self,
        table: Table,
        range: Range<'_>,
        limit: usize,
        reverse: bool,
    ) -> Result<Vec<RawRow>, StorageError> {
        Ok(self.0.scan(self.1, table as u8, range, limit, reverse))
    }
}

impl<'a> KeyTransaction<'a> {
    /// The collection of a type under a key. It is empty if the key does not exist.
    pub fn collection(&mut self, key: &Key, kind: CollectionKind) -> Result<Collection<'_, 'a>, StoreError> {
        if self.has_string(key)? {
            return Err(StoreError::wrong_type());
        }
        self.open(key, true)?;
        if self.shown(key)?.is_some_and(|head| head.kind != Some(kind)) {
            return Err(StoreError::wrong_type());
        }
        Ok(Collection { transaction: self, owner: key.clone(), kind })
    }

    /// Replaces a key by a copy of another one, of any type and with its deadline.
    pub fn copy(&mut self, from: &Key, to: &Key) -> Result<(), StoreError> {
        let Some(KeyHead { kind: Some(kind), deadline, .. }) = self.describe(from)? else {
            return self.get(from)?.map_or(Ok(()), |value| self.put(to, value));
        };
        let mut source = self.collection(from, kind)?;
        source.expect_changes(source.len())?;
        let elements = source.range(&ElementRange::all(ElementOrder::Scan))?;
        self.delete(to)?;
        let mut target = self.collection(to, kind)?;
        elements.into_iter().try_for_each(|element| target.put(&element.name, element.value).map(drop))?;
        deadline.map_or(Ok(()), |_| self.set_life(to, deadline))
    }

    /// The collection under a key without a string. The holder of a fetched key has none.
    pub(super) fn collection_head(&mut self, key: &Key) -> Result<Option<KeyHead>, StoreError> {
        self.open(key, false)?;
        let Some(mut head) = self.shown(key)? else { return Ok(None) };
        if let Some(kind @ CollectionKind::Stream) = head.kind {
            head.len -= u64::from(
                Collection { transaction: self, owner: key.clone(), kind }.get(STREAM_MARK)?.is_some(),
            );
        }
        Ok(Some(head))
    }

    fn shown(&mut self, key: &Key) -> Result<Option<KeyHead>, StoreError> {
        let Some(open) = self.collections.get(key) else { return Ok(None) };
        match &open.damaged {
            Some(row) => Err(self.fail(StoreError::corrupt(row))),
            None => Ok(KeyHead::of_counts(open.counts, false, open.deadline)),
        }
    }

    /// Reads the summary of a key. Unless the caller needs a collection, a key without elements stays closed.
    fn open(&mut self, key: &Key, is_needed: bool) -> Result<(), StoreError> {
        if self.collections.contains_key(key) {
            return self.check_part(key);
        }
        let stored = match self.with_rows(key, |rows| OwnerSummary::load(rows, key))?.flatten() {
            Some(stored) if stored.has_elements() => stored,
            stored if is_needed => stored.unwrap_or_default(),
            _ => return Ok(()),
        };
        let is_partial = self.read_rows(key, |rows| rows::may_lack_keys(rows))?;
        if is_partial && !self.takes_part_of(key)? {
            return Err(self.fail(StoreError::lacking(key)));
        }
        let (floor, deadline) = stored.bounds(self.now().0);
        let Some(shows_stored) = stored.shows_at(floor) else { return Err(self.mend(key.head())) };
        let damaged = if stored.was_damaged {
            self.read_rows(key, |rows| collections::quarantined(rows, key, 1))?.pop()
        } else {
            None
        };
        if let Some(row) = &damaged {
            self.await_repair(key, row)?;
        }
        let counts = if shows_stored { stored.counts() } else { [0; 5] };
        let removals = match stored.is_removing {
            true => self.read_rows(key, |rows| Removals::load(rows, key))?,
            false => Removals::default(),
        };
        let open = OpenCollection {
            removals,
            removed: Vec::new(),
            stored,
            shows_stored,
            floor,
            deadline,
            began: 0,
            counts,
            entries: BTreeMap::new(),
            damaged,
            is_partial,
        };
        self.collections.insert(key.clone(), open);
        if self.edits.get(key).is_some_and(KeyEdit::replaces) {
            self.forget_elements(key);
        }
        self.check_part(key)
    }

    /// Lets the code run again once the node has asked its peers for a row in quarantine, unless they have all answered.
    fn await_repair(&mut self, key: &Key, row: &Key) -> Result<(), StoreError> {
        let is_searched = self.read_rows(key, |rows| rows::searched_dots(rows, row))?.is_some();
        if is_searched && !self.fetched.contains_key(key) {
            self.missing.get_or_insert_default().insert(key.clone());
        }
        Ok(())
    }

    /// Ends this run. The next one begins after the node has looked at this row and at the index.
    pub(super) fn mend(&mut self, row: Key) -> StoreError {
        let error = self.fail(StoreError::corrupt(&row));
        self.missing.get_or_insert_default().insert(row);
        error
    }

    /// Removes all elements under a key, also hidden ones. Returns whether clients saw any.
    pub(super) fn delete_collection(&mut self, key: &Key) -> Result<bool, StoreError> {
        self.open(key, false)?;
        let Some(open) = self.collections.get(key) else { return Ok(false) };
        let (was_shown, has_elements) =
            (open.counts != [0; 5] || open.damaged.is_some(), open.stored.has_elements());
        self.forget_elements(key);
        if has_elements {
            self.edit(&key.head(), KeyEdit::delete())?;
        }
        Ok(was_shown)
    }

    /// Empties the collection under a key for this transaction. The node does the same when it writes the key.
    pub(super) fn forget_elements(&mut self, key: &Key) {
        let Some(open) = self.collections.get_mut(key) else { return };
        (open.shows_stored, open.counts, open.entries, open.damaged, open.removed) = Default::default();
        let edited = self.edits.range(key.head()..key.row(u8::MAX, &[])).map(|(row, _)| row);
        for row in Vec::from_iter(edited.filter(|row| row.element().is_some() || row.names_ranges()).cloned())
        {
            self.written_bytes -= self.edits.remove(&row).map_or(0, |edit| edit.size(&row));
        }
    }

    /// Adds a range to the step that removes the ranges of an open collection. The node carries it out before those of single elements.
    pub(super) fn remove_stored(&mut self, key: &Key, range: RemovedRange) -> Result<(), StoreError> {
        let removed = &mut self.collections.get_mut(key).expect("it is open").removed;
        removed.push(range);
        let value = LiveValue::bare(RemovedRange::encode(removed).into());
        self.edit(&key.row(RANGES, &[]), KeyEdit::put(value))
    }

    /// Writes this node's life row of an open collection.
    pub(super) fn set_life(&mut self, key: &Key, deadline: Option<WallTime>) -> Result<(), StoreError> {
        let lives = self.read_rows(key, |rows| Lives::load(rows, key))?.map_err(|row| self.mend(row))?;
        let (node, open) = (self.writer_numbers().0, self.collections.get_mut(key).expect("it is open"));
        open.deadline = deadline;
        let value = lives.successor_since(open.began, node, open.floor, deadline);
        self.edit(&key.row(LIFE, &node.to_be_bytes()), KeyEdit::put(LiveValue::bare(value)))
    }

    /// Takes the deadline from an empty collection that gets an element. A delete or an eviction has left it to the elements that
    /// its node had not seen.
    pub(super) fn begin_anew(&mut self, key: &Key) -> Result<(), StoreError> {
        if self.collections[key].stored.hides_elements() {
            // Its next deadline could otherwise reach a peer before the markers, and look like a renewal.
            let now = self.now().0;
            self.collections.get_mut(key).expect("it is open").began = now;
        }
        self.set_life(key, None)
    }

    /// Fails the transaction if a key cannot have a collection.
    pub(super) fn check_owner(&mut self, key: &Key) -> Result<(), StoreError> {
        let (bytes, policy) = (key.as_bytes().len(), self.store.policy(key));
        if bytes > OWNER_BYTES_MAX {
            let text = format!("the key has {bytes} bytes; the limit for a collection is {OWNER_BYTES_MAX}");
            return Err(self.fail(StoreError::new(Cause::TooLarge(OWNER_BYTES_MAX), text)));
        }
        if policy.keeps_concurrent() {
            let text =
                format!("a collection needs the policy lww, but {key} has the policy {}", policy.name());
            return Err(self.fail(Refusal::Policy(text.into()).into()));
        }
        Ok(())
    }

    /// Only a turn writes.
    pub(super) fn writer_numbers(&self) -> (u64, u64) {
        if let TransactionSource::Turn(reader) = &self.source { reader.writer_numbers() } else { (0, 1) }
    }

    /// Whether this run can read the collection of a key.
    pub fn has_replica_of(&self, key: &Key) -> Result<bool, StoreError> {
        Ok(self.with_rows(key, |_| Ok(()))?.is_some())
    }

    /// Like [`KeyTransaction::with_rows`], but fails the transaction if it cannot read.
    pub(super) fn read_rows<T>(
        &mut self,
        key: &Key,
        read: impl FnOnce(&dyn Read) -> Result<T, StorageError>,
    ) -> Result<T, StoreError> {
        self.with_rows(key, read)
            .and_then(|found| found.ok_or_else(|| StoreError::lacking(key)))
            .map_err(|error| self.fail(error))
    }

    /// Reads the replica of a key, if the source has it.
    pub(super) fn with_rows<T>(
        &self,
        key: &Key,
        read: impl FnOnce(&dyn Read) -> Result<T, StorageError>,
    ) -> Result<Option<T>, StoreError> {
        let rules = &self.store.0.placement;
        let found = match &self.source {
            TransactionSource::Blind => None,
            TransactionSource::Turn(reader) => reader.serves(key).then(|| read(&TurnRows(&**reader, key))),
            TransactionSource::Disk { disk } => match rules.number_of_key(key.as_bytes()) {
                None => Some(read(*disk)),
                Some(number) => partition::is_readable(*disk, number)?
                    .then(|| read(&PartitionReader::new(*disk, rules.partitions()[number]))),
            },
        };
        Ok(found.transpose()?)
    }
}
