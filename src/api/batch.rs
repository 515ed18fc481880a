//! `POST /batch`: up to 1,000 operations in one request, one JSON object per line, with one outcome per line.
//!
//! Operations on the same key run in order. Each succeeds or fails on its own, unless the batch is atomic.
//! A batch runs to its end even if its client disconnects.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use axum::extract::{Request as HttpRequest, State};
use axum::http::header::CONTENT_TYPE;
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use futures_util::StreamExt;
use futures_util::future::join_all;
use schemars::JsonSchema;
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::value::RawValue;
use tokio::sync::SemaphorePermit;
use tokio::time::Instant;
use uuid::Uuid;

use super::collection_json::{ChangedElements, RequestedChange};
use super::increment;
use super::lines::{ExactBytes, NDJSON, VersionLine};
use super::media;
use super::params::{self, Params};
use super::problem::{Code, Problem};
use super::state::ApiState;
use super::write::{read_ack, read_timeout};
use super::written::WrittenVersion;
use crate::http::server::ResponseMemory;
use crate::model::steps::{AtomicStep, StepAction, StepCondition, StepOutcome};
use crate::model::{Ack, Key, Policy, Request, Version};
use crate::store::{
    Grant, NumberIncrement, PendingWrite, Store, StoreError, StoreErrorKind, TTL_MAX, TokenScope, written,
};

/// Maximum number of operations in a batch.
const OPERATIONS_MAX: usize = 1000;
/// Maximum size of a batch, in bytes.
pub const BODY_BYTES_MAX: usize = 16 << 20;
/// Number of operations that a batch gives to the node at once. The node carries them out in one turn, which costs one sync
/// of the disk.
const PART_OPERATIONS_MAX: usize = 512;
/// A part is also complete once its values have this many bytes, because the node makes several copies of them.
const PART_BYTES: usize = 2 << 20;
/// Maximum size of the values in the answer to a batch, in bytes. Further reads fail.
const VALUES_BYTES_MAX: usize = 32 << 20;
/// Number of reads of a batch that run at once. Each can return 1 MiB.
const READS_MAX: usize = 8;

/// One line of a batch.
#[derive(JsonSchema, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct BatchOperation {
    op: BatchOperationName,
    key: String,
    /// The value of a put: exactly one of `value`, `text` and `base64`. For `change`, a body of `POST /collections/{key}`.
    #[serde(default, deserialize_with = "present")]
    value: Option<Box<RawValue>>,
    text: Option<String>,
    base64: Option<String>,
    content_type: Option<String>,
    /// The number of an `add`, such as -3 or 2.5.
    #[schemars(with = "Option<f64>")]
    by: Option<Box<RawValue>>,
    ttl: Option<String>,
    if_match: Option<Uuid>,
    if_none_match: Option<String>,
}

#[derive(JsonSchema, Clone, Copy, PartialEq, Eq, Debug, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum BatchOperationName {
    Put,
    Delete,
    Get,
    Change,
    Add,
}

/// The outcome of one operation.
#[derive(JsonSchema, Serialize)]
pub struct BatchOutcome {
    index: usize,
    #[serde(skip_serializing_if = "Option::is_none")]
    key: Option<String>,
    status: u16,
    #[serde(flatten, skip_serializing_if = "Option::is_none")]
    written: Option<WrittenVersion>,
    #[serde(flatten, skip_serializing_if = "Option::is_none")]
    found: Option<VersionLine>,
    #[serde(flatten, skip_serializing_if = "Option::is_none")]
    changed: Option<ChangedElements>,
    /// The value after an `add`, unless the token may not read.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Option<f64>")]
    sum: Option<Box<RawValue>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    code: Option<&'static str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    detail: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    retryable: Option<bool>,
}

/// Reads `null` as a JSON value, not as a missing field.
fn present<'de, D: Deserializer<'de>>(from: D) -> Result<Option<Box<RawValue>>, D::Error> {
    Box::<RawValue>::deserialize(from).map(Some)
}

/// The confirmations that each write of a batch waits for.
#[derive(Clone, Copy)]
struct Confirmations {
    ack: Ack,
    timeout: Duration,
}

