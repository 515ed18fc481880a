//! `GET /changes`: the keys that changed since a cursor, as a long poll or as server-sent events.
//!
//! [`crate::protocol::changes`] finds the changes after a cursor. The node keeps only a cursor for each client, no
//! queue. A slow client gets the latest state of the keys that it missed. After a disconnect, a client resumes from
//! its last `id` at any node. It may get some changes twice, and misses none.

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use axum::extract::{Request as HttpRequest, State};
use axum::http::{HeaderName, HeaderValue};
use axum::response::sse::{Event, KeepAlive, Sse};
use axum::response::{IntoResponse, Response};
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use bytes::Bytes;
use schemars::JsonSchema;
use serde::Serialize;
use tokio::sync::watch;

use super::lines::{EVENT_STREAM, VersionLine, accepts};
use super::media::json;
use super::params::{self, Params};
use super::partition_cursors::PartitionCursors;
use super::problem::{Code, Problem, single_header};
use super::records;
use super::state::{ApiState, unexpected};
use crate::model::{Key, PartitionChanges, PartitionId, Policy, Reply, Request, Version};
use crate::protocol::changes::{self, ChangeCursor, ChangeStep, Look, StepBounds};
use crate::protocol::conflict::order;
use crate::protocol::conflict::view;
use crate::storage::rows::Record;

/// Maximum number of keys in one answer, or between two event ids.
pub const KEYS_MAX: usize = 500;
/// An answer ends once its values have this many bytes.
const BYTES_MAX: usize = 2 << 20;
/// The same limit for one step of an event stream. It is smaller, because the events stay in memory while the client
/// does not read.
pub const STEP_BYTES_MAX: usize = 64 << 10;
/// Maximum waiting time of a poll.
const WAIT_MAX: Duration = Duration::from_secs(60);
/// Minimum interval between two steps of a stream, so that a busy node sends several changes together.
const PAUSE: Duration = Duration::from_millis(20);
/// Maximum interval between two reads of the disk, even if no notification about new data arrives.
const LOOK_INTERVAL_MAX: Duration = Duration::from_secs(5);
/// Interval between two looks at the partitions of other nodes.
const PARTITIONS_INTERVAL: Duration = Duration::from_millis(100);
/// Time that a node has to catch up with a cursor from another node, before the client has to start over.
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(10);
/// Asks for a cursor only.
pub const NO_KEYS: StepBounds = StepBounds { keys_max: 0, bytes_max: 0 };
/// Interval of comments on an idle stream, so that both ends notice a dead connection.
const KEEP_ALIVE: Duration = Duration::from_secs(15);

const LAST_EVENT_ID: HeaderName = HeaderName::from_static("last-event-id");
/// Tells nginx not to buffer the response, which would delay events forever.
const BUFFERING: HeaderName = HeaderName::from_static("x-accel-buffering");

/// `GET /changes`
pub async fn changes(State(state): State<Arc<ApiState>>, request: HttpRequest) -> Result<Response, Problem> {
    let (parts, _) = request.into_parts();
    let params = Params::parse(parts.uri.query(), &["since", "prefix", "wait", "limit"])?;
    let prefix = params::key_part(&params, "prefix")?.unwrap_or_default();
    let since = match single_header(&parts.headers, &LAST_EVENT_ID)? {
        Some(id) => Some(id),
        None => params.text("since")?,
    };
    let cursor = state.cursor(since, &prefix).await?;
    let is_stream = accepts(&parts.headers, EVENT_STREAM);
    let bytes_max = if is_stream { STEP_BYTES_MAX } else { BYTES_MAX };
    let bounds = StepBounds { keys_max: params::limit(&params, KEYS_MAX, KEYS_MAX)?, bytes_max };
    let watch = ChangeWatch::new(state, cursor, prefix, bounds);
    if is_stream {
        Ok(watch.stream())
    } else {
        watch.poll(params.duration("wait", WAIT_MAX)?.unwrap_or_default()).await
    }
}

