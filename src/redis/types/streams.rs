//! Commands that change a stream.

use std::ops::RangeInclusive;

use bytes::Bytes;

use super::stream_log::{ALL_IDS, LogId, StreamLog, id_reply, parse_id};
use crate::model::collection::CollectionKind::Stream;
use crate::redis::arguments::{CommandArguments, SYNTAX_ERROR, all_for_zero};
use crate::redis::call::CommandCall;
use crate::redis::reply::{RedisReply, ReplyError, ReplyResult, count, ok};
use crate::store::StoreError;

/// Default for the number of entries that a trim with `~` removes at most.
const TRIM_LIMIT: u64 = 10_000;

/// The options of `XADD` and `XTRIM`.
#[derive(Default)]
struct TrimOptions {
    rule: Option<TrimRule>,
    is_approximate: bool,
    limit: Option<u64>,
    must_exist: bool,
}

enum TrimRule {
    MaxLen(u64),
    MinId(LogId),
}

/// `XADD`.
pub(in crate::redis) fn add(
    call: &mut CommandCall<'_, '_>,
    arguments: &mut CommandArguments<'_>,
) -> ReplyResult {
    let (name, options) = (arguments.bytes()?, TrimOptions::read(arguments)?);
    let allowed =
        arguments.bytes().ok().map(|word| allowed_ids(word, call.transaction.now().0)).transpose()?;
    options.check()?;
    let words = arguments.rest();
    let allowed = allowed.filter(|_| !words.is_empty() && words.len().is_multiple_of(2));
    let (lowest, highest) = allowed.ok_or_else(|| arguments.wrong_count())?.into_inner();
    if highest == 0 {
        return Err("ERR The ID specified in XADD must be greater than 0-0".into());
    }
    let is_shared = highest == LogId::MAX && call.transaction.shared_numbering(&call.key(name)?).is_some();
    let mut log = StreamLog::new(call.open(name, Stream)?)?;
    if options.must_exist && !log.exists() {
        return Ok(RedisReply::Null);
    }
    let next = log.last_id.checked_add(1);
    let id = next
        .ok_or("ERR The stream has exhausted the last possible ID, unable to add more items")?
        .max(lowest);
    if id > highest {
        return Err("ERR The ID specified in XADD is equal or smaller than the target stream top item".into());
    }
    let id = if is_shared { log.own_id_from(id) } else { id };
    log.append(id, words)?;
    options.trim(&mut log)?;
    Ok(id_reply(id))
}

/// Whether the id in a request of `XADD` is `*`.
pub(in crate::redis) fn leaves_id_to_node(request: &[Bytes]) -> bool {
    let arguments = &mut CommandArguments::new("xadd", request);
    arguments.bytes().is_ok() && TrimOptions::read(arguments).is_ok() && arguments.flag("*")
}

/// The ids that `*`, `MILLIS-*` or an id stand for.
fn allowed_ids(word: &[u8], now: u64) -> Result<RangeInclusive<LogId>, ReplyError> {
    Ok(match word {
        b"*" => LogId::from(now) << 64..=LogId::MAX,
        [millis @ .., b'-', b'*'] if !millis.contains(&b'-') => {
            parse_id(millis, 0)?..=parse_id(millis, u64::MAX)?
        }
        _ => parse_id(word, 0).map(|id| id..=id)?,
    })
}

/// `XTRIM`.
pub(in crate::redis) fn trim(
    call: &mut CommandCall<'_, '_>,
    arguments: &mut CommandArguments<'_>,
) -> ReplyResult {
    let (name, options) = (arguments.bytes()?, TrimOptions::read(arguments)?);
    arguments.end()?;
    if options.rule.is_none() && options.limit.unwrap_or(0) == 0 {
        return Err("ERR syntax error, XTRIM must be called with a trimming strategy".into());
    }
    options.check()?;
    Ok(count(options.trim(&mut StreamLog::new(call.open(name, Stream)?)?)?))
}

/// `XDEL`.
pub(in crate::redis) fn delete(
    call: &mut CommandCall<'_, '_>,
    arguments: &mut CommandArguments<'_>,
) -> ReplyResult {
    let (mut log, mut deleted) = (StreamLog::new(call.open(arguments.bytes()?, Stream)?)?, 0);
    let ids = arguments.rest().iter().filter(|_| log.exists()).map(|word| parse_id(word, 0));
    for id in ids.collect::<Result<Vec<_>, _>>()? {
        if let removed @ 1.. = log.remove(id..=id, u64::MAX)? {
            (deleted, log.deleted_id) = (deleted + removed, log.deleted_id.max(id));
            log.save()?;
        }
    }
    Ok(count(deleted))
}

