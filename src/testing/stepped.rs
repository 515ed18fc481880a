//! The nodes, the clock and the frames of a cluster that is stepped by hand. Its owner opens the nodes, and decides whether
//! and when a frame arrives.

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;

use crate::model::{
    Ack, Address, Condition, Instant, Key, NodeId, Now, Policies, Reply, Request, RequestId, WallTime,
};
use crate::node::{Input, Output, Settings, StateMachine};
use crate::protocol::wire::codec::Assembler;

pub(super) struct SteppedCluster<N> {
    /// The wall-clock time at the start.
    start: WallTime,
    now: Instant,
    running: BTreeMap<char, RunningNode<N>>,
    /// Arrival and number of each frame on its way, with sender and receiver.
    flying: BTreeMap<(Instant, u64), (char, char, Bytes)>,
    frames: u64,
    pub replies: BTreeMap<RequestId, Reply>,
}

struct RunningNode<N> {
    node: N,
    /// The time of the node's next timer.
    wakeup: Option<Instant>,
    assemblers: BTreeMap<char, Assembler>,
}

impl<N: StateMachine> SteppedCluster<N> {
    pub fn new(start: WallTime) -> SteppedCluster<N> {
        let (now, running, flying, replies) = Default::default();
        SteppedCluster { start, now, running, flying, frames: 0, replies }
    }

    pub fn time(&self) -> Now {
        Now { mono: self.now, wall: self.start.after(self.now.0) }
    }

    /// Adds a node. Its timers count from its first turn on.
    pub fn insert(&mut self, name: char, node: N) {
        self.running.insert(name, RunningNode { node, wakeup: None, assemblers: BTreeMap::new() });
    }

    /// Takes a running node out, and drops the frames on their way to it.
    pub fn remove(&mut self, name: char) -> Option<N> {
        let running = self.running.remove(&name)?;
        self.drop_frames(|_, to| to == name);
        Some(running.node)
    }

    pub fn names(&self) -> Vec<char> {
        self.running.keys().copied().collect()
    }

    pub fn node(&self, name: char) -> Option<&N> {
        self.running.get(&name).map(|running| &running.node)
    }

    pub fn node_mut(&mut self, name: char) -> &mut N {
        &mut self.running.get_mut(&name).expect("the node is on").node
    }

    /// Frames with the same arrival keep their order.
    pub fn send(&mut self, from: char, to: char, frame: Bytes, arrival: Instant) {
        self.frames += 1;
        self.flying.insert((arrival, self.frames), (from, to, frame));
    }

    /// Drops frames on their way, by sender and receiver.
    pub fn drop_frames(&mut self, is_lost: impl Fn(char, char) -> bool) {
        self.flying.retain(|_, (from, to, _)| !is_lost(*from, *to));
    }

    /// Moves the clock to the next turn, and returns its node and inputs. Without a turn until `end`, it moves there.
    pub fn next_turn(&mut self, end: Instant) -> Option<(char, Vec<Input>)> {
        let timer = self.running.iter().filter_map(|(name, running)| Some((running.wakeup?, *name))).min();
        let timer = timer.filter(|(at, _)| *at <= end);
        let until = timer.map_or(end, |(at, _)| at);
        while let Some(first) = self.flying.first_entry().filter(|first| first.key().0 <= until) {
            let ((arrival, _), (from, to, frame)) = first.remove_entry();
            let Some(running) = self.running.get_mut(&to) else { continue };
            let message = running.assemblers.entry(from).or_default().push(frame);
            if let Some(message) = message.expect("nothing garbles these frames") {
                self.now = arrival;
                return Some((to, vec![Input::Tick, Input::Message { from: id(from), message }]));
            }
        }
        self.now = until;
        timer.map(|(_, name)| (name, vec![Input::Tick]))
    }

    pub fn handle(&mut self, name: char, inputs: Vec<Input>) {
        let now = self.time();
        for input in inputs {
            self.node_mut(name).handle(now, input).expect("the disk does not break");
        }
    }

    /// Ends a turn. Keeps its replies, and returns the other outputs.
    pub fn flush(&mut self, name: char) -> Vec<Output> {
        let now = self.time();
        let running = self.running.get_mut(&name).expect("the node is on");
        let flushed = running.node.flush(now).expect("the disk does not break");
        running.wakeup = running.node.next_wakeup();
        assert!(running.wakeup.is_none_or(|at| at > now.mono), "every timer that was due has fired");
        let mut others = Vec::new();
        for output in flushed.outputs {
            match output {
                Output::Reply { id, reply } => drop(self.replies.insert(id, reply)),
                other => others.push(other),
            }
        }
        others
    }
}

/// Settings with short timers.
pub(crate) fn settings(name: char, seeds: impl Iterator<Item = char>, policies: &Policies) -> Settings {
    let mut settings = Settings::new(id(name), address(name), seeds.map(address).collect());
    settings.policies = policies.clone();
    settings.timing.probe_interval = Duration::from_millis(200);
    settings.timing.suspect_timeout = Duration::from_secs(1);
    settings.timing.gossip_interval_min = Duration::from_secs(1);
    settings.timing.gossip_interval_max = Duration::from_secs(2);
    settings.timing.tombstone_grace = Duration::from_secs(4);
    settings
}

/// A request that writes a value.
pub fn put(key: &str, value: &str, ack: Ack) -> Request {
    Request::Put {
        key: self::key(key),
        value: value.as_bytes().to_vec().into(),
        content_type: "text/plain".into(),
        ttl: None,
        condition: Condition::None,
        ack,
        timeout: Duration::from_secs(2),
    }
}

/// A key.
///
/// # Panics
/// The text is not a key.
pub fn key(text: &str) -> Key {
    Key::from_path(text).expect("a test's key")
}

/// The id of a node.
///
/// # Panics
/// Never.
pub fn id(name: char) -> NodeId {
    NodeId::new(&name.to_string()).expect("a letter is a node id")
}

pub(super) fn address(name: char) -> Address {
    Address::new(&format!("{name}:7000")).expect("a letter is a host")
}

pub(super) fn only_letter(name: &str) -> char {
    name.chars().next().expect("a name is one letter")
}
