//! Runs the same seeds in two processes and compares their output byte for byte. Memory addresses, hash seeds and the
//! order of threads differ between processes. If a run depended on any of them, the outputs would differ.

use std::process::Command;

fn output_of(words: &[&str]) -> String {
    let folder = tempfile::tempdir().expect("a folder");
    let output = Command::new(env!("CARGO_BIN_EXE_sim")).args(words).current_dir(folder.path()).output();
    let output = output.expect("the simulator starts");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stdout));
    String::from_utf8(output.stdout).expect("JSON is text")
}

#[test]
fn two_processes_have_equal_output_for_equal_seeds() {
    let few = ["scenario=random-tiny seeds=7..8 world=fast json", "scenario=missed_delete world=full json"];
    let more = ["seeds=7..8 world=fast json", "scenario=rejoin_stale world=full json"];
    // `.ci/run determinism` compares many random runs.
    for line in if std::env::var_os("REKNIT_ALL_CASES").is_some() { more } else { few } {
        let words = Vec::from_iter(line.split(' '));

        let (one, other) = (output_of(&words), output_of(&words));

        assert!(one.contains("trace_hash"), "{one}");
        assert_eq!(one, other, "{line}");
    }
}

#[test]
fn a_folder_of_scenarios_fails_with_the_command_that_repeats_the_failure() {
    let folder = tempfile::tempdir().unwrap();
    for color in ["red", "blue"] {
        let text = format!(
            "{{ seed: 5, cluster: {{ nodes: a }}, timeline: [1s put a k red], check: [get a k is {color}] }}"
        );
        std::fs::write(folder.path().join(format!("{color}.yaml")), text).unwrap();
    }

    let mut sim = Command::new(env!("CARGO_BIN_EXE_sim"));
    let output = sim.args(["scenarios", "."]).current_dir(folder.path()).output().unwrap();

    let text = String::from_utf8_lossy(&output.stdout);
    assert_eq!(output.status.code(), Some(1), "{output:?}");
    assert!(text.contains("just sim seed=5 scenario=./blue.yaml world=full"), "{text}");
    assert!(text.contains("2 scenarios: 2 runs passed, 2 failed"), "{text}");
}

#[test]
fn the_lint_forbids_sources_of_nondeterminism() {
    let lint =
        std::fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/../clippy.toml")).expect("the lint");
    for source in ["Instant::now", "SystemTime::now", "HashMap", "HashSet", "tokio::spawn"] {
        assert!(lint.contains(source), "clippy.toml does not forbid {source}");
    }
}
