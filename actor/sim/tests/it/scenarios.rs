//! Each fault has its effect, and each mistake in a scenario its message.

use reknit_actor_sim::run;

use crate::probe::{Probes, play, sweep};

#[track_caller]
fn assert_passes(steps: &str) {
    let report = play(steps);
    assert!(report.has_passed, "{steps}\n{}", report.text);
}

#[test]
fn an_expectation_fails_on_another_reply_and_on_none() {
    for steps in [
        "1s do a read expect 1",
        "0s crash a, 1s do a read expect 0",
        "0s crash a after-sync, 1s do a sync expect 0",
    ] {
        assert_eq!(play(steps).failures[0].violation.code, "expect", "{steps}");
    }
}

#[test]
fn only_synced_writes_survive_a_crash() {
    for (steps, stored) in [
        ("1s do a write, 2s crash a", 0),
        ("1s do a sync, 2s crash a", 1),
        ("1s crash a before-sync, 2s do a sync", 0),
        ("1s crash a after-sync, 2s do a sync", 1),
        ("1s crash a after-persist, 2s do a sync", 1),
        ("1s crash a disk-full, 2s do a sync", 0),
        ("1s crash a on reply, 2s do a sync is 0", 1),
        ("1s crash a before-sync 3rd, 2s do a sync, 2s do a sync, 2s do a sync", 2),
        ("1s do a sync, 2s wipe a", 0),
    ] {
        assert_passes(&format!("{steps}, 3s restart a, 4s do a read expect {stored}, 4s do a mono expect 1"));
    }
}

#[test]
fn a_failed_sync_and_a_crash_while_sending_go_either_way() {
    for steps in [
        "1s fail-disk a, 2s do a sync, 3s restart a, 4s do a read expect 1",
        "1s crash a mid-send, 2s do a send, 4s do b received expect 1",
    ] {
        let report =
            sweep::<Probes>("seeds=0..20 keep-going", &format!("nodes: a b\ntimeline: [{steps}]")).0.unwrap();
        assert!((2..18).contains(&report.failures[0].seeds.len()), "{}", report.text);
    }
}

#[test]
fn faults_of_links_change_the_number_of_messages_that_arrive() {
    for (fault, received) in [
        ("heal", 1),
        ("partition a | b", 0),
        ("isolate b, 0s heal", 1),
        ("isolate b", 0),
        ("cut a -> b", 0),
        ("cut b -> a", 1),
        ("set loss 100%", 0),
        ("set duplicate 100%", 2),
        ("set late 100%", 0),
        ("set delay 2s", 0),
        ("set tail 100%", 0),
        ("set bandwidth 1", 0),
        ("drop message a -> b", 0),
        ("drop 2nd message a -> b", 1),
        ("drop Other a -> b", 1),
        ("drop message b -> a", 1),
        ("drop every message a -> b, 0s do a send", 0),
        ("drop every message a -> b, 0s heal", 1),
        ("delay message a -> b by 1s", 0),
        ("duplicate message a -> b after 10ms", 2),
        ("isolate a on message", 0),
        ("crash a mid-send 1st", 0),
        ("crash a mid-send 2nd", 1),
        ("clog b", 0),
        ("clog b, 0s do a send, 0.5s unclog b", 2),
        ("slow a x1000", 0),
        ("pause a", 0),
        ("pause a, 1s resume a", 1),
        ("slow-disk a 5s, 0s do a sync", 0),
    ] {
        assert_passes(&format!("0s {fault}, 1s do a send, 1.9s do b received expect {received}"));
    }
}

#[test]
fn faults_of_the_wall_clock_leave_the_monotonic_one_alone() {
    assert_passes("1s skew a +60s, 2s do a wall expect 62, 2s do a mono expect 2, 2s do b wall expect 2");
    assert_passes("1s freeze a, 5s do a wall expect 1, 6s thaw a, 7s do a wall expect 7");
}

#[test]
fn drift_changes_the_rate_of_a_clock() {
    let (report, _) = sweep::<Probes>("", "nodes: a\ndrift: 5%\ntimeline: [100000s do a mono expect 100000]");

    assert!(!report.unwrap().has_passed);
}

#[test]
fn an_actor_that_stops_is_down_until_it_is_restarted() {
    assert_passes("1s do a stop, 2s restart a, 5s do a mono expect 3");
}

