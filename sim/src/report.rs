//! Terminal output of a run: one line per notable event with a column per node, then the verdict.
//!
//! The submodules write files. A [`recording`] of the run becomes a [`page`], a [`history`], and traces for
//! [`shiviz`] and [`perfetto`].

mod answers;
pub mod brief;
pub mod contents;
pub mod history;
mod key_log;
pub mod page;
pub mod perfetto;
pub mod recording;
pub mod shiviz;
mod story;
pub mod why;
pub mod writes;

use std::io::Write;
use std::time::Duration;

use reknit::internals::text::printable;

use crate::outcome::{RunOutcome, RunVerdict, hex};
use crate::trace::{TraceDetail, TraceEvent, TraceObserver};
use crate::world::STEPS_REFUSED;
use recording::{Recorder, crash_text, disk_text};
use why::{DecisionTeller, Inquiry};
use writes::StepWrites;

/// Maximum number of violations on the terminal; `summary.json` contains all.
const VIOLATIONS_SHOWN_MAX: usize = 5;
/// Maximum number of refused steps on the terminal.
const NOTES_SHOWN_MAX: usize = 3;
/// Minimum width of the text column, in characters.
const TEXT_WIDTH_MIN: usize = 30;

/// Prints notable events as they happen.
///
/// Signs in the column of a node: `^` starts, `$` loses power, `|` runs, `=` is paused, `*` is the subject of
/// the line, `!` has violated a check.
pub struct EventPrinter<W> {
    out: W,
    names: Vec<String>,
    /// The sign that a node's column shows in lines about other nodes.
    signs: Vec<char>,
    /// Width of the terminal, if there is one.
    width: Option<usize>,
    /// The requests of the scenario's steps and the decisions of nodes, if they are to be shown.
    story: Option<PrintedStory>,
    /// The nodes whose next end is that of an orderly stop.
    stopped: Vec<usize>,
    /// Whether the reader has closed the pipe, as in `sim | head`.
    is_closed: bool,
}

struct PrintedStory {
    steps: StepWrites,
    recorder: Recorder,
    decisions: DecisionTeller,
    /// The time of the last event. Its decisions are told once the time has moved on.
    moment: Duration,
}

impl<W: Write + Send> EventPrinter<W> {
    /// Creates a printer for these nodes and prints the header.
    pub fn new(mut out: W, names: Vec<String>) -> EventPrinter<W> {
        let heads: Vec<String> = names.iter().map(|name| format!("{name:^0$}", column_width(name))).collect();
        let is_closed = writeln!(out, "{:>9} {}", "", heads.concat().trim_end()).is_err();
        EventPrinter {
            out,
            signs: vec![' '; names.len()],
            names,
            width: None,
            story: None,
            stopped: Vec::new(),
            is_closed,
        }
    }

    /// Wraps lines at this width, and repeats the node columns at the start of each wrapped line.
    pub fn within(self, width: Option<u16>) -> EventPrinter<W> {
        EventPrinter { width: width.map(usize::from), ..self }
    }

    /// Also prints the requests of the scenario's own steps, and the decisions between versions. A random run has too many of them.
    pub fn with_writes(self, are_shown: bool) -> EventPrinter<W> {
        let (steps, decisions, moment) = Default::default();
        let story = are_shown.then(|| PrintedStory {
            steps,
            recorder: Recorder::new(self.names.clone()),
            decisions,
            moment,
        });
        EventPrinter { story, ..self }
    }

    /// Tells the decisions of the last moment, once it is over.
    fn tell_decisions(&mut self, now: Duration) {
        let Some(story) = self.story.as_mut().filter(|story| story.moment != now) else { return };
        let at = std::mem::replace(&mut story.moment, now);
        let lines = {
            let mut recording = story.recorder.recording();
            let rows = std::mem::take(&mut recording.log.touched);
            story.decisions.tell(Inquiry::of(&recording), rows, at)
        };
        self.tell(at, lines);
    }

    fn tell(&mut self, at: Duration, lines: Vec<(usize, String)>) {
        lines.into_iter().for_each(|(node, text)| self.about(at, node, '*', &printable(text)));
    }

