//! Rows of redb that readers have asked for.
//!
//! A lookup in redb locks and counts each page on its way, which is slow if several processors do it. A hit in this cache
//! writes no shared memory. Entries never change. A full shard is replaced by an empty one.
//!
//! Each flush empties the cache.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, OnceLock};

use arc_swap::ArcSwapOption;
use xxhash_rust::xxh3::xxh3_64_with_seed;

use crate::storage::{StorageError, Table};

const SHARDS_MAX: usize = 256;
const SHARD_SLOTS: usize = 512;
/// Maximum size of the keys and values in one shard.
const SHARD_BYTES_MAX: usize = 128 << 10;
/// A row counts with at least this size, so that a quarter of the slots stays free.
const ROW_BYTES_MIN: usize = SHARD_BYTES_MAX / (SHARD_SLOTS * 3 / 4);
/// Larger rows are not kept.
const ROW_BYTES_MAX: usize = 4096;

/// Values of rows, and the absence of rows. Drop the cache when a row that may be looked up in it changes.
#[derive(Debug)]
pub struct RowCache {
    shards: Box<[ArcSwapOption<CacheShard>]>,
}

/// A hash table with linear probing.
#[derive(Debug)]
struct CacheShard {
    slots: [OnceLock<CachedRow>; SHARD_SLOTS],
    bytes: AtomicUsize,
}

#[derive(Debug)]
struct CachedRow {
    hash: u32,
    table: Table,
    key_bytes: u16,
    exists: bool,
    /// The key, and then the value.
    bytes: Box<[u8]>,
}

impl RowCache {
    pub fn new(bytes_max: usize) -> RowCache {
        let shards = 1 << (bytes_max / SHARD_BYTES_MAX).clamp(1, SHARDS_MAX).ilog2();
        RowCache { shards: (0..shards).map(|_| ArcSwapOption::empty()).collect() }
    }

    /// The value of a row. Calls `read` and keeps its result if the row is not in the cache.
    pub fn get_or_read(
        &self,
        table: Table,
        key: &[u8],
        read: impl FnOnce() -> Result<Option<Vec<u8>>, StorageError>,
    ) -> Result<Option<Vec<u8>>, StorageError> {
        let hash = xxh3_64_with_seed(key, table as u64) as u32;
        let place = &self.shards[hash as usize & (self.shards.len() - 1)];
        let shard = place.load();
        if let Some(row) = shard.as_ref().and_then(|shard| shard.find(hash, table, key)) {
            return Ok(row.exists.then(|| row.bytes[key.len()..].to_vec()));
        }
        let value = read()?;
        let parts = [key, value.as_deref().unwrap_or_default()];
        if key.len() + parts[1].len() <= ROW_BYTES_MAX {
            let bytes = parts.concat().into();
            let row = CachedRow { hash, table, key_bytes: key.len() as u16, exists: value.is_some(), bytes };
            match shard.as_ref().filter(|shard| shard.bytes.load(Ordering::Relaxed) < SHARD_BYTES_MAX) {
                Some(shard) => shard.insert(row),
                None => place.store(Some(CacheShard::with(row))),
            }
        }
        Ok(value)
    }
}

impl CacheShard {
    #[cold]
    fn with(row: CachedRow) -> Arc<CacheShard> {
        let shard = Arc::new(CacheShard { slots: [const { OnceLock::new() }; SHARD_SLOTS], bytes: 0.into() });
        shard.insert(row);
        shard
    }

    fn find(&self, hash: u32, table: Table, key: &[u8]) -> Option<&CachedRow> {
        let mut rows = self.probe(hash).map_while(OnceLock::get);
        rows.find(|row| row.hash == hash && row.table == table && row.bytes[..row.key_bytes.into()] == *key)
    }

    fn insert(&self, row: CachedRow) {
        self.bytes.fetch_add(row.bytes.len().max(ROW_BYTES_MIN), Ordering::Relaxed);
        if let Some(free) = self.probe(row.hash).find(|slot| slot.get().is_none()) {
            // Another thread may take the slot first. The row is then not kept.
            let _ = free.set(row);
        }
    }

    fn probe(&self, hash: u32) -> impl Iterator<Item = &OnceLock<CachedRow>> {
        (0..SHARD_SLOTS).map(move |step| &self.slots[(hash as usize / SHARDS_MAX + step) % SHARD_SLOTS])
    }
}

#[cfg(test)]
#[path = "row_cache_tests.rs"]
mod tests;
