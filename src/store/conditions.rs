//! Gives a client's conditional write to the keeper of its keys, so that near nodes cannot both let one succeed.
//!
//! The store's own conditions stay at its node. They only keep a write from replacing what it has not read.

use std::time::Duration;

use super::error::{Cause, StoreError};
use super::holders::HolderSearch;
use super::remote_call::RemoteCall;
use super::state::Store;
use crate::driver::PendingReply;
use crate::model::keeper::KeeperRole;
use crate::model::key_scope::KeyScope;
use crate::model::{Key, Refusal, Reply, Request};

/// The write of a client, on its way to this node.
pub(crate) struct PendingWrite {
    reply: PendingReply,
    /// Set if this node may leave it to another one.
    conditional: Option<Box<Request>>,
}

impl Store {
    /// Like [`Store::start`], for a write that may have a client's condition. Later writes can overtake it if it has one.
    pub(crate) async fn start_write(&self, request: Request) -> Result<PendingWrite, StoreError> {
        if !self.goes_to_keeper(&request) {
            return Ok(PendingWrite { reply: self.start(request).await?, conditional: None });
        }
        self.check_limits(&request)?;
        let reply = Box::pin(self.send_unless_held(&request)).await?;
        Ok(PendingWrite { reply, conditional: Some(Box::new(request)) })
    }

    /// Like [`Store::finish_with`], for such a write.
    pub(crate) async fn finish_write<F: Future<Output = ()>>(
        &self,
        PendingWrite { reply, conditional }: PendingWrite,
        allowed: Duration,
        timer: impl FnOnce(Duration) -> F,
    ) -> Result<Reply, StoreError> {
        match (self.finish_with(reply, allowed, timer).await?, conditional) {
            (Reply::Done, Some(request)) => Box::pin(self.write_at_keeper(&request)).await,
            (reply, _) => Ok(reply),
        }
    }

    /// Like [`Store::replace`], for a write that may have a client's condition.
    pub(crate) async fn write_for_client(
        &self,
        request: Request,
        timeout: Duration,
    ) -> Result<Reply, StoreError> {
        if self.goes_to_keeper(&request) {
            self.write_through_keeper(request, timeout).await
        } else {
            self.replace(request, timeout).await
        }
    }

    /// Writes that need a majority go there, too. Those of several nodes would overtake each other.
    pub(super) fn goes_to_keeper(&self, request: &Request) -> bool {
        request.is_conditional() || self.needs_majority(request)
    }

    /// Whether this is a write of one key under `majority_prefixes`.
    pub(super) fn needs_majority(&self, request: &Request) -> bool {
        request.key().is_some_and(|key| self.has_majority_prefix(key)) && request.is_write()
    }

    pub(crate) fn has_majority_prefix(&self, key: &Key) -> bool {
        self.0.majority_prefixes.covers(key)
    }

    pub(super) async fn write_through_keeper(
        &self,
        request: Request,
        timeout: Duration,
    ) -> Result<Reply, StoreError> {
        let permit = self.reserve(1).await;
        let pending = self.start_write(request).await?;
        // A write that is away must not use up the quota of the calls that this node serves.
        drop(permit);
        self.finish_write(pending, timeout, |limit| self.sleep(limit)).await
    }

    async fn send_unless_held(&self, request: &Request) -> Result<PendingReply, StoreError> {
        self.send_past_holds(|_| KeyScope::of(request.keys().cloned()), self.if_keeper(request)).await
    }

    async fn write_at_keeper(&self, request: &Request) -> Result<Reply, StoreError> {
        let scope = KeyScope::of(request.keys().cloned());
        let keys = scope.keys.iter().cloned().collect();
        let (role, began, timeout) = (self.role_for(request), self.uptime(), request.form().timeout);
        let mut search = HolderSearch::new(self, keys, true, role);
        loop {
            let answer = match search.next().await? {
                Some(node) => {
                    self.call_holding(&node, RemoteCall::<()>::Write(request.clone()), &scope, true).await
                }
                None => {
                    let attempt =
                        || async { self.decided(request, self.send_unless_held(request).await?).await };
                    self.as_keeper(attempt).await
                }
            };
            match answer {
                Ok(Some(reply)) => return Ok(reply),
                Ok(None)
                    if role == KeeperRole::Queues
                        && !timeout.is_zero()
                        && self.uptime().since(began) >= timeout =>
                {
                    let text = "a member has not answered within the timeout; nothing was stored";
                    return Err(StoreError::new(
                        Cause::Refused(Refusal::ReadTimeout { answered: 1, asked: 2 }),
                        text,
                    ));
                }
                Ok(None) => search.restart(),
                Err(error) => search.go_on(error)?,
            }
        }
    }
}
