//! Reads many records in key order, with little memory. It can pass over dead rows and leave large values unread.
//!
//! Of a history, it yields the [recent](super::recent) versions. Readers of the old edits take these in [pieces](super::RowPieces).

use std::ops::{Bound, RangeBounds};

use bytes::{Buf, Bytes};

use super::outlook::RowLife;
use super::{Record, apart, chunks_in, damaged, decode_bare, quarantine, shelf};
use crate::model::{Key, Version};
use crate::storage::{Range, RawRow, Read, StorageError, Table};

/// Pages grow up to this many rows while they stay below this size.
const PAGE_ROWS_MAX: usize = 128;
const PAGE_BYTES_MAX: usize = 256 << 10;
/// The same size for the pages of all walks of one reader.
const ALL_PAGES_BYTES_MAX: usize = 4 << 20;
/// Number of chunks that are passed at a time, once one could be.
const CHUNKS_MAX: usize = 32;

/// The part of the records that a reader needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct RecordNeed {
    /// Keys without a value at this hybrid time may be left out.
    pub live_at: Option<u64>,
    /// With a hybrid time, the rows of a collection appear as its head, without a record.
    pub folds_at: Option<u64>,
    /// If not, values may be empty.
    pub has_values: bool,
}

impl RecordNeed {
    pub const ALL: RecordNeed = RecordNeed { live_at: None, folds_at: None, has_values: true };
    pub const HEADS: RecordNeed = RecordNeed { live_at: None, folds_at: None, has_values: false };
}

pub(crate) struct RecordWalk<'a, R: ?Sized> {
    store: &'a R,
    /// The keys that no page has covered. `None` at the end.
    rest: Option<[Bound<Vec<u8>>; 2]>,
    reverse: bool,
    need: RecordNeed,
    page: std::vec::IntoIter<RawRow>,
    page_rows: usize,
    page_bytes_max: usize,
    /// The factor from the rows of one page to those of the next.
    growth: usize,
    /// The dead rows of the last page, less the others.
    dead: isize,
    /// The number of outlooks that the next pass reads.
    chunks: usize,
    /// Whether the value of the last record lies apart.
    pub is_apart: bool,
}

impl<'a, R: Read + ?Sized> RecordWalk<'a, R> {
    /// The first page has `page_rows` rows.
    pub fn new(store: &'a R, range: Range<'_>, reverse: bool, need: RecordNeed, page_rows: usize) -> Self {
        let rest = Some([range.0, range.1].map(|bound| bound.map(Vec::from)));
        RecordWalk {
            store,
            rest,
            reverse,
            need,
            page: Vec::new().into_iter(),
            page_rows,
            page_bytes_max: PAGE_BYTES_MAX,
            growth: 4,
            dead: 0,
            chunks: 1,
            is_apart: false,
        }
    }

    /// Lets the pages grow less if the reader has several `walks`, because it leaves a part of the last page of each unused.
    pub(super) fn among(self, walks: usize) -> Self {
        let page_bytes_max = PAGE_BYTES_MAX.min(ALL_PAGES_BYTES_MAX / walks);
        RecordWalk { page_bytes_max, growth: if walks > 1 { 2 } else { self.growth }, ..self }
    }

    /// Adds the keys in quarantine as corrupt records. A listing without them would call them absent.
    pub fn listed(self) -> impl Iterator<Item = Result<(Key, Record), StorageError>> {
        let (store, mut rest, reverse) = (self.store, self.rest.clone(), self.reverse);
        let quarantined = std::iter::from_fn(move || {
            let found = quarantine::keys_in(store, borrowed(rest.as_ref()?), 1, reverse)
                .map(|mut keys| keys.pop())
                .transpose()?;
            if let Ok(key) = &found {
                rest.as_mut()?[usize::from(reverse)] = Bound::Excluded(key.as_bytes().to_vec());
            }
            Some(found.map(|key| (key, Record::Corrupt)))
        });
        let rows = itertools::merge_join_by(self, quarantined, move |one, other| match (one, other) {
            (Ok((one, _)), Ok((other, _))) => {
                if reverse {
                    other.cmp(one)
                } else {
                    one.cmp(other)
                }
            }
            _ => one.is_ok().cmp(&other.is_ok()),
        });
        rows.map(move |row| {
            row.reduce(|saved, _| {
                let (key, record) = saved?;
                quarantine::unless_outdated(store, &key, record).map(|record| (key, record))
            })
        })
    }

