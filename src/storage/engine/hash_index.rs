//! A hash table that finds the number of a row in a layer. One thread adds rows while others search without a lock.
//!
//! It uses open addressing with linear probing. Rows are never removed, so a search ends at the first empty slot.
//!
//! The seed of the hashes differs between processes, but no result depends on it.

use std::sync::atomic::{AtomicU64, Ordering};

const SLOTS_MIN: usize = 16;

/// Row numbers by the hash of their keys.
#[derive(Debug)]
pub struct HashIndex {
    /// 0 if empty. Otherwise the hash in the upper half, and the number of the row plus 1 in the lower half.
    slots: Box<[AtomicU64]>,
}

impl Default for HashIndex {
    fn default() -> HashIndex {
        HashIndex::new(SLOTS_MIN)
    }
}

impl HashIndex {
    fn new(slots: usize) -> HashIndex {
        HashIndex { slots: (0..slots).map(|_| AtomicU64::new(0)).collect() }
    }

    /// Returns a larger copy if this index is too small for `rows` rows in all.
    pub fn grown_for(&self, rows: usize) -> Option<HashIndex> {
        let slots = (rows + rows / 2 + 1).next_power_of_two();
        let larger = (slots > self.slots.len()).then(|| HashIndex::new(slots))?;
        let used = self.slots.iter().map(|slot| slot.load(Ordering::Relaxed)).filter(|slot| *slot != 0);
        used.for_each(|slot| larger.insert((slot >> 32) as u32, slot as u32 - 1));
        Some(larger)
    }

    /// Adds a row. The index must have space for it.
    pub fn insert(&self, hash: u32, row: u32) {
        let free = self.probe(hash).find(|slot| slot.load(Ordering::Relaxed) == 0);
        free.expect("a third of the slots is free")
            .store(u64::from(hash) << 32 | u64::from(row + 1), Ordering::Release);
    }

    /// The rows whose keys have this hash.
    pub fn candidates(&self, hash: u32) -> impl Iterator<Item = u32> {
        let used = self.probe(hash).map(|slot| slot.load(Ordering::Acquire)).take_while(|slot| *slot != 0);
        used.filter(move |slot| (slot >> 32) as u32 == hash).map(|slot| slot as u32 - 1)
    }

    fn probe(&self, hash: u32) -> impl Iterator<Item = &AtomicU64> {
        let mask = self.slots.len() - 1;
        (0..self.slots.len()).map(move |step| &self.slots[(hash as usize).wrapping_add(step) & mask])
    }
}
