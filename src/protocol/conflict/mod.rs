//! Conflict resolution: last writer wins, siblings, histories and votes. Each policy is a CRDT: merging is
//! commutative, associative and idempotent.
//!
//! The default policy, last writer wins, is [`order`]. Only this folder distinguishes the policies:
//! [`admission`] for writes of clients, [`merge`] for new versions, [`view`] for reads, [`inspect`] for
//! people who look into a conflict.
//!
//! These tests check the laws, and the simulator checks them again under faults:
//! - `order_tests`: of two different versions exactly one wins, and the order is transitive.
//! - `order_model_tests`: every course of a collision ends with one version on all nodes of a small cluster.
//! - `siblings_tests`: a value disappears only if a write that had seen it replaced it.
//! - `history/laws_tests`: a view does not depend on the order of arrival, and truncation changes no view.

pub mod admission;
mod ballot_rule;
pub(crate) mod cell;
pub mod change;
pub mod counter;
pub mod decisions;
pub mod history;
pub mod inspect;
pub mod key_state;
pub mod merge;
pub(crate) mod misfit;
pub mod order;
mod plain;
pub mod siblings;
pub mod validation;
pub mod view;
pub mod vote;
