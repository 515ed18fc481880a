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
//! everywhere, so the few that are left [move](IndexSection::compact) to a new generation. So do those of a small sorted section.
//!
//! A span of a sorted section is emptied at once by a [cut](IndexSection::cut), which gives only that span a new generation. Reviews then
//! remove its old entries, and move the new ones back.

use std::ops::{Bound, RangeBounds};

use serde::{Deserialize, Serialize};
use xxhash_rust::xxh3::xxh3_64;

use super::element::ElementOrder;
pub(super) use super::entries::INDEX;
use super::entries::{Entries, EntryPlace, PlaceSpan, after, borrowed, overlap, span_of};
use super::tally::{EntryTally, TallyRows};
use crate::model::Key;
use crate::model::collection::CollectionKind;
use crate::storage::{Batch, Range, Read, Storage, StorageError};

/// A section is compacted once it has had this many entries for each one that is left.
const THINNING_MAX: u64 = 16;
/// Maximum number of entries that a compaction moves. A larger section has few removed entries between two others.
const COMPACTED_MAX: u64 = 16_384;

/// A sorted section gets a tally once it has more entries than this many leaves.
const UNCOUNTED_LEAVES_MAX: u64 = 8;
/// Maximum number of leaves that one review adds to a tally.
const REFINED_LEAVES_MAX: usize = 32;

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

    pub fn is_sorted(self) -> bool {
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
    #[serde(with = "super::places::ends")]
    pub(super) ends: [EntryPlace; 2],
    /// Names the current series of entries that were added at one end, which is its last bit. Only these know their neighbours.
    /// In an unsorted section, each entry is a series of its own.
    series: u64,
    /// The generation and the place from which entries of earlier generations are left.
    pub(super) stale_from: Option<Vec<u8>>,
    #[serde(skip)]
    pub(super) annex: SectionAnnex,
}

/// The part of a section that releases up to 0.1.7 do not know. They drop it when they change the summary.
#[derive(Clone, PartialEq, Debug, Default, Serialize, Deserialize)]
pub(super) struct SectionAnnex {
    /// Oldest first. The entry at a place has the generation of the last cut that contains it.
    pub cuts: Vec<Cut>,
    /// Counts the stored entries of the section's own generation, also those under a cut.
    tally: Option<EntryTally>,
    /// The number of entries that were removed between the ends of a sorted section without a tally.
    holes: u64,
}

#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub(super) struct Cut {
    span: PlaceSpan,
    pub generation: u64,
}

impl IndexSection {
    pub(super) fn new(id: SectionId, generation: u64) -> IndexSection {
        let (ends, annex) = Default::default();
        IndexSection { id, generation, count: 0, ends, series: 0, stale_from: None, annex }
    }

    fn entries(&self, owner: &Key, generation: u64) -> Entries {
        let mut prefix = self.id.prefix(owner);
        prefix.extend(generation.to_be_bytes());
        Entries(prefix)
    }

    pub(super) fn tally_rows(&self, owner: &Key) -> TallyRows {
        let mut pages = self.id.prefix(owner);
        pages[1] = b'c';
        TallyRows { entries: self.entries(owner, self.generation), pages }
    }

    fn generation_at(&self, place: &[u8]) -> u64 {
        let cut = self.annex.cuts.iter().rfind(|cut| *cut.span.start <= *place && *place < *cut.span.end);
        cut.map_or(self.generation, |cut| cut.generation)
    }

    fn next_generation(&self) -> u64 {
        self.annex.cuts.last().map_or(self.generation, |cut| cut.generation) + 1
    }

    fn key(&self, owner: &Key, place: &[u8]) -> Vec<u8> {
        self.entries(owner, self.generation_at(place)).key(place)
    }

    /// The places from the first entry to the last.
    pub fn span(&self) -> PlaceSpan {
        if self.count == 0 { PlaceSpan::default() } else { self.ends[0].clone()..after(&self.ends[1]) }
    }

    /// The parts of a span that may have entries, in order, each with its generation.
    fn parts(&self, span: &PlaceSpan) -> Vec<(u64, PlaceSpan)> {
        let (mut rest, mut parts) = (overlap(self.span(), span), Vec::new());
        while !rest.is_empty() {
            let borders = self.annex.cuts.iter().flat_map(|cut| [&cut.span.start, &cut.span.end]);
            let end = borders.filter(|border| **border > rest.start).fold(&rest.end, Ord::min).clone();
            parts.push((
                self.generation_at(&rest.start),
                std::mem::replace(&mut rest.start, end.clone())..end,
            ));
        }
        parts
    }

    /// Whether some elements have only stale entries.
    pub(super) fn has_stale(&self) -> bool {
        self.stale_from.is_some() || !self.annex.cuts.is_empty()
    }

    pub fn has_cuts(&self) -> bool {
        !self.annex.cuts.is_empty()
    }