impl ApiState {
    /// The cursor at which a client starts: its own, the current state (`now`), or the beginning.
    async fn cursor(self: &Arc<ApiState>, since: Option<&str>, prefix: &[u8]) -> Result<FeedCursor, Problem> {
        let bad = || {
            let detail = "the cursor must be `next` of an earlier answer, an event id, or `now`";
            Problem::new(Code::BadCursor, detail)
        };
        let given = since.filter(|since| !matches!(*since, "" | "now"));
        let given = given.map(|text| URL_SAFE_NO_PAD.decode(text).map_err(|_| bad())).transpose()?;
        if self.is_partitioned() {
            let (mut partitions, has_others) = self.app.info.placement.below(prefix);
            partitions.extend(has_others.then_some(PartitionId::UNPLACED));
            let start = match given {
                // The cursor is older than the placement rules. Each partition has a part of the old change log.
                Some(bytes) if changes::decode(&bytes).is_some() => {
                    let cursors = partitions.iter().map(|id| (*id, Bytes::from(bytes.clone()))).collect();
                    PartitionCursors { cursors }
                }
                Some(bytes) => {
                    let known = PartitionCursors::decode(&bytes).ok_or_else(bad)?;
                    PartitionCursors::for_partitions(&partitions, known)
                }
                None => PartitionCursors::for_partitions(&partitions, PartitionCursors::default()),
            };
            return Ok(FeedCursor::Partitions(match since {
                Some("now") => start.after(&self.changes_after(&start, NO_KEYS, false).await?),
                _ => start,
            }));
        }
        Ok(FeedCursor::Whole(match given {
            Some(bytes) => changes::decode(&bytes).ok_or_else(bad)?,
            None if since == Some("now") => self.scan(|state| state.snapshot(changes::now)).await?,
            None => ChangeCursor::default(),
        }))
    }

    /// Asks the nodes that hold the partitions for their changes.
    pub(super) async fn changes_after(
        &self,
        cursors: &PartitionCursors,
        bounds: StepBounds,
        is_partial: bool,
    ) -> Result<Vec<PartitionChanges>, Problem> {
        let small = |number: usize| u32::try_from(number).unwrap_or(u32::MAX);
        let after = cursors.cursors.clone();
        let (keys_max, bytes_max) = (small(bounds.keys_max), small(bounds.bytes_max));
        let request = Request::Changes { after, keys_max, bytes_max, is_partial };
        match self.ask(request, Duration::ZERO).await? {
            Reply::Changes(changes) => Ok(changes),
            other => Err(unexpected(&other)),
        }
    }
}

/// The changes of all keys with a prefix, for other protocols.
pub struct KeyChanges(ChangeWatch);

impl KeyChanges {
    /// The changes from now on.
    ///
    /// # Errors
    /// The disk failed, or no node serves some of the keys.
    pub async fn from_now(state: &Arc<ApiState>, prefix: &[u8]) -> Result<KeyChanges, Problem> {
        let cursor = state.cursor(Some("now"), prefix).await?;
        let bounds = StepBounds { keys_max: KEYS_MAX, bytes_max: STEP_BYTES_MAX };
        let watch = ChangeWatch::new(Arc::clone(state), cursor, prefix.to_vec(), bounds);
        Ok(KeyChanges(ChangeWatch { is_partial: true, ..watch }))
    }

    /// Waits for the next changes. Those of unreachable partitions come later. Returns none if some may have been missed. If the
    /// caller stops waiting, nothing is lost.
    ///
    /// # Errors
    /// The disk failed, or this node stops.
    pub async fn next(&mut self) -> Result<Vec<(Key, Record)>, Problem> {
        let watch = &mut self.0;
        loop {
            if watch.is_reset {
                watch.cursor = watch.state.cursor(Some("now"), &watch.prefix).await?;
                watch.is_reset = false;
                return Ok(Vec::new());
            }
            let step = watch.look().await?;
            let is_end = step.as_ref().is_none_or(|step| step.is_whole);
            let changes = step.unwrap_or_default().changes.into_iter();
            let changes: Vec<_> =
                changes.filter(|(key, _)| key.as_bytes().starts_with(&watch.prefix)).collect();
            if !changes.is_empty() {
                return Ok(changes);
            }
            if is_end && !watch.wait(LOOK_INTERVAL_MAX).await {
                return Err(Problem::new(Code::Draining, "this node is stopping; continue at another node"));
            }
        }
    }
}

/// How far a client has followed the changes.
#[derive(Clone, PartialEq, Eq, Debug)]
enum FeedCursor {
    /// In the change log of a node that holds every key.
    Whole(ChangeCursor),
    /// In each partition.
    Partitions(PartitionCursors),
}

impl FeedCursor {
    fn encode(&self) -> String {
        URL_SAFE_NO_PAD.encode(match self {
            FeedCursor::Whole(cursor) => changes::encode(cursor),
            FeedCursor::Partitions(cursors) => cursors.encode(),
        })
    }

    /// The beginning.
    fn restart(&mut self) {
        match self {
            FeedCursor::Whole(cursor) => *cursor = ChangeCursor::default(),
            FeedCursor::Partitions(cursors) => {
                cursors.cursors.iter_mut().for_each(|(_, cursor)| *cursor = Bytes::new());
            }
        }
    }
}

