//! The wire format: messages, their encoding into frames, and compression.

pub mod codec;
mod compression;
pub(crate) mod kinds;
pub mod message;

#[doc(hidden)]
pub use crate::old_names::paths::protocol_wire::*;
