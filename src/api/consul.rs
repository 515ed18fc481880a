//! `/v1/kv`: the key-value API of Consul, for programs that read their configuration there. `docs/consul.md` says what
//! differs.

use std::sync::Arc;
use std::time::Duration;

use axum::extract::{Request as HttpRequest, State};
use axum::http::header::LOCATION;
use axum::http::request::Parts;
use axum::http::{HeaderName, HeaderValue, Method, StatusCode};
use axum::response::{IntoResponse, Response};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde::Serialize;

use super::consul_index::{IndexBuilder, dead_index, modify_index};
use super::consul_params::{ConsulParams, DATACENTER};
use super::media::{self, json};
use super::params::{self, Params};
use super::problem::{Code, Problem};
use super::state::ApiState;
use crate::model::{Condition, DotSet, Key, Version, duration, key, row};
use crate::store::{
    self, BYTES_TYPE, Cause, DeadVersions, HeldBytes, KeyRow, KeySelection, KeySpan, Store, StoreError,
    UNCOUNTED_BYTES_MAX, Visit, group_of,
};

const INDEX: HeaderName = HeaderName::from_static("x-consul-index");
const LAST_CONTACT: HeaderName = HeaderName::from_static("x-consul-lastcontact");
const KNOWN_LEADER: HeaderName = HeaderName::from_static("x-consul-knownleader");
const READ_PARAMETERS: &[&str] = &["raw", "keys", "recurse", "separator", "seperator", "index"];
const PUT_PARAMETERS: &[&str] = &["cas", "flags", "acquire", "release"];
const DELETE_PARAMETERS: &[&str] = &["cas", "recurse"];
/// Default and maximum time for which a request with an index waits.
const WAIT: Duration = Duration::from_secs(300);
const WAIT_MAX: Duration = Duration::from_secs(600);
/// Maximum size of a response, in bytes.
const RESPONSE_BYTES_MAX: usize = 32 << 20;
/// The flags of Consul are a parameter of the media type.
const FLAGS: &str = ";flags=";

/// A key as Consul shows it.
#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
pub struct ConsulEntry {
    lock_index: u64,
    key: String,
    flags: u64,
    value: Option<String>,
    create_index: u64,
    modify_index: u64,
}

impl ConsulEntry {
    /// The entry of a value. An empty value is `null`.
    pub fn new(key: &Key, value: &[u8], content_type: &str, index: u64) -> ConsulEntry {
        let flags = content_type.split_once(FLAGS).and_then(|(_, flags)| flags.parse().ok());
        ConsulEntry {
            lock_index: 0,
            key: String::from_utf8_lossy(key.as_bytes()).into_owned(),
            flags: flags.unwrap_or(0),
            value: Some(STANDARD.encode(value)).filter(|value| !value.is_empty()),
            create_index: index,
            modify_index: index,
        }
    }

    fn of(key: &Key, version: &Version) -> ConsulEntry {
        ConsulEntry::new(key, &version.value, &version.content_type, modify_index(version))
    }
}

/// Values as a list of entries. Only one entry exists at a time.
struct ConsulEntries(Vec<(Key, Version)>);

impl Serialize for ConsulEntries {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(self.0.iter().map(|(key, version)| ConsulEntry::of(key, version)))
    }
}

/// The values that a request reads.
struct SelectedValues {
    values: Vec<(Key, Version)>,
    /// The keys and folders, if the request wants no values.
    names: Vec<Vec<u8>>,
    held: HeldBytes,
    index: IndexBuilder,
}

/// A read of a key or a tree.
#[derive(Clone)]
struct ConsulRead {
    selection: KeySelection,
    /// Set if the request wants no values. Keys that contain it after the prefix become one folder, unless it is empty.
    separator: Option<Vec<u8>>,
    is_raw: bool,
}

/// Whether a request waits for a change.
pub fn is_blocking(request: &HttpRequest) -> bool {
    let index = || request.uri().query()?.split('&').find_map(|pair| pair.strip_prefix("index="));
    request.method().is_safe()
        && request.uri().path().starts_with("/v1/kv/")
        && index().is_some_and(|index| !matches!(index, "" | "0"))
}

