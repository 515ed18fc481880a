use super::*;
use reknit::internals::model::Ack;

use crate::scenario::{CheckedNodes, Expectation, Found, Scenario, Step, Timed, WriteOptions};
use crate::trace::Trace;
use crate::world::RunResult;

fn scenario(steps: impl IntoIterator<Item = (u64, Step)>) -> Scenario {
    let mut scenario = Scenario::quiet("test", ["a", "b", "c"].map(str::to_owned).to_vec());
    let timed = |(millis, step)| Timed { at: Duration::from_millis(millis), step };
    scenario.timeline = steps.into_iter().map(timed).collect();
    scenario
}

fn put(node: &str, key: &str, value: &str) -> Step {
    let (node, key, value) = (node.to_owned(), key.as_bytes().to_vec(), value.to_owned());
    Step::Put { node, key, value, options: WriteOptions::default() }
}

fn run_scenario(scenario: &Scenario, seed: u64) -> RunResult {
    let FinishedWorld { harness, at, .. } = run(Harness::new(scenario, seed, None, Trace::hashed()));
    harness.finish(at).unwrap()
}

#[test]
fn a_cluster_without_faults_keeps_all_promises() {
    let writes = (0..20).map(|n| (1_000 + n * 50, put("a", &format!("k/{n}"), &format!("v{n}"))));
    let result = run_scenario(&scenario(writes), 7);

    assert_eq!(result.violations, []);
    assert!(result.is_complete && result.converged_after.is_some());
}

fn delete(node: &str, key: &str) -> Step {
    Step::Delete { node: node.to_owned(), key: key.as_bytes().to_vec(), options: WriteOptions::default() }
}

fn crash(node: &str, boundary: Boundary) -> Step {
    Step::Crash { node: node.to_owned(), boundary }
}

fn is(place: CheckedNodes, key: &str, is: Found) -> Expectation {
    Expectation::Get { place, key: key.as_bytes().to_vec(), is }
}

#[test]
fn a_node_that_was_down_receives_missed_writes_and_deletes() {
    let mut scenario = self::scenario([
        (1_000, put("a", "k/1", "one")),
        (1_500, put("b", "k/2", "two")),
        (3_000, crash("c", Boundary::BetweenTurns)),
        (4_000, put("a", "k/3", "three")),
        (5_000, delete("b", "k/1")),
        (8_000, Step::Restart("c".to_owned())),
    ]);
    scenario.check = vec![
        Expectation::Agree { within: Duration::from_secs(5) },
        is(CheckedNodes::Everywhere, "k/1", Found::Absent),
        is(CheckedNodes::Node("c".to_owned()), "k/3", Found::Value("three".to_owned())),
        Expectation::Count { place: CheckedNodes::Everywhere, prefix: b"k/".to_vec(), is: 2 },
    ];

    assert_eq!(run_scenario(&scenario, 7).violations, []);
}

#[test]
fn an_expectation_that_is_not_met_is_a_violation() {
    let mut scenario = self::scenario([(1_000, put("a", "k/1", "one"))]);
    scenario.check = vec![
        is(CheckedNodes::Node("b".to_owned()), "k/1", Found::Absent),
        Expectation::Count { place: CheckedNodes::Node("c".to_owned()), prefix: b"k/".to_vec(), is: 2 },
    ];

    let violations = run_scenario(&scenario, 7).violations;

    let texts: Vec<String> = violations.iter().map(ToString::to_string).collect();
    assert_eq!(violations.len(), 2, "{texts:?}");
    assert!(violations.iter().all(|violation| violation.code == "EXPECT"), "{texts:?}");
}

#[test]
fn the_expected_status_applies_to_a_single_reply() {
    let mut scenario = self::scenario([]);
    let with = |ack, expect| Step::Put {
        node: "a".to_owned(),
        key: b"k".to_vec(),
        value: "v".to_owned(),
        options: WriteOptions { ack, ttl: None, offset: None, saw: false, expect: Some(expect) },
    };
    let at = |millis, step| Timed { at: Duration::from_millis(millis), step };
    scenario.timeline = vec![
        at(2_000, with(Ack::Nodes(3), 200)),
        at(3_000, with(Ack::Nodes(4), 400)),
        at(4_000, Step::Isolate("a".to_owned())),
        at(4_500, with(Ack::Majority, 504)),
        at(12_000, Step::Heal),
    ];

    assert_eq!(run_scenario(&scenario, 7).violations, []);
}

#[test]
fn a_power_failure_at_any_point_of_a_turn_breaks_no_promise() {
    for boundary in
        [Boundary::BetweenTurns, Boundary::BeforePersist, Boundary::AfterPersist, Boundary::MidSend]
    {
        let steps = (0..40).flat_map(|n: u64| {
            let at = 1_000 + n * 500;
            let (key, value) = (format!("k/{}", n % 7), format!("v{n}"));
            let write = (at + 3, put("b", &key, &value));
            let other = (at + 4, put(if n.is_multiple_of(2) { "a" } else { "c" }, &key, &format!("w{n}")));
            let off = (at, crash("b", boundary));
            let on = (at + 400, Step::Restart("b".to_owned()));
            if n % 4 == 1 { vec![off, write, other, on] } else { vec![write, other] }
        });
        let result = run_scenario(&scenario(steps), 7);

        assert_eq!(result.violations, [], "{boundary:?}");
        // Ten restarts in the timeline, three after the power failure of all nodes, and one in the phase that tests
        // failure detection.
        assert_eq!(result.counts["restarts"], 14, "{boundary:?}");
    }
}

