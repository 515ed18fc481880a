//! Commands that take elements from an end of a list or a sorted set, with their blocking forms.

use std::time::Duration;

use super::elements::{from_end, score_reply, scored, scored_reply};
use crate::model::Key;
use crate::model::collection::CollectionKind::{self, List};
use crate::redis::arguments::{CommandArguments, NO_KEYS, NOT_POSITIVE, SYNTAX_ERROR, float, timeout};
use crate::redis::call::{Blocked, CommandCall};
use crate::redis::reply::{Protocol, RedisReply, ReplyError, ReplyResult};
use crate::store::{Collection, Element, StoreError};

/// Minimum time for which a pop waits for an item that the clients before it leave.
const TURN_WAIT_MIN: Duration = Duration::from_secs(1);

/// `LPOP`, `RPOP`, `ZPOPMIN` and `ZPOPMAX`.
pub(in crate::redis) fn pop(
    call: &mut CommandCall<'_, '_>,
    arguments: &mut CommandArguments<'_>,
) -> ReplyResult {
    let (name, kind, protocol) = (arguments.bytes()?, arguments.kind(), call.protocol);
    if arguments.len() > 1 {
        return Err(if kind == List { arguments.wrong_count() } else { SYNTAX_ERROR.into() });
    }
    let wanted = (arguments.len() == 1).then(|| arguments.at_least(0, NOT_POSITIVE)).transpose()?;
    let mut collection = call.open(name, kind)?;
    let is_absent = collection.len() == 0;
    let mut taken =
        take(&mut collection, matches!(arguments.command, "rpop" | "zpopmax"), wanted.unwrap_or(1))?;
    Ok(match (kind, wanted) {
        (List, None) => taken.pop().map_or(RedisReply::Null, |item| RedisReply::Bulk(item.value)),
        (List, _) if is_absent => RedisReply::NullArray,
        (_, None) => taken_reply(kind, Protocol::Resp2, taken),
        _ => taken_reply(kind, protocol, taken),
    })
}

/// `BLPOP`, `BRPOP`, `BZPOPMIN` and `BZPOPMAX`.
pub(in crate::redis) fn wait(
    call: &mut CommandCall<'_, '_>,
    arguments: &mut CommandArguments<'_>,
) -> ReplyResult {
    let (names, kind) = (arguments.take(arguments.len() as u64 - 1)?, arguments.kind());
    let (mut timeout, keys) = (seconds(call, arguments.bytes()?)?, call.keys(names)?);
    let from_back = matches!(arguments.command, "brpop" | "bzpopmax");
    for (name, key) in names.iter().zip(&keys) {
        match turn_at(call, key, kind, &mut timeout)? {
            PopTurn::Now => {}
            PopTurn::Soon => break,
            PopTurn::Later => continue,
        }
        if let Some(item) = take(&mut call.transaction.collection(key, kind)?, from_back, 1)?.pop() {
            let score = (kind != List).then(|| score_reply(item.score()));
            let words = [name.clone(), if kind == List { item.value } else { item.name }];
            return Ok(RedisReply::Array(words.into_iter().map(RedisReply::Bulk).chain(score).collect()));
        }
    }
    call.effects.blocked = Some(Box::new(Blocked { keys, timeout, retry: None }));
    Ok(RedisReply::NullArray)
}

/// `LMPOP`, `ZMPOP`, `BLMPOP` and `BZMPOP`.
pub(in crate::redis) fn pop_many(
    call: &mut CommandCall<'_, '_>,
    arguments: &mut CommandArguments<'_>,
) -> ReplyResult {
    let time = arguments.command.starts_with('b').then(|| arguments.bytes()).transpose()?;
    let (kind, number) = (arguments.kind(), arguments.at_least(1, NO_KEYS)?);
    let names = arguments.take(number)?;
    let from_back =
        if kind == List { arguments.either("RIGHT", "LEFT") } else { arguments.either("MAX", "MIN") }?;
    let wanted = if arguments.flag("COUNT") {
        arguments.at_least(1, "ERR count should be greater than 0")?
    } else {
        1
    };
    arguments.end()?;
    let (mut timeout, keys) = (time.map(|time| seconds(call, time)).transpose()?, call.keys(names)?);
    for (name, key) in names.iter().zip(&keys) {
        match timeout.as_mut().map_or(Ok(PopTurn::Now), |timeout| turn_at(call, key, kind, timeout))? {
            PopTurn::Now => {}
            PopTurn::Soon => break,
            PopTurn::Later => continue,
        }
        let taken = take(&mut call.transaction.collection(key, kind)?, from_back, wanted)?;
        if !taken.is_empty() {
            // Both protocols have the nested pairs here.
            let taken = taken_reply(kind, Protocol::Resp3, taken);
            return Ok(RedisReply::Array(vec![RedisReply::Bulk(name.clone()), taken]));
        }
    }
    call.effects.blocked = timeout.map(|timeout| Box::new(Blocked { keys, timeout, retry: None }));
    Ok(RedisReply::NullArray)
}

