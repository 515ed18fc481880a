//! Random runs in which a new or returning node fetches a large backlog, while faults strike both ends and clients go on.

use super::draws::Draws;
use crate::scenario::Scenario;
use crate::scenario::parse::parse;

pub(crate) const NAME: &str = "random-copies";

/// The keys begin with these, for each policy.
const PREFIXES: [&str; 5] = ["k/", "k/", "z/", "k/siblings/", "k/history/"];
const KEYS: u64 = 30;
/// The node that fetches.
const PULLER: &str = "c";

/// The steps that begin and end a fault of the node `$n`, whose peer is `$p`. `$k` is a key.
const FAULTS: [(&str, &str); 14] = [
    ("crash $n", "restart $n"),
    ("crash $n", "restart $n"),
    ("crash $n before-sync", "restart $n"),
    ("crash $n after-sync", "restart $n"),
    ("crash $n mid-send", "restart $n"),
    ("stop $n", "restart $n"),
    ("damage $n", "restart $n"),
    ("isolate $n", "heal"),
    ("corrupt $n $k", "wait"),
    ("drop step $p -> $n", "wait"),
    ("drop step-end $p -> $n", "wait"),
    ("duplicate pull $n -> $p after 50ms", "wait"),
    ("delay step-end $p -> $n by 3s", "wait"),
    ("pause $n", "resume $n"),
];

struct CopyStory {
    rng: Draws,
    steps: Vec<String>,
    millis: u64,
    sources: &'static [&'static str],
    /// A worker expects the job of its item. So in its runs, no damage takes the only copy of a job from a source.
    has_worker: bool,
}

pub(super) fn copies_run(seed: u64) -> Scenario {
    let mut rng = Draws::of(seed, "copies");
    let sources: &[&str] = if rng.chance(50) { &["a"] } else { &["a", "b"] };
    let is_new = rng.chance(50);
    let rules = *rng.pick(&["", "", "", "k=1x3", "=2x3"]);
    let window = *rng.pick(&["1h", "1h", "4s", "0s"]);
    let credit = *rng.pick(&[1, 400, 400, 4000]);
    let has_worker = rng.chance(60);
    let mut story = CopyStory { rng, steps: Vec::new(), millis: 8000, sources, has_worker };
    story.fill();
    if !is_new {
        story.say(&format!("stop {PULLER}"), 3000);
    }
    story.millis += 3000;
    story.fill();
    story.say(&format!("{} {PULLER}", if is_new { "join" } else { "restart" }), 0);
    for _ in 0..story.rng.number(1, 4) {
        story.work();
        story.fault();
    }
    story.work();
    let text = format!(
        "about: Seed {seed} of {NAME}.\nseed: {seed}\ncluster:\n  nodes: {}{}{PULLER}\n  config:\n    placement: [{rules}]\n    \
         policies: k/siblings/=siblings k/history/=history:prefer-network k/count/=counter\n    \
         stream_credit: {credit}\n    bootstrap_window: {window}\n\
         network: {{ delay: 5ms..20ms }}\ntimeline:\n  - {}",
        sources.join(" "),
        if is_new { "\n  later: " } else { " " },
        story.steps.join("\n  - ")
    );
    parse(&format!("{NAME}.yaml"), &text).unwrap_or_else(|error| panic!("{error}\n{text}"))
}

impl CopyStory {
    fn say(&mut self, step: &str, pause: u64) {
        self.steps.push(format!("{}ms {step}", self.millis));
        self.millis += pause;
    }

    fn source(&mut self) -> &'static str {
        self.rng.pick(self.sources)
    }

    fn key(&mut self) -> String {
        format!("{}{}", self.rng.pick(&PREFIXES), self.rng.number(1, KEYS))
    }

    /// Writes more keys than two steps of a stream read, some deletes, and jobs with their items.
    fn fill(&mut self) {
        for prefix in ["k/", *self.rng.pick(&PREFIXES[2..])] {
            let node = self.source();
            self.say(&format!("put {node} {prefix}1..{KEYS}"), 200);
        }
        for _ in 0..6 {
            let step = self.write();
            self.say(&step, 50);
        }
    }

    fn write(&mut self) -> String {
        let node = self.source();
        let key = self.key();
        let value = format!("v{}", self.steps.len());
        match self.rng.number(0, 7) {
            0 | 1 => format!("delete {node} {key}"),
            2 => format!("put {node} k/count/{} +{}", self.rng.number(1, 2), self.rng.number(1, 9)),
            3 => format!("put {node} k/large {value} size=5000"),
            // In key order, the item would come before its job.
            4 | 5 => format!("redis {node} MULTI and HSET q{value} f v and RPUSH k q{value} and EXEC"),
            _ => format!("put {node} {key} {value}"),
        }
    }

    fn work(&mut self) {
        for _ in 0..4 {
            self.millis += self.rng.pick(&[0, 30, 100, 200]);
            let step = match self.rng.number(0, 5) {
                0 => format!("read {PULLER} {}", self.key()),
                1 if self.has_worker => format!("redis {PULLER} LPOP k and EXISTS <item>"),
                2 => format!("put {PULLER} {} v{}", self.key(), self.steps.len()),
                _ => self.write(),
            };
            self.say(&step, 0);
        }
    }

    fn fault(&mut self) {
        let source = self.source();
        let (begin, end) = *self.rng.pick(&FAULTS);
        let spares_source = self.has_worker && begin.starts_with("damage");
        let [node, peer] =
            if spares_source || self.rng.chance(50) { [PULLER, source] } else { [source, PULLER] };
        let key = self.key();
        let time = *self.rng.pick(&[50, 300, 3000]);
        for (step, pause) in [(begin, time), (end, 100)] {
            self.say(&step.replace("$n", node).replace("$p", peer).replace("$k", &key), pause);
        }
    }
}
