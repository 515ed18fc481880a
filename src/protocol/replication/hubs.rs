//! Replication without a full mesh: a hub that is a replica itself stands for the replicas behind it.
//!
//! A shop pushes to its hubs and pulls from them, and a hub pushes on. So a value crosses the link of a shop once, however many
//! shops there are. Handshakes and confirmations still run from end to end.

use crate::model::{MemberState, Mode, NodeId};
use crate::protocol::context::Context;

/// The replica through which a peer gets this node's versions, unless it needs them directly.
pub(crate) fn hub_of<'a, S>(cx: &'a Context<S>, peer: &NodeId) -> Option<&'a NodeId> {
    cx.out.links.via(peer).filter(|hub| can_pass_on(cx, hub))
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

/// The peers to which this node passes on a push: its neighbours without a link to the sender. Of two hubs, the first one does.
pub(crate) fn beyond<S>(cx: &Context<S>, sender: &NodeId) -> Vec<NodeId> {
    let links = &cx.out.links;
    if !links.is_neighbour(sender) {
        return Vec::new();
    }
    let neighbours =
        cx.membership.data_peers().into_iter().filter(|peer| peer != sender && links.is_neighbour(peer));
    let (mut hubs, mut others): (Vec<_>, Vec<_>) =
        neighbours.partition(|peer| links.are_neighbours(peer, sender));
    hubs.retain(|hub| *hub < cx.membership.me().id && can_pass_on(cx, hub));
    others.retain(|peer| !hubs.iter().any(|hub| links.are_neighbours(hub, peer)));
    others
}
