//! Notifications about keys: `set`, `del`, `expired`, and those of collections. One task makes them while a client wants them.
//!
//! They come from the same source as `GET /changes`, so they also report changes at other nodes. If a key changes several
//! times in a short time, clients may hear of the last change only. An expiry changes nothing on disk, so the task keeps
//! the next deadlines in memory.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use tokio::sync::MutexGuard;

use super::collection_events::{ElementChanges, is_life};
use super::shared::RedisShared;
use crate::model::Key;
use crate::store::{Feed, KeyRow, KeySpan, StoreError, StoreErrorKind, Visit};

/// Maximum number of deadlines in memory. After the last of them, the task reads all keys again.
const DEADLINES_MAX: usize = 100_000;
/// Maximum number of collections whose deadlines are read between two looks at the changes.
const PAGE_OWNERS_MAX: usize = 256;
/// Maximum time between two looks at the clock and at the subscribers.
const PAUSE_MAX: Duration = Duration::from_millis(500);

/// Starts the task unless it runs. It does not end while the caller holds the lock.
pub(super) async fn start(shared: &Arc<RedisShared>) -> Result<MutexGuard<'_, bool>, StoreError> {
    let mut is_running = shared.has_key_events.lock().await;
    if !*is_running {
        let (now, feed) = (shared.store.millis()?, shared.store.notifications(b"").await?);
        let deadlines = Deadlines::after(now, DEADLINES_MAX);
        let events = KeyEvents {
            shared: Arc::clone(shared),
            feed,
            deadlines,
            changed: BTreeMap::new(),
            deleted_ahead: BTreeSet::new(),
            reported: now,
        };
        shared.store.spawn(events.run());
        *is_running = true;
    }
    Ok(is_running)
}

struct KeyEvents {
    shared: Arc<RedisShared>,
    feed: Feed,
    deadlines: Deadlines,
    /// The collections of the last step, and those whose partition has become unreachable since their step.
    changed: BTreeMap<Key, ElementChanges>,
    /// The collections whose `del` was reported since the last whole step. Their state is read after the step, so the next one
    /// may bring the same delete again.
    deleted_ahead: BTreeSet<Key>,
    /// All deadlines up to this time were reported.
    reported: u64,
}

impl KeyEvents {
    async fn run(mut self) {
        loop {
            let has_failed = match self.step().await {
                Err(error) if error.kind() == StoreErrorKind::Unavailable => {
                    self.shared.store.sleep(PAUSE_MAX).await;
                    false
                }
                result => result.is_err(),
            };
            let mut is_running = self.shared.has_key_events.lock().await;
            let channels = self.shared.channels.lock();
            if has_failed || !channels.wants_key_events() {
                channels.lose_all(true);
                *is_running = false;
                return;
            }
        }
    }

    async fn step(&mut self) -> Result<(), StoreError> {
        let store = self.shared.store.clone();
        // A deadline counts only after all changes before it were read.
        let now = store.millis()?;
        let Some(step) = self.feed.look().await? else { return self.feed.wait(PAUSE_MAX).await };
        if step.is_reset {
            self.shared.channels.lock().lose_all(true);
            (self.deadlines, self.reported) = (Deadlines::after(now, DEADLINES_MAX), now);
        }
        let mut told = std::mem::take(&mut self.deleted_ahead);
        for row in step.rows.into_iter().filter(|row| !row.is_dropped()) {
            let deadline = last_deadline(&row);
            self.notify_once(
                &mut told,
                &row.key,
                if row.exists() || deadline.is_some() { "set" } else { "del" },
            );
            self.deadlines.set(row.key, deadline);
        }
        for (owner, row) in step.elements.iter().filter_map(|row| Some((row.key.owner()?, row))) {
            self.changed.entry(owner).or_default().add(row);
        }
        self.report_collections(&mut told).await?;
        if !step.is_whole && told.len() < DEADLINES_MAX {
            self.deleted_ahead.append(&mut told);
        }
        if let Some(span) = self.deadlines.unread.clone() {
            self.read_deadlines(span).await?;
        } else if step.is_whole {
            while let Some(key) = self.deadlines.pop_due(now) {
                self.notify(&key, "expired");
            }
            // At the horizon, earlier deadlines are left.
            self.reported =
                if self.deadlines.unread.is_some() { self.deadlines.floor.0.saturating_sub(1) } else { now };
            let wait = self
                .deadlines
                .next()
                .map_or(PAUSE_MAX, |next| Duration::from_millis(next.saturating_sub(now)));
            if self.deleted_ahead.is_empty() {
                self.feed.wait(wait.min(PAUSE_MAX)).await?;
            }
        }
        Ok(())
    }

    async fn report_collections(&mut self, told: &mut BTreeSet<Key>) -> Result<(), StoreError> {
        for owner in Vec::from_iter(self.changed.keys().cloned()) {
            if let Some(news) =
                self.changed[&owner].news(&self.shared.store, &owner, self.reported + 1).await?
            {
                for event in news.events {
                    if self.notify_once(told, &owner, event) && event == "del" {
                        self.deleted_ahead.insert(owner.clone());
                    }
                }
                self.changed.remove(&owner);
                self.deadlines.set(owner, news.deadline);
            }
        }
        Ok(())
    }

