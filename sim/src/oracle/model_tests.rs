//! Random runs of a minimal, correct cluster. The oracle must find no violation in them. After a single change, it
//! must find the expected violation.

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use rand::RngExt;
use rand_chacha::ChaCha8Rng;
use reknit::internals::model::{
    Ack, Condition, Dot, Entry, Key, Origin, Refusal, Reply, Request, Stamp, Version, WallTime,
};
use reknit::internals::protocol::DotSet;
use reknit::internals::protocol::Message;
use reknit::internals::protocol::conflict::order;
use reknit::internals::protocol::wire::message::{Durable, Push};

use super::{OpId, Oracle};
use crate::check::clock::ClockBounds;
use crate::check::rank::VersionRank;
use crate::check::{Dump, Phase};
use crate::random::stream;

const NODES: [&str; 3] = ["a", "b", "c"];
const SKEW_MAX: u64 = 200;
const RUNS: u64 = 400;

/// A call of the oracle. All calls are recorded first, so that a test can change one before the oracle receives them.
#[derive(Clone)]
enum Observation {
    Invoked(OpId, usize, Request),
    Answered(OpId, Reply),
    Lost(OpId),
    Sent(usize, Message),
    Dumped(usize, Dump),
    Replaced(usize, Dump, Vec<(usize, Dump)>),
    Ended(BTreeMap<String, Dump>),
}

/// The version under each key.
type Records = BTreeMap<Key, Version>;

fn dump(records: &Records) -> Dump {
    records.iter().map(|(key, version)| (key.clone(), vec![version.clone()])).collect()
}

/// A node of the model: a map that is always durable, and a clock.
#[derive(Clone, Default)]
struct ModelNode {
    records: Records,
    backup: Records,
    high_water: Stamp,
    origin: u64,
    seq: u64,
}

struct ModelRun {
    rng: ChaCha8Rng,
    at: Duration,
    nodes: [ModelNode; NODES.len()],
    origins: u64,
    ops: u64,
    /// Messages in transit, each with its receiver.
    wire: Vec<(usize, Message)>,
    observations: Vec<(Duration, Observation)>,
}

impl ModelRun {
    fn new(seed: u64) -> ModelRun {
        let mut run = ModelRun {
            rng: stream(seed, "model"),
            at: Duration::ZERO,
            nodes: Default::default(),
            origins: 0,
            ops: 0,
            wire: Vec::new(),
            observations: Vec::new(),
        };
        (0..NODES.len()).for_each(|node| run.start_origin(node));
        for _ in 0..120 {
            run.at += Duration::from_millis(run.rng.random_range(0..40));
            run.step();
        }
        run.wire.clear();
        run.converge();
        let running =
            NODES.iter().zip(&run.nodes).map(|(name, node)| (name.to_string(), dump(&node.records)));
        let running = running.collect();
        run.observe(Observation::Ended(running));
        run
    }

    fn step(&mut self) {
        let node = self.rng.random_range(0..NODES.len());
        let key = Key::from_path(&format!("k{}", self.rng.random_range(0..4))).unwrap();
        match self.rng.random_range(0..100) {
            0..30 => self.write(node, key, false),
            30..45 => self.write(node, key, true),
            45..60 => self.read(node, key),
            60..75 => self.push(node),
            75..90 => self.deliver(),
            90..93 => self.dump(node),
            93..95 => self.start_origin(node),
            95..96 => self.nodes[node].backup = self.nodes[node].records.clone(),
            96..97 => self.replace(node, Records::new()),
            97..98 => self.replace(node, self.nodes[node].backup.clone()),
            98.. => self.refuse(node, key),
            _ => unreachable!(),
        }
    }

    /// Gives a node a new origin, as a restart does. The node keeps its records and its clock.
    fn start_origin(&mut self, node: usize) {
        self.origins += 1;
        (self.nodes[node].origin, self.nodes[node].seq) = (self.origins, 0);
    }

