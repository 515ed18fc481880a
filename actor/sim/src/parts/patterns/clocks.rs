//! Patterns of faults of one wall clock.

use std::time::Duration;

use super::{Timeline, ms};
use crate::parts::draws::{Draws, readable};
use crate::parts::faults::{ClockStep, DrawnStep, MachineStep};

/// Number of the rapid jumps of a clock.
const STROBE_FLIPS: u32 = 200;
const YEAR_MILLIS: i64 = 365 * 24 * 3_600_000;

impl<S: Clone + From<DrawnStep>> Timeline<'_, S> {
    /// Jumps of up to 40 seconds in either direction.
    pub fn jumps(&mut self, rng: &mut Draws, node: &str) {
        self.repeat(rng, self.run_time / 4, |steps, rng, at| {
            let size = rng.log_between(ms(10), ms(40_000)).as_millis() as i64;
            let offset = if rng.chance(50) { size } else { -size };
            steps.clock(
                at,
                node,
                if rng.chance(75) { ClockStep::Jump(offset) } else { ClockStep::Skew(offset) },
            );
            at
        });
    }

    /// Periods in which the clock stands still.
    pub fn freezes(&mut self, rng: &mut Draws, node: &str) {
        self.repeat(rng, self.run_time / 4, |steps, rng, at| {
            let end = at + rng.log_between(ms(200), ms(8_000));
            steps.clock(at, node, ClockStep::Freeze);
            steps.clock(end, node, ClockStep::Thaw);
            end
        });
    }

    /// Rapid jumps back and forth, for a sixth of the run.
    pub fn strobe(&mut self, rng: &mut Draws, node: &str) {
        let length = self.run_time / 6;
        let begin = rng.between(self.calm(), self.run_time - length);
        let size = rng.log_between(ms(10), ms(5_000)).as_millis() as i64;
        for flip in 0..STROBE_FLIPS {
            let by = if flip % 2 == 0 { size } else { -size };
            self.clock(begin + readable(length * flip / STROBE_FLIPS), node, ClockStep::Jump(by));
        }
    }

    /// A moment in which the clock is decades ahead.
    pub fn far_future(&mut self, rng: &mut Draws, node: &str) {
        let ahead = YEAR_MILLIS * rng.number(10, 80) as i64;
        let at = rng.between(self.calm(), self.run_time * 5 / 6);
        self.clock(at, node, ClockStep::Jump(ahead));
        self.clock(at + rng.between(ms(100), ms(5_000)), node, ClockStep::Jump(-ahead));
    }

    fn clock(&mut self, at: Duration, node: &str, step: ClockStep) {
        self.machine(at, node, MachineStep::Clock(step));
    }
}
