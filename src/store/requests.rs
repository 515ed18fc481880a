//! The requests and results that single writes and transactions share.

use std::time::Duration;

use bytes::Bytes;

use super::error::{Cause, StoreError};
use crate::model::{Ack, Condition, Key, Reply, Request, VersionId};

/// The media type of a value whose writer names none.
pub(crate) const BYTES_TYPE: &str = "application/octet-stream";
/// How often a write is tried again if another client changes the key between read and write.
pub(crate) const ATTEMPTS_MAX: usize = 1000;

/// A request that writes a value on one node.
pub(crate) fn put(
    key: Key,
    value: Bytes,
    content_type: String,
    ttl: Option<Duration>,
    condition: Condition,
) -> Request {
    Request::Put { key, value, content_type, ttl, condition, ack: Ack::Local, timeout: Duration::ZERO }
}

/// A request that deletes a value on one node.
pub(crate) fn delete(key: Key, condition: Condition) -> Request {
    Request::Delete { key, condition, ack: Ack::Local, timeout: Duration::ZERO }
}

/// The new version in the reply to a write, and the number of nodes that are known to have stored it.
pub(crate) fn written(reply: Reply) -> Result<(VersionId, u16), StoreError> {
    match reply {
        Reply::Written { id, acked } => Ok((id, acked)),
        other => Err(StoreError::unexpected(&other)),
    }
}

/// The error after [`ATTEMPTS_MAX`] attempts.
pub(crate) fn contended() -> StoreError {
    StoreError::new(Cause::Busy(ATTEMPTS_MAX), "other clients change this key all the time")
}
