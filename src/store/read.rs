//! Reads of one key: from this node's disk if that gives a true answer, otherwise through the node.

use std::ops::Bound;
use std::time::Duration;

use bytes::Bytes;

use super::disk;
use super::error::{Cause, StoreError};
use super::holds::HoldWait;
use super::row::KeyRow;
use super::state::Store;
use crate::collections::OwnerSummary;
use crate::model::key_scope::KeyScope;
use crate::model::procedure::RecordPart;
use crate::model::{Ack, Key, RecordQuery, Refusal, Reply, Request, Token, Version, VersionId};
use crate::protocol::conflict::siblings;
use crate::protocol::gate::{Doubt, doubt_about, known_record};
pub(crate) use crate::protocol::replication::read_repair::READ_PATIENCE;
use crate::storage::partition::PartitionReader;
use crate::storage::rows::{self, Record};
use crate::storage::{Read, StorageError};

/// Reads the record of a key, or a part of it.
type ReadRecord = fn(&dyn Read, &Key) -> Result<Record, StorageError>;

/// The live values of a key.
pub(crate) struct LiveValues {
    /// Several only under policy `siblings`.
    pub versions: Vec<Version>,
    /// The causality token, under policy `siblings`.
    pub token: Option<Token>,
}

/// A read that asks several nodes.
#[derive(Clone, Copy, Debug)]
pub(crate) struct QuorumRead {
    pub nodes: Ack,
    pub timeout: Duration,
}

impl Store {
    /// The live values of a key, on this node or merged from several. If the local record is corrupt, the node reads
    /// the key from a peer and repairs the record. It does the same if the record is missing during the initial sync.
    pub(crate) async fn read(&self, key: &Key, quorum: Option<QuorumRead>) -> Result<LiveValues, StoreError> {
        let is_away = self.0.holds.away().iter().any(|held| held.scope.contains(key));
        if is_away {
            drop(Box::pin(self.hold_here(KeyScope::of([key.clone()]), HoldWait::UntilOverdue)).await);
        }
        self.read_now(key, quorum).await
    }

    /// Like [`Store::read`], but waits for no transaction that is away.
    pub(super) async fn read_now(
        &self,
        key: &Key,
        quorum: Option<QuorumRead>,
    ) -> Result<LiveValues, StoreError> {
        if quorum.is_none() {
            // A long history takes time to read, and must not delay other clients.
            let found = if self.policy(key).is_history() {
                let key = key.clone();
                Box::pin(self.heavy(move |store| store.read_disk(&key))).await?
            } else {
                self.read_disk(key)?
            };
            if let Some(found) = found {
                return self.vouch(found);
            }
        }
        self.vouch(Box::pin(self.read_through_node(key, quorum)).await?)
    }

    /// Passes on the result of a read, unless it is empty and this node gets no data from its cluster.
    fn vouch(&self, found: LiveValues) -> Result<LiveValues, StoreError> {
        if found.versions.is_empty() {
            self.check_settings()?;
        }
        Ok(found)
    }

    /// The live values of a key: several only under policy `siblings`.
    pub(crate) async fn live_values(&self, key: &Key) -> Result<Vec<Version>, StoreError> {
        Ok(self.read(key, None).await?.versions)
    }

    /// The only live value of a key, if there is one. Fails if it has several.
    pub(crate) async fn read_single(&self, key: &Key) -> Result<Option<Version>, StoreError> {
        let mut versions = self.live_values(key).await?;
        if versions.len() > 1 {
            return Err(StoreError::siblings(key, versions.len()));
        }
        Ok(versions.pop())
    }

    /// `None` if a peer has to be asked.
    fn read_disk(&self, key: &Key) -> Result<Option<LiveValues>, StoreError> {
        if let Some(number) = self.0.placement.number_of_key(key.as_bytes()) {
            return self.read_partition(number, key);
        }
        let found = self.snapshot(|disk| match known_record(disk, key, self.policy(key))? {
            Ok(record) => self.row_with_token(disk, key, record),
            Err(Doubt::Corrupt) => {
                (self.0.on_corrupt_read)();
                Ok(None)
            }
            Err(Doubt::NotCopied | Doubt::Behind) => Ok(None),
        })?;
        found.map(|(row, token)| Ok(LiveValues { versions: row.into_values()?, token })).transpose()
    }

    /// Like [`Store::read_disk`], for a key in the partition with this number.
    fn read_partition(&self, number: usize, key: &Key) -> Result<Option<LiveValues>, StoreError> {
        let found = self.snapshot(|disk| {
            let replica = PartitionReader::new(disk, self.0.placement.partitions()[number]);
            let record = self.placed_record(disk, number, key, RecordPart::Whole)?;
            record.map_or(Ok(None), |record| self.row_with_token(&replica, key, record))
        })?;
        found.map(|(row, token)| Ok(LiveValues { versions: row.into_values()?, token })).transpose()
    }

