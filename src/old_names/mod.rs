//! Names that an earlier release offered, as aliases of the current ones. See `docs/compatibility.md`.
//!
//! This module stands outside the reading order: other modules call it where a name enters or leaves the program, and
//! its aliases point to all of them. New code uses the current names.
//!
//! To rename something, add its old name here or to `sim/src/old_names`. `tests/it/releases.rs` and the
//! simulator's `words_tests.rs` find a lost name. Each night, `.ci/semver` finds a lost Rust item, also a
//! hidden one. It tolerates new variants and fields of all types apart from `Key` and those of `client`,
//! `store`, `server` and `test_cluster`. It does not see a changed type of a field or an argument.
//!
//! These items of 14b3d3a have no alias:
//! - Renamed fields such as `Version::ruling`, variants with fields, and methods of traits. Rust has no
//!   aliases for them.
//! - Earlier arguments of internal functions, and their helpers such as `protocol::serve::Serves`. The code
//!   that they belonged to was replaced before d5583f5.
//! - `reknit::mutants` and the feature `mutants`. The known bugs are in `reknit_sim::mutants`.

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
pub(crate) mod syncs;
