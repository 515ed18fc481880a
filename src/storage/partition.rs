//! The rows of one partition. They are a part of the node's store, and look like a store of their own.

use std::ops::Bound;
use std::sync::Arc;
use std::time::Duration;

use smallvec::SmallVec;

use super::{Batch, Range, RawRow, Read, RowChange, Storage, StorageError, Table};
use crate::model::PartitionId;
use crate::model::turn_budget::TurnBudget;

/// The partition and the table come before each key.
const HEAD_BYTES: usize = 9;
/// The position of the table's number in a key.
pub(super) const TABLE_AT: usize = HEAD_BYTES - 1;

/// Reads the rows of one partition. [`PartitionId::UNPLACED`] stands for the ordinary tables of the store.
#[derive(Clone, Copy, Debug)]
pub struct PartitionReader<'a, R: ?Sized> {
    store: &'a R,
    partition: PartitionId,
}

impl<'a, R: Read + ?Sized> PartitionReader<'a, R> {
    /// Reads the rows of `partition` in `store`.
    pub fn new(store: &'a R, partition: PartitionId) -> PartitionReader<'a, R> {
        PartitionReader { store, partition }
    }
}

impl<R: Read + ?Sized> Read for PartitionReader<'_, R> {
    fn get(&self, table: Table, key: &[u8]) -> Result<Option<Vec<u8>>, StorageError> {
        if self.partition == PartitionId::UNPLACED {
            return self.store.get(table, key);
        }
        self.store.get(Table::Partitions, &short_place(self.partition, table, key))
    }

    fn scan(
        &self,
        table: Table,
        (from, to): Range<'_>,
        limit: usize,
        reverse: bool,
    ) -> Result<Vec<RawRow>, StorageError> {
        if self.partition == PartitionId::UNPLACED {
            return self.store.scan(table, (from, to), limit, reverse);
        }
        let place = |key: &[u8]| place(self.partition, table, key);
        let from = match from {
            Bound::Included(key) => Bound::Included(place(key)),
            Bound::Excluded(key) => Bound::Excluded(place(key)),
            Bound::Unbounded => Bound::Included(place(&[])),
        };
        let to = match to {
            Bound::Included(key) => Bound::Included(place(key)),
            Bound::Excluded(key) => Bound::Excluded(place(key)),
            // No table has the number 255, so the next table begins here.
            Bound::Unbounded => {
                let mut end = place(&[]);
                end[HEAD_BYTES - 1] += 1;
                Bound::Excluded(end)
            }
        };
        let range = (from.as_ref().map(Vec::as_slice), to.as_ref().map(Vec::as_slice));
        let mut rows = self.store.scan(Table::Partitions, range, limit, reverse)?;
        rows.iter_mut().for_each(|(key, _)| drop(key.drain(..HEAD_BYTES)));
        Ok(rows)
    }

    fn may_be_outdated(&self) -> bool {
        self.store.may_be_outdated()
    }
}

/// The rows of one partition as a [`Storage`]. All partitions of a node take turns with its only store.
#[derive(Debug)]
pub struct PartitionStore<S> {
    /// `None` while another partition uses the store.
    store: Option<Box<S>>,
    partition: PartitionId,
}

impl<S: Storage> PartitionStore<S> {
    /// The part of `store` that belongs to a partition.
    pub fn new(store: Box<S>, partition: PartitionId) -> PartitionStore<S> {
        PartitionStore { store: Some(store), partition }
    }

    /// The whole store.
    pub fn whole(&self) -> &S {
        self.store.as_ref().expect("the partition that runs has the store")
    }

    /// The whole store.
    pub fn whole_mut(&mut self) -> &mut S {
        self.store.as_mut().expect("the partition that runs has the store")
    }

    /// Takes the store away, for another partition.
    pub fn take(&mut self) -> Box<S> {
        self.store.take().expect("the partition that runs has the store")
    }

    /// Returns the store.
    pub fn give(&mut self, store: Box<S>) {
        self.store = Some(store);
    }
}

