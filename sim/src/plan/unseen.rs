//! Random runs in which a node acts on less than its cluster knows: it is stale, it evicts, or its clock is ahead.

use super::draws::Draws;
use crate::scenario::Scenario;
use crate::scenario::parse::parse;

pub(crate) const NAME: &str = "random-unseen";

const NODES: [&str; 5] = ["a", "b", "c", "d", "e"];
/// For each type of collection, the commands that write an element. `{}` stands for a word of the draw.
const ELEMENT_WRITES: [&[&str]; 5] = [
    &["HSET page/k f{} v", "HINCRBY page/k n {}", "HSET page/k n {}"],
    &["SADD page/k m{}"],
    &["ZADD page/k 1 m{}", "ZINCRBY page/k {} n"],
    &["RPUSH page/k i{}", "LPUSH page/k i{}"],
    &["XADD page/k * f v{}"],
];

pub(super) fn unseen_run(seed: u64) -> Scenario {
    let mut rng = Draws::of(seed, "unseen");
    let mut story = UnseenStory {
        nodes: NODES[..rng.weighted(&[(5, 3), (2, 4), (1, 5)])].to_vec(),
        config: vec![format!("tombstone_grace: {}", rng.pick(&["2s", "2s", "20s"]))],
        steps: Vec::new(),
        millis: 12_000,
        rng,
    };
    if story.rng.chance(30) {
        story.config.push(format!("placement: [={}]", story.rng.pick(&["1x3", "2x3", "2x2"])));
    }
    let tellers =
        [UnseenStory::return_together, UnseenStory::evict, UnseenStory::run_ahead, UnseenStory::agree];
    tellers[story.rng.weighted(&[(3, 0), (4, 1), (3, 2), (1, 3)])](&mut story);
    let text = format!(
        "about: Seed {seed} of {NAME}.\nseed: {seed}\ncluster: {{ nodes: {}, config: {{ {} }} }}\n\
         network: {{ delay: 1ms..{}ms }}\ntimeline:\n  - {}",
        story.nodes.join(" "),
        story.config.join(", "),
        story.rng.pick(&[2, 10, 40]),
        story.steps.join("\n  - ")
    );
    parse(&format!("{NAME}.yaml"), &text).unwrap_or_else(|error| panic!("{error}\n{text}"))
}

struct UnseenStory {
    rng: Draws,
    nodes: Vec<&'static str>,
    config: Vec<String>,
    steps: Vec<String>,
    millis: u64,
}

impl UnseenStory {
    /// Adds a step, and lets some milliseconds pass.
    fn say(&mut self, step: &str, pause: u64) {
        self.steps.push(format!("{}ms {step}", self.millis));
        self.millis += pause;
    }

