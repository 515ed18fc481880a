//! Mixed runs: links, placement, kinds of data, bad states and faults are drawn independently of each other.
//!
//! Each choice has a random stream of its own. A wrong clock and an absent member last while the other episodes take place.

use std::time::Duration;

use super::commands::CommandDraw;
use super::draws::Draws;
use super::features::LASTING;
use super::service::any_history;
use super::{RANDOM_MIXED, operations, service};
use crate::scenario::Scenario;
use crate::scenario::parse::parse;

const NODES: [&str; 4] = ["a", "b", "c", "d"];
const NEWCOMER: &str = "e";
/// A life that outlasts the run, in seconds, and the error of a clock that has passed it.
const LONG_LIFE: u64 = 90_000;
const CLOCK_ERROR: &str = "48h";

/// A part of a story: its name, its share of the runs in percent, and its steps at a node.
type Part = (&'static str, u32, fn(&mut MixedStory, &'static str));

const DATA: [Part; 7] = [
    ("strings", 50, MixedStory::use_strings),
    ("collections", 40, MixedStory::use_collections),
    ("siblings", 25, MixedStory::use_siblings),
    ("sessions", 50, MixedStory::use_sessions),
    ("cache", 30, MixedStory::use_cache),
    ("counters", 20, MixedStory::use_counters),
    ("histories", 30, MixedStory::use_histories),
];
const EPISODES: [Part; 9] = [
    ("restart", 35, MixedStory::restart),
    ("pause", 15, MixedStory::pause),
    ("replaced disk", 20, MixedStory::replace_disk),
    ("corruption", 15, MixedStory::corrupt),
    ("read-only", 15, MixedStory::read_only),
    ("join", 15, MixedStory::join),
    ("backlog", 30, MixedStory::backlog),
    ("upgrade", 15, MixedStory::upgrade),
    ("exile", 15, MixedStory::exile),
];

pub(super) fn mixed_run(seed: u64) -> Scenario {
    let has = |name: &str, percent| Draws::of(seed, &format!("mixed/{name}")).chance(percent);
    let drawn = |parts: &[Part]| {
        Vec::from_iter(parts.iter().copied().filter(|(name, percent, _)| has(name, *percent)))
    };
    let mut rng = Draws::of(seed, "mixed");
    let nodes = NODES[..rng.weighted(&[(2, 2), (5, 3), (1, 4)])].to_vec();
    let mut story = MixedStory {
        has_links: has("link layer", 40),
        has_hub: has("link layer", 40) && has("hub", 50),
        data: drawn(&DATA),
        episodes: rng.shuffled(&drawn(&EPISODES)),
        commands: CommandDraw::new(seed, &["h/1", "h/2"]),
        absent: None,
        steps: Vec::new(),
        now: Duration::ZERO,
        values: 0,
        nodes,
        rng,
    };
    let head = story.head(has("placement", 35));
    story.tell(has("wrong clock", 35), has("absent member", 50));
    let text = format!(
        "about: Mixed run of seed {seed}.\nseed: {seed}\n{head}timeline:\n  - {}",
        story.steps.join("\n  - ")
    );
    let mut run =
        parse(&format!("{RANDOM_MIXED}.yaml"), &text).unwrap_or_else(|error| panic!("{error}\n{text}"));
    if story.has("counters") {
        run.set_policy("c/", "counter");
    }
    if story.has("histories") {
        run.set_policy("log/", &any_history(&mut Draws::of(seed, "mixed/strategy")));
    }
    if has("small disk", 10) {
        service::add_small_disk(seed, &mut run);
    }
    if has("cut-off copy", 10) {
        service::add_cut_off_copy(seed, &mut run);
    }
    operations::add(seed, run)
}

