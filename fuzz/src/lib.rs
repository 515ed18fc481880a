//! The fuzz targets. Each one is a function that takes any bytes and panics if a guarantee is broken.
//!
//! They are plain functions, so `replay` can run them with stable Rust. `fuzz_targets/` passes them to the
//! fuzzer. Each target derives its operations from the bytes, so a small change of the input changes little.
//!
//! Overflows, debug assertions and inputs that run for over a minute are failures, too. After a failure, add
//! a unit test beside the code, fix the bug, and add the input to `fuzz/corpus/`.
//!
//! `.ci/fuzz.py` uses libFuzzer, which is guided by the coverage of this workspace's crates. Inputs that reach new code
//! stay in `fuzz/found/` for the next run, and `--minimize` moves the useful ones to the corpus. `replay` is not guided:
//! it changes the committed inputs at random, and a seed always gives the same sequence.
//!
//! `cargo test` replays the committed inputs, of the slow targets a sample. `.ci/run` fuzzes `sync`, `wire`, `membership`
//! and `lua` with a new seed that it prints. It gives `cluster`, `link` and `files` their whole corpus, a fixed seed and a
//! fixed number of inputs. `.ci/nightly` fuzzes all targets with new seeds. It also runs `.ci/fuzz_known_bugs.py`, which
//! must find the bugs of the reconciler in `fuzz/bugs/` with both engines and five seeds. The committed inputs find two of
//! them, and only new inputs find `last-chunks-not-compared`.

pub mod cluster;
#[cfg(feature = "server")]
pub mod config;
pub mod files;
#[cfg(feature = "server")]
pub mod frames;
#[cfg(feature = "server")]
pub mod handshake;
#[cfg(feature = "server")]
pub mod http;
#[cfg(feature = "server")]
pub mod import;
pub mod link;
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
    ("cluster", cluster::run),
    ("link", link::run),
    ("files", files::run),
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
