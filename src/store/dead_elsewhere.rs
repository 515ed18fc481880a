//! Sums up the dead versions below a prefix if other nodes hold some of them, without fetching them for each reader.
//!
//! No request returns such a sum. So one scan notes the latest dead keys, and later readers fetch only the changes after it.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard};

use super::dead_versions::{DeadRank, DeadVersions};
use super::error::StoreError;
use super::feed::SMALL_STEP;
use super::row::KeyRow;
use super::scan::{RowVisitor, Visit};
use super::span::KeySpan;
use super::state::Store;
use crate::model::Key;

/// Maximum number of prefixes in memory.
const PREFIXES_MAX: usize = 64;
/// Maximum number of dead keys in memory, for each prefix. Another scan is needed once nearly all of them have been written again.
const KEYS_MAX: usize = 64;
/// Maximum number of steps in which a reader fetches changes. It scans instead of fetching more.
const STEPS_MAX: usize = 64;
/// With fewer dead keys, a reader may as well fetch these.
const DEAD_KEYS_MIN: usize = 512;
/// This many keys make up a sum: the latest one has its rank, and the next one shows that there are several dots.
const SUMMED_KEYS: usize = 2;

/// The prefixes below which a scan has met many dead keys. The next scan notes these, with a cursor for the changes after it.
#[derive(Default)]
pub(super) struct DeadElsewhere(Mutex<BTreeMap<Vec<u8>, Option<NotedKeys>>>);

#[derive(Clone)]
struct NotedKeys {
    latest: LatestDead,
    cursor: Vec<u8>,
}

/// The dead keys with the greatest ranks.
#[derive(Clone, Default)]
struct LatestDead {
    /// The greatest rank comes first.
    keys: Vec<(Key, DeadVersions)>,
    /// The greatest rank among the dead keys that are left out.
    floor: Option<u64>,
    /// The hybrid time at which a value may expire. That is no change, so only a scan finds it.
    next_deadline: Option<u64>,
}

impl Store {
    /// Shows `visit` all rows with a prefix, like [`Store::scan_all`]. Lets later readers do without the dead ones.
    pub(crate) async fn scan_with_dead<T: Send + 'static>(
        &self,
        prefix: &[u8],
        rank: DeadRank,
        found: T,
        visit: impl RowVisitor<T>,
    ) -> Result<T, StoreError> {
        if self.snapshot(|disk| self.are_readable(disk, &self.partitions_below(prefix)))? {
            return self.scan_all(KeySpan::prefix(prefix), found, visit).await;
        }
        // A cursor costs a round trip, which a tree with few dead keys is spared.
        let had_many = self.0.dead_elsewhere.lock().contains_key(prefix);
        let feed = if had_many { Some(self.feed_from_now(prefix, SMALL_STEP).await?) } else { None };
        let note =
            move |(found, latest, count): &mut (T, LatestDead, usize), row: KeyRow| -> Result<Visit, _> {
                *count += usize::from(latest.note(&row, rank));
                visit(found, row)
            };
        let (found, latest, count) =
            self.scan_all(KeySpan::prefix(prefix), (found, LatestDead::default(), 0), note).await?;
        let mut all = self.0.dead_elsewhere.lock();
        all.remove(prefix);
        if count >= DEAD_KEYS_MIN {
            if all.len() >= PREFIXES_MAX {
                all.pop_first();
            }
            all.insert(prefix.to_vec(), feed.map(|feed| NotedKeys { latest, cursor: feed.full_cursor() }));
        }
        Ok(found)
    }

    /// The greatest rank of the dead versions with a prefix, and the dots of the latest ones. `None` if only a scan can tell.
    pub(crate) async fn dead_elsewhere(
        &self,
        prefix: &[u8],
        rank: DeadRank,
    ) -> Result<Option<DeadVersions>, StoreError> {
        let Some(Some(noted)) = self.0.dead_elsewhere.lock().get(prefix).cloned() else { return Ok(None) };
        let Some(noted) = self.with_changes(prefix, rank, noted).await? else { return Ok(None) };
        let Some(summed) = noted.latest.summed(self.millis()?) else { return Ok(None) };
        let mut sum = DeadVersions::default();
        for (key, versions) in summed {
            // A garbage collection is no change either.
            if dead_of(&self.row(key).await?, rank) != *versions {
                return Ok(None);
            }
            sum.join(*versions);
        }
        if let Some(entry) = self.0.dead_elsewhere.lock().get_mut(prefix) {
            *entry = Some(noted);
        }
        Ok(Some(sum))
    }

    /// `None` if the changes are too many, or the nodes that answer cannot continue from the cursor.
    async fn with_changes(
        &self,
        prefix: &[u8],
        rank: DeadRank,
        NotedKeys { mut latest, cursor }: NotedKeys,
    ) -> Result<Option<NotedKeys>, StoreError> {
        let mut feed = self.feed_after(prefix, &cursor, SMALL_STEP)?;
        for _ in 0..STEPS_MAX {
            let Some(step) = feed.look().await?.filter(|step| !step.is_reset) else { break };
            for row in &step.rows {
                latest.note(row, rank);
            }
            if step.is_whole {
                return Ok(Some(NotedKeys { latest, cursor: feed.full_cursor() }));
            }
        }
        Ok(None)
    }
}

impl DeadElsewhere {
    fn lock(&self) -> MutexGuard<'_, BTreeMap<Vec<u8>, Option<NotedKeys>>> {
        self.0.lock().expect("nothing panics while holding it")
    }
}

impl LatestDead {
    /// Takes in the current state of a key. Returns whether it has dead versions. The rows of collections do not count.
    fn note(&mut self, row: &KeyRow, rank: DeadRank) -> bool {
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
    fn summed(&self, millis: u64) -> Option<&[(Key, DeadVersions)]> {
        self.keys.get(..SUMMED_KEYS).filter(|_| self.next_deadline.is_none_or(|deadline| millis < deadline))
    }
}

fn dead_of(row: &KeyRow, rank: DeadRank) -> DeadVersions {
    let mut dead = DeadVersions::default();
    for version in row.versions().iter().filter(|version| !version.is_live_at(row.millis)) {
        dead.join(DeadVersions { greatest_rank: rank(version), dots: Some((version.dot, version.dot)) });
    }
    dead
}
