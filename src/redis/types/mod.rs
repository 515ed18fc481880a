//! The commands of hashes, sets, sorted sets, lists and streams.
//!
//! Each checks its arguments and the types of its keys in the order of Redis, and before its first write.

pub(super) mod algebra;
mod elements;
pub(super) mod hashes;
pub(super) mod lists;
pub(super) mod members;
pub(super) mod pops;
pub(super) mod random;
pub(super) mod score_ranges;
pub(super) mod scores;
pub(super) mod sets;
pub(super) mod sort;
mod stream_log;
pub(super) mod stream_reads;
pub(super) mod streams;

#[cfg(test)]
mod tests;