struct MixedStory {
    rng: Draws,
    /// The members so far. The first is the hub, if there is one.
    nodes: Vec<&'static str>,
    has_links: bool,
    has_hub: bool,
    data: Vec<Part>,
    episodes: Vec<Part>,
    commands: CommandDraw,
    /// The member that is away, and the step of its return.
    absent: Option<(&'static str, String)>,
    steps: Vec<String>,
    now: Duration,
    values: u64,
}

impl MixedStory {
    fn has(&self, name: &str) -> bool {
        self.data.iter().chain(&self.episodes).any(|part| part.0 == name)
    }

    /// The sections before the timeline.
    fn head(&mut self, has_rules: bool) -> String {
        let mut config = vec![format!("tombstone_grace: {}", self.rng.pick(&["1s", "4s"]))];
        config.extend(
            has_rules.then(|| format!("placement: [={}]", self.rng.pick(&["1x2", "2x2", "2x3", "2x1"]))),
        );
        config.extend(self.has("siblings").then(|| "policies: s/=siblings".to_owned()));
        config.extend(self.has("cache").then(|| "cache_limits: [page/=64KiB]".to_owned()));
        // With a credit, nodes also retire origins after four starts.
        config.extend(self.has("exile").then(|| "stream_credit: 100000".to_owned()));
        let later = if self.has("join") { NEWCOMER } else { "" };
        let (nodes, others) = (self.nodes.join(" "), format!("{} {later}", self.nodes[1..].join(" ")));
        let links = match (self.has_links, self.has_hub) {
            (false, _) => format!("network: {{ delay: 1ms..{} }}", self.rng.pick(&["5ms", "40ms"])),
            (true, false) => format!("sites: {{ links: [a {others} <-> a {others}] }}"),
            (true, true) => format!(
                "sites: {{ links: [{others} -> a rate=128kbit rtt={}ms] }}",
                self.rng.pick(&[30, 400])
            ),
        };
        format!(
            "cluster: {{ nodes: {nodes}, later: [{later}], config: {{ {} }} }}\n{links}\n",
            config.join(", ")
        )
    }

    fn tell(&mut self, has_wrong_clock: bool, has_absence: bool) {
        if self.has("upgrade") {
            self.steps.extend(self.nodes.iter().map(|node| format!("0s downgrade {node}")));
        }
        self.now = Duration::from_secs(if self.has_links { 80 } else { 12 });
        self.work();
        self.work();
        let wrong = has_wrong_clock.then(|| if self.rng.chance(50) { "a" } else { self.any_node() });
        if let Some(node) = wrong {
            let sign = self.rng.weighted(&[(4, '+'), (1, '-')]);
            self.set_wrong_clock(node, sign);
        }
        let mut episodes = self.episodes.clone();
        let later = episodes.split_off(self.rng.number(0, episodes.len() as u64) as usize);
        self.play(&episodes);
        if has_absence {
            self.leave_for_long();
        }
        self.play(&later);
        self.end_absence();
        self.work();
        if let Some(node) = wrong {
            self.say(&format!("skew {node} +0s"));
            self.work();
        }
        self.say("wait");
    }

    fn say(&mut self, step: &str) {
        self.steps.push(format!("{}ms {step}", self.now.as_millis()));
        self.now += Duration::from_millis(*self.rng.pick(&[20, 20, 100, 100, 700]));
    }

    fn any_node(&mut self) -> &'static str {
        self.rng.shuffled(&self.nodes)[0]
    }

    fn play(&mut self, episodes: &[Part]) {
        for (_, _, episode) in episodes {
            let is_present = |node: &&str| self.absent.as_ref().is_none_or(|(absent, _)| absent != node);
            let present = Vec::from_iter(self.nodes.iter().copied().filter(is_present));
            let node = *self.rng.pick(&present);
            episode(self, node);
            self.work();
        }
    }

    /// Clients use each kind of data of the run, at any nodes.
    fn work(&mut self) {
        let data = if self.data.is_empty() { DATA[..1].to_vec() } else { self.data.clone() };
        for _ in 0..self.rng.number(2, 4) {
            for (_, _, step) in &data {
                let node = self.any_node();
                step(self, node);
            }
        }
    }

