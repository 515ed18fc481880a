//! How writes reach other nodes: pushes, pulls, acknowledgements and read repair.

pub mod acks;
mod batching;
pub mod checkpoints;
pub(crate) mod delays;
pub mod handoff;
pub(crate) mod hubs;
pub(crate) mod items;
pub(crate) mod renewals;
pub mod pull;
pub mod push;
pub mod quorum_join;
pub mod read_repair;
mod reminders;
pub mod serve;
pub(crate) mod stream_state;
