//! Makes a store that a node can open from the readable rows of a damaged one.
//!
//! Each [harm](Harm) becomes a state that the protocol already heals. A version that is known to be lost becomes a corrupt record.
//! A replica that cannot tell what it has lost becomes an unfinished copy, which keeps its versions but vouches for none.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::{Bound, RangeBounds};

use bytes::Bytes;

use super::gaps::{Harm, RowGap, StoreGaps};
use super::partition::{PartitionReader, TABLE_AT, placed, stored_partitions};
use super::rows::{self, ChangeLog, LogEntry, Record, rebuilt};
use super::{Batch, RawRow, Read, Storage, StorageError, Table, split};
use crate::model::{Dot, DotSet, Key, PartitionId};

/// Maximum number of lost versions that a replica searches one by one. Each leaves a gap in `seen`.
const LOST_VERSIONS_MAX: usize = 4096;
/// Maximum number of ranges per origin in the `seen` of an unfinished copy. A replica may hold versions beyond `seen`.
const SEEN_RANGES_MAX: usize = 16;
const PAGE_ROWS: usize = 64;
/// The store commits after at least this many bytes.
pub(super) const WRITE_BYTES: usize = 4 << 20;

/// The result of [`mend`].
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct MendedStore {
    /// The worst harm to any replica.
    pub harm: Harm,
    /// The worst harm to a replica of a partition.
    pub harm_to_partitions: Harm,
    /// The number of sound records.
    pub records: u64,
    /// The number of keys whose records count as corrupt.
    pub lost: u64,
}

/// Whether [`mend`] or the node computes a row from others, so that it need not be saved.
pub(super) fn is_derived(table: Table, key: &[u8]) -> bool {
    let inner = key.get(TABLE_AT).and_then(|number| Table::ALL.get(usize::from(*number)));
    match table {
        Table::Partitions => {
            inner.is_some_and(|table| *table != Table::Partitions && is_derived(*table, &key[TABLE_AT + 1..]))
        }
        Table::Dots | Table::GcCandidates | Table::Chunks | Table::Checkpoints | Table::Positions => true,
        // The index of collections, apart from the records of large removals.
        Table::Versions => key.starts_with(b"/") && !key.starts_with(b"/r"),
        _ => false,
    }
}

/// Mends a store that has all readable rows of a damaged one. After an error or a crash, it is of no use.
///
/// # Errors
/// The disk failed.
pub fn mend(store: &mut impl Storage, gaps: &StoreGaps) -> Result<MendedStore, StorageError> {
    let (partitions, mut mended) = (stored_partitions(store)?, MendedStore::default());
    if !partitions.is_empty() && store.get(Table::Meta, split::PLACEMENT)?.is_none() {
        let mut batch = Batch::default();
        batch.put(Table::Meta, split::RULES_LOST, []);
        store.apply(batch)?;
    }
    mended.harm_to_partitions = gaps.harm_to_partitions();
    for id in partitions.into_iter().chain([PartitionId::UNPLACED]) {
        let doubted = gaps.within(id, Table::Records);
        let mut replica = ReplicaMending { store: &mut *store, id, doubted, unsaved_bytes: 0 };
        let harm = replica.mend(gaps, &mut mended)?;
        mended.harm = mended.harm.max(harm);
        if id != PartitionId::UNPLACED {
            mended.harm_to_partitions = mended.harm_to_partitions.max(harm);
        }
    }
    mended.harm = mended.harm.max(gaps.harm());
    store.persist()?;
    Ok(mended)
}

struct ReplicaMending<'a, S> {
    store: &'a mut S,
    id: PartitionId,
    /// The ranges in which a record may be missing or old.
    doubted: Vec<RowGap>,
    unsaved_bytes: usize,
}

