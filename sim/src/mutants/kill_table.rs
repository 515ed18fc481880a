//! The kill table: for each mutant the run that found it. `just mutants` writes it to sim/MUTANTS.md.

use std::collections::VecDeque;
use std::path::Path;
use std::process::Stdio;
use std::sync::Mutex;

use anyhow::{Context, Result};

use super::hunt::{Kill, Shrinking, Small};
use super::{ALL, Class, HuntingGround, Mutant, source};
use crate::plan::RANDOM_PLACEMENT;

const INTRODUCTION: &str = "\
# Known bugs, and how soon the simulator finds them

<!-- Written by `just mutants`; `just mutants ID…` renews single rows. The command fails if a mutant survives. -->

A *mutant* is a known bug that is built into the node on purpose. It shows that the checks of the simulator work.
[sim/mutants](mutants) contains the mutants as patches. Many of them re-create bugs of other stores:
[hazards](../scenarios/HAZARDS.md) lists those.

Each mutant is switched on alone. The simulator then plays random runs in the fast world, from seed 0, until one
fails. It shrinks this run to the few steps that are needed. The run counts only if it passes without the mutant.

| class | limit |
|---|---|
| E (easy) | 10 random runs |
| M (medium) | 100 random runs |
| H (hard) | all scenarios, first the one in its last row; then 2,000 random runs |

Some bugs of the membership protocol appear only in large clusters. The tests in
[scenarios.rs](src/members/scenarios.rs) hunt these. For them, the column *check* names the test that failed.

Bugs of the write-ahead log appear only if the disk fails at a certain write. The campaign in
[crash_points.rs](src/crash_points.rs) lets it fail at each write and sync.

Bugs of partitions are hunted with the scenarios and the random runs of `sim partitions`. A *tiny seed* is a run of
`scenario=random-tiny`, and so on for the other kinds of random runs.
These mutants get no help from a written scenario.

`just mutant ID seed=N world=fast shrink` replays a row. The times were measured with all cores in use.
A row has no size if it is from `just mutants no-shrink`.

| mutant | class | found by | check | after | shrunk to operations, faults, nodes | effect |
|---|---|---|---|---|---|---|";

/// The file that has the table, from the root of the workspace.
const DOCUMENT: &str = "sim/MUTANTS.md";
const NOT_FOUND: &str = "**not found**";

/// A mutant, and the run that found it.
struct Hunted {
    mutant: &'static Mutant,
    kill: Option<Kill>,
}

/// Searches on all cores for runs that find these mutants. If `ids` is empty, tests all mutants and the unmodified
/// node. Returns the table, and whether all mutants were found and the unmodified node passed.
///
/// # Errors
/// The patched simulator cannot be built or started, or a hunt ended without a result.
pub fn table(ids: &[&str], report: impl Fn(&str) + Sync) -> Result<(String, bool)> {
    table_with(ids, Shrinking::On, report)
}

/// Like [`table`], with or without shrinking.
///
/// # Errors
/// As for [`table`].
pub fn table_with(
    ids: &[&str],
    shrinking: Shrinking,
    report: impl Fn(&str) + Sync,
) -> Result<(String, bool)> {
    report("compiling the simulator with all mutants");
    let program = source::build()?;
    let is_wanted = |mutant: &&Mutant| ids.is_empty() || ids.contains(&mutant.id.as_str());
    let queue: Mutex<VecDeque<&Mutant>> = Mutex::new(ALL.iter().filter(is_wanted).collect());
    let hunted = Mutex::new(Vec::new());
    let work = || -> Result<()> {
        loop {
            let next = queue.lock().expect("no thread panics with it").pop_front();
            let Some(mutant) = next else { return Ok(()) };
            let mut kill = hunt_in_a_process(&program, Some(mutant), shrinking)?;
            if let Some(words) = kill.as_ref().and_then(|kill| replay_words(mutant, kill))
                && !passes_unmodified(&program, &words)?
            {
                report(&format!("this run also fails without {}: just sim {}", mutant.id, words.join(" ")));
                kill = None;
            }
            report(&format!("{:<26} {}", mutant.id, kill.as_ref().map_or("survives".to_owned(), found_by)));
            hunted.lock().expect("no thread panics with it").push(Hunted { mutant, kill });
        }
    };
    let threads = std::thread::available_parallelism().map_or(1, std::num::NonZero::get);
    let unmodified = std::thread::scope(|scope| {
        let unmodified = ids.is_empty().then(|| scope.spawn(|| hunt_in_a_process(&program, None, shrinking)));
        let threads: Vec<_> = (0..threads).map(|_| scope.spawn(work)).collect();
        threads.into_iter().try_for_each(|thread| thread.join().expect("a hunt does not panic"))?;
        unmodified.map(|thread| thread.join().expect("a hunt does not panic")).transpose()
    })?;
    let mut hunted = hunted.into_inner().expect("no thread panicked with it");
    hunted.sort_by_key(|row| ALL.iter().position(|mutant| mutant.id == row.mutant.id));
    let mut text = markdown(&hunted);
    let mut is_good = hunted.iter().all(|row| row.kill.is_some());
    if let Some(failure) = unmodified {
        is_good &= failure.is_none();
        text.push_str(&match failure {
            None => format!(
                "The node without a mutant passes all scenarios and {} random runs.\n",
                Class::Hard.runs_max()
            ),
            Some(kill) => {
                format!("**The node without a mutant fails** ({}): {}\n", found_by(&kill), kill.violation)
            }
        });
    }
    Ok((text, is_good))
}

