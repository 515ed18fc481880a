//! This crate is empty, and nothing depends on it.
//!
//! Cargo gives a crate the features that all selected packages ask for, but those of dev-dependencies only in a build of the
//! tests. Node, simulator and tests would each compile their own copy of such a crate, and of all crates above it. So this
//! package names the dev-dependencies that add features. `.ci/built_once.py` fails if one is missing.
