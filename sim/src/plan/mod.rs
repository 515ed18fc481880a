//! Random runs: draws a complete scenario from a seed. Also draws the background load of written scenarios.
//!
//! A plan is explicit to the last operation, and the same seed gives the same plan on every machine. Each
//! entity, such as a clock or a client, has its own random stream. Removing one step therefore changes no
//! other draw.

mod backlogs;
pub(crate) mod calls;
pub mod catalogue;
mod cells;
mod clients;
mod collections;
mod commands;
pub(crate) mod copies;
mod costs;
pub(crate) mod damage;
mod dense;
mod faults;
pub(crate) mod features;
pub(crate) mod fleet;
pub(crate) mod own_writes;
pub mod kinds;
pub(crate) mod lifecycle;
mod materialise;
mod mixed;
mod modes;
mod offline_shops;
mod operations;
mod placement;
pub(crate) mod queues;
mod runs;
pub(crate) mod service;
mod sites;
mod stories;
mod storm;
mod surroundings;
mod tiny;
pub(crate) mod turns;
pub(crate) mod unseen;

use std::time::Duration;

use draws::Draws;
use kinds::Kinds;

pub use cells::CELL_OPERATIONS_MAX;
pub use clients::{INCREMENTS_MAX, OPERATIONS, STORM};
pub use materialise::materialise;
pub use runs::{RANDOM_ALL, Runs, is_generated};
pub(crate) use runs::{kind_of_run, picks_runs};
pub use stories::pairs::PAIRS;
pub use stories::variations::{VARIATION_OF, is_source, variation};
#[doc(hidden)]
pub use tiny::of_bytes::tiny_run_of_bytes;

pub use reknit_actor_sim::parts::draws;

use crate::scenario::{LastPhase, Scenario};

/// Duration of the faults in a random run; the final checks follow.
pub const RUN_TIME: Duration = Duration::from_secs(60);

/// One in this many generated runs has the phases after the hold. They take up to half of its time, and seldom find a fault.
const RUNS_PER_LATE_PHASES: u64 = 8;

/// Stands for [`random_run`] where the command line expects the name of a scenario.
pub const RANDOM: &str = "random";
/// Stands for the stories of two moves in the same way.
pub const RANDOM_PAIRS: &str = stories::pairs::NAME;
/// Stands for [`random_run_with_placement`].
pub const RANDOM_PLACEMENT: &str = "random-placement";
/// Stands for the runs of [`dense`].
const RANDOM_DENSE: &str = "random-dense";
/// Stands for the runs of [`tiny`].
pub(crate) const RANDOM_TINY: &str = "random-tiny";
/// Stands for the runs of [`collections`].
pub(crate) const RANDOM_COLLECTIONS: &str = "random-collections";
/// Stands for the runs of [`mixed`].
pub(crate) const RANDOM_MIXED: &str = "random-mixed";
/// Stands for the runs of [`sites`].
pub(crate) const RANDOM_SITES: &str = "random-sites";

/// The function that draws the random runs of this name. Returns `None` for any other name, such as that of a scenario.
/// [`Runs`] also knows the runs that are made from scenarios.
pub fn random_runs_named(name: &str) -> Option<fn(u64) -> Scenario> {
    match name {
        RANDOM => Some(random_run),
        RANDOM_PLACEMENT => Some(random_run_with_placement),
        RANDOM_TINY => Some(|seed| drawn(tiny::tiny_run, seed)),
        RANDOM_COLLECTIONS => Some(|seed| drawn(collections::collections_run, seed)),
        RANDOM_PAIRS => Some(|seed| drawn(stories::pairs::pair_run, seed)),
        copies::NAME => Some(|seed| drawn(copies::copies_run, seed)),
        costs::NAME => Some(|seed| drawn(costs::costs_run, seed)),
        damage::NAME => Some(|seed| drawn(damage::damage_run, seed)),
        fleet::NAME => Some(|seed| drawn(fleet::fleet_run, seed)),
        lifecycle::NAME => Some(|seed| drawn(lifecycle::lifecycle_run, seed)),
        own_writes::NAME => Some(|seed| drawn(own_writes::own_writes_run, seed)),
        queues::NAME => Some(|seed| drawn(queues::queues_run, seed)),
        turns::NAME => Some(|seed| drawn(turns::turns_run, seed)),
        unseen::NAME => Some(|seed| drawn(unseen::unseen_run, seed)),
        service::NAME => Some(|seed| drawn(service::service_run, seed)),
        storm::NAME => Some(|seed| drawn(storm::storm_run, seed)),
        RANDOM_SITES => Some(|seed| drawn(sites::sites_run, seed)),
        RANDOM_MIXED => Some(|seed| drawn(mixed::mixed_run, seed)),
        RANDOM_DENSE => Some(|seed| drawn(dense::dense_run, seed)),
        _ => None,
    }
}

