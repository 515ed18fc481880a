use super::*;
use crate::plan::{materialise, random_run};
use crate::run::{RunOptions, WorldKind, run};
use crate::scenario::parse::parse;

fn brief_of(scenario: &Scenario, until: Option<Duration>) -> String {
    let (brief, observer) = Brief::new(scenario, true);
    let options = RunOptions { observer: Some(observer), until, ..RunOptions::default() };
    brief.text(&run(scenario, 1, WorldKind::Fast, options).unwrap())
}

#[test]
fn a_failure_names_its_promise_and_its_causes() {
    let yaml = r#"
cluster: { nodes: a b }
clocks: { b: { skew: -10s } }
timeline: [ 1s isolate b, 2s put a color red, '3s put b color "\u001bc"', 4s heal ]
check: [ get b color is blue ]
"#;
    let text = brief_of(&materialise(&parse("late.yaml", yaml).unwrap(), 1), None);

    for part in [
        "the clock of b is 10 s behind",
        "1.000s  isolate b",
        "2.000s  a client of a puts red",
        "b holds red",
        "EXPECT means that an expectation of the scenario itself was not met",
    ] {
        assert!(text.contains(part), "{part} is missing:\n{text}");
    }
    assert!(!text.contains('\x1b'), "{text}");
}

#[test]
fn a_failure_describes_writes_that_have_no_whole_value() {
    for (key, policy, step, words) in [
        ("k", "counter", "incr a k 5", "an increment of 5"),
        ("k", "history:prefer-network", "put a k 7 offset=1", "a patch at byte 1"),
        ("cell/k", "lww", "expire a cell/k 1h", "a change of the deadline"),
    ] {
        let yaml = format!(
            "cluster: {{ nodes: a, config: {{ policies: '{key}={policy}' }} }}\n\
             timeline: [ 1s put a {key} 1, 2s {step} ]\ncheck: [ get a {key} is blue ]"
        );
        let text = brief_of(&materialise(&parse("write.yaml", &yaml).unwrap(), 1), None);

        assert!(text.contains(&format!("a client of a puts {words}")), "{text}");
    }
}

#[test]
fn a_random_run_fits_on_one_screen() {
    let text = brief_of(&random_run(7), Some(Duration::from_secs(20)));

    assert!(text.lines().count() <= LINES_MAX && text.contains("requests"), "{text}");
}

#[test]
fn the_edits_of_a_history_are_described() {
    let yaml = "
cluster: { nodes: a, config: { policies: k=history } }
timeline: [1s delete a k, 2s put a k new, 3s put a k ow offset=1, 3100ms expect get a k is new]
";
    let text = brief_of(&parse("edits.yaml", yaml).unwrap(), None);

    assert!(text.contains("a holds a delete and new and ow at byte 1"), "{text}");
}
