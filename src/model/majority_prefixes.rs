//! The keys whose writes all need a majority.

use std::sync::Arc;

use super::key::Key;

/// The setting `majority_prefixes`.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct MajorityPrefixes(pub(crate) Arc<[Vec<u8>]>);

impl MajorityPrefixes {
    /// The prefixes.
    pub fn iter(&self) -> impl Iterator<Item = &[u8]> {
        self.0.iter().map(Vec::as_slice)
    }

    /// Whether a key, or the collection of a row, begins with one of them.
    pub fn covers(&self, key: &Key) -> bool {
        self.0.iter().any(|prefix| key.owner().as_ref().unwrap_or(key).as_bytes().starts_with(prefix))
    }
}
