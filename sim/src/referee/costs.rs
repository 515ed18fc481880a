//! COST: counts the rows and bytes that a node reads and writes, and gives its disk a size.
//!
//! The counts are those of the rows, so they are the same in both worlds.

use std::cell::Cell;
use std::ops::Bound;

use reknit::internals::model::{Key, Request, Version};
use reknit::internals::node::Input;
use reknit::internals::storage::{Batch, DiskFill, DiskRoom, Read, StorageError, Table};

use crate::check::Finding;
use crate::check::promises::COST;

/// One input may read this many rows, whatever the size of the store.
const ROWS_READ_MAX: usize = 65_536;
/// A timer or a request for one key may read this many bytes. That is one step of each kind of background work.
const BYTES_READ_MAX: usize = 10 << 20;
/// Such a request may write this much beside its value.
const BYTES_WRITTEN_MAX: usize = 256 << 10;

/// The work for one input.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct DiskWork {
    rows_read: usize,
    bytes_read: usize,
    bytes_written: usize,
}

#[derive(Debug, Default)]
pub(crate) struct CostMeter {
    work: Cell<DiskWork>,
    /// The bytes of all rows, and the size of the disk.
    fill: Option<(usize, usize)>,
}

impl CostMeter {
    pub fn new(disk: &dyn Read, size: Option<u32>) -> Result<CostMeter, StorageError> {
        let mut used = 0;
        for table in Table::ALL.into_iter().filter(|_| size.is_some()) {
            let rows = disk.scan(table, (Bound::Unbounded, Bound::Unbounded), usize::MAX, false)?;
            used += rows.iter().map(|(key, value)| key.len() + value.len()).sum::<usize>();
        }
        Ok(CostMeter { fill: size.map(|size| (used, size as usize)), ..CostMeter::default() })
    }

    pub fn read(&self, bytes: usize) {
        self.work.update(|work| DiskWork {
            rows_read: work.rows_read + 1,
            bytes_read: work.bytes_read + bytes,
            ..work
        });
    }

    /// Counts a batch before it is applied.
    pub fn write(&mut self, disk: &dyn Read, batch: &Batch) -> Result<(), StorageError> {
        self.work.get_mut().bytes_written +=
            batch.iter().map(|it| it.key.len() + it.value.map_or(0, <[u8]>::len)).sum::<usize>();
        let Some((used, _)) = &mut self.fill else { return Ok(()) };
        for ((table, key), value) in
            std::collections::BTreeMap::from_iter(batch.iter().map(|it| ((it.table, it.key), it.value)))
        {
            let size = |value: Option<&[u8]>| value.map_or(0, |value| key.len() + value.len());
            *used = (*used + size(value)).saturating_sub(size(disk.get(table, key)?.as_deref()));
        }
        Ok(())
    }

    /// The rows that were read for the current input.
    pub fn rows_read(&self) -> usize {
        self.work.get().rows_read
    }

    pub fn room(&self) -> DiskRoom {
        match self.fill.map_or(0, |(used, size)| used * 10 / size) {
            ..6 => DiskRoom::Ample,
            6 => DiskRoom::Low,
            7 => DiskRoom::Short,
            8.. => DiskRoom::Scarce,
        }
    }

    pub fn fill(&self) -> Option<DiskFill> {
        let (used, size) = self.fill?;
        Some(DiskFill { used: used as u64, spare: (size * 6 / 10).saturating_sub(used) as u64 })
    }

    /// Begins to count for an input, and returns what it may cost. Bytes are only judged on a disk with a size.
    pub fn begin(&self, input: &Input, keeps_versions: impl Fn(&Key) -> bool) -> DiskWork {
        self.work.take();
        // The only version of a key moves to a row of its own when a second one joins it.
        let moved = |key| if keeps_versions(key) { Version::VALUE_BYTES_MAX } else { 0 };
        let (bytes_read, bytes_written) = match input {
            _ if self.fill.is_none() => (usize::MAX, usize::MAX),
            Input::Request { request: Request::Put { key, value, .. }, .. } => {
                (BYTES_READ_MAX, value.len() + moved(key) + BYTES_WRITTEN_MAX)
            }
            Input::Request { request: Request::Delete { key, .. }, .. } => {
                (BYTES_READ_MAX, moved(key) + BYTES_WRITTEN_MAX)
            }
            Input::Request { request: Request::Expire { .. } | Request::Get { .. }, .. } => {
                (BYTES_READ_MAX, BYTES_WRITTEN_MAX)
            }
            Input::Tick => (BYTES_READ_MAX, usize::MAX),
            _ => (usize::MAX, usize::MAX),
        };
        DiskWork { rows_read: ROWS_READ_MAX, bytes_read, bytes_written }
    }

    pub fn judge(&self, allowed: DiskWork) -> Option<Finding> {
        let (work, (used, size)) = (self.work.get(), self.fill.unwrap_or_default());
        let counts = [
            ("rows were read for one input", work.rows_read, allowed.rows_read),
            ("bytes were read for one input", work.bytes_read, allowed.bytes_read),
            ("bytes were written for one request", work.bytes_written, allowed.bytes_written),
            ("bytes are on the disk", used, size),
        ];
        let (what, count, max) = counts.into_iter().find(|(_, count, max)| count > max)?;
        Some(Finding::new(COST, format!("{count} {what}; the limit is {max}")))
    }
}

#[cfg(test)]
mod tests {
    use reknit::internals::storage::memory::Memory;

    use super::*;

    #[test]
    fn a_timer_that_reads_much_and_rows_beyond_the_disk_are_found() {
        let (disk, mut batch) = (Memory::default(), Batch::default());
        let mut meter = CostMeter::new(&disk, Some(100)).unwrap();
        let allowed = meter.begin(&Input::Tick, |_| false);
        meter.read(BYTES_READ_MAX);
        assert!(meter.judge(allowed).is_none());
        meter.read(1);
        assert_eq!(meter.judge(allowed).unwrap().code, "COST");

        batch.put(Table::Records, "k", [0; 70]);
        for expected in [(DiskRoom::Short, false), (DiskRoom::Scarce, true)] {
            meter.write(&disk, &batch).unwrap();
            assert_eq!((meter.room(), meter.judge(meter.begin(&Input::Tick, |_| false)).is_some()), expected);
        }
    }
}
