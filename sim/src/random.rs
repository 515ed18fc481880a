//! Random numbers, independent for each entity of a run.

pub use reknit_actor_sim::parts::random::*;

#[doc(hidden)]
pub use crate::old_names::paths::random::*;
