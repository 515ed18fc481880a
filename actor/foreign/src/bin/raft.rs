//! Simulates raft with reads at every node.

use reknit_actor_foreign::{Reads, Registers};

fn main() -> std::process::ExitCode {
    reknit_actor_sim::main::<Registers<{ Reads::Anywhere as u8 }>>()
}
