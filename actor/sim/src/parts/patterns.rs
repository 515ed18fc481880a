//! Draws patterns of faults for any cluster: partitions of many shapes, rolling restarts, crash loops and bad clocks.
//!
//! Each step is valid at its place in the timeline: every restart follows a crash, and every partition lists all
//! nodes. Faults that last beyond the end are not undone here, because the run then heals everything.

mod clocks;
mod links;
mod machines;

use std::time::Duration;

use super::draws::Draws;
use super::faults::{DrawnStep, LinkStep, MachineStep};

pub use links::{Partitions, Weather, cuts_between};

const fn ms(ms: u64) -> Duration {
    Duration::from_millis(ms)
}

/// Draws a step of the system's own for a node, such as a crash at one of its moments.
pub type OwnStep<'a, S> = &'a dyn Fn(&mut Draws, &str) -> S;

/// A probability in percent. `None` never happens, and draws no number.
#[derive(Clone, Copy)]
pub struct Chance(pub Option<u32>);

impl Chance {
    pub fn happens(self, rng: &mut Draws) -> bool {
        self.0.is_some_and(|percent| rng.chance(percent))
    }
}

/// The faults of one run, as steps of the type `S`.
pub struct Timeline<'a, S> {
    pub seed: u64,
    /// Steps from this time on are dropped.
    pub run_time: Duration,
    /// At least two ascending timers of the system. Faults last about as long as one of them.
    pub timers: &'a [Duration],
    /// In the order in which they were drawn.
    pub steps: Vec<(Duration, S)>,
}

impl<S: Clone + From<DrawnStep>> Timeline<'_, S> {
    /// Adds a step.
    pub fn at(&mut self, at: Duration, step: S) {
        if at < self.run_time {
            self.steps.push((at, step));
        }
    }

    /// The time of the first fault in most runs, so that the nodes can find each other.
    pub fn calm(&self) -> Duration {
        self.run_time / 40
    }

    /// Repeats a fault until the run ends, with pauses of `gap` on average. `episode` gets its beginning, and returns the
    /// beginning of the pause.
    pub fn repeat(
        &mut self,
        rng: &mut Draws,
        gap: Duration,
        mut episode: impl FnMut(&mut Self, &mut Draws, Duration) -> Duration,
    ) {
        // In one of ten draws, faults can begin before the cluster has formed.
        let calm = if rng.chance(10) { ms(50) } else { self.calm() };
        let mut at = calm + rng.exponential(gap);
        while at < self.run_time {
            at = episode(self, rng, at) + rng.exponential(gap);
        }
    }

    fn links(&mut self, at: Duration, step: LinkStep<String>) {
        self.at(at, DrawnStep::Links(step).into());
    }

    fn machine(&mut self, at: Duration, node: &str, step: MachineStep) {
        self.at(at, DrawnStep::Machine(node.to_owned(), step).into());
    }
}
