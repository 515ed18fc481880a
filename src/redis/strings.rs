//! Commands for values: `GET`, `SET`, `INCR` and their relatives.

use bytes::Bytes;

use super::arguments::{CommandArguments, SYNTAX_ERROR, TimeUnit, number};
use super::call::CommandCall;
use super::reply::{REPLY_BYTES_MAX, RedisReply, ReplyError, ReplyResult, count, ok};
use crate::model::{Amount, Key, WallTime};
use crate::store::{LiveValue, NumberIncrement};

/// The options of `SET` and `GETEX`.
#[derive(Default)]
struct SetOptions<'a> {
    /// `XX` or `NX`: whether the key must exist.
    must_exist: Option<bool>,
    returns_old: bool,
    /// `KEEPTTL` of `SET`, or `PERSIST` of `GETEX`.
    has_no_time: bool,
    time: Option<(TimeUnit, &'a Bytes)>,
}

impl<'a> SetOptions<'a> {
    fn read(arguments: &mut CommandArguments<'a>) -> Result<SetOptions<'a>, ReplyError> {
        let mut options = SetOptions::default();
        while let Some(option) = arguments.option() {
            let unit = TimeUnit::of_option(&option);
            match (arguments.command, option.as_str(), unit) {
                ("set", "NX", _) if options.must_exist != Some(true) => options.must_exist = Some(false),
                ("set", "XX", _) if options.must_exist != Some(false) => options.must_exist = Some(true),
                ("set", "GET", _) => options.returns_old = true,
                ("set", "KEEPTTL", _) | ("getex", "PERSIST", _) if options.time.is_none() => {
                    options.has_no_time = true;
                }
                (_, _, Some(unit))
                    if !options.has_no_time && options.time.is_none_or(|(old, _)| old == unit) =>
                {
                    options.time = Some((unit, arguments.bytes()?));
                }
                _ => return Err(SYNTAX_ERROR.into()),
            }
        }
        Ok(options)
    }

    fn deadline(
        &self,
        call: &mut CommandCall<'_, '_>,
        arguments: &CommandArguments<'_>,
    ) -> Result<Option<WallTime>, ReplyError> {
        let Some((unit, time)) = self.time else { return Ok(None) };
        if unit.is_absolute {
            call.transaction.require_exact_deadlines();
        }
        match number(time)? {
            ..=0 => Err(arguments.invalid_time()),
            time => arguments.deadline(time, unit, call.transaction.now()).map(Some),
        }
    }
}

pub(super) fn get(call: &mut CommandCall<'_, '_>, arguments: &mut CommandArguments<'_>) -> ReplyResult {
    let key = call.key(arguments.bytes()?)?;
    call.look_up(&key).map(value_reply)
}

pub(super) fn mget(call: &mut CommandCall<'_, '_>, arguments: &mut CommandArguments<'_>) -> ReplyResult {
    let (mut values, mut bytes) = (Vec::with_capacity(arguments.len()), 0);
    for key in call.keys(arguments.rest())? {
        let value = match call.transaction.get(&key) {
            Err(error) if error.is_wrong_type() => None,
            value => value?,
        };
        call.count_lookup(value.is_some());
        let value = value_reply(value);
        bytes += value.size();
        if bytes > REPLY_BYTES_MAX {
            return Err("ERR these values have more than 32 MiB together; ask for fewer keys".into());
        }
        values.push(value);
    }
    Ok(RedisReply::Array(values))
}

pub(super) fn strlen(call: &mut CommandCall<'_, '_>, arguments: &mut CommandArguments<'_>) -> ReplyResult {
    let key = call.key(arguments.bytes()?)?;
    Ok(count(call.look_up(&key)?.map_or(0, |value| value.bytes.len())))
}

/// `GETRANGE` and `SUBSTR`. Negative places count from the end.
pub(super) fn getrange(call: &mut CommandCall<'_, '_>, arguments: &mut CommandArguments<'_>) -> ReplyResult {
    let (key, first, last) = (call.key(arguments.bytes()?)?, arguments.number()?, arguments.number()?);
    let value = call.look_up(&key)?.map(|value| value.bytes).unwrap_or_default();
    let length = value.len() as i64;
    let place = |place: i64| if place < 0 { (place + length).max(0) } else { place };
    let (start, end) = (place(first), place(last).min(length - 1));
    let is_empty = start > end || first < 0 && last < 0 && first > last;
    Ok(RedisReply::Bulk(if is_empty { Bytes::new() } else { value.slice(start as usize..=end as usize) }))
}

/// `SET`, `SETNX`, `SETEX`, `PSETEX` and `GETSET`.
pub(super) fn set(call: &mut CommandCall<'_, '_>, arguments: &mut CommandArguments<'_>) -> ReplyResult {
    let (key, mut value) = (call.key(arguments.bytes()?)?, arguments.bytes()?);
    let options = match arguments.command {
        "set" => SetOptions::read(arguments)?,
        "setnx" => SetOptions { must_exist: Some(false), ..SetOptions::default() },
        "getset" => SetOptions { returns_old: true, ..SetOptions::default() },
        name => {
            let time = std::mem::replace(&mut value, arguments.bytes()?);
            SetOptions { time: Some((TimeUnit::of_command(name), time)), ..SetOptions::default() }
        }
    };
    let mut deadline = options.deadline(call, arguments)?;
    let old = if options.returns_old { call.look_up(&key)? } else { None };
    let applies = match options.must_exist {
        Some(must_exist) => call.transaction.exists(&key)? == must_exist,
        None => true,
    };
    if applies {
        if options.has_no_time {
            deadline = call.transaction.outline(&key)?.and_then(|old| old.deadline);
        }
        call.transaction.put(&key, LiveValue::new(value.clone(), deadline))?;
    }
    Ok(match applies {
        _ if options.returns_old => value_reply(old),
        _ if arguments.command == "setnx" => count(applies),
        true => ok(),
        false => RedisReply::Null,
    })
}

/// `MSET` and `MSETNX`.
pub(super) fn mset(call: &mut CommandCall<'_, '_>, arguments: &mut CommandArguments<'_>) -> ReplyResult {
    let (pairs, []) = arguments.rest().as_chunks::<2>() else { return Err(arguments.wrong_count()) };
    let keys = call.keys(pairs.iter().map(|[name, _]| name))?;
    pairs.iter().try_for_each(|[_, value]| call.shared.store.check_size(value))?;
    let is_conditional = arguments.command == "msetnx";
    for key in keys.iter().filter(|_| is_conditional) {
        if call.transaction.exists(key)? {
            return Ok(count(0));
        }
    }
    for (key, [_, value]) in keys.iter().zip(pairs) {
        call.transaction.put(key, LiveValue::new(value.clone(), None))?;
    }
    Ok(if is_conditional { count(1) } else { ok() })
}

pub(super) fn getdel(call: &mut CommandCall<'_, '_>, arguments: &mut CommandArguments<'_>) -> ReplyResult {
    let key = call.key(arguments.bytes()?)?;
    let old = call.look_up(&key)?;
    call.transaction.delete(&key)?;
    Ok(value_reply(old))
}

pub(super) fn getex(call: &mut CommandCall<'_, '_>, arguments: &mut CommandArguments<'_>) -> ReplyResult {
    let (key, options) = (call.key(arguments.bytes()?)?, SetOptions::read(arguments)?);
    let Some(old) = call.look_up(&key)? else { return Ok(RedisReply::Null) };
    let deadline = options.deadline(call, arguments)?;
    if deadline.is_some() || options.has_no_time && old.deadline.is_some() {
        call.transaction.expire(&key, deadline)?;
    }
    Ok(RedisReply::Bulk(old.bytes))
}

pub(super) fn append(call: &mut CommandCall<'_, '_>, arguments: &mut CommandArguments<'_>) -> ReplyResult {
    let key = call.key(arguments.bytes()?)?;
    let old = call.transaction.get(&key)?;
    let offset = old.as_ref().map_or(0, |old| old.bytes.len());
    overwrite(call, &key, old, offset, arguments.bytes()?)
}

pub(super) fn setrange(call: &mut CommandCall<'_, '_>, arguments: &mut CommandArguments<'_>) -> ReplyResult {
    let (key, offset, part) = (call.key(arguments.bytes()?)?, arguments.number()?, arguments.bytes()?);
    let offset = usize::try_from(offset).map_err(|_| ReplyError::from("ERR offset is out of range"))?;
    let old = call.transaction.get(&key)?;
    if part.is_empty() {
        return Ok(count(old.map_or(0, |old| old.bytes.len())));
    }
    overwrite(call, &key, old, offset, part)
}

/// Writes bytes from an offset on. Zeros fill a gap before it. Returns the new length.
fn overwrite(
    call: &mut CommandCall<'_, '_>,
    key: &Key,
    old: Option<LiveValue>,
    offset: usize,
    part: &[u8],
) -> ReplyResult {
    let (end, limit) = (offset.saturating_add(part.len()), call.shared.store.value_bytes_max());
    if end > limit {
        return Err(ReplyError(format!("ERR string exceeds maximum allowed size ({limit} bytes)")));
    }
    let (mut bytes, deadline) = old.map(|old| (old.bytes.to_vec(), old.deadline)).unwrap_or_default();
    let length = bytes.len().max(end);
    bytes.resize(length, 0);
    bytes[offset..end].copy_from_slice(part);
    call.transaction.put(key, LiveValue::new(bytes.into(), deadline))?;
    Ok(count(length))
}

/// `INCR`, `DECR`, `INCRBY`, `DECRBY` and `INCRBYFLOAT`.
pub(super) fn increment(call: &mut CommandCall<'_, '_>, arguments: &mut CommandArguments<'_>) -> ReplyResult {
    let key = call.key(arguments.bytes()?)?;
    let increment = match arguments.command {
        "incr" => NumberIncrement::Integer(1),
        "decr" => NumberIncrement::Integer(-1),
        "incrby" => NumberIncrement::Integer(arguments.number()?),
        "decrby" => {
            NumberIncrement::Integer(arguments.number()?.checked_neg().ok_or("ERR decrement would overflow")?)
        }
        _ => NumberIncrement::Decimal(decimal(arguments.bytes()?)?),
    };
    sum_reply(arguments.command, call.transaction.add(&key, increment)?)
}

pub(super) fn decimal(text: &[u8]) -> Result<Amount, &'static str> {
    Amount::parse(text).ok_or_else(|| {
        match std::str::from_utf8(text).ok().and_then(|text| text.parse::<f64>().ok()) {
            Some(number) if number.is_infinite() => "ERR increment would produce NaN or Infinity",
            Some(number) if number.abs() > 1.0 => "ERR increment or decrement would overflow",
            _ => "ERR value is not a valid float",
        }
    })
}

/// The reply to an increment that has made this sum.
pub(super) fn sum_reply(command: &str, sum: Bytes) -> ReplyResult {
    if command.ends_with("float") { Ok(RedisReply::Bulk(sum)) } else { number(&sum).map(RedisReply::Integer) }
}

fn value_reply(value: Option<LiveValue>) -> RedisReply {
    value.map_or(RedisReply::Null, |value| RedisReply::Bulk(value.bytes))
}
