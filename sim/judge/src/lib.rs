//! Judges what the clients of a Reknit cluster saw against docs/promises.md and docs/conflicts.md.
//!
//! Like the checkers of Jepsen, [`judge`] sees only a [`History`] of requests, answers and faults, and shares no code with the store.
//! It reports an answer only if no delivery of the writes explains it, and no documented [`Limit`] applies to its key.

mod history;
mod names;

mod clocks;
mod network;
mod new_nodes;
mod cluster;
mod keys;
mod redis;
mod sorting;

mod case;
mod deadlines;
mod sides;
mod values;
mod sums;
mod siblings;
mod patches;
mod edits;
mod collections;
mod sequences;
mod space;

mod violation;
mod copies;
mod one_time;
mod winners;
mod verdict;

#[cfg(test)]
mod tests;

pub use history::{
    Action, Change, Context, Event, Found, History, Lifetime, NewDisk, Operation, Outcome, Policy, Reply,
    Settings, Stamp, Strategy,
};
pub use names::{IMPLIED, Limit, Rule, UNOBSERVED};
pub use verdict::{Share, Verdict, judge};
pub use violation::Violation;
