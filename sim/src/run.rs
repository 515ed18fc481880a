//! One run from beginning to end: prepares the harness, lets a world run it, and writes the result to files.
//!
//! Everything in a [`RunOutcome`] except `wall` is a function of the scenario, the seed and the world.

use std::fs::File;
use std::io::BufWriter;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use crate::plan::picks_runs;
use crate::report::page::page;
use crate::report::recording::Recorder;
use crate::report::why::{Inquiry, holdings};
use crate::report::{history, perfetto, shiviz};
use crate::scenario::Scenario;
use crate::scenario::write::to_yaml;
use crate::trace::{Trace, TraceObserver};
use crate::world::{FinishedWorld, Harness, fast, full, real};

pub use crate::outcome::{RunOutcome, RunVerdict, WorldKind};

/// Folder for the files of all runs, relative to the current directory.
pub const FILES: &str = "target/sim";

/// The number of keys that a stopped run shows.
const HOLDINGS_MAX: usize = 12;

/// Options of a run.
#[derive(Default)]
pub struct RunOptions {
    /// Ends the run at this virtual time, without a verdict.
    pub until: Option<Duration>,
    /// Writes the trace, the plan, the summary and the report to [`run_folder`].
    pub writes_files: bool,
    /// Observes all events.
    pub observer: Option<Box<dyn TraceObserver>>,
    /// The name or path of the scenario on the command line, if there was one.
    pub scenario_arg: Option<String>,
    /// Ends the run without a verdict as soon as it is set.
    pub stop: Option<Arc<AtomicBool>>,
    /// Ends the run after the first violation.
    pub stops_at_violation: bool,
}

/// The reason why a run could not be completed.
#[derive(Debug, thiserror::Error)]
pub enum RunError {
    /// A file could not be written.
    #[error("cannot write {path}: {error}")]
    Files {
        /// Path of the file.
        path: PathBuf,
        /// The operating system's error.
        error: std::io::Error,
    },
    /// Real processes cannot play the scenario, or could not be started.
    #[error("{0}")]
    Real(String),
}

/// Runs `scenario` with all random draws from `seed`. The scenario must be explicit, like those that [`crate::plan`]
/// returns.
///
/// # Errors
/// A file could not be written.
pub fn run(
    scenario: &Scenario,
    seed: u64,
    world: WorldKind,
    options: RunOptions,
) -> Result<RunOutcome, RunError> {
    let began = wall_clock();
    // A part of a run leaves the files of the whole one alone.
    let name =
        if options.until.is_some() { format!("{}-until", scenario.name) } else { scenario.name.clone() };
    let files = options.writes_files.then(|| run_folder(&name, world, seed));
    let recorder = files.is_some().then(|| Recorder::new(scenario.all_nodes().cloned().collect()));
    let mut trace = match &files {
        Some(folder) => trace_to_file(scenario, folder)?,
        None => Trace::hashed(),
    };
    if let Some(observer) = options.observer {
        trace = trace.with_observer(observer);
    }
    if let Some(recorder) = &recorder {
        trace = trace.with_observer(Box::new(recorder.clone()));
    }
    let (result, nodes) = if world == WorldKind::Real {
        let options = real::RealOptions { until: options.until, stop: options.stop, logs: files.clone() };
        real::run(scenario, seed, options, trace).map_err(RunError::Real)?
    } else {
        let mut harness = Harness::new(scenario, seed, options.until, trace);
        if let Some(stop) = options.stop {
            harness.stop_at(stop);
        }
        if options.stops_at_violation {
            harness.stop_at_violation();
        }
        let FinishedWorld { harness, at, nodes } =
            if world == WorldKind::Fast { fast::run(harness) } else { full::run(harness) };
        let path = || files.as_ref().map(|folder| folder.join("trace.jsonl")).unwrap_or_default();
        (harness.finish(at).map_err(|error| RunError::Files { path: path(), error })?, nodes)
    };
    let stopped = recorder.as_ref().filter(|_| RunVerdict::of(&result) == RunVerdict::Stopped);
    let holdings =
        stopped.map(|it| holdings(Inquiry::of(&it.recording()), result.virtual_time, HOLDINGS_MAX));
    let outcome = RunOutcome {
        scenario: scenario.name.clone(),
        scenario_arg: options.scenario_arg.map(|name| name_to_repeat(name, scenario)),
        world,
        seed,
        verdict: RunVerdict::of(&result),
        violations: result.violations,
        refused_steps: result.refused_steps,
        trace_hash: result.trace_hash,
        events: result.events,
        virtual_time: result.virtual_time,
        converged_after: result.converged_after,
        counts: result.counts,
        largest: result.largest,
        states: nodes,
        holdings: holdings.unwrap_or_default(),
        files,
        wall: began.elapsed(),
    };
    if let (Some(folder), Some(recorder)) = (&outcome.files, &recorder) {
        write_reports(scenario, &outcome, recorder, folder)?;
    }
    Ok(outcome)
}

/// The name that selects a run again, also after further scenarios have been filed.
pub(crate) fn name_to_repeat(given: String, scenario: &Scenario) -> String {
    if picks_runs(&given) { scenario.name.clone() } else { given }
}

/// Creates the folder of a run, writes the plan, and returns a trace that writes its events there.
fn trace_to_file(scenario: &Scenario, folder: &Path) -> Result<Trace, RunError> {
    std::fs::create_dir_all(folder).map_err(|error| RunError::Files { path: folder.to_owned(), error })?;
    write(&folder.join("plan.yaml"), to_yaml(scenario).as_bytes())?;
    let path = folder.join("trace.jsonl");
    let lines = File::create(&path).map_err(|error| RunError::Files { path, error })?;
    let names = scenario.all_nodes().cloned().collect();
    Ok(Trace::hashed().with_lines(Box::new(BufWriter::new(lines)), names))
}

fn write_reports(
    scenario: &Scenario,
    outcome: &RunOutcome,
    recorder: &Recorder,
    folder: &Path,
) -> Result<(), RunError> {
    let recording = recorder.recording();
    write(&folder.join("summary.json"), outcome.summary().as_bytes())?;
    write(&folder.join("report.html"), page(outcome, &scenario.about, &recording).as_bytes())?;
    write(&folder.join("shiviz.log"), shiviz::log(&recording).as_bytes())?;
    write(&folder.join("perfetto.json"), perfetto::json_of(&recording).as_bytes())?;
    write(&folder.join("history.txt"), history::text(&recording).as_bytes())
}

/// The folder of a run's files.
pub fn run_folder(scenario: &str, world: WorldKind, seed: u64) -> PathBuf {
    Path::new(FILES).join(format!("{scenario}-{world}-{seed}"))
}

pub(crate) fn write(path: &Path, bytes: &[u8]) -> Result<(), RunError> {
    std::fs::write(path, bytes).map_err(|error| RunError::Files { path: path.to_owned(), error })
}

#[allow(clippy::disallowed_methods, reason = "measures the simulator itself, not simulated time")]
pub(crate) fn wall_clock() -> std::time::Instant {
    std::time::Instant::now()
}

#[cfg(test)]
#[path = "run_tests.rs"]
mod tests;
