//! Catches the panic of a node.

pub use reknit_actor_sim::parts::panics::*;

#[doc(hidden)]
pub use crate::old_names::paths::panics::*;