#[test]
fn a_trace_depends_on_the_seed_only() {
    let mut scenario = self::scenario((0..50).map(|n| (1_000 + n * 37, put("b", "k", &format!("v{n}")))));
    (scenario.network.loss, scenario.network.duplicate) = (0.1, 0.1);
    (scenario.network.corrupt, scenario.network.tail) = (0.02, 0.01);

    assert_eq!(run_scenario(&scenario, 7).trace_hash, run_scenario(&scenario, 7).trace_hash);
    assert_ne!(run_scenario(&scenario, 7).trace_hash, run_scenario(&scenario, 8).trace_hash);
    assert_eq!(run_scenario(&scenario, 7).violations, []);
}

#[test]
fn a_cluster_survives_wiped_restored_and_cloned_disks() {
    let name = |name: &str| name.to_owned();
    let scenario = self::scenario([
        (1_000, put("a", "k/1", "one")),
        (2_000, Step::Backup(name("b"))),
        (3_000, put("b", "k/2", "two")),
        (5_000, crash("b", Boundary::BetweenTurns)),
        (5_500, Step::Restore(name("b"))),
        (6_000, Step::Restart(name("b"))),
        (7_000, put("b", "k/3", "three")),
        (9_000, Step::Wipe(name("c"))),
        (9_500, put("a", "k/4", "four")),
        (10_000, Step::Restart(name("c"))),
        (12_000, crash("c", Boundary::BetweenTurns)),
        (13_000, Step::Clone { from: name("a"), to: name("c") }),
        (14_000, Step::Restart(name("c"))),
        (14_500, put("c", "k/5", "five")),
    ]);

    let result = run_scenario(&scenario, 7);

    assert_eq!(result.violations, []);
    assert_eq!(result.counts["disks_replaced"], 3);
}

#[test]
fn nodes_can_join_leave_and_be_removed() {
    let name = |name: &str| name.to_owned();
    let mut scenario = self::scenario([
        (1_000, put("a", "k/1", "one")),
        (3_000, Step::Join(name("d"))),
        (5_000, put("d", "k/2", "two")),
        (7_000, Step::Leave(name("c"))),
        (8_000, crash("b", Boundary::BetweenTurns)),
        (14_000, Step::Remove(name("b"))),
        (15_000, put("a", "k/3", "three")),
    ]);
    scenario.later = vec![name("d")];
    scenario.check = vec![
        is(CheckedNodes::Everywhere, "k/2", Found::Found),
        is(CheckedNodes::Node(name("d")), "k/3", Found::Found),
    ];

    assert_eq!(run_scenario(&scenario, 7).violations, []);
}

#[test]
fn a_cluster_survives_pauses_partitions_and_wrong_clocks() {
    let name = |name: &str| name.to_owned();
    let mut steps: Vec<(u64, Step)> = (0..100)
        .map(|n| {
            (1_000 + n * 100, put(["a", "b", "c"][n as usize % 3], &format!("k/{}", n % 5), &format!("v{n}")))
        })
        .collect();
    steps.extend([
        (1_900, Step::Pause(name("a"))),
        (2_500, Step::Jump(name("b"), -10_000)),
        (3_000, Step::Partition(vec![vec![name("a"), name("b")], vec![name("c")]])),
        (4_100, Step::Resume(name("a"))),
        (5_000, Step::Freeze(name("c"))),
        (6_000, Step::Cut { from: name("a"), to: name("b") }),
        (7_000, Step::Skew(name("a"), 5_000)),
        (8_000, Step::Heal),
    ]);
    steps.sort_by_key(|(at, _)| *at);

    assert_eq!(run_scenario(&scenario(steps), 7).violations, []);
}

#[test]
fn a_stopped_run_returns_the_state_of_its_nodes_and_is_not_complete() {
    let later = (9_000, put("a", "k", "w"));
    let scenario =
        self::scenario([(1_000, put("a", "k", "v")), (5_000, crash("c", Boundary::BetweenTurns)), later]);
    let harness = Harness::new(&scenario, 7, Some(Duration::from_secs(6)), Trace::hashed());

    let FinishedWorld { harness, at, nodes } = run(harness);

    assert_eq!(at, Duration::from_secs(6));
    let shown: Vec<(&str, usize)> = nodes.iter().map(|node| (node.state, node.records)).collect();
    assert_eq!(shown, [("up", 1), ("up", 1), ("down", 1)]);
    assert!(!harness.finish(at).unwrap().is_complete);
}
