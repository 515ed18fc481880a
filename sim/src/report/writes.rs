//! Formats the writes of a scenario's own steps for the terminal: one line per step, with the number of refused
//! writes.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use crate::trace::TraceEvent;

/// Beginning of the keys of the background load, whose writes are not shown.
pub(crate) const WORKLOAD: &str = "w/";

/// The steps whose writes are not all answered yet.
#[derive(Debug, Default)]
pub struct StepWrites(Vec<StepWrite>);

/// The writes of one step at one node.
#[derive(Debug)]
struct StepWrite {
    at: Duration,
    node: usize,
    verb: String,
    first: String,
    last: String,
    stored: u64,
    /// Requests without an answer.
    open: BTreeSet<u64>,
    /// Number of failed writes by their HTTP status, or by `no answer`.
    failed: BTreeMap<String, u64>,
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
            (TraceEvent::Ask { id, verb: verb @ ("put" | "delete"), key: Some(key) }, Some(node)) => {
                let key = key.to_string();
                if !key.starts_with(WORKLOAD) {
                    self.add(at, node, verb, id, key);
                }
            }
            (TraceEvent::Answer { id, status, .. }, _) => {
                self.answer(id, (status >= 300).then(|| status.to_string()))
            }
            (TraceEvent::NoAnswer { id }, _) => self.answer(id, Some("no answer".to_owned())),
            _ => {}
        }
        // A step is complete only after its time has passed, because more of its writes can follow at the same time.
        let (done, open) = std::mem::take(&mut self.0).into_iter().partition(|step| step.is_done(at));
        self.0 = open;
        done.iter().map(|step: &StepWrite| (step.node, step.text())).collect()
    }

    fn add(&mut self, at: Duration, node: usize, verb: &str, id: u64, key: String) {
        let same = self.0.iter_mut().find(|step| step.at == at && step.node == node && step.verb == verb);
        if let Some(step) = same {
            step.last = key;
            step.open.insert(id);
            return;
        }
        let (first, last) = (key.clone(), key);
        let (open, failed) = ([id].into(), BTreeMap::new());
        self.0.push(StepWrite { at, node, verb: verb.to_owned(), first, last, stored: 0, open, failed });
    }

    fn answer(&mut self, id: u64, failure: Option<String>) {
        let Some(step) = self.0.iter_mut().find(|step| step.open.contains(&id)) else { return };
        step.open.remove(&id);
        match failure {
            None => step.stored += 1,
            Some(failure) => *step.failed.entry(failure).or_default() += 1,
        }
    }
}

impl StepWrite {
    fn is_done(&self, now: Duration) -> bool {
        now > self.at && self.open.is_empty()
    }

    fn text(&self) -> String {
        let StepWrite { verb, first, last, stored, failed, .. } = self;
        let keys = if first == last { first.clone() } else { format!("{first} … {last}") };
        if *stored == 1 && failed.is_empty() {
            return format!("{verb} {keys}");
        }
        let stored = (*stored > 0).then(|| format!("{stored} done"));
        let failed = failed.iter().map(|(status, count)| format!("{count} refused ({status})"));
        format!("{verb} {keys}: {}", stored.into_iter().chain(failed).collect::<Vec<_>>().join(", "))
    }
}

#[cfg(test)]
#[path = "writes_tests.rs"]
mod tests;
