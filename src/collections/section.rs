//! A section of the index: one entry for each element of a collection, in one order.
//!
//! The index shares [`Table::Versions`] with rows that begin with a key. No key begins with `/`.
//!
//! ```text
//! /e | owner 00 01 | section | generation | rank | name
//! ```
//!
//! A section is emptied at once by a new generation. The engine has to pass removed entries for a while, so a section knows its
//! first and last entry, and an entry that was added at an end knows its neighbour. In the order of hashes, removed entries lie
//! everywhere, so the few that are left [move](IndexSection::compact) to a new generation.

use std::ops::{Bound, RangeBounds};

use serde::{Deserialize, Serialize};
use xxhash_rust::xxh3::xxh3_64;

use super::element::ElementOrder;
use crate::model::Key;
use crate::model::collection::CollectionKind;
use crate::storage::{Batch, Range, Read, Storage, StorageError, Table};

pub(super) const INDEX: Table = Table::Versions;

/// An unsorted section is compacted once it has had this many entries for each one that is left.
const THINNING_MAX: u64 = 16;
/// Maximum number of entries that a compaction moves. A larger section has few removed entries between two others.
const COMPACTED_MAX: u64 = 16_384;

/// The rank and the name of an entry.
pub(crate) type EntryPlace = Vec<u8>;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub(crate) enum SectionId {
    /// The elements of a type. Here the name alone gives the place, and the entry has the rank of the score.
    Names(CollectionKind),
    Scores,
    /// The elements that have expired. Their rank is their tag.
    Hidden,
}

impl SectionId {
    pub fn of(kind: CollectionKind, order: ElementOrder) -> SectionId {
        match (kind, order) {
            (CollectionKind::SortedSet, ElementOrder::Sorted) => SectionId::Scores,
            _ => SectionId::Names(kind),
        }
    }

    pub(super) fn all() -> impl Iterator<Item = SectionId> {
        CollectionKind::ALL.into_iter().map(SectionId::Names).chain([SectionId::Scores, SectionId::Hidden])
    }

    /// `rank` counts only where it does not follow from the name.
    pub fn place(self, rank: u64, name: &[u8]) -> EntryPlace {
        let rank = match self {
            SectionId::Scores | SectionId::Hidden => rank,
            SectionId::Names(_) if self.is_sorted() => 0,
            SectionId::Names(_) => xxh3_64(name) >> 11,
        };
        [&rank.to_be_bytes(), name].concat()
    }

    /// The key of the element at a place.
    pub fn row(self, owner: &Key, place: &[u8]) -> Key {
        let tag = match self {
            SectionId::Names(kind) => kind.tag(),
            SectionId::Scores => CollectionKind::SortedSet.tag(),
            SectionId::Hidden => place.get(7).copied().unwrap_or(0),
        };
        owner.row(tag, place.get(8..).unwrap_or_default())
    }

    fn is_sorted(self) -> bool {
        matches!(self, SectionId::Scores | SectionId::Names(CollectionKind::List | CollectionKind::Stream))
    }

    /// The beginning of the entries of all generations.
    pub(super) fn prefix(self, owner: &Key) -> Vec<u8> {
        let byte = match self {
            SectionId::Names(kind) => kind.tag(),
            SectionId::Scores => b'Z',
            SectionId::Hidden => b'-',
        };
        [b"/e", owner.as_bytes(), &[0, 1, byte]].concat()
    }
}

#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub(crate) struct IndexSection {
    pub(super) id: SectionId,
    pub(super) generation: u64,
    pub(super) count: u64,
    /// The first and the last place, unless it is empty.
    pub(super) ends: [EntryPlace; 2],
    /// Names the current series of entries that were added at one end, which is its last bit. Only these know their neighbours.
    /// In an unsorted section, each entry is a series of its own.
    series: u64,
    /// The generation and the place from which entries of earlier generations are left.
    pub(super) stale_from: Option<Vec<u8>>,
}

impl IndexSection {
    pub(super) fn new(id: SectionId, generation: u64) -> IndexSection {
        IndexSection { id, generation, count: 0, ends: Default::default(), series: 0, stale_from: None }
    }

    fn key(&self, owner: &Key, place: &[u8]) -> Vec<u8> {
        [&self.id.prefix(owner)[..], &self.generation.to_be_bytes(), place].concat()
    }

    pub(super) fn get(
        &self,
        store: &dyn Read,
        owner: &Key,
        place: &[u8],
    ) -> Result<Option<Vec<u8>>, StorageError> {
        let is_within = self.count > 0 && *self.ends[0] <= *place && *place <= *self.ends[1];
        if is_within { store.get(INDEX, &self.key(owner, place)) } else { Ok(None) }
    }

    /// The first or last places in a range.
    pub fn places(
        &self,
        store: &dyn Read,
        owner: &Key,
        range: Range<'_>,
        limit: usize,
        reverse: bool,
    ) -> Result<Vec<EntryPlace>, StorageError> {
        let has = |range: Range<'_>, end: usize| RangeBounds::<[u8]>::contains(&range, &self.ends[end][..]);
        if self.count == 0 || limit == 1 && has(range, usize::from(reverse)) {
            return Ok(Vec::from_iter((self.count > 0).then(|| self.ends[usize::from(reverse)].clone())));
        }
        let from =
            if has((range.0, Bound::Unbounded), 0) { Bound::Included(&*self.ends[0]) } else { range.0 };
        let to = if has((Bound::Unbounded, range.1), 1) { Bound::Included(&*self.ends[1]) } else { range.1 };
        let prefix = self.key(owner, &[]);
        let range = [from, to].map(|bound| bound.map(|place| [&prefix, place].concat()));
        let rows = store.scan(INDEX, borrowed(&range), limit, reverse)?;
        Ok(rows.into_iter().map(|(key, _)| key.get(prefix.len()..).unwrap_or_default().to_vec()).collect())
    }

