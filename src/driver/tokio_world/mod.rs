//! The driver of real nodes: the system's clock, TCP connections, and a thread for the loop.
//!
//! Sockets belong to the I/O runtime, and the loop has its own thread. A slow disk therefore never blocks a
//! connection. Peers connect to the same port as clients: see [`peers::Peers::accept`].

pub mod cluster_identity;
pub(crate) mod conversion;
pub mod authentication;
mod dialect;
pub(crate) mod certificate_defects;
pub(crate) mod certificate_extensions;
pub(crate) mod expiry;
mod kernel_clock;
mod pulse;
mod revoked;
mod seals;
pub mod tls;
mod tls_refusal;
mod refusals;
mod peer_context;
mod address_file;
mod dial;
mod network;
pub mod peers;
mod first_bytes;
mod thread;
#[cfg(test)]
pub(crate) mod testbed;

pub(crate) use super::ballast::Ballast;
pub(crate) use super::process::{TokioTasks, resident_bytes};
pub use super::storage_metrics::StorageMetrics;
pub use cluster_identity::{ClusterCredentials, ClusterIdentity};
pub use dialect::frame_codec;
pub(crate) use first_bytes::FirstBytes;
pub use network::TcpNetwork;
pub use peers::{Peers, PeersSettings};
pub use reknit_actor::parts::SystemClock;
pub use thread::{LoopFailure, LoopThread, connect_engine, spawn_loop};
pub use tls::Tls;
