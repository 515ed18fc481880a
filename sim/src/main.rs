//! `sim`: simulates a cluster, or many, and reports whether all promises were kept.
//!
//! Exit status: 0 if all promises were kept, 1 if one was violated, 2 if the simulator could not run.

mod suite;

use std::io::{Write, stdout};
use std::os::unix::process::CommandExt;
use std::process::ExitCode;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use anyhow::{Context, Result, bail};
use reknit::internals::text::printable;
use reknit_sim::args::{self, Run, SimCommand};
use reknit_sim::diff;
use reknit_sim::members::figures;
use reknit_sim::mutants;
use reknit_sim::mutants::hunt::Shrinking;
use reknit_sim::partitions;
use reknit_sim::plan::{self, Runs, catalogue};
use reknit_sim::report::brief::Brief;
use reknit_sim::report::recording::Recorder;
use reknit_sim::report::why::{Inquiry, WhyQuestion};
use reknit_sim::report::{self, EventPrinter};
use reknit_sim::run::{self, RunOptions, RunVerdict, WorldKind};
use reknit_sim::scenario::schema::schema;
use reknit_sim::scenario::{Scenario, list};
use reknit_sim::shrink;
use reknit_sim::sweep::{self, SweepPlan};
use reknit_sim::world::real;

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

const VIOLATED: u8 = 1;
const COULD_NOT_RUN: u8 = 2;
const INTERRUPTED: u8 = 130;

fn main() -> ExitCode {
    let played = match std::env::args().nth(1).as_deref() {
        Some("members") => return measure_members(),
        Some("partitions") => return play_partitions(),
        Some("pairs") => return play_pairs(),
        Some("measure") => mutants::measure::measure(&later_words()).map(|report| (report, true)),
        Some("search") => mutants::search::search(&later_words()).map(|result| (result, true)),
        Some("list") => Ok(list::list(&later_words())),
        Some("scenarios") => suite::play(std::env::args().skip(2)),
        Some("searches") => reknit_sim::searches::run(&later_words().join(" ")),
        _ => return execute(std::env::args().skip(1)),
    };
    finish(played.and_then(|(report, has_passed)| print(&report).map(|_| exit_code(has_passed))))
}

/// The words after the name of a subcommand.
fn later_words() -> Vec<String> {
    std::env::args().skip(2).collect()
}

fn execute(words: impl IntoIterator<Item = String>) -> ExitCode {
    let result = match args::parse(words) {
        Ok(SimCommand::Help) => succeed_with(&args::help()),
        Ok(SimCommand::HelpScenario) => succeed_with(&args::help_scenario()),
        Ok(SimCommand::Schema) => succeed_with(&schema()),
        Ok(SimCommand::Faults) => succeed_with(&catalogue::text()),
        Ok(SimCommand::Diff(one, other)) => compare(&one, &other),
        Ok(SimCommand::Run(options)) => run_or_sweep(&options, false),
        Ok(SimCommand::Verbose(options)) => run_or_sweep(&options, true),
        Ok(SimCommand::Why(options, question)) => answer(&options, &question),
        Ok(SimCommand::Mutants(ids)) => test_mutants(&ids, Shrinking::On),
        Ok(SimCommand::MutantsUnshrunk(ids)) => test_mutants(&ids, Shrinking::Off),
        Ok(SimCommand::Hunt) => hunt(Shrinking::On),
        Ok(SimCommand::HuntUnshrunk) => hunt(Shrinking::Off),
        Err(text) => Err(anyhow::Error::msg(text)),
    };
    finish(result)
}

fn finish(result: Result<ExitCode>) -> ExitCode {
    result.unwrap_or_else(|error| {
        eprintln!("sim: {error:#}");
        ExitCode::from(COULD_NOT_RUN)
    })
}

fn compare(one: &str, other: &str) -> Result<ExitCode> {
    let (text, are_equal) = diff::diff(one.as_ref(), other.as_ref())?;
    print(&text)?;
    Ok(exit_code(are_equal))
}

