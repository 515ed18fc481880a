//! The wire format: messages, their encoding into frames, and compression.

pub mod codec;
mod compression;
pub(crate) mod kinds;
pub mod message;
pub(crate) mod tenth_level;
