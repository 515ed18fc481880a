//! Small stories that are made of *moves*: all pairs of moves, and variations of written scenarios.
//!
//! A move is a request or a fault, with the few steps that belong to it. These stories have no expectations, so only the
//! standing checks judge them.

mod changes;
mod data;
mod editor;
mod faults;
pub(super) mod pairs;
pub mod variations;
mod way_out;

#[cfg(test)]
#[path = "stories_tests.rs"]
mod tests;
