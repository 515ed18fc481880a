//! The parts that the store's simulator shares with this one. A `System` needs none of them.

pub mod suggest;
pub mod words;
pub mod operands;
pub mod figures;
pub mod tree;
pub mod random;
pub mod draws;
pub mod clocks;
pub mod messages;
pub mod links;
pub mod file;
pub mod drive;
pub mod disk_timing;
pub mod faults;
pub mod verbs;
pub mod patterns;
pub mod storm;
pub mod event_loop;
pub mod panics;
#[cfg(all(feature = "madsim", madsim))]
pub mod hosts;
pub mod diff;
mod sieve;
pub mod search;
mod variations;
pub mod explain;
pub mod excerpts;
pub mod arguments;
pub mod seeds;
pub mod progress;
pub mod page;
pub mod perfetto;
pub mod shiviz;
