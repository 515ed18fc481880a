//! Commands for a range of a sorted set, by index, score or name.

use std::ops::Bound::{self, Excluded, Included, Unbounded};
use std::ops::{RangeBounds, RangeInclusive};

use bytes::Bytes;

use super::elements::{
    from_end, from_nearer_end, in_order, indexes, range_reply, score_reply, scored, scored_shape, store,
};
use crate::model::collection::CollectionKind::SortedSet;
use crate::redis::arguments::{CommandArguments, SYNTAX_ERROR, lenient_float, number};
use crate::redis::call::CommandCall;
use crate::redis::reply::{RedisReply, ReplyError, ReplyResult, count};
use crate::store::{Collection, ElementRange, StoreError, score_rank};

/// The meaning of the two bounds of a range.
#[derive(Clone, Copy, PartialEq, Eq)]
enum RangeUnit {
    Index,
    Score,
    Name,
}

enum MemberRange {
    Indexes(i64, i64),
    Ranks(RangeInclusive<u64>),
    Names(Bound<Bytes>, Bound<Bytes>),
    Empty,
}

/// `ZRANGE`, `ZRANGESTORE`, and the older forms such as `ZREVRANGEBYSCORE`.
pub(in crate::redis) fn range(
    call: &mut CommandCall<'_, '_>,
    arguments: &mut CommandArguments<'_>,
) -> ReplyResult {
    let (command, protocol) = (arguments.command, call.protocol);
    let target = (command == "zrangestore").then(|| call.key(arguments.bytes()?)).transpose()?;
    let (name, mut min, mut max) = (arguments.bytes()?, arguments.bytes()?, arguments.bytes()?);
    let (mut unit, mut reverse) = (RangeUnit::of(command), command.starts_with("zrev"));
    let (mut with_scores, mut offset, mut limit) = (false, 0, -1);
    let is_general = matches!(command, "zrange" | "zrangestore");
    while let Some(option) = arguments.option() {
        match option.as_str() {
            "WITHSCORES" if target.is_none() => with_scores = true,
            "LIMIT" if arguments.len() >= 2 => (offset, limit) = (arguments.number()?, arguments.number()?),
            "REV" if is_general && !reverse => reverse = true,
            "BYSCORE" if is_general && unit == RangeUnit::Index => unit = RangeUnit::Score,
            "BYLEX" if is_general && unit == RangeUnit::Index => unit = RangeUnit::Name,
            _ => return Err(SYNTAX_ERROR.into()),
        }
    }
    match unit {
        RangeUnit::Index if limit != -1 => {
            let text =
                "ERR syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX";
            return Err(text.into());
        }
        RangeUnit::Name if with_scores => {
            return Err("ERR syntax error, WITHSCORES not supported in combination with BYLEX".into());
        }
        RangeUnit::Score | RangeUnit::Name if reverse => std::mem::swap(&mut min, &mut max),
        _ => {}
    }
    let (bounds, mut set) = (MemberRange::read(unit, min, max)?, call.read(name, SortedSet)?);
    let mut range = bounds.resolve(&mut set, reverse)?;
    if unit != RangeUnit::Index {
        range.skip = u64::try_from(offset).unwrap_or(0);
        range.limit = if offset < 0 { 0 } else { range.limit.min(u64::try_from(limit).unwrap_or(u64::MAX)) };
    }
    let Some(target) = target else {
        return range_reply(&mut set, &range, reverse, scored_shape(protocol, with_scores));
    };
    // Only indexes tell the number beforehand. Otherwise, one member more than a transaction can store makes it fail.
    set.expect_changes(if unit == RangeUnit::Index { range.limit } else { 0 })?;
    range.limit = range.limit.min(crate::model::steps::TRANSACTION_STEPS_MAX as u64 + 1);
    let members = in_order(&mut set, &range, reverse)?.into_iter().map(scored);
    store(call, &target, SortedSet, members)
}

/// `ZCOUNT` and `ZLEXCOUNT`.
pub(in crate::redis) fn len(
    call: &mut CommandCall<'_, '_>,
    arguments: &mut CommandArguments<'_>,
) -> ReplyResult {
    let (name, unit) = (arguments.bytes()?, RangeUnit::of(arguments.command));
    let bounds = MemberRange::read(unit, arguments.bytes()?, arguments.bytes()?)?;
    let mut set = call.read(name, SortedSet)?;
    let range = bounds.resolve(&mut set, false)?;
    Ok(count(set.count(&range)?))
}

