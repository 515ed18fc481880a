//! Observations as compact text, one per line and 100 ms apart, for the tests of the oracle.
//!
//! ```text
//! put a k=red @10 a1 [ttl=50]   a client writes at node a, which acknowledges it as version a1
//! put? a k=red @10 a1           the same, but no reply ever comes
//! put! a k=red                  the same, but the node refuses
//! delete a k @11 a2             a client deletes; also delete? and delete!
//! get a k = a1                  a client reads version a1 at node a; or `= nothing`
//! read 1 a k                    a client begins to read
//! reply 1 a1                    the node replies to it with version a1
//! write 1 a k=red @10 a1        a client begins to write
//! acked 1 a1 2                  the node acknowledges it on 2 nodes
//! version x k=blue @10 a1       version x exists, but no client wrote it; also votes=2 winner=b1 joined=98
//! push a a1 a2                  node a sends these versions
//! durable a a1                  node a sends that it has these versions; also pull
//! evidence a a2                 node a sends evidence of a delete with the key and timestamp of a2
//! holds a: a1 b1                these are all records of node a
//! wipe a: ; b: b1               the disk of a is replaced by an empty one; b holds this
//! clocks 100 0                  clocks are up to 100 ms behind and 0 ms ahead of true time
//! error a                       node a logs an error
//! returned a                    node a logs that a removed member has returned
//! end a: a1 ; b: a1             the quiet phase ends with these records
//! ```
//! Versions are named after their dots: `a1` is the first write of origin a. Origin a joined before b.

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use reknit::internals::model::{
    Ack, Condition, Dot, Entry, Key, Mode, Origin, Refusal, Reply, Request, Stamp, Version, WallTime,
};
use reknit::internals::node::{Event, Level};
use reknit::internals::protocol::gc::dot_digest::DotDigest;
use reknit::internals::protocol::wire::message::{Durable, Evidence, Pull, Push, Selection};
use reknit::internals::protocol::{DotSet, Message};

use super::{OpId, Oracle};
use crate::check::clock::ClockBounds;
use crate::check::facts::evidence_hash;
use crate::check::{Dump, Phase};

/// An oracle after these observations.
pub fn judge(observations: &str) -> Oracle {
    let mut reader =
        ObservationReader { oracle: Oracle::new(), versions: BTreeMap::new(), op: 100, at: Duration::ZERO };
    for line in observations.lines().map(str::trim).filter(|line| !line.is_empty()) {
        reader.at += Duration::from_millis(100);
        reader.observe(line);
    }
    reader.oracle
}

/// The codes of all violations, in the order in which they were found.
pub fn codes(oracle: &Oracle) -> Vec<&'static str> {
    oracle.violations().iter().map(|violation| violation.code).collect()
}

struct ObservationReader {
    oracle: Oracle,
    versions: BTreeMap<String, Entry>,
    op: u64,
    at: Duration,
}

/// Words, and the `name=value` options among them.
struct ObservationLine<'a> {
    words: Vec<&'a str>,
    options: BTreeMap<&'a str, &'a str>,
}

impl ObservationReader {
    fn observe(&mut self, text: &str) {
        let (verb, rest) = text.split_once(' ').unwrap();
        match verb {
            "holds" => {
                let (node, records) = self.disk(rest);
                self.oracle.dumped(self.at, &node, &records);
            }
            "evidence" => {
                let (node, name) = rest.split_once(' ').unwrap();
                let Entry { key, version } = &self.versions[name];
                let (keys, never) = (vec![(evidence_hash(key), version.stamp)], Stamp::default());
                let part = Evidence { nonce: 1, keys, is_last: true, unrecorded: never, dropped: never };
                self.oracle.sent(self.at, node, &Message::Evidence(part));
            }
            "wipe" => {
                let mut disks = rest.split(';').map(|disk| self.disk(disk)).collect::<Vec<_>>();
                let (node, records) = disks.remove(0);
                let others: Vec<_> = disks.iter().map(|(node, dump)| (node.as_str(), dump.clone())).collect();
                self.oracle.disk_replaced(self.at, &node, &records, &others);
            }
            "end" => {
                let running = rest.split(';').map(|disk| self.disk(disk)).collect();
                self.oracle.judge_phase(self.at, Phase::Quiet, &running);
            }
            _ => self.observe_words(verb, &line(rest)),
        }
    }

