//! From format 11 on, the old edits of a history lie on a *shelf*: its record counts them, but does not list them. Most requests
//! need only the [recent] versions, so their cost does not grow with the age of the key.
//!
//! The shelved versions stay where they are, in [`Table::Versions`], in the change log and in the index of the collector.
//!
//! ```text
//! record: format | checksum | listed u32 | (dot) for each | shelved u64 | origins u32 | (origin u64, first u64, last u64) for each
//! ```

use std::collections::BTreeMap;

use itertools::Itertools;

use super::*;
use crate::model::{DotSet, Origin};

/// Number of rows of a shelf that are read at a time. The values of edits lie elsewhere, unless they are tiny.
const PAGE_ROWS_MAX: usize = 64;

/// The versions of a key that its record does not list.
#[derive(Debug, Default)]
pub(super) struct Shelf {
    count: u64,
    /// For each origin, the least and the greatest sequence number.
    spans: BTreeMap<Origin, (u64, u64)>,
}

impl Shelf {
    pub fn is_empty(&self) -> bool {
        self.count == 0
    }

    pub fn add(&mut self, dot: Dot) {
        let (first, last) = self.spans.entry(dot.origin).or_insert((dot.seq, dot.seq));
        *first = dot.seq.min(*first);
        *last = dot.seq.max(*last);
        self.count += 1;
    }

    pub fn has_count(&self, versions: usize) -> bool {
        self.count == versions as u64
    }

    /// The dots that may be on the shelf of a record which lists these.
    pub fn spanned_dots(&self, listed: &[Dot]) -> DotSet {
        let mut dots = DotSet::default();
        for (&origin, &(first, last)) in &self.spans {
            dots.insert_run(origin, first, last);
        }
        dots.minus(&listed.iter().copied().collect())
    }

    /// The rows of the shelf in [`Table::Versions`] that follow the dot `after`, in dot order.
    pub fn rows<R: Read + ?Sized>(
        &self,
        store: &R,
        key: &Key,
        listed: &[Dot],
        after: Option<Dot>,
    ) -> impl Iterator<Item = Result<(Dot, Vec<u8>), StorageError>> {
        let pages = self.spans.iter().flat_map(move |(&origin, &(first, last))| {
            let [first, last] = [first, last].map(|seq| Dot { origin, seq });
            let end = place_apart(key, last);
            let mut from = match after {
                Some(after) if after >= last => None,
                Some(after) if after >= first => Some(Bound::Excluded(place_apart(key, after))),
                _ => Some(Bound::Included(place_apart(key, first))),
            };
            std::iter::from_fn(move || {
                let start = from.take()?;
                let span = (start.as_ref().map(Vec::as_slice), Bound::Included(end.as_slice()));
                let page = store.scan(Table::Versions, span, PAGE_ROWS_MAX, false);
                let last = page.as_ref().ok().and_then(|page| page.get(PAGE_ROWS_MAX - 1));
                from =
                    last.filter(|(place, _)| *place < end).map(|(place, _)| Bound::Excluded(place.clone()));
                Some(page)
            })
        });
        pages.flatten_ok().filter_map_ok(move |(place, bytes)| {
            // The rows of a longer key may lie in between.
            let dot = place.strip_prefix(key.as_bytes()).and_then(decode_dot)?;
            listed.binary_search(&dot).is_err().then_some((dot, bytes))
        })
    }
}

/// Like [`record`], but without the versions on the shelf. It equals the row of a node that has truncated these.
///
/// # Errors
/// The disk is broken.
#[doc(hidden)]
pub fn recent(store: &(impl Read + ?Sized), key: &Key) -> Result<Record, StorageError> {
    let Some(bytes) = store.get(Table::Records, key.as_bytes())? else { return missing_record(store, key) };
    decode_recent(store, key, bytes.into())
}

/// Like [`decode_stored`], but without the versions on the shelf.
pub(super) fn decode_recent(
    store: &(impl Read + ?Sized),
    key: &Key,
    bytes: Bytes,
) -> Result<Record, StorageError> {
    if bytes.first() != Some(&FORMAT_SHELVED) {
        return decode_stored(store, key, bytes);
    }
    decode(key, &bytes).map_or(Ok(Record::Corrupt), |(dots, _)| listed(store, key, dots))
}

