//! Reads the old edits of a history with little memory: from this node's disk, or in pieces from a node that serves the key.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use super::disk;
use super::error::StoreError;
use super::row::KeyRow;
use super::state::Store;
use crate::model::{Dot, DotSet, Key, KeyRecord, Reply, Request, Row, Stamp, Version};
use crate::protocol::conflict::history::{self, shelving};
use crate::storage::partition::PartitionReader;
use crate::storage::rows::{self, Record};

/// All versions of a key. The values of those in `unread` may be empty.
pub(crate) struct HistoryOutline {
    pub row: KeyRow,
    pub unread: DotSet,
}

/// A pass over the old edits of a history whose recent versions came from a listing.
pub(super) struct OldEditsFetch {
    key: Key,
    recent: DotSet,
    /// Old edits are earlier. Later ones were written after the listing.
    before: Stamp,
    /// The pass has covered all dots up to this one.
    pub after: Option<Dot>,
    pub is_complete: bool,
}

impl OldEditsFetch {
    /// `None` if the row has no old edits.
    pub fn beside(row: &KeyRow) -> Option<OldEditsFetch> {
        let recent = Some(row.versions()).filter(|recent| shelving::may_have_shelf(recent))?;
        Some(OldEditsFetch {
            key: row.key.clone(),
            recent: recent.iter().map(|version| version.dot).collect(),
            before: history::transactions(recent).map(|version| version.stamp).min()?,
            after: None,
            is_complete: false,
        })
    }

    /// The next old edits, possibly none.
    pub async fn next(&mut self, store: &Store, has_values: bool) -> Result<Vec<Version>, StoreError> {
        let (mut piece, is_complete) = store.history_piece(&self.key, self.after, has_values).await?;
        self.after = piece.last().map(|version| version.dot).or(self.after);
        self.is_complete = is_complete;
        piece.retain(|version| !self.recent.contains(version.dot) && version.stamp <= self.before);
        Ok(piece)
    }
}

impl Store {
    /// Like [`Store::row`], with all old edits and their values. A history can exceed the memory, so prefer [`Store::outline`].
    pub(super) async fn whole_row(&self, key: &Key) -> Result<HistoryOutline, StoreError> {
        let mut row = self.repaired_row(key, |disk, key| rows::record(disk, key)).await?;
        if self.is_placed(key) {
            self.add_old_edits(&mut row, true).await?;
        }
        Ok(HistoryOutline { row, unread: DotSet::default() })
    }

    /// Like [`Store::row`], with all old edits but without their values.
    pub(super) async fn outline(&self, key: &Key) -> Result<HistoryOutline, StoreError> {
        if !self.has_shelf_here(key)? {
            let mut row = self.row(key).await?;
            let unread = if self.is_placed(key) {
                self.add_old_edits(&mut row, false).await?
            } else {
                DotSet::default()
            };
            return Ok(HistoryOutline { row, unread });
        }
        let own = key.clone();
        let read = move |store: &Store| {
            store.snapshot(|disk| {
                let millis = disk::read_millis(disk, store.now())?;
                let outline = rows::outline(&PartitionReader::new(disk, store.partition_of(&own)), &own)?;
                Ok(outline.map(|outline| HistoryOutline {
                    row: KeyRow::new(own, Record::Row(outline.row), &store.0.policies, millis),
                    unread: outline.shelved,
                }))
            })
        };
        match self.heavy(read).await? {
            Some(outline) => Ok(outline),
            None => self.whole_row(key).await,
        }
    }

    /// An outline that has the values of the recent versions and of their parents, which an explanation names.
    pub(crate) async fn outline_to_explain(&self, key: &Key) -> Result<HistoryOutline, StoreError> {
        let mut outline = self.outline(key).await?;
        let recent = outline.row.versions().iter().filter(|version| !outline.unread.contains(version.dot));
        let parents = recent.filter_map(|version| version.causality.edit()).flat_map(|edit| &edit.parents);
        let wanted = parents.map(|parent| parent.dot).filter(|dot| outline.unread.contains(*dot)).collect();
        let Some(values) = self.read_old_edits(key, wanted, |version| version).await? else {
            return self.whole_row(key).await;
        };
        outline.fill(values);
        Ok(outline)
    }

