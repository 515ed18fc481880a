//! Keeps the room that deletes need. A node takes no new values long before a write would fail.

use super::block::BLOCK_BYTES_MAX;
use super::snapshot::DurableState;
use crate::storage::{DiskRoom, StorageError, Table};

/// The least reserve: for a log file, the pages that a transaction replaces, and the compaction of a nearly empty store.
const RESERVE_MIN: u64 = 16 << 20;
/// The reserve also has the size of the file, divided by this number.
const RESERVE_SHARE: u64 = 32;
/// A node that refuses values takes them again once it has this much beyond its reserve.
const MARGIN: u64 = 2 << 20;
/// The room is low when it is less than all that the store could use, divided by this number.
const LOW_SHARE: u64 = 10;
/// A log file takes at most the free space beyond the reserve, divided by this number, but at least the minimum.
const LOG_SHARE: u64 = 8;
const LOG_BYTES_MIN: u64 = 1 << 20;

/// The state of the disk at the last measurement.
#[derive(Clone, Copy, Debug)]
pub struct RoomGauge {
    pub room: DiskRoom,
    pub log_bytes_max: usize,
}

impl RoomGauge {
    pub const AMPLE: RoomGauge = RoomGauge { room: DiskRoom::Ample, log_bytes_max: usize::MAX };

    /// The disk has `free` bytes, and flushes have yet to write `logged`.
    pub fn measure(&mut self, store: &DurableState, free: u64, logged: u64) -> Result<(), StorageError> {
        let (database, view) = (store.database(), store.view());
        let size = |table| view.block_count(table).map(|blocks| blocks * BLOCK_BYTES_MAX as u64);
        // A tombstone has an entry in an index, so it is larger than a tiny value. The change log is about as large as that index.
        let tombstones =
            (size(Table::Log)? * 5 / 2).saturating_sub(size(Table::Records)? + size(Table::GcCandidates)?);
        let file = database.file_bytes()?;
        let reserve = RESERVE_MIN + file / RESERVE_SHARE + tombstones + size(Table::Partitions)? / 4;
        let spare = database.spare_bytes()?.saturating_sub(view.runs.iter().map(|run| run.bytes).sum());
        let usable = if free < RESERVE_MIN / 3 { free } else { free.saturating_add(spare / 8 * 7) };
        let margin = if self.room >= DiskRoom::Short { MARGIN } else { 0 };
        let low = file.saturating_add(free) / LOW_SHARE;
        // Each flush moves the measure a little, and must not repeat the warning.
        let low = if self.room >= DiskRoom::Low { low + low / 2 } else { low };
        self.room = match usable.saturating_sub(logged + logged / 2) {
            left if left < reserve - RESERVE_MIN / 3 => DiskRoom::Scarce,
            left if left < reserve + margin => DiskRoom::Short,
            left if left < reserve + low => DiskRoom::Low,
            _ => DiskRoom::Ample,
        };
        self.log_bytes_max =
            (free.saturating_sub(reserve) / LOG_SHARE).clamp(LOG_BYTES_MIN, u32::MAX.into()) as usize;
        Ok(())
    }
}

#[cfg(test)]
#[path = "room_tests.rs"]
mod tests;
