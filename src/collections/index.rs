//! Makes the index follow the rows.
//!
//! A change is compared with the entries, not with the old row. So it can be repeated, and a row that the disk has lost is not counted twice.

use std::collections::BTreeMap;

use super::census::{self, CollectionCounts};
use super::element::Element;
use super::life::Lives;
use super::removal::{DoomedRow, Removals};
use super::section::{INDEX, IndexSection, SectionId};
use super::summary::{OwnerSummary, Timetable};
use crate::model::collection::{CollectionKind, LIFE};
use crate::model::{Instant, Key, Version};
use crate::storage::rows::{self, Record};
use crate::storage::{Batch, Storage, StorageError};

/// The part of the index of one replica that is in memory.
#[derive(Debug)]
pub(crate) struct CollectionIndex {
    /// `None` while the replica has never had a collection.
    counts: Option<CollectionCounts>,
    /// No timetable has an earlier time.
    earliest: [u64; 3],
    /// Corrupt rows that the index has met.
    pub corrupt: Vec<Key>,
    /// The owners of which further elements were hidden, each with its floor.
    pub expired: Vec<(Key, u64)>,
    /// The hybrid time of this node. No other time moves a floor.
    pub now: u64,
    /// The owners with a record of removals, each with the time at which this process began the last one. `None` if the record
    /// only waits for rows in quarantine.
    pub removing: BTreeMap<Key, Option<Instant>>,
    /// The removed elements that the index has met.
    pub doomed: Vec<DoomedRow>,
    /// The number of elements whose tombstones are written at a time.
    pub step_rows: usize,
}

/// A summary that is being changed.
pub(crate) struct OwnerEdit<'a, S> {
    pub(super) store: &'a mut S,
    pub(super) owner: &'a Key,
    pub(super) log_end: u64,
    pub(super) now: u64,
    pub(super) corrupt: &'a mut Vec<Key>,
    pub(super) doomed: &'a mut Vec<DoomedRow>,
    pub step_rows: usize,
    pub(super) removals: Removals,
    pub summary: OwnerSummary,
}

impl CollectionIndex {
    pub fn load(store: &mut impl Storage, step_rows: usize) -> Result<CollectionIndex, StorageError> {
        let counts =
            census::load(store)?.map_or_else(|| census::recount(store), |counts| Ok(Some(counts)))?;
        counts.iter().try_for_each(|counts| census::save(store, counts))?;
        Ok(CollectionIndex {
            counts,
            earliest: [if counts.is_some() { 0 } else { u64::MAX }; 3],
            corrupt: Vec::new(),
            expired: Vec::new(),
            now: 0,
            removing: Removals::owners(store)?
                .into_iter()
                .map(|owner| (owner, Some(Instant::default())))
                .collect(),
            doomed: Vec::new(),
            step_rows,
        })
    }

    /// The size of the leaves and pages of a tally.
    pub(super) fn width(&self) -> u64 {
        (self.step_rows as u64 / 4).max(2)
    }

    pub fn is_used(&self) -> bool {
        self.counts.is_some()
    }

    /// The number of collections at their last reviews.
    pub fn count(&self) -> u64 {
        self.counts.iter().flatten().sum()
    }

    /// Whether a timetable may have an owner before this time.
    pub fn has_before(&self, timetable: Timetable, time: u64) -> bool {
        self.earliest[timetable as usize] < time
    }

    /// The first owners of a timetable before a time.
    pub fn due(
        &mut self,
        store: &mut impl Storage,
        timetable: Timetable,
        before: u64,
    ) -> Result<Vec<Key>, StorageError> {
        let (earliest, mut due) = (&mut self.earliest[timetable as usize], Vec::new());
        if *earliest < before {
            let page = timetable.owners(store, *earliest..u64::MAX, 64)?;
            *earliest = page.first().map_or(u64::MAX, |(time, _)| *time);
            for (time, owner) in page.into_iter().take_while(|(time, _)| *time < before) {
                // A corrupt summary leaves its rows behind.
                if OwnerSummary::load(store, &owner)?.and_then(|summary| timetable.time_of(&summary))
                    != Some(time)
                {
                    let mut batch = Batch::default();
                    batch.remove(INDEX, timetable.key(time, owner.as_bytes()));
                    store.apply(batch)?;
                }
                due.push(owner);
            }
        }
        Ok(due)
    }