    fn write(&mut self, node: usize, key: Key, is_delete: bool) {
        let wall = self.wall(node);
        let (condition, ack, timeout) = (Condition::None, Ack::Local, Duration::ZERO);
        let value = if is_delete { String::new() } else { format!("value {}", self.ops) };
        let content_type = if is_delete { "" } else { "text/plain" }.to_owned();
        let ttl = (!is_delete && self.rng.random_bool(0.1)).then_some(Duration::from_millis(300));
        let request = match is_delete {
            true => Request::Delete { key: key.clone(), condition, ack, timeout },
            false => Request::Put {
                key: key.clone(),
                value: value.clone().into(),
                content_type: content_type.clone(),
                ttl,
                condition,
                ack,
                timeout,
            },
        };
        let op = self.invoke(node, request);
        let (is_lost, is_done) = (self.rng.random_bool(0.15), self.rng.random_bool(0.5));
        if is_lost && !is_done {
            return self.observe(Observation::Lost(op));
        }
        let at = &mut self.nodes[node];
        let row = at.records.get(&key).map_or(Stamp::default(), |version| version.stamp);
        let stamp = Stamp { millis: wall, counter: 0 }.max(at.high_water).max(row).next();
        at.seq += 1;
        let version = Version {
            stamp,
            dot: Dot { origin: Origin(at.origin), seq: at.seq },
            author_joined: WallTime(node as u64 / 2),
            causality: Default::default(),
            votes: 0,
            vote_winner: None,
            tombstone: is_delete,
            expires_at: ttl.map(|ttl| WallTime(stamp.millis).after(ttl)),
            content_type,
            value: value.into(),
        };
        let reply = Reply::Written { id: version.id(), acked: 1 };
        self.merge(node, &Entry { key, version });
        self.observe(if is_lost { Observation::Lost(op) } else { Observation::Answered(op, reply) });
    }

    fn read(&mut self, node: usize, key: Key) {
        let now = self.wall(node).max(self.nodes[node].high_water.millis);
        let op = self.invoke(node, Request::Get { key: key.clone() });
        let version = self.nodes[node].records.get(&key).filter(|version| version.is_live_at(now)).cloned();
        if self.rng.random_bool(0.3) {
            // Another write happens before the reply arrives.
            self.write(node, key, self.ops.is_multiple_of(2));
        }
        self.observe(Observation::Answered(op, Reply::Value(version)));
    }

    fn refuse(&mut self, node: usize, key: Key) {
        let (condition, ack, timeout) = (Condition::Exists, Ack::Local, Duration::ZERO);
        let op = self.invoke(node, Request::Delete { key, condition, ack, timeout });
        self.observe(Observation::Answered(op, Reply::Refused(Refusal::Condition { found: None })));
    }

    fn push(&mut self, node: usize) {
        let to = (node + self.rng.random_range(1..NODES.len())) % NODES.len();
        let some = self.nodes[node].records.iter().filter(|_| self.rng.random_bool(0.5));
        let entries = some.map(|(key, version)| Entry { key: key.clone(), version: version.clone() });
        let message = Message::Push(Push { entries: entries.collect() });
        self.observe(Observation::Sent(node, message.clone()));
        self.wire.push((to, message));
    }

    /// Delivers any message in transit. It may be delivered again later.
    fn deliver(&mut self) {
        if self.wire.is_empty() {
            return;
        }
        let which = self.rng.random_range(0..self.wire.len());
        let (to, message) = self.wire[which].clone();
        if self.rng.random_bool(0.8) {
            self.wire.remove(which);
        }
        if let Message::Push(Push { entries }) = message {
            self.take(to, &entries);
        }
    }

    fn take(&mut self, to: usize, entries: &[Entry]) {
        let mut dots = DotSet::default();
        for entry in entries {
            self.merge(to, entry);
            dots.insert(entry.version.dot);
        }
        self.observe(Observation::Sent(to, Message::Durable(Durable { dots })));
    }

