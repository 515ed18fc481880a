//! Late transactions: those that reached the cluster after it had retired their origins.
//!
//! Other versions get a new dot then. Transactions keep theirs, so every set with the retired origins seems to contain
//! them. Earlier releases ignore this row.

use super::{damaged, decode_set, dots, encode_set, place};
use crate::model::{Dot, DotSet};
use crate::storage::{Batch, Read, Storage, StorageError, Table};

/// The row of [`Table::Meta`] with their dots.
const ROW: &[u8] = b"late-transactions";

/// The dots of the late transactions. Some may have been truncated since.
pub(crate) fn load(store: &(impl Read + ?Sized)) -> Result<DotSet, StorageError> {
    let Some(row) = store.get(Table::Meta, ROW)? else { return Ok(DotSet::default()) };
    decode_set(&row).ok_or_else(|| damaged("late transactions", "not a set of dots"))
}

/// Adds dots. The row has at most one range for each late transaction that is stored.
pub(crate) fn add(store: &mut impl Storage, new: &DotSet) -> Result<(), StorageError> {
    if new.is_empty() {
        return Ok(());
    }
    let mut all = held(store, &load(store)?)?;
    all.union(new);
    let mut batch = Batch::default();
    batch.put(Table::Meta, ROW, encode_set(&all));
    store.apply(batch)
}

/// The ranges of a set in which a version is stored.
pub(crate) fn held(store: &(impl Read + ?Sized), set: &DotSet) -> Result<DotSet, StorageError> {
    let mut held = DotSet::default();
    for (origin, first, last) in set.iter() {
        if !dots(store, Dot { origin, seq: first }, Dot { origin, seq: last }, 1)?.is_empty() {
            held.insert_run(origin, first, last);
        }
    }
    Ok(held)
}

/// The last place of the log, up to `at`, that lies before all versions with these dots.
pub(crate) fn place_before(
    store: &(impl Read + ?Sized),
    set: &DotSet,
    mut at: u64,
) -> Result<u64, StorageError> {
    for (origin, first, last) in set.iter() {
        for (dot, _) in dots(store, Dot { origin, seq: first }, Dot { origin, seq: last }, usize::MAX)? {
            at = place(store, dot)?.map_or(at, |place| at.min(place.saturating_sub(1)));
        }
    }
    Ok(at)
}
