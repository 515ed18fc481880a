//! Chooses the node that Sentinel clients use. This is no consensus: each side of a partition has its own.
//!
//! The first ready node of a zone in the [ranking](crate::model::ranking) names itself, and the others follow it. It stays first
//! until it has a burden. Once a majority of the zone follows, it takes a new term. After a partition, the highest term stays, so
//! the clients of the larger side do not move.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use crate::model::offer::{PeerOffer, RedisOffer};
use crate::model::ranking::{Burden, Contender, ranked};
use crate::model::{Instant, NodeId};

/// Maximum time for which a node waits for the offer of a reachable member before it names itself.
const UNHEARD_MAX: Duration = Duration::from_secs(5);
/// Maximum time for which clients stay away from a returned member that lacks writes of this node.
const LAGGING_MAX: Duration = Duration::from_secs(10);
/// Maximum time for which a node keeps its clients after it has given way, because a peer would send them back.
const DISMISSAL_DELAY_MAX: Duration = Duration::from_secs(3);
/// A node takes over from one with a burden after this time. A busy host burdens all its nodes, a moment apart.
const TAKEOVER_DELAY: Duration = Duration::from_secs(3);

/// The choice of one node. Its tables have at most one entry for each member.
pub(super) struct NodeChoice {
    pub me: NodeId,
    pub own: RedisOffer,
    peers: BTreeMap<NodeId, PeerOffer>,
    pub burdens: BTreeMap<NodeId, Burden>,
    /// The time since which this node ranks before the named one.
    ahead_since: Option<Instant>,
    /// The last answer of each member.
    last_heard: BTreeMap<NodeId, PeerOffer>,
    highest_term: u64,
    /// The members whose offer this node awaits, and since when.
    unheard: BTreeMap<NodeId, Instant>,
    /// The members that may lack writes of this node, and the time of their return.
    lagging: BTreeMap<NodeId, Instant>,
    /// Whether a node may have sent clients here.
    has_clients: bool,
    /// The nodes that cannot have named this one since the last step. Any other may, unseen or for an earlier process.
    elsewhere: BTreeSet<NodeId>,
    /// The time since which some of these clients belong elsewhere.
    misplaced_since: Option<Instant>,
}

impl NodeChoice {
    pub fn new(me: NodeId, own: RedisOffer) -> NodeChoice {
        let (peers, unheard, lagging) = Default::default();
        let elsewhere = BTreeSet::from([me.clone()]);
        NodeChoice {
            me,
            own,
            peers,
            burdens: BTreeMap::new(),
            ahead_since: None,
            last_heard: BTreeMap::new(),
            highest_term: 0,
            unheard,
            lagging,
            has_clients: false,
            elsewhere,
            misplaced_since: None,
        }
    }

    /// Chooses again. Returns whether this node must disconnect its clients, so that they ask again.
    pub fn step(&mut self, now: Instant, peers: Vec<(NodeId, PeerOffer)>) -> bool {
        let before: Vec<NodeId> = self.followers().map(|(id, _)| id.clone()).collect();
        self.observe(now, peers);
        self.own.names = self.choose(now);
        self.own.term = match self.own.term.unwrap_or(0) {
            _ if self.own.names.as_ref() != Some(&self.me) => None,
            0 if self.has_majority() => Some(self.highest_term.saturating_add(1)),
            term => Some(term),
        };
        self.note_referrals();
        self.must_dismiss(now, &before)
    }

    /// The offers of this node and of the reachable members.
    pub fn offers(&self) -> impl Iterator<Item = (&NodeId, &RedisOffer)> {
        let made = self.peers.iter().filter_map(|(id, peer)| match peer {
            PeerOffer::Made(offer) => Some((id, offer)),
            PeerOffer::Away | PeerOffer::Unheard | PeerOffer::NoPort => None,
        });
        made.chain([(&self.me, &self.own)])
    }

    /// The node that clients get.
    pub fn named(&self) -> Option<(&NodeId, &RedisOffer)> {
        self.offers().find(|(id, _)| self.own.names.as_ref() == Some(id))
    }

    /// The members that do not answer and may be Sentinels of this zone, each with its last offer to this process.
    pub fn silent(&self) -> impl Iterator<Item = (&NodeId, Option<&RedisOffer>)> {
        let silent =
            self.peers.iter().filter(|(_, peer)| matches!(peer, PeerOffer::Away | PeerOffer::Unheard));
        silent.filter_map(|(id, _)| match self.last_heard.get(id) {
            Some(PeerOffer::Made(offer)) if offer.zone == self.own.zone => Some((id, Some(offer))),
            Some(_) => None,
            None => Some((id, None)),
        })
    }

    pub fn has_lagging(&self) -> bool {
        !self.lagging.is_empty()
    }

    /// Notes that a member has all writes of this node.
    pub fn on_level(&mut self, peer: &NodeId) {
        self.lagging.remove(peer);
    }

