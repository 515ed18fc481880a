//! The operations of clients in a random run: a few hot keys, many new keys, and concurrent writes at
//! different nodes.

use std::time::Duration;

use reknit::internals::model::{Ack, Key, Policies, Policy};

use super::RUN_TIME;
use super::catalogue::percent;
use super::draws::{Draws, readable};
use super::kinds::{FaultKind, Kinds};
use super::surroundings;
use super::surroundings::TIMERS;
use crate::scenario::power::{PowerState, PowerStates};
use crate::scenario::{Draw, Scenario, Step, Timed, WriteOptions};

/// Minimum and maximum number of operations in one run, without bursts.
pub const OPERATIONS: (u64, u64) = (100, 250);

/// Maximum number of increments in one run.
pub const INCREMENTS_MAX: u64 = 60;
/// Number of writes in a burst.
pub const STORM: u64 = 200;
/// Maximum number of hot keys in one run.
const HOT_KEYS_MAX: u64 = 8;
/// Probability in percent that clients write right after a node returns with an old disk.
const RETURNS_PERCENT: u32 = 70;
/// Time of the first operation. The nodes may not have found each other by then.
const FIRST: Duration = Duration::from_millis(300);

/// Parameters of the clients of one run.
struct Habits {
    hot_keys: u64,
    hot_percent: u32,
    delete_percent: u32,
    race_percent: u32,
    ttl_percent: u32,
    ack_percent: u32,
    large: bool,
    longest_delay: Duration,
}

impl Habits {
    fn draw(seed: u64, kinds: &Kinds, scenario: &Scenario) -> Habits {
        let mut rng = Draws::of(seed, "clients");
        let (Draw::Each(delay) | Draw::Once(delay)) = &scenario.network.delay;
        Habits {
            hot_keys: rng.number(1, HOT_KEYS_MAX),
            hot_percent: *rng.pick(&[30, 50, 50, 80]),
            delete_percent: *rng.pick(&[5, 30, 60]),
            race_percent: *rng.pick(&[30, 45, 60]),
            ttl_percent: if kinds.has(FaultKind::Ttl) { *rng.pick(&[0, 0, 10, 30]) } else { 0 },
            ack_percent: if kinds.has(FaultKind::Ack) { *rng.pick(&[0, 10, 40]) } else { 0 },
            large: kinds.has(FaultKind::Odd) && rng.chance(5),
            longest_delay: *delay.end(),
        }
    }
}

/// Draws all operations of a run, in time order. `faults` are the faults of the run, in time order.
pub fn draw(seed: u64, kinds: &Kinds, scenario: &Scenario, faults: &[Timed]) -> Vec<Timed> {
    let habits = Habits::draw(seed, kinds, scenario);
    let many = Draws::of(seed, "operations").number(OPERATIONS.0, OPERATIONS.1);
    let slot = readable((RUN_TIME - FIRST) / u32::try_from(many).expect("a few hundred"));
    let mut power = PowerStates::of(scenario);
    let mut coming = faults.iter().peekable();
    let mut fresh: Vec<Vec<u8>> = Vec::new();
    let mut steps: Vec<Timed> = Vec::new();
    let mut operation = 0;
    while (steps.len() as u64) < many {
        let mut rng = Draws::of(seed, &format!("operation/{operation}"));
        // Each operation has its own time slot. Times are therefore ascending, and a delete can refer to a key that
        // was written earlier.
        let at = FIRST
            + slot * u32::try_from(steps.len()).expect("a few hundred")
            + rng.between(Duration::ZERO, slot);
        while let Some(fault) = coming.next_if(|fault| fault.at <= at) {
            power.play(&fault.step).expect("drawn faults are possible");
        }
        let mut draw = OperationDraw {
            kinds,
            habits: &habits,
            rng: &mut rng,
            operation,
            values: 0,
            policies: &scenario.config.policies,
        };
        let step = draw.step(&power, &mut fresh);
        let rival = draw.rival(&power, &step);
        let again = draw.again(&power, &step);
        steps.push(Timed { at, step });
        steps.extend(again.map(|(later, step)| Timed { at: (at + later).min(RUN_TIME), step }));
        steps.extend(rival.map(|(later, step)| Timed { at: (at + later).min(RUN_TIME), step }));
        operation += 1;
    }
    steps.extend(storm(seed, kinds, scenario));
    steps.extend(increments(seed, scenario));
    steps.extend(super::cells::draw(seed, scenario));
    steps.extend(returns(seed, scenario, faults));
    steps.sort_by_key(|timed| timed.at);
    steps
}

