//! Commands that are alike for hashes, sets and sorted sets: they read, count and remove elements by name.

use super::elements::{GatheredBytes, bulk_or_null, score_reply, sort_elements};
use crate::model::collection::CollectionKind::{Hash, SortedSet};
use crate::redis::arguments::{CommandArguments, SYNTAX_ERROR, integer};
use crate::redis::call::CommandCall;
use crate::redis::glob::Glob;
use crate::redis::number::number_text;
use crate::redis::packed::{ListShape, PackedList};
use crate::redis::reply::{RedisReply, ReplyResult, count, text};
use crate::store::{ElementOrder, ElementRange};

/// Default number of elements that a step of a scan reads.
const SCAN_COUNT: u64 = 10;
/// As in Redis, a collection with at most this many elements comes in one step.
const SMALL_LEN_MAX: u64 = 128;
/// A step of a scan ends after this many bytes.
const STEP_BYTES_MAX: usize = 4 << 20;

/// `HLEN`, `SCARD`, `ZCARD` and `LLEN`.
pub(in crate::redis) fn len(
    call: &mut CommandCall<'_, '_>,
    arguments: &mut CommandArguments<'_>,
) -> ReplyResult {
    Ok(count(call.read(arguments.bytes()?, arguments.kind())?.len()))
}

/// `HGET`, `HMGET`, `HEXISTS`, `HSTRLEN`, `SISMEMBER`, `SMISMEMBER`, `ZSCORE` and `ZMSCORE`.
pub(in crate::redis) fn get(
    call: &mut CommandCall<'_, '_>,
    arguments: &mut CommandArguments<'_>,
) -> ReplyResult {
    let mut collection = call.read(arguments.bytes()?, arguments.kind())?;
    let (mut replies, mut gathered) = (Vec::new(), GatheredBytes::default());
    for name in arguments.rest() {
        let reply = match arguments.command {
            "hget" | "hmget" => bulk_or_null(collection.get(name)?),
            "hstrlen" => count(collection.get(name)?.map_or(0, |value| value.len())),
            "zscore" | "zmscore" => collection.score(name)?.map_or(RedisReply::Null, score_reply),
            _ => count(collection.get(name)?.is_some()),
        };
        if !matches!(arguments.command, "hmget" | "smismember" | "zmscore") {
            return Ok(reply);
        }
        gathered.add(reply.size())?;
        replies.push(reply);
    }
    Ok(RedisReply::Array(replies))
}

/// `HGETALL`, `HKEYS`, `HVALS` and `SMEMBERS`.
pub(in crate::redis) fn all(
    call: &mut CommandCall<'_, '_>,
    arguments: &mut CommandArguments<'_>,
) -> ReplyResult {
    let shape = match arguments.command {
        "hgetall" => ListShape::Fields,
        "hvals" => ListShape::Values,
        "hkeys" => ListShape::Names,
        _ => ListShape::Members,
    };
    let mut collection = call.read(arguments.bytes()?, arguments.kind())?;
    let (mut gathered, mut list, mut fits) =
        (GatheredBytes::expect(collection.len())?, PackedList::new(shape), Ok(()));
    collection.walk_all(|element| {
        let value = if shape == ListShape::Names { &[] } else { &element.value[..] };
        fits = gathered.add(element.name.len() + value.len());
        list.push(&element.name, value);
        fits.is_ok()
    })?;
    fits?;
    list.sort_by_name();
    if shape == ListShape::Members {
        list.sort_by(|name| integer(name).ok_or(()));
    }
    Ok(list.into())
}

/// `HDEL`, `SREM` and `ZREM`.
pub(in crate::redis) fn remove(
    call: &mut CommandCall<'_, '_>,
    arguments: &mut CommandArguments<'_>,
) -> ReplyResult {
    let (mut collection, mut removed) = (call.open(arguments.bytes()?, arguments.kind())?, 0);
    for name in arguments.rest() {
        removed += u64::from(collection.remove(name)?);
    }
    Ok(count(removed))
}

/// `HSCAN`, `SSCAN` and `ZSCAN`. The cursor is the hash of the next name, so it holds at every node.
pub(in crate::redis) fn scan(
    call: &mut CommandCall<'_, '_>,
    arguments: &mut CommandArguments<'_>,
) -> ReplyResult {
    let (name, kind) = (arguments.bytes()?, arguments.kind());
    let cursor = std::str::from_utf8(arguments.bytes()?).ok().and_then(|text| text.parse().ok());
    let ranks = cursor.ok_or("ERR invalid cursor")?..=u64::MAX;
    let mut collection = call.read(name, kind)?;
    let (len, mut pattern, mut step) = (collection.len(), None, SCAN_COUNT);
    let mut has_values = true;
    while let Some(option) = arguments.option().filter(|_| len > 0) {
        match option.as_str() {
            "NOVALUES" if kind == Hash => has_values = false,
            "NOSCORES" if kind == SortedSet => has_values = false,
            "NOVALUES" => return Err("ERR NOVALUES option can only be used in HSCAN".into()),
            "MATCH" => pattern = Some(Glob::new(arguments.bytes()?)?),
            "COUNT" => match arguments.number()? {
                ..=0 => return Err(SYNTAX_ERROR.into()),
                count => step = count.unsigned_abs(),
            },
            _ => return Err(SYNTAX_ERROR.into()),
        }
    }
    let (mut found, mut seen, mut bytes, mut last, mut next) = (Vec::new(), 0, 0, 0, 0);
    collection.walk(&ElementRange { ranks, ..ElementRange::all(ElementOrder::Scan) }, |element| {
        let is_full = seen >= step && len > SMALL_LEN_MAX || bytes >= STEP_BYTES_MAX;
        // A cursor cannot separate names with the same hash.
        if is_full && element.rank != last {
            next = element.rank;
            return false;
        }
        (seen, last) = (seen + 1, element.rank);
        bytes += size_of_val(&element) + element.name.len() + element.value.len();
        if pattern.as_ref().is_none_or(|pattern| pattern.matches(&element.name)) {
            found.push(element);
        }
        true
    })?;
    sort_elements(kind, &mut found);
    let items = found.into_iter().flat_map(|element| {
        let value = match kind {
            Hash => Some(element.value),
            SortedSet => Some(number_text(element.score()).into()),
            _ => None,
        };
        std::iter::once(element.name).chain(value.filter(|_| has_values)).map(RedisReply::Bulk)
    });
    Ok(RedisReply::Array(vec![text(next.to_string()), RedisReply::Array(items.collect())]))
}
