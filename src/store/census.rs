//! Counts the keys of each database.

use super::error::StoreError;
use super::row::KeyRow;
use super::scan::Visit;
use super::span::KeySpan;
use super::state::Store;
use crate::model::key_space::{self, DATABASES, OTHER_DATABASES};

/// The keys that had a value while they were counted.
#[derive(Clone, Default)]
pub(crate) struct KeyCensus {
    pub databases: [DatabaseCounts; DATABASES as usize],
    /// The rows that were read, with those of deleted keys.
    pub rows: u64,
}

#[derive(Clone, Copy, Default)]
pub(crate) struct DatabaseCounts {
    pub keys: u64,
    /// The keys with a deadline, and the sum of their times to live.
    pub expiring: u64,
    pub millis_left: u128,
}

impl Store {
    /// Reads all rows of the cluster.
    pub(crate) async fn census(&self) -> Result<KeyCensus, StoreError> {
        self.census_below(b"").await
    }

    /// The number of keys with a value in one database, on all nodes.
    pub(crate) async fn database_size(&self, database: u8) -> Result<u64, StoreError> {
        let prefix = key_space::stored_prefix(database, b"");
        let others = if database == 0 { self.count_below(OTHER_DATABASES).await? } else { Some(0) };
        Ok(match self.count_below(&prefix).await?.zip(others) {
            Some((keys, others)) => keys.saturating_sub(others),
            None => self.census_below(&prefix).await?.databases[usize::from(database)].keys,
        })
    }

    async fn census_below(&self, prefix: &[u8]) -> Result<KeyCensus, StoreError> {
        let add = |census: &mut KeyCensus, row: KeyRow| {
            census.rows += 1;
            let counts = &mut census.databases[usize::from(key_space::split_database(row.key.as_bytes()).0)];
            counts.keys += u64::from(row.exists());
            if let Some(deadline) = row.shown().and_then(|value| value.expires_at) {
                counts.expiring += 1;
                counts.millis_left += u128::from(deadline.0.saturating_sub(row.millis));
            }
            Ok(Visit::default())
        };
        self.scan_all(KeySpan::prefix(prefix).live().without_values(), KeyCensus::default(), add).await
    }
}
