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

/// The story cannot expect this by itself, because only the fast world corrupts records.
#[test]
fn a_corrupt_record_is_an_error_while_only_a_stale_peer_answers() {
    let story = include_str!("../../../scenarios/regressions/damage/corrupt_record_and_a_stale_peer.yaml");
    let expecting = |answer| failures(&story.replace("25s read a k", &format!("25s read a k is {answer}")));

    assert_eq!(expecting("failed"), [""; 0]);
    assert_eq!(expecting("old").len(), 1);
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

#[test]
fn the_state_of_a_member_is_judged() {
    let yaml = "
nodes: a b c
timeline:
  - 2s crash c
  - 8s expect member everywhere c is down
  - 8s expect member a c is alive
  - 9s remove c
  - 10s wait
check: [member everywhere c is absent, member everywhere b is alive, member b a is absent]
";
    assert_eq!(
        failures(yaml),
        ["a: expected that c is alive, but it is down", "b: expected that a is absent, but it is alive"]
    );
}

#[test]
fn events_are_counted_without_those_of_the_later_phases() {
    let yaml = "
nodes: a b c
timeline: [2s expect event anywhere member-down is absent, 3s crash c, 9s expect event a member-down is 1]
check:
  - event anywhere member-down is 2
  - event a member-rejoined is found
  - event everywhere member-down is absent
  - event anywhere collision is found
";
    assert_eq!(
        failures(yaml),
        [
            ": expected 1 or more events `collision`, but found 0",
            "a: expected 0 events `member-down`, but found 1",
            "b: expected 0 events `member-down`, but found 1"
        ]
    );
}

#[test]
fn a_collection_is_read_at_every_node() {
    let yaml = r#"
nodes: a b
timeline: [2s isolate b, 3s redis a SADD tags red, 4s expect redis everywhere SCARD tags is 1, 5s redis b SADD tags new]
check: [redis everywhere SMEMBERS tags is "new red", redis a SISMEMBER tags old is 1]
"#;
    let failures = failures(yaml);
    let starts = Vec::from_iter(failures.iter().filter_map(|line| line.split(" from redis").next()));
    assert_eq!(starts, [r#"a: expected "1""#, r#"b: expected "1""#]);
}

#[test]
fn a_write_resolves_a_fork_only_with_the_context_of_a_read() {
    let yaml = "
cluster: { nodes: a b, config: { policies: k=history:fail } }
timeline:
  - 2s isolate b
  - 3s put a k red
  - 3s put b k blue
  - 4s heal
  - 8s put a k early saw=last expect 409
  - 9s get a k is conflict
  - 9s get a k is siblings 2
  - 9s read a k is conflict
  - 10s put a k blind expect 409
  - 11s put b k purple saw=last expect 200
  - 12s get a k is conflict
  - 13s put a k final saw=last expect 200
check: [get everywhere k is final]
";
    assert_eq!(failures(yaml), ["a: expected a conflict, but got `purple`"]);
}

#[test]
fn any_key_can_be_incremented_and_get_a_deadline() {
    let yaml = "
nodes: a b
timeline: [3s put a hits 1, 3s put a gone v, 4s isolate b, 5s add a hits 2, 5s add b hits 4, 5s expire b gone 1s, 8s heal]
check: [get everywhere hits is 7, get everywhere gone is absent]
";
    assert_eq!(failures(yaml), [""; 0]);
}
