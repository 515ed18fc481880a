//! Asks whole runs. Each conflict is also written as a scenario from what the nodes know, and must end alike there.

use reknit::internals::explain::replay::{self, ReplayOptions};

use super::*;
use crate::outcome::RunVerdict;
use crate::report::recording::Recorder;
use crate::run::{RunOptions, WorldKind, run};
use crate::scenario::parse::parse;

struct Played {
    recording: Recording,
    end: Duration,
}

fn play(text: &str) -> Played {
    let scenario = parse("story.yaml", text).unwrap_or_else(|error| panic!("{error}\n{text}"));
    let recorder = Recorder::new(scenario.all_nodes().cloned().collect());
    let options = RunOptions { observer: Some(Box::new(recorder.clone())), ..RunOptions::default() };
    let outcome = run(&scenario, 1, WorldKind::Fast, options).unwrap();
    assert_eq!(outcome.verdict, RunVerdict::Passed, "{:?}\n{text}", outcome.violations);
    Played { recording: recorder.recording().clone(), end: outcome.virtual_time }
}

fn key() -> Key {
    Key::from_path("k").unwrap()
}

impl Played {
    fn ask(&self, node: &str, element: Option<&str>, millis: Option<u64>) -> Result<String, String> {
        let (element, at) = (element.map(Vec::from), millis.map(Duration::from_millis));
        Inquiry::of(&self.recording)
            .answer(&WhyQuestion { node: node.into(), key: key(), element, at }, self.end)
    }

    fn assert_says(&self, node: &str, element: Option<&str>, millis: Option<u64>, parts: &[&str]) {
        let answer = self.ask(node, element, millis).unwrap();
        for part in parts {
            assert!(answer.contains(part), "no `{part}` in:\n{answer}");
        }
    }

    /// The value and the rules at the end, from what all nodes know.
    fn ending(&self) -> (FactsOfKey, String, Vec<&'static str>) {
        let inquiry = Inquiry::of(&self.recording);
        let all =
            Vec::from_iter((0..self.recording.names.len()).map(|node| inquiry.facts(node, &key(), self.end)));
        let facts = replay::merged(&Vec::from_iter(&all)).unwrap();
        let ValueAccount { shown, rules, .. } = explain::explain(&facts, None, &self.recording.log.cast);
        (facts, shown, rules)
    }

    fn assert_replays(&self) {
        let (facts, shown, rules) = self.ending();
        let text = replay::scenario(&facts, &self.recording.log.cast, &ReplayOptions::default()).unwrap();
        let (_, shown_again, rules_again) = play(&text).ending();
        // The order of siblings follows their origins, which are random.
        let values =
            |shown: &str| std::collections::BTreeSet::from_iter(shown.split(" and ").map(str::to_owned));
        assert_eq!((values(&shown_again), rules_again), (values(&shown), rules), "{text}");
    }
}

fn story(nodes: &str, policy: &str, steps: &str) -> Played {
    play(&format!(
        "cluster: {{ nodes: {nodes}, config: {{ policies: '={policy}' }} }}\nclocks: {{ granularity: 100ms, compared: false }}\ntimeline: [ {steps} ]"
    ))
}

#[test]
fn each_strategy_is_named_with_the_side_that_made_the_networks_branch() {
    let steps = "5s put a k base, 8s partition a b | c, 12s put a k many, 13s put c k few, 17s heal";
    let table = [
        ("prefer-network", "many"),
        ("prefer-local", "few"),
        ("local-over-network", "few"),
        ("network-over-local", "many"),
        ("fail", "in conflict"),
    ];
    for (strategy, shown) in table {
        let played = story("a b c", &format!("history:{strategy}"), steps);
        played.assert_says("b", None, None, &[&format!("k is {shown}."), &format!("strategy {strategy} ")]);
        if strategy != "fail" {
            played.assert_says(
                "b",
                None,
                None,
                &["by side: more members had it first, 2 to 1 (a and b against c)"],
            );
        }
        played.assert_replays();
    }
}

#[test]
fn writes_of_one_tick_are_decided_by_vote_and_a_tie_by_age() {
    let steps = "5s partition a | b c, 10010ms put a k old, 10010ms put c k young, 15s heal";
    let played = story("a b c", "lww", steps);
    played.assert_says("a", None, None, &["k is young.", "by c at 10", "old", "by vote"]);
    played.assert_replays();

    let played =
        story("a b", "lww", "5s partition a | b, 10010ms put a k old, 10010ms put b k young, 15s heal");
    played.assert_says("b", None, None, &["k is old.", "young", "by age", "a joined the cluster before b"]);
    played.assert_replays();
}

