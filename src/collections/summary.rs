//! The summary of a collection in the index, and the timetables that list owners.
//!
//! ```text
//! /s | owner 00 01           → the summary in the encoding of postcard | the annexes of its sections, if any | checksum
//! /t | timetable | time | owner
//! ```
//!
//! During a [removal](super::removal), the checksum is inverted. Releases up to 0.1.7 then take the summary for corrupt, and read the rows again.

use std::ops::Bound;

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use xxhash_rust::xxh3::{xxh3_64, xxh3_64_with_seed};

use super::element::ElementOrder;
use super::entries::{below, borrowed};
use super::life;
use super::section::{INDEX, IndexSection, SectionAnnex, SectionId};
use crate::model::collection::{CollectionKind, owner_of};
use crate::model::{Key, WallTime};
use crate::storage::{Read, StorageError};

/// All times are milliseconds of the hybrid clock.
#[derive(Clone, PartialEq, Debug, Default, Serialize, Deserialize)]
pub(crate) struct OwnerSummary {
    /// Those with entries.
    pub(super) sections: Vec<IndexSection>,
    pub(super) boundaries: Vec<u64>,
    /// The time from which no life row has a deadline ahead. `None` without life rows.
    pub(super) over_at: Option<u64>,
    /// The floor by which elements are shown or hidden when they arrive.
    pub(super) floor: u64,
    /// No shown element is older or newer.
    pub(super) shown_times: Option<(u64, u64)>,
    /// All hidden elements are older.
    pub(super) hidden_before: u64,
    /// An upper bound for the number of elements that have only stale entries.
    pub(super) stale: u64,
    /// The tag and the name after which the rows have yet to be read again.
    pub(super) rebuild_after: Option<Vec<u8>>,
    /// Whether a row may be in quarantine.
    pub was_damaged: bool,
    /// Whether the owner's own row has a value, even an expired one.
    pub(super) has_string: bool,
    /// The end of the change log at the last change that clients can see.
    pub changed_at: u64,
    /// Its time in [`Timetable::Reviews`].
    pub(super) review_at: Option<u64>,
    pub note: Option<SweepNote>,
    /// Whether the stored summary fails its checksum.
    #[serde(skip)]
    pub(super) is_corrupt: bool,
    /// Whether the owner has a record of [removals](super::removal).
    #[serde(skip)]
    pub is_removing: bool,
}

/// The work that a sweep may do once every member has told what it had written before the next probe.
#[derive(Clone, Copy, PartialEq, Debug, Serialize, Deserialize)]
pub(crate) struct SweepNote {
    /// The end of the change log at the time of the note.
    pub at: u64,
    /// Elements before this floor go.
    pub floor: u64,
    /// Whether the life rows go.
    pub is_over: bool,
}

impl OwnerSummary {
    pub fn load(store: &dyn Read, owner: &Key) -> Result<Option<OwnerSummary>, StorageError> {
        let decode = |bytes: Vec<u8>| {
            OwnerSummary::decode(owner, &bytes).unwrap_or_else(|| OwnerSummary {
                is_corrupt: true,
                was_damaged: true,
                rebuild_after: Some(Vec::new()),
                ..OwnerSummary::default()
            })
        };
        Ok(store.get(INDEX, &OwnerSummary::key(owner))?.map(decode))
    }

    fn decode(owner: &Key, bytes: &[u8]) -> Option<OwnerSummary> {
        let (content, sum) = bytes.split_last_chunk()?;
        let (found, right) = (u64::from_be_bytes(*sum), checksum(owner, content));
        if found != right && found != !right {
            return None;
        }
        let (mut summary, mut rest) = postcard::take_from_bytes::<OwnerSummary>(content).ok()?;
        summary.is_removing = found != right;
        for section in &mut summary.sections {
            if !rest.is_empty() {
                (section.annex, rest) = postcard::take_from_bytes(rest).ok()?;
            }
        }
        Some(summary)
    }

    pub(super) fn key(owner: &Key) -> Vec<u8> {
        [b"/s", owner.as_bytes(), &[0, 1]].concat()
    }

    pub(super) fn encode(&self, owner: &Key) -> Vec<u8> {
        let mut bytes = Vec::with_capacity(192);
        postcard::to_extend(self, &mut bytes).expect("these are numbers and bytes");
        if self.sections.iter().any(|section| section.annex != SectionAnnex::default()) {
            for section in &self.sections {
                postcard::to_extend(&section.annex, &mut bytes).expect("these are numbers and bytes");
            }
        }
        let sum = checksum(owner, &bytes);
        bytes.extend(if self.is_removing { !sum } else { sum }.to_be_bytes());
        bytes
    }

    /// The first owners with a summary after this one, or of all.
    pub fn owners_after(store: &dyn Read, last: Option<&Key>) -> Result<Vec<Key>, StorageError> {
        let [start, end] = below(b"/s");
        let range = [last.map_or(start, |last| Bound::Excluded(OwnerSummary::key(last))), end];
        let page = store.scan(INDEX, borrowed(&range), 256, false)?;
        Ok(page.iter().filter_map(|(key, _)| owner_in(key, 2)).collect())
    }

    /// Shows `visit` the owners of all summaries.
    pub(super) fn for_each(
        store: &dyn Read,
        mut visit: impl FnMut(Key) -> Result<(), StorageError>,
    ) -> Result<(), StorageError> {
        let mut page = OwnerSummary::owners_after(store, None)?;
        while let Some(last) = page.last().cloned() {
            page.into_iter().try_for_each(&mut visit)?;
            page = OwnerSummary::owners_after(store, Some(&last))?;
        }
        Ok(())
    }

