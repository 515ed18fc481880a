//! The starts of all nodes and the steps of the scenario's timeline, in the order of their times.

use std::time::Duration;

use crate::scenario::{ProcessStep, Scenario, Step};

/// Interval between the starts of two nodes.
pub const START_INTERVAL: Duration = Duration::from_millis(100);

/// A part of the script.
#[derive(Clone, Debug)]
pub enum Cue {
    /// Start a node.
    Start(usize),
    /// Execute a step of the timeline.
    Step(Step),
}

/// A cue and its time.
#[derive(Clone, Debug)]
pub struct TimedCue {
    pub at: Duration,
    pub cue: Cue,
}

/// The script of a run.
#[derive(Debug)]
pub struct Script {
    cues: Vec<TimedCue>,
    next: usize,
}

impl Script {
    pub fn new(scenario: &Scenario) -> Script {
        let starts = (0..scenario.nodes.len())
            .map(|node| TimedCue { at: START_INTERVAL * node as u32, cue: Cue::Start(node) });
        let steps = scenario.timeline.iter();
        let steps = steps.map(|timed| TimedCue { at: timed.at, cue: Cue::Step(timed.step.clone()) });
        let mut cues: Vec<TimedCue> = starts.chain(steps).collect();
        // The sort is stable: a node starts before a step of the same time affects it. Only its release and its settings
        // are chosen earlier.
        cues.sort_by_key(|cue| {
            (
                cue.at,
                !(cue.at.is_zero()
                    && matches!(
                        cue.cue,
                        Cue::Step(
                            Step::Downgrade(_)
                                | Step::Placement(_)
                                | Step::Configure(..)
                                | Step::Process(_, ProcessStep::Set(..))
                        )
                    )),
            )
        });
        Script { cues, next: 0 }
    }

    /// The next cue.
    pub fn peek(&self) -> Option<&TimedCue> {
        self.cues.get(self.next)
    }

    /// Takes the next cue.
    pub fn pop(&mut self) -> Option<TimedCue> {
        let cue = self.cues.get(self.next).cloned()?;
        self.next += 1;
        Some(cue)
    }

    /// The cues that are still to come.
    pub fn remaining(&self) -> &[TimedCue] {
        &self.cues[self.next..]
    }
}
