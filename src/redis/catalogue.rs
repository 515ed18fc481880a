//! The supported commands: their arguments, the rights that they need, and their implementations.

use bytes::Bytes;

use super::arguments::CommandArguments;
use super::call::{CommandCall, CommandFunction, database};
use super::reply::{RedisReply, ReplyError, ReplyResult, ok, quoted, simple, text};
use super::rights::ClientRights;
use super::rights::NeededRight::{self, Nothing, Read, ReadWrite, Script, Token, Write};
#[cfg(feature = "lua")]
use super::scripts::{eval, script};
use super::{keys, listing, relay, strings};
use CommandKind::{Blind, Control, Listing, Reads, Session, Writes};

/// A command.
pub(super) struct CommandSpec {
    /// The name in lower case.
    pub name: &'static str,
    /// The number of words with the name; if negative, the least number.
    pub arity: i64,
    pub right: NeededRight,
    pub keys: KeyPlaces,
    pub kind: CommandKind,
}

/// The way in which a command runs alone. In `MULTI` and in scripts, all functions run in one transaction.
#[derive(Clone, Copy)]
pub(super) enum CommandKind {
    /// On a snapshot.
    Reads(CommandFunction),
    /// In the node's turn.
    Writes(CommandFunction),
    /// Like `Writes`, but its usual forms need no old value, and then run outside the node.
    Blind(CommandFunction),
    /// Page by page: see `listing`.
    Listing,
    /// It concerns the client or the server, and no keys. In `MULTI`, it runs after the transaction.
    Session,
    /// Like `Session`, but `MULTI` does not queue it.
    Control,
}

/// The places of the keys among the words of a command.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum KeyPlaces {
    None,
    /// From the first argument to this place, or to the end for -1, with this distance.
    Range {
        last: i64,
        step: usize,
    },
    /// After their number, which is the second argument.
    Counted,
}

const NONE: KeyPlaces = KeyPlaces::None;
const ONE: KeyPlaces = KeyPlaces::Range { last: 1, step: 1 };
const TWO: KeyPlaces = KeyPlaces::Range { last: 2, step: 1 };
const ALL: KeyPlaces = KeyPlaces::Range { last: -1, step: 1 };
const PAIRS: KeyPlaces = KeyPlaces::Range { last: -1, step: 2 };

const fn command(
    name: &'static str,
    arity: i64,
    right: NeededRight,
    keys: KeyPlaces,
    kind: CommandKind,
) -> CommandSpec {
    CommandSpec { name, arity, right, keys, kind }
}

