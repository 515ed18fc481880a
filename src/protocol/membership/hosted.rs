//! The member table of a partition's replica relies on the failure detector of its node.
//!
//! The node says which members have a replica, and which of them are down. The replica then pings a member only while the two are
//! not known to have the same versions and the same table. A replica that changes notices that itself, so an idle partition sends nothing.
//! Members for which the node does not vouch are probed as usual, because they may have dropped their replica.
//!
//! The pings of the node overtake all messages of partitions, and any such message shows that its sender is
//! alive. So overload delays moves, but no member looks dead.

use super::*;

/// Maximum number of members of a partition that needs no rounds of gossip. During moves, it has more members than owners.
const SMALL_PARTITION_MAX: usize = 12;

/// The state of a table that follows the one of its node.
#[derive(Debug, Default)]
pub(super) struct Hosted {
    /// The members that have a replica, and whether the node counts each as reachable.
    is_reachable: BTreeMap<NodeId, bool>,
    /// The members that are still to be pinged.
    pub(super) round: Vec<NodeId>,
}

impl Membership {
    /// Sets the members that have a replica, and whether the node counts each as reachable.
    pub(crate) fn follow_host(&mut self, now: Now, is_reachable: BTreeMap<NodeId, bool>, out: &mut Outbox) {
        self.hosted.get_or_insert_default().is_reachable = is_reachable;
        self.adopt_down(now, out);
    }

    /// Whether no ping is planned.
    pub(crate) fn is_resting(&self) -> bool {
        self.hosted.as_ref().is_some_and(|hosted| hosted.round.is_empty())
    }

    /// Whether no timer would find anything to do: no member is suspect or down, and nothing has to be sent.
    pub(crate) fn is_idle(&self) -> bool {
        self.is_resting()
            && self.probing.next_wakeup(true).is_none()
            && self.gossip.is_idle()
            && self.next_suspect_ping.is_none()
            && self.old_names.is_empty()
            && !self.others().any(|member| matches!(member.state, MemberState::Suspect | MemberState::Down))
            && self.has_joined_all()
    }

    /// Continues after an idle time without ticks. That time is neither a stall of this node nor downtime of a member.
    pub(crate) fn wake(&mut self, now: Now) {
        self.joining.skip_to(now.mono);
        self.downtime.skip_to(now.mono);
        self.gossip.next_exchange = self.gossip.next_exchange.max(now.mono);
    }

    /// Plans the next round of a resting table. `is_in_step` says whether a member is known to have the same versions.
    pub(crate) fn plan_pings(&mut self, now: Now, is_in_step: impl Fn(&NodeId) -> bool) {
        let table = self.digest();
        let needs_ping = |(id, peer): &(&NodeId, &Peer)| match (self.host_reaches(id), peer.member.state) {
            (None, state) => state <= MemberState::Down,
            (Some(false), state) => state < MemberState::Down,
            (Some(true), MemberState::Alive) => peer.table != table || !is_in_step(id),
            // The member has to refute its state.
            (Some(true), _) => true,
        };
        let round = self.peers.iter().filter(needs_ping).map(|(id, _)| id.clone()).collect();
        self.hosted.get_or_insert_default().round = round;
        if self.probing.next_probe <= now.mono {
            self.probing.next_probe = now.mono + self.timing.probe_interval;
        }
    }

    /// Whether the node counts a member as reachable; `None` if it does not vouch for its replica.
    pub(super) fn host_reaches(&self, id: &NodeId) -> Option<bool> {
        self.hosted.as_ref()?.is_reachable.get(id).copied()
    }

    /// Whether a member still has its replica, as far as the node knows.
    pub(crate) fn has_replica(&self, id: &NodeId) -> bool {
        self.hosted.is_none() || self.host_reaches(id).is_some()
    }

    /// The other nodes that have a replica, whether or not they are members of the partition yet. None outside partitions.
    pub(crate) fn other_replicas(&self) -> impl Iterator<Item = &NodeId> {
        self.hosted.iter().flat_map(|hosted| hosted.is_reachable.keys())
    }

    /// Marks the members as down that the node counts as down, unless they have sent something lately.
    pub(super) fn adopt_down(&mut self, now: Now, out: &mut Outbox) {
        let is_down = |peer: &&Peer| {
            peer.member.state < MemberState::Down
                && self.host_reaches(&peer.member.id) == Some(false)
                && peer.heard.is_none_or(|at| now.mono.since(at) >= self.timing.suspect_timeout)
        };
        let down: Vec<Member> = self.peers.values().filter(is_down).map(|peer| peer.member.clone()).collect();
        for member in down {
            self.merge(now, Member { state: MemberState::Down, ..member }, out);
        }
    }

    /// Whether each member sends its changes to all others, and pings repair what is lost. Nothing is repeated then.
    pub(super) fn is_small_partition(&self) -> bool {
        self.hosted.is_some() && self.count() <= SMALL_PARTITION_MAX
    }

    /// Notes a message that a member sent to a partition of this node. The member is alive, even if its pongs wait behind such
    /// messages.
    pub(crate) fn on_traffic(&mut self, now: Now, from: &NodeId, out: &mut Outbox) {
        if let Some(peer) = self.peers.get_mut(from) {
            peer.traffic = Some(now.mono);
            self.answered(from, out);
        }
    }
}
