//! Chooses the implementation of a key's conflict policy for writes and merges.
//!
//! Last writer wins needs only [`order`](super::order), so the replica calls this module for the other
//! policies only.

use crate::model::{Causality, Dot, DotSet, EditKind, Key, Policy, Stamp, Version};
use crate::protocol::conflict::key_state::KeyState;
use crate::protocol::conflict::siblings::Saw;
use crate::protocol::conflict::{cell, counter, history, order, siblings};

/// Adds causal metadata to a new version: the versions that its writer had seen.
pub fn link(policy: Policy, key: KeyState<'_>, saw: &Saw, kind: EditKind, version: Version) -> Version {
    match policy {
        Policy::Lww | Policy::Counter => version,
        Policy::Siblings => siblings::link(key, saw, version),
        Policy::History(_) => history::link(key.versions, key.known, kind, version),
    }
}

/// The causal metadata by which a plain value or a sibling replaces `old`, and no concurrent version.
pub(crate) fn replacing(policy: Policy, old: &Version) -> Causality {
    if policy != Policy::Siblings {
        return Causality::None;
    }
    let mut dots = siblings::replaces(old);
    dots.insert(old.dot);
    Causality::Replaces(dots)
}

/// Whether a version can expire while its key has a later one that does not replace it.
pub(crate) fn expires_beside_later(policy: Policy, version: &Version) -> bool {
    policy == Policy::Siblings && version.expires_at.is_some()
}

/// Merges new versions with those that a node has. The result is in dot order.
pub fn merge(policy: Policy, held: &[Version], new: &[Version]) -> Vec<Version> {
    if cell::applies(policy, held.iter().chain(new)) {
        return cell::merge(policy, held, new);
    }
    match policy {
        Policy::Lww => {
            held.iter().chain(new).max_by(|a, b| order::compare(a, b)).cloned().into_iter().collect()
        }
        Policy::Siblings => siblings::merge(held, new),
        Policy::Counter => counter::merge(held, new),
        Policy::History(_) => history::merge(held, new),
    }
}

/// The events that a merge causes: concurrent values, forks, and branches that reads do not show. Each is a
/// name and a text for the log.
pub fn events(
    policy: Policy,
    key: &Key,
    held: &[Version],
    merged: &[Version],
) -> Vec<(&'static str, String)> {
    match policy {
        Policy::Lww | Policy::Counter => Vec::new(),
        Policy::Siblings => siblings::event(key, held, merged).into_iter().collect(),
        Policy::History(strategy) => history::events(strategy, key, held, merged),
    }
}

/// The dots of those `versions` that may already have been truncated, because they are ancestors of a checkpoint in
/// `versions`.
pub fn truncated(policy: Policy, versions: &[Version]) -> DotSet {
    match policy {
        Policy::Lww | Policy::Siblings | Policy::Counter => DotSet::default(),
        Policy::History(_) => history::past(versions).into_iter().collect(),
    }
}

/// Whether a node that stores `versions` accounts for a peer's version: it stores the same version, or a later merge
/// will decide whether that version stays. `has_seen` tells whether the node has ever seen it.
pub fn accounts_for(policy: Policy, has_seen: bool, versions: &[Version], dot: Dot, stamp: Stamp) -> bool {
    let is_stored = versions.iter().any(|version| version.dot == dot);
    match policy {
        Policy::Lww => is_stored || versions.iter().any(|version| written_at(version) >= Some(stamp)),
        Policy::Siblings | Policy::Counter => is_stored,
        Policy::History(_) => !has_seen || history::knows(versions, dot),
    }
}

/// Whether writes stop naming a replaced version once it is in a GC cut, so that no merge can remove it any more.
pub(crate) fn may_forget(policy: Policy) -> bool {
    policy == Policy::Siblings
}

/// The timestamp of the last write or delete of the whole value that a version knows.
fn written_at(version: &Version) -> Option<Stamp> {
    cell::of(version).map_or(Some(version.stamp), |cell| cell.base.map(|base| base.stamp))
}

/// Whether a peer's version seems newer than all deletes of its key that were garbage-collected. It does if it beats a
/// version of this node: a later delete would have removed that one. Under `lww`, a tombstone proves nothing, because it may
/// have arrived after the collection. `replaces` contains the dots that the peer's version replaces.
pub fn outlives_deletes(policy: Policy, versions: &[Version], stamp: Stamp, replaces: &DotSet) -> bool {
    versions.iter().any(|version| match policy {
        Policy::Lww if version.tombstone => false,
        Policy::Lww | Policy::Counter => written_at(version).is_some_and(|written| written < stamp),
        Policy::Siblings => replaces.contains(version.dot),
        Policy::History(_) => false,
    })
}

/// Whether a peer's version loses to a version that this node is about to remove: a tombstone, or a value with a
/// deadline, whose dot is already in a GC cut. The peer may never receive the winning version.
pub fn loses_to_collected(
    policy: Policy,
    versions: &[Version],
    collected: &DotSet,
    dot: Dot,
    stamp: Stamp,
) -> bool {
    let is_leaving = |version: &Version| {
        (version.tombstone || version.expires_at.is_some()) && collected.contains(version.dot)
    };
    let beats = |version: &Version| {
        // A cell replaces the value that it has copied.
        let wins_tie = version.tombstone || cell::of(version).is_some();
        version.dot != dot && (written_at(version), wins_tie) > (Some(stamp), false)
    };
    policy == Policy::Lww && versions.iter().any(|version| beats(version) && is_leaving(version))
}
