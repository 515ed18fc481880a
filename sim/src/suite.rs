//! `sim scenarios [FOLDER | FILE]… [seeds=N..M] [variations=N..M] [world=WORLD]`: plays many scenarios in one process, on
//! all cores.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::{ControlFlow, Range};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::Path;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use anyhow::{Result, anyhow, bail, ensure};
use reknit::internals::text::printable;
use reknit_actor_sim::parts::arguments::seeds;
use reknit_actor_sim::parts::seeds::each_seed;
use reknit_sim::args::{self, Run, Seeds, SimCommand};
use reknit_sim::plan;
use reknit_sim::run::{self, RunOptions, WorldKind};
use reknit_sim::scenario::Scenario;
use reknit_sim::scenario::parse::{load, scenarios_in, with_subjects};
use reknit_sim::world::real;

/// The folders that are played by default. `scenarios/long` takes too long.
const FOLDERS: [&str; 4] =
    ["scenarios", "scenarios/collections", "scenarios/placement", "scenarios/regressions"];
/// Real processes play this many runs at once, and none with a longer timeline unless it is the only one.
const REAL_RUNS_AT_ONCE: usize = 4;
const REAL_TIME_MAX: Duration = Duration::from_secs(300);
const VARIATIONS: &str = "variations=";
/// Number of scenarios in the table of the slowest.
const SLOWEST_MAX: usize = 8;

/// One run of a scenario.
struct SuitePlay<'a> {
    file: &'a str,
    scenario: &'a Scenario,
    seed: u64,
    world: WorldKind,
    /// Whether the seed draws a variation of the scenario.
    is_varied: bool,
}

struct PlayResult {
    trace_hash: u64,
    wall: Duration,
    /// The first violation, and the command that repeats the run.
    failure: Option<String>,
    /// The first step that was refused or got no answer.
    refused_step: Option<String>,
}

/// Plays each scenario with the given seeds and variations, or else with its own seed. Returns the report, and whether all runs
/// passed. The report is the same in each process; progress and times go to standard error.
pub(crate) fn play(words: impl Iterator<Item = String>) -> Result<(String, bool)> {
    let (mut words, places): (Vec<_>, Vec<_>) = words.partition(|word| word.contains('=') || word == "quiet");
    let variations = take_variations(&mut words)?;
    let SimCommand::Run(options @ Run { scenario: None, until: None, mutant: None, .. }) =
        args::parse(words).map_err(anyhow::Error::msg)?
    else {
        bail!("'sim scenarios' takes folders, files, seeds=N..M, variations=N..M, world=WORLD and quiet");
    };
    let scenarios =
        load_all(if places.is_empty() { FOLDERS.map(String::from).into() } else { places.clone() })?;
    let is_real = options.world == Some(WorldKind::Real);
    let (scenarios, left_out) = if is_real { playable(scenarios) } else { (scenarios, String::new()) };
    ensure!(!is_real || variations.is_none(), "'variations' cannot be used with 'world=real'");
    ensure!(!scenarios.is_empty(), "{left_out}nothing is left to play");
    eprint!("{left_out}");
    let worlds = options.world.map_or(vec![WorldKind::Fast, WorldKind::Full], |world| vec![world]);
    let has_only_variations = variations.is_some() && options.seeds == Seeds::Default;
    let mut plays = Vec::new();
    for (file, scenario) in &scenarios {
        let written = options.seeds(Some(scenario)).filter(|_| !has_only_variations);
        // A scenario that is too long to be a source is varied only if the user names it.
        let varied = variations.clone().filter(|_| plan::is_source(scenario) || places.contains(file));
        let varied = varied.into_iter().flatten();
        for (seed, is_varied) in written.map(|seed| (seed, false)).chain(varied.map(|seed| (seed, true))) {
            plays.extend(worlds.iter().map(|&world| SuitePlay { file, scenario, seed, world, is_varied }));
        }
        ensure!(plays.len() as u64 <= args::SEEDS_MAX, "these are more than {} runs", args::SEEDS_MAX);
    }
    // Real processes and their folders must be removed after Ctrl-C.
    let (done, stop) = (AtomicUsize::new(0), is_real.then(crate::stop_on_signal).transpose()?);
    let play = |at: u64| {
        let result = plays[at as usize].run(stop.as_ref());
        let done = done.fetch_add(1, Ordering::Relaxed) + 1;
        if !options.quiet && (is_real || done.is_multiple_of((plays.len() / 10).max(50))) {
            eprintln!("{done} of {} runs", plays.len());
        }
        result
    };
    let all = 0..plays.len() as u64;
    let results =
        if is_real { side_by_side(all, play) } else { each_seed(all, |at| ControlFlow::Continue(play(at))) };
    let results = results.into_iter().collect::<Result<Vec<_>>>()?;
    if !options.quiet {
        eprint!("{}{}", notes(&plays, &results), slowest(&plays, &results));
    }
    Ok(report(scenarios.len(), &results))
}

/// The scenarios that real processes can play, and a line for each of the others.
fn playable(all: Vec<(String, Scenario)>) -> (Vec<(String, Scenario)>, String) {
    let (count, mut lines) = (all.len(), String::new());
    let is_playable = |(file, scenario): &(String, Scenario)| {
        let too_long =
            || (count > 1 && scenario.end() > REAL_TIME_MAX).then(|| "it is long; play it alone".to_owned());
        let obstacle = real::playable::obstacles(scenario).into_iter().next().or_else(too_long);
        lines.extend(obstacle.iter().map(|reason| format!("left out  {file}: {}\n", printable(reason))));
        obstacle.is_none()
    };
    let kept = Vec::from_iter(all.into_iter().filter(is_playable));
    let summary = format!("real processes play {} of {count} scenarios\n", kept.len());
    (kept, lines + &summary)
}

