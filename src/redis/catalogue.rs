//! The supported commands: their arguments, the rights that they need, and their implementations.

use bytes::Bytes;

use super::arguments::CommandArguments;
use super::call::{CommandCall, CommandFunction, database};
use super::reply::{RedisReply, ReplyError, ReplyResult, ok, quoted, simple, text};
use super::rights::ClientRights;
use super::rights::NeededRight::{self, Nothing, Read, ReadWrite, Script, Token, Write};
#[cfg(feature = "lua")]
use super::scripts::{eval, script};
use super::types::{
    algebra, hashes, lists, members, pops, random, score_ranges, scores, sets, sort, stream_reads, streams,
};
use super::{keys, listing, object, relay, strings};
use crate::model::collection::CollectionKind::{self, Hash, List, Set, SortedSet, Stream};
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
    collection: Option<CollectionKind>,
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
    /// From the first argument to this place, with this distance. The last word has the place -1.
    Range {
        last: i64,
        step: usize,
    },
    /// After their number, which has this place. With a target, the first argument is a key, too.
    Counted {
        at: usize,
        has_target: bool,
    },
    /// After a subcommand.
    Second,
    /// The first argument, and that of the option `STORE`.
    Sort,
    /// The first half of the words after `STREAMS`.
    Streams,
}

const NONE: KeyPlaces = KeyPlaces::None;
const ONE: KeyPlaces = KeyPlaces::Range { last: 1, step: 1 };
const TWO: KeyPlaces = KeyPlaces::Range { last: 2, step: 1 };
const ALL: KeyPlaces = KeyPlaces::Range { last: -1, step: 1 };
const PAIRS: KeyPlaces = KeyPlaces::Range { last: -1, step: 2 };
const BUT_LAST: KeyPlaces = KeyPlaces::Range { last: -2, step: 1 };
const COUNTED: KeyPlaces = KeyPlaces::Counted { at: 1, has_target: false };
const COUNTED_LATER: KeyPlaces = KeyPlaces::Counted { at: 2, has_target: false };
const ONE_AND_COUNTED: KeyPlaces = KeyPlaces::Counted { at: 2, has_target: true };

const fn command(
    name: &'static str,
    arity: i64,
    right: NeededRight,
    keys: KeyPlaces,
    kind: CommandKind,
) -> CommandSpec {
    CommandSpec { name, arity, right, keys, kind, collection: None }
}