    fn merge(&mut self, node: usize, entry: &Entry) {
        let at = &mut self.nodes[node];
        at.high_water = at.high_water.max(entry.version.stamp);
        let wins = at.records.get(&entry.key).is_none_or(|old| order::beats(&entry.version, old));
        if wins {
            at.records.insert(entry.key.clone(), entry.version.clone());
        }
    }

    fn dump(&mut self, node: usize) {
        self.observe(Observation::Dumped(node, dump(&self.nodes[node].records)));
    }

    fn replace(&mut self, node: usize, records: Records) {
        let others = (0..NODES.len()).filter(|&other| other != node);
        let others = others.map(|other| (other, dump(&self.nodes[other].records))).collect();
        self.nodes[node].high_water = records.values().map(|version| version.stamp).max().unwrap_or_default();
        self.nodes[node].records = records.clone();
        self.start_origin(node);
        self.observe(Observation::Replaced(node, dump(&records), others));
    }

    fn converge(&mut self) {
        for _ in 0..2 {
            for from in 0..NODES.len() {
                let records = self.nodes[from].records.iter();
                let entries: Vec<Entry> = records
                    .map(|(key, version)| Entry { key: key.clone(), version: version.clone() })
                    .collect();
                self.observe(Observation::Sent(from, Message::Push(Push { entries: entries.clone() })));
                (0..NODES.len()).for_each(|to| self.take(to, &entries));
            }
        }
    }

    /// The wall clock is coarse, so that timestamps of different nodes are often equal.
    fn wall(&self, node: usize) -> u64 {
        let behind = SKEW_MAX / 2 * node as u64;
        (10_000 + self.at.as_millis() as u64 - behind) / 50 * 50
    }

    fn invoke(&mut self, node: usize, request: Request) -> OpId {
        self.ops += 1;
        self.observe(Observation::Invoked(OpId(self.ops), node, request));
        OpId(self.ops)
    }

    fn observe(&mut self, observation: Observation) {
        self.observations.push((self.at, observation));
    }
}

fn judge(observations: &[(Duration, Observation)]) -> Oracle {
    let mut oracle = Oracle::new();
    oracle.set_clock_bounds(ClockBounds {
        epoch: WallTime(10_000),
        behind_max: Duration::from_millis(SKEW_MAX + 50),
        ahead_max: Duration::ZERO,
        drift_max: Duration::from_secs(60),
    });
    for (at, observation) in observations {
        match observation {
            Observation::Invoked(op, node, request) => oracle.invoked(*op, NODES[*node], request),
            Observation::Answered(op, reply) => oracle.answered(*at, *op, reply),
            Observation::Lost(op) => oracle.lost(*op),
            Observation::Sent(node, message) => oracle.sent(*at, NODES[*node], message),
            Observation::Dumped(node, records) => oracle.dumped(*at, NODES[*node], records),
            Observation::Replaced(node, records, others) => {
                let others: Vec<_> =
                    others.iter().map(|(node, records)| (NODES[*node], records.clone())).collect();
                oracle.disk_replaced(*at, NODES[*node], records, &others);
            }
            Observation::Ended(running) => oracle.judge_phase(*at, Phase::Quiet, running),
        }
    }
    oracle
}

/// Changes the final records of each run with `change`, and expects a violation of `code`. `change` returns
/// false if it finds nothing to change.
#[track_caller]
fn change_violates(code: &str, change: impl Fn(&SentVersions, &mut BTreeMap<String, Dump>) -> bool) {
    let mut changed = 0;
    for seed in 0..RUNS {
        let mut observations = ModelRun::new(seed).observations;
        let versions = SentVersions::of(&observations);
        let Some((_, Observation::Ended(running))) = observations.last_mut() else {
            unreachable!("a run ends")
        };
        if change(&versions, running) {
            changed += 1;
            let oracle = judge(&observations);
            assert!(
                oracle.violations().iter().any(|violation| violation.code == code),
                "seed {seed}: {:?}",
                oracle.violations()
            );
        }
    }
    assert!(changed > RUNS / 4, "only {changed} runs had something to change");
}

