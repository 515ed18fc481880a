//! Commands that write the fields of a hash.

use crate::model::Refusal;
use crate::model::collection::CollectionKind::Hash;
use crate::redis::arguments::{CommandArguments, float};
use crate::redis::call::CommandCall;
use crate::redis::reply::{ReplyError, ReplyResult, count, ok};
use crate::redis::strings::{decimal, sum_reply};
use crate::store::{Cause, NumberIncrement};

/// `HSET`, `HMSET` and `HSETNX`.
pub(in crate::redis) fn set(
    call: &mut CommandCall<'_, '_>,
    arguments: &mut CommandArguments<'_>,
) -> ReplyResult {
    let name = arguments.bytes()?;
    let (pairs, []) = arguments.rest().as_chunks::<2>() else { return Err(arguments.wrong_count()) };
    let (mut hash, mut added) = (call.open(name, Hash)?, 0);
    for [field, value] in pairs {
        if arguments.command != "hsetnx" || hash.get(field)?.is_none() {
            added += u64::from(hash.put(field, value.clone())?);
        }
    }
    Ok(if arguments.command == "hmset" { ok() } else { count(added) })
}

/// `HINCRBY` and `HINCRBYFLOAT`.
pub(in crate::redis) fn increment(
    call: &mut CommandCall<'_, '_>,
    arguments: &mut CommandArguments<'_>,
) -> ReplyResult {
    let (name, field) = (arguments.bytes()?, arguments.bytes()?);
    let increment = match arguments.command {
        "hincrby" => NumberIncrement::Integer(arguments.number()?),
        _ => match arguments.bytes()? {
            word if float(word).is_some_and(f64::is_infinite) => {
                return Err("ERR value is NaN or Infinity".into());
            }
            word => NumberIncrement::Decimal(decimal(word)?),
        },
    };
    let sum = call.open(name, Hash)?.add(field, increment).map_err(|error| match error.cause() {
        Cause::Refused(Refusal::NotInteger) => "ERR hash value is not an integer".into(),
        Cause::Refused(Refusal::NotDecimal) => "ERR hash value is not a float".into(),
        _ => ReplyError::from(error),
    })?;
    sum_reply(arguments.command, sum)
}
