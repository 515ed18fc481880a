//! A new deadline travels without its value. The receiver takes the bytes from its own row, or pulls the whole version.

use bytes::Bytes;

use crate::model::{Entry, Version};
use crate::protocol::wire::message::Renewal;
use crate::storage::{Read, StorageError, rows};

/// A shorter value costs less than a second attempt might.
const VALUE_BYTES_MIN: usize = 128;
/// The same on a fast link.
const LARGE_BYTES_MIN: usize = 16 << 10;

/// Whether this is a renewal whose short form pays even on a fast link.
pub(super) fn is_large(entry: &Entry) -> bool {
    entry.version.vote_winner.is_some() && entry.version.value.len() >= LARGE_BYTES_MIN
}

/// The short form of a version that repeats the value of an earlier one.
pub(super) fn shortened(Entry { key, version }: &Entry) -> Option<Renewal> {
    (version.vote_winner.is_some() && version.value.len() >= VALUE_BYTES_MIN).then(|| Renewal {
        entry: Entry { key: key.clone(), version: Version { value: Bytes::new(), ..version.clone() } },
        hash: blake3::hash(&version.value).into(),
    })
}

/// The whole version, if this node has its value.
pub(crate) fn completed(
    store: &impl Read,
    Renewal { mut entry, hash }: Renewal,
) -> Result<Option<Entry>, StorageError> {
    let record = rows::record(store, &entry.key)?;
    Ok(record.versions().iter().find(|held| blake3::hash(&held.value) == hash).map(|held| {
        entry.version.value = held.value.clone();
        entry
    }))
}