/// All versions that nodes sent, by key.
struct SentVersions(BTreeMap<Key, Vec<Version>>);

impl SentVersions {
    fn of(observations: &[(Duration, Observation)]) -> SentVersions {
        let mut out: BTreeMap<Key, Vec<Version>> = BTreeMap::new();
        for (_, observation) in observations {
            if let Observation::Sent(_, Message::Push(Push { entries })) = observation {
                for Entry { key, version } in entries {
                    out.entry(key.clone()).or_default().push(version.clone());
                }
            }
        }
        SentVersions(out)
    }

    fn older(&self, key: &Key, than: &Version) -> Option<&Version> {
        self.0[key].iter().find(|version| order::beats(than, version) && !version.tombstone)
    }
}

#[test]
fn correct_runs_pass_and_reach_rare_events() {
    let mut sums: BTreeMap<&str, u64> = BTreeMap::new();
    for seed in 0..RUNS {
        let oracle = judge(&ModelRun::new(seed).observations);
        assert_eq!(oracle.violations(), [], "seed {seed}");
        for (name, count) in oracle.counts() {
            *sums.entry(name).or_default() += count;
        }
    }
    for name in ["ties_by_tombstone", "ties_by_author", "ties_by_dot", "disks_replaced", "unknown_outcomes"] {
        assert!(sums[name] > 0, "{name} never happened");
    }
}

#[test]
fn a_record_missing_from_all_nodes_is_a_lost_write() {
    change_violates("ORD", |_, running| {
        let Some(key) = running["a"].keys().next().cloned() else { return false };
        running.values_mut().for_each(|dump| drop(dump.remove(&key)));
        true
    });
}

#[test]
fn a_value_in_place_of_a_later_tombstone_is_a_resurrection() {
    change_violates("ORD", |versions, running| {
        let deleted =
            running["a"].iter().map(|(key, row)| (key, &row[0])).filter(|(_, version)| version.tombstone);
        let mut older =
            deleted.filter_map(|(key, top)| Some((key.clone(), versions.older(key, top)?.clone())));
        let Some((key, older)) = older.next() else { return false };
        running.values_mut().for_each(|dump| drop(dump.insert(key.clone(), vec![older.clone()])));
        true
    });
}

#[test]
fn a_changed_value_is_invented_and_reuses_its_dot() {
    for code in ["NOINV", "DOT", "CONV"] {
        change_violates(code, |_, running| {
            let values = running.get_mut("b").unwrap().values_mut();
            let Some(version) = values.flatten().find(|version| !version.tombstone) else { return false };
            version.value = Bytes::from_static(b"not written by a client");
            true
        });
    }
}

#[test]
fn a_dot_under_two_keys_is_found() {
    change_violates("DOT", |_, running| {
        let mut dots = running["a"].values().flatten().map(|version| version.dot);
        let (Some(first), Some(second)) = (dots.next(), dots.next()) else { return false };
        running.values_mut().flat_map(|dump| dump.values_mut()).flatten().for_each(|version| {
            if version.dot == first {
                version.dot = second;
            }
        });
        true
    });
}

#[test]
fn a_node_that_kept_an_older_version_violates_convergence() {
    change_violates("CONV", |versions, running| {
        let mut older = running["a"]
            .iter()
            .filter_map(|(key, top)| Some((key.clone(), versions.older(key, &top[0])?.clone())));
        let Some((key, older)) = older.next() else { return false };
        running.get_mut("c").unwrap().insert(key, vec![older]);
        true
    });
}

#[test]
fn the_oracle_and_the_nodes_order_versions_alike() {
    for seed in 0..200 {
        let observations = ModelRun::new(seed).observations;
        for versions in SentVersions::of(&observations).0.values() {
            for a in versions {
                for b in versions {
                    assert_eq!(
                        VersionRank::of(a).compare(&VersionRank::of(b)),
                        Some(order::compare(a, b)),
                        "{a:?} {b:?}"
                    );
                }
            }
        }
    }
}
