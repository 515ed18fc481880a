//! Runs an actor for real: on a thread of its own, over TCP, with a disk in a file.
#![allow(clippy::disallowed_methods, reason = "a real node has tasks, threads and a real clock")]

mod disk_file;
mod wire;
mod credentials;
mod handshake;
mod members;
mod node;
mod asks;
mod port;
mod remote;
mod turns;
mod supervisor;
mod running;
mod service;

pub use remote::Remote;
pub use running::Running;
pub use service::{Service, serve};
