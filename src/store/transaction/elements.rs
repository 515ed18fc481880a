//! Reads and changes single elements of a collection. Each change is an edit of one row.

use std::ops::Bound;

use bytes::Bytes;

use super::KeyTransaction;
use super::owners::{OpenCollection, OwnEntry};
use crate::collections::{
    Element, ElementOrder, SectionId, position_between, score_of, stored_name, stored_value,
};
use crate::model::collection::{CollectionKind, NAME_BYTES_MAX};
use crate::model::{Amount, Key};
use crate::storage::{Read, rows};
use crate::store::error::{Cause, StoreError};
use crate::store::key_edit::{KeyEdit, LiveValue, NumberIncrement};

/// An entry counts as this many bytes toward the limit of a transaction's reads.
pub(super) const ENTRY_BYTES: usize = 64;
/// Number of removals after which a transaction looks for the ends of a collection.
const NARROW_INTERVAL: u64 = 128;

/// A collection inside a transaction.
pub(crate) struct Collection<'t, 'a> {
    pub(super) transaction: &'t mut KeyTransaction<'a>,
    pub(super) owner: Key,
    pub(super) kind: CollectionKind,
}

impl Collection<'_, '_> {
    pub fn len(&self) -> u64 {
        self.open().counts[self.kind as usize]
    }

    /// See [`KeyTransaction::expect_changes`].
    pub fn expect_changes(&mut self, count: u64) -> Result<(), StoreError> {
        self.transaction.expect_changes(count)
    }

    /// Fails unless there is [room to sort](KeyTransaction::expect_sorted) all elements.
    pub fn expect_sorted(&self) -> Result<(), StoreError> {
        self.transaction.expect_sorted(self.len())
    }

    /// A number that no other process has.
    pub fn writer(&self) -> u64 {
        self.transaction.writer_numbers().1
    }

    pub fn get(&mut self, name: &[u8]) -> Result<Option<Bytes>, StoreError> {
        let row = self.row(name);
        let element = match self.known_element(&row)? {
            None if self.transaction.is_writing => self.spared_element(&row)?,
            shown => shown,
        };
        Ok(element.map(|element| element.value))
    }

    /// Returns whether the element is new. Even an equal value is written, so that it outlives a concurrent removal.
    pub fn put(&mut self, name: &[u8], value: Bytes) -> Result<bool, StoreError> {
        let (row, value) = (self.row(name), stored_value(name, value));
        self.transaction.store.check_size(&value).map_err(|error| self.transaction.fail(error))?;
        let old = self.element(&row)?;
        self.transaction.edit(&row, KeyEdit::put(LiveValue::bare(value)))?;
        self.note_change(&row, old.as_ref())?;
        Ok(old.is_none())
    }

    /// Returns whether the element was there.
    pub fn remove(&mut self, name: &[u8]) -> Result<bool, StoreError> {
        let row = self.row(name);
        let Some(old) = self.known_element(&row)? else {
            // A late renewal must not bring an expired or evicted element back.
            let OpenCollection { floor, stored, .. } = self.open();
            if *floor > 0 && stored.has_elements() || stored.hides_elements() {
                self.transaction.edit(&row, KeyEdit::delete())?;
            }
            return Ok(false);
        };
        self.transaction.edit(&row, KeyEdit::delete())?;
        self.note_change(&row, Some(&old))?;
        self.narrow()?;
        Ok(true)
    }

    /// Forgets removed entries at the ends, so that the pops of a long script do not pass all earlier ones.
    fn narrow(&mut self) -> Result<(), StoreError> {
        let id = SectionId::of(self.kind, ElementOrder::Sorted);
        if !self.len().is_multiple_of(NARROW_INTERVAL) {
            return Ok(());
        }
        let mut end = |reverse| self.next_places(id, &mut [Bound::Unbounded, Bound::Unbounded], 1, reverse);
        if let ([first, ..], [last, ..]) = (&end(false)?[..], &end(true)?[..]) {
            let open = self.transaction.collections.get_mut(&self.owner).expect("it is open");
            open.stored.narrow(id, [first.clone(), last.clone()]);
            let entries = open.entries.entry(id).or_default();
            while let Some(entry) = entries.first_entry().filter(|entry| entry.key() < first) {
                entry.remove();
            }
            while let Some(entry) = entries.last_entry().filter(|entry| entry.key() > last) {
                entry.remove();
            }
        }
        Ok(())
    }