    /// A value that no other write has, of at least this length.
    fn value(&mut self, bytes: usize) -> String {
        self.values += 1;
        format!("v{:_<bytes$}", self.values)
    }

    fn use_strings(&mut self, node: &'static str) {
        let (key, value) = (self.rng.number(1, 2), self.value(0));
        let step = match self.rng.number(0, 7) {
            0 => format!("delete {node} k{key}"),
            1 => format!("get {node} k{key} read=majority"),
            2 => format!("{} {node} k", self.rng.pick(&["list", "watch"])),
            _ => format!("put {node} k{key} {value} ack={}", self.rng.pick(&["local", "local", "majority"])),
        };
        self.say(&step);
    }

    fn use_collections(&mut self, node: &'static str) {
        let step = if self.rng.chance(75) { self.commands.write(node) } else { self.commands.read(node) };
        self.say(&step);
    }

    fn use_siblings(&mut self, node: &'static str) {
        let (value, end) = (self.value(600), *self.rng.pick(&["", " saw=last", " ttl=3s"]));
        self.say(&format!("get {node} s/k"));
        self.say(&format!("put {node} s/k {value}{end}"));
    }

    fn use_counters(&mut self, node: &'static str) {
        self.values += 1;
        let step = match self.rng.number(0, 7) {
            0 => format!("delete {node} c/k"),
            1 => format!("get {node} c/k"),
            _ => format!("put {node} c/k +{}", self.values),
        };
        self.say(&step);
    }

    fn use_histories(&mut self, node: &'static str) {
        let value = self.value(0);
        let ack = *self.rng.pick(&["local", "majority"]);
        let step = match self.rng.number(0, 7) {
            0 => format!("delete {node} log/k ack={ack}"),
            1 | 2 => format!("get {node} log/k read=majority"),
            3 => format!("put {node} log/k {value} offset=1"),
            _ => format!("put {node} log/k {value} ack={ack}"),
        };
        self.say(&step);
    }

    /// Large strings and hashes that expire, unless a client renews or deletes them.
    fn use_sessions(&mut self, node: &'static str) {
        let (key, life) = (format!("login/{}", self.rng.number(1, 3)), *self.rng.pick(&[2, 8, LONG_LIFE]));
        match self.rng.number(0, 9) {
            0 => self.say(&format!("redis {node} DEL {key}h {key}s")),
            1 | 2 => self.renew(node, &key),
            3 => self.say(&format!("redis {node} HSET {key}h seen {node} and HGETALL {key}h")),
            _ => self.create(node, &key, life),
        }
    }

    /// More pages than the cache holds. Clients keep some of the recent ones for good.
    fn use_cache(&mut self, node: &'static str) {
        let key = format!("page/{}", self.rng.number(1, 6));
        match self.rng.number(0, 9) {
            0..3 => self.renew(node, &key),
            3 => {
                let value = self.value(0);
                self.say(&format!("put {node} {key}s {value}"));
            }
            _ => self.create(node, &key, LONG_LIFE),
        }
    }

    fn create(&mut self, node: &str, key: &str, seconds: u64) {
        let value = self.value(600);
        let size = if key.starts_with("page/") { 20_000 } else { 700 };
        self.say(&format!("put {node} {key}s {value} size={size} ttl={seconds}s"));
        self.say(&format!(
            "redis {node} MULTI and HSET {key}h user {node} data {value} and EXPIRE {key}h {seconds} and EXEC"
        ));
    }

    fn renew(&mut self, node: &str, key: &str) {
        for kind in ['s', 'h'] {
            let command = if self.rng.chance(30) {
                format!("PERSIST {key}{kind}")
            } else {
                format!("EXPIRE {key}{kind} {}", LONG_LIFE + 100)
            };
            self.say(&format!("redis {node} {command}"));
        }
    }