    pub(super) fn has_tally(&self) -> bool {
        self.annex.tally.is_some()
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
        self.scan(store, owner, &span_of(range), limit, reverse)
    }

    fn scan(
        &self,
        store: &dyn Read,
        owner: &Key,
        span: &PlaceSpan,
        limit: usize,
        reverse: bool,
    ) -> Result<Vec<EntryPlace>, StorageError> {
        let (mut parts, mut places) = (self.parts(span), Vec::new());
        if reverse {
            parts.reverse();
        }
        for (generation, part) in parts {
            if places.len() < limit {
                let rows =
                    self.entries(owner, generation).scan(store, &part, limit - places.len(), reverse)?;
                places.extend(rows.into_iter().map(|(place, _)| place));
            }
        }
        Ok(places)
    }

    /// The number of entries in a span.
    pub fn count_in(&self, store: &dyn Read, owner: &Key, span: &PlaceSpan) -> Result<u64, StorageError> {
        self.parts(span)
            .iter()
            .map(|(generation, part)| self.count_part(store, owner, *generation, part))
            .sum()
    }

    fn count_part(
        &self,
        store: &dyn Read,
        owner: &Key,
        generation: u64,
        part: &PlaceSpan,
    ) -> Result<u64, StorageError> {
        if let Some(tally) = self.annex.tally.as_ref().filter(|_| generation == self.generation) {
            let rank = |place| tally.rank(store, &self.tally_rows(owner), place);
            if let (Some(before), Some(through)) = (rank(&part.start)?, rank(&part.end)?) {
                return Ok(through.saturating_sub(before));
            }
        }
        Ok(self.entries(owner, generation).pass(store, part.clone(), u64::MAX)?.0)
    }

    /// The entry of a span that has `index` others before it.
    pub fn select(
        &self,
        store: &dyn Read,
        owner: &Key,
        span: &PlaceSpan,
        mut index: u64,
    ) -> Result<Option<EntryPlace>, StorageError> {
        for (generation, part) in self.parts(span) {
            if let Some(tally) = self.annex.tally.as_ref().filter(|_| generation == self.generation)
                && let rows = self.tally_rows(owner)
                && let Some(before) = tally.rank(store, &rows, &part.start)?
            {
                match tally.select(store, &rows, before.saturating_add(index))? {
                    Some(place) if part.contains(&place) => return Ok(Some(place)),
                    _ => match index.checked_sub(self.count_part(store, owner, generation, &part)?) {
                        Some(rest) => {
                            index = rest;
                            continue;
                        }
                        None => return Ok(None),
                    },
                }
            }
            match self.entries(owner, generation).pass(store, part, index.saturating_add(1))? {
                (passed, last) if passed > index => return Ok(last),
                (passed, _) => index -= passed,
            }
        }
        Ok(None)
    }

    /// Makes the entries in a span of a sorted section stale, and returns their number. It writes nothing.
    pub(super) fn cut(
        &mut self,
        store: &dyn Read,
        owner: &Key,
        span: &PlaceSpan,
    ) -> Result<u64, StorageError> {
        let removed = self.count_in(store, owner, span)?.min(self.count);
        self.annex.cuts.push(Cut { span: span.clone(), generation: self.next_generation() });
        self.count -= removed;
        for side in [0, 1] {
            if self.count > 0 && span.contains(&self.ends[side]) {
                match self.scan(store, owner, &self.span(), 1, side == 1)?.pop() {
                    Some(end) => self.ends[side] = end,
                    None => self.count = 0,
                }
            }
        }
        Ok(removed)
    }

    /// Stores or removes the entry of a generation.
    fn write(
        &mut self,
        store: &mut impl Storage,
        owner: &Key,
        generation: u64,
        place: &[u8],
        value: Option<&[u8]>,
    ) -> Result<(), StorageError> {
        let (mut batch, key) = (Batch::default(), self.entries(owner, generation).key(place));
        match value {
            Some(value) => batch.put(INDEX, key, value),
            None => batch.remove(INDEX, key),
        }
        store.apply(batch)?;
        if let Some(mut tally) = self.annex.tally.take_if(|_| generation == self.generation) {
            let is_sound = tally.follow(store, &self.tally_rows(owner), place, value.is_some())?;
            self.annex.tally = is_sound.then_some(tally);
        }
        Ok(())
    }

    /// Whether a sorted section is too large to be without a tally.
    pub(super) fn needs_tally(&self, width: u64) -> bool {
        self.id.is_sorted()
            && !self.has_tally()
            && !self.has_cuts()
            && self.count > UNCOUNTED_LEAVES_MAX * width
    }

    pub(super) fn begin_tally(
        &mut self,
        store: &mut impl Storage,
        owner: &Key,
        width: u64,
    ) -> Result<(), StorageError> {
        let tally = EntryTally::new(store, &self.tally_rows(owner), self.span(), self.count, width)?;
        (self.annex.tally, self.annex.holes) = (Some(tally), 0);
        self.refine_tally(store, owner).map(drop)
    }

