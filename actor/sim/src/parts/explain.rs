//! The second half of shrinking: it replaces chance by steps that name messages, until the scenario fails with any seed.
//!
//! A step such as `set loss 36%` explains nothing. The run has shown which messages it hit, so a step for each of them gives
//! the same run, and most of those can be removed. The search then varies the rest while more of some other seeds fail.

use std::fmt;

use super::search::{Attempts, Shrinker};
pub use super::variations::{Lines, Sent};

/// Maximum number of steps that name messages. More of them explain less than a share does.
const MESSAGE_STEPS_MAX: usize = 16;
/// Longer timelines are not varied.
const VARIED_STEPS_MAX: usize = 40;
/// The first of the seeds that measure a scenario.
const FIRST_PROBE: u64 = 1000;
/// A search that has reached its limit still measures its result with this many seeds.
const PROBES_MIN: u64 = 5;
/// A variation is given up if it fails with none of this many seeds with which the best scenario passes.
const HOPELESS_AFTER: usize = 4;
/// Maximum number of seeds from whose runs the messages are taken.
const STARTS_MAX: usize = 3;

/// A search whose scenarios can be changed as text.
pub trait Explainer: Shrinker {
    fn attempts(&mut self) -> &mut Attempts;

    /// The seed of the best scenario.
    fn seed(&self) -> u64;

    /// The timeline of the best scenario.
    fn lines(&self) -> Lines;

    /// The best scenario with another timeline, if that is valid.
    fn with_lines(&self, lines: &Lines) -> Option<Self::Scenario>;

    /// The same without the steps that are impossible in it, such as the restart of a node that runs.
    fn with_possible_lines(&self, lines: &Lines) -> Option<Self::Scenario> {
        self.with_lines(lines)
    }

    /// Plays the best scenario, and returns its messages.
    fn sent(&mut self) -> Vec<Sent>;

    /// Plays a candidate. Returns whether it fails for the same cause.
    fn fails_with(&mut self, candidate: &Self::Scenario, seed: u64) -> bool;

    /// Makes a candidate that fails with this seed the best scenario.
    fn adopt(&mut self, candidate: Self::Scenario, seed: u64);
}

/// The end of a search.
#[derive(Clone, Copy, Debug)]
pub struct SearchEnd {
    /// The number of other seeds with which the result was played.
    pub probes: usize,
    /// The number of those with which it fails.
    pub failing: usize,
    /// Whether the search reached its limit.
    pub gave_up: bool,
}

impl fmt::Display for SearchEnd {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "it fails with {} of {} other seeds", self.failing, self.probes)?;
        if self.gave_up {
            f.write_str("; the search gave up at its limit, and goes on if you shrink this scenario")?;
        }
        Ok(())
    }
}

/// The seeds with which a scenario passes, and those with which it fails.
#[derive(Default)]
struct Score {
    passing: Vec<u64>,
    failing: Vec<u64>,
}

/// Continues a search for about `runs_max` runs. It measures scenarios with `probes` seeds.
pub fn explain<E: Explainer>(search: &mut E, runs_max: usize, probes: u64) -> SearchEnd {
    let gave_up = search.is_over();
    search.attempts().renew(runs_max);
    let (start, mut seeds) = (search.best().clone(), vec![search.seed()]);
    let mut best: Option<(E::Scenario, u64, Score)> = None;
    for round in 0..STARTS_MAX {
        let Some(&seed) = seeds.get(round) else { break };
        search.adopt(start.clone(), seed);
        let is_named = name_messages(search);
        let mut score = measure(search, &search.best().clone(), probes);
        improve(search, &mut score);
        let is_done = score.passing.is_empty() || search.is_over() || !is_named;
        if best.as_ref().is_none_or(|(.., best)| is_named && score.failing.len() > best.failing.len()) {
            best = Some((search.best().clone(), search.seed(), score));
        }
        if is_done {
            break;
        } else if round == 0 {
            seeds.extend(measure(search, &start, probes).failing);
        }
    }
    let (scenario, seed, Score { passing, failing }) = best.expect("there was a first round");
    search.adopt(scenario, seed);
    SearchEnd {
        probes: passing.len() + failing.len(),
        failing: failing.len(),
        gave_up: gave_up || search.is_over(),
    }
}

