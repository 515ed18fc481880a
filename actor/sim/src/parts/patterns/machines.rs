//! Patterns of crashes, pauses and slow machines.

use std::time::Duration;

use super::{OwnStep, Timeline, ms};
use crate::parts::draws::Draws;
use crate::parts::faults::{DrawnStep, MachineStep};

/// Maximum number of restarts in one crash loop.
const LOOPS_MAX: u64 = 8;

impl<S: Clone + From<DrawnStep>> Timeline<'_, S> {
    /// Restarts all nodes, one after the other. Returns the beginning and the end.
    pub fn rolling_restart(
        &mut self,
        rng: &mut Draws,
        nodes: &[String],
        crash: OwnStep<'_, S>,
    ) -> (Duration, Duration) {
        let begin = rng.between(self.calm(), self.run_time * 3 / 4);
        let mut at = begin;
        for node in rng.shuffled(nodes) {
            let back = at + rng.around(&self.timers[1..]);
            self.at(at, crash(rng, &node));
            self.machine(back, &node, MachineStep::Restart);
            at = back + rng.log_between(ms(10), ms(2_000));
        }
        (begin, at)
    }

    /// Lets a node crash several times, each soon after its start. Returns the end.
    pub fn crash_loop(
        &mut self,
        rng: &mut Draws,
        node: &str,
        mut at: Duration,
        crash: OwnStep<'_, S>,
    ) -> Duration {
        for _ in 0..rng.number(3, LOOPS_MAX) {
            self.at(at, crash(rng, node));
            let back = at + rng.log_between(ms(10), ms(1_000));
            self.machine(back, node, MachineStep::Restart);
            at = back + rng.log_between(ms(10), ms(1_000));
        }
        at
    }

    /// Pauses a node once. Returns the end.
    pub fn pause(&mut self, rng: &mut Draws, node: &str, at: Duration) -> Duration {
        let (least, most) = if rng.chance(80) { (200, 3_000) } else { (1_000, 20_000) };
        let end = at + rng.log_between(ms(least), ms(most));
        self.machine(at, node, MachineStep::Pause);
        self.machine(end, node, MachineStep::Resume);
        end
    }

    /// Periods in which one machine is slow.
    pub fn slow(&mut self, rng: &mut Draws, node: &str) {
        self.repeat(rng, self.run_time / 4, |steps, rng, at| {
            let end = at + rng.around(steps.timers);
            steps.machine(at, node, MachineStep::Slow(rng.number(10, 100) as u32));
            steps.machine(end, node, MachineStep::Slow(1));
            end + ms(1)
        });
    }
}
