//! Translates the requests and calls of simulated clients, with their answers, for the judge.

use std::collections::BTreeMap;

use bytes::Bytes;
use reknit::StoreErrorKind;
use reknit::internals::model::steps::AtomicStep;
use reknit::internals::model::{Ack, Condition, Key, Lifetime, Refusal, Reply, Request, VersionId};
use reknit::internals::redis::RedisReply;
use reknit_judge::{Action, Change, Context, Found, Outcome, Stamp};

use crate::calls::client::filled;
use crate::check::answers::{CallAnswer, Shown, ShownState};
use crate::oracle::steps::write_of;
use crate::plan::calls::TOGGLE_SCRIPT;
use crate::scenario::calls::{ApplyPart, CallKind, Guard, ITEM, NUMBER_SCRIPT, PartAction, without_scripts};

/// The outcome of a write whose answer names neither a timestamp nor copies.
const STORED: Outcome = Outcome::Stored { stamp: None, copies: 1, is_majority: false };

pub(in crate::world) fn bytes_of(key: &Key) -> Bytes {
    Bytes::copy_from_slice(key.as_bytes())
}

/// The keys that an action may have given a string.
pub(in crate::world) fn written_keys(action: &Action) -> Vec<&Bytes> {
    match action {
        Action::Write { key, .. } | Action::Conditional { key, .. } => vec![key],
        Action::Redis { commands, .. } => {
            let is_of_string = |words: &&Vec<Bytes>| {
                ["SET", "GETSET", "INCR", "DECR", "APPEND"]
                    .iter()
                    .any(|name| words[0].starts_with(name.as_bytes()))
            };
            commands.iter().filter(is_of_string).filter_map(|words| words.get(1)).collect()
        }
        _ => Vec::new(),
    }
}

/// The context of a read that the judge does not know.
const UNKNOWN_CONTEXT: Context = Context::Read(usize::MAX);

/// The siblings that a request replaces. `contexts` has the last read of each key.
pub(in crate::world) fn context_of(request: &Request, contexts: &BTreeMap<Key, usize>) -> Context {
    match request {
        Request::Put { key, condition: Condition::Saw(_), .. }
        | Request::Delete { key, condition: Condition::Saw(_), .. } => {
            contexts.get(key).map_or(UNKNOWN_CONTEXT, |read| Context::Read(*read))
        }
        Request::Put { condition: Condition::None, .. } => Context::None,
        _ => Context::Held,
    }
}

/// The actions of a request. `reply` is `None` if it got none.
pub(in crate::world) fn of_request(request: Request, context: Context, reply: Option<&Reply>) -> Vec<Action> {
    let (key, change, ack) = match request {
        Request::Get { key } => return Vec::from_iter(read(&key, false, reply)),
        Request::Read { key, asked: Ack::Majority, .. } => return Vec::from_iter(read(&key, true, reply)),
        // A read of several nodes may return what one of them lacks, like a majority read, but owes nothing.
        Request::Read { .. } => return Vec::new(),
        Request::Import { entries } => {
            let write = |entry: reknit::internals::model::Entry| Action::Write {
                key: bytes_of(&entry.key),
                change: Change::Put(entry.version.value, reknit_judge::Lifetime::Forever),
                context: Context::None,
                outcome: Outcome::Unknown,
            };
            return entries.into_iter().map(write).collect();
        }
        Request::Put { key, value, ttl, ack, .. } => {
            (key, Change::Put(value, lifetime(ttl.map_or(Lifetime::Forever, Lifetime::For))), ack)
        }
        Request::Patch { key, offset, value, ack, .. } => {
            (key, Change::Patch(usize::try_from(offset).unwrap_or(0), value), ack)
        }
        Request::Delete { key, ack, .. } => (key, Change::Delete, ack),
        Request::Add { key, delta, lifetime: life, .. } => {
            (key, Change::Add(delta, lifetime(life)), Ack::Local)
        }
        Request::Expire { key, lifetime: life, .. } => (key, Change::Expire(lifetime(life)), Ack::Local),
        _ => return Vec::new(),
    };
    let sum = match (&change, reply) {
        (Change::Add(..), Some(Reply::Value(Some(sum)))) => {
            Some(Action::Sum(bytes_of(&key), sum.value.clone()))
        }
        _ => None,
    };
    let write =
        outcome(reply, ack).map(|outcome| Action::Write { key: bytes_of(&key), change, context, outcome });
    write.into_iter().chain(sum).collect()
}

fn lifetime(lifetime: Lifetime) -> reknit_judge::Lifetime {
    match lifetime {
        Lifetime::Forever => reknit_judge::Lifetime::Forever,
        Lifetime::For(ttl) => reknit_judge::Lifetime::For(ttl),
        Lifetime::Keep => reknit_judge::Lifetime::Keep,
    }
}

