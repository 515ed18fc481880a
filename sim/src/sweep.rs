//! A sweep: runs one scenario with many seeds on all cores. Its report does not depend on the order in which
//! threads finish.

use std::collections::BTreeMap;
use std::ops::{ControlFlow, Range};
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use reknit_actor_sim::parts::seeds::{self, SEEDS_FOR_COVERAGE, never_happened};
use serde::Serialize;

use crate::check::promises;
use crate::check::violation::Violation;
use crate::outcome::{RunOutcome, RunVerdict, WorldKind, hex};
use crate::plan::features::DrawnPairs;
use crate::plan::{kind_of_run, picks_runs};
use crate::referee::shares;
use crate::run::{self, RunError, RunOptions};
use crate::scenario::Scenario;

/// Maximum number of seeds that a report lists per group of failures.
const SEEDS_SHOWN_MAX: usize = 10;

/// The runs of a sweep.
#[derive(Clone, Copy)]
pub struct SweepPlan<'a> {
    /// Returns the explicit scenario of a seed.
    pub scenario: &'a (dyn Fn(u64) -> Scenario + Sync),
    /// The name or path of the scenario on the command line, if there was one.
    pub scenario_arg: Option<&'a str>,
    /// First seed.
    pub first_seed: u64,
    /// The seed after the last one.
    pub end_seed: u64,
    /// The world for all runs.
    pub world: WorldKind,
}

impl SweepPlan<'_> {
    fn run(&self, seed: u64, options: RunOptions) -> Result<RunOutcome, RunError> {
        let options = RunOptions { scenario_arg: self.scenario_arg.map(str::to_owned), ..options };
        run::run(&(self.scenario)(seed), seed, self.world, options)
    }

    fn name(&self) -> String {
        let picking = self.scenario_arg.filter(|name| picks_runs(name));
        picking.map_or_else(|| (self.scenario)(self.first_seed).name, str::to_owned)
    }

    fn seeds(&self) -> Range<u64> {
        self.first_seed..self.end_seed
    }
}

/// The result of a sweep.
#[derive(Clone, Debug, Serialize)]
pub struct Sweep {
    /// Name of the scenario.
    pub scenario: String,
    /// `fast` or `full`.
    pub world: &'static str,
    /// First seed, and the one after the last.
    pub seeds: (u64, u64),
    /// Number of runs that kept all promises.
    pub passed: u64,
    /// Number of runs with violations.
    pub failed: u64,
    /// Whether the user stopped the sweep before all seeds had run.
    pub is_stopped: bool,
    /// Failures, grouped by signature.
    pub failures: Vec<FailureGroup>,
    /// How often each counted event happened in all runs.
    pub counts: BTreeMap<String, u64>,
    /// The largest size of each table and each kind of message in any run, in bytes.
    pub largest: BTreeMap<String, u64>,
    /// The longest time to converge, in milliseconds, and its seed.
    pub slowest_ms: Option<(u64, u64)>,
    /// Virtual time of all runs together, in milliseconds.
    pub virtual_ms: u64,
    /// Hash of the trace hashes of all runs, in the order of their seeds.
    pub trace_hash: String,
    /// The features and pairs of features that no plan had, as lines of the report.
    pub never_drawn: Vec<String>,
    /// Real duration of the sweep.
    #[serde(skip)]
    pub wall: Duration,
    /// The number and the real time of the runs of each kind.
    #[serde(skip)]
    pub kinds: BTreeMap<String, (u32, Duration)>,
}

/// Failures with the same signature, which probably have the same cause.
#[derive(Clone, Debug, Serialize)]
pub struct FailureGroup {
    /// Promise and site of the first violation.
    pub signature: String,
    /// Seeds of the failed runs, ascending.
    pub seeds: Vec<u64>,
    /// First violation of the first run.
    pub first: String,
    /// The command that repeats the first run.
    pub again: String,
}

impl FailureGroup {
    /// The seeds, the first violation, and the command that repeats its run.
    pub(crate) fn text(&self) -> String {
        let FailureGroup { signature, seeds, first, again } = self;
        let shown = seeds.iter().take(SEEDS_SHOWN_MAX).map(u64::to_string);
        let mut shown: Vec<String> = shown.collect();
        if seeds.len() > SEEDS_SHOWN_MAX {
            shown.push("…".to_owned());
        }
        let promise = promises::spelled_out(signature.split('/').next().unwrap_or_default());
        format!(
            "{signature} in {} seeds: {}\n    {promise}\n    {first}\n    {again}",
            seeds.len(),
            shown.join(", ")
        )
    }
}

