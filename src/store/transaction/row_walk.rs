//! Reads elements straight from their rows, where these have the wanted order or are few. The index only helps to pass removed ones.

use std::ops::Bound;

use super::elements::{Collection, ENTRY_BYTES};
use super::owners::OpenCollection;
use super::ranges::ElementRange;
use crate::collections::{Element, ElementOrder, SectionId, borrowed, span_of};
use crate::model::Key;
use crate::model::collection::{CollectionKind, NAME_BYTES_MAX};
use crate::storage::rows::walk::{RecordNeed, RecordWalk};
use crate::storage::{Read, StorageError};
use crate::store::error::StoreError;

/// A shorter range is quicker to read by its entries.
const ELEMENTS_MIN: u64 = 4;
/// A range of up to this many elements is read as one page. Any other begins with a small one, because its reader may stop.
const PAGE_ROWS_MAX: u64 = 128;
/// A walk ends once it has met this many more rows without an element than with one.
const REMOVED_ROWS_MAX: u64 = 16;

/// A sorted set of up to this many members is quicker to sort than to look up, if half of it is wanted.
const SORTED_LEN_MAX: u64 = 1024;

/// The reason why a walk over rows has ended.
enum WalkEnd {
    Complete,
    Declined,
    /// It has met too many removed rows. This is the last of them.
    Sparse(Key),
    Corrupt(Key),
}

/// One row among those of a collection's elements.
enum ElementRow {
    Shown(Element),
    Removed(Key),
    Corrupt(Key),
}

impl Collection<'_, '_> {
    /// Shows `visit` all elements in any order, while it returns `true`.
    pub fn walk_all(&mut self, mut visit: impl FnMut(Element) -> bool) -> Result<(), StoreError> {
        let all = ElementRange::all(ElementOrder::Scan);
        if !self.has_only_stored() || self.len() < ELEMENTS_MIN {
            return self.walk(&all, visit);
        }
        let [from, to] = [self.rows().start, self.rows().end].map(|row| row.as_bytes().to_vec());
        let (len, mut found) = (self.len(), 0);
        let end =
            self.read_elements([Bound::Included(from), Bound::Excluded(to)], false, len, len, |element| {
                found += 1;
                visit(element)
            })?;
        let last = match end {
            WalkEnd::Declined => return Ok(()),
            WalkEnd::Complete if found == len => return Ok(()),
            WalkEnd::Complete => return Err(self.transaction.mend(self.row(&[]))),
            WalkEnd::Corrupt(row) => return Err(self.transaction.mend(row)),
            WalkEnd::Sparse(row) => row,
        };
        let id = SectionId::of(self.kind, all.order);
        self.walk_places(&all, |collection, place| {
            Ok(id.row(&collection.owner, place) <= last || visit(collection.element_at(id, place)?))
        })
    }

    /// All members of a small sorted set in the order of a range of indexes. `None` if its entries are the better way.
    pub(super) fn sorted_rows(&mut self, range: &ElementRange) -> Result<Option<Vec<Element>>, StoreError> {
        let (kind, len) = (self.kind, self.len());
        let is_cheaper = (ELEMENTS_MIN..=SORTED_LEN_MAX).contains(&len) && range.limit >= len / 2;
        let is_by_score = SectionId::of(kind, range.order) == SectionId::Scores;
        // The rows of a removed range may be a million.
        let has_only_members = || self.has_only_stored() && !self.has_removed_ranges();
        if !(is_by_score && is_cheaper && range.is_by_index() && has_only_members()) {
            return Ok(None);
        }
        let mut members = Vec::new();
        self.walk_all(|member| {
            // Long names could take much memory.
            let is_short = member.name.len() <= NAME_BYTES_MAX;
            members
                .extend(member.score_rank(kind).filter(|_| is_short).map(|rank| Element { rank, ..member }));
            is_short
        })?;
        members.sort_unstable_by(|one, other| (one.rank, &one.name).cmp(&(other.rank, &other.name)));
        if range.reverse {
            members.reverse();
        }
        Ok((members.len() as u64 == len).then_some(members))
    }

    pub(super) fn can_walk_rows(&self, range: &ElementRange) -> bool {
        self.kind >= CollectionKind::List
            && range.limit.min(self.len()) >= ELEMENTS_MIN
            && self.has_only_stored()
    }

