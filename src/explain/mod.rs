//! Says why a node shows a value, in the names of nodes and in values.
//!
//! The simulator, `reknit explain` and the page of a node all gather [`FactsOfKey`] in their own way, and get their words here.
//! [`replay`] turns such facts into a scenario.

mod account;
mod cast;
mod elements;
mod facts;
mod forks;
mod lacks;
pub mod replay;
mod rows;
mod writes;

// `Account`, `Cast` and `KeyFacts` are former names.
pub use account::{AccountLine, ValueAccount};
pub use cast::{KnownCast, TrueWrite, value_text, write_id};
pub use elements::explain;
pub use facts::{FactsOfKey, RowFacts};
pub use lacks::{Lack, lacks};

#[cfg(test)]
mod tests;
