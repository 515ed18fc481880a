//! Names that an earlier release offered, as aliases of the current ones. `docs/old-names.md` lists them.
//!
//! This module stands outside the reading order: other modules call it where a name enters or leaves the program, and
//! its aliases point to all of them. New code uses the current names.

#[cfg(feature = "server")]
pub(crate) mod api_state;
#[cfg(feature = "server")]
pub(crate) mod counters;
#[cfg(feature = "server")]
pub(crate) mod http;
#[cfg(feature = "server")]
pub(crate) mod kv;
mod members;
pub(crate) mod paths;
#[cfg(feature = "server")]
pub mod programs;
#[cfg(feature = "server")]
mod server;
