//! Picks a key at random.

use itertools::Itertools;

use super::collection_call::CollectionCall;
use super::cursor::FeedCursor;
use super::error::StoreError;
use super::feed::{FeedPurpose, NO_KEYS, SMALL_STEP, StepBounds};
use super::row::KeyRow;
use super::scan::Visit;
use super::span::KeySpan;
use super::state::Store;
use crate::model::Key;
use crate::model::key_space::{self, OTHER_DATABASES};
use crate::protocol::changes;

/// Maximum number of places in change logs that are tried.
const PLACES_MAX: usize = 4;
/// The first look after a place. It is enough unless most keys are dead, or in other databases.
const SHORT_STEP: StepBounds = StepBounds { keys_max: 16, ..SMALL_STEP };

impl Store {
    /// One of the live keys after a random place in the change log of a random partition, in one database or in all. If such
    /// places have only deleted keys, it takes one of the first keys of a listing, which passes those quickly.
    pub(crate) async fn random_key_of(
        &self,
        random: u64,
        database: Option<u8>,
    ) -> Result<Option<Key>, StoreError> {
        let mut partitions = self.partitions_below(b"");
        let first = random as usize % partitions.len();
        partitions.rotate_left(first);
        for partition in partitions.into_iter().take(PLACES_MAX) {
            let cursor = |cursor: Vec<u8>| FeedCursor::for_all(&[partition], &cursor);
            let (end, _) = self.changes_after(b"", &cursor(Vec::new()), NO_KEYS, FeedPurpose::Mirror).await?;
            let Some(end) = end.first().and_then(|part| changes::decode(part.cursor.as_ref()?)) else {
                continue;
            };
            let middle = cursor(changes::encode(&changes::at_random_place(&end, random >> 16)));
            for step in [SHORT_STEP, SMALL_STEP] {
                if let Some(key) = self.live_key_after(&middle, step, random >> 32, database).await? {
                    return Ok(Some(key));
                }
            }
        }
        let mut keys = self.first_keys(database).await?;
        Ok((!keys.is_empty()).then(|| keys.swap_remove((random >> 32) as usize % keys.len())))
    }

    /// One of the live keys in the next step of a change log.
    async fn live_key_after(
        &self,
        after: &FeedCursor,
        step: StepBounds,
        random: u64,
        database: Option<u8>,
    ) -> Result<Option<Key>, StoreError> {
        let (parts, millis) = self.changes_after(b"", after, step, FeedPurpose::Mirror).await?;
        let records = parts.into_iter().flat_map(|part| part.changes);
        let rows = records.map(|record| KeyRow::of(record, &self.0.policies, millis));
        let keys = rows
            .filter(KeyRow::exists)
            .map(|row| row.key.owner().map_or((row.key, true), |owner| (owner, false)));
        let mut found = Vec::from_iter(keys.filter(|(key, _)| is_in(database, key)).dedup());
        while !found.is_empty() {
            let (key, is_value) = found.swap_remove(random as usize % found.len());
            // A row does not tell whether its collection has expired.
            if is_value || self.call_collection(&key, CollectionCall::Describe).await?.head.is_some() {
                return Ok(Some(key));
            }
            found.retain(|(other, _)| *other != key);
        }
        Ok(None)
    }

    /// The live keys of the first page that has any.
    async fn first_keys(&self, database: Option<u8>) -> Result<Vec<Key>, StoreError> {
        let add = move |keys: &mut Vec<Key>, row: KeyRow| {
            if !is_in(database, &row.key) {
                return Ok(Visit { is_full: false, group: Some(OTHER_DATABASES.to_vec()) });
            }
            keys.extend(row.exists().then_some(row.key));
            Visit::until(keys.len() >= SMALL_STEP.keys_max)
        };
        let mut span =
            KeySpan::prefix(&key_space::stored_prefix(database.unwrap_or(0), b"")).live().without_values();
        loop {
            let page = self.scan_page(span.clone(), false, Vec::new(), add).await?;
            match page.next {
                Some((last, _)) if page.found.is_empty() => span = span.after(Some(&last)),
                _ => return Ok(page.found),
            }
        }
    }
}

fn is_in(database: Option<u8>, key: &Key) -> bool {
    database.is_none_or(|database| key_space::split_database(key.as_bytes()).0 == database)
}
