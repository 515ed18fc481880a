//! Nodes for unit tests, controlled step by step. [`transcript`] tests one node as a conversation, and
//! [`cluster`] tests several nodes.
//!
//! Messages arrive in order and are only lost on request. The simulator has realistic models of links, disks
//! and clocks.

#[cfg(test)]
pub mod arbitrary;
pub mod cluster;
mod copies;
#[doc(hidden)]
pub mod golden;
mod notation;
pub mod partitions;
pub mod transcript;

pub use cluster::Cluster;
pub use transcript::transcript;
