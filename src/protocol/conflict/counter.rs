//! Counters that nodes have written below cluster level 3. They are still read and merged, and a write turns one into a cell.
//!
//! Each version contains the whole state of the counter, as its writer knew it, with the writer's own change. A merge
//! drops every version whose state another version includes. The value of a key is the join of all versions that are
//! left, and the next write replaces them by one. This is a state-based counter (Shapiro et al. 2011) with a part for
//! each process, and with resets.
//!
//! A write or delete of the whole value undoes all increments that began before it, also those on nodes that had not
//! seen it yet. A value other than zero also undoes those that began with its own timestamp.

use crate::model::{Causality, Counter, Deadline, Dot, Part, PartId, Refusal, Stamp, Version};
use crate::protocol::conflict::change::Change;
use crate::protocol::conflict::order;

/// The media type of a counter's value.
pub(super) const MEDIA_TYPE: &str = "application/json";
/// Maximum number of parts of a valid counter. There is one for each process that has added something, until its
/// origin is retired.
const PARTS_MAX: usize = 1 << 14;

/// The state in a version. A version that was written before its key got this policy counts as a write of its value.
pub(super) fn state(version: &Version) -> Counter {
    match &version.causality {
        Causality::Counter(counter) => (**counter).clone(),
        _ => {
            let mut counter = Counter { reset: version.stamp, ..Counter::default() };
            counter.deadline = Deadline { set: version.stamp, at: version.expires_at };
            if !version.tombstone {
                let id = PartId { origin: version.dot.origin, began: version.stamp };
                counter
                    .parts
                    .insert(id, Part { seq: version.dot.seq, sum: number(&version.value).unwrap_or(0) });
            }
            counter
        }
    }
}

pub(super) fn number(value: &[u8]) -> Option<i64> {
    std::str::from_utf8(value).ok()?.trim().parse().ok()
}

fn join<'a>(versions: impl IntoIterator<Item = &'a Version>) -> Counter {
    let states: Vec<Counter> = versions.into_iter().map(state).collect();
    let mut all = Counter::default();
    states.iter().for_each(|state| all.join(state));
    break_tie(&mut all, &states);
    all
}

/// Of values that were written with one timestamp, keeps that of the greatest origin. Zero loses to any other value.
///
/// The other parts with this timestamp get a later state with the sum zero, which every release prefers in a join.
fn break_tie(all: &mut Counter, states: &[Counter]) {
    let reset = all.reset;
    let is_tied = |id: &PartId, part: &Part| id.began == reset && part.sum != 0;
    let written = |state: &Counter| -> Vec<PartId> {
        state.parts.iter().filter(|(id, part)| is_tied(id, part)).map(|(id, _)| *id).collect()
    };
    let winner = states.iter().filter(|state| state.reset == reset).map(written).max();
    let Some(winner) = winner.filter(|ids| !ids.is_empty()) else { return };
    for (id, part) in &mut all.parts {
        if is_tied(id, part) && winner.binary_search(id).is_err() {
            *part = Part { seq: (part.seq + 1).min(Dot::SEQ_MAX), sum: 0 };
        }
    }
}

/// Merges versions: keeps those whose state no other version includes. Of equal states, the greatest version stays.
pub fn merge(ours: &[Version], theirs: &[Version]) -> Vec<Version> {
    let mut all: Vec<(Counter, &Version)> = Vec::new();
    for version in ours.iter().chain(theirs) {
        let new = state(version);
        let includes = |old: &(Counter, &Version)| {
            old.0.includes(&new) && (old.0 != new || !order::beats(version, old.1))
        };
        if !all.iter().any(includes) {
            all.retain(|(old, _)| !new.includes(old));
            all.push((new, version));
        }
    }
    let mut kept: Vec<Version> = all.into_iter().map(|(_, version)| version.clone()).collect();
    kept.sort_by_key(|version| version.dot);
    kept
}

/// The version that a read shows: the only one, or the join of all.
pub fn joined(versions: &[Version]) -> Option<Version> {
    let greatest = order::greatest(versions)?;
    Some(if versions.len() == 1 { greatest.clone() } else { with_state(join(versions), greatest.clone()) })
}

/// Replaces the state of a version.
pub fn with_state(counter: Counter, version: Version) -> Version {
    let is_live = counter.is_live();
    Version {
        tombstone: !is_live,
        expires_at: counter.deadline.at.filter(|_| is_live),
        content_type: if is_live { MEDIA_TYPE.to_owned() } else { String::new() },
        value: if is_live { counter.sum().to_string().into() } else { bytes::Bytes::new() },
        causality: Causality::Counter(Box::new(counter)),
        votes: 0,
        vote_winner: None,
        ..version
    }
}

/// Refuses a value that a counter cannot have.
pub fn refuse(change: &Change) -> Option<Refusal> {
    let is_no_number = matches!(change, Change::Value { value, .. } if number(value).is_none());
    is_no_number.then(|| Refusal::Policy("a key of policy counter stores whole numbers only".into()))
}

/// Whether a node can have written a version with this state.
pub fn is_well_formed(counter: &Counter, version: &Version) -> bool {
    let is_valid = |stamp: Stamp| stamp.millis <= Stamp::MILLIS_MAX;
    counter.parts.len() <= PARTS_MAX
        && [counter.reset, counter.deadline.set, counter.retired.began].into_iter().all(is_valid)
        && counter.parts.iter().all(|(id, part)| is_valid(id.began) && part.seq <= Dot::SEQ_MAX)
        && version.tombstone != counter.is_live()
        && (version.tombstone || version.value == counter.sum().to_string())
}

#[cfg(test)]
#[path = "counter_writer_tests.rs"]
pub(crate) mod old_writer;

#[cfg(test)]
#[path = "counter_tests.rs"]
mod tests;
