//! The time that the turns of a machine take.

use std::ops::RangeInclusive;
use std::time::Duration;

use super::figures::Draw;
use super::random::{self, MomentRng};

/// Additional time that a persist takes if the disk stalls.
const STALL: RangeInclusive<Duration> = Duration::from_millis(100)..=Duration::from_secs(2);
/// Time that a slow machine adds to each turn, multiplied by its slowdown minus 1.
pub(crate) const SLOW_TURN: Duration = Duration::from_millis(1);

/// Model of how long a disk takes to persist.
#[derive(Clone, Debug)]
pub struct DiskTiming {
    key: u64,
    persist: RangeInclusive<Duration>,
    /// Share of persists that stall.
    pub stalls: f64,
    /// Slowdown of the whole machine; 1 is normal speed.
    pub slowdown: u32,
    /// Time that each persist takes longer.
    pub extra: Duration,
}

impl DiskTiming {
    /// The timing of the machine called `name`, at normal speed.
    pub fn new(persist: &Draw<Duration>, stalls: f64, seed: u64, name: &str) -> DiskTiming {
        let key = random::key(seed, &format!("disk/{name}"));
        let persist = match persist {
            Draw::Each(range) => range.clone(),
            Draw::Once(range) => {
                let drawn = MomentRng::new(key, Duration::MAX, 0).within(range);
                drawn..=drawn
            }
        };
        DiskTiming { key, persist, stalls, slowdown: 1, extra: Duration::ZERO }
    }

    /// The longest time that a persist takes without a stall.
    pub fn persist_max(&self) -> Duration {
        *self.persist.end()
    }

    /// Duration of the turn that begins at `at`.
    pub fn turn_duration(&self, at: Duration, writes: bool) -> Duration {
        let mut rng = MomentRng::new(self.key, at, 0);
        let (persist, stalls, stall) =
            (rng.within(&self.persist), rng.happens(self.stalls), rng.within(&STALL));
        let persist = if writes { persist * self.slowdown + self.extra } else { Duration::ZERO };
        let stall = if writes && stalls { stall } else { Duration::ZERO };
        persist + stall + SLOW_TURN * (self.slowdown - 1)
    }
}
