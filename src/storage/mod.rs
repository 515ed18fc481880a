//! Storage: tables of ordered rows, whose changes become durable once per turn.
//!
//! One turn is one transaction. [`Storage::apply`] collects changes, and [`Storage::persist`] makes all of
//! them durable at once. A crash before that discards them. [`rows`] defines the content of the tables. The
//! implementations [`memory`] and [`engine`] only handle bytes.

pub mod backup;
mod batch;
pub mod engine;
pub(crate) mod file_steps;
pub(crate) mod format;
#[cfg_attr(
    not(feature = "server"),
    allow(dead_code, unused_imports, reason = "the API reads exports and tokens")
)]
pub(crate) mod format1;
#[doc(hidden)]
pub mod gaps;
pub mod memory;
#[doc(hidden)]
pub mod mending;
pub mod partition;
pub mod rows;
pub mod split;
pub(crate) mod sync_watch;
mod table;

use std::ops::Bound;
use std::sync::Arc;
use std::time::Duration;

use crate::model::turn_budget::TurnBudget;
use crate::model::{NodeId, PlacementError};
pub use batch::{Batch, RowChange};
#[cfg(feature = "server")]
pub(crate) use reknit_actor::parts::sync_parent;
pub use table::Table;

/// A storage failure. It ends the current run of the node. A restart reads the data that survived.
#[derive(Debug, thiserror::Error)]
pub enum StorageError {
    /// The storage engine or the operating system failed.
    #[error("the disk failed: {0}")]
    Disk(String),
    /// The disk is full.
    #[error("the disk is full: {0}")]
    Full(String),
    /// The stored data is invalid.
    #[error("the data is damaged: {0}")]
    Damaged(String),
    /// The placement rules do not fit the data on the disk.
    #[error("the placement rules do not fit the data: {0}")]
    Rules(PlacementError),
    /// Another process uses the data directory.
    #[error("the data directory is in use by another process")]
    Locked,
    /// The node of this disk has left its cluster. The files are unchanged.
    #[error(
        "node {0} has left its cluster; to join it again, start once with `--rejoin true`, or with an empty `data_dir`"
    )]
    Left(NodeId),
    /// The data is intact, but this release cannot use its format. The files are unchanged.
    #[error("{0}")]
    Format(String),
}

/// The room on a disk beyond the reserve that deletes, expiry and garbage collection need.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum DiskRoom {
    /// There is enough.
    Ample,
    /// About a tenth is left.
    Low,
    /// None is left, so clients can only shrink the data. Values of peers still fit, so replicas that fill up together become equal.
    Short,
    /// Values of peers do not fit either.
    Scarce,
}

/// The bytes on a disk that decide whether data can move to it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct DiskFill {
    /// The space of the stored data.
    pub used: u64,
    /// The data that still fits before the room is [low](DiskRoom::Low).
    pub spare: u64,
}

/// A range of row keys.
pub type Range<'a> = (Bound<&'a [u8]>, Bound<&'a [u8]>);

/// The key and the value of a row.
pub type RawRow = (Vec<u8>, Vec<u8>);

/// Read access to rows.
pub trait Read {
    /// Returns the value of a row.
    ///
    /// # Errors
    /// Fails only if the disk is broken.
    fn get(&self, table: Table, key: &[u8]) -> Result<Option<Vec<u8>>, StorageError>;

    /// Returns at most `limit` rows of `range` in key order, or in reverse order from its end. An empty or
    /// inverted range has no rows.
    ///
    /// # Errors
    /// Fails only if the disk is broken.
    fn scan(
        &self,
        table: Table,
        range: Range<'_>,
        limit: usize,
        reverse: bool,
    ) -> Result<Vec<RawRow>, StorageError>;

    /// `false` if certainly no replica here is outdated after damage. It spares each read of a key a second row.
    #[doc(hidden)]
    fn may_be_outdated(&self) -> bool {
        true
    }
}

/// A local ordered map with durable transactions. Reads include changes that are not persisted yet.
///
/// After an error, drop the value and open the disk again. The disk then has the state before or after the failed
/// turn.
pub trait Storage: Read {
    /// Applies changes atomically. Later reads see them, but a crash before `persist` discards them.
    ///
    /// # Errors
    /// Fails only if the disk is broken.
    fn apply(&mut self, batch: Batch) -> Result<(), StorageError>;

    /// Makes all applied changes durable and visible to other readers. Does nothing if there are none.
    ///
    /// Returns the time that the caller must still wait. It is zero unless a flush is late or the disk is simulated.
    ///
    /// # Errors
    /// Fails only if the disk is broken. The changes may or may not be durable then.
    fn persist(&mut self) -> Result<Duration, StorageError>;

    /// The time for which `persist` has waited for its sync since the last call, apart from the time that the bytes need.
    fn take_sync_time(&mut self) -> Duration {
        Duration::ZERO
    }

    /// The room for new values.
    fn room(&self) -> DiskRoom {
        DiskRoom::Ample
    }

    /// `None` if the disk has no known size.
    fn fill(&self) -> Option<DiskFill> {
        None
    }

    /// The budget in which the store counts the rows that it reads and writes. `persist` renews it.
    #[doc(hidden)]
    fn budget(&self) -> Option<&Arc<TurnBudget>> {
        None
    }

    /// Whether a build with debug assertions may read the chunks of each turn again, to check their digests. A store that measures
    /// the reads of requests declines.
    #[doc(hidden)]
    fn allows_recounts(&self) -> bool {
        true
    }

    /// Whether the open turn has spent its budget of rows, or is large for the free space. Work that can wait for the next turn should.
    fn is_turn_long(&self) -> bool {
        false
    }

    /// The number of bytes that one request may add.
    fn input_bytes_max(&self) -> usize {
        usize::MAX
    }

    /// Whether the disk has space for the changes of one more input, after those that are applied already. If not, the open
    /// turn can still be persisted, and a reserve for some small turns is left.
    fn has_space(&self) -> bool {
        true
    }

    /// Tries to get space on a full disk again. Returns whether it succeeded.
    ///
    /// # Errors
    /// Fails only if the disk is broken.
    fn regain_space(&mut self) -> Result<bool, StorageError> {
        Ok(true)
    }
}

#[cfg(test)]
mod tests;
