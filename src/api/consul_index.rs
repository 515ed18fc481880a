//! The indexes of Consul. An index stands for the state of the keys that a request reads. Clients send the last one back
//! to wait for the next change. It is computed from the versions of these keys, so it is valid at every node.
//!
//! The index of a version is its timestamp, and that of several keys is the latest of these. But a write from another
//! node, or one that has reserved its timestamp, can arrive after a later one, and has to change the index too. If that can happen, a digest of all values is
//! added. The sum stays within the same millisecond, so later writes have greater indexes.

use xxhash_rust::xxh3::Xxh3Default;

use crate::model::{Dot, DotSet, Stamp, Version, WallTime};
use crate::store::{DeadVersions, KeyRow};

/// Low bits of an index: the counter of a timestamp. JavaScript can represent such numbers exactly.
const COUNTER_BITS: u32 = 12;
const COUNTER_MAX: u64 = (1 << COUNTER_BITS) - 1;

/// The index of a version.
pub fn modify_index(version: &Version) -> u64 {
    stamp_index(version.stamp)
}

/// The index of the version with this timestamp.
pub fn stamp_index(stamp: Stamp) -> u64 {
    stamp.millis << COUNTER_BITS | u64::from(stamp.counter) & COUNTER_MAX
}

/// The index of a version that is deleted or has expired.
pub(super) fn dead_index(version: &Version) -> u64 {
    modify_index(version).max(version.expires_at.map_or(0, |at| at.0 << COUNTER_BITS))
}

/// Computes the index of some keys.
#[derive(Default)]
pub struct IndexBuilder {
    latest: u64,
    /// The least and the greatest dot.
    dots: Option<(Dot, Dot)>,
    /// The index of the version with the greatest dot, and the greatest one of a live value.
    of_last: u64,
    of_live: u64,
    digest: u64,
    /// The hybrid time of the read.
    millis: u64,
    /// The time at which the next of the values expires.
    pub expires_at: Option<WallTime>,
}

impl IndexBuilder {
    /// Adds a key. A delete and an expiry make the index greater, too.
    pub fn add(&mut self, row: &KeyRow) {
        self.millis = row.millis;
        for version in row.versions() {
            let is_live = version.is_live_at(row.millis);
            let index = if is_live { modify_index(version) } else { dead_index(version) };
            self.add_versions(index, Some((version.dot, version.dot)));
            if is_live {
                self.of_live = self.of_live.max(index);
                let mut hasher = Xxh3Default::new();
                hasher.update(&version.dot.origin.0.to_be_bytes());
                hasher.update(&version.dot.seq.to_be_bytes());
                hasher.update(row.key.as_bytes());
                self.digest = self.digest.wrapping_add(hasher.digest());
                self.expires_at = self.expires_at.into_iter().chain(version.expires_at).min();
            }
        }
    }

    /// Adds the versions that a scan has passed over, at this hybrid time. They may include some that it has shown.
    pub(super) fn add_dead(&mut self, dead: DeadVersions, millis: u64) {
        self.millis = self.millis.max(millis);
        self.add_versions(dead.greatest_rank, dead.dots);
    }

    fn add_versions(&mut self, index: u64, dots: Option<(Dot, Dot)>) {
        self.latest = self.latest.max(index);
        if dots.map(|(_, last)| last) > self.dots.map(|(_, last)| last) {
            self.of_last = index;
        }
        self.dots = self.dots.into_iter().chain(dots).reduce(|a, b| (a.0.min(b.0), a.1.max(b.1)));
    }

    fn has_several_versions(&self) -> bool {
        self.dots.is_some_and(|(least, greatest)| least != greatest)
    }

    /// A digest of the live values.
    pub fn digest(&self) -> u64 {
        self.digest
    }

    /// Whether further writes can have the same millisecond as the latest one. The index then has no digest yet.
    pub fn is_recent(&self) -> bool {
        self.has_several_versions() && self.latest >> COUNTER_BITS == self.millis
    }

    /// The index, which is above zero. `seen` has the dots that the node had seen before the read.
    pub fn index(&self, seen: &DotSet) -> u64 {
        let has_all_earlier = |dot: Dot| seen.contains(dot) && !seen.has_hole(dot.origin);
        let is_in_order = self.of_last >= self.of_live
            && self.dots.is_some_and(|(least, last)| least.origin == last.origin && has_all_earlier(last));
        let room = COUNTER_MAX - (self.latest & COUNTER_MAX);
        if !self.has_several_versions() || is_in_order || self.is_recent() || room == 0 {
            return self.latest.max(1);
        }
        self.latest + 1 + self.digest % room
    }
}
