//! The links in one turn, as the protocols see them.
//!
//! Before a [question](crate::protocol::questions) or a stream repeats a message or gives up, it asks whether the link is still at work on it.
//! Without a link layer, every answer is no.

use std::sync::Arc;
use std::time::Duration;

use super::packet::with_name;
use super::routes::{RouteTable, has_neighbour};
use super::zones::SharedZones;
use crate::model::{Address, Instant, LinkStatus, Member, NodeId};

/// The time between two pings over a far link, and over a metered one.
const FAR_PINGS: Duration = Duration::from_secs(15);
const METERED_PINGS: Duration = Duration::from_secs(300);
/// A backlog is *bulk* if it takes longer than this.
const BULK_SECONDS: u64 = 4;
/// The bytes that may wait for a near peer, however small its window is. A link that has never been full has not measured that.
const NEAR_QUEUE_BYTES: u64 = 256_000;

/// How a node sends its messages.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum Linking {
    /// Straight to the network, without a link layer.
    #[default]
    Bare,
    /// Through pipes.
    Piped,
    /// Through pipes, and as rarely as possible.
    Metered,
}

/// The links to all peers. Cheap to clone.
#[derive(Clone, Debug, Default)]
pub struct LinkView {
    pub(super) linking: Linking,
    /// In the order of the ids.
    pub(super) links: Arc<[PeerLink]>,
    /// The node adds them from its member table.
    pub(crate) zones: SharedZones,
}

#[derive(Debug)]
pub(super) struct PeerLink {
    pub id: NodeId,
    /// `None` without a path.
    pub status: Option<LinkStatus>,
    pub was_neighbour: bool,
    pub is_far: bool,
    pub is_metered: bool,
    /// Whether the peer is metered itself and close by, like another till of the same shop.
    pub may_share_line: bool,
    pub is_crowded: bool,
    pub oldest: Option<Instant>,
    pub usual: Duration,
    pub window: u64,
    /// The bytes of data that wait for room in the window.
    pub unsent: u64,
    pub routes: Arc<RouteTable>,
}

impl PeerLink {
    fn queue_bytes(&self, windows: u64) -> u64 {
        (self.window * windows).max(if self.is_far { 0 } else { NEAR_QUEUE_BYTES })
    }
}

impl LinkView {
    pub(crate) fn new(linking: Linking) -> LinkView {
        LinkView { linking, ..LinkView::default() }
    }

    /// Whether a former neighbour has no path. Without a link layer, that may be true of any peer.
    pub(crate) fn has_lost(&self, peer: &NodeId) -> bool {
        self.linking == Linking::Bare || self.was_neighbour(peer) && !self.reaches(peer)
    }

    fn link(&self, peer: &NodeId) -> Option<&PeerLink> {
        self.links.binary_search_by(|link| link.id.cmp(peer)).ok().map(|place| &self.links[place])
    }

    /// The address for messages to a member.
    pub(crate) fn address(&self, member: &Member) -> Address {
        match self.linking {
            Linking::Bare => member.address.clone(),
            Linking::Piped | Linking::Metered => with_name(&member.id, &member.address),
        }
    }

    pub(crate) fn status(&self, peer: &NodeId) -> Option<&LinkStatus> {
        self.link(peer)?.status.as_ref()
    }

    /// Whether a peer answers this node or a relay.
    pub(crate) fn reaches(&self, peer: &NodeId) -> bool {
        self.status(peer).is_some()
    }

    /// Whether the link layer has greeted a peer that never had a path.
    pub(crate) fn is_opening(&self, peer: &NodeId) -> bool {
        self.link(peer).is_some_and(|link| link.status.is_none() && !link.was_neighbour && !link.is_far)
    }

    /// Whether the link layer has no path to a peer yet, or does not know its round trip.
    pub(crate) fn is_unmeasured(&self, peer: &NodeId) -> bool {
        self.linking != Linking::Bare && self.status(peer).is_none_or(|link| link.round_trip.is_none())
    }

    /// The first relay on the path to a peer.
    pub(crate) fn via(&self, peer: &NodeId) -> Option<&NodeId> {
        self.status(peer)?.via.as_ref()
    }

    pub(crate) fn is_neighbour(&self, peer: &NodeId) -> bool {
        self.status(peer).is_some_and(|status| status.via.is_none())
    }

    pub(crate) fn was_neighbour(&self, peer: &NodeId) -> bool {
        self.link(peer).is_some_and(|link| link.was_neighbour)
    }

    /// Whether a neighbour of this node has a link of its own to `other`.
    pub(crate) fn are_neighbours(&self, neighbour: &NodeId, other: &NodeId) -> bool {
        self.link(neighbour).is_some_and(|link| has_neighbour(&link.routes, other))
    }

    /// Whether the path to a peer is long, thin, metered or relayed, or was when it ended.
    pub(crate) fn is_far(&self, peer: &NodeId) -> bool {
        self.link(peer).is_some_and(|link| link.is_far)
    }

