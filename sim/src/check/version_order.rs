//! ORD: a node replaces a version only by one that beats it, and all nodes end with the greatest one.

use super::dump::{Dump, is_probe};
use super::facts::{Facts, Floor, KeyNo, NodeNo, VersionNo};
use super::{durability, no_resurrection, promises};

/// A version that a node must hold, but does not hold.
pub struct Regression {
    /// Code of the violated promise: NORES, DUR or ORD.
    pub code: &'static str,
    /// The expected version. A version that beats it would also be accepted.
    pub missing: VersionNo,
}

/// Whether a node may hold nothing for now: it calls no key absent, and a version that beats `floor` is in its GC cut, so
/// all members have seen that one. The floor applies again once the node has caught up.
pub(crate) fn awaits_successor(facts: &Facts, key: KeyNo, floor: Floor, records: &Dump) -> bool {
    let is_successor = |&other: &VersionNo| {
        floor.top.is_some_and(|top| facts.rank(top).loses_to(facts.rank(other)))
            && records.collected.contains(facts.version(other).dot)
    };
    records.may_lack_keys && facts.key(key).versions.iter().any(is_successor)
}

/// Checks that `found` is `floor` or a version that beats it, and names the gravest violation.
///
/// From most to least serious: a deleted value that returned (NORES), the loss of an acknowledged write (DUR), and
/// any other return to an older version (ORD). With `writer`, only writes that this node acknowledged count for DUR.
/// If `found` is `None`, DUR considers the writes of all nodes, because replacing a version never leaves a key empty.
pub fn regression(
    facts: &Facts,
    key: KeyNo,
    found: Option<VersionNo>,
    floor: Floor,
    writer: Option<NodeNo>,
) -> Option<Regression> {
    let top = floor.top.filter(|&top| facts.is_below(found, top))?;
    // A probe is a tombstone over nothing, and its stamp has no time: one that follows a collected one may rank lower.
    if is_probe(&facts.key(key).key) && found.is_some_and(|found| facts.rank(found).tombstone) {
        return None;
    }
    if found.is_some_and(|found| no_resurrection::follows_wrong_clock(facts, found, top)) {
        return None;
    }
    if found.is_some_and(|found| no_resurrection::beats_expired_write(facts, key, found, top)) {
        return None;
    }
    if let Some(tombstone) = no_resurrection::resurrected(facts, found, floor) {
        return Some(Regression { code: promises::NORES, missing: tombstone });
    }
    if facts.orphaned.contains(facts.version(top).dot) || found.is_none() && loses_to_orphan(facts, key, top)
    {
        return None;
    }
    if let Some(write) = durability::lost_write(facts, key, found, top, writer.filter(|_| found.is_some())) {
        return Some(Regression { code: promises::DUR, missing: write });
    }
    Some(Regression { code: promises::ORD, missing: top })
}

/// Whether a key without a value owes none, because its floor went with an orphaned write. An older version that was collected
/// then says nothing.
pub(crate) fn is_left_by_orphan(facts: &Facts, key: KeyNo, held: Option<VersionNo>, floor: Floor) -> bool {
    let is_gone = |top| facts.orphaned.contains(facts.version(top).dot) || loses_to_orphan(facts, key, top);
    held.is_none_or(|held| facts.rank(held).tombstone) && floor.top.is_some_and(is_gone)
}

/// Whether a resync has orphaned a later write of the key. Its node had replaced `version` by it, so nothing is left of either.
fn loses_to_orphan(facts: &Facts, key: KeyNo, version: VersionNo) -> bool {
    facts.key(key).versions.iter().any(|&later| {
        let may_be_orphaned =
            facts.orphaned.contains(facts.version(later).dot) || !facts.unread_orphans.is_empty();
        may_be_orphaned && facts.rank(version).loses_to(facts.rank(later))
    })
}
