//! Writes: those that need no old value are sent to the node at once, the others read the key first.

use std::time::Duration;

use tokio::sync::SemaphorePermit;

use super::RedisServer;
use super::arguments::number;
use super::reply::{Reply, ReplyError, count, ok};
use crate::driver::PendingReply;
use crate::model::{Key, Reply as NodeReply, Request, Version};
use crate::store::{StoreError, Update};

/// Number of writes that one command sends before it waits for them.
const SENT_MAX: usize = 256;

/// The reply to a command once its writes are durable.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum WriteOutcome {
    /// `OK`, or null if the condition did not hold.
    Ok,
    /// The number of writes whose condition held.
    Count,
    /// The new value of a counter.
    Number,
}

/// Writes that need no old value.
pub struct Writes {
    pub requests: Vec<Request>,
    pub outcome: WriteOutcome,
}

/// Writes that the node has, but that may not be durable yet.
pub struct PendingWrites<'a> {
    replies: Vec<Result<PendingReply, StoreError>>,
    outcome: WriteOutcome,
    _permit: SemaphorePermit<'a>,
}

impl Writes {
    /// Whether the writes of a pipeline may wait for the disk together with these.
    pub fn is_short(&self) -> bool {
        self.requests.len() <= SENT_MAX
    }
}

impl RedisServer {
    /// Sends writes to the node without waiting, if there is room for them.
    pub(super) async fn try_send(&self, writes: Writes) -> Result<PendingWrites<'_>, Writes> {
        match self.store.try_reserve(writes.requests.len()) {
            Some(permit) => Ok(self.send_with(permit, writes.requests, writes.outcome).await),
            None => Err(writes),
        }
    }

    async fn send_with<'a>(
        &'a self,
        permit: SemaphorePermit<'a>,
        requests: Vec<Request>,
        outcome: WriteOutcome,
    ) -> PendingWrites<'a> {
        let mut replies = Vec::with_capacity(requests.len());
        for request in requests {
            replies.push(self.store.start(request).await);
        }
        PendingWrites { replies, outcome, _permit: permit }
    }

    /// Sends writes to the node, and waits until they are durable.
    pub(super) async fn write(&self, mut writes: Writes) -> Result<Reply, ReplyError> {
        let mut reply = Reply::Null;
        while !writes.requests.is_empty() {
            let rest = writes.requests.split_off(writes.requests.len().min(SENT_MAX));
            let part = std::mem::replace(&mut writes.requests, rest);
            let permit = self.store.reserve(part.len()).await;
            let new = self.finish(self.send_with(permit, part, writes.outcome).await).await?;
            reply = match (reply, new) {
                (Reply::Integer(before), Reply::Integer(new)) => Reply::Integer(before + new),
                (_, new) => new,
            };
        }
        Ok(reply)
    }

    /// Waits until writes are durable. Returns the reply to their command.
    pub(super) async fn finish(&self, pending: PendingWrites<'_>) -> Result<Reply, ReplyError> {
        let (mut written, mut value, mut failed) = (0, None, None);
        for reply in pending.replies {
            let result = match reply {
                Ok(reply) => self.store.finish(reply, Duration::ZERO).await,
                Err(problem) => Err(problem),
            };
            match result {
                Ok(reply) => {
                    written += 1;
                    value = if let NodeReply::Value(version) = reply { version } else { None };
                }
                Err(problem) if problem.is_condition_failed() => {}
                Err(problem) => failed = Some(problem),
            }
        }
        if let Some(problem) = failed {
            return Err(problem.into());
        }
        Ok(match pending.outcome {
            WriteOutcome::Ok if written == 0 => Reply::Null,
            WriteOutcome::Ok => ok(),
            WriteOutcome::Count => count(written),
            WriteOutcome::Number => {
                let value = value.map(|version| number(&version.value)).transpose()?;
                value.map_or(Reply::Null, Reply::Integer)
            }
        })
    }

    /// Changes a key depending on its old value. Returns the old value, and whether the key was changed.
    pub(super) async fn update(
        &self,
        key: &Key,
        change: impl Fn(Option<&Version>) -> Result<Update, ReplyError>,
    ) -> Result<(Option<Version>, bool), ReplyError> {
        self.store.update(key, change).await
    }
}
