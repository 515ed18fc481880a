//! Fetches the base of a fork that this node has truncated. No stream brings it, because its dots count as seen.
//!
//! Any peer may have truncated it, too, so the node compares its rows with each of them. Once it has the base, it does so again: a
//! hub may be the only source of its shops.

use std::collections::BTreeMap;

use crate::model::NodeId;
use crate::node::Node;
use crate::protocol::replication::hubs::hub_of;
use crate::storage::{Storage, StorageError};

/// Maximum number of sessions with one peer. The periodic ones go on.
const ATTEMPTS_MAX: u32 = 4;

/// The peers with which a session has yet to reach its end, and the number of attempts.
#[derive(Debug, Default)]
pub(super) struct BaseSearch(BTreeMap<NodeId, u32>);

impl<S: Storage> Node<S> {
    pub(super) fn search_fork_bases(&mut self) -> Result<(), StorageError> {
        if std::mem::take(&mut self.cx.replica.has_fork_base_changed) {
            // The collector keeps a late delete until a session with each member has ended, also with one that is down
            // just now (regression `late_delete_of_a_history`, seed 3 of the full world).
            let members = &self.cx.membership;
            let peers = if self.cx.replica.late_delete_at.is_some() {
                members.counted()
            } else {
                members.reachable()
            };
            self.sync.bases.0 = peers.into_iter().map(|peer| (peer, 0)).collect();
        }
        for (peer, mut attempts) in std::mem::take(&mut self.sync.bases.0) {
            let (is_running, last) = self.sync.sessions.status(&peer);
            let is_compared = last.is_some_and(|last| matches!(last.report.ended, "equal" | "repaired"));
            let is_over = attempts >= ATTEMPTS_MAX || attempts > 0 && !is_running && is_compared;
            if is_over || hub_of(&self.cx, &peer).is_some() || !self.cx.membership.takes_data_from(&peer) {
                continue;
            }
            // A session would send the versions of a stream or a backlog a second time.
            let is_calm = !self.replication.pulls().is_running() && !self.links().has_backlog(&peer);
            if is_calm && self.handshakes.is_open(&peer) && self.sync.sessions.has_room_for(&peer) {
                self.sync.sessions.compare_all(&mut self.cx, &self.handshakes, &peer)?;
                attempts += 1;
            }
            self.sync.bases.0.insert(peer, attempts);
        }
        Ok(())
    }
}
