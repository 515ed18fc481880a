//! Format 1, which release 14b3d3a writes. This release converts it, and never writes it.
//!
//! Format 1 has no change log, and keeps the causal metadata of siblings and histories at the head of their values.
//! Dots, timestamps and ids of transactions stay as they are. All members of a cluster therefore convert a version to
//! the same bytes, and the tags, cursors and causality tokens of clients stay valid.

mod convert;
mod head;
mod members;
mod records;

pub use convert::ConversionProgress;
pub(crate) use convert::{ConvertedState, convert, converted_state};
pub(crate) use head::{Unpacked, transaction_id, unpack};

#[cfg(test)]
mod tests;
