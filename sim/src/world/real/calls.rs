//! The steps from `read` to `redis`. The other worlds call the store of a node, and this one its routes.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard};

use bytes::Bytes;
use reknit::StoreErrorKind;
use reknit::internals::model::{Key, key};
use reknit::internals::redis::RedisReply;
use serde_json::{Value as Json, json};

use super::client::{HttpAnswer, NodeClient, value_in};
use super::redis;
use crate::calls::client::{as_answer, filled, word_of};
use crate::check::answers::{CallAnswer, Shown, ShownState, ShownValue};
use crate::scenario::calls::{ApplyPart, CallKind, Guard, PartAction};

/// The most keys that `/kv` and `/changes` both put on a page.
const PAGE_MAX: usize = 500;

/// The state that the clients of a run keep between their calls.
#[derive(Clone, Default)]
pub(super) struct CallerMemory(Arc<Mutex<RealClientMemory>>);

#[derive(Default)]
struct RealClientMemory {
    /// The `ETag` of the last `read` of each key that had a value.
    tags: BTreeMap<Vec<u8>, String>,
    export: Bytes,
    /// The cursor and the keys of each mirror, by prefix and limit.
    mirrors: BTreeMap<(Vec<u8>, Option<usize>), Mirror>,
}

type Mirror = (Option<String>, BTreeSet<Key>);

pub(super) struct RealCaller {
    pub client: NodeClient,
    pub memory: CallerMemory,
}

impl RealCaller {
    /// The answer, and the replies to Redis commands.
    pub fn call(&self, call: &CallKind) -> (CallAnswer, Vec<RedisReply>) {
        let CallKind::Redis(commands) = call else {
            return (self.over_http(call).unwrap_or_else(|failure| failure), Vec::new());
        };
        let replies = redis::ask_all(self.client.redis_port, commands);
        (
            if replies.len() == commands.len() {
                as_answer(replies.last().cloned())
            } else {
                CallAnswer::Silence
            },
            replies,
        )
    }