/// `POST /batch`
pub async fn batch(State(state): State<Arc<ApiState>>, request: HttpRequest) -> Result<Response, Problem> {
    let (parts, body) = request.into_parts();
    let params = Params::parse(parts.uri.query(), &["ack", "timeout", "atomic"])?;
    let confirmations = Confirmations { ack: read_ack(&params)?, timeout: read_timeout(&params)? };
    let is_atomic = params.switch("atomic")?;
    if is_atomic && confirmations.ack != Ack::Local {
        return Err(params::bad("an atomic batch is confirmed by one node; leave out ack".into()));
    }
    let grant = parts.extensions.get::<Arc<Grant>>().cloned().unwrap_or_else(Grant::everything);
    // The operations are a copy of the body, which is freed at once.
    let operations = {
        let bytes = media::whole_body(body).await?;
        let text =
            crate::text::decode(&bytes).map_err(|error| Problem::new(Code::BadBody, error.to_string()))?;
        parse(text.as_bytes())
    };
    if !operations.as_ref().is_ok_and(|all| !all.is_empty() && all.iter().all(BatchOperation::is_read)) {
        grant.check(TokenScope::Write)?;
    }
    let operations = operations?;
    let run = BatchRun { state: &state, is_atomic, confirmations, grant: &grant };
    let mut memory = state.limiter.response_memory();
    let lines = run.all(operations, &mut memory).await?;
    Ok(([(CONTENT_TYPE, NDJSON)], lines).into_response())
}

/// Parses all lines before any is executed, so that a malformed batch changes nothing.
fn parse(bytes: &[u8]) -> Result<Vec<BatchOperation>, Problem> {
    let mut operations = Vec::new();
    let mut start = 0;
    for (index, end) in memchr::memchr_iter(b'\n', bytes).chain([bytes.len()]).enumerate() {
        let line = &bytes[start..end];
        start = end + 1;
        if line.iter().all(u8::is_ascii_whitespace) {
            continue;
        }
        if operations.len() == OPERATIONS_MAX {
            let detail = format!("the batch has more than {OPERATIONS_MAX} operations");
            return Err(Problem::new(Code::ValueTooLarge, detail).with_limit(OPERATIONS_MAX as u64));
        }
        let is_document = matches!(line.trim_ascii(), [b'[', ..] | b"{");
        let hint = if is_document { "; a batch is one JSON object per line, without an array" } else { "" };
        let bad = |error| Problem::new(Code::BadBody, format!("line {}: {error}{hint}", index + 1));
        operations.push(serde_json::from_slice(line).map_err(bad)?);
    }
    Ok(operations)
}

/// Splits a batch into parts that run one after the other, each with at most [`PART_OPERATIONS_MAX`] operations. Within a part,
/// reads come first, then writes in order, then increments and changes of collections together. An operation that could overtake an earlier
/// one of its key starts a new part.
fn split(store: &Store, operations: Vec<BatchOperation>) -> Vec<Vec<BatchOperation>> {
    let mut parts = vec![Vec::new()];
    let mut last = BTreeMap::new();
    let mut bytes = 0;
    let is_plain_put = |it: &BatchOperation| it.op == BatchOperationName::Put && !it.goes_to_keeper(store);
    let has_order = operations.iter().all(is_plain_put);
    for operation in operations {
        // An invalid key fails later, as the outcome of its operation.
        let key = if has_order { None } else { Key::from_path(&operation.key).ok() };
        let overtakes = match key.as_ref().and_then(|key| last.get(key)) {
            None | Some((BatchOperationName::Get, _)) => false,
            Some((_, true)) => operation.is_read(),
            // Any other can take several requests.
            Some((_, false)) => true,
        };
        if overtakes
            || bytes >= PART_BYTES
            || parts.last().is_some_and(|part| part.len() == PART_OPERATIONS_MAX)
        {
            parts.push(Vec::new());
            last.clear();
            bytes = 0;
        }
        bytes += operation.value_bytes();
        last.extend(key.zip(Some((operation.op, is_plain_put(&operation)))));
        parts.last_mut().expect("there is at least one part").push(operation);
    }
    parts
}

