//! Routes: each node tells its neighbours whom it reaches, and then only what changes.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::model::NodeId;

/// Maximum number of nodes between two others: shop, hub, hub, shop.
pub(super) const RELAYS_MAX: u8 = 2;
/// Maximum number of nodes that the link layer knows: twice the members of the largest cluster.
pub(super) const REMOTES_MAX: usize = 2048;
/// Maximum number of changes in one frame.
pub(super) const CHANGES_MAX: usize = 512;

/// How a node reaches another one.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(super) struct Reach {
    pub relays: u8,
    /// Whether that node is metered.
    pub is_metered: bool,
}

pub(super) type RouteTable = BTreeMap<NodeId, Reach>;
pub(super) type RouteChange = (NodeId, Option<Reach>);

/// The changes that turn one table into another.
pub(super) fn changes(old: &RouteTable, new: &RouteTable) -> Vec<RouteChange> {
    let gone = old.keys().filter(|id| !new.contains_key(id)).map(|id| (id.clone(), None));
    let changed = new.iter().filter(|(id, reach)| old.get(id) != Some(reach));
    gone.chain(changed.map(|(id, reach)| (id.clone(), Some(*reach)))).collect()
}

pub(super) fn apply(table: &mut RouteTable, (id, reach): RouteChange) {
    match reach.filter(|reach| reach.relays < RELAYS_MAX && table.len() < REMOTES_MAX) {
        Some(reach) => table.insert(id, reach),
        None => table.remove(&id),
    };
}

pub(super) fn has_neighbour(table: &RouteTable, id: &NodeId) -> bool {
    table.get(id).is_some_and(|reach| reach.relays == 0)
}
