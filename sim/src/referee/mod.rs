//! The referee: a model that knows the right answer.
//!
//! It sees each request at the node that carries it out, and each change of a row on any disk. From these it computes the
//! answer that follows from the row of that node. The judge decides whether the node should have had another row.
//! It uses the node's data types and its decoder of rows, but none of its rules or states.
//!
//! [`shares`] counts the answers that were judged.

pub(crate) mod absences;
mod answers;
mod claims;
pub(crate) mod collections;
pub(crate) mod costs;
mod edit_set;
mod forks;
mod generations;
mod ledger;
pub(crate) mod loss_notes;
pub(crate) mod losses;
mod meaning;
pub(crate) mod shares;
pub(crate) mod sightings;
mod state;
pub(crate) mod tap;
mod wrong_clocks;
pub(crate) mod work;

pub(crate) use state::{Absence, SharedReferee};

#[cfg(test)]
mod tests;
