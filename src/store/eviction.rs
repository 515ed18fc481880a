//! Keeps a cache within a size. The task is a client of the store, so it works alike with and without placement rules.
//!
//! It adds up the sizes of changes. Once the limit may be exceeded, it measures the keys that it can reach, and
//! [evicts](super::transaction::KeyTransaction::evict) those with the nearest deadlines. Several nodes that do so choose the same keys.

use std::sync::atomic::Ordering;
use std::time::Duration;

use tokio::sync::oneshot;

use super::cache_sizes::{CacheMirror, CacheRow, CacheSurvey};
use super::cache_watch::{CacheLook, CacheStep, step_after};
use super::collection_call::CollectionCall;
use super::error::StoreError;
use super::feed::{Feed, RETRY_PAUSE};
use super::row::KeyRow;
use super::scan::Visit;
use super::span::KeySpan;
use super::state::Store;
use crate::model::{Instant, Key, WallTime};

/// A round leaves the limit, divided by this number, free.
const FREED_SHARE: u64 = 10;
/// Maximum number of keys that a round evicts at a time.
const STEP_KEYS_MAX: usize = 256;
/// After a round that has evicted nothing, the task rests this many times as long as its measuring took.
const REST_FACTOR: u32 = 9;
const PAUSE: Duration = Duration::from_millis(100);
/// A mirror that may lack renewed elements is read again after this time.
const PRUNED_AGE_MAX: Duration = Duration::from_secs(600);

/// The task of one cache.
struct Evictor<'a> {
    store: &'a Store,
    prefix: &'a [u8],
    limit: u64,
    feed: Feed,
    /// `None` for a large cache, and after changes were missed.
    mirror: Option<CacheMirror>,
    scanned_at: Instant,
}

impl Store {
    /// Evicts keys with this prefix while they and their values exceed `limit` bytes, until the store is closed.
    pub(crate) fn limit_cache(&self, prefix: Vec<u8>, limit: u64) {
        self.0.caches.limits.fetch_add(limit, Ordering::Relaxed);
        let store = self.clone();
        self.spawn(async move {
            while let Err(error) = Evictor::new(&store, &prefix, limit).run().await
                && !store.is_closed()
            {
                tracing::debug!(event = "not-evicted", "cannot keep a cache within its limit yet: {error}");
                store.sleep(RETRY_PAUSE).await;
            }
        });
    }

    /// The sum of all limits of caches, and the name that Redis has for their policy.
    pub(crate) fn cache_policy(&self) -> (u64, &'static str) {
        let bytes = self.0.caches.limits.load(Ordering::Relaxed);
        (bytes, if bytes > 0 { "volatile-ttl" } else { "noeviction" })
    }

    /// The number of living keys that this process has evicted.
    pub(crate) fn evicted_keys(&self) -> u64 {
        self.0.caches.evicted.load(Ordering::Relaxed)
    }
}

