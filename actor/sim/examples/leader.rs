//! A ticket counter with an elected leader, clients that retry, and a check for linearizability.
//!
//! ```text
//! cargo run --example leader          passes
//! BUG=1 cargo run --example leader    finds the planted mistake
//! ```
//!
//! The election is that of Raft (Ongaro and Ousterhout, 2014). To stay short, the leader sends its whole state instead of
//! a log. It replies to a request once a majority has stored a state that was made for this request, or a later one.

use std::collections::{BTreeMap, BTreeSet};
use std::process::ExitCode;
use std::time::Duration;

use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;
use reknit_actor::{Actor, Fatal, Input, Instant, NodeId, Now, Output, RequestId, Start};
use reknit_actor_sim::{
    Call, Cluster, Draws, Effect, FollowUp, Model, System, Verb, Violation, linearizable,
};
use serde::{Deserialize, Serialize};

const HEARTBEAT: Duration = Duration::from_millis(200);

#[derive(Clone, Debug)]
enum Request {
    /// Takes the next ticket. Each customer has a number of its own, which its retries repeat.
    Take { customer: u64 },
    /// Asks for the number of tickets taken.
    Count,
}

#[derive(Debug, PartialEq)]
enum Reply {
    Ticket(usize),
    Count(usize),
    /// A refusal, with the last leader that the node has heard from.
    NotLeader(Option<NodeId>),
}

/// Orders the states: by the term of the leader that made them, then by its count of requests.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
struct Edition {
    term: u64,
    round: u64,
}

/// The replicated state. The first customer has ticket 1.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
struct Ledger {
    edition: Edition,
    customers: Vec<u64>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
enum Message {
    AskVote { term: u64, edition: Edition },
    Vote { term: u64 },
    Store(Ledger),
    Stored(Edition),
}

enum Duty {
    Follower { leader: Option<NodeId> },
    Candidate { voters: BTreeSet<NodeId> },
    Leader(Leadership),
}

/// The memory of a leader. It ends with the term.
#[derive(Default)]
struct Leadership {
    /// The number of tickets that earlier leaders have handed out.
    inherited: usize,
    /// The latest edition that each peer has confirmed.
    stored: BTreeMap<NodeId, Edition>,
    /// The replies that wait until a majority has their edition.
    waiting: BTreeMap<Edition, (RequestId, Reply)>,
}

struct Clerk {
    /// Its `config` says whether the mistake is planted.
    start: Start<bool>,
    term: u64,
    ledger: Ledger,
    duty: Duty,
    /// The time of a leader's next heartbeat, or of another node's next election.
    deadline: Instant,
    random: ChaCha8Rng,
    outputs: Vec<Output<Self>>,
}

impl Actor for Clerk {
    type Config = bool;
    type Message = Message;
    type Request = Request;
    type Reply = Reply;

    fn open(start: Start<bool>) -> Result<Self, Fatal> {
        let now = start.now;
        let mut clerk = Clerk {
            term: start.disk.get("term")?.unwrap_or_default(),
            ledger: start.disk.get("ledger")?.unwrap_or_default(),
            duty: Duty::Follower { leader: None },
            deadline: now.mono,
            random: ChaCha8Rng::seed_from_u64(start.seed),
            outputs: Vec::new(),
            start,
        };
        clerk.postpone_election(now);
        Ok(clerk)
    }

    fn handle(&mut self, now: Now, input: Input<Self>) -> Result<(), Fatal> {
        match input {
            Input::Tick if now.mono >= self.deadline => self.on_deadline(now),
            Input::Tick => {}
            Input::Request { id, request } => self.on_request(now, id, request),
            Input::Message { from, message } => self.on_message(now, from, message),
        }
        Ok(())
    }

    /// No vote, confirmation or reply leaves the node before the state behind it is durable.
    fn flush(&mut self, _: Now) -> Result<Vec<Output<Self>>, Fatal> {
        if !self.outputs.is_empty() {
            self.start.disk.put("term", &self.term)?;
            self.start.disk.put("ledger", &self.ledger)?;
            self.start.disk.sync()?;
        }
        Ok(std::mem::take(&mut self.outputs))
    }

