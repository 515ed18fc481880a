//! Counts and digests of all keys. They come from the range digests, and need no scan.

use std::time::Duration;

use super::disk;
use super::error::StoreError;
use super::span::successor;
use super::state::Store;
use crate::collections;
use crate::model::{Policies, Reply, Request, WallTime};
use crate::protocol::conflict::view;
use crate::storage::partition::PartitionReader;
use crate::storage::rows::walk::count_live;
use crate::storage::{Read, StorageError, rows};

impl Store {
    /// Number of keys with a value on this node. Expired values count until they are removed.
    pub(crate) fn key_count(&self) -> Result<u64, StoreError> {
        self.snapshot(|store| {
            let mut keys = 0;
            for partition in disk::partitions_here(store)? {
                keys += collections::stored_count(&PartitionReader::new(store, partition))?;
            }
            Ok(keys)
        })
    }

    /// Number of keys with a value on all nodes. With placement rules, expired values count until they are removed.
    pub(crate) async fn cluster_key_count(&self) -> Result<u64, StoreError> {
        self.check_settings()?;
        if self.is_partitioned() {
            return match self.ask(Request::Count { partitions: Vec::new() }, Duration::ZERO).await? {
                Reply::Count(keys) => Ok(keys),
                other => Err(StoreError::unexpected(&other)),
            };
        }
        if self.is_filling()? {
            return Err(StoreError::filling());
        }
        Ok(self.sum_and_count().await?.1)
    }

    /// Number of keys with the prefix of whole databases and a value on all nodes. `None` if only a scan can tell.
    pub(super) async fn count_below(&self, prefix: &[u8]) -> Result<Option<u64>, StoreError> {
        self.check_settings()?;
        let (millis, prefix) = (self.millis()?, bytes::Bytes::copy_from_slice(prefix));
        if self.is_partitioned() {
            let (partitions, end) = (self.partitions_below(&prefix), successor(&prefix).map(Into::into));
            return match self
                .ask(Request::CountLive { partitions, range: (prefix, end), millis }, Duration::ZERO)
                .await
            {
                Ok(Reply::Count(keys)) => Ok(Some(keys)),
                Ok(other) => Err(StoreError::unexpected(&other)),
                Err(error) if error.kind() == super::StoreErrorKind::Unavailable => Err(error),
                Err(_) => Ok(None),
            };
        }
        if prefix.is_empty() {
            return self.cluster_key_count().await.map(Some);
        }
        self.heavy(move |store| {
            store.snapshot_of_keys(|disk, is_filling| {
                (!is_filling).then(|| count_all(disk, &store.0.policies, &prefix, millis)).transpose()
            })
        })
        .await
    }

    /// The sum of the digests of all live versions on this node, and the number of keys with a value that has not
    /// expired.
    pub(crate) async fn sum_and_count(&self) -> Result<(u128, u64), StoreError> {
        let read = |disk: &dyn Read, policies: &Policies, now| {
            let millis = disk::read_millis(disk, now)?;
            let (mut sum, mut count) = (0, 0);
            for partition in disk::partitions_here(disk)? {
                let part = read_root(&PartitionReader::new(disk, partition), policies, millis)?;
                (sum, count) = (u128::wrapping_add(sum, part.0), count + part.1);
            }
            Ok((sum, count))
        };
        self.heavy(move |store| store.snapshot(|disk| read(disk, &store.0.policies, store.now()))).await
    }
}

/// The sum of the digests of all live versions, and the number of keys.
fn read_root(store: &dyn Read, policies: &Policies, millis: u64) -> Result<(u128, u64), StorageError> {
    let root = rows::root(store)?.map(|(_, root)| root).unwrap_or_default();
    if !may_have_expired(root.earliest, millis) {
        return Ok((root.live.sum, root.keys + collections::count(store, b"", millis)?));
    }
    Ok((root.live.sum, count_all(store, policies, b"", millis)?))
}

fn may_have_expired(earliest: Option<WallTime>, millis: u64) -> bool {
    earliest.is_some_and(|earliest| earliest.0 <= millis)
}

fn count_all(store: &dyn Read, policies: &Policies, prefix: &[u8], millis: u64) -> Result<u64, StorageError> {
    let has_value = |key: &_, row: &[_]| view::counts_as_key(policies.of(key), row, millis);
    Ok(count_live(store, prefix, successor(prefix).as_deref(), millis, &mut { usize::MAX }, &has_value)?
        .expect("there is no limit")
        + collections::count(store, prefix, millis)?)
}
