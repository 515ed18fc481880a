//! Commands for named keys: deleting, copying, and times to live.

use super::arguments::{CommandArguments, SYNTAX_ERROR, TimeUnit};
use super::call::{CommandCall, database};
use super::reply::{ReplyError, ReplyResult, count, ok, simple};
use crate::model::WallTime;
use crate::model::collection::CollectionKind;

/// `DEL` and `UNLINK`.
pub(super) fn delete(call: &mut CommandCall<'_, '_>, arguments: &mut CommandArguments<'_>) -> ReplyResult {
    let mut deleted = 0;
    for key in call.keys(arguments.rest())? {
        deleted += usize::from(call.transaction.delete(&key)?);
    }
    Ok(count(deleted))
}

/// `EXISTS` and `TOUCH`. Eviction follows deadlines, so a touch changes nothing.
pub(super) fn exists(call: &mut CommandCall<'_, '_>, arguments: &mut CommandArguments<'_>) -> ReplyResult {
    let mut found = 0;
    for key in call.keys(arguments.rest())? {
        let exists = call.transaction.exists(&key)?;
        call.count_lookup(exists);
        found += usize::from(exists);
    }
    Ok(count(found))
}

/// `TYPE`.
pub(super) fn kind(call: &mut CommandCall<'_, '_>, arguments: &mut CommandArguments<'_>) -> ReplyResult {
    let key = call.key(arguments.bytes()?)?;
    Ok(simple(call.look_up_head(&key)?.map_or("none", |head| type_name(head.kind))))
}

pub(super) fn type_name(kind: Option<CollectionKind>) -> &'static str {
    kind.map_or("string", CollectionKind::name)
}

/// `RENAME` and `RENAMENX`.
pub(super) fn rename(call: &mut CommandCall<'_, '_>, arguments: &mut CommandArguments<'_>) -> ReplyResult {
    let (from, to) = (call.key(arguments.bytes()?)?, call.key(arguments.bytes()?)?);
    call.transaction.outline(&from)?.ok_or("ERR no such key")?;
    let replaces = arguments.command == "rename";
    let applies = from != to && (replaces || !call.transaction.exists(&to)?);
    if applies {
        call.transaction.copy(&from, &to)?;
        call.transaction.delete(&from)?;
    }
    Ok(if replaces { ok() } else { count(applies) })
}

/// `COPY` and `MOVE`.
pub(super) fn copy(call: &mut CommandCall<'_, '_>, arguments: &mut CommandArguments<'_>) -> ReplyResult {
    let (name, second, moves) = (arguments.bytes()?, arguments.bytes()?, arguments.command == "move");
    let (mut target, new_name) = if moves { (database(second)?, name) } else { (call.database, second) };
    let mut replaces = false;
    while let Some(option) = arguments.option() {
        match option.as_str() {
            "REPLACE" => replaces = true,
            "DB" => target = database(arguments.bytes()?)?,
            _ => return Err(SYNTAX_ERROR.into()),
        }
    }
    let (from, to) = (call.key(name)?, call.shared.key(call.rights, target, new_name)?);
    if from == to {
        return Err("ERR source and destination objects are the same".into());
    }
    if !call.transaction.exists(&from)? || !replaces && call.transaction.exists(&to)? {
        return Ok(count(0));
    }
    call.transaction.copy(&from, &to)?;
    if moves {
        call.transaction.delete(&from)?;
    }
    Ok(count(1))
}

/// `TTL`, `PTTL`, `EXPIRETIME` and `PEXPIRETIME`.
pub(super) fn time_to_live(
    call: &mut CommandCall<'_, '_>,
    arguments: &mut CommandArguments<'_>,
) -> ReplyResult {
    let (key, unit) = (call.key(arguments.bytes()?)?, TimeUnit::of_command(arguments.command));
    let Some(head) = call.look_up_head(&key)? else { return Ok(count(-2)) };
    let Some(deadline) = head.deadline else { return Ok(count(-1)) };
    // The node that holds a key may have a slower clock.
    let millis = if unit.is_absolute {
        deadline.0
    } else {
        deadline.0.saturating_sub(call.transaction.now().0).max(1)
    };
    let unit = unit.millis.unsigned_abs();
    Ok(count(millis.saturating_add(unit / 2) / unit))
}

/// `EXPIRE`, `PEXPIRE`, `EXPIREAT` and `PEXPIREAT`.
pub(super) fn expire(call: &mut CommandCall<'_, '_>, arguments: &mut CommandArguments<'_>) -> ReplyResult {
    let (key, time) = (call.key(arguments.bytes()?)?, arguments.bytes()?);
    let options = ExpireOptions::read(arguments)?;
    let (time, unit) = (super::arguments::number(time)?, TimeUnit::of_command(arguments.command));
    let deadline = arguments.deadline(time, unit, call.transaction.now())?;
    if unit.is_absolute {
        call.transaction.require_exact_deadlines();
    }
    let applies = call.transaction.outline(&key)?.is_some_and(|old| options.apply(deadline, old.deadline));
    if applies {
        call.transaction.expire(&key, Some(deadline))?;
    } else if deadline <= call.transaction.now() && !call.transaction.exists(&key)? {
        // This is a delete, and must hold against a renewal elsewhere.
        call.transaction.delete(&key)?;
    }
    Ok(count(applies))
}

pub(super) fn persist(call: &mut CommandCall<'_, '_>, arguments: &mut CommandArguments<'_>) -> ReplyResult {
    let key = call.key(arguments.bytes()?)?;
    let applies = call.transaction.outline(&key)?.is_some_and(|old| old.deadline.is_some());
    if applies {
        call.transaction.expire(&key, None)?;
    }
    Ok(count(applies))
}

/// The conditions of `EXPIRE`.
#[derive(Default)]
struct ExpireOptions {
    /// `NX`: the value does not expire yet.
    if_forever: bool,
    /// `XX`: it expires already.
    if_limited: bool,
    /// `GT`: the new time is later.
    if_later: bool,
    /// `LT`: the new time is earlier.
    if_earlier: bool,
}

impl ExpireOptions {
    fn read(arguments: &mut CommandArguments<'_>) -> Result<ExpireOptions, ReplyError> {
        let mut options = ExpireOptions::default();
        while let Some(option) = arguments.option() {
            *match option.as_str() {
                "NX" => &mut options.if_forever,
                "XX" => &mut options.if_limited,
                "GT" => &mut options.if_later,
                "LT" => &mut options.if_earlier,
                _ => return Err(ReplyError(format!("ERR Unsupported option {option}"))),
            } = true;
        }
        let ExpireOptions { if_forever, if_limited, if_later, if_earlier } = options;
        if if_forever && (if_limited || if_later || if_earlier) {
            return Err("ERR NX and XX, GT or LT options at the same time are not compatible".into());
        }
        if if_later && if_earlier {
            return Err("ERR GT and LT options at the same time are not compatible".into());
        }
        Ok(options)
    }

    /// Whether a value with the old deadline gets the new one.
    fn apply(&self, new: WallTime, old: Option<WallTime>) -> bool {
        (!self.if_forever || old.is_none())
            && (!self.if_limited || old.is_some())
            && (!self.if_later || old.is_some_and(|old| new > old))
            && (!self.if_earlier || old.is_none_or(|old| new < old))
    }
}