/// `XSETID`.
pub(in crate::redis) fn set_id(
    call: &mut CommandCall<'_, '_>,
    arguments: &mut CommandArguments<'_>,
) -> ReplyResult {
    let (name, id) = (arguments.bytes()?, parse_id(arguments.bytes()?, 0)?);
    let smaller =
        |what, than| Err(ReplyError(format!("ERR The {what} specified in XSETID is smaller than {than}")));
    let (mut added, mut deleted_id) = (None, 0);
    while let Some(option) = arguments.option() {
        match option.as_str() {
            "ENTRIESADDED" => added = Some(unsigned(arguments, "ERR entries_added must be positive")?),
            "MAXDELETEDID" => deleted_id = parse_id(arguments.bytes()?, 0)?,
            _ => return Err(SYNTAX_ERROR.into()),
        }
        if id < deleted_id {
            return smaller("ID", "the provided max_deleted_entry_id");
        }
    }
    let mut log = StreamLog::new(call.open(name, Stream)?)?;
    if !log.exists() {
        return Err("ERR no such key".into());
    } else if id < log.deleted_id {
        return smaller("ID", "current max_deleted_entry_id");
    } else if id < log.end_id(true)? {
        return smaller("ID", "the target stream top item");
    } else if added.is_some_and(|added| added < log.len()) {
        return smaller("entries_added", "the target stream length");
    }
    (log.last_id, log.removed) = (id, added.map_or(log.removed, |added| added - log.len()));
    if deleted_id > 0 {
        log.deleted_id = deleted_id;
    }
    log.save()?;
    Ok(ok())
}

fn unsigned(arguments: &mut CommandArguments<'_>, if_negative: &str) -> Result<u64, ReplyError> {
    u64::try_from(arguments.number()?).map_err(|_| if_negative.into())
}

impl TrimOptions {
    /// Reads up to the first word that is no option.
    fn read(arguments: &mut CommandArguments<'_>) -> Result<TrimOptions, ReplyError> {
        let mut options = TrimOptions::default();
        loop {
            let valued = ["MAXLEN", "MINID", "LIMIT"]
                .into_iter()
                .find(|name| arguments.len() > 1 && arguments.flag(name));
            match valued {
                Some("LIMIT") => {
                    options.limit = Some(unsigned(arguments, "ERR The LIMIT argument must be >= 0.")?)
                }
                Some(_) if options.rule.is_some() => {
                    let text =
                        "ERR syntax error, MAXLEN and MINID options at the same time are not compatible";
                    return Err(text.into());
                }
                Some(name) => {
                    options.is_approximate =
                        arguments.len() > 1 && !arguments.flag("=") && arguments.flag("~");
                    options.rule = Some(match name {
                        "MINID" => TrimRule::MinId(parse_id(arguments.bytes()?, 0)?),
                        _ => TrimRule::MaxLen(unsigned(arguments, "ERR The MAXLEN argument must be >= 0.")?),
                    });
                }
                None if arguments.command == "xadd" && arguments.flag("NOMKSTREAM") => {
                    options.must_exist = true
                }
                None => return Ok(options),
            }
        }
    }

    fn check(&self) -> Result<(), &'static str> {
        match self.limit {
            Some(1..) if self.rule.is_none() => {
                Err("ERR syntax error, LIMIT cannot be used without specifying a trimming strategy")
            }
            Some(_) if !self.is_approximate => {
                Err("ERR syntax error, LIMIT cannot be used without the special ~ option")
            }
            _ => Ok(()),
        }
    }

    /// Entries lie in no blocks, so `~` trims exactly, up to its limit.
    fn trim(&self, log: &mut StreamLog<'_, '_>) -> Result<u64, StoreError> {
        let limit = if self.is_approximate { self.limit.map_or(TRIM_LIMIT, all_for_zero) } else { u64::MAX };
        match self.rule {
            Some(TrimRule::MaxLen(len)) => log.remove(ALL_IDS, log.len().saturating_sub(len).min(limit)),
            Some(TrimRule::MinId(id @ 1..)) => log.remove(0..=id - 1, limit),
            _ => Ok(0),
        }
    }
}
