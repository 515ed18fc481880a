//! A cluster with partitions, its clients, and the promises that are checked.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;
use std::time::Duration;

use rand::RngExt;
use rand_chacha::ChaCha8Rng;
use reknit::model::{
    Ack, Condition, Entry, Placement, PlacementRule, Refusal, ReplicaState, Reply, Request, RequestId, Stamp,
};
use reknit::partitioned::PlacementSettings;
use reknit::testing::partitions::{PartitionedCluster, TestDisk, id, key, put};

/// Number of keys that the clients of random load use.
const KEYS: usize = 24;
/// Time in which all moves end after the last fault.
const MOVES_END: Duration = Duration::from_secs(60);
/// Time after the last fault from which a move counts as stuck.
const SETTLE: Duration = Duration::from_secs(150);

/// The result of a run.
#[derive(Debug, Default)]
pub struct PartitionRun {
    /// Violated promises, each with its name and what happened.
    pub violations: Vec<String>,
    /// The steps of the run, and the events of the nodes.
    pub story: String,
    /// Number of acknowledged writes.
    pub acknowledged: usize,
    /// Number of dropped replicas.
    pub dropped: usize,
    /// Number of nodes that were removed at a random moment.
    pub removed: usize,
}

/// A request without a reply.
struct OpenRequest {
    id: RequestId,
    at: char,
    key: String,
    what: AskedOperation,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum AskedOperation {
    Write {
        is_delete: bool,
        is_majority: bool,
    },
    /// A majority read. It must return a write that is at least as late as this one.
    Read {
        floor: Stamp,
    },
}

/// The writes of a key.
#[derive(Clone, Default)]
struct WrittenKey {
    /// The latest acknowledged write.
    last: Stamp,
    /// The latest write that a majority has acknowledged.
    majority: Stamp,
    /// The latest acknowledged delete.
    deleted: Stamp,
    /// Number of deletes whose outcome is unknown.
    open_deletes: usize,
}

/// The cluster of a run.
pub struct PartitionHarness<D: TestDisk> {
    pub rng: ChaCha8Rng,
    pub cluster: PartitionedCluster<D>,
    /// The settings of the next node that joins.
    pub own: PlacementSettings,
    pub elapsed: Duration,
    keys: BTreeMap<String, WrittenKey>,
    /// Nodes that were asked to leave since their last start.
    leaving: BTreeSet<char>,
    /// Removed nodes that have not returned.
    removed: BTreeSet<char>,
    /// Whether majority reads are checked. A removed node that returns may form a majority of its own.
    checks_majorities: bool,
    pending: Vec<OpenRequest>,
    result: PartitionRun,
    steps: Vec<(Duration, String)>,
}

impl<D: TestDisk> PartitionHarness<D> {
    pub fn new(cluster: PartitionedCluster<D>, rng: ChaCha8Rng) -> PartitionHarness<D> {
        PartitionHarness {
            rng,
            cluster,
            own: PlacementSettings { capacity: 1, ..PlacementSettings::default() },
            elapsed: Duration::ZERO,
            keys: BTreeMap::new(),
            leaving: BTreeSet::new(),
            removed: BTreeSet::new(),
            checks_majorities: true,
            pending: Vec::new(),
            result: PartitionRun::default(),
            steps: Vec::new(),
        }
    }

    /// Starts a cluster of these nodes (`"a b c"`) with one placement rule.
    pub fn start(&mut self, names: &str, rule: PlacementRule) {
        self.set_rules(vec![rule]);
        names.split(' ').for_each(|name| self.join(name));
        self.wait(Duration::from_secs(15));
    }

    /// Sets the rules of the nodes that join from now on.
    pub fn set_rules(&mut self, rules: Vec<PlacementRule>) {
        self.own.placement = Placement::new(rules).expect("the rules are valid");
    }