    /// Like [`LinkView::is_far`], but only for a path that is relayed or measured. A new one counts as far until then.
    pub(crate) fn is_known_as_far(&self, peer: &NodeId) -> bool {
        self.is_far(peer)
            && self.status(peer).is_some_and(|link| link.via.is_some() || link.round_trip.is_some())
    }

    /// Whether the path to a far peer has ended. A message sent now would arrive after the outage, and be outdated.
    pub(crate) fn is_cut_off(&self, peer: &NodeId) -> bool {
        self.is_far(peer) && !self.reaches(peer)
    }

    /// Whether a request does without a keeper that is this peer. A new link counts as far until it is measured, but near nodes
    /// must keep their order from the start. A metered node needs no measurement, and gets none if it starts without its line.
    pub(crate) fn is_far_for_keepers(&self, peer: &NodeId) -> bool {
        self.is_metered_here() || self.is_known_as_far(peer) || self.is_cut_off(peer)
    }

    /// Whether this node has the setting `metered`, which makes all its paths far.
    pub(crate) fn is_metered_here(&self) -> bool {
        self.linking == Linking::Metered
    }

    pub(crate) fn is_metered(&self, peer: &NodeId) -> bool {
        self.link(peer).is_some_and(|link| link.is_metered)
    }

    /// Whether a push would soon be on its way, after `added` bytes of this turn. Two windows keep the line busy.
    pub(crate) fn has_room(&self, peer: &NodeId, added: u64) -> bool {
        let link = self.link(peer).filter(|link| link.status.is_some());
        link.is_none_or(|link| link.unsent + added < link.queue_bytes(2))
    }

    /// Whether bulk data waits on a slow link.
    pub(crate) fn has_backlog(&self, peer: &NodeId) -> bool {
        self.is_slow(peer) && self.status(peer).is_some_and(|link| link.backlog > super::pace::SEGMENT_MIN)
    }

    /// Whether seconds of data lie between this node and a peer, or its relay.
    pub(crate) fn has_bulk(&self, peer: &NodeId) -> bool {
        [Some(peer), self.via(peer)].into_iter().filter_map(|id| self.link(id?)).any(|link| {
            let per_second = |status: &LinkStatus| status.rate.unwrap_or(0).max(link.window);
            link.status.as_ref().is_some_and(|status| status.backlog > BULK_SECONDS * per_second(status))
        })
    }

    pub(crate) fn has_any_bulk(&self) -> bool {
        self.links.iter().any(|link| self.has_bulk(&link.id))
    }

    /// Whether a peer answers, but late: it is far, or bytes queue for it.
    pub(crate) fn is_slow(&self, peer: &NodeId) -> bool {
        self.link(peer).is_some_and(|link| link.status.is_some() && (link.is_far || link.is_crowded))
    }

    /// Whether the pipe still holds a message from this time, or its answer. Repeating it would be waste.
    pub(crate) fn holds(&self, peer: &NodeId, sent: Instant) -> bool {
        self.link(peer).and_then(|link| link.oldest).is_some_and(|oldest| oldest <= sent)
    }

    /// Whether a slow link explains why a message from this time has no answer yet. Giving up would be early.
    pub(crate) fn is_under_way(&self, peer: &NodeId, sent: Instant) -> bool {
        self.is_slow(peer) && self.holds(peer, sent)
    }

    /// The time that a slow link adds to a short question and its answer, with a margin.
    pub(crate) fn patience(&self, peer: &NodeId) -> Duration {
        self.link(peer).filter(|_| self.is_slow(peer)).map_or(Duration::ZERO, |link| link.usual * 3)
    }

    /// The greatest patience with any peer.
    pub(crate) fn patience_with_all(&self) -> Duration {
        self.links.iter().map(|link| self.patience(&link.id)).max().unwrap_or_default()
    }

    /// The size of a step. It lasts many round trips, but does not hold up later writes for long.
    pub(crate) fn step_bytes(&self, peer: &NodeId) -> Option<u32> {
        self.link(peer).map(|link| link.queue_bytes(16) as u32)
    }

    /// The time between two pings, unless the failure detector sets it. All members that were never neighbours share one rate.
    pub(crate) fn ping_interval(&self, peer: &NodeId) -> Option<Duration> {
        let link = self.link(peer)?;
        let interval = if link.is_metered { METERED_PINGS } else { FAR_PINGS };
        let shared = interval * self.links.len() as u32;
        match (&link.status, link.was_neighbour) {
            (Some(_), true) => link.is_far.then_some(interval),
            (Some(_), false) => Some(shared),
            // Pings make the link layer dial.
            (None, was_neighbour) => {
                self.is_sparing().then_some(if was_neighbour { interval } else { shared })
            }
        }
    }

    /// Whether this node is metered and has a link that leaves its site. A site that is alone spares nothing to find the others
    /// (regression `metered_shop_of_two_tills_finds_its_hub`).
    pub(crate) fn is_sparing(&self) -> bool {
        let leaves_site = |link: &PeerLink| link.status.is_some() && !link.may_share_line;
        self.linking == Linking::Metered && self.links.iter().any(leaves_site)
    }
}
