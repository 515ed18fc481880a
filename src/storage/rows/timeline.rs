//! Reads a history with a [shelf] in pieces, in the order of its timestamps.
//!
//! An import in this order meets each edit after its ancestors, and needs only the recent versions for its merge. In dot order, the
//! edits of a second writer would lie among the old ones, and each would load the whole row.

use std::collections::{BTreeMap, VecDeque};

use super::pieces::PIECE_BYTES_MAX;
use super::*;

/// A pass over a history. It leaves out the edits that are written after it has begun, and the old ones that are removed.
#[derive(Clone, Debug)]
pub(crate) struct HistoryTimeline {
    key: Key,
    /// The versions that no piece has had yet.
    dots: VecDeque<Dot>,
    /// The recent ones among them.
    recent: BTreeMap<Dot, Version>,
}

impl HistoryTimeline {
    /// `None` if the record is absent or corrupt.
    pub fn begin(store: &(impl Read + ?Sized), key: &Key) -> Result<Option<HistoryTimeline>, StorageError> {
        let Some(RowOutline { row, shelved }) = outline(store, key)? else { return Ok(None) };
        let stamp_of = |dot| with_dot(&row.versions, dot).map(|version| version.stamp);
        // A side note has no timestamp, and follows its branches.
        let place = |version: &Version| match version.side_note() {
            Some(note) => (stamp_of(note.had).max(stamp_of(note.lacked)), true, version.dot),
            None => (Some(version.stamp), false, version.dot),
        };
        let mut places = Vec::from_iter(row.versions.iter().map(place));
        places.sort();
        let recent = row.versions.into_iter().filter(|version| !shelved.contains(version.dot));
        Ok(Some(HistoryTimeline {
            key: key.clone(),
            dots: places.into_iter().map(|(.., dot)| dot).collect(),
            recent: recent.map(|version| (version.dot, version)).collect(),
        }))
    }

    pub fn key(&self) -> &Key {
        &self.key
    }

    /// Whether the last piece has been read.
    pub fn is_complete(&self) -> bool {
        self.dots.is_empty()
    }

    /// The next versions. `None` if one of them is corrupt.
    pub fn next_piece(&mut self, store: &(impl Read + ?Sized)) -> Result<Option<Vec<Version>>, StorageError> {
        let mut piece = Vec::new();
        let mut bytes = 0;
        while let Some(dot) = self.dots.pop_front_if(|_| bytes < PIECE_BYTES_MAX) {
            let version = match self.recent.remove(&dot) {
                Some(version) => version,
                None => {
                    let Some(stored) = store.get(Table::Versions, &place_apart(&self.key, dot))? else {
                        continue;
                    };
                    let Some(version) = decode_apart(store, &self.key, dot, stored)? else { return Ok(None) };
                    version
                }
            };
            bytes += size_of::<Version>() + version.size();
            piece.push(version);
        }
        Ok(Some(piece))
    }
}
