//! Notes the steps of a written scenario that did not succeed, unless the scenario expects an answer to them.
//!
//! Such a step fails no run. But the run then differs from the one that its author meant, so the verdict names it.

use std::collections::BTreeMap;
use std::time::Duration;

use reknit::internals::model::{Refusal, Reply};

use super::Harness;
use crate::check::answers::CallAnswer;
use crate::plan::is_generated;
use crate::report::writes::WORKLOAD;
use crate::scenario::{Scenario, Step, Timed};
use crate::world::requests;

/// Maximum number of steps that are described. Further ones are only counted.
const DESCRIBED_MAX: usize = 20;
/// Maximum length of a step in its description, in characters.
const STEP_CHARACTERS_MAX: usize = 60;
/// The reason for a step whose node was off or crashed.
const NO_ANSWER: &str = "no answer";

/// The steps of a run that did not succeed.
#[derive(Debug, Default)]
pub(super) struct RefusedSteps {
    /// Random runs draw such steps on purpose.
    is_written: bool,
    /// The steps without an answer, by the ids of their requests.
    open: BTreeMap<u64, Timed>,
    pub count: u64,
    /// The first steps, each with its reason.
    pub descriptions: Vec<String>,
}

impl RefusedSteps {
    pub fn of(scenario: &Scenario) -> RefusedSteps {
        let is_random = is_generated(&scenario.name);
        RefusedSteps { is_written: !is_random, ..RefusedSteps::default() }
    }

    /// A node has replied to a request. A fork is a valid answer to a read.
    pub fn replied(&mut self, id: u64, reply: &Reply) {
        let Some(timed) = self.open.remove(&id) else { return };
        match (&timed.step, reply) {
            (Step::Get { .. }, Reply::Refused(Refusal::Heads { .. })) => {}
            (_, Reply::Refused(_)) => self.add(&timed, &requests::describe(reply)),
            _ => {}
        }
    }

    /// A call of a store has ended.
    pub fn answered(&mut self, id: u64, answer: &CallAnswer) {
        let Some(timed) = self.open.remove(&id) else { return };
        match answer {
            CallAnswer::Error { word, text, .. } => self.add(&timed, &format!("{word}: {text}")),
            CallAnswer::Done(reply) if reply.contains("(error) ") => self.add(&timed, reply),
            CallAnswer::Silence => self.add(&timed, NO_ANSWER),
            CallAnswer::Done(_) | CallAnswer::Keys(_) | CallAnswer::Exported(_) => {}
        }
    }

    /// A request will get no reply.
    pub fn lost(&mut self, id: u64) {
        if let Some(timed) = self.open.remove(&id) {
            self.add(&timed, NO_ANSWER);
        }
    }

    fn add(&mut self, timed: &Timed, reason: &str) {
        self.count += 1;
        if self.descriptions.len() < DESCRIBED_MAX {
            let step = timed.to_string();
            let step = console::truncate_str(&step, STEP_CHARACTERS_MAX, "…");
            self.descriptions.push(format!("`{step}` got {reason}"));
        }
    }
}

impl Harness {
    /// Executes a step, and follows the request that it sends.
    pub(super) fn execute_and_follow(&mut self, at: Duration, step: Step) {
        let (id, unreachable) = (self.clients.requests + 1, self.clients.unreachable);
        match step.is_of_client() {
            true => self.as_step(at, |harness| harness.execute(at, &step)),
            false => self.execute(at, &step),
        }
        if !self.refused_steps.is_written || !is_meant_to_succeed(&step) {
            return;
        }
        let is_sent = self.clients.requests >= id;
        if self.clients.unreachable > unreachable || !is_sent && matches!(step, Step::Remove(_)) {
            self.refused_steps.add(&Timed { at, step }, NO_ANSWER);
        } else if is_sent {
            self.refused_steps.open.insert(id, Timed { at, step });
        }
    }
}

/// Whether a step is the author's own, and has no expectation that judges it.
fn is_meant_to_succeed(step: &Step) -> bool {
    let is_own = |key: &[u8]| !key.starts_with(WORKLOAD.as_bytes());
    match step {
        Step::Put { key, options, .. } | Step::Delete { key, options, .. } => {
            options.expect.is_none() && is_own(key)
        }
        Step::Get { key, .. } => is_own(key),
        Step::Call { call, .. } => call.expected.is_none(),
        Step::Change { .. } | Step::Remove(_) | Step::Leave(_) | Step::ImportSparse { .. } => true,
        _ => false,
    }
}
