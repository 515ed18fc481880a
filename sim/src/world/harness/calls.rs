//! Runs the calls that clients make of a node's store, and passes the store's requests to its node.

mod judging;
mod parts;
mod sentinels;
mod signals;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use reknit::internals::driver::{RequestEnvelope, Tasks};
use reknit::internals::model::{Key, Placement, Reply, Request};
use tokio::sync::oneshot;

use super::Harness;
use super::clients::ClientRequest;
use super::progress::RunState;
use crate::calls::WorldDisks;
use crate::calls::client::{ClientMemory, StoreClient};
use crate::calls::process::StoreProcess;
use crate::check::answers::CallAnswer;
use crate::check::refusals::Needs;
use crate::panics::catch_panic;
use crate::random::nanos;
use crate::scenario::Step;
use crate::scenario::calls::{CallKind, StoreCall};
use crate::trace::{TraceDetail, TraceEvent};
use crate::world::order::Order;
use judging::{CallFacts, OpenCall};
use parts::writes_of_steps;

/// Minimum interval between two rounds of a store. Each step of a call takes this long.
const ROUND_INTERVAL: Duration = Duration::from_millis(4);

/// Maximum interval between two rounds while only eviction or the Sentinel has work.
const STANDING_ROUND_INTERVAL: Duration = Duration::from_millis(20);

/// The time for which stores go on after the node of an open call has ended. Another node may be carrying it out.
const ABANDONED_TIME: Duration = Duration::from_secs(3);

/// The stores of all running nodes, and their clients.
#[derive(Default)]
pub(super) struct StoreCalls {
    /// By node. The stores begin with the first call, unless they have standing tasks.
    processes: BTreeMap<usize, StoreProcess>,
    /// By node, the earliest time of its next round.
    next_rounds: BTreeMap<usize, Duration>,
    /// By id.
    open: BTreeMap<u64, OpenCall>,
    /// The requests of stores that wait for their nodes, by id.
    requests: BTreeMap<u64, StoreRequest>,
    /// The requests that procedures have planned in turns of their nodes, and that the oracle does not know yet.
    planned: Arc<Mutex<Vec<(u64, Request)>>>,
    /// The stops and reloads in progress.
    signals: Vec<signals::OpenSignal>,
    /// The time until which stores may work on calls whose clients are gone.
    abandoned_until: Duration,
    pub(super) memory: ClientMemory,
    /// Whether the last export is from another cluster.
    pub(super) is_export_foreign: bool,
    facts: CallFacts,
}

struct StoreRequest {
    node: usize,
    answer: oneshot::Sender<Reply>,
    /// The position of each write among the atomic steps of the request.
    parts: Vec<usize>,
}

impl StoreCalls {
    pub fn open_count(&self) -> usize {
        self.open.len()
    }

    /// The replies to the Redis commands of a call.
    pub fn take_replies(&self, id: u64) -> Vec<reknit::internals::redis::RedisReply> {
        self.memory.lock().replies.remove(&id).unwrap_or_default()
    }
}

impl fmt::Debug for StoreCalls {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("StoreCalls").field("open", &self.open.len()).finish_non_exhaustive()
    }
}

impl Harness {
    /// A client calls the store of a node.
    pub(super) fn begin_call(&mut self, at: Duration, node: usize, call: &StoreCall, is_final: bool) {
        // A mirror has one client, which makes one call at a time.
        let is_watch = matches!(call.kind, CallKind::Watch { .. });
        let is_in_use = is_watch && self.calls.open.values().any(|open| open.call.kind == call.kind);
        self.clients.requests += 1;
        let (id, key) = (self.clients.requests, call.kind.key().and_then(|key| Key::new(key.to_vec()).ok()));
        self.trace.record(at, Some(node), &TraceEvent::Ask { id, verb: call.kind.verb(), key: key.as_ref() });
        if let Some(text) = self.details.as_ref().and_then(|_| call.kind.operands()) {
            self.trace.record_detail(at, Some(node), &TraceDetail::Operands { id, text: &text });
        }
        self.expect_service(at, id, Needs::of_call(&call.kind));
        let open = OpenCall { node, call: call.clone(), is_final, start: None };
        if self.is_on(node) && !self.is_stopping(node) && !is_in_use {
            // A copy belongs to another cluster, whose disks the referee does not follow.
            let is_followed = self.has_collections && self.nodes[node].copy.is_none();
            if let (CallKind::Redis(commands), true) = (&call.kind, is_followed) {
                self.referee.lock().call_began(id, commands);
                self.histories.call_began(id, at, &self.nodes[node].settings.id, commands);
            }
            self.follow_transfer(at, node, &call.kind);
            self.witness_call(at, node, id, &call.kind);
            self.calls.open.insert(id, open);
        } else {
            self.clients.unreachable += 1;
            self.end_call(at, id, open, &CallAnswer::Silence, None);
        }
    }