    /// Adds an entry that is not there. Only an unsorted section takes a value.
    pub(super) fn insert(
        &mut self,
        store: &mut impl Storage,
        owner: &Key,
        place: EntryPlace,
        value: &[u8],
    ) -> Result<(), StorageError> {
        let (mut batch, key, mut value) = (Batch::default(), self.key(owner, &place), value.to_vec());
        if self.count == 0 {
            self.ends = [place.clone(), place];
        } else if place < self.ends[0] || place > self.ends[1] {
            let side = usize::from(place > self.ends[1]);
            let neighbour = std::mem::replace(&mut self.ends[side], place);
            if self.id.is_sorted() {
                self.series += (self.series ^ side as u64) & 1;
                value = [&self.series.to_be_bytes()[..], &neighbour].concat();
            } else {
                self.series += 2;
            }
        } else {
            self.series += 2;
        }
        self.count += 1;
        batch.put(INDEX, key, value);
        store.apply(batch)
    }

    /// Removes an entry if it is there.
    pub(super) fn remove(
        &mut self,
        store: &mut impl Storage,
        owner: &Key,
        place: &[u8],
    ) -> Result<(), StorageError> {
        let Some(value) = self.get(store, owner, place)? else { return Ok(()) };
        if let Some(side) = self.ends.iter().position(|end| end == place).filter(|_| self.count > 1) {
            let is_inward = |neighbour: &&[u8]| self.id.is_sorted() && (*neighbour < place) == (side == 1);
            let neighbour = value.strip_prefix(&self.series.to_be_bytes()).filter(is_inward);
            let mut range = [Bound::Unbounded; 2];
            range[side] = neighbour.map_or(Bound::Excluded(place), Bound::Included);
            if let Some(next) = self.places(store, owner, (range[0], range[1]), 1, side == 1)?.pop() {
                self.ends[side] = next;
            }
        }
        self.count -= 1;
        let mut batch = Batch::default();
        batch.remove(INDEX, self.key(owner, place));
        store.apply(batch)
    }

    /// Moves the entries to a new generation if most of this one are removed. A random pick would have to pass these.
    pub(super) fn compact(&mut self, store: &mut impl Storage, owner: &Key) -> Result<(), StorageError> {
        let is_thin = self.series / 2 >= THINNING_MAX * (self.count + 1);
        if self.id.is_sorted()
            || !is_thin
            || !(2..=COMPACTED_MAX).contains(&self.count)
            || self.stale_from.is_some()
        {
            return Ok(());
        }
        let (range, name_at) = (
            self.ends.each_ref().map(|end| Bound::Included(self.key(owner, end))),
            self.key(owner, &[]).len(),
        );
        let rows = store.scan(INDEX, borrowed(&range), self.count as usize + 1, false)?;
        self.series = 2 * self.count;
        if rows.len() as u64 != self.count {
            // The disk is damaged. The scrub or a read rebuilds the section.
            return Ok(());
        }
        self.generation += 1;
        let mut batch = Batch::default();
        for (key, value) in rows {
            batch.put(INDEX, self.key(owner, &key[name_at..]), value);
            batch.remove(INDEX, key);
        }
        store.apply(batch)
    }

    /// Makes all entries stale.
    pub(super) fn retire(&mut self) {
        self.stale_from.get_or_insert_with(|| self.generation.to_be_bytes().into());
        (self.generation, self.count, self.series) = (self.generation + 1, 0, 0);
    }

    /// Removes some stale entries, and returns the keys of their elements.
    pub(super) fn take_stale(
        &mut self,
        store: &mut impl Storage,
        owner: &Key,
        limit: usize,
    ) -> Result<Vec<Key>, StorageError> {
        let (Some(from), prefix) = (self.stale_from.take(), self.id.prefix(owner)) else {
            return Ok(Vec::new());
        };
        let range = [Bound::Included([&prefix[..], &from].concat()), Bound::Excluded(self.key(owner, &[]))];
        let (rows, mut batch) = (store.scan(INDEX, borrowed(&range), limit, false)?, Batch::default());
        self.stale_from = rows.get(limit - 1).map(|(key, _)| key[prefix.len()..].to_vec());
        rows.iter().for_each(|(key, _)| batch.remove(INDEX, key));
        store.apply(batch)?;
        Ok(rows
            .iter()
            .filter_map(|(key, _)| Some(self.id.row(owner, key.get(prefix.len() + 8..)?)))
            .collect())
    }
}

/// The keys with a prefix whose last byte is not 255.
pub(super) fn below(prefix: &[u8]) -> [Bound<Vec<u8>>; 2] {
    let mut end = prefix.to_vec();
    *end.last_mut().expect("no prefix is empty") += 1;
    [Bound::Included(prefix.to_vec()), Bound::Excluded(end)]
}

pub(crate) fn borrowed([from, to]: &[Bound<Vec<u8>>; 2]) -> Range<'_> {
    (from.as_ref().map(Vec::as_slice), to.as_ref().map(Vec::as_slice))
}
