//! The placement of a random run: rules, labels and capacities, and their changes.

use std::time::Duration;

use reknit::internals::model::{Labels, Placement, PlacementRule};

use super::RUN_TIME;
use super::draws::Draws;
use crate::scenario::power::{PowerState, PowerStates};
use crate::scenario::{Boundary, PlacementStep, Point, Scenario, Step, Timed};

/// The earliest time of a change.
const FIRST: Duration = Duration::from_secs(2);

/// Adds placement to the timeline of a run.
pub(super) fn add(seed: u64, scenario: &mut Scenario) {
    let mut rng = Draws::of(seed, "placement rules");
    let last = rules(&mut rng);
    let first = earlier_rules(&mut rng, &last);
    let mut steps: Vec<Timed> = Vec::new();
    let mut place = |at, step| steps.push(Timed { at, step: Step::Placement(step) });
    let mut restarts: Vec<(Duration, String)> = Vec::new();
    if !first.is_empty() {
        place(Duration::ZERO, PlacementStep::Rules(placement(first.clone())));
    }
    if first != last {
        if Draws::of(seed, "rules wait").chance(60) {
            scenario.config.named.insert("rules_wait".into(), "true".into());
        }
        let mut at = rng.between(FIRST, RUN_TIME * 2 / 3);
        place(at, PlacementStep::Rules(placement(last)));
        for node in rng.shuffled(&scenario.all_nodes().cloned().collect::<Vec<_>>()) {
            at += rng.log_between(Duration::from_millis(10), Duration::from_secs(8));
            restarts.push((at, node));
        }
    }
    for (number, node) in scenario.all_nodes().enumerate() {
        let mut rng = Draws::of(seed, &format!("placement/{node}"));
        let labels = labels(&mut rng, number == 0);
        if !labels.is_empty() {
            place(Duration::ZERO, PlacementStep::Labels(node.clone(), labels));
        }
        for _ in 0..rng.weighted(&[(3, 0), (2, 1), (1, 4)]) {
            let at = rng.between(FIRST, RUN_TIME);
            place(at, PlacementStep::Capacity(node.clone(), *rng.pick(&[1, 4, 64])));
            restarts.push((at, node.clone()));
        }
    }
    crash_in_moves(seed, &mut scenario.timeline);
    // The sort is stable, so the settings precede all else at their time.
    steps.append(&mut scenario.timeline);
    steps.sort_by_key(|timed| timed.at);
    scenario.timeline = steps;
    restarts.into_iter().filter(|(at, _)| *at < RUN_TIME).for_each(|(at, node)| restart(scenario, at, node));
}

/// One rule for all keys or for the hot ones, and at times a second one for the nodes of a site.
fn rules(rng: &mut Draws) -> Vec<PlacementRule> {
    let partitions = rng.weighted(&[(3, 1), (4, 2), (2, 4), (1, 8)]);
    let replicas = rng.weighted(&[(3, Some(1)), (4, Some(2)), (2, Some(3)), (1, None)]);
    let prefix = if rng.chance(80) { "" } else { "h/" };
    let mut rules = vec![PlacementRule { prefix: prefix.into(), partitions, replicas, on: None }];
    if rng.chance(30) {
        let on = Some(("site".to_owned(), "x".to_owned()));
        let prefix = *rng.pick(&["f/1", "c/", "h/1"]);
        rules.push(PlacementRule { prefix: prefix.into(), partitions: 1, replicas: None, on });
    }
    rules
}

/// The rules at the beginning: the same, none, fewer partitions, or another number of replicas.
fn earlier_rules(rng: &mut Draws, last: &[PlacementRule]) -> Vec<PlacementRule> {
    let mut rules = last.to_vec();
    match rng.number(0, 9) {
        0 | 1 => rules.clear(),
        2 => rules[0].partitions = 1,
        3 => rules[0].replicas = *rng.pick(&[Some(1), Some(3), None]),
        _ => {}
    }
    rules
}

fn placement(rules: Vec<PlacementRule>) -> Placement {
    Placement::new(rules).expect("the rules are valid")
}

/// The first node always qualifies for the keys of the site.
fn labels(rng: &mut Draws, is_first: bool) -> Labels {
    let site = (is_first || rng.chance(40)).then(|| ("site".to_owned(), "x".to_owned()));
    let zone = rng.chance(30).then(|| ("zone".to_owned(), rng.number(0, 2).to_string()));
    site.into_iter().chain(zone).collect()
}

/// Moves half of the faults that wait for a point to a point of forwarding or of a move.
fn crash_in_moves(seed: u64, timeline: &mut [Timed]) {
    let mut rng = Draws::of(seed, "placement points");
    let points: Vec<Point> = Point::all().filter(|point| point.needs_placement()).collect();
    for timed in timeline {
        if let Step::Crash { boundary: Boundary::On(point), .. } | Step::IsolateOn(_, point) = &mut timed.step
            && rng.chance(50)
        {
            *point = *rng.pick(&points);
        }
    }
}

/// Restarts a node at once, if it runs at that time.
fn restart(scenario: &mut Scenario, at: Duration, node: String) {
    let place = scenario.timeline.partition_point(|timed| timed.at <= at);
    let mut power = PowerStates::of(scenario);
    scenario.timeline[..place]
        .iter()
        .for_each(|timed| power.play(&timed.step).expect("drawn steps are possible"));
    if power.power(&node) == PowerState::On {
        let steps =
            [Step::Crash { node: node.clone(), boundary: Boundary::BetweenTurns }, Step::Restart(node)];
        scenario.timeline.splice(place..place, steps.map(|step| Timed { at, step }));
    }
}
