//! The third world: real `reknit` processes, with tokio, TCP and files.
//!
//! The program is the shipped one. All that a story needs happens around it: [`relays`] carry its connections and cut them, and a
//! preloaded library gives it the [`clock`] of the story. The [`conductor`] plays the timeline. The expectations and the outside judge
//! give the verdict, because the other checks look into nodes.
#![allow(clippy::disallowed_methods, reason = "this world runs in real time, on real threads")]

mod calls;
mod checks;
mod client;
mod clock;
mod conductor;
mod machine;
pub mod playable;
mod redis;
mod relays;
mod steps;
mod testimony;

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use super::{NodeSummary, RunResult};
use crate::scenario::Scenario;
use crate::trace::Trace;

/// The environment variable with the path of the program `reknit`. By default, it lies beside the simulator.
pub const PROGRAM: &str = "SIM_PROGRAM";

/// Reasons to end a run early.
#[derive(Default)]
pub(crate) struct RealOptions {
    pub until: Option<Duration>,
    pub stop: Option<Arc<AtomicBool>>,
    /// The folder that gets the logs of the nodes.
    pub logs: Option<PathBuf>,
}

/// Plays a scenario. An error says why it could not be played.
pub(crate) fn run(
    scenario: &Scenario,
    seed: u64,
    options: RealOptions,
    trace: Trace,
) -> Result<(RunResult, Vec<NodeSummary>), String> {
    let obstacles = playable::obstacles(scenario);
    if !obstacles.is_empty() {
        return Err(format!(
            "real processes cannot play these parts of {}:\n  {}",
            scenario.name,
            obstacles.join("\n  ")
        ));
    }
    for field in playable::ignored_fields(scenario) {
        eprintln!("note: real processes play {} without `{field}`", scenario.name);
    }
    let play = || conductor::RealConductor::new(scenario, seed, program()?, options, trace)?.play();
    play().map_err(|error| format!("{error:#}"))
}

fn program() -> anyhow::Result<PathBuf> {
    let path = match std::env::var_os(PROGRAM) {
        Some(path) => std::path::absolute(path)?,
        None => std::env::current_exe()?.with_file_name("reknit"),
    };
    anyhow::ensure!(
        path.is_file(),
        "{} does not exist; use `just sim`, which builds it, or name the program in {PROGRAM}",
        path.display()
    );
    Ok(path)
}