/// `GET`, `PUT` and `DELETE /v1/kv/{key}`
pub async fn kv(State(state): State<Arc<ApiState>>, request: HttpRequest) -> Result<Response, Problem> {
    let (parts, body) = request.into_parts();
    let own = match parts.method {
        Method::PUT => PUT_PARAMETERS,
        Method::DELETE => DELETE_PARAMETERS,
        _ => READ_PARAMETERS,
    };
    let params = ConsulParams::read(&parts, own)?;
    let has = |name| params.all.bytes(name).is_some();
    let is_prefix = params.switch("keys")? | params.switch("recurse")?;
    let path = parts.uri.path().strip_prefix("/v1/kv/").unwrap_or_default();
    let start = key::decode(path)?;
    // One slash before a key is optional, as under `/kv/`.
    if path.contains("//") || is_prefix && path.starts_with('/') {
        let segments: Vec<&str> = parts.uri.path().split('/').filter(|part| !part.is_empty()).collect();
        let end = if path.ends_with('/') { "/" } else { "" };
        return Ok(redirect(&format!("/{}{end}", segments.join("/")), parts.uri.query()));
    }
    let plain = if is_prefix { &start[..] } else { start.strip_prefix(b"/").unwrap_or(&start[..]) };
    let selection = KeySelection { start: plain.to_vec(), is_prefix };
    // Any other write does not depend on what the node has.
    if params.is_consistent && (parts.method.is_safe() || is_prefix || has("cas")) {
        state.store.refresh(&selection).await?;
    }
    match parts.method {
        Method::PUT if has("acquire") || has("release") => {
            Err(params::bad("sessions and locks need a leader, which this store does not have".into()))
        }
        Method::PUT => {
            let (key, value) = (Key::new(start)?, media::whole_body(body).await?);
            let content_type = media_type(params.number("flags")?.unwrap_or(0));
            let condition = match params.number("cas")? {
                None if state.store.unchanged(&key, &value, &content_type).await.is_some() => {
                    return Ok(json(&true));
                }
                None => Condition::None,
                Some(0) => Condition::Absent,
                Some(cas) => has_index(&state.store.row(&key).await?, cas),
            };
            let put = store::put(key, value, content_type, None, condition);
            has_held(state.store.write_for_client(put, Duration::ZERO).await)
        }
        Method::DELETE if is_prefix && has("cas") => {
            Err(params::bad("use only one of recurse and cas".into()))
        }
        Method::DELETE if is_prefix => has_held(state.store.delete_all(&start).await),
        Method::DELETE => delete(&state.store, Key::new(start)?, params.number("cas")?).await,
        _ if start.is_empty() && !is_prefix => Err(crate::model::KeyError::Empty.into()),
        _ => state.consul_read(ConsulRead::new(selection, &params)?, &params).await,
    }
}

/// Sends a client to the plain form of its path, as Consul does.
pub fn redirect(path: &str, query: Option<&str>) -> Response {
    let target = query.map_or_else(|| path.to_owned(), |query| format!("{path}?{query}"));
    (StatusCode::MOVED_PERMANENTLY, [(LOCATION, target)]).into_response()
}

/// A key without a leading slash. The rows of collections are no keys.
pub fn exact_key(bytes: &[u8]) -> Result<Key, crate::model::KeyError> {
    Key::new([b"/", bytes].concat())
}

/// Lets a scan pass over the collection of this row, because Consul has none.
pub fn past_collection(row: &KeyRow) -> Option<Visit> {
    Some(Visit { is_full: false, group: Some(row.key.owner()?.head().as_bytes().to_vec()) })
}

/// The media type of a value with these flags.
pub fn media_type(flags: u64) -> String {
    if flags == 0 { BYTES_TYPE.to_owned() } else { format!("{BYTES_TYPE}{FLAGS}{flags}") }
}

/// The condition that a key is unchanged, and has the index `cas`.
fn has_index(row: &KeyRow, cas: u64) -> Condition {
    let holds = row.shown().is_some_and(|version| modify_index(&version) == cas);
    let tag = row.values().ok().filter(|_| holds).and_then(|values| row::tag(&values));
    Condition::Matches(tag.into_iter().collect())
}

async fn delete(store: &Store, key: Key, cas: Option<u64>) -> Result<Response, Problem> {
    let condition = match cas {
        None => Condition::None,
        Some(cas) => match store.row(&key).await? {
            row if row.exists() => has_index(&row, cas),
            _ => return Ok(json(&true)),
        },
    };
    has_held(store.write_for_client(store::delete(key, condition), Duration::ZERO).await)
}

/// The answer to a write is whether its condition held.
fn has_held<T>(result: Result<T, StoreError>) -> Result<Response, Problem> {
    match result {
        Ok(_) => Ok(json(&true)),
        Err(error) if error.is_condition_failed() => Ok(json(&false)),
        Err(error) => Err(error.into()),
    }
}

/// `GET /v1/status/leader`: clients only check that there is one. Each node takes writes, so it names itself.
pub async fn leader(State(state): State<Arc<ApiState>>, parts: Parts) -> Result<Response, Problem> {
    ConsulParams::read(&parts, &[])?;
    Ok(json(&format!("{}:8300", state.app.info.id)))
}

