//! Searches for the smallest scenario that still fails with the same signature.

use std::collections::BTreeSet;
use std::marker::PhantomData;
use std::time::{Duration, Instant};

use crate::cluster::Violation;
use crate::parts::search::{Attempts, Shrinker, TIME_MAX};
use crate::play::{HANG, play};
use crate::scenario::Scenario;
use crate::system::System;

/// Maximum number of runs of one search.
const RUNS_MAX: usize = 5_000;
/// Candidates with at most this many steps are played with several seeds, and lose pairs of steps.
const FEW_STEPS: usize = 20;
/// Such a candidate gets its own seed, and those from 1 to below this one.
const SEEDS_END: u64 = 4;

/// The smallest scenario that was found, and the number of runs.
#[expect(clippy::disallowed_methods, reason = "the time limit of the search is real time")]
pub(crate) fn shrink<S: System>(scenario: &Scenario, violation: &Violation) -> (Scenario, usize) {
    let attempts = Attempts::new(RUNS_MAX, Instant::now() + TIME_MAX);
    let mut search =
        Search::<S> { best: scenario.clone(), violation, attempts, has_hung: false, system: PhantomData };
    search.exhaust(&[
        Search::drop_drift,
        Search::drop_verbs,
        Search::sift_steps,
        Search::drop_nodes,
        Search::drop_steps,
        Search::drop_pairs,
        Search::shorten_gaps,
        Search::simplify_operands,
    ]);
    (search.best, search.attempts.runs())
}

struct Search<'a, S> {
    best: Scenario,
    violation: &'a Violation,
    attempts: Attempts,
    has_hung: bool,
    system: PhantomData<S>,
}

impl<S: System> Shrinker for Search<'_, S> {
    type Scenario = Scenario;

    fn length(scenario: &Scenario) -> usize {
        scenario.timeline.len()
    }

    fn without(scenario: &Scenario, is_dropped: impl Fn(usize) -> bool) -> Scenario {
        let kept = scenario.timeline.iter().enumerate().filter(|(index, _)| !is_dropped(*index));
        Scenario { timeline: kept.map(|(_, step)| step.clone()).collect(), ..scenario.clone() }
    }

    fn best(&self) -> &Scenario {
        &self.best
    }

    fn is_over(&self) -> bool {
        self.has_hung || self.attempts.is_over()
    }

    fn accepts(&mut self, mut candidate: Scenario) -> bool {
        let is_valid = || candidate.timeline.iter().all(|step| candidate.check::<S>(&step.line).is_ok());
        if self.is_over() || candidate == self.best || !is_valid() {
            return false;
        }
        let among = if candidate.timeline.len() <= FEW_STEPS { SEEDS_END } else { 1 };
        candidate.seed = 0;
        let text = candidate.yaml();
        while !self.has_hung
            && let Some(seed) = self.attempts.next_seed(&text, self.best.seed, among)
        {
            candidate.seed = seed;
            let outcome = play::<S>(&candidate, false);
            self.has_hung = outcome.code() == Some(HANG);
            if outcome.violation.is_some_and(|found| found.signature() == self.violation.signature()) {
                self.best = candidate;
                return true;
            }
        }
        false
    }
}

impl<S: System> Search<'_, S> {
    fn drop_drift(&mut self) {
        self.accepts(Scenario { drift: 0.0, ..self.best.clone() });
    }

    /// Removes all steps with the same verb at once.
    fn drop_verbs(&mut self) {
        let verb = |line: &str| line.split(' ').next().unwrap_or_default().to_owned();
        let verbs: BTreeSet<String> = self.best.timeline.iter().map(|step| verb(&step.line)).collect();
        for dropped in verbs {
            self.accepts(Self::without(&self.best, |step| verb(&self.best.timeline[step].line) == dropped));
        }
    }

    fn sift_steps(&mut self) {
        self.sift([((0..self.best.timeline.len()).rev().map(|step| vec![step]).collect(), 4.0)]);
    }

    /// Removes nodes, down to the smallest cluster of random runs. Their steps go to another node, or are removed.
    fn drop_nodes(&mut self) {
        for node in self.best.nodes.clone().iter().rev() {
            let heirs: Vec<String> = self.best.nodes.iter().filter(|other| *other != node).cloned().collect();
            if heirs.len() < *S::NODES.start() {
                return;
            }
            let candidate = |best: &Scenario, heir: &str| {
                let mut candidate = Scenario { nodes: heirs.clone(), ..best.clone() };
                for step in &mut candidate.timeline {
                    let heir = if step.line.starts_with("partition ") { "" } else { heir };
                    let words = step.line.split(' ').map(|word| if word == node { heir } else { word });
                    step.line = words.filter(|word| !word.is_empty()).collect::<Vec<_>>().join(" ");
                }
                Self::without(&candidate, |step| {
                    candidate.check::<S>(&candidate.timeline[step].line).is_err()
                })
            };
            let _ = [""]
                .into_iter()
                .chain(heirs.iter().map(String::as_str))
                .any(|heir| self.accepts(candidate(&self.best, heir)));
        }
    }

    /// Removes pairs of steps, such as a fault with its end.
    fn drop_pairs(&mut self) {
        let count = Some(self.best.timeline.len()).filter(|count| *count <= FEW_STEPS).unwrap_or(0);
        for pair in (0..count).rev().flat_map(|last| (0..last).map(move |first| [first, last])) {
            self.accepts(Self::without(&self.best, |step| pair.contains(&step)));
        }
    }

    /// Moves each step, with all later ones, to an earlier and rounder time.
    fn shorten_gaps(&mut self) {
        for index in 0..self.best.timeline.len() {
            let at = self.best.timeline[index].at;
            let before = index.checked_sub(1).map_or(Duration::ZERO, |before| self.best.timeline[before].at);
            let gap = at - before;
            let rounded = |millis: u128| Duration::from_millis((gap.as_millis() / millis * millis) as u64);
            let gaps = [
                Duration::from_secs(1),
                Duration::from_secs(gap.as_secs() / 2),
                rounded(1000),
                rounded(100),
                rounded(10),
            ];
            let _ = gaps.into_iter().filter(|new| !new.is_zero() && *new < gap).any(|new| {
                let mut candidate = self.best.clone();
                candidate.timeline[index..].iter_mut().for_each(|step| step.at -= gap - new);
                self.accepts(candidate)
            });
        }
    }

    /// Leaves out a last operand, and makes whole numbers smaller.
    fn simplify_operands(&mut self) {
        for index in 0..self.best.timeline.len() {
            let line = self.best.timeline[index].line.clone();
            let words: Vec<&str> = line.split(' ').collect();
            let mut lines = vec![words[..words.len() - 1].join(" ")];
            // The last step may be needed only because the faults end after it.
            lines.extend((index + 1 == self.best.timeline.len()).then(|| "heal".to_owned()));
            for (place, word) in words.iter().enumerate() {
                let Ok(number) = word.parse::<u64>() else { continue };
                for smaller in [1, 2, number / 2].into_iter().filter(|smaller| (1..number).contains(smaller))
                {
                    lines.push(
                        [&words[..place], &[&smaller.to_string()], &words[place + 1..]].concat().join(" "),
                    );
                }
            }
            let _ = lines.into_iter().any(|line| {
                let mut candidate = self.best.clone();
                candidate.timeline[index].line = line;
                self.accepts(candidate)
            });
        }
    }
}
