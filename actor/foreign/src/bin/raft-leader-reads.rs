//! Simulates raft with reads at the leader only.

use reknit_actor_foreign::{Reads, Registers};

fn main() -> std::process::ExitCode {
    reknit_actor_sim::main::<Registers<{ Reads::AtLeader as u8 }>>()
}
