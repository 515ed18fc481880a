//! Data as it is stored, for backups, exports and imports.

use std::collections::VecDeque;
use std::io::Write;
use std::sync::Arc;
use std::time::Duration;

use super::byte_budget::HeldBytes;
use super::error::{Cause, StoreError};
use super::old_edits::OldEditsFetch;
use super::row::KeyRow;
use super::scan::Visit;
use super::span::KeySpan;
use super::state::Store;
use super::wide_rows::WIDE_BYTES_MIN;
use crate::model::{DotSet, Entry, Imported, Key, PartitionId, Refusal, Reply, Request, Version};
pub(crate) use crate::storage::backup::BackupSize;
use crate::storage::backup::{self, BackupError, Coverage};
pub(crate) use crate::storage::format1::{Unpacked, unpack as unpack_format_1};
use crate::storage::partition::PartitionReader;
use crate::storage::rows::HistoryTimeline;
pub(crate) use crate::storage::rows::{decode_causality, encode_causality};
use crate::storage::{Read, Table, rows};

/// The content of a backup.
pub(crate) struct BackupRequest {
    /// `None` for the whole disk. [`PartitionId::UNPLACED`] stands for the keys without a rule.
    pub partitions: Option<Vec<PartitionId>>,
    /// Whether the size is needed before the first byte. The snapshot is then read twice.
    pub is_counted: bool,
}

/// The facts about a backup that are known before its first byte.
pub(crate) struct BackupHead {
    pub size: Option<BackupSize>,
    /// Says which keys of the cluster the disk lacks.
    pub gap: Option<String>,
}

/// A piece of versions that are in memory ends once it has this many bytes.
const PIECE_BYTES_MAX: usize = 512 << 10;

/// The part of an export that is left.
pub(crate) struct ExportRest {
    begun: Option<BegunRow>,
    keys: Option<KeySpan>,
}

/// A row that takes several pages.
enum BegunRow {
    /// A history on this node's disk, whose first pieces are exported.
    Shelved(Box<HistoryTimeline>),
    Loaded(Box<LoadedRow>),
    /// The first of the remaining keys has a wide row of this size, which has found no room.
    Postponed(usize),
}

/// Versions that are in memory, and the old edits that another node has beside them.
struct LoadedRow {
    key: Key,
    versions: VecDeque<Version>,
    old_edits: Option<OldEditsFetch>,
    is_first: bool,
    /// Covers the versions of a wide row.
    _room: Option<Arc<HeldBytes>>,
}

/// Versions of a key in an export. Only the first piece of a key is never empty.
pub(crate) struct ExportPiece<'a> {
    pub key: &'a Key,
    pub versions: &'a [Version],
    pub is_first: bool,
    pub is_last: bool,
}

impl ExportRest {
    /// All keys with a prefix.
    pub fn prefix(prefix: &[u8]) -> ExportRest {
        ExportRest { begun: None, keys: Some(KeySpan::prefix(prefix).with_old_edits()) }
    }
}

impl LoadedRow {
    /// The next versions, possibly none.
    async fn next_piece(&mut self, store: &Store) -> Result<Vec<Version>, StoreError> {
        let mut piece = Vec::new();
        if let Some(fetch) = &mut self.old_edits {
            piece = fetch.next(store, true).await?;
            while let Some(earlier) = self.versions.pop_front_if(|it| Some(it.dot) <= fetch.after) {
                piece.push(earlier);
            }
            piece.sort_by_key(|version| version.dot);
            if fetch.is_complete {
                self.old_edits = None;
            }
            return Ok(piece);
        }
        let mut bytes = 0;
        while let Some(version) = self.versions.pop_front_if(|_| bytes < PIECE_BYTES_MAX) {
            bytes += version.size();
            piece.push(version);
        }
        Ok(piece)
    }
}

