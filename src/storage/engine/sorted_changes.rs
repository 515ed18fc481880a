//! The changes of one table in key order, for a flush.
//!
//! Keys are scattered in memory, so comparing them is slow. This is a most-significant-digit sort: it copies seven bytes
//! of each key into a number, and sorts the numbers. It reads further bytes only of keys whose numbers are equal.

use crate::storage::{Batch, RowChange};

/// Number of key bytes in one digit. The last byte of a digit says how many bytes of the key are left.
const DIGIT_BYTES: usize = 7;

/// The last change of each row, in key order.
#[derive(Debug)]
pub struct SortedChanges<'a> {
    batches: Vec<&'a Batch>,
    entries: Vec<SortEntry>,
    taken: usize,
}

#[derive(Clone, Copy, Debug)]
struct SortEntry {
    digit: u64,
    /// The index of a batch, and the offset of a change in it.
    place: (u32, u32),
}

impl<'a> SortedChanges<'a> {
    /// Sorts batches that all change the same table. Later changes replace earlier ones.
    pub fn new(batches: Vec<&'a Batch>) -> SortedChanges<'a> {
        let mut entries = Vec::new();
        for (index, batch) in (0..).zip(&batches) {
            for (offset, change) in batch.iter_from(0) {
                entries.push(SortEntry { digit: digit(change.key), place: (index, offset) });
            }
        }
        sort(&mut entries, &batches);
        entries.dedup_by_key(|entry| entry.place);
        SortedChanges { batches, entries, taken: 0 }
    }

    /// The changes that are not taken yet.
    pub fn rest(&self) -> impl Iterator<Item = RowChange<'a>> {
        self.entries[self.taken..].iter().map(|entry| entry.change(&self.batches))
    }

    /// The number of changes that are not taken yet.
    pub fn count(&self) -> usize {
        self.entries.len() - self.taken
    }

    /// The change that was taken last.
    pub fn last_taken(&self) -> Option<RowChange<'a>> {
        self.entries[..self.taken].last().map(|entry| entry.change(&self.batches))
    }

    /// The next change, without taking it.
    pub fn peek(&self) -> Option<RowChange<'a>> {
        self.rest().next()
    }

    /// Takes the next change if it meets a condition.
    pub fn next_if(&mut self, condition: impl FnOnce(&RowChange<'a>) -> bool) -> Option<RowChange<'a>> {
        self.peek().filter(condition).inspect(|_| self.taken += 1)
    }
}

impl SortEntry {
    #[inline]
    fn change<'a>(&self, batches: &[&'a Batch]) -> RowChange<'a> {
        batches[self.place.0 as usize].at(self.place.1)
    }
}

/// Sorts entries that have the first digits of their keys. All entries of a key get the place of its last change.
fn sort(entries: &mut [SortEntry], batches: &[&Batch]) {
    let mut groups = vec![(entries, DIGIT_BYTES)];
    while let Some((group, sorted_bytes)) = groups.pop() {
        group.sort_unstable_by_key(|entry| entry.digit);
        for equal in group.chunk_by_mut(|one, other| one.digit == other.digit).filter(|equal| equal.len() > 1)
        {
            let has_more_bytes = usize::from(equal[0].digit as u8) > DIGIT_BYTES;
            if has_more_bytes {
                equal
                    .iter_mut()
                    .for_each(|entry| entry.digit = digit(&entry.change(batches).key[sorted_bytes..]));
                groups.push((equal, sorted_bytes + DIGIT_BYTES));
            } else if let Some(last) = equal.iter().max_by_key(|entry| entry.place) {
                equal.fill(*last);
            }
        }
    }
}

#[inline]
fn digit(rest: &[u8]) -> u64 {
    let padded = || std::array::from_fn(|at| rest.get(at).copied().unwrap_or(0));
    let bytes = u64::from_be_bytes(rest.first_chunk().copied().unwrap_or_else(padded));
    bytes & !0xff | rest.len().min(DIGIT_BYTES + 1) as u64
}

#[cfg(test)]
#[path = "sorted_changes_tests.rs"]
mod tests;
