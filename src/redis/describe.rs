//! `COMMAND` and `CONFIG`: what clients ask a server about its commands and settings.

use bytes::Bytes;

use super::arguments::{CommandArguments, SYNTAX_ERROR};
use super::catalogue::{self, COMMANDS, CommandKind, CommandSpec, KeyPlaces};
use super::glob::Glob;
use super::reply::{RedisReply, ReplyResult, count, map, ok, simple, text};
use super::rights::NeededRight;
use super::shared::RedisShared;

/// Maximum number of names or patterns in one request.
const NAMES_MAX: usize = 1024;
const KEY_EVENTS: &str = "notify-keyspace-events";

/// Runs `COMMAND` and its subcommands.
pub(super) fn command(arguments: &mut CommandArguments<'_>) -> ReplyResult {
    let subcommand = arguments.option().unwrap_or_else(|| "INFO".into());
    Ok(match (subcommand.as_str(), arguments.rest()) {
        ("COUNT", []) => count(COMMANDS.len()),
        ("LIST", []) => RedisReply::Array(COMMANDS.iter().map(|spec| text(spec.name)).collect()),
        ("INFO", []) => RedisReply::Array(COMMANDS.iter().map(describe).collect()),
        ("INFO", names) if names.len() <= NAMES_MAX => RedisReply::Array(
            names.iter().map(|name| catalogue::find(name).map_or(RedisReply::Null, describe)).collect(),
        ),
        ("DOCS", _) => RedisReply::Map(Vec::new()),
        ("GETKEYS", request @ [name, ..]) => {
            let spec = catalogue::find(name).ok_or("ERR Invalid command specified")?;
            if spec.keys == KeyPlaces::None {
                return Err("ERR The command has no key arguments".into());
            }
            if !spec.takes(request.len()) {
                return Err("ERR Invalid number of arguments specified for command".into());
            }
            RedisReply::Array(spec.key_names(request).cloned().map(RedisReply::Bulk).collect())
        }
        _ => return Err(arguments.unknown_subcommand(&subcommand)),
    })
}

/// The ten elements of an entry of `COMMAND`.
fn describe(spec: &CommandSpec) -> RedisReply {
    let is_for_keys = spec.keys != KeyPlaces::None || matches!(spec.kind, CommandKind::Listing);
    let (flag, category, access) = match spec.right {
        _ if spec.name.contains("pub") || spec.name.contains("sub") && !is_for_keys => {
            ("pubsub", "@pubsub", "RO")
        }
        NeededRight::Script => ("noscript", "@scripting", "RW"),
        NeededRight::Write | NeededRight::ReadWrite => ("write", "@write", "RW"),
        NeededRight::Read if is_for_keys => ("readonly", "@read", "RO"),
        NeededRight::Nothing => ("no_auth", "@connection", "RO"),
        NeededRight::Token | NeededRight::Read | NeededRight::Admin => ("fast", "@connection", "RO"),
    };
    let mut flags = vec![simple(flag)];
    flags.extend(spec.function().is_none().then(|| simple("noscript")));
    flags.extend((spec.keys == KeyPlaces::Counted).then(|| simple("movablekeys")));
    let search = |kind, spec: Vec<(&'static str, i64)>| {
        map([("type", text(kind)), ("spec", map(spec.into_iter().map(|(name, value)| (name, count(value)))))])
    };
    let key_spec = |index, keys| {
        let begin = search("index", vec![("index", index)]);
        map([("flags", RedisReply::Set(vec![simple(access)])), ("begin_search", begin), ("find_keys", keys)])
    };
    let (places, key_spec) = match spec.keys {
        KeyPlaces::None => ([0; 3], None),
        KeyPlaces::Range { last, step } => {
            let range = vec![
                ("lastkey", if last < 0 { last } else { last - 1 }),
                ("keystep", step as i64),
                ("limit", 0),
            ];
            ([1, last, step as i64], Some(key_spec(1, search("range", range))))
        }
        KeyPlaces::Counted => (
            [0; 3],
            Some(key_spec(2, search("keynum", vec![("keynumidx", 0), ("firstkey", 1), ("keystep", 1)]))),
        ),
    };
    let head = [text(spec.name), count(spec.arity), RedisReply::Set(flags)];
    // Categories, tips, keys and subcommands.
    let tail =
        [vec![simple(category)], Vec::new(), Vec::from_iter(key_spec), Vec::new()].map(RedisReply::Array);
    RedisReply::Array(head.into_iter().chain(places.map(count)).chain(tail).collect())
}

/// Runs `CONFIG GET`. `CONFIG SET` accepts only the setting for notifications, which are always on.
pub(super) fn config(shared: &RedisShared, arguments: &mut CommandArguments<'_>) -> ReplyResult {
    match (arguments.option().unwrap_or_default().as_str(), arguments.rest()) {
        ("SET", [name, _]) if name.eq_ignore_ascii_case(KEY_EVENTS.as_bytes()) => Ok(ok()),
        ("GET", []) => Err(arguments.wrong_count()),
        ("GET", patterns) if patterns.len() > NAMES_MAX => Err(SYNTAX_ERROR.into()),
        ("GET", patterns) => {
            let pattern = |pattern: &Bytes| Glob::new(&pattern.to_ascii_lowercase());
            let patterns = patterns.iter().map(pattern).collect::<Result<Vec<_>, _>>()?;
            let is_wanted = |name: &str| patterns.iter().any(|pattern| pattern.matches(name.as_bytes()));
            Ok(map(settings(shared)
                .filter(|(name, _)| is_wanted(name))
                .map(|(name, value)| (name, text(value)))))
        }
        _ => Err("ERR only CONFIG GET is supported; the configuration of the node is in its file".into()),
    }
}

fn settings(shared: &RedisShared) -> impl Iterator<Item = (&'static str, String)> {
    let fixed = [
        ("appendfsync", "always"),
        ("appendonly", "yes"),
        ("cluster-enabled", "no"),
        ("databases", "16"),
        ("maxmemory", "0"),
        ("maxmemory-policy", "noeviction"),
        (KEY_EVENTS, "g$xKE"),
        ("save", ""),
        ("timeout", "0"),
    ];
    let listener = shared
        .listener
        .map(|(port, clients)| [("maxclients", clients.to_string()), ("port", port.to_string())]);
    fixed.into_iter().map(|(name, value)| (name, value.to_owned())).chain(listener.into_iter().flatten())
}
