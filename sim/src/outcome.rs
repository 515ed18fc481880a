//! The outcome of a run, and its summary as JSON.

use std::collections::BTreeMap;
use std::fmt;
use std::path::PathBuf;
use std::time::Duration;

use serde::Serialize;

use crate::check::Violation;
use crate::mutants;
use crate::scenario::figures::show_duration;
use crate::world::{NodeSummary, RunResult};

/// The places in which a scenario can run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WorldKind {
    /// Steps the nodes directly in one thread.
    Fast,
    /// Runs the real driver on madsim.
    Full,
    /// Runs real processes, in real time. Its runs do not repeat exactly.
    Real,
}

impl WorldKind {
    /// The name on the command line.
    pub fn word(self) -> &'static str {
        match self {
            WorldKind::Fast => "fast",
            WorldKind::Full => "full",
            WorldKind::Real => "real",
        }
    }
}

impl fmt::Display for WorldKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.word())
    }
}

/// The verdict on a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RunVerdict {
    /// All promises were kept.
    Passed,
    /// A promise was violated.
    Failed,
    /// The run ended early and found no violation so far.
    Stopped,
}

impl RunVerdict {
    /// The verdict on a run with this result.
    pub fn of(result: &RunResult) -> RunVerdict {
        match (result.violations.is_empty(), result.is_complete) {
            (false, _) => RunVerdict::Failed,
            (true, true) => RunVerdict::Passed,
            (true, false) => RunVerdict::Stopped,
        }
    }

    /// The name in reports.
    pub fn word(self) -> &'static str {
        match self {
            RunVerdict::Passed => "passed",
            RunVerdict::Failed => "failed",
            RunVerdict::Stopped => "stopped",
        }
    }
}

/// The outcome of a run.
#[derive(Clone, Debug)]
pub struct RunOutcome {
    /// Name of the scenario.
    pub scenario: String,
    /// The name or path of the scenario on the command line, if there was one.
    pub scenario_arg: Option<String>,
    /// The world that ran it.
    pub world: WorldKind,
    /// Seed of all random draws.
    pub seed: u64,
    /// The verdict.
    pub verdict: RunVerdict,
    /// Violated promises, by time.
    pub violations: Vec<Violation>,
    /// The first steps of a written scenario that were refused or got no answer, each with its reason.
    pub refused_steps: Vec<String>,
    /// Hash of all events.
    pub trace_hash: u64,
    /// Number of events.
    pub events: u64,
    /// Virtual time at the end.
    pub virtual_time: Duration,
    /// Time from the end of all faults until the replicas were in sync.
    pub converged_after: Option<Duration>,
    /// How often each counted event happened.
    pub counts: BTreeMap<String, u64>,
    /// The largest size of each table and each kind of message, in bytes.
    pub largest: BTreeMap<String, u64>,
    /// The final state of each node.
    pub states: Vec<NodeSummary>,
    /// For a run that was stopped and has written its files, the lines of a table of what each node holds.
    pub holdings: Vec<String>,
    /// Folder of the run's files, if it wrote any.
    pub files: Option<PathBuf>,
    /// Real duration of the run. Differs from run to run.
    pub wall: Duration,
}

#[derive(Serialize)]
struct RunSummary<'a> {
    scenario: &'a str,
    world: &'static str,
    seed: u64,
    verdict: &'static str,
    violations: Vec<ViolationSummary<'a>>,
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    refused_steps: &'a [String],
    trace_hash: String,
    events: u64,
    virtual_ms: u64,
    converged_after_ms: Option<u64>,
    counts: &'a BTreeMap<String, u64>,
    largest_bytes: &'a BTreeMap<String, u64>,
    nodes: Vec<NodeLine<'a>>,
    again: String,
}

#[derive(Serialize)]
struct ViolationSummary<'a> {
    code: &'static str,
    signature: String,
    at_ms: u64,
    node: Option<&'a str>,
    key: Option<String>,
    text: &'a str,
}

#[derive(Serialize)]
struct NodeLine<'a> {
    node: &'a str,
    state: &'static str,
    records: usize,
    root: String,
    seen: String,
}

impl RunOutcome {
    /// A JSON summary that ends with a newline. Equal runs have equal summaries.
    pub fn summary(&self) -> String {
        let violations = self.violations.iter().map(|violation| ViolationSummary {
            code: violation.code,
            signature: violation.signature(),
            at_ms: millis(violation.at),
            node: violation.node.as_deref(),
            key: violation.key.as_ref().map(ToString::to_string),
            text: &violation.text,
        });
        let nodes = self.states.iter().map(|state| NodeLine {
            node: &state.node,
            state: state.state,
            records: state.records,
            root: hex(state.root),
            seen: hex(state.seen),
        });
        let summary = RunSummary {
            scenario: &self.scenario,
            world: self.world.word(),
            seed: self.seed,
            verdict: self.verdict.word(),
            violations: violations.collect(),
            refused_steps: &self.refused_steps,
            trace_hash: hex(self.trace_hash),
            events: self.events,
            virtual_ms: millis(self.virtual_time),
            converged_after_ms: self.converged_after.map(millis),
            counts: &self.counts,
            largest_bytes: &self.largest,
            nodes: nodes.collect(),
            again: self.replay_command(),
        };
        let mut text = serde_json::to_string_pretty(&summary).expect("the summary has only plain data");
        text.push('\n');
        text
    }

    /// The command that repeats this run.
    pub fn replay_command(&self) -> String {
        let RunOutcome { seed, world, .. } = self;
        let just = just();
        let scenario = self.scenario_arg.as_ref().map(|name| format!(" scenario={name}")).unwrap_or_default();
        let until = (self.verdict == RunVerdict::Stopped)
            .then(|| format!(" until={}", show_duration(self.virtual_time)));
        format!("{just} seed={seed}{scenario} world={world}{}", until.unwrap_or_default())
    }
}

/// The `just` command that starts this simulator, including the mutant that is switched on.
pub fn just() -> String {
    mutants::chosen().map_or("just sim".to_owned(), |id| format!("just mutant {id}"))
}

/// A hash as reports show it.
pub fn hex(digest: u64) -> String {
    format!("{digest:016x}")
}

fn millis(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}
