//! A tiny cluster in the simulator's fast world. The bytes choose its nodes, policies, requests and faults, and the fates of
//! messages; `sim/src/plan/tiny/of_bytes.rs` has their format. The referee and the standing checks judge the run.
//!
//! A failure is saved as a scenario in `fuzz/artifacts/cluster/`, which the simulator replays and shrinks.

use std::path::Path;

use reknit_sim::plan::tiny_run_of_bytes;
use reknit_sim::run::{self, RunOptions, RunVerdict, WorldKind};
use reknit_sim::scenario::parse::parse;

pub fn run(bytes: &[u8]) {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("artifacts/cluster");
    if let Err(failure) = play(&tiny_run_of_bytes(bytes), &folder) {
        panic!("{failure}");
    }
}

/// Plays the text of a scenario. If it fails, saves it in `folder`, and returns the violation and the command that replays it.
pub fn play(text: &str, folder: &Path) -> Result<(), String> {
    let name = format!("fuzzed-{:016x}.yaml", xxhash_rust::xxh3::xxh3_64(text.as_bytes()));
    let scenario = parse(&name, text).unwrap_or_else(|error| panic!("{error}\n{text}"));
    let seed = scenario.seed.expect("the story names its seed");
    let options = RunOptions { stops_at_violation: true, ..RunOptions::default() };
    let outcome = run::run(&scenario, seed, WorldKind::Fast, options).expect("the run writes no files");
    let failure = match outcome.violations.first() {
        Some(violation) => violation.to_string(),
        None if outcome.verdict == RunVerdict::Passed => return Ok(()),
        None => "the run ended without a verdict".to_owned(),
    };
    let path = folder.join(name);
    Err(match std::fs::create_dir_all(folder).and_then(|()| std::fs::write(&path, text)) {
        Ok(()) => format!("{failure}\nas a scenario: just sim scenario={} world=fast", path.display()),
        Err(error) => format!("{failure}\ncannot write {}: {error}\n{text}", path.display()),
    })
}
