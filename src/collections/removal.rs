//! A removal of more elements than one turn can give tombstones. A local record hides them at once, and reviews write the tombstones.
//!
//! ```text
//! /r | owner 00 01  → the removals that have not ended, in the encoding of postcard | checksum
//! ```
//!
//! The record names the versions that the replica had, so the rows alone tell what is removed, and a rebuild of the index keeps it hidden.
//! The node writes the tombstone of a covered row whenever the index meets it, also after a merge has replaced it. Peers therefore end with
//! the same rows as if all tombstones had been written at once and had reached them late.
//!
//! An eviction is such a removal, but writes markers in the place of tombstones.

use serde::{Deserialize, Serialize};

use super::element::{Element, ElementOrder};
use super::entries::{INDEX, PlaceSpan, below, borrowed};
use super::section::SectionId;
use super::summary::{OwnerSummary, checksum, owner_in};
use crate::model::collection::CollectionKind;
use crate::model::{DotSet, Key, PartitionId, Version, WallTime};
use crate::storage::partition::{PartitionReader, stored_partitions};
use crate::storage::rows::walk::{RecordNeed, RecordWalk};
use crate::storage::{Batch, Read, Storage, StorageError, rows};

/// Maximum number of ranges of one collection whose tombstones are outstanding. A further one is removed element by element.
pub(crate) const REMOVED_RANGES_MAX: usize = 64;

/// The elements between two places of a sorted set, a list or a stream.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub(crate) struct RemovedRange {
    pub kind: CollectionKind,
    pub span: PlaceSpan,
    /// Older elements had expired, and are no part of the range.
    pub floor: u64,
}

/// The eviction of a collection with these bounds.
#[derive(Clone, Copy, PartialEq, Debug, Serialize, Deserialize)]
pub(crate) struct Eviction {
    /// Older elements had expired, and stay as they are.
    pub floor: u64,
    pub deadline: WallTime,
}

/// The elements that a removal takes. The order of the variants is part of the stored format.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub(crate) enum RemovalScope {
    /// Also the hidden ones.
    All,
    Range(RemovedRange),
    Evicted(Eviction),
}

/// A row whose element is removed, but which still has these versions.
#[derive(Debug)]
pub(crate) struct DoomedRow {
    pub key: Key,
    pub versions: Vec<Version>,
    /// The deadline of its collection, if that was evicted.
    pub evicted_before: Option<WallTime>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct OpenRemoval {
    pub(super) scope: RemovalScope,
    /// The generation of its cut in the index.
    pub(super) cut: u64,
    /// The dots that the replica had seen.
    pub(super) seen: DotSet,
    /// The end of the change log. A replica can store versions before `seen` has room for them.
    pub(super) log_end: u64,
}

/// The removals of one collection, oldest first.
#[derive(Clone, Debug, Default)]
pub(crate) struct Removals(pub(super) Vec<OpenRemoval>);

impl RemovedRange {
    pub fn section(&self) -> SectionId {
        SectionId::of(self.kind, ElementOrder::Sorted)
    }

    /// Whether the element in a row lies in this range.
    pub fn contains(&self, key: &Key, versions: &[Version]) -> bool {
        let (Some((kind, name)), Some((element, time))) = (key.element(), Element::of_row(key, versions))
        else {
            return false;
        };
        kind == self.kind
            && time >= self.floor
            && self.span.contains(&self.section().place(element.score_rank(kind).unwrap_or(0), name))
    }

    /// The value of the step with which a transaction asks for these removals.
    pub fn encode(ranges: &[RemovedRange]) -> Vec<u8> {
        postcard::to_vec(ranges).expect("these are numbers and bytes")
    }
}

impl Eviction {
    /// The value of the step with which a transaction asks for it: an empty list of ranges, and then the bounds.
    pub fn encode(self) -> Vec<u8> {
        let mut bytes = RemovedRange::encode(&[]);
        postcard::to_extend(&self, &mut bytes).expect("these are numbers");
        bytes
    }
}

impl RemovalScope {
    /// Reverses [`RemovedRange::encode`] and [`Eviction::encode`].
    pub fn decode(bytes: &[u8]) -> Vec<RemovalScope> {
        let (ranges, rest): (Vec<RemovedRange>, &[u8]) = postcard::take_from_bytes(bytes).unwrap_or_default();
        let ranges = ranges.into_iter().filter(|range| range.section().is_sorted()).take(REMOVED_RANGES_MAX);
        ranges.map(RemovalScope::Range).chain(postcard::from_bytes(rest).map(RemovalScope::Evicted)).collect()
    }

    fn contains(&self, key: &Key, versions: &[Version]) -> bool {
        match self {
            RemovalScope::All => key.element().is_some() && Element::needs_tombstone(versions),
            RemovalScope::Range(range) => range.contains(key, versions),
            RemovalScope::Evicted(Eviction { floor, .. }) => {
                Element::of_row(key, versions).is_some_and(|(_, time)| time >= *floor)
            }
        }
    }

