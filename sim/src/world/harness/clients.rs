//! The requests of simulated clients, from the scenario's step to the reply.

use std::time::Duration;

use reknit::internals::model::{Condition, Dot, Key, Refusal, Reply, Request, Stamp};

use super::Harness;
use super::monitors::PendingRequest;
use crate::check::promises::EXPECT;
use crate::check::refusals::{self, Needs};
use crate::check::{Finding, Site};
use crate::oracle::OpId;
use crate::scenario::WriteOptions;
use crate::trace::{TraceDetail, TraceEvent};
use crate::world::order::Order;
use crate::world::requests::{self, ExpectedReply};

/// A request that a client is about to send.
pub(super) struct ClientRequest<'a> {
    /// The verb of the request, such as `put`.
    pub verb: &'a str,
    pub key: Option<Key>,
    pub request: Request,
    pub expected: ExpectedReply,
    /// The node that the request removes from the cluster.
    pub removes: Option<usize>,
}

impl ClientRequest<'_> {
    /// An operator's request, which is about no key.
    pub(super) fn operator(verb: &str, request: Request) -> ClientRequest<'_> {
        ClientRequest { verb, key: None, request, expected: ExpectedReply::Any, removes: None }
    }
}

impl Harness {
    /// Sends a request to a node. It fails at once if the node is off.
    pub(super) fn send_request(&mut self, at: Duration, node: usize, client_request: ClientRequest<'_>) {
        let ClientRequest { verb, key, request, expected, removes } = client_request;
        self.clients.requests += 1;
        let id = self.clients.requests;
        self.trace.record(at, Some(node), &TraceEvent::Ask { id, verb, key: key.as_ref() });
        requests::show_written(&mut self.trace, at, node, id, &request);
        if self.is_on(node) {
            self.oracle.invoked(at, OpId(id), &self.nodes[node].name, &request);
            self.version_names.invoked(at, id, &self.nodes[node].name, &request);
            let wall = self.now(node, at).wall;
            self.clients
                .pending
                .insert(id, PendingRequest { node, key, is_read: verb == "get", expected, removes, wall });
            self.begin_wait(at, id, &request);
            self.orders.push_back(Order::Request { node, id, request });
            return;
        }
        self.clients.unreachable += 1;
        self.trace.record(at, Some(node), &TraceEvent::NoAnswer { id });
        if let Some(text) = expected.judge(None) {
            self.report(at, Site::Reply, Some(node), Finding { code: EXPECT, key, text });
        }
    }

    /// Sends a request about a key. The API refuses keys that are not valid, so those never reach a node.
    pub(super) fn send_key_request(
        &mut self,
        at: Duration,
        node: usize,
        key: &[u8],
        expected: ExpectedReply,
        request: impl FnOnce(Key) -> Request,
    ) {
        match Key::new(key.to_vec()) {
            Ok(key) => {
                let request = request(key.clone());
                let verb = match request {
                    Request::Put { .. }
                    | Request::Patch { .. }
                    | Request::Add { .. }
                    | Request::Expire { .. } => "put",
                    Request::Delete { .. } => "delete",
                    _ => "get",
                };
                if let Some(needs) = Needs::of_request(&request) {
                    self.expect_service(at, self.clients.requests + 1, needs);
                }
                self.witness_request(at, node, self.clients.requests + 1, &request);
                let request = ClientRequest { verb, key: Some(key), request, expected, removes: None };
                self.send_request(at, node, request);
            }
            Err(_) if expected == ExpectedReply::Status(400) => {}
            Err(error) => {
                let text = format!("{}: {error}", String::from_utf8_lossy(key));
                self.report(at, Site::Reply, Some(node), Finding::new(EXPECT, text));
            }
        }
    }

    /// The condition of a write with the option `saw=last`. It comes from the last read of the same key.
    pub(super) fn context(&self, key: &[u8], options: &WriteOptions) -> Option<Condition> {
        self.clients.contexts.get(key).filter(|_| options.saw).cloned()
    }

