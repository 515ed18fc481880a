//! Nodes for unit tests, controlled step by step. [`transcript`] tests one node as a conversation, and
//! [`cluster`] tests several nodes.
//!
//! Messages arrive in order and are only lost on request. The simulator has realistic models of links, disks
//! and clocks.

#[cfg(test)]
pub mod arbitrary;
#[cfg(test)]
pub(crate) mod cases;
#[cfg(any(test, feature = "testing"))]
pub mod cluster;
mod copies;
#[cfg(test)]
pub(crate) mod counted_reads;
#[doc(hidden)]
pub mod golden;
#[cfg(any(test, feature = "testing"))]
mod notation;
pub mod partitions;
pub(crate) mod stepped;
#[cfg(any(test, feature = "testing"))]
pub mod transcript;

#[cfg(any(test, feature = "testing"))]
pub use cluster::Cluster;
#[cfg(any(test, feature = "testing"))]
pub use transcript::transcript;
