//! Simulates raft below a register with a bug: its leader does not confirm reads.

use reknit_actor_foreign::{Reads, Registers};

fn main() -> std::process::ExitCode {
    reknit_actor_sim::main::<Registers<{ Reads::Unconfirmed as u8 }>>()
}
