//! A cell together with its value and deadline, and its conversion from and to versions.

use std::borrow::Cow;
use std::cmp::Reverse;

use bytes::Bytes;

use crate::model::cell::{FoldedSum, RunningSum, Share, ShareId, ShareStart, WriteRank};
use crate::model::{Amount, Causality, Cell, Counter, Dot, Origin, Policy, Version, WallTime};
use crate::protocol::conflict::counter;

/// The deadline of a key that a client wants to keep.
pub(super) const NEVER: WallTime = WallTime(u64::MAX);

/// The state of a key. [`CellState::into_version`] derives the cell's `has_value` and `has_lifetime` from the other fields.
#[derive(Debug, Default)]
pub(super) struct CellState {
    pub cell: Cell,
    /// The value of the cell's base, without increments.
    pub value: Option<BaseValue>,
    /// The deadline, or [`NEVER`]. `None` if no client has chosen one: the key does not expire, but any deadline wins.
    pub deadline: Option<WallTime>,
}

/// A value that a client has written.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) struct BaseValue {
    pub bytes: Bytes,
    pub content_type: String,
}

impl CellState {
    /// The state in a version of any kind.
    pub fn of(policy: Policy, version: &Version) -> CellState {
        let cell = cell_of(policy, version).into_owned();
        let value = cell.has_value.then(|| BaseValue {
            bytes: cell
                .sum()
                .map_or_else(|| version.value.clone(), |sum| plus(&version.value, Amount::default() - sum)),
            content_type: version.content_type.clone(),
        });
        let deadline = cell.has_lifetime.then(|| version.expires_at.unwrap_or(NEVER));
        CellState { cell, value, deadline }
    }

    /// Whether the key exists, unless its deadline has passed.
    pub fn is_live(&self) -> bool {
        self.value.is_some() || self.cell.sum().is_some()
    }

    /// The bytes that a read shows. A value that is no number hides the increments.
    pub fn shown(&self) -> Option<Bytes> {
        match (&self.value, self.cell.sum()) {
            (Some(value), Some(sum)) => Some(plus(&value.bytes, sum)),
            (Some(value), None) => Some(value.bytes.clone()),
            (None, sum) => sum.map(|sum| sum.to_string().into()),
        }
    }

    /// The version with this state, and with the timestamp, dot and author of `named`.
    pub fn into_version(self, named: &Version) -> Version {
        let shown = self.shown();
        let deadline = self.deadline.filter(|_| shown.is_some());
        let cell = Cell { has_value: self.value.is_some(), has_lifetime: deadline.is_some(), ..self.cell };
        let content_type = match self.value {
            Some(value) => value.content_type,
            None if shown.is_some() => counter::MEDIA_TYPE.to_owned(),
            None => String::new(),
        };
        Version {
            stamp: named.stamp,
            dot: named.dot,
            author_joined: named.author_joined,
            causality: Causality::Cell(Box::new(cell)),
            votes: 0,
            vote_winner: None,
            tombstone: shown.is_none(),
            expires_at: deadline.filter(|deadline| *deadline != NEVER),
            content_type,
            value: shown.unwrap_or_default(),
        }
    }
}

/// Adds to a number. Any other value stays as it is.
fn plus(value: &Bytes, sum: Amount) -> Bytes {
    Amount::parse(value).map_or_else(|| value.clone(), |number| (number + sum).to_string().into())
}

/// The place of a write in the order of versions.
pub(super) fn rank(version: &Version) -> WriteRank {
    let Version { stamp, tombstone, votes, author_joined, dot, .. } = *version;
    WriteRank { stamp, tombstone, votes, author_joined: Reverse(author_joined), dot }
}

/// The cell that a version of any kind stands for.
pub(super) fn cell_of(policy: Policy, version: &Version) -> Cow<'_, Cell> {
    match super::of(version) {
        Some(cell) => Cow::Borrowed(cell),
        None if policy == Policy::Counter => Cow::Owned(of_counter(&counter::state(version), version)),
        None => Cow::Owned(Cell {
            base: Some(rank(version)),
            has_value: !version.tombstone,
            has_lifetime: !version.tombstone,
            since: WallTime(version.stamp.millis),
            ..Cell::default()
        }),
    }
}

/// The cell of a counter from before cluster level 3. Its reset becomes a delete, and its parts become shares.
fn of_counter(counter: &Counter, version: &Version) -> Cell {
    let Counter { reset, retired, .. } = *counter;
    // The counter does not tell when each part last changed, or which one set the deadline.
    let at = WallTime(version.stamp.millis)
        .min(version.expires_at.map_or(NEVER, |at| WallTime(at.0.saturating_sub(1))));
    let shares = counter.parts.iter().map(|(id, part)| Share {
        at,
        touched: part.seq,
        added: RunningSum { seq: part.seq, sum: part.sum.into() },
        ..Share::new(
            ShareId { origin: id.origin, start: ShareStart::Part(id.began) },
            WallTime(id.began.millis),
        )
    });
    let nobody = Dot { origin: Origin(0), seq: 0 };
    let stamp = reset.min(version.stamp);
    let base = WriteRank { stamp, tombstone: true, votes: 0, author_joined: Reverse(NEVER), dot: nobody };
    let folded = FoldedSum { at: WallTime(retired.began.millis), dot: nobody, sum: retired.sum.into() };
    let mut cell = Cell {
        base: Some(base),
        has_lifetime: version.expires_at.is_some(),
        is_counted: true,
        reset,
        below: retired.below,
        folded: (retired.below > 0 && retired.began >= reset).then_some(folded),
        ..Cell::default()
    };
    cell.shares = shares.filter(|share| !cell.has_dropped(share.id)).collect();
    let starts = cell.shares.iter().map(|share| share.began).chain(cell.folded.map(|folded| folded.at));
    cell.since = starts.min().unwrap_or(at);
    cell
}

/// Replaces the shares of all generations below this one by their sum. Every member has seen all their operations.
pub(super) fn fold(cell: &mut Cell, below: u32) {
    let old = cell.shares.partition_point(|share| share.id.origin.generation() < below);
    if old == 0 {
        return;
    }
    let live = cell.shares.drain(..old).filter(Share::is_live).map(|share| FoldedSum {
        at: share.at,
        dot: Dot { origin: share.id.origin, seq: share.added.seq },
        sum: share.sum(),
    });
    let add = |a: FoldedSum, b: FoldedSum| FoldedSum { sum: a.sum + b.sum, ..a.max(b) };
    cell.folded = live.chain(cell.folded).reduce(add);
    cell.below = below;
}