/// A successful operation.
enum BatchResult {
    /// With the status code.
    Written(WrittenVersion, u16),
    Found(Box<VersionLine>),
    /// `None` if the token may not read.
    Changed(Option<ChangedElements>),
    /// `None` if the token may not read.
    Sum(Option<Box<RawValue>>),
}

/// A batch that is being executed.
#[derive(Clone, Copy)]
struct BatchRun<'a> {
    state: &'a ApiState,
    is_atomic: bool,
    confirmations: Confirmations,
    grant: &'a Grant,
}

impl BatchRun<'_> {
    /// Executes the operations and returns their outcomes as lines, in the same order.
    async fn all(
        self,
        operations: Vec<BatchOperation>,
        memory: &mut ResponseMemory,
    ) -> Result<Bytes, Problem> {
        if self.is_atomic {
            return self.atomically(operations).await;
        }
        let mut lines = Vec::new();
        let mut index = 0;
        for part in split(&self.state.store, operations) {
            let permit = self.state.store.reserve(part.len()).await;
            // No read of a part follows a write of its key, so the reads can come first.
            let mut reads = self.reads(&part, memory).await.into_iter();
            let mut writes = self.writes(&part, permit).await.into_iter();
            let changes = part.iter().filter(|operation| operation.op == BatchOperationName::Change);
            let changes = join_all(changes.map(|operation| self.change(operation)));
            let adds = part.iter().filter(|operation| operation.op == BatchOperationName::Add);
            let (changes, sums) =
                tokio::join!(biased; changes, join_all(adds.map(|operation| self.add(operation))));
            let mut changes = changes.into_iter();
            let mut sums = sums.into_iter();
            for operation in part {
                let result = match operation.op {
                    BatchOperationName::Get => reads.next(),
                    BatchOperationName::Put | BatchOperationName::Delete => writes.next(),
                    BatchOperationName::Change => changes.next(),
                    BatchOperationName::Add => sums.next(),
                };
                BatchOutcome::new(index, operation.key, result.expect("each has a result")).write(&mut lines);
                index += 1;
            }
        }
        lines.shrink_to_fit();
        Ok(lines.into())
    }

    /// Executes all operations or none. It fails only if nothing was changed, so that any other outcome is remembered
    /// for the batch's `Idempotency-Key`.
    async fn atomically(self, operations: Vec<BatchOperation>) -> Result<Bytes, Problem> {
        let step = |(index, operation)| self.step(operation).map_err(|problem| problem.of_operation(index));
        let steps = operations.iter().enumerate().map(step).collect::<Result<_, _>>()?;
        let outcomes: Vec<Result<_, Problem>> = match self.run_steps(steps).await {
            Ok(outcomes) => outcomes.into_iter().map(Ok).collect(),
            Err(error) if error.kind() == StoreErrorKind::Unconfirmed => {
                vec![Err(error.into()); operations.len()]
            }
            Err(error) => return Err(error.into()),
        };
        let mut lines = Vec::new();
        for (index, (operation, outcome)) in operations.into_iter().zip(outcomes).enumerate() {
            let key = &operation.key;
            let result = outcome.and_then(|outcome| match (outcome.written, outcome.values.as_slice()) {
                (_, [version]) if operation.op == BatchOperationName::Add => Ok(self.sum(version)),
                (Some(id), _) => Ok(BatchResult::Written(WrittenVersion::of(id), operation.status())),
                (None, [version]) => Ok(BatchResult::Found(Box::new(VersionLine::of(version)))),
                (None, []) => Err(Problem::new(Code::NotFound, format!("{key} has no value on this node"))),
                (None, _) => Err(Problem::new(Code::Siblings, format!("{key} has concurrent values"))),
            });
            BatchOutcome::new(index, operation.key, result).write(&mut lines);
        }
        Ok(lines.into())
    }

    /// As outside a batch, an integer can be added to a fraction.
    async fn run_steps(self, mut steps: Vec<AtomicStep>) -> Result<Vec<StepOutcome>, StoreError> {
        let store = &self.state.store;
        match store.atomic(steps.clone()).await {
            Err(error) if increment::meets_fraction(&error) => {}
            result => return result,
        }
        for step in steps.iter_mut().filter(|step| store.policy(&step.key) != Policy::Counter) {
            if let StepAction::Add(delta) = step.action {
                step.action = StepAction::AddDecimal(delta.into());
            }
        }
        store.atomic(steps).await
    }

    fn step(self, operation: &BatchOperation) -> Result<AtomicStep, Problem> {
        let action = match operation.op {
            BatchOperationName::Change => {
                return Err(Problem::new(Code::BadBody, "an atomic batch cannot have a `change`"));
            }
            BatchOperationName::Add if operation.ttl.is_some() => {
                return Err(Problem::new(Code::BadBody, "an `add` in an atomic batch cannot have a `ttl`"));
            }
            BatchOperationName::Add => match self.increment(operation)? {
                NumberIncrement::Integer(delta) => StepAction::Add(delta),
                NumberIncrement::Decimal(delta) => StepAction::AddDecimal(delta),
            },
            BatchOperationName::Get => {
                self.grant.check(TokenScope::Read)?;
                operation.check_has_no_value()?;
                StepAction::Read
            }
            BatchOperationName::Put | BatchOperationName::Delete => match self.request(operation)? {
                Request::Put { value, content_type, ttl, .. } => StepAction::Put { value, content_type, ttl },
                _ => StepAction::Delete,
            },
        };
        Ok(AtomicStep { key: self.key(operation)?, condition: operation.condition()?, action })
    }

    async fn reads(
        self,
        part: &[BatchOperation],
        memory: &mut ResponseMemory,
    ) -> Vec<Result<BatchResult, Problem>> {
        let reads: Vec<_> =
            part.iter().filter(|operation| operation.is_read()).map(|read| self.read(read)).collect();
        let (mut reads, mut results) = (futures_util::stream::iter(reads).buffered(READS_MAX), Vec::new());
        while let Some(version) = reads.next().await {
            results.push(version.and_then(|version| found(&version, memory)));
        }
        results
    }

    async fn read(self, operation: &BatchOperation) -> Result<Version, Problem> {
        let key = self.key(operation)?;
        self.grant.check(TokenScope::Read)?;
        operation.check_has_no_value()?;
        let condition = operation.condition()?;
        let version = self.state.store.read_single(&key).await?;
        let tag = version.as_ref().map(Version::uuid);
        let holds = match condition {
            StepCondition::None => true,
            StepCondition::Absent => tag.is_none(),
            StepCondition::Matches(uuid) => tag == Some(uuid),
            StepCondition::Differs(uuid) => tag != Some(uuid),
        };
        let state = || match tag {
            Some(tag) => format!("{key} has version \"{tag}\""),
            None => format!("{key} has no value"),
        };
        if !holds {
            return Err(Problem::new(Code::ConditionFailed, state()));
        }
        version.ok_or_else(|| Problem::new(Code::NotFound, state()))
    }

    /// Gives all writes to the node before it waits for one. They need no future and no timer each.
    async fn writes(
        self,
        part: &[BatchOperation],
        permit: SemaphorePermit<'_>,
    ) -> Vec<Result<BatchResult, Problem>> {
        let (store, Confirmations { ack, timeout }) = (&self.state.store, self.confirmations);
        let mut started: Vec<(Result<PendingWrite, Problem>, _)> = Vec::with_capacity(part.len());
        for operation in
            part.iter().filter(|it| matches!(it.op, BatchOperationName::Put | BatchOperationName::Delete))
        {
            let reply = async { Ok(store.start_write(self.request(operation)?).await?) };
            started.push((reply.await, operation));
        }
        // A write that goes to a keeper must not use up the quota of the calls that this node serves.
        let _permit = started.iter().all(|(_, it)| !it.goes_to_keeper(store)).then_some(permit);
        let (sent, mut results) = (Instant::now(), Vec::with_capacity(started.len()));
        for (reply, operation) in started {
            let result = async {
                let timer = |limit| tokio::time::sleep_until(sent + limit);
                let (id, acked) = written(store.finish_write(reply?, timeout, timer).await?)?;
                Ok(BatchResult::Written(WrittenVersion::of(id).acked(acked, ack), operation.status()))
            };
            results.push(result.await);
        }
        results
    }

    async fn change(self, operation: &BatchOperation) -> Result<BatchResult, Problem> {
        let (key, bad) = (self.key(operation)?, |detail: String| Problem::new(Code::BadBody, detail));
        let is_plain = operation.by.is_none() && self.is_plain(operation)?;
        let text = "a change needs `value` and can have `ttl`, but no other field and no ack";
        let value = operation.value.as_ref().filter(|_| is_plain).ok_or_else(|| bad(text.into()))?;
        let change =
            RequestedChange::parse(value.get(), params::lifetime(operation.ttl.as_deref())?).map_err(bad)?;
        let outcome = self.state.store.change_collection(&key, change).await?;
        Ok(BatchResult::Changed(self.grant.allow(TokenScope::Read).ok().map(|()| outcome.into())))
    }

    async fn add(self, operation: &BatchOperation) -> Result<BatchResult, Problem> {
        let key = self.key(operation)?;
        let delta = self.increment(operation)?;
        let lifetime = params::lifetime(operation.ttl.as_deref())?;
        Ok(self.sum(&increment::add(&self.state.store, key, delta, lifetime).await?))
    }

    fn increment(self, operation: &BatchOperation) -> Result<NumberIncrement, Problem> {
        let bad = |detail: String| Problem::new(Code::BadBody, detail);
        let is_plain = operation.value.is_none() && self.is_plain(operation)?;
        let text = "an add needs `by` and can have `ttl`, but no other field and no ack";
        let number = operation.by.as_ref().filter(|_| is_plain).ok_or_else(|| bad(text.into()))?;
        increment::parse("by", number.get()).map_err(bad)
    }

    fn sum(self, version: &Version) -> BatchResult {
        let may_read = self.grant.allow(TokenScope::Read).is_ok();
        BatchResult::Sum(serde_json::from_slice(&version.value).ok().filter(|_| may_read))
    }

    /// Whether an operation has none of the options that increments and changes of collections lack.
    fn is_plain(self, operation: &BatchOperation) -> Result<bool, Problem> {
        let has_bytes = [&operation.text, &operation.base64, &operation.content_type] != [&None; 3];
        Ok(!has_bytes
            && operation.condition()? == StepCondition::None
            && self.confirmations.ack == Ack::Local)
    }

    fn key(self, operation: &BatchOperation) -> Result<Key, Problem> {
        let key = Key::from_path(&operation.key)?;
        self.grant.check_keys(key.as_bytes())?;
        Ok(key)
    }

    /// The request for a put or a delete.
    fn request(self, operation: &BatchOperation) -> Result<Request, Problem> {
        let (key, Confirmations { ack, timeout }) = (self.key(operation)?, self.confirmations);
        operation.check_has_no_number()?;
        if operation.op == BatchOperationName::Delete {
            operation.check_has_no_value()?;
            return Ok(Request::Delete { key, condition: operation.condition()?.into(), ack, timeout });
        }
        let (value, content_type) = operation.value()?;
        self.state.store.check_size(&value)?;
        media::check_type(&content_type)?;
        if media::is_json(&content_type) {
            media::check_json(&value)?;
        }
        let ttl = operation.ttl.as_ref().map(|ttl| params::duration_within("ttl", ttl, TTL_MAX));
        let (ttl, condition) = (ttl.transpose()?, operation.condition()?.into());
        Ok(Request::Put { key, value, content_type, ttl, condition, ack, timeout })
    }
}

