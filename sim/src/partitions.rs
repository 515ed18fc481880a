//! `sim partitions …`: a spelling of the runs with placement rules. They are ordinary runs, with all faults and checks.

use std::io;
use std::ops::Range;
use std::sync::{Arc, Mutex};

use crate::plan::{self, RANDOM_PLACEMENT};
use crate::report::EventPrinter;
use crate::run::{RunOptions, WorldKind};
use crate::scenario::parse::load;
use crate::scenario::{Scenario, Step};
use crate::sweep::{Sweep, SweepPlan};

/// The scenarios in `scenarios/placement/`.
pub mod scenarios {
    /// The names that `scenario=all` stands for.
    pub const NAMES: &[&str] = &[
        "fourth_node_takes_its_share",
        "owners_change_and_change_back",
        "each_thinks_the_other_owns",
        "everybody_held_it",
        "joins_while_one_is_down",
        "killed_while_it_drops",
        "old_holder_returns",
        "last_word_of_a_dead_owner",
        "leaves_under_load",
        "site_on_its_own",
        "capacity_flaps",
        "rolling_partitioner_change",
        "restored_while_moving",
        "orphaned_over_a_delete",
        "other_rules_are_named",
        "no_node_has_the_label",
        "new_nodes_on_slow_links",
        "nobody_hears_the_farewell",
        "new_nodes_meet_each_other_first",
        "leaves_after_a_long_handoff",
        "departure_survives_a_restart",
        "departure_needs_room",
        "vote_among_the_owners",
        "disk_full_during_a_move",
        "import_with_gaps",
        "import_before_rules",
        "leaves_after_import_of_siblings",
        "empty_replica_joins_and_hands_off",
        "reply_to_an_earlier_process",
        "restored_copy_stays_apart",
        "used_copy_stays_apart",
        "import_repeated_after_deletes",
        "removed_site_keeps_its_writes",
        "rules_differ_for_long",
        "new_owners_wait_for_the_old_one",
    ];
}

/// The arguments of the commands for which `sim partitions WORDS` stands. By default, it plays 100 random runs in the fast world.
pub fn commands(words: &[String]) -> Vec<Vec<String>> {
    let has = |key: &str| words.iter().any(|word| word.trim_start_matches('-').starts_with(key));
    let mut common: Vec<String> = words.iter().filter(|word| *word != "scenario=all").cloned().collect();
    common.extend((!has("seed")).then(|| "seeds=0..100".to_owned()));
    common.extend((!has("world")).then(|| "world=fast".to_owned()));
    let names = match has("scenario") {
        true if has("scenario=all") => scenarios::NAMES,
        true => return vec![common],
        false => &[RANDOM_PLACEMENT],
    };
    names.iter().map(|name| [&common[..], &[format!("scenario={name}")]].concat()).collect()
}

/// The result of a run.
#[derive(Debug, Default)]
pub struct PartitionRun {
    /// Violated promises, each with its name and what happened.
    pub violations: Vec<String>,
    /// The steps of the run, and the events of the nodes.
    pub story: String,
    /// Number of acknowledged writes.
    pub acknowledged: usize,
    /// Number of dropped replicas.
    pub dropped: usize,
    /// Number of steps that remove a node.
    pub removed: usize,
}

/// Plays a scenario, or a random run with placement rules.
///
/// # Panics
/// There is no such scenario.
pub fn run(scenario: Option<&str>, seed: u64, world: WorldKind) -> PartitionRun {
    let (plan, story) = (plans(scenario)(seed), Story::default());
    let printer = EventPrinter::new(story.clone(), plan.all_nodes().cloned().collect());
    let options = RunOptions { observer: Some(Box::new(printer)), ..RunOptions::default() };
    let outcome = crate::run::run(&plan, seed, world, options).expect("the run writes no files");
    let count = |name: &str| outcome.counts[name] as usize;
    PartitionRun {
        violations: outcome
            .violations
            .iter()
            .map(|violation| format!("{}: {violation}", violation.code))
            .collect(),
        story: String::from_utf8_lossy(&story.0.lock().expect("no panic with the lock held")).into_owned(),
        acknowledged: count("acked_puts") + count("acked_deletes"),
        dropped: count("replicas_dropped"),
        removed: plan.timeline.iter().filter(|timed| matches!(timed.step, Step::Remove(_))).count(),
    }
}

/// The printed events of a run.
#[derive(Clone, Default)]
struct Story(Arc<Mutex<Vec<u8>>>);

impl io::Write for Story {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0.lock().expect("no panic with the lock held").write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// The plan of each seed.
fn plans(scenario: Option<&str>) -> impl Fn(u64) -> Scenario + Sync {
    let scenario = scenario.map(|name| load(name).expect("the scenario exists"));
    move |seed| match &scenario {
        Some(scenario) => plan::materialise(scenario, seed),
        None => plan::random_run_with_placement(seed),
    }
}

/// The result of many runs.
#[derive(Debug, Default)]
pub struct PartitionSweep(Option<Sweep>);

/// Plays a scenario, or random runs with placement rules, with many seeds.
///
/// # Panics
/// There is no such scenario, or the files of a failed run cannot be written.
pub fn sweep(
    scenario: Option<&str>,
    seeds: Range<u64>,
    world: WorldKind,
    shows_progress: bool,
) -> PartitionSweep {
    let plan = SweepPlan {
        scenario: &plans(scenario),
        scenario_arg: Some(scenario.unwrap_or(RANDOM_PLACEMENT)),
        first_seed: seeds.start,
        end_seed: seeds.end,
        world,
    };
    PartitionSweep(Some(crate::sweep::sweep(plan, shows_progress, None).expect("the files can be written")))
}

impl PartitionSweep {
    /// Whether all runs kept the promises.
    pub fn has_passed(&self) -> bool {
        self.0.as_ref().is_none_or(|sweep| sweep.failed == 0)
    }

    /// The report. `name` is the name of the scenario.
    pub fn text(&self, name: &str) -> String {
        format!("{name}: {}", self.0.as_ref().map_or("no runs".to_owned(), Sweep::text))
    }
}

#[cfg(test)]
#[path = "partitions_tests.rs"]
mod tests;
