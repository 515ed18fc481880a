//! Data as it is stored, for backups, exports and imports.

use std::io::Write;
use std::time::Duration;

use super::error::{Cause, StoreError};
use super::row::KeyRow;
use super::scan::Visit;
use super::span::KeySpan;
use super::state::Store;
use crate::model::{DotSet, Entry, Imported, Key, PartitionId, Reply, Request, Version};
pub(crate) use crate::storage::backup::BackupSize;
use crate::storage::backup::{self, BackupError, Coverage};
pub(crate) use crate::storage::format1::{Unpacked, unpack as unpack_format_1};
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

impl Store {
    /// One page of an export, and the keys after it. `add` writes a key into the page, and says whether that is full.
    pub(crate) async fn export_page<T: Default + Send + 'static>(
        &self,
        span: KeySpan,
        add: fn(&mut T, &Key, &[Version]) -> bool,
    ) -> Result<(T, Option<KeySpan>), StoreError> {
        let store = self.clone();
        let visit = move |page: &mut T, row: KeyRow| {
            if row.is_corrupt() {
                return Err(store.corrupt_record(&row.key));
            }
            let versions = row.unexpired();
            Visit::until(!versions.is_empty() && add(page, &row.key, &versions))
        };
        let page = self.scan_page(span.clone(), false, T::default(), visit).await?;
        Ok((page.found, page.next.map(|(last, _)| span.after(Some(&last)))))
    }

    /// The unexpired versions of the keys with a prefix, read in small pages.
    #[cfg(feature = "simulation")]
    #[doc(hidden)]
    pub async fn export(&self, prefix: &[u8]) -> Result<Vec<Entry>, StoreError> {
        const PAGE_ENTRIES_MAX: usize = 32;
        let add = |page: &mut Vec<Entry>, key: &Key, versions: &[Version]| {
            page.extend(versions.iter().map(|version| Entry { key: key.clone(), version: version.clone() }));
            page.len() >= PAGE_ENTRIES_MAX
        };
        let (mut entries, mut rest) = (Vec::new(), Some(KeySpan::prefix(super::options::key_part(&prefix))));
        while let Some(span) = rest {
            let (page, next) = self.export_page(span, add).await?;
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
