//! The replication protocol: pure state machines that know nothing of sockets, threads or clocks.

pub mod anti_entropy;
pub mod backoff;
pub(crate) mod broadcast;
pub(crate) mod calls;
pub mod changes;
pub(crate) mod checkups;
pub mod conflict;
pub mod context;
pub mod gc;
pub mod hlc;
pub mod link;
pub mod identity;
pub mod membership;
pub(crate) mod completeness;
pub(crate) mod gate;
pub(crate) mod offers;
pub mod outbox;
pub(crate) mod peer_rows;
pub(crate) mod questions;
mod repair;
pub mod replica;
pub mod replication;
pub mod wire;

pub use crate::model::{DotSet, timing};
pub use wire::message::Message;