    /// Starts a node with an empty disk.
    pub fn join(&mut self, name: &str) {
        let name = name.chars().next().expect("a name is one letter");
        self.tell(&format!("{name} joins, {:?}", self.own.labels));
        self.leaving.remove(&name);
        self.cluster.add(name, self.own.clone());
    }

    /// Restarts a node with another capacity.
    pub fn set_capacity(&mut self, name: char, capacity: u8) {
        self.crash(name);
        self.cluster.own_mut(name).capacity = capacity;
        self.power_on(name);
    }

    /// Restarts one node after the other with new rules, while clients go on.
    pub fn change_rules(&mut self, rules: Vec<PlacementRule>) {
        let before = self.own.placement.digest();
        self.set_rules(rules);
        // Nodes with different partitions exchange no data, and count majorities on their own.
        let is_alike = self.own.placement.digest() == before;
        for name in self.cluster.names().into_iter().chain(self.cluster.off()) {
            self.crash(name);
            if self.cluster.stopped.contains(&name) {
                continue;
            }
            self.cluster.own_mut(name).placement = self.own.placement.clone();
            self.power_on(name);
            for _ in 0..5 {
                let names = self.cluster.names();
                let at = names[self.rng.random_range(0..names.len())];
                self.write_any(at);
                if is_alike {
                    self.read_any(at);
                }
                self.wait(Duration::from_millis(200));
            }
        }
        if !is_alike {
            self.wait(Duration::from_secs(5));
            self.keys.values_mut().for_each(|written| written.majority = Stamp::default());
            self.pending.retain(|pending| !matches!(pending.what, AskedOperation::Read { .. }));
        }
    }

    /// Cuts the power of a node.
    pub fn crash(&mut self, name: char) {
        self.tell(&format!("{name} crashes"));
        self.cluster.crash(name);
        self.leaving.remove(&name);
        self.pending.retain(|request| request.at != name);
    }

    /// Starts a node on its disk.
    pub fn power_on(&mut self, name: char) {
        let capacity = self.cluster.own_mut(name).capacity;
        self.tell(&format!("{name} starts with capacity {capacity}"));
        self.checks_majorities &= !self.removed.remove(&name);
        self.cluster.earlier_release.remove(&name);
        self.cluster.start(name);
    }

    /// Removes a node that is off from the cluster.
    pub fn remove(&mut self, name: char) {
        let at = self.cluster.names()[0];
        let reply = self.cluster.ask(at, Request::Remove { id: id(name), force: true });
        self.expect(reply == Reply::Done, &format!("{at} removes {name}: {reply:?}"));
    }

    /// Removes a node that is off, at any moment. Writes that only this node has are no longer promised. Does nothing if the node
    /// `at` refuses.
    pub fn give_up(&mut self, at: char, name: char, may_return: bool) {
        if self.cluster.ask(at, Request::Remove { id: id(name), force: false }) != Reply::Done {
            return;
        }
        self.tell(&format!(
            "{at} removes {name}, which {} return",
            if may_return { "may" } else { "will not" }
        ));
        self.result.removed += 1;
        self.removed.insert(name);
        self.forget_writes_of(name);
        if !may_return {
            self.cluster.stopped.insert(name);
        }
    }

    /// Lowers the expected version of each key on a removed node to the latest one that a member has.
    fn forget_writes_of(&mut self, name: char) {
        let keys: Vec<_> = self.keys.keys().map(|name| key(name)).collect();
        let members = self.cluster.names().into_iter().chain(self.cluster.off());
        let members = members.filter(|member| !self.removed.contains(member));
        let kept: Vec<_> = members.map(|member| self.cluster.latest(member, &keys)).collect();
        let gone = self.cluster.latest(name, &keys);
        for (at, written) in self.keys.values_mut().enumerate().filter(|(at, _)| gone[*at].is_some()) {
            let kept = kept.iter().filter_map(|stamps| stamps[at]).max().unwrap_or_default();
            written.last = written.last.min(kept);
            written.majority = Stamp::default();
        }
        for request in &mut self.pending {
            if let AskedOperation::Read { floor } = &mut request.what {
                *floor = self.keys[&request.key].majority.min(*floor);
            }
        }
    }

