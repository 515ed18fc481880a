//! `/v1/kv`: the key-value API of Consul, for programs that read their configuration there. `docs/consul.md` says what
//! differs.
//!
//! An *index* stands for the state of the keys that a request reads. Clients send the last one back to wait for the next
//! change. It is computed from the versions of these keys, so it is valid at every node.

use std::ops::Bound;
use std::sync::Arc;
use std::time::Duration;

use axum::extract::{Request as HttpRequest, State};
use axum::http::request::Parts;
use axum::http::{HeaderName, HeaderValue, Method, StatusCode};
use axum::response::{IntoResponse, Response};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde::Serialize;
use xxhash_rust::xxh3::Xxh3Default;

use super::changes::KeyChanges;
use super::media::{self, json};
use super::params::{self, Params};
use super::problem::{Code, Problem};
use super::records::prefix_range;
use super::state::ApiState;
use super::write::ACK_TIMEOUT;
use crate::model::{Ack, Condition, Key, Request, Version, duration, key, row};
use crate::protocol::conflict::view;

const INDEX: HeaderName = HeaderName::from_static("x-consul-index");
const LAST_CONTACT: HeaderName = HeaderName::from_static("x-consul-lastcontact");
const KNOWN_LEADER: HeaderName = HeaderName::from_static("x-consul-knownleader");
/// The parameters that have an effect. All others are ignored, as Consul does.
const PARAMETERS: [&str; 11] =
    ["raw", "keys", "recurse", "separator", "index", "wait", "cas", "flags", "acquire", "release", "pretty"];
/// Default and maximum time for which a request with an index waits.
const WAIT: Duration = Duration::from_secs(300);
const WAIT_MAX: Duration = Duration::from_secs(600);
/// Maximum size of a response, in bytes.
const RESPONSE_BYTES_MAX: usize = 32 << 20;
/// Rows read at a time.
const BATCH: usize = 64;
/// The media type of a value. The flags of Consul are a parameter of it.
const MEDIA_TYPE: &str = "application/octet-stream";
const FLAGS: &str = ";flags=";
/// Low bits of the index of a selection: a digest of its values. The other bits are the time of the latest write.
const DIGEST_BITS: u32 = 20;
/// Low bits of the index of a value: the counter of its timestamp. JavaScript can represent such numbers exactly.
const COUNTER_BITS: u32 = 12;

/// A key as Consul shows it.
#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
struct ConsulEntry {
    lock_index: u64,
    key: String,
    flags: u64,
    value: Option<String>,
    create_index: u64,
    modify_index: u64,
}

/// The values that a request reads.
#[derive(Default)]
struct SelectedValues {
    values: Vec<(Key, Version)>,
    index: u64,
}

/// The keys that a request reads.
#[derive(Clone)]
struct KeySelection {
    /// A key, or the beginning of keys.
    start: Vec<u8>,
    is_prefix: bool,
}

impl KeySelection {
    fn contains(&self, key: &Key) -> bool {
        if self.is_prefix { key.as_bytes().starts_with(&self.start) } else { key.as_bytes() == self.start }
    }
}

/// `GET`, `PUT` and `DELETE /v1/kv/{key}`
pub async fn kv(State(state): State<Arc<ApiState>>, request: HttpRequest) -> Result<Response, Problem> {
    let (parts, body) = request.into_parts();
    let params = consul_params(&parts)?;
    let selection = KeySelection {
        start: path(&parts)?,
        is_prefix: params.bytes("recurse").is_some()
            || parts.method.is_safe() && params.bytes("keys").is_some(),
    };
    match parts.method {
        Method::PUT => {
            if params.bytes("acquire").or(params.bytes("release")).is_some() {
                let detail = "sessions and locks need a leader, which this store does not have";
                return Err(Problem::new(Code::BadParameter, detail));
            }
            let value = media::whole_body(body).await?;
            let content_type = match number(&params, "flags")? {
                None | Some(0) => MEDIA_TYPE.to_owned(),
                Some(flags) => format!("{MEDIA_TYPE}{FLAGS}{flags}"),
            };
            let key = Key::new(selection.start)?;
            let Some(condition) = state.consul_condition(&key, &params).await? else {
                return Ok(json(&false));
            };
            let (ack, ttl) = (Ack::Local, None);
            let request =
                Request::Put { key, value, content_type, ttl, condition, ack, timeout: ACK_TIMEOUT };
            state.consul_write(vec![request]).await
        }
        Method::DELETE if selection.is_prefix => {
            if params.bytes("cas").is_some() {
                return Err(params::bad("use only one of recurse and cas".into()));
            }
            let found = state.scan(move |state| state.consul_values(&selection, false)).await?;
            let deletes = found.values.into_iter().map(|(key, _)| delete(key, Condition::Exists));
            state.consul_write(deletes.collect()).await
        }
        Method::DELETE => {
            let key = Key::new(selection.start)?;
            if number(&params, "cas")?.is_some() && state.live_values(&key).await?.is_empty() {
                return Ok(json(&true));
            }
            let Some(condition) = state.consul_condition(&key, &params).await? else {
                return Ok(json(&false));
            };
            state.consul_write(vec![delete(key, condition)]).await
        }
        _ => state.consul_read(selection, &params).await,
    }
}