/// Adds a failure to the group with its signature. Seeds must ascend.
pub(crate) fn add_failure(
    groups: &mut Vec<FailureGroup>,
    signature: String,
    seed: u64,
    violation: &str,
    again: impl FnOnce() -> String,
) {
    match groups.iter_mut().find(|group| group.signature == signature) {
        Some(group) => group.seeds.push(seed),
        None => groups.push(FailureGroup {
            signature,
            seeds: vec![seed],
            first: violation.to_owned(),
            again: again(),
        }),
    }
}

/// Runs every seed of `plan`, until `stop` is set.
///
/// Repeats the first run of every group of failures to write its files.
///
/// # Errors
/// Those of [`run::run`].
pub fn sweep(
    plan: SweepPlan<'_>,
    shows_progress: bool,
    stop: Option<Arc<AtomicBool>>,
) -> Result<Sweep, RunError> {
    let began = run::wall_clock();
    let outcomes = run_all(plan, shows_progress, stop.as_ref())?;
    let mut pairs = DrawnPairs::default();
    outcomes.iter().for_each(|outcome| pairs.add(&(plan.scenario)(outcome.seed)));
    let mut sweep = Sweep {
        never_drawn: pairs.missing(),
        scenario: plan.name(),
        world: plan.world.word(),
        seeds: (plan.first_seed, plan.end_seed),
        passed: 0,
        failed: 0,
        is_stopped: stop.is_some_and(|stop| stop.load(Ordering::Relaxed)),
        failures: Vec::new(),
        counts: BTreeMap::new(),
        largest: BTreeMap::new(),
        slowest_ms: None,
        virtual_ms: 0,
        trace_hash: String::new(),
        wall: began.elapsed(),
        kinds: BTreeMap::new(),
    };
    let mut hashes = Vec::new();
    for outcome in &outcomes {
        hashes.extend_from_slice(&outcome.trace_hash.to_le_bytes());
        sweep.add(outcome);
    }
    sweep.trace_hash = hex(xxhash_rust::xxh3::xxh3_64(&hashes));
    for failure in &sweep.failures {
        plan.run(failure.seeds[0], RunOptions { writes_files: true, ..RunOptions::default() })?;
    }
    Ok(sweep)
}

/// Runs all seeds and returns their outcomes in the order of the seeds.
fn run_all(
    plan: SweepPlan<'_>,
    shows_progress: bool,
    stop: Option<&Arc<AtomicBool>>,
) -> Result<Vec<RunOutcome>, RunError> {
    let is_stopped = || stop.is_some_and(|stop| stop.load(Ordering::Relaxed));
    let play = |seed| {
        if is_stopped() {
            return Ok(ControlFlow::Break(None));
        }
        let run = || plan.run(seed, RunOptions { stop: stop.cloned(), ..RunOptions::default() });
        let outcome = catch_unwind(AssertUnwindSafe(run)).unwrap_or_else(|panic| {
            let name = plan.scenario_arg.map(|name| run::name_to_repeat(name.into(), &(plan.scenario)(seed)));
            let scenario = name.map(|name| format!(" scenario={name}")).unwrap_or_default();
            let world = plan.world.word();
            eprintln!("the simulator itself failed; again: just sim seed={seed}{scenario} world={world}");
            resume_unwind(panic)
        })?;
        // An interrupted run has no result.
        let is_interrupted = outcome.verdict == RunVerdict::Stopped && is_stopped();
        Ok(if is_interrupted { ControlFlow::Break(None) } else { ControlFlow::Continue(outcome) })
    };
    seeds::sweep(plan.seeds(), shows_progress, play, |outcome| {
        outcome.violations.first().map(Violation::signature)
    })
}

