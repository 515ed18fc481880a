//! The hashes of large values that this process has written or scrubbed.
//!
//! A split needs the hashes of about 256 rows within one turn. With values of 1 MiB, it would read 256 MiB for them. A new deadline
//! needs the hash of the version that it replaces.

use std::collections::BTreeMap;

use crate::model::{Dot, Fingerprint, Key, RangeDigest, Version};
use crate::protocol::anti_entropy::fingerprint::FingerprintKey;

/// A split reads smaller values.
const VALUE_BYTES_MIN: usize = 16 << 10;
/// Maximum number of hashes, which then take about 3 MiB.
const HASHES_MAX: usize = 32_768;

#[derive(Debug, Default)]
pub(super) struct LargeHashes(BTreeMap<Dot, Fingerprint>);

impl LargeHashes {
    /// Notes the digest of a stored row.
    pub fn insert(&mut self, versions: &[Version], digest: &RangeDigest) {
        let Some(dot) = dot_if_large(versions) else { return };
        if self.0.len() >= HASHES_MAX {
            self.0.pop_first();
        }
        self.0.insert(dot, digest.live);
    }

    /// The digest of a row that is replaced. Its hash is forgotten.
    pub fn take(&mut self, key: &FingerprintKey, at: &Key, versions: &[Version]) -> RangeDigest {
        let Some(live) = dot_if_large(versions).and_then(|dot| self.0.remove(&dot)) else {
            return key.digest(at, versions);
        };
        RangeDigest {
            live,
            ..key.digest(at, &[Version { value: Default::default(), ..versions[0].clone() }])
        }
    }

    pub fn get(&self, dot: Dot) -> Option<Fingerprint> {
        self.0.get(&dot).copied()
    }
}

fn dot_if_large(versions: &[Version]) -> Option<Dot> {
    match versions {
        [only] if only.value.len() >= VALUE_BYTES_MIN => Some(only.dot),
        _ => None,
    }
}