    fn line(&mut self, at: Duration, mark: Option<Mark>, text: &str) {
        let mut head = format!("{:>8.3}s {}  ", at.as_secs_f64(), self.columns(mark));
        let width = self.width.unwrap_or(usize::MAX);
        let width = width.saturating_sub(head.chars().count()).max(TEXT_WIDTH_MIN);
        for part in wrapped(text, width) {
            self.is_closed |= writeln!(self.out, "{head}{part}").is_err();
            let next =
                mark.map(|Mark { node, sign }| Mark { node, sign: if sign == '$' { ' ' } else { '|' } });
            head = format!("{:>9} {}  ", "", self.columns(next));
        }
    }

    fn columns(&self, mark: Option<Mark>) -> String {
        let column = |(node, sign): (usize, &char)| {
            let sign = mark.filter(|mark| mark.node == node).map_or(*sign, |mark| mark.sign);
            let width = column_width(&self.names[node]);
            format!("{sign:^width$}")
        };
        self.signs.iter().enumerate().map(column).collect()
    }

    /// Prints a line about a node.
    fn about(&mut self, at: Duration, node: usize, sign: char, text: &str) {
        self.line(at, Some(Mark { node, sign }), &format!("{} {text}", self.names[node]));
    }

    /// Prints a line about a node whose sign is `next` from now on.
    fn change(&mut self, at: Duration, mark: Mark, next: char, text: &str) {
        self.about(at, mark.node, mark.sign, text);
        self.signs[mark.node] = next;
    }
}

/// A blank keeps long names apart.
fn column_width(name: &str) -> usize {
    (name.chars().count() + 1).max(3)
}

/// The sign of one node in one line.
#[derive(Clone, Copy)]
struct Mark {
    node: usize,
    sign: char,
}

impl<W: Write + Send> TraceObserver for EventPrinter<W> {
    fn wants_details(&self) -> bool {
        true
    }

    fn on_detail(&mut self, at: Duration, node: Option<usize>, detail: &TraceDetail<'_>) {
        self.stopped.extend(node.filter(|_| matches!(detail, TraceDetail::HasStopped)));
        self.tell_decisions(at);
        if let Some(story) = &mut self.story {
            story.recorder.on_detail(at, node, detail);
            story.steps.on_detail(detail);
            let done = story.steps.take_done(at);
            self.tell(at, done);
        }
    }

    fn on_event(&mut self, at: Duration, node: Option<usize>, event: &TraceEvent<'_>) {
        if self.is_closed {
            return;
        }
        self.tell_decisions(at);
        if let Some(story) = &mut self.story {
            story.recorder.on_event(at, node, event);
            let done = story.steps.on_event(at, node, event);
            self.tell(at, done);
        }
        match (*event, node) {
            (TraceEvent::Phase { name }, _) => self.line(at, None, &format!("--- {name}")),
            (TraceEvent::Start { start: 1 }, Some(node)) => {
                self.change(at, Mark { node, sign: '^' }, '|', "starts")
            }
            (TraceEvent::Start { .. }, Some(node)) => {
                self.change(at, Mark { node, sign: '^' }, '|', "restarts")
            }
            (TraceEvent::Crash { boundary }, Some(node)) => {
                let text = crash_text(boundary, self.stopped.extract_if(.., |it| *it == node).count() > 0);
                self.change(at, Mark { node, sign: '$' }, ' ', &text);
            }
            (TraceEvent::Pause, Some(node)) => self.change(at, Mark { node, sign: '=' }, '=', "is paused"),
            (TraceEvent::Resume, Some(node)) => self.change(at, Mark { node, sign: '*' }, '|', "resumes"),
            (TraceEvent::Left, Some(node)) => {
                self.change(at, Mark { node, sign: '*' }, ' ', "has left the cluster")
            }
            (TraceEvent::Disk { action }, Some(node)) => self.about(at, node, '*', &disk_text(action)),
            (TraceEvent::Clock { action, millis }, Some(node)) => {
                let by = if millis == 0 { String::new() } else { format!(" {millis:+} ms") };
                self.about(at, node, '*', &format!("wall clock: {action}{by}"));
            }
            (TraceEvent::Links { action }, _) => self.line(at, None, action),
            (TraceEvent::Ask { verb: verb @ ("leave" | "remove"), .. }, Some(node)) => {
                self.about(at, node, '*', &format!("is asked: {verb}"));
            }
            (TraceEvent::Log { name, text, .. }, Some(node)) => {
                self.about(at, node, '*', &format!("{name}: {text}"))
            }
            (TraceEvent::Agree { after_millis }, _) => {
                self.line(at, None, &format!("all replicas agree {after_millis} ms after the faults ended"));
            }
            (TraceEvent::Broken { code, text }, Some(node)) => {
                self.about(at, node, '!', &format!("VIOLATION {code}: {text}"));
            }
            (TraceEvent::Broken { code, text }, None) => {
                self.line(at, None, &format!("VIOLATION {code}: {text}"))
            }
            (
                TraceEvent::Start { .. }
                | TraceEvent::Crash { .. }
                | TraceEvent::Pause
                | TraceEvent::Resume
                | TraceEvent::Left
                | TraceEvent::Disk { .. }
                | TraceEvent::Clock { .. }
                | TraceEvent::Ask { .. }
                | TraceEvent::Answer { .. }
                | TraceEvent::NoAnswer { .. }
                | TraceEvent::Send { .. }
                | TraceEvent::Reject { .. }
                | TraceEvent::Log { .. }
                | TraceEvent::Digest { .. },
                _,
            ) => {}
        }
    }
}

