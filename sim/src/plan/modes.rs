//! The times in which an operator makes a node read-only.

use std::time::Duration;

use super::RUN_TIME;
use super::draws::Draws;
use crate::scenario::{Scenario, Step, Timed};

/// The share of runs that have such times.
const MODES_PERCENT: u32 = 20;

/// Draws one time for any node, and some that begin just before a node starts with an empty disk.
pub(super) fn draw(seed: u64, scenario: &Scenario) -> Vec<Timed> {
    let mut rng = Draws::of(seed, "modes");
    if !rng.chance(MODES_PERCENT) {
        return Vec::new();
    }
    let mut starts = vec![(rng.between(Duration::from_secs(1), RUN_TIME), rng.pick(&scenario.nodes))];
    for Timed { at, step } in &scenario.timeline {
        if let Step::Wipe(node) | Step::Join(node) = step {
            starts.push((at.saturating_sub(Duration::from_millis(1)), node));
        }
    }
    let period = |(from, node): (Duration, &String)| {
        let until = RUN_TIME.min(from + rng.log_between(Duration::from_millis(500), Duration::from_secs(15)));
        [(from, true), (until, false)]
            .map(|(at, is_read_only)| Timed { at, step: Step::Mode { node: node.clone(), is_read_only } })
    };
    starts.into_iter().flat_map(period).collect()
}