    fn observe(&mut self, now: Instant, peers: Vec<(NodeId, PeerOffer)>) {
        let before = std::mem::replace(&mut self.peers, BTreeMap::from_iter(peers));
        let awaited = BTreeSet::from_iter(self.peers.keys().filter(|id| self.awaits_offer_of(id)).cloned());
        self.unheard.retain(|id, _| awaited.contains(id));
        self.lagging.retain(|_, since| now.since(*since) < LAGGING_MAX);
        self.last_heard.retain(|id, _| self.peers.contains_key(id));
        for (id, peer) in &self.peers {
            if matches!(peer, PeerOffer::Made(_) | PeerOffer::NoPort) && before.get(id) != Some(peer) {
                self.last_heard.insert(id.clone(), peer.clone());
            }
            if awaited.contains(id) {
                self.unheard.entry(id.clone()).or_insert(now);
            }
            if *peer != PeerOffer::Away && before.get(id) == Some(&PeerOffer::Away) {
                self.lagging.insert(id.clone(), now);
            }
        }
        self.highest_term =
            self.offers().filter_map(|(_, offer)| offer.term).fold(self.highest_term, u64::max);
    }

    /// Nodes that found a cluster together get ready a moment apart, and the first choice should still be the lowest id.
    fn awaits_offer_of(&self, id: &NodeId) -> bool {
        let is_fit = self.burdens.get(id) == Some(&Burden::None);
        match &self.peers[id] {
            PeerOffer::Unheard => true,
            PeerOffer::Made(offer) => !offer.is_ready && is_fit && *id < self.me && self.highest_term == 0,
            PeerOffer::Away | PeerOffer::NoPort => false,
        }
    }

    fn choose(&mut self, now: Instant) -> Option<NodeId> {
        let usable =
            self.offers().filter(|(id, offer)| offer.is_ready && (offer.has_address() || **id == self.me));
        let all = usable.map(|(id, offer)| Contender {
            is_lagging: self.lagging.contains_key(id),
            ..Contender::new(id, self.burdens.get(id).copied().unwrap_or_default(), Some(offer))
        });
        let (near, far): (Vec<_>, _) = all.partition(|it| it.zone == self.own.zone.as_deref());
        let has_heard_all = self.has_heard_all(now);
        let ranked = ranked(if near.is_empty() && has_heard_all { far } else { near });
        let named = ranked.iter().find(|it| it.term.is_some()).map(|it| it.id.clone());
        let is_ahead =
            has_heard_all && ranked.first().is_some_and(|it| *it.id == self.me && it.term.is_none());
        self.ahead_since = self.ahead_since.or(Some(now)).filter(|_| is_ahead);
        let takes_over =
            self.ahead_since.is_some_and(|since| named.is_none() || now.since(since) >= TAKEOVER_DELAY);
        if takes_over { Some(self.me.clone()) } else { named }
    }

    fn has_heard_all(&self, now: Instant) -> bool {
        self.unheard.values().all(|since| now.since(*since) >= UNHEARD_MAX)
    }

    /// The nodes that name this one.
    pub fn followers(&self) -> impl Iterator<Item = (&NodeId, &RedisOffer)> {
        self.offers().filter(|(_, offer)| offer.names.as_ref() == Some(&self.me))
    }

    /// Whether most nodes of the zone name this one. A member whose offer is unknown may belong to the zone.
    fn has_majority(&self) -> bool {
        let is_near = |(_, offer): &(&NodeId, &RedisOffer)| offer.zone == self.own.zone;
        let unknown = self.peers.values().filter(|peer| matches!(peer, PeerOffer::Away | PeerOffer::Unheard));
        2 * self.followers().filter(is_near).count() > self.offers().filter(is_near).count() + unknown.count()
    }

    fn note_referrals(&mut self) {
        let may_have_referred =
            self.offers().any(|(id, offer)| offer.was_asked && !self.elsewhere.contains(id));
        self.has_clients |= may_have_referred;
        let heard =
            self.offers().filter(|(_, offer)| offer.names.as_ref() != Some(&self.me)).map(|(id, _)| id);
        // A member that this node does not hear can still hear it, and follow it while it names itself.
        let is_silent =
            |id: &&NodeId| matches!(self.peers.get(id), Some(PeerOffer::Away | PeerOffer::Unheard));
        let silent = self.elsewhere.iter().filter(is_silent).filter(|_| self.own.term.is_none());
        self.elsewhere = heard.chain(silent).cloned().collect();
    }

    /// `before` has the nodes that named this one in the last step.
    fn must_dismiss(&mut self, now: Instant, before: &[NodeId]) -> bool {
        let is_referrer = |(id, offer): &(&NodeId, &RedisOffer)| offer.was_asked && before.contains(id);
        if self.own.term.is_some() {
            self.misplaced_since = None;
            // Another zone has a node of its own again.
            return self
                .offers()
                .filter(is_referrer)
                .any(|(_, offer)| offer.zone != self.own.zone && offer.names.as_ref() != Some(&self.me));
        }
        // Without a successor, the clients can at least read here.
        if !self.has_clients || self.own.names.is_none() {
            return false;
        }
        let waited = now.since(*self.misplaced_since.get_or_insert(now));
        let is_due =
            self.followers().next().is_none() && self.unheard.is_empty() || waited >= DISMISSAL_DELAY_MAX;
        if is_due {
            (self.has_clients, self.misplaced_since) = (false, None);
        }
        is_due
    }
}
