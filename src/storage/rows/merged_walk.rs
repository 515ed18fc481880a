//! Lists the records of several partitions in one key order.
//!
//! Each partition keeps the rows that it has read until their turn comes, and only then are they decoded. A walk therefore reads
//! a row once, and holds the large values of one key at a time.
//!
//! A walk can begin with the [fronts](PartitionFront) of the one before it. It then reads only the partitions whose turn comes.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::ops::Bound;

use super::walk::{RecordNeed, RecordWalk};
use super::{Record, quarantine};
use crate::model::collection::owner_of;
use crate::model::{Key, PartitionId};
use crate::storage::partition::PartitionReader;
use crate::storage::{Range, Read, StorageError};

/// The first page of a partition has at most this many rows.
const FIRST_ROWS_MAX: usize = 16;
/// A front keeps at most this many bytes of a key.
const FRONT_BYTES_MAX: usize = 128;

type Replica<'a> = PartitionReader<'a, dyn Read + 'a>;
type FoundRecord = Result<(Key, Record), StorageError>;

/// The records that a [`MergedWalk`] yields.
#[derive(Clone, Copy)]
pub(crate) struct MergedQuery<'a> {
    pub range: Range<'a>,
    pub reverse: bool,
    pub need: RecordNeed,
    /// The number of records that the reader probably takes.
    pub expected: usize,
}

/// A lower bound for the keys that an ascending walk has left in a partition; `None` if it has left none.
pub(crate) type PartitionFront = Option<Vec<u8>>;

pub(crate) struct MergedWalk<'a> {
    replicas: &'a [Replica<'a>],
    /// One for each replica.
    sources: Vec<ReplicaRecords<'a>>,
    query: MergedQuery<'a>,
    /// The sources with further records, except `current`.
    waiting: BinaryHeap<(Urgency, usize)>,
    /// The source of the last record.
    current: Option<usize>,
}

/// The next key of a source. The greatest one is due first.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Urgency {
    Ascending(Reverse<Vec<u8>>),
    Descending(Vec<u8>),
}

enum ReplicaRecords<'a> {
    /// A partition whose front the walk has not reached.
    Unread {
        may_be_damaged: bool,
    },
    Sound(RecordWalk<'a, Replica<'a>>),
    /// A partition with keys in quarantine, and the record that was read ahead.
    Damaged(Box<dyn Iterator<Item = FoundRecord> + 'a>, Option<(Key, Record)>),
}

/// The readers of these partitions.
pub(crate) fn replicas<'a>(store: &'a dyn Read, partitions: &[PartitionId]) -> Vec<Replica<'a>> {
    partitions.iter().map(|partition| PartitionReader::new(store, *partition)).collect()
}