    /// Asks a node to hand off its replicas and leave the cluster.
    pub fn leave(&mut self, name: char) {
        self.tell(&format!("{name} leaves"));
        let request = self.cluster.send(name, Request::Leave { force: false });
        // A node that knows no other member with its rules refuses at once.
        match request.and_then(|id| self.cluster.reply(id)) {
            Some(Reply::Refused(refusal)) => self.tell(&format!("{name} stays: {refusal:?}")),
            _ => drop(self.leaving.insert(name)),
        }
    }

    /// Cuts all connections between the nodes of two groups (`"a b"`).
    pub fn separate(&mut self, one: &str, other: &str) {
        self.tell(&format!("partition {one} | {other}"));
        for inside in one.chars().filter(|name| *name != ' ') {
            for outside in other.chars().filter(|name| *name != ' ') {
                self.cluster.cut(inside, outside);
                self.cluster.cut(outside, inside);
            }
        }
    }

    /// Ends all cuts.
    pub fn heal(&mut self) {
        self.tell("heal");
        self.cluster.heal();
    }

    /// Runs the cluster until a node reports an event, for at most a minute. Returns the node.
    pub fn wait_for(&mut self, event: &str) -> Option<char> {
        let end = self.elapsed + Duration::from_secs(60);
        while self.elapsed < end {
            let before = self.cluster.events.len();
            self.wait(Duration::from_millis(1));
            let new = &self.cluster.events[before..];
            if let Some((_, name, _)) = new.iter().find(|(.., found)| found.name == event) {
                return Some(*name);
            }
        }
        self.expect(false, &format!("no node reports {event}"));
        None
    }

    /// Adds a step to the story of the run.
    pub fn tell(&mut self, text: &str) {
        self.steps.push((self.elapsed, text.to_owned()));
    }

    /// Reports a violation unless `is_true`.
    pub fn expect(&mut self, is_true: bool, text: &str) {
        if !is_true {
            self.tell(text);
            self.result.violations.push(text.to_owned());
        }
    }

    /// Runs the cluster for some time.
    pub fn wait(&mut self, time: Duration) {
        self.cluster.run(time);
        self.elapsed += time;
        self.check_drops();
        self.take_replies();
    }

    fn check_drops(&mut self) {
        for (name, Entry { key, version }) in std::mem::take(&mut self.cluster.lost) {
            self.expect(
                false,
                &format!("DROP: {name} dropped the last copy of {key} at {:?}", version.stamp),
            );
        }
    }

    /// Clients write, delete and read random keys at random nodes for some time.
    pub fn load(&mut self, time: Duration) {
        let end = self.elapsed + time;
        while self.elapsed < end {
            let names = self.cluster.names();
            let at = names[self.rng.random_range(0..names.len())];
            if self.rng.random_bool(0.7) {
                self.write_any(at)
            } else {
                self.read_any(at)
            }
            self.wait(Duration::from_millis(50));
        }
    }

    /// Writes a random key, or deletes it.
    pub fn write_any(&mut self, at: char) {
        let key = name_of(self.rng.random_range(0..KEYS));
        let (is_delete, is_majority) = (self.rng.random_bool(0.1), self.rng.random_bool(0.3));
        let ack = if is_majority { Ack::Majority } else { Ack::Local };
        if is_delete { self.delete(at, &key, ack) } else { self.put(at, &key, ack) }
    }

    /// Reads a random key from a majority.
    pub fn read_any(&mut self, at: char) {
        let key = name_of(self.rng.random_range(0..KEYS));
        self.read(at, &key);
    }

    /// Writes a key through a node.
    pub fn put(&mut self, at: char, key: &str, ack: Ack) {
        let request = put(key, &format!("{key} {at}{}", self.elapsed.as_millis()), ack);
        let what = AskedOperation::Write { is_delete: false, is_majority: ack == Ack::Majority };
        self.ask(at, request, key, what);
    }

