use super::*;
use crate::scenario::{CheckedNodes, Expectation, Found, Step, Timed, WriteOptions};

/// A scenario that fails with every third seed.
fn scenario(seed: u64) -> Scenario {
    let mut scenario = Scenario::quiet("thirds", ["a", "b"].map(str::to_owned).to_vec());
    let step = Step::Put {
        node: "a".to_owned(),
        key: b"k".to_vec(),
        value: "v".to_owned(),
        options: WriteOptions::default(),
    };
    scenario.timeline.push(Timed { at: Duration::from_secs(1), step });
    let is = if seed.is_multiple_of(3) { Found::Absent } else { Found::Found };
    scenario.check.push(Expectation::Get { place: CheckedNodes::Everywhere, key: b"k".to_vec(), is });
    scenario
}

fn plan(scenario: &(dyn Fn(u64) -> Scenario + Sync), end_seed: u64) -> SweepPlan<'_> {
    SweepPlan { scenario, scenario_arg: Some("thirds"), first_seed: 0, end_seed, world: WorldKind::Fast }
}

#[test]
fn outcomes_are_in_the_order_of_their_seeds() {
    let outcomes = run_all(plan(&scenario, 10), false, None).unwrap();

    let seeds: Vec<u64> = outcomes.iter().map(|outcome| outcome.seed).collect();
    assert_eq!(seeds, (0..10).collect::<Vec<_>>());
    let failed: Vec<u64> = outcomes
        .iter()
        .filter(|outcome| outcome.verdict == RunVerdict::Failed)
        .map(|outcome| outcome.seed)
        .collect();
    assert_eq!(failed, [0, 3, 6, 9]);
}

#[test]
fn the_report_of_a_sweep_is_reproducible() {
    let passing = |seed: u64| scenario(3 * seed + 1);
    let report = || sweep(plan(&passing, 8), false, None).unwrap().text();

    assert_eq!(report(), report());
    assert!(report().contains("PASSED thirds seeds=0..8 world=fast: 8 passed, 0 failed"), "{}", report());
}

#[test]
fn a_stopped_sweep_does_not_pass() {
    let passing = |seed: u64| scenario(3 * seed + 1);
    let stop = Some(Arc::new(AtomicBool::new(true)));

    let swept = sweep(plan(&passing, 8), false, stop).unwrap();

    assert!(swept.is_stopped);
    assert!(swept.verdict().starts_with("STOPPED thirds"), "{}", swept.verdict());
}