impl<'a> MergedWalk<'a> {
    /// Like [`RecordWalk::listed`], it yields the keys in quarantine as corrupt records. `may_be_damaged` names the replicas that can
    /// have such keys, by their index.
    pub fn new(
        replicas: &'a [Replica<'a>],
        query: MergedQuery<'a>,
        may_be_damaged: impl Fn(usize) -> bool,
    ) -> Result<MergedWalk<'a>, StorageError> {
        let mut walk = MergedWalk {
            replicas,
            sources: Vec::with_capacity(replicas.len()),
            query,
            waiting: BinaryHeap::with_capacity(replicas.len()),
            current: None,
        };
        for at in 0..replicas.len() {
            let source = walk.open(at, query, may_be_damaged(at))?;
            walk.sources.push(source);
            walk.enqueue_current()?;
            walk.current = Some(at);
        }
        Ok(walk)
    }

    /// Continues an ascending walk with the same end and the same replicas, from its [fronts](MergedWalk::into_fronts). It may leave
    /// out keys that were added since.
    pub fn resume(
        replicas: &'a [Replica<'a>],
        query: MergedQuery<'a>,
        may_be_damaged: impl Fn(usize) -> bool,
        fronts: Vec<PartitionFront>,
    ) -> MergedWalk<'a> {
        assert!(!query.reverse && fronts.len() == replicas.len(), "the fronts belong to another walk");
        let unread = |at| ReplicaRecords::Unread { may_be_damaged: may_be_damaged(at) };
        let mut waiting = Vec::with_capacity(fronts.len());
        for (at, front) in fronts.into_iter().enumerate() {
            waiting.extend(front.map(|key| (Urgency::Ascending(Reverse(key)), at)));
        }
        let sources = (0..replicas.len()).map(unread).collect();
        MergedWalk { replicas, sources, query, waiting: waiting.into(), current: None }
    }

    /// The front of each replica. The last record counts as not taken.
    pub fn into_fronts(self) -> Vec<PartitionFront> {
        let mut fronts = vec![None; self.replicas.len()];
        for (urgency, at) in self.waiting {
            let mut key = urgency.into_lower_bound();
            // A collection lasts while its rows come and go, so its front is its own key.
            key.truncate(owner_of(&key).len());
            fronts[at] =
                Some(if key.len() > FRONT_BYTES_MAX { key[..FRONT_BYTES_MAX].to_vec() } else { key });
        }
        if let Some(at) = self.current {
            fronts[at] = Some(Vec::new());
        }
        fronts
    }

    /// The next record, and the replica that holds it.
    pub fn next_record(&mut self) -> Result<Option<(Key, Record, &'a Replica<'a>)>, StorageError> {
        if self.sources.len() > 1 || self.current.is_none() {
            self.enqueue_current()?;
            self.advance()?;
        }
        let Some(at) = self.current else { return Ok(None) };
        Ok(self.sources[at].next_record()?.map(|(key, record)| (key, record, &self.replicas[at])))
    }

    /// Lets the partition of the last record continue with a narrower query. The others may still yield records outside it.
    pub fn narrow_current(&mut self, query: MergedQuery<'_>) -> Result<(), StorageError> {
        if let Some(at) = self.current {
            self.sources[at] =
                self.open(at, query, matches!(self.sources[at], ReplicaRecords::Damaged(..)))?;
        }
        Ok(())
    }

    /// Makes the source with the next record the current one. Opens the partitions whose fronts come before that record.
    fn advance(&mut self) -> Result<(), StorageError> {
        while let Some((urgency, at)) = self.waiting.pop() {
            self.current = Some(at);
            let ReplicaRecords::Unread { may_be_damaged } = self.sources[at] else { break };
            // A key that was added before the front would come out of order.
            let front = urgency.into_lower_bound();
            let from = match self.query.range.0 {
                Bound::Included(key) | Bound::Excluded(key) if *key >= *front => self.query.range.0,
                _ => Bound::Included(front.as_slice()),
            };
            let query = MergedQuery { range: (from, self.query.range.1), ..self.query };
            self.sources[at] = self.open(at, query, may_be_damaged)?;
            self.enqueue_current()?;
        }
        Ok(())
    }

    fn open(
        &self,
        at: usize,
        query: MergedQuery<'_>,
        may_be_damaged: bool,
    ) -> Result<ReplicaRecords<'a>, StorageError> {
        let replica = &self.replicas[at];
        // Keys are spread unevenly, and a further row costs less than a further page.
        let spare = usize::from(self.replicas.len() > 1);
        let page_rows = (query.expected.div_ceil(self.replicas.len()) + spare).clamp(1, FIRST_ROWS_MAX);
        let walk = RecordWalk::new(replica, query.range, query.reverse, query.need, page_rows)
            .among(self.replicas.len());
        let is_damaged = may_be_damaged && !quarantine::keys_in(replica, query.range, 1, false)?.is_empty();
        Ok(if is_damaged {
            ReplicaRecords::Damaged(Box::new(walk.listed()), None)
        } else {
            ReplicaRecords::Sound(walk)
        })
    }

    fn enqueue_current(&mut self) -> Result<(), StorageError> {
        if let Some(at) = self.current.take()
            && let Some(key) = self.sources[at].next_key()?.map(Vec::from)
        {
            let urgency =
                if self.query.reverse { Urgency::Descending(key) } else { Urgency::Ascending(Reverse(key)) };
            self.waiting.push((urgency, at));
        }
        Ok(())
    }
}

impl Urgency {
    fn into_lower_bound(self) -> Vec<u8> {
        match self {
            Urgency::Ascending(Reverse(key)) => key,
            Urgency::Descending(_) => Vec::new(),
        }
    }
}

impl ReplicaRecords<'_> {
    fn next_key(&mut self) -> Result<Option<&[u8]>, StorageError> {
        match self {
            ReplicaRecords::Unread { .. } => unreachable!("a source is opened before its turn"),
            ReplicaRecords::Sound(walk) => walk.next_key(),
            ReplicaRecords::Damaged(records, ahead) => {
                if ahead.is_none() {
                    *ahead = records.next().transpose()?;
                }
                Ok(ahead.as_ref().map(|(key, _)| key.as_bytes()))
            }
        }
    }

    fn next_record(&mut self) -> Result<Option<(Key, Record)>, StorageError> {
        match self {
            ReplicaRecords::Unread { .. } => unreachable!("a source is opened before its turn"),
            ReplicaRecords::Sound(walk) => walk.next_record(),
            ReplicaRecords::Damaged(records, ahead) => {
                ahead.take().map(Ok).or_else(|| records.next()).transpose()
            }
        }
    }
}
