//! Tests of the shipped programs with real processes, files and sockets, including `kill -9`.
//!
//! They form one test binary, so everything is linked once. Tests that need many runs or exact replay belong
//! to the simulator.
#![allow(clippy::disallowed_methods, reason = "tests of real processes wait in real time")]
#![allow(clippy::unwrap_used, reason = "a failure here fails the test")]

mod backup;
mod bad_input;
mod client;
mod cluster;
mod collections;
mod conflict;
mod damage;
mod embedding;
mod examples;
mod founding;
mod golden;
mod hostile;
mod import;
mod lifecycle;
mod log_damage;
mod partitions;
mod pipes;
mod redis;
mod redis_clusters;
mod redis_import;
mod redis_types;
mod refusals;
mod releases;
mod rules;
#[path = "../../examples/seed_conflict.rs"]
#[allow(dead_code, reason = "its `main` is not used here")]
mod seed_conflict;
mod security;
mod server;
mod surface;
mod terminal;
mod tls;
mod transcripts;
