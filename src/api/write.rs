//! Options that all writes share.

use std::time::Duration;

use axum::http::HeaderMap;

use super::params::{self, Params};
use super::problem::Problem;
use super::tags;
use crate::model::{Ack, Condition};
use crate::store::ACK_TIMEOUT;

/// Maximum time to wait for confirmations.
pub const ACK_TIMEOUT_MAX: Duration = Duration::from_secs(60);

/// Condition and confirmations of a write.
pub struct WriteParams {
    /// The condition in `If-Match` or `If-None-Match`.
    pub condition: Condition,
    /// The number of nodes that have to store the write before the answer.
    pub ack: Ack,
    /// The time to wait for them.
    pub timeout: Duration,
}

impl WriteParams {
    /// Reads `?ack=`, `?timeout=` and the conditional headers.
    ///
    /// # Errors
    /// One of them is invalid.
    pub fn read(params: &Params, headers: &HeaderMap) -> Result<WriteParams, Problem> {
        let ack = read_ack(params)?;
        Ok(WriteParams { condition: tags::condition(headers)?, ack, timeout: read_timeout(params)? })
    }
}

/// Reads `?ack=`.
///
/// # Errors
/// It is none of `local`, `majority` and a number from 1.
pub fn read_ack(params: &Params) -> Result<Ack, Problem> {
    params::node_count(params, "ack")
}

/// Reads `?timeout=` of a write.
///
/// # Errors
/// The value is not a duration, or is longer than [`ACK_TIMEOUT_MAX`].
pub fn read_timeout(params: &Params) -> Result<Duration, Problem> {
    Ok(params.duration("timeout", ACK_TIMEOUT_MAX)?.unwrap_or(ACK_TIMEOUT))
}
