//! The events that led to a violation: the life of its key, and the resyncs, garbage collections, clocks and faults
//! around it.

use std::time::Duration;

use super::recording::{HeldVersions, RecordedEvent, RecordedRequest, Recording};
use crate::check::Violation;
use crate::check::version_names::seconds;

/// Maximum number of lines about the writes of the key. With those about its versions, there are twice as many.
const KEY_LINES_MAX: usize = 6;
/// Maximum number of lines about wrong clocks, and about each kind of other causes.
const CAUSE_LINES_MAX: usize = 3;
/// A clock is wrong if it differs from true time by this many milliseconds.
const CLOCK_ERROR_MIN: u64 = 200;
/// Log events that can remove versions or members, by the beginnings of their names. Each list is one kind of cause.
const CAUSES: [&[&str]; 3] = [
    &["resync", "member-left", "member-forgotten", "replica-dropped", "bootstrap-started", "record-corrupt"],
    &["disk: wipe", "disk: restore", "disk: clone", "disk: rot"],
    &["garbage-collected", "history-truncated"],
];

/// One line of a story.
#[derive(Clone, Debug)]
pub(super) struct StoryLine {
    pub at: Duration,
    pub text: String,
}

/// At most `lines_max` events before a violation, in the order of their times.
pub(super) fn story(violation: &Violation, recording: &Recording, lines_max: usize) -> Vec<StoryLine> {
    let mut lines = key_lines(violation, recording);
    // The violation may be noticed long after the last change of its key.
    let center = lines.last().map_or(violation.at, |line| line.at);
    let healed = recording.events.iter().find(|event| event.what == "phase").map(|event| event.at);
    let nearest = |is_wanted: &dyn Fn(&RecordedEvent) -> bool, count| {
        let events = recording.events.iter().filter(|event| event.at <= violation.at && is_wanted(event));
        let mut events: Vec<_> = events.collect();
        events.sort_by_key(|event| event.at.abs_diff(center));
        events.into_iter().take(count).map(|event| event_line(event, recording)).collect::<Vec<_>>()
    };
    let key = violation.key.as_ref().and_then(|key| recording.key_index(key));
    // Each node that sees a collision logs it, and would displace the result of the vote.
    let is_decision = |event: &RecordedEvent| {
        let text = without_level(event);
        let is_own = key.is_some() && recording.key_of(event) == key && !text.starts_with("collision: ");
        is_own || key.is_none() && text.starts_with("collision-vote")
    };
    lines.extend(nearest(&is_decision, CAUSE_LINES_MAX));
    lines.extend(clock_lines(violation, recording, center));
    for names in CAUSES {
        lines.extend(nearest(
            &|event| names.iter().any(|name| without_level(event).starts_with(name)),
            CAUSE_LINES_MAX,
        ));
    }
    let is_fault = |event: &RecordedEvent| {
        let is_kind =
            ["links", "crash", "pause", "resume", "left"].contains(&event.what) || event.text == "restarts";
        is_kind && healed.is_none_or(|healed| event.at <= healed)
    };
    lines.extend(nearest(&is_fault, lines_max));
    lines.truncate(lines_max);
    lines.sort_by_key(|line| line.at);
    lines
}

/// The last writes of the key, and the changes of what the nodes hold.
fn key_lines(violation: &Violation, recording: &Recording) -> Vec<StoryLine> {
    let Some(key) = violation.key.as_ref().and_then(|key| recording.key_index(key)) else {
        return Vec::new();
    };
    let is_write = |request: &&RecordedRequest| {
        request.key == Some(key) && request.at <= violation.at && ["put", "delete"].contains(&&*request.verb)
    };
    let mut lines: Vec<_> =
        recording.requests.iter().filter(is_write).map(|one| write_line(one, recording)).collect();
    let held: Vec<_> =
        recording.held.iter().filter(|held| held.key == key && held.at <= violation.at).collect();
    let is_together = |one: &&HeldVersions, next: &&HeldVersions| {
        one.versions == next.versions && next.at - one.at < Duration::from_millis(500)
    };
    let mut changes: Vec<_> =
        held.chunk_by(is_together).map(|changes| held_line(changes, recording)).collect();
    lines.drain(..lines.len().saturating_sub(KEY_LINES_MAX));
    lines.extend(changes.split_off(changes.len().saturating_sub(2 * KEY_LINES_MAX - lines.len())));
    lines.sort_by_key(|line| line.at);
    lines
}

fn write_line(request: &RecordedRequest, recording: &Recording) -> StoryLine {
    let outcome = match request.answered {
        Some((_, 200)) => String::new(),
        Some(_) => format!(", and gets {}", request.answer),
        None => ", and gets no answer".to_owned(),
    };
    let what =
        if request.verb == "put" { format!("puts {}", request.value) } else { "deletes the key".to_owned() };
    StoryLine {
        at: request.at,
        text: format!("a client of {} {what}{outcome}", recording.names[request.node]),
    }
}

/// Several nodes that came to hold the same versions.
fn held_line(changes: &[&HeldVersions], recording: &Recording) -> StoryLine {
    let nodes: Vec<&str> = changes.iter().map(|held| recording.names[held.node].as_str()).collect();
    let versions = changes[0].versions.iter().map(|version| &recording.versions[*version]);
    let values: Vec<&str> =
        versions.map(|one| if one.is_tombstone { "a tombstone" } else { &one.value }).collect();
    let values = if values.is_empty() { "nothing".to_owned() } else { values.join(" and ") };
    let verb = if nodes.len() == 1 { "holds" } else { "hold" };
    StoryLine { at: changes[0].at, text: format!("{} {verb} {values}", nodes.join(", ")) }
}

/// The clocks that were most wrong when the key was last written, or at `center`.
fn clock_lines(violation: &Violation, recording: &Recording, center: Duration) -> Vec<StoryLine> {
    let key = violation.key.as_ref().and_then(|key| recording.key_index(key));
    let wrong = |node: usize| {
        let requests = recording.requests.iter().rev().filter(|request| request.at <= violation.at);
        let mut own =
            requests.filter(|one| one.node == node && key.is_some() && one.key == key && one.verb != "get");
        let moment = own.next().and_then(|request| request.answered).map_or(center, |(at, _)| at);
        recording.offsets.iter().rev().find(|(at, of, _)| *of == node && *at <= moment)
    };
    let offsets = (0..recording.names.len()).filter_map(wrong);
    let mut offsets: Vec<_> =
        offsets.filter(|(_, _, millis)| millis.unsigned_abs() >= CLOCK_ERROR_MIN).collect();
    offsets.sort_by_key(|(_, _, millis)| std::cmp::Reverse(millis.unsigned_abs()));
    let line = |&(at, node, millis): &(Duration, usize, i64)| {
        let (error, direction) =
            (seconds(millis.unsigned_abs()), if millis < 0 { "behind" } else { "ahead" });
        StoryLine { at, text: format!("the clock of {} is {error} {direction}", recording.names[node]) }
    };
    offsets.into_iter().take(CAUSE_LINES_MAX).map(line).collect()
}

fn event_line(event: &RecordedEvent, recording: &Recording) -> StoryLine {
    let node = event.node.map(|node| format!("{} ", recording.names[node])).unwrap_or_default();
    StoryLine { at: event.at, text: format!("{node}{}", without_level(event)) }
}

fn without_level(event: &RecordedEvent) -> &str {
    event.text.split_once(' ').filter(|_| event.what == "log").map_or(&event.text, |(_, text)| text)
}