impl Store {
    /// One page of an export, and the rest. `add` writes a piece into the page, and says whether that is full. A page may be empty.
    pub(crate) async fn export_page<T: Default + Send + 'static>(
        &self,
        rest: ExportRest,
        add: fn(&mut T, ExportPiece<'_>) -> bool,
    ) -> Result<(T, Option<ExportRest>), StoreError> {
        let (page, rest) = match rest {
            ExportRest { begun: Some(BegunRow::Shelved(pieces)), keys } => {
                let (page, begun) = self.heavy(move |store| store.export_piece(pieces, add)).await?;
                (page, ExportRest { begun: begun.map(BegunRow::Shelved), keys })
            }
            ExportRest { begun: Some(BegunRow::Loaded(row)), keys } => {
                let (page, begun) = self.export_loaded(row, add).await?;
                (page, ExportRest { begun: begun.map(BegunRow::Loaded), keys })
            }
            ExportRest { begun, keys: Some(span) } => {
                let room = Arc::new(self.byte_budget().hold());
                if let Some(BegunRow::Postponed(bytes)) = begun {
                    room.resize(bytes).await;
                }
                self.export_keys(span, room, add).await?
            }
            ExportRest { keys: None, .. } => return Ok((T::default(), None)),
        };
        Ok((page, Some(rest).filter(|rest| rest.begun.is_some() || rest.keys.is_some())))
    }

    /// The page ends at the first row that takes several pages.
    async fn export_keys<T: Default + Send + 'static>(
        &self,
        span: KeySpan,
        room: Arc<HeldBytes>,
        add: fn(&mut T, ExportPiece<'_>) -> bool,
    ) -> Result<(T, ExportRest), StoreError> {
        let store = self.clone();
        let visit = move |(page, begun): &mut (T, Option<(Key, BegunRow)>), mut row: KeyRow| {
            if row.is_corrupt() {
                return Err(store.corrupt_record(&row.key));
            }
            if let Some(pieces) = row.rest.take() {
                add(
                    page,
                    ExportPiece { key: &row.key, versions: row.versions(), is_first: true, is_last: false },
                );
                *begun = Some((row.key, BegunRow::Shelved(pieces)));
                return Visit::until(true);
            }
            let versions = row.unexpired();
            *begun = store.begin_row(&row, &versions, &room).map(|begun| (row.key.clone(), begun));
            let piece = ExportPiece { key: &row.key, versions: &versions, is_first: true, is_last: true };
            Visit::until(begun.is_some() || !versions.is_empty() && add(page, piece))
        };
        let scanned = self.scan_page(span.clone(), false, (T::default(), None), visit).await?;
        let (page, begun) = scanned.found;
        let keys = match &begun {
            Some((key, BegunRow::Postponed(_))) => Some(span.starting_at(Some(key.as_bytes()))),
            _ => scanned.next.map(|(last, _)| span.after(Some(&last))),
        };
        Ok((page, ExportRest { begun: begun.map(|(_, begun)| begun), keys }))
    }

    /// `None` if the unexpired `versions` of a row are one piece.
    fn begin_row(&self, row: &KeyRow, versions: &[Version], room: &Arc<HeldBytes>) -> Option<BegunRow> {
        let bytes: usize = versions.iter().map(Version::size).sum();
        let is_wide = bytes >= WIDE_BYTES_MIN;
        let is_from_listing = self.is_partitioned() && !versions.is_empty();
        let old_edits = is_from_listing.then(|| OldEditsFetch::beside(row)).flatten();
        if !is_wide && old_edits.is_none() {
            return None;
        }
        let has_room = !is_wide || room.try_resize(bytes);
        if !has_room {
            return Some(BegunRow::Postponed(bytes));
        }
        Some(BegunRow::Loaded(Box::new(LoadedRow {
            key: row.key.clone(),
            versions: versions.iter().cloned().collect(),
            old_edits,
            is_first: true,
            _room: is_wide.then(|| Arc::clone(room)),
        })))
    }

    /// A page with the next piece of a row, and the rest of it.
    async fn export_loaded<T: Default + Send + 'static>(
        &self,
        mut row: Box<LoadedRow>,
        add: fn(&mut T, ExportPiece<'_>) -> bool,
    ) -> Result<(T, Option<Box<LoadedRow>>), StoreError> {
        let versions = row.next_piece(self).await?;
        let is_last = row.versions.is_empty() && row.old_edits.is_none();
        let write = move |_: &Store| {
            let mut page = T::default();
            if is_last || !versions.is_empty() {
                add(
                    &mut page,
                    ExportPiece { key: &row.key, versions: &versions, is_first: row.is_first, is_last },
                );
                row.is_first = false;
            }
            Ok((page, (!is_last).then_some(row)))
        };
        self.heavy(write).await
    }

