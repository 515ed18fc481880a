//! Orphaned versions on this node's disk: versions that came back from an old disk or backup, and could be deleted data.

use super::disk;
use super::error::StoreError;
use super::state::Store;
use crate::model::{Dot, Entry, Origin, PartitionId};
use crate::storage::partition::PartitionReader;
use crate::storage::rows;

/// A page ends after reading this many rows. They are ordered by dot, so all of them may have to be read for a prefix.
const ROWS_MAX: usize = 10_000;
/// A page ends once it has this many versions.
const VERSIONS_MAX: usize = 1000;
/// Rows read at a time; a row has up to 1 MiB.
const BATCH: usize = 4;

/// A partition, and the last orphaned version that was read of it.
#[derive(Clone, Copy, Default)]
pub(crate) struct OrphanPosition(PartitionId, Option<Dot>);

impl OrphanPosition {
    /// The position as a cursor for clients.
    pub(crate) fn text(self) -> String {
        let after = self.1.map_or(String::new(), |dot| format!("-{:x}-{:x}", dot.origin.0, dot.seq));
        format!("{:x}{after}", self.0.0)
    }

    /// The reverse of [`OrphanPosition::text`].
    pub(crate) fn parse(text: &str) -> Option<OrphanPosition> {
        let numbers: Option<Vec<u64>> =
            text.split('-').map(|part| u64::from_str_radix(part, 16).ok()).collect();
        match numbers?[..] {
            [partition] => Some(OrphanPosition(PartitionId(partition), None)),
            [partition, origin, seq] => {
                Some(OrphanPosition(PartitionId(partition), Some(Dot { origin: Origin(origin), seq })))
            }
            _ => None,
        }
    }
}

impl Store {
    /// The next orphaned versions of keys with a prefix, and the position after them unless they are the last ones.
    /// The page ends once its values have `bytes_max` bytes; they are then [as an import restores them](rows::restorable).
    /// With `None`, it has no values. Corrupt versions are left out, because nothing can repair them.
    pub(crate) async fn orphans(
        &self,
        prefix: Vec<u8>,
        start: OrphanPosition,
        bytes_max: Option<usize>,
    ) -> Result<(Vec<Entry>, Option<OrphanPosition>), StoreError> {
        let read = move |store: &Store| {
            store.snapshot(|disk| {
                let (mut found, mut rows_read, mut bytes) = (Vec::new(), 0, 0);
                for partition in disk::partitions_here(disk)?.into_iter().filter(|id| *id >= start.0) {
                    let mut after = start.1.filter(|_| partition == start.0);
                    loop {
                        let batch = rows::orphans(&PartitionReader::new(disk, partition), after, BATCH)?;
                        let Some((last, _)) = batch.last() else { break };
                        let is_large = bytes_max.is_some_and(|max| bytes >= max);
                        if is_large || found.len() >= VERSIONS_MAX || rows_read >= ROWS_MAX {
                            return Ok((found, Some(OrphanPosition(partition, after))));
                        }
                        (after, rows_read) = (Some(*last), rows_read + batch.len());
                        let entries = batch.into_iter().filter_map(|(_, entry)| entry);
                        for mut entry in entries.filter(|entry| entry.key.as_bytes().starts_with(&prefix)) {
                            if bytes_max.is_none() {
                                entry.version.value = Default::default();
                            } else {
                                entry = rows::restorable(&PartitionReader::new(disk, partition), entry)?;
                            }
                            bytes += entry.version.size();
                            found.push(entry);
                        }
                    }
                }
                Ok((found, None))
            })
        };
        self.heavy(read).await
    }
}