/// Combines the changes of several partitions. A client cannot go on while one of them is behind. Otherwise, it would never
/// start over while the others change all the time, and would miss the changes of this one.
fn step_of(parts: Vec<PartitionChanges>) -> Look {
    if parts.iter().any(|part| part.cursor.is_none()) {
        return Look::Behind;
    }
    let is_whole = parts.iter().all(|part| part.is_whole);
    let changes = parts.into_iter().flat_map(|part| part.changes).map(records::stored).collect();
    Look::Step(ChangeStep { changes, is_whole, ..ChangeStep::default() })
}

/// A client that follows the changes.
struct ChangeWatch {
    state: Arc<ApiState>,
    cursor: FeedCursor,
    prefix: Vec<u8>,
    bounds: StepBounds,
    /// Whether the changes of unreachable partitions may come later than others.
    is_partial: bool,
    turns: watch::Receiver<u64>,
    /// Whether the client has to discard its state. The next answer says so.
    is_reset: bool,
    /// Whether the client was told that it is up to date, by the event `live`.
    is_live: bool,
    /// Time for which this node has been behind the client's cursor.
    behind: Duration,
    /// Time to wait before the next events.
    pause: Duration,
}

impl ChangeWatch {
    fn new(state: Arc<ApiState>, cursor: FeedCursor, prefix: Vec<u8>, bounds: StepBounds) -> ChangeWatch {
        let turns = state.app.notifier.listen();
        ChangeWatch {
            state,
            cursor,
            prefix,
            bounds,
            is_partial: false,
            turns,
            is_reset: false,
            is_live: false,
            behind: Duration::ZERO,
            pause: Duration::ZERO,
        }
    }

    /// The next changes, or `None` if this node has to catch up with the cursor first.
    async fn look(&mut self) -> Result<Option<ChangeStep>, Problem> {
        self.turns.mark_unchanged();
        let bounds = self.bounds;
        let look = match self.cursor.clone() {
            FeedCursor::Whole(cursor) => {
                let look =
                    move |state: &ApiState| state.snapshot(|store| changes::look(store, &cursor, bounds));
                let look = self.state.scan(look).await?;
                if let Look::Step(step) = &look {
                    self.cursor = FeedCursor::Whole(step.cursor.clone());
                }
                look
            }
            FeedCursor::Partitions(cursors) => {
                let parts = self.state.changes_after(&cursors, bounds, self.is_partial).await?;
                let next = cursors.after(&parts);
                let look = step_of(parts);
                if let Look::Step(_) = &look {
                    self.cursor = FeedCursor::Partitions(next);
                }
                look
            }
        };
        match look {
            Look::Step(step) => {
                self.behind = Duration::ZERO;
                Ok(Some(step))
            }
            Look::Behind if self.behind < CATCH_UP_TIMEOUT => Ok(None),
            Look::Behind => {
                // This node may never get some versions that the cursor covers, so the client has to start over.
                self.is_reset = true;
                self.cursor.restart();
                self.behind = Duration::ZERO;
                Ok(None)
            }
        }
    }

    /// Waits for new durable data, for at most `time`. Returns false if the node stops.
    async fn wait(&mut self, time: Duration) -> bool {
        let began = self.state.app.clock.now().mono;
        let shutdown = self.state.app.shutdown.clone();
        let other_nodes = matches!(self.cursor, FeedCursor::Partitions(_));
        let goes_on = tokio::select! {
            biased;
            () = shutdown.cancelled() => false,
            // Turns of this node say nothing about the partitions of others.
            () = tokio::time::sleep(time.min(PARTITIONS_INTERVAL)), if other_nodes => true,
            _ = tokio::time::timeout(time.min(LOOK_INTERVAL_MAX), self.turns.changed()), if !other_nodes => true,
        };
        self.behind += self.state.app.clock.now().mono.since(began);
        goes_on
    }

    fn documents(&self, step: ChangeStep) -> Vec<ChangedKey> {
        let changes = step.changes.into_iter();
        changes
            .filter(|(key, _)| key.as_bytes().starts_with(&self.prefix))
            .map(|(key, record)| ChangedKey::of(self.state.app.info.policies.of(&key), &key, record))
            .collect()
    }

    /// Answers with the next changes, or with none after `wait`.
    async fn poll(mut self, wait: Duration) -> Result<Response, Problem> {
        let began = self.state.app.clock.now().mono;
        loop {
            let left = wait.saturating_sub(self.state.app.clock.now().mono.since(began));
            let step = self.look().await?;
            let more = step.as_ref().is_some_and(|step| !step.is_whole);
            let is_caught_up = step.is_some();
            let changes = step.map(|step| self.documents(step)).unwrap_or_default();
            if !changes.is_empty() || more || left.is_zero() || self.is_reset && is_caught_up {
                let next = self.cursor.encode();
                return Ok(json(&ChangesPage { changes, next, more, reset: self.is_reset }));
            }
            if !self.wait(left).await {
                return Err(Problem::new(Code::Draining, "this node is stopping; continue at another node"));
            }
        }
    }

