//! The commands that a script calls, and its rights to them.

use bytes::Bytes;

use super::arguments::{CommandArguments, number};
use super::call::{CommandCall, ScriptCommands};
use super::catalogue::{CommandKind, admit, find};
use super::listing::DatabaseListing;
use super::reply::{RedisReply, ReplyError, ReplyResult, count};
use super::rights::NeededRight::Script;

/// Bull, BullMQ and Bee-Queue number their jobs by an increment of a key with this end.
const ID_SUFFIX: &[u8] = b":id";

pub(super) const SCRIPT_COMMANDS: ScriptCommands = ScriptCommands { run, is_allowed };

/// Runs a command that a script calls.
fn run(call: &mut CommandCall<'_, '_>, request: &[Bytes], is_read_only: bool) -> ReplyResult {
    let spec = admit(request, Some(call.rights)).map_err(|error| {
        match request.first().and_then(|name| find(name)) {
            None => ReplyError(error.0.replacen(
                "unknown command",
                "Unknown Redis command called from script:",
                1,
            )),
            Some(spec) if !spec.takes(request.len()) => {
                "ERR Wrong number of args calling Redis command from script".into()
            }
            Some(_) => error,
        }
    })?;
    if spec.name == "wait" {
        // As in Redis, it does not wait. No other node can have the writes of a script that is still running.
        request[1..].iter().try_for_each(|word| number(word).map(drop))?;
        return Ok(count(0));
    }
    let function = spec.function().filter(|_| spec.right != Script);
    let function = function.ok_or("ERR This Redis command is not allowed from script")?;
    if is_read_only && spec.writes() {
        return Err("ERR Write commands are not allowed from read-only scripts.".into());
    }
    call.transaction.begin_command(spec.writes(), super::needs::of(spec, request));
    super::queues::note(call, spec, request);
    let reply = function(call, &mut CommandArguments::new(spec.name, request))?;
    match (reply, request) {
        (RedisReply::Integer(sum), [_, name]) if spec.name == "incr" && name.ends_with(ID_SUFFIX) => {
            let process = call.transaction.shared_numbering(&call.key(name)?);
            Ok(RedisReply::Integer(sum.saturating_add(process.map_or(0, id_offset))))
        }
        (reply, _) => Ok(reply),
    }
}

/// Keeps the ids of a process apart from those of all others. The counter itself must not leap: the leap would reach a node that
/// numbers, too. Lua prints 14 digits, so the sum stays below 10¹⁴.
fn id_offset(process: u64) -> i64 {
    const LEAST: u64 = 10_000_000_000_000;
    (LEAST + process % (8 * LEAST)).cast_signed()
}

/// `redis.acl_check_cmd`: 1 if the client's token allows a command with its keys, otherwise 0.
fn is_allowed(call: &CommandCall<'_, '_>, request: &[Bytes]) -> ReplyResult {
    let spec = request.first().and_then(|name| find(name));
    let spec = spec.ok_or("ERR Invalid command passed to redis.acl_check_cmd()")?;
    if !spec.takes(request.len()) {
        return Err("ERR Wrong number of args for redis.acl_check_cmd()".into());
    }
    let keys = match spec.kind {
        CommandKind::Listing => {
            let mut arguments = CommandArguments::new(spec.name, request);
            DatabaseListing::read(call.shared, call.rights, call.database, &mut arguments).map(drop)
        }
        _ if spec.name == "publish" => call.rights.allow_keys(&request[1]).map_err(ReplyError::from),
        _ => call.keys(spec.key_names(request)).map(drop),
    };
    // Other errors concern the arguments, not the token.
    let is_refused = keys.is_err_and(|error| error.0.starts_with("NOPERM"));
    Ok(count(!is_refused && call.rights.allow(spec.right_for(request)).is_ok()))
}
