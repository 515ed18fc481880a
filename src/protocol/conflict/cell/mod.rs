//! Increments and changes of the deadline, under the policies `lww` and `counter`.
//!
//! Such an operation writes a version with a [`Cell`]: the whole state of the key as its writer knew it, with the writer's
//! own change. A merge drops each version that another one includes. A read shows the join of those that are left, and the
//! next write replaces them by one. This is a state-based counter (Shapiro et al. 2011) with a share for each process.
//!
//! - Writes of the whole value follow the order of versions. Each replaces only the increments that it has seen.
//! - A change of the deadline ranks with the write that it extends. Of concurrent changes, the longest life wins.
//! - A deadline ends the value and all increments before it.
//!
//! A plain version counts as a cell that has only its value. Writes stay plain until their key is incremented.
//!
//! The shares of retired origins are folded into one sum. The collector joins a row before it removes it.

mod join;
mod marker;
pub(crate) mod stale;
mod state;
mod write;

use std::borrow::Cow;

use xxhash_rust::xxh3::xxh3_64;

use crate::model::cell::Share;
use crate::model::{Causality, Cell, Dot, Origin, Policy, Stamp, Version, WallTime};
use crate::protocol::conflict::order;
pub(crate) use marker::{
    dropped_at, evicted_element, is_evicted, is_evicted_element, mark_write_of, marker, with_lifetime,
};
pub(crate) use write::{CellWriter, is_written, refuse, write};

/// Maximum number of shares of a valid cell.
const SHARES_MAX: usize = 1 << 14;

/// The cell of a version, if it has one.
pub(crate) fn of(version: &Version) -> Option<&Cell> {
    match &version.causality {
        Causality::Cell(cell) => Some(cell),
        _ => None,
    }
}

/// Whether the rules of cells decide about these versions of a key.
pub(crate) fn applies<'a>(policy: Policy, versions: impl IntoIterator<Item = &'a Version>) -> bool {
    has_cells(policy) && versions.into_iter().any(|version| of(version).is_some())
}

/// Whether keys of this policy can have cells.
pub(crate) fn has_cells(policy: Policy) -> bool {
    matches!(policy, Policy::Lww | Policy::Counter)
}

/// Merges versions: keeps those that no other one includes. Of equal cells, the greatest version stays.
pub(crate) fn merge(policy: Policy, ours: &[Version], theirs: &[Version]) -> Vec<Version> {
    let mut all: Vec<(Cow<'_, Cell>, &Version)> = Vec::new();
    for version in ours.iter().chain(theirs) {
        let new = state::cell_of(policy, version);
        let makes_redundant = |(old, held): &(Cow<'_, Cell>, &Version)| {
            old.includes(&new) && !(new.includes(old) && order::beats(version, held))
        };
        if !all.iter().any(makes_redundant) {
            all.retain(|(old, _)| !new.includes(old));
            all.push((new, version));
        }
    }
    let mut kept: Vec<Version> = all.into_iter().map(|(_, version)| version.clone()).collect();
    kept.sort_by_key(|version| version.dot);
    // Only a faulty disk or import gives one dot to two versions.
    kept.dedup_by_key(|version| version.dot);
    kept
}

/// The versions of a key as one, at hybrid time `millis`. It has the timestamp and the dot of the greatest.
pub(crate) fn joined(policy: Policy, versions: &[Version], millis: u64) -> Option<Cow<'_, Version>> {
    let greatest = order::greatest(versions)?;
    if versions.len() == 1 {
        return Some(Cow::Borrowed(greatest));
    }
    let mut version = join::join(policy, versions, WallTime(millis)).into_version(greatest);
    // The tag follows from this dot, and has to change with the value.
    let mut name = greatest.vote_winner.unwrap_or(greatest.dot);
    if version.value != greatest.value {
        name.origin = Origin(name.origin.0 ^ xxh3_64(&version.value));
    }
    version.vote_winner = Some(name);
    Some(Cow::Owned(version))
}

/// The cell that a version of any kind stands for, and its value without the increments.
pub(crate) fn with_base_value(policy: Policy, version: &Version) -> (Cell, Option<bytes::Bytes>) {
    let state::CellState { cell, value, .. } = state::CellState::of(policy, version);
    (cell, value.map(|value| value.bytes))
}

/// The time of the latest write or increment that counts in a version.
pub(crate) fn last_change(version: &Version) -> Option<u64> {
    let Some(cell) = of(version) else { return Some(version.stamp.millis) };
    let increments = cell.shares.iter().filter(|share| share.is_live()).map(|share| share.at.0);
    let written = cell.base.filter(|_| cell.has_value).map(|base| base.stamp.millis);
    increments.chain(cell.folded.map(|folded| folded.at.0)).chain(written).max()
}

/// Whether a node can have written a version with this cell.
pub(crate) fn is_well_formed(cell: &Cell, version: &Version) -> bool {
    let is_valid = |share: &Share| {
        share.added.seq.max(share.touched) <= Dot::SEQ_MAX
            && share.void().max(share.delivered).seq <= share.added.seq
            && (cell.is_counted || share.added.seq == 0)
            && !cell.has_dropped(share.id)
    };
    cell.shares.len() <= SHARES_MAX
        && cell.shares.is_sorted_by(|a, b| a.id < b.id)
        && cell.shares.iter().all(is_valid)
        && cell.base.is_none_or(|base| base.stamp <= version.stamp)
        && cell.reset.millis <= Stamp::MILLIS_MAX
        && (cell.is_counted || cell.folded.is_none())
        && (!cell.has_value || cell.has_lifetime && cell.base.is_some_and(|base| !base.tombstone))
        && (cell.has_lifetime || version.expires_at.is_none())
        && version.tombstone == (!cell.has_value && cell.sum().is_none())
        && (cell.has_value || cell.sum().is_none_or(|sum| version.value == sum.to_string()))
}

#[cfg(test)]
mod tests;
