//! `report.html`: a space-time diagram of a run, in one file that needs no network.
//!
//! The page samples the data of a node after turns that write, and less often for large stores. With ten
//! thousand keys it can be 0.2 s late; the checks and `summary.json` are exact. Beyond 60,000 messages, it
//! omits those without entries and says how many. A run with 34,000 events gives a page of 1.8 MB.

use std::collections::BTreeMap;

use reknit_actor_sim::parts::page::{MessageRow, PageData, RequestRow, ViolationRow};

use super::recording::{Delivery, Recording, SentMessage, micros};
use super::story::story;
use crate::check::{Violation, promises};
use crate::outcome::{RunOutcome, hex};

/// Maximum number of messages on a page. Messages without entries are left out first.
pub const MESSAGES_MAX: usize = 60_000;
/// Maximum number of rows of each other kind.
const ROWS_MAX: usize = 60_000;

/// Number of violations that the page lists, each with its story.
const STORIES_MAX: usize = 12;
/// Maximum number of events in a story.
const STORY_LINES_MAX: usize = 24;

/// The page of a run. `about` is the description of the scenario.
pub fn page(outcome: &RunOutcome, about: &str, recording: &Recording) -> String {
    data(outcome, about, recording).html()
}

/// All messages, events and requests of a run, without the limits of a page.
pub(super) fn for_export(recording: &Recording) -> PageData<'_> {
    let events = recording.events.iter();
    PageData {
        nodes: &recording.names,
        kinds: &recording.kinds,
        keys: recording.keys.iter().map(ToString::to_string).collect(),
        messages: recording.messages.iter().map(|message| message_row(recording, message)).collect(),
        events: events
            .map(|event| (micros(event.at), index(event.node), event.what, &*event.text, -1))
            .collect(),
        requests: requests(recording).collect(),
        ..PageData::default()
    }
}

fn data<'a>(outcome: &'a RunOutcome, about: &'a str, recording: &'a Recording) -> PageData<'a> {
    let (messages, more) = messages(recording);
    let others = [recording.events.len(), recording.requests.len(), recording.held.len()];
    let others: usize = others.iter().map(|count| count.saturating_sub(ROWS_MAX)).sum();
    let states: BTreeMap<&str, String> =
        outcome.states.iter().map(|state| (state.node.as_str(), format!("{} keys", state.records))).collect();
    let state = |name: &String| states.get(name.as_str()).cloned().unwrap_or_default();
    let cut = |cuts: &std::collections::BTreeSet<(usize, usize)>| {
        cuts.iter().map(|(from, to)| from * recording.names.len() + to).collect()
    };
    PageData {
        scenario: &outcome.scenario,
        about,
        world: outcome.world.word(),
        seed: outcome.seed,
        verdict: outcome.verdict.word(),
        again: outcome.replay_command(),
        hash: hex(outcome.trace_hash),
        count: outcome.events,
        end: micros(outcome.virtual_time),
        agreed: outcome.converged_after.map_or(-1, |after| micros(after) as i64),
        nodes: &recording.names,
        states: recording.names.iter().map(state).collect(),
        violations: violations(outcome, recording),
        kinds: &recording.kinds,
        deliveries: Delivery::ALL.map(Delivery::word),
        keys: recording.keys.iter().map(ToString::to_string).collect(),
        versions: versions(recording),
        messages,
        events: events(outcome, recording),
        requests: requests(recording).take(ROWS_MAX).collect(),
        held: held(recording),
        digests: recording.digests.iter().map(|(at, node, root)| (micros(*at), *node, *root)).collect(),
        differing: recording.differing_keys.iter().map(|(at, count)| (micros(*at), *count)).collect(),
        offsets: recording.offsets.iter().map(|(at, node, millis)| (micros(*at), *node, *millis)).collect(),
        cuts: recording.cuts.iter().map(|(at, cuts)| (micros(*at), cut(cuts))).collect(),
        has_keys: true,
        contents: Vec::new(),
        answers: super::answers::answers(outcome, recording),
        left_out: recording.left_out + more + others as u64,
    }
}

