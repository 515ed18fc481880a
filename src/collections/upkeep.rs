//! The work on the index that takes several steps: after a deadline has passed, after a late renewal, after a large removal, and after damage.

use std::ops::Bound;

use super::entries::{below, borrowed};
use super::head::quarantined;
use super::index::OwnerEdit;
use super::removal::{OpenRemoval, RemovalScope};
use super::section::{INDEX, IndexSection, SectionId};
use super::summary::SweepNote;
use crate::model::{DotSet, Key};
use crate::storage::rows::walk::{RecordNeed, RecordWalk};
use crate::storage::{DiskRoom, Storage, StorageError};

/// Maximum number of rows and entries that one review reads.
const REVIEW_ROWS_MAX: usize = 1024;

impl<S: Storage> OwnerEdit<'_, S> {
    /// Brings the index one step closer to what counts now, and then leaves a note for the sweep. Returns the number of rows read.
    pub fn review(&mut self, now: u64) -> Result<usize, StorageError> {
        let (floor, _) = self.summary.bounds(now);
        self.now = now;
        self.set_floor(floor)?;
        let mut read = self.tidy()?;
        self.end_removals()?;
        let mut is_sound = true;
        for section in self.summary.sections.iter_mut().filter(|section| section.has_coarse_tally()) {
            is_sound &= section.refine_tally(self.store, self.owner)?;
            read += REVIEW_ROWS_MAX;
        }
        if !is_sound {
            self.begin_rebuild()?;
        }
        self.normalize();
        let summary = &mut self.summary;
        debug_assert!(summary.floor <= now, "an index with a floor in the future cannot answer");
        let is_over = summary.is_over_by(now);
        if summary.is_tidy() && (is_over || summary.has_expired_elements()) {
            summary.note.get_or_insert(SweepNote { at: self.log_end, floor, is_over });
        }
        summary.review_at = None;
        Ok(read + 1)
    }

    /// Hides all elements, or a range of them, until reviews have found them for their tombstones. `seen` are the dots of the replica.
    pub fn begin_removal(&mut self, scope: RemovalScope, seen: &DotSet) -> Result<(), StorageError> {
        let (summary, mut cut) = (&mut self.summary, 0);
        if let RemovalScope::Range(range) = &scope {
            (_, cut) = summary.cut(self.store, self.owner, range)?;
        } else {
            summary.stale = summary.size();
            summary.sections.iter_mut().for_each(IndexSection::retire);
        }
        if scope == RemovalScope::All {
            self.removals.0.clear();
        }
        summary.changed_at = self.log_end;
        self.removals.0.push(OpenRemoval { scope, cut, seen: seen.clone(), log_end: self.log_end });
        self.removals.save(self.store, self.owner)
    }

    pub fn is_removing(&self) -> bool {
        self.removals.count() > 0
    }

    /// Forgets the removals all of whose elements the index has met. A peer may still send that of a row in quarantine.
    fn end_removals(&mut self) -> Result<(), StorageError> {
        let (summary, count) = (&self.summary, self.removals.count());
        if summary.was_damaged
            || summary.rebuild_after.is_some()
            || summary.sections.iter().any(|section| section.stale_from.is_some())
        {
            return Ok(());
        }
        self.removals.0.retain(|OpenRemoval { scope, cut, .. }| {
            let RemovalScope::Range(range) = scope else { return false };
            let section = summary.section(range.section());
            section.is_some_and(|section| section.annex.cuts.iter().any(|it| it.generation == *cut))
        });
        if self.removals.count() < count { self.removals.save(self.store, self.owner) } else { Ok(()) }
    }

    /// Plans a review at once if the floor lies ahead, as after the clock was set back.
    pub fn follow_clock(&mut self) {
        if self.summary.floor > self.now {
            self.summary.review_at = Some(0);
        }
    }

    pub(super) fn set_floor(&mut self, floor: u64) -> Result<(), StorageError> {
        let summary = &mut self.summary;
        summary.floor = floor;
        summary.note.take_if(|note| floor < note.floor);
        match (summary.shows_at(floor), summary.shown_times) {
            (Some(false), Some((_, newest))) => {
                summary.stale += summary.counts().iter().sum::<u64>();
                (summary.shown_times, summary.hidden_before) = (None, summary.hidden_before.max(newest + 1));
                summary
                    .sections
                    .iter_mut()
                    .filter(|section| section.id != SectionId::Hidden)
                    .for_each(IndexSection::retire);
            }
            (None, _) if summary.rebuild_after.is_none() => self.begin_rebuild()?,
            _ => {}
        }
        Ok(())
    }

    /// Trusts no entry, and reads all rows again.
    pub fn begin_rebuild(&mut self) -> Result<(), StorageError> {
        let summary = &mut self.summary;
        summary.stale = summary.size();
        summary.sections.clear();
        for id in SectionId::all() {
            let prefix = id.prefix(self.owner);
            let Some((last, _)) = self.store.scan(INDEX, borrowed(&below(&prefix)), 1, true)?.pop() else {
                continue;
            };
            let generation = last[prefix.len()..].first_chunk().copied().map_or(0, u64::from_be_bytes);
            let mut section = IndexSection::new(id, generation.saturating_add(1));
            section.stale_from = Some(Vec::new());
            section.tally_rows(self.owner).clear(self.store)?;
            summary.sections.push(section);
        }
        (summary.shown_times, summary.hidden_before, summary.note, summary.is_corrupt) = Default::default();
        (summary.rebuild_after, summary.changed_at) = (Some(Vec::new()), self.log_end);
        self.follow_stored(self.owner)?;
        self.read_lives()
    }

    /// Continues a rebuild, or gives the elements with stale entries new ones.
    fn tidy(&mut self) -> Result<usize, StorageError> {
        let mut keys = Vec::new();
        // Each row may need a tombstone.
        let (rows_max, entries_max) = match self.removals.count() {
            0 => (REVIEW_ROWS_MAX, REVIEW_ROWS_MAX / 2),
            _ => (self.step_rows, self.step_rows),
        };
        if let Some(after) = self.summary.rebuild_after.clone() {
            let freed = self.make_room_for_rebuild(&after, rows_max)?;
            let head = self.owner.head();
            let [_, end] = below(head.as_bytes());
            let range = [Bound::Excluded([head.as_bytes(), &after].concat()), end];
            let rows = RecordWalk::new(&*self.store, borrowed(&range), false, RecordNeed::HEADS, 16);
            keys = rows.take(rows_max).map(|row| Ok(row?.0)).collect::<Result<_, StorageError>>()?;
            keys.iter().try_for_each(|key| self.follow_stored(key))?;
            self.summary.rebuild_after = keys.get(rows_max - 1).and_then(Key::row_part).map(Vec::from);
            return Ok(freed + keys.len());
        }
        for section in &mut self.summary.sections {
            if keys.len() < rows_max {
                keys.extend(section.take_stale(self.store, self.owner, entries_max)?);
            }
        }
        let changed_at = self.summary.changed_at;
        keys.iter().try_for_each(|key| self.follow_stored(key))?;
        self.summary.changed_at = changed_at;
        Ok(keys.len())
    }

    /// Removes as many stale entries as the next step of a rebuild can add, if the disk runs low. It may have no room for two
    /// indexes. The rebuild has read the rows up to `after`. Returns the number of removed entries.
    fn make_room_for_rebuild(&mut self, after: &[u8], rows_max: usize) -> Result<usize, StorageError> {
        if self.store.room() == DiskRoom::Ample {
            return Ok(0);
        }
        let mut keys = Vec::new();
        for section in self.summary.sections.iter_mut().filter(|section| section.stale_from.is_some()) {
            keys.extend(section.take_stale(self.store, self.owner, rows_max)?);
        }
        // A removal may have begun since the rebuild read such a row. The rebuild still comes to the others.
        for key in keys.iter().filter(|key| key.row_part().is_some_and(|part| part <= after)) {
            self.follow_stored(key)?;
        }
        Ok(keys.len())
    }

    /// Notes whether a row is in quarantine.
    pub(super) fn look_for_damage(&mut self) -> Result<(), StorageError> {
        self.summary.was_damaged = !quarantined(self.store, self.owner, 1)?.is_empty();
        Ok(())
    }

    /// Some of the elements for a delete, also hidden ones. `None` if none is left.
    pub fn some_elements(&mut self) -> Result<Option<Vec<Key>>, StorageError> {
        let Some(section) = self.summary.sections.iter().find(|section| section.count > 0) else {
            let has_more = !self.summary.is_tidy();
            return self.tidy().map(|_| has_more.then(Vec::new));
        };
        let mut places = section.places(
            self.store,
            self.owner,
            (Bound::Unbounded, Bound::Unbounded),
            self.step_rows,
            false,
        )?;
        // The section searches for a new end whenever it loses one, so the ends come last.
        places.reverse();
        let last = places.len().min(1);
        places.rotate_left(last);
        Ok(Some(places.iter().map(|place| section.id.row(self.owner, place)).collect()))
    }
}
