//! The kinds of generated runs, the share of a sweep that each gets, and the names that select them.

use anyhow::{Result, ensure};

use super::draws::Draws;
use super::stories::pairs;
use super::stories::variations::{self, Sources, VARIATION_OF, variation};
use super::{
    RANDOM, RANDOM_COLLECTIONS, RANDOM_DENSE, RANDOM_MIXED, RANDOM_PLACEMENT, RANDOM_SITES, RANDOM_TINY,
    copies, costs, damage, fleet, materialise, own_writes, queues, random_runs_named, service, storm, turns,
    unseen,
};
use crate::scenario::Scenario;
use crate::scenario::parse::load;

/// The name of the runs whose seed also picks their kind.
pub const RANDOM_ALL: &str = "random-all";

/// A kind of run in a sweep of all kinds.
#[derive(Clone, Copy, Debug)]
struct SweepShare {
    name: &'static str,
    /// Its share of the sweep's time.
    percent: u64,
    /// The mean processor time of a run in the fast world, as a sweep prints it. A seed must pick the same kind on every
    /// machine, so the sweep cannot use its own clock.
    millis: u64,
}

/// Variations get half. The rest follows the finds of `sim measure`, with a floor for each kind: the sample is small, and some kinds
/// are alone in playing their subject.
const SHARES: [SweepShare; 20] = [
    SweepShare { name: variations::NAME, percent: 50, millis: 75 },
    SweepShare { name: RANDOM_DENSE, percent: 7, millis: 450 },
    SweepShare { name: RANDOM_COLLECTIONS, percent: 6, millis: 270 },
    SweepShare { name: RANDOM_MIXED, percent: 7, millis: 500 },
    SweepShare { name: service::NAME, percent: 3, millis: 400 },
    SweepShare { name: RANDOM_TINY, percent: 3, millis: 110 },
    SweepShare { name: RANDOM, percent: 3, millis: 400 },
    SweepShare { name: RANDOM_PLACEMENT, percent: 4, millis: 700 },
    SweepShare { name: super::lifecycle::NAME, percent: 2, millis: 150 },
    SweepShare { name: damage::NAME, percent: 2, millis: 250 },
    SweepShare { name: queues::NAME, percent: 2, millis: 1300 },
    SweepShare { name: fleet::NAME, percent: 2, millis: 3000 },
    SweepShare { name: RANDOM_SITES, percent: 1, millis: 500 },
    SweepShare { name: storm::NAME, percent: 2, millis: 450 },
    SweepShare { name: pairs::NAME, percent: 1, millis: 20 },
    SweepShare { name: costs::NAME, percent: 1, millis: 400 },
    SweepShare { name: turns::NAME, percent: 1, millis: 800 },
    SweepShare { name: unseen::NAME, percent: 1, millis: 150 },
    SweepShare { name: own_writes::NAME, percent: 1, millis: 300 },
    SweepShare { name: copies::NAME, percent: 1, millis: 200 },
];

/// The runs that a name on the command line stands for, one for each seed.
#[derive(Debug)]
pub struct Runs(RunSelection);

#[derive(Debug)]
enum RunSelection {
    Written(Scenario),
    Drawn(fn(u64) -> Scenario),
    /// The name or path of the source, and its content.
    VariationsOf(String, Scenario),
    Mix(Vec<SweepShare>, Sources),
}

impl Runs {
    /// The runs of a kind, or of the scenario with this name or path.
    ///
    /// # Errors
    /// A scenario cannot be read.
    pub fn named(name: &str) -> Result<Runs> {
        Runs::without_sources(name, &[])
    }

    /// Like [`Runs::named`], but no variation has one of these scenarios as its source.
    pub(crate) fn without_sources(name: &str, left_out: &[&str]) -> Result<Runs> {
        if name == RANDOM_ALL || name == variations::NAME {
            let sources = Sources::load(left_out)?;
            ensure!(!sources.is_empty(), "'{name}' varies the files of scenarios/, but found none");
            let shares = SHARES.into_iter().filter(|share| name == RANDOM_ALL || share.name == name);
            return Ok(Runs(RunSelection::Mix(shares.collect(), sources)));
        }
        Ok(Runs(match (name.strip_prefix(VARIATION_OF), random_runs_named(name)) {
            (Some(source), _) => RunSelection::VariationsOf(source.to_owned(), load(source)?),
            (None, Some(draw)) => RunSelection::Drawn(draw),
            (None, None) => RunSelection::Written(load(name)?),
        }))
    }

    /// All kinds but variations and pairs, in the proportions of their shares.
    pub(crate) fn drawn_only() -> Runs {
        let shares =
            SHARES.into_iter().filter(|share| ![variations::NAME, pairs::NAME].contains(&share.name));
        Runs(RunSelection::Mix(shares.collect(), Sources::default()))
    }

    /// The written scenario, if these are its runs.
    pub fn written(&self) -> Option<&Scenario> {
        match &self.0 {
            RunSelection::Written(scenario) => Some(scenario),
            _ => None,
        }
    }

    /// The explicit scenario of a seed.
    pub fn of_seed(&self, seed: u64) -> Scenario {
        match &self.0 {
            RunSelection::Written(scenario) => materialise(scenario, seed),
            RunSelection::Drawn(draw) => draw(seed),
            RunSelection::VariationsOf(name, source) => variation(name, source, seed),
            RunSelection::Mix(shares, sources) => {
                let name = pick_kind(shares, seed);
                match random_runs_named(name) {
                    Some(draw) => Scenario { name: name.to_owned(), ..draw(seed) },
                    None => sources.variation(seed),
                }
            }
        }
    }
}

/// A kind with cheap runs gets more seeds for its share of the time.
fn pick_kind(shares: &[SweepShare], seed: u64) -> &'static str {
    let runs = |share: &SweepShare| (share.percent * 1_000_000 / share.millis, share.name);
    Draws::of(seed, "kind").weighted(&Vec::from_iter(shares.iter().map(runs)))
}

/// Whether a name stands for generated runs, and not for a written scenario.
pub fn is_generated(name: &str) -> bool {
    picks_runs(name) || name.starts_with(VARIATION_OF) || random_runs_named(name).is_some()
}

/// Whether the seeds of this name pick a kind or a source. New shares or scenarios may change that choice, so a command that
/// repeats such a run has the name of the run instead.
pub(crate) fn picks_runs(name: &str) -> bool {
    name == RANDOM_ALL || name == variations::NAME
}

/// The kind of the generated run with this name.
pub(crate) fn kind_of_run(name: &str) -> &str {
    if name.starts_with(VARIATION_OF) { variations::NAME } else { name }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn variations_get_half_of_the_time_of_a_sweep() {
        let mut all = 0;
        let mut varied = 0;
        for seed in 0..50_000 {
            let name = pick_kind(&SHARES, seed);
            let millis = SHARES.iter().find(|share| share.name == name).unwrap().millis;
            all += millis;
            varied += if name == variations::NAME { millis } else { 0 };
        }

        assert_eq!(SHARES.iter().map(|share| share.percent).sum::<u64>(), 100);
        assert!((48..=52).contains(&(varied * 100 / all)), "{varied} of {all} ms");
    }

    #[test]
    fn the_name_of_a_picked_run_selects_the_same_run() {
        let all = Runs::named(RANDOM_ALL).unwrap();
        for seed in 0..60 {
            let picked = all.of_seed(seed);
            let again = Runs::named(&picked.name).unwrap().of_seed(seed);
            assert_eq!(Scenario { name: picked.name.clone(), ..again }, picked);
        }
    }
}
