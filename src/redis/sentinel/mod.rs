//! Each Redis port also answers as a Sentinel, so that clients find the next node and all use the same one.

mod choice;
mod commands;
mod task;

pub(super) use commands::{role, sentinel};
pub(super) use task::run;

#[cfg(test)]
mod choice_tests;
