//! The fuzz targets. Each one is a function that takes any bytes and panics if a guarantee is broken.
//!
//! They are plain functions, so `replay` can run them with stable Rust. `fuzz_targets/` passes them to the
//! fuzzer. Each target derives its operations from the bytes, so a small change of the input changes little.
//!
//! Overflows, debug assertions and inputs that run for over a minute are failures, too. After a failure, add
//! a unit test beside the code, fix the bug, and add the input to `fuzz/corpus/`.
//!
//! `.ci/fuzz.py` uses `libfuzzer` if rustup has a nightly toolchain. Inputs that reach new code then stay in
//! `fuzz/found/` for the next run. Otherwise it uses `replay`, which changes the committed inputs at random;
//! a seed always gives the same sequence.
//!
//! `cargo test` replays all committed inputs. `.ci/run` fuzzes `sync` for 45 s, and `wire`, `membership` and `lua` for 15
//! s each, with a new seed that it prints. `.ci/nightly` tries 10,000 variations for each target, and fuzzes
//! each for two minutes. It also runs `.ci/fuzz_known_bugs.py`, which must find the bugs of the reconciler in
//! `fuzz/bugs/` with both engines and five seeds. The committed inputs find two of them, and only new inputs
//! find `last-chunks-not-compared`.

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
#[cfg(feature = "server")]
pub mod lua;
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
    #[cfg(feature = "server")]
    ("lua", lua::run),
];
