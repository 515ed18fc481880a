//! Bad states that last: a disk that is smaller than the others, and a new node that is cut off while it copies.
//!
//! Each function adds its story behind the timeline of any run, and uses keys of its own. The run's network, clocks, rules and
//! data stay in force.

use std::time::Duration;

use reknit::internals::model::Strategy;

use super::draws::Draws;
use crate::check::refusals::ADAPT_TIME_MAX;
use crate::scenario::parse::parse;
use crate::scenario::power::{PowerState, PowerStates};
use crate::scenario::write::to_yaml;
use crate::scenario::{Scenario, Step};

pub(crate) const NAME: &str = "random-service";

/// The size of the small disk, in bytes of rows.
const DISK_BYTES: u32 = 120_000;
/// The bytes that a step may leave on a disk beside its value.
const STEP_BYTES: usize = 300;
/// The name of the node that copies.
const NEWCOMER: &str = "new";

/// For each type of data: a command that adds `$e` to the key `$k`, one that removes something, and a read.
const TYPES: [[&str; 3]; 6] = [
    ["SET $k $e", "DEL $k", "GET $k"],
    ["HSET $k $e v", "HDEL $k $e", "HLEN $k"],
    ["SADD $k $e", "SREM $k $e", "SCARD $k"],
    ["ZADD $k 1 $e", "ZPOPMIN $k", "ZCARD $k"],
    ["RPUSH $k $e", "LPOP $k", "LLEN $k"],
    ["XADD $k * f $e", "XTRIM $k MAXLEN 0", "XLEN $k"],
];

/// One of the stories, after a tiny run or in a quiet cluster.
pub(super) fn service_run(seed: u64) -> Scenario {
    let mut rng = Draws::of(seed, "service");
    let mut run = match rng.chance(40) {
        true => super::tiny::tiny_run(seed),
        false => {
            let nodes = ["a", "b", "c"].map(str::to_owned);
            Scenario::quiet(NAME, nodes[..rng.number(2, 3) as usize].to_vec())
        }
    };
    match rng.chance(50) {
        true => add_small_disk(seed, &mut run),
        false => add_cut_off_copy(seed, &mut run),
    }
    let about = format!("Run of seed {seed} with a bad state that lasts.");
    Scenario { name: NAME.to_owned(), about, seed: Some(seed), ..run }
}

/// The policy `history`, mostly with its default strategy.
pub(super) fn any_history(rng: &mut Draws) -> String {
    let strategy = if rng.chance(50) { Strategy::default() } else { *rng.pick(&Strategy::ALL) };
    format!("history:{}", strategy.name())
}

/// Gives each policy a key that [`Sequel::use_all_types`] uses.
fn add_policies(seed: u64, run: &mut Scenario) {
    run.set_policy("type/siblings", "siblings");
    run.set_policy("type/counter", "counter");
    run.set_policy("type/history", &any_history(&mut Draws::of(seed, "service/strategy")));
}

/// Clients write more than one node can hold, and delete it again at a peer. That node must catch up.
///
/// It leaves a run as it is if its own data would fill that disk, or if a lost member could keep tombstones for good.
pub(super) fn add_small_disk(seed: u64, run: &mut Scenario) {
    let bytes = |step: &Step| STEP_BYTES + if let Step::Put { value, .. } = step { value.len() } else { 0 };
    let is_large =
        run.timeline.iter().map(|timed| bytes(&timed.step)).sum::<usize>() > DISK_BYTES as usize / 3;
    let loses_member = run.timeline.iter().any(|timed| {
        matches!(timed.step, Step::Remove(_) | Step::Leave(_) | Step::Clone { .. } | Step::Copy { .. })
    });
    let mut story = Sequel::after(run, Draws::of(seed, "small-disk"));
    let [small, large, ..] = &story.rng.shuffled(&story.nodes)[..] else { return };
    if is_large || loses_member || run.config.disk_size.is_some() {
        return;
    }
    // A partition ignores `stream_credit`, and sends up to 64 kB at a time. Its disk is larger, and fills with strings.
    let (scale, kinds) = if run.placements().next().is_some() { (3, 0) } else { (1, 3) };
    (run.config.disk_size, run.config.small_disk) = (Some(DISK_BYTES * scale), Some(small.clone()));
    // One step of a stream must be small beside the disk, as it is on a real one.
    run.config.stream_credit = Some(run.config.stream_credit.unwrap_or(3000).min(3000));
    add_policies(seed, run);
    story.wait(ADAPT_TIME_MAX);
    story.use_all_types(small, 0);
    let (kind, keys) = (story.rng.number(0, kinds), scale * *story.rng.pick(&[30, 45]));
    let writer = *story.rng.pick(&[large, large, small]);
    let mut policies = Draws::of(seed, "small-disk/policy");
    let history = any_history(&mut policies);
    let policy = policies.weighted(&[(3, None), (1, Some("siblings")), (2, Some(history.as_str()))]);
    // The other policies concern only plain values.
    let kind = if policy.is_some() { 0 } else { kind };
    if let Some(policy) = policy {
        run.set_policy("bulk/", policy);
    }
    for key in 0..keys {
        let names = (0..5).map(|name| format!("{name:m>200}"));
        let step = match kind {
            0 => format!("put {writer} bulk/{key} v size=5000"),
            1 => format!("redis {writer} HSET bulk/{key} {} v", Vec::from_iter(names).join(" v ")),
            _ => format!("redis {writer} SADD bulk/{key} {}", Vec::from_iter(names).join(" ")),
        };
        story.add(&step);
    }
    if writer == small {
        run.config.named.insert("redis_port".into(), "6379".into());
        story.wait(Duration::from_secs(12));
        story.add(&format!("redis {large} SENTINEL GET-MASTER-ADDR-BY-NAME mymaster"));
    }
    for command in [2, 1, 0] {
        story.use_all_types(small, command);
    }
    let absence = *story.rng.pick(&[None, None, Some("isolate"), Some("crash")]);
    if let Some(verb) = absence {
        story.add(&format!("{verb} {small}"));
    }
    // The second round repeats the deletes that a fault has stopped.
    for key in (0..keys).chain(0..keys) {
        story.add(&format!("redis {large} DEL bulk/{key}"));
    }
    match absence {
        Some("crash") => story.add(&format!("restart {small}")),
        Some(_) => story.add("heal"),
        None => {}
    }
    story.wait(ADAPT_TIME_MAX);
    story.use_all_types(small, 0);
    story.end(run);
}

