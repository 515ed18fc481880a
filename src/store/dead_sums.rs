//! Sums up the deleted and expired versions below a prefix, for a reader that passes over them.
//!
//! The outlook of a chunk has the sum of its tombstones. Any other sum is kept in memory under the chunk's digest, so only the first reader
//! after a change of that chunk reads its rows.

use std::collections::BTreeMap;
use std::ops::{Bound, Range};
use std::sync::{Mutex, MutexGuard};

use xxhash_rust::xxh3::xxh3_128;

use super::span::successor;
use crate::model::{Dot, PartitionId, Version, WallTime};
use crate::protocol::conflict::change::Change;
use crate::storage::partition::PartitionReader;
use crate::storage::rows::StoredChunk;
use crate::storage::rows::outlook::TombstoneSum;
use crate::storage::rows::walk::{ChunkSpan, RecordNeed, RecordWalk, chunk_spans};
use crate::storage::{Read, StorageError};

/// Maximum number of sums in memory. Each stands for about 256 keys.
const SUMS_MAX: usize = 16_384;

/// With fewer chunks that have dead versions, a reader may as well see these.
const CHUNKS_MIN: usize = 3;

/// A rank may wrap the counter of a timestamp above this.
const RANKED_COUNTER_MAX: u16 = (1 << 12) - 1;

/// Ranks a version that is not live. All readers of a store must use the same. The rank of a tombstone without a deadline follows the
/// order of timestamps, up to [`RANKED_COUNTER_MAX`].
pub(super) type DeadRank = fn(&Version) -> u64;

/// Some versions that are not live.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct DeadVersions {
    pub greatest_rank: u64,
    /// The least and the greatest dot.
    pub dots: Option<(Dot, Dot)>,
}

#[derive(Default)]
pub(super) struct DeadSums(Mutex<BTreeMap<SumId, DeadSum>>);

/// The hashes of a chunk's values, of its tombstones, and of a prefix that covers only a part of it.
type SumId = (u128, u128, u128);

#[derive(Clone)]
struct DeadSum {
    versions: DeadVersions,
    /// The hybrid times between two deadlines.
    valid: Range<u64>,
}

impl DeadSums {
    pub fn below(
        &self,
        disk: &dyn Read,
        partitions: &[PartitionId],
        prefix: &[u8],
        now: u64,
        rank: DeadRank,
    ) -> Result<Option<DeadVersions>, StorageError> {
        let (to, mut spans) = (successor(prefix), Vec::new());
        for partition in partitions {
            let replica = PartitionReader::new(disk, *partition);
            let all = chunk_spans(&replica, keys(prefix, to.as_deref()), usize::MAX, false)?;
            let has_dead = |span: &ChunkSpan| {
                let digest = span.chunk.digest.unwrap_or_default();
                digest.dead.count > 0 || digest.earliest.is_some_and(|earliest| earliest.0 <= now)
            };
            spans.extend(all.into_iter().filter(has_dead).map(|span| (*partition, span)));
        }
        if spans.len() < CHUNKS_MIN {
            return Ok(None);
        }
        let mut all = DeadVersions::default();
        for (partition, span) in &spans {
            let (from, to) = (prefix.max(&span.chunk.start), span.end.iter().chain(&to).min());
            // The sum of a whole chunk serves all prefixes.
            let is_whole = from == span.chunk.start && to == span.end.as_ref();
            if is_whole && let Some(stored) = DeadVersions::in_outlook(&span.chunk, now, rank) {
                all.join(stored);
                continue;
            }
            let part = if is_whole { 0 } else { xxh3_128(prefix) };
            let id = span.chunk.digest.map(|digest| (digest.live.sum, digest.dead.sum, part));
            let known =
                id.and_then(|id| self.sums().get(&id).cloned()).filter(|sum| sum.valid.contains(&now));
            let (replica, range) =
                (PartitionReader::new(disk, *partition), keys(from, to.map(Vec::as_slice)));
            let sum = known.map_or_else(|| DeadSum::read(&replica, range, now, rank), Ok)?;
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

    fn sums(&self) -> MutexGuard<'_, BTreeMap<SumId, DeadSum>> {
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
    /// The dead versions of a chunk, if its outlook knows them: none has expired by this time.
    fn in_outlook(chunk: &StoredChunk, now: u64, rank: DeadRank) -> Option<DeadVersions> {
        let TombstoneSum { latest, least, greatest } = chunk.outlook.as_ref()?.tombstones?;
        let may_have_expired = chunk.digest?.earliest.is_some_and(|earliest| earliest.0 <= now);
        if may_have_expired || latest.counter > RANKED_COUNTER_MAX {
            return None;
        }
        let tombstone = Change::Tombstone.into_version(WallTime(now), latest, greatest, WallTime(0));
        Some(DeadVersions { greatest_rank: rank(&tombstone), dots: Some((least, greatest)) })
    }

    pub fn join(&mut self, other: DeadVersions) {
        self.greatest_rank = self.greatest_rank.max(other.greatest_rank);
        self.dots = self.dots.into_iter().chain(other.dots).reduce(|a, b| (a.0.min(b.0), a.1.max(b.1)));
    }
}

fn keys<'a>(from: &'a [u8], to: Option<&'a [u8]>) -> crate::storage::Range<'a> {
    (Bound::Included(from), to.map_or(Bound::Unbounded, Bound::Excluded))
}