#[test]
fn a_wrong_clock_is_named_beside_the_timestamp() {
    let played = story(
        "a b c",
        "lww",
        "1s skew c +5s, 2s partition a b | c, 3s put c k blue, 4s put a k red, 6s heal",
    );
    played.assert_says(
        "a",
        None,
        None,
        &[
            "k is blue.",
            "by c at 3",
            "red",
            "by timestamp",
            "clock",
            "the clock of c was 4.997 s ahead",
            " from ",
        ],
    );
    played.assert_says("a", None, Some(5000), &["k is red.", "lacks", "blue", "partition a b | c"]);
    played.assert_replays();
}

#[test]
fn a_stale_node_names_what_it_lacks_and_why() {
    let played = story("a b c", "lww", "1s put a k red, 2s crash c, 3s delete b k, 9s restart c");
    played.assert_says("c", None, Some(500), &["k is absent."]);
    played.assert_says("c", None, Some(5000), &["k is red.", "lacks", "delete", "since 2"]);
    played.assert_says("c", None, Some(11_000), &["k is absent.", "deleted  by b at 3", "brought"]);
    played.assert_says("c", None, None, &["k is absent.", "deleted  by b at 3", "has left the disk"]);
    let gone = replay::scenario(&played.ending().0, &played.recording.log.cast, &ReplayOptions::default());
    assert_eq!(gone.unwrap_err(), "no member has a version of this key");
    assert!(played.ask("d", None, None).unwrap_err().starts_with("unknown node 'd'"));
    assert!(played.ask("c", None, Some(99_999_000)).unwrap_err().starts_with("the run ends at"));
}

#[test]
fn siblings_counters_elements_and_deadlines_have_answers() {
    let apart = |first: &str, second: &str| format!("2s partition a | b, 3s {first}, 4s {second}, 6s heal");
    let played = story("a b", "siblings", &apart("put a k red", "put b k blue"));
    played.assert_says("a", None, None, &["red", "blue", "by a at 3", "by b at 4"]);
    played.assert_replays();

    let played = story("a b", "counter", &apart("redis a INCRBY k 5", "redis b INCRBY k 7"));
    played.assert_says("a", None, None, &["k is 12.", "5", "7"]);
    played.assert_replays();

    let played = story("a b", "lww", &apart("redis a HSET k f red", "redis b HSET k f blue g green"));
    played.assert_says("a", Some("f"), None, &["f in k is blue.", "red", "by timestamp"]);
    played.assert_says("a", Some("g"), Some(5000), &["g in k is absent.", "lacks"]);

    let played = story("a b", "lww", "2s redis a SET k red EX 3, 9s wait");
    played.assert_says("b", None, Some(4000), &["k is red."]);
    played.assert_says("b", None, Some(6000), &["k is absent.", "deadline"]);
}

#[test]
fn a_timestamp_from_ahead_is_named_as_the_end_of_a_life() {
    let played =
        story("a b", "lww", "2s skew b +30s, 3s put a k v ttl=20s, 5s put b other x, 6s get a k is absent");
    played.assert_says(
        "a",
        None,
        Some(6000),
        &["k is absent.", "a timestamp of b has moved the time of this node on to 35"],
    );
}

#[test]
fn a_removal_a_restore_and_a_missing_replica_are_named() {
    let played = story("a b", "lww", "2s redis b HSET k f 1 g 2, 5s redis a HDEL k f, 7s wait");
    played.assert_says("b", Some("f"), Some(6000), &["f in k is absent.", "removed  by a at 5"]);

    let steps = "1s put a k red, 2s snapshot b, 3s put a k blue, 4s isolate b, 4s crash b, 5s restore b, 6s restart b, 9s heal";
    story("a b", "lww", steps).assert_says("b", None, Some(7000), &["k is red.", "had      blue", "restore"]);

    let played = play(
        "cluster: { nodes: a b, labels: { a: site=x, b: site=y }, config: { placement: [k=1@site=x] } }
timeline: [ 4s put b k one, 8s isolate b, 12s heal ]",
    );
    played.assert_says("b", None, Some(7000), &["k is one.", "the answer of a"]);
    played.assert_says("b", None, Some(9000), &["k is unavailable.", "`isolate b`"]);
}
