//! HLC: timestamps, judged by true time and the greatest error of any wall clock.

use std::time::Duration;

use reknit::internals::model::{Stamp, WallTime};

/// The greatest error of any node's wall clock at any moment of the run. If the bounds are not set, the only check is
/// that a write is later than the versions of its own key.
#[derive(Clone, Copy, Debug)]
pub struct ClockBounds {
    /// Time that a correct wall clock shows when the run begins.
    pub epoch: WallTime,
    /// How far a clock may be behind true time; includes the time for which one may be frozen.
    pub behind_max: Duration,
    /// How far a clock may be ahead of true time.
    pub ahead_max: Duration,
    /// The nodes' setting `max_clock_drift`.
    pub drift_max: Duration,
}

/// Allowance for timestamps that run ahead of the wall clock because many events share one millisecond.
const CARRY_MAX: Duration = Duration::from_secs(1);

impl ClockBounds {
    /// The latest time that a hybrid clock can show at virtual time `at`.
    pub(crate) fn fastest(&self, at: Duration) -> WallTime {
        self.epoch.after(at + self.ahead_max + CARRY_MAX)
    }

    /// Whether all clocks are so close to each other that no node ignores a received timestamp as too far ahead.
    pub fn are_within_drift(&self) -> bool {
        self.behind_max + self.ahead_max + CARRY_MAX <= self.drift_max
    }
}

/// Checks that a write got a later timestamp than all versions that its node held: `of_key` is the latest one
/// under the written key, `of_node` the latest one under any key.
pub fn judge_order(
    stamp: Stamp,
    of_key: Option<Stamp>,
    of_node: Stamp,
    bounds: Option<&ClockBounds>,
) -> Option<String> {
    if let Some(held) = of_key.filter(|&held| stamp <= held) {
        return Some(format!(
            "a write got timestamp {stamp}, but the node held this key with the later {held}"
        ));
    }
    let is_judged = bounds.is_some_and(ClockBounds::are_within_drift);
    (is_judged && stamp <= of_node).then(|| {
        format!("a write got timestamp {stamp}, but the node held a version with the later {of_node}")
    })
}

/// Checks that a write's timestamp is not too far ahead of its node's wall clock. Versions of other keys may move it
/// ahead of the wall clock by the allowed drift at most.
///
/// `wall` is the latest time that the clock showed until the reply. `latest_of_key` is the latest timestamp,
/// in milliseconds, of any version that the write had to beat.
pub fn judge_lead(
    stamp: Stamp,
    wall: WallTime,
    latest_of_key: Option<u64>,
    bounds: &ClockBounds,
) -> Option<String> {
    let latest = wall.after(bounds.drift_max).0.max(latest_of_key.unwrap_or_default());
    (stamp.millis > latest + CARRY_MAX.as_millis() as u64).then(|| {
        let WallTime(wall) = wall;
        format!("a write got timestamp {stamp}, but its node's wall clock showed {wall} at most")
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_timestamp_far_ahead_of_its_clock_is_a_violation_unless_its_key_had_one_as_late() {
        let second = Duration::from_secs;
        let (epoch, behind_max, ahead_max) = (WallTime(0), second(0), second(100));
        let bounds = ClockBounds { epoch, behind_max, ahead_max, drift_max: second(60) };
        let judged =
            |millis, latest| judge_lead(Stamp { millis, counter: 0 }, WallTime(1_000), latest, &bounds);

        assert_eq!(judged(61_000, None), None);
        assert!(judged(90_000, None).expect("29 s too far").contains("wall clock showed 1000 at most"));
        assert_eq!(judged(90_000, Some(90_000)), None);
        assert!(judged(90_000, Some(60_000)).is_some());
    }
}