    /// Like [`Collection::walk`], for a list or a stream.
    pub(super) fn walk_rows(
        &mut self,
        range: &ElementRange,
        mut visit: impl FnMut(Element) -> bool,
    ) -> Result<(), StoreError> {
        let (id, side, mut first) = (SectionId::Names(self.kind), usize::from(range.reverse), None);
        self.walk_places(&ElementRange { limit: 1, ..range.clone() }, |_, place| {
            first = Some(place.to_vec());
            Ok(false)
        })?;
        let (mut rest, mut left) = (range.bounds(), range.limit);
        while let Some(place) = first.filter(|_| left > 0) {
            let (row, span) =
                (id.row(&self.owner, &place), self.open().stored.section(id).map(|it| it.span()));
            rest[side] = Bound::Included(place);
            let (span, wanted) = (span.unwrap_or_default(), span_of(borrowed(&rest)));
            let [from, to] = [span.start.max(wanted.start), span.end.min(wanted.end)]
                .map(|place| id.row(&self.owner, &place).as_bytes().to_vec());
            let (rows, before) = ([Bound::Included(from), Bound::Excluded(to)], left);
            let end = self.read_elements(rows, range.reverse, left, 0, |element| {
                left -= 1;
                visit(element)
            })?;
            match end {
                WalkEnd::Corrupt(row) => return Err(self.transaction.mend(row)),
                // The entry has no element.
                _ if left == before => return Err(self.transaction.mend(row)),
                WalkEnd::Complete | WalkEnd::Declined => break,
                WalkEnd::Sparse(last) => {
                    rest[side] = Bound::Excluded(id.place(0, last.element().map_or(&[], |(_, name)| name)));
                    first = self.next_places(id, &mut rest.clone(), 1, range.reverse)?.pop();
                }
            }
        }
        Ok(())
    }

    /// Whether the stored rows are all there is to read. A row in quarantine would go unnoticed among them.
    fn has_only_stored(&self) -> bool {
        let (open, edits) = (self.open(), &self.transaction.edits);
        let is_unchanged = edits.is_empty() || edits.range(self.rows()).next().is_none();
        open.shows_stored && is_unchanged && !open.stored.was_damaged
    }

    /// The keys of all elements of this type.
    fn rows(&self) -> std::ops::Range<Key> {
        self.owner.row(self.kind.tag(), &[])..self.owner.row(self.kind.tag() + 1, &[])
    }

    /// Shows `visit` up to `limit` elements from some rows. It passes `patience` removed rows more than usual.
    fn read_elements(
        &mut self,
        rows: [Bound<Vec<u8>>; 2],
        reverse: bool,
        mut limit: u64,
        patience: u64,
        mut visit: impl FnMut(Element) -> bool,
    ) -> Result<WalkEnd, StoreError> {
        let (mut meter, mut metered) = (std::mem::take(&mut self.transaction.meter), Ok(()));
        let (open, mut bytes, mut credit) = (self.open(), 0, REMOVED_ROWS_MAX + patience);
        let bytes_max = super::READ_BYTES_MAX.saturating_sub(self.transaction.read_bytes);
        let page_rows = if limit <= PAGE_ROWS_MAX { limit as usize } else { 16 };
        let name_at = self.row(&[]).as_bytes().len();
        let walk = |store: &dyn Read| {
            let mut rows = RecordWalk::new(store, borrowed(&rows), reverse, RecordNeed::ALL, page_rows);
            while let Some(row) = next_row(&mut rows, store, open, name_at)? {
                bytes += ENTRY_BYTES;
                let element = match row {
                    ElementRow::Shown(element) => element,
                    ElementRow::Corrupt(key) => return Ok(WalkEnd::Corrupt(key)),
                    ElementRow::Removed(key) if credit == 0 => return Ok(WalkEnd::Sparse(key)),
                    ElementRow::Removed(_) => {
                        credit -= 1;
                        continue;
                    }
                };
                bytes += element.name.len() + element.value.len();
                (limit, credit) = (limit - 1, credit + 1);
                metered = meter.count(ENTRY_BYTES + element.name.len() + element.value.len());
                if metered.is_err() || !visit(element) || bytes > bytes_max {
                    return Ok(WalkEnd::Declined);
                }
                if limit == 0 {
                    break;
                }
            }
            Ok(WalkEnd::Complete)
        };
        let end = self.transaction.with_rows(&self.owner, walk);
        self.transaction.meter = meter;
        metered.map_err(|error| self.transaction.fail(error))?;
        let end = end?.unwrap_or(WalkEnd::Complete);
        self.transaction.count_bytes(bytes)?;
        Ok(end)
    }
}

/// Takes the next row of a walk. The name of its element begins at the byte `name_at` of its key.
fn next_row<'a>(
    rows: &mut RecordWalk<'a, dyn Read + 'a>,
    store: &dyn Read,
    open: &OpenCollection,
    name_at: usize,
) -> Result<Option<ElementRow>, StorageError> {
    // Only a removal needs more of a bare value than its time.
    if open.removed.is_empty()
        && open.removals.count() == 0
        && let Some((key, value)) = rows.next_bare(open.floor)?
    {
        return Ok(Some(ElementRow::Shown(Element::decode(&key[name_at..], value))));
    }
    let Some((key, record)) = rows.next_record()? else { return Ok(None) };
    if !record.is_sound() {
        return Ok(Some(ElementRow::Corrupt(key)));
    }
    let element = open.element_in(store, &key, record.versions())?;
    Ok(Some(element.map_or(ElementRow::Removed(key), ElementRow::Shown)))
}
