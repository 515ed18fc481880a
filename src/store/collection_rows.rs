//! Reads a collection from its rows, where no index is at hand: in scans of sizes, and in backups.

use super::collection_change::CollectionChange;
use super::collection_element::{CollectionElement, entry_id};
use super::row::KeyRow;
use crate::collections::{Element, Lives};
use crate::model::collection::{CollectionKind, LIFE};
use crate::model::{Key, WallTime};

/// The rows of one owner so far. They must arrive in order, which begins with those of the deadline.
pub(crate) struct CollectionRows {
    pub owner: Key,
    lives: Lives,
    floor: u64,
    pub deadline: Option<WallTime>,
    /// The size of the key and of its live elements; `None` without any.
    pub bytes: Option<u64>,
    pub has_expired_elements: bool,
}

impl CollectionRows {
    /// Makes `open` the collection of this row, if it has one. Returns the collection that has ended before it.
    pub fn turn_to(open: &mut Option<CollectionRows>, row: &KeyRow) -> Option<CollectionRows> {
        let owner = row.key.owner();
        if owner.as_ref() == open.as_ref().map(|open| &open.owner) {
            return None;
        }
        let (lives, has_expired_elements) = (Lives::default(), false);
        let new = |owner| CollectionRows {
            owner,
            lives,
            floor: 0,
            deadline: None,
            bytes: None,
            has_expired_elements,
        };
        std::mem::replace(open, owner.map(new))
    }

    /// Returns the element in a row, if it is live.
    pub fn add(&mut self, row: &KeyRow) -> Option<(CollectionKind, Element)> {
        if let Some([LIFE, ..]) = row.key.row_part() {
            self.lives.add(&row.key, row.versions());
            (self.floor, self.deadline) = self.lives.bounds(row.millis);
        }
        let ((kind, _), (element, time)) =
            row.key.element().zip(Element::of_row(&row.key, row.versions()))?;
        if time < self.floor {
            self.has_expired_elements = true;
            return None;
        }
        let bytes = self.bytes.get_or_insert(self.owner.as_bytes().len() as u64);
        *bytes += (element.name.len() + element.value.len()) as u64;
        Some((kind, element))
    }
}

impl CollectionChange {
    /// Writes a stored element of the change's type again.
    pub fn put_stored(&mut self, element: Element) {
        let id = entry_id(&element.value);
        match CollectionElement::of(self.kind, element) {
            Some(element) => self.put.push(element),
            None => self.last_id = id,
        }
    }
}