    /// Deletes a key through a node.
    pub fn delete(&mut self, at: char, key: &str, ack: Ack) {
        let (condition, timeout) = (Condition::None, Duration::from_secs(2));
        let request = Request::Delete { key: self::key(key), condition, ack, timeout };
        let what = AskedOperation::Write { is_delete: true, is_majority: ack == Ack::Majority };
        self.ask(at, request, key, what);
    }

    /// Reads a key from a majority, through a node.
    pub fn read(&mut self, at: char, key: &str) {
        let floor = self.keys.get(key).map_or(Stamp::default(), |written| written.majority);
        let request =
            Request::Read { key: self::key(key), asked: Ack::Majority, timeout: Duration::from_secs(2) };
        self.ask(at, request, key, AskedOperation::Read { floor });
    }

    fn ask(&mut self, at: char, request: Request, key: &str, what: AskedOperation) {
        let written = self.keys.entry(key.to_owned()).or_default();
        if let Some(id) = self.cluster.send(at, request) {
            if let AskedOperation::Write { is_delete: true, .. } = what {
                // Until the reply, anybody may see the delete.
                written.open_deletes += 1;
            }
            self.pending.push(OpenRequest { id, at, key: key.to_owned(), what });
        }
    }

    fn take_replies(&mut self) {
        for request in std::mem::take(&mut self.pending) {
            let Some(reply) = self.cluster.reply(request.id) else {
                self.pending.push(request);
                continue;
            };
            let OpenRequest { at, key, what, .. } = request;
            self.check_own(at, &key, what, &reply);
            let written = self.keys.entry(key.clone()).or_default();
            match (what, reply) {
                (
                    AskedOperation::Write { is_delete, is_majority },
                    // After a timeout, the write is stored on one node at least, so it counts as acknowledged.
                    ref reply @ (Reply::Written { ref id, .. }
                    | Reply::Refused(Refusal::AckTimeout { ref id, .. })),
                ) => {
                    written.last = written.last.max(id.stamp);
                    if is_delete {
                        written.deleted = written.deleted.max(id.stamp);
                        written.open_deletes -= 1;
                    }
                    if matches!(reply, Reply::Written { .. }) {
                        self.result.acknowledged += 1;
                        if is_majority {
                            written.majority = written.majority.max(id.stamp);
                        }
                    }
                }
                (AskedOperation::Read { floor }, Reply::Value(found)) if self.checks_majorities => {
                    let is_stale = match &found {
                        Some(version) => version.stamp < floor,
                        None => floor > written.deleted && written.open_deletes == 0,
                    };
                    let found = found.map(|version| version.stamp);
                    self.expect(!is_stale, &format!("MAJ: {key} at {at} shows {found:?} after {floor:?}"));
                }
                _ => {}
            }
        }
    }

    /// Checks that a reply belongs to its request. Each value of the clients begins with its key.
    fn check_own(&mut self, at: char, key: &str, what: AskedOperation, reply: &Reply) {
        let is_own = match (what, reply) {
            (AskedOperation::Read { .. }, Reply::Value(Some(version))) => {
                version.value.starts_with(format!("{key} ").as_bytes())
            }
            (AskedOperation::Read { .. }, Reply::Written { .. })
            | (AskedOperation::Write { .. }, Reply::Value(_)) => false,
            _ => true,
        };
        if !is_own {
            self.expect(false, &format!("OWN: a request for {key} at {at} got {reply:?}"));
        }
    }

