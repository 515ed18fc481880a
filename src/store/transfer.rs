//! Data as it is stored, for backups, exports and imports.

use std::io::Write;

use super::error::{Cause, StoreError};
use super::state::Store;
use crate::model::{DotSet, PartitionId};
pub(crate) use crate::storage::backup::BackupSize;
use crate::storage::backup::{self, BackupError};
pub(crate) use crate::storage::format1::{Unpacked, unpack as unpack_format_1};
pub(crate) use crate::storage::rows::{decode_causality, encode_causality};
use crate::storage::{Table, rows};

impl Store {
    /// Writes one snapshot of the whole disk. It blocks. The inner error is one of `out`.
    pub(crate) fn write_backup(
        &self,
        out: &mut impl Write,
    ) -> Result<std::io::Result<BackupSize>, StoreError> {
        match self.snapshot(|disk| Ok(backup::write(disk, out)))? {
            Ok(size) => Ok(Ok(size)),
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
