//! Formats the requests of a scenario's own steps for the terminal, with their values and answers. Many requests of one step get
//! one line.

use std::collections::BTreeMap;
use std::time::Duration;

use reknit::internals::explain::value_text;

use crate::trace::{TraceDetail, TraceEvent};

/// Beginning of the keys of the background load, whose writes are not shown.
pub(crate) const WORKLOAD: &str = "w/";
/// More requests of one kind at one node and moment are counted.
const LISTED_MAX: usize = 2;
/// Maximum number of characters of the commands of a call, and of an answer.
const TEXT_CHARACTERS_MAX: usize = 100;

/// The steps whose requests are not all answered yet.
#[derive(Debug, Default)]
pub struct StepWrites {
    steps: Vec<StepRequests>,
    /// Whether requests are those of a step; `None` without details.
    is_in_step: Option<bool>,
}

/// The requests with one verb at one node and moment.
#[derive(Debug)]
struct StepRequests {
    at: Duration,
    node: usize,
    verb: String,
    /// By id.
    requests: BTreeMap<u64, StepRequest>,
}

#[derive(Debug, Default)]
struct StepRequest {
    key: Option<String>,
    operands: Option<String>,
    /// The HTTP status, or 0 if no answer will come. `None` while the request is open.
    status: Option<u16>,
    answer: Option<String>,
}

impl StepWrites {
    /// Takes an event at `at`. Returns the lines of the steps that are complete, each with its node.
    pub fn on_event(
        &mut self,
        at: Duration,
        node: Option<usize>,
        event: &TraceEvent<'_>,
    ) -> Vec<(usize, String)> {
        match (*event, node) {
            (TraceEvent::Ask { id, verb, key }, Some(node)) => {
                let key = key.map(ToString::to_string);
                let is_own = self.is_in_step.unwrap_or(matches!(verb, "put" | "delete"));
                if is_own && !key.as_ref().is_some_and(|key| key.starts_with(WORKLOAD)) {
                    self.add(at, node, verb, id, key);
                }
            }
            (TraceEvent::Answer { id, status, .. }, _) => self.change(id, |it| it.status = Some(status)),
            (TraceEvent::NoAnswer { id }, _) => self.change(id, |it| it.status = Some(0)),
            _ => {}
        }
        // A step is complete only after its time has passed, because more of its writes can follow at the same time.
        self.take_done(at)
    }

    /// Takes the value of a request, or the words of its answer.
    pub(crate) fn on_detail(&mut self, detail: &TraceDetail<'_>) {
        let cut = |text: &str| console::truncate_str(text, TEXT_CHARACTERS_MAX, "…").into_owned();
        match *detail {
            TraceDetail::InStep(is_in_step) => self.is_in_step = Some(is_in_step),
            TraceDetail::WrittenValue { id, value } => {
                self.change(id, |it| it.operands = Some(value_text(value)))
            }
            TraceDetail::Operands { id, text } => self.change(id, |it| it.operands = Some(cut(text))),
            TraceDetail::ReplyText { id, text } => self.change(id, |it| it.answer = Some(cut(text))),
            _ => {}
        }
    }

    /// The words of an answer follow its event, so a line waits for them.
    pub(crate) fn take_done(&mut self, now: Duration) -> Vec<(usize, String)> {
        let has_details = self.is_in_step.is_some();
        let is_answered = |it: &StepRequest| {
            it.status.is_some_and(|status| status == 0 || it.answer.is_some() || !has_details)
        };
        let done = self.steps.extract_if(.., |step| now > step.at && step.requests.values().all(is_answered));
        done.flat_map(|step| step.lines().into_iter().map(move |line| (step.node, line))).collect()
    }

    fn add(&mut self, at: Duration, node: usize, verb: &str, id: u64, key: Option<String>) {
        let same = self.steps.iter().position(|step| step.at == at && step.node == node && step.verb == verb);
        let place = same.unwrap_or_else(|| {
            self.steps.push(StepRequests { at, node, verb: verb.to_owned(), requests: BTreeMap::new() });
            self.steps.len() - 1
        });
        self.steps[place].requests.insert(id, StepRequest { key, ..StepRequest::default() });
    }

    fn change(&mut self, id: u64, change: impl FnOnce(&mut StepRequest)) {
        self.steps.iter_mut().find_map(|step| step.requests.get_mut(&id)).map(change);
    }
}

impl StepRequests {
    fn lines(&self) -> Vec<String> {
        let is_write = matches!(&*self.verb, "put" | "delete");
        if self.requests.len() <= LISTED_MAX || !is_write && self.requests.len() <= 4 * LISTED_MAX {
            return self.requests.values().map(|request| request.line(&self.verb)).collect();
        }
        let mut counts: BTreeMap<u16, usize> = BTreeMap::new();
        for status in self.requests.values().filter_map(|it| it.status) {
            *counts.entry(if (1..300).contains(&status) { 200 } else { status }).or_default() += 1;
        }
        let count = |(status, count): (&u16, &usize)| match status {
            0 => format!("{count} without an answer"),
            200 => format!("{count} done"),
            404 => format!("{count} absent"),
            _ => format!("{count} refused ({status})"),
        };
        let [first, last] = [self.requests.values().next(), self.requests.values().last()]
            .map(|it| it.and_then(|it| it.key.as_deref()));
        let keys = first.zip(last).map(|(first, last)| format!(" {first} … {last}")).unwrap_or_default();
        vec![format!("{}{keys}: {}", self.verb, Vec::from_iter(counts.iter().map(count)).join(", "))]
    }
}

impl StepRequest {
    fn line(&self, verb: &str) -> String {
        let words =
            Vec::from_iter([Some(verb), self.key.as_deref(), self.operands.as_deref()].into_iter().flatten())
                .join(" ");
        match (self.status, self.answer.as_deref()) {
            (Some(0) | None, _) => format!("{words}: no answer"),
            (Some(..300), Some("status 200") | None) => words,
            (_, Some(answer)) => format!("{words}: {answer}"),
            (Some(status), None) => format!("{words}: status {status}"),
        }
    }
}

#[cfg(test)]
#[path = "writes_tests.rs"]
mod tests;
