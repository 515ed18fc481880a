//! The feed of a client. While the client is up to date, the [shared reader](super::shared_reader) watches the log for it.
//! It then reads the log only after one of its own keys has changed, and otherwise takes the cursor of that reader.

use std::time::Duration;

use tokio::sync::watch;

use super::error::StoreError;
use super::feed::{Feed, FeedStep, LOOK_INTERVAL_MAX};
use super::state::Store;
use super::waiter_table::ReaderProgress;

/// Minimum interval between two new cursors of a client whose keys do not change. The client needs them, because it has to start
/// over once a garbage collection has passed its cursor.
pub(crate) const CURSOR_INTERVAL: Duration = Duration::from_secs(1);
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
    wakeups: Option<watch::Receiver<()>>,
    /// `None` while no reader serves this follower.
    progress: Option<watch::Receiver<ReaderProgress>>,
    /// The epoch of the reader before the follower's last own look. `None` if another one is due.
    epoch: Option<u64>,
}

impl FeedFollower {
    pub fn new(feed: Feed) -> FeedFollower {
        FeedFollower { feed, is_current: false, subscription: None }
    }

    /// Like [`Feed::look`]. A step without changes may be some milliseconds old; [`FeedFollower::wait`] then returns soon.
    pub async fn look(&mut self) -> Result<Option<FeedStep>, StoreError> {
        if let Some(subscription) = &mut self.subscription {
            let cursor = subscription.undisturbed_progress().and_then(|progress| progress.cursor);
            if let Some(cursor) = cursor.filter(|it| self.is_current && self.feed.position().may_adopt(it)) {
                return Ok(Some(self.feed.adopt(&cursor)));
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
        match subscription.progress {
            Some(_) => subscription.wait(time).await,
            None => self.feed.wait(time).await,
        }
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
            progress: None,
            epoch: None,
        }
    }

    /// The progress of the reader, if it has read all changes since the follower's last own look, and none had the prefix.
    fn undisturbed_progress(&mut self) -> Option<ReaderProgress> {
        // The reader wakes followers before it reports progress, so the progress has to be read first.
        let progress = self.progress.as_mut()?.borrow_and_update().clone();
        let is_woken = self.wakeups.as_ref()?.has_changed().unwrap_or(true);
        let is_recent = self.store.uptime().since(progress.at) < SILENCE_MAX;
        (self.epoch == Some(progress.epoch) && !is_woken && is_recent).then_some(progress)
    }

    fn begin_look(&mut self) {
        self.epoch = self.progress.as_ref().map(|progress| progress.borrow().epoch);
        if let Some(wakeups) = &mut self.wakeups {
            wakeups.mark_unchanged();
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
        let Subscription { store, wakeups: Some(wakeups), progress: Some(progress), epoch: Some(_), .. } =
            self
        else {
            return Ok(());
        };
        let cursor_is_due = async {
            store.sleep(CURSOR_INTERVAL).await;
            // The reader runs as long as this receiver exists.
            let _ = progress.changed().await;
        };
        tokio::select! {
            biased;
            error = store.closed() => return Err(error),
            _ = wakeups.changed() => self.epoch = None,
            () = cursor_is_due => {}
            () = store.sleep(time.min(SILENCE_MAX)) => {}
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
