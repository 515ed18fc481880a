//! The time of a node, which its cluster may have set apart from its wall clock.

use std::num::NonZeroU64;

use super::time::{Now, WallTime};

/// Times that differ by at most this many milliseconds agree.
pub(crate) const TIME_SLACK_MILLIS: u64 = 1000;
/// A machine without a battery starts in 1970. No clock that shows a time before 2025 is right.
const POSSIBLE_FROM: WallTime = WallTime(1_735_689_600_000);

/// The time at which the monotonic clock showed zero. Without one, the time is that of the wall clock, whatever steps it makes.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct TimeBase(pub(crate) Option<NonZeroU64>);

impl TimeBase {
    /// The base that keeps this time.
    pub(crate) fn of(now: Now) -> TimeBase {
        let start = now.wall.0.saturating_sub(now.mono.0.as_millis() as u64);
        TimeBase(NonZeroU64::new(start.max(1)))
    }

    /// The base of a process that starts with this clock. It goes on from the `stored` time if only that one can be right.
    pub(crate) fn at_start(clock: Now, stored: WallTime) -> TimeBase {
        match is_possible(stored) && !is_possible(clock.wall) {
            true => TimeBase::of(Now { wall: stored, ..clock }),
            false => TimeBase::default(),
        }
    }

    /// The time when the machine's clocks show this. A wall clock that agrees with it is more exact.
    pub fn time_at(self, clock: Now) -> Now {
        let kept = self.0.map(|start| WallTime(start.get()).after(clock.mono.0));
        let wall =
            kept.filter(|kept| kept.0.abs_diff(clock.wall.0) > TIME_SLACK_MILLIS).unwrap_or(clock.wall);
        Now { wall, ..clock }
    }
}

/// Whether a clock that shows this time can be right.
pub(crate) fn is_possible(wall: WallTime) -> bool {
    wall >= POSSIBLE_FROM
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::model::Instant;

    const TODAY: u64 = 1_800_000_000_000;

    fn clock(seconds: u64, wall: u64) -> Now {
        Now { mono: Instant(Duration::from_secs(seconds)), wall: WallTime(wall) }
    }

    #[test]
    fn a_base_keeps_the_time_unless_the_wall_clock_agrees() {
        let base = TimeBase::of(clock(5, TODAY));
        for (wall, time) in [(10_900, 10_900), (9_000, 9_000), (11_001, 10_000), (0, 10_000)] {
            assert_eq!(base.time_at(clock(15, TODAY + wall)).wall.0, TODAY + time);
        }
        assert_eq!(TimeBase::default().time_at(clock(15, 7)).wall.0, 7);
    }

    #[test]
    fn only_a_clock_that_cannot_be_right_gives_way_to_the_stored_time() {
        let time =
            |wall| TimeBase::at_start(clock(0, wall), WallTime(TODAY)).time_at(clock(2, wall + 2000)).wall.0;
        assert_eq!(time(0), TODAY + 2000);
        assert_eq!(time(TODAY - 3_600_000), TODAY - 3_598_000);
    }
}
