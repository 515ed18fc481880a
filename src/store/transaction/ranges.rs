//! Reads ranges of elements: the entries of the index, with the changes of the transaction on top.

use std::ops::{Bound, RangeBounds, RangeInclusive};

use bytes::Bytes;
use itertools::{Either, Itertools};

use super::elements::{Collection, ENTRY_BYTES};
use crate::collections::{Element, ElementOrder, EntryPlace, SectionId, borrowed};
use crate::model::collection::{CollectionKind, NAME_BYTES_MAX};
use crate::storage::memory::is_empty;
use crate::store::error::{Cause, StoreError};

/// Maximum number of entries that are read at a time.
const PAGE_MAX: usize = 1024;
/// Maximum size of the elements of one range in memory.
const RANGE_BYTES_MAX: usize = 32 << 20;
/// The rank and the beginning of a long name. The index does not know the order of the entries that share these.
pub(super) const TIE_BYTES: usize = 8 + NAME_BYTES_MAX;

#[derive(Clone, Debug)]
pub(crate) struct ElementRange {
    pub order: ElementOrder,
    pub reverse: bool,
    /// Number of elements in the range that are passed first.
    pub skip: u64,
    pub limit: u64,
    pub ranks: RangeInclusive<u64>,
    /// The lower bound applies within the first rank, and the upper one within the last.
    pub names: (Bound<Bytes>, Bound<Bytes>),
}

impl ElementRange {
    pub fn all(order: ElementOrder) -> ElementRange {
        ElementRange {
            order,
            reverse: false,
            skip: 0,
            limit: u64::MAX,
            ranks: 0..=u64::MAX,
            names: (Bound::Unbounded, Bound::Unbounded),
        }
    }

    /// Whether only `skip` and `limit` bound it.
    pub fn is_by_index(&self) -> bool {
        self.ranks == (0..=u64::MAX) && self.names == (Bound::Unbounded, Bound::Unbounded)
    }

    /// The bounds for ranks with whole names.
    pub(super) fn bounds(&self) -> [Bound<Vec<u8>>; 2] {
        let (first, last) = (self.ranks.start().to_be_bytes(), *self.ranks.end());
        let from = match &self.names.0 {
            Bound::Unbounded => Bound::Included(first.into()),
            name => name.as_ref().map(|name| [&first[..], name].concat()),
        };
        let to = match &self.names.1 {
            Bound::Unbounded => last
                .checked_add(1)
                .map_or(Bound::Unbounded, |next| Bound::Excluded(next.to_be_bytes().into())),
            name => name.as_ref().map(|name| [&last.to_be_bytes()[..], name].concat()),
        };
        [from, to]
    }
}

impl Collection<'_, '_> {
    /// Shows `visit` the elements of a range while it returns `true`.
    pub fn walk(
        &mut self,
        range: &ElementRange,
        mut visit: impl FnMut(Element) -> bool,
    ) -> Result<(), StoreError> {
        let id = SectionId::of(self.kind, range.order);
        if self.can_walk_rows(range) {
            return self.walk_rows(range, visit);
        }
        if let Some(members) = self.sorted_rows(range)? {
            members.into_iter().skip(range.skip as usize).take(range.limit as usize).all(visit);
            return Ok(());
        }
        self.walk_places(range, |collection, place| collection.element_at(id, place).map(&mut visit))
    }

    /// Like [`Collection::walk`], for the elements at some ascending indexes. It reads no row of the others.
    pub fn walk_indexes(
        &mut self,
        order: ElementOrder,
        indexes: &[u64],
        mut visit: impl FnMut(Element) -> bool,
    ) -> Result<(), StoreError> {
        let (Some(first), Some(last)) = (indexes.first(), indexes.last()) else { return Ok(()) };
        let range = ElementRange { skip: *first, limit: last - first + 1, ..ElementRange::all(order) };
        let (id, mut wanted, mut index) =
            (SectionId::of(self.kind, order), indexes.iter().peekable(), *first);
        self.walk_places(&range, |collection, place| {
            let is_wanted = wanted.next_if(|wanted| **wanted == index).is_some();
            index += 1;
            Ok(!is_wanted || visit(collection.element_at(id, place)?))
        })
    }

    pub fn range(&mut self, range: &ElementRange) -> Result<Vec<Element>, StoreError> {
        let (mut elements, mut bytes) = (Vec::new(), 0);
        self.walk(range, |element| {
            bytes += element.name.len() + element.value.len() + 16;
            elements.push(element);
            bytes <= RANGE_BYTES_MAX
        })?;
        let text = "these elements have more than 32 MiB together; read them in pages";
        if bytes <= RANGE_BYTES_MAX {
            Ok(elements)
        } else {
            Err(StoreError::new(Cause::TooLarge(RANGE_BYTES_MAX), text))
        }
    }