/// `GET /v1/agent/self`: `consul watch` reads the name of the node here.
pub async fn agent(State(state): State<Arc<ApiState>>, parts: Parts) -> Result<Response, Problem> {
    ConsulParams::read(&parts, &[])?;
    let info = &state.app.info;
    Ok(json(
        &serde_json::json!({ "Config": { "NodeName": info.id, "Datacenter": DATACENTER, "Version": info.version } }),
    ))
}

/// The time for which a request with an index waits. As in Consul, zero means the default, and a longer time than the
/// maximum is shortened.
fn wait(params: &Params) -> Result<Duration, Problem> {
    let Some(text) = params.text("wait")?.filter(|text| !matches!(*text, "" | "0")) else { return Ok(WAIT) };
    let bad = || params::bad(format!("wait={text} is not a duration, such as 10s or 1m30s"));
    let wait = duration::parse(text).ok_or_else(bad)?;
    Ok(if wait.is_zero() { WAIT } else { wait.min(WAIT_MAX) })
}

impl ApiState {
    async fn consul_read(&self, read: ConsulRead, params: &ConsulParams) -> Result<Response, Problem> {
        let known = params.number("index")?.unwrap_or(0);
        let wait = wait(&params.all)?;
        let (SelectedValues { mut values, names, held, .. }, index) = match known {
            0 => read.values(&self.store).await?,
            _ => {
                let stopping =
                    || Problem::new(Code::Draining, "this node is stopping; continue at another node");
                let changed = read.values_after(&self.store, known, wait);
                self.app.shutdown.run_until_cancelled(changed).await.ok_or_else(stopping)??
            }
        };
        let mut response =
            if read.separator.is_some() && (!names.is_empty() || read.selection.start.is_empty()) {
                json(&Vec::from_iter(names.iter().map(|name| String::from_utf8_lossy(name))))
            } else if values.is_empty() {
                StatusCode::NOT_FOUND.into_response()
            } else if read.is_raw {
                let (_, version) = values.remove(0);
                self.value_response(version.uuid(), version, false, Default::default())
            } else {
                let format = move || json(&ConsulEntries(values));
                match held.bytes() > UNCOUNTED_BYTES_MAX {
                    true => self.store.blocking(move |_| Ok(format())).await?,
                    false => format(),
                }
            };
        response.headers_mut().insert(INDEX, HeaderValue::from(index));
        Ok(with_leader_headers(&self.store, response))
    }
}

/// Adds the headers that clients of Consul require of a read. A server of Consul knows a leader while it reaches a majority,
/// and clients judge by these headers how stale an answer can be.
pub fn with_leader_headers(store: &Store, mut response: Response) -> Response {
    // The write of a transaction is stored already, so an error must not fail the request.
    let cut_off_for = store.cut_off_for().unwrap_or(Some(Duration::ZERO));
    let millis = u64::try_from(cut_off_for.unwrap_or_default().as_millis()).unwrap_or(u64::MAX);
    let has_majority = if cut_off_for.is_none() { "true" } else { "false" };
    response.headers_mut().insert(LAST_CONTACT, HeaderValue::from(millis));
    response.headers_mut().insert(KNOWN_LEADER, HeaderValue::from_static(has_majority));
    response
}

impl ConsulRead {
    fn new(selection: KeySelection, params: &ConsulParams) -> Result<ConsulRead, Problem> {
        let is_keys = params.switch("keys")?;
        let is_raw = params.switch("raw")?;
        if is_raw && selection.is_prefix {
            return Err(params::bad("raw returns one value; leave out keys and recurse".into()));
        }
        let separator = match (params.all.bytes("separator"), params.all.bytes("seperator")) {
            (Some(one), Some(other)) if one != other => {
                return Err(params::bad("separator is repeated".into()));
            }
            (one, other) => one.or(other).unwrap_or_default(),
        };
        if !is_keys && !separator.is_empty() {
            return Err(params::bad("separator requires keys".into()));
        }
        Ok(ConsulRead { selection, separator: is_keys.then(|| separator.to_vec()), is_raw })
    }

    /// The live values, and their index.
    async fn values(&self, store: &Store) -> Result<(SelectedValues, u64), StoreError> {
        let (mut found, mut seen) = self.select(store).await?;
        if found.index.is_recent() {
            // The second read may need its memory.
            drop(found);
            store.sleep(Duration::from_millis(1)).await;
            (found, seen) = self.select(store).await?;
        }
        let index = found.index.index(&seen);
        Ok((found, index))
    }