    /// Ends all faults, waits until all moves have ended, and checks the promises.
    pub fn finish(mut self) -> PartitionRun {
        if let Some((from, to)) = self.cluster.crossed() {
            self.expect(false, &format!("APART: {from} sent a message to {to}, a node of another cluster"));
        }
        self.tell("all faults end");
        self.cluster.loss = 0.0;
        self.cluster.heal();
        for name in self.cluster.off() {
            self.power_on(name);
        }
        let late = self.settle();
        self.wait(Duration::from_secs(5));
        self.check();
        if let Some(what) = late {
            self.expect(false, &format!("L-MOVE: {MOVES_END:?} after the last fault: {what}"));
        }
        self.result.dropped =
            self.cluster.events.iter().filter(|(.., event)| event.name == "partition-lost").count();
        let events = self.cluster.events.drain(..);
        let events =
            events.map(|(time, at, event)| (time, format!("    {at}: {} {}", event.name, event.text)));
        self.steps.extend(events);
        self.steps.sort_by_key(|(time, _)| *time);
        for (time, text) in &self.steps {
            writeln!(self.result.story, "{:>8.3}  {text}", time.as_secs_f64()).expect("it is a string");
        }
        self.result
    }

    /// Waits until all moves have ended. Returns one that has not ended in time.
    fn settle(&mut self) -> Option<String> {
        let (began, mut late) = (self.elapsed, None);
        self.wait(Duration::from_secs(10));
        // A removal does not last if the removing node had missed the last start of the member. Operators then repeat it.
        for name in self.removed.clone() {
            self.remove(name);
        }
        while self.elapsed < began + SETTLE
            && let Some(what) = self.unsettled().or_else(|| self.still_leaving())
        {
            if self.elapsed >= began + MOVES_END {
                late.get_or_insert(what);
            }
            self.wait(Duration::from_secs(2));
        }
        late
    }

    fn still_leaving(&self) -> Option<String> {
        self.leaving.difference(&self.cluster.stopped).next().map(|name| format!("{name} has not left"))
    }

    /// A partition that is not held by exactly its owners.
    fn unsettled(&mut self) -> Option<String> {
        let names = self.cluster.names();
        let Reply::Partitions(views) =
            self.cluster.ask(*names.first()?, Request::Partitions { without: None })
        else {
            return None;
        };
        for view in views {
            let mut owners: Vec<String> = view.owners.iter().map(ToString::to_string).collect();
            owners.sort();
            let replicas = self.cluster.replicas(view.id);
            let held: Vec<String> = replicas.iter().map(|(name, _)| name.to_string()).collect();
            if held.is_empty()
                || held != owners
                || replicas.iter().any(|(_, state)| *state != ReplicaState::Serving)
            {
                let reasons = names.iter().filter_map(|name| {
                    let Reply::Partitions(views) =
                        self.cluster.ask(*name, Request::Partitions { without: None })
                    else {
                        return None;
                    };
                    let own = views.into_iter().find(|other| other.id == view.id)?;
                    Some(format!("{name}: {}", own.waits_for?))
                });
                let reasons: Vec<String> = reasons.collect();
                return Some(format!("owners {owners:?}, replicas {replicas:?}, {reasons:?}"));
            }
        }
        None
    }

    fn check(&mut self) {
        let up = self.cluster.names();
        let open = self.pending.iter().filter(|request| up.contains(&request.at)).count();
        self.expect(open == 0, &format!("REPLY: {open} requests have no reply"));
        if let Some(what) = self.unsettled() {
            self.expect(false, &format!("HELD: {what}"));
        }
        for at in self.cluster.names() {
            for (name, written) in self.keys.clone() {
                let reply = self.cluster.ask(at, Request::Get { key: key(&name) });
                let is_lost = match &reply {
                    Reply::Value(Some(version)) => version.stamp < written.last,
                    Reply::Value(None) => written.last > written.deleted && written.open_deletes == 0,
                    _ => true,
                };
                let found = match reply {
                    Reply::Value(found) => format!("{:?}", found.map(|version| version.stamp)),
                    other => format!("{other:?}"),
                };
                let text = format!("DUR: {name} at {at} is {found}, acknowledged was {:?}", written.last);
                self.expect(!is_lost, &text);
            }
        }
    }
}

/// A key of the random load.
pub fn name_of(number: usize) -> String {
    if number.is_multiple_of(6) { format!("site/{number}") } else { format!("k{number}") }
}
