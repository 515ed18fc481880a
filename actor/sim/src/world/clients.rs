//! The clients of a run: they send requests, wait, give up, and react.

use std::collections::BTreeMap;
use std::time::Duration;

use reknit_actor::RemoteError;
use reknit_actor::parts::MAILBOX_MAX;

use super::{Checked, World};
use crate::attempts::note_attempt;
use crate::cluster::{Call, Violation};
use crate::follow_up::FollowUp;
use crate::parts::draws::Draws;
use crate::scenario::Scenario;
use crate::system::{Reply, Request, System};
use crate::trace::{EntryKind, described};

/// A `Remote` gives up a node that is silent for this long.
const SILENCE_MAX: Duration = Duration::from_secs(5);

pub(super) struct Clients<S: System> {
    /// The clients that wait for a reply, by the position of their request in the history.
    waiting: BTreeMap<usize, Client>,
    /// By time, then in the order of planning.
    agenda: BTreeMap<(Duration, u64), Deed<S>>,
    planned: u64,
    seed: u64,
    /// Takes the place of the clients' own draws, in a scenario with `draws: shared`.
    shared_draws: Option<Draws>,
    /// The number of clients so far, by the step that began them.
    begun: BTreeMap<String, u64>,
    /// The number of operations so far.
    operations: u64,
}

struct Client {
    operation: u64,
    attempt: u32,
    /// Each client has its own, so that the removal of a request does not change what the others do.
    draws: Box<Draws>,
    /// Whether it comes from `System::after_faults`.
    is_last: bool,
    /// The reply that the scenario expects.
    expected: Option<String>,
}

/// A position in the history, or a call that is not in it.
type CallPlace<'a, S> = Result<usize, &'a Call<Request<S>, Reply<S>>>;

enum Deed<S: System> {
    Send(Client, usize, Request<S>),
    /// Gives up the request with this position in the history, unless it has its reply.
    GiveUp(usize),
    /// The process that had the request with this position has ended.
    Break(usize),
    /// Looks whether this node is still in the pause that it was in.
    Listen {
        position: usize,
        node: usize,
        paused: Duration,
    },
    /// Gives up a request that its node has missed.
    GiveUpMissed(Client, Call<Request<S>, Reply<S>>),
}

impl<S: System> Clients<S> {
    pub fn new(scenario: &Scenario) -> Self {
        let seed = scenario.node_seed.unwrap_or(scenario.seed);
        Clients {
            waiting: BTreeMap::new(),
            agenda: BTreeMap::new(),
            planned: 0,
            seed,
            shared_draws: scenario.shares_draws.then(|| Draws::of(seed, "clients")),
            begun: BTreeMap::new(),
            operations: 0,
        }
    }

    /// A new client for the step `line`.
    fn client(&mut self, line: &str) -> Client {
        let count = self.begun.entry(line.to_owned()).or_default();
        *count += 1;
        let draws = Box::new(Draws::of(self.seed, &format!("client/{count}/{line}")));
        Client { operation: self.next_operation(), attempt: 1, draws, is_last: false, expected: None }
    }

    fn next_operation(&mut self) -> u64 {
        self.operations += 1;
        self.operations
    }

    pub fn acts_at(&self) -> Option<Duration> {
        self.agenda.first_key_value().map(|((at, _), _)| *at)
    }

    fn plan(&mut self, at: Duration, deed: Deed<S>) {
        self.planned += 1;
        self.agenda.insert((at, self.planned), deed);
    }
}

impl<S: System> World<S> {
    pub(super) fn begin_operation(
        &mut self,
        node: usize,
        request: Request<S>,
        expected: Option<String>,
        line: &str,
    ) -> Checked {
        let client = Client { expected, ..self.clients.client(line) };
        self.ask(client, node, request, line)
    }

    /// Starts the clients of `System::after_faults`.
    pub(super) fn begin_last_operations(&mut self) -> Checked {
        self.begin(None, "System::after_faults");
        let mut draws = Draws::of(self.clients.seed, "after faults");
        for request in self.system.after_faults(&self.cluster, &mut draws) {
            let client = Client { is_last: true, ..self.clients.client("after faults") };
            self.send_later(client, request)?;
        }
        Ok(())
    }

