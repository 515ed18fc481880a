//! `sim measure`: counts the hard mutants that generated runs find, without the help of the scenarios that were written for them.

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::path::Path;
use std::process::Stdio;

use anyhow::{Context, Result};
use reknit_actor_sim::parts::seeds::each_seed;
use xxhash_rust::xxh3::xxh3_64;

use super::search::{SearchPlan, SearchResult};
use super::{ALL, Mutant, find, source};
use crate::check::promises::EXPECT;

/// The number of mutants in the sample.
const SAMPLE_SIZE: usize = 30;

/// Measures the runs that `words` name: `[runs=KIND] [seconds=N] [seed=N] [ID …]`. Returns the report.
///
/// # Errors
/// A word is not valid, the patched simulator cannot be built, or a search ended without a result.
pub fn measure(words: &[String]) -> Result<String> {
    let (options, ids): (Vec<String>, Vec<String>) =
        words.iter().cloned().partition(|word| word.contains('='));
    let plan = SearchPlan::parse(&options)?;
    let table = source::workspace().join("sim/MUTANTS.md");
    let table = std::fs::read_to_string(table).context("cannot read sim/MUTANTS.md")?;
    let named = ids
        .iter()
        .map(|id| find(id).with_context(|| format!("unknown mutant '{id}'; sim/MUTANTS.md lists them")));
    let mutants = if ids.is_empty() { sample(&table) } else { named.collect::<Result<_>>()? };
    eprintln!("compiling the simulator with all mutants");
    let program = source::build()?;
    let results = each_seed(0..mutants.len() as u64, |place| {
        let mutant = mutants[place as usize];
        let result = search_in_a_process(&program, mutant, &options, &table);
        if let Ok(result) = &result {
            eprintln!("{}/{} {}", place + 1, mutants.len(), row(mutant, result));
        }
        ControlFlow::Continue(result)
    });
    let results = results.into_iter().collect::<Result<Vec<_>>>()?;
    Ok(report(&plan, &mutants, &results))
}

/// The mutants that a written scenario finds through a standing check. Those with the lowest hashes of their names are taken,
/// so nobody chooses them, and a new mutant replaces at most one.
fn sample(table: &str) -> Vec<&'static Mutant> {
    let is_hard =
        |mutant: &&Mutant| credit(table, &mutant.id).is_some_and(|(_, check)| !check.starts_with(EXPECT));
    let mut hard = Vec::from_iter(ALL.iter().filter(is_hard));
    hard.sort_by_key(|mutant| xxh3_64(mutant.id.as_bytes()));
    hard.truncate(SAMPLE_SIZE);
    hard
}

/// The written scenario that has found a mutant, and the check that failed.
fn credit<'a>(table: &'a str, id: &str) -> Option<(&'a str, &'a str)> {
    let (_, row) = table.split_once(&format!("| `{id}` | H | `"))?;
    let (scenario, rest) = row.split_once("` | ")?;
    Some((scenario, rest.split(' ').next()?))
}

fn search_in_a_process(
    program: &Path,
    mutant: &Mutant,
    options: &[String],
    table: &str,
) -> Result<SearchResult> {
    let own =
        credit(table, &mutant.id).map(|(scenario, _)| scenario).into_iter().chain(mutant.scenario.as_deref());
    let mut command = source::command(program, Some(&mutant.id));
    command.arg("search").args(options).args(own.map(|name| format!("without={name}")));
    let output = command.stderr(Stdio::inherit()).output().context("cannot start the search")?;
    serde_json::from_slice(&output.stdout)
        .with_context(|| format!("the search for {} ended with {}", mutant.id, output.status))
}

fn row(mutant: &Mutant, result: &SearchResult) -> String {
    let id = &mutant.id;
    let runs: u64 = result.spent.values().map(|spent| spent.runs).sum();
    let seconds: f64 = result.spent.values().map(|spent| spent.seconds).sum();
    let found = match &result.find {
        Some(find) => {
            format!("{} | {} | `just mutant {id} {}`", find.kind, find.signature, find.words.join(" "))
        }
        None => "not found | |".to_owned(),
    };
    format!("| `{id}` | {runs} | {seconds:.1} s | {found} |")
}

fn report(plan: &SearchPlan, mutants: &[&Mutant], results: &[SearchResult]) -> String {
    let mut lines =
        vec!["| mutant | runs | after | found by | check | again |\n|---|---|---|---|---|---|".to_owned()];
    lines.extend(mutants.iter().zip(results).map(|(mutant, result)| row(mutant, result)));

    let mut seconds: BTreeMap<&str, f64> = BTreeMap::new();
    for (kind, spent) in results.iter().flat_map(|result| &result.spent) {
        *seconds.entry(kind).or_default() += spent.seconds;
    }
    let finds = Vec::from_iter(results.iter().filter_map(|result| result.find.as_ref()));
    lines.push("\n| kind of run | finds | processor seconds |\n|---|---|---|".to_owned());
    for (kind, seconds) in seconds {
        lines.push(format!(
            "| {kind} | {} | {seconds:.0} |",
            finds.iter().filter(|find| find.kind == kind).count()
        ));
    }
    let SearchPlan { runs, budget, .. } = plan;
    lines.push(format!(
        "\nruns={runs} found {} of {} mutants, within {} processor seconds each.\n",
        finds.len(),
        mutants.len(),
        budget.as_secs()
    ));
    lines.join("\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_sample_has_only_mutants_that_a_scenario_finds_through_a_standing_check() {
        let [first, second, third] = [0, 1, 2].map(|place| &ALL[place].id);
        let table = format!(
            "| `{first}` | H | `story` | CONV/quiet | 1 s |\n| `{second}` | H | `story` | EXPECT/reply | 1 s |\n\
             | `{third}` | H | seed 7 | CONV/quiet | 1 s |\n"
        );

        assert_eq!(Vec::from_iter(sample(&table).iter().map(|mutant| &mutant.id)), [first]);
        assert_eq!(credit(&table, first), Some(("story", "CONV/quiet")));
    }

    #[test]
    fn the_kill_table_has_enough_mutants_for_the_sample() {
        assert_eq!(sample(include_str!("../../MUTANTS.md")).len(), SAMPLE_SIZE);
    }
}