    /// A node gets a wrong clock, and writes to a session that has expired by it. Another one reads that session later.
    fn set_wrong_clock(&mut self, node: &str, sign: char) {
        let (other, has_sessions) = (self.any_node(), self.has("sessions"));
        if has_sessions {
            self.create(other, "login/old", LONG_LIFE);
        }
        self.say(&format!("skew {node} {sign}{CLOCK_ERROR}"));
        if has_sessions {
            self.say(&format!("redis {node} HSET login/oldh seen {node}"));
        }
        self.now += LASTING;
        if has_sessions {
            self.say(&format!("redis {other} HGETALL login/oldh"));
        }
    }

    /// A member goes away. If it is only cut off, it renews a session that the others see expire.
    fn leave_for_long(&mut self) {
        let (node, writer) = (self.any_node(), self.any_node());
        if self.has("sessions") {
            self.create(writer, "login/away", 8);
            self.now += Duration::from_secs(2);
        }
        let (begin, end) = if self.rng.chance(70) {
            ("isolate", "heal".to_owned())
        } else {
            ("crash", format!("restart {node}"))
        };
        self.say(&format!("{begin} {node}"));
        self.absent = Some((node, end));
        if self.has("sessions") {
            self.renew(node, "login/away");
        }
        self.work();
        self.work();
        self.now += LASTING;
        self.work();
    }

    fn end_absence(&mut self) {
        if let Some((_, step)) = self.absent.take() {
            self.say(&step);
        }
    }

    fn meanwhile(&mut self, begin: &str, end: &str) {
        self.say(begin);
        self.work();
        self.now += Duration::from_secs(*self.rng.pick(&[0, 3, 12]));
        self.say(end);
    }

    fn restart(&mut self, node: &'static str) {
        self.meanwhile(&format!("crash {node}"), &format!("restart {node}"));
    }

    fn pause(&mut self, node: &'static str) {
        self.meanwhile(&format!("pause {node}"), &format!("resume {node}"));
    }

    fn read_only(&mut self, node: &'static str) {
        self.meanwhile(&format!("mode {node} read-only"), &format!("mode {node} normal"));
    }

    fn replace_disk(&mut self, node: &'static str) {
        self.meanwhile(&format!("snapshot {node}"), &format!("crash {node}"));
        let verb = *self.rng.pick(&["wipe", "restore"]);
        self.say(&format!("{verb} {node}"));
        self.say(&format!("restart {node}"));
    }

    fn corrupt(&mut self, node: &'static str) {
        self.say(&format!("corrupt {node}"));
    }

    fn join(&mut self, _: &'static str) {
        self.say(&format!("join {NEWCOMER}"));
        self.nodes.push(NEWCOMER);
    }

    /// Occupies the link of a shop for two minutes.
    fn backlog(&mut self, node: &'static str) {
        if self.has_hub {
            self.say(&format!("put {node} large/1..10 size=200000"));
        }
    }

    fn upgrade(&mut self, _: &'static str) {
        for node in self.rng.shuffled(&self.nodes) {
            self.say(&format!("upgrade {node}"));
        }
    }

    /// A removed member returns with a job. Meanwhile, the others have used up the evidence of that queue, and retired its origin.
    fn exile(&mut self, node: &'static str) {
        self.end_absence();
        let node = if node == "a" { "b" } else { node };
        self.say(&format!("isolate {node}"));
        self.now += Duration::from_secs(5);
        self.say(&format!("redis {node} RPUSH jobs lone"));
        self.work();
        self.meanwhile(&format!("crash {node}"), &format!("remove {node}"));
        for _ in 0..*self.rng.pick(&[1, 10]) {
            self.say(&format!("redis a RPUSH jobs{} and DEL jobs", " j".repeat(40)));
        }
        for _ in 0..5 {
            self.say("crash a");
            self.say("restart a");
            self.now += Duration::from_secs(1);
            let value = self.value(0);
            self.say(&format!("put a filler {value}"));
        }
        self.now += Duration::from_secs(20);
        self.say(&format!("restart {node}"));
        self.say("heal");
    }
}