fn read(key: &Key, is_majority: bool, reply: Option<&Reply>) -> Option<Action> {
    let found = match reply? {
        Reply::Value(version) => Found::Values(version.iter().map(|version| version.value.clone()).collect()),
        Reply::Siblings { live, .. } => {
            Found::Values(live.iter().map(|version| version.value.clone()).collect())
        }
        Reply::Refused(Refusal::Heads { .. }) => Found::Fork,
        _ => return None,
    };
    Some(Action::Read { key: bytes_of(key), is_majority, found })
}

/// `None` if the write was certainly not stored.
fn outcome(reply: Option<&Reply>, ack: Ack) -> Option<Outcome> {
    let stamp = |id: &VersionId| Some(Stamp(id.stamp.millis, id.stamp.counter));
    match reply {
        Some(Reply::Written { id, acked }) => Some(Outcome::Stored {
            stamp: stamp(id),
            copies: usize::from(*acked),
            is_majority: ack == Ack::Majority,
        }),
        Some(Reply::Refused(Refusal::AckTimeout { id, .. })) => Some(Outcome::TimedOut(stamp(id))),
        None | Some(Reply::Refused(Refusal::Silent(_) | Refusal::TooLargeToForward(_))) => {
            Some(Outcome::Unknown)
        }
        Some(Reply::Refused(_) | Reply::Value(None)) => None,
        Some(Reply::Siblings { live, .. }) if live.is_empty() => None,
        Some(_) => Some(STORED),
    }
}

/// The refusal of a put by a disk of `capacity` bytes.
pub(super) fn full_disk(request: &Request, reply: &Reply, capacity: u32) -> Option<Action> {
    let (Request::Put { value, .. }, Reply::Refused(Refusal::DiskFull)) = (request, reply) else {
        return None;
    };
    Some(Action::DiskFull { bytes: value.len() as u64, capacity: capacity.into() })
}

/// The evictions that a planned request may contain.
pub(super) fn evictions(request: &Request) -> Vec<Action> {
    let Request::Atomic { steps } = request else { return eviction(request).into_iter().collect() };
    let of_step = |step: &AtomicStep| match step.key.names_ranges() {
        true => Some(Action::Evict(bytes_of(&step.key.owner()?))),
        false => eviction(&write_of(step)?),
    };
    steps.iter().filter_map(of_step).collect()
}

/// The eviction that a planned write may be: it ends the life of a string or of a collection.
fn eviction(write: &Request) -> Option<Action> {
    let key = match write {
        Request::Put { key, .. } if key.element().is_none() => key.owner()?,
        Request::Delete { key, .. } | Request::Expire { key, .. } => {
            key.owner().unwrap_or_else(|| key.clone())
        }
        _ => return None,
    };
    Some(Action::Evict(bytes_of(&key)))
}

/// The actions of a call. `replies` are those to its Redis commands.
pub(in crate::world) fn of_call(
    call: &CallKind,
    answer: &CallAnswer,
    replies: Vec<RedisReply>,
) -> Vec<Action> {
    let outcome = match answer {
        CallAnswer::Done(_) => Some(STORED),
        CallAnswer::Error { kind: StoreErrorKind::Invalid | StoreErrorKind::ConditionFailed, .. } => None,
        _ => Some(Outcome::Unknown),
    };
    let without_slash = |prefix: &[u8]| Bytes::copy_from_slice(prefix.strip_prefix(b"/").unwrap_or(prefix));
    match (call, answer) {
        (CallKind::Read(key), CallAnswer::Keys(shown)) => {
            let values = listed(shown).pop().and_then(|(_, values)| values).unwrap_or_default();
            vec![Action::Read { key: without_slash(key), is_majority: false, found: Found::Values(values) }]
        }
        (CallKind::List { prefix, .. }, CallAnswer::Keys(shown)) => {
            vec![Action::List { prefix: without_slash(prefix), found: listed(shown) }]
        }
        (CallKind::Apply(parts), _) => {
            let is_conditional = parts.iter().any(|part| part.guard.is_some());
            parts.iter().filter_map(|part| of_part(part, outcome?, is_conditional)).collect()
        }
        (CallKind::Increment(key, amount), _) => {
            let change = Change::Add(*amount, reknit_judge::Lifetime::Keep);
            let write = outcome.map(|outcome| Action::Write {
                key: without_slash(key),
                change,
                context: Context::Held,
                outcome,
            });
            let sum = answer.reply().map(|sum| Action::Sum(without_slash(key), sum.to_owned().into()));
            write.into_iter().chain(sum).collect()
        }
        (CallKind::Purge(prefix), _) => {
            vec![Action::Purge { prefix: without_slash(prefix), is_done: outcome == Some(STORED) }]
        }
        (CallKind::Redis(commands), _) => of_commands(commands, replies),
        _ => Vec::new(),
    }
}

