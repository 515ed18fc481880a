//! A primary that ships its log to replicas, and clients that retry. `docs/own-actors.md` explains it.
//!
//! ```text
//! replicas [ARGUMENT …]                      simulates it; BUG=1 plants a bug
//! replicas serve ID ADDRESS FOLDER [PEER]    runs one node, which joins the cluster of PEER
//! replicas append ADDRESS ENTRY …            appends numbers, and prints their positions
//! replicas read ADDRESS                      prints the log of a node
//! ```

use std::collections::BTreeMap;
use std::process::ExitCode;
use std::time::Duration;

use reknit_actor::{
    Actor, Disk, Fatal, Input, Instant, NodeId, Now, Output, Remote, RequestId, Service, Start, Timers, roles,
};
use reknit_actor_sim::{Call, Cluster, Draws, FollowUp, System, Verb, Violation};
use serde::{Deserialize, Serialize};

const PRIMARY: &str = "primary";
const SECOND: Duration = Duration::from_secs(1);
const BATCH_MAX: usize = 100;
const ATTEMPTS_MAX: u32 = 20;

#[derive(Debug, Serialize, Deserialize)]
enum Message {
    Entries { at: usize, entries: Vec<u64> },
    Stored(usize),
}

#[derive(Clone, Debug, Serialize, Deserialize)]
enum Request {
    Append(u64),
    Read,
}

#[derive(Debug, Serialize, Deserialize)]
enum Reply {
    At(usize),
    Log(Vec<u64>),
    NotPrimary,
}

/// The entries of a node, and its disk.
struct Log(Vec<u64>, Disk);

impl Log {
    fn open(disk: Disk) -> Result<Log, Fatal> {
        let entries = disk.names("").filter_map(|name| disk.get(name).transpose());
        Ok(Log(entries.collect::<Result<_, _>>()?, disk))
    }

    fn push(&mut self, entry: u64) -> Result<usize, Fatal> {
        self.1.put(&format!("{:012}", self.0.len()), &entry)?;
        self.0.push(entry);
        Ok(self.0.len() - 1)
    }
}

/// Confirms an entry once a replica has it too.
struct Primary {
    log: Log,
    peers: Vec<NodeId>,
    /// The latest request for each position that is not confirmed.
    waiting: BTreeMap<usize, RequestId>,
    outputs: Vec<Output<Self>>,
}

impl Actor for Primary {
    type Config = ();
    type Message = Message;
    type Request = Request;
    type Reply = Reply;

    fn open(Start { disk, peers, .. }: Start<()>) -> Result<Self, Fatal> {
        Ok(Primary { log: Log::open(disk)?, peers, waiting: BTreeMap::new(), outputs: Vec::new() })
    }

    fn handle(&mut self, _: Now, input: Input<Self>) -> Result<(), Fatal> {
        let send = |to, at, entries| Output::Send { to, message: Message::Entries { at, entries } };
        match input {
            Input::Request { id, request: Request::Append(entry) } => {
                // A retry finds its entry in the log.
                let known = self.log.0.iter().rposition(|known| *known == entry);
                let at = known.map_or_else(|| self.log.push(entry), Ok)?;
                self.waiting.insert(at, id);
                self.outputs.extend(self.peers.iter().map(|to| send(to.clone(), at, vec![entry])));
            }
            Input::Request { id, .. } => {
                self.outputs.push(Output::Reply { id, reply: Reply::Log(self.log.0.clone()) })
            }
            Input::Message { from, message: Message::Stored(length) } => {
                while let Some(first) = self.waiting.first_entry().filter(|first| *first.key() < length) {
                    self.outputs.push(Output::Reply { reply: Reply::At(*first.key()), id: first.remove() });
                }
                let missing: Vec<u64> = self.log.0.iter().skip(length).take(BATCH_MAX).copied().collect();
                self.outputs.extend((!missing.is_empty()).then(|| send(from, length, missing)));
            }
            Input::Message { .. } | Input::Tick => {}
        }
        Ok(())
    }

    fn flush(&mut self, _: Now) -> Result<Vec<Output<Self>>, Fatal> {
        Ok(self.log.1.sync().map(|()| std::mem::take(&mut self.outputs))?)
    }

    fn peers_changed(&mut self, _: Now, peers: Vec<NodeId>) -> Result<(), Fatal> {
        self.peers = peers;
        Ok(())
    }
}

/// Reports the length of its log after each change, and once a second.
struct Replica {
    log: Log,
    overlooks_gaps: bool,
    timers: Timers<&'static str>,
    outputs: Vec<Output<Self>>,
}

impl Actor for Replica {
    type Config = bool;
    type Message = Message;
    type Request = Request;
    type Reply = Reply;

    fn open(Start { disk, config, now, .. }: Start<bool>) -> Result<Self, Fatal> {
        let mut timers = Timers::default();
        timers.set("report", now.mono);
        Ok(Replica { log: Log::open(disk)?, overlooks_gaps: config, timers, outputs: Vec::new() })
    }