    pub(super) fn has_coarse_tally(&self) -> bool {
        self.annex.tally.as_ref().is_some_and(EntryTally::is_coarse)
    }

    /// Continues to build a new tally. Returns `false` if the entries are fewer than it has counted.
    pub(super) fn refine_tally(
        &mut self,
        store: &mut impl Storage,
        owner: &Key,
    ) -> Result<bool, StorageError> {
        let rows = self.tally_rows(owner);
        for _ in 0..REFINED_LEAVES_MAX {
            let Some(tally) = self.annex.tally.as_mut().filter(|tally| tally.is_coarse()) else { break };
            if !tally.refine(store, &rows)? {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Adds an entry that is not there. Only an unsorted section takes a value.
    pub(super) fn insert(
        &mut self,
        store: &mut impl Storage,
        owner: &Key,
        place: EntryPlace,
        value: &[u8],
    ) -> Result<(), StorageError> {
        let mut value = value.to_vec();
        if self.count == 0 {
            self.ends = [place.clone(), place.clone()];
        } else if place < self.ends[0] || place > self.ends[1] {
            let side = usize::from(place > self.ends[1]);
            let neighbour = std::mem::replace(&mut self.ends[side], place.clone());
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
        self.write(store, owner, self.generation_at(&place), &place, Some(&value))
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
        } else if self.id.is_sorted() && !self.has_tally() {
            self.annex.holes += 1;
        }
        self.count -= 1;
        self.write(store, owner, self.generation_at(place), place, None)
    }

    /// Moves the entries to a new generation if most of this one are removed. A range or a random pick would have to pass these.
    pub(super) fn compact(&mut self, store: &mut impl Storage, owner: &Key) -> Result<(), StorageError> {
        let is_sorted = self.id.is_sorted();
        let is_thin =
            if is_sorted { self.annex.holes } else { self.series / 2 } >= THINNING_MAX * (self.count + 1);
        if !is_thin || !(2..=COMPACTED_MAX).contains(&self.count) || self.has_stale() || self.has_tally() {
            return Ok(());
        }
        let (range, name_at) = (
            self.ends.each_ref().map(|end| Bound::Included(self.key(owner, end))),
            self.key(owner, &[]).len(),
        );
        let rows = store.scan(INDEX, borrowed(&range), self.count as usize + 1, false)?;
        match is_sorted {
            true => self.annex.holes = 0,
            false => self.series = 2 * self.count,
        }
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
        (self.generation, self.count, self.series) = (self.next_generation(), 0, 0);
        self.annex = SectionAnnex::default();
    }

    /// Removes some stale entries, and returns the keys of their elements.
    pub(super) fn take_stale(
        &mut self,
        store: &mut impl Storage,
        owner: &Key,
        limit: usize,
    ) -> Result<Vec<Key>, StorageError> {
        let (Some(from), prefix) = (self.stale_from.take(), self.id.prefix(owner)) else {
            return self.take_cut(store, owner, limit);
        };
        let end = self.entries(owner, self.generation).0;
        let range = [Bound::Included([&prefix[..], &from].concat()), Bound::Excluded(end)];
        let (rows, mut batch) = (store.scan(INDEX, borrowed(&range), limit, false)?, Batch::default());
        self.stale_from = rows.get(limit - 1).map(|(key, _)| key[prefix.len()..].to_vec());
        rows.iter().for_each(|(key, _)| batch.remove(INDEX, key));
        store.apply(batch)?;
        Ok(rows
            .iter()
            .filter_map(|(key, _)| Some(self.id.row(owner, key.get(prefix.len() + 8..)?)))
            .collect())
    }

    /// Shortens the oldest cut: its first new entries replace the stale ones. Returns the keys of the stale ones' elements.
    fn take_cut(
        &mut self,
        store: &mut impl Storage,
        owner: &Key,
        limit: usize,
    ) -> Result<Vec<Key>, StorageError> {
        let Some(Cut { mut span, generation }) = self.annex.cuts.first().cloned() else {
            return Ok(Vec::new());
        };
        let mut pages = [Vec::new(), Vec::new()];
        for (page, generation) in pages.iter_mut().zip([self.generation, generation]) {
            *page = self.entries(owner, generation).scan(store, &span, limit, false)?;
            span.end = page.get(limit - 1).map_or(span.end, |(last, _)| after(last));
        }
        let [mut stale, new] = pages;
        stale.retain(|(place, _)| span.contains(place));
        for (place, _) in &stale {
            self.write(store, owner, self.generation, place, None)?;
        }
        for (place, value) in &new {
            self.write(store, owner, generation, place, None)?;
            self.write(store, owner, self.generation, place, Some(value))?;
        }
        self.annex.cuts[0].span.start = span.end;
        if self.annex.cuts[0].span.is_empty() {
            self.annex.cuts.remove(0);
        }
        Ok(stale.iter().map(|(place, _)| self.id.row(owner, place)).collect())
    }
}
