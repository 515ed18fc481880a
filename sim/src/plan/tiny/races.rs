//! Stories in which the clients of all nodes want the same thing at once: an absent key, or the next number.

use super::{Draws, TinyStory};
use crate::plan::calls::TOGGLE_SCRIPT;
use crate::scenario::calls::NUMBER_SCRIPT;

/// The share of the stories.
const PERCENT: u32 = 12;

pub(super) fn are_drawn(seed: u64) -> bool {
    Draws::of(seed, "tiny races").chance(PERCENT)
}

impl TinyStory {
    pub(super) fn races(&mut self) {
        for round in 0..self.rng.number(2, 5) {
            self.now += self.rng.pick(&[0, 500, 4000, 4000]);
            let key = format!("{}{round}", self.key);
            let gap = *self.rng.pick(&[0, 0, 2]);
            for node in self.rng.shuffled(self.nodes) {
                let value = self.value();
                let step = match self.rng.number(0, 4) {
                    0 => format!("redis {node} EVAL {TOGGLE_SCRIPT:?} 1 {key} {value}"),
                    1 | 2 => format!("apply {node} put {key} {value} if=absent"),
                    _ => format!("redis {node} SET {key} {value} NX"),
                };
                self.say(&step);
                self.say(&format!("redis {node} EVAL {NUMBER_SCRIPT:?} 1 jobs:id"));
                self.say(&format!("redis {node} XADD events * by {node}"));
                self.now += gap;
            }
            self.now += self.rng.pick(&[2, 20, 300]);
            self.anything(3);
        }
    }
}
