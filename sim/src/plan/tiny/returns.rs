//! Episodes in which a node returns to a cluster that has gone on without it.

use super::{Draws, Move, TinyStory};

pub(super) const RETURNS: [Move; 3] = [TinyStory::missed_key, TinyStory::late_voter, TinyStory::stale_edit];

impl TinyStory {
    /// Ends some stories about a string with the return that suits their key.
    pub(super) fn maybe_return(&mut self, seed: u64) {
        let (percent, episode): (_, Move) = match self.key {
            "h/k" => (50, TinyStory::stale_edit),
            "k" if self.nodes.len() > 3 => (50, TinyStory::late_voter),
            _ => (10, TinyStory::missed_key),
        };
        if self.commands.is_none() && Draws::of(seed, "tiny return").chance(percent) {
            self.play(TinyStory::mend);
            self.play(episode);
        }
    }

    /// A client asks a node that has just started for a key that was created in its absence.
    fn missed_key(&mut self, node: &'static str) {
        let (other, key) = (self.other(node), format!("missed/{}", self.now));
        self.crash(node);
        self.say(&format!("put {other} {key} v{}", self.now));
        self.now += 500;
        self.restart(node);
        for round in 0..3 {
            self.now += self.rng.number(5, 20 << round);
            self.say(&format!("get {node} {key}"));
        }
    }

    /// One node and two others write at the same moment. The rest is down until the sides have met.
    fn late_voter(&mut self, _: &'static str) {
        let nodes = self.rng.shuffled(self.nodes);
        let [alone, first, second, ref down @ ..] = nodes[..] else { return };
        down.iter().for_each(|node| self.crash(node));
        self.say(&format!("partition {alone} | {first} {second}"));
        self.now += 1000;
        let key = format!("tie/{}", self.now);
        for writer in [alone, first] {
            self.say(&format!("put {writer} {key} {writer}{}", self.now));
        }
        self.now += 500;
        self.say("heal");
        self.now += self.rng.pick(&[100, 3000, 3000]);
        down.iter().for_each(|node| self.restart(node));
    }

    /// A node patches a history that the others delete and write anew. They may remove the node, and then forget the delete.
    fn stale_edit(&mut self, node: &'static str) {
        let other = self.other(node);
        self.say(&format!("put {other} h/k old{}", self.now));
        self.now += 500;
        self.say(&format!("isolate {node}"));
        self.say(&format!("put {node} h/k p{} offset=1", self.now % 100));
        self.now += 100;
        self.say(&format!("delete {other} h/k"));
        self.now += 100;
        if self.rng.chance(70) {
            self.remove(node);
        }
        for is_written in [self.rng.chance(50), self.rng.chance(50)] {
            if is_written {
                self.say(&format!("put {other} h/k anew{}", self.now));
            }
            self.now += self.rng.pick(&[100, 6000, 6000]);
        }
        self.mend(node);
        self.now += 3000;
        if self.rng.chance(50) {
            self.say(&format!("put {other} h/k q{} offset=2", self.now % 100));
        }
    }
}
