//! Keeps a cache within a size. The task is a client of the store, so it works alike with and without placement rules.
//!
//! It adds up the sizes of changes. Once the limit may be exceeded, it measures the prefix, and deletes the keys with the nearest
//! deadlines. Several nodes that do so choose the same keys.

use std::collections::BTreeMap;
use std::time::Duration;

use tokio::sync::oneshot;

use super::collection_call::CollectionCall;
use super::collection_rows::CollectionRows;
use super::error::StoreError;
use super::feed::RETRY_PAUSE;
use super::row::KeyRow;
use super::scan::Visit;
use super::span::KeySpan;
use super::state::Store;
use super::write::delete;
use crate::model::{Condition, Key, WallTime, row};

/// A round leaves the limit, divided by this number, free.
const FREED_SHARE: u64 = 10;
/// Maximum number of keys that one round deletes, and that it sends at a time.
const VICTIMS_MAX: usize = 1 << 16;
const STEP_KEYS_MAX: usize = 256;
/// After a round that has found nothing to delete, the task rests this many times as long.
const REST_FACTOR: u32 = 9;
const PAUSE: Duration = Duration::from_millis(100);

#[derive(Default)]
struct CacheSurvey {
    bytes: u64,
    /// Each with its size, and the condition under which it is unchanged. A collection only has to keep its deadline.
    nearest: BTreeMap<(WallTime, Key), (u64, Option<Condition>)>,
    open: Option<CollectionRows>,
}

impl Store {
    /// Evicts keys with this prefix while they and their values exceed `limit` bytes, until the store is closed.
    pub(crate) fn limit_cache(&self, prefix: Vec<u8>, limit: u64) {
        let store = self.clone();
        self.spawn(async move {
            while let Err(error) = store.watch_cache(&prefix, limit).await
                && !store.is_closed()
            {
                tracing::debug!(event = "not-evicted", "cannot keep a cache within its limit yet: {error}");
                store.sleep(RETRY_PAUSE).await;
            }
        });
    }

    async fn watch_cache(&self, prefix: &[u8], limit: u64) -> Result<(), StoreError> {
        loop {
            let (began, mut feed) = (self.uptime(), self.notifications(prefix).await?);
            let (before, mut bytes) = self.evict(prefix, limit).await?;
            if before == bytes {
                self.sleep(self.uptime().since(began) * REST_FACTOR).await;
                bytes = bytes.min(limit);
            }
            self.sleep(PAUSE).await;
            while bytes <= limit {
                match feed.look().await? {
                    Some(step) if step.is_reset => break,
                    Some(step) if !step.is_whole || step.rows.len() + step.elements.len() > 0 => {
                        bytes =
                            step.rows.iter().chain(&step.elements).map(size).fold(bytes, u64::saturating_add);
                    }
                    _ => feed.wait(Duration::MAX).await?,
                }
            }
        }
    }

    /// Runs one round. Returns the size before and after it.
    async fn evict(&self, prefix: &[u8], limit: u64) -> Result<(u64, u64), StoreError> {
        let mut found =
            self.scan_all(KeySpan::prefix(prefix), CacheSurvey::default(), CacheSurvey::add).await?;
        let last = found.open.take();
        found.add_collection(last);
        let (mut left, mut victims, mut collections) = (found.bytes, Vec::new(), Vec::new());
        for ((deadline, key), (bytes, condition)) in found.nearest {
            if found.bytes <= limit || left <= limit - limit / FREED_SHARE {
                break;
            }
            left -= bytes;
            match condition {
                Some(condition) => victims.push((key, condition, bytes)),
                None => collections.push((key, deadline, bytes)),
            }
        }
        for step in collections.chunks(STEP_KEYS_MAX) {
            left += self.evict_collections(step).await?;
        }
        for step in victims.chunks(STEP_KEYS_MAX) {
            let _permit = self.reserve(step.len()).await;
            let sent = Vec::from_iter(
                step.iter().map(|(key, condition, _)| self.send(delete(key.clone(), condition.clone()))),
            );
            for (reply, (.., bytes)) in sent.into_iter().zip(step) {
                match self.finish(reply?, Duration::ZERO).await {
                    Err(error) if error.is_condition_failed() => left += bytes,
                    result => _ = result?,
                }
            }
        }
        if left < found.bytes {
            let (prefix, bytes) = (crate::model::key::encode(prefix), found.bytes - left);
            tracing::info!(
                event = "evicted",
                "evicted {bytes} bytes below `{prefix}`, which may take {limit}"
            );
        }
        Ok((found.bytes, left))
    }

    /// Deletes collections together. Returns the size of those that were renewed meanwhile.
    async fn evict_collections(&self, victims: &[(Key, WallTime, u64)]) -> Result<u64, StoreError> {
        let start = |(key, deadline, bytes): (Key, WallTime, u64)| {
            let (store, (sender, answer)) = (self.clone(), oneshot::channel());
            self.spawn(async move {
                drop(sender.send(store.ask_collection(&key, CollectionCall::Evict(deadline)).await))
            });
            (answer, bytes)
        };
        let mut kept = 0;
        for (answer, bytes) in Vec::from_iter(victims.iter().cloned().map(start)) {
            kept += answer.await.map_err(|_| StoreError::panicked())??.head.map_or(0, |_| bytes);
        }
        Ok(kept)
    }
}

impl CacheSurvey {
    fn add(&mut self, row: KeyRow) -> Result<Visit, StoreError> {
        while self.nearest.len() >= VICTIMS_MAX {
            self.nearest.pop_last();
        }
        let ended = CollectionRows::turn_to(&mut self.open, &row);
        self.add_collection(ended);
        if let Some(open) = &mut self.open {
            open.add(&row);
            return Ok(Visit::default());
        }
        let bytes = size(&row);
        self.bytes += bytes;
        let deadlines: Option<Vec<WallTime>> =
            row.versions().iter().filter(|it| !it.tombstone).map(|it| it.expires_at).collect();
        if let (Some(deadline), Ok(values)) = (deadlines.into_iter().flatten().max(), row.values()) {
            let condition = row::tag(&values).map_or(Condition::Absent, |tag| Condition::Matches(vec![tag]));
            self.nearest.insert((deadline, row.key), (bytes, Some(condition)));
        }
        Ok(Visit::default())
    }

    fn add_collection(&mut self, rows: Option<CollectionRows>) {
        let Some(CollectionRows { owner, deadline, bytes: Some(bytes), .. }) = rows else { return };
        self.bytes += bytes;
        self.nearest.extend(deadline.map(|deadline| ((deadline, owner), (bytes, None))));
    }
}

/// An expired value counts while it takes space.
fn size(row: &KeyRow) -> u64 {
    row.versions()
        .iter()
        .filter(|it| !it.tombstone)
        .map(|it| (row.key.as_bytes().len() + it.value.len()) as u64)
        .sum()
}
