//! Markers: the versions with which a node drops a value that no client has deleted.
//!
//! A marker is the cell of that value, without its bytes. It adds no operation, so it replaces only the versions that its writer
//! saw. Any other write, increment or renewal includes the marker, and wins. The markers of several nodes merge into one.
//!
//! An element has no deadline of its own, so its marker names that of its collection. A node that knows a later one answers with the value.

use super::join::join;
use super::state::cell_of;
use crate::model::{Causality, Cell, Dot, Policy, Version, WallTime};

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
        seen = with_lifetime(seen);
    }
    let ended = join(policy, std::slice::from_ref(&seen), end).into_version(&seen);
    debug_assert!(ended.tombstone, "a marker has no value");
    Version { dot, author_joined, vote_winner: seen.vote_winner.or(Some(seen.dot)), ..ended }
}

/// The marker of an element that is evicted before the `deadline` of its collection. It is from an earlier time than the end that it names.
pub(crate) fn evicted_element(
    policy: Policy,
    versions: &[Version],
    deadline: WallTime,
    dot: Dot,
    author_joined: WallTime,
) -> Version {
    let mut seen = super::joined(policy, versions, 0).expect("an evicted row has versions").into_owned();
    seen.expires_at = Some(deadline);
    let mut ended = marker(policy, &[with_lifetime(seen)], deadline, dot, author_joined);
    if let Causality::Cell(cell) = &mut ended.causality {
        cell.since = WallTime(0);
    }
    ended
}

/// The same version, but its cell says that a client has chosen its deadline, or has asked for none.
///
/// Each cell of an element says so. Its increments then outlive a concurrent marker, as those of a string with a deadline do.
pub(crate) fn with_lifetime(mut version: Version) -> Version {
    if let Causality::Cell(cell) = &mut version.causality {
        cell.has_lifetime = !version.tombstone;
    }
    version
}

/// The time at which a value ended, if only its markers are left. Nobody has deleted it.
pub(crate) fn dropped_at(versions: &[Version]) -> Option<WallTime> {
    let end = |version: &Version| {
        let cell = super::of(version).filter(|_| version.tombstone)?;
        (was_written(cell) || is_early(cell)).then_some(cell.ended)
    };
    versions.iter().map(end).reduce(|one, other| Some(one?.max(other?)))?
}

/// Whether a row has only markers of an [evicted element](evicted_element).
pub(crate) fn is_evicted_element(versions: &[Version]) -> bool {
    let is_marker = |version: &Version| version.tombstone && super::of(version).is_some_and(is_early);
    !versions.is_empty() && versions.iter().all(is_marker)
}

/// Whether markers stand for the same write of the whole value as one of these versions. An earlier one stays replaced.
pub(crate) fn mark_write_of(policy: Policy, markers: &[Version], versions: &[Version]) -> bool {
    let base = |version: &Version| cell_of(policy, version).base;
    versions.iter().any(|old| markers.iter().all(|marker| base(marker) == base(old)))
}

fn was_written(cell: &Cell) -> bool {
    cell.base.is_some_and(|base| !base.tombstone)
}

/// Whether a cell names an end that had not come. A delete has nothing that could return.
fn is_early(cell: &Cell) -> bool {
    let has_hidden_sum = || cell.shares.iter().any(|share| share.expired > share.removed);
    cell.since < cell.ended && (was_written(cell) || has_hidden_sum())
}

/// Whether a row has only markers, and its value was evicted before its deadline.
pub(crate) fn is_evicted(versions: &[Version]) -> bool {
    let follows_write = |end: WallTime| versions.iter().any(|marker| end.0 <= marker.stamp.millis + 1);
    dropped_at(versions).is_some_and(follows_write) || is_evicted_element(versions)
}