/// A new node loses all peers before it has their data. Its clients go on with every type of data.
pub(super) fn add_cut_off_copy(seed: u64, run: &mut Scenario) {
    let mut story = Sequel::after(run, Draws::of(seed, "cut-off-copy"));
    let Some(source) = story.rng.shuffled(&story.nodes).pop() else { return };
    // The link layer hides the kinds of messages, and a new node needs a link.
    if run.sites.are_used() {
        return;
    }
    run.later.push(NEWCOMER.to_owned());
    add_policies(seed, run);
    story.wait(Duration::from_secs(10));
    story.use_all_types(&source, 0);
    let lost =
        *story.rng.pick(&[["step", "sync-message"], ["step-end", "sync-message"], ["step", "step-end"]]);
    for node in story.nodes.clone() {
        for kind in lost {
            story.add(&format!("drop every {kind} {node} -> {NEWCOMER}"));
        }
    }
    story.add(&format!("join {NEWCOMER}"));
    story.wait(Duration::from_secs(5));
    story.add(&format!("isolate {NEWCOMER}"));
    if story.rng.chance(30) {
        story.add(&format!("crash {NEWCOMER}"));
        story.add(&format!("restart {NEWCOMER}"));
    }
    story.wait(ADAPT_TIME_MAX);
    for command in story.rng.shuffled(&[0, 0, 1, 2]) {
        story.use_all_types(NEWCOMER, command);
        story.use_all_types(&source, command);
    }
    story.end(run);
}

/// Steps that follow a run.
struct Sequel {
    rng: Draws,
    /// The nodes that run.
    nodes: Vec<String>,
    at: Duration,
    lines: Vec<String>,
}

impl Sequel {
    /// Begins by starting and connecting all members.
    fn after(run: &Scenario, rng: Draws) -> Sequel {
        let mut power = PowerStates::of(run);
        run.timeline.iter().for_each(|timed| power.play(&timed.step).expect("drawn steps are possible"));
        let at = run.end() + Duration::from_secs(1);
        let mut story = Sequel { rng, nodes: Vec::new(), at, lines: Vec::new() };
        story.add("heal");
        for (node, state) in power.all() {
            match state {
                PowerState::On => {}
                PowerState::Paused => story.add(&format!("resume {node}")),
                PowerState::Off => story.add(&format!("restart {node}")),
                PowerState::Later | PowerState::Left => continue,
            }
            story.nodes.push(node.to_owned());
        }
        story
    }

    fn add(&mut self, step: &str) {
        self.lines.push(format!("{}ms {step}", self.at.as_millis()));
        self.wait(Duration::from_millis(50));
    }

    fn wait(&mut self, time: Duration) {
        self.at += time;
    }

    /// Sends the command with this index for each of [`TYPES`], and the like request for each policy.
    fn use_all_types(&mut self, node: &str, command: usize) {
        for (number, commands) in TYPES.iter().enumerate() {
            let element = *self.rng.pick(&["x", "x", "y"]);
            let command = commands[command].replace("$k", &format!("type/{number}")).replace("$e", element);
            self.add(&format!("redis {node} {command}"));
        }
        for (key, sign) in [("type/siblings", 'v'), ("type/counter", '+'), ("type/history", 'v')] {
            let write = format!("put {node} {key} {sign}{}", self.at.as_millis());
            self.add(&[write, format!("delete {node} {key}"), format!("get {node} {key}")][command]);
        }
    }

    fn end(mut self, run: &mut Scenario) {
        self.wait(Duration::from_secs(1));
        self.add("heal");
        let written = to_yaml(&Scenario { check: Vec::new(), ..run.clone() });
        let heading = if run.timeline.is_empty() { "\ntimeline:\n" } else { "" };
        let text = format!("{written}{heading}  - {}", self.lines.join("\n  - "));
        let longer = parse("random-service.yaml", &text).unwrap_or_else(|error| panic!("{error}\n{text}"));
        run.timeline = longer.timeline;
    }
}