/// `sim members [runs=N] [seed=N] [hours=N]`
fn measure_members() -> ExitCode {
    let mut plan = figures::MeasurementPlan::default();
    for argument in std::env::args().skip(2) {
        let (key, value) = argument.split_once('=').unwrap_or((&argument, ""));
        let number = value.parse().ok();
        match (key, number) {
            ("runs", Some(number @ 1..)) => plan.runs = number,
            ("seed", Some(number)) => plan.seed = number,
            ("hours", Some(number)) => plan.hours = number,
            _ => {
                eprintln!("sim members: expected runs=N, seed=N or hours=N, found '{argument}'");
                return ExitCode::from(COULD_NOT_RUN);
            }
        }
    }
    // Prints each row at once, because some take long.
    figures::report(&plan, |row| println!("{row}"));
    ExitCode::SUCCESS
}

/// `sim partitions [scenario=NAME | scenario=all] [WORDS]`
fn play_partitions() -> ExitCode {
    let words: Vec<String> = std::env::args().skip(2).collect();
    let mut result = ExitCode::SUCCESS;
    for command in partitions::commands(&words) {
        match execute(command) {
            code if code == ExitCode::from(COULD_NOT_RUN) => return code,
            code if code != ExitCode::SUCCESS => result = code,
            _ => {}
        }
    }
    result
}

/// `sim pairs [WORDS]`
fn play_pairs() -> ExitCode {
    let words = [format!("scenario={}", plan::RANDOM_PAIRS), format!("seeds=0..{}", plan::PAIRS)];
    execute(words.into_iter().chain(std::env::args().skip(2)))
}

fn run_or_sweep(options: &Run, is_verbose: bool) -> Result<ExitCode> {
    if let Some(id) = options.mutant.filter(|id| mutants::chosen() != Some(id)) {
        return run_with_mutant(id, options);
    }
    let runs = Runs::named(options.scenario.as_deref().unwrap_or(plan::RANDOM))?;
    let of_seed = |seed| scenario_of(&runs, seed, options);
    if options.is_sweep() {
        return run_sweep(options, &of_seed);
    }
    let seed = options.seeds(runs.written()).start;
    run_in_both_worlds(options, &of_seed(seed), seed, is_verbose)
}

fn scenario_of(runs: &Runs, seed: u64, options: &Run) -> Scenario {
    let is_drawn_for_processes = options.world == Some(WorldKind::Real) && runs.written().is_none();
    if is_drawn_for_processes {
        real::playable::without_obstacles(runs.of_seed(seed))
    } else {
        runs.of_seed(seed)
    }
}

/// Asks the run that the same words show without the question.
fn answer(options: &Run, question: &WhyQuestion) -> Result<ExitCode> {
    if let Some(id) = options.mutant.filter(|id| mutants::chosen() != Some(id)) {
        return run_with_mutant(id, options);
    }
    let runs = Runs::named(options.scenario.as_deref().unwrap_or(plan::RANDOM))?;
    let (seed, stop) = (options.seeds(runs.written()).start, stop_on_signal()?);
    let scenario = scenario_of(&runs, seed, options);
    let play = |world| {
        let recorder = Recorder::new(scenario.all_nodes().cloned().collect());
        let (stop, scenario_arg) = (Some(stop.clone()), options.scenario.clone());
        let options = RunOptions {
            observer: Some(Box::new(recorder.clone())),
            stop,
            scenario_arg,
            ..RunOptions::default()
        };
        run::run(&scenario, seed, world, options).map(|outcome| (outcome, recorder))
    };
    let (outcome, recorder) = match play(options.world.unwrap_or(WorldKind::Fast))? {
        (fast, _) if options.world.is_none() && fast.verdict != RunVerdict::Failed => play(WorldKind::Full)?,
        played => played,
    };
    let text = Inquiry::of(&recorder.recording())
        .answer(question, outcome.virtual_time)
        .map_err(anyhow::Error::msg)?;
    succeed_with(&format!("{}\nThe run: {}\n", printable(text), outcome.replay_command()))
}

