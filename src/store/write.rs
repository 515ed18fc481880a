//! Writes of one key: their limits, and those that depend on the old value.

use std::time::Duration;

use super::collection_call::CollectionCall;
use super::error::{Cause, StoreError};
use super::requests::{ATTEMPTS_MAX, contended};
use super::state::Store;
use crate::driver::PendingReply;
use crate::model::{Amount, Condition, Key, Lifetime, Reply, Request, Version, WallTime, row};

/// Maximum time to live: ten years with their leap days.
pub const TTL_MAX: Duration = Duration::from_secs(3653 * 86_400);
/// Default time to wait for confirmations.
pub(crate) const ACK_TIMEOUT: Duration = Duration::from_secs(5);

impl Store {
    /// Checks a write and gives it to the node, which handles writes in this order. [`Store::finish`] waits for it.
    pub(crate) async fn start(&self, request: Request) -> Result<PendingReply, StoreError> {
        self.check_limits(&request)?;
        self.send_write(request).await
    }

    /// Carries out a write within the quota. `timeout` is its time for confirmations.
    pub(crate) async fn write(&self, request: Request, timeout: Duration) -> Result<Reply, StoreError> {
        if self.needs_majority(&request) {
            return Box::pin(self.write_through_keeper(request, timeout)).await;
        }
        let _permit = self.reserve(1).await;
        self.finish(self.start(request).await?, timeout).await
    }

    /// Like [`Store::write`], for clients without causality tokens: a value replaces all concurrent ones of this node.
    pub(crate) async fn replace(&self, request: Request, timeout: Duration) -> Result<Reply, StoreError> {
        let key = match &request {
            Request::Put { key, condition: Condition::None, .. } if self.keeps_unread(key) => key,
            _ => return self.write(request, timeout).await,
        };
        let with_condition = |_: &[Version], unchanged| {
            let mut request = request.clone();
            if let Request::Put { condition, .. } = &mut request {
                *condition = unchanged;
            }
            Ok::<_, StoreError>(Some(request))
        };
        Ok(self.rewrite(key, timeout, with_condition).await?.1.expect("there was a request"))
    }

    /// Whether a write of this key leaves the values that its client has not read.
    pub(crate) fn keeps_unread(&self, key: &Key) -> bool {
        self.policy(key).has_causality_tokens()
    }

    /// Reads a key, and writes it unless another client has changed it since; then it begins again. `request` gets the
    /// values, and the condition that they are unchanged.
    async fn rewrite<E: From<StoreError>>(
        &self,
        key: &Key,
        timeout: Duration,
        request: impl Fn(&[Version], Condition) -> Result<Option<Request>, E>,
    ) -> Result<(Vec<Version>, Option<Reply>), E> {
        for _ in 0..ATTEMPTS_MAX {
            let values = self.live_values(key).await?;
            let Some(request) = request(&values, unchanged(&values))? else { return Ok((values, None)) };
            match self.write(request, timeout).await {
                Ok(reply) => return Ok((values, Some(reply))),
                Err(error) if error.is_condition_failed() => {}
                Err(error) => return Err(error.into()),
            }
        }
        Err(contended().into())
    }

    /// Adds an integer to a key, and returns its new version. Its value is the number as text.
    pub(crate) async fn add(&self, key: Key, delta: i64, lifetime: Lifetime) -> Result<Version, StoreError> {
        self.write_for_value(Request::Add { key, delta, lifetime, condition: Condition::None }).await
    }

    /// Like [`Store::add`], for a decimal number.
    pub(crate) async fn add_decimal(
        &self,
        key: Key,
        delta: Amount,
        lifetime: Lifetime,
    ) -> Result<Version, StoreError> {
        self.write_for_value(Request::AddDecimal { key, delta, lifetime, condition: Condition::None }).await
    }

    /// Changes the deadline of a key. Returns whether the key has a value.
    pub(crate) async fn change_deadline(&self, key: &Key, lifetime: Lifetime) -> Result<bool, StoreError> {
        match self
            .write_for_value(Request::Expire { key: key.clone(), lifetime, condition: Condition::Exists })
            .await
        {
            Err(error) if error.is_condition_failed() => Ok(false),
            Err(error) if error.is_wrong_type() => {
                let ttl = if let Lifetime::For(ttl) = lifetime { Some(ttl) } else { None };
                Ok(self.ask_collection(key, CollectionCall::Expire(ttl)).await?.head.is_some())
            }
            result => result.map(|_| true),
        }
    }

    async fn write_for_value(&self, request: Request) -> Result<Version, StoreError> {
        match self.write(request, Duration::ZERO).await? {
            Reply::Value(Some(version)) => Ok(version),
            other => Err(StoreError::unexpected(&other)),
        }
    }

    pub(super) fn check_limits(&self, request: &Request) -> Result<(), StoreError> {
        match request {
            Request::Put { value, content_type, ttl, .. } => self.check_value(value, content_type, *ttl),
            Request::Patch { offset, value, content_type, .. } => {
                let (len, limit) = (value.len(), self.0.value_bytes_max);
                if offset.checked_add(len as u64).is_none_or(|end| end > limit as u64) {
                    let text = format!(
                        "{len} bytes at offset {offset} exceed the maximum value size of {limit} bytes"
                    );
                    return Err(StoreError::new(Cause::TooLarge(limit), text));
                }
                self.check_value(value, content_type, None)
            }
            Request::Add { lifetime: Lifetime::For(time), .. }
            | Request::AddDecimal { lifetime: Lifetime::For(time), .. }
            | Request::Expire { lifetime: Lifetime::For(time), .. } => check_ttl(*time),
            _ => Ok(()),
        }
    }

    pub(super) fn check_value(
        &self,
        value: &[u8],
        content_type: &str,
        ttl: Option<Duration>,
    ) -> Result<(), StoreError> {
        self.check_size(value)?;
        if content_type.len() > Version::CONTENT_TYPE_BYTES_MAX {
            let limit = Version::CONTENT_TYPE_BYTES_MAX;
            let text = format!("the media type has {} bytes; the limit is {limit}", content_type.len());
            return Err(StoreError::new(Cause::Argument, text));
        }
        ttl.map_or(Ok(()), check_ttl)
    }

    /// Refuses a value that is too large. Every write checks this; a caller can check earlier.
    pub(crate) fn check_size(&self, value: &[u8]) -> Result<(), StoreError> {
        let limit = self.0.value_bytes_max;
        if value.len() <= limit {
            return Ok(());
        }
        let text = format!("the value has {} bytes; the limit is {limit}", value.len());
        Err(StoreError::new(Cause::TooLarge(limit), text))
    }
}

fn check_ttl(ttl: Duration) -> Result<(), StoreError> {
    if ttl <= TTL_MAX {
        return Ok(());
    }
    Err(StoreError::new(Cause::Argument, "the time to live is longer than 3653 days"))
}

/// The condition that a key still has these values.
fn unchanged(values: &[Version]) -> Condition {
    row::tag(values).map_or(Condition::Absent, |tag| Condition::Matches(vec![tag]))
}

/// The remaining time to live of a value, at least one millisecond.
pub(crate) fn remaining(version: &Version, now: WallTime) -> Option<Duration> {
    version.expires_at.map(|deadline| Duration::from_millis(deadline.0.saturating_sub(now.0).max(1)))
}
