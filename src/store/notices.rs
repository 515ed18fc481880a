//! What clients exchange with other nodes apart from keys: notices, and confirmations of earlier writes.

use std::time::Duration;

use super::error::{Cause, StoreError};
use super::state::Store;
use crate::model::notice::Notice;
use crate::model::{Dot, Reply, Request};

impl Store {
    /// Sends notices to all other members. Returns the number of those that are reachable.
    pub(crate) async fn broadcast(&self, notices: Vec<Notice>) -> Result<usize, StoreError> {
        let _permit = self.reserve(1).await;
        match self.ask(Request::Broadcast(notices), Duration::ZERO).await? {
            Reply::Count(members) => Ok(members as usize),
            other => Err(StoreError::unexpected(&other)),
        }
    }

    /// Waits for the next notices of other members. They are lost if the caller stops waiting.
    pub(crate) async fn next_notices(&self) -> Result<Vec<Notice>, StoreError> {
        let reply = self.send(Request::Listen)?;
        tokio::select! {
            biased;
            reply = reply.wait() => match reply? {
                Reply::Notices(notices) => Ok(notices),
                Reply::Refused(refusal) => Err(refusal.into()),
                other => Err(StoreError::unexpected(&other)),
            },
            error = self.closed() => Err(error),
        }
    }

    /// Counts the reachable members that have this node's writes up to `through`. The first call sets it to the latest write.
    pub(crate) async fn copies(&self, through: &mut Option<Dot>) -> Result<usize, StoreError> {
        if self.is_partitioned() {
            let text =
                "with placement rules, a node cannot count the copies of its writes; use `ack` over HTTP";
            return Err(StoreError::new(Cause::Argument, text));
        }
        match self.ask(Request::Copies { through: *through }, Duration::ZERO).await? {
            Reply::Copies { through: last, members } => {
                *through = last;
                Ok(members)
            }
            other => Err(StoreError::unexpected(&other)),
        }
    }
}
