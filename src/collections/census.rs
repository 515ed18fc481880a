//! The number of collections in each database.

use std::collections::BTreeSet;

use super::head::fill_head;
use super::summary::{OwnerSummary, Timetable};
use crate::model::Key;
use crate::model::key_space::{self, DATABASES};
use crate::storage::rows::{self, Record};
use crate::storage::split::COLLECTION_COUNTS;
use crate::storage::{Batch, Read, Storage, StorageError, Table};

pub(super) type CollectionCounts = [u64; DATABASES as usize];

/// The number of strings and collections. Expired ones count until they are removed or reviewed.
pub(crate) fn stored_count(store: &dyn Read) -> Result<u64, StorageError> {
    Ok(rows::root(store)?.map_or(0, |(_, root)| root.keys) + load(store)?.iter().flatten().sum::<u64>())
}

/// The number of collections that clients see now, in the databases all of whose keys have this prefix.
pub(crate) fn count(store: &dyn Read, prefix: &[u8], now: u64) -> Result<u64, StorageError> {
    let Some(mut counts) = load(store)? else { return Ok(0) };
    let mut doubtful = BTreeSet::new();
    for timetable in [Timetable::Reviews, Timetable::Shadowed] {
        doubtful.extend(
            timetable
                .owners(store, 0..now.saturating_add(1), usize::MAX)?
                .into_iter()
                .map(|(_, owner)| owner),
        );
    }
    for owner in doubtful {
        let is_shown = fill_head(store, &owner.head(), Record::Absent, now)? != Record::Absent;
        let count = &mut counts[database_of(&owner)];
        *count = (*count + u64::from(is_shown)).saturating_sub(counted(store, &owner)?);
    }
    let is_wanted = |database: &u8| key_space::stored_prefix(*database, b"").starts_with(prefix);
    Ok((0..DATABASES).filter(is_wanted).map(|database| counts[usize::from(database)]).sum())
}

pub(super) fn database_of(owner: &Key) -> usize {
    key_space::split_database(owner.as_bytes()).0.into()
}

fn counted(store: &dyn Read, owner: &Key) -> Result<u64, StorageError> {
    Ok(OwnerSummary::load(store, owner)?.is_some_and(|summary| summary.is_counted()).into())
}

/// Reads all summaries. `None` if there is none.
pub(super) fn recount(store: &dyn Read) -> Result<Option<CollectionCounts>, StorageError> {
    let mut counts = None::<CollectionCounts>;
    OwnerSummary::for_each(store, |owner| {
        counted(store, &owner).map(|one| counts.get_or_insert_default()[database_of(&owner)] += one)
    })?;
    Ok(counts)
}

pub(super) fn load(store: &dyn Read) -> Result<Option<CollectionCounts>, StorageError> {
    Ok(store.get(Table::Meta, COLLECTION_COUNTS)?.and_then(|bytes| postcard::from_bytes(&bytes).ok()))
}

pub(super) fn save(store: &mut impl Storage, counts: &CollectionCounts) -> Result<(), StorageError> {
    let mut batch = Batch::default();
    batch.put(Table::Meta, COLLECTION_COUNTS, postcard::to_vec(counts).expect("these are numbers"));
    store.apply(batch)
}
