//! Finds the best story for a failure. If its run resists shrinking, a later seed with the same failure often does not.

use crate::aimed_runs::AimedRun;
use crate::cluster::Violation;
use crate::parts::excerpts::SHORT_STORY;
use crate::parts::explain::SearchEnd;
use crate::play::{HANG, play};
use crate::scenario::Scenario;
use crate::shrink::shrink;
use crate::system::System;

/// Maximum number of further failing runs that are shrunk.
const OTHERS_MAX: usize = 2;
/// Maximum number of events in the runs that look for them.
const EVENTS_MAX: u64 = 10_000_000;
/// Maximum number of those runs.
const RUNS_MAX: usize = 2_500;

/// The scenario of a seed, with its run if it is aimed.
pub(crate) type SeedRun = (Scenario, Option<AimedRun>);

pub(crate) struct Story {
    pub scenario: Scenario,
    /// The seed of the run that it was shrunk from.
    pub source: u64,
    /// The number of runs of the whole search.
    pub runs: usize,
    pub end: SearchEnd,
}

/// Shrinks the `first` run, and if necessary some `later` ones that fail in the same way.
pub(crate) fn best_story<S: System>(
    first: SeedRun,
    violation: &Violation,
    later: impl Iterator<Item = SeedRun>,
) -> Story {
    let mut best = Story::of::<S>(&first, violation);
    let (mut later, mut events, mut others) = (later.take(RUNS_MAX), 0, 0);
    let mut runs = best.runs;
    while !best.is_good() && others < OTHERS_MAX && events <= EVENTS_MAX {
        let Some(run) = later.next() else { break };
        let plain = run.1.is_none().then(|| play::<S>(&run.0, false));
        let outcome =
            plain.as_ref().or(run.1.as_ref().map(|aimed| &aimed.outcome)).expect("it is one of the two");
        runs += 1;
        events += outcome.trace.events;
        if outcome.code() == Some(HANG) {
            break;
        }
        if outcome.violation.as_ref().is_some_and(|found| found.signature() == violation.signature()) {
            let story = Story::of::<S>(&run, violation);
            runs += story.runs;
            others += 1;
            if story.merit() > best.merit() {
                best = story;
            }
        }
    }
    let gave_up = !best.is_good();
    Story { runs, end: SearchEnd { gave_up, ..best.end }, ..best }
}

impl Story {
    fn of<S: System>((scenario, aimed): &SeedRun, violation: &Violation) -> Story {
        let (shrunk, runs, end) = shrink::<S>(scenario, violation, aimed.as_ref().map(|run| &run.tactic));
        Story { scenario: shrunk, source: scenario.seed, runs, end }
    }

    /// Requests that the notes of `draw` need can never be removed, so such a story is as short as it gets.
    fn is_short(&self) -> bool {
        self.scenario.timeline.len() <= SHORT_STORY || self.scenario.drawn.is_some()
    }

    /// Whether it is short, and fails with nine of ten seeds.
    fn is_good(&self) -> bool {
        self.is_short() && 10 * self.end.failing >= 9 * self.end.probes
    }

    fn merit(&self) -> (bool, usize) {
        (self.is_short(), 100 * self.end.failing / self.end.probes.max(1))
    }
}
