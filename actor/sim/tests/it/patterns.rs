//! The faults of many steps reach situations that single faults do not.

use std::time::Duration;

use reknit_actor::NodeId;
use reknit_actor_sim::{Cluster, Fault, System, Violation};

use crate::probe::{Probe, sweep};

const FAULTS: [Fault; 3] = [Fault::ComplexPartition, Fault::RollingRestart, Fault::CrashLoop];

/// Every run fails at its end, so that the report has its steps.
#[derive(Default)]
struct Doomed<const FAULT: usize, const NODES: usize = 4, const MILLIS: u64 = 30_000>;

impl<const FAULT: usize, const NODES: usize, const MILLIS: u64> System for Doomed<FAULT, NODES, MILLIS> {
    type Actor = Probe;
    const NODES: std::ops::RangeInclusive<usize> = NODES..=NODES;
    const FAULTS: &[Fault] = &[FAULTS[FAULT]];
    const RUN_TIME: Duration = Duration::from_millis(MILLIS);

    fn config(_: &NodeId) {}

    fn judge(&mut self, _: &Cluster<Probe>) -> Result<(), Violation> {
        Err(Violation::new("end", "the run has ended"))
    }
}

fn runs<S: System>() -> Vec<Vec<String>> {
    let steps = |seed| {
        let mut report = sweep::<S>(&format!("seed={seed} no-shrink"), "").0.unwrap();
        assert_eq!(report.failures[0].violation.code, "end", "{}", report.text);
        report.failures.remove(0).steps
    };
    (0..12).map(steps).collect()
}

fn count(steps: &[String], text: &str) -> usize {
    steps.iter().filter(|step| step.contains(text)).count()
}

#[test]
fn a_complex_partition_cuts_several_links_one_by_one() {
    assert!(runs::<Doomed<0>>().iter().any(|run| run.windows(4).any(|steps| count(steps, "cut ") == 4)));
}

#[test]
fn a_rolling_restart_takes_each_node_once_and_one_at_a_time() {
    let runs = runs::<Doomed<1>>();
    let whole = runs.iter().find(|run| run.len() == 8).unwrap();
    assert_eq!(["a", "b", "c", "d"].map(|node| count(whole, &format!("restart {node}"))), [1; 4]);
    assert!(whole.chunks(2).all(|pair| pair[0].contains("crash") && pair[1].contains("restart")));
}

#[test]
fn a_crash_loop_takes_one_node_several_times() {
    assert!(runs::<Doomed<2>>().iter().any(|run| run.windows(6).any(|steps| count(steps, "restart a") == 3)));
}

#[test]
fn patterns_fit_the_smallest_and_the_largest_runs() {
    for empty in [
        runs::<Doomed<0, 1>>(),
        runs::<Doomed<0, 2, 0>>(),
        runs::<Doomed<1, 1, 0>>(),
        runs::<Doomed<2, 1, 0>>(),
    ] {
        assert!(empty.concat().is_empty());
    }
    assert!(!runs::<Doomed<0, 26>>().concat().is_empty());
}
