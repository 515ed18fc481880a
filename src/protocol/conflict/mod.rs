//! Conflict resolution: last writer wins, siblings, histories and votes. Each policy is a CRDT: merging is
//! commutative, associative and idempotent.
//!
//! The default policy, last writer wins, is [`order`]. Only this folder distinguishes the policies:
//! [`admission`] for writes of clients, [`merge`] for new versions, [`view`] for reads, [`inspect`] for
//! people who look into a conflict.

pub mod admission;
pub(crate) mod cell;
pub mod change;
pub mod counter;
pub mod decisions;
pub mod history;
pub mod inspect;
pub mod key_state;
pub mod merge;
pub mod order;
pub mod siblings;
pub mod validation;
pub mod view;
pub mod vote;