/// `GET /v1/status/leader`: clients only check that there is one.
pub async fn leader(State(state): State<Arc<ApiState>>) -> Response {
    json(&format!("{}:8300", state.app.info.id))
}

/// `GET /v1/agent/self`: `consul watch` reads the name of the node here.
pub async fn agent(State(state): State<Arc<ApiState>>) -> Response {
    let info = &state.app.info;
    json(
        &serde_json::json!({ "Config": { "NodeName": info.id, "Datacenter": "dc1", "Version": info.version } }),
    )
}

fn delete(key: Key, condition: Condition) -> Request {
    Request::Delete { key, condition, ack: Ack::Local, timeout: ACK_TIMEOUT }
}

fn consul_params(parts: &Parts) -> Result<Params, Problem> {
    let is_known = |pair: &&str| PARAMETERS.contains(&pair.split('=').next().unwrap_or_default());
    let known: Vec<&str> = parts.uri.query().unwrap_or_default().split('&').filter(is_known).collect();
    Params::parse(Some(&known.join("&")), &PARAMETERS)
}

fn path(parts: &Parts) -> Result<Vec<u8>, Problem> {
    let path = parts.uri.path().strip_prefix("/v1/kv/").unwrap_or_default();
    Ok(key::decode(path)?)
}

fn number(params: &Params, name: &str) -> Result<Option<u64>, Problem> {
    let Some(text) = params.text(name)? else { return Ok(None) };
    text.parse().map(Some).map_err(|_| params::bad(format!("{name}={text} must be a number")))
}

/// The time for which a request with an index waits. As in Consul, zero means the default, and a longer time than the
/// maximum is shortened.
fn wait(params: &Params) -> Result<Duration, Problem> {
    let Some(text) = params.text("wait")?.filter(|text| !matches!(*text, "" | "0")) else { return Ok(WAIT) };
    let bad = || params::bad(format!("wait={text} is not a duration, such as 10s or 1m30s"));
    let wait = duration::parse(text).ok_or_else(bad)?;
    Ok(if wait.is_zero() { WAIT } else { wait.min(WAIT_MAX) })
}

/// The flags that a client stored with a value.
fn flags(version: &Version) -> u64 {
    let flags = version.content_type.split_once(FLAGS);
    flags.and_then(|(_, flags)| flags.parse().ok()).unwrap_or(0)
}

/// The index of a version.
fn modify_index(version: &Version) -> u64 {
    version.stamp.millis << COUNTER_BITS | u64::from(version.stamp.counter) & ((1 << COUNTER_BITS) - 1)
}

impl ApiState {
    /// The condition of `?cas=`; `None` if it does not hold.
    async fn consul_condition(
        self: &Arc<Self>,
        key: &Key,
        params: &Params,
    ) -> Result<Option<Condition>, Problem> {
        let Some(cas) = number(params, "cas")? else {
            // A write replaces all concurrent values that this node has.
            let values = if self.policy(key).has_causality_tokens() {
                self.live_values(key).await?
            } else {
                Vec::new()
            };
            return Ok(Some(row::tag(&values).map_or(Condition::None, |tag| Condition::Matches(vec![tag]))));
        };
        if cas == 0 {
            return Ok(Some(Condition::Absent));
        }
        let record = self.record(key).await?;
        let shown = view::shown(self.policy(key), record.versions(), self.now().0);
        let same = shown.filter(|version| modify_index(version) == cas);
        Ok(same.map(|version| Condition::Matches(vec![version.uuid()])))
    }

    /// Carries out writes. The answer is whether the condition held.
    async fn consul_write(&self, requests: Vec<Request>) -> Result<Response, Problem> {
        let is_single = requests.len() == 1;
        for request in requests {
            match self.write(request, ACK_TIMEOUT).await {
                Ok(_) => {}
                Err(problem) if problem.code() == Code::ConditionFailed => return Ok(json(&!is_single)),
                Err(problem) => return Err(problem),
            }
        }
        Ok(json(&true))
    }