/// `ZREMRANGEBYRANK`, `ZREMRANGEBYSCORE` and `ZREMRANGEBYLEX`.
pub(in crate::redis) fn remove(
    call: &mut CommandCall<'_, '_>,
    arguments: &mut CommandArguments<'_>,
) -> ReplyResult {
    let (name, unit) = (arguments.bytes()?, RangeUnit::of(arguments.command));
    let bounds = MemberRange::read(unit, arguments.bytes()?, arguments.bytes()?)?;
    let mut set = call.open(name, SortedSet)?;
    let range = bounds.resolve(&mut set, false)?;
    Ok(count(set.remove_range(&range)?))
}

/// `ZRANK` and `ZREVRANK`.
pub(in crate::redis) fn rank(
    call: &mut CommandCall<'_, '_>,
    arguments: &mut CommandArguments<'_>,
) -> ReplyResult {
    let (name, member) = (arguments.bytes()?, arguments.bytes()?);
    if arguments.len() > 1 {
        return Err(arguments.wrong_count());
    }
    let with_score = arguments.flag("WITHSCORE");
    arguments.end()?;
    let mut set = call.read(name, SortedSet)?;
    let Some(score) = set.score(member)? else {
        return Ok(if with_score { RedisReply::NullArray } else { RedisReply::Null });
    };
    let before = set.count(&between(0..=score_rank(score), Unbounded, Excluded(member.clone())))?;
    let index =
        count(if arguments.command == "zrank" { before } else { set.len().saturating_sub(before + 1) });
    Ok(if with_score { RedisReply::Array(vec![index, score_reply(score)]) } else { index })
}

impl RangeUnit {
    fn of(command: &str) -> RangeUnit {
        match command {
            _ if command.contains("lex") => RangeUnit::Name,
            _ if command.ends_with("byscore") || command == "zcount" => RangeUnit::Score,
            _ => RangeUnit::Index,
        }
    }
}

impl MemberRange {
    fn read(unit: RangeUnit, min: &Bytes, max: &Bytes) -> Result<MemberRange, ReplyError> {
        let rank = |word: &[u8], inward: i64| {
            let (word, step) = word.strip_prefix(b"(").map_or((word, 0), |rest| (rest, inward));
            let rank = lenient_float(word).map(|score| score_rank(score).saturating_add_signed(step));
            rank.ok_or("ERR min or max is not a float")
        };
        let name = |word: &Bytes| match word[..] {
            [b'-' | b'+'] => Ok(Unbounded),
            [b'[', ..] => Ok(Included(word.slice(1..))),
            [b'(', ..] => Ok(Excluded(word.slice(1..))),
            _ => Err("ERR min or max not valid string range item"),
        };
        Ok(match unit {
            RangeUnit::Index => MemberRange::Indexes(number(min)?, number(max)?),
            RangeUnit::Score => MemberRange::Ranks(rank(min, 1)?..=rank(max, -1)?),
            RangeUnit::Name => match (name(min)?, name(max)?) {
                _ if min == "+" || max == "-" => MemberRange::Empty,
                (min, max) => MemberRange::Names(min, max),
            },
        })
    }

    fn resolve(self, set: &mut Collection<'_, '_>, reverse: bool) -> Result<ElementRange, StoreError> {
        let range = match self {
            MemberRange::Indexes(first, last) => {
                return Ok(from_nearer_end(set.len(), indexes(set.len(), first, last), reverse));
            }
            MemberRange::Ranks(ranks) => between(ranks, Unbounded, Unbounded),
            MemberRange::Names(Unbounded, Unbounded) => from_end(false, u64::MAX),
            MemberRange::Names(min, max) => by_name(set, min, max)?,
            MemberRange::Empty => from_end(false, 0),
        };
        Ok(ElementRange { reverse, ..range })
    }
}

fn between(ranks: RangeInclusive<u64>, min: Bound<Bytes>, max: Bound<Bytes>) -> ElementRange {
    ElementRange { ranks, names: (min, max), ..from_end(false, u64::MAX) }
}

/// The members between two names. Redis defines them only for equal scores. For others, they are the first run of such names.
fn by_name(
    set: &mut Collection<'_, '_>,
    min: Bound<Bytes>,
    max: Bound<Bytes>,
) -> Result<ElementRange, StoreError> {
    let mut rank_at =
        |reverse| set.range(&from_end(reverse, 1)).map(|end| end.first().map_or(0, |end| end.rank));
    let (lowest, highest) = (rank_at(false)?, rank_at(true)?);
    if lowest == highest {
        return Ok(between(lowest..=lowest, min, max));
    }
    let (names, mut first, mut last) = ((min, max), None, None);
    set.walk(&from_end(false, u64::MAX), |member| {
        let is_inside = names.contains(&member.name);
        if is_inside {
            first.get_or_insert_with(|| member.clone());
            last = Some(member);
        }
        is_inside || first.is_none()
    })?;
    Ok(match first.zip(last) {
        Some((first, last)) => between(first.rank..=last.rank, Included(first.name), Included(last.name)),
        None => from_end(false, 0),
    })
}
