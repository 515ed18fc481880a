//! Counts and skips the elements of a range without reading their entries: by the tally of the index, and the changes of the transaction.

use std::ops::{Bound, RangeBounds};

use super::elements::{Collection, ENTRY_BYTES};
use super::ranges::{ElementRange, TIE_BYTES, ties_of, with_ties};
use crate::collections::{PlaceSpan, SectionId, borrowed, span_of};
use crate::store::error::StoreError;

/// Up to this many entries are quicker to read than to count.
const WALKED_MAX: u64 = 8;
/// Up to this many entries are quicker to read than to skip.
const SKIPPED_MAX: u64 = 32;

impl Collection<'_, '_> {
    /// The number of elements in a range.
    pub fn count(&mut self, range: &ElementRange) -> Result<u64, StoreError> {
        let (id, exact, mut count) = (SectionId::of(self.kind, range.order), range.bounds(), 0);
        let limit = if id.is_sorted() { range.limit.min(WALKED_MAX) } else { range.limit };
        self.walk_places(&ElementRange { limit, ..range.clone() }, |_, _| {
            count += 1;
            Ok(true)
        })?;
        if count < limit || limit == range.limit {
            return Ok(count);
        }
        count = self.count_places(id, &span_of(borrowed(&with_ties(&exact))))?;
        for side in [0, 1] {
            count = count.saturating_sub(self.ties_beyond(id, &exact, side)?);
        }
        Ok(count.saturating_sub(range.skip).min(range.limit))
    }

    /// The number of entries that the index cannot tell from a bound, although their whole names lie beyond it.
    fn ties_beyond(
        &mut self,
        id: SectionId,
        exact: &[Bound<Vec<u8>>; 2],
        side: usize,
    ) -> Result<u64, StoreError> {
        let mut ties = match &exact[side] {
            Bound::Included(place) | Bound::Excluded(place) if place.len() > TIE_BYTES => ties_of(place),
            _ => return Ok(0),
        };
        let (mut within, mut beyond) = ([Bound::Unbounded, Bound::Unbounded], 0);
        within[side].clone_from(&exact[side]);
        for place in self.next_places(id, &mut ties, usize::MAX, false)? {
            let whole = [&place[..8], &self.element_at(id, &place)?.name].concat();
            beyond += u64::from(!RangeBounds::<[u8]>::contains(&borrowed(&within), &whole[..]));
        }
        Ok(beyond)
    }

    pub(super) fn count_places(&mut self, id: SectionId, span: &PlaceSpan) -> Result<u64, StoreError> {
        let (added, removed) = self.own_changes(id, span)?;
        Ok((self.stored_count(id, span)? + added).saturating_sub(removed))
    }

    fn stored_count(&self, id: SectionId, span: &PlaceSpan) -> Result<u64, StoreError> {
        let (open, owner) = (self.open(), &self.owner);
        let Some(section) = open.stored.section(id).filter(|_| open.shows_stored) else { return Ok(0) };
        Ok(self.transaction.with_rows(owner, |rows| section.count_in(rows, owner, span))?.unwrap_or(0))
    }

    /// The numbers of entries in a span that the transaction has added and removed.
    fn own_changes(&mut self, id: SectionId, span: &PlaceSpan) -> Result<(u64, u64), StoreError> {
        let (mut added, mut removed, mut read) = (0, 0, 0);
        let entries = self.open().entries.get(&id).filter(|_| !span.is_empty());
        for (_, own) in entries.into_iter().flat_map(|entries| entries.range(span.clone())) {
            added += u64::from(own.is_there && !own.is_stored);
            removed += u64::from(own.is_stored && !own.is_there);
            read += ENTRY_BYTES;
        }
        self.transaction.count_read(read)?;
        Ok((added, removed))
    }

    /// Moves a bound of `rest` past most of the elements that a range skips. Returns their number.
    pub(super) fn jump(
        &mut self,
        id: SectionId,
        rest: &mut [Bound<Vec<u8>>; 2],
        range: &ElementRange,
    ) -> Result<u64, StoreError> {
        let (side, mut passed) = (usize::from(range.reverse), 0);
        if range.skip <= SKIPPED_MAX || !id.is_sorted() || !self.open().shows_stored {
            return Ok(0);
        }
        let beyond = self.ties_beyond(id, &range.bounds(), side)?;
        while range.skip - passed > SKIPPED_MAX {
            let span = span_of(borrowed(rest));
            // All entries that the transaction has added may come first.
            let (added, removed) = self.own_changes(id, &span)?;
            let Some(stored) = (range.skip - passed).checked_sub(added).filter(|it| *it > SKIPPED_MAX) else {
                break;
            };
            let count = if range.reverse { self.stored_count(id, &span)? } else { 0 };
            let index = if range.reverse { count.checked_sub(stored + 1) } else { Some(stored) };
            let (open, owner) = (self.open(), &self.owner);
            let found = match (open.stored.section(id), index) {
                (Some(section), Some(index)) => self
                    .transaction
                    .with_rows(owner, |rows| section.select(rows, owner, &span, index))?
                    .flatten(),
                _ => None,
            };
            let Some(place) = found else {
                if passed == 0 && self.count_places(id, &span)? <= range.skip {
                    // The range ends first.
                    return Ok(range.skip.saturating_add(range.limit));
                }
                break;
            };
            let is_exact = place.len() <= TIE_BYTES && added + removed == 0;
            let mut next = rest.clone();
            next[side] =
                if place.len() > TIE_BYTES { ties_of(&place)[side].clone() } else { Bound::Included(place) };
            let left = span_of(borrowed(&next));
            let skipped = if range.reverse { left.end..span.end } else { span.start..left.start };
            let count = if is_exact { stored } else { self.count_places(id, &skipped)? };
            if skipped.is_empty() {
                break;
            }
            (*rest, passed) = (next, passed + count.saturating_sub(beyond));
            if beyond > 0 {
                break;
            }
        }
        Ok(passed)
    }
}
