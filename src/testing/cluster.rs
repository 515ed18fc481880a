//! A cluster for unit tests, controlled step by step. Every message is encoded and decoded, and takes one
//! millisecond.

use std::collections::BTreeMap;
use std::time::Duration;

use super::stepped::{self, SteppedCluster, only_letter, put};
use crate::model::{Ack, Address, Condition, Key, Policies, Reply, Request, RequestId, Version, WallTime};
use crate::node::{Input, Node, Output, Settings};
use crate::protocol::wire::codec;
use crate::storage::memory::{Memory, Tables};
use crate::storage::rows::{self, Record};
use crate::storage::{Batch, Storage, Table};

/// The wall-clock time at the start of the cluster.
pub const START: WallTime = WallTime(1_000_000);
/// The delay of a message.
const DELAY: Duration = Duration::from_millis(1);
/// The time that [`Cluster::settle`] simulates.
const SETTLE: Duration = Duration::from_secs(20);

/// Nodes, their disks, and the messages between them.
pub struct Cluster {
    seed: u64,
    policies: Policies,
    tune: fn(&mut Settings),
    starts: u64,
    nodes: SteppedCluster<Node<Memory>>,
    off: BTreeMap<char, Tables>,
    names: Vec<char>,
    /// The side of the partition for each node. Without a partition, all nodes have the same one.
    sides: BTreeMap<char, usize>,
    requests: u64,
    numbers: u64,
    /// The number of further messages that get lost, by their sender and the name of their kind.
    pub(crate) losses: BTreeMap<(char, &'static str), u32>,
    /// The same for those that were delivered.
    pub(crate) deliveries: BTreeMap<(char, &'static str), u32>,
}

impl Cluster {
    /// Starts the named nodes (`"a b c"`). Each has all others as seed nodes. Waits until they are connected.
    pub fn new(names: &str, seed: u64) -> Cluster {
        Cluster::with_policies(names, seed, Policies::default())
    }

    /// Like [`Cluster::new`], with conflict policies.
    pub fn with_policies(names: &str, seed: u64, policies: Policies) -> Cluster {
        let names: Vec<char> = names.split(' ').map(only_letter).collect();
        let mut cluster = Cluster {
            seed,
            policies,
            tune: |_| {},
            starts: 0,
            nodes: SteppedCluster::new(START),
            off: names.iter().map(|name| (*name, Tables::default())).collect(),
            names: names.clone(),
            sides: BTreeMap::new(),
            requests: 0,
            numbers: 0,
            losses: BTreeMap::new(),
            deliveries: BTreeMap::new(),
        };
        for name in names {
            cluster.start(name);
            cluster.run(Duration::from_millis(100));
        }
        cluster.run(Duration::from_secs(2));
        cluster
    }

    /// Changes the settings of all nodes that start later.
    pub fn tune(&mut self, tune: fn(&mut Settings)) {
        self.tune = tune;
    }

    /// Adds a node with an empty disk. It is not started.
    pub fn add(&mut self, name: char) {
        self.names.push(name);
        self.off.insert(name, Tables::default());
    }

    /// Starts a node on its disk.
    pub fn start(&mut self, name: char) {
        self.starts += 1;
        let tables = self.off.remove(&name).expect("the node is off");
        let mut settings = stepped::settings(name, self.names.iter().copied(), &self.policies);
        settings.timing.scrub_interval = Some(Duration::from_millis(200));
        (self.tune)(&mut settings);
        let mut rng = [0; 32];
        rng[..8].copy_from_slice(&self.seed.to_le_bytes());
        rng[8..16].copy_from_slice(&self.starts.to_le_bytes());
        let node = Node::open(Memory::new(tables), settings, rng, self.nodes.time());
        let node = node.expect("a memory disk does not break");
        self.nodes.insert(name, node);
        self.turn(name, vec![Input::Tick]);
    }

    /// Cuts the power of a node.
    pub fn crash(&mut self, name: char) {
        let node = self.nodes.remove(name).expect("the node is on");
        self.off.insert(name, node.into_store().power_loss());
    }

    /// Returns the disk of a stopped node.
    pub fn disk(&self, name: char) -> Tables {
        self.off[&name].clone()
    }

    /// Replaces the disk of a stopped node.
    pub fn replace_disk(&mut self, name: char, tables: Tables) {
        self.off.insert(name, tables).expect("the node is off");
    }

    /// Changes the disk of a stopped node, to simulate corruption and lost pages.
    pub fn damage(&mut self, name: char, batch: Batch) {
        let mut disk = Memory::new(self.off.remove(&name).expect("the node is off"));
        disk.apply(batch).expect("a memory disk does not break");
        disk.persist().expect("a memory disk does not break");
        self.off.insert(name, disk.power_loss());
    }

    /// Divides the nodes into sides (`"a | b c"`) that cannot reach each other.
    pub fn partition(&mut self, sides: &str) {
        for (side, names) in sides.split('|').enumerate() {
            for name in names.split_whitespace() {
                self.sides.insert(only_letter(name), side);
            }
        }
    }

    /// Ends the partition.
    pub fn heal(&mut self) {
        self.sides.clear();
    }

    /// Writes a value through a node.
    pub fn put(&mut self, at: char, key: &str, value: &str) -> Reply {
        self.ask(at, put(key, value, Ack::Local))
    }

    /// Writes the keys `PREFIX/N` with the values N in one turn. Debug builds recount a chunk after each turn.
    #[cfg(test)]
    pub(crate) fn put_numbers(&mut self, at: char, prefix: &str, numbers: impl Iterator<Item = usize>) {
        let first = self.requests + 1;
        let inputs = numbers.map(|n| {
            self.requests += 1;
            Input::Request {
                id: RequestId(self.requests),
                request: put(&format!("{prefix}/{n}"), &n.to_string(), Ack::Local),
            }
        });
        let inputs = inputs.collect();
        self.turn(at, inputs);
        for id in first..=self.requests {
            assert!(matches!(self.nodes.replies.remove(&RequestId(id)), Some(Reply::Written { .. })));
        }
    }

    /// Deletes a key through a node.
    pub fn delete(&mut self, at: char, key: &str) -> Reply {
        self.ask(
            at,
            Request::Delete {
                key: stepped::key(key),
                condition: Condition::None,
                ack: Ack::Local,
                timeout: Duration::from_secs(1),
            },
        )
    }

    /// Returns the value of a key on a node as text, or `-`.
    pub fn get(&mut self, at: char, key: &str) -> String {
        match self.ask(at, Request::Get { key: stepped::key(key) }) {
            Reply::Value(Some(version)) => String::from_utf8_lossy(&version.value).into_owned(),
            Reply::Value(None) => "-".into(),
            Reply::Siblings { live, .. } if live.is_empty() => "-".into(),
            Reply::Siblings { live, .. } => {
                let values = live.iter().map(|version| String::from_utf8_lossy(&version.value).into_owned());
                values.collect::<Vec<_>>().join("|")
            }
            other => panic!("a read was answered with {other:?}"),
        }
    }

    /// Returns the value of a key on every running node.
    pub fn get_everywhere(&mut self, key: &str) -> Vec<String> {
        self.nodes.names().into_iter().map(|name| self.get(name, key)).collect()
    }

    /// Returns all versions on a running node, in key order.
    pub fn records(&self, at: char) -> Vec<(Key, Version)> {
        let everything = (std::ops::Bound::Unbounded, std::ops::Bound::Unbounded);
        let rows = rows::records(self.node(at).store(), everything, usize::MAX, false);
        let rows = rows.expect("a memory disk does not break").into_iter();
        let versions = |(key, record): (Key, Record)| {
            let row = record.row().expect("nothing rots here");
            row.versions.into_iter().map(move |version| (key.clone(), version))
        };
        rows.flat_map(versions).collect()
    }

    /// Returns the number of rows in a table of a running node.
    pub fn row_count(&self, at: char, table: Table) -> usize {
        use crate::storage::Read;
        let everything = (std::ops::Bound::Unbounded, std::ops::Bound::Unbounded);
        let rows = self.node(at).store().scan(table, everything, usize::MAX, false);
        rows.expect("a memory disk does not break").len()
    }

    /// Returns a running node.
    pub fn node(&self, at: char) -> &Node<Memory> {
        self.nodes.node(at).expect("the node is on")
    }

    /// Runs the cluster until all data has certainly been exchanged.
    pub fn settle(&mut self) {
        self.run(SETTLE);
    }

    #[cfg(test)]
    pub(crate) fn node_mut(&mut self, at: char) -> &mut Node<Memory> {
        self.nodes.node_mut(at)
    }

    /// Sends a request to a node, and does not wait.
    pub(crate) fn begin(&mut self, at: char, request: Request) -> RequestId {
        self.requests += 1;
        let id = RequestId(self.requests);
        self.turn(at, vec![Input::Request { id, request }]);
        id
    }

    #[cfg(test)]
    pub(crate) fn replies(&self) -> impl Iterator<Item = &Reply> {
        self.nodes.replies.values()
    }

    /// Sends a request to a node and runs the cluster until it replies.
    pub fn ask(&mut self, at: char, request: Request) -> Reply {
        let id = self.begin(at, request);
        while !self.nodes.replies.contains_key(&id) {
            self.run(DELAY);
        }
        self.nodes.replies.remove(&id).expect("just looked")
    }

    /// Sends two requests at the same time and runs the cluster until both have replies.
    pub fn ask_both(&mut self, asked: [(char, Request); 2]) -> [Reply; 2] {
        let ids = asked.map(|(at, request)| self.begin(at, request));
        while ids.iter().any(|id| !self.nodes.replies.contains_key(id)) {
            self.run(DELAY);
        }
        ids.map(|id| self.nodes.replies.remove(&id).expect("just looked"))
    }

    /// The time since the start.
    pub fn elapsed(&self) -> Duration {
        self.nodes.time().mono.0
    }

    /// Runs the cluster for some time.
    pub fn run(&mut self, duration: Duration) {
        let end = self.nodes.time().mono + duration;
        while let Some((name, inputs)) = self.nodes.next_turn(end) {
            self.turn(name, inputs);
        }
    }

    fn turn(&mut self, name: char, inputs: Vec<Input>) {
        self.nodes.handle(name, inputs);
        for output in self.nodes.flush(name) {
            if let Output::Send { to, message } = output {
                self.send(name, &to, &message);
            }
        }
    }

    fn send(&mut self, from: char, to: &Address, message: &crate::protocol::Message) {
        let to = only_letter(to.as_str());
        if self.sides.get(&from) != self.sides.get(&to) {
            return;
        }
        let kind = (from, codec::name_of(codec::kind(message)));
        if let Some(left) = self.losses.get_mut(&kind).filter(|left| **left > 0) {
            *left -= 1;
            return;
        }
        *self.deliveries.entry(kind).or_default() += 1;
        self.numbers += 1;
        for frame in codec::encode(message, self.numbers).expect("messages fit the limits") {
            self.nodes.send(from, to, frame, self.nodes.time().mono + DELAY);
        }
    }
}
