//! The fuzz targets. Each one is a function that takes any bytes and panics if a guarantee is broken.
//!
//! They are plain functions, so `replay` can run them with stable Rust. `fuzz_targets/` passes them to the
//! fuzzer. Each target derives its operations from the bytes, so a small change of the input changes little.

#[cfg(feature = "server")]
pub mod config;
#[cfg(feature = "server")]
pub mod frames;
#[cfg(feature = "server")]
pub mod handshake;
#[cfg(feature = "server")]
pub mod http;
#[cfg(feature = "server")]
pub mod import;
pub mod membership;
#[cfg(feature = "server")]
mod node;
#[cfg(feature = "server")]
pub mod redis;
#[cfg(feature = "server")]
pub mod scenario;
#[cfg(feature = "server")]
pub mod store;
pub mod sync;
pub mod wire;

/// The name and the function of a target.
pub type Target = (&'static str, fn(&[u8]));

/// All targets of this build.
pub const TARGETS: &[Target] = &[
    ("sync", sync::run),
    ("wire", wire::run),
    ("membership", membership::run),
    #[cfg(feature = "server")]
    ("frames", frames::run),
    #[cfg(feature = "server")]
    ("handshake", handshake::run),
    #[cfg(feature = "server")]
    ("scenario", scenario::run),
    #[cfg(feature = "server")]
    ("config", config::run),
    #[cfg(feature = "server")]
    ("store", store::run),
    #[cfg(feature = "server")]
    ("http", http::run),
    #[cfg(feature = "server")]
    ("redis", redis::run),
    #[cfg(feature = "server")]
    ("import", import::run),
];
