//! The keys whose writes all need a majority.

use std::collections::BTreeSet;
use std::sync::Arc;

use xxhash_rust::xxh3::xxh3_64;

use super::key::Key;

/// The setting `majority_prefixes`.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct MajorityPrefixes(pub(crate) Arc<[Vec<u8>]>);

impl MajorityPrefixes {
    /// The prefixes.
    pub fn iter(&self) -> impl Iterator<Item = &[u8]> {
        self.0.iter().map(Vec::as_slice)
    }

    /// A number that is equal for the same prefixes in any order, and 0 for none.
    pub(crate) fn digest(&self) -> u64 {
        BTreeSet::from_iter(self.iter()).into_iter().map(xxh3_64).fold(0, u64::wrapping_add)
    }

    /// Whether a key, or the collection of a row, begins with one of them.
    pub fn covers(&self, key: &Key) -> bool {
        self.0.iter().any(|prefix| key.owner().as_ref().unwrap_or(key).as_bytes().starts_with(prefix))
    }
}
