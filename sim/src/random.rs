//! Random numbers, independent for each entity of a run.

pub use reknit_actor_sim::parts::random::*;
