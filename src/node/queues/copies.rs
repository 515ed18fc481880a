//! Counts the replicas that have some writes: for `WAIT`, for the rest of a job, and before a keeper stops.

use crate::model::{Dot, DotSet, Instant, Mode, NodeId, PartitionId, Reply, RequestId};
use crate::node::Node;
use crate::protocol::Message;
use crate::storage::Storage;

impl<S: Storage> Node<S> {
    pub(in crate::node) fn on_recent_writes(&mut self, id: RequestId, since: Instant) {
        self.queues.note_write(self.cx.now.mono, PartitionId::UNPLACED, self.last_write());
        self.cx.out.reply(id, Reply::RecentWrites(self.queues.writes.since(since)));
    }

    /// The partition of the latest write that this process has made or forwarded.
    pub(crate) fn last_written_partition(&self) -> Option<PartitionId> {
        self.queues.writes.last_partition()
    }

    /// The number of reachable members that have these writes and all earlier ones of their origins, with this node.
    pub(crate) fn count_copies(&mut self, writes: impl Iterator<Item = Dot>) -> u64 {
        let writes = Vec::from_iter(writes);
        let is_here = runs(writes.clone()).minus(self.cx.replica.seen()).count() == 0;
        self.count_peers_with(writes.into_iter(), true) as u64 + u64::from(is_here)
    }

    /// Any of the writes may have begun a removal, so a peer also needs all tombstones of these.
    pub(in crate::node) fn count_peers_with(
        &mut self,
        writes: impl Iterator<Item = Dot>,
        asks_all: bool,
    ) -> usize {
        if self.is_removing() {
            return 0;
        }
        // A resync may have given any of them a new dot.
        let later = [self.collections.last_late_tombstone(), self.cx.replica.last_reissued];
        let dots = runs(
            writes.chain(later.into_iter().flatten().filter(|dot| self.cx.replica.seen().has_up_to(*dot))),
        );
        self.cx.membership.data_peers().len() - self.lacking(&dots, asks_all).len()
    }

    /// Whether each peer that could be the next keeper knows which items this replica has handed out. If Sentinel names this node,
    /// the near ones need all its writes.
    pub(crate) fn hand_over(&mut self, is_named: bool) -> bool {
        if self.is_removing() {
            return false;
        }
        let has_taken = self.queues.has_taken;
        let mut lacking = self.lacking(&runs(self.last_write().filter(|_| has_taken || is_named)), true);
        lacking.retain(|peer| has_taken || !self.links().is_far(peer));
        !lacking.iter().filter_map(|peer| self.cx.membership.member(peer)).any(|it| it.mode == Mode::Normal)
    }

    /// Whether a peer has confirmed these writes.
    pub(crate) fn is_known_at(&self, peer: &NodeId, writes: &[Dot]) -> bool {
        self.handshakes.seen_by(peer).is_some_and(|seen| writes.iter().all(|write| seen.contains(*write)))
    }

    /// Asks the peers that have not confirmed these writes.
    pub(crate) fn ask_for_copies(&mut self, writes: &[Dot]) {
        self.lacking(&writes.iter().copied().collect(), true);
    }

    /// The peers that have not confirmed these dots. A near one confirms the pushes of this node unasked, but no others.
    fn lacking(&mut self, dots: &DotSet, asks_all: bool) -> Vec<NodeId> {
        self.replication.on_awaited(self.cx.now.mono);
        let mut peers = self.cx.membership.data_peers();
        peers
            .retain(|peer| self.handshakes.apart(peer, dots).0 > 0 || self.may_only_seem_to_have(peer, dots));
        for peer in &peers {
            match asks_all && !self.links().is_far(peer) {
                true => self.cx.out.send(peer, Message::DurableRequest(dots.clone())),
                false => self.replication.ask_for_confirmation(&mut self.cx, peer, dots),
            }
        }
        peers
    }

    /// A peer seems to have all dots of the origins that it has retired. That is true once this node has resynced from it, and
    /// sync sessions have copied the edits of histories (regression `wait_under_a_retired_origin`).
    fn may_only_seem_to_have(&self, peer: &NodeId, dots: &DotSet) -> bool {
        let below = self.handshakes.seen_by(peer).map_or(0, |seen| seen.retired().below);
        let has_retired = dots.origins().any(|origin| origin.generation() < below);
        has_retired && (!self.handshakes.is_open(peer) || self.cx.replica.branch_missed_at.is_some())
    }
}

fn runs(writes: impl IntoIterator<Item = Dot>) -> DotSet {
    let mut dots = DotSet::default();
    for last in writes.into_iter().filter(|last| (1..=Dot::SEQ_MAX).contains(&last.seq)) {
        dots.insert_run(last.origin, 1, last.seq);
    }
    dots
}
