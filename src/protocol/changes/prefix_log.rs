//! Reads the entries of the change log for the keys with a prefix.

use std::ops::Bound;

use crate::model::Key;
use crate::storage::rows::walk::{RecordNeed, RecordWalk};
use crate::storage::rows::{self, LogEntry, Record};
use crate::storage::{Read, StorageError};

/// Finding the entry of a version takes about as long as passing this many entries.
const LOOKUP_COST: usize = 4;

/// The keys that a client follows.
#[derive(Clone, Copy, Debug)]
pub(crate) struct FollowedKeys<'a> {
    pub prefix: &'a [u8],
    /// A step ends after this many entries of other keys.
    pub passed_max: usize,
    /// If not, the client needs only the keys, and their records may be absent.
    pub has_records: bool,
}

impl FollowedKeys<'_> {
    pub const ALL: FollowedKeys<'static> =
        FollowedKeys { prefix: &[], passed_max: usize::MAX, has_records: true };

    /// The record that the client gets for a key.
    pub(super) fn record(&self, store: &dyn Read, key: &Key) -> Result<Record, StorageError> {
        if self.has_records { rows::recent(store, key) } else { Ok(Record::Absent) }
    }

    /// All entries of these keys after the place `at`, found from their rows. `None` if reading the log up to `end` is
    /// cheaper, or if one of the rows is corrupt.
    pub(super) fn entries(
        &self,
        store: &dyn Read,
        at: u64,
        end: u64,
    ) -> Result<Option<Vec<LogEntry>>, StorageError> {
        let versions_max = end.saturating_sub(at).min(self.passed_max as u64) as usize / LOOKUP_COST;
        if self.prefix.is_empty() || versions_max == 0 {
            return Ok(None);
        }
        let (range, mut versions) = ((Bound::Included(self.prefix), Bound::Unbounded), Vec::new());
        for row in RecordWalk::new(store, range, false, RecordNeed::HEADS, 1).listed() {
            let (key, record) = row?;
            if !key.as_bytes().starts_with(self.prefix) {
                break;
            }
            versions.extend(record.versions().iter().map(|version| (version.dot, key.clone())));
            let lacks_old_edits = record.versions().len() > 1 && rows::has_shelf(store, &key)?;
            if !record.is_sound() || lacks_old_edits || versions.len() > versions_max {
                return Ok(None);
            }
        }
        let mut entries = Vec::new();
        for (dot, key) in versions {
            let Some(place) = rows::place(store, dot)? else { return Ok(None) };
            entries.extend((place > at).then_some(LogEntry { at: place, dot, key }));
        }
        entries.sort_by_key(|entry| entry.at);
        Ok(Some(entries))
    }
}
