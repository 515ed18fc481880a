//! Runs of other kinds in which damaged pages take the place of some crashes and lost disks.

use super::draws::Draws;
use super::{collections, mixed, random_run, random_run_with_placement, sites, tiny};
use crate::scenario::{Boundary, Scenario, Step};

pub(crate) const NAME: &str = "random-damage";

type DrawRun = fn(u64) -> Scenario;

/// Short stories have most seeds, because their faults all meet one key.
const SOURCES: [(u64, DrawRun); 6] = [
    (10, tiny::tiny_run),
    (3, collections::collections_run),
    (2, random_run),
    (2, random_run_with_placement),
    (1, mixed::mixed_run),
    (1, sites::sites_run),
];

pub(super) fn damage_run(seed: u64) -> Scenario {
    let mut rng = Draws::of(seed, "damage");
    let mut run = rng.weighted(&SOURCES)(seed);
    let percent = *rng.pick(&[30, 60, 100]);
    for timed in &mut run.timeline {
        if let Step::Crash { boundary, .. } = &mut timed.step
            && rng.chance(percent)
        {
            *boundary = Boundary::Damage;
        }
    }
    let keeps_lost_disks = rng.chance(30);
    run.timeline.retain(|timed| keeps_lost_disks || !matches!(timed.step, Step::Wipe(_) | Step::Restore(_)));
    Scenario { name: NAME.to_owned(), ..run }
}