    /// The times of all rows. `None` if one is corrupt.
    pub fn lives(mut self) -> Result<Option<Vec<(Key, RowLife)>>, StorageError> {
        let mut lives = Vec::new();
        while let Some((key, record)) = self.next_record()? {
            let Record::Row(row) = record else { return Ok(None) };
            lives.push((key, RowLife::of(&row.versions, self.is_apart)));
        }
        Ok(Some(lives))
    }

    /// The key of the next row, which stays undecoded.
    pub(super) fn next_key(&mut self) -> Result<Option<&[u8]>, StorageError> {
        while let Some(mut rest) = self.rest.take_if(|_| self.page.len() == 0) {
            let passed = match self.need.live_at.filter(|_| self.dead > 0) {
                Some(now) => self.pass_chunks(borrowed(&rest), now)?,
                None => None,
            };
            let next = passed.map_or_else(|| self.read_page(borrowed(&rest)), Ok)?;
            if next != Bound::Unbounded {
                rest[usize::from(self.reverse)] = next;
                self.rest = Some(rest);
            }
        }
        Ok(self.page.as_slice().first().map(|(key, _)| key.as_slice()))
    }

    pub fn next_record(&mut self) -> Result<Option<(Key, Record)>, StorageError> {
        self.next_key()?;
        let Some((key, bytes)) = self.page.next() else { return Ok(None) };
        let key = Key::try_from(Bytes::from(key)).map_err(|error| damaged("record key", error))?;
        if let Some(owner) = self.need.folds_at.and_then(|_| key.owner()) {
            return Ok(Some((self.pass_collection(&owner), Record::Absent)));
        }
        let is_live = |version: &Version| self.need.live_at.is_none_or(|now| version.is_live_at(now));
        self.is_apart = apart::is_apart(&bytes);
        let record = match self.is_apart {
            true => {
                apart::decode(self.store, &key, &bytes.into(), |head| self.need.has_values && is_live(head))?
            }
            false => shelf::decode_recent(self.store, &key, bytes.into())?,
        };
        self.dead += if record.versions().iter().any(is_live) { -1 } else { 1 };
        Ok(Some((key, record)))
    }

    /// Takes the next key and its value, if that is [bare](decode_bare) and was written at `since` or later. It builds no version, and
    /// folds no collection. After `None`, [`RecordWalk::next_record`] reads the same row.
    pub fn next_bare(&mut self, since: u64) -> Result<Option<(Vec<u8>, Bytes)>, StorageError> {
        self.next_key()?;
        let bare = self.page.as_slice().first().and_then(|(key, record)| decode_bare(key, record));
        let Some((_, start)) = bare.filter(|(millis, _)| *millis >= since) else { return Ok(None) };
        let (key, record) = self.page.next().expect("it was just read");
        self.dead -= 1;
        self.is_apart = false;
        if start == record.len() {
            return Ok(Some((key, Bytes::new())));
        }
        let mut value = Bytes::from(record);
        value.advance(start);
        Ok(Some((key, value)))
    }

    /// Leaves out the other rows of an owner, and returns its head.
    fn pass_collection(&mut self, owner: &Key) -> Key {
        let head = owner.head();
        while self.page.as_slice().first().is_some_and(|(key, _)| key.starts_with(head.as_bytes())) {
            self.page.next();
        }
        if let Some(next) = self.rest.as_mut().map(|rest| &mut rest[usize::from(self.reverse)])
            && matches!(next, Bound::Included(key) | Bound::Excluded(key) if key.starts_with(head.as_bytes()))
        {
            *next = Bound::Excluded([head.as_bytes(), if self.reverse { &[] } else { &[u8::MAX] }].concat());
        }
        // Chunks without values can be passed. The outlook of any other tells nothing.
        self.dead += 1;
        head
    }

