//! `PUT /v1/txn`: Consul's transactions, for keys.
//!
//! The operations of a transaction see the effects of earlier ones. They are therefore played on a copy of their keys. The
//! result becomes atomic steps, with the condition that all keys that were read are unchanged. If one has changed, the
//! transaction is played again.

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::extract::{Request as HttpRequest, State};
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use futures_util::future::{join_all, try_join_all};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::consul::{ConsulEntry, exact_key, media_type, past_collection, with_leader_headers};
use super::consul_index::stamp_index;
use super::consul_json::ConsulObject;
use super::consul_params::{ConsulParams, check_place};
use super::media::{self, json};
use super::problem::{Code, Problem};
use super::state::ApiState;
use crate::model::steps::{AtomicStep, STEPS_MAX, StepAction, StepCondition};
use crate::model::{Key, row};
use crate::store::{
    ATTEMPTS_MAX, Cause, Grant, KeyRow, KeySelection, KeySpan, Store, StoreError, TokenScope, Visit,
    contended,
};

/// Maximum number of operations, as in Consul.
const OPERATIONS_MAX: usize = 128;
/// Maximum size of the values that a transaction reads, and of those in its answer, in bytes.
const VALUES_BYTES_MAX: usize = 8 << 20;

#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct TxnKeyOperation {
    verb: String,
    key: String,
    value: Value,
    flags: u64,
    index: u64,
    session: String,
    namespace: String,
    partition: String,
    #[serde(skip)]
    bytes: Bytes,
}

#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
struct TxnAnswer {
    results: Option<Vec<TxnResult>>,
    errors: Option<Vec<TxnError>>,
}

#[derive(Serialize)]
struct TxnResult {
    #[serde(rename = "KV")]
    kv: ConsulEntry,
}

#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
struct TxnError {
    op_index: usize,
    what: String,
}

/// A value during a transaction.
#[derive(Clone)]
struct TxnValue {
    bytes: Bytes,
    content_type: String,
    /// `None` if this transaction writes it.
    index: Option<u64>,
}

/// A key during a transaction.
struct TxnKey {
    /// The condition that the key is as the transaction has read it.
    unchanged: StepCondition,
    value: Option<TxnValue>,
    is_written: bool,
}

/// One attempt at a transaction.
struct TxnPlay<'a> {
    store: &'a Store,
    keys: BTreeMap<Key, TxnKey>,
    results: Vec<(Key, TxnValue)>,
    bytes_read: usize,
}

/// `PUT /v1/txn`
pub async fn txn(State(state): State<Arc<ApiState>>, request: HttpRequest) -> Result<Response, Problem> {
    let (parts, body) = request.into_parts();
    let grant = parts.extensions.get::<Arc<Grant>>().cloned().unwrap_or_else(Grant::everything);
    let is_consistent = ConsulParams::read(&parts, &[])?.is_consistent;
    let operations = parse(&media::whole_body(body).await?, &grant)?;
    if is_consistent {
        let read = Vec::from_iter(operations.iter().filter_map(TxnKeyOperation::read_keys));
        try_join_all(read.iter().map(|selection| state.store.refresh(selection))).await?;
    }
    for _ in 0..ATTEMPTS_MAX {
        let mut play =
            TxnPlay { store: &state.store, keys: BTreeMap::new(), results: Vec::new(), bytes_read: 0 };
        let mut errors = Vec::new();
        for (op_index, operation) in operations.iter().enumerate() {
            errors.extend(play.run(operation).await?.map(|what| TxnError { op_index, what }));
            check_bytes(
                play.results.iter().map(|(key, value)| key.as_bytes().len() + value.bytes.len() + 128).sum(),
            )?;
        }
        if !errors.is_empty() {
            let mut response =
                (StatusCode::CONFLICT, json(&TxnAnswer { results: None, errors: Some(errors) }))
                    .into_response();
            response.extensions_mut().insert(super::problem::CompleteBody);
            return Ok(with_leader_headers(&state.store, response));
        }
        match play.commit().await {
            Ok(results) => {
                return Ok(with_leader_headers(
                    &state.store,
                    json(&TxnAnswer { results: Some(results), errors: None }),
                ));
            }
            Err(error) if error.is_condition_failed() => {}
            Err(error) => return Err(error.into()),
        }
    }
    Err(contended().into())
}

/// Reads the operations, and checks the client's rights to them.
fn parse(body: &[u8], grant: &Grant) -> Result<Vec<TxnKeyOperation>, Problem> {
    let bad = |what: String| {
        Problem::new(Code::BadBody, format!("expected a list of operations with `KV`: {what}"))
    };
    let operations: Vec<ConsulObject<ConsulObject<Value>>> =
        serde_json::from_slice(body).map_err(|error| bad(error.to_string()))?;
    if operations.len() > OPERATIONS_MAX {
        let detail = format!("the transaction has more than {OPERATIONS_MAX} operations");
        return Err(Problem::new(Code::ValueTooLarge, detail).with_limit(OPERATIONS_MAX as u64));
    }
    let prepare = |fields| {
        let mut operation = TxnKeyOperation::of(fields).map_err(bad)?;
        let is_read = operation.verb.starts_with("get") || operation.verb.starts_with("check");
        grant.check(if is_read { TokenScope::Read } else { TokenScope::Write })?;
        grant.check_keys(operation.key.as_bytes())?;
        let bytes = match operation.value.take() {
            Value::Null => Some(Vec::new()),
            Value::String(text) => STANDARD.decode(text.replace(['\r', '\n'], "")).ok(),
            numbers => serde_json::from_value(numbers).ok(),
        };
        operation.bytes = bytes.ok_or_else(|| bad("`Value` is not valid base64".into()))?.into();
        Ok(operation)
    };
    operations.into_iter().map(prepare).collect()
}

