//! The supported commands, with the number of their arguments and the rights that they need.

use super::reply::{Reply, count, list, simple, text};
use crate::store::TokenScope;

/// A command.
#[derive(Debug)]
pub struct CommandSpec {
    /// The name in lower case.
    pub name: &'static str,
    /// The fewest arguments after the name.
    pub arguments_min: usize,
    /// The most arguments after the name.
    pub arguments_max: usize,
    /// The scope that a token needs. `None` for commands that need no token.
    pub scope: Option<TokenScope>,
    /// The positions of the first and the last key, and the distance between two keys. Zero for commands without keys;
    /// -1 for the last argument.
    keys: (i64, i64, i64),
}

const MANY: usize = usize::MAX;
const READ: Option<TokenScope> = Some(TokenScope::Read);
const WRITE: Option<TokenScope> = Some(TokenScope::Write);
const NONE: (i64, i64, i64) = (0, 0, 0);
const ONE: (i64, i64, i64) = (1, 1, 1);
const ALL: (i64, i64, i64) = (1, -1, 1);

const fn command(
    name: &'static str,
    (arguments_min, arguments_max): (usize, usize),
    scope: Option<TokenScope>,
    keys: (i64, i64, i64),
) -> CommandSpec {
    CommandSpec { name, arguments_min, arguments_max, scope, keys }
}

/// All commands, by name.
pub const COMMANDS: &[CommandSpec] = &[
    command("append", (2, 2), WRITE, ONE),
    command("auth", (1, 2), None, NONE),
    command("client", (1, MANY), None, NONE),
    command("command", (0, MANY), None, NONE),
    command("config", (2, MANY), READ, NONE),
    command("dbsize", (0, 0), READ, NONE),
    command("decr", (1, 1), WRITE, ONE),
    command("decrby", (2, 2), WRITE, ONE),
    command("del", (1, MANY), WRITE, ALL),
    command("echo", (1, 1), READ, NONE),
    command("exists", (1, MANY), READ, ALL),
    command("expire", (2, 6), WRITE, ONE),
    command("expireat", (2, 6), WRITE, ONE),
    command("expiretime", (1, 1), READ, ONE),
    command("get", (1, 1), READ, ONE),
    command("getdel", (1, 1), WRITE, ONE),
    command("getex", (1, 3), WRITE, ONE),
    command("getset", (2, 2), WRITE, ONE),
    command("hello", (0, MANY), None, NONE),
    command("incr", (1, 1), WRITE, ONE),
    command("incrby", (2, 2), WRITE, ONE),
    command("info", (0, MANY), READ, NONE),
    command("keys", (1, 1), READ, NONE),
    command("mget", (1, MANY), READ, ALL),
    command("mset", (2, MANY), WRITE, (1, -1, 2)),
    command("persist", (1, 1), WRITE, ONE),
    command("pexpire", (2, 6), WRITE, ONE),
    command("pexpireat", (2, 6), WRITE, ONE),
    command("pexpiretime", (1, 1), READ, ONE),
    command("ping", (0, 1), READ, NONE),
    command("psetex", (3, 3), WRITE, ONE),
    command("psubscribe", (1, MANY), READ, NONE),
    command("pttl", (1, 1), READ, ONE),
    command("publish", (2, 2), WRITE, NONE),
    command("punsubscribe", (0, MANY), READ, NONE),
    command("quit", (0, 0), None, NONE),
    command("randomkey", (0, 0), READ, NONE),
    command("reset", (0, 0), None, NONE),
    command("scan", (1, MANY), READ, NONE),
    command("select", (1, 1), READ, NONE),
    command("set", (2, MANY), WRITE, ONE),
    command("setex", (3, 3), WRITE, ONE),
    command("setnx", (2, 2), WRITE, ONE),
    command("strlen", (1, 1), READ, ONE),
    command("subscribe", (1, MANY), READ, NONE),
    command("time", (0, 0), READ, NONE),
    command("ttl", (1, 1), READ, ONE),
    command("type", (1, 1), READ, ONE),
    command("unlink", (1, MANY), WRITE, ALL),
    command("unsubscribe", (0, MANY), READ, NONE),
];

/// The command with this name, in any case.
pub fn find(name: &[u8]) -> Option<&'static CommandSpec> {
    let at = COMMANDS.binary_search_by(|command| {
        let name = name.iter().map(u8::to_ascii_lowercase);
        command.name.bytes().cmp(name)
    });
    at.ok().map(|at| &COMMANDS[at])
}

impl CommandSpec {
    /// The description that `COMMAND` returns.
    pub fn describe(&self) -> Reply {
        let fixed = i64::try_from(self.arguments_min + 1).unwrap_or(i64::MAX);
        let arity = if self.arguments_min == self.arguments_max { fixed } else { -fixed };
        let flag = match self.scope {
            Some(TokenScope::Write) => "write",
            Some(_) => "readonly",
            None => "fast",
        };
        let (first, last, step) = self.keys;
        let numbers = [first, last, step].map(Reply::Integer);
        let head = [text(self.name), Reply::Integer(arity), list(vec![simple(flag)])];
        list(head.into_iter().chain(numbers).collect())
    }
}

/// The reply to `COMMAND` and its subcommands.
pub fn describe(subcommand: Option<&str>, names: &[bytes::Bytes]) -> Option<Reply> {
    let all = || COMMANDS.iter().map(CommandSpec::describe).collect();
    Some(match subcommand {
        None => list(all()),
        Some("COUNT") => count(COMMANDS.len()),
        Some("LIST") => list(COMMANDS.iter().map(|command| text(command.name)).collect()),
        Some("INFO") if names.is_empty() => list(all()),
        Some("INFO") => {
            let describe = |name: &bytes::Bytes| find(name).map_or(Reply::Array(None), CommandSpec::describe);
            list(names.iter().map(describe).collect())
        }
        Some("DOCS") => Reply::Map(Vec::new()),
        Some(_) => return None,
    })
}
