//! The simulator as its users see it.
#![allow(clippy::unwrap_used, reason = "a failure fails the test")]

mod aimed;
mod bad_actors;
mod densities;
mod operations;
mod patterns;
mod probe;
mod scenarios;
mod systems;
