//! An actor that misbehaves gets a report that names it.

use reknit_actor_sim::run;

use crate::probe::{Probes, play, sweep};

#[track_caller]
fn assert_fails(steps: &str, code: &str, parts: &[&str]) {
    let report = play(steps);
    assert_eq!(report.failures.first().map(|failure| failure.violation.code), Some(code), "{}", report.text);
    for part in parts.iter().chain(&["again   SIM='\"scenario="]) {
        assert!(report.text.contains(part), "{part} is not in {}", report.text);
    }
}

#[test]
fn a_panic_names_its_node_and_place() {
    assert_fails("1s do b panic", "panic", &["1.000s panic: a turn of node b panicked at ", "probe.rs"]);
}

#[test]
fn an_error_that_no_fault_explains_fails_the_run() {
    assert_fails("1s do b fail", "error", &["node b ended with: no way"]);
}

#[test]
fn a_turn_that_never_returns_is_a_hang() {
    assert_fails("1s do b hang", "hang", &["a turn of node b has not returned after 3s"]);
}

#[test]
fn an_endless_exchange_of_messages_is_reported() {
    assert_fails("1s do a echo", "never-quiet", &["node a still sends", "such as \"echo\""]);
    assert_fails("1s do a multiply", "flood", &["while 100000 messages"]);
}

#[test]
fn an_exchange_in_which_no_time_passes_ends() {
    assert_fails("0s set delay 0s, 1s do a echo", "endless", &["is still busy at 1s"]);
}

#[test]
fn real_time_and_hash_order_show_the_first_differing_event() {
    for order in ["real-time", "hash-order"] {
        let parts = ["  2.000000s b gets request 1", "- 2.000000s b sends to a", "+ 2.000000s b sends to a"];
        assert_fails(&format!("1s do a send, 2s do b {order}"), "not-deterministic", &parts);
    }
}

#[test]
fn outputs_that_the_runtime_would_refuse_are_reported() {
    assert_fails("1s do a twice", "bad-output", &["to request #1, which is not open"]);
    assert_fails("1s do a stranger", "bad-output", &["to x, but that is no node"]);
    assert_fails("1s do a huge", "bad-output", &["the limit is 1048576"]);
}

#[test]
fn a_failing_seed_shrinks_to_a_scenario_that_fails_again() {
    let (report, _folder) = sweep::<Probes<1>>("seeds=0..20", "");
    let failure = &report.unwrap().failures[0];
    assert!(matches!(&failure.steps[..], [step] if step.ends_with(" panic")), "{failure:?}");

    let yaml = std::fs::read_to_string(failure.folder.join("scenario.yaml")).unwrap();
    assert_eq!(sweep::<Probes<1>>("no-shrink", &yaml).0.unwrap().failures[0].violation, failure.violation);
}

#[test]
fn the_exports_of_a_failure_connect_each_message_with_its_arrival() {
    let (report, _folder) =
        sweep::<Probes>("no-shrink", "nodes: a b\ntimeline: [1s do a send, 2s do a panic]");
    let folder = &report.unwrap().failures[0].folder;
    let read = |name| std::fs::read_to_string(folder.join(name)).unwrap();

    let trace: serde_json::Value = serde_json::from_str(&read("perfetto.json")).unwrap();
    let events = trace["traceEvents"].as_array().unwrap();
    let node_of = |phase| &events.iter().find(|event| event["ph"] == phase).unwrap()["pid"];
    assert_eq!((node_of("s"), node_of("f")), (&0.into(), &1.into()));
    let log = read("shiviz.log");
    assert!(log.contains("\nb {\"a\":") && log.contains(" from a\n"), "{log}");
}

#[test]
fn the_text_of_an_actor_stays_text_in_the_terminal_and_on_the_page() {
    let (report, _folder) = sweep::<Probes>("", "nodes: a\ntimeline: [1s do a panic]");
    let report = report.unwrap();
    let page = std::fs::read_to_string(report.failures[0].folder.join("report.html")).unwrap();

    assert!(report.text.contains("</script>\\u001b[2J"), "{}", report.text);
    assert!(page.contains("\\u003c/script>") && page.matches("</script>").count() == 2);
}

#[test]
fn a_sweep_fails_if_it_never_reaches_a_situation() {
    let report = sweep::<Probes<2>>("seeds=0..50", "").0.unwrap();

    assert!(!report.has_passed && report.text.contains("not tested: synced-twice"), "{}", report.text);
}

#[test]
fn a_sweep_of_a_sound_system_passes_with_the_same_traces_each_time() {
    let [first, second] = [(); 2].map(|()| run::<Probes>("seeds=0..50").unwrap());

    assert!(first.has_passed, "{}", first.text);
    assert_eq!(first.text, second.text);
}

#[test]
fn an_invalid_drawn_operation_is_an_error() {
    let error = run::<Probes<3>>("").unwrap_err();

    assert!(error.starts_with("System::draw returned 'do explode now': found 'now'"), "{error}");
}

#[test]
fn a_handled_error_of_the_disk_does_not_excuse_a_later_error() {
    assert_fails("1s fail-disk a, 2s do a swallow, 3s do a fail", "error", &["no way"]);
}

#[test]
fn actors_that_panic_when_they_are_dropped_do_not_hide_the_failure() {
    assert_fails("1s do a panic-on-drop, 1s do b panic-on-drop, 2s do b fail", "error", &["no way"]);
}

#[test]
fn a_slow_sync_ends_with_the_other_faults() {
    let report = play("1s slow-disk a 1h, 2s do a sync expect 0");
    assert!(report.failures.is_empty(), "{}", report.text);
}
