//! Saves writes the lookup of their GC watermark. It matters only while it is ahead of the wall clock.

use super::Replica;
use crate::model::{Now, Stamp};
use crate::storage::{Read, StorageError, rows};

impl Replica {
    /// Whether a new timestamp could be as early as one of the GC watermarks.
    pub(super) fn has_watermark_ahead(&mut self, now: Now, store: &impl Read) -> Result<bool, StorageError> {
        let latest = match self.dots.latest_watermark {
            Some(latest) => latest,
            None => rows::gc_watermarks(store)?.into_iter().map(|(_, stamp)| stamp).max().unwrap_or_default(),
        };
        self.dots.latest_watermark = Some(latest);
        Ok(!self.clock.is_past(latest, now))
    }

    /// Must be called for each timestamp to which a GC watermark rises.
    pub(crate) fn note_watermark(&mut self, stamp: Stamp) {
        self.dots.latest_watermark = self.dots.latest_watermark.map(|latest| latest.max(stamp));
    }
}
