//! `GET /changes`: the keys that changed since a cursor, as a long poll or as server-sent events.
//!
//! After a disconnect, a client resumes from its last `id` at any node. It may get some changes twice. It misses none,
//! or is told to start over.

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use axum::extract::{Request as HttpRequest, State};
use axum::http::{HeaderName, HeaderValue};
use axum::response::sse::{Event, KeepAlive, Sse};
use axum::response::{IntoResponse, Response};
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use schemars::JsonSchema;
use serde::Serialize;

use super::lines::{EVENT_STREAM, VersionLine, accepts};
use super::media::json;
use super::params::{self, Params};
use super::problem::{Code, Problem, single_header};
use super::state::ApiState;
use crate::model::{Instant, Key};
use crate::store::{
    FeedCursor, FeedFollower, FeedStep, KeyRow, LatestState, SMALL_STEP, StepBounds, invalid_cursor,
};

/// Maximum number of keys in one answer, or between two event ids.
pub const KEYS_MAX: usize = crate::store::FEED_KEYS_MAX;
/// An answer ends once its values have this many bytes.
const BYTES_MAX: usize = 2 << 20;
/// Maximum waiting time of a poll.
const WAIT_MAX: Duration = Duration::from_secs(60);
/// Minimum interval between two steps of a stream, so that a busy node sends several changes together.
const PAUSE: Duration = Duration::from_millis(20);
/// Interval of comments on an idle stream, so that both ends notice a dead connection.
const KEEP_ALIVE: Duration = Duration::from_secs(15);

const LAST_EVENT_ID: HeaderName = HeaderName::from_static("last-event-id");
/// Tells nginx not to buffer the response, which would delay events forever.
const BUFFERING: HeaderName = HeaderName::from_static("x-accel-buffering");

/// `GET /changes`
pub async fn changes(State(state): State<Arc<ApiState>>, request: HttpRequest) -> Result<Response, Problem> {
    let (parts, _) = request.into_parts();
    let params = Params::parse(parts.uri.query(), &["since", "prefix", "wait", "limit", "collections"])?;
    let prefix = params::key_part(&params, "prefix")?.unwrap_or_default();
    let since = match single_header(&parts.headers, &LAST_EVENT_ID)?.filter(|id| !id.is_empty()) {
        Some(id) => Some(id),
        None => params.text("since")?,
    };
    let wait = params.duration("wait", WAIT_MAX)?.unwrap_or_default();
    let is_stream = accepts(&parts.headers, EVENT_STREAM);
    let bytes_max = if is_stream { SMALL_STEP.bytes_max } else { BYTES_MAX };
    let bounds = StepBounds { keys_max: params::limit(&params, KEYS_MAX, KEYS_MAX)?, bytes_max };
    let feed = match since.unwrap_or_default() {
        "now" => state.store.feed_from_now(&prefix, bounds).await?,
        text => {
            let cursor = URL_SAFE_NO_PAD.decode(text).map_err(|_| invalid_cursor())?;
            state.store.feed(&prefix, &cursor, bounds).await?
        }
    };
    let has_collections = params.switch("collections")?;
    let watch = ChangeWatch {
        state,
        sent: feed.position().clone(),
        follower: FeedFollower::new(feed),
        has_collections,
        is_live: false,
        pause: Duration::ZERO,
        cursor_due: Instant::default(),
    };
    if is_stream {
        // A node that cannot follow the changes yet says so before the stream begins.
        watch.state.store.check_filled(&prefix)?;
        Ok(watch.stream())
    } else {
        watch.poll(wait).await
    }
}

/// A client that follows the changes.
struct ChangeWatch {
    state: Arc<ApiState>,
    follower: FeedFollower,
    has_collections: bool,
    /// Whether the client was told that it is up to date, by the event `live`.
    is_live: bool,
    /// Time to wait before the next events.
    pause: Duration,
    /// The position of the last event with a cursor.
    sent: FeedCursor,
    /// The earliest time at which a client that is up to date gets a cursor without a change.
    cursor_due: Instant,
}