    /// The note that a row in this scope needs its tombstone or its marker.
    pub(super) fn doom(&self, key: &Key, versions: &[Version]) -> DoomedRow {
        let evicted_before = match self {
            RemovalScope::Evicted(eviction) => Some(eviction.deadline),
            RemovalScope::All | RemovalScope::Range(_) => None,
        };
        DoomedRow { key: key.clone(), versions: versions.to_vec(), evicted_before }
    }
}

impl Removals {
    /// An unreadable record removes nothing.
    pub fn load(store: &dyn Read, owner: &Key) -> Result<Removals, StorageError> {
        let decode = |bytes: Vec<u8>| {
            let (content, sum) = bytes.split_last_chunk()?;
            postcard::from_bytes(content).ok().filter(|_| checksum(owner, content).to_be_bytes() == *sum)
        };
        Ok(Removals(store.get(INDEX, &Removals::key(owner))?.and_then(decode).unwrap_or_default()))
    }

    pub(super) fn save(&self, store: &mut impl Storage, owner: &Key) -> Result<(), StorageError> {
        let (mut batch, key) = (Batch::default(), Removals::key(owner));
        let mut bytes = postcard::to_vec(&self.0).expect("these are numbers and bytes");
        bytes.extend(checksum(owner, &bytes).to_be_bytes());
        match self.0.is_empty() {
            true => batch.remove(INDEX, key),
            false => batch.put(INDEX, key, bytes),
        }
        store.apply(batch)
    }

    fn key(owner: &Key) -> Vec<u8> {
        [b"/r", owner.as_bytes(), &[0, 1]].concat()
    }

    /// The owners with a record.
    pub(super) fn owners(store: &dyn Read) -> Result<Vec<Key>, StorageError> {
        let rows = store.scan(INDEX, borrowed(&below(b"/r")), usize::MAX, false)?;
        Ok(rows.iter().filter_map(|(key, _)| owner_in(key, 2)).collect())
    }

    pub fn count(&self) -> usize {
        self.0.len()
    }

    /// Whether a stored row has an element that is removed.
    pub fn covers(&self, store: &dyn Read, key: &Key, versions: &[Version]) -> Result<bool, StorageError> {
        Ok(self.covering(key, versions, |at| rows::place(store, versions[at].dot))?.is_some())
    }

    /// The first removal that covers a row. `place` finds the version with an index in the change log.
    pub(super) fn covering(
        &self,
        key: &Key,
        versions: &[Version],
        place: impl Fn(usize) -> Result<Option<u64>, StorageError>,
    ) -> Result<Option<&RemovalScope>, StorageError> {
        for removal in &self.0 {
            let mut is_covered = removal.scope.contains(key, versions);
            for (at, version) in versions.iter().enumerate() {
                // A removed member can bring unseen writes of a retired origin.
                is_covered = is_covered
                    && (removal.seen.contains(version.dot)
                        && version.dot.origin.generation() >= removal.seen.retired().below
                        || place(at)?.is_some_and(|place| place <= removal.log_end));
            }
            if is_covered {
                return Ok(Some(&removal.scope));
            }
        }
        Ok(None)
    }
}

/// Whether any replica on a disk has a removal that lacks tombstones.
pub(crate) fn has_removals(disk: &dyn Read) -> Result<bool, StorageError> {
    for partition in stored_partitions(disk)?.into_iter().chain([PartitionId::UNPLACED]) {
        let replica = PartitionReader::new(disk, partition);
        for owner in Removals::owners(&replica)? {
            if OwnerSummary::load(&replica, &owner)?.is_some_and(|summary| !summary.is_tidy()) {
                return Ok(true);
            }
        }
    }
    Ok(false)
}

/// The rows of a replica whose elements are removed, and have no tombstone yet. The simulator judges removals by them.
///
/// # Errors
/// The disk is broken.
#[doc(hidden)]
pub fn removed_rows(store: &dyn Read) -> Result<Vec<(Key, Vec<Version>)>, StorageError> {
    let mut removed = Vec::new();
    for owner in Removals::owners(store)? {
        let (removals, rows) = (Removals::load(store, &owner)?, below(owner.head().as_bytes()));
        for row in RecordWalk::new(store, borrowed(&rows), false, RecordNeed::ALL, 16) {
            let (key, record) = row?;
            if removals.covers(store, &key, record.versions())? {
                removed.push((key, record.versions().to_vec()));
            }
        }
    }
    Ok(removed)
}

impl OwnerSummary {
    /// Takes the entries of a range out of its section. Returns their number, and the generation of the cut. It writes nothing.
    pub fn cut(
        &mut self,
        store: &dyn Read,
        owner: &Key,
        range: &RemovedRange,
    ) -> Result<(u64, u64), StorageError> {
        let Some(section) = self.sections.iter_mut().find(|section| section.id == range.section()) else {
            return Ok((0, 0));
        };
        let removed = section.cut(store, owner, &range.span)?;
        self.stale += removed;
        Ok((removed, section.annex.cuts.last().map_or(0, |cut| cut.generation)))
    }
}