/// All commands, by name.
pub(super) const COMMANDS: &[CommandSpec] = &[
    command("append", 3, Write, ONE, Writes(strings::append)),
    command("auth", -2, Nothing, NONE, Session),
    command("blmove", 6, ReadWrite, TWO, Writes(pops::transfer)).of(List),
    command("blmpop", -5, ReadWrite, COUNTED_LATER, Writes(pops::pop_many)).of(List),
    command("blpop", -3, ReadWrite, BUT_LAST, Writes(pops::wait)).of(List),
    command("brpop", -3, ReadWrite, BUT_LAST, Writes(pops::wait)).of(List),
    command("brpoplpush", 4, ReadWrite, TWO, Writes(pops::transfer)).of(List),
    command("bzmpop", -5, ReadWrite, COUNTED_LATER, Writes(pops::pop_many)).of(SortedSet),
    command("bzpopmax", -3, ReadWrite, BUT_LAST, Writes(pops::wait)).of(SortedSet),
    command("bzpopmin", -3, ReadWrite, BUT_LAST, Writes(pops::wait)).of(SortedSet),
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
    command("eval", -3, Script, COUNTED_LATER, Writes(eval)),
    command("eval_ro", -3, Script, COUNTED_LATER, Writes(eval)),
    command("evalsha", -3, Script, COUNTED_LATER, Writes(eval)),
    command("evalsha_ro", -3, Script, COUNTED_LATER, Writes(eval)),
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
    command("hdel", -3, Write, ONE, Writes(members::remove)).of(Hash),
    command("hello", -1, Nothing, NONE, Session),
    command("hexists", 3, Read, ONE, Reads(members::get)).of(Hash),
    command("hget", 3, Read, ONE, Reads(members::get)).of(Hash),
    command("hgetall", 2, Read, ONE, Reads(members::all)).of(Hash),
    command("hincrby", 4, ReadWrite, ONE, Writes(hashes::increment)).of(Hash),
    command("hincrbyfloat", 4, ReadWrite, ONE, Writes(hashes::increment)).of(Hash),
    command("hkeys", 2, Read, ONE, Reads(members::all)).of(Hash),
    command("hlen", 2, Read, ONE, Reads(members::len)).of(Hash),
    command("hmget", -3, Read, ONE, Reads(members::get)).of(Hash),
    command("hmset", -4, Write, ONE, Writes(hashes::set)).of(Hash),
    command("hrandfield", -2, Read, ONE, Reads(random::pick)).of(Hash),
    command("hscan", -3, Read, ONE, Reads(members::scan)).of(Hash),
    command("hset", -4, Write, ONE, Writes(hashes::set)).of(Hash),
    command("hsetnx", 4, Write, ONE, Writes(hashes::set)).of(Hash),
    command("hstrlen", 3, Read, ONE, Reads(members::get)).of(Hash),
    command("hvals", 2, Read, ONE, Reads(members::all)).of(Hash),
    command("incr", 2, ReadWrite, ONE, Blind(strings::increment)),
    command("incrby", 3, ReadWrite, ONE, Blind(strings::increment)),
    command("incrbyfloat", 3, ReadWrite, ONE, Blind(strings::increment)),
    command("info", -1, Read, NONE, Session),
    command("keys", 2, Read, NONE, Listing),
    command("lindex", 3, Read, ONE, Reads(lists::get)).of(List),
    command("linsert", 5, Write, ONE, Writes(lists::insert)).of(List),
    command("llen", 2, Read, ONE, Reads(members::len)).of(List),
    command("lmove", 5, ReadWrite, TWO, Writes(pops::transfer)).of(List),
    command("lmpop", -4, ReadWrite, COUNTED, Writes(pops::pop_many)).of(List),
    command("lpop", -2, ReadWrite, ONE, Writes(pops::pop)).of(List),
    command("lpos", -3, Read, ONE, Reads(lists::find)).of(List),
    command("lpush", -3, Write, ONE, Writes(lists::push)).of(List),
    command("lpushx", -3, Write, ONE, Writes(lists::push)).of(List),
    command("lrange", 4, Read, ONE, Reads(lists::range)).of(List),
    command("lrem", 4, Write, ONE, Writes(lists::remove)).of(List),
    command("lset", 4, Write, ONE, Writes(lists::set)).of(List),
    command("ltrim", 4, Write, ONE, Writes(lists::trim)).of(List),
    command("memory", -2, Read, KeyPlaces::Second, Reads(object::memory)),
    command("mget", -2, Read, ALL, Reads(strings::mget)),
    command("move", 3, ReadWrite, ONE, Writes(keys::copy)),
    command("mset", -3, Write, PAIRS, Blind(strings::mset)),
    command("msetnx", -3, Write, PAIRS, Writes(strings::mset)),
    command("multi", 1, Token, NONE, Control),
    command("object", -2, Read, KeyPlaces::Second, Reads(object::object)),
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
    command("rpop", -2, ReadWrite, ONE, Writes(pops::pop)).of(List),
    command("rpoplpush", 3, ReadWrite, TWO, Writes(pops::transfer)).of(List),
    command("rpush", -3, Write, ONE, Writes(lists::push)).of(List),
    command("rpushx", -3, Write, ONE, Writes(lists::push)).of(List),
    command("sadd", -3, Write, ONE, Writes(sets::add)).of(Set),
    command("scan", -2, Read, NONE, Listing),
    command("scard", 2, Read, ONE, Reads(members::len)).of(Set),
    command("script", -2, Script, NONE, Reads(script)),
    command("sdiff", -2, Read, ALL, Reads(algebra::combine)).of(Set),
    command("sdiffstore", -3, ReadWrite, ALL, Writes(algebra::combine)).of(Set),
    command("select", 2, Token, NONE, Reads(select)),
    command("sentinel", -2, Token, NONE, Session),
    command("set", -3, Write, ONE, Blind(strings::set)),
    command("setex", 4, Write, ONE, Blind(strings::set)),
    command("setnx", 3, Write, ONE, Writes(strings::set)),
    command("setrange", 4, Write, ONE, Writes(strings::setrange)),
    command("sinter", -2, Read, ALL, Reads(algebra::combine)).of(Set),
    command("sintercard", -3, Read, COUNTED, Reads(algebra::combine)).of(Set),
    command("sinterstore", -3, ReadWrite, ALL, Writes(algebra::combine)).of(Set),
    command("sismember", 3, Read, ONE, Reads(members::get)).of(Set),
    command("slowlog", -2, NeededRight::Admin, NONE, Session),
    command("smembers", 2, Read, ONE, Reads(members::all)).of(Set),
    command("smismember", -3, Read, ONE, Reads(members::get)).of(Set),
    command("smove", 4, ReadWrite, TWO, Writes(sets::transfer)).of(Set),
    command("sort", -2, ReadWrite, KeyPlaces::Sort, Writes(sort::sort)).of(List),
    command("sort_ro", -2, Read, ONE, Reads(sort::sort)).of(List),
    command("spop", -2, ReadWrite, ONE, Writes(random::pop)).of(Set),
    command("srandmember", -2, Read, ONE, Reads(random::pick)).of(Set),
    command("srem", -3, Write, ONE, Writes(members::remove)).of(Set),
    command("sscan", -3, Read, ONE, Reads(members::scan)).of(Set),
    command("strlen", 2, Read, ONE, Reads(strings::strlen)),
    command("subscribe", -2, Read, NONE, Session),
    command("substr", 4, Read, ONE, Reads(strings::getrange)),
    command("sunion", -2, Read, ALL, Reads(algebra::combine)).of(Set),
    command("sunionstore", -3, ReadWrite, ALL, Writes(algebra::combine)).of(Set),
    command("time", 1, Token, NONE, Reads(time)),
    command("touch", -2, Read, ALL, Reads(keys::exists)),
    command("ttl", 2, Read, ONE, Reads(keys::time_to_live)),
    command("type", 2, Read, ONE, Reads(keys::kind)),
    command("unlink", -2, Write, ALL, Writes(keys::delete)),
    command("unsubscribe", -1, Read, NONE, Session),
    command("unwatch", 1, Token, NONE, Session),
    command("wait", 3, Token, NONE, Session),
    command("watch", -2, Read, ALL, Control),
    command("xadd", -5, Write, ONE, Writes(streams::add)).of(Stream),
    command("xdel", -3, Write, ONE, Writes(streams::delete)).of(Stream),
    command("xinfo", -2, Read, KeyPlaces::Second, Reads(stream_reads::info)).of(Stream),
    command("xlen", 2, Read, ONE, Reads(stream_reads::len)).of(Stream),
    command("xrange", -4, Read, ONE, Reads(stream_reads::range)).of(Stream),
    command("xread", -4, Read, KeyPlaces::Streams, Reads(stream_reads::read)).of(Stream),
    command("xrevrange", -4, Read, ONE, Reads(stream_reads::range)).of(Stream),
    command("xsetid", -3, Write, ONE, Writes(streams::set_id)).of(Stream),
    command("xtrim", -4, Write, ONE, Writes(streams::trim)).of(Stream),
    command("zadd", -4, Write, ONE, Writes(scores::add)).of(SortedSet),
    command("zcard", 2, Read, ONE, Reads(members::len)).of(SortedSet),
    command("zcount", 4, Read, ONE, Reads(score_ranges::len)).of(SortedSet),
    command("zdiff", -3, Read, COUNTED, Reads(algebra::combine)).of(SortedSet),
    command("zdiffstore", -4, ReadWrite, ONE_AND_COUNTED, Writes(algebra::combine)).of(SortedSet),
    command("zincrby", 4, ReadWrite, ONE, Writes(scores::add)).of(SortedSet),
    command("zinter", -3, Read, COUNTED, Reads(algebra::combine)).of(SortedSet),
    command("zintercard", -3, Read, COUNTED, Reads(algebra::combine)).of(SortedSet),
    command("zinterstore", -4, ReadWrite, ONE_AND_COUNTED, Writes(algebra::combine)).of(SortedSet),
    command("zlexcount", 4, Read, ONE, Reads(score_ranges::len)).of(SortedSet),
    command("zmpop", -4, ReadWrite, COUNTED, Writes(pops::pop_many)).of(SortedSet),
    command("zmscore", -3, Read, ONE, Reads(members::get)).of(SortedSet),
    command("zpopmax", -2, ReadWrite, ONE, Writes(pops::pop)).of(SortedSet),
    command("zpopmin", -2, ReadWrite, ONE, Writes(pops::pop)).of(SortedSet),
    command("zrandmember", -2, Read, ONE, Reads(random::pick)).of(SortedSet),
    command("zrange", -4, Read, ONE, Reads(score_ranges::range)).of(SortedSet),
    command("zrangebylex", -4, Read, ONE, Reads(score_ranges::range)).of(SortedSet),
    command("zrangebyscore", -4, Read, ONE, Reads(score_ranges::range)).of(SortedSet),
    command("zrangestore", -5, ReadWrite, TWO, Writes(score_ranges::range)).of(SortedSet),
    command("zrank", -3, Read, ONE, Reads(score_ranges::rank)).of(SortedSet),
    command("zrem", -3, Write, ONE, Writes(members::remove)).of(SortedSet),
    command("zremrangebylex", 4, Write, ONE, Writes(score_ranges::remove)).of(SortedSet),
    command("zremrangebyrank", 4, Write, ONE, Writes(score_ranges::remove)).of(SortedSet),
    command("zremrangebyscore", 4, Write, ONE, Writes(score_ranges::remove)).of(SortedSet),
    command("zrevrange", -4, Read, ONE, Reads(score_ranges::range)).of(SortedSet),
    command("zrevrangebylex", -4, Read, ONE, Reads(score_ranges::range)).of(SortedSet),
    command("zrevrangebyscore", -4, Read, ONE, Reads(score_ranges::range)).of(SortedSet),
    command("zrevrank", -3, Read, ONE, Reads(score_ranges::rank)).of(SortedSet),
    command("zscan", -3, Read, ONE, Reads(members::scan)).of(SortedSet),
    command("zscore", 3, Read, ONE, Reads(members::get)).of(SortedSet),
    command("zunion", -3, Read, COUNTED, Reads(algebra::combine)).of(SortedSet),
    command("zunionstore", -4, ReadWrite, ONE_AND_COUNTED, Writes(algebra::combine)).of(SortedSet),
];

