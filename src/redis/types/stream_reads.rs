//! Commands that read a stream.

use std::ops::Range;
use std::time::Duration;

use bytes::Bytes;

use super::elements::GatheredBytes;
use super::stream_log::{ALL_IDS, LogId, StreamLog, entry_range, id_reply, id_text, parse_id};
use crate::model::WallTime;
use crate::model::collection::CollectionKind::Stream;
use crate::redis::arguments::{CommandArguments, SYNTAX_ERROR, all_for_zero, timeout};
use crate::redis::call::{Blocked, CommandCall};
use crate::redis::reply::{Protocol, RedisReply, ReplyError, ReplyResult, count, help, map};

pub(in crate::redis) const NO_GROUPS: &str =
    "Reknit has no consumer groups; read a stream with XREAD, or use a list as a queue";
/// Default number of entries in `XINFO STREAM … FULL`.
const INFO_COUNT: u64 = 10;

/// `XLEN`.
pub(in crate::redis) fn len(
    call: &mut CommandCall<'_, '_>,
    arguments: &mut CommandArguments<'_>,
) -> ReplyResult {
    Ok(count(StreamLog::new(call.read(arguments.bytes()?, Stream)?)?.len()))
}

/// `XRANGE` and `XREVRANGE`.
pub(in crate::redis) fn range(
    call: &mut CommandCall<'_, '_>,
    arguments: &mut CommandArguments<'_>,
) -> ReplyResult {
    let (name, one, other) = (arguments.bytes()?, arguments.bytes()?, arguments.bytes()?);
    let reverse = arguments.command == "xrevrange";
    let bound = |word: &[u8], sequence, inward| match word {
        b"-" => Ok(Some(0)),
        b"+" => Ok(Some(LogId::MAX)),
        [b'(', id @ ..] => parse_id(id, sequence).map(|id| id.checked_add_signed(inward)),
        id => parse_id(id, sequence).map(Some),
    };
    let (start, end) = if reverse { (other, one) } else { (one, other) };
    let start = bound(start, 0, 1)?.ok_or("ERR invalid start ID for the interval")?;
    let end = bound(end, u64::MAX, -1)?.ok_or("ERR invalid end ID for the interval")?;
    let mut limit = u64::MAX;
    while arguments.flag("COUNT") {
        limit = arguments.number()?.try_into().unwrap_or(0);
    }
    arguments.end()?;
    let mut log = StreamLog::new(call.read(name, Stream)?)?;
    if limit == 0 && log.exists() {
        return Ok(RedisReply::NullArray);
    }
    log.entries(&entry_range(start..=end, reverse, limit), &mut GatheredBytes::default())
        .map(RedisReply::Array)
}

/// `XREAD`.
pub(in crate::redis) fn read(
    call: &mut CommandCall<'_, '_>,
    arguments: &mut CommandArguments<'_>,
) -> ReplyResult {
    let words = arguments.clone().rest();
    let options = LogReadOptions::read(arguments, call.transaction.now())?;
    let (names, ids) = (arguments.take(arguments.len() as u64 / 2)?, arguments.rest());
    let mut retry = [&[Bytes::from_static(b"xread")], &words[..words.len() - ids.len()]].concat();
    let (keys, mut found, mut gathered) = (call.keys(names)?, Vec::new(), GatheredBytes::default());
    for (name, id) in names.iter().zip(ids) {
        let mut log = StreamLog::new(call.read(name, Stream)?)?;
        let after = match &id[..] {
            b"+" if log.len() > 0 => log.end_id(true)?.saturating_sub(1),
            b"$" | b"+" => log.last_id,
            b">" => return Err(ReplyError(format!("ERR {NO_GROUPS}"))),
            id => parse_id(id, 0)?,
        };
        retry.push(id_text(after));
        if after < log.last_id {
            let range = entry_range(after + 1..=LogId::MAX, false, all_for_zero(options.count));
            let entries = Some(log.entries(&range, &mut gathered)?).filter(|entries| !entries.is_empty());
            found.extend(
                entries.map(|entries| vec![RedisReply::Bulk(name.clone()), RedisReply::Array(entries)]),
            );
        }
    }
    if found.is_empty() {
        call.effects.blocked =
            options.blocks.then(|| Box::new(Blocked { keys, timeout: options.timeout, retry: Some(retry) }));
        return Ok(RedisReply::NullArray);
    }
    Ok(match call.protocol {
        Protocol::Resp2 => RedisReply::Array(found.into_iter().map(RedisReply::Array).collect()),
        Protocol::Resp3 => RedisReply::Map(found.into_iter().flatten().collect()),
    })
}