    /// Returns the bound of the keys after the page, or none at the end.
    fn read_page(&mut self, range: Range<'_>) -> Result<Bound<Vec<u8>>, StorageError> {
        let page = self.store.scan(Table::Records, range, self.page_rows, self.reverse)?;
        let next =
            page.get(self.page_rows - 1).map_or(Bound::Unbounded, |(key, _)| Bound::Excluded(key.clone()));
        let bytes: usize = page.iter().map(|(_, record)| record.len()).sum();
        self.page_rows = (self.page_bytes_max * page.len() / bytes.max(1))
            .clamp(1, PAGE_ROWS_MAX.min(self.page_rows * self.growth));
        (self.page, self.dead) = (page.into_iter(), 0);
        Ok(next)
    }

    /// Like [`RecordWalk::read_page`], with only the keys that the outlooks of the next chunks name. `None` if the first has none.
    fn pass_chunks(&mut self, range: Range<'_>, now: u64) -> Result<Option<Bound<Vec<u8>>>, StorageError> {
        let (mut page, mut next, mut bytes) = (Vec::new(), None, 0);
        for ChunkSpan { chunk, end } in chunk_spans(self.store, range, self.chunks, self.reverse)? {
            let Some(keys) = chunk
                .outlook
                .as_ref()
                .and_then(|it| it.survivors_at(now))
                .filter(|_| bytes < self.page_bytes_max)
            else {
                break;
            };
            let first = page.len();
            for key in keys.map(Key::as_bytes).filter(|key| RangeBounds::<[u8]>::contains(&range, *key)) {
                let record = self.store.get(Table::Records, key)?.inspect(|record| bytes += record.len());
                page.extend(record.map(|record| (key.to_vec(), record)));
            }
            if self.reverse {
                page[first..].reverse();
            }
            next = Some(if self.reverse {
                Bound::Excluded(chunk.start)
            } else {
                end.map_or(Bound::Unbounded, Bound::Included)
            });
        }
        (self.dead, self.page) = (page.len() as isize + 1, page.into_iter());
        self.chunks = if next.is_some() { CHUNKS_MAX } else { 1 };
        Ok(next)
    }
}

impl<R: Read + ?Sized> Iterator for RecordWalk<'_, R> {
    type Item = Result<(Key, Record), StorageError>;

    fn next(&mut self) -> Option<Self::Item> {
        self.next_record().transpose()
    }
}

fn borrowed([from, to]: &[Bound<Vec<u8>>; 2]) -> Range<'_> {
    (from.as_ref().map(Vec::as_slice), to.as_ref().map(Vec::as_slice))
}

/// A chunk with the start of the next one.
pub(crate) struct ChunkSpan {
    pub chunk: super::StoredChunk,
    pub end: Option<Vec<u8>>,
}