/// Commands of the supported types that are missing here, after the reason.
const LEFT_OUT: [(&str, &str); 2] = [
    (stream_reads::NO_GROUPS, "xack xautoclaim xclaim xgroup xpending xreadgroup"),
    (
        "Reknit has deadlines only for whole keys",
        "hexpire hexpireat hexpiretime hgetex hpersist hpexpire hpexpireat hpexpiretime hpttl hsetex httl",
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
    let reason = LEFT_OUT.iter().find(|(_, names)| is_named(names));
    let reason = reason.map_or("docs/redis.md lists the supported ones", |(reason, _)| reason);
    ReplyError(format!("ERR unknown command {}; {reason}", quoted(name)))
}

impl CommandSpec {
    const fn of(self, kind: CollectionKind) -> CommandSpec {
        CommandSpec { collection: Some(kind), ..self }
    }

    /// The type to which the command belongs. `SORT` belongs to lists.
    pub fn collection(&self) -> Option<CollectionKind> {
        self.collection
    }

    pub fn takes(&self, words: usize) -> bool {
        if self.arity < 0 { words as i64 >= -self.arity } else { words as i64 == self.arity }
    }

    /// Whether the command changes keys or publishes.
    pub fn writes(&self) -> bool {
        matches!(self.right, Write | ReadWrite)
    }

    /// The right that a request needs. It can depend on the options.
    pub fn right_for(&self, request: &[Bytes]) -> NeededRight {
        let has_get = || request.iter().skip(3).any(|word| word.eq_ignore_ascii_case(b"get"));
        match self.name {
            "set" if has_get() => ReadWrite,
            "zadd" if scores::increments(request) => ReadWrite,
            _ => self.right,
        }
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
        let counted = |at: usize| usize::try_from(super::arguments::number(request.get(at)?).ok()?).ok();
        let (first, places, step) = match self.keys {
            KeyPlaces::None => (None, 0..0, 1),
            KeyPlaces::Range { last: last @ 0.., step } => (None, 1..last as usize + 1, step),
            KeyPlaces::Range { last, step } => {
                (None, 1..request.len().saturating_add_signed(last as isize + 1), step)
            }
            KeyPlaces::Counted { at, has_target } => (
                request.get(1).filter(|_| has_target),
                at + 1..counted(at).unwrap_or(0).saturating_add(at + 1),
                1,
            ),
            KeyPlaces::Second => (None, 2..3, 1),
            KeyPlaces::Sort => (request.get(1), sort::target_place(request).map_or(0..0, |at| at..at + 1), 1),
            KeyPlaces::Streams => (None, stream_reads::key_places(request), 1),
        };
        first.into_iter().chain(request.iter().take(places.end).skip(places.start).step_by(step))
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
