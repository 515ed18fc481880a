//! Markers: the versions with which a node drops a value that no client has deleted.
//!
//! A marker is the cell of that value, without its bytes. It adds no operation, so it replaces only the versions that its writer
//! saw. Any other write, increment or renewal includes the marker, and wins. The markers of several nodes merge into one.

use super::join::join;
use crate::model::{Causality, Dot, Policy, Version, WallTime};

/// The marker of a row at time `now`. A value that still lives is evicted: its life ends just after its last write.
pub(crate) fn marker(
    policy: Policy,
    versions: &[Version],
    now: WallTime,
    dot: Dot,
    author_joined: WallTime,
) -> Version {
    let mut seen = super::joined(policy, versions, now.0).expect("a dropped row has versions").into_owned();
    let mut end = now;
    if seen.is_live_at(now.0) {
        end = WallTime(seen.stamp.millis + 1).max(super::of(&seen).map_or(WallTime(0), |cell| cell.ended));
        seen.expires_at = Some(end);
        if let Causality::Cell(cell) = &mut seen.causality {
            cell.has_lifetime = true;
        }
    }
    let ended = join(policy, std::slice::from_ref(&seen), end).into_version(&seen);
    debug_assert!(ended.tombstone, "a marker has no value");
    Version { dot, author_joined, vote_winner: seen.vote_winner.or(Some(seen.dot)), ..ended }
}

/// The time at which a written value ended, if only its markers are left. Nobody has deleted it.
pub(crate) fn dropped_at(versions: &[Version]) -> Option<WallTime> {
    let end = |version: &Version| {
        let cell = super::of(version).filter(|_| version.tombstone)?;
        cell.base.is_some_and(|base| !base.tombstone).then_some(cell.ended)
    };
    versions.iter().map(end).reduce(|one, other| Some(one?.max(other?)))?
}

/// Whether a row has only markers, and its value was evicted before its deadline.
pub(crate) fn is_evicted(versions: &[Version]) -> bool {
    dropped_at(versions).is_some_and(|end| versions.iter().any(|marker| end.0 <= marker.stamp.millis + 1))
}