    fn any_node(&mut self) -> &'static str {
        self.rng.shuffled(&self.nodes)[0]
    }

    /// Several nodes miss some writes, and are asked for these keys as soon as they are back.
    fn return_together(&mut self) {
        let nodes = self.rng.shuffled(&self.nodes);
        let (present, away) = nodes.split_at(self.rng.number(1, nodes.len() as u64 - 2) as usize);
        if self.rng.chance(80) {
            // Without any data, they return as new copies.
            self.say("put a first/1..12", 1000);
        }
        for node in away {
            self.say(&format!("crash {node}"), 0);
        }
        self.millis += *self.rng.pick(&[100, 6000]);
        let size = *self.rng.pick(&[10, 20_000]);
        self.say(&format!("put {} backlog/1..60 size={size}", present[0]), 500);
        for key in 0..12 {
            let node = *self.rng.pick(present);
            self.say(&format!("put {node} k{key} {}", 100 + key), 20);
        }
        self.millis += 1000;
        for node in away {
            let pause = *self.rng.pick(&[0, 0, 5, 50]);
            self.say(&format!("restart {node}"), pause);
        }
        for key in 0..12 {
            let node = *self.rng.pick(away);
            let step = match self.rng.number(0, 4) {
                0 => format!("add {node} k{key} 1"),
                1 => format!("apply {node} put k{key} new if=absent"),
                2 => format!("redis {node} GET k{key}"),
                _ => format!("read {node} k{key}"),
            };
            let pause = *self.rng.pick(&[1, 3, 10, 30]);
            self.say(&step, pause);
        }
        self.say("wait", 0);
    }

    /// A node evicts a collection, while clients write to it and renew it at any node.
    fn evict(&mut self) {
        self.config.push("cache_limits: [page/=64KiB]".to_owned());
        if self.rng.chance(40) {
            // Removals then write their rows one by one.
            self.config.push("stream_credit: 100000".to_owned());
        }
        let writes = *self.rng.pick(&ELEMENT_WRITES);
        let (first, evictor) = (self.any_node(), self.any_node());
        for _ in 0..self.rng.number(1, 6) {
            self.write_element(first, writes);
        }
        self.say(&format!("redis {first} EXPIRE page/k 18000"), 1000);
        if self.rng.chance(80) {
            self.say(&format!("isolate {evictor}"), 100);
        }
        self.use_collection(writes);
        self.write_element(evictor, writes);
        let pause = *self.rng.pick(&[110, 1000]);
        self.say(&format!("put {evictor} page/large v size=70000 ttl=9h"), pause);
        if self.rng.chance(15) {
            self.say(&format!("crash {evictor}"), 100);
            self.say(&format!("restart {evictor}"), 1000);
        }
        self.use_collection(writes);
        self.say("heal", 100);
        self.use_collection(writes);
    }

    fn write_element(&mut self, node: &str, writes: &[&str]) {
        let word = self.rng.number(1, 9).to_string();
        let command = self.rng.pick(writes).replace("{}", &word);
        self.say(&format!("redis {node} {command}"), 100);
    }

    fn use_collection(&mut self, writes: &[&str]) {
        for _ in 0..self.rng.number(0, 4) {
            let node = self.any_node();
            match self.rng.number(0, 9) {
                0 => self.say(&format!("redis {node} EXPIRE page/k 20000"), 100),
                1 => self.say(&format!("redis {node} PERSIST page/k"), 100),
                _ => self.write_element(node, writes),
            }
        }
    }

    /// Clients build on values at a node whose clock is past their deadlines.
    fn run_ahead(&mut self) {
        if self.rng.chance(20) {
            self.config.push("policies: n/=counter".to_owned());
        }
        let (setter, wrong) = (self.any_node(), self.any_node());
        let start = *self.rng.pick(&["INCRBY", "SET"]);
        self.say(&format!("redis {setter} {start} n/sum 100 and EXPIRE n/sum 18000"), 100);
        self.say(&format!("redis {setter} HINCRBY hash n 100 and EXPIRE hash 18000"), 100);
        self.say(&format!("redis {setter} ZINCRBY scores 100 n and EXPIRE scores 18000"), 100);
        self.say(&format!("put {setter} lock first ttl=5h"), 1000);
        self.say(&format!("skew {wrong} +48h"), 100);
        match self.rng.number(0, 3) {
            0 => self.say(&format!("isolate {wrong}"), 100),
            1 => {
                self.say(&format!("crash {wrong}"), 100);
                self.say(&format!("restart {wrong}"), 1000);
            }
            _ => {}
        }
        for amount in 1..self.rng.number(2, 8) {
            let node = if self.rng.chance(70) { wrong } else { self.any_node() };
            let step = match self.rng.number(0, 5) {
                0 => format!("add {node} n/sum {amount}"),
                1 => format!("redis {node} INCRBY n/sum {amount}"),
                2 => format!("redis {node} HINCRBY hash n {amount}"),
                3 => format!("redis {node} ZINCRBY scores {amount} n"),
                4 => format!("apply {node} put lock v{amount} if=absent"),
                _ => format!("redis {node} MULTI and INCR n/sum and GET lock and EXEC"),
            };
            self.say(&step, 200);
        }
        self.say("heal", 3000);
        self.say(&format!("skew {wrong} +0s"), 0);
    }

    /// Separated nodes write the same few values of one key with siblings.
    fn agree(&mut self) {
        self.config.push("policies: s/=siblings".to_owned());
        for _ in 0..self.rng.number(6, 20) {
            let (node, value) = (self.any_node(), *self.rng.pick(&["red", "red", "blue"]));
            let step = match self.rng.number(0, 9) {
                0 => format!("isolate {node}"),
                1 => "heal".to_owned(),
                2 | 3 => format!("get {node} s/k"),
                4 => format!("{} {node} s/k", self.rng.pick(&["read", "list", "watch"])),
                _ => format!("put {node} s/k {value}{}", self.rng.pick(&["", "", " saw=last", " ttl=3s"])),
            };
            let pause = *self.rng.pick(&[0, 0, 100, 1500]);
            self.say(&step, pause);
        }
    }
}