    fn memory(&self) -> MutexGuard<'_, RealClientMemory> {
        self.memory.0.lock().expect("no panic with the lock held")
    }

    fn over_http(&self, call: &CallKind) -> Result<CallAnswer, CallAnswer> {
        let post = |path: &str, body: &[u8]| {
            succeeded(self.client.send("POST", path, &[("Content-Type", "application/x-ndjson")], body))
        };
        Ok(match call {
            CallKind::Read(name) => CallAnswer::Keys(self.read(name)?),
            CallKind::List { prefix, limit, is_reverse } => {
                CallAnswer::Keys(self.list(prefix, *limit, *is_reverse)?)
            }
            CallKind::Watch { prefix, limit } => CallAnswer::Keys(self.watch(prefix, *limit)?),
            CallKind::Apply(parts) => {
                post(
                    "/batch?atomic=true",
                    parts
                        .iter()
                        .map(|part| format!("{}\n", self.operation(part)))
                        .collect::<String>()
                        .as_bytes(),
                )?;
                CallAnswer::Done("done".to_owned())
            }
            CallKind::Increment(name, amount) => {
                let sum = post(&format!("/kv/{}?add={amount}", key::encode(name)), b"")?;
                CallAnswer::Done(String::from_utf8_lossy(&sum.body).trim().to_owned())
            }
            CallKind::Purge(prefix) => {
                let keys = self.list(prefix, None, false)?.keys;
                keys.keys().try_for_each(|key| {
                    succeeded(self.client.send("DELETE", &format!("/kv/{key}"), &[], b"")).map(drop)
                })?;
                CallAnswer::Done(keys.len().to_string())
            }
            CallKind::Export(prefix) => {
                let export = succeeded(self.client.send(
                    "GET",
                    &format!("/export?prefix={}", key::encode(prefix)),
                    &[],
                    b"",
                ))?
                .body;
                let lines = serde_json::Deserializer::from_slice(&export).into_iter::<Json>();
                let keys = lines.filter_map(|line| key_in(&line.ok()?)).collect();
                self.memory().export = export;
                CallAnswer::Exported(keys)
            }
            CallKind::Import => {
                let export = self.memory().export.clone();
                CallAnswer::Done(post("/import", &export)?.json()["stored"].to_string())
            }
            CallKind::Redis(_) => unreachable!("it has its own port"),
        })
    }

    fn read(&self, name: &[u8]) -> Result<Shown, CallAnswer> {
        let answer = self.client.get(&format!("/kv/{}", key::encode(name)));
        let (Some(values), Ok(key)) = (answer.as_ref().and_then(HttpAnswer::values), Key::new(name.to_vec()))
        else {
            return Err(failure(answer));
        };
        match answer.as_ref().and_then(|it| it.header("etag")).filter(|_| !values.is_empty()) {
            Some(tag) => self.memory().tags.insert(name.to_vec(), tag.to_owned()),
            None => self.memory().tags.remove(name),
        };
        Ok(Shown::of(Vec::from_iter((!values.is_empty()).then(|| (key, state_of(values)))), true))
    }

    fn list(&self, prefix: &[u8], limit: Option<usize>, is_reverse: bool) -> Result<Shown, CallAnswer> {
        let first = format!(
            "/kv?prefix={}&limit={}&reverse={is_reverse}",
            key::encode(prefix),
            limit.unwrap_or(PAGE_MAX).min(PAGE_MAX)
        );
        let (mut path, mut listed) = (first.clone(), Vec::new());
        loop {
            let page = succeeded(self.client.get(&path))?.json();
            for (key, item) in
                page["items"].as_array().into_iter().flatten().filter_map(|item| Some((key_in(item)?, item)))
            {
                // A listing only counts siblings.
                let values = value_in(item)
                    .map(|value| vec![value])
                    .or_else(|| self.client.get(&format!("/kv/{key}"))?.values());
                listed.push((key, values.map_or(ShownState::Unreadable, state_of)));
            }
            let Some(cursor) = page["next"].as_str() else { return Ok(Shown::of(listed, true)) };
            path = format!("{first}&cursor={cursor}");
        }
    }

    fn watch(&self, prefix: &[u8], limit: Option<usize>) -> Result<Shown, CallAnswer> {
        let name = (prefix.to_vec(), limit);
        let (mut cursor, mut keys) = self.memory().mirrors.get(&name).cloned().unwrap_or_default();
        loop {
            let since = cursor.as_ref().map(|cursor| format!("&since={cursor}")).unwrap_or_default();
            let page = succeeded(self.client.get(&format!(
                "/changes?prefix={}&limit={}{since}",
                key::encode(prefix),
                limit.unwrap_or(PAGE_MAX).min(PAGE_MAX)
            )))?
            .json();
            if page["reset"] == true {
                keys.clear();
            }
            for (key, change) in
                page["changes"].as_array().into_iter().flatten().filter_map(|it| Some((key_in(it)?, it)))
            {
                if change["type"] == "delete" {
                    keys.remove(&key)
                } else {
                    keys.insert(key)
                };
            }
            cursor = page["next"].as_str().map(str::to_owned);
            if page["more"] != true || limit.is_some() {
                self.memory().mirrors.insert(name, (cursor, keys.clone()));
                return Ok(Shown::of(
                    keys.into_iter().map(|key| (key, ShownState::Unreadable)).collect(),
                    page["more"] != true,
                ));
            }
        }
    }

    fn operation(&self, ApplyPart { key: name, action, guard }: &ApplyPart) -> Json {
        let mut line = match action {
            PartAction::Put { value, size, ttl } => {
                let text = String::from_utf8_lossy(&filled(value, size.unwrap_or_default())).into_owned();
                let mut put = json!({ "op": "put", "text": text, "content_type": "text/plain" });
                ttl.iter().for_each(|ttl| put["ttl"] = format!("{}ms", ttl.as_millis()).into());
                put
            }
            PartAction::Delete => json!({ "op": "delete" }),
            PartAction::Check | PartAction::Add(_) => json!({ "op": "get" }),
        };
        line["key"] = key::encode(name).into();
        match (guard, self.memory().tags.get(name)) {
            (Some(Guard::AsRead), Some(tag)) => line["if_match"] = tag.trim_matches('"').into(),
            (Some(_), _) => line["if_none_match"] = "*".into(),
            (None, _) => {}
        }
        line
    }
}

fn key_in(item: &Json) -> Option<Key> {
    Key::try_from(Bytes::from(key::decode(item["key"].as_str()?).ok()?)).ok()
}

fn state_of(values: Vec<Bytes>) -> ShownState {
    ShownState::Values(values.into_iter().map(|bytes| ShownValue { bytes, expires_at: None }).collect())
}

fn succeeded(answer: Option<HttpAnswer>) -> Result<HttpAnswer, CallAnswer> {
    match answer {
        Some(answer) if answer.status < 300 => Ok(answer),
        other => Err(failure(other)),
    }
}

fn failure(answer: Option<HttpAnswer>) -> CallAnswer {
    let Some(answer) = answer else { return CallAnswer::Silence };
    let kind = match answer.status {
        412 => StoreErrorKind::ConditionFailed,
        409 => StoreErrorKind::Conflict,
        400..500 => StoreErrorKind::Invalid,
        503 => StoreErrorKind::Unavailable,
        _ => StoreErrorKind::Unconfirmed,
    };
    CallAnswer::Error { kind, word: word_of(kind), text: answer.text(false) }
}
