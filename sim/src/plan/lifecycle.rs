//! Random runs about the ordinary work of operators: nodes start, lose their disks, stay away and leave, and prefixes get new policies.

use super::draws::Draws;
use crate::scenario::Scenario;
use crate::scenario::parse::parse;

pub(crate) const NAME: &str = "random-lifecycle";

const NODES: [&str; 5] = ["a", "b", "c", "d", "e"];
const POLICIES: [&str; 4] = ["siblings", "history", "history:prefer-local", "history:fail"];
const KEYS: u64 = 4;

pub(super) fn lifecycle_run(seed: u64) -> Scenario {
    let mut rng = Draws::of(seed, "lifecycle");
    let mut story = LifecycleStory {
        nodes: NODES[..rng.weighted(&[(5, 3), (2, 4), (3, 5)])].to_vec(),
        later: "",
        down: None,
        config: vec![format!("tombstone_grace: {}", rng.pick(&["2s", "20s", "300s"]))],
        steps: Vec::new(),
        millis: 6000,
        writes: 0,
        rng,
    };
    if story.rng.chance(25) {
        story.config.push(format!("placement: [k/={}]", story.rng.pick(&["1x3", "2x3", "2x2"])));
    }
    let tellers = [
        LifecycleStory::change_policy,
        LifecycleStory::start_without_seeds,
        LifecycleStory::lose_only_seed,
        LifecycleStory::leave_in_order,
        LifecycleStory::stay_away,
    ];
    tellers[story.rng.weighted(&[(4, 0), (2, 1), (1, 2), (2, 3), (1, 4)])](&mut story);
    let text = format!(
        "about: Seed {seed} of {NAME}.\nseed: {seed}\ncluster: {{ nodes: {}{}, config: {{ {} }} }}\n\
         network: {{ delay: 1ms..{}ms }}\ntimeline:\n  - {}",
        story.nodes.join(" "),
        story.later,
        story.config.join(", "),
        story.rng.pick(&[2, 10, 20]),
        story.steps.join("\n  - ")
    );
    parse(&format!("{NAME}.yaml"), &text).unwrap_or_else(|error| panic!("{error}\n{text}"))
}

struct LifecycleStory {
    rng: Draws,
    nodes: Vec<&'static str>,
    /// The field with the nodes that join later.
    later: &'static str,
    down: Option<&'static str>,
    config: Vec<String>,
    steps: Vec<String>,
    millis: u64,
    writes: u64,
}

impl LifecycleStory {
    /// Adds a step, and lets some milliseconds pass.
    fn say(&mut self, step: &str, pause: u64) {
        self.steps.push(format!("{}ms {step}", self.millis));
        self.millis += pause;
    }