    async fn select(&self, store: &Store) -> Result<(SelectedValues, DotSet), StoreError> {
        let KeySelection { start, is_prefix } = &self.selection;
        if *is_prefix {
            let seen = store.seen_below(start).await?;
            let read = self.clone();
            let add = move |found: &mut SelectedValues, row: KeyRow| match past_collection(&row) {
                Some(visit) => Ok(visit),
                None => found.add_to_tree(row, &read).map(|()| Visit::default()),
            };
            if let Some(dead) = dead_below(store, start).await? {
                let span = KeySpan::prefix(start).passing_dead();
                let mut found = store.scan_all(span, SelectedValues::new(store), add.clone()).await?;
                // The scan may have passed over a key that has died meanwhile.
                if dead_below(store, start).await? == Some(dead) {
                    found.index.add_dead(dead, store.millis()?);
                    return Ok((found, seen));
                }
            }
            return Ok((
                store.scan_with_dead(start, dead_index, SelectedValues::new(store), add).await?,
                seen,
            ));
        }
        let mut found = SelectedValues::new(store);
        // No client can have written a key that is invalid.
        if let Ok(key) = exact_key(start) {
            let row = store.row(&key).await?;
            if row.policy.is_history() {
                found = store.heavy(move |_| found.add(row).map(|()| found)).await?;
            } else {
                found.add(row)?;
            }
        }
        Ok((found, DotSet::default()))
    }

    /// The values once their index is not `known` any more, or after `wait`. No value stays in memory meanwhile.
    async fn values_after(
        &self,
        store: &Store,
        known: u64,
        wait: Duration,
    ) -> Result<(SelectedValues, u64), StoreError> {
        let mut waiter = store.waiter(self.selection.clone());
        let mut is_over = false;
        let mut timeout = std::pin::pin!(store.sleep(wait));
        let mut first_digest = None;
        loop {
            let turn = waiter.turn().await;
            let (found, index) = self.values(store).await?;
            drop(turn);
            let has_changed = *first_digest.get_or_insert(found.index.digest()) != found.index.digest();
            if index != known || has_changed || is_over {
                // Two different states can have the same index, for example after writes with the same timestamp.
                return Ok((found, index + u64::from(has_changed && index == known)));
            }
            let expiry = found.index.expires_at.map(|at| at.0.saturating_sub(store.now().0).max(1));
            drop(found);
            tokio::select! {
                biased;
                () = &mut timeout => is_over = true,
                changed = waiter.changed() => changed?,
                () = store.sleep(expiry.map_or(WAIT_MAX, Duration::from_millis)) => {}
            }
        }
    }
}

/// The dead versions of a tree, if a scan may pass over them. With placement rules, an index needs only the latest ones.
async fn dead_below(store: &Store, prefix: &[u8]) -> Result<Option<DeadVersions>, StoreError> {
    match store.dead_versions(prefix, dead_index).await? {
        None => store.dead_elsewhere(prefix, dead_index).await,
        here => Ok(here),
    }
}

impl SelectedValues {
    fn new(store: &Store) -> SelectedValues {
        let held = store.byte_budget().hold();
        SelectedValues { values: Vec::new(), names: Vec::new(), held, index: IndexBuilder::default() }
    }

    /// The keys within a folder count for the index, but take no memory.
    fn add_to_tree(&mut self, row: KeyRow, read: &ConsulRead) -> Result<(), StoreError> {
        let Some(separator) = &read.separator else { return self.add(row) };
        self.index.add(&row);
        let folder = group_of(row.key.as_bytes(), &read.selection.start, separator);
        let name = folder.unwrap_or_else(|| row.key.as_bytes().to_vec());
        if !row.exists() || self.names.last() == Some(&name) {
            return Ok(());
        }
        self.hold(name.len())?;
        self.names.push(name);
        Ok(())
    }

    fn add(&mut self, row: KeyRow) -> Result<(), StoreError> {
        self.index.add(&row);
        row.check()?;
        if let Some(version) = row.shown() {
            self.hold(row.key.as_bytes().len() + version.value.len())?;
            self.values.push((row.key, version));
        }
        Ok(())
    }

    /// Takes the memory for a further entry with a key and a value of this size.
    fn hold(&mut self, entry_bytes: usize) -> Result<(), StoreError> {
        let bytes = self.held.bytes() + entry_bytes + 64;
        if bytes > RESPONSE_BYTES_MAX {
            let text = "the response would have more than 32 MiB; use a longer prefix";
            return Err(StoreError::new(Cause::TooLarge(RESPONSE_BYTES_MAX), text));
        }
        if self.held.try_resize(bytes) { Ok(()) } else { Err(self.held.budget().refusal()) }
    }
}

#[cfg(test)]
#[path = "consul_tests.rs"]
mod tests;
