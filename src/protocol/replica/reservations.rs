//! The timestamps that a replica has reserved for the next writes of keys. These are the promises of Paxos (Lamport, 1998).
//!
//! A replica that has reserved a timestamp confirms no earlier write of that key. Forgetting a reservation would break that, so
//! those that it drops raise a floor for all keys. The disk has only a ceiling, which becomes the floor at the next start.

use std::collections::BTreeMap;

use xxhash_rust::xxh3::xxh3_64;

use crate::model::{Key, Stamp};
use crate::storage::{Batch, Read, Storage, StorageError, rows};

/// A replica with this many reservations drops the earlier half.
pub(crate) const RESERVATIONS_MAX: usize = 4096;
/// The ceiling is raised this far beyond a reservation, so that most need no sync. After a start, timestamps can lead the clock by as much.
const CEILING_LEAD_MILLIS: u64 = 100;

/// One attempt to write a key.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Reservation {
    pub stamp: Stamp,
    /// A random number. Two nodes can take the same timestamp.
    pub poll: u64,
}

#[derive(Debug, Default)]
pub(crate) struct Reservations {
    /// By the hashes of keys. Keys that share one only refuse each other's attempts. All are above the floor.
    by_key: BTreeMap<u64, Reservation>,
    floor: Stamp,
    latest: Option<Stamp>,
    ceiling: Stamp,
}

impl Reservations {
    pub fn load(store: &impl Read) -> Result<Reservations, StorageError> {
        let latest = rows::reserved::load(store)?;
        let ceiling = latest.unwrap_or_default();
        Ok(Reservations { by_key: BTreeMap::new(), floor: ceiling, latest, ceiling })
    }

    /// The timestamp that a new attempt for this key has to exceed.
    pub fn of(&self, key: &Key) -> Stamp {
        self.by_key.get(&xxh3_64(key.as_bytes())).map_or(self.floor, |held| held.stamp)
    }

    /// The latest timestamp of any key.
    pub fn latest(&self) -> Option<Stamp> {
        self.latest
    }

    /// Returns whether the attempt has the reservation now. It may have had it before.
    pub fn reserve(
        &mut self,
        store: &mut impl Storage,
        key: &Key,
        wanted: Reservation,
    ) -> Result<bool, StorageError> {
        let hash = xxh3_64(key.as_bytes());
        if wanted.stamp <= self.of(key) || wanted.stamp.millis > Stamp::MILLIS_MAX {
            return Ok(self.by_key.get(&hash) == Some(&wanted));
        }
        if self.by_key.len() >= RESERVATIONS_MAX {
            let mut stamps = Vec::from_iter(self.by_key.values().map(|held| held.stamp));
            let middle = *stamps.select_nth_unstable(RESERVATIONS_MAX / 2).1;
            self.raise_floor(store, middle)?;
            return self.reserve(store, key, wanted);
        }
        self.by_key.insert(hash, wanted);
        self.cover(store, wanted.stamp).map(|()| true)
    }

    /// Reserves a timestamp for all keys, on behalf of another replica.
    pub fn raise_floor(&mut self, store: &mut impl Storage, stamp: Stamp) -> Result<(), StorageError> {
        if stamp <= self.floor || stamp.millis > Stamp::MILLIS_MAX {
            return Ok(());
        }
        self.floor = stamp;
        self.by_key.retain(|_, held| held.stamp > stamp);
        self.cover(store, stamp)
    }

    fn cover(&mut self, store: &mut impl Storage, stamp: Stamp) -> Result<(), StorageError> {
        self.latest = self.latest.max(Some(stamp));
        if stamp <= self.ceiling {
            return Ok(());
        }
        self.ceiling = Stamp { millis: (stamp.millis + CEILING_LEAD_MILLIS).min(Stamp::MILLIS_MAX), ..stamp };
        let mut batch = Batch::default();
        rows::reserved::put(&mut batch, self.ceiling);
        store.apply(batch)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::storage::memory::Memory;

    fn attempt(millis: u64, poll: u64) -> Reservation {
        Reservation { stamp: Stamp { millis, counter: 0 }, poll }
    }

    fn key(number: u64) -> Key {
        Key::new(number.to_string().into_bytes()).unwrap()
    }

    #[test]
    fn only_a_later_attempt_or_the_same_one_gets_a_key() {
        let (mut store, mut all) = (Memory::default(), Reservations::default());
        for (number, millis, poll, expected) in [
            (1, 500, 7, true),
            (1, 500, 7, true),
            (1, 500, 8, false),
            (1, 499, 8, false),
            (2, 499, 8, true),
            (1, 501, 8, true),
            (1, 500, 7, false),
            (1, Stamp::MILLIS_MAX + 1, 9, false),
        ] {
            let has = all.reserve(&mut store, &key(number), attempt(millis, poll)).unwrap();
            assert_eq!(has, expected, "key {number} at {millis}");
        }
    }

    #[test]
    fn reservations_that_are_dropped_or_lost_in_a_restart_still_refuse_earlier_attempts() {
        let (mut store, mut all) = (Memory::default(), Reservations::default());
        let count = 2 * RESERVATIONS_MAX as u64;
        for number in 1..=count {
            assert!(all.reserve(&mut store, &key(number), attempt(number, 1)).unwrap());
        }
        assert!(all.by_key.len() <= RESERVATIONS_MAX);
        let mut restarted = Reservations::load(&store).unwrap();
        for number in 1..=count {
            assert!(!all.reserve(&mut store, &key(number), attempt(number, 2)).unwrap());
            assert!(!restarted.reserve(&mut store, &key(number), attempt(number, 1)).unwrap());
        }
    }
}
