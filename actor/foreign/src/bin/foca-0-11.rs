//! Simulates foca 0.11.0.

use foca_0_11 as foca;

#[path = "../gossip.rs"]
mod gossip;

fn main() -> std::process::ExitCode {
    reknit_actor_sim::main::<gossip::Membership>()
}
