//! The errors of a server.

use std::fmt;

use crate::driver::tokio_world::LoopFailure;

/// The reason why a [`Server`](crate::Server) did not start, or ended by itself.
#[derive(Debug)]
pub struct ServerError(ServerFault);

#[derive(Debug)]
enum ServerFault {
    /// A step of the start or the shutdown failed. The fields are the step and the reason.
    Step(String, String),
    Loop(LoopFailure),
}

impl ServerError {
    /// Whether the disk failed while the node ran, and reopening it did not help.
    pub fn is_disk_failure(&self) -> bool {
        matches!(self.0, ServerFault::Loop(LoopFailure::Storage(_)))
    }

    /// `step` completes "cannot …".
    pub(crate) fn start(step: &str, reason: impl fmt::Display) -> ServerError {
        ServerError(ServerFault::Step(step.to_owned(), reason.to_string()))
    }

    pub(super) fn of_loop(failure: LoopFailure) -> ServerError {
        ServerError(ServerFault::Loop(failure))
    }
}

impl fmt::Display for ServerError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.0 {
            ServerFault::Step(step, reason) => write!(f, "cannot {step}: {reason}"),
            ServerFault::Loop(failure) => failure.fmt(f),
        }
    }
}

impl std::error::Error for ServerError {}
