//! The origins of increments that have not left this node, eight bytes each. Releases that do not know the row ignore it.

use std::collections::BTreeSet;

use super::damaged;
use crate::model::Origin;
use crate::storage::{Batch, Read, StorageError, Table};

const ROW: &str = "unshared";

/// Stores the origins, or removes the row if there are none.
pub(crate) fn put_unshared_origins(batch: &mut Batch, origins: &BTreeSet<Origin>) {
    if origins.is_empty() {
        batch.remove(Table::Meta, ROW);
    } else {
        batch.put(Table::Meta, ROW, Vec::from_iter(origins.iter().flat_map(|origin| origin.0.to_be_bytes())));
    }
}

/// Reads what [`put_unshared_origins`] stored.
pub(crate) fn unshared_origins(store: &(impl Read + ?Sized)) -> Result<BTreeSet<Origin>, StorageError> {
    let row = store.get(Table::Meta, ROW.as_bytes())?.unwrap_or_default();
    let (origins, []) = row.as_chunks() else {
        return Err(damaged("unshared origins", "not a list of origins"));
    };
    Ok(origins.iter().map(|bytes| Origin(u64::from_be_bytes(*bytes))).collect())
}
