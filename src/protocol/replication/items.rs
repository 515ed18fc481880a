//! Tells the items of queues from other rows. They [travel behind](crate::protocol::peer_rows) the rest of their jobs.

use crate::model::collection::CollectionKind;
use crate::model::{Entry, Key};

/// Whether a worker can take this entry from a collection.
pub(crate) fn is_item(entry: &Entry) -> bool {
    !entry.version.tombstone && is_item_row(&entry.key)
}

/// Whether this row holds an item, or its removal.
pub(crate) fn is_item_row(key: &Key) -> bool {
    key.element().is_some_and(|(kind, _)| kind != CollectionKind::Hash)
}
