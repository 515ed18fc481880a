//! The rows of one table of a layer in key order, for scans.
//!
//! New rows are sorted in groups, the *runs*. Runs of similar size are merged, as in a log-structured merge tree. A run
//! never changes, so readers need no lock. Unlike a search tree, merging reads and writes memory in sequence.

use std::cmp::Ordering;
use std::ops::{Bound, RangeBounds};
use std::sync::Arc;

use itertools::Itertools;

use crate::storage::Range;

/// New rows become a run once there are this many. Until then, each scan sorts them itself.
const UNSORTED_ROWS_MAX: u32 = 256;
/// Runs are merged up to this size. It bounds the time that one turn spends on merging.
const MERGED_ROWS_MAX: usize = 1 << 15;

/// The sorted runs of the rows with the numbers `0..rows`. Functions take `key_of`, which returns the key of a row.
#[derive(Debug, Default)]
pub struct SortedRuns {
    runs: Vec<Arc<Vec<SortedRow>>>,
    rows: u32,
}

#[derive(Clone, Copy, Debug)]
struct SortedRow {
    head: KeyStart,
    row: u32,
}

/// The first bytes of a key, padded with zeros. They decide most comparisons without a look at the key itself.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
struct KeyStart(u64, u64, u64);

impl SortedRuns {
    /// Returns runs with the rows `0..rows`, unless too few of them are new.
    pub fn extended<'a>(&self, rows: u32, key_of: impl Fn(u32) -> &'a [u8] + Copy) -> Option<SortedRuns> {
        if rows - self.rows < UNSORTED_ROWS_MAX {
            return None;
        }
        let mut runs = self.runs.clone();
        let mut run = sort(self.rows..rows, key_of);
        while let Some(last) =
            runs.pop_if(|last| last.len() < run.len() * 2 && last.len() + run.len() <= MERGED_ROWS_MAX)
        {
            run = last
                .iter()
                .copied()
                .merge_by(run, |one, other| compare(one, other, key_of).is_lt())
                .collect();
        }
        runs.push(Arc::new(run));
        Some(SortedRuns { runs, rows })
    }

    /// Those of the rows `0..rows` whose keys are in `range`, in key order or in reverse order.
    pub fn range<'a, K: Fn(u32) -> &'a [u8] + Copy>(
        &self,
        rows: u32,
        range: Range<'_>,
        reverse: bool,
        key_of: K,
    ) -> impl Iterator<Item = u32> + use<'a, K> {
        let newest = (self.rows..rows).filter(|row| RangeBounds::<[u8]>::contains(&range, key_of(*row)));
        let runs = self.runs.iter().cloned().chain([Arc::new(sort(newest, key_of))]);
        let parts = runs.map(|run| {
            let mut places = places_of(&run, range, key_of);
            std::iter::from_fn(move || Some(run[if reverse { places.next_back()? } else { places.next()? }]))
        });
        let is_first =
            move |one: &SortedRow, other: &SortedRow| compare(one, other, key_of).is_lt() != reverse;
        parts.kmerge_by(is_first).map(|sorted| sorted.row)
    }
}

fn sort<'a>(rows: impl Iterator<Item = u32>, key_of: impl Fn(u32) -> &'a [u8] + Copy) -> Vec<SortedRow> {
    let mut run: Vec<SortedRow> =
        rows.map(|row| SortedRow { head: KeyStart::of(key_of(row)), row }).collect();
    run.sort_unstable_by(|one, other| compare(one, other, key_of));
    run
}

#[inline]
fn compare<'a>(one: &SortedRow, other: &SortedRow, key_of: impl Fn(u32) -> &'a [u8]) -> Ordering {
    one.head.cmp(&other.head).then_with(|| key_of(one.row).cmp(key_of(other.row)))
}

/// The part of a run whose keys are in `range`.
fn places_of<'a>(
    run: &[SortedRow],
    range: Range<'_>,
    key_of: impl Fn(u32) -> &'a [u8],
) -> std::ops::Range<usize> {
    let count = |key: &[u8], is_before: fn(Ordering) -> bool| {
        let head = KeyStart::of(key);
        run.partition_point(|sorted| {
            is_before(sorted.head.cmp(&head).then_with(|| key_of(sorted.row).cmp(key)))
        })
    };
    let start = match range.0 {
        Bound::Included(key) => count(key, Ordering::is_lt),
        Bound::Excluded(key) => count(key, Ordering::is_le),
        Bound::Unbounded => 0,
    };
    let end = match range.1 {
        Bound::Included(key) => count(key, Ordering::is_le),
        Bound::Excluded(key) => count(key, Ordering::is_lt),
        Bound::Unbounded => run.len(),
    };
    start..end
}

impl KeyStart {
    fn of(key: &[u8]) -> KeyStart {
        let mut words = [[0; 8]; 3];
        let bytes = words.as_flattened_mut();
        let length = key.len().min(bytes.len());
        bytes[..length].copy_from_slice(&key[..length]);
        let [first, second, third] = words.map(u64::from_be_bytes);
        KeyStart(first, second, third)
    }
}
