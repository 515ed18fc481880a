//! The ballots of open votes, from format 5 on. They are rows of [`Table::Meta`].

use std::ops::Bound;

use bytes::Bytes;

use super::{decode_record, encode_record};
use crate::model::{Key, Version};
use crate::storage::{Batch, Range, Read, StorageError, Table};

/// The key follows this in the name of a row.
pub(crate) const PREFIX: &[u8] = b"ballot-";
pub(crate) const ALL: Range<'static> = (Bound::Included(PREFIX), Bound::Excluded(b"ballot."));

/// Stores the ballot of a key, or removes it.
pub(crate) fn put(batch: &mut Batch, key: &Key, value: Option<&Version>) {
    let name = [PREFIX, key.as_bytes()].concat();
    match value {
        Some(value) => batch.put(Table::Meta, name, encode_record(key, value)),
        None => batch.remove(Table::Meta, name),
    }
}

/// All ballots that pass their checksums.
pub(crate) fn load(store: &impl Read) -> Result<Vec<(Key, Version)>, StorageError> {
    with_prefix(store, &[])
}

/// Those of them whose keys begin with `prefix`.
pub(crate) fn with_prefix(store: &impl Read, prefix: &[u8]) -> Result<Vec<(Key, Version)>, StorageError> {
    let decode = |(name, value): (Vec<u8>, Vec<u8>)| {
        let key = Key::try_from(Bytes::from(name).slice(PREFIX.len()..)).ok()?;
        let value = decode_record(&key, value.into()).row()?.versions.pop()?;
        Some((key, value))
    };
    let rows = store.scan(Table::Meta, ALL, usize::MAX, false)?.into_iter();
    Ok(rows.filter(|(name, _)| name[PREFIX.len()..].starts_with(prefix)).filter_map(decode).collect())
}
