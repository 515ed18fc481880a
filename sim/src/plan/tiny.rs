//! Tiny runs: short stories about one key on two to five nodes.
//!
//! Other random runs spread their faults over many keys. Here all of them meet the same key, so rare pairs of faults are
//! frequent. A story is a few episodes with random steps in between, written in the language of scenarios.

mod contest;
mod majorities;
pub(super) mod of_bytes;
mod races;
mod returns;

use std::collections::BTreeSet;

use super::calls::TOGGLE_SCRIPT;
use super::commands::CommandDraw;
use super::draws::Draws;
use crate::scenario::Scenario;
use crate::scenario::parse::parse;

const NODES: [&str; 5] = ["a", "b", "c", "d", "e"];
const POLICIES: &str = "c/=counter s/=siblings h/=history:prefer-network";

type Move = fn(&mut TinyStory, &'static str);

const EPISODES: [(u64, Move); 9] = [
    (2, TinyStory::chain_of_restores),
    (1, TinyStory::missed_renewal),
    (5, TinyStory::stale_backups),
    (2, TinyStory::exile),
    (3, TinyStory::split_writes),
    (3, TinyStory::damage),
    (2, TinyStory::outage),
    (2, TinyStory::new_disk),
    (1, TinyStory::lost_overwrite),
];
const RARE_FAULTS: [Move; 9] = [
    TinyStory::new_disk,
    TinyStory::restore,
    TinyStory::damage,
    TinyStory::remove,
    TinyStory::leave,
    TinyStory::clone_disk,
    TinyStory::skew,
    TinyStory::retire,
    TinyStory::new_rules,
];

/// The tiny run of this seed.
pub(super) fn tiny_run(seed: u64) -> Scenario {
    story(seed, None)
}

/// A story about a string, or with `commands` about a collection.
pub(super) fn story(seed: u64, commands: Option<CommandDraw>) -> Scenario {
    let mut rng = Draws::of(seed, "tiny");
    let nodes = &NODES[..rng.weighted(&[(3, 2), (5, 3), (1, 4), (2, 5)])];
    let key = rng.weighted(&[(3, "k"), (2, "cell/k"), (1, "c/k"), (2, "s/k"), (1, "h/k")]);
    let key = if commands.is_some() { "k" } else { key };
    let (partitions, replicas) = (u64::from(rng.chance(25)), rng.number(2, nodes.len() as u64));
    let strategy = *Draws::of(seed, "tiny strategy").pick(&reknit::internals::model::Strategy::ALL);
    let mut config = format!("tombstone_grace: {}", rng.pick(&["200ms", "200ms", "1s"]));
    config.extend(
        POLICIES
            .split(' ')
            .find(|rule| key.starts_with(&rule[..2]))
            .map(|rule| format!(", policies: '{}'", rule.replace("prefer-network", strategy.name()))),
    );
    // With a credit, nodes also retire origins after four starts.
    config.extend(rng.chance(60).then(|| format!(", stream_credit: {}", rng.pick(&[1, 4000]))));
    config.extend((partitions > 0).then(|| format!(", placement: [=1x{replicas}]")));
    let is_contest = commands.is_none() && partitions == 0 && contest::is_drawn(seed, nodes.len());
    let majority =
        TinyStory::majority_episode(seed, nodes.len()).filter(|_| commands.is_none() && !is_contest);
    let has_cache = majority.is_some_and(|episode| episode.has_cache);
    config.extend(has_cache.then_some(", cache_limits: [page/=64KiB]"));
    let has_locks = commands.is_none() && !is_contest && races::need_majorities(seed);
    config.extend(has_locks.then_some(", majority_prefixes: [locks/]"));
    let head = format!(
        "about: Tiny run of seed {seed}.\nseed: {seed}\ncluster: {{ nodes: {}, config: {{ {config} }} }}\n\
         network: {{ delay: {} }}\nclocks: {{ granularity: {} }}\ntimeline:\n",
        nodes.join(" "),
        rng.pick(&["1ms..5ms", "1ms..5ms", "5ms..60ms"]),
        rng.pick(if has_cache || is_contest { &["100ms", "100ms"] } else { &["1ms", "100ms"] }),
    );
    let faults = rng.shuffled(&RARE_FAULTS)[..rng.number(0, 3) as usize].to_vec();
    let (off, left) = Default::default();
    let mut story = TinyStory {
        rng,
        nodes,
        key,
        partitions,
        replicas,
        faults,
        off,
        left,
        text: head,
        now: 3000,
        writes: 0,
        commands,
    };
    if is_contest {
        story.contest();
        let mut run = story.into_run();
        run.set_policy(contest::FORKED, &format!("history:{}", strategy.name()));
        return run;
    }
    if story.commands.is_none() && races::are_drawn(seed) {
        story.races(has_locks);
        return story.into_run();
    }
    if story.rng.chance(if partitions > 0 { 20 } else { 3 }) {
        story.play(TinyStory::young_survivor);
    }
    if let Some(episode) = majority.filter(|episode| !episode.is_last) {
        story.play(episode.steps);
    }
    for _ in 0..story.rng.number(1, 2) {
        story.command("a", CommandDraw::add);
        story.play(TinyStory::write);
        let episode = story.rng.weighted(&EPISODES);
        let renews = story.commands.is_some() && story.rng.chance(20);
        story.play(if renews { TinyStory::late_renewals } else { episode });
        story.anything(4);
    }
    story.maybe_return(seed);
    if let Some(episode) = majority.filter(|episode| episode.is_last) {
        story.play(TinyStory::mend);
        story.play(episode.steps);
    }
    let mut run = story.into_run();
    if let Some(strategy) = majority.and_then(|episode| episode.strategy) {
        run.set_policy("log/", &format!("history:{}", strategy.name()));
    }
    run
}

struct TinyStory {
    rng: Draws,
    nodes: &'static [&'static str],
    key: &'static str,
    /// The placement rule; no partitions for none.
    partitions: u64,
    replicas: u64,
    /// The rare faults that can happen between episodes.
    faults: Vec<Move>,
    off: BTreeSet<&'static str>,
    left: BTreeSet<&'static str>,
    text: String,
    /// In milliseconds.
    now: u64,
    writes: u32,
    commands: Option<CommandDraw>,
}

