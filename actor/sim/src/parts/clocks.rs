//! The clocks of one machine, as functions of true (virtual) time.
//!
//! The wall clock has an offset, a drift and a granularity, and it can jump or freeze. The monotonic clock
//! has the same drift, counts from the node's start and never jumps.

use std::time::Duration;

use rand::RngExt;
use reknit_actor::{Instant, Now, WallTime};

use super::figures::Draw;
use super::random;

/// Time that a correct wall clock shows when a run begins: 2026-01-01, in milliseconds.
pub const START_MILLIS: u64 = 1_767_225_600_000;

const MILLION: i128 = 1_000_000;

/// One wall clock.
#[derive(Clone, Debug, PartialEq)]
pub struct ClockModel {
    /// Offset from true time in milliseconds; positive is ahead.
    pub skew: Draw<i64>,
    /// Resolution: readings are rounded down to a multiple of it.
    pub granularity: Duration,
    /// Rate error in parts per million; positive runs fast.
    pub drift_ppm: i64,
}

/// One machine's clocks.
#[derive(Clone, Debug)]
pub struct MachineClock {
    offset_millis: i64,
    drift_ppm: i64,
    granularity: Duration,
    frozen_at: Option<WallTime>,
}

impl MachineClock {
    /// The clocks of the node called `name`. The initial offset is drawn once per seed and node.
    pub fn new(model: &ClockModel, seed: u64, name: &str) -> MachineClock {
        let (Draw::Each(skew) | Draw::Once(skew)) = &model.skew;
        let offset_millis = random::stream(seed, &format!("clock/{name}")).random_range(skew.clone());
        MachineClock {
            offset_millis,
            drift_ppm: model.drift_ppm,
            granularity: model.granularity,
            frozen_at: None,
        }
    }

    /// The time that the clocks show at true time `at`, on a node that started at `started`.
    pub fn now(&self, at: Duration, started: Duration) -> Now {
        Now { mono: Instant(self.drifted(at.saturating_sub(started))), wall: self.wall(at) }
    }

    /// The first true time at which the monotonic clock shows `mono` or later, on a node that started at
    /// `started`.
    pub fn when(&self, mono: Instant, started: Duration) -> Duration {
        if self.drift_ppm == 0 {
            return started.saturating_add(mono.0);
        }
        let nanos = i128::from(random::nanos(mono.0)) * MILLION;
        let rate = MILLION + i128::from(self.drift_ppm);
        // Rounds up, because a timer must not fire early by the node's own clock.
        let true_nanos = u64::try_from(nanos.div_euclid(rate) + 1).unwrap_or(u64::MAX);
        started.saturating_add(Duration::from_nanos(true_nanos))
    }

    /// Sets the offset of the wall clock from true time.
    pub fn skew(&mut self, millis: i64) {
        self.offset_millis = millis;
    }

    /// Moves the wall clock by this many milliseconds.
    pub fn jump(&mut self, millis: i64) {
        self.offset_millis = self.offset_millis.saturating_add(millis);
    }

    /// Stops the wall clock.
    pub fn freeze(&mut self, at: Duration) {
        self.frozen_at = Some(self.wall(at));
    }

    /// Ends [`MachineClock::freeze`]. The wall clock jumps to true time plus its offset.
    pub fn thaw(&mut self) {
        self.frozen_at = None;
    }

    fn wall(&self, at: Duration) -> WallTime {
        if let Some(frozen) = self.frozen_at {
            return frozen;
        }
        let running = START_MILLIS.saturating_add(self.drifted(at).as_millis() as u64);
        let shown = running.saturating_add_signed(self.offset_millis);
        let step = (self.granularity.as_millis() as u64).max(1);
        WallTime(shown - shown % step)
    }

    fn drifted(&self, elapsed: Duration) -> Duration {
        if self.drift_ppm == 0 {
            return elapsed;
        }
        let nanos = i128::from(random::nanos(elapsed));
        let drifted = nanos + (nanos * i128::from(self.drift_ppm)).div_euclid(MILLION);
        Duration::from_nanos(u64::try_from(drifted).unwrap_or(0))
    }
}

#[cfg(test)]
#[path = "clocks_tests.rs"]
mod tests;
