//! Commands for lists, apart from those in `pops`.

use super::elements::{
    GatheredBytes, bulk_or_null, from_end, from_nearer_end, indexes, range_reply, try_walk,
};
use crate::model::collection::CollectionKind::List;
use crate::redis::arguments::{CommandArguments, SYNTAX_ERROR, all_for_zero};
use crate::redis::call::CommandCall;
use crate::redis::packed::ListShape;
use crate::redis::reply::{RedisReply, ReplyResult, count, ok};
use crate::store::{Collection, Element, StoreError};

const RANK_IS_ZERO: &str = "ERR RANK can't be zero: use 1 to start from the first match, 2 from the second ... \
    or use negative to start from the end of the list";

/// `LPUSH`, `RPUSH`, `LPUSHX` and `RPUSHX`.
pub(in crate::redis) fn push(
    call: &mut CommandCall<'_, '_>,
    arguments: &mut CommandArguments<'_>,
) -> ReplyResult {
    let mut list = call.open(arguments.bytes()?, List)?;
    if list.len() > 0 || !arguments.command.ends_with('x') {
        list.expect_changes(arguments.len() as u64)?;
        for value in arguments.rest() {
            list.push(arguments.command.starts_with('l'), value.clone())?;
        }
    }
    Ok(count(list.len()))
}

/// `LINSERT`.
pub(in crate::redis) fn insert(
    call: &mut CommandCall<'_, '_>,
    arguments: &mut CommandArguments<'_>,
) -> ReplyResult {
    let (name, is_before) = (arguments.bytes()?, arguments.either("BEFORE", "AFTER")?);
    let (pivot, mut list, mut found) = (arguments.bytes()?, call.open(name, List)?, None);
    list.walk(&from_end(false, u64::MAX), |item| {
        found = (item.value == pivot).then_some(item.name);
        found.is_none()
    })?;
    let Some(position) = found else { return Ok(count(if list.len() == 0 { 0 } else { -1 })) };
    list.insert(&position, is_before, arguments.bytes()?.clone())?;
    Ok(count(list.len()))
}

/// `LINDEX`.
pub(in crate::redis) fn get(
    call: &mut CommandCall<'_, '_>,
    arguments: &mut CommandArguments<'_>,
) -> ReplyResult {
    let mut list = call.read(arguments.bytes()?, List)?;
    let item = if list.len() == 0 { None } else { item_at(&mut list, arguments.number()?)? };
    Ok(bulk_or_null(item.map(|item| item.value)))
}

/// `LSET`.
pub(in crate::redis) fn set(
    call: &mut CommandCall<'_, '_>,
    arguments: &mut CommandArguments<'_>,
) -> ReplyResult {
    let mut list = call.open(arguments.bytes()?, List)?;
    if list.len() == 0 {
        return Err("ERR no such key".into());
    }
    let item = item_at(&mut list, arguments.number()?)?.ok_or("ERR index out of range")?;
    list.put(&item.name, arguments.bytes()?.clone())?;
    Ok(ok())
}

fn item_at(list: &mut Collection<'_, '_>, index: i64) -> Result<Option<Element>, StoreError> {
    Ok(list.range(&from_nearer_end(list.len(), indexes(list.len(), index, index), false))?.pop())
}

/// `LRANGE`.
pub(in crate::redis) fn range(
    call: &mut CommandCall<'_, '_>,
    arguments: &mut CommandArguments<'_>,
) -> ReplyResult {
    let (name, first, last) = (arguments.bytes()?, arguments.number()?, arguments.number()?);
    let mut list = call.read(name, List)?;
    let range = from_nearer_end(list.len(), indexes(list.len(), first, last), false);
    range_reply(&mut list, &range, false, ListShape::Values)
}

/// `LTRIM`.
pub(in crate::redis) fn trim(
    call: &mut CommandCall<'_, '_>,
    arguments: &mut CommandArguments<'_>,
) -> ReplyResult {
    let (name, first, last) = (arguments.bytes()?, arguments.number()?, arguments.number()?);
    let mut list = call.open(name, List)?;
    let (len, kept) = (list.len(), indexes(list.len(), first, last));
    list.remove_range(&from_end(false, kept.start))?;
    list.remove_range(&from_end(true, len - kept.end))?;
    Ok(ok())
}

/// `LREM`.
pub(in crate::redis) fn remove(
    call: &mut CommandCall<'_, '_>,
    arguments: &mut CommandArguments<'_>,
) -> ReplyResult {
    let (name, wanted, value) = (arguments.bytes()?, arguments.negatable()?, arguments.bytes()?);
    let (range, limit) = (from_end(wanted < 0, u64::MAX), all_for_zero(wanted.unsigned_abs()));
    Ok(count(call.open(name, List)?.remove_where(&range, limit, |item| item.value == value)?))
}

/// `LPOS`.
pub(in crate::redis) fn find(
    call: &mut CommandCall<'_, '_>,
    arguments: &mut CommandArguments<'_>,
) -> ReplyResult {
    let (name, value) = (arguments.bytes()?, arguments.bytes()?);
    let (mut rank, mut wanted, mut compared) = (1, None, 0);
    while let Some(option) = arguments.option() {
        match option.as_str() {
            "RANK" => rank = Some(arguments.negatable()?).filter(|rank| *rank != 0).ok_or(RANK_IS_ZERO)?,
            "COUNT" => wanted = Some(all_for_zero(arguments.at_least(0, "ERR COUNT can't be negative")?)),
            "MAXLEN" => compared = arguments.at_least(0, "ERR MAXLEN can't be negative")?,
            _ => return Err(SYNTAX_ERROR.into()),
        }
    }
    let (mut list, mut found, mut gathered) = (call.read(name, List)?, Vec::new(), GatheredBytes::default());
    let (len, mut seen, mut matches) = (list.len(), 0, 0);
    try_walk(&mut list, &from_end(rank < 0, all_for_zero(compared)), |item| {
        let is_match = item.value == value;
        (seen, matches) = (seen + 1, matches + i64::from(is_match));
        if is_match && matches >= rank.abs() {
            gathered.add(0)?;
            found.push(count(if rank < 0 { len.saturating_sub(seen) } else { seen - 1 }));
        }
        Ok((found.len() as u64) < wanted.unwrap_or(1))
    })?;
    Ok(if wanted.is_some() { RedisReply::Array(found) } else { found.pop().unwrap_or(RedisReply::Null) })
}
