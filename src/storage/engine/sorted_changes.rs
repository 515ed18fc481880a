//! The changes of one table in key order, for a flush.

use std::cmp::Reverse;

use crate::storage::prefetch::{CACHE_LINE_BYTES, prefetch, prefetch_all};
use crate::storage::{Batch, RowChange};

/// Number of changes that are loaded into the processor's cache together.
const PREFETCHED_CHANGES: usize = 128;

/// The last change of each row, in key order.
#[derive(Debug)]
pub struct SortedChanges<'a> {
    batches: Vec<&'a Batch>,
    entries: Vec<SortEntry>,
    taken: usize,
    prefetched: usize,
}

#[derive(Clone, Copy, Debug)]
struct SortEntry {
    /// The index of a batch, and the offset of a change in it.
    place: (u32, u32),
}

impl<'a> SortedChanges<'a> {
    /// Sorts batches that all change the same table. Later changes replace earlier ones.
    pub fn new(batches: Vec<&'a Batch>) -> SortedChanges<'a> {
        let mut keys = Vec::new();
        for (index, batch) in (0..).zip(&batches) {
            prefetch_all(batch.as_bytes());
            keys.extend(batch.iter_from(0).map(|(offset, change)| (change.key, Reverse((index, offset)))));
        }
        keys.sort_unstable();
        keys.dedup_by_key(|(key, _)| *key);
        let entries = keys.into_iter().map(|(_, Reverse(place))| SortEntry { place }).collect();
        SortedChanges { batches, entries, taken: 0, prefetched: 0 }
    }

    /// The changes that are not taken yet.
    pub fn rest(&self) -> impl Iterator<Item = RowChange<'a>> {
        self.entries[self.taken..].iter().map(|entry| entry.change(&self.batches))
    }

    /// The share of the changes that are taken, from 0 to 1.
    pub fn share_taken(&self) -> f64 {
        self.taken as f64 / self.entries.len().max(1) as f64
    }

    /// The next change, without taking it.
    pub fn peek(&self) -> Option<RowChange<'a>> {
        self.rest().next()
    }

    /// Takes the next change if it meets a condition.
    pub fn next_if(&mut self, condition: impl FnOnce(&RowChange<'a>) -> bool) -> Option<RowChange<'a>> {
        self.peek().filter(condition).inspect(|_| self.advance(1))
    }

    /// Takes `count` changes.
    pub fn advance(&mut self, count: usize) {
        self.taken += count;
        if self.taken + PREFETCHED_CHANGES > self.prefetched {
            let end = self.entries.len().min(self.taken + 2 * PREFETCHED_CHANGES);
            let ahead = || self.entries[self.prefetched.max(self.taken)..end].iter();
            prefetch(ahead().map(|entry| entry.head(&self.batches)));
            prefetch(ahead().filter_map(|entry| entry.change(&self.batches).value));
            self.prefetched = end;
        }
    }
}

impl SortEntry {
    #[inline]
    fn change<'a>(&self, batches: &[&'a Batch]) -> RowChange<'a> {
        batches[self.place.0 as usize].at(self.place.1)
    }

    /// The first bytes of the change. They reach into a second cache line.
    fn head<'a>(&self, batches: &[&'a Batch]) -> &'a [u8] {
        let rest = &batches[self.place.0 as usize].as_bytes()[self.place.1 as usize..];
        &rest[..rest.len().min(CACHE_LINE_BYTES + 1)]
    }
}

#[cfg(test)]
#[path = "sorted_changes_tests.rs"]
mod tests;
