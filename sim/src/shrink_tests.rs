use std::time::Duration;

use super::pieces::{self, Size};
use super::{shrink, simpler};
use crate::run::WorldKind;
use crate::scenario::parse::parse;
use crate::scenario::{Scenario, Step};
use crate::{plan, scenario};

fn parsed(yaml: &str) -> Scenario {
    parse("small", yaml).expect("the scenario of the test is valid")
}

const LONG: &str = "
cluster: { nodes: a b c }
timeline:
  - 1s put a k red
  - 2s crash c
  - 3s put a k blue
  - 3500ms isolate b
  - 4s get b k
  - 5s restart c
  - 6s heal
  - 7s skew a +5s
  - 8s expect get a k is green
  - 9s put b other x
";

#[test]
fn shrinking_keeps_only_the_steps_that_the_failure_needs() {
    let scenario = parsed(LONG);

    let shrunk =
        shrink(&scenario, 1, WorldKind::Fast, "EXPECT/reply", Duration::from_secs(120)).unwrap().unwrap();

    let left: Vec<String> = shrunk.scenario.timeline.iter().map(|timed| timed.step.to_string()).collect();
    assert_eq!(left, ["put a k red", "put a k blue", "get b k", "expect get a k is green"]);
    assert_eq!(shrunk.sizes.1, Size { operations: 4, faults: 0, nodes: 3 });
    assert_eq!(shrunk.violation.signature(), "EXPECT/reply");
}

#[test]
fn shrinking_keeps_the_cause_of_a_wrong_answer() {
    let scenario = parsed(
        "
cluster: { nodes: a b }
clocks: { b: { skew: -5s } }
timeline: [ 500ms isolate b, 1s put a k old, 1200ms put a other x, 2s put b k new, 2500ms heal, 5s expect get a k is new ]
",
    );

    let shrunk =
        shrink(&scenario, 1, WorldKind::Fast, "EXPECT/reply", Duration::from_secs(120)).unwrap().unwrap();

    let left: Vec<String> = shrunk.scenario.timeline.iter().map(ToString::to_string).collect();
    assert_eq!(
        left,
        ["500ms isolate b", "1s put a k old", "2s put b k new", "2.5s heal", "5s expect get a k is new"]
    );
    assert_eq!(shrunk.scenario.clocks, scenario.clocks);
}

#[test]
fn random_loss_shrinks_to_the_message_that_matters() {
    let scenario =
        parsed("nodes: a b\ntimeline: [2s set loss 70%, 3s put a k v, 3030ms expect get b k is v]");
    let shrunk = |seed| {
        super::shrink_until(&scenario, seed, WorldKind::Fast, "EXPECT/reply", &Default::default()).unwrap()
    };

    let (shrunk, end) = (0..20).find_map(shrunk).unwrap();

    let left: Vec<String> = shrunk.scenario.timeline.iter().map(ToString::to_string).collect();
    assert_eq!(left, ["3s drop 1st push a -> b", "3s put a k v", "3.03s expect get b k is v"]);
    assert_eq!((end.failing, end.gave_up), (end.probes, false));
}

#[test]
fn a_failure_with_another_signature_is_not_shrunk() {
    let scenario = parsed(LONG);

    assert!(shrink(&scenario, 1, WorldKind::Fast, "DUR/reply", Duration::from_secs(5)).unwrap().is_none());
}

#[test]
fn a_fault_and_its_end_are_one_piece() {
    let scenario = parsed(LONG);

    let pieces = pieces::faults(&scenario);

    assert_eq!(pieces, [vec![1, 5], vec![3, 6], vec![7]]);
    assert_eq!(Size::of(&scenario), Size { operations: 5, faults: 3, nodes: 3 });
}

#[test]
fn a_restart_without_its_crash_is_removed() {
    let scenario = parsed(LONG);

    let left = pieces::sensible(pieces::keeping(&scenario, |step, _| step != 1 && step != 3));

    assert!(!left.timeline.iter().any(|timed| matches!(timed.step, Step::Restart(_) | Step::Heal)));
}

#[test]
fn requests_to_a_removed_node_go_to_another_one() {
    let scenario = parsed(LONG);

    let without = pieces::without_node(&scenario, "b", Some("a"));

    let left: Vec<String> = without.timeline.iter().map(|timed| timed.step.to_string()).collect();
    assert!(left.contains(&"get a k".to_owned()), "{left:?}");
    assert!(!left.iter().any(|step| step.starts_with("isolate")), "{left:?}");
    assert_eq!(without.nodes, ["a", "c"]);
}

#[test]
fn every_simpler_form_of_a_random_run_can_be_written_and_parsed() {
    let seeds = if std::env::var_os("REKNIT_ALL_CASES").is_some() { 5 } else { 1 };
    for seed in 0..seeds {
        let random_run = plan::random_run(seed);
        let mut forms = vec![
            simpler::calm(&random_run),
            simpler::plain_keys(&random_run),
            simpler::plain_values(&random_run),
            simpler::plain_nodes(&random_run),
            pieces::without_node(&random_run, &random_run.nodes[0], None),
        ];
        for step in (0..random_run.timeline.len()).step_by(17) {
            forms.extend(simpler::steps(&random_run, step));
            forms.extend(simpler::times(&random_run, step));
        }
        for form in forms.into_iter().map(pieces::sensible) {
            let yaml = scenario::write::to_yaml(&form);

            assert_eq!(parse("random", &yaml).expect(&yaml), form);
        }
    }
}
