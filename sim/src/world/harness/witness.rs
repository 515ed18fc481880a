//! Writes down what clients and operators see, and passes it to [`reknit_judge`] at the end of a run.

pub(in crate::world) mod answers;
pub(in crate::world) mod pace;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use crate::clocks::START_MILLIS;
use bytes::Bytes;
use reknit::internals::model::Now;
use reknit::internals::model::{Key, Placement, Reply, Request};
use reknit::internals::node::Event as LoggedEvent;
use reknit_judge::{Action, Context, Event, History, NewDisk, Operation};

use super::Harness;
use super::nodes::NodePower;
use super::progress::RunState;
use crate::check::answers::CallAnswer;
use crate::check::promises::PROMISE;
use crate::check::{Finding, Site};
use crate::scenario::calls::CallKind;
use crate::scenario::{Scenario, Step};
use crate::world::order::Order;

/// A smaller change of the error of a clock, in milliseconds, comes from its granularity.
const CLOCK_NEWS_MIN: u64 = 250;

/// The ids of the final reads begin here, apart from those of the scenario's requests.
const FINAL_IDS: u64 = 1 << 39;
/// The number of keys that each node is asked for in the end: those with the most writes.
const FINAL_KEYS_MAX: usize = 256;
/// The time that the final reads may take, and the interval at which their end is noticed.
const FINAL_TIME_MAX: Duration = Duration::from_secs(2);
const FINAL_INTERVAL: Duration = Duration::from_millis(20);

#[derive(Debug, Default)]
pub(super) struct RunWitness {
    history: History,
    /// The requests and calls without an answer, by id.
    open: BTreeMap<u64, WitnessedRequest>,
    /// By key, the read whose context the next write with `saw=last` sends.
    contexts: BTreeMap<Key, usize>,
    /// The number of writes of each string.
    written: BTreeMap<Bytes, usize>,
    /// The time of the last reading of the clocks.
    clocks_read: Option<Duration>,
    /// By node, the errors of its clock and of its time, as the history has them.
    clock_errors: BTreeMap<usize, [i64; 2]>,
    /// The nodes with a backup, and those whose disk has data.
    backed_up: BTreeSet<usize>,
    used_disks: BTreeSet<usize>,
    is_settled: bool,
    /// The end of the wait for the final reads, once they are sent.
    final_deadline: Option<Duration>,
}

#[derive(Debug)]
struct WitnessedRequest {
    node: usize,
    began: Duration,
    asked: WitnessedQuestion,
}

#[derive(Debug)]
enum WitnessedQuestion {
    Request(Request, Context),
    Call(CallKind),
}

/// A node among its own seed nodes listens for six probe intervals, by a timer that may run a little fast.
const LISTENING_PROBES: u32 = 5;

impl RunWitness {
    pub fn of(scenario: &Scenario, settings: &reknit::internals::node::Settings) -> RunWitness {
        let history = History {
            settings: pace::settings_of(scenario, settings),
            operations: Vec::new(),
            events: pace::disturbances(scenario),
        };
        RunWitness { history, ..RunWitness::default() }
    }

    /// Whether a node has not started since its disk was created or wiped.
    pub fn has_empty_disk(&self, node: usize) -> bool {
        !self.used_disks.contains(&node)
    }

    fn add(
        &mut self,
        node: usize,
        began: Duration,
        ended: Duration,
        actions: impl IntoIterator<Item = Action>,
    ) {
        for action in actions {
            for key in answers::written_keys(&action) {
                *self.written.entry(key.clone()).or_default() += 1;
            }
            self.history.operations.push(Operation { node, began, ended, action });
        }
    }
}

impl Harness {
    /// Notes an event of a node, unless that belongs to another cluster.
    pub(super) fn witness(&mut self, at: Duration, node: usize, event: Event) {
        if self.nodes[node].copy.is_none() {
            self.witness.history.events.push((at, event));
        }
    }

    /// Reads all wall clocks. This must happen before and after one is changed.
    pub(super) fn witness_clocks(&mut self, at: Duration) {
        self.witness.clocks_read = Some(at);
        let error = |now: Now| now.wall.0.wrapping_sub(START_MILLIS + at.as_millis() as u64).cast_signed();
        for node in 0..self.nodes.len() {
            let errors = [error(self.clock(node, at)), error(self.now(node, at))];
            let told = self.witness.clock_errors.entry(node).or_default();
            if told.iter().zip(errors).any(|(told, error)| told.abs_diff(error) > CLOCK_NEWS_MIN) {
                *told = errors;
                self.witness(at, node, Event::ClockErrors { node, clock: errors[0], time: errors[1] });
            }
        }
        for node in 0..self.nodes.len() {
            let shown = self.now(node, at).wall.0;
            self.witness.history.events.push((at, Event::Clock(node, shown)));
        }
    }