    /// Changes the summary of an owner, and stores it.
    pub fn edit<S: Storage, T>(
        &mut self,
        store: &mut S,
        owner: &Key,
        log_end: u64,
        change: impl FnOnce(&mut OwnerEdit<'_, S>) -> Result<T, StorageError>,
    ) -> Result<T, StorageError> {
        let stored = OwnerSummary::load(store, owner)?;
        let (is_new, old) = (stored.is_none(), stored.unwrap_or_default());
        let (was_removing, width) = (self.removing.contains_key(owner), self.width());
        let mut edit = OwnerEdit {
            removals: if was_removing { Removals::load(store, owner)? } else { Removals::default() },
            doomed: &mut self.doomed,
            step_rows: self.step_rows,
            store,
            owner,
            log_end,
            now: self.now,
            corrupt: &mut self.corrupt,
            summary: old.clone(),
        };
        // An earlier release may have indexed the removed elements again.
        if old.is_corrupt || was_removing != old.is_removing {
            edit.begin_rebuild()?;
        }
        let result = change(&mut edit)?;
        if edit.summary.was_damaged {
            edit.look_for_damage()?;
        }
        edit.summary.sections.iter_mut().try_for_each(|section| section.compact(edit.store, owner))?;
        edit.summary.is_removing = edit.is_removing();
        edit.normalize();
        edit.follow_tallies(&old, width)?;
        if !edit.summary.is_removing && self.removing.remove(owner).is_some() {
            edit.removals.save(edit.store, owner)?;
        } else if let Some(began) = self.removing.get_mut(owner) {
            *began = (!edit.summary.is_tidy()).then(|| began.unwrap_or_default());
        }
        let is_needed = edit.summary.has_elements() || edit.summary.over_at.is_some();
        if is_new && is_needed {
            edit.follow_stored(owner)?;
        }
        let (new, mut batch) =
            (if is_needed { edit.summary } else { OwnerSummary::default() }, Batch::default());
        if new == old {
            return Ok(result);
        }
        if new.has_expired_elements() && new.count(SectionId::Hidden) > old.count(SectionId::Hidden) {
            self.expired.push((owner.clone(), new.floor));
        }
        match is_needed {
            true => batch.put(INDEX, OwnerSummary::key(owner), new.encode(owner)),
            false => batch.remove(INDEX, OwnerSummary::key(owner)),
        }
        for timetable in [Timetable::Reviews, Timetable::Sweeps, Timetable::Shadowed] {
            let (was, is) = (timetable.time_of(&old), timetable.time_of(&new));
            if let Some(time) = was.filter(|_| was != is) {
                batch.remove(INDEX, timetable.key(time, owner.as_bytes()));
            }
            if let Some(time) = is.filter(|_| was != is) {
                batch.put(INDEX, timetable.key(time, owner.as_bytes()), []);
                self.earliest[timetable as usize] = self.earliest[timetable as usize].min(time);
            }
        }
        store.apply(batch)?;
        let mut counts = self.counts.unwrap_or_default();
        let count = &mut counts[census::database_of(owner)];
        *count = (*count + u64::from(new.is_counted())).saturating_sub(u64::from(old.is_counted()));
        let counts = if old.is_corrupt { census::recount(store)?.unwrap_or_default() } else { counts };
        if self.counts.replace(counts) != Some(counts) {
            census::save(store, &counts)?;
        }
        Ok(result)
    }
}

impl<S: Storage> OwnerEdit<'_, S> {
    /// Takes in the new versions of the owner or of one of its rows.
    pub fn follow(&mut self, key: &Key, versions: &[Version]) -> Result<(), StorageError> {
        match (key.element(), key.row_part()) {
            (Some((kind, name)), _) => {
                match self.removals.covering(key, versions, |at| rows::place(self.store, versions[at].dot))? {
                    Some(scope) => {
                        self.doomed.push(scope.doom(key, versions));
                        self.follow_element(kind, name, None, false)?;
                    }
                    None => {
                        let element = Element::of_row(key, versions);
                        self.follow_element(kind, name, element, Element::is_dropped(versions))?;
                    }
                }
            }
            (_, Some([LIFE, ..])) if !versions.is_empty() || self.summary.over_at.is_some() => {
                let mut new = Lives::default();
                new.add(key, versions);
                // Its writer has renewed the collection before it saw the noted floor.
                self.summary.note.take_if(|note| {
                    new.lowest_floor().is_some_and(|floor| note.is_over || floor < note.floor)
                });
                if new.lowest_floor().is_some() {
                    self.summary.changed_at = self.log_end;
                }
                self.read_lives()?;
            }
            (_, Some(_)) => {}
            (_, None) => self.summary.has_string = versions.iter().any(|version| !version.tombstone),
        }
        Ok(())
    }

    /// Takes in the versions that a write has replaced, with their former places in the change log.
    pub fn follow_replaced(
        &mut self,
        key: &Key,
        versions: &[Version],
        places: &[Option<u64>],
    ) -> Result<(), StorageError> {
        if let Some(scope) = self.removals.covering(key, versions, |at| Ok(places[at]))? {
            self.doomed.push(scope.doom(key, versions));
        }
        Ok(())
    }

    /// Like [`OwnerEdit::follow`], with the stored versions.
    pub fn follow_stored(&mut self, key: &Key) -> Result<(), StorageError> {
        let record = indexed_record(self.store, key)?;
        if !record.is_sound() && key != self.owner {
            self.on_corrupt(key.clone());
        }
        self.follow(key, record.versions())
    }

    pub(super) fn on_corrupt(&mut self, key: Key) {
        self.summary.was_damaged = true;
        self.corrupt.push(key);
    }

    pub(super) fn read_lives(&mut self) -> Result<(), StorageError> {
        match Lives::load(self.store, self.owner)? {
            Ok(lives) => {
                (self.summary.boundaries, self.summary.over_at) = (lives.boundaries(), lives.over_at())
            }
            Err(key) => self.on_corrupt(key),
        }
        Ok(())
    }