/// `LMOVE`, `RPOPLPUSH`, `BLMOVE` and `BRPOPLPUSH`.
pub(in crate::redis) fn transfer(
    call: &mut CommandCall<'_, '_>,
    arguments: &mut CommandArguments<'_>,
) -> ReplyResult {
    let (from, to) = (call.key(arguments.bytes()?)?, call.key(arguments.bytes()?)?);
    let has_no_sides = arguments.command.ends_with("rpoplpush");
    let from_back = has_no_sides || arguments.either("RIGHT", "LEFT")?;
    let to_front = has_no_sides || arguments.either("LEFT", "RIGHT")?;
    let mut timeout = arguments.rest().first().map(|time| seconds(call, time)).transpose()?;
    let turn = timeout.as_mut().map_or(Ok(PopTurn::Now), |timeout| turn_at(call, &from, List, timeout))?;
    let item = match turn {
        PopTurn::Now => call.transaction.collection(&from, List)?.range(&from_end(from_back, 1))?.pop(),
        PopTurn::Soon | PopTurn::Later => None,
    };
    let Some(item) = item else {
        call.effects.blocked =
            timeout.map(|timeout| Box::new(Blocked { keys: vec![from], timeout, retry: None }));
        return Ok(RedisReply::Null);
    };
    // In the other order, a list of one item would lose its deadline when it is rotated.
    call.transaction.collection(&to, List)?.push(to_front, item.value.clone())?;
    call.transaction.collection(&from, List)?.remove(&item.name)?;
    Ok(RedisReply::Bulk(item.value))
}

/// When a blocking pop may take from a key.
#[derive(Clone, Copy, PartialEq, Eq)]
enum PopTurn {
    Now,
    /// Other clients come first, but leave an item.
    Soon,
    /// Other clients take all items that are there.
    Later,
}

/// A new pop stands behind the clients that wait already. In Redis, these have their items before the next command runs, so a
/// short `timeout` must not end its wait for one that they leave.
fn turn_at(
    call: &mut CommandCall<'_, '_>,
    key: &Key,
    kind: CollectionKind,
    timeout: &mut Option<Duration>,
) -> Result<PopTurn, StoreError> {
    let ahead = if call.is_newcomer { call.shared.blocked.lock().waiting_for(key, kind) } else { 0 };
    if ahead == 0 {
        return Ok(PopTurn::Now);
    }
    // Another node knows nothing of the clients that wait here.
    if !call.transaction.has_replica_of(key)? || call.transaction.collection(key, kind)?.len() <= ahead {
        return Ok(PopTurn::Later);
    }
    *timeout = timeout.map(|timeout| timeout.max(TURN_WAIT_MIN));
    Ok(PopTurn::Soon)
}

fn take(
    collection: &mut Collection<'_, '_>,
    from_back: bool,
    wanted: u64,
) -> Result<Vec<Element>, StoreError> {
    collection.expect_changes(wanted.min(collection.len()))?;
    let taken = collection.range(&from_end(from_back, wanted))?;
    taken.iter().try_for_each(|element| collection.remove(&element.name).map(drop))?;
    Ok(taken)
}

fn taken_reply(kind: CollectionKind, protocol: Protocol, taken: Vec<Element>) -> RedisReply {
    match kind {
        List => RedisReply::Array(taken.into_iter().map(|item| RedisReply::Bulk(item.value)).collect()),
        _ => scored_reply(protocol, taken.into_iter().map(scored), true),
    }
}

fn seconds(call: &CommandCall<'_, '_>, word: &[u8]) -> Result<Option<Duration>, ReplyError> {
    let seconds = float(word).ok_or("ERR timeout is not a float or out of range")?;
    timeout((seconds * 1000.0).ceil() as i64, call.transaction.now())
}