fn violations<'a>(outcome: &'a RunOutcome, recording: &Recording) -> Vec<ViolationRow<'a>> {
    let node = |name: &String| recording.names.iter().position(|known| known == name);
    let story_of = |nth, violation: &Violation| {
        let lines = (nth < STORIES_MAX).then(|| story(violation, recording, STORY_LINES_MAX));
        lines.into_iter().flatten().map(|line| (micros(line.at), line.text)).collect()
    };
    let broken = outcome.violations.iter().enumerate().map(|(nth, violation)| ViolationRow {
        code: violation.code,
        at: micros(violation.at),
        node: index(violation.node.as_ref().and_then(node)),
        key: index(violation.key.as_ref().and_then(|key| recording.key_index(key))),
        text: &violation.text,
        promise: promises::spelled_out(violation.code),
        story: story_of(nth, violation),
    });
    broken.collect()
}

/// The messages of the page, and how many are left out.
fn messages(recording: &Recording) -> (Vec<MessageRow<'_>>, u64) {
    let all = recording.messages.len();
    let is_crowd = all > MESSAGES_MAX;
    let shown = recording.messages.iter().filter(|message| !is_crowd || !message.keys.is_empty());
    let shown: Vec<MessageRow<'_>> =
        shown.take(MESSAGES_MAX).map(|message| message_row(recording, message)).collect();
    let left_out = (all - shown.len()) as u64;
    (shown, left_out)
}

fn message_row<'a>(recording: &Recording, message: &'a SentMessage) -> MessageRow<'a> {
    let SentMessage { at, from, to, kind, bytes, arrives, keys, .. } = message;
    let arrival = |at: Option<std::time::Duration>| at.map_or(-1, |at| micros(at) as i64);
    let delivery = recording.delivery(message) as usize;
    (micros(*at), *from, *to, *kind, *bytes, arrival(arrives[0]), arrival(arrives[1]), delivery, keys)
}

fn versions(recording: &Recording) -> Vec<(String, String, &str, u8)> {
    let shown = recording.versions.iter();
    let shown = shown.map(|version| {
        let (stamp, dot) = (version.stamp.to_string(), version.dot.to_string());
        (stamp, dot, version.value.as_str(), u8::from(version.is_tombstone))
    });
    shown.collect()
}

fn events<'a>(outcome: &RunOutcome, recording: &'a Recording) -> Vec<(u64, i64, &'static str, &'a str, i64)> {
    // The text of an event may lack the key of the violation, so the key is looked up in the outcome.
    let key = |at, text: &str| {
        let mut broken = outcome.violations.iter();
        let broken = broken.find(|violation| violation.at == at && text.ends_with(&violation.text));
        index(broken.and_then(|violation| recording.key_index(violation.key.as_ref()?)))
    };
    let events = recording.events.iter().take(ROWS_MAX);
    let events = events.map(|event| {
        let key =
            if event.what == "broken" { key(event.at, &event.text) } else { index(recording.key_of(event)) };
        (micros(event.at), index(event.node), event.what, event.text.as_str(), key)
    });
    let mut events: Vec<_> = events.collect();
    // Violations that were found at the end were recorded last.
    events.sort_by_key(|event| event.0);
    events
}

fn requests(recording: &Recording) -> impl Iterator<Item = RequestRow<'_>> {
    recording.requests.iter().map(|request| {
        let (answered, status) = request.answered.map_or((-1, 0), |(at, status)| (micros(at) as i64, status));
        let (verb, value, answer) = (request.verb.as_str(), request.value.as_str(), request.answer.as_str());
        (micros(request.at), request.node, verb, index(request.key), value, answered, status, answer)
    })
}

fn held(recording: &Recording) -> Vec<(u64, usize, usize, &[usize])> {
    let held = recording.held.iter().take(ROWS_MAX);
    held.map(|held| (micros(held.at), held.node, held.key, held.versions.as_slice())).collect()
}

/// Encodes a missing index as -1.
fn index(index: Option<usize>) -> i64 {
    index.map_or(-1, |index| index as i64)
}

#[cfg(test)]
#[path = "page_tests.rs"]
mod tests;
