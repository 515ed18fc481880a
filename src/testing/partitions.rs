//! A cluster whose nodes hold only some partitions, in simulated time. Every message is encoded and decoded. Messages can
//! be lost or late, and nodes can crash.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

use super::copies;
use super::stepped::{self, SteppedCluster, only_letter};
pub use super::stepped::{id, key, put};
use crate::model::{
    Ack, Address, Entry, Instant, Key, PartitionId, PlacementRule, Policies, ReplicaState, Reply, Request,
    RequestId, Stamp, WallTime,
};
use crate::node::{Event, Input, Level, Output, StateMachine};
use crate::partitioned::{PartitionedNode, PlacementSettings};
use crate::protocol::wire::codec;
use crate::storage::memory::{Memory, Tables};
use crate::storage::{Read, Storage};

/// The wall-clock time at the start of the cluster.
const START: WallTime = WallTime(1_000_000_000);

/// Messages of this size count as data.
const DATA_SIZE: usize = 4096;

/// The disk of a node that is off.
pub trait TestDisk: Sized {
    /// The disk while its node runs.
    type Running: Storage;

    /// Starts to use the disk.
    fn start(self) -> Self::Running;

    /// Cuts the power. What was not persisted is lost.
    fn cut_power(running: Self::Running) -> Self;

    /// Copies the content to another disk.
    fn copy(&self) -> Self;

    /// Whether there are changes that are not persisted.
    fn is_dirty(running: &Self::Running) -> bool;
}

impl TestDisk for Tables {
    type Running = Memory;

    fn start(self) -> Memory {
        Memory::new(self)
    }

    fn cut_power(running: Memory) -> Tables {
        running.power_loss()
    }

    fn copy(&self) -> Tables {
        self.clone()
    }

    fn is_dirty(running: &Memory) -> bool {
        running.is_dirty()
    }
}

/// The cluster.
pub struct PartitionedCluster<D: TestDisk = Tables> {
    new_disk: Box<dyn Fn(char) -> D>,
    rng: ChaCha8Rng,
    nodes: SteppedCluster<PartitionedNode<D::Running>>,
    off: BTreeMap<char, D>,
    own: BTreeMap<char, PlacementSettings>,
    /// Pairs of nodes between which no message passes: sender and receiver.
    cut: BTreeSet<(char, char)>,
    /// The conflict policies of nodes that start from now on.
    pub policies: Policies,
    /// Nodes that start as the last release.
    pub earlier_release: BTreeSet<char>,
    /// Share of the messages that are lost.
    pub loss: f64,
    /// Maximum time that a message takes. Each message takes another time, so they overtake each other.
    pub delay: Duration,
    /// Maximum number of bytes per millisecond that a node receives. Only data counts; small messages overtake it.
    pub rate: Option<usize>,
    /// Number of bytes of data that each node has received at this rate, and the end of their transfer.
    received: BTreeMap<char, (usize, Instant)>,
    numbers: u64,
    partition_messages: u64,
    /// Events of the nodes since the start, with their times.
    pub events: Vec<(Duration, char, Event)>,
    /// Nodes that have left the cluster, or whose disk is lost.
    pub stopped: BTreeSet<char>,
    /// Versions whose last copy was in a dropped replica, each with the node that dropped it.
    pub lost: Vec<(char, Entry)>,
}

/// A rule for keys with a prefix.
///
/// # Panics
/// The label does not have the form `name=value`.
pub fn rule(prefix: &str, partitions: u16, replicas: u8, on: Option<&str>) -> PlacementRule {
    let on = on.map(|label| label.split_once('=').expect("a label has a value"));
    PlacementRule {
        prefix: prefix.into(),
        partitions,
        replicas: (replicas > 0).then_some(replicas),
        on: on.map(|(name, value)| (name.into(), value.into())),
    }
}

#[cfg(test)]
impl PartitionedCluster {
    /// An empty cluster with disks in memory.
    pub fn new(seed: u64) -> PartitionedCluster {
        PartitionedCluster::with_disks(seed, |_| Tables::default())
    }

    /// A cluster of these nodes (`"a b c"`) with these rules, after all replicas serve.
    ///
    /// # Panics
    /// A rule is invalid.
    pub fn with_rules(names: &str, seed: u64, rules: Vec<PlacementRule>) -> PartitionedCluster {
        let mut cluster = PartitionedCluster::new(seed);
        let placement = crate::model::Placement::new(rules).expect("the rules are valid");
        for name in names.split(' ') {
            let own = PlacementSettings {
                placement: placement.clone(),
                capacity: 1,
                ..PlacementSettings::default()
            };
            cluster.add(only_letter(name), own);
        }
        cluster.run(Duration::from_secs(20));
        cluster
    }
}