    /// Sends events until the client disconnects or the node stops.
    fn stream(self) -> Response {
        let events = futures_util::stream::unfold(Some(self), |watch| async {
            let mut watch = watch?;
            match watch.events().await {
                Ok(Some(events)) => Some((events, Some(watch))),
                Ok(None) => None,
                Err(problem) => {
                    let event = Event::default().event("error").data(problem.to_string());
                    Some((vec![event], None))
                }
            }
        });
        let events = futures_util::StreamExt::flat_map(events, |events| {
            futures_util::stream::iter(events.into_iter().map(Ok::<_, Infallible>))
        });
        let sse = Sse::new(events).keep_alive(KeepAlive::new().interval(KEEP_ALIVE));
        ([(BUFFERING, HeaderValue::from_static("no"))], sse).into_response()
    }

    /// The next events, or `None` if the node stops.
    async fn events(&mut self) -> Result<Option<Vec<Event>>, Problem> {
        // Events count against the memory for responses only once they are returned, so none may exist during the pause.
        tokio::time::sleep(self.pause).await;
        loop {
            let before = self.cursor.clone();
            let Some(step) = self.look().await? else {
                if !self.wait(LOOK_INTERVAL_MAX).await {
                    return Ok(None);
                }
                continue;
            };
            let (is_whole, mut events) = (step.is_whole, Vec::new());
            if std::mem::take(&mut self.is_reset) {
                self.is_live = false;
                events.push(Event::default().event("reset").data("{}"));
            }
            for change in self.documents(step) {
                let data = serde_json::to_string(&change).expect("our structs serialize");
                events.push(Event::default().event(change.kind).data(data));
            }
            if self.cursor != before {
                // Only the last event of a step carries the new cursor. A step without changes sends one event that
                // only has the cursor.
                let id = self.cursor.encode();
                let last = events.pop().unwrap_or_default();
                events.push(last.id(id));
            }
            if is_whole && !std::mem::replace(&mut self.is_live, true) {
                // The event has a cursor, so that a client that disconnects before the first change can resume from
                // here.
                events.push(Event::default().event("live").data("{}").id(self.cursor.encode()));
            }
            if !events.is_empty() {
                self.pause = if is_whole { PAUSE } else { Duration::ZERO };
                return Ok(Some(events));
            }
            if !self.wait(LOOK_INTERVAL_MAX).await {
                return Ok(None);
            }
        }
    }
}

/// The answer to a poll.
#[derive(JsonSchema, Serialize)]
pub struct ChangesPage {
    changes: Vec<ChangedKey>,
    /// The cursor for the next poll.
    next: String,
    /// Whether further changes are available already.
    more: bool,
    /// Whether the client has to discard its state, because this node could not continue from its cursor.
    reset: bool,
}

/// The current state of a key that changed.
#[derive(JsonSchema, Serialize)]
pub struct ChangedKey {
    key: String,
    #[serde(rename = "type")]
    kind: &'static str,
    #[serde(flatten)]
    version: Option<VersionLine>,
    /// All versions of a key in conflict.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    versions: Vec<VersionLine>,
}

impl ChangedKey {
    fn of(policy: Policy, key: &Key, record: Record) -> ChangedKey {
        let key = key.to_string();
        let deleted = ChangedKey { key, kind: "delete", version: None, versions: Vec::new() };
        if record == Record::Corrupt {
            return ChangedKey { kind: Code::CorruptRecord.name(), ..deleted };
        }
        let versions = record.versions();
        if let Some(heads) = view::conflict(policy, versions) {
            let is_head = |version: &&Version| heads.iter().any(|head| head.dot == version.dot);
            let heads = versions.iter().filter(is_head);
            return ChangedKey {
                kind: "conflict",
                versions: heads.map(VersionLine::of).collect(),
                ..deleted
            };
        }
        // Expired values are included, so that a client that reads a change late still sees what was written.
        let values = view::values(policy, versions, 0);
        match values.as_slice() {
            [] => {
                let last = order::greatest(versions).cloned();
                let tombstone = last.map(|last| Version { tombstone: true, value: Bytes::new(), ..last });
                ChangedKey { version: tombstone.as_ref().map(VersionLine::of), ..deleted }
            }
            [value] => ChangedKey { kind: "put", version: Some(VersionLine::of(value)), ..deleted },
            values => ChangedKey {
                kind: "conflict",
                versions: values.iter().map(VersionLine::of).collect(),
                ..deleted
            },
        }
    }
}

#[cfg(test)]
#[path = "changes_tests.rs"]
mod tests;