/// The first or last chunks that overlap a range. If one of their rows is corrupt, their bounds are in doubt, and there are none.
pub(crate) fn chunk_spans(
    store: &(impl Read + ?Sized),
    range: Range<'_>,
    limit: usize,
    reverse: bool,
) -> Result<Vec<ChunkSpan>, StorageError> {
    let (before, after) = match (reverse, range) {
        (false, (Bound::Included(key) | Bound::Excluded(key), _)) | (true, (_, Bound::Included(key))) => {
            (Bound::Included(key), Some(Bound::Excluded(key)))
        }
        (false, _) => (Bound::Included(&[][..]), Some(Bound::Excluded(&[][..]))),
        (true, (_, Bound::Excluded(key))) => (Bound::Excluded(key), Some(Bound::Included(key))),
        (true, _) => (Bound::Unbounded, None),
    };
    let (earlier, later) = if reverse { (limit, 1) } else { (1, limit) };
    let mut chunks = chunks_in(store, (Bound::Unbounded, before), earlier, true)?;
    let following = after.map_or(Ok(Vec::new()), |after| chunks_up_to(store, (after, range.1), later))?;
    if chunks.is_empty() || chunks.iter().chain(&following).any(|chunk| chunk.digest.is_none()) {
        return Ok(Vec::new());
    }
    // A chunk after the range may get a false end, but is left out below.
    let is_end = following.len() < later;
    chunks.reverse();
    chunks.extend(following);
    let ends = Vec::from_iter(
        chunks[1..].iter().map(|chunk| Some(chunk.start.clone())).chain(is_end.then_some(None)),
    );
    let mut spans: Vec<ChunkSpan> =
        chunks.into_iter().zip(ends).map(|(chunk, end)| ChunkSpan { chunk, end }).collect();
    spans.retain(|span| {
        let end = span.end.as_deref().map_or(Bound::Unbounded, Bound::Excluded);
        ![(Bound::Included(&*span.chunk.start), range.1), (range.0, end)]
            .into_iter()
            .any(crate::storage::memory::is_empty)
    });
    if reverse {
        spans.reverse();
    }
    Ok(spans)
}

/// The first `limit` chunks that begin in a range or after it, but at most one after it.
fn chunks_up_to(
    store: &(impl Read + ?Sized),
    range: Range<'_>,
    limit: usize,
) -> Result<Vec<super::StoredChunk>, StorageError> {
    let mut chunks = chunks_in(store, range, limit, false)?;
    if chunks.len() < limit && range.1 != Bound::Unbounded {
        let after = chunks.last().map_or(range.0, |last| Bound::Excluded(last.start.as_slice()));
        let next = chunks_in(store, (after, Bound::Unbounded), 1, false)?;
        chunks.extend(next);
    }
    Ok(chunks)
}

/// The number of keys from `from` and before `to` that have a value at this time. `has_value` tells that of a row. `None` if
/// that takes more rows than are left.
pub(crate) fn count_live(
    store: &dyn Read,
    from: &[u8],
    to: Option<&[u8]>,
    now: u64,
    rows_left: &mut usize,
    has_value: &dyn Fn(&Key, &[Version]) -> bool,
) -> Result<Option<u64>, StorageError> {
    let whole = (Bound::Included(from), to.map_or(Bound::Unbounded, Bound::Excluded));
    if store.scan(Table::Records, whole, 1, false)?.is_empty() {
        return Ok(Some(0));
    }
    let (spans, mut count) = (chunk_spans(store, whole, usize::MAX, false)?, 0);
    let mut unknown = Vec::from_iter(spans.is_empty().then_some(whole));
    for ChunkSpan { chunk, end } in &spans {
        let digest = chunk.digest.unwrap_or_default();
        let expired = match digest.earliest.is_some_and(|earliest| earliest.0 <= now) {
            true => chunk.outlook.as_ref().and_then(|outlook| outlook.expired_at(now)),
            false => Some(0),
        };
        let (first, last) = (from.max(&chunk.start), end.as_deref().into_iter().chain(to).min());
        match expired.filter(|_| first == chunk.start && last == end.as_deref()) {
            Some(expired) => count += digest.keys.saturating_sub(expired),
            None => unknown.push((Bound::Included(first), last.map_or(Bound::Unbounded, Bound::Excluded))),
        }
    }
    for row in
        unknown.into_iter().flat_map(|range| RecordWalk::new(store, range, false, RecordNeed::HEADS, 16))
    {
        let Some(left) = rows_left.checked_sub(1) else { return Ok(None) };
        *rows_left = left;
        let (key, record) = row?;
        count += u64::from(key.row_part().is_none() && has_value(&key, record.versions()));
    }
    Ok(Some(count))
}

#[cfg(test)]
#[path = "walk_tests.rs"]
mod tests;
