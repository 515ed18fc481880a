//! NORES: a deleted value stays deleted.

use reknit::internals::model::Causality;

use super::facts::{Facts, Floor, KeyNo, VersionNo};
use super::rank::VersionRank;

/// A timestamp this far ahead of a later write comes from a wrong clock, in milliseconds. Nodes ignore such clocks.
const FAR_MILLIS: u64 = 60_000;

/// Returns the tombstone of `floor` if `found` is a value that it beats.
pub fn resurrected(facts: &Facts, found: Option<VersionNo>, floor: Floor) -> Option<VersionNo> {
    let found = found.filter(|&found| !facts.rank(found).tombstone)?;
    let beats = |tombstone: &VersionNo| facts.rank(found).loses_to(facts.rank(*tombstone));
    floor.tombstone.filter(|tombstone| beats(tombstone) && !follows_wrong_clock(facts, found, *tombstone))
}

/// Whether `found` was written after `other`, although `other` has a much later timestamp. A clock that was far ahead
/// wrote `other`. A node with a new disk may not know `other` when it writes `found`.
pub fn follows_wrong_clock(facts: &Facts, found: VersionNo, other: VersionNo) -> bool {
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
pub(super) fn beats_expired_write(facts: &Facts, key: KeyNo, found: VersionNo, other: VersionNo) -> bool {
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

/// Whether a read of `key` may return no value although `top` was stored. Either the value expires, or something may
/// have replaced it: a delete, a value that expires, or a write with unknown outcome.
pub fn may_be_hidden(facts: &Facts, key: KeyNo, top: VersionNo) -> bool {
    let known = facts.key(key);
    let beats_top = |other: VersionNo| !facts.rank(other).loses_to(facts.rank(top));
    known.submitted.undecided_hiders() > 0
        || facts.hides(top)
        || known.versions.iter().any(|&other| facts.hides(other) && beats_top(other))
}
