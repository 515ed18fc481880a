//! Range digests: counts and hash sums of the versions in a key range. Two nodes compare them to find
//! differences.

use super::time::WallTime;

/// The number of versions in a set, and the sum of their keyed hashes modulo 2^128.
///
/// A sum allows single versions to be added and removed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Fingerprint {
    /// The number of versions.
    pub count: u64,
    /// The sum of their hashes.
    pub sum: u128,
}

/// The digest of all versions in a key range.
///
/// Tombstones are summed separately. Nodes garbage-collect them at different times, but equal live versions
/// must have equal fingerprints.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct RangeDigest {
    /// The number of keys with at least one version that is not a tombstone. Expired versions count, but histories without a value do not.
    pub keys: u64,
    /// All versions that are not tombstones.
    pub live: Fingerprint,
    /// All tombstones.
    pub dead: Fingerprint,
    /// The number of live versions with a deadline.
    pub expiring: u64,
    /// A lower bound for the earliest deadline, or `None` without deadlines. Only a recount makes it exact.
    pub earliest: Option<WallTime>,
}

impl Fingerprint {
    /// Adds one version by its hash.
    pub fn add(&mut self, hash: u128) {
        self.count += 1;
        self.sum = self.sum.wrapping_add(hash);
    }

    /// Adds another fingerprint.
    pub fn join(&mut self, other: Fingerprint) {
        self.count += other.count;
        self.sum = self.sum.wrapping_add(other.sum);
    }

    /// Subtracts a fingerprint that was added before. Counts never fall below zero.
    pub fn part(&mut self, other: Fingerprint) {
        self.count = self.count.saturating_sub(other.count);
        self.sum = self.sum.wrapping_sub(other.sum);
    }
}

impl RangeDigest {
    /// Adds another digest.
    pub fn join(&mut self, other: &RangeDigest) {
        self.keys += other.keys;
        self.live.join(other.live);
        self.dead.join(other.dead);
        self.expiring += other.expiring;
        self.earliest = [self.earliest, other.earliest].into_iter().flatten().min();
    }

    /// Subtracts a digest that was added before.
    pub fn part(&mut self, other: &RangeDigest) {
        self.keys = self.keys.saturating_sub(other.keys);
        self.live.part(other.live);
        self.dead.part(other.dead);
        self.expiring = self.expiring.saturating_sub(other.expiring);
        if self.expiring == 0 {
            self.earliest = None;
        }
    }

    /// The number of versions, including tombstones.
    pub fn count(&self) -> u64 {
        self.live.count + self.dead.count
    }

    /// Whether both digests cover the same versions. The earliest deadline is ignored, because it is only a lower
    /// bound and may differ.
    pub fn agrees(&self, other: &RangeDigest) -> bool {
        let bare = |sums: &RangeDigest| RangeDigest { earliest: None, ..*sums };
        bare(self) == bare(other)
    }
}
