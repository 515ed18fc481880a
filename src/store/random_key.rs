//! Picks a key at random.

use itertools::Itertools;

use super::collection_call::CollectionCall;
use super::cursor::FeedCursor;
use super::error::StoreError;
use super::feed::{NO_KEYS, SMALL_STEP};
use super::row::KeyRow;
use super::state::Store;
use crate::model::Key;
use crate::protocol::changes;

type KeyFilter<'a> = &'a (dyn Fn(&Key) -> bool + Sync);

impl Store {
    /// One of the live keys after a random place in the change log of a random partition.
    pub(crate) async fn random_key(&self, random: u64) -> Result<Option<Key>, StoreError> {
        self.random_key_of(random, &|_| true).await
    }

    /// Like [`Store::random_key`], among some of the keys.
    pub(crate) async fn random_key_of(
        &self,
        random: u64,
        is_wanted: KeyFilter<'_>,
    ) -> Result<Option<Key>, StoreError> {
        let mut partitions = self.partitions_below(b"");
        let first = random as usize % partitions.len();
        partitions.rotate_left(first);
        for partition in partitions {
            let cursor = |cursor: Vec<u8>| FeedCursor::for_all(&[partition], &cursor);
            let beginning = cursor(Vec::new());
            let (end, _) = self.changes_after(&beginning, NO_KEYS, false).await?;
            let end = end.first().and_then(|part| changes::decode(part.cursor.as_ref()?));
            let middle = end.map(|end| changes::encode(&changes::at_random_place(&end, random >> 16)));
            for start in [middle.map(cursor), Some(beginning)].into_iter().flatten() {
                if let Some(key) = self.live_key_after(start, random >> 32, is_wanted).await? {
                    return Ok(Some(key));
                }
            }
        }
        Ok(None)
    }

    /// One of the next live keys in a change log.
    async fn live_key_after(
        &self,
        mut after: FeedCursor,
        random: u64,
        is_wanted: KeyFilter<'_>,
    ) -> Result<Option<Key>, StoreError> {
        loop {
            let (parts, millis) = self.changes_after(&after, SMALL_STEP, false).await?;
            after.advance(&parts);
            let is_end = parts.iter().all(|part| part.is_whole || part.cursor.is_none());
            let records = parts.into_iter().flat_map(|part| part.changes);
            let rows = records.map(|record| KeyRow::of(record, &self.0.policies, millis));
            let keys = rows
                .filter(KeyRow::exists)
                .map(|row| row.key.owner().map_or((row.key, true), |owner| (owner, false)));
            let mut found = Vec::from_iter(keys.filter(|(key, _)| is_wanted(key)).dedup());
            while !found.is_empty() {
                let (key, is_value) = found.swap_remove(random as usize % found.len());
                // A row does not tell whether its collection has expired.
                if is_value || self.call_collection(&key, CollectionCall::Describe).await?.head.is_some() {
                    return Ok(Some(key));
                }
                found.retain(|(other, _)| *other != key);
            }
            if is_end {
                return Ok(None);
            }
        }
    }
}