/// The places of the keys in a request of `XREAD`.
pub(in crate::redis) fn key_places(request: &[Bytes]) -> Range<usize> {
    let keyword = request.iter().position(|word| word.eq_ignore_ascii_case(b"streams"));
    let first = keyword.map_or(request.len(), |place| place + 1);
    first..first.midpoint(request.len())
}

#[derive(Default)]
struct LogReadOptions {
    count: u64,
    blocks: bool,
    timeout: Option<Duration>,
}

impl LogReadOptions {
    /// Reads up to the first key.
    fn read(arguments: &mut CommandArguments<'_>, now: WallTime) -> Result<LogReadOptions, ReplyError> {
        let mut options = LogReadOptions::default();
        loop {
            match arguments.option().filter(|_| arguments.len() > 0).as_deref() {
                Some("COUNT") => options.count = arguments.number()?.try_into().unwrap_or(0),
                Some("BLOCK") => {
                    let millis =
                        arguments.number().or(Err("ERR timeout is not an integer or out of range"))?;
                    (options.blocks, options.timeout) = (true, timeout(millis, now)?);
                }
                Some("STREAMS") if arguments.len().is_multiple_of(2) => return Ok(options),
                Some("STREAMS") => {
                    let text = "ERR Unbalanced 'xread' list of streams: for each stream key an ID or '$' must be specified.";
                    return Err(text.into());
                }
                Some("GROUP" | "NOACK") => return Err(ReplyError(format!("ERR {NO_GROUPS}"))),
                _ => return Err(SYNTAX_ERROR.into()),
            }
        }
    }
}

/// `XINFO`. It leaves out the sizes of Redis's radix tree.
pub(in crate::redis) fn info(
    call: &mut CommandCall<'_, '_>,
    arguments: &mut CommandArguments<'_>,
) -> ReplyResult {
    let subcommand = arguments.option().unwrap_or_default();
    match (subcommand.as_str(), arguments.len()) {
        ("STREAM", 1..) | ("GROUPS", 1) => {}
        ("CONSUMERS", 2) => return Err(ReplyError(format!("NOGROUP {NO_GROUPS}"))),
        ("HELP", 0) => return Ok(help("XINFO", &["STREAM <key> [FULL [COUNT <count>]]", "GROUPS <key>"])),
        ("STREAM" | "GROUPS" | "CONSUMERS" | "HELP", _) => return Err(arguments.wrong_count_of(&subcommand)),
        _ => return Err(arguments.unknown_subcommand(&subcommand)),
    }
    let mut log = StreamLog::new(call.read(arguments.bytes()?, Stream)?)?;
    if !log.exists() {
        return Err("ERR no such key".into());
    } else if subcommand == "GROUPS" {
        return Ok(RedisReply::Array(Vec::new()));
    }
    let is_full = arguments.flag("FULL");
    let limit = if is_full && arguments.flag("COUNT") { arguments.number()?.try_into().ok() } else { None };
    arguments.end()?;
    let mut fields = vec![
        ("length", count(log.len())),
        ("last-generated-id", id_reply(log.last_id)),
        ("max-deleted-entry-id", id_reply(log.deleted_id)),
        ("entries-added", count(log.removed.saturating_add(log.len()))),
        ("recorded-first-entry-id", id_reply(log.end_id(false)?)),
    ];
    let mut entries =
        |reverse, limit| log.entries(&entry_range(ALL_IDS, reverse, limit), &mut GatheredBytes::default());
    if is_full {
        let entries = entries(false, limit.map_or(INFO_COUNT, all_for_zero))?;
        fields.extend([("entries", RedisReply::Array(entries)), ("groups", RedisReply::Array(Vec::new()))]);
    } else {
        let mut end = |reverse| entries(reverse, 1).map(|mut one| one.pop().unwrap_or(RedisReply::Null));
        fields.extend([("groups", count(0)), ("first-entry", end(false)?), ("last-entry", end(true)?)]);
    }
    Ok(map(fields))
}