    /// If the run has calls, lists all keys and reads all collections at every node, and brings every mirror up to date.
    pub(super) fn begin_final_calls(&mut self, at: Duration) {
        let nodes = self.judged_nodes();
        if !self.scenario.timeline.iter().any(|timed| matches!(timed.step, Step::Call { .. })) {
            return;
        }
        let mirrors: Vec<_> = self.calls.memory.lock().mirrors.keys().cloned().collect();
        let watches = mirrors.into_iter().map(|(prefix, limit)| CallKind::Watch { prefix, limit });
        let listing = CallKind::List { prefix: Vec::new(), limit: None, is_reverse: false };
        let listings = nodes.iter().map(|node| (node, listing.clone()));
        let reads = super::collections::reads_of(&self.scenario);
        let reads = nodes
            .iter()
            .flat_map(|node| reads.iter().map(move |read| (node, CallKind::Redis(vec![read.clone()]))));
        for (node, kind) in listings.chain(nodes.iter().cycle().zip(watches)).chain(reads) {
            self.begin_call(at, *node, &StoreCall { kind, expected: None }, true);
        }
    }

    /// The next order that open calls need. Neither the quiet phase nor the verdict begins before they have ended.
    pub(super) fn order_for_calls(&mut self, at: Duration) -> Option<Order> {
        self.invoke_planned(at);
        let calls = &self.calls;
        let is_due = |&(node, is_new): &(usize, bool)| {
            let has_work = |process: &StoreProcess| process.is_due(self.now(node, at));
            !self.nodes[node].is_paused
                && calls.next_rounds.get(&node).is_none_or(|next| *next <= at)
                && (is_new || calls.processes.get(&node).is_some_and(has_work))
        };
        let asked = calls.open.values().map(|open| (open.node, open.start.is_none()));
        let are_busy = !calls.open.is_empty() || !calls.signals.is_empty();
        let have_tasks = are_busy || self.has_standing_tasks || at < calls.abandoned_until;
        let others = (0..self.nodes.len()).filter(|node| have_tasks && self.is_on(*node));
        let is_new = |node| {
            calls.processes.get(&node).is_none_or(StoreProcess::is_new)
                || calls.signals.iter().any(|it| it.node == node)
        };
        let mut stores = asked.chain(others.map(|node| (node, is_new(node))));
        let waits = matches!(self.progress, RunState::Settling { .. } | RunState::Expectations { .. });
        let wait = (waits && are_busy).then_some(Order::Until(at + ROUND_INTERVAL));
        stores.find(is_due).map(|(node, _)| Order::Serve(node)).or(wait)
    }

    /// Shortens a wait while the stores have work.
    pub(super) fn until_next_round(&self, at: Duration, order: Order) -> Order {
        match order {
            Order::Until(until) if !self.calls.open.is_empty() || !self.calls.signals.is_empty() => {
                Order::Until(until.min(at + ROUND_INTERVAL))
            }
            Order::Until(until) if self.has_standing_tasks || at < self.calls.abandoned_until => {
                Order::Until(until.min(at + STANDING_ROUND_INTERVAL))
            }
            order => order,
        }
    }

    /// Runs one round of a node's store.
    pub(crate) fn serve(&mut self, at: Duration, node: usize, disks: &dyn WorldDisks) {
        self.calls.next_rounds.insert(node, at + ROUND_INTERVAL);
        let new = || StoreProcess::new(&self.nodes[node].config, self.seed ^ nanos(at));
        if !disks.share(node, &self.calls.processes.entry(node).or_insert_with(new).reader) {
            return;
        }
        self.start_calls(at, node, disks);
        if self.has_collections {
            self.show_round(at, node, disks);
        }
        let now = self.now(node, at);
        let process = self.calls.processes.get_mut(&node).expect("it was just there");
        let envelopes = catch_panic(|| process.run_round(now));
        // The reader stays: a transaction uses it later, in the turn of its node.
        match envelopes {
            Ok(envelopes) => envelopes.into_iter().for_each(|envelope| self.pass_request(at, node, envelope)),
            Err(panic) => return self.node_failed(at, node, panic),
        }
        let answers = std::mem::take(&mut self.calls.memory.lock().answers);
        for (id, answer) in answers {
            let open = self.calls.open.remove(&id).expect("a call has one answer");
            self.end_call(at, id, open, &answer, Some(disks));
        }
        self.follow_signals(node);
    }