    fn witness_time(&mut self, at: Duration) {
        if self.witness.clocks_read != Some(at) {
            self.witness_clocks(at);
        }
    }

    /// Sites without a link between them count as cut.
    pub(super) fn witness_cuts(&mut self, at: Duration) {
        let is_cut = |&(from, to): &(usize, usize)| {
            let has_link = || self.cables.keys().any(|ends| ends.contains(&from) && ends.contains(&to));
            self.links.is_cut(from, to) || self.has_sites() && (self.links.is_cut(to, from) || !has_link())
        };
        let nodes = 0..self.nodes.len();
        let pairs = nodes.clone().flat_map(|from| nodes.clone().map(move |to| (from, to)));
        let cuts = pairs.filter(|(from, to)| from != to).filter(is_cut).collect();
        self.witness.history.events.push((at, Event::Cuts(cuts)));
        self.witness_time(at);
    }

    pub(super) fn witness_start(&mut self, at: Duration, node: usize) {
        if self.has_sites() && self.witness.used_disks.is_empty() {
            self.witness_cuts(at);
        }
        self.witness_time(at);
        self.witness(at, node, Event::Started(node));
        let settings = &self.nodes[node].settings;
        let is_single = settings.seeds.is_empty() && !settings.expects_peers;
        let is_own_seed = settings.seeds.is_empty() || settings.seeds.contains(&settings.address);
        let listens_for = match (is_single, is_own_seed) {
            (true, _) => Some(Duration::ZERO),
            (false, true) => Some(settings.timing.probe_interval * LISTENING_PROBES),
            (false, false) => None,
        };
        if self.witness.used_disks.insert(node) {
            // An aged disk is that of the last member of a cluster.
            let is_aged = self.scenario.disks.past_starts > 0;
            if is_single || is_aged {
                self.witness(at, node, Event::Founded(node));
            }
            if !is_aged {
                self.witness(at, node, Event::BeganEmpty { node, listens_for });
            }
        }
        for event in placed_prefixes(&self.nodes[node].placement.placement, self.nodes.len()) {
            self.witness(at, node, event);
        }
    }

    pub(super) fn witness_order(&mut self, at: Duration, order: &Order) {
        let witness = &mut self.witness;
        let (node, disk) = match *order {
            Order::Backup(node) | Order::Snapshot(node) => {
                witness.backed_up.insert(node);
                return self.witness(at, node, Event::BackedUp(node));
            }
            Order::Wipe(node) => (node, NewDisk::Empty),
            Order::Restore(node) if witness.backed_up.contains(&node) => (node, NewDisk::Backup),
            Order::Clone { from, to } => (to, NewDisk::CloneOf(from)),
            _ => return,
        };
        match disk {
            NewDisk::Empty => witness.used_disks.remove(&node),
            NewDisk::Backup | NewDisk::CloneOf(_) => witness.used_disks.insert(node),
        };
        self.witness(at, node, Event::DiskReplaced(node, disk));
    }

    pub(super) fn witness_log(&mut self, at: Duration, node: usize, logged: &LoggedEvent) {
        let has_left =
            |member: usize| self.nodes[member].is_leaving || self.nodes[member].power == NodePower::Left;
        let settings = &self.nodes[node].settings;
        let is_single = settings.seeds.is_empty() && !settings.expects_peers;
        let event = match (logged.name, self.member_in(logged)) {
            // A removal that nobody has asked for excuses nothing.
            ("member-forgotten", Some(member)) if asks_for_removals(&self.scenario) => Event::Removed(member),
            // The clone of a disk removes its old name.
            ("member-left", Some(member)) if !has_left(member) => Event::Removed(member),
            ("member-joined", Some(member)) => Event::Met(node, member),
            ("resync", _) => Event::Resyncs(node),
            // Nodes with seed nodes found a cluster, too, if they reach only each other. Partitions have quorums of their own.
            ("quorum-founded", _) if !is_single && !logged.text.starts_with("partition") => {
                Event::Founded(node)
            }
            ("kept-without-evidence", _) => match kept_key(&logged.text) {
                Some(key) => Event::KeptWithoutEvidence(node, key),
                None => return,
            },
            _ => return,
        };
        self.witness(at, node, event);
    }