    /// A node replied to a request.
    pub fn answered(&mut self, at: Duration, id: u64, reply: &Reply) {
        if self.take_health_reply(at, id, reply) || self.witness_reply(at, id, reply) {
            return;
        }
        if let Some(pending) = self.clients.pending.get(&id) {
            self.oracle.set_wall(OpId(id), pending.wall.max(self.now(pending.node, at).wall));
        }
        self.oracle.answered(at, OpId(id), reply);
        self.version_names.answered(id, reply);
        self.refused_steps.replied(id, reply);
        self.pass_reply(at, id, reply);
        let Some(pending) = self.clients.pending.remove(&id) else { return };
        self.judge_wait(at, id, pending.node);
        if let Some(key) = pending.key.as_ref().filter(|_| pending.is_read) {
            if let Some(context) = requests::context_of(reply) {
                self.clients.contexts.insert(key.as_bytes().to_vec(), context);
            } else if matches!(reply, Reply::Value(_)) {
                self.clients.contexts.remove(key.as_bytes());
            }
        }
        let version = version_of(reply);
        let stamp = version.map(|(stamp, _)| (stamp.millis, stamp.counter));
        let dot = version.map(|(_, dot)| (dot.origin.0, dot.seq));
        let status = requests::status(reply);
        self.trace.record(at, Some(pending.node), &TraceEvent::Answer { id, status, stamp, dot });
        if self.details.is_some() {
            let detail = TraceDetail::ReplyText { id, text: &requests::describe(reply) };
            self.trace.record_detail(at, Some(pending.node), &detail);
        }
        if let Some(removed) = pending.removes.filter(|_| *reply == Reply::Done) {
            self.nodes[removed].is_removed = true;
            self.follow_late_removal(removed);
        }
        self.judge_service(at, id, pending.node, refusals::in_reply(reply).as_deref());
        self.follow_departure(pending.node, reply);
        self.judge_reply(at, pending, Some(reply));
    }

    /// A node is off: its open requests will get no reply.
    pub(super) fn lose_requests(&mut self, at: Duration, node: usize) {
        self.lose_calls(at, node);
        let pending = self.clients.pending.iter().filter(|(_, pending)| pending.node == node);
        let lost: Vec<u64> = pending.map(|(id, _)| *id).collect();
        for id in lost {
            let pending = self.clients.pending.remove(&id).expect("it was just there");
            // The node may have stored this removal without logging it.
            self.collections.gone.extend(pending.removes.map(|member| ((node, member), None)));
            self.oracle.lost(OpId(id));
            self.refused_steps.lost(id);
            self.trace.record(at, Some(node), &TraceEvent::NoAnswer { id });
            self.judge_reply(at, pending, None);
        }
    }

    fn judge_reply(&mut self, at: Duration, request: PendingRequest, reply: Option<&Reply>) {
        let PendingRequest { node, key, expected, .. } = request;
        if let Some(text) = expected.judge(reply) {
            self.report(at, Site::Reply, Some(node), Finding { code: expected.code(), key, text });
        }
    }

    /// For each open request to a node, updates the latest time that the node's wall clock has shown. Called before
    /// and after its clock is changed.
    pub(super) fn note_wall(&mut self, at: Duration, node: usize) {
        self.witness_clocks(at);
        let wall = self.now(node, at).wall;
        self.oracle.note_wall(at, &self.nodes[node].name, wall);
        let pending = self.clients.pending.values_mut().filter(|pending| pending.node == node);
        pending.for_each(|pending| pending.wall = pending.wall.max(wall));
    }
}

/// Timestamp and dot of the version that a reply is about.
fn version_of(reply: &Reply) -> Option<(Stamp, Dot)> {
    match reply {
        Reply::Written { id, .. } | Reply::Refused(Refusal::AckTimeout { id, .. }) => {
            Some((id.stamp, id.dot))
        }
        Reply::Value(Some(version)) => Some((version.stamp, version.dot)),
        Reply::Siblings { live, .. } => live.last().map(|version| (version.stamp, version.dot)),
        Reply::Value(None)
        | Reply::Members(_)
        | Reply::PlacementProblems(_)
        | Reply::Status(_)
        | Reply::Imported(_)
        | Reply::Synced(_)
        | Reply::Explained(_)
        | Reply::Records { .. }
        | Reply::Changes(_)
        | Reply::Count(_)
        | Reply::Applied(_)
        | Reply::StepRefused { .. }
        | Reply::Cursor(_)
        | Reply::CursorKept(_)
        | Reply::Notices(_)
        | Reply::Offers(_)
        | Reply::Keeper(_)
        | Reply::Copies { .. }
        | Reply::RecentWrites(_)
        | Reply::Partitions(_)
        | Reply::Done
        | Reply::Refused(_) => None,
    }
}
