//! The zones with several members. Their nodes are close to each other, and share the line to all others.

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::model::placement::ZONE;
use crate::model::{Member, MemberState, NodeId};

/// Each such member with all members of its zone. Cheap to clone.
#[derive(Clone, Debug, Default)]
pub(crate) struct SharedZones(Arc<BTreeMap<NodeId, Arc<[NodeId]>>>);

impl SharedZones {
    pub fn of<'a>(members: impl Iterator<Item = &'a Member>) -> SharedZones {
        let mut by_zone: BTreeMap<&str, Vec<NodeId>> = BTreeMap::new();
        for member in members.filter(|member| member.state <= MemberState::Down) {
            if let Some(zone) = member.label(ZONE) {
                by_zone.entry(zone).or_default().push(member.id.clone());
            }
        }
        let mut by_member = BTreeMap::new();
        for nodes in by_zone.into_values().filter(|nodes| nodes.len() > 1).map(Arc::<[NodeId]>::from) {
            by_member.extend(nodes.iter().map(|id| (id.clone(), nodes.clone())));
        }
        SharedZones(Arc::new(by_member))
    }

    /// The other members in the zone of a node.
    pub fn mates<'a>(&'a self, id: &NodeId) -> impl Iterator<Item = &'a NodeId> {
        self.0.get(id).into_iter().flat_map(|nodes| nodes.iter()).filter(move |mate| *mate != id)
    }

    pub fn are_mates(&self, one: &NodeId, other: &NodeId) -> bool {
        self.mates(one).any(|mate| mate == other)
    }
}