/// Unless the user chose a world, plays a seed in both, so that it fails whenever it does in a sweep.
fn run_in_both_worlds(options: &Run, scenario: &Scenario, seed: u64, is_verbose: bool) -> Result<ExitCode> {
    let stop = stop_on_signal()?;
    if options.world.is_some() || options.until.is_some() {
        return run_one(options, scenario, seed, is_verbose, stop);
    }
    let play_quietly = |world| {
        let (stop, scenario_arg) = (Some(stop.clone()), options.scenario.clone());
        run::run(scenario, seed, world, RunOptions { stop, scenario_arg, ..RunOptions::default() })
    };
    let fast = play_quietly(WorldKind::Fast)?;
    let shown = if fast.verdict == RunVerdict::Failed { WorldKind::Fast } else { WorldKind::Full };
    let code =
        run_one(&Run { world: Some(shown), ..options.clone() }, scenario, seed, is_verbose, stop.clone())?;
    let other = if shown == WorldKind::Fast { play_quietly(WorldKind::Full)? } else { fast };
    let first =
        other.violations.first().map(|violation| format!(" too: {}", printable(violation.to_string())));
    let line =
        format!("world={} {}{}\n", other.world, other.verdict.word(), first.as_deref().unwrap_or_default());
    if !options.json && (first.is_some() || !options.quiet) {
        print(&line)?;
    } else if first.is_some() {
        eprint!("{line}");
    }
    Ok(code)
}

fn run_one(
    options: &Run,
    scenario: &Scenario,
    seed: u64,
    is_verbose: bool,
    stop: Arc<AtomicBool>,
) -> Result<ExitCode> {
    let mut run_options = RunOptions {
        until: options.until,
        writes_files: true,
        scenario_arg: options.scenario.clone(),
        stop: Some(stop),
        ..RunOptions::default()
    };
    let mut brief = None;
    if is_verbose {
        if !scenario.about.is_empty() {
            print(&format!("{}\n", scenario.about))?;
        }
        let printer = EventPrinter::new(stdout(), scenario.all_nodes().cloned().collect());
        let printer =
            printer.with_writes(options.scenario.as_deref().is_some_and(|name| !plan::is_generated(name)));
        let width = console::Term::stdout().size_checked().map(|(_, columns)| columns);
        run_options.observer = Some(Box::new(printer.within(width)));
    } else if !options.json && !options.quiet {
        (brief, run_options.observer) = Some(Brief::new(scenario, options.scenario.is_some())).unzip();
    }
    let outcome = run::run(scenario, seed, options.world(), run_options)?;
    if options.json {
        print(&outcome.summary())?;
    } else {
        let text = brief.map_or_else(|| report::verdict(&outcome), |brief| brief.text(&outcome));
        print(&format!("{text}\n"))?;
    }
    if let Some(violation) = outcome.violations.first().filter(|_| options.shrinks()) {
        shrink_failure(options, scenario, seed, &violation.signature())?;
    }
    Ok(exit_code(outcome.verdict != RunVerdict::Failed))
}

/// Shrinks a failed scenario and prints the result, to stderr if stdout has JSON.
fn shrink_failure(options: &Run, scenario: &Scenario, seed: u64, signature: &str) -> Result<()> {
    let stop = stop_on_signal()?;
    let mut shrunk = shrink::shrink_until(scenario, seed, options.world(), signature, &stop)?;
    if shrunk.is_none()
        && let Some(first) = shrink::first_signature(scenario, seed, options.world())?
    {
        shrunk = shrink::shrink_until(scenario, seed, options.world(), &first, &stop)?;
    }
    let text = match shrunk {
        Some((shrunk, end)) => {
            let end = if stop.load(Ordering::Relaxed) {
                "the search was interrupted".to_owned()
            } else {
                end.to_string()
            };
            shrunk.leave(&run::run_folder(&scenario.name, options.world(), seed))?.replacen(
                '\n',
                &format!("\n        {end}\n"),
                1,
            )
        }
        None => format!("cannot shrink: the failure {signature} did not happen again"),
    };
    if options.json {
        eprintln!("{text}");
    } else {
        print(&format!("{text}\n"))?;
    }
    Ok(())
}

