//! Requests for a majority at a node that does not know its cluster yet. One empty disk must not count as a majority.
//!
//! While a new node [listens](crate::protocol::membership) for members that have lost it, these requests wait.

use crate::model::{Ack, Refusal, Reply, Request, RequestId};
use crate::node::Node;
use crate::node::timers::NodeTimer;
use crate::protocol::replication::acks::PENDING_MAX;
use crate::storage::{Storage, StorageError};

impl<S: Storage> Node<S> {
    /// Whether this node has seed nodes or the members of a backup, and has met none of them.
    pub(in crate::node) fn is_alone_without_cluster(&self) -> bool {
        let members = &self.cx.membership;
        let is_restored = members.former_members().next().is_some();
        !members.knows_any() || members.count() == 1 && is_restored
    }

    pub(in crate::node) fn is_listening(&self) -> bool {
        !self.settings.is_partition && self.cx.membership.listens_until(self.cx.now.mono).is_some()
    }

    pub(in crate::node) fn must_listen_for(&self, request: &Request) -> bool {
        request.form().ack == Ack::Majority && self.is_listening()
    }

    pub(in crate::node) fn hold_while_listening(&mut self, id: RequestId, request: Request) {
        if self.gossip.held.len() >= PENDING_MAX {
            return self.cx.out.reply(id, Reply::Refused(Refusal::TooManyPending { limit: PENDING_MAX }));
        }
        self.gossip.held.push((id, request));
        self.timers[NodeTimer::Listening] = self.cx.membership.listens_until(self.cx.now.mono);
    }

    /// Carries out the requests that have waited, once the node has met a member or has listened long enough.
    pub(in crate::node) fn end_listening(&mut self) -> Result<(), StorageError> {
        if self.gossip.held.is_empty() || self.is_listening() {
            return Ok(());
        }
        self.timers[NodeTimer::Listening] = None;
        for (id, request) in std::mem::take(&mut self.gossip.held) {
            self.on_request(id, request)?;
        }
        Ok(())
    }
}
