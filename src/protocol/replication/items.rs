//! Keeps the items of queues behind the earlier writes of their authors, which may be the rest of their jobs.
//!
//! After a lost message, a node leaves the next items to a stream. If it stored them and their author failed, it would have to
//! choose between half a job and a queue that stands still.

use std::collections::BTreeMap;

use crate::model::collection::CollectionKind;
use crate::model::{DotSet, Entry, Key};

/// Whether a worker can take this entry from a collection.
pub(crate) fn is_item(entry: &Entry) -> bool {
    !entry.version.tombstone && is_item_row(&entry.key)
}

/// Whether this row holds an item, or its removal.
pub(crate) fn is_item_row(key: &Key) -> bool {
    key.element().is_some_and(|(kind, _)| kind != CollectionKind::Hash)
}

/// The place of the first item in a push that follows a gap in the writes of its author.
pub(crate) fn first_early(seen: &DotSet, entries: &[Entry]) -> Option<usize> {
    let (last, mut gaps) = (entries.iter().rposition(is_item)?, BTreeMap::new());
    entries[..=last].iter().position(|entry| {
        let dot = entry.version.dot;
        let Some(gap) = gaps.entry(dot.origin).or_insert_with(|| seen.first_gap(dot.origin)) else {
            return false;
        };
        gap.seq += u64::from(*gap == dot);
        dot.seq > gap.seq && is_item(entry)
    })
}