/// Writes to keys with policy `history` right after a node restarts from a backup. The restarted node receives a
/// patch of a key whose history the other nodes may have truncated. Then another node overwrites the key, before or
/// after a sync session.
fn returns(seed: u64, scenario: &Scenario, faults: &[Timed]) -> Vec<Timed> {
    let policies = &scenario.config.policies;
    let keys = (1..=HOT_KEYS_MAX).map(|number| format!("h/{number}").into_bytes());
    let logs: Vec<Vec<u8>> = keys.filter(|key| has_history(policies, key)).collect();
    let mut rng = Draws::of(seed, "returns");
    let mut steps = Vec::new();
    for (at, fault) in faults.iter().enumerate() {
        let Step::Restore(node) = &fault.step else { continue };
        let is_back = |timed: &&Timed| matches!(&timed.step, Step::Restart(other) if other == node);
        let Some(back) = faults[at..].iter().find(is_back).filter(|_| !logs.is_empty()) else { continue };
        let others: Vec<&String> = scenario.nodes.iter().filter(|other| *other != node).collect();
        if others.is_empty() || !rng.chance(RETURNS_PERCENT) {
            continue;
        }
        let (key, number) = (rng.pick(&logs).clone(), steps.len());
        let mut put = |node: &str, later: Duration, offset| {
            let (node, key, value) = (node.to_owned(), key.clone(), format!("back{number}-{node}"));
            let step =
                Step::Put { node, key, value, options: WriteOptions { offset, ..WriteOptions::default() } };
            steps.push(Timed { at: (back.at + later).min(RUN_TIME), step });
        };
        let patched = rng.log_between(Duration::from_millis(1), Duration::from_millis(200));
        let offset = rng.number(0, 8);
        put(node, patched, Some(offset));
        let other: &&String = rng.pick(&others);
        put(other, patched + rng.log_between(Duration::from_millis(20), TIMERS[3] * 2), None);
    }
    steps
}

fn has_history(policies: &Policies, key: &[u8]) -> bool {
    let key = Key::new(key.to_vec());
    key.is_ok_and(|key| matches!(policies.of(&key), Policy::History(_)))
}

/// Increments of two counters at random nodes. A third counter is also written and deleted.
fn increments(seed: u64, scenario: &Scenario) -> Vec<Timed> {
    let key = Key::new("c/1").expect("a valid key");
    if scenario.config.policies.of(&key) != Policy::Counter {
        return Vec::new();
    }
    let mut rng = Draws::of(seed, "increments");
    let count = rng.number(1, INCREMENTS_MAX);
    let mut step = || {
        let (node, number) = (rng.pick(&scenario.nodes).clone(), rng.number(1, 3));
        let (key, options) = (format!("c/{number}").into_bytes(), WriteOptions::default());
        let step = match (number, rng.number(0, 9)) {
            (3, 0) => Step::Delete { node, key, options },
            (3, 1) => Step::Put { node, key, value: "100".into(), options },
            _ => Step::Put { node, key, value: format!("+{}", rng.number(1, 9)), options },
        };
        Timed { at: rng.between(FIRST, RUN_TIME), step }
    };
    (0..count).map(|_| step()).collect()
}

/// A burst of writes at one node.
fn storm(seed: u64, kinds: &Kinds, scenario: &Scenario) -> Vec<Timed> {
    let mut rng = Draws::of(seed, "storm");
    if !kinds.has(FaultKind::Storm) || !rng.chance(percent(FaultKind::Storm)) {
        return Vec::new();
    }
    let at = rng.between(FIRST * 5, RUN_TIME - FIRST);
    let (node, deletes) = (rng.pick(&scenario.nodes).clone(), rng.chance(50));
    let options = WriteOptions::default;
    let write = |number: u64| {
        let (node, key) = (node.clone(), format!("s/{number}").into_bytes());
        match deletes {
            true => Step::Delete { node, key, options: options() },
            false => Step::Put { node, key, value: format!("storm{number}"), options: options() },
        }
    };
    // If each stream step has one entry and the disk is slow, replicating a full burst could exceed the time limit
    // for convergence.
    let is_trickle = surroundings::config(seed).stream_credit == Some(1);
    let writes = if is_trickle { STORM / 4 } else { STORM };
    (0..writes).map(|number| Timed { at, step: write(number) }).collect()
}

/// Draws one operation, and the operations that race with it.
struct OperationDraw<'a> {
    kinds: &'a Kinds,
    habits: &'a Habits,
    rng: &'a mut Draws,
    operation: u64,
    values: u64,
    policies: &'a Policies,
}