/// All commands, by name.
pub(super) const COMMANDS: &[CommandSpec] = &[
    command("append", 3, Write, ONE, Writes(strings::append)),
    command("auth", -2, Nothing, NONE, Session),
    command("client", -2, Nothing, NONE, Session),
    command("command", -1, Nothing, NONE, Session),
    command("config", -2, Read, NONE, Session),
    command("copy", -3, ReadWrite, TWO, Writes(keys::copy)),
    command("dbsize", 1, Read, NONE, Listing),
    command("decr", 2, ReadWrite, ONE, Blind(strings::increment)),
    command("decrby", 3, ReadWrite, ONE, Blind(strings::increment)),
    command("del", -2, Write, ALL, Writes(keys::delete)),
    command("discard", 1, Token, NONE, Control),
    command("echo", 2, Token, NONE, Reads(echo)),
    command("eval", -3, Script, KeyPlaces::Counted, Writes(eval)),
    command("eval_ro", -3, Script, KeyPlaces::Counted, Writes(eval)),
    command("evalsha", -3, Script, KeyPlaces::Counted, Writes(eval)),
    command("evalsha_ro", -3, Script, KeyPlaces::Counted, Writes(eval)),
    command("exec", 1, Token, NONE, Control),
    command("exists", -2, Read, ALL, Reads(keys::exists)),
    command("expire", -3, Write, ONE, Writes(keys::expire)),
    command("expireat", -3, Write, ONE, Writes(keys::expire)),
    command("expiretime", 2, Read, ONE, Reads(keys::time_to_live)),
    command("flushall", -1, Write, NONE, Listing),
    command("flushdb", -1, Write, NONE, Listing),
    command("get", 2, Read, ONE, Reads(strings::get)),
    command("getdel", 2, ReadWrite, ONE, Writes(strings::getdel)),
    command("getex", -2, ReadWrite, ONE, Writes(strings::getex)),
    command("getrange", 4, Read, ONE, Reads(strings::getrange)),
    command("getset", 3, ReadWrite, ONE, Writes(strings::set)),
    command("hello", -1, Nothing, NONE, Session),
    command("incr", 2, ReadWrite, ONE, Blind(strings::increment)),
    command("incrby", 3, ReadWrite, ONE, Blind(strings::increment)),
    command("incrbyfloat", 3, ReadWrite, ONE, Blind(strings::increment)),
    command("info", -1, Read, NONE, Session),
    command("keys", 2, Read, NONE, Listing),
    command("mget", -2, Read, ALL, Reads(strings::mget)),
    command("move", 3, ReadWrite, ONE, Writes(keys::copy)),
    command("mset", -3, Write, PAIRS, Blind(strings::mset)),
    command("msetnx", -3, Write, PAIRS, Writes(strings::mset)),
    command("multi", 1, Token, NONE, Control),
    command("persist", 2, Write, ONE, Writes(keys::persist)),
    command("pexpire", -3, Write, ONE, Writes(keys::expire)),
    command("pexpireat", -3, Write, ONE, Writes(keys::expire)),
    command("pexpiretime", 2, Read, ONE, Reads(keys::time_to_live)),
    command("ping", -1, Token, NONE, Reads(echo)),
    command("psetex", 4, Write, ONE, Blind(strings::set)),
    command("psubscribe", -2, Read, NONE, Session),
    command("pttl", 2, Read, ONE, Reads(keys::time_to_live)),
    command("publish", 3, Write, NONE, Blind(relay::publish)),
    command("pubsub", -2, Read, NONE, Session),
    command("punsubscribe", -1, Read, NONE, Session),
    command("quit", -1, Nothing, NONE, Control),
    command("randomkey", 1, Read, NONE, Listing),
    command("rename", 3, ReadWrite, TWO, Writes(keys::rename)),
    command("renamenx", 3, ReadWrite, TWO, Writes(keys::rename)),
    command("reset", 1, Nothing, NONE, Control),
    command("role", 1, Token, NONE, Session),
    command("scan", -2, Read, NONE, Listing),
    command("script", -2, Script, NONE, Reads(script)),
    command("select", 2, Token, NONE, Reads(select)),
    command("sentinel", -2, Token, NONE, Session),
    command("set", -3, Write, ONE, Blind(strings::set)),
    command("setex", 4, Write, ONE, Blind(strings::set)),
    command("setnx", 3, Write, ONE, Writes(strings::set)),
    command("setrange", 4, Write, ONE, Writes(strings::setrange)),
    command("strlen", 2, Read, ONE, Reads(strings::strlen)),
    command("subscribe", -2, Read, NONE, Session),
    command("substr", 4, Read, ONE, Reads(strings::getrange)),
    command("time", 1, Token, NONE, Reads(time)),
    command("touch", -2, Read, ALL, Reads(keys::exists)),
    command("ttl", 2, Read, ONE, Reads(keys::time_to_live)),
    command("type", 2, Read, ONE, Reads(keys::exists)),
    command("unlink", -2, Write, ALL, Writes(keys::delete)),
    command("unsubscribe", -1, Read, NONE, Session),
    command("unwatch", 1, Token, NONE, Session),
    command("wait", 3, Token, NONE, Session),
    command("watch", -2, Read, ALL, Control),
];

/// The types of Redis that are missing here, with their commands.
const MISSING_TYPES: [(&str, &str); 5] = [
    (
        "hashes",
        "hdel hexists hexpire hget hgetall hgetdel hgetex hincrby hincrbyfloat hkeys hlen hmget hmset hpersist hpexpire \
         hpttl hrandfield hscan hset hsetex hsetnx hstrlen httl hvals",
    ),
    (
        "lists",
        "blmove blmpop blpop brpop brpoplpush lindex linsert llen lmove lmpop lpop lpos lpush lpushx lrange lrem lset \
         ltrim rpop rpoplpush rpush rpushx",
    ),
    (
        "sets",
        "sadd scard sdiff sdiffstore sinter sintercard sinterstore sismember smembers smismember smove spop srandmember \
         srem sscan sunion sunionstore",
    ),
    (
        "sorted sets",
        "bzmpop bzpopmax bzpopmin zadd zcard zcount zdiff zdiffstore zincrby zinter zintercard zinterstore zlexcount zmpop \
         zmscore zpopmax zpopmin zrandmember zrange zrangebylex zrangebyscore zrangestore zrank zrem zremrangebylex \
         zremrangebyrank zremrangebyscore zrevrange zrevrangebylex zrevrangebyscore zrevrank zscan zscore zunion zunionstore",
    ),
    (
        "streams",
        "xack xadd xautoclaim xclaim xdel xgroup xinfo xlen xpending xrange xread xreadgroup xrevrange xsetid xtrim",
    ),
];