    pub(super) fn walk_places(
        &mut self,
        range: &ElementRange,
        mut visit: impl FnMut(&mut Self, &[u8]) -> Result<bool, StoreError>,
    ) -> Result<(), StoreError> {
        let (id, exact, end) =
            (SectionId::of(self.kind, range.order), range.bounds(), range.skip.saturating_add(range.limit));
        let mut rest = with_ties(&exact);
        let mut passed = self.jump(id, &mut rest, range)?;
        let jumped = passed;
        while passed < end {
            let wanted = (end - passed).min((range.skip.max(passed) - jumped).max(16)).min(PAGE_MAX as u64);
            let mut page = self.next_places(id, &mut rest, wanted as usize, range.reverse)?;
            let Some(last) = page.last() else { break };
            if last.len() > TIE_BYTES {
                let (mut ties, side) = (ties_of(last), usize::from(range.reverse));
                ties[side] = rest[side].clone();
                page.extend(self.next_places(id, &mut ties, usize::MAX, range.reverse)?);
                rest[side] = ties[side].clone();
            }
            for place in self.sort_ties(id, page, &exact, range.reverse)? {
                passed += 1;
                if passed > end || passed > range.skip && !visit(self, &place)? {
                    return Ok(());
                }
            }
        }
        Ok(())
    }

    /// Orders and bounds the entries of long names by the whole name.
    fn sort_ties(
        &mut self,
        id: SectionId,
        page: Vec<EntryPlace>,
        exact: &[Bound<Vec<u8>>; 2],
        reverse: bool,
    ) -> Result<Vec<EntryPlace>, StoreError> {
        if page.iter().all(|place| place.len() <= TIE_BYTES) {
            return Ok(page);
        }
        let mut named = Vec::new();
        for place in page {
            let whole = if place.len() > TIE_BYTES {
                [&place[..8], &self.element_at(id, &place)?.name].concat()
            } else {
                place.clone()
            };
            named.extend(
                RangeBounds::<[u8]>::contains(&borrowed(exact), &whole[..]).then_some((whole, place)),
            );
        }
        named.sort_by(|one, other| if reverse { other.cmp(one) } else { one.cmp(other) });
        Ok(named.into_iter().map(|(_, place)| place).collect())
    }

    /// Takes some places from one end of a range, and none only if it has none.
    pub(super) fn next_places(
        &mut self,
        id: SectionId,
        rest: &mut [Bound<Vec<u8>>; 2],
        mut limit: usize,
        reverse: bool,
    ) -> Result<Vec<EntryPlace>, StoreError> {
        while !is_empty(borrowed(rest)) {
            let (open, owner) = (self.open(), &self.owner);
            let stored = match open.stored.section(id).filter(|_| open.shows_stored) {
                Some(section) => self
                    .transaction
                    .with_rows(owner, |rows| section.places(rows, owner, borrowed(rest), limit, reverse))?,
                None => None,
            };
            let own = open
                .entries
                .get(&id)
                .into_iter()
                .flat_map(|entries| entries.range::<[u8], _>(borrowed(rest)));
            let own = if reverse { Either::Left(own.rev()) } else { Either::Right(own) };
            let both = own.map(|(place, own)| (place.clone(), own.is_there)).merge_join_by(
                stored.into_iter().flatten().map(|place| (place, true)),
                |(one, _), (other, _)| if reverse { other.cmp(one) } else { one.cmp(other) },
            );
            let mut page = Vec::from_iter(both.map(|entry| entry.reduce(|own, _| own)).take(limit));
            self.transaction.count_read(page.len() * ENTRY_BYTES)?;
            let Some((last, _)) = page.last() else { break };
            rest[usize::from(reverse)] = Bound::Excluded(last.clone());
            page.retain(|(_, is_there)| *is_there);
            if id == SectionId::Names(CollectionKind::SortedSet) && self.has_removed_ranges() {
                // The names of a removed range stay in their order until they have tombstones.
                for (place, is_there) in &mut page {
                    *is_there = self.element(&id.row(&self.owner, place))?.is_some();
                }
                page.retain(|(_, is_there)| *is_there);
            }
            if !page.is_empty() {
                return Ok(page.into_iter().map(|(place, _)| place).collect());
            }
            limit = limit.max(PAGE_MAX.min(limit.saturating_mul(4)));
        }
        Ok(Vec::new())
    }

    pub(super) fn element_at(&mut self, id: SectionId, place: &[u8]) -> Result<Element, StoreError> {
        let (row, rank) =
            (id.row(&self.owner, place), place.first_chunk().copied().map_or(0, u64::from_be_bytes));
        match self
            .element(&row)?
            .filter(|element| id != SectionId::Scores || element.score_rank(self.kind) == Some(rank))
        {
            Some(element) => Ok(Element { rank, ..element }),
            None => Err(self.transaction.mend(row)),
        }
    }
}

/// Widens bounds with long names to all entries that may lie within them.
pub(super) fn with_ties(exact: &[Bound<Vec<u8>>; 2]) -> [Bound<Vec<u8>>; 2] {
    [0, 1].map(|side| match &exact[side] {
        Bound::Included(place) | Bound::Excluded(place) if place.len() > TIE_BYTES => {
            ties_of(place)[side].clone()
        }
        bound => bound.clone(),
    })
}

/// The entries of all long names that begin like this one.
pub(super) fn ties_of(place: &[u8]) -> [Bound<Vec<u8>>; 2] {
    [
        Bound::Excluded(place[..TIE_BYTES].to_vec()),
        Bound::Included([&place[..TIE_BYTES], &[u8::MAX; 32]].concat()),
    ]
}
