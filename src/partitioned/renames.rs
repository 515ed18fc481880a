//! A renamed node keeps its partitions: it announces the name from which they followed, and owners are computed from that name.
//!
//! Until its old id has left, two members have one place, and the later process takes it. If the old id turns out to be in use, the
//! disk was copied, and the copy takes a place of its own.

use std::collections::BTreeMap;

use super::PartitionedNode;
use crate::model::{Member, MemberState, NodeId};
use crate::storage::rows::own_place::PlaceRow;
use crate::storage::{Batch, Storage, StorageError};

/// Of the members with one place, keeps the one that takes it. The order stays. This node knows that it runs, so no copy of its disk
/// displaces it.
pub(super) fn one_for_each_place<'a, T>(
    mut members: Vec<(&'a Member, T)>,
    me: &NodeId,
) -> Vec<(&'a Member, T)> {
    if members.iter().all(|(member, _)| member.placed_as().is_none()) {
        return members;
    }
    let rank = |member: &'a Member| {
        (member.id == *me, member.state <= MemberState::Suspect, member.boot_count, &member.id)
    };
    let mut best = BTreeMap::new();
    for (member, _) in &members {
        let known = best.entry(place_of(member)).or_insert(rank(member));
        *known = rank(member).max(*known);
    }
    members.retain(|(member, _)| best[place_of(member)] == rank(member));
    members
}

fn place_of(member: &Member) -> &str {
    member.placed_as().unwrap_or(member.id.as_str())
}

impl<S: Storage> PartitionedNode<S> {
    /// Gives up the former name if another node has it as its id, or has taken it over with a lower id.
    pub(super) fn yield_place_if_taken(&mut self) -> Result<(), StorageError> {
        let Some(place) = &self.placed_as else { return Ok(()) };
        let membership = self.main.membership();
        let has_better_right = |member: &Member| {
            place_of(member) == place.as_str()
                && (member.placed_as().is_none() || member.id < self.settings.id)
                && member.state <= MemberState::Down
                && !membership.is_old_name(&member.id)
        };
        if !membership.others().any(has_better_right) {
            return Ok(());
        }
        self.placed_as = None;
        self.has_changed = true;
        let mut batch = Batch::default();
        PlaceRow::PlacedAs.put(&mut batch, None);
        self.main.store_mut().apply(batch)
    }
}

#[cfg(test)]
#[path = "renames_tests.rs"]
mod tests;
