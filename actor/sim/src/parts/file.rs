//! A file with a page cache. Only synced writes are durable. After a power failure, unsynced writes are lost, or some of
//! their sectors survive and others do not.

use std::collections::BTreeSet;

/// Size of the unit that a disk writes completely or not at all.
pub const SECTOR_BYTES: usize = 512;

/// A file as readers see it, and as the disk has it.
#[derive(Clone, Debug, Default)]
pub struct FileContent {
    /// Tells files apart, whichever name they have.
    pub inode: u64,
    bytes: Vec<u8>,
    synced: Vec<u8>,
    /// Sectors of `bytes` that were written since the last sync.
    unsynced: BTreeSet<usize>,
}

impl From<Vec<u8>> for FileContent {
    fn from(bytes: Vec<u8>) -> FileContent {
        FileContent { synced: bytes.clone(), bytes, ..FileContent::default() }
    }
}

impl FileContent {
    /// An empty file.
    pub fn new(inode: u64) -> FileContent {
        FileContent { inode, ..FileContent::default() }
    }

    /// The content that readers see.
    pub fn bytes(&self) -> &[u8] {
        &self.bytes
    }

    /// The content that certainly survives a power failure.
    pub fn synced(&self) -> &[u8] {
        &self.synced
    }

    /// Writes to the cache. The file grows as needed.
    pub fn write(&mut self, offset: usize, data: &[u8]) {
        let end = offset + data.len();
        if end > self.bytes.len() {
            self.bytes.resize(end, 0);
        }
        self.bytes[offset..end].copy_from_slice(data);
        if end > offset {
            self.unsynced.extend(offset / SECTOR_BYTES..=(end - 1) / SECTOR_BYTES);
        }
    }

    /// Cuts the file, or extends it with zeros.
    pub fn set_len(&mut self, len: usize) {
        // A range that is cut off and then added again reads as zeros. This change has to be synced like a
        // write.
        let (short, long) = (len.min(self.bytes.len()), len.max(self.bytes.len()));
        self.unsynced.extend(short / SECTOR_BYTES..long.div_ceil(SECTOR_BYTES));
        self.bytes.resize(len, 0);
    }

    /// A failed sync, as on Linux: readers still see the unsynced writes, but no later sync makes them durable.
    pub fn fail_sync(&mut self) {
        self.unsynced.clear();
    }

    /// Makes all changes durable.
    pub fn sync(&mut self) {
        self.sync_len();
        for sector in std::mem::take(&mut self.unsynced) {
            self.sync_sector(sector);
        }
    }

    /// Discards the unsynced changes for which `survives` returns false: it decides first about the length, then
    /// about each sector.
    pub fn lose_unsynced(&mut self, mut survives: impl FnMut() -> bool) {
        if self.bytes.len() != self.synced.len() && survives() {
            self.sync_len();
        }
        for sector in std::mem::take(&mut self.unsynced) {
            if survives() {
                self.sync_sector(sector);
            }
        }
        self.bytes.clone_from(&self.synced);
    }

    fn sync_len(&mut self) {
        self.synced.resize(self.bytes.len(), 0);
    }

    /// Makes one sector durable, as far as it lies within both `bytes` and `synced`.
    fn sync_sector(&mut self, sector: usize) {
        let start = sector * SECTOR_BYTES;
        let end = (start + SECTOR_BYTES).min(self.bytes.len()).min(self.synced.len());
        if start < end {
            self.synced[start..end].copy_from_slice(&self.bytes[start..end]);
        }
    }
}