impl<'a> Evictor<'a> {
    fn new(store: &'a Store, prefix: &'a [u8], limit: u64) -> Evictor<'a> {
        Evictor {
            store,
            prefix,
            limit,
            feed: store.all_notifications(prefix),
            mirror: None,
            scanned_at: store.uptime(),
        }
    }

    async fn run(mut self) -> Result<(), StoreError> {
        let mut bytes = 0;
        loop {
            self.follow_changes(bytes).await?;
            let began = self.store.uptime();
            let survey = self.measure().await?;
            let (found, rest) = (survey.bytes, self.store.uptime().since(began) * REST_FACTOR);
            let (freed, failure) = self.evict(survey).await;
            self.store.sleep(if freed == 0 { PAUSE + rest } else { PAUSE }).await;
            failure.map_or(Ok(()), Err)?;
            bytes = if freed == 0 { found.min(self.limit) } else { found - freed };
        }
    }

    /// Returns once a cache that had this size may exceed its limit.
    async fn follow_changes(&mut self, mut bytes: u64) -> Result<(), StoreError> {
        let mut overdue_looks = 0;
        loop {
            let step = self.feed.look().await?;
            let is_old = self.store.uptime().since(self.scanned_at) > PRUNED_AGE_MAX;
            let mut has_old_list = false;
            for row in step.iter().flat_map(|step| step.rows.iter().chain(&step.elements)) {
                let size = CacheRow::of(row);
                bytes += size.as_ref().map_or(0, |size| size.size(&row.key));
                has_old_list |= is_old && self.mirror.as_ref().is_some_and(|mirror| mirror.is_pruned);
                self.mirror = self.mirror.take().and_then(|mirror| mirror.with(&row.key, size));
            }
            let look = match step {
                None => CacheLook::Nothing,
                Some(_) if has_old_list => CacheLook::OldList,
                Some(step) if step.is_reset => CacheLook::Reset,
                Some(step) if step.is_whole => CacheLook::Whole,
                Some(_) => CacheLook::Part,
            };
            if matches!(look, CacheLook::Reset | CacheLook::OldList) {
                self.mirror = None;
            }
            let may_exceed = bytes > self.limit;
            overdue_looks += usize::from(may_exceed);
            match step_after(look, may_exceed, overdue_looks) {
                CacheStep::Measure => return Ok(()),
                CacheStep::LookAgain => {}
                CacheStep::AwaitNews => self.feed.wait_for_news(std::future::pending()).await?,
                CacheStep::AwaitStep => self.feed.wait(Duration::MAX).await?,
            }
        }
    }

    async fn measure(&mut self) -> Result<CacheSurvey, StoreError> {
        let now = self.store.millis()?;
        let (survey, mirror) = match self.mirror.take() {
            Some(mut mirror) => self.store.blocking(move |_| Ok((mirror.survey(now), Some(mirror)))).await?,
            None => self.scan(now).await?,
        };
        self.mirror = mirror;
        Ok(survey)
    }

    /// Reads all rows of the partitions that a reachable node serves.
    async fn scan(&mut self, now: u64) -> Result<(CacheSurvey, Option<CacheMirror>), StoreError> {
        let add = |(survey, mirror): &mut (CacheSurvey, Option<CacheMirror>), row: KeyRow| {
            if let Some(size) = CacheRow::of(&row) {
                survey.add(&row.key, &size);
                *mirror = mirror.take().and_then(|mirror| mirror.with(&row.key, Some(size)));
            }
            Ok(Visit::default())
        };
        let (mut found, mut last) = ((CacheSurvey::new(now), Some(CacheMirror::default())), None);
        self.scanned_at = self.store.uptime();
        loop {
            let page = self
                .store
                .scan_page(KeySpan::prefix(self.prefix).after(last.as_ref()), true, found, add)
                .await?;
            (found, last) = (page.found, page.next.map(|(last, _)| last));
            // The changes of a partition that returns leave out its older rows.
            if !page.unserved.is_empty() {
                found.1 = None;
            }
            if last.is_none() {
                found.0.close();
                return Ok(found);
            }
        }
    }

    /// Runs one round. Returns the bytes that it has freed, and a reason why it could not free more. One failure stops no other key.
    async fn evict(&mut self, survey: CacheSurvey) -> (u64, Option<StoreError>) {
        let (mut left, mut victims) = (survey.bytes, Vec::new());
        for ((deadline, key), bytes) in survey.nearest {
            if survey.bytes <= self.limit || left <= self.limit - self.limit / FREED_SHARE {
                break;
            }
            left -= bytes;
            victims.push((key, deadline, bytes));
        }
        let (mut freed, mut failure) = (0, None);
        for step in victims.chunks(STEP_KEYS_MAX) {
            let answers = Vec::from_iter(
                step.iter().map(|(key, deadline, _)| self.begin_eviction(key.clone(), *deadline)),
            );
            for (answer, (key, _, bytes)) in answers.into_iter().zip(step) {
                match answer.await.unwrap_or_else(|_| Err(StoreError::panicked())) {
                    Ok(()) => freed += bytes,
                    Err(error) => failure = Some(error),
                }
                // No change tells that the collector has removed an expired string. A renewed one returns with its change.
                self.mirror = self.mirror.take().and_then(|mirror| mirror.with(key, None));
            }
        }
        if freed > 0 {
            let (prefix, limit) = (crate::model::key::encode(self.prefix), self.limit);
            tracing::info!(
                event = "evicted",
                "evicted {freed} bytes below `{prefix}`, which may take {limit}"
            );
        }
        (freed, failure)
    }

    fn begin_eviction(&self, key: Key, deadline: WallTime) -> oneshot::Receiver<Result<(), StoreError>> {
        let (store, (sender, answer)) = (self.store.clone(), oneshot::channel());
        self.store.spawn(async move {
            let answer = store.ask_collection(&key, CollectionCall::Evict(deadline)).await;
            store
                .0
                .caches
                .evicted
                .fetch_add(answer.as_ref().map_or(0, |it| it.outcome.removed), Ordering::Relaxed);
            drop(sender.send(answer.map(drop)));
        });
        answer
    }
}
