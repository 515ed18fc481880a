//! Ranges of keys that shrink while they are read.

use std::ops::Bound;

use bytes::Bytes;

use crate::model::{Key, RecordQuery};
use crate::storage::Range;
use crate::storage::rows::merged_walk::MergedQuery;
use crate::storage::rows::walk::RecordNeed;

/// The number of rows that a page probably has if its reader names no limit.
const EXPECTED_ROWS: usize = 512;

/// The keys from `from` (inclusive) to `to` (exclusive), in one direction.
#[derive(Clone, Debug)]
pub(crate) struct KeySpan {
    from: Vec<u8>,
    to: Option<Vec<u8>>,
    is_reverse: bool,
    is_live: bool,
    folds: bool,
    has_values: bool,
    has_old_edits: bool,
    expected_rows: usize,
}

/// A place between keys. A scan continues after it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Position {
    Key(Vec<u8>),
    /// All keys with this prefix.
    Group(Vec<u8>),
}

impl KeySpan {
    /// All keys that start with `prefix`, in ascending order.
    pub fn prefix(prefix: &[u8]) -> KeySpan {
        KeySpan {
            from: prefix.to_vec(),
            to: successor(prefix),
            is_reverse: false,
            is_live: false,
            folds: false,
            has_values: true,
            has_old_edits: false,
            expected_rows: EXPECTED_ROWS,
        }
    }

    /// Leaves out the keys before `start`.
    pub fn starting_at(mut self, start: Option<&[u8]>) -> KeySpan {
        if let Some(start) = start.filter(|start| *start > self.from.as_slice()) {
            self.from = start.to_vec();
        }
        self
    }

    /// Leaves out the keys from `end` on.
    pub fn ending_before(mut self, end: Option<&[u8]>) -> KeySpan {
        if let Some(end) = end.filter(|end| self.to.as_deref().is_none_or(|to| *end < to)) {
            self.to = Some(end.to_vec());
        }
        self
    }

    /// Lets a scan pass over keys without a value, and show each collection as one key.
    pub fn live(self) -> KeySpan {
        KeySpan { folds: true, ..self.passing_dead() }
    }

    /// Lets a scan pass over keys without a value. A collection may appear as its rows or as its head.
    pub fn passing_dead(self) -> KeySpan {
        KeySpan { is_live: true, ..self }
    }

    /// Lets a scan show large values as empty.
    pub fn without_values(self) -> KeySpan {
        KeySpan { has_values: false, ..self }
    }

    /// Tells a scan that its reader stops after about this many keys, so that it reads few others.
    pub fn limited_to(self, keys: usize) -> KeySpan {
        // A page ends at the key that follows it.
        KeySpan { expected_rows: keys.saturating_add(1), ..self }
    }

    pub(super) fn expected_rows(&self) -> usize {
        self.expected_rows
    }

    /// Lets a scan read the old edits of histories. Other scans may leave them out.
    pub(super) fn with_old_edits(self) -> KeySpan {
        KeySpan { has_old_edits: true, ..self }
    }

    pub(super) fn has_old_edits(&self) -> bool {
        self.has_old_edits
    }

    pub(super) fn need(&self, millis: u64) -> RecordNeed {
        RecordNeed {
            live_at: self.is_live.then_some(millis),
            folds_at: self.folds.then_some(millis),
            has_values: self.has_values,
        }
    }

    pub fn reversed(self, is_reverse: bool) -> KeySpan {
        KeySpan { is_reverse, ..self }
    }

    /// Leaves out all keys up to `position`, in the direction of the span.
    pub fn after(self, position: Option<&Position>) -> KeySpan {
        match (position, self.is_reverse) {
            (None, _) => self,
            // In key order, `key` followed by a zero byte comes directly after `key`.
            (Some(Position::Key(key)), false) => self.starting_at(Some(&[key, &[0][..]].concat())),
            (Some(Position::Group(prefix)), false) => match successor(prefix) {
                Some(after) => self.starting_at(Some(&after)),
                None => self.ending_before(Some(&[])),
            },
            (Some(Position::Key(first) | Position::Group(first)), true) => self.ending_before(Some(first)),
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.to.as_ref().is_some_and(|to| *to <= self.from)
    }

    pub(super) fn contains(&self, key: &Key) -> bool {
        *self.from <= *key.as_bytes() && self.to.as_deref().is_none_or(|to| key.as_bytes() < to)
    }

    pub(super) fn merged_query(&self, millis: u64, expected: usize) -> MergedQuery<'_> {
        MergedQuery { range: self.range(), reverse: self.is_reverse, need: self.need(millis), expected }
    }

    pub(super) fn range(&self) -> Range<'_> {
        (Bound::Included(self.from.as_slice()), self.to.as_deref().map_or(Bound::Unbounded, Bound::Excluded))
    }

    pub(super) fn query(&self, limit: u32) -> RecordQuery {
        let (from, to) = self.range();
        let (from, to) = (from.map(Bytes::copy_from_slice), to.map(Bytes::copy_from_slice));
        RecordQuery { from, to, limit, reverse: self.is_reverse }
    }
}

impl Position {
    /// Whether a scan that has reached this position has passed `key`, given that it has not passed it before.
    pub(super) fn covers(&self, key: &[u8]) -> bool {
        matches!(self, Position::Group(prefix) if key.starts_with(prefix))
    }
}

/// The range of all keys that start with `prefix`.
pub fn prefix_range(prefix: &[u8]) -> (Bound<Vec<u8>>, Bound<Vec<u8>>) {
    (Bound::Included(prefix.to_vec()), successor(prefix).map_or(Bound::Unbounded, Bound::Excluded))
}

/// The smallest byte string after all those that start with `prefix`.
pub(super) fn successor(prefix: &[u8]) -> Option<Vec<u8>> {
    let last = prefix.iter().rposition(|byte| *byte != u8::MAX)?;
    let mut after = prefix[..=last].to_vec();
    after[last] += 1;
    Some(after)
}

/// The group of a key: its beginning up to the first delimiter after the prefix. An empty delimiter makes no groups.
pub(crate) fn group_of(key: &[u8], prefix: &[u8], delimiter: &[u8]) -> Option<Vec<u8>> {
    if delimiter.is_empty() {
        return None;
    }
    let at = key.strip_prefix(prefix)?.windows(delimiter.len()).position(|window| window == delimiter)?;
    Some(key[..prefix.len() + at + delimiter.len()].to_vec())
}