impl<S: Storage> Read for PartitionStore<S> {
    fn get(&self, table: Table, key: &[u8]) -> Result<Option<Vec<u8>>, StorageError> {
        PartitionReader::new(self.whole(), self.partition).get(table, key)
    }

    fn scan(
        &self,
        table: Table,
        range: Range<'_>,
        limit: usize,
        reverse: bool,
    ) -> Result<Vec<RawRow>, StorageError> {
        PartitionReader::new(self.whole(), self.partition).scan(table, range, limit, reverse)
    }
}

impl<S: Storage> Storage for PartitionStore<S> {
    fn apply(&mut self, batch: Batch) -> Result<(), StorageError> {
        let partition = self.partition;
        self.whole_mut().apply(placed(partition, batch))
    }

    /// Does nothing for a partition: the turn of the whole node is persisted at once.
    fn persist(&mut self) -> Result<Duration, StorageError> {
        match self.partition {
            PartitionId::UNPLACED => self.whole_mut().persist(),
            _ => Ok(Duration::ZERO),
        }
    }

    fn budget(&self) -> Option<&Arc<TurnBudget>> {
        self.whole().budget()
    }

    fn allows_recounts(&self) -> bool {
        self.whole().allows_recounts()
    }

    fn is_turn_long(&self) -> bool {
        self.whole().is_turn_long()
    }

    fn input_bytes_max(&self) -> usize {
        self.whole().input_bytes_max()
    }

    fn take_sync_time(&mut self) -> Duration {
        self.whole_mut().take_sync_time()
    }

    fn room(&self) -> super::DiskRoom {
        self.whole().room()
    }

    fn fill(&self) -> Option<super::DiskFill> {
        self.whole().fill()
    }

    fn has_space(&self) -> bool {
        self.whole().has_space()
    }

    fn regain_space(&mut self) -> Result<bool, StorageError> {
        self.whole_mut().regain_space()
    }
}

/// The partitions that have rows in a store.
///
/// # Errors
/// The disk is broken.
pub fn stored_partitions(store: &(impl Read + ?Sized)) -> Result<Vec<PartitionId>, StorageError> {
    let mut found = Vec::new();
    let mut from = Bound::Unbounded;
    loop {
        let range = (from.as_ref().map(Vec::as_slice), Bound::Unbounded);
        let rows = store.scan(Table::Partitions, range, 1, false)?;
        let Some((key, _)) = rows.first() else { return Ok(found) };
        let id = u64::from_be_bytes(key[..8].try_into().expect("a partition comes before each key"));
        found.push(PartitionId(id));
        from = Bound::Excluded([&id.to_be_bytes()[..], &[u8::MAX]].concat());
    }
}

/// Deletes at most `limit` rows of a partition. Returns whether none is left.
///
/// # Errors
/// The disk is broken.
pub fn delete_rows(
    store: &mut impl Storage,
    partition: PartitionId,
    limit: usize,
) -> Result<bool, StorageError> {
    delete_rows_from(store, partition, &mut Vec::new(), limit)
}

/// Like [`delete_rows`], but continues at `cursor` if the last call was for the same partition. A scan from the start would have to
/// skip all rows that were deleted recently.
///
/// # Errors
/// The disk is broken.
pub fn delete_rows_from(
    store: &mut impl Storage,
    partition: PartitionId,
    cursor: &mut Vec<u8>,
    limit: usize,
) -> Result<bool, StorageError> {
    let id = partition.0.to_be_bytes();
    let start = if cursor.starts_with(&id) { cursor.as_slice() } else { &id };
    let end = [&id[..], &[u8::MAX]].concat();
    let range = (Bound::Included(start), Bound::Included(end.as_slice()));
    let rows = store.scan(Table::Partitions, range, limit, false)?;
    let is_done = rows.len() < limit;
    *cursor = rows.last().filter(|_| !is_done).map(|(key, _)| key.clone()).unwrap_or_default();
    let mut batch = Batch::default();
    rows.into_iter().for_each(|(key, _)| batch.remove(Table::Partitions, key));
    store.apply(batch)?;
    Ok(is_done)
}

