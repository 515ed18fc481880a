//! Reads from durable snapshots, without a request to the node's loop. A read never returns data that a crash could
//! undo.

use std::sync::Arc;

use arc_swap::ArcSwapOption;

use super::error::{Cause, StoreError};
use crate::model::{DotSet, PartitionId, Version, WallTime};
use crate::protocol::conflict::key_state::Known;
use crate::protocol::conflict::siblings;
use crate::storage::engine::Reader;
use crate::storage::partition::stored_partitions;
use crate::storage::{Read, StorageError, Table, rows};

/// A reader of the node's disk, replaced when the node reopens the disk. Clones share it.
#[derive(Clone, Default)]
pub struct SharedReader(Arc<ArcSwapOption<Source>>);

enum Source {
    Engine(Reader),
    #[cfg(feature = "simulation")]
    Image(Box<dyn Read + Send + Sync>),
}

impl SharedReader {
    /// Starts with `reader`.
    pub fn new(reader: Reader) -> SharedReader {
        SharedReader(Arc::new(ArcSwapOption::from_pointee(Source::Engine(reader))))
    }

    /// Replaces the reader. Set `None` before the disk is reopened: a disk in use cannot be opened.
    pub fn set(&self, reader: Option<Reader>) {
        self.0.store(reader.map(Source::Engine).map(Arc::new));
    }

    /// Reads from the image of a disk in memory.
    #[cfg(feature = "simulation")]
    pub fn set_image(&self, image: impl Read + Send + Sync + 'static) {
        self.0.store(Some(Arc::new(Source::Image(Box::new(image)))));
    }

    /// Runs `read` on a snapshot.
    pub(crate) fn read<T>(
        &self,
        read: impl FnOnce(&dyn Read) -> Result<T, StorageError>,
    ) -> Result<T, StoreError> {
        let reader = self.0.load();
        let Some(reader) = &*reader else {
            return Err(StoreError::new(Cause::Storage, "the node is reopening its disk; retry in a moment"));
        };
        Ok(match &**reader {
            Source::Engine(reader) => reader.snapshot(read)?,
            #[cfg(feature = "simulation")]
            Source::Image(image) => read(&**image)?,
        })
    }
}

/// The partitions on this node's disk, with the one that every node holds.
pub(super) fn partitions_here(store: &dyn Read) -> Result<Vec<PartitionId>, StorageError> {
    let mut partitions = stored_partitions(store)?;
    partitions.insert(0, PartitionId::UNPLACED);
    Ok(partitions)
}

/// The hybrid logical time against which deadlines are checked. Unlike the wall clock, it never goes back.
///
/// # Errors
/// The disk failed.
pub fn read_millis(store: &dyn Read, wall: WallTime) -> Result<u64, StorageError> {
    let high_water = rows::identity(store)?.map_or(0, |identity| identity.high_water.millis);
    Ok(wall.0.max(high_water))
}

/// The causality context of a key's siblings, from the snapshot in which they were read.
///
/// # Errors
/// The disk failed.
pub fn context(store: &dyn Read, versions: &[Version]) -> Result<DotSet, StorageError> {
    let (mut seen, mut collected) = (DotSet::default(), DotSet::default());
    seen.adopt(rows::retired(store, Table::Seen)?);
    collected.adopt(rows::retired(store, Table::Collected)?);
    for origin in siblings::origins(versions) {
        for (set, table) in [(&mut seen, Table::Seen), (&mut collected, Table::Collected)] {
            for (first, last) in rows::runs(store, table, origin)? {
                set.insert_run(origin, first, last);
            }
        }
    }
    Ok(siblings::token_context(versions, Known { seen: &seen, collected: &collected }))
}