    fn any_node(&mut self) -> &'static str {
        let nodes = self.rng.shuffled(&self.nodes);
        nodes[usize::from(self.down == Some(nodes[0]))]
    }

    fn any_key(&mut self) -> String {
        format!("k/{}", self.rng.number(1, KEYS))
    }

    /// Writes a value that no other write has.
    fn put(&mut self, node: &str, key: &str, options: &str) {
        self.writes += 1;
        self.say(&format!("put {node} {key} v{} {options}", self.writes), 200);
    }

    /// Gives all keys one policy for the whole run, and a value on all nodes.
    fn fill(&mut self) {
        if self.rng.chance(40) {
            self.config.push(format!("policies: 'k/={}'", self.rng.pick(&POLICIES)));
        }
        let is_placed = self.config.iter().any(|line| line.starts_with("placement"));
        let everywhere =
            if is_placed { "ack=majority".to_owned() } else { format!("ack={}", self.nodes.len()) };
        for key in 1..=KEYS {
            self.put("a", &format!("k/{key}"), &everywhere);
        }
        self.millis += 2000;
    }

    /// Puts and deletes under the first policy.
    fn write_some(&mut self) {
        for _ in 0..self.rng.number(2, 8) {
            let node = self.any_node();
            let key = self.any_key();
            match self.rng.chance(30) {
                true => self.say(&format!("delete {node} {key}"), 200),
                false => self.put(node, &key, ""),
            }
        }
    }

    /// Clients use a node that may lack the data of its cluster.
    fn use_new_node(&mut self, node: &str) {
        for _ in 0..self.rng.number(4, 10) {
            let key = self.any_key();
            let step = match self.rng.number(0, 6) {
                0 => format!("get {node} {key} read=majority"),
                1 => format!("apply {node} put {key} default{} if=absent", self.millis),
                2 => format!("list {node} k/"),
                3 => format!("redis {node} HSET own f{} v", self.millis),
                4 => format!("put {node} mine v{} {}", self.millis, self.rng.pick(&["", "ack=majority"])),
                _ => format!("get {node} {key}"),
            };
            let pause = *self.rng.pick(&[1, 20, 300, 3000]);
            self.say(&step, pause);
        }
    }

    /// A prefix with living keys gets another policy node by node, while one node has older versions.
    fn change_policy(&mut self) {
        let waits = self.rng.chance(70);
        self.config.push(format!("rules_wait: {waits}"));
        self.write_some();
        let stale = self.any_node();
        let absence = *self.rng.pick(&["snapshot", "backup", "crash", "isolate"]);
        self.millis += 1000;
        self.say(&format!("{absence} {stale}"), 500);
        self.down = (absence == "crash").then_some(stale);
        if self.rng.chance(50) {
            // The later writes then have another origin.
            let node = self.any_node();
            self.restart(node);
        }
        self.write_some();
        let policy = *self.rng.pick(&[&POLICIES[..], &["siblings"; 2]].concat());
        for node in self.rng.shuffled(&self.nodes) {
            self.say(&format!("configure {node} policies k/={policy}"), 0);
            if self.down != Some(node) {
                self.restart(node);
            }
            if self.rng.chance(30) {
                let step = format!("delete {} {}", self.any_node(), self.any_key());
                self.say(&step, 200);
            }
        }
        self.millis += 3000;
        self.write_with_contexts();
        match absence {
            "isolate" => self.say("heal", 0),
            "crash" => self.say(&format!("restart {stale}"), 0),
            _ => {
                self.say(&format!("crash {stale}"), 100);
                self.say(&format!("restore {stale}"), 100);
                self.say(&format!("restart {stale}"), 0);
            }
        }
        self.down = None;
        self.millis += *self.rng.pick(&[50, 8000]);
        self.write_with_contexts();
        self.say("wait", 0);
    }

    fn restart(&mut self, node: &str) {
        self.say(&format!("crash {node}"), 300);
        self.say(&format!("restart {node}"), 1500);
    }

    fn write_with_contexts(&mut self) {
        for _ in 0..self.rng.number(1, 6) {
            let node = self.any_node();
            let key = self.any_key();
            self.say(&format!("get {node} {key}"), 200);
            match self.rng.number(0, 3) {
                0 => self.say(&format!("delete {node} {key}"), 200),
                1 => self.put(node, &key, ""),
                _ => self.put(node, &key, "saw=last"),
            }
        }
    }

    /// One or two new nodes start while they reach none of their seed nodes.
    fn start_without_seeds(&mut self) {
        self.fill();
        let new: &[&str] = if self.rng.chance(50) { &["x"] } else { &["x", "y"] };
        self.later = if new.len() == 1 { ", later: x" } else { ", later: x y" };
        if new.len() > 1 {
            let seeds = *self.rng.pick(&["x", "a,x"]);
            self.say(&format!("configure y seed_nodes {seeds}"), 0);
        }
        self.say(&format!("partition {} | {}", self.nodes.join(" "), new.join(" ")), 100);
        new.iter().for_each(|node| self.say(&format!("join {node}"), 10));
        new.iter().for_each(|node| self.use_new_node(node));
        self.say("get a mine read=majority", 500);
        self.say("heal", 0);
        self.use_new_node("x");
    }

    /// All nodes have the same only seed node, and that one loses its disk.
    fn lose_only_seed(&mut self) {
        self.config.push("seed_nodes: [a]".to_owned());
        self.fill();
        self.say("crash a", 100);
        let outage = *self.rng.pick(&[100, 5000]);
        self.say("wipe a", outage);
        self.say("restart a", 1);
        self.use_new_node("a");
    }

    /// Members with a confirmed write leave, while it is on its way to the others.
    fn leave_in_order(&mut self) {
        self.nodes = NODES.to_vec();
        self.fill();
        let nodes = self.rng.shuffled(&self.nodes);
        let (near, far) = nodes.split_at(3);
        let sides = format!("partition {} | {}", near.join(" "), far.join(" "));
        self.say(&sides, 500);
        self.put(near[0], "k/1", "ack=majority");
        let heals_early = self.rng.chance(40);
        for node in &near[..2] {
            let pause = *self.rng.pick(&[0, 2000]);
            self.say(&format!("leave {node}"), pause);
        }
        self.millis += 500;
        self.say("heal", 0);
        if !heals_early {
            for (kind, to) in
                ["push", "step", "sync-message"].iter().flat_map(|kind| far.iter().map(move |to| (kind, to)))
            {
                self.say(&format!("drop every {kind} {} -> {to}", near[2]), 0);
            }
        }
        self.millis += 2000;
        self.say(&sides, 12_000);
        far.iter().for_each(|node| self.say(&format!("get {node} k/1 read=majority"), 3000));
        self.say("heal", 0);
    }

    /// A ship makes a session last, and stays at sea until long after its former deadline.
    fn stay_away(&mut self) {
        let ship = self.any_node();
        self.put(ship, "session", "ttl=8s ack=majority");
        self.say(&format!("isolate {ship}"), 1000);
        self.say(&format!("expire {ship} session never"), 1000);
        self.write_some();
        self.millis += self.rng.number(30, 90) * 1000;
        self.say("heal", 0);
    }
}
