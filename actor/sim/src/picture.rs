//! Turns the trace of a run into `report.html`, and into files for Perfetto and ShiViz.

use std::time::Duration;

use xxhash_rust::xxh3::xxh3_64;

use crate::parts::page::{Delivery, PageData, ViolationRow, micros};
use crate::parts::{perfetto, shiviz};
use crate::play::Outcome;
use crate::scenario::Scenario;
use crate::trace::{Entry, EntryKind, kind_name};

/// Maximum number of kinds of messages. Further kinds share the name of the last one.
const KINDS_MAX: usize = 32;
/// Maximum number of steps that the page lists before a violation.
const STORY_STEPS_MAX: usize = 24;

/// The names and contents of the files that draw a run. `seed` is the one in the report of its sweep, and `again` the command that repeats it.
pub(crate) fn pictures(
    name: &str,
    seed: u64,
    scenario: &Scenario,
    outcome: &Outcome,
    again: &str,
) -> [(&'static str, String); 3] {
    let (trace, end) = (&outcome.trace, micros(outcome.trace.activity.at));
    let node = trace.activity.node.map_or(-1, |node| node as i64);
    let broken =
        outcome.violation.as_ref().map(|violation| format!("{}: {}", violation.code, violation.text));
    let mut kinds = Vec::new();
    let mut page = PageData {
        scenario: name,
        about: &scenario.about,
        world: "simulated",
        seed,
        verdict: if broken.is_some() { "failed" } else { "passed" },
        again: again.to_owned(),
        hash: format!("{:016x}", trace.hash),
        count: trace.events,
        end,
        nodes: &scenario.nodes,
        states: vec![String::new(); scenario.nodes.len()],
        deliveries: Delivery::ALL.map(Delivery::word),
        left_out: trace.left_out,
        ..PageData::default()
    };
    trace.entries.iter().for_each(|entry| add(&mut page, &mut kinds, entry));
    page.kinds = &kinds;
    page.events.extend(broken.as_deref().map(|text| (end, node, "broken", text, -1)));
    page.violations.extend(outcome.violation.iter().map(|violation| {
        let steps = scenario.timeline.iter().map(|step| (micros(step.at), step.line.clone()));
        let mut story: Vec<_> = steps.filter(|(at, _)| *at <= end).collect();
        story.drain(..story.len().saturating_sub(STORY_STEPS_MAX));
        let promise = format!("The check {} failed.", violation.code);
        ViolationRow { code: violation.code, at: end, node, key: -1, text: &violation.text, promise, story }
    }));
    [
        ("report.html", page.html()),
        ("perfetto.json", perfetto::json_of(&page)),
        ("shiviz.log", shiviz::log(&page)),
    ]
}

fn add<'a>(page: &mut PageData<'a>, kinds: &mut Vec<String>, Entry { at, node, kind, text }: &'a Entry) {
    let (at, lane, node) = (micros(*at), node.map_or(-1, |node| node as i64), node.unwrap_or_default());
    match kind {
        EntryKind::Event(what) => page.events.push((at, lane, what, text, -1)),
        EntryKind::Message { to, bytes, arrives, delivery, .. } => {
            let [first, second] = arrives.map(|at: Option<Duration>| at.map_or(-1, |at| micros(at) as i64));
            page.messages.push((
                at,
                node,
                *to,
                kind_of(text, kinds),
                *bytes,
                first,
                second,
                *delivery as usize,
                &[],
            ));
            page.contents.push(text);
        }
        EntryKind::Request(_) => page.requests.push((at, node, text, -1, "", -1, 0, "")),
        EntryKind::Reply(call) => (page.requests[*call].5, page.requests[*call].7) = (at as i64, text),
        EntryKind::State => {
            page.events.push((at, lane, "state", text, -1));
            // The page shows the digest as a colour. 0 is white.
            page.digests.push((at, node, (xxh3_64(text.as_bytes()) >> 40) as u32 | 1));
            page.states[node].clone_from(text);
        }
        EntryKind::Cuts(cuts) => page.cuts.push((at, cuts.clone())),
        EntryKind::Offset(millis) => page.offsets.push((at, node, *millis)),
    }
}

/// The position in `kinds` of the name with which a message begins, such as that of its variant.
fn kind_of(message: &str, kinds: &mut Vec<String>) -> usize {
    let name = kind_name(message);
    kinds.iter().position(|kind| kind == name).unwrap_or_else(|| {
        if kinds.len() < KINDS_MAX {
            kinds.push(if kinds.len() + 1 == KINDS_MAX { "others" } else { name }.to_owned());
        }
        kinds.len() - 1
    })
}
