//! Chooses the peer from which a stale member resyncs.
//!
//! A node with a new disk adopts retired origins before it copies their versions. Until then it is *unsure*: it cannot tell
//! the versions that the cluster has from those that need a new dot. Under its old dot, such a version would count as seen
//! everywhere, and could be garbage-collected before it has spread. A member with versions of these origins therefore waits
//! for another peer, or for the end of the copy. It takes an unsure peer only if all members report that they know no more.
//!
//! With siblings, a peer is also unsure about the dots of its GC cut that it has not copied. A replaced sibling leaves no
//! evidence, and later writes stop naming it, so only a node that has seen it can tell that it is gone.

use super::*;

impl Handshakes {
    /// Returns a reachable peer that this node must resync from, if there is one. Prefers a peer that has seen what it
    /// has collected, because it can tell deleted versions from new ones.
    pub fn find_ahead(&self, cx: &Context<impl Storage>) -> Option<NodeId> {
        self.ahead(cx).into_iter().next()
    }

    /// Returns the peer from which this node can resync now. Otherwise asks the members that it waits for.
    pub(crate) fn choose_reference(&mut self, cx: &mut Context<impl Storage>) -> Option<NodeId> {
        let waited = self.unsure_since.take();
        let since = waited.unwrap_or(cx.now.mono);
        let mut first = None;
        for peer in self.ahead(cx) {
            let awaited = self.awaited(cx, &peer, since);
            if awaited.is_empty() {
                return Some(peer);
            }
            first.get_or_insert((peer, awaited));
        }
        let (peer, awaited) = first?;
        self.unsure_since = Some(since);
        if waited.is_none() {
            let text = format!(
                "{peer} has not copied enough to check this node's versions; waiting for the other members, so remove those that are lost"
            );
            cx.out.event(Level::Warn, "resync-waits", text);
        }
        let reachable = cx.membership.reachable();
        for member in awaited.iter().filter(|member| reachable.contains(member)) {
            let told = self.by_peer.get(member).and_then(|handshake| handshake.told);
            if told.is_none_or(|told| cx.now.mono.since(told) >= self.timing.silence_max) {
                self.refresh(cx, member);
            }
        }
        None
    }

    /// Whether a resync can go on that began when the peer had the GC cut `began`. The verdicts so far remain valid if the peer
    /// has since garbage-collected only what this node had seen. A peer with a new disk has a smaller cut, or is unsure.
    pub(crate) fn stays_reference(&self, replica: &Replica, peer: &NodeId, began: &DotSet) -> bool {
        let theirs = self.by_peer.get(peer).and_then(|handshake| handshake.theirs.as_ref());
        let Some(theirs @ PeerState { collected: Some(cut), .. }) = theirs else { return false };
        let knows_enough = cut.includes(began) && theirs.is_sure(replica);
        knows_enough && accounts_for_cut(replica.seen(), began, cut)
    }

    /// The reachable peers that require a resync, the best first.
    fn ahead(&self, cx: &Context<impl Storage>) -> Vec<NodeId> {
        if !self.by_peer.values().any(|handshake| handshake.is_behind) {
            return Vec::new();
        }
        let unseen = |peer: NodeId| {
            let unseen = self.behind(cx, &peer)?.minus(&self.by_peer.get(&peer)?.theirs.as_ref()?.covered);
            Some((unseen.retired(), unseen.count(), peer))
        };
        let mut peers: Vec<_> = cx.membership.reachable().into_iter().filter_map(unseen).collect();
        peers.sort();
        peers.into_iter().map(|(.., peer)| peer).collect()
    }

    /// The members that may know more than an unsure peer. Only states that arrived from `since` on count.
    fn awaited(&self, cx: &Context<impl Storage>, peer: &NodeId, since: Instant) -> Vec<NodeId> {
        let state = |member: &NodeId| self.by_peer.get(member)?.theirs.as_ref();
        let Some(unsure) = state(peer).filter(|theirs| !theirs.is_sure(&cx.replica)) else {
            return Vec::new();
        };
        let (retired, uncopied) = (unsure.unsure_of(&cx.replica), unsure.uncopied(&cx.replica));
        let knows_no_more = |member: &NodeId| {
            let Some(theirs) = state(member) else { return false };
            let is_better = self.behind(cx, member).is_some() && theirs.is_sure(&cx.replica);
            theirs.arrived >= since
                && theirs.is_covered_whole
                && theirs.membership_digest == cx.membership.membership_digest()
                && retired.is_none_or(|retired| theirs.covered.retired() < retired)
                && uncopied.as_ref().is_none_or(|dots| !is_better && !theirs.may_supply(unsure, dots))
        };
        cx.membership.counted().into_iter().filter(|member| !knows_no_more(member)).collect()
    }
}

impl PeerState {
    fn is_sure(&self, replica: &Replica) -> bool {
        self.unsure_of(replica).is_none() && self.uncopied(replica).is_none()
    }

    /// The dots of the peer's GC cut that only this node has seen, if they may belong to replaced siblings.
    fn uncopied(&self, replica: &Replica) -> Option<DotSet> {
        let cut = self.collected.as_ref().filter(|_| replica.may_forget())?;
        let shared = cut.intersection(replica.seen());
        // A peer that has seen all that is new in its cut may lack the rest only because it was cut off from this node.
        let is_copying = !self.covered.includes(&cut.minus(replica.collected()));
        (is_copying && !self.covered.includes(&shared)).then(|| shared.minus(&self.covered))
    }

    /// Whether `other` may copy some of these dots from this peer. Not if one of them has to resync first, because two
    /// stale members would then wait for each other.
    fn may_supply(&self, other: &PeerState, dots: &DotSet) -> bool {
        let (Some(cut), Some(other_cut)) = (&self.collected, &other.collected) else { return true };
        self.policies == other.policies
            && !other.covered.includes(&dots.intersection(&self.covered))
            && accounts_for_cut(&self.covered, cut, other_cut)
            && accounts_for_cut(&other.covered, other_cut, cut)
    }

    /// The retired origins that the peer has adopted but not copied, if it would have to decide about dots of them.
    fn unsure_of(&self, replica: &Replica) -> Option<Retired> {
        let cut = self.collected.as_ref()?.of_origins(|_| false);
        let retired = cut.retired();
        let own = replica.seen().of_origins(|origin| origin.generation() < retired.below);
        let is_unsure = self.covered.retired() < retired
            && !self.covered.includes(&own)
            && !accounts_for_cut(replica.seen(), replica.collected(), &cut);
        is_unsure.then_some(retired)
    }
}

/// Whether this node or a peer that has seen `covered` has yet to copy a part of the GC cut, and siblings depend on it. The cut must
/// not grow then: a node would seem sure although it has seen only the write that replaced a sibling.
pub(super) fn holds_cut_back(covered: &DotSet, replica: &Replica) -> bool {
    let lacks = |one: &DotSet, other: &DotSet| !one.includes(&other.intersection(replica.collected()));
    replica.may_forget() && (lacks(covered, replica.seen()) || lacks(replica.seen(), covered))
}
