//! The methods through which other protocols used the HTTP layer as their store. Each one calls [`crate::store::Store`].
#![allow(missing_docs, reason = "new code uses the store, which documents each operation")]

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use tokio::sync::watch;

use crate::api::problem::{Code, Problem};
use crate::api::state::ApiState;
use crate::driver::PendingReply;
use crate::model::{Key, Policy, RecordQuery, Reply, Request, UnservedPartition, Version, WallTime};
use crate::protocol::conflict::view;
use crate::storage::rows::{self, Record};
use crate::storage::{Range, Read, StorageError};
use crate::store::{Feed, Grant, KeyRow, SharedReader, StoreError, read_millis};

impl ApiState {
    pub fn send(&self, request: Request) -> Result<PendingReply, Problem> {
        Ok(self.store.send(request)?)
    }

    pub async fn finish(&self, reply: PendingReply, allowed: Duration) -> Result<Reply, Problem> {
        Ok(self.store.finish(reply, allowed).await?)
    }

    pub fn now(&self) -> WallTime {
        self.store.now()
    }

    pub fn policy(&self, key: &Key) -> Policy {
        self.store.policy(key)
    }

    pub fn is_live(&self, key: &Key, record: &Record, now: u64) -> bool {
        !view::values(self.policy(key), record.versions(), now).is_empty()
    }

    pub fn listen(&self) -> watch::Receiver<u64> {
        self.app.notifier.listen()
    }

    pub fn value_bytes_max(&self) -> usize {
        self.app.value_bytes_max
    }

    pub fn grant_token(&self, token: Option<&[u8]>) -> Result<Arc<Grant>, Problem> {
        self.app.tokens.grant_token(token)
    }

    pub fn snapshot<T>(&self, read: impl FnOnce(&dyn Read) -> Result<T, StorageError>) -> Result<T, Problem> {
        self.app.reader.snapshot(read)
    }

    pub fn key_count(&self) -> Result<u64, Problem> {
        Ok(self.store.key_count()?)
    }

    pub async fn cluster_key_count(self: &Arc<Self>) -> Result<u64, Problem> {
        Ok(self.store.cluster_key_count().await?)
    }

    pub async fn scan<T: Send + 'static>(
        self: &Arc<ApiState>,
        scan: impl FnOnce(&ApiState) -> Result<T, Problem> + Send + 'static,
    ) -> Result<T, Problem> {
        let state = Arc::clone(self);
        self.store.heavy(move |_| Ok(scan(&state))).await?
    }

    pub async fn live_values(self: &Arc<Self>, key: &Key) -> Result<Vec<Version>, Problem> {
        Ok(self.store.live_values(key).await?)
    }

    pub async fn read_single(self: &Arc<Self>, key: &Key) -> Result<Option<Version>, Problem> {
        Ok(self.store.read_single(key).await?)
    }

    pub async fn random_key(&self, random: u64) -> Result<Option<Key>, Problem> {
        Ok(self.store.random_key(random).await?)
    }

    pub fn is_partitioned(&self) -> bool {
        !self.app.info.placement.is_empty()
    }

    /// Only for blocking threads. `read` also gets the time for deadlines.
    pub fn with_records<T>(
        &self,
        read: impl FnOnce(&dyn Records, u64) -> Result<T, Problem>,
    ) -> Result<T, Problem> {
        if self.is_partitioned() {
            return read(&ClusterRecords(self), self.snapshot(|disk| read_millis(disk, self.now()))?);
        }
        self.store.check_filled(b"")?;
        self.snapshot(|disk| Ok(read(&StoredRecords(disk), read_millis(disk, self.now())?)))?
    }
}

impl SharedReader {
    pub fn snapshot<T>(&self, read: impl FnOnce(&dyn Read) -> Result<T, StorageError>) -> Result<T, Problem> {
        Ok(self.read(read)?)
    }
}

impl From<StorageError> for Problem {
    fn from(error: StorageError) -> Problem {
        StoreError::from(error).into()
    }
}

/// A source of records in key order.
pub trait Records {
    fn records(&self, range: Range<'_>, limit: usize, reverse: bool) -> Result<Vec<(Key, Record)>, Problem>;

    fn unserved(&self) -> Vec<UnservedPartition> {
        Vec::new()
    }

    fn has_any(&self, range: Range<'_>) -> Result<bool, Problem> {
        Ok(!self.records(range, 1, false)?.is_empty())
    }
}

struct StoredRecords<'a>(&'a dyn Read);

impl Records for StoredRecords<'_> {
    fn records(&self, range: Range<'_>, limit: usize, reverse: bool) -> Result<Vec<(Key, Record)>, Problem> {
        Ok(rows::records(self.0, range, limit, reverse)?)
    }
}

struct ClusterRecords<'a>(&'a ApiState);

impl Records for ClusterRecords<'_> {
    fn records(&self, range: Range<'_>, limit: usize, reverse: bool) -> Result<Vec<(Key, Record)>, Problem> {
        let (from, to) = (range.0.map(Bytes::copy_from_slice), range.1.map(Bytes::copy_from_slice));
        let query = RecordQuery { from, to, limit: u32::try_from(limit).unwrap_or(u32::MAX), reverse };
        let (records, ..) =
            tokio::runtime::Handle::current().block_on(self.0.store.query_records(query, false))?;
        let rows = records.into_iter().map(|record| KeyRow::of(record, &self.0.app.info.policies, 0));
        Ok(rows.map(|row| (row.key, row.record)).collect())
    }
}

/// The changes of all keys with a prefix.
pub struct KeyChanges(Arc<ApiState>, Feed);

impl KeyChanges {
    pub async fn from_now(state: &Arc<ApiState>, prefix: &[u8]) -> Result<KeyChanges, Problem> {
        Ok(KeyChanges(Arc::clone(state), state.store.notifications(prefix).await?))
    }

    pub async fn next(&mut self) -> Result<Vec<(Key, Record)>, Problem> {
        let stopping = || Problem::new(Code::Draining, "this node is stopping; continue at another node");
        let rows =
            self.0.app.shutdown.run_until_cancelled(self.1.next_rows()).await.ok_or_else(stopping)??;
        Ok(rows.into_iter().map(|row| (row.key, row.record)).collect())
    }
}
