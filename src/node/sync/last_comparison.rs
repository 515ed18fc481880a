//! A node with histories compares its rows with a member that stays, before it leaves or drops its replica.
//!
//! Dots do not prove that another member has every transaction. A member that was removed for a while may have patched a
//! value that the others have truncated, or written under an origin that they have retired. They count these dots as seen, so
//! only a sync session brings them the transactions.

use std::collections::BTreeSet;

use rand::RngExt;

use crate::model::{Mode, NodeId};
use crate::node::Node;
use crate::storage::{Storage, StorageError};

/// Number of complete sessions that suffice although each has found differences. Under constant writes, all of them do.
const SESSIONS_MAX: u32 = 3;

/// The sync sessions since a departure began.
#[derive(Debug, Default)]
pub(super) struct LastComparison {
    /// The peer of the running session.
    peer: Option<NodeId>,
    completed: u32,
    is_done: bool,
}

impl<S: Storage> Node<S> {
    /// Whether a departure has to wait for the comparison.
    pub(in crate::node) fn awaits_last_comparison(&self) -> bool {
        self.gossip.is_departing()
            && !self.sync.last_comparison.is_done
            && !self.cx.replica.collected().is_empty()
            && self.settings.policies.rules().any(|(_, policy)| policy.is_history())
    }

    /// Notes the result of a session, and opens the next one if it is needed.
    pub(in crate::node) fn compare_before_departure(&mut self) -> Result<(), StorageError> {
        if !self.gossip.is_departing() || self.deletes.resync().is_running() {
            self.sync.last_comparison = LastComparison::default();
            return Ok(());
        }
        let comparison = &mut self.sync.last_comparison;
        if let Some(peer) = comparison.peer.take_if(|peer| !self.sync.sessions.status(peer).0)
            && let (_, Some(last)) = self.sync.sessions.status(&peer)
            && matches!(last.report.ended, "equal" | "repaired")
        {
            comparison.completed += 1;
            // A row that both ends have changed takes two sessions, and a part of a long one may get lost.
            comparison.is_done = last.report.ended == "equal" || comparison.completed >= SESSIONS_MAX;
        }
        if comparison.peer.is_some() || self.gossip.handoff().is_asking() || !self.awaits_last_comparison() {
            return Ok(());
        }
        let mut peers = self.cx.membership.data_peers();
        peers.retain(|peer| self.stays_with_data(peer) && self.sync.sessions.has_room_for(peer));
        if !peers.is_empty() {
            let peer = peers.swap_remove(self.cx.rng.random_range(0..peers.len()));
            self.sync.sessions.compare_all(&mut self.cx, &self.handshakes, &peer)?;
            self.sync.last_comparison.peer = Some(peer);
        }
        Ok(())
    }

    /// Whether a peer takes over this node's data. A session with one that is still copying would send everything twice.
    fn stays_with_data(&self, peer: &NodeId) -> bool {
        let mode = self.cx.membership.member(peer).map(|member| member.mode);
        let is_owner =
            |owners: &BTreeSet<NodeId>| owners.contains(peer) && self.counted_peers().contains(peer);
        self.handshakes.is_open(peer)
            && !matches!(mode, Some(Mode::Draining | Mode::Syncing))
            && self.gossip.handoff().owners().is_none_or(is_owner)
    }
}
