//! Keyed hashes of versions. Two nodes compare sums of these hashes as fingerprints.
//!
//! The key derives from the cluster secret and is the same on all nodes. A client that does not know the key cannot
//! construct different sets of versions with equal fingerprints.

use siphasher::sip128::SipHasher24;

use crate::model::{Key, Policies, RangeDigest, Version};
use crate::protocol::conflict::{history, view};
use crate::storage::rows;

/// A key starts a chunk if these bits of its hash are zero, which holds for one key in 256.
const BOUNDARY_MASK: u8 = 0xff;

/// Versions up to this size are hashed with SipHash-2-4, and larger ones with BLAKE3. Each is the faster one there.
const SHORT_BYTES_MAX: usize = 4096;

/// A large version is hashed in two parts, of which the first has a multiple of this size.
const ALIGNMENT: usize = 16 << 10;

/// The secret key of a cluster's hashes.
#[derive(Clone, PartialEq, Eq)]
pub struct FingerprintKey {
    blake3: [u8; 32],
    siphash: [u8; 16],
    /// Their strategies tell which histories count as keys.
    policies: Policies,
}

impl std::fmt::Debug for FingerprintKey {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("FingerprintKey")
    }
}

impl FingerprintKey {
    /// Derives the key from the cluster secret. A cluster without a secret uses the empty one.
    pub fn new(cluster_secret: &[u8]) -> FingerprintKey {
        FingerprintKey {
            blake3: blake3::derive_key("reknit 2026-11 summary of versions", cluster_secret),
            siphash: first_bytes(blake3::derive_key(
                "reknit 2026-12 hashes of short versions",
                cluster_secret,
            )),
            policies: Policies::default(),
        }
    }

    /// The same key, for a store with these policies.
    pub fn under(self, policies: &Policies) -> FingerprintKey {
        FingerprintKey { policies: policies.clone(), ..self }
    }

    /// Identifies the key without revealing it, and the strategies of histories. Digests that were computed with others are invalid.
    pub fn name(&self) -> u64 {
        let mut text = b"name of this key".to_vec();
        if self.policies.rules().any(|(_, policy)| policy.is_history()) {
            // Releases up to 0.1.10 also hash the edits below concurrent deletes.
            text.extend_from_slice(b", without deleted edits");
            for (prefix, policy) in self.policies.rules() {
                text.extend_from_slice(&(prefix.len() as u64).to_be_bytes());
                text.extend_from_slice(prefix);
                text.extend_from_slice(policy.strategy().map_or("", |strategy| strategy.name()).as_bytes());
            }
        }
        SipHasher24::new_with_key(&self.siphash).hash(&text).h1
    }

    /// The hash of one version together with its key.
    pub fn hash(&self, key: &Key, version: &Version) -> u128 {
        let value = &version.value[..];
        let mut bytes = Vec::with_capacity(key.as_bytes().len() + value.len().min(SHORT_BYTES_MAX) + 128);
        bytes.extend_from_slice(&(key.as_bytes().len() as u32).to_be_bytes());
        bytes.extend_from_slice(key.as_bytes());
        rows::encode_header(&mut bytes, version);
        if bytes.len() + value.len() <= SHORT_BYTES_MAX {
            bytes.extend_from_slice(value);
            return SipHasher24::new_with_key(&self.siphash).hash(&bytes).as_u128();
        }
        // BLAKE3 is fastest on parts that begin at a multiple of their size.
        let (first, rest) =
            value.split_at((bytes.len().next_multiple_of(ALIGNMENT) - bytes.len()).min(value.len()));
        bytes.extend_from_slice(first);
        u128::from_be_bytes(first_bytes(
            blake3::Hasher::new_keyed(&self.blake3).update(&bytes).update(rest).finalize().into(),
        ))
    }

    /// Whether `key` starts a chunk. All nodes agree, and clients cannot predict it.
    pub fn is_boundary(&self, key: &Key) -> bool {
        blake3::keyed_hash(&self.blake3, key.as_bytes()).as_bytes()[0] & BOUNDARY_MASK == 0
    }

    /// The digest of one row. It leaves out the [past](history::past) of a history, because nodes remove it at different times.
    pub fn digest(&self, key: &Key, versions: &[Version]) -> RangeDigest {
        let mut digest = RangeDigest::default();
        let past = history::past(versions);
        for version in versions.iter().filter(|version| !past.contains(&version.dot)) {
            let hash = self.hash(key, version);
            if version.tombstone {
                digest.dead.add(hash);
                continue;
            }
            digest.keys = key.row_part().is_none().into();
            digest.live.add(hash);
            digest.expiring += u64::from(version.expires_at.is_some());
            digest.earliest = [digest.earliest, version.expires_at].into_iter().flatten().min();
        }
        if view::is_absent_history(self.policies.of(key), versions) {
            digest.keys = 0;
        }
        digest
    }
}

fn first_bytes<const N: usize>(hash: [u8; 32]) -> [u8; N] {
    *hash.first_chunk().expect("a hash has thirty-two bytes")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::{Dot, Origin, Stamp, WallTime};
    use crate::protocol::conflict::change::Change;

    #[test]
    fn a_large_version_has_the_hash_of_all_its_bytes() {
        let (secret, key) = (FingerprintKey::new(b"secret"), Key::new("key").unwrap());
        for size in [SHORT_BYTES_MAX, ALIGNMENT - 1, ALIGNMENT, 100_000] {
            let value = (0..size).map(|at| (at % 251) as u8).collect();
            let change = Change::Value { value, content_type: "text/plain".into(), ttl: None };
            let version = change.into_version(
                WallTime(0),
                Stamp::default(),
                Dot { origin: Origin(1), seq: 1 },
                WallTime(0),
            );
            let mut bytes = b"\0\0\0\x03key".to_vec();
            rows::encode_version(&mut bytes, &version);

            let right = first_bytes(blake3::keyed_hash(&secret.blake3, &bytes).into());
            assert_eq!(secret.hash(&key, &version), u128::from_be_bytes(right), "{size}");
        }
    }
}
