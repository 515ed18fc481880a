//! Why a command failed, and the exit code for it.

use std::io;

use super::keys;
use crate::client::ClientError;
use crate::model::Key;

/// Why a command failed; it determines the exit code.
pub enum CliFailure {
    /// The request failed.
    Client(ClientError),
    NoSuchKey(Key),
    /// An argument is invalid.
    Argument(String),
    /// A file, standard input or standard output failed.
    Io(String, io::Error),
    /// A sync session was aborted, with the reason.
    SyncAborted(String),
    /// No member answered. Contains the failure of the last one.
    NoMemberAnswered(Box<CliFailure>),
    /// Data is missing, and the caller has not allowed that.
    Incomplete(String),
    /// Work on many keys has failed. Contains the failure, and what was done until then.
    Stopped(Box<CliFailure>, String),
}

/// An answer that is not valid JSON, or lacks a field.
pub fn not_understood(error: serde_json::Error) -> CliFailure {
    ClientError::Answer(error.to_string()).into()
}

/// Fails if a sync session was aborted.
pub(super) fn check_sync(report: &[u8]) -> Result<(), CliFailure> {
    let report: serde_json::Value = serde_json::from_slice(report).map_err(not_understood)?;
    match report["ended"].as_str().unwrap_or_default() {
        "equal" | "repaired" => Ok(()),
        reason => Err(CliFailure::SyncAborted(reason.to_owned())),
    }
}

impl CliFailure {
    /// The exit code of the program.
    pub fn exit_code(&self) -> u8 {
        match self {
            CliFailure::Client(ClientError::Endpoint(_) | ClientError::Authority(_)) => 2,
            CliFailure::Client(ClientError::Unreachable(_)) => 5,
            CliFailure::Client(ClientError::Answer(_)) => 1,
            CliFailure::Client(ClientError::Siblings { .. }) => 4,
            CliFailure::NoMemberAnswered(why) | CliFailure::Stopped(why, _) => why.exit_code(),
            CliFailure::Client(ClientError::Refused(problem)) => match problem.status {
                // These statuses mean invalid arguments that this program did not detect itself.
                400 | 413 | 414 | 415 | 422 => 2,
                401 | 403 => 6,
                404 if problem.code == "not-found" => 3,
                409 | 412 | 428 => 4,
                408 | 504 => 5,
                _ => 1,
            },
            CliFailure::Argument(_) => 2,
            CliFailure::NoSuchKey(_) => 3,
            CliFailure::SyncAborted(_) => 5,
            CliFailure::Incomplete(_) => 7,
            CliFailure::Io(..) => 1,
        }
    }
}

impl std::fmt::Display for CliFailure {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            CliFailure::Client(ClientError::Refused(problem)) if problem.status == 401 => {
                f.write_str("this node requires a valid token: use --token-file or REKNIT_TOKEN")
            }
            CliFailure::Client(error) => error.fmt(f),
            CliFailure::NoSuchKey(key) => write!(f, "{} has no value", keys::to_text(key.as_bytes())),
            CliFailure::Io(name, error) => write!(f, "{name}: {error}"),
            CliFailure::Argument(why) | CliFailure::Incomplete(why) => f.write_str(why),
            CliFailure::SyncAborted(reason) => write!(f, "the sync did not finish: {reason}"),
            CliFailure::NoMemberAnswered(why) => write!(f, "no member answered: {why}"),
            CliFailure::Stopped(why, outcome) => write!(f, "{why}\n{outcome}"),
        }
    }
}

impl From<ClientError> for CliFailure {
    fn from(error: ClientError) -> CliFailure {
        CliFailure::Client(error)
    }
}
