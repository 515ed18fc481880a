//! The notices that clients exchange with other nodes, such as published messages.

use std::time::Duration;

use super::error::StoreError;
use super::state::Store;
use crate::model::notice::Notice;
use crate::model::{Reply, Request};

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
}