/// Whether [`recent`] leaves out versions of this key.
pub(crate) fn has_shelf(store: &(impl Read + ?Sized), key: &Key) -> Result<bool, StorageError> {
    Ok(store.get(Table::Records, key.as_bytes())?.is_some_and(|bytes| bytes.first() == Some(&FORMAT_SHELVED)))
}

/// Whether a key with several versions holds this one. It reads no other.
pub(crate) fn is_stored_apart(
    store: &(impl Read + ?Sized),
    key: &Key,
    version: &Version,
) -> Result<bool, StorageError> {
    Ok(version_apart(store, key, version.dot)?.as_ref() == Some(version))
}

/// The stored versions of a key beside `read`, which are either all of them or the recent ones.
pub(super) fn beside(
    store: &(impl Read + ?Sized),
    key: &Key,
    read: &[Version],
) -> Result<Shelf, StorageError> {
    if !lie_apart(read) {
        return Ok(Shelf::default());
    }
    let is_recent = |(dots, _): &(Vec<Dot>, Shelf)| dots.len() == read.len();
    Ok(load(store, key)?.filter(is_recent).map(|(_, shelf)| shelf).unwrap_or_default())
}

/// The listed dots and the shelf of a key; `None` unless it has a sound record with a shelf.
pub(super) fn load(
    store: &(impl Read + ?Sized),
    key: &Key,
) -> Result<Option<(Vec<Dot>, Shelf)>, StorageError> {
    Ok(store.get(Table::Records, key.as_bytes())?.and_then(|bytes| decode(key, &bytes.into())))
}

/// The record of a key with several versions. The shelf may be empty.
pub(super) fn encode(key: &Key, listed: &[Dot], shelf: &Shelf) -> Vec<u8> {
    if shelf.is_empty() {
        return encode_index(key, listed);
    }
    assert!(listed.len() > 1, "the versions of {key} must lie apart, also for a reader of the recent ones");
    let mut out = vec![0; HEAD_BYTES];
    out.extend_from_slice(&count(listed.len()));
    for dot in listed {
        out.extend_from_slice(&encode_dot(*dot));
    }
    out.extend_from_slice(&shelf.count.to_be_bytes());
    out.extend_from_slice(&count(shelf.spans.len()));
    for (origin, (first, last)) in &shelf.spans {
        out.extend([origin.0, *first, *last].into_iter().flat_map(u64::to_be_bytes));
    }
    seal(FORMAT_SHELVED, key, out)
}

/// The listed dots and the shelf; `None` unless this is a sound record with a shelf.
fn decode(key: &Key, record: &Bytes) -> Option<(Vec<Dot>, Shelf)> {
    let (_, rest) = sealed(key, record).filter(|(format, _)| *format == FORMAT_SHELVED)?;
    let mut at = Cursor { bytes: &rest, at: 0 };
    let dots = (0..at.u32()?).map(|_| at.dot()).collect::<Option<_>>()?;
    let count = at.u64()?;
    let spans = (0..at.u32()?).map(|_| Some((Origin(at.u64()?), (at.u64()?, at.u64()?))));
    let spans = spans.collect::<Option<_>>()?;
    at.is_done().then_some((dots, Shelf { count, spans }))
}

/// Reads all versions of a record with a shelf.
pub(super) fn decode_whole(
    store: &(impl Read + ?Sized),
    key: &Key,
    record: &Bytes,
) -> Result<Record, StorageError> {
    let Some((dots, shelf)) = decode(key, record) else { return Ok(Record::Corrupt) };
    let Record::Row(mut row) = listed(store, key, dots.clone())? else { return Ok(Record::Corrupt) };
    for stored in shelf.rows(store, key, &dots, None) {
        let (dot, bytes) = stored?;
        row.versions.extend(decode_apart(store, key, dot, bytes)?);
    }
    if !shelf.has_count(row.versions.len() - dots.len()) {
        return Ok(Record::Corrupt);
    }
    row.versions.sort_by_key(|version| version.dot);
    Ok(Record::Row(row))
}

#[cfg(test)]
#[path = "shelf_tests.rs"]
mod tests;