    /// The live values of a selection.
    fn consul_values(&self, selection: &KeySelection, with_values: bool) -> Result<SelectedValues, Problem> {
        let (mut from, to) = match selection.is_prefix {
            true => prefix_range(&selection.start),
            false => (Bound::Included(selection.start.clone()), Bound::Included(selection.start.clone())),
        };
        self.with_records(|records, now| {
            let (mut found, mut bytes) = (SelectedValues::default(), 0);
            let (mut latest, mut digest) = (0, Xxh3Default::new());
            loop {
                let range = (from.as_ref().map(Vec::as_slice), to.as_ref().map(Vec::as_slice));
                let page = records.records(range, BATCH, false)?;
                let Some((last, _)) = page.last() else { break };
                from = Bound::Excluded(last.as_bytes().to_vec());
                for (key, record) in page {
                    // A delete makes the index greater, too.
                    latest =
                        record.versions().iter().map(|version| version.stamp.millis).fold(latest, u64::max);
                    let Some(version) = view::shown(self.policy(&key), record.versions(), now) else {
                        continue;
                    };
                    bytes += key.as_bytes().len() + 64 + if with_values { version.value.len() } else { 0 };
                    if bytes > RESPONSE_BYTES_MAX {
                        let detail = "the response would have more than 32 MiB; use a longer prefix";
                        return Err(
                            Problem::new(Code::ValueTooLarge, detail).with_limit(RESPONSE_BYTES_MAX as u64)
                        );
                    }
                    digest.update(version.uuid().as_bytes());
                    let version = version.into_owned();
                    found.values.push((key, version));
                }
            }
            // Clients expect an index above zero.
            found.index = (latest << DIGEST_BITS | digest.digest() >> (64 - DIGEST_BITS)).max(1);
            Ok(found)
        })
    }

    async fn consul_read(
        self: &Arc<Self>,
        selection: KeySelection,
        params: &Params,
    ) -> Result<Response, Problem> {
        let index = number(params, "index")?.unwrap_or(0);
        let wait = wait(params)?;
        let (is_raw, is_keys) = (params.bytes("raw").is_some(), params.bytes("keys").is_some());
        let separator = params.bytes("separator").unwrap_or_default().to_vec();
        let KeySelection { start, is_prefix } = selection.clone();
        let SelectedValues { values, index } = self.values_after(selection, !is_keys, index, wait).await?;
        let mut response = if values.is_empty() && !(is_keys && start.is_empty()) {
            StatusCode::NOT_FOUND.into_response()
        } else if is_raw && !is_prefix {
            let version = values.into_iter().next().expect("not empty").1;
            self.value_response(version.uuid(), version, false, Default::default())
        } else if is_keys {
            json(&grouped(&start, &separator, values.iter().map(|(key, _)| key)))
        } else {
            let entry = |(key, version): &(Key, Version)| ConsulEntry {
                lock_index: 0,
                key: String::from_utf8_lossy(key.as_bytes()).into_owned(),
                flags: flags(version),
                value: Some(STANDARD.encode(&version.value)).filter(|value| !value.is_empty()),
                create_index: modify_index(version),
                modify_index: modify_index(version),
            };
            json(&values.iter().map(entry).collect::<Vec<_>>())
        };
        let headers = response.headers_mut();
        headers.insert(INDEX, HeaderValue::from(index));
        headers.insert(LAST_CONTACT, HeaderValue::from_static("0"));
        headers.insert(KNOWN_LEADER, HeaderValue::from_static("true"));
        Ok(response)
    }

    /// The values of a selection once its index is not `known` any more, or after `wait`.
    async fn values_after(
        self: &Arc<Self>,
        selection: KeySelection,
        with_values: bool,
        known: u64,
        wait: Duration,
    ) -> Result<SelectedValues, Problem> {
        // The changes are followed from before the first read, so that none is missed.
        let mut changes = match known {
            0 => None,
            _ => Some(KeyChanges::from_now(self, &selection.start).await?),
        };
        let ends = self.app.clock.now().mono + wait;
        loop {
            let selected = selection.clone();
            let found = self.scan(move |state| state.consul_values(&selected, with_values)).await?;
            let Some(changes) = changes.as_mut().filter(|_| found.index == known) else { return Ok(found) };
            loop {
                let left = ends.since(self.app.clock.now().mono);
                let Ok(changed) = tokio::time::timeout(left, changes.next()).await else { return Ok(found) };
                let changed = changed?;
                if changed.is_empty() || changed.iter().any(|(key, _)| selection.contains(key)) {
                    break;
                }
            }
        }
    }
}

/// The keys of a listing, each up to the first separator after the prefix.
fn grouped<'a>(prefix: &[u8], separator: &[u8], keys: impl Iterator<Item = &'a Key>) -> Vec<String> {
    let mut names: Vec<String> = Vec::new();
    for key in keys {
        let bytes = key.as_bytes();
        let rest = &bytes[prefix.len().min(bytes.len())..];
        let cut = Some(separator).filter(|separator| !separator.is_empty());
        let cut =
            cut.and_then(|separator| rest.windows(separator.len()).position(|window| window == separator));
        let end = cut.map_or(bytes.len(), |at| prefix.len() + at + separator.len());
        let name = String::from_utf8_lossy(&bytes[..end]).into_owned();
        if names.last() != Some(&name) {
            names.push(name);
        }
    }
    names
}

#[cfg(test)]
#[path = "consul_tests.rs"]
mod tests;