/// The result of a read, if the answer has room for its value.
fn found(version: &Version, memory: &mut ResponseMemory) -> Result<BatchResult, Problem> {
    // Base64 makes a value a third longer.
    let bytes = version.value.len() / 3 * 4;
    if memory.bytes() + bytes > VALUES_BYTES_MAX / 3 * 4 {
        let detail =
            "the values of this batch have more than 32 MiB together; read this key in another batch";
        return Err(Problem::new(Code::ValueTooLarge, detail).with_limit(VALUES_BYTES_MAX as u64));
    }
    memory.grow(bytes)?;
    Ok(BatchResult::Found(Box::new(VersionLine::of(version))))
}

impl BatchOutcome {
    fn write(&self, lines: &mut Vec<u8>) {
        serde_json::to_writer(&mut *lines, self).expect("our structs serialize");
        lines.push(b'\n');
    }

    fn new(index: usize, key: String, result: Result<BatchResult, Problem>) -> BatchOutcome {
        let success = BatchOutcome {
            index,
            key: Some(key),
            status: 200,
            written: None,
            found: None,
            changed: None,
            sum: None,
            code: None,
            detail: None,
            retryable: None,
        };
        match result {
            Ok(BatchResult::Written(written, status)) => {
                BatchOutcome { status, written: Some(written), ..success }
            }
            Ok(BatchResult::Found(version)) => BatchOutcome { found: Some(*version), ..success },
            Ok(BatchResult::Changed(changed)) => BatchOutcome { changed, ..success },
            Ok(BatchResult::Sum(sum)) => BatchOutcome { sum, ..success },
            Err(problem) => BatchOutcome {
                status: problem.code().status().as_u16(),
                code: Some(problem.code().name()),
                retryable: Some(problem.code().is_retryable()),
                written: problem.written().copied(),
                detail: Some(problem.detail().to_owned()),
                ..success
            },
        }
    }
}

