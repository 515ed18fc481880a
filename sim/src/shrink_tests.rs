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
fn an_expectation_keeps_its_faults_and_the_requests_about_its_key() {
    let scenario = parsed(LONG);

    let shrunk =
        shrink(&scenario, 1, WorldKind::Fast, "EXPECT/reply", Duration::from_secs(120)).unwrap().unwrap();

    let left: Vec<String> = shrunk.scenario.timeline.iter().map(|timed| timed.step.to_string()).collect();
    assert_eq!(left, Vec::from_iter(scenario.timeline[..9].iter().map(|timed| timed.step.to_string())));
    assert_eq!(shrunk.sizes.1, Size { operations: 4, faults: 3, nodes: 3 });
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
        parsed("nodes: a b\ntimeline: [2s set loss 70%, 3050ms put a k v, 3080ms expect get b k is v]");
    let shrunk = |seed| {
        super::shrink_until(&scenario, seed, WorldKind::Fast, "EXPECT/reply", &Default::default()).unwrap()
    };

    let (shrunk, end) = (0..20).find_map(shrunk).unwrap();

    let left: Vec<String> = shrunk.scenario.timeline.iter().map(ToString::to_string).collect();
    assert_eq!(left, ["3.05s drop 1st push a -> b", "3.05s put a k v", "3.08s expect get b k is v"]);
    assert_eq!((end.failing, end.gave_up), (end.probes, false));
    let summary = shrunk.leave(tempfile::tempdir().unwrap().path()).unwrap();
    assert!(summary.contains("may be no regression") && !summary.contains("keep "), "{summary}");
}

#[test]
fn only_the_expectation_that_failed_remains() {
    let scenario = parsed(
        "
nodes: a b
network: { duplicate: 1% }
timeline: [1s put a j v expect 200, 2s put a k v, 3s expect get b j is v, 3s read a j is v, 4s wait]
check: [count everywhere j is 1, get b k is absent, get b j is v]
",
    );

    let shrunk =
        shrink(&scenario, 1, WorldKind::Fast, "EXPECT/reply", Duration::from_secs(120)).unwrap().unwrap();

    let left: Vec<String> = shrunk.scenario.timeline.iter().map(ToString::to_string).collect();
    assert_eq!(left, ["2s put a k v", "4s wait"]);
    assert_eq!(shrunk.scenario.check, scenario.check[1..2]);
    assert_eq!((shrunk.scenario.network.duplicate, shrunk.doubt), (0.0, None));
}

#[test]
fn a_candidate_may_lose_only_random_faults_and_requests_about_other_keys() {
    let yaml = "
nodes: a b
clocks: { granularity: 100ms }
timeline:
  - 1s set duplicate 5%
  - 1s set loss 100%
  - 1s drop push a -> b
  - 2s put a k v
  - 2s put a other v
  - 3s set loss 0%
  - 4s crash b
  - 5s wait
check: [get a k is absent]
";
    let scenario = parsed(yaml);
    let outcome = crate::run::run(&scenario, 1, WorldKind::Fast, Default::default()).unwrap();
    let premises = super::Premises::of(&scenario, &outcome.violations[0]);

    let may_go = |line: &&str| premises.hold_in(&parsed(&yaml.replace(line, "")));
    let lines = yaml.lines().filter(|line| line.starts_with("  - ") || line.starts_with("clocks"));
    assert_eq!(Vec::from_iter(lines.filter(may_go)), ["  - 1s set duplicate 5%", "  - 2s put a other v"]);
}

#[test]
fn a_failed_standing_check_loses_all_expectations_and_needless_faults() {
    // The reply 0 to a worker violates QUEUE.
    let scenario = parsed(
        "
nodes: a b
timeline: [1s put a k v expect 200, 2s skew b +1s, 3s redis a RPUSH jobs j is 1, 4s redis a LPOP jobs and EXISTS <item>]
check: [get everywhere k is v]
",
    );

    let shrunk =
        shrink(&scenario, 1, WorldKind::Fast, "QUEUE/reply", Duration::from_secs(120)).unwrap().unwrap();

    assert!(super::premises::expectations(&shrunk.scenario).is_empty());
    assert_eq!((shrunk.sizes.1.operations, shrunk.sizes.1.faults, shrunk.doubt), (2, 0, None));
}

#[test]
fn a_failure_with_another_signature_is_not_shrunk() {
    let scenario = parsed(LONG);

    assert!(shrink(&scenario, 1, WorldKind::Fast, "ORD/reply", Duration::from_secs(5)).unwrap().is_none());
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