    fn observe_words(&mut self, verb: &str, line: &ObservationLine<'_>) {
        let words = &line.words;
        match verb {
            "put" | "put?" | "put!" | "delete" | "delete?" | "delete!" => self.write(verb, line),
            "get" => {
                let op = self.next_op();
                self.oracle.invoked(op, words[0], &get(words[1]));
                self.oracle.answered(self.at, op, &self.reply(words[3]));
            }
            "read" => self.oracle.invoked(OpId(words[0].parse().unwrap()), words[1], &get(words[2])),
            "reply" => {
                let reply = self.reply(words[1]);
                self.oracle.answered(self.at, OpId(words[0].parse().unwrap()), &reply);
            }
            "write" => {
                let entry =
                    entry(&ObservationLine { words: words[2..].to_vec(), options: line.options.clone() });
                let op = OpId(words[0].parse().unwrap());
                self.oracle.invoked(op, words[1], &request(&entry, line));
                self.versions.insert(words[4].to_owned(), entry);
            }
            "acked" => {
                let (id, acked) = (self.versions[words[1]].version.id(), words[2].parse().unwrap());
                let reply = Reply::Written { id, acked };
                self.oracle.answered(self.at, OpId(words[0].parse().unwrap()), &reply);
            }
            "version" => {
                let entry =
                    entry(&ObservationLine { words: words[1..].to_vec(), options: line.options.clone() });
                self.versions.insert(words[0].to_owned(), entry);
            }
            "push" => {
                let entries = words[1..].iter().map(|name| self.versions[*name].clone()).collect();
                self.oracle.sent(self.at, words[0], &Message::Push(Push { entries }));
            }
            "durable" => {
                self.oracle.sent(
                    self.at,
                    words[0],
                    &Message::Durable(Durable { dots: self.dots(&words[1..]) }),
                );
            }
            "pull" => {
                let seen = DotDigest::Whole(self.dots(&words[1..]));
                self.oracle.sent(
                    self.at,
                    words[0],
                    &Message::Pull(Pull {
                        request: 1,
                        seen,
                        position: None,
                        selection: Selection::All,
                        credit: 1,
                    }),
                );
            }
            "clocks" => {
                let millis = |word: &str| Duration::from_millis(word.parse().unwrap());
                self.oracle.set_clock_bounds(ClockBounds {
                    epoch: WallTime(0),
                    behind_max: millis(words[0]),
                    ahead_max: millis(words[1]),
                    drift_max: Duration::from_secs(60),
                });
            }
            "error" => {
                let event = Event { level: Level::Error, name: "unexpected", text: "an error".into() };
                self.oracle.logged(self.at, words[0], &event);
            }
            "returned" => {
                let event = Event { level: Level::Warn, name: "forgotten-returned", text: String::new() };
                self.oracle.logged(self.at, words[0], &event);
            }
            _ => panic!("unknown observation: {verb}"),
        }
    }

    fn write(&mut self, verb: &str, line: &ObservationLine<'_>) {
        let op = self.next_op();
        let node = line.words[0];
        let refused = verb.ends_with('!');
        let mut words = line.words[1..].to_vec();
        if refused {
            words.extend(["@1", "z1"]);
        }
        let entry = entry(&ObservationLine { words: words.clone(), options: line.options.clone() });
        self.oracle.invoked(op, node, &request(&entry, line));
        if refused {
            self.oracle.answered(self.at, op, &Reply::Refused(Refusal::Mode(Mode::ReadOnly)));
            return;
        }
        let reply = Reply::Written { id: entry.version.id(), acked: 1 };
        match verb.ends_with('?') {
            true => self.oracle.lost(op),
            false => self.oracle.answered(self.at, op, &reply),
        }
        self.versions.insert(words[2].to_owned(), entry);
    }

    fn reply(&self, name: &str) -> Reply {
        match name {
            "nothing" => Reply::Value(None),
            name => Reply::Value(Some(self.versions[name].version.clone())),
        }
    }

    /// `a: a1 b1`
    fn disk(&self, text: &str) -> (String, Dump) {
        let (node, names) = text.split_once(':').unwrap();
        let entries = names.split_whitespace().map(|name| self.versions[name].clone());
        let mut records = Dump::new();
        entries.for_each(|Entry { key, version }| records.entry(key).or_default().push(version));
        (node.trim().to_owned(), records)
    }

    fn dots(&self, names: &[&str]) -> DotSet {
        let mut dots = DotSet::default();
        for name in names {
            dots.insert(self.versions[*name].version.dot);
        }
        dots
    }

    fn next_op(&mut self) -> OpId {
        self.op += 1;
        OpId(self.op)
    }
}

fn line(text: &str) -> ObservationLine<'_> {
    let is_option =
        |word: &&str| ["ttl=", "votes=", "winner=", "joined="].iter().any(|name| word.starts_with(name));
    let (options, words): (Vec<_>, Vec<_>) = text.split_whitespace().partition(is_option);
    ObservationLine {
        words,
        options: options.into_iter().map(|word| word.split_once('=').unwrap()).collect(),
    }
}

/// `k=red @10 a1`, or `k @10 a1` for a tombstone.
fn entry(line: &ObservationLine<'_>) -> Entry {
    let (key, value) = match line.words[0].split_once('=') {
        Some((key, value)) => (key, Some(value)),
        None => (line.words[0], None),
    };
    let millis = line.words[1].strip_prefix('@').unwrap().parse().unwrap();
    let dot = dot(line.words[2]);
    let option = |name| line.options.get(name).map(|value: &&str| value.parse::<u64>().unwrap());
    let version = Version {
        stamp: Stamp { millis, counter: 0 },
        dot,
        author_joined: WallTime(option("joined").unwrap_or(dot.origin.0)),
        causality: Default::default(),
        votes: option("votes").unwrap_or(0) as u16,
        vote_winner: line.options.get("winner").map(|name| self::dot(name)),
        tombstone: value.is_none(),
        expires_at: option("ttl").map(|ttl| WallTime(millis + ttl)),
        content_type: value.map_or(String::new(), |_| "text/plain".to_owned()),
        value: Bytes::copy_from_slice(value.unwrap_or_default().as_bytes()),
    };
    Entry { key: Key::from_path(key).unwrap(), version }
}

/// `a1`
fn dot(name: &str) -> Dot {
    let (origin, seq) = name.split_at(1);
    Dot { origin: Origin(origin.as_bytes()[0].into()), seq: seq.parse().unwrap() }
}

fn request(entry: &Entry, line: &ObservationLine<'_>) -> Request {
    let key = entry.key.clone();
    let (condition, ack, timeout) = (Condition::None, Ack::Local, Duration::ZERO);
    if entry.version.tombstone {
        return Request::Delete { key, condition, ack, timeout };
    }
    let ttl = line.options.get("ttl").map(|millis| Duration::from_millis(millis.parse().unwrap()));
    let (value, content_type) = (entry.version.value.clone(), entry.version.content_type.clone());
    Request::Put { key, value, content_type, ttl, condition, ack, timeout }
}

fn get(key: &str) -> Request {
    Request::Get { key: Key::from_path(key).unwrap() }
}
