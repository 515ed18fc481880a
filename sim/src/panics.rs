//! Catches the panic of a node.

pub use reknit_actor_sim::parts::panics::*;
