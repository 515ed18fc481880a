//! Simulated disks as those of a `PartitionedCluster`, the hand-stepped cluster of unit tests.

use std::time::Duration;

use reknit::storage::{self, Batch, RawRow, Read, Storage, StorageError, Table};
use reknit::testing::partitions::TestDisk;

use crate::disks::{SimDisk, SimEngine};
use crate::scenario::OnCrash;

/// The real storage engine on a simulated disk.
pub struct DiskInUse {
    disk: SimDisk,
    engine: SimEngine,
}

impl Read for DiskInUse {
    fn get(&self, table: Table, key: &[u8]) -> Result<Option<Vec<u8>>, StorageError> {
        self.engine.get(table, key)
    }

    fn scan(
        &self,
        table: Table,
        range: storage::Range<'_>,
        limit: usize,
        reverse: bool,
    ) -> Result<Vec<RawRow>, StorageError> {
        self.engine.scan(table, range, limit, reverse)
    }
}

impl Storage for DiskInUse {
    fn apply(&mut self, batch: Batch) -> Result<(), StorageError> {
        self.engine.apply(batch)
    }

    fn persist(&mut self) -> Result<Duration, StorageError> {
        self.engine.persist()
    }
}

impl TestDisk for SimDisk {
    type Running = DiskInUse;

    fn start(self) -> DiskInUse {
        let engine = SimEngine::open(&self.power_on(), |_| Duration::ZERO);
        DiskInUse { engine: engine.expect("a disk opens after a power failure"), disk: self }
    }

    fn cut_power(DiskInUse { disk, engine }: DiskInUse) -> SimDisk {
        disk.power_off();
        drop(engine);
        disk
    }

    fn copy(&self) -> SimDisk {
        let copy = SimDisk::new(0, "copy", OnCrash::TearUnpersisted);
        copy.replace(self.image());
        copy
    }

    fn is_dirty(running: &DiskInUse) -> bool {
        running.engine.is_dirty()
    }
}
