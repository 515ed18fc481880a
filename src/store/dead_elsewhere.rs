//! Sums up the dead versions below a prefix if other nodes hold some of them, without fetching them for each reader.
//!
//! No request returns such a sum. So one scan notes the latest dead keys, and later readers fetch only the changes after it.

use super::dead_keys::{LatestDead, NotedKeys, dead_of};
use super::dead_sums::{DeadRank, DeadVersions};
use super::error::StoreError;
use super::feed::SMALL_STEP;
use super::row::KeyRow;
use super::scan::{RowVisitor, Visit};
use super::span::KeySpan;
use super::state::Store;

/// Maximum number of prefixes in memory.
const PREFIXES_MAX: usize = 64;
/// Maximum number of steps in which a reader fetches changes. It scans instead of fetching more.
const STEPS_MAX: usize = 64;
/// With fewer dead keys, a reader may as well fetch these.
const DEAD_KEYS_MIN: usize = 512;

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