fn listed(shown: &Shown) -> Vec<(Bytes, Option<Vec<Bytes>>)> {
    let values = |state: &ShownState| match state {
        ShownState::Values(values) => Some(values.iter().map(|value| value.bytes.clone()).collect()),
        ShownState::Unreadable => None,
    };
    shown.keys.iter().map(|(key, state)| (bytes_of(key), values(state))).collect()
}

fn of_part(part: &ApplyPart, outcome: Outcome, is_conditional: bool) -> Option<Action> {
    let change = match &part.action {
        PartAction::Put { value, size, ttl } => Change::Put(
            filled(value, size.unwrap_or_default()),
            lifetime(ttl.map_or(Lifetime::Forever, Lifetime::For)),
        ),
        PartAction::Delete => Change::Delete,
        PartAction::Add(amount) => Change::Add(*amount, reknit_judge::Lifetime::Keep),
        PartAction::Check => return None,
    };
    let key = part.key.clone().into();
    Some(match is_conditional {
        true => Action::Conditional { key, change, creates: part.guard == Some(Guard::Absent), outcome },
        false => Action::Write { key, change, context: Context::Held, outcome },
    })
}

/// Puts commands in the place of the simulator's own scripts.
fn of_commands(commands: &[Vec<String>], replies: Vec<RedisReply>) -> Vec<Action> {
    let mut replies: Vec<_> = replies.into_iter().map(redis_reply).collect();
    if let [words] = commands
        && let [_, script, _, key, value] = &words[..]
        && script == TOGGLE_SCRIPT
    {
        return vec![of_toggle(key.clone().into(), value.clone().into(), replies)];
    }
    if let [words] = commands
        && let [_, script, _, key] = &words[..]
        && script == NUMBER_SCRIPT
    {
        return of_number(key.clone().into(), replies.first());
    }
    let plain = without_scripts(commands);
    if plain.len() > commands.len() {
        // One script has become a transaction, whose last reply is that of the script.
        let queued = std::iter::repeat_n(reknit_judge::Reply::Null, plain.len() - 1);
        replies = queued.chain(replies).collect();
    }
    let known = plain.into_iter().filter(|words| !words.iter().any(|word| word == ITEM));
    vec![Action::Redis {
        commands: known.map(|words| words.into_iter().map(Bytes::from).collect()).collect(),
        replies,
        is_script: commands.iter().any(|words| words[0] == "EVAL"),
    }]
}

/// The script sets a key that is absent, and otherwise deletes it. Its reply tells which.
fn of_toggle(key: Bytes, value: Bytes, replies: Vec<reknit_judge::Reply>) -> Action {
    let set = vec!["SET".into(), key.clone(), value, "NX".into()];
    let delete = vec!["DEL".into(), key];
    let (commands, replies) = match replies.first() {
        Some(reknit_judge::Reply::Text(_)) => (vec![set], replies),
        Some(reknit_judge::Reply::Integer(_)) => (vec![delete], replies),
        _ => (vec![set, delete], Vec::new()),
    };
    Action::Redis { commands, replies, is_script: true }
}

/// The script increments a counter. Its reply is an id, which need not be the sum.
fn of_number(key: Bytes, reply: Option<&reknit_judge::Reply>) -> Vec<Action> {
    let id = match reply {
        Some(reknit_judge::Reply::Integer(id)) => Some(Action::Numbered(key.clone(), id.to_string().into())),
        _ => None,
    };
    let outcome = if id.is_some() { STORED } else { Outcome::Unknown };
    let change = Change::Add(1, reknit_judge::Lifetime::Keep);
    [Action::Conditional { key, change, creates: false, outcome }].into_iter().chain(id).collect()
}

fn redis_reply(reply: RedisReply) -> reknit_judge::Reply {
    use reknit_judge::Reply as Judged;
    match reply {
        RedisReply::Status(text) | RedisReply::Bulk(text) | RedisReply::Double(text) => Judged::Text(text),
        RedisReply::Integer(number) => Judged::Integer(number),
        RedisReply::Null | RedisReply::NullArray => Judged::Null,
        RedisReply::Array(items) | RedisReply::Set(items) | RedisReply::Map(items) => {
            Judged::Items(items.into_iter().map(redis_reply).collect())
        }
        RedisReply::Error(text) => Judged::Error(text),
        other => Judged::Error(other.to_string()),
    }
}
