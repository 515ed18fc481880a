//! Each Redis port also answers as a Sentinel, so that clients find the next node and all use the same one.

mod choice;
mod commands;
mod hand_over;
mod task;

pub(super) use commands::{role, sentinel};
pub(super) use hand_over::before_stop;
pub(super) use task::run;

#[cfg(test)]
mod choice_tests;
