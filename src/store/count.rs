//! Counts and digests of all keys. They come from the range digests, and need no scan.

use std::time::Duration;

use super::disk;
use super::error::StoreError;
use super::state::Store;
use crate::model::{Reply, Request, WallTime};
use crate::protocol::anti_entropy::key_range::KeyRange;
use crate::storage::partition::PartitionReader;
use crate::storage::{Read, StorageError, rows};

/// Rows read at a time; a row has up to 1 MiB.
const BATCH: usize = 16;

impl Store {
    /// Number of keys with a value on this node. Expired values count until they are removed.
    pub(crate) fn key_count(&self) -> Result<u64, StoreError> {
        self.snapshot(|store| {
            let mut keys = 0;
            for partition in disk::partitions_here(store)? {
                let root = rows::root(&PartitionReader::new(store, partition))?;
                keys += root.map_or(0, |(_, root)| root.keys);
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

    /// The sum of the digests of all live versions on this node, and the number of keys with a value that has not
    /// expired.
    pub(crate) async fn sum_and_count(&self) -> Result<(u128, u64), StoreError> {
        let read = |disk: &dyn Read, now| {
            let millis = disk::read_millis(disk, now)?;
            let (mut sum, mut count) = (0, 0);
            for partition in disk::partitions_here(disk)? {
                let part = read_root(&PartitionReader::new(disk, partition), millis)?;
                (sum, count) = (u128::wrapping_add(sum, part.0), count + part.1);
            }
            Ok((sum, count))
        };
        self.heavy(move |store| store.snapshot(|disk| read(disk, store.now()))).await
    }
}

/// The sum of the digests of all live versions, and the number of keys. Reads the stored digests. Only chunks with an expired version are scanned, to count their keys.
fn read_root(store: &dyn Read, millis: u64) -> Result<(u128, u64), StorageError> {
    let root = rows::root(store)?.map(|(_, root)| root).unwrap_or_default();
    if !may_have_expired(root.earliest, millis) {
        return Ok((root.live.sum, root.keys));
    }
    let chunks = rows::chunks(store)?;
    let starts: Vec<&Vec<u8>> = chunks.iter().map(|(start, _)| start).collect();
    let mut count = 0;
    for (number, (start, digest)) in chunks.iter().enumerate() {
        let to = starts.get(number + 1).map(|to| to.to_vec());
        count += match digest {
            Some(digest) if !may_have_expired(digest.earliest, millis) => digest.keys,
            _ => count_live_keys(store, KeyRange { from: start.clone(), to }, millis)?,
        };
    }
    Ok((root.live.sum, count))
}

fn may_have_expired(earliest: Option<WallTime>, millis: u64) -> bool {
    earliest.is_some_and(|earliest| earliest.0 <= millis)
}

fn count_live_keys(store: &dyn Read, mut range: KeyRange, millis: u64) -> Result<u64, StorageError> {
    let mut count = 0;
    loop {
        let rows = rows::records(store, range.bounds(), BATCH, false)?;
        let Some((last, _)) = rows.last() else { return Ok(count) };
        range.from = last.as_bytes().to_vec();
        range.from.push(0);
        let is_live =
            |record: &rows::Record| record.versions().iter().any(|version| version.is_live_at(millis));
        count += rows.iter().filter(|(_, record)| is_live(record)).count() as u64;
    }
}
