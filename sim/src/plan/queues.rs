//! Runs of queues: workers at all nodes meet one event after the other, and the clients of one node race for keys of their own.

use super::draws::Draws;
use crate::scenario::Scenario;
use crate::scenario::calls::{ITEM, LOGGING_SCRIPT};
use crate::scenario::parse::parse;

pub(crate) const NAME: &str = "random-queues";
/// The first is the hub, if there is one.
const NODES: [&str; 3] = ["a", "b", "c"];

/// The steps that begin and end an event at the node `$n`, and the milliseconds that the first one needs.
const EVENTS: [(&str, &str, u64); 9] = [
    ("stop $n", "restart $n", 12_000),
    ("stop $n", "restart $n", 12_000),
    ("crash $n", "restart $n", 0),
    ("isolate $n", "heal", 0),
    ("mode $n read-only", "mode $n normal", 0),
    ("slow-disk $n 150ms", "slow-disk $n 0s", 7000),
    ("set loss 5%", "set loss 0%", 0),
    ("upgrade $n", "wait", 0),
    ("wait", "wait", 0),
];

/// Commands on a string `$s`, a hash `$h` and a list `$q`. `$v` is a new value.
const RACING: [&str; 12] = [
    "GETSET $s $v",
    "GETSET $s $v",
    "SET $s $v",
    "GET $s",
    "HSET $h f $v",
    "RPUSH $q $v",
    "RPOP $q",
    "LRANGE $q 0 -1",
    "MULTI and GETSET $s $v and RPUSH $q $v and EXEC",
    "MULTI and GETSET $s $v and LPOP $q and EXEC",
    "MULTI and HGET $h f and HSET $h f $v and LLEN $q and EXEC",
    "EVAL $script 1 $q $s $v",
];

struct QueueStory {
    rng: Draws,
    /// Set if clients also clear a backlog.
    purges: Option<Draws>,
    steps: Vec<String>,
    millis: u64,
    /// Stretches the pauses between commands to fit the links.
    pace: u64,
}

pub(super) fn queues_run(seed: u64) -> Scenario {
    let mut shop = Draws::of(seed, "offline shop");
    if shop.chance(15) {
        return super::offline_shops::offline_shop_run(NAME, seed, &mut shop);
    }
    let mut rng = Draws::of(seed, "queues");
    let (links, pace) = rng.weighted(&[
        (5, ("network: { delay: 1ms..8ms }", 1)),
        (2, ("sites: { links: [a b c <-> a b c] }", 1)),
        (2, ("sites: { links: [b c -> a rate=128kbit rtt=100ms] }", 8)),
    ]);
    let rules = *rng.pick(&["", "", "", "", "", "=1x2", "=1x2", "=2x3", "s=1x2"]);
    let port = *rng.pick(&["", ", redis_port: 6379"]);
    // Small bounds make each removal of several items a large one.
    let mut purges = Draws::of(seed, "purges");
    let purges = (links.starts_with("network") && purges.chance(40)).then_some(purges);
    let port = format!("{port}{}", if purges.is_some() { ", stream_credit: 100000" } else { "" });
    let mut story = QueueStory { rng, purges, steps: Vec::new(), millis: 0, pace };
    if story.rng.chance(10) {
        story.steps.extend(NODES.map(|node| format!("0s downgrade {node}")));
    }
    story.millis = if links.starts_with("sites") { 30_000 } else { 10_000 };
    story.race();
    for _ in 0..story.rng.number(1, 3) {
        story.event(links.starts_with("sites"));
    }
    let text = format!(
        "about: Run of seed {seed} with queues.\nseed: {seed}\n\
         cluster: {{ nodes: a b c, config: {{ placement: [{rules}]{port} }} }}\n{links}\ntimeline:\n  - {}",
        story.steps.join("\n  - ")
    );
    parse(&format!("{NAME}.yaml"), &text).unwrap_or_else(|error| panic!("{error}\n{text}"))
}

impl QueueStory {
    fn say(&mut self, step: &str, pauses: &[u64]) {
        self.steps.push(format!(
            "{}ms {}",
            self.millis,
            step.replace("$v", &format!("v{}", self.steps.len()))
        ));
        self.millis += self.rng.pick(pauses) * self.pace;
    }

    fn event(&mut self, has_sites: bool) {
        let node = *self.rng.pick(&["a", "a", "b", "c"]);
        let possible = Vec::from_iter(EVENTS.into_iter().filter(|it| !has_sites || !it.0.starts_with("set")));
        let (begin, end, time) = match self.pace > 1 && self.rng.chance(50) {
            true => ("put $n large/1..7 size=200000", "wait", 200_000),
            false => *self.rng.pick(&possible),
        };
        for (step, time) in [(begin, time + self.rng.pick(&[0, 5000])), (end, 11_000)] {
            self.work();
            self.say(&step.replace("$n", node), &[0, 3, 20]);
            self.work();
            self.race();
            self.millis += time;
        }
        self.work();
        self.race();
    }

    /// Producers and workers at all nodes use one queue.
    fn work(&mut self) {
        for _ in 0..8 {
            let (node, worker) = (*self.rng.pick(&NODES), format!("LPOP k and EXISTS {ITEM}"));
            let producer = "MULTI and HSET j$v f v and RPUSH k j$v and EXEC";
            let command = self.rng.weighted(&[(5, producer), (3, &worker), (1, "BLPOP k 1")]);
            self.say(&format!("redis {node} {command}"), &[0, 0, 3, 20, 100]);
        }
    }

    /// The clients of one node use new keys, many at a time.
    fn race(&mut self) {
        let (node, number) = (*self.rng.pick(&NODES), self.steps.len());
        if let Some(rng) = &mut self.purges {
            let items: String = (0..*rng.pick(&[5, 30])).map(|item| format!(" p{number}-{item}")).collect();
            let purge = rng.pick(&[
                "DEL $q",
                "LTRIM $q 0 1",
                "LTRIM $q -2 -1",
                "MULTI and DEL $q and RPUSH $q $v and EXEC",
            ]);
            for (command, pause) in [(&*format!("RPUSH $q{items}"), 25), (purge, 0)] {
                self.steps.push(format!(
                    "{}ms redis {node} {}",
                    self.millis,
                    command.replace("$q", &format!("q{number}")).replace("$v", &format!("p{number}"))
                ));
                self.millis += pause;
            }
        }
        for _ in 0..10 {
            let mut command = self.rng.pick(&RACING).replace("$script", LOGGING_SCRIPT);
            for key in ["s", "h", "q"] {
                command = command.replace(&format!("${key}"), &format!("{key}{number}"));
            }
            self.say(&format!("redis {node} {command}"), &[0, 4, 10, 25]);
        }
    }
}
