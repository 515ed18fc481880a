//! Answers questions about peers from the states that they have sent.

use super::reference::holds_cut_back;
use super::*;
use crate::model::WallTime;

impl Handshakes {
    /// Number of dots in `seen` that the peer may not have seen, and number of dots that only the peer has
    /// seen.
    pub fn apart(&self, peer: &NodeId, seen: &DotSet) -> (u64, u64) {
        let theirs = self.by_peer.get(peer).and_then(|handshake| handshake.theirs.as_ref());
        let Some(theirs) = theirs else { return (seen.count(), 0) };
        (seen.minus(&theirs.covered).count(), theirs.covered.minus(seen).count())
    }

    /// The dots that a peer is known to have seen.
    pub(crate) fn seen_by(&self, peer: &NodeId) -> Option<&DotSet> {
        Some(&self.by_peer.get(peer)?.theirs.as_ref()?.covered)
    }

    /// Like [`Handshakes::seen_by`], but only if the peer has told all its dots.
    pub(crate) fn all_seen_by(&self, peer: &NodeId) -> Option<&DotSet> {
        let theirs = self.by_peer.get(peer)?.theirs.as_ref()?;
        theirs.is_covered_whole.then_some(&theirs.covered)
    }

    /// Whether a handshake of a peer has arrived at this time or later.
    pub(crate) fn has_told_since(&self, peer: &NodeId, since: Instant) -> bool {
        self.by_peer.get(peer).and_then(|it| it.theirs.as_ref()).is_some_and(|theirs| theirs.arrived >= since)
    }

    /// Returns the dots that every member has seen, including unreachable members. Also returns the members
    /// whose state is unknown or refers to another list of members. The cut is valid only if there are no
    /// such members. With siblings, it does not exceed the cuts of the peers while a member copies an earlier cut.
    pub fn stable_cut(&self, cx: &Context<impl Storage>) -> (DotSet, Vec<NodeId>) {
        self.cut_of(cx, cx.membership.counted())
    }

    /// Like [`Handshakes::stable_cut`], but only for these members.
    pub(crate) fn cut_of(&self, cx: &Context<impl Storage>, members: Vec<NodeId>) -> (DotSet, Vec<NodeId>) {
        let membership_digest = cx.membership.membership_digest();
        let mut cut = cx.replica.seen().clone();
        let mut unknown = self.outside_holders(cx);
        for peer in members {
            let theirs = self.progress_of(&peer);
            let is_present =
                |theirs: &PeerProgress<_>| Some(theirs.boot_count) == cx.membership.boot_count(&peer);
            match theirs.filter(is_present).filter(|theirs| theirs.membership_digest == membership_digest) {
                Some(theirs) if holds_cut_back(theirs.covered, &cx.replica) => {
                    cut = cut.intersection(theirs.covered).intersection(&self.collected_elsewhere());
                }
                Some(theirs) => cut = cut.intersection(theirs.covered),
                None => unknown.push(peer),
            }
        }
        (cut, unknown)
    }

    /// Returns the dots that all members had seen, and the dots that any member had seen, each at the moment
    /// of its latest complete report. Every later write is based on the first set. Every earlier write is in
    /// the second set. Returns `None` if a member has not sent a complete report.
    pub fn moments(&self, cx: &Context<impl Storage>) -> Option<(DotSet, DotSet)> {
        let (mut all, mut any) = (cx.replica.seen().clone(), cx.replica.seen().clone());
        for peer in cx.membership.counted() {
            let theirs = self.progress_of(&peer)?.at_once?;
            all = all.intersection(theirs);
            any.union(theirs);
        }
        Some((all, any))
    }

    /// Whether the latest complete report of a peer has these dots.
    pub(crate) fn has_reported(&self, peer: &NodeId, dots: &DotSet) -> bool {
        self.progress_of(peer).and_then(|theirs| theirs.at_once).is_some_and(|seen| seen.includes(dots))
    }

    /// The time that the clocks of these peers have reached, as far as they have told.
    pub(crate) fn confirmed_time(&self, cx: &Context<impl Storage>, peers: &[NodeId]) -> WallTime {
        let told = peers.iter().filter_map(|peer| Some(self.progress_of(peer)?.clock));
        match peers {
            [] => cx.replica.clock().time_alone(cx.now),
            _ => WallTime(told.min().unwrap_or(0)),
        }
    }

    /// Retired origins of a peer that this node can retire, too, because it has seen the same dots of them.
    pub fn retired_by_peer(&self, replica: &Replica) -> Option<Retired> {
        let theirs =
            self.by_peer.values().filter_map(|handshake| handshake.theirs.as_ref()?.collected.as_ref());
        let retired = theirs.map(DotSet::retired).max()?;
        let is_new = retired > replica.collected().retired();
        (is_new && replica.seen().includes_retired(retired)).then_some(retired)
    }