/// The names of dropped partitions in [`Table::Meta`] begin with this.
pub(super) const DROPPED: &[u8] = b"dropped-";

/// Stores whether a partition was dropped and still has rows to delete.
pub fn put_dropped(batch: &mut Batch, partition: PartitionId, is_dropped: bool) {
    let name = [DROPPED, &partition.0.to_be_bytes()].concat();
    if is_dropped { batch.put(Table::Meta, name, []) } else { batch.remove(Table::Meta, name) }
}

/// The partitions that were dropped and still have rows.
///
/// # Errors
/// The disk is broken.
pub fn dropped(store: &(impl Read + ?Sized)) -> Result<Vec<PartitionId>, StorageError> {
    let range = (Bound::Included(DROPPED), Bound::Unbounded);
    let rows = store.scan(Table::Meta, range, usize::MAX, false)?;
    let ids = rows.iter().filter_map(|(name, _)| name.strip_prefix(DROPPED)?.try_into().ok());
    Ok(ids.map(|id| PartitionId(u64::from_be_bytes(id))).collect())
}

/// The row of [`Table::Meta`] with one bit for each partition. It is valid only for the process that has written it.
const READABLE: &[u8] = b"readable-partitions";

/// Stores the numbers of the partitions that the node serves and holds completely.
pub(crate) fn put_readable(batch: &mut Batch, numbers: impl Iterator<Item = usize>) {
    let mut bits = Vec::new();
    for number in numbers {
        bits.resize(bits.len().max(number / 8 + 1), 0_u8);
        bits[number / 8] |= 1 << (number % 8);
    }
    batch.put(Table::Meta, READABLE, bits);
}

/// Marks all partitions as not readable.
pub(crate) fn clear_readable(store: &mut impl Storage) -> Result<(), StorageError> {
    if store.get(Table::Meta, READABLE)?.is_none() {
        return Ok(());
    }
    let mut batch = Batch::default();
    batch.remove(Table::Meta, READABLE);
    store.apply(batch)
}

/// Whether the node serves the partition with this number and holds all of it.
pub(crate) fn is_readable(store: &dyn Read, number: usize) -> Result<bool, StorageError> {
    are_readable(store, [number])
}

/// Like [`is_readable`], for all these partitions.
pub(crate) fn are_readable(
    store: &dyn Read,
    numbers: impl IntoIterator<Item = usize>,
) -> Result<bool, StorageError> {
    let bits = store.get(Table::Meta, READABLE)?.unwrap_or_default();
    Ok(numbers
        .into_iter()
        .all(|number| bits.get(number / 8).is_some_and(|byte| byte >> (number % 8) & 1 == 1)))
}

/// The same changes for the rows of a partition.
pub(super) fn placed(partition: PartitionId, batch: Batch) -> Batch {
    if partition == PartitionId::UNPLACED {
        return batch;
    }
    let mut placed = Batch::default();
    for RowChange { table, key, value } in batch.iter() {
        placed.push(RowChange { table: Table::Partitions, key: &short_place(partition, table, key), value });
    }
    placed
}

/// The key of a row of a partition in [`Table::Partitions`].
pub fn place(partition: PartitionId, table: Table, key: &[u8]) -> Vec<u8> {
    short_place(partition, table, key).into_vec()
}

/// Like [`place`], but allocates no memory for a short key.
#[inline]
pub(crate) fn short_place(partition: PartitionId, table: Table, key: &[u8]) -> SmallVec<u8, 96> {
    let mut place = SmallVec::with_capacity(HEAD_BYTES + key.len());
    place.extend_from_slice_copy(&partition.0.to_be_bytes());
    place.push(table as u8);
    place.extend_from_slice_copy(key);
    place
}

#[cfg(test)]
#[path = "partition_tests.rs"]
mod tests;