    fn ask(&mut self, mut client: Client, node: usize, request: Request<S>, line: &str) -> Checked {
        let (position, asked) = (self.cluster.history.len(), self.cluster.now);
        let call = Call { node: self.cluster.ids[node].clone(), request, asked, answer: None };
        let is_down = self.cluster.actors[node].is_none();
        let end = if is_down || self.machines[node].process.requests.len() == MAILBOX_MAX {
            let state = if is_down { "down" } else { "busy" };
            self.note(Some(node), "log", &format!("is {state}, and misses: {line}"));
            let error = RemoteError::NotCarriedOut(format!("cannot ask node {}: it is {state}", call.node));
            if let Some(next) = self.reaction(&mut client, Err(&call), Some(&error)) {
                return self.follow(client, Err(&call), Some(next));
            }
            if S::TIMEOUT.is_none() && client.is_last {
                return client.compare(&call);
            }
            if S::TIMEOUT.is_none() && client.expected.is_some() {
                return Err(Violation::new("expect", format!("node {} is {state} at `{line}`", call.node)));
            }
            Deed::GiveUpMissed(client, call)
        } else {
            self.trace.get().record(asked, Some(node), EntryKind::Request(position), line);
            self.cluster.history.push(call);
            note_attempt(asked, client.operation);
            self.clients.waiting.insert(position, client);
            self.machines[node].process.requests.push_back(position);
            self.listen(position, node);
            Deed::GiveUp(position)
        };
        if let Some(timeout) = S::TIMEOUT {
            self.clients.plan(asked.saturating_add(timeout), end);
        }
        Ok(())
    }

    /// Tells the clients of a process that it has ended.
    pub(super) fn break_connections(&mut self, node: usize) {
        for position in self.machines[node].process.open_requests() {
            self.clients.plan(self.cluster.now, Deed::Break(position));
        }
    }

    /// Lets the clients of a process notice a long pause.
    pub(super) fn watch_silence(&mut self, node: usize) {
        for position in self.machines[node].process.open_requests() {
            self.listen(position, node);
        }
    }

    fn listen(&mut self, position: usize, node: usize) {
        if let Some(paused) = self.machines[node].process.paused {
            self.clients.plan(self.cluster.now + SILENCE_MAX, Deed::Listen { position, node, paused });
        }
    }

    /// Tells a waiting client that it will not learn the outcome. If it does not react, it goes on waiting.
    fn lose(&mut self, position: usize, reason: &str) -> Checked {
        let Some(mut client) = self.clients.waiting.remove(&position) else { return Ok(()) };
        let text = format!("no reply from node {}: {reason}", self.cluster.history[position].node);
        let Some(next) = self.reaction(&mut client, Ok(position), Some(&RemoteError::OutcomeUnknown(text)))
        else {
            self.clients.waiting.insert(position, client);
            return Ok(());
        };
        self.note(None, "log", &format!("request {position} fails: {reason}"));
        self.follow(client, Ok(position), Some(next))
    }

    /// Carries out the earliest deed of the agenda.
    pub(super) fn run_client(&mut self) -> Checked {
        self.begin(None, "a client");
        match self.clients.agenda.pop_first().expect("a deed is due").1 {
            Deed::Send(client, node, request) => {
                let again =
                    if client.attempt > 1 { format!("attempt {}: ", client.attempt) } else { String::new() };
                let line = again + &described(&request);
                self.ask(client, node, request, &line)
            }
            Deed::GiveUp(position) => {
                let Some(client) = self.clients.waiting.remove(&position) else { return Ok(()) };
                self.note(None, "log", &format!("request {position} times out"));
                self.react(client, Ok(position))
            }
            Deed::Break(position) => self.lose(position, "it has closed the connection"),
            Deed::Listen { position, node, paused } if self.machines[node].process.paused == Some(paused) => {
                self.lose(position, "it is silent")
            }
            Deed::Listen { .. } => Ok(()),
            Deed::GiveUpMissed(client, call) => self.react(client, Err(&call)),
        }
    }