    /// The floor and the deadline.
    pub fn bounds(&self, now: u64) -> (u64, Option<WallTime>) {
        life::bounds(&self.boundaries, now)
    }

    /// Whether the sections have the elements that count under a floor, or none of them counts. `None` if only the rows can tell.
    pub fn shows_at(&self, floor: u64) -> Option<bool> {
        match self.shown_times {
            _ if self.rebuild_after.is_some() || floor < self.hidden_before => None,
            Some((oldest, newest)) if floor <= newest => (floor <= oldest).then_some(true),
            _ => Some(false),
        }
    }

    /// Whether only life rows are left, and all their deadlines have passed by this time.
    pub fn is_over_by(&self, now: u64) -> bool {
        self.sections.is_empty() && self.over_at.is_some_and(|at| at <= now)
    }

    /// The time of the latest write of a shown element, or a later one.
    pub fn newest(&self) -> Option<u64> {
        self.shown_times.map(|(_, newest)| newest)
    }

    pub fn section(&self, id: SectionId) -> Option<&IndexSection> {
        self.sections.iter().find(|section| section.id == id)
    }

    /// Limits a reader's copy of a section to the first and the last entry that it sees.
    pub fn narrow(&mut self, id: SectionId, [first, last]: [Vec<u8>; 2]) {
        if let Some(section) = self.sections.iter_mut().find(|section| section.id == id) {
            let [low, high] = std::mem::take(&mut section.ends);
            section.ends = [low.max(first), high.min(last)];
            section.count *= u64::from(section.ends[0] <= section.ends[1]);
        }
    }

    pub(super) fn count(&self, id: SectionId) -> u64 {
        self.section(id).map_or(0, |section| section.count)
    }

    /// The number of shown elements of each type.
    pub fn counts(&self) -> [u64; 5] {
        CollectionKind::ALL.map(|kind| self.count(SectionId::of(kind, ElementOrder::Sorted)))
    }

    /// An upper bound for the number of all elements.
    pub fn size(&self) -> u64 {
        self.counts().iter().sum::<u64>() + self.count(SectionId::Hidden) + self.stale
    }

    /// Whether a delete may have to read more than this many elements.
    pub fn needs_more_than(&self, elements: u64) -> bool {
        self.size() > elements || self.rebuild_after.is_some() || self.is_removing
    }

    /// Whether a delete may find anything to remove.
    pub fn has_elements(&self) -> bool {
        !self.sections.is_empty() || self.rebuild_after.is_some() || self.was_damaged || self.is_removing
    }

    /// Whether rows may have elements that no client sees, but that a renewal would bring back.
    pub fn hides_elements(&self) -> bool {
        self.count(SectionId::Hidden) > 0 || self.stale > 0 || self.is_removing
    }

    /// Whether the sweep may find work. Hidden markers alone are left to the collector.
    pub(super) fn has_expired_elements(&self) -> bool {
        self.count(SectionId::Hidden) > 0 && self.hidden_before > 0
    }

    /// Whether the stored number of collections includes it.
    pub(super) fn is_counted(&self) -> bool {
        self.shown_times.is_some() && !self.has_string
    }

    pub fn is_tidy(&self) -> bool {
        self.rebuild_after.is_none() && !self.sections.iter().any(IndexSection::has_stale)
    }

    /// The time from which a review has work.
    pub(super) fn next_review(&self) -> Option<u64> {
        let (floor, deadline) = self.bounds(self.floor);
        let needs_note = self.note.is_none() && self.has_expired_elements();
        let has_work = needs_note
            || self.is_removing && !self.was_damaged
            || self.sections.iter().any(IndexSection::has_coarse_tally);
        if floor != self.floor || !self.is_tidy() || self.shows_at(floor).is_none() || has_work {
            Some(0)
        } else if self.sections.is_empty() {
            self.over_at.filter(|_| self.note.is_none())
        } else {
            deadline.map(|deadline| deadline.0)
        }
    }
}

pub(super) fn checksum(owner: &Key, content: &[u8]) -> u64 {
    xxh3_64_with_seed(content, xxh3_64(owner.as_bytes()))
}

pub(super) fn owner_in(key: &[u8], at: usize) -> Option<Key> {
    Key::try_from(Bytes::copy_from_slice(owner_of(key.get(at..)?))).ok()
}

/// A list of owners by time.
#[derive(Clone, Copy)]
pub(crate) enum Timetable {
    /// By the time of their next review.
    Reviews,
    /// By the place of their note in the change log.
    Sweeps,
    /// Those that also have a string, at time 0.
    Shadowed,
}

impl Timetable {
    pub(super) fn time_of(self, summary: &OwnerSummary) -> Option<u64> {
        match self {
            Timetable::Reviews => summary.review_at,
            Timetable::Sweeps => summary.note.map(|note| note.at),
            Timetable::Shadowed => (summary.has_string && summary.has_elements()).then_some(0),
        }
    }

    pub(super) fn key(self, time: u64, owner: &[u8]) -> Vec<u8> {
        [&[b'/', b't', self as u8][..], &time.to_be_bytes(), owner].concat()
    }

    /// The first owners from one time and before another.
    pub(super) fn owners(
        self,
        store: &dyn Read,
        times: std::ops::Range<u64>,
        limit: usize,
    ) -> Result<Vec<(u64, Key)>, StorageError> {
        let range = [Bound::Included(self.key(times.start, &[])), Bound::Excluded(self.key(times.end, &[]))];
        let read = |(key, _): (Vec<u8>, _)| {
            Some((u64::from_be_bytes(*key.get(3..)?.first_chunk()?), owner_in(&key, 11)?))
        };
        Ok(store.scan(INDEX, borrowed(&range), limit, false)?.into_iter().filter_map(read).collect())
    }
}
