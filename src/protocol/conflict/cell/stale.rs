//! The parts of a cell that a resync checks one by one.
//!
//! A stale member may have changed a key that the others have deleted and garbage-collected. Its new version is unknown to
//! them, but contains the old value and the old increments. The resync removes these, and keeps the rest.

use super::join::join;
use super::state::{self, CellState};
use crate::model::cell::{RunningSum, Share, ShareId, ShareStart, WriteRank};
use crate::model::{Causality, Dot, DotSet, Origin, Policy, Stamp, Version, WallTime};
use crate::protocol::conflict::order;

/// Something that counts in the value of a key.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum CellPart {
    /// The value of this write.
    Value(WriteRank),
    /// The increments of a share up to here. The share began at this time.
    Increments(ShareId, RunningSum, WallTime),
    /// The folded sum, with the dot of its last increment.
    Folded(Dot),
}

/// The state of a part on one node.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum PartState {
    /// A version that a merge will weigh against it.
    Held,
    /// Only a version that has replaced it, and is about to be garbage-collected.
    Leaving,
    /// Nothing.
    Missing,
}

impl CellPart {
    /// The parts in the versions of a key.
    pub(crate) fn all(policy: Policy, versions: &[Version]) -> Vec<CellPart> {
        let mut parts = Vec::new();
        for cell in versions.iter().map(|version| state::cell_of(policy, version)) {
            parts.extend(cell.base.filter(|_| cell.has_value).map(CellPart::Value));
            parts.extend(cell.folded.map(|folded| CellPart::Folded(folded.dot)));
            for share in &cell.shares {
                let ends =
                    [share.added, share.delivered].into_iter().filter(|end| end.seq > share.void().seq);
                parts.extend(ends.map(|end| CellPart::Increments(share.id, end, share.began)));
            }
        }
        parts.retain(|part| part.dot().seq > 0);
        parts
    }

    /// The dot of its last operation.
    pub(crate) fn dot(&self) -> Dot {
        match *self {
            CellPart::Value(rank) => rank.dot,
            CellPart::Increments(id, end, _) => Dot { origin: id.origin, seq: end.seq },
            CellPart::Folded(dot) => dot,
        }
    }

    /// Any version that has replaced the part has this timestamp, or a later one.
    pub(crate) fn stamp(&self) -> Stamp {
        match *self {
            CellPart::Value(rank) => rank.stamp,
            CellPart::Increments(_, _, began) => Stamp::at(began),
            CellPart::Folded(_) => Stamp::default(),
        }
    }
}

/// The state of the value with this timestamp in these versions.
pub(crate) fn state_of_value(
    policy: Policy,
    versions: &[Version],
    collected: &DotSet,
    stamp: Stamp,
) -> PartState {
    let state_in = |version: &Version| {
        let base = state::cell_of(policy, version).base.filter(|base| base.stamp >= stamp)?;
        Some(
            collected.contains(version.dot)
                && (version.tombstone || version.expires_at.is_some() && base.stamp > stamp),
        )
    };
    part_state(versions.iter().filter_map(state_in))
}

/// The state of the increment with this dot in these versions.
pub(crate) fn state_of_increment(
    policy: Policy,
    versions: &[Version],
    collected: &DotSet,
    dot: Dot,
) -> PartState {
    let has_it = |share: &Share| has_begun(share, dot) && dot.seq <= share.added.seq;
    let state_in = |version: &Version| {
        let cell = state::cell_of(policy, version);
        let is_there = dot.origin.generation() < cell.below || cell.shares.iter().any(has_it);
        is_there.then(|| version.tombstone && collected.contains(version.dot))
    };
    part_state(versions.iter().filter_map(state_in))
}

/// Whether these versions have the increment with this dot under its lasting origin. No dot set shows that.
pub(crate) fn has_as_lasting(policy: Policy, versions: &[Version], dot: Dot) -> bool {
    let dot = Dot { origin: dot.origin.lasting(), ..dot };
    let has_it = |share: &Share| has_begun(share, dot) && dot.seq <= share.added.seq;
    versions.iter().any(|version| state::cell_of(policy, version).shares.iter().any(has_it))
}