impl Sweep {
    fn add(&mut self, outcome: &RunOutcome) {
        let (runs, time) = self.kinds.entry(kind_of_run(&outcome.scenario).to_owned()).or_default();
        *runs += 1;
        *time += outcome.wall;
        for (name, count) in &outcome.counts {
            *self.counts.entry(name.clone()).or_default() += count;
        }
        for (name, bytes) in &outcome.largest {
            let largest = self.largest.entry(name.clone()).or_default();
            *largest = (*largest).max(*bytes);
        }
        self.virtual_ms += outcome.virtual_time.as_millis() as u64;
        if let Some(after) = outcome.converged_after {
            let millis = after.as_millis() as u64;
            if self.slowest_ms.is_none_or(|(slowest, _)| millis > slowest) {
                self.slowest_ms = Some((millis, outcome.seed));
            }
        }
        if outcome.verdict != RunVerdict::Failed {
            self.passed += 1;
            return;
        }
        self.failed += 1;
        let first = outcome.violations.first().expect("a failed run has violations");
        let again = || outcome.replay_command();
        add_failure(&mut self.failures, first.signature(), outcome.seed, &first.to_string(), again);
    }

    /// The report: failures by signature, counted events and the verdict.
    pub fn text(&self) -> String {
        let mut lines: Vec<String> = self.failures.iter().map(FailureGroup::text).collect();
        let (first, end) = self.seeds;
        if end.saturating_sub(first) >= SEEDS_FOR_COVERAGE {
            let mut events = self.counts.clone();
            let judged = shares::take_table(&mut events);
            lines.extend([table("events", &events), judged]);
            lines.push(table("largest messages and database tables, in bytes", &self.largest));
            lines.extend(self.never_drawn.iter().cloned());
            lines.extend(never_happened(self.counts.iter().map(|(name, count)| (name.as_str(), *count))));
        }
        if let Some((millis, seed)) = self.slowest_ms {
            lines.push(format!("slowest convergence: {millis} ms after the last fault, seed {seed}"));
        }
        if let Some(count) = self.counts.get(crate::world::STEPS_REFUSED) {
            lines.push(format!("note  {count} steps were refused or got no answer; a single run names them"));
        }
        lines.push(self.verdict());
        lines.join("\n")
    }

    /// The last line of the report.
    pub fn verdict(&self) -> String {
        let word = match (self.failed, self.is_stopped) {
            (0, false) => "PASSED",
            (0, true) => "STOPPED",
            _ => "FAILED",
        };
        let Sweep { scenario, world, seeds: (first, end), passed, failed, trace_hash, .. } = self;
        let counted = format!("{passed} passed, {failed} failed, traces {trace_hash}");
        format!("{word} {scenario} seeds={first}..{end} world={world}: {counted}")
    }

    /// The result as JSON.
    pub fn json(&self) -> String {
        let mut text = serde_json::to_string_pretty(self).expect("a sweep has only plain data");
        text.push('\n');
        text
    }

    /// The speed of the sweep. Printed to stderr, because it differs from sweep to sweep.
    pub fn speed(&self) -> String {
        let seeds = (self.passed + self.failed) as f64;
        let seconds = self.wall.as_secs_f64().max(1e-9);
        let simulated = self.virtual_ms as f64 / 1000.0 / seconds;
        let per_second = seeds / seconds;
        let all = format!(
            "{seeds} seeds in {seconds:.1} s: {per_second:.1} seeds/s, {simulated:.0} simulated s per s"
        );
        if self.kinds.len() > 1 { self.times_by_kind() + &all } else { all }
    }

    fn times_by_kind(&self) -> String {
        let all: Duration = self.kinds.values().map(|(_, time)| *time).sum();
        let line = |(name, (runs, time)): (&String, &(u32, Duration))| {
            let percent = 100.0 * time.div_duration_f64(all);
            let millis = (*time / *runs).as_millis();
            format!("{name:<20} {runs:>7} runs of {millis:>5} ms, {percent:>3.0} % of the time\n")
        };
        self.kinds.iter().map(line).collect()
    }
}

/// Formats names and numbers in three columns.
fn table(title: &str, numbers: &BTreeMap<String, u64>) -> String {
    let name_width = numbers.keys().map(String::len).max().unwrap_or_default();
    let cells: Vec<String> =
        numbers.iter().map(|(name, number)| format!("  {name:name_width$} {number:>11}")).collect();
    let rows = cells.chunks(3).map(<[String]>::concat);
    std::iter::once(format!("{title}:")).chain(rows).collect::<Vec<_>>().join("\n")
}

#[cfg(test)]
#[path = "sweep_tests.rs"]
mod tests;