    fn next_wakeup(&self) -> Option<Instant> {
        Some(self.deadline)
    }
}

impl Clerk {
    fn on_deadline(&mut self, now: Now) {
        if let Duty::Leader(_) = self.duty {
            self.deadline = now.mono + HEARTBEAT;
            self.broadcast(&Message::Store(self.ledger.clone()));
        } else {
            self.term += 1;
            self.duty = Duty::Candidate { voters: BTreeSet::new() };
            self.postpone_election(now);
            self.broadcast(&Message::AskVote { term: self.term, edition: self.ledger.edition });
        }
    }

    fn on_request(&mut self, now: Now, id: RequestId, request: Request) {
        let leadership = match &mut self.duty {
            Duty::Leader(leadership) => leadership,
            Duty::Follower { leader } => {
                return self.outputs.push(Output::Reply { id, reply: Reply::NotLeader(leader.clone()) });
            }
            Duty::Candidate { .. } => {
                return self.outputs.push(Output::Reply { id, reply: Reply::NotLeader(None) });
            }
        };
        let customers = &mut self.ledger.customers;
        let reply = match request {
            Request::Count => Reply::Count(customers.len()),
            Request::Take { customer } => {
                // THE PLANTED MISTAKE: the leader recognizes a retry only if it has served the customer itself.
                let forgotten = if self.start.config { leadership.inherited } else { 0 };
                if !customers[forgotten..].contains(&customer) {
                    customers.push(customer);
                }
                Reply::Ticket(
                    customers.iter().rposition(|known| *known == customer).expect("it is there") + 1,
                )
            }
        };
        // Reads and retries wait for a majority too, because another node may have become the leader.
        self.ledger.edition.round += 1;
        leadership.waiting.insert(self.ledger.edition, (id, reply));
        self.deadline = now.mono;
    }

    fn on_message(&mut self, now: Now, from: NodeId, message: Message) {
        // With the node itself, this many peers are a majority.
        let peers_needed = self.start.peers.len().div_ceil(2);
        match (message, &mut self.duty) {
            // A node votes only as it enters a term, so it votes at most once in each.
            (Message::AskVote { term, edition }, _) if term > self.term => {
                self.term = term;
                self.duty = Duty::Follower { leader: None };
                if edition >= self.ledger.edition {
                    self.postpone_election(now);
                    self.outputs.push(Output::Send { to: from, message: Message::Vote { term } });
                }
            }
            (Message::Vote { term }, Duty::Candidate { voters }) if term == self.term => {
                voters.insert(from);
                if voters.len() >= peers_needed {
                    let inherited = self.ledger.customers.len();
                    self.duty = Duty::Leader(Leadership { inherited, ..Leadership::default() });
                    self.ledger.edition = Edition { term, round: 0 };
                    self.deadline = now.mono;
                }
            }
            (Message::Store(ledger), _) if ledger.edition.term >= self.term => {
                self.term = ledger.edition.term;
                self.duty = Duty::Follower { leader: Some(from.clone()) };
                self.postpone_election(now);
                if ledger.edition > self.ledger.edition {
                    self.ledger = ledger;
                }
                self.outputs.push(Output::Send { to: from, message: Message::Stored(self.ledger.edition) });
            }
            (Message::Stored(edition), Duty::Leader(Leadership { stored, waiting, .. })) => {
                let latest = stored.entry(from).or_default();
                *latest = edition.max(*latest);
                while let Some(first) = waiting.first_entry()
                    && stored.values().filter(|edition| *edition >= first.key()).count() >= peers_needed
                {
                    let (id, reply) = first.remove();
                    self.outputs.push(Output::Reply { id, reply });
                }
            }
            // The message is from an earlier term, or its election is decided.
            _ => {}
        }
    }

    /// The wait is random, so that candidates rarely split the votes.
    fn postpone_election(&mut self, now: Now) {
        self.deadline = now.mono + Duration::from_millis(self.random.random_range(500..1000));
    }

    fn broadcast(&mut self, message: &Message) {
        for peer in &self.start.peers {
            self.outputs.push(Output::Send { to: peer.clone(), message: message.clone() });
        }
    }
}

/// The specification: one counter. It knows nothing of retries, because the checker joins the attempts of an operation.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Dispenser {
    taken: usize,
}

impl Model for Dispenser {
    type Request = Request;
    type Reply = Reply;

