//! The time of this node: its wall clock until it is checked, and from then on the time that it has agreed on with its peers.

use std::time::Duration;

use crate::model::time_base::is_possible;
use crate::model::{Instant, Now, TimeBase, WallTime};

/// A node whose clock has made a step, and that reads no peer for this long, follows that clock. It may have been set right after a sleep.
const DOUBT_MAX: Duration = Duration::from_secs(3600);

#[derive(Debug, Default)]
pub(super) struct OwnTime {
    pub base: TimeBase,
    /// The machine's clocks in this turn. `None` under a driver that does not let the node keep its time.
    pub clock: Option<Now>,
    pub is_synchronized: bool,
    pub is_checked: bool,
    /// Whether the base has moved in this turn, which still has the former time.
    pub is_moving: bool,
    /// The time of the first step that no peer has judged.
    doubted_since: Option<Instant>,
}

impl OwnTime {
    /// Takes the machine's clocks at the start of a turn, and returns the time.
    pub fn read(&mut self, clock: Now, is_synchronized: bool) -> Now {
        (self.clock, self.is_synchronized) = (Some(clock), is_synchronized);
        self.is_moving = false;
        if self.doubted_since.is_some_and(|since| clock.mono.since(since) >= DOUBT_MAX) {
            self.uncheck();
        }
        if !self.is_checked && is_possible(clock.wall) {
            self.base = TimeBase::default();
        }
        self.base.time_at(clock)
    }

    /// The milliseconds by which the time is ahead of the wall clock.
    pub fn correction(&self) -> i64 {
        let lead = |clock: Now| self.base.time_at(clock).wall.0.wrapping_sub(clock.wall.0).cast_signed();
        self.clock.map_or(0, lead)
    }

    pub fn on_step(&mut self, now: Instant) {
        self.doubted_since.get_or_insert(now);
    }

    /// The readings of peers have given this correction. It applies from the next turn on.
    pub fn check(&mut self, correction: i64) {
        let Some(clock) = self.clock else { return };
        let wall = WallTime(clock.wall.0.saturating_add_signed(correction));
        (self.base, self.is_checked, self.doubted_since) = (TimeBase::of(Now { wall, ..clock }), true, None);
    }

    pub fn is_doubted(&self) -> bool {
        self.doubted_since.is_some()
    }

    pub fn uncheck(&mut self) {
        (self.is_checked, self.doubted_since) = (false, None);
    }
}