fn run_sweep(options: &Run, scenario: &(dyn Fn(u64) -> Scenario + Sync)) -> Result<ExitCode> {
    if options.until.is_some() {
        bail!("'until' works with a single 'seed', not with 'seeds'");
    }
    let seeds = options.seeds(None);
    let plan = SweepPlan {
        scenario,
        scenario_arg: options.scenario.as_deref(),
        first_seed: seeds.start,
        end_seed: seeds.end,
        world: options.world(),
    };
    let shows_progress = !options.json && !options.quiet;
    let sweep = sweep::sweep(plan, shows_progress, Some(stop_on_signal()?))?;
    if options.json {
        print(&sweep.json())?;
    } else {
        print(&format!("{}\n", if options.quiet { sweep.verdict() } else { sweep.text() }))?;
        eprintln!("{}", sweep.speed());
    }
    if let Some(failure) = sweep.failures.first().filter(|_| options.shrinks()) {
        shrink_failure(options, &scenario(failure.seeds[0]), failure.seeds[0], &failure.signature)?;
    }
    match sweep.failed {
        0 if sweep.is_stopped => Ok(ExitCode::from(COULD_NOT_RUN)),
        failed => Ok(exit_code(failed == 0)),
    }
}

/// Returns a flag that Ctrl-C sets, so that a run can end with a report. A second Ctrl-C ends the program at
/// once.
fn stop_on_signal() -> Result<Arc<AtomicBool>> {
    let stop = Arc::new(AtomicBool::new(false));
    for signal in [signal_hook::consts::SIGINT, signal_hook::consts::SIGTERM] {
        signal_hook::flag::register_conditional_shutdown(signal, i32::from(INTERRUPTED), stop.clone())
            .and_then(|_| signal_hook::flag::register(signal, stop.clone()))
            .context("cannot handle Ctrl-C")?;
    }
    Ok(stop)
}

/// Runs the mutation test with these mutants, or with all, and prints and records the kill table.
fn test_mutants(ids: &[&'static str], shrinking: Shrinking) -> Result<ExitCode> {
    let (table, is_good) = mutants::kill_table::table_with(ids, shrinking, |line| eprintln!("{line}"))?;
    print(&table)?;
    mutants::kill_table::record(&table)?;
    Ok(exit_code(is_good))
}

/// Searches for a run that finds the mutant of this process, and prints the result as JSON for [`test_mutants`].
fn hunt(shrinking: Shrinking) -> Result<ExitCode> {
    let mutant = mutants::chosen().and_then(mutants::find);
    succeed_with(&serde_json::to_string(&mutants::hunt::hunt_with(mutant, shrinking)?)?)
}

/// Replaces this process by one with the same arguments whose node contains this mutant.
fn run_with_mutant(id: &str, options: &Run) -> Result<ExitCode> {
    let is_real = options.world == Some(WorldKind::Real);
    eprintln!("compiling {} with all mutants", if is_real { "the node" } else { "the simulator" });
    let simulator = if is_real { std::env::current_exe()? } else { mutants::source::build()? };
    let mut command = mutants::source::command(&simulator, Some(id));
    if is_real {
        command.env(real::PROGRAM, mutants::source::build_node()?);
    }
    let error = command.args(std::env::args_os().skip(1)).exec();
    Err(error).context("cannot start the simulator with this mutant")
}

fn exit_code(passed: bool) -> ExitCode {
    if passed { ExitCode::SUCCESS } else { ExitCode::from(VIOLATED) }
}

fn print(text: &str) -> Result<()> {
    match stdout().write_all(text.as_bytes()) {
        // The reader has closed the pipe, as `head` does.
        Err(error) if error.kind() == std::io::ErrorKind::BrokenPipe => Ok(()),
        result => result.context("cannot write to the terminal"),
    }
}

/// Prints the whole answer of a command that has succeeded.
fn succeed_with(text: &str) -> Result<ExitCode> {
    print(text).map(|()| ExitCode::SUCCESS)
}