impl TxnKeyOperation {
    /// Refuses the fields that would have no effect, although a client means a condition or other data by them.
    fn of(ConsulObject(mut kinds): ConsulObject<ConsulObject<Value>>) -> Result<TxnKeyOperation, String> {
        let fields = kinds.remove("kv").filter(|_| kinds.is_empty());
        let ConsulObject(fields) = fields.ok_or("there are no nodes, services or checks")?;
        let operation: TxnKeyOperation =
            serde_json::from_value(fields.into_iter().collect()).map_err(|error| error.to_string())?;
        check_place("`Namespace`", operation.namespace.as_bytes(), "default")?;
        check_place("`Partition`", operation.partition.as_bytes(), "default")?;
        let verb = operation.verb.as_str();
        // The verbs for sessions fail later, in the words of Consul.
        if !operation.session.is_empty() && !matches!(verb, "lock" | "unlock" | "check-session") {
            return Err("sessions and locks need a leader; leave out `Session`".into());
        }
        if operation.index != 0 && matches!(verb, "set" | "delete" | "delete-tree") {
            return Err(format!(
                "`{verb}` does not check an `Index`; use `cas`, `delete-cas` or `check-index`"
            ));
        }
        Ok(operation)
    }

    /// The keys on whose state the operation depends.
    fn read_keys(&self) -> Option<KeySelection> {
        let is_blind = matches!(self.verb.as_str(), "set" | "delete");
        let is_prefix = self.verb.ends_with("-tree");
        (!is_blind).then(|| KeySelection { start: self.key.clone().into_bytes(), is_prefix })
    }
}

fn check_bytes(bytes: usize) -> Result<(), StoreError> {
    if bytes <= VALUES_BYTES_MAX {
        return Ok(());
    }
    Err(StoreError::new(Cause::TooLarge(VALUES_BYTES_MAX), "the transaction reads more than 8 MiB"))
}