impl ChangeWatch {
    /// Waits for new durable data, for at most `time`. Returns false if the node stops.
    async fn wait(&mut self, time: Duration) -> bool {
        self.state
            .app
            .shutdown
            .run_until_cancelled(self.follower.wait(time))
            .await
            .is_some_and(|waited| waited.is_ok())
    }

    /// Collections come last, because the same step can have deleted a plain value of their key.
    fn changed_keys(&self, step: &FeedStep) -> Vec<ChangedKey> {
        let collection = |key: Key| ChangedKey {
            key: key.to_string(),
            kind: "collection",
            version: None,
            versions: Vec::new(),
        };
        let collections = if self.has_collections { step.collections() } else { Vec::new() };
        step.rows.iter().map(ChangedKey::of).chain(collections.into_iter().map(collection)).collect()
    }

    async fn cursor(&mut self) -> Result<String, Problem> {
        Ok(URL_SAFE_NO_PAD.encode(self.follower.cursor().await?))
    }

    /// Answers with the next changes, or with none after `wait`.
    async fn poll(mut self, wait: Duration) -> Result<Response, Problem> {
        let ends = self.state.app.clock.now().mono + wait;
        loop {
            let left = ends.since(self.state.app.clock.now().mono);
            let step = self
                .follower
                .look()
                .await?
                .map(|step| (self.changed_keys(&step), !step.is_whole, step.is_reset));
            let (changes, more, reset) = step.unwrap_or_default();
            if !changes.is_empty() || more || reset || left.is_zero() {
                return Ok(json(&ChangesPage { changes, next: self.cursor().await?, more, reset }));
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
            let Some(step @ FeedStep { is_whole, is_reset, .. }) = self.follower.look().await? else {
                if !self.wait(Duration::MAX).await {
                    return Ok(None);
                }
                continue;
            };
            let mut events = Vec::new();
            if is_reset {
                self.is_live = false;
                // A client that disconnects after this event has discarded its state.
                let id = URL_SAFE_NO_PAD.encode(self.follower.feed().first_cursor());
                events.push(Event::default().event("reset").data("{}").id(id));
            }
            let mut changes: Vec<Event> = self.changed_keys(&step).iter().map(ChangedKey::event).collect();
            let now = self.state.app.clock.now().mono;
            let has_moved = *self.follower.feed().position() != self.sent;
            let is_cursor_due = !changes.is_empty() || !is_whole || now >= self.cursor_due;
            if is_reset || has_moved && is_cursor_due {
                // Only the last event of a step carries the new cursor. A step without changes sends one event that
                // only has the cursor.
                let last = changes.pop().unwrap_or_default();
                changes.push(last.id(self.cursor().await?));
                self.sent.clone_from(self.follower.feed().position());
                self.cursor_due = now + self.state.store.cursor_interval();
            }
            events.append(&mut changes);
            if is_whole && !std::mem::replace(&mut self.is_live, true) {
                // The event has a cursor, so that a client that disconnects before the first change can resume from
                // here.
                events.push(Event::default().event("live").data("{}").id(self.cursor().await?));
            }
            if !events.is_empty() {
                self.pause = if is_whole { PAUSE } else { Duration::ZERO };
                return Ok(Some(events));
            }
            let time = if has_moved { self.cursor_due.since(now) } else { Duration::MAX };
            if !self.wait(time).await {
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
    fn of(row: &KeyRow) -> ChangedKey {
        let (kind, version, versions) = match row.latest_state() {
            LatestState::Value(version) => ("put", Some(version), Vec::new()),
            LatestState::Gone(tombstone) => ("delete", tombstone, Vec::new()),
            LatestState::Conflict(versions) => ("conflict", None, versions),
            LatestState::Corrupt => (Code::CorruptRecord.name(), None, Vec::new()),
        };
        let versions = versions.iter().map(VersionLine::of).collect();
        ChangedKey {
            key: row.key.to_string(),
            kind,
            version: version.as_ref().map(VersionLine::of),
            versions,
        }
    }

    fn event(&self) -> Event {
        Event::default().event(self.kind).data(serde_json::to_string(self).expect("our structs serialize"))
    }
}

#[cfg(test)]
#[path = "changes_tests.rs"]
mod tests;
