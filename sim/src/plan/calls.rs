//! The calls that clients make of stores in a random run. Some are aimed at faults: they come just before a crash, or
//! while a node copies its data.

use std::time::Duration;

use reknit::internals::model::{Key, Policy};

use super::RUN_TIME;
use super::catalogue::{CALLS_PERCENT, LARGE_LISTINGS_PERCENT};
use super::draws::Draws;
use crate::scenario::calls::{ApplyPart, CallKind, Guard, PartAction};
use crate::scenario::power::{PowerState, PowerStates};
use crate::scenario::{Scenario, Step, Timed};

/// Minimum and maximum number of calls at random times.
const CALLS: (u64, u64) = (20, 50);
/// Number of Redis transactions, scripts and deletes.
const REDIS_CALLS: usize = 10;
/// Writes a key unless it exists, and deletes it otherwise.
pub(crate) const TOGGLE_SCRIPT: &str =
    "return redis.call('SET',KEYS[1],ARGV[1],'NX')or(redis.call('DEL',KEYS[1]))";
/// Number and size of the values in a run with large listings. Together they exceed a message.
const LARGE_VALUES: (usize, usize) = (5, 280_000);
/// The prefixes of listings and watches. Only calls write keys under `t/` and `u/`.
const PREFIXES: [&str; 4] = ["", "", "h/", "t/"];

/// Draws the calls of a run whose timeline has its faults and requests.
pub fn draw(seed: u64, scenario: &Scenario) -> Vec<Timed> {
    let mut rng = Draws::of(seed, "calls");
    if !rng.chance(CALLS_PERCENT) {
        return Vec::new();
    }
    let large_values = if rng.chance(LARGE_LISTINGS_PERCENT) { LARGE_VALUES.0 } else { 0 };
    let mirrors = [None, Some(rng.number(1, 20) as usize)].map(|limit| (*rng.pick(&PREFIXES), limit));
    let mut draw = CallDraw { rng, scenario, mirrors, large_values, values: 0, steps: Vec::new() };
    for _ in 0..draw.rng.number(CALLS.0, CALLS.1) {
        let at = draw.rng.between(Duration::from_millis(300), RUN_TIME);
        draw.any(at);
    }
    let mut is_new = false;
    for Timed { at, step } in &scenario.timeline {
        match step {
            Step::Crash { node, .. } if draw.rng.chance(30) => draw.around_crash(*at, node),
            Step::Wipe(_) | Step::Restore(_) => is_new = true,
            Step::Restart(node) if std::mem::take(&mut is_new) => draw.after_start(*at, node),
            Step::Join(node) => draw.after_start(*at, node),
            _ => {}
        }
    }
    for _ in 0..REDIS_CALLS {
        let at = draw.rng.between(Duration::from_millis(300), RUN_TIME);
        draw.redis(at);
    }
    draw.steps
}

