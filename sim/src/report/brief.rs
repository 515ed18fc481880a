//! The terminal output of a run without `verbose`: it fits on one screen.

use std::collections::BTreeMap;
use std::io::Write;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use reknit::internals::text::printable;

use super::recording::{Recorder, Recording};
use super::story::story;
use super::why::{Inquiry, WhyQuestion};
use super::{EventPrinter, verdict};
use crate::check::violation::abbreviated;
use crate::check::{Violation, promises};
use crate::outcome::RunOutcome;
use crate::plan::is_generated;
use crate::scenario::Scenario;
use crate::trace::{TraceDetail, TraceEvent, TraceObserver};

/// Maximum number of lines. It leaves room for a line about the other world.
const LINES_MAX: usize = 39;
/// Maximum number of characters of an event.
const EVENT_CHARACTERS_MAX: usize = 200;
/// Maximum number of lines about the value at the node of a violation.
const WHY_LINES_MAX: usize = 8;

/// Watches a run, and describes it afterwards.
pub struct Brief {
    about: String,
    /// Whether somebody has written the scenario, so that its steps are a story.
    is_written: bool,
    recorder: Recorder,
    steps: SharedText,
}

struct BriefObserver {
    recorder: Recorder,
    /// Prints the steps of the timeline. `None` once the simulator begins its own trials.
    printer: Option<EventPrinter<SharedText>>,
}

#[derive(Clone, Default)]
struct SharedText(Arc<Mutex<Vec<u8>>>);

impl Brief {
    /// Returns a brief, and the observer of its run. `shows_writes` is as for [`EventPrinter::with_writes`].
    pub fn new(scenario: &Scenario, shows_writes: bool) -> (Brief, Box<dyn TraceObserver>) {
        let names: Vec<String> = scenario.all_nodes().cloned().collect();
        let (recorder, steps) = (Recorder::new(names.clone()), SharedText::default());
        let printer = Some(EventPrinter::new(steps.clone(), names).with_writes(shows_writes));
        let about = scenario.about.split_whitespace().collect::<Vec<_>>().join(" ");
        (
            Brief {
                about,
                is_written: shows_writes && !is_generated(&scenario.name),
                recorder: recorder.clone(),
                steps,
            },
            Box::new(BriefObserver { recorder, printer }),
        )
    }

    /// The violated promise with the events that led to it, or else the steps of the run. The verdict follows.
    pub fn text(&self, outcome: &RunOutcome) -> String {
        let (recording, verdict) = (self.recorder.recording(), verdict(outcome));
        let mut lines = Vec::from_iter((!self.about.is_empty()).then(|| self.about.clone()));
        let room = LINES_MAX.saturating_sub(lines.len() + verdict.lines().count() + 3);
        if let Some(violation) = outcome.violations.first() {
            let key = violation.key.as_ref().map(|key| format!(" of the key {}", abbreviated(key)));
            let why = self.why(violation, &recording);
            let room = room.saturating_sub(why.len()).max(room / 2);
            lines.push(format!("Events before the first violation{}:", key.unwrap_or_default()));
            let story = story(violation, &recording, room).into_iter();
            lines.extend(
                story.map(|line| shortened(&format!("{:>8.3}s  {}", line.at.as_secs_f64(), line.text))),
            );
            lines.extend(why);
            lines.push(promises::spelled_out(violation.code));
        } else {
            let steps = String::from_utf8_lossy(&self.steps.0.lock().expect("no panic with the lock held"))
                .into_owned();
            let fits = steps.lines().count() <= room;
            lines.extend(if fits || self.is_written {
                excerpt(&steps, room)
            } else {
                counts(&recording, room)
            });
        }
        let lines = lines.iter().map(|line| format!("{}\n", printable(line)));
        format!(
            "{}{verdict}\nAdd `verbose` to see all events, or `why NODE KEY at=TIME` to ask.",
            lines.collect::<String>()
        )
    }