fn hunt_in_a_process(program: &Path, mutant: Option<&Mutant>, shrinking: Shrinking) -> Result<Option<Kill>> {
    let mut command = source::command(program, mutant.map(|mutant| mutant.id.as_str()));
    command.arg("hunt").args((shrinking == Shrinking::Off).then_some("no-shrink"));
    let output = command.stderr(Stdio::inherit()).output().context("cannot start the hunt")?;
    let text = String::from_utf8_lossy(&output.stdout);
    serde_json::from_str(&text).with_context(|| format!("the hunt ended with {}: {text}", output.status))
}

/// The arguments of `sim` that play the run of a kill again. `None` if a test found the mutant, and not a run.
fn replay_words(mutant: &Mutant, kill: &Kill) -> Option<Vec<String>> {
    let scenario = match mutant.hunt {
        HuntingGround::Membership | HuntingGround::Storage => return None,
        HuntingGround::Partitions => kill.scenario.as_deref().or(Some(RANDOM_PLACEMENT)),
        _ => kill.scenario.as_deref(),
    };
    let words = [format!("seed={}", kill.seed), "world=fast".to_owned()];
    Some(words.into_iter().chain(scenario.map(|name| format!("scenario={name}"))).collect())
}

pub(super) fn passes_unmodified(program: &Path, words: &[String]) -> Result<bool> {
    let output = source::command(program, None).args(words).args(["quiet", "no-shrink"]).output();
    Ok(output.context("cannot play the run without a mutant")?.status.success())
}

fn found_by(kill: &Kill) -> String {
    kill.scenario.as_ref().map_or_else(
        || format!("seed {}", kill.seed),
        |scenario| match scenario.strip_prefix("random-") {
            Some(kind) => format!("{kind} seed {}", kill.seed),
            None => format!("`{scenario}`"),
        },
    )
}

fn markdown(hunted: &[Hunted]) -> String {
    let mut lines = Vec::new();
    for Hunted { mutant, kill } in hunted {
        let Mutant { id, class, effect, .. } = mutant;
        let letter = match class {
            Class::Easy => "E",
            Class::Medium => "M",
            Class::Hard => "H",
        };
        let result = match kill {
            None => format!("{NOT_FOUND} | | |"),
            Some(kill) => {
                let small = kill.small.map(|Small { operations, faults, nodes, seconds }| {
                    format!("{operations}, {faults}, {nodes} in {seconds:.0} s")
                });
                let (place, small) = (found_by(kill), small.unwrap_or_default());
                format!("{place} | {} | {:.1} s | {small}", kill.signature, kill.seconds)
            }
        };
        lines.push(format!("| `{id}` | {letter} | {result} | {effect} |"));
    }
    page(&Vec::from_iter(lines.iter().map(String::as_str)))
}

/// Puts the rows of a [`table`] into `sim/MUTANTS.md`, and keeps those of the other mutants.
///
/// # Errors
/// The file cannot be read or written.
pub fn record(table: &str) -> Result<()> {
    let path = source::workspace().join(DOCUMENT);
    let old = std::fs::read_to_string(&path).with_context(|| format!("cannot read {DOCUMENT}"))?;
    std::fs::write(path, merged(&old, table)).with_context(|| format!("cannot write {DOCUMENT}"))
}

/// The newer row of each mutant that still exists, and the newer verdict on the unmodified node.
fn merged(old: &str, new: &str) -> String {
    let latest = |start: &str| {
        new.lines().chain(old.lines()).find(|line| line.trim_start_matches('*').starts_with(start))
    };
    let rows = Vec::from_iter(ALL.iter().filter_map(|mutant| latest(&format!("| `{}` |", mutant.id))));
    let verdict = latest("The node without a mutant").map(|line| format!("{line}\n"));
    page(&rows) + &verdict.unwrap_or_default()
}

fn page(rows: &[&str]) -> String {
    let found = rows.iter().filter(|row| !row.contains(NOT_FOUND)).count();
    format!("{INTRODUCTION}\n{}\n\n{found} of {} mutants were found.\n", rows.join("\n"), rows.len())
}

#[cfg(test)]
#[path = "kill_table_tests.rs"]
mod tests;
