//! Cursors of changes that are too long for a client. With many partitions, a cursor has tens of kilobytes. The node keeps
//! it and gives the client its hash, and other nodes fetch it from here.
//!
//! A client whose cursor is lost starts over, so cursors are not synced to the disk one by one. A node saves the latest
//! ones when it stops.

use std::collections::BTreeMap;

use bytes::Bytes;

use crate::model::CursorId;
use crate::storage::{Batch, Read, Storage, StorageError, Table};

/// Maximum size of all cursors in memory.
const BYTES_MAX: usize = 32 << 20;
/// Maximum size of the cursors that survive a restart.
const SAVED_BYTES_MAX: usize = 1 << 20;
const ROW: &str = "change-cursors";

/// The cursors that this node has issued.
#[derive(Debug, Default)]
pub(super) struct KeptCursors {
    cursors: BTreeMap<CursorId, (CursorRank, Bytes)>,
    by_rank: BTreeMap<CursorRank, CursorId>,
    last: u64,
    bytes: usize,
}

/// The order in which cursors are dropped: first those whose client has a later one, and of these the oldest.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
struct CursorRank {
    is_latest: bool,
    number: u64,
}

impl KeptCursors {
    /// The cursors that the node has saved. Each is found by its hash, so a damaged one is never used.
    pub fn load(store: &impl Read) -> Result<KeptCursors, StorageError> {
        let (mut kept, row) =
            (KeptCursors::default(), store.get(Table::Meta, ROW.as_bytes())?.unwrap_or_default());
        let mut rest = row.as_slice();
        while let Some((len, after)) = rest.split_first_chunk::<4>()
            && let Some((cursor, after)) = after.split_at_checked(u32::from_be_bytes(*len) as usize)
        {
            kept.keep(Bytes::copy_from_slice(cursor), None);
            rest = after;
        }
        Ok(kept)
    }

    /// Writes the most useful cursors to the disk, if it has space.
    pub fn save(&self, store: &mut impl Storage) -> Result<(), StorageError> {
        let mut bytes = 0;
        let cursors = self.by_rank.values().rev().map(|id| &self.cursors[id].1).take_while(|cursor| {
            bytes += 4 + cursor.len();
            bytes <= SAVED_BYTES_MAX
        });
        let mut rows: Vec<Vec<u8>> =
            cursors.map(|cursor| [&(cursor.len() as u32).to_be_bytes()[..], cursor].concat()).collect();
        if rows.is_empty() || !store.has_space() {
            return Ok(());
        }
        rows.reverse();
        let mut batch = Batch::default();
        batch.put(Table::Meta, ROW, rows.concat());
        store.apply(batch)
    }

    /// Keeps the cursor of a client whose previous one was `replaces`.
    pub fn keep(&mut self, cursor: Bytes, replaces: Option<CursorId>) {
        if let Some((id, previous)) = replaces.and_then(|id| Some((id, self.get(id)?))) {
            self.insert(id, previous, false);
        }
        self.insert(CursorId::of(&cursor), cursor, true);
        while self.bytes > BYTES_MAX
            && let Some((_, id)) = self.by_rank.pop_first()
        {
            self.bytes -= self.cursors.remove(&id).map_or(0, |(_, cursor)| cursor.len());
        }
    }

    pub fn get(&self, id: CursorId) -> Option<Bytes> {
        self.cursors.get(&id).map(|(_, cursor)| cursor.clone())
    }

    fn insert(&mut self, id: CursorId, cursor: Bytes, is_latest: bool) {
        self.last += 1;
        self.bytes += cursor.len();
        let rank = CursorRank { is_latest, number: self.last };
        if let Some((old, cursor)) = self.cursors.insert(id, (rank, cursor)) {
            self.by_rank.remove(&old);
            self.bytes -= cursor.len();
        }
        self.by_rank.insert(rank, id);
    }
}

#[cfg(test)]
#[path = "kept_cursors_tests.rs"]
mod tests;