impl<S: Storage> ReplicaMending<'_, S> {
    fn mend(&mut self, gaps: &StoreGaps, mended: &mut MendedStore) -> Result<Harm, StorageError> {
        for table in Table::ALL.into_iter().filter(|table| is_derived(*table, b"/")) {
            self.remove_rows(table, |_, key| Ok(is_derived(table, key)))?;
        }
        let mut harm = gaps.harm_to(self.id);
        let lost = if harm == Harm::NamedKeys { self.lost_versions()? } else { Some(BTreeMap::new()) };
        if lost.is_none() {
            harm = Harm::UnknownKeys;
        }
        let trusts_log = harm != Harm::UnknownKeys && gaps.within(self.id, Table::Log).is_empty();
        let mut log = self.follow_log(trusts_log)?;
        for (key, dots) in lost.unwrap_or_default() {
            self.mark_as_lost(&key, &dots)?;
        }
        let held = self.follow_records(&mut log, trusts_log, mended)?;
        if harm != Harm::None {
            self.remove_loose_parts()?;
        }
        let mut batch = Batch::default();
        if harm == Harm::UnknownKeys {
            self.begin_copy(&held, &mut batch)?;
            if gaps.may_hide_changes() {
                rebuilt::put_outdated(&mut batch, true);
            }
        }
        if !trusts_log {
            // Readers may have passed a version that has a new place now, or one that is gone.
            log.invalidate_positions(&mut batch);
        }
        log.put_end(&mut batch);
        rows::remove_root(&mut batch);
        batch.remove(Table::Meta, split::COLLECTION_COUNTS);
        rebuilt::put_unread(&mut batch, true);
        self.write(batch)?;
        Ok(harm)
    }

    /// The versions that the log names and their doubted records lack. `None` if there are too many.
    fn lost_versions(&mut self) -> Result<Option<BTreeMap<Key, Vec<Dot>>>, StorageError> {
        let (mut lost, mut count) = (BTreeMap::<Key, Vec<Dot>>::new(), 0);
        self.each_entry(|replica, entry| {
            if count <= LOST_VERSIONS_MAX && replica.is_doubted(&entry.key) {
                let record = rows::record(&replica.reader(), &entry.key)?;
                if record.versions().iter().all(|version| version.dot != entry.dot) {
                    lost.entry(entry.key).or_default().push(entry.dot);
                    count += 1;
                }
            }
            Ok(())
        })?;
        Ok((count <= LOST_VERSIONS_MAX).then_some(lost))
    }

    /// Fills [`Table::Dots`]. A log that is not trusted keeps only the entries of stored versions.
    fn follow_log(&mut self, trusts_log: bool) -> Result<ChangeLog, StorageError> {
        self.each_entry(|replica, LogEntry { at, dot, key }| {
            let mut batch = Batch::default();
            if trusts_log || replica.may_hold(&key, dot)? && rows::place(&replica.reader(), dot)?.is_none() {
                batch.put(Table::Dots, rows::encode_dot(dot), at.to_be_bytes());
            } else {
                batch.remove(Table::Log, at.to_be_bytes());
            }
            replica.write(batch)
        })?;
        ChangeLog::load_after_damage(&self.reader())
    }

    fn may_hold(&self, key: &Key, dot: Dot) -> Result<bool, StorageError> {
        let store = self.reader();
        // A key in quarantine reads as corrupt, but its versions have left the log.
        if store.get(Table::Records, key.as_bytes())?.is_none() {
            return Ok(false);
        }
        // A long history is not read again for each of its versions.
        let has_dot = |record: Record| record.versions().iter().any(|version| version.dot == dot);
        Ok(match rows::recent(&store, key)? {
            Record::Absent => false,
            Record::Corrupt => true,
            recent => {
                has_dot(recent) || rows::has_shelf(&store, key)? && has_dot(rows::version(&store, key, dot)?)
            }
        })
    }

    fn mark_as_lost(&mut self, key: &Key, dots: &[Dot]) -> Result<(), StorageError> {
        let mut has_others = false;
        for version in rows::record(&self.reader(), key)?.versions() {
            has_others |= rows::place(&self.reader(), version.dot)?.is_some();
        }
        let only_dot = dots.first().copied().filter(|_| dots.len() == 1 && !has_others);
        let mut batch = Batch::default();
        batch.put(Table::Records, key.as_bytes(), rebuilt::lost_record(only_dot));
        self.write(batch)
    }

    /// Indexes the versions of all sound records. Returns those of their dots for which `seen` has room.
    fn follow_records(
        &mut self,
        log: &mut ChangeLog,
        trusts_log: bool,
        mended: &mut MendedStore,
    ) -> Result<DotSet, StorageError> {
        let mut held = DotSet::default();
        self.each_row(Table::Records, |replica, (name, _)| {
            let mut batch = Batch::default();
            let Ok(key) = Key::try_from(Bytes::from(name.clone())) else {
                batch.remove(Table::Records, name);
                return replica.write(batch);
            };
            let Record::Row(row) = rows::record(&replica.reader(), &key)? else {
                mended.lost += 1;
                return Ok(());
            };
            let is_logged = |dot| rows::place(&replica.reader(), dot).map(|place| place.is_some());
            let logged: Vec<bool> = row.dots().map(is_logged).collect::<Result<_, _>>()?;
            if trusts_log && replica.is_doubted(&key) && logged.contains(&false) {
                // A lost row of a run has changed or removed this record.
                if logged.contains(&true) {
                    mended.lost += 1;
                    batch.put(Table::Records, name, rebuilt::lost_record(None));
                } else {
                    batch.remove(Table::Records, name);
                }
                return replica.write(batch);
            }
            for (version, is_logged) in row.versions.iter().zip(logged) {
                rebuilt::index_version(log, &mut batch, &key, version, is_logged);
                held.insert_within(version.dot, SEEN_RANGES_MAX);
            }
            mended.records += 1;
            replica.write(batch)
        })?;
        Ok(held)
    }

    /// Removes the versions and values of records that are gone. The quarantine decides about those of a corrupt one.
    fn remove_loose_parts(&mut self) -> Result<(), StorageError> {
        for table in [Table::Versions, Table::Bodies] {
            let mut last: Option<(Key, Option<BTreeSet<Vec<u8>>>)> = None;
            self.remove_rows(table, |replica, place| {
                if table == Table::Versions && place.starts_with(b"/") {
                    return Ok(false);
                }
                let name = split::key_of(table, place, &[])?;
                let Ok(key) = Key::try_from(Bytes::copy_from_slice(name)) else { return Ok(true) };
                if last.as_ref().is_none_or(|(last, _)| *last != key) {
                    let parts = match rows::stored_record(&replica.reader(), &key)? {
                        Some(Record::Row(row)) => Some(rebuilt::parts_of(&replica.reader(), &key, &row)?),
                        Some(Record::Corrupt) => None,
                        Some(Record::Absent) | None => Some(BTreeSet::new()),
                    };
                    last = Some((key, parts));
                }
                Ok(match last.as_ref().and_then(|(_, parts)| parts.as_ref()) {
                    Some(parts) => !parts.contains(place),
                    None if table == Table::Bodies => false,
                    None => {
                        let dot = rows::decode_dot(&place[name.len()..]).unwrap_or(Dot::NEVER);
                        rows::place(&replica.reader(), dot)?.is_none()
                    }
                })
            })?;
        }
        Ok(())
    }

    /// Leaves the state of a new node that has stored these versions. A resync then removes those that were deleted meanwhile.
    fn begin_copy(&mut self, held: &DotSet, batch: &mut Batch) -> Result<(), StorageError> {
        for table in [Table::Seen, Table::Collected, Table::GcWatermarks] {
            self.remove_rows(table, |_, _| Ok(true))?;
        }
        // Without its members, a node that others dial would take itself for a cluster of one. A partition learns them from its node.
        if self.id != PartitionId::UNPLACED {
            self.remove_rows(Table::Members, |_, _| Ok(true))?;
        }
        let is_void =
            |name: &[u8]| rows::is_identity(Table::Meta, name) || name.starts_with(rows::verdicts::PREFIX);
        self.remove_rows(Table::Meta, |_, name| Ok(is_void(name)))?;
        held.origins().for_each(|origin| rows::put_runs(batch, Table::Seen, origin, held.runs(origin)));
        rows::put_filling(batch, true);
        rows::put_refilling(batch, false);
        Ok(())
    }

    fn is_doubted(&self, key: &Key) -> bool {
        self.doubted.iter().any(|gap| RangeBounds::<[u8]>::contains(&gap.range(), key.as_bytes()))
    }

    fn remove_rows(
        &mut self,
        table: Table,
        mut is_removed: impl FnMut(&Self, &[u8]) -> Result<bool, StorageError>,
    ) -> Result<(), StorageError> {
        self.each_row(table, |replica, (key, _)| {
            let mut batch = Batch::default();
            if is_removed(replica, &key)? {
                batch.remove(table, key);
            }
            replica.write(batch)
        })
    }

    fn each_entry(
        &mut self,
        mut visit: impl FnMut(&mut Self, LogEntry) -> Result<(), StorageError>,
    ) -> Result<(), StorageError> {
        let mut page = rows::log_entries(&self.reader(), 0, PAGE_ROWS)?;
        while let Some(last) = page.last().map(|entry| entry.at) {
            page.into_iter().try_for_each(|entry| visit(self, entry))?;
            page = rows::log_entries(&self.reader(), last, PAGE_ROWS)?;
        }
        Ok(())
    }

    fn each_row(
        &mut self,
        table: Table,
        mut visit: impl FnMut(&mut Self, RawRow) -> Result<(), StorageError>,
    ) -> Result<(), StorageError> {
        let mut after = Bound::Unbounded;
        loop {
            let range = (after.as_ref().map(Vec::as_slice), Bound::Unbounded);
            // A row has up to 1 MiB.
            let page = self.reader().scan(table, range, PAGE_ROWS / 4, false)?;
            let Some((last, _)) = page.last() else { return Ok(()) };
            after = Bound::Excluded(last.clone());
            page.into_iter().try_for_each(|row| visit(self, row))?;
        }
    }

    fn reader(&self) -> PartitionReader<'_, S> {
        PartitionReader::new(self.store, self.id)
    }

    fn write(&mut self, batch: Batch) -> Result<(), StorageError> {
        if batch.is_empty() {
            return Ok(());
        }
        self.unsaved_bytes += batch.as_bytes().len();
        self.store.apply(placed(self.id, batch))?;
        if self.unsaved_bytes >= WRITE_BYTES {
            self.unsaved_bytes = 0;
            self.store.persist()?;
        }
        Ok(())
    }
}
