//! The space of deleted keys returns (docs/promises.md, Deletes).

use std::time::Duration;

use crate::case::{Case, Subject};
use crate::cluster::Cluster;
use crate::history::{Found, Operation};
use crate::keys::{Keys, Moment, Read, Seen};
use crate::names::LimitSet;

/// The time that garbage collection may take after `tombstone_grace`, while all members are in step.
const COLLECTION_TIME_MAX: Duration = Duration::from_secs(90);
/// An empty disk takes a value of this part of its size.
const SHARE_OF_DISK: u64 = 10;

/// Whether a node had to have room for a write of `bytes`, because all keys were deleted long before.
pub(crate) fn must_have_room(
    cluster: &Cluster<'_>,
    keys: &Keys,
    refused: &Operation,
    bytes: u64,
    capacity: u64,
) -> bool {
    let patience = cluster.settings.tombstone_grace + COLLECTION_TIME_MAX;
    let Some(since) = refused.began.checked_sub(patience) else { return false };
    let is_in_step = |node: usize| {
        !cluster.nodes[node].has_started_by(refused.ended)
            || cluster.network.were_steady([refused.node, node], since, refused.ended)
    };
    if bytes > capacity / SHARE_OF_DISK
        || keys.unknown_since.is_some()
        || !(0..cluster.nodes.len()).all(is_in_step)
    {
        return false;
    }
    let at = Moment {
        is_routed: false,
        node: refused.node,
        began: refused.began,
        ended: refused.ended,
        operation: usize::MAX,
        step: 0,
    };
    let read = Read { at, is_majority: false, seen: Seen::String(Found::Fork) };
    keys.facts.iter().all(|(key, facts)| {
        let subject = Subject::new(cluster, key, facts, Duration::MAX);
        let case = Case::new(&subject, &read, LimitSet::ALL, usize::MAX);
        let string = &facts.string;
        let is_string = facts.elements.is_empty() && facts.unknown_since.is_none();
        let deletes: Vec<_> = case.earlier(&string.deletes).collect();
        let mut values =
            [&string.puts, &string.patches, &string.adds].into_iter().flat_map(|writes| case.earlier(writes));
        // The latest deletes suffice: an earlier one cannot have seen more than the last of its node.
        let latest = || deletes.iter().take(cluster.nodes.len()).filter(|delete| delete.is_acknowledged());
        is_string
            && subject.policy != crate::history::Policy::Siblings
            && deletes.iter().all(|delete| delete.at.ended < since)
            && values.all(|value| latest().any(|delete| case.saw(value, delete.at)))
    })
}