    /// Adds to the number in an element, and returns the sum. Increments of all nodes add up, unless the name is long.
    pub fn add(&mut self, name: &[u8], increment: NumberIncrement) -> Result<Bytes, StoreError> {
        let row = self.row(name);
        let old = self.known_element(&row)?;
        let counted = if old.is_some() { old.clone() } else { self.spared_element(&row)? };
        let value = counted.map(|old| LiveValue::bare(old.value));
        let sum = increment.sum(value.as_ref())?;
        if name.len() > NAME_BYTES_MAX {
            return self.put(name, sum.clone()).map(|_| sum);
        }
        if value.is_none() {
            // The row may have an expired number.
            self.transaction.edit(&row, KeyEdit::delete())?;
        }
        self.transaction.change(&row, value, |edit| edit.add(increment, sum.clone()))?;
        self.note_change(&row, old.as_ref())?;
        Ok(sum)
    }

    pub fn score(&mut self, name: &[u8]) -> Result<Option<f64>, StoreError> {
        Ok(self.get(name)?.as_deref().map(score_of))
    }

    pub fn put_score(&mut self, name: &[u8], score: f64) -> Result<bool, StoreError> {
        self.put(name, format!("{score:?}").trim_end_matches(".0").to_owned().into())
    }

    /// Like [`Collection::add`]. Numbers that 17 decimal places cannot hold make it a plain write.
    pub fn add_score(&mut self, name: &[u8], delta: f64) -> Result<f64, StoreError> {
        let exact = |number: f64| {
            let amount = Amount::parse(format!("{number:e}").as_bytes())?;
            (number.abs() < 1e18 && score_of(amount.to_string().as_bytes()) == number).then_some(amount)
        };
        let old = self.score(name)?.unwrap_or(0.0);
        match exact(old).and(exact(delta)) {
            Some(delta) => Ok(score_of(&self.add(name, NumberIncrement::Decimal(delta))?)),
            None => self.put_score(name, old + delta).map(|_| old + delta),
        }
    }

    /// Adds an item at an end of a list. Its position is the time, counted away from the middle, and then the writer.
    pub fn push(&mut self, at_front: bool, value: Bytes) -> Result<(), StoreError> {
        let outward = |number: u64| if at_front { !number } else { number };
        let end = self
            .neighbour(None, !at_front)?
            .and_then(|end| end.first_chunk().copied())
            .map(u64::from_be_bytes);
        let number = (1 << 63 | self.transaction.now().0 << 14)
            .max(end.map_or(0, |end| outward(end).saturating_add(1)));
        self.put_item(&outward(number).to_be_bytes(), value)
    }

    /// Adds an item next to the one at a position.
    pub fn insert(&mut self, beside: &[u8], is_before: bool, value: Bytes) -> Result<(), StoreError> {
        match self.neighbour(Some(beside), is_before)? {
            Some(other) => self.put_item(&position_between(beside.min(&other), beside.max(&other)), value),
            None => self.push(is_before, value),
        }
    }

    fn put_item(&mut self, position: &[u8], value: Bytes) -> Result<(), StoreError> {
        let position = [position, &self.writer().to_be_bytes()].concat();
        if position.len() > NAME_BYTES_MAX || !self.put(&position, value)? {
            let text = "no position is left at this place of the list; push its items anew";
            return Err(self.transaction.fail(StoreError::new(Cause::TooLarge(NAME_BYTES_MAX), text)));
        }
        Ok(())
    }

