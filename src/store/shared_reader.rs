//! Reads the change log once for all waiting clients, and wakes those whose keys have changed. An idle client therefore costs a
//! write nothing.
//!
//! Without placement rules, a node has one reader. With them, it has one for each prefix, so that other keys cross no link.

use std::sync::{Arc, MutexGuard};
use std::time::Duration;

use tokio::sync::watch;

use super::feed::{FeedStep, RETRY_PAUSE};
use super::state::Store;
use super::waiter_table::{ReaderProgress, WaiterEntries};

/// Minimum interval between two looks at the end of the changes, so that a busy node reads several together.
const PAUSE: Duration = Duration::from_millis(10);
/// Maximum number of prefixes that are read for waiters alone. One further reader follows all keys.
const WAITER_PREFIXES_MAX: usize = 32;
/// Maximum number of readers beside which followers start another. The followers of further prefixes read for themselves.
const SHARED_READERS_MAX: usize = 1024;

impl Store {
    /// Makes sure that a reader wakes the waiters whose keys begin with `start`.
    pub(super) fn start_reader_for_waiters(&self, start: &[u8]) {
        let entries = self.0.waiters.entries();
        if entries.has_reader_of(start) {
            return;
        }
        let for_waiters = entries.shared_readers.values().filter(|progress| progress.is_closed()).count();
        let is_apart = self.is_partitioned() && for_waiters < WAITER_PREFIXES_MAX;
        self.start_reader(entries, if is_apart { start } else { b"" });
    }

    /// Whether the followers of a prefix gain from a reader. With placement rules, it would fetch the values of a lone follower a
    /// second time.
    pub(super) fn shares_reader(&self, prefix: &[u8]) -> bool {
        !self.is_partitioned() || self.0.waiters.entries().followers_of(prefix) > 1
    }

    /// The progress of the reader that serves the followers of a prefix. `None` if there are too many readers.
    pub(super) fn reader_for_followers(&self, prefix: &[u8]) -> Option<watch::Receiver<ReaderProgress>> {
        let prefix = if self.is_partitioned() { prefix } else { b"" };
        let entries = self.0.waiters.entries();
        match entries.shared_readers.get(prefix) {
            Some(progress) => Some(progress.subscribe()),
            None if entries.shared_readers.len() >= SHARED_READERS_MAX => None,
            None => Some(self.start_reader(entries, prefix)),
        }
    }

    fn start_reader(
        &self,
        mut entries: MutexGuard<'_, WaiterEntries>,
        prefix: &[u8],
    ) -> watch::Receiver<ReaderProgress> {
        let (progress, receiver) = watch::channel(ReaderProgress::default());
        entries.shared_readers.insert(prefix.to_vec(), progress.clone());
        drop(entries);
        self.spawn(self.clone().read_for_clients(prefix.to_vec(), progress));
        receiver
    }

    /// Wakes the clients below a prefix until none is left. The first step is a reset, which wakes those that have read before it.
    async fn read_for_clients(self, prefix: Vec<u8>, progress: watch::Sender<ReaderProgress>) {
        let mut feed = self.changed_keys(&prefix);
        loop {
            let before = feed.position().clone();
            let step = feed.look().await;
            let reported = progress.borrow().clone();
            {
                let mut entries = self.0.waiters.entries();
                if progress.is_closed() && !entries.has_waiter_below(&prefix) {
                    entries.shared_readers.remove(&prefix);
                    return;
                }
                match &step {
                    Ok(Some(step)) if step.is_reset => entries.wake_waiters_below(&prefix),
                    Ok(Some(step)) => self.wake_clients(&entries, step, &prefix, &reported),
                    Ok(None) | Err(_) => {}
                }
            }
            // At another replica, the reader passes over changes that it knows already, and a follower may not.
            let is_continuous = matches!(&step, Ok(Some(step)) if !step.is_reset && !step.is_partial)
                && feed.position().has_same_logs(&before);
            let is_whole = matches!(&step, Ok(Some(step)) if step.is_whole);
            if !is_continuous || is_whole {
                progress.send_modify(|progress| {
                    progress.epoch += u64::from(!is_continuous);
                    progress.cursor = is_continuous.then(|| Arc::new(feed.position().clone()));
                    progress.at = self.uptime();
                });
            }
            if !is_continuous {
                self.0.waiters.entries().wake_served_followers(&prefix, !self.is_partitioned(), &reported);
            }
            match step {
                Ok(Some(step)) if !step.is_whole => {}
                Ok(_) => {
                    self.sleep(PAUSE).await;
                    // The clients of a closed store leave by themselves.
                    let _ = feed.wait(Duration::MAX).await;
                }
                Err(_) => self.sleep(RETRY_PAUSE).await,
            }
        }
    }

    /// A follower hears only from its own reader, because it compares epochs.
    fn wake_clients(&self, entries: &WaiterEntries, step: &FeedStep, prefix: &[u8], before: &ReaderProgress) {
        for row in &step.rows {
            entries.wake_waiters(row.key.as_bytes());
        }
        let mut keys = step.rows.iter().chain(&step.elements).map(|row| row.key.as_bytes());
        if !self.is_partitioned() {
            keys.for_each(|key| entries.wake_followers(key, before));
        } else if keys.next().is_some() {
            entries.wake_served_followers(prefix, false, before);
        }
    }
}
