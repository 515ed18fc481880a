//! `GET /events`: the node's events, such as membership changes and timestamp collisions, as a list or as
//! server-sent events.
//!
//! The last [`crate::driver::EVENTS_KEPT_MAX`] events since the node's start are kept in memory. A client
//! that reads too slowly learns how many events it missed. Ids grow across restarts, so an id of an earlier process
//! hides no event of this one.

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use axum::extract::{Request as HttpRequest, State};
use axum::http::{HeaderName, HeaderValue};
use axum::response::sse::{Event, KeepAlive, Sse};
use axum::response::{IntoResponse, Response};
use schemars::JsonSchema;
use serde::Serialize;

use super::lines::{EVENT_STREAM, accepts};
use super::media::json;
use super::params::{self, Params};
use super::problem::{Problem, single_header};
use super::state::ApiState;
use crate::driver::{DurableNotifier, ReportedEvent};
use crate::node::Level;

/// Interval of comments on an idle stream, so that both ends notice a dead connection.
const KEEP_ALIVE: Duration = Duration::from_secs(15);
/// Maximum number of events prepared at once for a stream.
const EVENTS_MAX: usize = 100;

const LAST_EVENT_ID: HeaderName = HeaderName::from_static("last-event-id");
/// Tells nginx not to buffer the response, which would delay events forever.
const BUFFERING: HeaderName = HeaderName::from_static("x-accel-buffering");

/// One event.
#[derive(JsonSchema, Serialize)]
#[schemars(rename = "Event")]
pub struct EventDocument {
    id: u64,
    timestamp: u64,
    level: &'static str,
    event: &'static str,
    text: String,
}

/// The events after `since`, the oldest first.
#[derive(JsonSchema, Serialize)]
pub struct Events {
    events: Vec<EventDocument>,
    /// The `since` of the next request.
    next: u64,
    /// Number of events after `since` that are no longer kept.
    missed: u64,
}

/// `GET /events`
pub async fn events(State(state): State<Arc<ApiState>>, request: HttpRequest) -> Result<Response, Problem> {
    let (parts, _) = request.into_parts();
    let params = Params::parse(parts.uri.query(), &["since", "event"])?;
    let since = match single_header(&parts.headers, &LAST_EVENT_ID)?.filter(|id| !id.is_empty()) {
        Some(id) => Some(id.to_owned()),
        None => params.text("since")?.map(str::to_owned),
    };
    let since = match since.as_deref() {
        None => 0,
        Some("now") => state.app.notifier.events_after(u64::MAX, 0).next,
        Some(text) => {
            let bad = |_| params::bad(format!("since={text} must be an event id or `now`"));
            text.parse::<u64>().map_err(bad)?.saturating_sub(id_base(&state))
        }
    };
    let only = params.text("event")?.map(str::to_owned);
    if accepts(&parts.headers, EVENT_STREAM) {
        return Ok(EventWatch { state, since, only }.stream());
    }
    let noticed = state.app.notifier.events_after(since, usize::MAX);
    let missed = noticed.missed;
    let next = id_base(&state) + noticed.next;
    let events = noticed
        .events
        .into_iter()
        .map(|(id, event)| document(id_base(&state) + id, event))
        .filter(|event| is_wanted(&only, event))
        .collect();
    Ok(json(&Events { events, next, missed }))
}

/// The id before the first event of this process: its start in microseconds since 1970, which JavaScript can represent.
fn id_base(state: &ApiState) -> u64 {
    state.started.0 * 1000
}

/// A client that follows the events.
struct EventWatch {
    state: Arc<ApiState>,
    since: u64,
    /// The name of the events to send; `None` for all events.
    only: Option<String>,
}

impl EventWatch {
    fn stream(self) -> Response {
        let events = futures_util::stream::unfold(self, |mut watch| async {
            let events = watch.next().await?;
            Some((events, watch))
        });
        let events = futures_util::StreamExt::flat_map(events, |events| {
            futures_util::stream::iter(events.into_iter().map(Ok::<_, Infallible>))
        });
        let sse = Sse::new(events).keep_alive(KeepAlive::new().interval(KEEP_ALIVE));
        ([(BUFFERING, HeaderValue::from_static("no"))], sse).into_response()
    }

    /// The next events, or `None` if the node stops.
    async fn next(&mut self) -> Option<Vec<Event>> {
        let notifier: &DurableNotifier = &self.state.app.notifier;
        let mut news = notifier.listen_to_events();
        loop {
            news.mark_unchanged();
            let noticed = notifier.events_after(self.since, EVENTS_MAX);
            self.since = noticed.next;
            let has_more = noticed.events.len() == EVENTS_MAX;
            let mut events = Vec::new();
            if noticed.missed > 0 {
                events
                    .push(Event::default().event("missed").data(format!("{{\"count\":{}}}", noticed.missed)));
            }
            for event in noticed
                .events
                .into_iter()
                .map(|(id, event)| document(id_base(&self.state) + id, event))
                .filter(|event| is_wanted(&self.only, event))
            {
                let data = serde_json::to_string(&event).expect("our structs serialize");
                events.push(Event::default().event(event.event).id(event.id.to_string()).data(data));
            }
            if !events.is_empty() {
                return Some(events);
            }
            if has_more {
                continue;
            }
            tokio::select! {
                biased;
                () = self.state.app.shutdown.cancelled() => return None,
                changed = news.changed() => changed.ok()?,
            }
        }
    }
}

fn is_wanted(only: &Option<String>, event: &EventDocument) -> bool {
    only.as_ref().is_none_or(|name| name == event.event)
}

fn document(id: u64, noticed: ReportedEvent) -> EventDocument {
    let ReportedEvent { at, event } = noticed;
    let level = match event.level {
        Level::Info => "info",
        Level::Warn => "warn",
        Level::Error => "error",
    };
    EventDocument { id, timestamp: at.0, level, event: event.name, text: event.text }
}

#[cfg(test)]
#[path = "events_tests.rs"]
mod tests;
