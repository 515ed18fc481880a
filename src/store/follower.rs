//! The feed of a client. While the client is up to date, the [shared reader](super::shared_reader) watches the log for it.
//! It then reads the log only after one of its own keys has changed, and otherwise takes the cursor of that reader.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;

use super::cursor::FeedCursor;
use super::error::StoreError;
use super::feed::{Feed, FeedStep, LOOK_INTERVAL_MAX};
use super::state::Store;
use super::waiter_table::{FollowerWakeups, ReaderProgress};

/// The bounds of [`Store::cursor_interval`]. With the upper one, a cursor takes the place of the next keep-alive of a stream.
const CURSOR_INTERVAL_MIN: Duration = Duration::from_secs(1);
const CURSOR_INTERVAL_MAX: Duration = Duration::from_secs(14);
/// A follower reads the log itself if the shared reader has not reached its end for this long.
const SILENCE_MAX: Duration = LOOK_INTERVAL_MAX.saturating_add(Duration::from_secs(1));

/// A client that follows the changes. If the caller of a method stops waiting, no change is lost.
pub(crate) struct FeedFollower {
    feed: Feed,
    /// Whether the last look has reached the end of the changes.
    is_current: bool,
    /// `None` until the first wait, so that a single poll starts no reader.
    subscription: Option<Subscription>,
}

/// The entry of a follower in the table of waiting clients.
struct Subscription {
    store: Store,
    prefix: Vec<u8>,
    /// Changes with the keys of the prefix. `None` only while it is dropped.
    wakeups: Option<watch::Receiver<FollowerWakeups>>,
    /// The number of wakeups before the follower's last own look.
    wakeups_seen: u64,
    /// `None` while no reader serves this follower.
    progress: Option<watch::Receiver<ReaderProgress>>,
    /// The epoch of the reader before that look. `None` if another one is due.
    epoch: Option<u64>,
}

/// The part of the log after a follower's last own look in which the reader has found no change of its prefix.
struct SkippedLog {
    end: Arc<FeedCursor>,
    /// Whether no change follows it either.
    is_all: bool,
}

impl Store {
    /// Lets idle followers get several cursors before a garbage collection can pass one.
    pub(crate) fn follow_tombstone_grace(&self, grace: Duration) {
        self.0
            .waiters
            .cursor_interval
            .get_or_init(|| (grace / 4).clamp(CURSOR_INTERVAL_MIN, CURSOR_INTERVAL_MAX));
    }

    /// The interval between two new cursors of a client whose keys do not change. The client needs them, because it has to start
    /// over once a garbage collection has passed its cursor.
    pub(crate) fn cursor_interval(&self) -> Duration {
        self.0.waiters.cursor_interval.get().copied().unwrap_or(CURSOR_INTERVAL_MIN)
    }
}

impl FeedFollower {
    pub fn new(feed: Feed) -> FeedFollower {
        FeedFollower { feed, is_current: false, subscription: None }
    }

    /// Like [`Feed::look`]. A step without changes may be some milliseconds old; [`FeedFollower::wait`] then returns soon.
    pub async fn look(&mut self) -> Result<Option<FeedStep>, StoreError> {
        if let Some(subscription) = &mut self.subscription {
            if let Some(SkippedLog { end, is_all }) = subscription.skipped_log()
                && self.is_current
                && self.feed.position().may_adopt(&end)
            {
                let step = self.feed.adopt(&end);
                if is_all {
                    return Ok(Some(step));
                }
            }
            subscription.begin_look();
        }
        self.is_current = false;
        let step = self.feed.look().await?;
        self.is_current = step.as_ref().is_some_and(|step| step.is_whole);
        Ok(step)
    }

    /// Waits until there may be new changes or a new cursor is due, for at most `time`. Fails if the store is closed.
    pub async fn wait(&mut self, time: Duration) -> Result<(), StoreError> {
        if !self.is_current {
            return self.feed.wait(time).await;
        }
        let subscription = self.subscription.get_or_insert_with(|| Subscription::new(&self.feed));
        subscription.find_reader();
        if subscription.progress.is_none() {
            return self.feed.wait(time).await;
        }
        // Beside damage, the reader's cursor is of no use, so the follower has to keep its own one recent.
        let can_adopt = self.feed.position().is_at_sound_end();
        let interval = if can_adopt { self.feed.store.cursor_interval() } else { CURSOR_INTERVAL_MIN };
        subscription.wait(time.min(interval)).await
    }

    pub fn feed(&self) -> &Feed {
        &self.feed
    }

    /// See [`Feed::cursor`].
    pub async fn cursor(&mut self) -> Result<Vec<u8>, StoreError> {
        self.feed.cursor().await
    }
}

impl Subscription {
    fn new(feed: &Feed) -> Subscription {
        let wakeups = feed.store.0.waiters.entries().add_follower(&feed.prefix);
        Subscription {
            store: feed.store.clone(),
            prefix: feed.prefix.clone(),
            wakeups: Some(wakeups),
            wakeups_seen: 0,
            progress: None,
            epoch: None,
        }
    }

    fn skipped_log(&self) -> Option<SkippedLog> {
        // The reader wakes followers before it reports progress, so the progress has to be read first.
        let latest = self.progress.as_ref()?.borrow().clone();
        let wakeups = self.wakeups.as_ref()?.borrow();
        let is_woken = wakeups.count != self.wakeups_seen;
        let is_all = !is_woken && self.store.uptime().since(latest.at) < SILENCE_MAX;
        let end = if is_woken {
            wakeups.quiet.as_ref().filter(|quiet| quiet.after == self.wakeups_seen)?.end.clone()
        } else {
            latest
        };
        Some(SkippedLog { end: end.cursor.filter(|_| self.epoch == Some(end.epoch))?, is_all })
    }

    fn begin_look(&mut self) {
        self.epoch = self.progress.as_ref().map(|progress| progress.borrow().epoch);
        if let Some(wakeups) = &mut self.wakeups {
            self.wakeups_seen = wakeups.borrow_and_update().count;
        }
    }

    fn find_reader(&mut self) {
        if !self.store.shares_reader(&self.prefix) {
            self.progress = None;
        } else if self.progress.is_none() {
            self.progress = self.store.reader_for_followers(&self.prefix);
            self.epoch = None;
        }
    }

    async fn wait(&mut self, time: Duration) -> Result<(), StoreError> {
        let Subscription { store, wakeups: Some(wakeups), wakeups_seen, epoch: Some(_), .. } = self else {
            return Ok(());
        };
        tokio::select! {
            biased;
            error = store.closed() => return Err(error),
            _ = wakeups.wait_for(|wakeups| wakeups.count != *wakeups_seen) => {}
            () = store.sleep(time) => {}
        }
        Ok(())
    }
}

impl Drop for Subscription {
    fn drop(&mut self) {
        self.wakeups = None;
        self.store.0.waiters.entries().release_follower(&self.prefix);
    }
}

#[cfg(test)]
#[path = "follower_tests.rs"]
mod tests;