impl TxnPlay<'_> {
    /// Plays an operation. Returns why it fails, in the words of Consul.
    async fn run(&mut self, operation: &TxnKeyOperation) -> Result<Option<String>, StoreError> {
        let TxnKeyOperation { verb, key: name, index, .. } = operation;
        if matches!(verb.as_str(), "get-tree" | "delete-tree") {
            return self.run_on_tree(name.as_bytes(), verb == "delete-tree").await.map(|()| None);
        }
        let key = match exact_key(name.as_bytes()) {
            Ok(key) => key,
            Err(_) if name.is_empty() => return Ok(Some("Must provide key".into())),
            Err(error) => return Ok(Some(error.to_string())),
        };
        let old = if matches!(verb.as_str(), "set" | "delete") { None } else { self.read(&key).await? };
        let has_index = old.as_ref().is_some_and(|old| old.index == Some(*index));
        let without_bytes = |value: TxnValue| TxnValue { bytes: Bytes::new(), ..value };
        let result = match (verb.as_str(), old) {
            ("cas", old) if !has_index && (*index != 0 || old.is_some()) => {
                return Ok(Some(format!("failed to set key {name:?}, index is stale")));
            }
            ("set" | "cas", _) => {
                let value = TxnValue {
                    bytes: operation.bytes.clone(),
                    content_type: media_type(operation.flags),
                    index: None,
                };
                self.write(&key, Some(value.clone()));
                Some(without_bytes(value))
            }
            ("delete-cas", Some(_)) if !has_index => {
                return Ok(Some(format!("failed to delete key {name:?}, index is stale")));
            }
            ("delete", _) | ("delete-cas", Some(_)) => {
                self.write(&key, None);
                None
            }
            ("delete-cas" | "check-not-exists", None) => None,
            ("get" | "get-or-empty", Some(value)) => Some(value),
            ("get-or-empty", None) => {
                Some(TxnValue { bytes: Bytes::new(), content_type: media_type(0), index: Some(0) })
            }
            ("get", None) => return Ok(Some(format!("key {name:?} doesn't exist"))),
            ("check-index", Some(value)) if has_index => Some(without_bytes(value)),
            ("check-index", Some(value)) => {
                let current = value.index.unwrap_or_default();
                return Ok(Some(format!(
                    "failed index check for key {name:?}, current modify index {current} != {index}"
                )));
            }
            ("check-index", None) => {
                return Ok(Some(format!("failed to check index, key {name:?} doesn't exist")));
            }
            ("check-not-exists", Some(_)) => return Ok(Some(format!("key {name:?} exists"))),
            ("lock" | "unlock" | "check-session", _) => {
                return Ok(Some("sessions and locks need a leader".into()));
            }
            _ => return Ok(Some(format!("unknown KV verb {verb:?}"))),
        };
        self.results.extend(result.map(|value| (key, value)));
        Ok(None)
    }

    async fn run_on_tree(&mut self, prefix: &[u8], is_delete: bool) -> Result<(), StoreError> {
        let add = |(rows, bytes): &mut (Vec<KeyRow>, usize), row: KeyRow| {
            if let Some(visit) = past_collection(&row) {
                return Ok(visit);
            }
            if row.exists() {
                *bytes += row.versions().iter().map(|version| version.size()).sum::<usize>();
                rows.push(row);
            }
            if rows.len() > STEPS_MAX {
                let text = format!("a tree in a transaction can have at most {STEPS_MAX} keys");
                return Err(StoreError::new(Cause::TooLarge(STEPS_MAX), text));
            }
            check_bytes(*bytes).map(|()| Visit::default())
        };
        for row in self.store.scan_all(KeySpan::prefix(prefix).passing_dead(), (Vec::new(), 0), add).await?.0
        {
            self.load(row)?;
        }
        let below = self.keys.iter_mut().filter(|(key, _)| key.as_bytes().starts_with(prefix));
        for (key, state) in below.filter(|(_, state)| state.value.is_some()) {
            if is_delete {
                (state.value, state.is_written) = (None, true);
            }
            self.results.extend(state.value.clone().map(|value| (key.clone(), value)));
        }
        Ok(())
    }

    async fn read(&mut self, key: &Key) -> Result<Option<TxnValue>, StoreError> {
        if !self.keys.contains_key(key) {
            let row = self.store.row(key).await?;
            if !row.exists() {
                // This fails for a collection, where the condition that the key is absent would never hold.
                self.store.live_values(key).await?;
            }
            self.load(row)?;
        }
        Ok(self.keys[key].value.clone())
    }

    /// Adds a key as it is stored, unless the transaction has used it already.
    fn load(&mut self, row: KeyRow) -> Result<(), StoreError> {
        if self.keys.contains_key(&row.key) {
            return Ok(());
        }
        let unchanged = row::tag(&row.values()?).map_or(StepCondition::Absent, StepCondition::Matches);
        let value = row.shown().map(|version| TxnValue {
            index: Some(stamp_index(version.stamp)),
            bytes: version.value,
            content_type: version.content_type,
        });
        self.bytes_read += row.key.as_bytes().len() + value.as_ref().map_or(0, |value| value.bytes.len());
        self.keys.insert(row.key, TxnKey { unchanged, value, is_written: false });
        check_bytes(self.bytes_read)
    }

    fn write(&mut self, key: &Key, value: Option<TxnValue>) {
        let unchanged = self.keys.get(key).map_or(StepCondition::None, |state| state.unchanged);
        self.keys.insert(key.clone(), TxnKey { unchanged, value, is_written: true });
    }

    async fn commit(mut self) -> Result<Vec<TxnResult>, StoreError> {
        join_all(self.keys.iter_mut().map(|(key, state)| state.spare_write(self.store, key))).await;
        let step = |(key, state): (&Key, &TxnKey)| {
            let action = match state.value.clone() {
                _ if !state.is_written => StepAction::Check,
                Some(TxnValue { bytes, content_type, .. }) => {
                    StepAction::Put { value: bytes, content_type, ttl: None }
                }
                None => StepAction::Delete,
            };
            AtomicStep { key: key.clone(), condition: state.unchanged, action }
        };
        let outcomes = self.store.atomic(self.keys.iter().map(step).collect()).await?;
        let written: BTreeMap<&Key, _> =
            self.keys.keys().zip(outcomes).map(|(key, outcome)| (key, outcome.written)).collect();
        let result = |(key, value): &(Key, TxnValue)| {
            let index = value.index.or_else(|| written[key].map(|id| stamp_index(id.stamp)));
            let index = index.or_else(|| self.keys[key].value.as_ref()?.index).unwrap_or_default();
            TxnResult { kv: ConsulEntry::new(key, &value.bytes, &value.content_type, index) }
        };
        Ok(self.results.iter().map(result).collect())
    }
}

impl TxnKey {
    /// Turns the write of an unchanged value into a check, so that the key keeps its index. A key that was read
    /// is written, because only one of two clients with the same index may succeed.
    async fn spare_write(&mut self, store: &Store, key: &Key) {
        let is_blind = self.is_written && self.unchanged == StepCondition::None;
        let Some(value) = self.value.as_mut().filter(|_| is_blind) else { return };
        let Some(version) = store.unchanged(key, &value.bytes, &value.content_type).await else { return };
        let index = stamp_index(version.stamp);
        if let Some(same) = row::tag(&[version]).map(StepCondition::Matches) {
            (value.index, self.unchanged, self.is_written) = (Some(index), same, false);
        }
    }
}

#[cfg(test)]
#[path = "consul_txn_tests.rs"]
mod tests;
