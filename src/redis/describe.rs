//! `COMMAND` and `CONFIG`: what clients ask a server about its commands and settings.

use std::sync::Arc;

use bytes::Bytes;

use super::arguments::{CommandArguments, SYNTAX_ERROR};
use super::catalogue::{self, COMMANDS, CommandKind, CommandSpec, KeyPlaces};
use super::glob::Glob;
use super::reply::{RedisReply, ReplyError, ReplyResult, count, map, ok, simple, text};
use super::rights::NeededRight;
use super::shared::RedisShared;
use crate::model::collection::CollectionKind;

/// Maximum number of names or patterns in one request.
const NAMES_MAX: usize = 1024;
const KEY_EVENTS: &str = "notify-keyspace-events";
/// The letters that this setting can have. Redis also has `m` for missed keys and `n` for new ones, which are never sent here.
const EVENT_CLASSES: &str = "AKEg$lshzxetd";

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
    let blocks = spec.name.starts_with('b') || spec.name == "xread";
    flags.extend(blocks.then(|| simple("blocking")));
    let are_movable = matches!(spec.keys, KeyPlaces::Counted { .. } | KeyPlaces::Sort | KeyPlaces::Streams);
    flags.extend(are_movable.then(|| simple("movablekeys")));
    let of_type = spec.collection().map(|kind| match kind {
        CollectionKind::SortedSet => simple("@sortedset"),
        _ => RedisReply::Status(format!("@{}", kind.name()).into()),
    });
    let categories = [Some(simple(category)), of_type, blocks.then(|| simple("@blocking"))];
    let (places, key_specs) = describe_keys(spec.keys, access);
    let head = [text(spec.name), count(spec.arity), RedisReply::Set(flags)];
    // Categories, tips, keys and subcommands.
    let tail = [categories.into_iter().flatten().collect(), Vec::new(), key_specs, Vec::new()];
    RedisReply::Array(head.into_iter().chain(places.map(count)).chain(tail.map(RedisReply::Array)).collect())
}

/// The first place, the last place and the distance of the keys with fixed places, and the specifications of all keys.
fn describe_keys(keys: KeyPlaces, access: &'static str) -> ([i64; 3], Vec<RedisReply>) {
    let search = |kind, spec| map([("type", text(kind)), ("spec", spec)]);
    let numbers = |kind, spec: &[(&'static str, i64)]| {
        search(kind, map(spec.iter().map(|(name, value)| (*name, count(*value)))))
    };
    let index = |at| numbers("index", &[("index", at)]);
    let keyword = |word| search("keyword", map([("keyword", text(word)), ("startfrom", count(1))]));
    let range =
        |last, step, limit| numbers("range", &[("lastkey", last), ("keystep", step), ("limit", limit)]);
    let spec = |begin, keys| {
        map([("flags", RedisReply::Set(vec![simple(access)])), ("begin_search", begin), ("find_keys", keys)])
    };
    let one = |begin| spec(begin, range(0, 1, 0));
    match keys {
        KeyPlaces::None => ([0; 3], Vec::new()),
        KeyPlaces::Range { last, step } => {
            ([1, last, step as i64], vec![spec(index(1), range(last - i64::from(last > 0), step as i64, 0))])
        }
        KeyPlaces::Counted { at, has_target } => {
            let counted = spec(
                index(at as i64),
                numbers("keynum", &[("keynumidx", 0), ("firstkey", 1), ("keystep", 1)]),
            );
            if has_target { ([1; 3], vec![one(index(1)), counted]) } else { ([0; 3], vec![counted]) }
        }
        KeyPlaces::Second => ([2, 2, 1], vec![one(index(2))]),
        KeyPlaces::Sort => ([1; 3], vec![one(index(1)), one(keyword("STORE"))]),
        KeyPlaces::Streams => ([0; 3], vec![spec(keyword("STREAMS"), range(-1, 1, 2))]),
    }
}

/// Runs `CONFIG GET`. `CONFIG SET` accepts only the setting for notifications, which are always on.
pub(super) async fn config(shared: &Arc<RedisShared>, arguments: &mut CommandArguments<'_>) -> ReplyResult {
    match (arguments.option().unwrap_or_default().as_str(), arguments.rest()) {
        ("SET", [name, events]) if name.eq_ignore_ascii_case(KEY_EVENTS.as_bytes()) => {
            if !events.iter().all(|letter| EVENT_CLASSES.as_bytes().contains(letter)) {
                return Err(ReplyError(format!(
                    "ERR {KEY_EVENTS} can have only the letters {EVENT_CLASSES}"
                )));
            }
            let mut letters = events.to_vec();
            letters.sort_unstable();
            letters.dedup();
            shared.channels.lock().asked_events = letters;
            if shared.channels.lock().wants_key_events() {
                drop(super::key_events::start(shared).await?);
            }
            Ok(ok())
        }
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
    let (limit, policy) = shared.store.cache_policy();
    let limit = limit.to_string();
    let fixed = [
        ("appendfsync", "always"),
        ("appendonly", "yes"),
        ("cluster-enabled", "no"),
        ("databases", "16"),
        ("maxmemory", &limit),
        ("maxmemory-policy", policy),
        (KEY_EVENTS, "g$lshzxtKE"),
        ("save", ""),
        ("timeout", "0"),
    ];
    let listener = shared
        .listener
        .map(|(port, clients)| [("maxclients", clients.to_string()), ("port", port.to_string())]);
    fixed.map(|(name, value)| (name, value.to_owned())).into_iter().chain(listener.into_iter().flatten())
}
