//! The empty row `behind` of [`Table::Meta`]: the replica is catching up now. Earlier releases ignore it.
//!
//! Releases 0.1.7 to 0.1.9 also leave up to 16 rows that begin with `catch-up-`. Nothing reads these.

use crate::storage::{Batch, Read, StorageError, Table};

const BEHIND: &[u8] = b"behind";

pub(crate) fn put_behind(batch: &mut Batch, is_behind: bool) {
    match is_behind {
        true => batch.put(Table::Meta, BEHIND, Vec::new()),
        false => batch.remove(Table::Meta, BEHIND),
    }
}

/// Whether a near peer may have keys that are missing here.
pub(crate) fn is_behind(store: &(impl Read + ?Sized)) -> Result<bool, StorageError> {
    Ok(store.get(Table::Meta, BEHIND)?.is_some())
}