    pub(super) fn witness_corruption(&mut self, at: Duration, node: usize, key: &Key) {
        let key = key.owner().unwrap_or_else(|| key.clone());
        self.witness(at, node, Event::Corrupted(node, answers::bytes_of(&key)));
    }

    /// A store has planned this request in a turn of its node. An operator sees evictions as the event `evicted`.
    pub(super) fn witness_plan(&mut self, at: Duration, node: usize, request: &Request) {
        if !self.witness.history.settings.caches.is_empty() {
            self.witness_time(at);
            let evictions = answers::evictions(request);
            // The store of a node can read the effect before the plan is reported.
            self.witness.add(node, at.saturating_sub(FINAL_TIME_MAX), at, evictions);
        }
    }

    /// A client sends a request about a key, or an import.
    pub(super) fn witness_request(&mut self, at: Duration, node: usize, id: u64, request: &Request) {
        let has_former_policy = |key: &Key| {
            let last = self.scenario.last_policies().of(key);
            self.nodes[node].settings.policies.of(key).name() != last.name()
        };
        let context = match request {
            Request::Put { key, .. } | Request::Delete { key, .. } if has_former_policy(key) => {
                Context::FormerPolicy
            }
            _ => answers::context_of(request, &self.witness.contexts),
        };
        self.witness_asked(at, node, id, WitnessedQuestion::Request(request.clone(), context));
    }

    pub(super) fn witness_call(&mut self, at: Duration, node: usize, id: u64, call: &CallKind) {
        if *call == CallKind::Import {
            self.witness(at, node, Event::Imported(node));
        }
        self.witness_asked(at, node, id, WitnessedQuestion::Call(call.clone()));
    }

    fn witness_asked(&mut self, at: Duration, node: usize, id: u64, asked: WitnessedQuestion) {
        if self.is_on(node) && self.nodes[node].copy.is_none() {
            self.witness_time(at);
            self.witness.open.insert(id, WitnessedRequest { node, began: at, asked });
        }
    }

    /// A node has replied. Returns whether that was a final read, which no other check knows.
    pub(super) fn witness_reply(&mut self, at: Duration, id: u64, reply: &Reply) -> bool {
        let read = self.clients.pending.get(&id).filter(|pending| pending.is_read);
        if let (Some(key), Reply::Siblings { .. }) = (read.and_then(|read| read.key.clone()), reply) {
            // The reads of a store set the context, too, but are no part of the history.
            let is_known = self.witness.open.contains_key(&id);
            let position = if is_known { self.witness.history.operations.len() } else { usize::MAX };
            self.witness.contexts.insert(key, position);
        }
        if let Some(WitnessedRequest { node, began, asked: WitnessedQuestion::Request(request, context) }) =
            self.witness.open.remove(&id)
        {
            self.witness_time(at);
            let config = &self.scenario.config;
            let is_small = config.small_disk.as_ref().is_none_or(|name| *name == self.nodes[node].name);
            let capacity = config.disk_size.filter(|_| is_small);
            let refusal = capacity.and_then(|capacity| answers::full_disk(&request, reply, capacity));
            self.witness.add(node, began, at, answers::of_request(request, context, Some(reply)));
            self.witness.add(node, began, at, refusal);
        }
        id >= FINAL_IDS
    }

    pub(super) fn witness_answer(&mut self, at: Duration, id: u64, answer: &CallAnswer) {
        let replies = self.calls.take_replies(id);
        if let Some(WitnessedRequest { node, began, asked: WitnessedQuestion::Call(call) }) =
            self.witness.open.remove(&id)
        {
            self.witness_time(at);
            self.witness.add(node, began, at, answers::of_call(&call, answer, replies));
        }
    }

