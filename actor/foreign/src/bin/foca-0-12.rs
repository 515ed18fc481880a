//! Simulates foca 0.12.0.

use foca_0_12 as foca;

#[path = "../gossip.rs"]
mod gossip;

fn main() -> std::process::ExitCode {
    reknit_actor_sim::main::<gossip::Membership>()
}
