//! A Bloom filter of the keys that have a record in redb. The first write of a key then reads no block.
//!
//! All bits of a key lie in one word, so a lookup reads one cache line (Putze, Sanders and Singler, 2007). The filter exists
//! only in memory. Each flush adds its own keys, and reads some more of the stored keys until the filter has them all.
//!
//! A full filter is built again. It takes at most 32 MiB, so beyond 30 million keys more first writes read a
//! block.

use std::ops::Bound;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use xxhash_rust::xxh3::xxh3_64;

use super::run::{bits, word_at};
use super::view::DurableView;
use crate::storage::{StorageError, Table};

/// Size of a new filter. With values of 200 bytes, it lasts until the store is four times as large.
const WORDS_PER_BLOCK: u64 = 16;
/// A filter is replaced once flushes have added this many new keys per word. This also removes deleted keys from it.
const NEW_KEYS_PER_WORD_MAX: usize = 6;
/// The number of stored keys that a flush reads for each key that it has written.
const READ_KEYS_PER_WRITE: usize = 8;
/// A flush reads no further keys once their records have this size.
const READ_BYTES_MAX: usize = 256 << 20;

/// Tells that a key has no record. Clones share their bits, which are only ever set.
#[derive(Clone, Debug, Default)]
pub struct KeyFilter {
    words: Arc<[AtomicU64]>,
    /// The filter has all stored keys before this one.
    read_up_to: Vec<u8>,
    /// Whether it has the keys from there on, too.
    is_complete: bool,
    new_keys: usize,
}

impl KeyFilter {
    /// Whether redb certainly has no record of this key.
    pub fn lacks(&self, key: &[u8]) -> bool {
        (self.is_complete || key < self.read_up_to.as_slice()) && !self.has(xxh3_64(key))
    }

    /// The filter for the state `durable`, which a flush has made by writing the keys `written`.
    pub fn after_flush<'a>(
        mut self,
        written: impl Iterator<Item = &'a [u8]>,
        durable: &DurableView,
    ) -> Result<KeyFilter, StorageError> {
        let hashes: Vec<u64> = written.map(xxh3_64).collect();
        if hashes.is_empty() {
            return Ok(self);
        }
        if !self.words.is_empty() {
            self.new_keys += self.insert(&hashes);
        }
        if self.new_keys >= self.words.len() * NEW_KEYS_PER_WORD_MAX {
            let words = ((durable.block_count(Table::Records)? + 1) * WORDS_PER_BLOCK)
                .min(durable.memory.rows() as u64 / 8);
            self =
                KeyFilter { words: (0..words).map(|_| AtomicU64::new(0)).collect(), ..KeyFilter::default() };
        }
        if !self.is_complete {
            self.read_keys(durable, hashes.len() * READ_KEYS_PER_WRITE)?;
        }
        Ok(self)
    }

    /// Adds up to `count` further stored keys.
    fn read_keys(&mut self, durable: &DurableView, count: usize) -> Result<(), StorageError> {
        let from = std::mem::take(&mut self.read_up_to);
        let mut rows = durable.range(Table::Records, (Bound::Included(&from), Bound::Unbounded), false)?;
        let (mut hashes, mut bytes) = (Vec::new(), 0);
        while hashes.len() < count && bytes < READ_BYTES_MAX {
            let Some((key, value)) = rows.next().transpose()? else { break };
            hashes.push(xxh3_64(&key));
            bytes += value.len();
        }
        self.insert(&hashes);
        match rows.next().transpose()? {
            Some((key, _)) => self.read_up_to = key,
            None => self.is_complete = true,
        }
        Ok(())
    }

    fn has(&self, hash: u64) -> bool {
        bits(hash) & !self.word(hash).load(Ordering::Relaxed) == 0
    }

    /// Adds keys by their hashes, and returns how many were new. Only one flush runs at a time, so no other thread sets bits.
    fn insert(&self, hashes: &[u64]) -> usize {
        let new = hashes.iter().filter(|hash| !self.has(**hash));
        let set = |hash: &&u64| {
            let word = self.word(**hash);
            word.store(word.load(Ordering::Relaxed) | bits(**hash), Ordering::Relaxed);
        };
        new.inspect(set).count()
    }

    fn word(&self, hash: u64) -> &AtomicU64 {
        &self.words[word_at(hash, self.words.len())]
    }
}

#[cfg(test)]
#[path = "key_filter_tests.rs"]
mod tests;
