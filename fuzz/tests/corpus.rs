//! Replays the committed inputs of all targets.

#[test]
fn no_committed_input_breaks_a_guarantee() {
    let output = std::process::Command::new(env!("CARGO_BIN_EXE_replay")).output().unwrap();

    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let targets = String::from_utf8_lossy(&output.stdout).matches("nothing found").count();
    assert!(targets >= 3, "{output:?}");
}