impl BatchOperation {
    fn goes_to_keeper(&self, store: &Store) -> bool {
        !matches!(self.condition(), Ok(StepCondition::None))
            || Key::from_path(&self.key).is_ok_and(|key| store.has_majority_prefix(&key))
    }

    /// The size of the value as it was sent.
    fn value_bytes(&self) -> usize {
        let forms = [self.value.as_deref().map(RawValue::get), self.text.as_deref(), self.base64.as_deref()];
        forms.into_iter().flatten().map(str::len).sum()
    }

    fn is_read(&self) -> bool {
        self.op == BatchOperationName::Get
    }

    /// The status code if the operation succeeds.
    fn status(&self) -> u16 {
        if self.op == BatchOperationName::Delete { 204 } else { 200 }
    }

    /// The bytes of a put and their media type.
    fn value(&self) -> Result<(Bytes, String), Problem> {
        let bad = |detail| Problem::new(Code::BadBody, detail);
        let (bytes, default_type) = match (&self.value, &self.text, &self.base64) {
            (Some(json), None, None) => (json.get().as_bytes().to_vec(), media::JSON),
            (None, Some(text), None) => (text.as_bytes().to_vec(), "text/plain; charset=utf-8"),
            (None, None, Some(base64)) => {
                let bytes = ExactBytes::of_base64(base64.clone()).bytes();
                (bytes.ok_or_else(|| bad("`base64` is not valid base64"))?, "application/octet-stream")
            }
            _ => return Err(bad("a put needs exactly one of `value`, `text` and `base64`")),
        };
        let content_type = self.content_type.clone().unwrap_or_else(|| default_type.to_owned());
        Ok((bytes.into(), content_type))
    }