    /// Whether a peer has retired more origins than this node.
    pub(crate) fn has_peer_retired_more(&self, replica: &Replica) -> bool {
        let mut theirs = self.by_peer.keys().filter_map(|peer| self.collected_by(peer));
        theirs.any(|theirs| theirs.retired() > replica.collected().retired())
    }

    /// The members whose last report about these origins does not agree with this node. This includes members that
    /// have sent no report since the list of members changed.
    pub fn disagree(&self, cx: &Context<impl Storage>, retired: Retired) -> Vec<NodeId> {
        let agrees = |peer: &NodeId| {
            let theirs = self.by_peer.get(peer).and_then(|handshake| handshake.theirs.as_ref());
            theirs.is_some_and(|theirs| {
                Some(theirs.boot_count) == cx.membership.boot_count(peer)
                    && theirs.membership_digest == cx.membership.membership_digest()
                    && theirs.allows(retired)
                    && !holds_cut_back(&theirs.covered, &cx.replica)
            })
        };
        let members = cx.membership.counted().into_iter().filter(|peer| !agrees(peer));
        members.chain(self.outside_holders(cx)).collect()
    }

    /// Whether this node has everything that its peers wrote before they had seen all dots of the retired origins.
    pub(crate) fn has_all_before_retirement(&self, cx: &Context<impl Storage>) -> bool {
        let seen = cx.replica.seen();
        cx.membership.counted().iter().all(|peer| {
            let report =
                self.by_peer.get(peer).and_then(|handshake| handshake.theirs.as_ref()?.report.as_ref());
            report.is_some_and(|it| it.seen.includes_retired(seen.retired()) && seen.includes(&it.seen))
        })
    }

    /// Whether this node knows who else may hold its keys. A node with an empty disk does not, until a peer replies.
    pub(crate) fn knows_holders(&self, cx: &Context<impl Storage>) -> bool {
        // Nobody sends a member table to the last replica of a partition.
        let is_last = || cx.membership.is_resting() && self.sources(cx).is_some_and(|all| all.is_empty());
        let knows_table = cx.membership.knows_members() && self.holders.is_some() || is_last();
        knows_table && !cx.membership.awaits_former_members()
    }

    /// All other nodes that may hold keys of this replica, reachable or not. `None` while the host of a partition does not know them.
    pub(crate) fn sources(&self, cx: &Context<impl Storage>) -> Option<Vec<NodeId>> {
        let members = cx.membership.counted().into_iter().filter(|peer| cx.membership.takes_data_from(peer));
        self.holders.as_ref().map(|_| members.chain(self.outside_holders(cx)).collect())
    }

    /// The nodes that may hold keys of the partition, but are not among its members.
    pub(crate) fn outside_holders(&self, cx: &Context<impl Storage>) -> Vec<NodeId> {
        let members = cx.membership.counted();
        self.holders.iter().flatten().filter(|holder| !members.contains(holder)).cloned().collect()
    }

    /// The origins that a peer has retired in its `seen`.
    pub(crate) fn retired_in_seen(&self, peer: &NodeId) -> Retired {
        let theirs = self.by_peer.get(peer).and_then(|handshake| handshake.theirs.as_ref());
        theirs.map(|theirs| theirs.covered.retired()).unwrap_or_default()
    }

    /// Whether a peer knows the same members and has seen everything that this node has seen.
    pub fn is_whole(&self, cx: &Context<impl Storage>, peer: &NodeId) -> bool {
        let theirs = self.by_peer.get(peer).and_then(|handshake| handshake.theirs.as_ref());
        theirs.is_some_and(|theirs| {
            Some(theirs.boot_count) == cx.membership.boot_count(peer)
                && theirs.membership_digest == cx.membership.membership_digest()
                && theirs.covered.includes(cx.replica.seen())
        })
    }

    /// Whether a peer's latest report names the quorum with this digest, and this node has seen everything that the peer
    /// had seen then.
    pub fn is_covered(&self, cx: &Context<impl Storage>, peer: &NodeId, quorum: u64) -> bool {
        let theirs = self.by_peer.get(peer).and_then(|handshake| handshake.theirs.as_ref());
        let theirs = theirs.filter(|theirs| Some(theirs.boot_count) == cx.membership.boot_count(peer));
        let report = theirs.and_then(|theirs| theirs.report.as_ref());
        report.is_some_and(|report| report.quorum == quorum && cx.replica.seen().includes(&report.seen))
    }