    fn handle(&mut self, now: Now, input: Input<Self>) -> Result<(), Fatal> {
        let length = self.log.0.len();
        match input {
            Input::Tick if self.timers.take_due(now.mono).contains(&"report") => {
                self.timers.set("report", now.mono + SECOND);
                self.outputs
                    .push(Output::Send { to: NodeId::new(PRIMARY)?, message: Message::Stored(length) });
            }
            Input::Message { message: Message::Entries { at, entries }, .. }
                if at <= length || self.overlooks_gaps =>
            {
                for entry in entries.into_iter().skip(length.saturating_sub(at)) {
                    self.log.push(entry)?;
                    self.timers.set("report", now.mono);
                }
            }
            Input::Request { id, request: Request::Read } => {
                self.outputs.push(Output::Reply { id, reply: Reply::Log(self.log.0.clone()) })
            }
            Input::Request { id, .. } => self.outputs.push(Output::Reply { id, reply: Reply::NotPrimary }),
            Input::Message { .. } | Input::Tick => {}
        }
        Ok(())
    }

    fn flush(&mut self, _: Now) -> Result<Vec<Output<Self>>, Fatal> {
        Ok(self.log.1.sync().map(|()| std::mem::take(&mut self.outputs))?)
    }

    fn next_wakeup(&self) -> Option<Instant> {
        self.timers.next_wakeup()
    }
}

roles! {
    enum Node: Role { Primary(Primary), Replica(Replica) }
}

fn entries(node: &Node) -> &[u64] {
    let (Node::Primary(Primary { log, .. }) | Node::Replica(Replica { log, .. })) = node;
    &log.0
}

#[derive(Default)]
struct Replicas;

impl System for Replicas {
    type Actor = Node;
    const NAMES: &[&str] = &[PRIMARY];
    const NODES: std::ops::RangeInclusive<usize> = 2..=3;
    const LATER: usize = 1;
    const TIMEOUT: Option<Duration> = Some(SECOND);
    const VERBS: &[Verb<Request>] = &[Verb {
        syntax: "append NODE ENTRY",
        meaning: "Appends a number, unless the log has it.",
        read: |line| line.take("an entry").map(Request::Append),
    }];

    fn config(id: &NodeId) -> Role {
        if id.as_str() == PRIMARY { Role::Primary(()) } else { Role::Replica(std::env::var("BUG").is_ok()) }
    }

    fn draw_request(&mut self, members: &[NodeId], draws: &mut Draws) -> Option<(NodeId, String)> {
        Some((members[0].clone(), format!("append {}", draws.number(1, 999))))
    }

    fn react(
        &mut self,
        call: &Call<Request, Reply>,
        attempt: u32,
        _: &Cluster<Node>,
        _: &mut Draws,
    ) -> Option<FollowUp<Request>> {
        let retry = FollowUp::retry(NodeId::new(PRIMARY).ok()?, call.request.clone());
        (matches!(call.reply(), None | Some(Reply::NotPrimary)) && attempt < ATTEMPTS_MAX).then_some(retry)
    }

    fn judge(&mut self, cluster: &Cluster<Node>) -> Result<(), Violation> {
        for call in cluster.history() {
            if let (Request::Append(entry), Some(Reply::At(at))) = (&call.request, call.reply())
                && let Some((id, _)) = cluster.actors().find(|(_, it)| entries(it).get(*at) != Some(entry))
            {
                return Err(Violation::new("lost-entry", format!("{id} lacks {entry} at position {at}")));
            }
        }
        Ok(())
    }

    fn state(node: &Node) -> String {
        format!("log {:?}", entries(node))
    }
}

/// The real client. It retries as the simulated one does.
async fn ask(node: &Remote<Node>, request: Request) -> Result<Reply, Fatal> {
    for _ in 1..ATTEMPTS_MAX {
        match tokio::time::timeout(SECOND, node.ask(request.clone())).await {
            Ok(Ok(reply)) => return Ok(reply),
            _ => tokio::time::sleep(SECOND / 4).await,
        }
    }
    Ok(tokio::time::timeout(SECOND, node.ask(request)).await??)
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<ExitCode, Fatal> {
    let words: Vec<String> = std::env::args().skip(1).collect();
    match words.iter().map(String::as_str).collect::<Vec<_>>()[..] {
        ["serve", id, address, folder, ref peers @ ..] => {
            let service = Service::<Node>::new(id, &[(id, address)], folder).supervised(10).remote_asks();
            let node = service.start(Replicas::config(&NodeId::new(id)?)).await?;
            for peer in peers {
                node.join(peer).await?;
            }
            println!("{}", node.address());
            node.ended().await?;
        }
        ["append", address, ref entries @ ..] => {
            let node = Remote::new(address, None)?;
            for entry in entries {
                println!("{:?}", ask(&node, Request::Append(entry.parse()?)).await?);
            }
        }
        ["read", address] => println!("{:?}", ask(&Remote::new(address, None)?, Request::Read).await?),
        _ => return Ok(reknit_actor_sim::main::<Replicas>()),
    }
    Ok(ExitCode::SUCCESS)
}
