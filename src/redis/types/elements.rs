//! Reads, removals and replies that several types share.

use std::ops::Range;

use bytes::Bytes;

use crate::model::Key;
use crate::model::collection::CollectionKind;
use crate::redis::arguments::integer;
use crate::redis::call::CommandCall;
use crate::redis::number::number_text;
use crate::redis::packed::{ListShape, PackedList, WORD_BYTES};
use crate::redis::reply::{Protocol, REPLY_BYTES_MAX, RedisReply, ReplyError, ReplyResult, count};
use crate::store::{Collection, Element, ElementOrder, ElementRange, StoreError};

/// The bytes that a command has gathered in memory.
#[derive(Default)]
pub(super) struct GatheredBytes(usize);

impl GatheredBytes {
    /// Fails before any work if this many items exceed the limit of a reply, however small they are.
    pub fn expect(items: u64) -> Result<GatheredBytes, ReplyError> {
        GatheredBytes::default().add((items as usize).saturating_sub(1).saturating_mul(WORD_BYTES))?;
        Ok(GatheredBytes::default())
    }

    /// Counts one item, and fails above the limit of a reply.
    pub fn add(&mut self, bytes: usize) -> Result<(), ReplyError> {
        self.0 += bytes + WORD_BYTES;
        if self.0 > REPLY_BYTES_MAX {
            return Err("ERR these elements have more than 32 MiB together; ask for fewer".into());
        }
        Ok(())
    }
}

/// Like [`Collection::walk`], with a visitor that can fail.
pub(super) fn try_walk(
    collection: &mut Collection<'_, '_>,
    range: &ElementRange,
    mut visit: impl FnMut(Element) -> Result<bool, ReplyError>,
) -> Result<(), ReplyError> {
    let mut result = Ok(true);
    collection.walk(range, |element| {
        result = visit(element);
        result == Ok(true)
    })?;
    result.map(drop)
}

/// The first or the last elements of a sorted set, list or stream, from that end on.
pub(super) fn from_end(reverse: bool, limit: u64) -> ElementRange {
    ElementRange { reverse, limit, ..ElementRange::all(ElementOrder::Sorted) }
}

/// The indexes from `first` to `last`. Negative ones count from the end.
pub(super) fn indexes(len: u64, first: i64, last: i64) -> Range<u64> {
    let place = |index: i64| if index < 0 { index + len as i64 } else { index };
    let (start, end) = (place(first).max(0), place(last).min(len as i64 - 1) + 1);
    if start < end { start as u64..end as u64 } else { 0..0 }
}

/// The elements at these indexes, read from the nearer end. With `reverse`, index 0 is the last element.
pub(super) fn from_nearer_end(len: u64, indexes: Range<u64>, reverse: bool) -> ElementRange {
    let (before, after) = (indexes.start, len - indexes.end);
    ElementRange { skip: before.min(after), ..from_end(reverse != (after < before), indexes.end - before) }
}

/// The elements of a range, in ascending order unless `reverse`.
pub(super) fn in_order(
    collection: &mut Collection<'_, '_>,
    range: &ElementRange,
    reverse: bool,
) -> Result<Vec<Element>, StoreError> {
    let mut elements = collection.range(range)?;
    if range.reverse != reverse {
        elements.reverse();
    }
    Ok(elements)
}

/// Like [`in_order`], as a reply with the items of a list or the members of a sorted set.
pub(super) fn range_reply(
    collection: &mut Collection<'_, '_>,
    range: &ElementRange,
    reverse: bool,
    shape: ListShape,
) -> ReplyResult {
    let len_min = if range.is_by_index() { collection.len().saturating_sub(range.skip) } else { 0 };
    let mut gathered = GatheredBytes::expect(len_min.min(range.limit))?;
    let mut list = PackedList::new(shape);
    try_walk(collection, range, |element| {
        let (name, value): (&[u8], &[u8]) = match shape {
            ListShape::Values => (&[], &element.value),
            ListShape::Names => (&element.name, &[]),
            _ => (&element.name, &number_text(element.score()).into_bytes()),
        };
        gathered.add(name.len() + value.len())?;
        list.push(name, value);
        Ok(true)
    })?;
    if range.reverse != reverse {
        list.reverse();
    }
    Ok(list.into())
}

/// Replaces a key of any type with a set, sorted set or list. Only a sorted set keeps the scores.
pub(super) fn store(
    call: &mut CommandCall<'_, '_>,
    key: &Key,
    kind: CollectionKind,
    items: impl IntoIterator<Item = (Bytes, f64)>,
) -> ReplyResult {
    let mut items = items.into_iter();
    call.transaction.expect_changes(items.size_hint().0 as u64)?;
    call.transaction.delete(key)?;
    let stored = call.transaction.collection(key, kind).and_then(|mut target| {
        items.try_for_each(|(item, score)| match kind {
            CollectionKind::List => target.push(false, item).map(drop),
            CollectionKind::SortedSet => target.put_score(&item, score).map(drop),
            _ => target.put(&item, Bytes::new()).map(drop),
        })?;
        Ok(count(target.len()))
    });
    // The delete must not stay alone.
    stored.map_err(|error| call.transaction.fail(error).into())
}

/// Orders the members of a set: integers by number, then the others by name.
pub(super) fn member_order(name: &Bytes) -> Result<i64, Bytes> {
    integer(name).ok_or_else(|| name.clone())
}

/// Sorts elements for a reply.
pub(super) fn sort_elements(kind: CollectionKind, elements: &mut [Element]) {
    match kind {
        CollectionKind::Set => elements.sort_by_cached_key(|element| member_order(&element.name)),
        CollectionKind::SortedSet => {
            elements.sort_by(|a, b| a.score().total_cmp(&b.score()).then_with(|| a.name.cmp(&b.name)));
        }
        _ => elements.sort_by(|a, b| a.name.cmp(&b.name)),
    }
}

pub(super) fn scored(element: Element) -> (Bytes, f64) {
    let score = element.score();
    (element.name, score)
}

pub(super) fn score_reply(score: f64) -> RedisReply {
    RedisReply::Double(number_text(score).into())
}

pub(super) fn bulk_or_null(value: Option<Bytes>) -> RedisReply {
    value.map_or(RedisReply::Null, RedisReply::Bulk)
}

/// A list of pairs. RESP2 has it flat.
pub(super) fn pairs_reply(protocol: Protocol, pairs: impl Iterator<Item = [RedisReply; 2]>) -> RedisReply {
    RedisReply::Array(match protocol {
        Protocol::Resp2 => pairs.flatten().collect(),
        Protocol::Resp3 => pairs.map(|pair| RedisReply::Array(pair.into())).collect(),
    })
}

/// The shape of the members of a sorted set, alone or with their scores.
pub(super) fn scored_shape(protocol: Protocol, with_scores: bool) -> ListShape {
    match protocol {
        _ if !with_scores => ListShape::Names,
        Protocol::Resp2 => ListShape::Scores,
        Protocol::Resp3 => ListShape::ScorePairs,
    }
}

/// The members of a sorted set, alone or with their scores.
pub(super) fn scored_reply(
    protocol: Protocol,
    members: impl Iterator<Item = (Bytes, f64)>,
    with_scores: bool,
) -> RedisReply {
    let mut list = PackedList::new(scored_shape(protocol, with_scores));
    for (name, score) in members {
        list.push(&name, if with_scores { number_text(score) } else { String::new() }.as_bytes());
    }
    list.into()
}
