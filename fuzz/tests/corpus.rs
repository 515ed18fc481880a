//! Replays the committed inputs, and checks how the target `cluster` reads its bytes and reports a failure.

use std::path::Path;

use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha8Rng;
use reknit_fuzz::{TARGETS, cluster};
use reknit_sim::plan::{materialise, tiny_run_of_bytes};
use reknit_sim::run::{RunOptions, WorldKind, run};
use reknit_sim::scenario::parse::{load, parse};

/// Without optimization, these targets replay only a sample. `.ci/run fuzz` replays all their inputs.
const SLOW: [&str; 3] = ["cluster", "link", "files"];

fn replay(targets: &[&str], options: &[&str]) {
    let mut command = std::process::Command::new(env!("CARGO_BIN_EXE_replay"));
    let output = command.args(targets).args(options).output().unwrap();

    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let passed = String::from_utf8_lossy(&output.stdout).matches("nothing found").count();
    assert_eq!(passed, targets.len(), "{output:?}");
}

#[test]
fn no_committed_input_breaks_a_guarantee() {
    let fast: Vec<&str> = TARGETS.iter().map(|(name, _)| *name).filter(|name| !SLOW.contains(name)).collect();
    replay(&fast, &[]);
    replay(&SLOW, &["sample=2"]);
}

#[test]
fn any_bytes_are_a_valid_scenario() {
    for seed in 0..100 {
        let mut bytes = [0; 200];
        ChaCha8Rng::seed_from_u64(seed).fill_bytes(&mut bytes);
        let text = tiny_run_of_bytes(&bytes);
        parse("any.yaml", &text).unwrap_or_else(|error| panic!("{error}\n{text}"));
    }
}

#[test]
fn an_inserted_byte_changes_only_its_own_move() {
    let write = 128 + 47;
    let before = tiny_run_of_bytes(&[write, 0, 0, 1, write, 1, 0, 2, write, 2, 0, 3]);
    let after = tiny_run_of_bytes(&[write, 0, 0, 1, write, 1, 0, 9, 2, write, 2, 0, 3]);

    assert_eq!(before.lines().count(), after.lines().count());
    assert_eq!(before.lines().zip(after.lines()).filter(|(old, new)| old != new).count(), 1, "{after}");
}

#[test]
fn a_failure_is_saved_as_a_scenario_that_fails_in_the_same_way() {
    let text = tiny_run_of_bytes(&[1]) + "check: [get a k is found]\n";

    let report = cluster::play(&text, Path::new(env!("CARGO_TARGET_TMPDIR"))).unwrap_err();

    let (violation, command) = report.split_once("\nas a scenario: just sim scenario=").unwrap();
    let scenario = load(command.strip_suffix(" world=fast").unwrap()).unwrap();
    let seed = scenario.seed.unwrap();
    let outcome = run(&materialise(&scenario, seed), seed, WorldKind::Fast, RunOptions::default()).unwrap();
    assert_eq!(outcome.violations[0].to_string(), violation);
}