fn name_messages(search: &mut impl Explainer) -> bool {
    let (start, seed, lines, sent) = (search.best().clone(), search.seed(), search.lines(), search.sent());
    for named in [false, true].into_iter().filter_map(|keeps_delay| lines.named(&sent, keeps_delay)) {
        if search.with_lines(&named).is_some_and(|candidate| search.accepts(candidate)) {
            remove_messages(search);
            if message_steps(&search.lines()).len() > MESSAGE_STEPS_MAX {
                for step in 0..search.lines().steps.len() {
                    let _ =
                        search.lines().merged(step).iter().any(|lines| takes_with_own_seed(search, lines));
                }
                remove_messages(search);
            }
            if message_steps(&search.lines()).len() <= MESSAGE_STEPS_MAX {
                return true;
            }
            search.adopt(start.clone(), seed);
        }
    }
    false
}

fn message_steps(lines: &Lines) -> Vec<usize> {
    (0..lines.steps.len()).filter(|step| lines.message_fault(*step).is_some()).collect()
}

/// Removes the steps that name messages, in ever smaller groups. The seed stays, so the rest of the run does too.
fn remove_messages(search: &mut impl Explainer) {
    let mut size = message_steps(&search.lines()).len();
    while size > 0 {
        for group in message_steps(&search.lines()).rchunks(size) {
            let mut lines = search.lines();
            group.iter().rev().for_each(|step| drop(lines.steps.remove(*step)));
            takes_with_own_seed(search, &lines);
        }
        size /= 2;
    }
}

fn takes_with_own_seed(search: &mut impl Explainer, lines: &Lines) -> bool {
    let seed = search.seed();
    let failing =
        search.with_lines(lines).filter(|candidate| !search.is_over() && probe(search, candidate, seed));
    failing.map(|candidate| search.adopt(candidate, seed)).is_some()
}

/// Varies the best scenario while it gets simpler, or fails with more seeds.
fn improve(search: &mut impl Explainer, score: &mut Score) {
    while !search.is_over() && search.lines().steps.len() <= VARIED_STEPS_MAX {
        let mut step = 0;
        while let lines = search.lines()
            && step < lines.steps.len()
            && !message_steps(&lines).is_empty()
        {
            step += usize::from(!lines.simpler(step).iter().any(|lines| takes(search, lines, score, false)));
        }
        if score.passing.is_empty() {
            return;
        }
        let forms = search.lines().steadier(&search.sent());
        if !forms.iter().any(|lines| takes(search, lines, score, true)) {
            return;
        }
    }
}

/// Adopts a timeline that fails with as many seeds as the best one, or with clearly more if it `must_gain`.
fn takes(search: &mut impl Explainer, lines: &Lines, score: &mut Score, must_gain: bool) -> bool {
    let Some(candidate) = search.with_lines(lines).filter(|_| *lines != search.lines() && !search.is_over())
    else {
        return false;
    };
    let keeps_seed = probe(search, &candidate, search.seed());
    if !keeps_seed && !must_gain {
        return false;
    }
    // A small gain is probably luck.
    let gain = score.passing.len().div_ceil(3).min(2 + score.failing.len() / 3);
    let passing_max = score.passing.len() - if must_gain { gain } else { 0 };
    let mut new = Score::default();
    for &seed in score.passing.iter().chain(&score.failing) {
        if probe(search, &candidate, seed) { &mut new.failing } else { &mut new.passing }.push(seed);
        let is_hopeless = must_gain && new.passing.len() >= HOPELESS_AFTER + 2 * new.failing.len();
        if new.passing.len() > passing_max || is_hopeless {
            return false;
        }
    }
    search.adopt(candidate, if keeps_seed { search.seed() } else { new.failing[0] });
    *score = new;
    true
}

/// The number of those seeds with which a scenario fails that have measured the result of [`explain`].
pub(crate) fn failing_probes<E: Explainer>(search: &mut E, scenario: &E::Scenario, probes: usize) -> usize {
    (FIRST_PROBE..).take(probes).filter(|seed| probe(search, scenario, *seed)).count()
}

fn measure<E: Explainer>(search: &mut E, scenario: &E::Scenario, probes: u64) -> Score {
    let mut score = Score::default();
    for seed in FIRST_PROBE..FIRST_PROBE + probes {
        if search.is_over() && seed >= FIRST_PROBE + PROBES_MIN {
            break;
        }
        if probe(search, scenario, seed) { &mut score.failing } else { &mut score.passing }.push(seed);
    }
    score
}

fn probe<E: Explainer>(search: &mut E, scenario: &E::Scenario, seed: u64) -> bool {
    search.attempts().count_probe();
    search.fails_with(scenario, seed)
}
