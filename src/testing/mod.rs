//! Nodes for unit tests, controlled step by step. [`transcript`] tests one node as a conversation, and
//! [`cluster`] tests several nodes.
//!
//! Messages arrive in order and are only lost on request. The simulator has realistic models of links, disks
//! and clocks.

#[cfg(test)]
pub mod arbitrary;
#[cfg(test)]
pub(crate) mod cases;
#[cfg(test)]
pub mod cluster;
#[cfg(test)]
mod copies;
#[cfg(test)]
pub(crate) mod counted_reads;
pub mod golden;
#[cfg(test)]
pub(crate) mod histories;
#[cfg(test)]
mod notation;
#[cfg(test)]
pub mod partitions;
#[cfg(test)]
pub(crate) mod stepped;
#[cfg(test)]
pub mod transcript;

#[cfg(test)]
pub use cluster::Cluster;
#[cfg(test)]
pub use transcript::transcript;
