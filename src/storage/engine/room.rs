//! Keeps the room that deletes need. A node takes no new values long before a write would fail.
//!
//! The room is the free space of the disk, and the free pages inside the file. redb counts these only by reading the whole file,
//! so it is asked once they matter. The sizes of the written blocks bridge the time between two counts.

use std::time::Duration;

use super::block::BLOCK_BYTES_MAX;
use super::snapshot::DurableState;
use crate::storage::{DiskFill, DiskRoom, StorageError, Table};

/// The *base* of the reserve is half of the volume, within these limits. It is for a log file, the pages that a transaction
/// replaces, and the compaction of a nearly empty store.
const BASE_MIN: u64 = 3 << 20;
const BASE_MAX: u64 = 16 << 20;
/// The reserve also has the size of the file, divided by this number.
const RESERVE_SHARE: u64 = 32;
/// The room is low when it is less than the volume, divided by this number.
const LOW_SHARE: u64 = 10;
/// A log file takes at most the free space beyond the reserve, divided by this number.
const LOG_SHARE: u64 = 8;
/// Two counts of the pages are at least this far apart, and one second more for each [`COUNTED_BYTES_PER_SECOND`].
const COUNT_INTERVAL_MIN: Duration = Duration::from_secs(2);
const COUNTED_BYTES_PER_SECOND: u64 = 64 << 20;
/// No flush runs during a count. A larger file is therefore counted only if that may end a refusal.
const QUICK_COUNT_BYTES_MAX: u64 = 256 << 20;

/// The state of the disk at the last measurement.
#[derive(Clone, Copy, Debug)]
pub struct RoomGauge {
    pub room: DiskRoom,
    pub fill: Option<DiskFill>,
    pub log_bytes_max: usize,
    /// The size of the largest input that fits into both the log and the file.
    pub input_bytes_max: usize,
    /// The interval at which redb should count its pages, if it should.
    pub count_interval: Option<Duration>,
    base: u64,
    file: u64,
}

impl RoomGauge {
    pub const AMPLE: RoomGauge = RoomGauge {
        room: DiskRoom::Ample,
        fill: None,
        log_bytes_max: usize::MAX,
        input_bytes_max: usize::MAX,
        count_interval: None,
        base: BASE_MAX,
        file: u64::MAX,
    };

    /// Flushes stop, and the log stops growing, if the disk has less free space. After a write that fails, redb would serve no
    /// more reads.
    pub fn free_bytes_min(&self) -> u64 {
        self.base / 4
    }

    /// The free space that a compaction leaves to the writes of clients.
    pub fn free_beside_copy(&self) -> u64 {
        self.free_bytes_min() * if self.room >= DiskRoom::Short { 1 } else { 3 }
    }

    /// The store's volume has `free` bytes, that of the log has `log_free`, and flushes have yet to write `logged`.
    pub fn measure(
        &mut self,
        store: &DurableState,
        free: u64,
        log_free: u64,
        logged: u64,
    ) -> Result<(), StorageError> {
        let (database, view) = (store.database(), store.view());
        let size = |table| view.block_count(table).map(|blocks| blocks * BLOCK_BYTES_MAX as u64);
        // A tombstone has an entry in an index, so it is larger than a tiny value. The change log is about as large as that index.
        let tombstones =
            (size(Table::Log)? * 5 / 2).saturating_sub(size(Table::Records)? + size(Table::GcCandidates)?);
        let file = database.file_bytes()?;
        let volume = file.saturating_add(free);
        let base = (volume.saturating_add(logged) / 2).clamp(BASE_MIN, BASE_MAX);
        let reserve = base + file / RESERVE_SHARE + tombstones + size(Table::Partitions)? / 4;
        let spare = database.spare_bytes()?.saturating_sub(view.runs.iter().map(|run| run.bytes).sum());
        // The log cannot use free pages.
        let least = free.min(log_free);
        let usable = if least < base / 3 { least } else { free.saturating_add(spare / 8 * 7) };
        // Each flush moves the measure a little, and must not change the state each time.
        let margin = if self.room >= DiskRoom::Short { base / 8 } else { 0 };
        let low = volume / LOW_SHARE + if self.room >= DiskRoom::Low { volume / LOW_SHARE / 2 } else { 0 };
        let left = usable.saturating_sub(logged + logged / 2);
        self.room = match left {
            left if left < reserve - base / 3 => DiskRoom::Scarce,
            left if left < reserve + margin => DiskRoom::Short,
            left if left < reserve + low => DiskRoom::Low,
            _ => DiskRoom::Ample,
        };
        let used = file.saturating_sub(spare).saturating_add(logged);
        self.fill = Some(DiskFill { used, spare: left.saturating_sub(reserve + low) });
        if free < base / 2 && file > self.file {
            database.end_old_readers();
        }
        (self.base, self.file) = (base, file);
        let for_log = free.saturating_sub(reserve).min(log_free.saturating_sub(base));
        self.log_bytes_max = (for_log / LOG_SHARE).clamp(base / 16, u32::MAX.into()) as usize;
        self.input_bytes_max = (left.saturating_sub(base / 4) / 2).min(u32::MAX.into()) as usize;
        let needs_count = match file <= QUICK_COUNT_BYTES_MAX {
            true => free < reserve + low,
            false => self.room >= DiskRoom::Short && view.block_bytes_max()? + spare + reserve < file,
        };
        self.count_interval =
            needs_count.then(|| COUNT_INTERVAL_MIN + Duration::from_secs(file / COUNTED_BYTES_PER_SECOND));
        Ok(())
    }
}

#[cfg(test)]
#[path = "room_tests.rs"]
mod tests;