impl TinyStory {
    fn into_run(mut self) -> Scenario {
        self.mend("");
        parse("random-tiny.yaml", &self.text).unwrap_or_else(|error| panic!("{error}\n{}", self.text))
    }

    fn say(&mut self, step: &str) {
        self.text += &format!("  - {}ms {step}\n", self.now);
    }

    /// Makes a move at any node. The pause after it is as long as a race, a probe or a garbage collection.
    fn play(&mut self, step: Move) {
        let node = *self.rng.pick(self.nodes);
        step(self, node);
        let (least, most) = *self.rng.pick(&[(15, 40), (100, 600), (2000, 3500)]);
        self.now += self.rng.number(least, most);
    }

    fn anything(&mut self, most: u64) {
        let mut moves: Vec<(u64, Move)> = vec![
            (5, Self::write),
            (3, Self::look),
            (2, Self::cut),
            (2, Self::mend),
            (1, Self::crash),
            (1, Self::collect),
        ];
        moves.extend(self.faults.iter().map(|fault| (2, *fault)));
        for _ in 0..self.rng.number(0, most) {
            let step = self.rng.weighted(&moves);
            self.play(step);
        }
    }

    fn other(&mut self, node: &str) -> &'static str {
        self.rng.shuffled(self.nodes).into_iter().find(|other| *other != node).expect("there are two nodes")
    }

    /// A value that no other write has. The judge reads puts and increments from the bits of a sum.
    fn value(&mut self) -> u64 {
        self.writes += 1;
        u64::from(self.writes) << 40
    }

    /// Lets a client use the collection, if the story has one.
    fn command(&mut self, node: &str, draw: fn(&mut CommandDraw, &str) -> String) -> bool {
        let Some(step) = self.commands.as_mut().map(|commands| draw(commands, node)) else { return false };
        self.say(&step);
        self.now += self.rng.pick(&[0, 10, 40]);
        true
    }

    fn write(&mut self, node: &'static str) {
        if self.command(node, CommandDraw::write) {
            for _ in 0..self.rng.number(0, 3) {
                let node = if self.rng.chance(70) { node } else { self.other(node) };
                self.command(node, CommandDraw::write);
            }
            return;
        }
        let (key, number) = (self.key, self.value());
        let (value, bit) = (format!("v{}", self.writes), 1_u64 << (self.writes % 40));
        let life = *self.rng.pick(&["500ms", "2s", "6s", "24h"]);
        let ttl = if key != "h/k" && self.rng.chance(25) { format!(" ttl={life}") } else { String::new() };
        let step = match (key, self.rng.number(0, 9)) {
            (_, 0) => format!("delete {node} {key}"),
            (_, 1) => format!("redis {node} DEL {key}"),
            ("c/k", _) => format!("put {node} {key} +{bit}"),
            ("cell/k", 2..7) => format!("add {node} {key} {bit}{ttl}"),
            ("cell/k", 7) => format!("expire {node} {key} {life}"),
            ("cell/k", _) => format!("put {node} {key} {number}{ttl}"),
            (_, 2) => format!("apply {node} put {key} {value} if={}", self.rng.pick(&["absent", "read"])),
            ("k", 3) => format!("redis {node} EVAL {TOGGLE_SCRIPT:?} 1 {key} {value}"),
            ("k", 4) => format!("redis {node} MULTI and GETSET {key} {value} and EXEC"),
            ("h/k", 3..7) => format!("put {node} {key} {value} offset={}", self.rng.number(0, 3)),
            ("s/k", 3..7) => {
                self.say(&format!("get {node} {key}"));
                self.now += 150;
                format!("put {node} {key} {value} saw=last{ttl}")
            }
            _ => format!("put {node} {key} {value}{ttl}"),
        };
        self.say(&step);
    }

    fn look(&mut self, node: &'static str) {
        if self.command(node, CommandDraw::read) {
            return;
        }
        let look = *self.rng.pick(&[
            "watch N \"\"",
            "watch N \"\"",
            "list N \"\"",
            "read N K",
            "get N K",
            "get N K read=majority",
        ]);
        self.say(&look.replace('N', node).replace('K', self.key));
    }

    /// Asks a node that has just started, at growing intervals.
    fn probe(&mut self, node: &'static str) {
        for round in 0..6 {
            self.now += self.rng.number(5, 10 << round);
            self.say(&format!("redis {node} PING"));
            if !self.command(node, CommandDraw::read) {
                self.say(&format!("get {node} {}", self.key));
            }
        }
    }

    fn cut(&mut self, node: &'static str) {
        let step = match self.rng.number(0, 3) {
            0 => format!("cut {node} -> {}", self.other(node)),
            1 => format!("isolate {node} on {}", self.rng.pick(&["pull", "step-end", "handshake"])),
            _ => format!("isolate {node}"),
        };
        self.say(&step);
    }

    fn crash(&mut self, node: &'static str) {
        if !self.left.contains(node) && self.off.insert(node) {
            self.say(&format!("crash {node}"));
        }
    }

    fn restart(&mut self, node: &'static str) {
        self.crash(node);
        if self.off.remove(node) {
            self.say(&format!("restart {node}"));
        }
    }

    fn mend(&mut self, _: &'static str) {
        self.say("heal");
        self.off.clone().into_iter().for_each(|node| self.restart(node));
    }

    fn collect(&mut self, _: &'static str) {
        self.off.clone().into_iter().for_each(|node| self.restart(node));
        self.say("delete a other");
        self.now += 2500;
    }

    fn replace_disk(&mut self, node: &'static str, step: &str) {
        self.crash(node);
        self.say(step);
        self.restart(node);
        self.now += self.rng.pick(&[0, 30, 150]);
        self.rng.pick(&[Self::write, Self::probe, Self::probe, Self::look, Self::cut])(self, node);
    }

    fn restore(&mut self, node: &'static str) {
        self.replace_disk(node, &format!("restore {node}"));
    }

    fn clone_disk(&mut self, node: &'static str) {
        let source = self.other(node);
        self.replace_disk(node, &format!("clone {source} {node}"));
    }

    fn remove(&mut self, node: &'static str) {
        self.crash(node);
        self.say(&format!("remove {node}"));
    }

    fn leave(&mut self, node: &'static str) {
        if self.nodes.len() - self.left.len() > 2 && !self.off.contains(node) && self.left.insert(node) {
            self.say(&format!("leave {node}"));
        }
    }

    fn skew(&mut self, node: &'static str) {
        let offset = self.rng.pick(&["+1s", "+5s", "+20s", "-1s", "-5s", "-20s"]);
        self.say(&format!("skew {node} {offset}"));
    }

    fn retire(&mut self, node: &'static str) {
        for _ in 0..5 {
            self.restart(node);
            self.now += 400;
            self.say(&format!("put {node} filler f{}", self.now));
            self.now += 100;
        }
        self.now += 1500;
    }

    fn new_rules(&mut self, node: &'static str) {
        if self.partitions < 2 {
            self.partitions += 1;
            self.say(&format!("place ={}x{}", self.partitions, self.replicas));
        }
        self.restart(node);
    }

    /// The cluster goes on for so long that a node from before has to resync.
    fn age(&mut self) {
        (0..self.rng.number(1, 3)).for_each(|_| self.play(Self::write));
        if self.commands.is_some() {
            self.play(|story, node| _ = story.command(node, CommandDraw::remove));
        }
        self.play(Self::collect);
        if self.rng.chance(50) {
            self.play(Self::retire);
        }
        self.anything(2);
    }

    fn stale_backups(&mut self, node: &'static str) {
        self.nodes.iter().for_each(|node| self.say(&format!("snapshot {node}")));
        self.age();
        self.restore(node);
        if self.rng.chance(60) {
            self.play(Self::look);
            self.play(Self::cut);
            self.play(Self::restore);
        }
    }

    /// A restored node catches up, and is then the only peer of the next one.
    fn chain_of_restores(&mut self, node: &'static str) {
        let next = self.other(node);
        [node, next].iter().for_each(|node| self.say(&format!("snapshot {node}")));
        [Self::write, Self::write, Self::retire].into_iter().for_each(|step| self.play(step));
        self.restore(node);
        self.now += 4000;
        self.nodes
            .iter()
            .filter(|other| ![node, next].contains(other))
            .for_each(|other| self.say(&format!("isolate {other}")));
        self.restore(next);
        self.now += 2000;
    }

    /// A node takes a value for expired that another one has renewed, and a client deletes it there.
    fn missed_renewal(&mut self, node: &'static str) {
        let (other, value) = (self.other(node), self.value());
        self.say(&format!("put {node} cell/k {value} ttl=1s"));
        self.now += 300;
        self.say(&format!("isolate {node}"));
        self.say(&format!("expire {other} cell/k 24h"));
        self.now += self.rng.number(500, 1200);
        self.say(&format!("redis {node} DEL cell/k"));
    }

    /// A node renews a collection behind a partition, while the others see it expire and begin to sweep.
    fn late_renewals(&mut self, node: &'static str) {
        let other = self.other(node);
        self.command(other, CommandDraw::add);
        self.say(&format!("redis {other} PEXPIRE k 1500"));
        for _ in 0..self.rng.number(1, 3) {
            self.now += self.rng.number(100, 1300);
            self.say(&format!("isolate {node}"));
            let life = self.rng.pick(&[3000, 5000, 90_000_000]);
            self.say(&format!("redis {node} PEXPIRE k {life}"));
            self.now += self.rng.number(1000, 3000);
            self.rng.pick(&[Self::write, Self::look, Self::skew])(self, other);
            self.anything(1);
            self.say("heal");
        }
    }

    /// A member is removed, runs on alone, and returns.
    fn exile(&mut self, node: &'static str) {
        self.remove(node);
        self.now += 300;
        self.say(&format!("isolate {node}"));
        self.restart(node);
        if self.commands.is_some() {
            self.now += 1500;
            self.write(node);
        }
        self.age();
        self.say("heal");
    }

    /// Each side of a partition writes at the same moment.
    fn split_writes(&mut self, node: &'static str) {
        self.mend(node);
        let mut sides = vec![Vec::new(); self.rng.number(2, self.nodes.len() as u64) as usize];
        for (place, node) in self.rng.shuffled(self.nodes).into_iter().enumerate() {
            let side = if place < sides.len() { place } else { self.rng.number(0, 1) as usize };
            sides[side].push(node);
        }
        self.say(&format!(
            "partition {}",
            sides.iter().map(|side| side.join(" ")).collect::<Vec<_>>().join(" | ")
        ));
        self.now += 1000;
        for side in sides {
            if self.command(side[0], CommandDraw::add) {
                self.write(side[0]);
                continue;
            }
            let value = self.value();
            self.say(&format!("put {} {} {value}", side[0], self.key));
        }
        self.now += self.rng.pick(&[100, 3000, 12_000]);
        for step in [Self::restart, Self::mend, Self::cut, Self::restart] {
            if self.rng.chance(40) {
                self.play(step);
            }
        }
        self.say("heal");
    }

    fn damage(&mut self, node: &'static str) {
        let key = if self.commands.is_some() { "" } else { self.key };
        self.say(format!("corrupt {node} {key}").trim_end());
        self.now += 10;
        self.rng.pick(&[Self::write, Self::write, Self::look, Self::cut])(self, node);
    }

    /// The only copy of a write becomes corrupt, while another node lacks the value before it.
    fn lost_overwrite(&mut self, node: &'static str) {
        let behind = self.other(node);
        for cut_off in [behind, node] {
            self.say(&format!("isolate {cut_off}"));
            self.write(node);
            self.now += 300;
        }
        self.damage(node);
        self.say("heal");
        self.play(Self::cut);
        self.look(behind);
        self.play(Self::look);
    }

    /// A node misses writes, and clients return as soon as it does.
    fn outage(&mut self, node: &'static str) {
        self.crash(node);
        (0..3).for_each(|_| self.play(Self::write));
        self.restart(node);
        self.probe(node);
        self.write(node);
    }

    /// A node copies the key behind other ones.
    fn new_disk(&mut self, node: &'static str) {
        let (source, is_read_only) = (self.other(node), self.rng.chance(40));
        (0..4).for_each(|number| self.say(&format!("put {source} filler/{number} f{}", self.now)));
        self.play(Self::write);
        if is_read_only {
            self.say(&format!("mode {node} read-only"));
        }
        self.replace_disk(node, &format!("wipe {node}"));
        if is_read_only {
            self.say(&format!("mode {node} normal"));
        }
    }

    /// A node loses all peers while the cluster forms.
    fn young_survivor(&mut self, node: &'static str) {
        self.now = 500;
        for _ in 0..self.rng.number(2, 16) {
            self.say(&format!("put a filler f{}", self.now));
            self.now += 100;
        }
        self.say(&format!("isolate {node}"));
        self.now += 41_000;
        self.say(&format!("put {node} filler alone"));
        self.write(node);
        self.now += 6000;
        self.say("heal");
    }
}