    fn apply(&mut self, request: &Request) -> Reply {
        match request {
            Request::Take { .. } => {
                self.taken += 1;
                Reply::Ticket(self.taken)
            }
            Request::Count => Reply::Count(self.taken),
        }
    }

    fn is_read(request: &Request) -> bool {
        matches!(request, Request::Count)
    }

    fn effect(reply: &Reply) -> Effect {
        if let Reply::NotLeader(_) = reply { Effect::Refused } else { Effect::Done }
    }
}

#[derive(Default)]
struct TicketOffice<const HAS_MISTAKE: bool> {
    customers_drawn: u64,
}

impl<const HAS_MISTAKE: bool> System for TicketOffice<HAS_MISTAKE> {
    type Actor = Clerk;
    const RUN_TIME: Duration = Duration::from_secs(10);
    const SETTLE_TIME: Duration = Duration::from_secs(15);
    const REQUESTS_PER_SECOND: u32 = 1;
    const TIMEOUT: Option<Duration> = Some(Duration::from_secs(1));
    const VERBS: &[Verb<Request>] = &[
        Verb {
            syntax: "take NODE CUSTOMER",
            meaning: "Takes a ticket. Each step needs a new customer, from 1 up.",
            read: |line| Ok(Request::Take { customer: line.take("a customer")? }),
        },
        Verb { syntax: "count NODE", meaning: "Counts the tickets taken.", read: |_| Ok(Request::Count) },
    ];

    fn config(_: &NodeId) -> bool {
        HAS_MISTAKE
    }

    fn draw(&mut self, draws: &mut Draws) -> Option<String> {
        if draws.chance(30) {
            return Some("count".into());
        }
        self.customers_drawn += 1;
        Some(format!("take {}", self.customers_drawn))
    }

    /// A client tries until it is served: at the leader if it learns of one, otherwise at any node.
    fn react(
        &mut self,
        call: &Call<Request, Reply>,
        _: u32,
        cluster: &Cluster<Clerk>,
        draws: &mut Draws,
    ) -> Option<FollowUp<Request>> {
        let node = match call.reply() {
            Some(Reply::Ticket(_) | Reply::Count(_)) => return None,
            Some(Reply::NotLeader(Some(leader))) => leader,
            Some(Reply::NotLeader(None)) | None => *draws.pick(&Vec::from_iter(cluster.members())),
        };
        Some(FollowUp::retry(node.clone(), call.request.clone()).after(HEARTBEAT))
    }

    /// The cluster must serve again, and its replies reveal any ticket that was lost or taken twice.
    fn after_faults(&mut self, cluster: &Cluster<Clerk>, _: &mut Draws) -> Vec<FollowUp<Request>> {
        let requests = [Request::Take { customer: 0 }, Request::Count];
        cluster.members().zip(requests).map(|(node, request)| FollowUp::next(node.clone(), request)).collect()
    }

    fn judge(&mut self, cluster: &Cluster<Clerk>) -> Result<(), Violation> {
        linearizable::<Dispenser>(cluster.history())
    }

    fn state(clerk: &Clerk) -> String {
        let duty = match clerk.duty {
            Duty::Follower { .. } => "follower",
            Duty::Candidate { .. } => "candidate",
            Duty::Leader(_) => "leader",
        };
        format!("{duty} in term {}, {} taken", clerk.term, clerk.ledger.customers.len())
    }
}

fn main() -> ExitCode {
    match std::env::var_os("BUG") {
        Some(_) => reknit_actor_sim::main::<TicketOffice<true>>(),
        None => reknit_actor_sim::main::<TicketOffice<false>>(),
    }
}

#[test]
fn each_customer_gets_one_ticket_under_faults() {
    reknit_actor_sim::simulate::<TicketOffice<false>>("seeds=0..50");
}

#[test]
fn the_search_finds_a_retry_that_takes_a_second_ticket() {
    let folder = tempfile::tempdir().unwrap();
    let arguments = format!("seeds=0..500 no-shrink out={}", folder.path().display());

    let report = reknit_actor_sim::run::<TicketOffice<true>>(&arguments).unwrap();

    let code = report.failures.first().map(|failure| failure.violation.code);
    assert_eq!(code, Some("not-linearizable"), "{}", report.text);
}