    /// Whether a peer had seen these dots when it answered this question.
    pub(crate) fn has_confirmed(&self, peer: &NodeId, question: u64, dots: &DotSet) -> bool {
        let report = self.by_peer.get(peer).and_then(|handshake| handshake.theirs.as_ref()?.report.as_ref());
        report.is_some_and(|report| report.question == question && report.seen.includes(dots))
    }

    /// A peer's handshake id, as last received.
    pub fn handshake_id_of(&self, peer: &NodeId) -> Option<u64> {
        Some(self.by_peer.get(peer)?.theirs.as_ref()?.handshake_id)
    }

    /// The dots that a peer has garbage-collected, if they are known completely.
    pub fn collected_by(&self, peer: &NodeId) -> Option<&DotSet> {
        self.by_peer.get(peer)?.theirs.as_ref()?.collected.as_ref()
    }

    /// The dots that a peer has seen and has in its GC cut. Empty unless a member is unreachable, and this node has seen all
    /// that the peer has.
    pub(crate) fn removable_by(&self, cx: &Context<impl Storage>, peer: &NodeId) -> DotSet {
        let theirs = self.by_peer.get(peer).and_then(|handshake| handshake.theirs.as_ref());
        let Some(PeerState { collected: Some(collected), covered, .. }) = theirs else {
            return DotSet::default();
        };
        let reachable = cx.membership.reachable();
        let is_blocked = !self.outside_holders(cx).is_empty()
            || cx.membership.counted().iter().any(|member| !reachable.contains(member));
        if is_blocked && cx.replica.seen().includes(covered) {
            collected.intersection(covered)
        } else {
            DotSet::default()
        }
    }

    /// The dots that a hub has collected, if the members that this node cannot ask are only reached through it. A ship never learns
    /// by itself that a checkpoint is stable twice. It has all that the hub has, so it has every fork that came with a confirmation.
    pub(crate) fn collected_by_hubs(&self, cx: &Context<impl Storage>) -> DotSet {
        let reachable = cx.membership.reachable();
        let is_lost = |member: &NodeId| !reachable.contains(member) && cx.out.links.has_lost(member);
        let mut all = DotSet::default();
        if !cx.membership.counted().iter().any(is_lost) {
            let hubs = reachable.iter().filter(|peer| self.is_open(peer) && cx.out.links.is_neighbour(peer));
            hubs.for_each(|hub| all.union(&self.removable_by(cx, hub)));
        }
        all
    }

    /// The random number that names this process in its handshakes.
    pub(crate) fn run(&self) -> u64 {
        self.run
    }

    /// This node's handshake id.
    pub fn handshake_id(&self) -> u64 {
        self.handshake_id
    }

    /// Whether data is exchanged with this peer.
    pub fn is_open(&self, peer: &NodeId) -> bool {
        self.by_peer.get(peer).is_some_and(|handshake| handshake.number.is_some())
    }

    /// The sum of both handshake ids, whether or not the handshake is open.
    pub fn number(&self, peer: &NodeId) -> Option<u64> {
        let theirs = self.by_peer.get(peer)?.theirs.as_ref()?;
        Some(self.handshake_id.wrapping_add(theirs.handshake_id))
    }

    /// Returns the peer's `collected` if it contains dots that this node has neither seen nor resynced. In
    /// that case this node must resync from the peer.
    pub fn behind(&self, cx: &Context<impl Storage>, peer: &NodeId) -> Option<&DotSet> {
        let theirs = self.by_peer.get(peer)?.theirs.as_ref()?;
        let collected =
            theirs.collected.as_ref().filter(|_| theirs.works_with(self.policies, cx.out.level))?;
        (!accounts_for_cut(cx.replica.seen(), cx.replica.collected(), collected)).then_some(collected)
    }

    /// Whether a peer has garbage-collected exactly the same dots as this node. The answer does not change
    /// while the handshake is open.
    pub fn has_collected_alike(&self, peer: &NodeId, replica: &Replica) -> bool {
        let theirs = self.by_peer.get(peer).and_then(|handshake| handshake.theirs.as_ref());
        theirs.and_then(|theirs| theirs.collected.as_ref()) == Some(replica.collected())
    }

    /// Union of the dots that the peers with an open handshake have garbage-collected.
    pub fn collected_elsewhere(&self) -> DotSet {
        let mut all = DotSet::default();
        for handshake in self.by_peer.values().filter(|handshake| handshake.number.is_some()) {
            if let Some(collected) = handshake.theirs.as_ref().and_then(|theirs| theirs.collected.as_ref()) {
                all.union(collected);
            }
        }
        all
    }
}
