use std::collections::BTreeSet;
use std::path::Path;

use serde_json::Value as Json;

use super::*;
use crate::outcome::{RunVerdict, WorldKind};
use crate::run::{RunOptions, run};
use crate::scenario::parse::{load, parse};
use crate::{args, mutants, partitions, plan};

const OLD: &str = "
cluster:
  nodes: a b c
  config: { quirks: hold-push drop-step-done, sync_interval: 1s }
timeline:
  - 1s put a k/1..5
  - 3s rot b k/2
  - 4s crash a on ask
  - 4s crash b on answer
  - 4s isolate c on table
  - 5s restart a
  - 5s restart b
  - 5s crash a on news
  - 5s crash b on reach
  - 5s isolate c on meet
  - 6s restart a
  - 6s restart b
  - 6s crash a on sync-flight
  - 6s crash b on step-done
  - 7s restart a
  - 7s restart b
  - 7s heal
check:
  - count everywhere k/ is 5
";

const CURRENT: &str = "
cluster:
  nodes: a b c
  config: { buggify: hold-push drop-pull, sync_interval: 1s }
timeline:
  - 1s put a k/1..5
  - 3s corrupt b k/2
  - 4s crash a on vote-request
  - 4s crash b on vote-reply
  - 4s isolate c on member-table
  - 5s restart a
  - 5s restart b
  - 5s crash a on gossip
  - 5s crash b on probe-request
  - 5s isolate c on handshake
  - 6s restart a
  - 6s restart b
  - 6s crash a on sync-message
  - 6s crash b on pull
  - 7s restart a
  - 7s restart b
  - 7s heal
check:
  - count everywhere k/ is 5
";

fn summary_of_old_scenario() -> Json {
    let scenario = plan::materialise(&parse("old.yaml", OLD).unwrap(), 1);
    let outcome = run(&scenario, 1, WorldKind::Fast, RunOptions::default()).unwrap();
    assert_eq!(outcome.verdict, RunVerdict::Passed, "{}", outcome.summary());
    serde_json::from_str(&outcome.summary()).unwrap()
}

#[test]
fn a_scenario_in_old_words_equals_the_one_in_current_words() {
    assert_eq!(parse("same.yaml", OLD).unwrap(), parse("same.yaml", CURRENT).unwrap());
}

#[test]
fn old_words_are_not_replaced_in_keys_and_values() {
    let scenario = parse("s.yaml", "{ cluster: { nodes: a }, timeline: [1s put a rot meet] }").unwrap();

    assert!(format!("{:?}", scenario.timeline).contains(&format!("key: {:?}, value: \"meet\"", b"rot")));
}

#[test]
fn a_summary_has_each_count_under_both_names() {
    let counts = &summary_of_old_scenario()["counts"];

    assert_eq!(counts["rots"], 1);
    for (old, current) in COUNTS.0 {
        assert!(counts[old].is_u64() && counts[old] == counts[current], "{old}");
    }
}

#[test]
fn old_names_select_the_current_scenarios_and_mutants() {
    for (old, current) in SCENARIOS.0 {
        assert_eq!(load(old).unwrap(), load(current).unwrap());
    }
    for (old, current) in MUTANTS.0 {
        assert_eq!(mutants::find(old).map(|mutant| mutant.id.as_str()), Some(*current));
    }
}

/// Whether the simulator understands a line of `sim/releases/`: a kind and a text of that kind.
fn is_understood(line: &str, summary: &Json) -> bool {
    let (kind, text) = line.split_once(' ').unwrap();
    let parses =
        |rest: String| parse("s.yaml", &format!("cluster: {{ nodes: a b c, later: d }}\n{rest}")).is_ok();
    let quoted = Json::from(text).to_string();
    match kind {
        "arguments" => args::parse(text.split(' ').map(str::to_owned)).is_ok(),
        "check" => parses(format!("check: [{quoted}]")),
        "file" => parse("s.yaml", text).is_ok(),
        "mutant" => mutants::find(text).is_some(),
        "partitions" => partitions::scenarios::NAMES.contains(&text),
        "scenario" => load(text).is_ok(),
        "steps" => parses(format!("timeline: {text}")),
        "summary" => summary.pointer(text).is_some(),
        _ => panic!("unknown kind: {line}"),
    }
}

#[test]
fn the_words_of_every_release_are_understood() {
    let summary = summary_of_old_scenario();
    let files = std::fs::read_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("releases")).unwrap();
    let texts: Vec<String> =
        files.map(|file| std::fs::read_to_string(file.unwrap().path()).unwrap()).collect();
    let lines: BTreeSet<&str> = texts.iter().flat_map(|text| text.lines()).collect();

    let lost: Vec<_> = lines.iter().filter(|line| !is_understood(line, &summary)).collect();

    assert!(lines.len() > 300);
    assert!(lost.is_empty(), "add an alias to sim/src/old_names for each of these: {lost:#?}");
    for unknown in ["arguments sed=1", "check never", "mutant none", "steps [1s melt a]", "summary /nothing"]
    {
        assert!(!is_understood(unknown, &summary), "{unknown}");
    }
}