impl<D: TestDisk> PartitionedCluster<D> {
    /// An empty cluster. `new_disk` makes the disk of each new node.
    pub fn with_disks(seed: u64, new_disk: impl Fn(char) -> D + 'static) -> PartitionedCluster<D> {
        PartitionedCluster {
            new_disk: Box::new(new_disk),
            rng: ChaCha8Rng::seed_from_u64(seed),
            nodes: SteppedCluster::new(START),
            off: BTreeMap::new(),
            own: BTreeMap::new(),
            cut: BTreeSet::new(),
            policies: Policies::default(),
            earlier_release: BTreeSet::new(),
            loss: 0.0,
            delay: Duration::from_millis(3),
            rate: None,
            received: BTreeMap::new(),
            numbers: 0,
            partition_messages: 0,
            events: Vec::new(),
            stopped: BTreeSet::new(),
            lost: Vec::new(),
        }
    }

    /// Adds a node with an empty disk, and starts it.
    pub fn add(&mut self, name: char, own: PlacementSettings) {
        self.add_on(name, own, (self.new_disk)(name));
    }

    /// Adds a node with this disk, and starts it.
    pub fn add_on(&mut self, name: char, own: PlacementSettings, disk: D) {
        self.own.insert(name, own);
        self.off.insert(name, disk);
        self.start(name);
    }

    /// Starts a node on its disk.
    ///
    /// # Panics
    /// The node is running.
    pub fn start(&mut self, name: char) {
        let disk = self.off.remove(&name).expect("the node is off");
        let seeds = self.own.keys();
        let mut settings = stepped::settings(name, seeds.copied(), &self.policies);
        settings.timing.scrub_interval = None;
        if self.earlier_release.contains(&name) {
            settings.level_max = crate::model::ClusterLevel::OLDEST;
        }
        let own = self.own[&name].clone();
        let node = PartitionedNode::open(disk.start(), settings, own, self.rng.random(), self.nodes.time());
        let node = node.expect("the disk does not break");
        self.stopped.remove(&name);
        self.nodes.insert(name, node);
        self.turn(name, vec![Input::Tick]);
    }

    /// Cuts the power of a node.
    pub fn crash(&mut self, name: char) {
        let Some(node) = self.nodes.remove(name) else { return };
        self.off.insert(name, D::cut_power(node.into_store()));
    }

    /// Puts a node and its present replicas into disk-full mode for some time.
    ///
    /// # Panics
    /// The node is off.
    pub fn fill_disk(&mut self, name: char, duration: Duration) {
        let now = self.nodes.time();
        self.nodes.node_mut(name).start_disk_full(now, now.mono + duration);
        self.turn(name, vec![Input::Tick]);
    }

    /// A copy of the disk of a node that is off.
    ///
    /// # Panics
    /// The node is running.
    pub fn backup(&self, name: char) -> D {
        self.off[&name].copy()
    }

    /// Replaces the disk of a node that is off. Without a backup, the new disk is empty.
    pub fn replace_disk(&mut self, name: char, backup: Option<D>) {
        let disk = backup.unwrap_or_else(|| (self.new_disk)(name));
        self.off.insert(name, disk);
    }

    /// Changes the settings with which a node starts next.
    ///
    /// # Panics
    /// There is no such node.
    pub fn own_mut(&mut self, name: char) -> &mut PlacementSettings {
        self.own.get_mut(&name).expect("the node exists")
    }

    /// The names of the running nodes.
    pub fn names(&self) -> Vec<char> {
        self.nodes.names()
    }

    /// The names of the nodes that are off, and have not left the cluster.
    pub fn off(&self) -> Vec<char> {
        self.off.keys().copied().filter(|name| !self.stopped.contains(name)).collect()
    }

    /// Drops all messages from one node to another, also those on their way.
    pub fn cut(&mut self, from: char, to: char) {
        self.cut.insert((from, to));
        self.nodes.drop_frames(|sender, receiver| (sender, receiver) == (from, to));
    }

    /// Ends all cuts.
    pub fn heal(&mut self) {
        self.cut.clear();
    }

    /// Number of bytes of data that a node has received while `rate` was set.
    pub fn received(&self, name: char) -> usize {
        self.received.get(&name).map_or(0, |(bytes, _)| *bytes)
    }

    /// Number of messages that the replicas of partitions have sent.
    pub fn partition_messages(&self) -> u64 {
        self.partition_messages
    }

    /// Hands a message to a running node, whatever the state of the network.
    pub fn receive(&mut self, at: char, from: char, message: crate::protocol::Message) {
        self.turn(at, vec![Input::Message { from: id(from), message }]);
    }

    /// The states of all replicas of a partition.
    pub fn replicas(&self, partition: PartitionId) -> Vec<(char, ReplicaState)> {
        let states = self.names().into_iter().map(|name| (name, self.node(name).replica_state(partition)));
        states.filter(|(_, state)| *state != ReplicaState::Absent).collect()
    }

    /// The timestamp of the latest version of each key on the disk of a node.
    pub fn latest(&self, name: char, keys: &[Key]) -> Vec<Option<Stamp>> {
        self.read_disk(name, |disk| keys.iter().map(|key| copies::latest(disk, key)).collect())
    }