    /// Reads some old edits one at a time, and keeps the result of `digest` for each. `None` if one is truncated or corrupt by now.
    pub(super) async fn read_old_edits<T: Send + 'static>(
        &self,
        key: &Key,
        mut dots: BTreeSet<Dot>,
        digest: impl Fn(Version) -> T + Send + 'static,
    ) -> Result<Option<BTreeMap<Dot, T>>, StoreError> {
        let mut found = BTreeMap::new();
        if !dots.is_empty() && self.has_shelf_here(key)? {
            let key = key.clone();
            let read = move |store: &Store| {
                // Each has its own snapshot, because the disk cannot reuse pages while one is open.
                for dot in dots {
                    let partition = store.partition_of(&key);
                    let version = store.snapshot(|disk| {
                        rows::version_apart(&PartitionReader::new(disk, partition), &key, dot)
                    })?;
                    let Some(version) = version else { return Ok(None) };
                    found.insert(dot, digest(version));
                }
                Ok(Some(found))
            };
            return self.heavy(read).await;
        }
        while let Some(&first) = dots.first() {
            let (piece, _) = self.history_piece(key, Some(Dot { seq: first.seq - 1, ..first }), true).await?;
            for version in piece {
                if dots.remove(&version.dot) {
                    found.insert(version.dot, digest(version));
                }
            }
            if dots.contains(&first) {
                return Ok(None);
            }
        }
        Ok(Some(found))
    }

    fn has_shelf_here(&self, key: &Key) -> Result<bool, StoreError> {
        let partition = self.partition_of(key);
        self.snapshot(|disk| {
            Ok(self.are_readable(disk, &[partition])?
                && rows::has_shelf(&PartitionReader::new(disk, partition), key)?)
        })
    }

    /// Completes a row from a listing. Returns the dots that it has added.
    async fn add_old_edits(&self, row: &mut KeyRow, has_values: bool) -> Result<DotSet, StoreError> {
        let Some(mut fetch) = OldEditsFetch::beside(row) else { return Ok(DotSet::default()) };
        let mut versions = Vec::new();
        while !fetch.is_complete {
            versions.extend(fetch.next(self, has_values).await?);
        }
        let added = versions.iter().map(|version| version.dot).collect();
        versions.extend_from_slice(row.versions());
        versions.sort_by_key(|version| version.dot);
        row.record = Record::Row(Row { versions });
        Ok(added)
    }

    /// The versions of a [`Request::HistoryPiece`], and whether they are the last.
    async fn history_piece(
        &self,
        key: &Key,
        after: Option<Dot>,
        has_values: bool,
    ) -> Result<(Vec<Version>, bool), StoreError> {
        match self.ask(Request::HistoryPiece { key: key.clone(), after, has_values }, Duration::ZERO).await? {
            Reply::Records { mut records, is_complete, .. } => match records.pop() {
                Some(KeyRecord { versions: None, .. }) => Err(self.corrupt_record(key)),
                record => {
                    let piece = record.and_then(|record| record.versions).unwrap_or_default();
                    let is_last = is_complete || piece.is_empty();
                    Ok((piece, is_last))
                }
            },
            other => Err(StoreError::unexpected(&other)),
        }
    }
}

impl HistoryOutline {
    /// Puts whole versions in the place of their outlines.
    pub(super) fn fill(&mut self, mut whole: BTreeMap<Dot, Version>) {
        self.unread = self.unread.minus(&whole.keys().copied().collect());
        if let Record::Row(row) = &mut self.row.record {
            for version in &mut row.versions {
                if let Some(whole) = whole.remove(&version.dot) {
                    *version = whole;
                }
            }
        }
    }
}