struct CallDraw<'a> {
    rng: Draws,
    scenario: &'a Scenario,
    /// The prefix and the limit of each mirror.
    mirrors: [(&'static str, Option<usize>); 2],
    /// Number of large values that are still to be written.
    large_values: usize,
    /// Number of values so far.
    values: u64,
    steps: Vec<Timed>,
}

impl CallDraw<'_> {
    fn any(&mut self, at: Duration) {
        let node = self.node(at);
        let counter =
            Key::new("c/1").is_ok_and(|key| self.scenario.config.policies.of(&key) == Policy::Counter);
        let kind = match self.rng.number(0, 99) {
            _ if self.large_values > 0 => {
                self.large_values -= 1;
                CallKind::Apply(self.group(1, Some(LARGE_VALUES.1)))
            }
            0..55 => self.reading(at),
            55..65 => CallKind::Apply(self.group(3, None)),
            65..85 => return self.read_and_write(at, &node),
            85..91 if counter => self.increment(),
            91..93 => CallKind::Purge(self.rng.pick(&["u/", "f/1"]).as_bytes().to_vec()),
            93..96 => CallKind::Import,
            _ => CallKind::Export(self.rng.pick(&PREFIXES).as_bytes().to_vec()),
        };
        self.add(at, &node, kind);
    }

    fn reading(&mut self, at: Duration) -> CallKind {
        match self.rng.number(0, 9) {
            0..5 => {
                let (prefix, limit) = *self.rng.pick(&self.mirrors);
                CallKind::Watch { prefix: prefix.into(), limit }
            }
            5..8 => CallKind::List {
                prefix: self.rng.pick(&PREFIXES).as_bytes().to_vec(),
                limit: *self.rng.pick(&[None, None, Some(7), Some(30)]),
                is_reverse: self.rng.chance(30),
            },
            _ => {
                let earlier = self.scenario.timeline.iter().take_while(|timed| timed.at < at);
                let keys = earlier.filter_map(|timed| match &timed.step {
                    Step::Put { key, .. } => Some(key.as_slice()),
                    _ => None,
                });
                let keys: Vec<&[u8]> = keys.chain([&b"h/1"[..]]).collect();
                CallKind::Read(self.rng.pick(&keys).to_vec())
            }
        }
    }

    fn increment(&mut self) -> CallKind {
        let (key, amount) =
            (format!("c/{}", self.rng.number(1, 2)).into_bytes(), self.rng.number(1, 9) as i64);
        if self.rng.chance(30) {
            return CallKind::Increment(key, amount);
        }
        if self.rng.chance(50) {
            let words = ["INCRBY".to_owned(), String::from_utf8_lossy(&key).into_owned(), amount.to_string()];
            return CallKind::Redis(vec![words.to_vec()]);
        }
        let mut operations = self.group(1, None);
        operations.push(ApplyPart { key, action: PartAction::Add(amount), guard: None });
        CallKind::Apply(operations)
    }

    fn redis(&mut self, at: Duration) {
        let (key, value, other) = (format!("u/{}", self.rng.number(1, 3)), self.value(), self.value());
        let commands: &[&[&str]] = match self.rng.number(0, 3) {
            0 => &[&["MULTI"], &["GETSET", &key, &value], &["SET", "u/4", &other, "NX"], &["EXEC"]],
            1 => &[&["WATCH", &key], &["MULTI"], &["SET", &key, &value], &["DEL", "u/4"], &["EXEC"]],
            2 => &[&["EVAL", TOGGLE_SCRIPT, "1", &key, &value]],
            _ => &[&["DEL", &key]],
        };
        let commands = commands.iter().map(|words| words.iter().map(ToString::to_string).collect()).collect();
        let node = self.node(at);
        self.add(at, &node, CallKind::Redis(commands));
    }

    /// Reads a key that several clients change, and writes it and others on a condition, maybe at another node.
    fn read_and_write(&mut self, at: Duration, node: &str) {
        let key = format!("u/{}", self.rng.number(1, 3)).into_bytes();
        self.add(at, node, CallKind::Read(key.clone()));
        let action = match self.rng.number(0, 9) {
            0..2 => PartAction::Delete,
            2..4 => PartAction::Check,
            _ => {
                let ttl =
                    self.rng.chance(40).then(|| self.rng.log_between(Duration::from_millis(100), RUN_TIME));
                PartAction::Put { value: self.value(), size: None, ttl }
            }
        };
        let others = self.rng.number(0, 2);
        let mut operations = self.group(others, None);
        operations.push(ApplyPart {
            key,
            action,
            guard: Some(*self.rng.pick(&[Guard::Absent, Guard::AsRead])),
        });
        let later = at + self.rng.log_between(Duration::from_millis(5), Duration::from_secs(2));
        let node = if self.rng.chance(50) { node.to_owned() } else { self.node(at) };
        self.add(later, &node, CallKind::Apply(operations));
    }

    /// Atomic steps that a crash may interrupt.
    fn around_crash(&mut self, at: Duration, node: &str) {
        let lead = self.rng.between(Duration::ZERO, Duration::from_millis(20));
        let operations = self.group(3, None);
        self.add(at.saturating_sub(lead), node, CallKind::Apply(operations));
    }

    /// Reads at a node whose disk is empty or old.
    fn after_start(&mut self, at: Duration, node: &str) {
        for _ in 0..6 {
            let at = at + self.rng.log_between(Duration::from_millis(10), Duration::from_secs(3));
            let kind = if self.rng.chance(10) { CallKind::Import } else { self.reading(at) };
            self.add(at, node, kind);
        }
    }

    /// Puts of new keys.
    fn group(&mut self, count: u64, size: Option<usize>) -> Vec<ApplyPart> {
        let put = |_| {
            let value = self.value();
            let key = format!("t/{}", self.values).into_bytes();
            ApplyPart { key, action: PartAction::Put { value, size, ttl: None }, guard: None }
        };
        (0..count).map(put).collect()
    }

    fn value(&mut self) -> String {
        self.values += 1;
        format!("call{}", self.values)
    }

    /// A node that runs at this time, if there is one.
    fn node(&mut self, at: Duration) -> String {
        let power = self.power(at);
        let running: Vec<&str> = power.running().collect();
        if running.is_empty() {
            self.scenario.nodes[0].clone()
        } else {
            (*self.rng.pick(&running)).to_owned()
        }
    }

    fn power(&self, at: Duration) -> PowerStates {
        let mut power = PowerStates::of(self.scenario);
        for timed in self.scenario.timeline.iter().take_while(|timed| timed.at <= at) {
            power.play(&timed.step).expect("drawn steps are possible");
        }
        power
    }

    fn add(&mut self, at: Duration, node: &str, kind: CallKind) {
        if at <= RUN_TIME && self.power(at).power(node) != PowerState::Later {
            self.steps.push(Timed { at, step: kind.at(node) });
        }
    }
}
