//! ORD: a disk replaces a version only by one that beats it, and all disks end with the greatest one.
//!
//! The check keeps no list of writes that were lost with a disk. Instead, it uses a [`Floor`] for each node and key: the greatest
//! version that was provably on the disk. When a disk is replaced, the floor of its node falls to what the disk holds now, and those
//! of the other nodes rise to what their disks hold. A version that was still in transit is expected again once a node has stored it.

use reknit::internals::model::Causality;

use super::dump::{Dump, is_probe};
use super::facts::{Facts, Floor, KeyNo, VersionNo};
use super::rank::VersionRank;

/// A timestamp this far ahead of a later write comes from a wrong clock, in milliseconds. Nodes ignore such clocks.
const FAR_MILLIS: u64 = 60_000;

/// Whether a node may hold nothing for now: it calls no key absent, and a version that beats `floor` is in its GC cut, so
/// all members have seen that one. The floor applies again once the node has caught up.
pub(crate) fn awaits_successor(facts: &Facts, key: KeyNo, floor: Floor, records: &Dump) -> bool {
    let is_successor = |&other: &VersionNo| {
        floor.top.is_some_and(|top| facts.rank(top).loses_to(facts.rank(other)))
            && records.collected.contains(facts.version(other).dot)
    };
    records.may_lack_keys && facts.key(key).versions.iter().any(is_successor)
}

/// The version of `floor`, if a disk with `found` has lost it.
pub fn regression(facts: &Facts, key: KeyNo, found: Option<VersionNo>, floor: Floor) -> Option<VersionNo> {
    let top = floor.top.filter(|&top| facts.is_below(found, top))?;
    let is_right = match found {
        None => loses_to_orphan(facts, key, top),
        Some(found) => {
            // A probe is a tombstone over nothing, and its stamp has no time: one that follows a collected one may rank lower.
            is_probe(&facts.key(key).key) && facts.rank(found).tombstone
                || follows_wrong_clock(facts, found, top)
                || beats_expired_write(facts, key, found, top)
        }
    };
    (!is_right && !facts.orphaned.contains(facts.version(top).dot)).then_some(top)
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

/// Whether `found` was written after `other`, although `other` has a much later timestamp. A clock that was far ahead
/// wrote `other`. A node with a new disk may not know `other` when it writes `found`.
fn follows_wrong_clock(facts: &Facts, found: VersionNo, other: VersionNo) -> bool {
    let is_far_from = |millis: u64| facts.rank(other).stamp.0 > millis + FAR_MILLIS;
    // A write over a corrupt record follows no timestamp that is far ahead of its node's clock. Later writes follow that write.
    let key = facts.version(other).key;
    let has_ignored = |write: VersionNo| {
        write > other && facts.clock_of_write.get(&write).is_some_and(|wall| is_far_from(wall.0))
    };
    let is_followed = |write: VersionNo| write == found || facts.rank(write).loses_to(facts.rank(found));
    let is_forgotten = facts.ever_corrupt.contains(&key)
        && facts.key(key).versions.iter().any(|&write| has_ignored(write) && is_followed(write));
    found > other && (is_far_from(facts.rank(found).stamp.0) || is_forgotten)
}

/// Whether `other` only keeps a write expired after a clock was set back, and `found` beats that write. Such a version is no
/// delete: it ranks with the write that it names. A real delete with the same timestamp may hide behind it, so `found`
/// must be that delete, or beat it.
fn beats_expired_write(facts: &Facts, key: KeyNo, found: VersionNo, other: VersionNo) -> bool {
    let expired_write = |number: VersionNo| {
        let content = facts.version(number).content.as_ref();
        let expiry =
            content.filter(|version| version.tombstone && matches!(version.causality, Causality::Cell(_)))?;
        facts.by_dot(expiry.vote_winner?)
    };
    let is_hidden_delete = |&number: &VersionNo| {
        let rank = facts.rank(number);
        let is_kept = number == found || rank.loses_to(facts.rank(found));
        rank.tombstone && rank.stamp == facts.rank(other).stamp && expired_write(number).is_none() && !is_kept
    };
    // No message may have shown the write itself, but such a version keeps its author.
    let rank_of = |write: VersionNo| VersionRank {
        author: facts.rank(write).author.or(facts.rank(other).author),
        ..*facts.rank(write)
    };
    expired_write(other).is_some_and(|write| rank_of(write).loses_to(facts.rank(found)))
        && !facts.key(key).versions.iter().any(is_hidden_delete)
}
