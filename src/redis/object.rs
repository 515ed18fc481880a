//! `OBJECT` and `MEMORY USAGE`, with which tools inspect a key.

use super::arguments::{CommandArguments, SYNTAX_ERROR, all_for_zero, number};
use super::call::CommandCall;
use super::reply::{RedisReply, ReplyResult, count, help, text};
use crate::model::collection::CollectionKind::{Hash, List, Set, SortedSet, Stream};
use crate::store::{ElementOrder, ElementRange};

/// The longest string that Redis calls `embstr`.
const EMBEDDED_BYTES_MAX: u64 = 44;
/// Default number of elements from which a size is estimated.
const SAMPLES: u64 = 5;

/// `OBJECT`. A collection has one encoding at all sizes, with the name that Redis has for large ones.
pub(super) fn object(call: &mut CommandCall<'_, '_>, arguments: &mut CommandArguments<'_>) -> ReplyResult {
    let subcommand = arguments.option().unwrap_or_default();
    let key = match (subcommand.as_str(), arguments.rest()) {
        ("ENCODING" | "REFCOUNT" | "IDLETIME" | "FREQ", [name]) => call.key(name)?,
        ("HELP", []) => return Ok(help("OBJECT", &["ENCODING <key>", "REFCOUNT <key>"])),
        _ => return Err(arguments.unknown_subcommand(&subcommand)),
    };
    let Some(head) = call.look_up_head(&key)? else { return Ok(RedisReply::Null) };
    match subcommand.as_str() {
        "REFCOUNT" => Ok(count(1)),
        "ENCODING" => Ok(text(match head.kind {
            Some(Hash | Set) => "hashtable",
            Some(SortedSet) => "skiplist",
            Some(List) => "quicklist",
            Some(Stream) => "stream",
            None => match call.transaction.get(&key)?.map(|value| value.bytes).unwrap_or_default() {
                value if value.len() as u64 > EMBEDDED_BYTES_MAX => "raw",
                value if number(&value).is_ok() => "int",
                _ => "embstr",
            },
        })),
        _ => Err("ERR idle time and access frequency are not tracked".into()),
    }
}

/// `MEMORY USAGE`: the bytes of a key with its value, or with the names and values of its elements.
pub(super) fn memory(call: &mut CommandCall<'_, '_>, arguments: &mut CommandArguments<'_>) -> ReplyResult {
    let subcommand = arguments.option().unwrap_or_default();
    let key = match (subcommand.as_str(), arguments.len()) {
        ("USAGE", 1..) => call.key(arguments.bytes()?)?,
        ("HELP", 0) => return Ok(help("MEMORY", &["USAGE <key> [SAMPLES <count>]"])),
        _ => return Err(arguments.unknown_subcommand(&subcommand)),
    };
    let mut limit = SAMPLES;
    while arguments.flag("SAMPLES") {
        limit = all_for_zero(arguments.number()?.try_into().or(Err(SYNTAX_ERROR))?);
    }
    arguments.end()?;
    let Some(head) = call.transaction.describe(&key)? else { return Ok(RedisReply::Null) };
    let key_bytes = key.as_bytes().len() as u64;
    let Some(kind) = head.kind else { return Ok(count(key_bytes + head.len)) };
    let order = if matches!(kind, List | Stream) { ElementOrder::Sorted } else { ElementOrder::Scan };
    let (limit, mut bytes) = (limit.min(head.len), 0);
    call.transaction.collection(&key, kind)?.walk(
        &ElementRange { limit, ..ElementRange::all(order) },
        |element| {
            bytes += (element.name.len() + element.value.len()) as u64;
            true
        },
    )?;
    Ok(count(key_bytes + bytes.saturating_mul(head.len) / limit.max(1)))
}
