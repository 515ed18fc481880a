//! The row of [`Table::Meta`] with the digest of the rules for which the last run has waited. Earlier releases ignore it.

use crate::storage::{Batch, Read, StorageError, Table};

const ROW: &[u8] = b"next-rules";

/// Stores the digest, or removes the row.
pub(crate) fn put(batch: &mut Batch, digest: Option<u64>) {
    match digest {
        Some(digest) => batch.put(Table::Meta, ROW, digest.to_be_bytes()),
        None => batch.remove(Table::Meta, ROW),
    }
}

pub(crate) fn load(store: &(impl Read + ?Sized)) -> Result<Option<u64>, StorageError> {
    let row = store.get(Table::Meta, ROW)?;
    Ok(row.and_then(|row| <[u8; 8]>::try_from(&row[..]).ok()).map(u64::from_be_bytes))
}