    /// Reads one page of the pass over all keys.
    async fn read_deadlines(&mut self, span: KeySpan) -> Result<(), StoreError> {
        let add = |(found, owners): &mut (Vec<(u64, Key)>, Vec<Key>), row: KeyRow| {
            let Some(owner) = row.key.owner() else {
                found.extend(last_deadline(&row).map(|deadline| (deadline, row.key)));
                return Ok(Visit::default());
            };
            // Life rows come first in a collection.
            let group = Some(owner.head().as_bytes().to_vec());
            owners.extend(is_life(&row.key).then_some(owner));
            Ok(Visit { is_full: owners.len() >= PAGE_OWNERS_MAX, group })
        };
        let store = &self.shared.store;
        let page = store.scan_page(span.clone(), true, Default::default(), add).await?;
        let (mut found, owners) = page.found;
        for owner in owners {
            let news = ElementChanges::default().news(store, &owner, self.deadlines.floor.0).await?;
            found.extend(news.and_then(|news| Some((news.deadline?, owner))));
        }
        self.deadlines.add_page(found, page.next.map(|(last, _)| span.after(Some(&last))));
        Ok(())
    }

    /// Reports an event, unless it is a `del` that directly follows one which was `told`. Returns whether it did.
    fn notify_once(&self, told: &mut BTreeSet<Key>, key: &Key, event: &'static str) -> bool {
        if event == "del" && told.contains(key) {
            return false;
        }
        told.remove(key);
        self.notify(key, event);
        true
    }

    fn notify(&self, key: &Key, event: &'static str) {
        let ((database, name), word) = (key.name(), Bytes::from_static(event.as_bytes()));
        let channel = |kind, end: &[u8]| [format!("__{kind}@{database}__:").as_bytes(), end].concat().into();
        let channels = self.shared.channels.lock();
        channels.notify(&channel("keyspace", &name), &word, key.as_bytes(), event);
        channels.notify(&channel("keyevent", &word), &name, key.as_bytes(), event);
    }
}

/// The deadline of a key's value, also if it has passed.
fn last_deadline(row: &KeyRow) -> Option<u64> {
    let value = row.shown().or_else(|| KeyRow { millis: 0, ..row.clone() }.shown())?;
    value.expires_at.map(|deadline| deadline.0)
}

/// The earliest deadlines that were not reported yet.
struct Deadlines {
    by_time: BTreeSet<(u64, Key)>,
    by_key: BTreeMap<Key, u64>,
    count_max: usize,
    /// The keys that the current pass over the store has not read.
    unread: Option<KeySpan>,
    /// The pass ignores deadlines before this one. They were reported, or came before the first subscriber.
    floor: (u64, Option<Key>),
    /// The first deadline that did not fit.
    horizon: Option<(u64, Key)>,
}

impl Deadlines {
    fn after(millis: u64, count_max: usize) -> Deadlines {
        let (by_time, by_key, unread) =
            (BTreeSet::new(), BTreeMap::new(), Some(KeySpan::prefix(b"").without_values()));
        Deadlines { by_time, by_key, count_max, unread, floor: (millis + 1, None), horizon: None }
    }

    fn set(&mut self, key: Key, deadline: Option<u64>) {
        if let Some(old) = self.by_key.remove(&key) {
            self.by_time.remove(&(old, key.clone()));
        }
        let Some(entry) = deadline.map(|deadline| (deadline, key)) else { return };
        if self.horizon.as_ref().is_none_or(|horizon| entry < *horizon) {
            self.by_key.insert(entry.1.clone(), entry.0);
            self.by_time.insert(entry);
        }
        if self.by_time.len() > self.count_max {
            self.horizon = self.by_time.pop_last().inspect(|(_, key)| _ = self.by_key.remove(key));
        }
    }

    fn add_page(&mut self, found: Vec<(u64, Key)>, rest: Option<KeySpan>) {
        for (deadline, key) in found {
            if (deadline, Some(&key)) >= (self.floor.0, self.floor.1.as_ref()) {
                self.set(key, Some(deadline));
            }
        }
        self.unread = rest;
    }

    /// The next key that has expired. At the horizon, a new pass begins.
    fn pop_due(&mut self, now: u64) -> Option<Key> {
        if self.next()? > now {
            return None;
        }
        if let Some((_, key)) = self.by_time.pop_first() {
            self.by_key.remove(&key);
            return Some(key);
        }
        let (deadline, key) = self.horizon.take()?;
        (self.floor, self.unread) = ((deadline, Some(key)), Some(KeySpan::prefix(b"").without_values()));
        None
    }

    fn next(&self) -> Option<u64> {
        self.by_time.first().or(self.horizon.as_ref()).map(|(deadline, _)| *deadline)
    }
}

#[cfg(test)]
#[path = "key_events_tests.rs"]
mod tests;