    /// A record as a row, and its causality token. `disk` is the snapshot from which the record was read. `None` if
    /// the node has to tell whether the key has a collection.
    fn row_with_token(
        &self,
        disk: &dyn Read,
        key: &Key,
        record: Record,
    ) -> Result<Option<(KeyRow, Option<Token>)>, StorageError> {
        let has_token = self.policy(key).has_causality_tokens();
        let context = has_token.then(|| disk::context(disk, record.versions())).transpose()?;
        let stamp = || record.versions().iter().map(|version| version.stamp).max().unwrap_or_default();
        let token = context.map(|context| Token { context, stamp: stamp() });
        let millis = if KeyRow::may_expire(&record) { disk::read_millis(disk, self.now())? } else { 0 };
        let row = KeyRow::new(key.clone(), record, &self.0.policies, millis);
        let is_doubtful = !row.policy.is_history()
            && !row.exists()
            && OwnerSummary::load(disk, key)?.is_some_and(|it| it.has_elements());
        Ok((!is_doubtful).then_some((row, token)))
    }

    async fn read_through_node(
        &self,
        key: &Key,
        quorum: Option<QuorumRead>,
    ) -> Result<LiveValues, StoreError> {
        let (request, timeout) = match quorum {
            Some(QuorumRead { nodes, timeout }) => {
                (Request::Read { key: key.clone(), asked: nodes, timeout }, timeout)
            }
            None => (Request::Get { key: key.clone() }, READ_PATIENCE),
        };
        match self.ask(request, timeout).await {
            Ok(Reply::Value(version)) => {
                Ok(LiveValues { versions: version.into_iter().collect(), token: None })
            }
            Ok(Reply::Siblings { live, token }) => Ok(LiveValues { versions: live, token: Some(token) }),
            Ok(other) => Err(StoreError::unexpected(&other)),
            Err(error) if *error.cause() == Cause::Refused(Refusal::Corrupt) && self.is_placed(key) => {
                Err(self.corrupt_record(key))
            }
            Err(error) => Err(error),
        }
    }

    /// Counts a read of a corrupt record, and describes it.
    pub(crate) fn corrupt_record(&self, key: &Key) -> StoreError {
        (self.0.on_corrupt_read)();
        StoreError::corrupt(key)
    }

    /// The stored versions of a key. The old edits of a history may be left out. Like [`Store::read`], it lets the node repair a
    /// record that is corrupt or not copied yet.
    pub(crate) async fn row(&self, key: &Key) -> Result<KeyRow, StoreError> {
        self.repaired_row(key, |disk, key| rows::recent(disk, key)).await
    }

    pub(super) async fn repaired_row(&self, key: &Key, read: ReadRecord) -> Result<KeyRow, StoreError> {
        let (row, may_lack) = self.stored_row(key, read).await?;
        if row.record == Record::Absent {
            self.check_settings()?;
        }
        if !may_lack && !row.is_corrupt() {
            return Ok(row);
        }
        match self.read_now(key, None).await {
            Err(error) if !matches!(error.cause(), Cause::Refused(Refusal::Heads { .. })) => {
                return Err(error);
            }
            Ok(_) | Err(_) => {}
        }
        let (row, _) = self.stored_row(key, read).await?;
        row.check()?;
        Ok(row)
    }

    /// The row on a node that serves the key, and whether that node may not have copied it yet.
    async fn stored_row(&self, key: &Key, read: ReadRecord) -> Result<(KeyRow, bool), StoreError> {
        let policies = &self.0.policies;
        if !self.is_placed(key) {
            return self.snapshot(|disk| {
                let record = read(disk, key)?;
                let may_lack = doubt_about(disk, key, self.policy(key), &record)?.is_some();
                Ok((
                    KeyRow::new(key.clone(), record, policies, disk::read_millis(disk, self.now())?),
                    may_lack,
                ))
            });
        }
        let exactly = Bound::Included(Bytes::from(key.clone()));
        let query = RecordQuery { from: exactly.clone(), to: exactly, limit: 1, reverse: false };
        let partitions = vec![self.0.placement.partition_of(key.as_bytes())];
        let found =
            match self.ask(Request::List { partitions, query, is_partial: false }, Duration::ZERO).await? {
                Reply::Records { mut records, .. } => records.pop(),
                other => return Err(StoreError::unexpected(&other)),
            };
        let millis = self.millis()?;
        let absent = || KeyRow::new(key.clone(), Record::Absent, policies, millis);
        Ok((found.map_or_else(absent, |record| KeyRow::of(record, policies, millis)), false))
    }

    /// The hybrid time against which deadlines are checked.
    pub(crate) fn millis(&self) -> Result<u64, StoreError> {
        self.snapshot(|disk| disk::read_millis(disk, self.now()))
    }

    /// The causality token that lets a client's next write replace its write `id`. `None` if another write has already
    /// replaced it. The node then no longer knows which versions it replaced, and an incomplete token would let them
    /// reappear.
    pub(crate) async fn token_after(&self, key: &Key, id: VersionId) -> Result<Option<Token>, StoreError> {
        let (row, _) = self.stored_row(key, |disk, key| rows::recent(disk, key)).await?;
        Ok(row.versions().iter().find(|version| version.dot == id.dot).map(|version| {
            let mut context = siblings::replaces(version);
            context.insert(id.dot);
            Token { context, stamp: id.stamp }
        }))
    }
}