    /// A page with the next piece of a history, and the pieces after it.
    fn export_piece<T: Default>(
        &self,
        mut pieces: Box<HistoryTimeline>,
        add: fn(&mut T, ExportPiece<'_>) -> bool,
    ) -> Result<(T, Option<Box<HistoryTimeline>>), StoreError> {
        let partition = self.partition_of(pieces.key());
        let piece = self.snapshot(|disk| {
            let is_here = self.are_readable(disk, &[partition])?;
            is_here.then(|| pieces.next_piece(&PartitionReader::new(disk, partition))).transpose()
        })?;
        let piece = piece.ok_or(Refusal::NotServing(partition))?;
        let versions = piece.ok_or_else(|| self.corrupt_record(pieces.key()))?;
        let mut page = T::default();
        let is_last = pieces.is_complete();
        add(&mut page, ExportPiece { key: pieces.key(), versions: &versions, is_first: false, is_last });
        Ok((page, (!is_last).then_some(pieces)))
    }

    /// The unexpired versions of the keys with a prefix, read in small pages.
    #[cfg(feature = "simulation")]
    #[doc(hidden)]
    pub async fn export(&self, prefix: &[u8]) -> Result<Vec<Entry>, StoreError> {
        const PAGE_ENTRIES_MAX: usize = 32;
        let add = |page: &mut Vec<Entry>, ExportPiece { key, versions, .. }: ExportPiece<'_>| {
            page.extend(versions.iter().map(|version| Entry { key: key.clone(), version: version.clone() }));
            page.len() >= PAGE_ENTRIES_MAX
        };
        let mut entries = Vec::new();
        let mut rest = Some(ExportRest::prefix(super::options::key_part(&prefix)));
        while let Some(left) = rest {
            let (page, next) = self.export_page(left, add).await?;
            entries.extend(page);
            rest = next;
        }
        Ok(entries)
    }

    /// Merges exported versions. The caller has checked their sizes.
    #[doc(hidden)]
    pub async fn import(&self, entries: Vec<Entry>) -> Result<Imported, StoreError> {
        match self.ask(Request::Import { entries }, Duration::ZERO).await? {
            Reply::Imported(imported) => Ok(imported),
            other => Err(StoreError::unexpected(&other)),
        }
    }

    /// Writes one snapshot of the disk, after it has called `begin`. It blocks. The inner error is one of `out`.
    pub(crate) fn write_backup(
        &self,
        request: &BackupRequest,
        begin: impl FnOnce(BackupHead),
        out: &mut impl Write,
    ) -> Result<std::io::Result<()>, StoreError> {
        // An unfinished copy would replace a good backup.
        if request.partitions.is_none() && self.snapshot(|disk| rows::is_filling(disk))? {
            return Err(StoreError::filling());
        }
        let known = self.partitions_below(b"");
        let is_unknown = |id: &&PartitionId| **id != PartitionId::UNPLACED && !known.contains(id);
        if let Some(id) = request.partitions.iter().flatten().find(is_unknown) {
            let text = format!("the placement rules of this node have no partition {id}");
            return Err(StoreError::new(Cause::Argument, text));
        }
        let write = |disk: &dyn Read, out: &mut dyn Write| match &request.partitions {
            Some(partitions) => backup::write_partitions(disk, partitions, out),
            None => backup::write(disk, out),
        };
        let send = |disk: &dyn Read| {
            let size = request.is_counted.then(|| write(disk, &mut std::io::sink())).transpose()?;
            begin(BackupHead { size, gap: Coverage::of(disk)?.gap(b"") });
            write(disk, out)
        };
        match self.snapshot(|disk| Ok(send(disk)))? {
            Ok(_) => Ok(Ok(())),
            Err(BackupError::Io(error)) => Ok(Err(error)),
            Err(BackupError::Storage(error)) => Err(error.into()),
            Err(error) => Err(StoreError::new(Cause::Internal, error.to_string())),
        }
    }

    /// The dots that this node has seen of the keys that every member holds.
    pub(crate) async fn seen(&self) -> Result<DotSet, StoreError> {
        self.heavy(|store| store.snapshot(|disk| rows::dot_set(disk, Table::Seen))).await
    }

    /// Like [`Store::seen`], but empty if placement rules apply to some keys with this prefix.
    pub(crate) async fn seen_below(&self, prefix: &[u8]) -> Result<DotSet, StoreError> {
        let is_unplaced = self.partitions_below(prefix) == [PartitionId::UNPLACED];
        if is_unplaced { self.seen().await } else { Ok(DotSet::default()) }
    }
}
