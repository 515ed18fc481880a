//! Reads the records of a backup without restoring it.
//!
//! The versions of a key that has several come later in a backup than its record. A first pass therefore keeps them in memory.

use std::io;

use super::{BackupError, BackupReader, BackupRow, Coverage};
use crate::model::{Key, PartitionId};
use crate::storage::memory::Tables;
use crate::storage::rows::{self, Record};
use crate::storage::{StorageError, Table};

/// Maximum size of the versions that the first pass keeps, in bytes.
const KEPT_BYTES_MAX: usize = 1 << 30;

/// Decodes the records of the keys with a prefix.
pub(crate) struct BackupRecords {
    prefix: Vec<u8>,
    kept: Tables,
    pub(crate) coverage: Coverage,
    /// See [`BackupContent::damage`](super::BackupContent::damage).
    pub(crate) damage: Option<String>,
}

impl BackupRecords {
    /// The first pass. It also checks that the backup is intact.
    pub(crate) fn prepare(source: impl io::Read, prefix: &[u8]) -> Result<BackupRecords, BackupError> {
        let (mut reader, mut kept, mut bytes) = (BackupReader::open(source)?, Tables::default(), 0);
        while let Some(row) = reader.next_row()? {
            let (_, table, place) = row.place();
            let key = match table {
                Some(Table::Versions) if !place.starts_with(b"/") => place,
                // The length of the key comes first.
                Some(Table::Bodies) => place.get(2..).unwrap_or_default(),
                _ => continue,
            };
            if let Some(table) = table.filter(|_| key.starts_with(prefix)) {
                bytes += place.len() + row.value.len();
                kept.rows_mut(table).insert(place.to_vec(), row.value);
            }
            if bytes > KEPT_BYTES_MAX {
                let text = "the keys with several versions take more than 1 GiB; restore narrower prefixes one by one";
                return Err(io::Error::other(text).into());
            }
        }
        let content = reader.finish()?;
        if content.is_format_1 {
            let text = "the backup has format 1; convert it with `reknit serve --restore FILE`, and back up that node";
            return Err(StorageError::Format(text.into()).into());
        }
        Ok(BackupRecords {
            prefix: prefix.to_vec(),
            kept,
            coverage: content.coverage()?,
            damage: content.damage(),
        })
    }

    /// The record in a row of the second pass, if it is one of the keys.
    pub(crate) fn record(&mut self, row: BackupRow) -> Result<Option<(Key, Record)>, BackupError> {
        let (partition, table, place): (PartitionId, _, _) = row.place();
        if table != Some(Table::Records)
            || !place.starts_with(&self.prefix)
            || !self.coverage.is_current(partition)
        {
            return Ok(None);
        }
        let place = place.to_vec();
        self.kept.rows_mut(Table::Records).insert(place, row.value);
        let found =
            rows::records(&self.kept, (std::ops::Bound::Unbounded, std::ops::Bound::Unbounded), 1, false);
        self.kept.rows_mut(Table::Records).clear();
        Ok(found?.pop())
    }
}