/// Real processes mostly wait, so more runs than cores go on at once.
fn side_by_side<T: Send>(all: Range<u64>, play: impl Fn(u64) -> T + Sync) -> Vec<T> {
    let (waiting, results) = (Mutex::new(all), Mutex::new(BTreeMap::new()));
    let next = || waiting.lock().expect("no panic with the lock held").next();
    let work = || {
        while let Some(at) = next() {
            let result = play(at);
            results.lock().expect("no panic with the lock held").insert(at, result);
        }
    };
    std::thread::scope(|scope| (0..REAL_RUNS_AT_ONCE).for_each(|_| drop(scope.spawn(work))));
    results.into_inner().expect("no panic with the lock held").into_values().collect()
}

/// Takes the word `variations=N..M` out, and returns its seeds.
fn take_variations(words: &mut Vec<String>) -> Result<Option<Range<u64>>> {
    let given = Vec::from_iter(words.extract_if(.., |word| word.starts_with(VARIATIONS)));
    ensure!(given.len() <= 1, "'variations' is given twice");
    let range = given.first().map(|word| seeds(&word[VARIATIONS.len()..], args::SEEDS_MAX));
    range.transpose().map_err(anyhow::Error::msg)
}

fn load_all(places: Vec<String>) -> Result<Vec<(String, Scenario)>> {
    let mut files = BTreeSet::new();
    for place in places {
        let folder = Path::new(&place);
        if !folder.is_dir() {
            files.insert(place);
            continue;
        }
        let mut found = Vec::new();
        for folder in with_subjects(folder) {
            found.extend(scenarios_in(&folder).iter().map(|name| folder.join(format!("{name}.yaml"))));
        }
        ensure!(!found.is_empty(), "the folder {place} has no file that ends in .yaml");
        files.extend(found.iter().map(|file| file.display().to_string()));
    }
    files.into_iter().map(|file| Ok((file.clone(), load(&file)?))).collect()
}

impl SuitePlay<'_> {
    fn run(&self, stop: Option<&Arc<AtomicBool>>) -> Result<PlayResult> {
        let goes_on = || stop.is_none_or(|stop| !stop.load(Ordering::Relaxed));
        ensure!(goes_on(), "interrupted");
        let SuitePlay { file, scenario, seed, world, is_varied } = *self;
        let name = if is_varied { format!("{}{file}", plan::VARIATION_OF) } else { file.to_owned() };
        let again = format!("just sim seed={seed} scenario={name} world={world}");
        let play = |writes_files| {
            let options = RunOptions {
                scenario_arg: Some(name.clone()),
                writes_files,
                stop: stop.cloned(),
                ..RunOptions::default()
            };
            let story = if is_varied {
                plan::variation(file, scenario, seed)
            } else {
                plan::materialise(scenario, seed)
            };
            run::run(&story, seed, world, options)
        };
        let outcome = catch_unwind(AssertUnwindSafe(|| play(world == WorldKind::Real)))
            .map_err(|_| anyhow!("the simulator itself failed; again: {again}"))??;
        ensure!(goes_on(), "interrupted");
        let failure = outcome.violations.first().map(|first| {
            format!("{name}: {}\n    {}\n    {again}\n", first.signature(), printable(first.to_string()))
        });
        // A run on real processes cannot be repeated for its files.
        if failure.is_some() && world != WorldKind::Real {
            play(true)?;
        }
        let refused_step = outcome.refused_steps.into_iter().next();
        Ok(PlayResult { trace_hash: outcome.trace_hash, wall: outcome.wall, failure, refused_step })
    }
}

/// One line for each scenario with a step that did not succeed.
fn notes(plays: &[SuitePlay<'_>], results: &[PlayResult]) -> String {
    let refused = plays.iter().zip(results);
    let refused = refused.filter_map(|(play, result)| Some((play.file, result.refused_step.as_ref()?)));
    let by_file = BTreeMap::from_iter(refused.rev()).into_iter();
    by_file.map(|(file, step)| format!("note  {file}: {}\n", printable(step))).collect()
}

fn slowest(plays: &[SuitePlay<'_>], results: &[PlayResult]) -> String {
    let mut times: BTreeMap<&str, Duration> = BTreeMap::new();
    for (play, result) in plays.iter().zip(results) {
        *times.entry(play.file).or_default() += result.wall;
    }
    let (all, mut times) = (times.values().sum::<Duration>(), Vec::from_iter(times));
    times.sort_by_key(|(_, time)| Reverse(*time));
    let rows =
        times.iter().take(SLOWEST_MAX).map(|(file, time)| format!("{:8.1} s  {file}\n", time.as_secs_f64()));
    format!("the slowest, of {:.1} s in all:\n{}", all.as_secs_f64(), rows.collect::<String>())
}

fn report(scenarios: usize, results: &[PlayResult]) -> (String, bool) {
    let failures: Vec<&str> = results.iter().filter_map(|result| result.failure.as_deref()).collect();
    let hashes: Vec<u8> = results.iter().flat_map(|result| result.trace_hash.to_le_bytes()).collect();
    let (failed, traces) = (failures.len(), xxhash_rust::xxh3::xxh3_64(&hashes));
    let (word, passed) = (if failed == 0 { "PASSED" } else { "FAILED" }, results.len() - failed);
    let verdict = format!(
        "{word} {scenarios} scenarios: {passed} runs passed, {failed} failed, traces {traces:016x}\n"
    );
    (failures.concat() + &verdict, failed == 0)
}