/// Whether these versions have a cell that stays, and continues the increment or the change of the deadline with this dot.
///
/// A stale member then keeps its version until the cell arrives. Without it, the member would have seen the earlier increments
/// and hold none, which is how a resync recognizes deleted ones. It would also call the key absent.
pub(crate) fn is_continued(policy: Policy, versions: &[Version], collected: &DotSet, dot: Dot) -> bool {
    let has_touch = |share: &Share| has_begun(share, dot) && dot.seq <= share.touched;
    let staying = versions.iter().filter(|version| !version.tombstone || !collected.contains(version.dot));
    super::applies(policy, versions)
        && (state_of_increment(policy, versions, collected, dot) == PartState::Held
            || staying.filter_map(super::of).any(|cell| cell.shares.iter().any(has_touch)))
}

/// Whether a share belongs to the origin of this dot, and began no later.
fn has_begun(share: &Share, dot: Dot) -> bool {
    share.id.origin == dot.origin && share.id.start <= ShareStart::Seq(dot.seq)
}

/// `are_leaving` has an item for each version that has the part.
fn part_state(are_leaving: impl Iterator<Item = bool>) -> PartState {
    are_leaving.min().map_or(PartState::Missing, |is_leaving| {
        if is_leaving { PartState::Leaving } else { PartState::Held }
    })
}

/// Moves the increments of an origin to its [lasting](Origin::lasting) one. No other node may have received any of them, or
/// they would count twice. Two copies of a disk move them to the same place.
pub(crate) fn make_lasting(version: &mut Version, old: Origin) {
    let rename = |origin: Origin| if origin == old { origin.lasting() } else { origin };
    match &mut version.causality {
        Causality::Cell(cell) => {
            // An import may have brought the moved share. Two shares with one id would be malformed.
            if cell.shares.iter().all(|share| share.id.origin != old.lasting()) {
                cell.shares.iter_mut().for_each(|share| share.id.origin = rename(share.id.origin));
                cell.shares.sort_by_key(|share| share.id);
            }
        }
        Causality::Counter(counter) => {
            if counter.parts.keys().all(|id| id.origin != old.lasting()) {
                for (mut id, part) in std::mem::take(&mut counter.parts) {
                    id.origin = rename(id.origin);
                    counter.parts.insert(id, part);
                }
            }
        }
        Causality::None
        | Causality::Replaces(_)
        | Causality::Succeeds(_)
        | Causality::Transaction(_)
        | Causality::After(_)
        | Causality::Side(_)
        | Causality::Majority(_)
        | Causality::Together(_) => {}
    }
}

/// The versions of a key as one, after [`make_lasting`]. It still needs a dot of its own. `None` if the origin has no share.
pub(crate) fn with_lasting(
    policy: Policy,
    versions: &[Version],
    now: WallTime,
    old: Origin,
) -> Option<Version> {
    let state = join(policy, versions, now);
    state.cell.shares.iter().find(|share| share.id.origin == old)?;
    let mut version = state.into_version(order::greatest(versions)?);
    make_lasting(&mut version, old);
    Some(version)
}

/// The versions of a key as one, without a part. It still needs a dot of its own. `None` if the part does not count any more.
pub(crate) fn without(
    policy: Policy,
    versions: &[Version],
    now: WallTime,
    part: CellPart,
) -> Option<Version> {
    let mut state = join(policy, versions, now);
    let CellState { cell, value, .. } = &mut state;
    match part {
        CellPart::Value(rank) => {
            value.take_if(|_| cell.base == Some(rank))?;
            cell.base = Some(WriteRank { tombstone: true, ..rank });
        }
        CellPart::Increments(id, end, _) => {
            let share = cell.shares.iter_mut().find(|share| share.id == id)?;
            if end.seq <= share.removed.seq || end.seq > share.added.seq {
                return None;
            }
            (share.removed, share.is_closed) = (end, true);
        }
        CellPart::Folded(dot) => {
            cell.folded.take_if(|folded| folded.dot == dot)?;
        }
    }
    Some(state.into_version(order::greatest(versions)?))
}
