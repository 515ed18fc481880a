//! Stories in which the clients of all nodes want the same thing at once: an absent key, or the next number.

use super::{Draws, TinyStory};
use crate::plan::calls::TOGGLE_SCRIPT;
use crate::scenario::calls::NUMBER_SCRIPT;

/// The share of the stories.
const PERCENT: u32 = 12;

pub(super) fn are_drawn(seed: u64) -> bool {
    Draws::of(seed, "tiny races").chance(PERCENT)
}

/// Whether such a story has its races under `majority_prefixes`.
pub(super) fn need_majorities(seed: u64) -> bool {
    are_drawn(seed) && Draws::of(seed, "tiny locks").chance(50)
}

impl TinyStory {
    pub(super) fn races(&mut self, need_majorities: bool) {
        if need_majorities { self.locks() } else { self.first_claims() }
    }

    /// Clients take, renew and release locks, and count. Faults strike between the two round trips of their writes.
    fn locks(&mut self) {
        for round in 0..self.rng.number(3, 6) {
            self.now += self.rng.pick(&[0, 500, 4000, 6000]);
            let key = format!("locks/{}", round / 2);
            let are_released = round % 2 == 0 && self.rng.chance(30);
            for node in self.rng.shuffled(self.nodes) {
                let value = self.value();
                let step = match self.rng.number(0, 3) {
                    0 if are_released => format!("redis {node} EVAL {TOGGLE_SCRIPT:?} 1 {key} {value}"),
                    1 if are_released => format!("redis {node} DEL {key}"),
                    2 if are_released => format!("redis {node} SET {key} {value} NX PX 2000"),
                    _ => format!("redis {node} SET {key} {value} NX"),
                };
                self.say(&step);
                self.say(&format!("redis {node} EVAL {NUMBER_SCRIPT:?} 1 locks/turns"));
                self.now += self.rng.pick(&[0, 0, 2]);
            }
            self.now += self.rng.pick(&[2, 5, 9, 20, 300]);
            let fault = *self.rng.pick(&[Self::cut, Self::cut, Self::mend, Self::crash]);
            self.play(fault);
            self.anything(2);
        }
    }

    fn first_claims(&mut self) {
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
