//! Sums up the deleted and expired versions below a prefix, for a reader that passes over them.
//!
//! The sum of a chunk is kept in memory under the chunk's digest. So only the first reader after a change of that chunk reads its rows.

use std::collections::BTreeMap;
use std::ops::{Bound, Range};
use std::sync::{Mutex, MutexGuard};

use super::disk;
use super::error::StoreError;
use super::span::successor;
use super::state::Store;
use crate::model::{Dot, PartitionId, Version};
use crate::storage::rows::walk::{ChunkSpan, RecordNeed, RecordWalk, chunk_spans};
use crate::storage::{Read, StorageError};

/// Maximum number of sums in memory. Each stands for about 256 keys.
const SUMS_MAX: usize = 16_384;

/// Ranks a version that is not live. All readers of a store must use the same.
type DeadRank = fn(&Version) -> u64;

/// Some versions that are not live.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct DeadVersions {
    pub greatest_rank: u64,
    /// The least and the greatest dot.
    pub dots: Option<(Dot, Dot)>,
}

/// The sums of chunks by the hashes of their values and of their tombstones.
#[derive(Default)]
pub(super) struct DeadSums(Mutex<BTreeMap<(u128, u128), DeadSum>>);

#[derive(Clone)]
struct DeadSum {
    versions: DeadVersions,
    /// The hybrid times between two deadlines.
    valid: Range<u64>,
}

impl Store {
    /// The dead versions of the plain keys with a prefix. `None` if they fill no chunk, or if partitions hold them.
    pub(crate) async fn dead_versions(
        &self,
        prefix: &[u8],
        rank: DeadRank,
    ) -> Result<Option<DeadVersions>, StoreError> {
        if self.is_partitioned() && self.partitions_below(prefix) != [PartitionId::UNPLACED] {
            return Ok(None);
        }
        let prefix = prefix.to_vec();
        let read = move |store: &Store| {
            store.snapshot(|disk| {
                store.0.dead_sums.below(disk, &prefix, disk::read_millis(disk, store.now())?, rank)
            })
        };
        self.heavy(read).await
    }
}

impl DeadSums {
    fn below(
        &self,
        disk: &dyn Read,
        prefix: &[u8],
        now: u64,
        rank: DeadRank,
    ) -> Result<Option<DeadVersions>, StorageError> {
        let to = successor(prefix);
        let mut spans = chunk_spans(disk, keys(prefix, to.as_deref()), usize::MAX, false)?;
        spans.retain(|ChunkSpan { chunk, .. }| {
            let digest = chunk.digest.unwrap_or_default();
            digest.dead.count > 0 || digest.earliest.is_some_and(|earliest| earliest.0 <= now)
        });
        let part = |span: &ChunkSpan| {
            (prefix.max(&span.chunk.start).to_vec(), span.end.iter().chain(&to).min().cloned())
        };
        let is_whole = |span: &ChunkSpan| part(span) == (span.chunk.start.clone(), span.end.clone());
        if spans.len() < 2 || !spans.iter().any(is_whole) {
            return Ok(None);
        }
        let mut all = DeadVersions::default();
        for span in &spans {
            let id = span.chunk.digest.filter(|_| is_whole(span)).map(|it| (it.live.sum, it.dead.sum));
            let known =
                id.and_then(|id| self.sums().get(&id).cloned()).filter(|sum| sum.valid.contains(&now));
            let (from, to) = part(span);
            let sum = known.map_or_else(|| DeadSum::read(disk, keys(&from, to.as_deref()), now, rank), Ok)?;
            all.join(sum.versions);
            if let Some(id) = id {
                let mut sums = self.sums();
                if sums.len() >= SUMS_MAX {
                    sums.clear();
                }
                sums.insert(id, sum);
            }
        }
        Ok(Some(all))
    }

    fn sums(&self) -> MutexGuard<'_, BTreeMap<(u128, u128), DeadSum>> {
        self.0.lock().expect("nothing panics while holding it")
    }
}

impl DeadSum {
    fn read(
        disk: &dyn Read,
        keys: crate::storage::Range<'_>,
        now: u64,
        rank: DeadRank,
    ) -> Result<DeadSum, StorageError> {
        let mut sum = DeadSum { versions: DeadVersions::default(), valid: now..u64::MAX };
        for row in
            RecordWalk::new(disk, keys, false, RecordNeed { folds_at: Some(now), ..RecordNeed::HEADS }, 16)
        {
            for version in row?.1.versions() {
                if !version.is_live_at(now) {
                    let dots = Some((version.dot, version.dot));
                    sum.versions.join(DeadVersions { greatest_rank: rank(version), dots });
                } else if let Some(deadline) = version.expires_at {
                    sum.valid.end = sum.valid.end.min(deadline.0);
                }
            }
        }
        Ok(sum)
    }
}

impl DeadVersions {
    pub fn join(&mut self, other: DeadVersions) {
        self.greatest_rank = self.greatest_rank.max(other.greatest_rank);
        self.dots = self.dots.into_iter().chain(other.dots).reduce(|a, b| (a.0.min(b.0), a.1.max(b.1)));
    }
}

fn keys<'a>(from: &'a [u8], to: Option<&'a [u8]>) -> crate::storage::Range<'a> {
    (Bound::Included(from), to.map_or(Bound::Unbounded, Bound::Excluded))
}

#[cfg(test)]
#[path = "dead_versions_tests.rs"]
mod tests;