    fn follow_element(
        &mut self,
        kind: CollectionKind,
        name: &[u8],
        found: Option<(Element, u64)>,
        is_dropped: bool,
    ) -> Result<(), StorageError> {
        let (mut shown, mut is_hidden) = (None, is_dropped);
        if let Some((element, time)) = found {
            // The first write after a deadline can come before the review.
            let (floor, _) = self.summary.bounds(time.min(self.now));
            if floor > self.summary.floor {
                self.set_floor(floor)?;
            }
            let summary = &mut self.summary;
            summary.note.take_if(|note| note.is_over);
            is_hidden = time < summary.floor;
            if is_hidden {
                summary.hidden_before = summary.hidden_before.max(time + 1);
            } else {
                let (oldest, newest) = summary.shown_times.unwrap_or((time, time));
                (summary.shown_times, shown) =
                    (Some((oldest.min(time), newest.max(time))), Some(element.score_rank(kind)));
            }
        }
        let (names, owner) = (SectionId::Names(kind), self.owner);
        let (place, hidden) = (names.place(0, name), SectionId::Hidden.place(kind.tag().into(), name));
        let (section, store) = self.section(SectionId::Hidden);
        match is_hidden {
            true if section.get(store, owner, &hidden)?.is_some() => {}
            true => section.insert(store, owner, hidden, &[])?,
            false => section.remove(store, owner, &hidden)?,
        }
        // A cut leaves the entries of names.
        let is_cut = match (shown.flatten(), self.summary.section(SectionId::Scores)) {
            (Some(rank), Some(scores)) if scores.has_cuts() => {
                scores.get(self.store, owner, &scores.id.place(rank, name))?.is_none()
            }
            _ => false,
        };
        let (section, store) = self.section(names);
        let old = section.get(store, owner, &place)?.map(score_in);
        if old != shown || is_cut {
            old.iter().try_for_each(|_| section.remove(store, owner, &place))?;
            if let Some(score) = shown {
                section.insert(
                    store,
                    owner,
                    place,
                    score.map(u64::to_be_bytes).as_ref().map_or(&[], |score| score),
                )?;
            }
            let (scores, store) = self.section(SectionId::Scores);
            old.iter()
                .flatten()
                .try_for_each(|rank| scores.remove(store, owner, &scores.id.place(*rank, name)))?;
            shown
                .iter()
                .flatten()
                .try_for_each(|rank| scores.insert(store, owner, scores.id.place(*rank, name), &[]))?;
        }
        if old.or(shown).is_some() {
            self.summary.changed_at = self.log_end;
        }
        Ok(())
    }

    fn section(&mut self, id: SectionId) -> (&mut IndexSection, &mut S) {
        let sections = &mut self.summary.sections;
        let at = sections.iter().position(|section| section.id == id).unwrap_or(sections.len());
        if at == sections.len() {
            // A new generation has no removed entries between its own.
            sections.push(IndexSection::new(id, self.log_end));
        }
        (&mut sections[at], self.store)
    }

    /// Gives large sorted sections their tallies, and removes the pages of those that have ended since `old`.
    fn follow_tallies(&mut self, old: &OwnerSummary, width: u64) -> Result<(), StorageError> {
        for section in old.sections.iter().filter(|section| section.has_tally()) {
            if !self.summary.section(section.id).is_some_and(IndexSection::has_tally) {
                section.tally_rows(self.owner).clear(self.store)?;
            }
        }
        for section in self.summary.sections.iter_mut().filter(|section| section.needs_tally(width)) {
            section.begin_tally(self.store, self.owner, width)?;
            self.summary.review_at =
                if section.has_coarse_tally() { Some(0) } else { self.summary.review_at };
        }
        Ok(())
    }

    /// Forgets what is known of empty sections, and plans the next review. A renewal leaves an earlier one as it is.
    pub(super) fn normalize(&mut self) {
        let summary = &mut self.summary;
        summary.sections.retain(|section| section.count > 0 || section.has_stale());
        if summary.counts() == [0; 5] {
            summary.shown_times = None;
        }
        if summary.is_tidy() {
            summary.stale = 0;
            if summary.count(SectionId::Hidden) == 0 {
                summary.hidden_before = 0;
                summary.note.take_if(|note| !note.is_over);
            }
        }
        summary.review_at = summary.review_at.into_iter().chain(summary.next_review()).min();
    }
}

/// The rank of the score in the entry of a name.
pub(super) fn score_in(value: Vec<u8>) -> Option<u64> {
    value.try_into().ok().map(u64::from_be_bytes)
}

/// A record as far as the index needs it. A large value of an element matters only if it contains a score.
pub(super) fn indexed_record(store: &dyn crate::storage::Read, key: &Key) -> Result<Record, StorageError> {
    let has_score = matches!(key.element(), Some((CollectionKind::SortedSet, _)));
    match rows::head(store, key)? {
        Record::Row(row) if !has_score => Ok(Record::Row(row)),
        _ => rows::record(store, key),
    }
}
