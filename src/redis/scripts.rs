//! `EVAL`, `EVALSHA` and `SCRIPT`. A script runs in the transaction of its command, so only its writes reach other nodes.

use bytes::Bytes;

use super::arguments::{CommandArguments, SYNTAX_ERROR};
use super::call::CommandCall;
use super::lua::{self, LuaScript};
use super::reply::{RedisReply, ReplyError, ReplyResult, count, ok, quoted};
use super::script_cache::{ScriptCache, ScriptId, script_id};

/// `EVAL`, `EVALSHA`, and their forms that only read.
pub(super) fn eval(call: &mut CommandCall<'_, '_>, arguments: &mut CommandArguments<'_>) -> ReplyResult {
    let (script, count) = (arguments.bytes()?, arguments.number()?);
    let count =
        usize::try_from(count).map_err(|_| ReplyError::from("ERR Number of keys can't be negative"))?;
    let words = arguments.rest().split_at_checked(count);
    let (keys, values) = words.ok_or("ERR Number of keys can't be greater than number of args")?;
    let (id, source) = match arguments.command.starts_with("evalsha") {
        true => {
            call.shared.scripts.lock().get(script).ok_or("NOSCRIPT No matching script. Please use EVAL.")?
        }
        false => (load(call, script, false)?, script.clone()),
    };
    let (source, has_no_writes) = without_header(&source)?;
    let script = LuaScript {
        id,
        source,
        keys,
        values,
        is_read_only: has_no_writes || arguments.command.ends_with("_ro"),
    };
    if !script.is_read_only {
        call.transaction.make_conditional();
    }
    // A `SELECT` holds until the end of its script.
    let database = call.database;
    let reply = lua::run(call, &script);
    call.database = database;
    reply
}

pub(super) fn script(call: &mut CommandCall<'_, '_>, arguments: &mut CommandArguments<'_>) -> ReplyResult {
    let subcommand = arguments.option().unwrap_or_default();
    match (subcommand.as_str(), arguments.rest()) {
        ("LOAD", [source]) => Ok(RedisReply::Bulk(Bytes::copy_from_slice(&load(call, source, true)?))),
        ("EXISTS", ids @ [_, ..]) => {
            let scripts = call.shared.scripts.lock();
            Ok(RedisReply::Array(ids.iter().map(|id| count(scripts.get(id).is_some())).collect()))
        }
        ("FLUSH", [mode]) if !mode.eq_ignore_ascii_case(b"sync") && !mode.eq_ignore_ascii_case(b"async") => {
            Err(SYNTAX_ERROR.into())
        }
        ("FLUSH", [] | [_]) => {
            *call.shared.scripts.lock() = ScriptCache::default();
            Ok(ok())
        }
        ("SHOW", [id]) => {
            let (_, source) = call.shared.scripts.lock().get(id).ok_or("NOSCRIPT No matching script.")?;
            Ok(RedisReply::Bulk(source))
        }
        // Its limits end a script.
        ("KILL", []) => Err("NOTBUSY No scripts in execution right now.".into()),
        _ => Err(arguments.unknown_subcommand(&subcommand)),
    }
}

/// Checks a script, and keeps it.
fn load(call: &mut CommandCall<'_, '_>, source: &[u8], is_explicit: bool) -> Result<ScriptId, ReplyError> {
    let id = script_id(source);
    if call.shared.scripts.lock().get(&id).is_none() {
        lua::check(call, id, without_header(source)?.0)?;
    }
    call.shared.scripts.lock().add(id, source, is_explicit);
    Ok(id)
}

/// Removes a first line such as `#!lua flags=no-writes`, and tells whether it has that flag.
fn without_header(source: &[u8]) -> Result<(&[u8], bool), ReplyError> {
    let Some(rest) = source.strip_prefix(b"#!") else { return Ok((source, false)) };
    let (header, body) = rest.split_at(memchr::memchr(b'\n', rest).ok_or("ERR Invalid script shebang")?);
    let mut words = header.split(u8::is_ascii_whitespace).filter(|word| !word.is_empty());
    if words.next() != Some(b"lua") {
        return Err("ERR Unexpected engine in script shebang".into());
    }
    let mut has_no_writes = false;
    for word in words {
        let flags = word.strip_prefix(b"flags=").ok_or("ERR Unknown lua shebang option")?;
        for flag in flags.split(|byte| *byte == b',') {
            match flag {
                b"no-writes" => has_no_writes = true,
                b"" | b"allow-oom" | b"allow-stale" | b"no-cluster" | b"allow-cross-slot-keys" => {}
                _ => {
                    return Err(ReplyError(format!(
                        "ERR Unexpected flag in script shebang: {}",
                        quoted(flag)
                    )));
                }
            }
        }
    }
    Ok((body, has_no_writes))
}
