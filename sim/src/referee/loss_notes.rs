//! The notes of the check VANISH: wrong clocks, evictions, and the values that tombstones have replaced.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use reknit::internals::model::{Dot, Key, Stamp, WallTime};

/// Nodes follow clocks that differ a little, and believe short steps. A clock that is further off is wrong.
pub(crate) const CLOCK_ERROR_MAX: Duration = Duration::from_secs(900);
/// No handshake takes longer than this, apart from those that a node replaces at once.
const HANDSHAKE_AGE_MAX: Duration = Duration::from_secs(30);

#[derive(Debug, Default)]
pub(crate) struct Losses {
    /// The time of a correct clock.
    pub true_time: WallTime,
    /// The nodes' setting `max_clock_drift`.
    pub drift_max: Duration,
    /// The greatest lag of any clock behind true time so far, in milliseconds.
    pub(super) lag_max: u64,
    /// The prefixes of caches, with their limits.
    pub caches: Vec<(Vec<u8>, u64)>,
    /// The keys that clients only write, renew and read. A delete of one is an eviction.
    pub undeleted: BTreeSet<Vec<u8>>,
    /// The nodes whose clock has been far ahead, and those of them that have started with it.
    pub(super) ahead: BTreeSet<usize>,
    pub(super) started_ahead: BTreeSet<usize>,
    /// Whether the clock of the current turn is wrong, and the keys that clients have written in such turns.
    pub(super) is_clock_wrong: bool,
    pub(super) mistimed: BTreeSet<Key>,
    /// Whether the node of such a turn is the only member that it knows.
    pub(super) is_alone: bool,
    /// The true time of each key's last eviction. Its deadline then lies in the past.
    pub(super) evicted: BTreeMap<Key, WallTime>,
    /// By the time at which an eviction has ended a collection: the latest timestamp that its node had of each row.
    pub(super) ended: BTreeMap<(Key, u64), BTreeMap<Key, Stamp>>,
    /// The unasked tombstones, with the value that each has replaced at its writer.
    pub(super) drops: BTreeMap<Dot, HeldValue>,
    /// The values that the current turn has lost to those of other nodes.
    pub(super) lost: Vec<(Key, HeldValue, Dot)>,
}

#[derive(Clone, Debug)]
pub(super) struct HeldValue {
    pub dots: Vec<Dot>,
    pub stamp: Stamp,
    /// Its deadline, or that of its collection.
    pub end: u64,
}

impl Losses {
    /// A turn begins. It is the first of its process if `is_first`.
    pub(super) fn turn_began(&mut self, node: usize, wall: WallTime, is_first: bool) {
        self.is_clock_wrong = wall.0.abs_diff(self.true_time.0) > CLOCK_ERROR_MAX.as_millis() as u64;
        self.lag_max = self.lag_max.max(self.true_time.0.saturating_sub(wall.0));
        if self.is_clock_wrong && wall > self.true_time {
            self.ahead.insert(node);
            self.started_ahead.extend(is_first.then_some(node));
        }
    }

    /// The earliest time by which a write may judge deadlines. A node that is far ahead goes by the clocks of its peers.
    pub(super) fn earliest_write_time(&self, wall: WallTime) -> WallTime {
        let slowest = WallTime(self.true_time.0.saturating_sub(self.lag_max));
        if wall <= slowest.after(self.drift_max) {
            return wall;
        }
        WallTime(slowest.0.saturating_sub((self.drift_max + HANDSHAKE_AGE_MAX).as_millis() as u64))
    }

    /// Whether the clock of this turn is the only one that has been far ahead, and has had no part in the deadline of a key.
    pub(super) fn could_know_better(&self, node: usize, owner: &Key) -> bool {
        self.is_clock_wrong && self.ahead.iter().eq([&node]) && !self.mistimed.contains(owner)
    }

    /// Counts the members of the turn's node, if its clock is wrong.
    pub(super) fn count_members(&mut self, count: impl FnOnce() -> Option<usize>) {
        self.is_alone = self.is_clock_wrong && count() == Some(1);
    }
}
