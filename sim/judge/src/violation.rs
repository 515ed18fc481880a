//! A broken promise, as the judge reports it.

use std::time::Duration;

use bytes::Bytes;

use crate::names::Rule;

/// An answer that breaks a promise.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violation {
    /// The promise.
    pub rule: Rule,
    /// The time of the answer.
    pub at: Duration,
    /// The node that gave it.
    pub node: usize,
    /// The key, if it is about one.
    pub key: Option<Bytes>,
    /// The answer, and why it is wrong.
    pub text: String,
}
