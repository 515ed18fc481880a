//! The stored entries of one generation of a section, and spans of their places.

use std::ops::Bound;

use crate::storage::{Range, RawRow, Read, StorageError, Table};

pub(super) const INDEX: Table = Table::Versions;

/// Maximum number of entries that a count reads at a time.
const PAGE_MAX: usize = 1024;

/// The rank and the name of an entry.
pub(crate) type EntryPlace = Vec<u8>;
pub(crate) type PlaceSpan = std::ops::Range<EntryPlace>;

/// Follows all places. Only a score that is no number would have this rank.
const END: [u8; 8] = [u8::MAX; 8];

/// The places between two bounds.
pub(crate) fn span_of((from, to): Range<'_>) -> PlaceSpan {
    let start = match from {
        Bound::Unbounded => Vec::new(),
        Bound::Included(place) => place.to_vec(),
        Bound::Excluded(place) => after(place),
    };
    let end = match to {
        Bound::Unbounded => END.to_vec(),
        Bound::Included(place) => after(place),
        Bound::Excluded(place) => place.to_vec(),
    };
    start..end
}

/// The first place after this one.
pub(super) fn after(place: &[u8]) -> EntryPlace {
    [place, &[0]].concat()
}

pub(super) fn overlap(one: PlaceSpan, other: &PlaceSpan) -> PlaceSpan {
    one.start.max(other.start.clone())..one.end.min(other.end.clone())
}

/// The entries whose keys begin with these bytes.
pub(super) struct Entries(pub Vec<u8>);

impl Entries {
    pub fn key(&self, place: &[u8]) -> Vec<u8> {
        [&self.0, place].concat()
    }

    /// The first or last places in a span, with their values.
    pub fn scan(
        &self,
        store: &dyn Read,
        span: &PlaceSpan,
        limit: usize,
        reverse: bool,
    ) -> Result<Vec<RawRow>, StorageError> {
        let (from, to) = (self.key(&span.start), self.key(&span.end));
        let mut rows = store.scan(INDEX, (Bound::Included(&from), Bound::Excluded(&to)), limit, reverse)?;
        for (key, _) in &mut rows {
            key.drain(..self.0.len().min(key.len()));
        }
        Ok(rows)
    }

    /// Passes up to `limit` entries of a span. Returns their number, and the last of them.
    pub fn pass(
        &self,
        store: &dyn Read,
        mut span: PlaceSpan,
        limit: u64,
    ) -> Result<(u64, Option<EntryPlace>), StorageError> {
        let (mut passed, mut last) = (0, None);
        while passed < limit && !span.is_empty() {
            let wanted = (limit - passed).min(PAGE_MAX as u64) as usize;
            let mut page = self.scan(store, &span, wanted, false)?;
            let is_last = page.len() < wanted;
            passed += page.len() as u64;
            let Some((place, _)) = page.pop() else { break };
            span.start = if is_last { span.end.clone() } else { after(&place) };
            last = Some(place);
        }
        Ok((passed, last))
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