    fn read_disk<T>(&self, name: char, read: impl FnOnce(&dyn Read) -> T) -> T {
        match self.nodes.node(name) {
            Some(node) => read(node.store()),
            None => read(&self.backup(name).start()),
        }
    }

    /// A running node.
    pub fn node(&self, name: char) -> &PartitionedNode<D::Running> {
        self.nodes.node(name).expect("the node is on")
    }

    /// Sends a request to a node. `None` if it is off.
    pub fn send(&mut self, at: char, request: Request) -> Option<RequestId> {
        self.nodes.node(at)?;
        self.numbers += 1;
        let id = RequestId(self.numbers);
        self.turn(at, vec![Input::Request { id, request }]);
        Some(id)
    }

    /// The reply to a request, if it has arrived.
    pub fn reply(&mut self, id: RequestId) -> Option<Reply> {
        self.nodes.replies.remove(&id)
    }

    /// Sends a request to a node and runs the cluster until it replies.
    ///
    /// # Panics
    /// The node is off, or does not reply within two minutes.
    pub fn ask(&mut self, at: char, request: Request) -> Reply {
        let id = self.send(at, request).expect("the node is on");
        for _ in 0..120_000 {
            if let Some(reply) = self.reply(id) {
                return reply;
            }
            self.run(Duration::from_millis(1));
        }
        panic!("{at} does not reply");
    }

    /// Writes a value through a node.
    pub fn put(&mut self, at: char, key: &str, value: &str) -> Reply {
        self.ask(at, put(key, value, Ack::Local))
    }

    /// The value of a key as text, read through a node; `-` if there is none.
    pub fn get(&mut self, at: char, key: &str) -> String {
        match self.ask(at, Request::Get { key: self::key(key) }) {
            Reply::Value(Some(version)) => String::from_utf8_lossy(&version.value).into_owned(),
            Reply::Value(None) => "-".into(),
            other => format!("{other:?}"),
        }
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
        let now = self.nodes.time().mono;
        if self.node(name).next_wakeup().is_some_and(|at| at <= now) {
            self.nodes.handle(name, vec![Input::Tick]);
        }
        let outputs = self.nodes.flush(name);
        assert!(!D::is_dirty(self.node(name).store()), "a turn is durable before its outputs leave");
        for output in outputs {
            match output {
                Output::Send { to, message } => self.transmit(name, &to, &message),
                Output::Reply { .. } => {}
                Output::Event(event) => {
                    assert!(event.level != Level::Error, "{name}: {} {}", event.name, event.text);
                    if event.name == "partition-lost" {
                        self.check_drop(name, &event);
                    }
                    self.events.push((now.0, name, event));
                }
                Output::Stop => drop(self.stopped.insert(name)),
            }
        }
        if self.stopped.contains(&name) {
            self.crash(name);
        }
    }

    /// Looks for other copies of all versions in a replica that was just dropped. Its rows are deleted only in later turns.
    fn check_drop(&mut self, name: char, event: &Event) {
        let mut partitions = self.own[&name].placement.partitions().iter().copied();
        let partition = partitions.find(|id| event.text.starts_with(&id.to_string()));
        let partition = partition.expect("the event names its partition");
        let mut lost = copies::entries(self.node(name).store(), partition);
        for other in self.names().into_iter().chain(self.off()) {
            if other != name && !lost.is_empty() {
                self.read_disk(other, |disk| lost.retain(|entry| !copies::has_copy(disk, partition, entry)));
            }
        }
        self.lost.extend(lost.into_iter().map(|entry| (name, entry)));
    }

    fn transmit(&mut self, from: char, to: &Address, message: &crate::protocol::Message) {
        let (to, now) = (only_letter(to.as_str()), self.nodes.time().mono);
        self.partition_messages += match message {
            crate::protocol::Message::Partition(_) => 1,
            crate::protocol::Message::Bundle(messages) => messages.len() as u64,
            _ => 0,
        };
        for frame in codec::encode(message, self.numbers).expect("messages fit the limits") {
            self.numbers += 1;
            if self.cut.contains(&(from, to)) || self.rng.random_bool(self.loss) {
                continue;
            }
            let is_late = self.loss > 0.0 && self.rng.random_bool(0.01);
            let latest = if is_late { Duration::from_millis(500) } else { self.delay };
            let mut arrival = now + self.rng.random_range(Duration::from_micros(200)..latest);
            if let Some(rate) = self.rate.filter(|_| frame.len() >= DATA_SIZE) {
                let (bytes, end) = self.received.entry(to).or_default();
                *bytes += frame.len();
                *end = (*end).max(now) + Duration::from_millis((frame.len() / rate) as u64);
                arrival = arrival.max(*end);
            }
            self.nodes.send(from, to, frame, arrival);
        }
    }
}
