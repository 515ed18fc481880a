//! The density of a random run: how closely its faults and requests follow each other.

use std::ops::Range;
use std::time::Duration;

use crate::parts::draws::{Draws, readable};
use crate::parts::storm::Storm;
use crate::parts::suggest::instead;
use crate::system::{Fault, System};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Density {
    /// Single faults, some of them long.
    #[default]
    Calm,
    /// The same, with gusts.
    Rough,
    /// Strong gusts, and few long faults.
    Storm,
    /// Few faults that are drawn beforehand. An adversary adds the others while the run goes on.
    Aimed,
}

/// A storm raises the number of requests up to this one. A check of a longer history could take too long.
const STORM_REQUESTS_MAX: u32 = 400;

const WORDS: [(&str, Density); 4] = [
    ("calm", Density::Calm),
    ("rough", Density::Rough),
    ("storm", Density::Storm),
    ("aimed", Density::Aimed),
];

/// The periods of a run that have its requests. Each begins an equal part of the run.
pub(crate) struct Gusts {
    count: u32,
    part: Duration,
    /// A part is this many times as long as its gust.
    squeeze: u32,
}

impl Density {
    pub fn of<S: System>(seed: u64) -> Density {
        // Not drawn, because all seeds of a family must be aimed.
        if seed % 4 >= 2 && has_blows::<S>() {
            return Density::Aimed;
        }
        Draws::of(seed, "density").weighted(&[
            (35, Density::Calm),
            (20, Density::Rough),
            (45, Density::Storm),
        ])
    }

    pub fn read(word: &str) -> Result<Density, String> {
        let found = WORDS.into_iter().find(|(known, _)| *known == word).map(|(_, density)| density);
        found.ok_or_else(|| {
            format!("unknown density '{word}', {}", instead(word, WORDS.map(|(known, _)| known)))
        })
    }

    pub fn word(self) -> &'static str {
        WORDS[self as usize].0
    }

    /// The chance of each kind of single faults, in percent.
    pub fn fault_percent(self) -> u32 {
        match self {
            Density::Calm | Density::Rough => 55,
            Density::Storm => 15,
            Density::Aimed => 5,
        }
    }

    /// The mean time between two requests, before the gusts gather them. `usual` is the one that the system asks for.
    pub fn request_gap(self, draws: &mut Draws, usual: Duration, run_time: Duration) -> Duration {
        let least = usual.min(run_time / STORM_REQUESTS_MAX);
        match self {
            Density::Calm | Density::Rough => draws.log_between(usual / 2, usual * 3),
            Density::Storm => draws.log_between(usual / 5, usual / 2).max(least),
            Density::Aimed => draws.log_between(usual / 5, usual).max(least),
        }
    }

    pub fn gusts(self, seed: u64, run_time: Duration) -> Gusts {
        let mut draws = Draws::of(seed, "gusts");
        let (count, squeeze) = match self {
            Density::Calm | Density::Aimed => (1, 1),
            Density::Rough => (draws.number(1, 4), draws.number(1, 2)),
            Density::Storm => (draws.number(1, 4), draws.number(1, 3)),
        };
        Gusts { count: count as u32, part: run_time / count as u32, squeeze: squeeze as u32 }
    }

    /// The storm of a run whose system can have these faults.
    pub fn storm(self, draws: &mut Draws, faults: &[Fault]) -> Option<Storm> {
        let (percent, gaps) = match self {
            Density::Calm | Density::Aimed => return None,
            Density::Rough => (55, [200, 2000]),
            Density::Storm => (85, [20, 200]),
        };
        let [loses, duplicates, delays, restarts] =
            [Fault::Loss, Fault::Duplicate, Fault::Delay, Fault::Crash]
                .map(|it| draws.chance(percent) && faults.contains(&it));
        Some(Storm { loses, duplicates, delays, restarts, gaps: gaps.map(Duration::from_millis) })
    }
}

/// Whether an adversary could do anything to this system.
fn has_blows<S: System>() -> bool {
    let blows = [Fault::Partition, Fault::Loss, Fault::Duplicate, Fault::Delay, Fault::Crash, Fault::Pause];
    !S::VERBS.is_empty() || blows.iter().any(|fault| S::FAULTS.contains(fault))
}

impl Gusts {
    /// Moves a time into the gust of its part.
    pub fn gather(&self, at: Duration) -> Duration {
        let within = Duration::from_nanos((at.as_nanos() % self.part.as_nanos().max(1)) as u64);
        readable(at - within + within / self.squeeze)
    }

    pub fn periods(&self) -> Vec<Range<Duration>> {
        let period = |start| readable(start)..readable(start + self.part / self.squeeze);
        (0..self.count).map(|number| period(self.part * number)).collect()
    }
}
