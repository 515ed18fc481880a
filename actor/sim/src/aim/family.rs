//! The seeds that learn from each other. A family is small and fixed, so one seed can be replayed without its sweep: the
//! simulator plays its few elders first.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use super::points::{Lessons, POINTS_MAX, TurningPoint};
use super::tactic::{Arsenal, Tactic};
use crate::parts::draws::Draws;
use crate::system::System;

/// The distance between two seeds of a family. The seeds between them can run on other cores.
const STRIDE: u64 = 16;
/// The number of seeds in a family.
const GENERATIONS: u64 = 32;
/// The first seeds of a family draw new tactics, and after them this share varies an earlier one.
const SCOUTS: usize = 3;
const VARIED_PERCENT: u32 = 50;
/// Maximum number of families in memory. An older one is played again when it is needed.
const FAMILIES_MAX: usize = 64;

/// The families of a sweep, by their first seeds.
#[derive(Default)]
pub(crate) struct Families(Mutex<BTreeMap<u64, Arc<Mutex<Family>>>>);

pub(crate) struct Family {
    first: u64,
    /// Those of the seeds that were played.
    tactics: Vec<Tactic>,
    points: BTreeMap<TurningPoint, u64>,
    /// Each state that was reached, with its generation if only one has reached it.
    states: BTreeMap<u64, Option<usize>>,
}

impl Families {
    pub fn of(&self, seed: u64) -> Arc<Mutex<Family>> {
        let first = seed - seed % (STRIDE * GENERATIONS) + seed % STRIDE;
        let mut families = self.0.lock().expect("no panic with the lock held");
        if families.len() >= FAMILIES_MAX && !families.contains_key(&first) {
            families.pop_first();
        }
        let new = || Family { first, tactics: Vec::new(), points: BTreeMap::new(), states: BTreeMap::new() };
        families.entry(first).or_insert_with(|| Arc::new(Mutex::new(new()))).clone()
    }
}

impl Family {
    /// The first seed that was not played.
    pub fn next_seed(&self) -> u64 {
        self.first.saturating_add(STRIDE * self.tactics.len() as u64)
    }

    /// The tactic of a seed that was played.
    pub fn tactic_of(&self, seed: u64) -> Option<&Tactic> {
        self.tactics.get(((seed - self.first) / STRIDE) as usize)
    }

    /// The tactic of the next seed: a new one, or a variation of one that has reached states which no other has.
    pub fn next_tactic<S: System>(&self) -> Tactic {
        let mut draws = Draws::of(self.next_seed(), "tactic");
        let runs = self.tactics.len() as u64;
        let arsenal = Arsenal { faults: S::FAULTS, run_time: S::RUN_TIME, points: &self.points, runs };
        let mut finds = vec![0_u64; self.tactics.len()];
        for generation in self.states.values().flatten() {
            finds[*generation] += 1;
        }
        let finders = finds.iter().zip(&self.tactics).filter(|(count, _)| **count > 0);
        let parents = Vec::from_iter(finders.map(|(count, tactic)| (count * count, tactic)));
        if self.tactics.len() < SCOUTS || parents.is_empty() || !draws.chance(VARIED_PERCENT) {
            return arsenal.draw(&mut draws);
        }
        arsenal.vary(draws.weighted(&parents), &mut draws)
    }

    /// Takes the result of the next seed.
    pub fn learn(&mut self, tactic: Tactic, lessons: &Lessons) {
        for (point, count) in &lessons.points {
            if self.points.len() < POINTS_MAX || self.points.contains_key(point) {
                *self.points.entry(point.clone()).or_default() += count;
            }
        }
        for state in &lessons.states {
            self.states.entry(*state).and_modify(|finder| *finder = None).or_insert(Some(self.tactics.len()));
        }
        self.tactics.push(tactic);
    }
}