    fn check_has_no_number(&self) -> Result<(), Problem> {
        match self.by {
            Some(_) => Err(Problem::new(Code::BadBody, "`by` belongs to an add only")),
            None => Ok(()),
        }
    }

    fn check_has_no_value(&self) -> Result<(), Problem> {
        let has_value = self.value.is_some()
            || self.text.is_some()
            || self.base64.is_some()
            || self.content_type.is_some()
            || self.ttl.is_some();
        if !has_value {
            return self.check_has_no_number();
        }
        let detail = "`value`, `text`, `base64`, `content_type` and `ttl` belong to a put only";
        Err(Problem::new(Code::BadBody, detail))
    }

    fn condition(&self) -> Result<StepCondition, Problem> {
        match (self.if_match, self.if_none_match.as_deref()) {
            (None, None) => Ok(StepCondition::None),
            (Some(uuid), None) => Ok(StepCondition::Matches(uuid)),
            (None, Some("*")) => Ok(StepCondition::Absent),
            (None, Some(text)) => {
                let bad = |_| Problem::new(Code::BadBody, "`if_none_match` must be `*` or a uuid");
                Ok(StepCondition::Differs(text.parse().map_err(bad)?))
            }
            (Some(_), Some(_)) => {
                Err(Problem::new(Code::BadBody, "use either `if_match` or `if_none_match`, not both"))
            }
        }
    }
}

#[cfg(test)]
#[path = "batch_tests.rs"]
mod tests;