    pub(super) fn deliver_reply(&mut self, node: usize, position: usize, reply: Reply<S>) -> Checked {
        let text = format!("{reply:?}");
        let Some(client) = self.clients.waiting.remove(&position) else {
            self.note(Some(node), "log", &format!("answers request {position} too late: {text}"));
            return Ok(());
        };
        self.trace.get().record(self.cluster.now, Some(node), EntryKind::Reply(position), &text);
        self.cluster.history[position].answer = Some((self.cluster.now, reply));
        self.react(client, Ok(position))
    }

    fn react(&mut self, mut client: Client, call: CallPlace<'_, S>) -> Checked {
        let next = self.reaction(&mut client, call, None);
        self.follow(client, call, next)
    }

    /// Asks the system what a client does after a reply, a timeout or an error.
    fn reaction(
        &mut self,
        client: &mut Client,
        call: CallPlace<'_, S>,
        error: Option<&RemoteError>,
    ) -> Option<FollowUp<Request<S>>> {
        let call = call.map_or_else(|missed| missed, |position| &self.cluster.history[position]);
        self.begin(self.cluster.ids.iter().position(|id| *id == call.node), "System::react");
        let draws = self.clients.shared_draws.as_mut().unwrap_or(&mut client.draws);
        match error {
            Some(error) => self.system.react_to_error(call, error, client.attempt, &self.cluster, draws),
            None => self.system.react(call, client.attempt, &self.cluster, draws),
        }
    }

    fn follow(
        &mut self,
        client: Client,
        call: CallPlace<'_, S>,
        next: Option<FollowUp<Request<S>>>,
    ) -> Checked {
        let call = call.map_or_else(|missed| missed, |position| &self.cluster.history[position]);
        let may_go_on = |wait| match client.is_last {
            // The second half is left for the system to become quiet.
            true => self.cluster.now.saturating_add(wait) < self.end - S::SETTLE_TIME / 2,
            false => self.cluster.calls_under_faults.is_none(),
        };
        let Some(next) = next.filter(|next| next.is_retry || may_go_on(next.wait)) else {
            return client.compare(call);
        };
        let client = if next.is_retry {
            Client { attempt: client.attempt + 1, ..client }
        } else {
            client.compare(call)?;
            Client { operation: self.clients.next_operation(), attempt: 1, expected: None, ..client }
        };
        self.send_later(client, next)
    }

    fn send_later(
        &mut self,
        client: Client,
        FollowUp { node, request, wait, .. }: FollowUp<Request<S>>,
    ) -> Checked {
        let unknown = || Violation::new("bad-output", format!("a client asks {node}, but that is no node"));
        let node = self.cluster.ids.iter().position(|id| *id == node).ok_or_else(unknown)?;
        self.clients.plan(self.cluster.now.saturating_add(wait), Deed::Send(client, node, request));
        Ok(())
    }

    /// Fails if a client still lacks a reply that the scenario expects, or any reply after the faults.
    pub(super) fn judge_clients(&self) -> Checked {
        self.clients
            .waiting
            .iter()
            .try_for_each(|(position, client)| client.compare(&self.cluster.history[*position]))?;
        self.clients.agenda.values().try_for_each(|deed| match deed {
            Deed::Send(client, node, request) => client.compare(&Call::<_, ()> {
                node: self.cluster.ids[*node].clone(),
                request,
                asked: self.cluster.now,
                answer: None,
            }),
            Deed::GiveUpMissed(client, call) => client.compare(call),
            Deed::GiveUp(_) | Deed::Break(_) | Deed::Listen { .. } => Ok(()),
        })
    }
}

impl Client {
    fn compare<Q: std::fmt::Debug, R: std::fmt::Debug>(&self, call: &Call<Q, R>) -> Checked {
        let Call { node, request, .. } = call;
        if self.is_last && call.answer.is_none() {
            let text = format!("{request:?} to {node} got no reply, although the faults had ended");
            return Err(Violation::new("not-served", text));
        }
        let Some(expected) = &self.expected else { return Ok(()) };
        let found = match call.reply().map(|reply| format!("{reply:?}")) {
            Some(text) if text == *expected || text == format!("{expected:?}") => return Ok(()),
            Some(text) => format!("node {node} replies {text} to {request:?}"),
            None => format!("{request:?} to {node} got no reply"),
        };
        Err(Violation::new("expect", format!("{found}, expected {expected}")))
    }
}
