//! Stories that are one collision and one fork. Clients read at each node before the sides meet, so the judge can count the votes.

use super::TinyStory;
use crate::plan::draws::Draws;

/// The share of the stories with three nodes or more.
const PERCENT: u32 = 15;
const VOTED: &str = "poll";
/// This key is a history.
pub(super) const FORKED: &str = "fork";

pub(super) fn is_drawn(seed: u64, nodes: usize) -> bool {
    nodes >= 3 && Draws::of(seed, "tiny contest").chance(PERCENT)
}

impl TinyStory {
    pub(super) fn contest(&mut self) {
        let mut present = self.rng.shuffled(self.nodes);
        // These get their first values after the sides have met, and have no vote.
        for _ in 0..self.rng.number(0, present.len() as u64 - 3) {
            let absent = present.remove(0);
            self.crash(absent);
        }
        let mut sides = vec![Vec::new(); self.rng.weighted(&[(3, 2), (1, 3)])];
        for (place, node) in present.iter().enumerate() {
            let side = if place < sides.len() { place } else { self.rng.number(0, 1) as usize };
            sides[side].push(*node);
        }
        self.say(&format!(
            "partition {}",
            Vec::from_iter(sides.iter().map(|side| side.join(" "))).join(" | ")
        ));
        self.now += 1000;
        for (place, side) in sides.iter().enumerate() {
            // The last side may agree with the first, and equal values share their votes.
            let value = if place == 2 && self.rng.chance(40) { 0 } else { place };
            self.say(&format!("put {} {VOTED} v{value}", side[0]));
        }
        self.now += 300;
        for (place, side) in sides.iter().enumerate() {
            self.say(&format!("put {} {FORKED} v{place}", side[0]));
        }
        self.now += 600;
        for node in &present {
            self.say(&format!("get {node} {VOTED}"));
            self.say(&format!("get {node} {FORKED}"));
        }
        self.now += self.rng.pick(&[200, 3000]);
        // The vote of this node is missing at first.
        if self.rng.chance(50) {
            self.crash(present[present.len() - 1]);
        }
        self.say("heal");
        self.now += 6000;
        if self.rng.chance(30) {
            self.restart(present[0]);
            self.now += 1000;
        }
    }
}
