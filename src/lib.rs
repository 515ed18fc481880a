//! Reknit: a leaderless, eventually consistent key-value store, tested by deterministic simulation.
//!
//! The modules are listed in reading order. Each uses only the modules before it; `tests/layers.rs` checks this.
//! Before [`driver`], time, randomness and disk are arguments. Only the storage engine and `text` open files.

pub mod model;
pub mod storage;
pub mod protocol;
pub mod node;
pub mod partitioned;
#[cfg(any(test, feature = "testing"))]
pub mod testing;
#[doc(hidden)]
pub mod text;
pub mod driver;
pub mod store;
#[cfg(feature = "server")]
pub mod http;
#[cfg(feature = "server")]
pub mod api;
#[cfg(feature = "server")]
pub mod redis;
#[cfg(feature = "server")]
pub mod config;
#[cfg(feature = "server")]
pub mod client;
#[cfg(feature = "server")]
pub mod cli;

mod old_names;
#[cfg(feature = "server")]
#[doc(hidden)]
pub use old_names::programs as old_programs;