    /// Why the node of a violation shows what it does.
    fn why(&self, violation: &Violation, recording: &Recording) -> Vec<String> {
        let (Some(node), Some(key)) = (violation.node.clone(), &violation.key) else { return Vec::new() };
        let element = key.element().map(|(_, name)| name.to_vec());
        let question =
            WhyQuestion { node, key: key.owner().unwrap_or_else(|| key.clone()), element, at: None };
        let answer = Inquiry::of(recording).answer(&question, violation.at).unwrap_or_default();
        answer.lines().take(WHY_LINES_MAX).map(shortened).collect()
    }
}

/// The lines of a story. A long one loses the first starts of its nodes, and then its middle.
fn excerpt(steps: &str, lines_max: usize) -> Vec<String> {
    let mut lines = Vec::from_iter(steps.lines().map(shortened));
    if lines.len() > lines_max {
        lines.retain(|line| !line.ends_with(" starts") && !line.contains("--- "));
    }
    if let Some(surplus @ 1..) = lines.len().checked_sub(lines_max.max(2)) {
        let middle = lines_max / 2..lines_max / 2 + surplus + 1;
        lines.splice(middle, [format!("{:>9}  {} more lines", "…", surplus + 1)]);
    }
    lines
}

/// A table of how often each kind of fault, request and log event occurred.
fn counts(recording: &Recording, lines_max: usize) -> Vec<String> {
    let mut counts: BTreeMap<(u8, String), usize> = BTreeMap::new();
    for event in &recording.events {
        let words: Vec<&str> = event.text.split([' ', ':']).filter(|word| !word.is_empty()).take(3).collect();
        let name = match (event.what, words.as_slice()) {
            ("crash", ["has", ..]) => (0, "stop".to_owned()),
            ("crash", _) => (0, "power loss".to_owned()),
            ("pause", _) => (0, "pause".to_owned()),
            ("links", ["set", what, ..]) => (0, format!("set {what}")),
            ("links", [verb, ..]) | ("disk", ["disk" | "release", verb, ..]) => (0, (*verb).to_owned()),
            ("clock", [_, _, verb]) => (0, format!("clock {verb}")),
            ("log", ["info" | "warn" | "error", name, ..]) => (2, (*name).to_owned()),
            _ => continue,
        };
        *counts.entry(name).or_default() += 1;
    }
    for request in &recording.requests {
        *counts.entry((1, request.verb.clone())).or_default() += 1;
    }
    let mut lines = Vec::new();
    for (group, title) in (0..).zip(["faults", "requests", "logged"]) {
        let own = counts.iter().filter(|((of, _), _)| *of == group);
        let cells: Vec<String> = own.map(|((_, name), count)| format!("{count:>5} {name:<20}")).collect();
        let titles = [title].into_iter().chain(std::iter::repeat(""));
        lines.extend(
            cells.chunks(3).zip(titles).map(|(row, title)| format!("{title:<8}{}", row.concat().trim_end())),
        );
    }
    lines.truncate(lines_max);
    lines
}

fn shortened(line: &str) -> String {
    console::truncate_str(line, EVENT_CHARACTERS_MAX, "…").into_owned()
}

impl TraceObserver for BriefObserver {
    fn on_event(&mut self, at: Duration, node: Option<usize>, event: &TraceEvent<'_>) {
        self.recorder.on_event(at, node, event);
        if let Some(printer) = self.printer.as_mut().filter(|_| !matches!(event, TraceEvent::Log { .. })) {
            printer.on_event(at, node, event);
        }
        // A vote can be decided after the replicas first agree.
        self.printer.take_if(|_| matches!(event, TraceEvent::Phase { name: "power-cycle" | "check" }));
    }

    fn wants_details(&self) -> bool {
        true
    }

    fn on_detail(&mut self, at: Duration, node: Option<usize>, detail: &TraceDetail<'_>) {
        self.recorder.on_detail(at, node, detail);
        self.printer.iter_mut().for_each(|printer| printer.on_detail(at, node, detail));
    }
}

impl Write for SharedText {
    fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
        self.0.lock().expect("no panic with the lock held").write(bytes)
    }

    fn flush(&mut self) -> std::io::Result<()> {
        Ok(())
    }
}

#[cfg(test)]
#[path = "brief_tests.rs"]
mod tests;
