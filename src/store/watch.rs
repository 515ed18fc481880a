//! The changes of keys, for an embedding program.

use std::fmt;
use std::time::Duration;

use bytes::Bytes;
use itertools::Itertools;

use super::error::StoreError;
use super::feed::{FeedStep, KEYS_MAX, StepBounds};
use super::follower::FeedFollower;
use super::options::key_part;
use super::state::Store;
use super::value::KeyValue;
use crate::model::Key;
use crate::model::collection::PROBE;

const BOUNDS: StepBounds = StepBounds { keys_max: KEYS_MAX, bytes_max: 2 << 20 };

/// Follows the keys with a prefix. A program that applies all [`Changes`] has a copy of these keys.
///
/// The latest state of each key always arrives; states in between may be left out. Expiry is no change: a value says
/// when it expires. The node keeps no queue, so a slow program costs it nothing.
pub struct Watch {
    follower: FeedFollower,
    has_collections: bool,
    /// Whether the last changes were current.
    is_current: bool,
}

/// Some changes of a [`Watch`].
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Changes {
    /// Whether the program has to discard its copy first, because it may have missed a delete. All keys follow again.
    pub is_reset: bool,
    /// The changed keys with their values: none if a key is deleted, and several if it has concurrent ones.
    pub keys: Vec<(Key, Vec<KeyValue>)>,
    /// Changed keys that cannot be read now. They arrive again once they are repaired or resolved.
    pub unreadable: Vec<Key>,
    /// Keys whose collection has changed or is gone; read them again. Only [`Watch::with_collections`] names them.
    pub collections: Vec<Key>,
    /// Whether the program has all changes that the node had.
    pub is_current: bool,
}

impl FeedStep {
    /// The keys whose elements or deadlines have changed, each once.
    pub fn collections(&self) -> Vec<Key> {
        let rows = self.elements.iter().filter(|row| !matches!(row.key.row_part(), Some([PROBE, ..])));
        rows.filter_map(|row| row.key.owner()).sorted().dedup().collect()
    }
}

impl Changes {
    fn of(FeedStep { rows, is_whole, is_reset, .. }: FeedStep) -> Changes {
        let (keys, unreadable, collections) = Default::default();
        let mut changes = Changes { is_reset, keys, unreadable, collections, is_current: is_whole };
        for row in rows {
            let key = row.key.clone();
            match row.into_values() {
                Ok(versions) => changes.keys.push((key.clone(), KeyValue::all(&key, versions))),
                Err(_) => changes.unreadable.push(key),
            }
        }
        changes
    }
}

impl Store {
    /// Asks once for the changes of at most `keys_max` keys, as a request over HTTP does. Also returns the next cursor.
    #[cfg(feature = "simulation")]
    #[doc(hidden)]
    pub async fn changes_once(
        &self,
        prefix: &[u8],
        cursor: &[u8],
        keys_max: usize,
    ) -> Result<(Option<Changes>, Bytes), StoreError> {
        let mut feed = self.feed(key_part(&prefix), cursor, StepBounds { keys_max, ..BOUNDS }).await?;
        Ok((feed.look().await?.map(Changes::of), feed.cursor().await?.into()))
    }

    /// Follows the keys that start with `prefix`: first all that exist, then their changes.
    pub fn watch(&self, prefix: impl AsRef<[u8]>) -> Watch {
        let follower = FeedFollower::new(self.new_feed(key_part(&prefix), BOUNDS));
        Watch { follower, has_collections: false, is_current: false }
    }

    /// Continues after a [`Watch::cursor`] for the same prefix. It may come from another node or process.
    ///
    /// # Errors
    /// `Invalid` if the bytes are no cursor.
    pub fn watch_after(&self, prefix: impl AsRef<[u8]>, cursor: &[u8]) -> Result<Watch, StoreError> {
        Ok(Watch {
            follower: FeedFollower::new(self.feed_after(key_part(&prefix), cursor, BOUNDS)?),
            has_collections: false,
            is_current: false,
        })
    }
}

impl Watch {
    /// Also follows collections, in [`Changes::collections`].
    #[must_use]
    pub fn with_collections(self) -> Watch {
        Watch { has_collections: true, ..self }
    }

    /// Waits for changes. It also returns when the program becomes current, even without any. Dropping the future loses
    /// nothing.
    ///
    /// # Errors
    /// `Unavailable` while the node is copying data or cannot reach some keys; call it again later. `Unconfirmed` once
    /// the node has stopped.
    pub async fn next(&mut self) -> Result<Changes, StoreError> {
        loop {
            let Some(step) = self.follower.look().await? else {
                self.follower.wait(Duration::MAX).await?;
                continue;
            };
            let collections = if self.has_collections { step.collections() } else { Vec::new() };
            if step.rows.is_empty()
                && collections.is_empty()
                && !step.is_reset
                && (!step.is_whole || self.is_current)
            {
                if step.is_whole {
                    self.follower.wait(Duration::MAX).await?;
                }
                continue;
            }
            self.is_current = step.is_whole;
            return Ok(Changes { collections, ..Changes::of(step) });
        }
    }

    /// The place after the changes so far. Store it together with the copy.
    pub fn cursor(&self) -> Bytes {
        self.follower.feed().full_cursor().into()
    }
}

impl fmt::Debug for Watch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Watch").field("is_current", &self.is_current).finish_non_exhaustive()
    }
}
