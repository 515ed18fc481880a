//! The connections between nodes, for the store and for [`serve`](crate::serve): bounded queues, one connection per pair,
//! keepalives, reconnection and encryption.
//!
//! A [`Dialect`] says what frames mean, and an [`Endpoint`] how two nodes introduce themselves. Sending a frame opens a
//! connection if there is none. No frame is sent twice.
#![allow(clippy::disallowed_methods, reason = "real sockets need the real clock")]

mod dialect;
mod counters;
mod secret;
#[cfg(feature = "tls")]
mod expired_callers;
#[cfg(feature = "tls")]
pub mod tls;
mod frames;
mod queue;
mod registry;
mod lookup;
mod state;
mod connection;
mod endpoint;

pub use connection::Connection;
pub use counters::PeerCounter;
pub use dialect::{Dialect, LaneLimit};
pub use endpoint::{ConnectionPermit, DialError, Endpoint, carry, send};
pub use frames::{FrameReader, FrameWriter, Frames, Io, frame_codec, frames};
pub(crate) use lookup::look_up;
pub use queue::{BATCH_BYTES_MAX, Queue};
pub use registry::{DialFailure, Peer, ROUTES_MAX, Registry};
pub use secret::{ClusterKey, FrameKeys, HANDSHAKE_BYTES_MAX, read_payload, write_payload};
pub use state::{Inbox, Pace, Transport};
