//! The latest dead keys below the prefixes whose rows other nodes hold.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard};

use super::dead_sums::{DeadRank, DeadVersions};
use super::row::KeyRow;
use crate::model::Key;

/// Maximum number of dead keys in memory, for each prefix. Another scan is needed once nearly all of them have been written again.
const KEYS_MAX: usize = 64;
/// This many keys make up a sum: the latest one has its rank, and the next one shows that there are several dots.
const SUMMED_KEYS: usize = 2;

/// The prefixes below which a scan has met many dead keys. The next scan notes these, with a cursor for the changes after it.
#[derive(Default)]
pub(super) struct DeadElsewhere(Mutex<BTreeMap<Vec<u8>, Option<NotedKeys>>>);

#[derive(Clone)]
pub(super) struct NotedKeys {
    pub latest: LatestDead,
    pub cursor: Vec<u8>,
}

/// The dead keys with the greatest ranks.
#[derive(Clone, Default)]
pub(super) struct LatestDead {
    /// The greatest rank comes first.
    keys: Vec<(Key, DeadVersions)>,
    /// The greatest rank among the dead keys that are left out.
    floor: Option<u64>,
    /// The hybrid time at which a value may expire. That is no change, so only a scan finds it.
    next_deadline: Option<u64>,
}

impl DeadElsewhere {
    pub fn lock(&self) -> MutexGuard<'_, BTreeMap<Vec<u8>, Option<NotedKeys>>> {
        self.0.lock().expect("nothing panics while holding it")
    }
}

impl LatestDead {
    /// Takes in the current state of a key. Returns whether it has dead versions. The rows of collections do not count.
    pub fn note(&mut self, row: &KeyRow, rank: DeadRank) -> bool {
        if row.key.owner().is_some() {
            return false;
        }
        let live = row.versions().iter().filter(|version| version.is_live_at(row.millis));
        self.next_deadline = live.filter_map(|it| Some(it.expires_at?.0)).chain(self.next_deadline).min();
        self.keys.retain(|(key, _)| *key != row.key);
        let dead = dead_of(row, rank);
        if dead.dots.is_some() && Some(dead.greatest_rank) >= self.floor {
            let place = self.keys.partition_point(|(_, other)| other.greatest_rank > dead.greatest_rank);
            self.keys.insert(place, (row.key.clone(), dead));
        }
        if self.keys.len() > KEYS_MAX {
            self.floor = self.keys.pop().map(|(_, last)| last.greatest_rank);
        }
        dead.dots.is_some()
    }

    /// The keys that make up the sum at this hybrid time, if they are known.
    pub fn summed(&self, millis: u64) -> Option<&[(Key, DeadVersions)]> {
        self.keys.get(..SUMMED_KEYS).filter(|_| self.next_deadline.is_none_or(|deadline| millis < deadline))
    }
}

pub(super) fn dead_of(row: &KeyRow, rank: DeadRank) -> DeadVersions {
    let mut dead = DeadVersions::default();
    for version in row.versions().iter().filter(|version| !version.is_live_at(row.millis)) {
        dead.join(DeadVersions { greatest_rank: rank(version), dots: Some((version.dot, version.dot)) });
    }
    dead
}