    /// The placement rules with which a node runs.
    fn placement_at(&self, node: usize) -> Placement {
        self.nodes[node].placement.placement.clone()
    }

    fn start_calls(&mut self, at: Duration, node: usize, disks: &dyn WorldDisks) {
        let is_new = |(_, open): &(&u64, &OpenCall)| open.node == node && open.start.is_none();
        let ids: BTreeSet<u64> = self.calls.open.iter().filter(is_new).map(|(id, _)| *id).collect();
        for id in ids {
            let mut open = self.calls.open.remove(&id).expect("it was just there");
            open.start = Some(self.note_start(at, &open, disks));
            let StoreProcess { store, services, runtime, .. } = &self.calls.processes[&node];
            let (store, memory, is_patient) = (store.clone(), self.calls.memory.clone(), open.is_final);
            let (redis, tags) = (services.redis().clone(), memory.lock().tags.clone());
            let link_time = self.link_time();
            let client =
                StoreClient { store, redis, runtime: runtime.clone(), memory, tags, is_patient, link_time };
            runtime.spawn(Box::pin(client.run(id, open.call.kind.clone())));
            self.calls.open.insert(id, open);
        }
    }

    /// Sends a request of a store to its node, like that of any other client.
    fn pass_request(
        &mut self,
        at: Duration,
        node: usize,
        RequestEnvelope { request, answer }: RequestEnvelope,
    ) {
        let (verb, key) = match &request {
            Request::Put { key, .. } | Request::Add { key, .. } => ("put", Some(key.clone())),
            Request::Delete { key, .. } => ("delete", Some(key.clone())),
            Request::Get { key } | Request::Read { key, .. } => ("get", Some(key.clone())),
            _ => ("store", None),
        };
        let id = self.clients.requests + 1;
        let planned = self.calls.planned.clone();
        let note = move |plan: &Request| {
            planned.lock().expect("no panic with the lock held").push((id, plan.clone()))
        };
        let request = match request {
            Request::Procedure(procedure) => Request::Procedure(procedure.inspect(note)),
            request => request,
        };
        let parts = self.invoke_parts(at, node, id, &writes_of_steps(&request));
        self.calls.requests.insert(id, StoreRequest { node, answer, parts });
        self.send_request(at, node, ClientRequest { key, ..ClientRequest::operator(verb, request) });
    }

    /// Passes a reply on, if it is for a store.
    pub(super) fn pass_reply(&mut self, at: Duration, id: u64, reply: &Reply) {
        let Some(StoreRequest { answer, parts, .. }) = self.calls.requests.remove(&id) else { return };
        self.answer_parts(at, id, &parts, Some(reply));
        // The store may have stopped waiting.
        let _ = answer.send(reply.clone());
    }

    /// A turn of a node is durable.
    pub(super) fn wake_watches(&mut self, at: Duration, node: usize) {
        self.invoke_planned(at);
        self.report_rulings(at);
        if let Some(process) = self.calls.processes.get(&node) {
            process.notifier.turn_persisted(self.now(node, at), &[]);
        }
    }

    /// The process of a node has ended, and with it its store.
    pub(super) fn lose_calls(&mut self, at: Duration, node: usize) {
        self.invoke_planned(at);
        self.calls.processes.remove(&node);
        self.calls.signals.retain(|signal| signal.node != node);
        for (id, request) in take_all(&mut self.calls.requests, |request| request.node == node) {
            self.answer_parts(at, id, &request.parts, None);
        }
        for (id, open) in take_all(&mut self.calls.open, |open| open.node == node) {
            self.calls.abandoned_until = at + ABANDONED_TIME;
            self.end_call(at, id, open, &CallAnswer::Silence, None);
        }
    }
}

fn take_all<T>(all: &mut BTreeMap<u64, T>, is_taken: impl Fn(&T) -> bool) -> BTreeMap<u64, T> {
    let (taken, kept) = std::mem::take(all).into_iter().partition(|(_, one)| is_taken(one));
    *all = kept;
    taken
}