#[test]
fn a_mistake_in_a_scenario_is_reported_with_its_line() {
    for (yaml, expected) in [
        ("nodes: a\ntimeline:\n- 1s krash a", ":3: unknown verb 'krash', did you mean 'crash'?"),
        (
            "nodes: a\ntimeline:\n- 1s crash b",
            ":3: unknown node 'b', expected one of a\n    crash b\n          ^",
        ),
        ("nodes: a\ntimeline:\n- 1s do a", ":3: the line ends where an order was expected"),
        (
            "nodes: a\ntimeline:\n- 1s partition a",
            ":3: the line ends where '|' and another side was expected",
        ),
        ("nodes: a\ntimeline:\n- 2s heal\n- 1s heal", ":4: 1s is earlier than the step before it"),
        ("nodes: a\ntimeline:\n- 1s do a read expect 1 2", ":3: expected one reply"),
        ("nodes: a\ntimeline:\n- heal", ":3: 'heal' is not a duration"),
        ("nodes: a a", ":1: cannot add node a"),
        ("nodes: a\ndrift: 90%", ":2: the drift is greater than the limit of 50%"),
        ("node: a", ":1: unknown key 'node', did you mean 'nodes'?"),
        ("seed: 1", ":1: there are no nodes"),
        ("- a", ":1: found a list"),
    ] {
        let error = sweep::<Probes>("", yaml).0.unwrap_err();
        assert!(error.contains(&format!("test.yaml{expected}")), "{error}");
    }
}

#[test]
fn invalid_arguments_are_refused() {
    for (arguments, expected) in [
        ("sead=1", "did you mean 'seed='?"),
        ("seeds=5..5", "with 1 to 1000000 seeds"),
        ("seeds=0..99999999", "with 1 to 1000000 seeds"),
        ("scenario=missing.yaml", "cannot read missing.yaml"),
    ] {
        let error = run::<Probes>(arguments).unwrap_err();
        assert!(error.contains(expected), "{error}");
    }
}

#[test]
fn the_help_and_the_schema_list_the_verbs_of_the_user() {
    assert!(run::<Probes>("help").unwrap().text.contains("do NODE ORDER\n      Gives an order."));

    let schema: serde_json::Value = serde_json::from_str(&run::<Probes>("schema").unwrap().text).unwrap();
    assert_eq!(schema["properties"]["timeline"]["items"]["anyOf"][0]["pattern"], r"^[0-9]\S* +do( |$)");
}

#[test]
fn the_queue_for_a_peer_has_the_limits_of_the_runtime() {
    assert_passes("0s pause b, 1s do a burst, 2s resume b, 3s do b received is 2000");
    let report = play("1s do a overflow, 2s do b received is 32, 3s do a send, 4s do b received is 33");
    assert!(report.has_passed && report.text.contains("queue-full 3"), "{}", report.text);
}

#[test]
fn nodes_join_and_leave_in_a_scenario_that_is_written_as_for_the_store() {
    let yaml = "
cluster: { nodes: [a, b], later: c }
network: { duplicate: 100% }
timeline:
  - 1s do a peers is 1
  - 2s join c
  - repeat 3 every 1s: [3s do a send, '3s do a write is {n}']
  - 6s do c received is 6
  - 7s leave b
  - 8s do c peers is 1";
    let report = sweep::<Probes>("--seed 3", yaml).0.unwrap();
    assert!(report.has_passed, "{}", report.text);
}

#[test]
fn the_trace_has_the_fate_of_each_message_and_the_log_of_the_actors() {
    let yaml = "nodes: a b\ntimeline: [0s drop 2nd message a -> b, 0s drop Typo a -> b, 1s do a send, 2s do a send, 3s do b log]";
    let (report, folder) = sweep::<Probes>("", yaml);
    let run =
        std::fs::read_dir(folder.path()).unwrap().flatten().find(|entry| entry.path().is_dir()).unwrap();
    let trace = std::fs::read_to_string(run.path().join("trace.txt")).unwrap();
    for part in ["), arrives at 1.00", "), lost by the network", "3.000000s b INFO as ordered stored=0"] {
        assert!(trace.contains(part), "{trace}");
    }
    assert!(report.unwrap().text.contains("`drop 1st Typo a -> b` met no message"));
}
