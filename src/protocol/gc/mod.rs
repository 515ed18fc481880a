//! Garbage collection of tombstones and expired versions, and the resync of nodes that missed a collection.

pub mod collector;
pub mod dot_digest;
pub(crate) mod evidence;
pub mod handshake;
pub(crate) mod histories;
mod polling;
pub mod resync;
pub mod retirement;
pub(crate) mod waiting;