/// Wraps a text between words, into lines of at most `width` characters.
fn wrapped(text: &str, width: usize) -> Vec<String> {
    let mut lines = vec![String::new()];
    let mut length = 0;
    for word in text.split(' ') {
        let next = word.chars().count();
        if length > 0 && length + 1 + next > width {
            lines.push("  ".to_owned());
            length = 2;
        } else if length > 0 {
            length += 1;
            lines.last_mut().expect("there is one").push(' ');
        }
        lines.last_mut().expect("there is one").push_str(word);
        length += next;
    }
    lines
}

/// The final lines: violations, refused steps, verdict, hash, and the command that repeats the run.
pub fn verdict(outcome: &RunOutcome) -> String {
    let mut lines: Vec<String> =
        outcome.violations.iter().map(|one| printable(one.to_string()).replace('\n', " ")).collect();
    if lines.len() > VIOLATIONS_SHOWN_MAX {
        let more = lines.len() - VIOLATIONS_SHOWN_MAX;
        lines.truncate(VIOLATIONS_SHOWN_MAX);
        lines.push(format!("… and {more} more"));
    }
    lines.extend(notes(outcome));
    let RunOutcome { scenario, seed, world, .. } = outcome;
    let word = outcome.verdict.word().to_uppercase();
    let took = outcome.virtual_time.as_secs_f64();
    let agreed = match (outcome.verdict, outcome.converged_after) {
        (RunVerdict::Stopped, _) => String::new(),
        (_, Some(after)) => format!(", replicas agreed {} ms after the faults", after.as_millis()),
        (_, None) => ", replicas never agreed".to_owned(),
    };
    lines.push(format!("{word} {scenario} seed={seed} world={world}: {took:.1} s simulated{agreed}"));
    if outcome.verdict == RunVerdict::Stopped {
        lines.extend(states(outcome));
        lines.extend(outcome.holdings.iter().map(printable));
    }
    lines.push(format!("trace {} over {} events", hex(outcome.trace_hash), outcome.events));
    if let Some(files) = &outcome.files {
        lines.push(format!("files {}", files.display()));
        lines.push(format!("page  {}", files.join("report.html").display()));
    }
    lines.push(format!("again {}", outcome.replay_command()));
    lines.join("\n")
}

/// The first steps that did not succeed, and the number of the others.
fn notes(outcome: &RunOutcome) -> Vec<String> {
    let shown = outcome.refused_steps.iter().take(NOTES_SHOWN_MAX);
    let mut lines = Vec::from_iter(shown.map(|step| format!("note  {}", printable(step).replace('\n', " "))));
    let more = outcome.counts.get(STEPS_REFUSED).map_or(0, |all| all.saturating_sub(lines.len() as u64));
    if more > 0 {
        lines.push(format!("note  {more} more steps were refused or got no answer; see history.txt"));
    }
    lines
}

fn states(outcome: &RunOutcome) -> impl Iterator<Item = String> {
    outcome.states.iter().map(|state| {
        let (root, seen) = (hex(state.root), hex(state.seen));
        format!("{:>8} {:<13} {:>6} keys  root {root}  seen {seen}", state.node, state.state, state.records)
    })
}

#[cfg(test)]
#[path = "report_tests.rs"]
mod tests;