    /// The next position after one, or the first of all.
    fn neighbour(&mut self, after: Option<&[u8]>, reverse: bool) -> Result<Option<Vec<u8>>, StoreError> {
        let (id, mut range) = (SectionId::Names(self.kind), [Bound::Unbounded, Bound::Unbounded]);
        range[usize::from(reverse)] =
            after.map_or(Bound::Unbounded, |after| Bound::Excluded(id.place(0, after)));
        Ok(self
            .next_places(id, &mut range, 1, reverse)?
            .first()
            .and_then(|place| place.get(8..))
            .map(Vec::from))
    }

    pub(super) fn open(&self) -> &OpenCollection {
        &self.transaction.collections[&self.owner]
    }

    pub(super) fn row(&self, name: &[u8]) -> Key {
        self.owner.row(self.kind.tag(), &stored_name(name))
    }

    /// Like [`Collection::element`], for a caller that acts on an absence.
    fn known_element(&mut self, row: &Key) -> Result<Option<Element>, StoreError> {
        let element = self.element(row)?;
        if element.is_none() {
            self.transaction.check_absence(&self.owner)?;
        }
        Ok(element)
    }

    /// An element that has expired only by the clock of this node. Reads do not show it, but a write must not start again from nothing.
    fn spared_element(&mut self, row: &Key) -> Result<Option<Element>, StoreError> {
        let Some(clock) = self.transaction.clock_ahead() else { return Ok(None) };
        if [row, &self.owner, &self.owner.head()].iter().any(|key| self.transaction.edits.contains_key(key)) {
            return Ok(None);
        }
        let open = self.open();
        let find = |rows: &dyn Read| {
            let record = rows::record(rows, row)?;
            let Some((element, time)) = Element::of_row(row, record.versions()) else { return Ok(None) };
            let is_spared = open.stored.bounds(time).1.is_some_and(|end| clock.spares(time, end));
            Ok((is_spared && !open.removals.covers(rows, row, record.versions())?).then_some(element))
        };
        Ok(self.transaction.with_rows(&self.owner, find)?.flatten())
    }

    pub(super) fn element(&mut self, row: &Key) -> Result<Option<Element>, StoreError> {
        let shows_stored = self.open().shows_stored;
        let element = match (self.transaction.edits.get(row), row.element()) {
            (Some(edit), Some((_, name))) => {
                edit.value.as_ref().map(|value| Element::decode(name, value.bytes.clone()))
            }
            _ if !shows_stored => None,
            _ => match self.transaction.read_rows(&self.owner, |rows| rows::stored_record(rows, row))? {
                Some(record) if !record.is_sound() => return Err(self.transaction.mend(row.clone())),
                None => None,
                Some(record) => {
                    let find = |rows: &dyn Read| self.open().element_in(rows, row, record.versions());
                    self.transaction.with_rows(&self.owner, find)?.flatten()
                }
            },
        };
        self.transaction
            .count_read(ENTRY_BYTES + element.as_ref().map_or(0, |it| it.name.len() + it.value.len()))?;
        Ok(element)
    }

    /// Lets counts and ranges show the edit of a row.
    fn note_change(&mut self, row: &Key, old: Option<&Element>) -> Result<(), StoreError> {
        let (new, (kind, name)) = (self.element(row)?, row.element().expect("it is the row of an element"));
        if self.len() == 0 {
            self.transaction.check_owner(&self.owner)?;
            if self.open().deadline.is_some() {
                self.transaction.begin_anew(&self.owner)?;
            }
        }
        let open = self.transaction.collections.get_mut(&self.owner).expect("it is open");
        let count = &mut open.counts[kind as usize];
        *count = (*count + u64::from(new.is_some())).saturating_sub(old.is_some().into());
        for (element, is_there) in [(old, false), (new.as_ref(), true)] {
            let Some(element) = element else { continue };
            let by_score = element.score_rank(kind).map(|rank| (SectionId::Scores, rank));
            for (id, rank) in by_score.into_iter().chain([(SectionId::Names(kind), 0)]) {
                let entry = open.entries.entry(id).or_default().entry(id.place(rank, name));
                entry.or_insert(OwnEntry { is_there, is_stored: !is_there }).is_there = is_there;
            }
        }
        Ok(())
    }
}
