//! Turns and layers index their changes lane by lane, and only in the lanes that are read.
//!
//! Each table is a lane. [`Table::Partitions`] contains all other tables once more, and has a further lane for each of them. A read
//! of a partition's records then does not pay for indexes of its change log.

use std::ops::{Bound, Range as Numbers};

use crate::storage::partition::TABLE_AT;
use crate::storage::{Range, Table};

/// Number of lanes. That of [`Table::Partitions`] itself has the keys that name no table.
pub(super) const LANES: usize = FIRST_INNER + Table::Partitions as usize;
const FIRST_INNER: usize = Table::Partitions as usize + 1;

/// The way in which a flush stores a lane. It is part of the disk format.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum LaneKind {
    /// Always in the blocks of its table.
    Small,
    /// Also in runs.
    Scattered,
    /// Also in pieces.
    Large,
}

pub(super) fn kind(lane: usize) -> LaneKind {
    use Table::{Bodies, Chunks, Dots, GcCandidates, Log, Records, Versions};
    match Table::ALL[lane % FIRST_INNER] {
        Records | Dots | GcCandidates | Chunks | Versions | Log => LaneKind::Scattered,
        Bodies => LaneKind::Large,
        _ => LaneKind::Small,
    }
}

/// The lane of a row.
#[inline]
pub(super) fn of_row(table: Table, key: &[u8]) -> usize {
    match key.get(TABLE_AT) {
        Some(inner) if table == Table::Partitions && *inner < table as u8 => {
            FIRST_INNER + usize::from(*inner)
        }
        _ => table as usize,
    }
}

/// All lanes of a table.
pub(super) fn of_table(table: Table) -> Numbers<usize> {
    table as usize..if table == Table::Partitions { LANES } else { table as usize + 1 }
}

/// The lanes that may have rows in a range.
pub(super) fn of_range(table: Table, (from, to): Range<'_>) -> Numbers<usize> {
    let (Bound::Included(first) | Bound::Excluded(first)) = from else { return of_table(table) };
    let Some(head @ [partition @ .., inner]) = first.get(..=TABLE_AT) else { return of_table(table) };
    let is_in_one_lane = match to {
        Bound::Included(end) | Bound::Excluded(end) if end.starts_with(head) => true,
        Bound::Excluded([same @ .., next]) => same == partition && inner.checked_add(1) == Some(*next),
        _ => false,
    };
    let lane = of_row(table, first);
    if is_in_one_lane { lane..lane + 1 } else { of_table(table) }
}

#[cfg(test)]
#[path = "lane_tests.rs"]
mod tests;