fn drawn(draw: fn(u64) -> Scenario, seed: u64) -> Scenario {
    with_drawn_last_phase(draw(seed), seed, 0)
}

/// Lets most generated runs end with the hold. `offset` shifts the seeds that have all phases. A run with `disk_size`
/// keeps them, because it judges the writes of idle nodes.
fn with_drawn_last_phase(run: Scenario, seed: u64, offset: u64) -> Scenario {
    let is_chosen = seed.wrapping_add(offset).is_multiple_of(RUNS_PER_LATE_PHASES);
    let has_all_phases = is_chosen || run.config.disk_size.is_some();
    Scenario { last_phase: if has_all_phases { LastPhase::Return } else { LastPhase::Hold }, ..run }
}

/// Groups of faults that change which data must survive.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Faults {
    /// Disks are wiped, restored from backups and cloned, which may lose data that no other disk holds.
    pub disk_loss: bool,
    /// Nodes join late, leave and are removed.
    pub membership: bool,
}

/// The random run of this seed.
pub fn random_run(seed: u64) -> Scenario {
    drawn(|seed| storm::add_by_chance(seed, run_without_storm(seed, false)), seed)
}

/// The random run of this seed with placement rules.
pub fn random_run_with_placement(seed: u64) -> Scenario {
    drawn(|seed| storm::add_by_chance(seed, run_without_storm(seed, true)), seed)
}

/// With placement rules, nodes join and leave more often, because that moves partitions.
fn run_without_storm(seed: u64, has_placement: bool) -> Scenario {
    let mut rng = Draws::of(seed, "faults");
    let faults =
        Faults { disk_loss: rng.chance(40), membership: rng.chance(if has_placement { 60 } else { 30 }) };
    let mut scenario = random_run_with(seed, faults);
    if has_placement {
        placement::add(seed, &mut scenario);
        scenario.about = scenario.about.replacen(" nodes,", " nodes with placement rules,", 1);
    }
    scenario
}

/// The random run of this seed, with these groups of faults.
pub fn random_run_with(seed: u64, faults: Faults) -> Scenario {
    let mut rng = Draws::of(seed, "shape");
    let kinds = Kinds::draw(seed);
    let many = rng.weighted(&[(15, 2), (55, 3), (15, 4), (15, 5)]);
    let names = ["a", "b", "c", "d", "e", "f", "g"].map(str::to_owned);
    let mut scenario = Scenario::quiet("random", names[..many].to_vec());
    if faults.membership {
        let later = rng.number(0, 2) as usize;
        scenario.later = names[many..many + later].to_vec();
    }
    scenario.seed = Some(seed);
    scenario.about = format!("Random run of seed {seed}: {many} nodes, {}.", kinds.title());
    scenario.config = surroundings::config(seed);
    scenario.network = surroundings::network(seed, &kinds);
    let all: Vec<String> = scenario.all_nodes().cloned().collect();
    scenario.clocks = surroundings::clocks(seed, &kinds, &all);
    scenario.disks = surroundings::disks(seed, &kinds);
    scenario.timeline = faults::draw(seed, &kinds, faults, &scenario);
    let operations = clients::draw(seed, &kinds, &scenario, &scenario.timeline);
    // The sort is stable, so a fault precedes an operation at the same time.
    scenario.timeline.extend(operations);
    scenario.timeline.sort_by_key(|timed| timed.at);
    scenario.timeline.extend(calls::draw(seed, &scenario));
    scenario.timeline.extend(modes::draw(seed, &scenario));
    scenario.timeline.sort_by_key(|timed| timed.at);
    operations::add(seed, scenario)
}

#[cfg(test)]
#[path = "plan_tests.rs"]
mod tests;
