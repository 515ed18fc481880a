//! The places of recent versions in the change log, in memory. An overwrite needs the place of the version that it replaces.
//!
//! Consecutive dots of an origin mostly get consecutive places, so one run describes many versions.

use std::collections::{BTreeMap, VecDeque};

use crate::model::{Dot, Origin};

/// Maximum number of origins. Beyond it, the oldest origin is forgotten.
const ORIGINS_MAX: usize = 8;
/// Maximum number of runs per origin. Beyond it, the oldest run is forgotten.
const RUNS_MAX: usize = 4096;

/// For some dots, the last place that they were given.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct RecentPlaces(BTreeMap<Origin, VecDeque<PlaceRun>>);

/// The sequence numbers `first..=last` have the places from `place` on. The runs of an origin are in ascending order.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
struct PlaceRun {
    first: u64,
    last: u64,
    place: u64,
}

impl RecentPlaces {
    /// The last place of a dot, unless it was forgotten.
    pub fn get(&self, dot: Dot) -> Option<u64> {
        let runs = self.0.get(&dot.origin)?;
        let run = runs.get(runs.partition_point(|run| run.last < dot.seq))?;
        Some(run.place + dot.seq.checked_sub(run.first)?)
    }

    /// Records a new entry of the log.
    pub fn insert(&mut self, dot: Dot, place: u64) {
        let runs = self.0.entry(dot.origin).or_default();
        match runs.back_mut() {
            Some(run) if dot.seq <= run.last => {
                // A version that comes late is not recorded. If it had a place before, that place is outdated.
                let at = runs.partition_point(|run| run.last < dot.seq);
                if runs[at].first <= dot.seq {
                    runs.remove(at);
                }
            }
            Some(run) if dot.seq - 1 == run.last && place == run.place + (dot.seq - run.first) => {
                run.last += 1
            }
            _ => {
                if runs.len() == RUNS_MAX {
                    runs.pop_front();
                }
                runs.push_back(PlaceRun { first: dot.seq, last: dot.seq, place });
            }
        }
        if self.0.len() > ORIGINS_MAX {
            self.0.pop_first();
        }
    }
}

#[cfg(test)]
#[path = "recent_places_tests.rs"]
mod tests;
