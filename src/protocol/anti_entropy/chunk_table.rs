//! The digests of all chunks in memory, and the changes that the disk does not have yet.
//!
//! A start reads one row for each chunk.

use std::collections::BTreeMap;
use std::ops::Bound;

use smallvec::SmallVec;

use crate::model::RangeDigest;
use crate::storage::rows::outlook::Outlook;
use crate::storage::{Batch, Range, Table, rows};

/// The first key of a chunk. Short keys lie within the nodes of the tree, so a search follows fewer pointers.
type ChunkStart = SmallVec<u8, 40>;

/// Range digests by the first key of their chunk.
#[derive(Debug, Default)]
pub struct ChunkTable {
    by_start: BTreeMap<ChunkStart, ChunkEntry>,
    /// The rows to write, in order. `None` removes a row.
    unsaved: Vec<(ChunkStart, Option<RangeDigest>)>,
    /// The number of rows that were written before those.
    saved: u64,
    /// Only chunks with dead rows or near deadlines have one.
    pub outlooks: BTreeMap<ChunkStart, Outlook>,
    /// No element of a chunk can be dropped for a deadline before this time. A chunk without one has to be read.
    pub element_drops: BTreeMap<ChunkStart, u64>,
    /// Whether the format lets the disk have outlooks.
    pub saves_outlooks: bool,
}

#[derive(Debug)]
struct ChunkEntry {
    digest: RangeDigest,
    /// The number of its last row among all saved and unsaved ones.
    row: u64,
}

impl ChunkTable {
    /// The number of chunks.
    pub fn len(&self) -> usize {
        self.by_start.len()
    }

    /// The digest of the chunk at `start`.
    pub fn get(&self, start: &[u8]) -> Option<&RangeDigest> {
        self.by_start.get(start).map(|chunk| &chunk.digest)
    }

    /// The chunks that start in a range.
    pub fn range<'a>(
        &'a self,
        range: Range<'_>,
    ) -> impl DoubleEndedIterator<Item = (&'a [u8], &'a RangeDigest)> + use<'a> {
        self.by_start.range::<[u8], _>(range).map(|(start, chunk)| (start.as_slice(), &chunk.digest))
    }

    /// Adds or replaces a chunk.
    pub fn insert(&mut self, start: &[u8], digest: RangeDigest) {
        self.outlooks.remove(start);
        self.element_drops.remove(start);
        self.by_start
            .insert(start.into(), ChunkEntry { digest, row: self.saved + self.unsaved.len() as u64 });
        self.unsaved.push((start.into(), Some(digest)));
    }

    /// Removes a chunk and its row.
    pub fn remove(&mut self, start: &[u8]) -> Option<RangeDigest> {
        self.outlooks.remove(start);
        // The chunk before it takes over its rows.
        for (start, _) in
            self.by_start.range::<[u8], _>((Bound::Unbounded, Bound::Included(start))).rev().take(2)
        {
            self.element_drops.remove(start);
        }
        self.unsaved.push((start.into(), None));
        self.by_start.remove(start).map(|chunk| chunk.digest)
    }

    /// Changes the digest of the chunk that contains `key`. Returns the start of that chunk. Its outlook ends unless `keeps`
    /// brings it up to date.
    pub fn update(
        &mut self,
        key: &[u8],
        change: impl FnOnce(&mut RangeDigest),
        keeps: impl FnOnce(&mut Outlook) -> bool,
    ) -> &[u8] {
        let mut up_to_key = self.by_start.range_mut::<[u8], _>((Bound::Unbounded, Bound::Included(key)));
        let (start, chunk) = up_to_key.next_back().expect("the first chunk begins before every key");
        change(&mut chunk.digest);
        if self
            .outlooks
            .get_mut(start)
            .is_some_and(|it| chunk.digest.expiring + chunk.digest.dead.count == 0 || !keeps(it))
        {
            self.outlooks.remove(start);
        }
        match chunk.row.checked_sub(self.saved) {
            Some(at) => self.unsaved[at as usize].1 = Some(chunk.digest),
            None => {
                chunk.row = self.saved + self.unsaved.len() as u64;
                self.unsaved.push((ChunkStart::from(start.as_slice()), Some(chunk.digest)));
            }
        }
        start
    }

    /// The starts of the chunks that have changed since the last save.
    pub fn unsaved(&self) -> impl Iterator<Item = &[u8]> {
        self.unsaved.iter().map(|(start, _)| start.as_slice())
    }

    /// Writes the changes since the last save into `batch`. Returns whether there were any.
    pub fn save(&mut self, batch: &mut Batch) -> bool {
        for (start, digest) in &self.unsaved {
            match digest {
                Some(digest) => rows::put_chunk(
                    batch,
                    start,
                    digest,
                    self.outlooks.get(start).filter(|_| self.saves_outlooks),
                ),
                None => batch.remove(Table::Chunks, start),
            }
        }
        let has_changed = !self.unsaved.is_empty();
        self.mark_saved();
        has_changed
    }

    /// Whether the disk has all changes.
    pub(crate) fn is_saved(&self) -> bool {
        self.unsaved.is_empty()
    }

    /// Records that the disk has all changes.
    pub fn mark_saved(&mut self) {
        let rows = self.unsaved.len();
        self.saved += rows as u64;
        self.unsaved.clear();
        self.unsaved.shrink_to(2 * rows);
    }
}