/// The command with this name, in any case.
pub(super) fn find(name: &[u8]) -> Option<&'static CommandSpec> {
    let at = COMMANDS
        .binary_search_by(|command| command.name.bytes().cmp(name.iter().map(u8::to_ascii_lowercase)));
    at.ok().map(|at| &COMMANDS[at])
}

/// The command of a request, if it has the right number of arguments and the client may use it. A client without rights
/// has not authenticated.
pub(super) fn admit(
    request: &[Bytes],
    rights: Option<&ClientRights>,
) -> Result<&'static CommandSpec, ReplyError> {
    let name = request.first().map_or(&b""[..], |name| name);
    let spec = find(name).ok_or_else(|| unknown(name))?;
    if !spec.takes(request.len()) {
        return Err(CommandArguments::new(spec.name, request).wrong_count());
    }
    if spec.right != Nothing {
        rights.ok_or("NOAUTH Authentication required.")?.allow(spec.right_for(request))?;
    }
    Ok(spec)
}

fn unknown(name: &[u8]) -> ReplyError {
    let is_named = |names: &str| names.split(' ').any(|known| name.eq_ignore_ascii_case(known.as_bytes()));
    let reason = match MISSING_TYPES.iter().find(|(_, names)| is_named(names)) {
        Some((kind, _)) => format!("Reknit has no {kind}, only strings"),
        None => "docs/redis.md lists the supported ones".to_owned(),
    };
    ReplyError(format!("ERR unknown command {}; {reason}", quoted(name)))
}

impl CommandSpec {
    pub fn takes(&self, words: usize) -> bool {
        if self.arity < 0 { words as i64 >= -self.arity } else { words as i64 == self.arity }
    }

    /// Whether the command changes keys or publishes.
    pub fn writes(&self) -> bool {
        matches!(self.right, Write | ReadWrite)
    }

    /// The right that a request needs. The option `GET` makes `SET` read.
    pub fn right_for(&self, request: &[Bytes]) -> NeededRight {
        let has_get = || request.iter().skip(3).any(|word| word.eq_ignore_ascii_case(b"get"));
        if self.name == "set" && has_get() { ReadWrite } else { self.right }
    }

    /// The implementation in a transaction.
    pub fn function(&self) -> Option<CommandFunction> {
        match self.kind {
            Reads(function) | Writes(function) | Blind(function) => Some(function),
            Listing => Some(listing::list),
            Session | Control => None,
        }
    }

    /// The names of the keys in a request of this command.
    pub fn key_names<'a>(&self, request: &'a [Bytes]) -> impl Iterator<Item = &'a Bytes> {
        let counted = || usize::try_from(super::arguments::number(request.get(2)?).ok()?).ok();
        let (first, count, step) = match self.keys {
            KeyPlaces::None => (0, 0, 1),
            KeyPlaces::Range { last, step } => (1, usize::try_from(last).unwrap_or(usize::MAX), step),
            KeyPlaces::Counted => (3, counted().unwrap_or(0), 1),
        };
        request.iter().skip(first).take(count).step_by(step)
    }
}

/// `PING` and `ECHO`.
fn echo(_: &mut CommandCall<'_, '_>, arguments: &mut CommandArguments<'_>) -> ReplyResult {
    match arguments.rest() {
        [] => Ok(simple("PONG")),
        [word] => Ok(RedisReply::Bulk(word.clone())),
        _ => Err(arguments.wrong_count()),
    }
}

/// `SELECT` succeeds at every cluster level. Some clients ignore its error, and would then flush database 0.
fn select(call: &mut CommandCall<'_, '_>, arguments: &mut CommandArguments<'_>) -> ReplyResult {
    call.database = database(arguments.bytes()?)?;
    Ok(ok())
}

/// `TIME`: seconds and microseconds.
fn time(call: &mut CommandCall<'_, '_>, _: &mut CommandArguments<'_>) -> ReplyResult {
    let now = call.transaction.now().0;
    Ok(RedisReply::Array(vec![text((now / 1000).to_string()), text((now % 1000 * 1000).to_string())]))
}

#[cfg(not(feature = "lua"))]
use no_scripts as eval;
#[cfg(not(feature = "lua"))]
use no_scripts as script;

#[cfg(not(feature = "lua"))]
fn no_scripts(_: &mut CommandCall<'_, '_>, _: &mut CommandArguments<'_>) -> ReplyResult {
    Err("ERR this node was built without the feature `lua`, and runs no scripts".into())
}