impl OperationDraw<'_> {
    fn step(&mut self, power: &PowerStates, fresh: &mut Vec<Vec<u8>>) -> Step {
        let node = self.node(power, None);
        let hot = self.rng.chance(self.habits.hot_percent);
        let hot_key = format!("h/{}", self.rng.number(1, self.habits.hot_keys)).into_bytes();
        let known = if fresh.is_empty() { hot_key.clone() } else { self.recent(fresh) };
        match self.rng.number(0, 99) {
            0..20 => {
                let asked = if self.rng.chance(self.habits.ack_percent) {
                    *self.rng.pick(&[Ack::Nodes(2), Ack::Majority])
                } else {
                    Ack::Local
                };
                Step::Get { node, key: if hot { hot_key } else { known }, asked }
            }
            kind if kind < 20 + u64::from(self.habits.delete_percent) * 8 / 10 => {
                self.delete(node, if hot { hot_key } else { known })
            }
            _ if hot => self.put(node, hot_key),
            _ => {
                let key = self.fresh_key();
                fresh.push(key.clone());
                self.put(node, key)
            }
        }
    }

    /// A second write to the same key at another node: at the same time, one message delay later, or up to
    /// two sync intervals later.
    fn rival(&mut self, power: &PowerStates, step: &Step) -> Option<(Duration, Step)> {
        let (Step::Put { node, key, .. } | Step::Delete { node, key, .. }) = step else { return None };
        if !self.rng.chance(self.habits.race_percent) {
            return None;
        }
        let node = self.node(power, Some(node));
        let later = match self.rng.number(0, 3) {
            0 => Duration::ZERO,
            1 => Duration::from_micros(100),
            2 => self.rng.between(Duration::ZERO, self.habits.longest_delay),
            _ => self.rng.between(Duration::ZERO, TIMERS[3] * 2),
        };
        let step = match self.rng.chance(self.habits.delete_percent) {
            true => self.delete(node, key.clone()),
            false => self.put(node, key.clone()),
        };
        Some((later, step))
    }

    /// A retry of the same write at another node.
    fn again(&mut self, power: &PowerStates, step: &Step) -> Option<(Duration, Step)> {
        let is_write = matches!(step, Step::Put { .. } | Step::Delete { .. });
        if !self.kinds.has(FaultKind::Retry) || !is_write || !self.rng.chance(percent(FaultKind::Retry)) {
            return None;
        }
        let mut again = step.clone();
        if let Step::Put { node, .. } | Step::Delete { node, .. } = &mut again {
            *node = self.node(power, Some(node.as_str()));
        }
        let later =
            if self.rng.chance(30) { Duration::ZERO } else { self.rng.log_between(TIMERS[0], TIMERS[3]) };
        Some((later, again))
    }

    /// Picks a node for an operation. Prefers running nodes, because requests to a stopped node test little.
    fn node(&mut self, power: &PowerStates, but: Option<&str>) -> String {
        let running: Vec<&str> = power.running().filter(|node| Some(*node) != but).collect();
        let started = power.all().filter(|(_, power)| *power != PowerState::Later).map(|(node, _)| node);
        let started: Vec<&str> = started.filter(|node| Some(*node) != but).collect();
        let choices = if running.is_empty() || self.rng.chance(10) { &started } else { &running };
        (*self.rng.pick(choices)).to_owned()
    }

    fn recent(&mut self, fresh: &[Vec<u8>]) -> Vec<u8> {
        const RECENT: usize = 20;
        self.rng.pick(&fresh[fresh.len().saturating_sub(RECENT)..]).clone()
    }

    fn fresh_key(&mut self) -> Vec<u8> {
        let key = format!("f/{}", self.operation);
        if !self.kinds.has(FaultKind::Odd) || !self.rng.chance(15) {
            return key.into_bytes();
        }
        let plain = key.clone().into_bytes();
        match self.rng.number(0, 5) {
            0 => format!("{key}/").into_bytes(),
            1 => [&plain[..], b"\xff\xfe"].concat(),
            2 => [&plain[..], &[b'x'; 255]].concat(),
            3 => format!("_ts:{}:{key}", self.operation).into_bytes(),
            4 => format!("{key}?a#b%2F c").into_bytes(),
            _ => format!("h/1/{}", self.operation).into_bytes(),
        }
    }

    fn put(&mut self, node: String, key: Vec<u8>) -> Step {
        self.values += 1;
        let mut value = format!("v{}.{}", self.operation, self.values);
        if self.kinds.has(FaultKind::Odd) && self.rng.chance(5) {
            // Makes some values about as long as a network packet, and a few longer than one frame.
            const FRAME: usize = 64 * 1024;
            let large = self.habits.large && self.rng.chance(10);
            let bytes = if large { FRAME + 1_000 } else { *self.rng.pick(&[64, 1_024, 1_500]) };
            value = format!("{value}-{}", "x".repeat(bytes));
        }
        let mut options = self.options(true);
        if has_history(self.policies, &key) {
            // Keys with policy `history` cannot have a time to live.
            options.ttl = None;
            options.offset = self.rng.chance(50).then(|| self.rng.number(0, 8));
        }
        options.saw = self.has_siblings(&key) && self.rng.chance(60);
        Step::Put { node, key, value, options }
    }

    fn delete(&mut self, node: String, key: Vec<u8>) -> Step {
        let mut options = self.options(false);
        options.saw = self.has_siblings(&key) && self.rng.chance(50);
        Step::Delete { node, key, options }
    }

    fn has_siblings(&self, key: &[u8]) -> bool {
        Key::new(key.to_vec()).is_ok_and(|key| self.policies.of(&key) == Policy::Siblings)
    }

    fn options(&mut self, with_ttl: bool) -> WriteOptions {
        let mut options = WriteOptions::default();
        if self.rng.chance(self.habits.ack_percent) {
            options.ack = *self.rng.pick(&[Ack::Nodes(2), Ack::Majority]);
        }
        if with_ttl && self.rng.chance(self.habits.ttl_percent) {
            options.ttl = Some(self.rng.log_between(Duration::from_millis(100), RUN_TIME));
        }
        options
    }
}
