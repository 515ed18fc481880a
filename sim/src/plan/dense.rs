//! Dense runs: random runs in which several rare faults meet.
//!
//! Some bugs need two rare faults and few copies of a key. Drawing a plan is much
//! cheaper than playing it, so a dense run is the best of many plans.

use std::collections::BTreeSet;

use super::draws::Draws;
use super::{Faults, RANDOM_DENSE, placement, random_run_with};
use crate::scenario::{Scenario, Step};

/// Number of plans from which one is chosen.
const CANDIDATES: usize = 24;
/// The largest cluster that is preferred, without the nodes that join later.
const NODES_MAX: usize = 3;
/// The share of runs with placement rules.
const PLACEMENT_PERCENT: u32 = 40;

/// A kind of step that at most a third of all random runs have.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum RareStep {
    Corruption,
    ReplacedDisk,
    Departure,
    Call,
}

/// The dense run of this seed.
pub(super) fn dense_run(seed: u64) -> Scenario {
    let mut rng = Draws::of(seed, "dense");
    let faults = Faults { disk_loss: rng.chance(75), membership: rng.chance(65) };
    let plans = (0..CANDIDATES).map(|_| random_run_with(rng.number(0, u64::MAX >> 1), faults));
    let best = plans.max_by_key(|plan| (plan.nodes.len() <= NODES_MAX, rare_steps(plan).len()));
    let mut scenario = best.expect("there are candidates");
    let has_placement = rng.chance(PLACEMENT_PERCENT);
    if has_placement {
        placement::add(seed, &mut scenario);
    }
    let rules = if has_placement { " with placement rules" } else { "" };
    let about = format!("Dense run of seed {seed}: {} nodes{rules}.", scenario.nodes.len());
    Scenario { name: RANDOM_DENSE.to_owned(), about, seed: Some(seed), ..scenario }
}

fn rare_steps(scenario: &Scenario) -> BTreeSet<RareStep> {
    let kind = |step: &Step| match step {
        Step::Corrupt(..) => Some(RareStep::Corruption),
        Step::Wipe(_) | Step::Restore(_) | Step::Clone { .. } => Some(RareStep::ReplacedDisk),
        Step::Leave(_) | Step::Remove(_) => Some(RareStep::Departure),
        Step::Call { .. } => Some(RareStep::Call),
        _ => None,
    };
    scenario.timeline.iter().filter_map(|timed| kind(&timed.step)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::plan::random_run;

    #[test]
    fn three_rare_faults_meet_far_more_often_than_in_random_runs() {
        let count =
            |run: fn(u64) -> Scenario| (0..40).filter(|seed| rare_steps(&run(*seed)).len() >= 3).count();

        assert!(count(dense_run) >= 15, "{}", count(dense_run));
        assert!(count(random_run) <= 3, "{}", count(random_run));
    }

    #[test]
    fn a_seed_has_one_dense_run() {
        assert_eq!(dense_run(7), dense_run(7));
        assert_ne!(dense_run(7).timeline, dense_run(8).timeline);
    }
}