    /// Marks the beginning of the last checks, and reads the keys at each node after them, where that can disturb no other check.
    pub(super) fn order_final_reads(&mut self, at: Duration) -> Option<Order> {
        let is_over = matches!(self.progress, RunState::Over);
        if !self.witness.is_settled && (is_over || matches!(self.progress, RunState::Expectations { .. })) {
            self.witness.is_settled = true;
            let members = self.judged_nodes();
            self.witness.history.events.push((at, Event::Settled(members)));
        }
        if !is_over {
            return None;
        }
        let Some(deadline) = self.witness.final_deadline else {
            self.witness.final_deadline = Some(at + FINAL_TIME_MAX);
            self.send_final_reads(at);
            return self.orders.pop_front();
        };
        let is_waiting = at < deadline && self.witness.open.range(FINAL_IDS..).next().is_some();
        is_waiting.then_some(Order::Until(at + FINAL_INTERVAL))
    }

    fn send_final_reads(&mut self, at: Duration) {
        let mut keys = Vec::from_iter(self.witness.written.iter().map(|(key, count)| (*count, key.clone())));
        keys.sort_by_key(|(count, _)| std::cmp::Reverse(*count));
        let keys = keys.into_iter().take(FINAL_KEYS_MAX).filter_map(|(_, key)| Key::try_from(key).ok());
        let nodes = self.judged_nodes();
        let reads =
            keys.flat_map(|key| nodes.iter().map(move |node| (*node, Request::Get { key: key.clone() })));
        for (id, (node, request)) in (FINAL_IDS..).zip(reads) {
            self.witness_request(at, node, id, &request);
            self.orders.push_back(Order::Request { node, id, request });
        }
    }

    /// Reports the violations that the judge finds, and counts what it has judged and excused.
    pub(super) fn judge_history(&mut self, at: Duration) {
        self.witness_clocks(at);
        for (_, WitnessedRequest { node, began, asked }) in std::mem::take(&mut self.witness.open) {
            let actions = match asked {
                WitnessedQuestion::Request(request, context) => answers::of_request(request, context, None),
                WitnessedQuestion::Call(call) => answers::of_call(&call, &CallAnswer::Silence, Vec::new()),
            };
            self.witness.add(node, began, began, actions);
        }
        let mut history = std::mem::take(&mut self.witness.history);
        history.events.sort_by_key(|(at, _)| *at);
        let verdict = reknit_judge::judge(&history);
        self.referee.lock().shares.add_verdict(&verdict);
        for violation in verdict.violations {
            let key = violation.key.and_then(|key| Key::try_from(key).ok());
            let text = format!("{}: {}", violation.rule.name(), violation.text);
            self.report(
                violation.at,
                Site::Reply,
                Some(violation.node),
                Finding { code: PROMISE, key, text },
            );
        }
    }
}

pub(in crate::world) fn placed_prefixes(placement: &Placement, nodes: usize) -> Vec<Event> {
    let event = |rule: &reknit::internals::model::PlacementRule| Event::Placed {
        prefix: rule.prefix.clone().into(),
        partitions: rule.partitions,
        is_everywhere: rule.on.is_none()
            && rule.replicas.is_none_or(|replicas| usize::from(replicas) >= nodes),
    };
    placement.rules().iter().map(event).collect()
}

/// Whether a step is a request of a client, or changes nothing.
fn is_harmless(step: &Step) -> bool {
    step.is_of_client()
        || matches!(step, Step::StopWorkload | Step::Shared(crate::scenario::SharedStep::Wait))
}

/// Whether an operator removes a member, or has set `forget_after`.
fn asks_for_removals(scenario: &Scenario) -> bool {
    let removes = |step: &Step| matches!(step, Step::Remove(_) | Step::Clone { .. });
    scenario.config.forget_after.is_some() || scenario.timeline.iter().any(|timed| removes(&timed.step))
}

/// The key that an event `kept-without-evidence` names. `Some(None)` stands for more keys than the log names, and `None` for no further one.
fn kept_key(text: &str) -> Option<Option<Bytes>> {
    const NAMED_KEYS_MAX: u64 = 100;
    let words = Vec::from_iter(text.split(' '));
    if let Some(named) = words.windows(2).find(|pair| pair[1] == "stays,") {
        let stored = Bytes::from_iter(percent_encoding::percent_decode_str(named[0]));
        let key = Key::try_from(stored).expect("the event names a key");
        return Some(Some(answers::bytes_of(&key.owner().unwrap_or(key))));
    }
    let count = words.windows(2).find(|pair| pair[0] == "kept").and_then(|pair| pair[1].parse::<u64>().ok());
    (count.expect("the event names a key or a count") > NAMED_KEYS_MAX).then_some(None)
}
