//! Replication without a full mesh: a hub that is a replica itself stands for the replicas behind it.
//!
//! A shop pushes to its hubs and pulls from them, and a hub pushes on. So a value crosses the link of a shop once, however many
//! shops there are. Handshakes and confirmations still run from end to end.
//!
//! The nodes of one zone share their far links, so the first of them is a hub for the others, too: their *gateway*.

use crate::model::{MemberState, Mode, NodeId};
use crate::protocol::context::Context;

/// The first replica through which a peer gets this node's versions, unless it needs them directly.
pub(crate) fn hub_of<'a, S>(cx: &'a Context<S>, peer: &NodeId) -> Option<&'a NodeId> {
    match cx.out.links.via(peer) {
        Some(relay) if can_pass_on(cx, relay) => gateway_to(cx, relay).or(Some(relay)),
        Some(_) => None,
        None => gateway_to(cx, peer),
    }
}

/// A hub that is still copying, or has only just returned, will soon. A full disk shows as the mode read-only.
fn can_pass_on<S>(cx: &Context<S>, hub: &NodeId) -> bool {
    let record = cx
        .membership
        .member(hub)
        .filter(|_| cx.membership.takes_data_from(hub) && cx.membership.has_replica(hub));
    record
        .is_some_and(|hub| matches!(hub.mode, Mode::Normal | Mode::Syncing) && hub.state <= MemberState::Down)
}

/// The gateway of this node's zone, or else that of a far neighbour's zone, unless these two are the gateways themselves.
///
/// A gateway needs its own links to both nodes, and ranks before the node for which it stands. So no two nodes wait for each other,
/// whichever links work.
fn gateway_to<'a, S>(cx: &'a Context<S>, peer: &NodeId) -> Option<&'a NodeId> {
    let (links, me) = (&cx.out.links, &cx.membership.me().id);
    let gateway_of = |node: &NodeId| {
        let is_linked = |mate: &&NodeId| links.is_neighbour(mate) && links.are_neighbours(mate, peer);
        let able = links.zones.mates(node).filter(is_linked).filter(|mate| can_pass_on(cx, mate));
        able.min_by_key(|mate| rank(cx, mate)).filter(|first| rank(cx, first) < rank(cx, node))
    };
    leaves_zone(cx, peer).then(|| gateway_of(me).or_else(|| gateway_of(peer))).flatten()
}

/// Whether a neighbour is far, and in another zone.
fn leaves_zone<S>(cx: &Context<S>, peer: &NodeId) -> bool {
    let links = &cx.out.links;
    links.is_known_as_far(peer) && !links.zones.are_mates(&cx.membership.me().id, peer)
}

/// The order of the nodes of a zone. A newcomer copies the data from the others, and not over the far link.
fn rank<'a, S>(cx: &Context<S>, id: &'a NodeId) -> (u8, &'a NodeId) {
    let me = Some(cx.membership.me()).filter(|me| me.id == *id);
    let burden = match me.or_else(|| cx.membership.member(id)).map(|member| member.mode) {
        Some(Mode::Normal) => 0,
        Some(Mode::Syncing) => 1,
        Some(Mode::ReadOnly | Mode::Draining) | None => 2,
    };
    (burden, id)
}

/// The peers to which this node passes on a push: its neighbours without a link to the sender, and those for which it is the gateway.
/// Of two hubs, the first one does.
pub(crate) fn beyond<S>(cx: &Context<S>, sender: &NodeId) -> Vec<NodeId> {
    let (links, me) = (&cx.out.links, &cx.membership.me().id);
    if !links.is_neighbour(sender) {
        return Vec::new();
    }
    let neighbours =
        cx.membership.data_peers().into_iter().filter(|peer| peer != sender && links.is_neighbour(peer));
    let (linked, mut others): (Vec<_>, Vec<_>) =
        neighbours.partition(|peer| links.are_neighbours(peer, sender));
    let earlier_hubs = Vec::from_iter(linked.iter().filter(|hub| *hub < me && can_pass_on(cx, hub)));
    others.retain(|peer| !earlier_hubs.iter().any(|hub| links.are_neighbours(hub, peer)));
    if leaves_zone(cx, sender) {
        others.extend(linked.into_iter().filter(|peer| links.zones.are_mates(me, peer)));
    } else if links.zones.are_mates(me, sender) && rank(cx, me) < rank(cx, sender) {
        others.extend(linked.into_iter().filter(|peer| leaves_zone(cx, peer)));
    }
    others.retain(|peer| gateway_to(cx, peer).is_none());
    others
}
