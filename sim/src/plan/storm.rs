//! Adds a [storm](reknit_actor_sim::parts::storm) to a plan: gusts of bad links and instant restarts.

use std::time::Duration;

use reknit_actor_sim::parts::faults::{DrawnStep, Moment, SharedStep};
use reknit_actor_sim::parts::storm::{Storm, StormStep};

use super::draws::{Draws, readable};
use crate::scenario::power::{PowerState, PowerStates};
use crate::scenario::{Boundary, Scenario, Step, Timed};

/// Stands for runs that all have a storm, where the command line expects the name of a scenario.
pub(super) const NAME: &str = "random-storm";

const GAPS: [Duration; 2] = [Duration::from_millis(100), Duration::from_millis(1000)];

/// A random run with a storm. Three in ten have placement rules.
pub(super) fn storm_run(seed: u64) -> Scenario {
    let mut run = super::run_without_storm(seed, Draws::of(seed, NAME).chance(30));
    add(seed, &mut run);
    Scenario { name: NAME.to_owned(), ..run }
}

pub(super) fn add_by_chance(seed: u64, mut run: Scenario) -> Scenario {
    if Draws::of(seed, "has storm").chance(super::catalogue::STORM_PERCENT) {
        add(seed, &mut run);
    }
    run
}

fn add(seed: u64, run: &mut Scenario) {
    let mut draws = Draws::of(seed, "storm");
    let [loses, duplicates, delays] = [(); 3].map(|()| draws.chance(70));
    let storm = Storm { loses, duplicates, delays, restarts: true, gaps: GAPS };
    let count = draws.number(1, 3) as u32;
    let part = run.end() / count;
    let gust = |number| {
        let start = readable(part * number) + draws.between(part / 10, part / 2);
        start..start + readable(part / 4)
    };
    let gusts = Vec::from_iter((0..count).map(gust));
    let mut steps = Vec::new();
    for (at, step) in storm.draw(&mut draws, &run.nodes, &gusts, &run.network) {
        match step {
            StormStep::Links(step) => steps.push(Timed { at, step: DrawnStep::Links(step).into() }),
            StormStep::Hold(fault) => {
                steps.push(Timed { at, step: Step::Shared(SharedStep::Message(fault)) })
            }
            StormStep::Restart { node, moment, until } if is_undisturbed(run, &node, at, until) => {
                let boundary = match moment {
                    None => Boundary::BetweenTurns,
                    Some(Moment::MidSend) => Boundary::MidSend,
                    Some(_) => Boundary::AfterPersist,
                };
                steps.push(Timed { at, step: Step::Crash { node: node.clone(), boundary } });
                steps.push(Timed { at: until, step: Step::Restart(node) });
            }
            StormStep::Restart { .. } => {}
        }
    }
    run.timeline.extend(steps);
    run.timeline.sort_by_key(|timed| timed.at);
    run.about += " It has a storm.";
}

/// Whether a node runs at `from`, and the plan has only requests from then on to `until`.
fn is_undisturbed(run: &Scenario, node: &str, from: Duration, until: Duration) -> bool {
    let (mut states, steps) = (PowerStates::of(run), || run.timeline.iter());
    steps().take_while(|timed| timed.at < from).for_each(|timed| _ = states.play(&timed.step));
    let is_request = |step: &Step| {
        matches!(
            step,
            Step::Put { .. }
                | Step::Delete { .. }
                | Step::Change { .. }
                | Step::Get { .. }
                | Step::Call { .. }
        )
    };
    states.power(node) == PowerState::On
        && steps().filter(|timed| (from..=until).contains(&timed.at)).all(|timed| is_request(&timed.step))
}
