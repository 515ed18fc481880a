//! Removes a range of elements: a short one element by element, and any other in one step, whatever its length.

use std::ops::Bound;

use super::TransactionSource;
use super::elements::Collection;
use super::ranges::{ElementRange, with_ties};
use crate::collections::{
    Element, PlaceSpan, REMOVED_RANGES_MAX, RemovedRange, SectionId, borrowed, span_of,
};
use crate::model::steps::TRANSACTION_STEPS_MAX;
use crate::store::error::StoreError;

/// Once a transaction has this many edits, only the shortest ranges add to them.
const SINGLE_EDITS_MAX: usize = 4096;

impl Collection<'_, '_> {
    /// Removes a range in the sorted order, and returns the number of its elements.
    pub fn remove_range(&mut self, range: &ElementRange) -> Result<u64, StoreError> {
        let singly_max = match &self.transaction.source {
            TransactionSource::Turn(reader) if self.can_hide_range() => {
                reader.removals_max() / if self.transaction.edits.len() < SINGLE_EDITS_MAX { 1 } else { 16 }
            }
            _ => u64::MAX,
        };
        let count = if range.limit <= singly_max { 0 } else { self.count(range)? };
        if count <= singly_max {
            let is_empty = count == 0 && range.limit > singly_max;
            return if is_empty { Ok(0) } else { self.remove_where(range, u64::MAX, |_| true) };
        }
        let mut ends = Vec::new();
        for skip in [range.skip, range.skip + count - 1] {
            ends.extend(self.range(&ElementRange { skip, limit: 1, ..range.clone() })?);
        }
        if range.reverse {
            ends.reverse();
        }
        let [first, last] = &ends[..] else {
            return Err(self.transaction.mend(self.owner.row(self.kind.tag(), &[])));
        };
        let names = (Bound::Included(first.name.clone()), Bound::Included(last.name.clone()));
        let whole = ElementRange { ranks: first.rank..=last.rank, names, ..ElementRange::all(range.order) };
        let (exact, outer) = (whole.bounds(), with_ties(&whole.bounds()));
        let mut span = span_of(borrowed(&exact));
        // The index cannot tell which of the names that begin like a long one lie in the range.
        if exact[0] != outer[0] {
            span.start = span_of(borrowed(&with_ties(&[exact[0].clone(), exact[0].clone()]))).end;
        }
        if exact[1] != outer[1] {
            span.end = span_of(borrowed(&with_ties(&[exact[1].clone(), exact[1].clone()]))).start;
        }
        if !span.is_empty() {
            self.hide(span)?;
        }
        self.remove_where(&whole, u64::MAX, |_| true)?;
        Ok(count)
    }

    /// Removes up to `limit` elements of a range that `is_wanted` accepts. Returns their number.
    pub fn remove_where(
        &mut self,
        range: &ElementRange,
        limit: u64,
        is_wanted: impl Fn(&Element) -> bool,
    ) -> Result<u64, StoreError> {
        // One more than a transaction can remove makes it fail.
        let (limit, mut names) = (limit.min(TRANSACTION_STEPS_MAX as u64 + 1), Vec::new());
        self.walk(range, |element| {
            names.extend(is_wanted(&element).then_some(element.name));
            (names.len() as u64) < limit
        })?;
        names.iter().try_for_each(|name| self.remove(name).map(drop))?;
        Ok(names.len() as u64)
    }

    pub(super) fn has_removed_ranges(&self) -> bool {
        self.open().stored.section(SectionId::Scores).is_some_and(|scores| scores.has_cuts())
    }

    fn can_hide_range(&self) -> bool {
        let open = self.open();
        open.shows_stored && open.removals.count() + open.removed.len() < REMOVED_RANGES_MAX
    }

    /// Removes all elements in a span of the sorted order.
    fn hide(&mut self, span: PlaceSpan) -> Result<(), StoreError> {
        let (owner, range) =
            (self.owner.clone(), RemovedRange { kind: self.kind, span, floor: self.open().floor });
        let id = range.section();
        let own =
            self.open().entries.get(&id).into_iter().flat_map(|entries| entries.range(range.span.clone()));
        for (place, own) in Vec::from_iter(own.map(|(place, own)| (place.clone(), *own))) {
            let row = id.row(&owner, &place);
            match self.element(&row)? {
                Some(element) if own.is_there => _ = self.remove(&element.name)?,
                // An increment has moved it out of the span. The node hides the old score first, so the sum has to be written.
                Some(element) if self.transaction.edits.get(&row).is_some_and(|edit| !edit.replaces()) => {
                    self.put(&element.name, element.value)?;
                }
                _ => {}
            }
        }
        let (count, mut stored) = (self.count_places(id, &range.span)?, self.open().stored.clone());
        self.transaction.read_rows(&owner, |rows| stored.cut(rows, &owner, &range))?;
        let open = self.transaction.collections.get_mut(&owner).expect("it is open");
        open.counts[self.kind as usize] = open.counts[self.kind as usize].saturating_sub(count);
        open.stored = stored;
        open.entries.entry(id).or_default().retain(|place, _| !range.span.contains(place));
        self.transaction.remove_stored(&owner, range)
    }
}
