//! Plays small scenarios to see that each kind of expectation holds if it is true, and fails if it is not.

use crate::plan::materialise;
use crate::run::{RunOptions, RunOutcome, WorldKind, run};
use crate::scenario::parse::parse;

fn play(yaml: &str) -> RunOutcome {
    let scenario = parse("small.yaml", yaml).unwrap_or_else(|error| panic!("{error}"));
    run(&materialise(&scenario, 1), 1, WorldKind::Fast, RunOptions::default()).unwrap()
}

/// The node and the text of each violation, sorted.
fn failures(yaml: &str) -> Vec<String> {
    let violations = play(yaml).violations.into_iter();
    let mut lines =
        Vec::from_iter(violations.map(|one| format!("{}: {}", one.node.unwrap_or_default(), one.text)));
    lines.sort();
    lines
}

#[test]
fn everywhere_includes_a_removed_node_that_runs() {
    let yaml = "
nodes: a b c
timeline:
  - 2s isolate c
  - 3s put a k v
  - 8s remove c
  - 9s expect get everywhere k is v
  - 9s expect count everywhere k is 1
  - 9s expect count c k is 2
check: [get everywhere k is v, count everywhere k is 1]
";
    assert_eq!(
        failures(yaml),
        [
            "c: expected 1 keys under `k`, but found 0",
            "c: expected 2 keys under `k`, but found 0",
            "c: expected `v`, but got no value"
        ]
    );
}

#[test]
fn the_comparison_of_replicas_waits_for_a_removed_node_that_runs() {
    let yaml = "
nodes: a b c
timeline: [2s isolate c, 3s put c k v, 8s remove c, 9s wait]
check: [replicas agree within 1ms]
";
    let failures = failures(yaml);
    assert!(matches!(&failures[..], [only] if only.contains("the scenario allows 1ms")), "{failures:?}");
}

#[test]
fn the_verdict_names_steps_that_did_not_succeed_unless_they_expect_that() {
    let outcome = play(
        "
nodes: a b
timeline:
  - 2s remove b
  - 3s put a k v offset=1
  - 3s put a j v offset=1 expect 400
  - 4s put a k text
  - 5s incr a k 1
  - 6s redis a LPUSH k x
  - 6s redis a LPUSH k x is WRONGTYPE
  - 7s crash b
  - 8s put b k v
",
    );

    let steps = Vec::from_iter(outcome.refused_steps.iter().filter_map(|step| step.split('`').nth(1)));
    assert_eq!(
        steps,
        ["2s remove b", "3s put a k v offset=1", "5s incr a k 1", "6s redis a LPUSH k x", "8s put b k v"]
    );
    let verdict = crate::report::verdict(&outcome);
    for part in ["note  `2s remove b` got status 409: ", "b is alive", "note  2 more steps", "PASSED"] {
        assert!(verdict.contains(part), "{part} is missing:\n{verdict}");
    }
}
