//! The search for a smaller scenario that still fails: its limits, and the passes that need not know what a step means.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use xxhash_rust::xxh3::xxh3_64;

use super::sieve::Sieve;

/// A limit of real time for callers that want one. A search that reaches it can give different results for the same seed.
pub const TIME_MAX: Duration = Duration::from_secs(60);

/// The runs of a search.
pub struct Attempts {
    /// The hash and the seed of each candidate that was played.
    tried: BTreeSet<(u64, u64)>,
    runs_max: usize,
    until: Option<Instant>,
    /// The runs that only measure a candidate.
    probes: usize,
}

impl Attempts {
    /// Allows this many runs, up to this time.
    pub fn new(runs_max: usize, until: Instant) -> Attempts {
        Attempts { until: Some(until), ..Attempts::of(runs_max) }
    }

    /// Allows this many runs, however long they take.
    pub fn of(runs_max: usize) -> Attempts {
        Attempts { tried: BTreeSet::new(), runs_max, until: None, probes: 0 }
    }

    /// Allows this many runs from now on.
    pub(crate) fn renew(&mut self, runs: usize) {
        self.runs_max = self.runs() + runs;
    }

    pub(crate) fn count_probe(&mut self) {
        self.probes += 1;
    }

    /// The number of runs so far.
    pub fn runs(&self) -> usize {
        self.tried.len() + self.probes
    }

    /// Whether a limit is reached.
    #[expect(clippy::disallowed_methods, reason = "the time limit of the search is real time")]
    pub fn is_over(&self) -> bool {
        self.runs() >= self.runs_max || self.until.is_some_and(|until| Instant::now() >= until)
    }

    /// Books a run of the candidate with this text, and returns its seed: `own`, or else the least one from 1 to below `among`
    /// that the candidate has not had. Small seeds are easier to read in a regression scenario.
    pub fn next_seed(&mut self, candidate: &str, own: u64, among: u64) -> Option<u64> {
        let hash = xxh3_64(candidate.as_bytes());
        if self.is_over() {
            return None;
        }
        std::iter::once(own).chain(1..among).find(|seed| self.tried.insert((hash, *seed)))
    }
}

/// A search. It keeps the smallest scenario so far that fails for the cause of the first one.
pub trait Shrinker: Sized {
    /// A timeline of steps, with its surroundings and its seed.
    type Scenario: Clone + PartialEq;

    /// The number of steps.
    fn length(scenario: &Self::Scenario) -> usize;

    /// The scenario without the steps at these positions.
    fn without(scenario: &Self::Scenario, is_dropped: impl Fn(usize) -> bool) -> Self::Scenario;

    /// The smallest scenario so far.
    fn best(&self) -> &Self::Scenario;

    /// Whether no further run may be played.
    fn is_over(&self) -> bool;

    /// Plays the candidate, and makes it the best scenario if it fails for the same cause.
    fn accepts(&mut self, candidate: Self::Scenario) -> bool;

    /// Like [`Shrinker::accepts`], for a candidate that [`Shrinker::sift`] may bring up several times.
    fn accepts_sifted(&mut self, candidate: Self::Scenario) -> bool {
        self.accepts(candidate)
    }

    /// Plays the candidates up to the first one that is accepted.
    fn accepts_any(&mut self, candidates: impl IntoIterator<Item = Self::Scenario>) -> bool {
        candidates.into_iter().any(|candidate| self.accepts(candidate))
    }

    /// Repeats the passes until they change nothing or the search is over.
    fn exhaust(&mut self, passes: &[fn(&mut Self)]) {
        loop {
            let before = self.best().clone();
            passes.iter().for_each(|pass| pass(self));
            if *self.best() == before || self.is_over() {
                return;
            }
        }
    }

    /// Removes as many steps at the end as possible.
    fn drop_tail(&mut self) {
        let (mut enough, mut few) = (Self::length(self.best()), 0);
        while few < enough {
            let half = few + (enough - few) / 2;
            match self.accepts(Self::without(self.best(), |step| step >= half)) {
                true => enough = half.min(Self::length(self.best())),
                false => few = half + 1,
            }
        }
    }

    /// Removes pieces, first those that the failure is least likely to need. A piece is the positions of its steps. Each group
    /// of pieces comes with a guess of how many of them are needed.
    fn sift(&mut self, groups: impl IntoIterator<Item = (Vec<Vec<usize>>, f64)>) {
        let weighted = groups.into_iter().flat_map(|(pieces, needed)| {
            let share = (needed / pieces.len() as f64).min(0.5);
            pieces.into_iter().map(move |piece| (piece, share))
        });
        let (base, mut sieve, mut gone) =
            (self.best().clone(), Sieve::new(weighted.collect()), BTreeSet::new());
        while let Some(steps) = sieve.choose().filter(|_| !self.is_over()) {
            let has_failed = self
                .accepts_sifted(Self::without(&base, |step| gone.contains(&step) || steps.contains(&step)));
            sieve.learn(has_failed);
            gone.extend(steps.into_iter().filter(|_| has_failed));
        }
    }

    /// Removes single steps. A part of a fault may be enough, such as a crash without its restart.
    fn drop_steps(&mut self) {
        for last in (0..Self::length(self.best())).rev() {
            self.accepts(Self::without(self.best(), |step| step == last));
        }
    }
}
