//! Registers on top of the library raft: writes go through its log, and reads use its ReadIndex.

use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

use protobuf::Message as _;
use raft::prelude::{ConfState, Entry, HardState, Message};
use raft::storage::MemStorage;
use raft::{RawNode, ReadState, StateRole};
use reknit_actor::{Actor, Disk, Event, Fatal, Input, Instant, Level, NodeId, Now, Output, RequestId, Start};
use serde::{Deserialize, Serialize};

const TICK: Duration = Duration::from_millis(100);
/// A request without a result after this time is answered with [`Reply::Unknown`].
const REQUEST_TIME_MAX: Duration = Duration::from_secs(2);

/// The way in which a node serves reads.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Reads {
    /// Each node asks raft for a read index. A follower forwards this to the leader.
    Anywhere,
    /// Only the leader asks for a read index. The others refuse.
    AtLeader,
    /// A bug: a node that believes it is the leader answers at once.
    Unconfirmed,
}

#[derive(Clone, Copy, Debug)]
pub enum Request {
    Write { register: u8, value: u64 },
    Read { register: u8 },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reply {
    Written,
    Value(u64),
    Refused,
    Unknown,
}

/// A message of raft in protobuf. The picture shows its main fields.
#[derive(Serialize, Deserialize)]
pub struct Packet(Vec<u8>);

impl fmt::Debug for Packet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let message = Message::parse_from_bytes(&self.0).expect("raft has encoded it");
        write!(f, "{:?} term {} index {}", message.msg_type, message.term, message.index)?;
        let is_read = format!("{:?}", message.msg_type).starts_with("MsgReadIndex");
        let context = if is_read { &message.entries[0].data } else { &message.context };
        if context.is_empty() { Ok(()) } else { write!(f, " read {}", String::from_utf8_lossy(context)) }
    }
}

pub struct Replica {
    raft: RawNode<MemStorage>,
    reads: Reads,
    disk: Disk,
    /// All nodes in order. The id of a node in raft is its position plus 1.
    nodes: Vec<NodeId>,
    /// Makes the context of each request unique among all nodes and starts.
    process: String,
    registers: BTreeMap<u8, u64>,
    applied: u64,
    /// The requests without a reply, by context, each with its deadline.
    open: BTreeMap<Vec<u8>, (RequestId, Request, Instant)>,
    /// Reads that wait until their index is applied.
    confirmed: Vec<ReadState>,
    next_tick: Instant,
    outputs: Vec<Output<Self>>,
}

impl Replica {
    pub fn state(&self) -> String {
        format!("{:?} in term {}", self.raft.raft.state, self.raft.raft.term)
    }

    fn on_request(&mut self, now: Now, id: RequestId, request: Request) {
        let context = format!("{}{id}", self.process).into_bytes();
        let is_leader = self.raft.raft.state == StateRole::Leader;
        self.open.insert(context.clone(), (id, request, now.mono + REQUEST_TIME_MAX));
        match request {
            // A forwarded proposal could be duplicated by the network, and would then be applied twice.
            Request::Write { .. } if !is_leader => self.answer(&context, |_, _| Reply::Refused),
            Request::Write { register, value } => {
                if self
                    .raft
                    .propose(context.clone(), [&[register][..], &value.to_le_bytes()].concat())
                    .is_err()
                {
                    self.answer(&context, |_, _| Reply::Refused);
                }
            }
            Request::Read { .. } if !is_leader && self.reads != Reads::Anywhere => {
                self.answer(&context, |_, _| Reply::Refused)
            }
            Request::Read { .. } if self.reads == Reads::Unconfirmed => {
                self.answer(&context, Replica::result)
            }
            Request::Read { .. } => self.raft.read_index(context),
        }
    }

    fn result(&self, request: Request) -> Reply {
        match request {
            Request::Write { .. } => Reply::Written,
            Request::Read { register } => Reply::Value(self.registers.get(&register).copied().unwrap_or(0)),
        }
    }

    fn answer(&mut self, context: &[u8], reply: impl FnOnce(&Self, Request) -> Reply) {
        if let Some((id, request, _)) = self.open.remove(context) {
            self.outputs.push(Output::Reply { id, reply: reply(self, request) });
        }
    }

    fn apply(&mut self, entries: Vec<Entry>) -> Result<(), Fatal> {
        for entry in entries {
            self.applied = entry.index;
            if let Some((register, value)) = entry.data.split_first() {
                self.registers.insert(*register, u64::from_le_bytes(value.try_into()?));
                self.answer(&entry.context, Replica::result);
            }
        }
        Ok(())
    }

    fn send(&mut self, messages: Vec<Message>) -> Result<(), Fatal> {
        for message in messages {
            let to = self.nodes[message.to as usize - 1].clone();
            self.outputs.push(Output::Send { to, message: Packet(message.write_to_bytes()?) });
        }
        Ok(())
    }

    fn store(&mut self, entries: &[Entry], state: Option<&HardState>) -> Result<(), Fatal> {
        for entry in entries {
            self.disk.put(&format!("entry/{}", entry.index), &entry.write_to_bytes()?)?;
            self.disk.put("last", &entry.index)?;
        }
        self.raft.store().wl().append(entries)?;
        if let Some(state) = state {
            self.disk.put("state", &state.write_to_bytes()?)?;
            self.raft.store().wl().set_hardstate(state.clone());
        }
        Ok(self.disk.sync()?)
    }
}

impl Actor for Replica {
    type Config = Reads;
    type Message = Packet;
    type Request = Request;
    type Reply = Reply;

    fn open(start: Start<Reads>) -> Result<Self, Fatal> {
        let mut nodes = [start.peers, vec![start.id.clone()]].concat();
        nodes.sort();
        let storage = MemStorage::new_with_conf_state(ConfState::from((1..=nodes.len() as u64, [])));
        let bytes = |name: &str| start.disk.get::<Vec<u8>>(name).map(Option::unwrap_or_default);
        for index in 1..=start.disk.get("last")?.unwrap_or(0_u64) {
            storage.wl().append(&[Entry::parse_from_bytes(&bytes(&format!("entry/{index}"))?)?])?;
        }
        storage.wl().set_hardstate(HardState::parse_from_bytes(&bytes("state")?)?);
        // raft draws its election timeout with `thread_rng`. A range of one value, which differs between nodes, avoids that.
        let position = nodes.iter().position(|node| *node == start.id).expect("it was added");
        let timeout = 10 + 2 * ((position + (start.seed % 2) as usize * nodes.len()) % 10);
        let config = raft::Config {
            id: position as u64 + 1,
            election_tick: 10,
            heartbeat_tick: 3,
            min_election_tick: timeout,
            max_election_tick: timeout + 1,
            max_size_per_msg: 1 << 16,
            ..raft::Config::default()
        };
        Ok(Replica {
            raft: RawNode::new(&config, storage, &slog::Logger::root(slog::Discard, slog::o!()))?,
            reads: start.config,
            disk: start.disk,
            nodes,
            process: format!("{}-{:x}", start.id, start.seed),
            registers: BTreeMap::new(),
            applied: 0,
            open: BTreeMap::new(),
            confirmed: Vec::new(),
            next_tick: start.now.mono + TICK,
            outputs: Vec::new(),
        })
    }

    fn handle(&mut self, now: Now, input: Input<Self>) -> Result<(), Fatal> {
        match input {
            Input::Tick if now.mono >= self.next_tick => {
                self.next_tick = now.mono + TICK;
                self.raft.tick();
                let late = self.open.extract_if(.., |_, (_, _, deadline)| *deadline <= now.mono);
                self.outputs.extend(late.map(|(_, (id, ..))| Output::Reply { id, reply: Reply::Unknown }));
            }
            Input::Tick => {}
            Input::Request { id, request } => self.on_request(now, id, request),
            Input::Message { message, .. } => match self.raft.step(Message::parse_from_bytes(&message.0)?) {
                Ok(()) | Err(raft::Error::ProposalDropped) => {}
                Err(error) => return Err(error.into()),
            },
        }
        Ok(())
    }

    fn flush(&mut self, _: Now) -> Result<Vec<Output<Self>>, Fatal> {
        while self.raft.has_ready() {
            let mut ready = self.raft.ready();
            if ready.ss().is_some_and(|soft| soft.raft_state == StateRole::Leader) {
                self.outputs.push(Output::Event(Event {
                    level: Level::Info,
                    name: "elected",
                    text: self.state(),
                }));
            }
            self.store(ready.entries(), ready.hs())?;
            self.send(ready.take_messages())?;
            self.send(ready.take_persisted_messages())?;
            self.apply(ready.take_committed_entries())?;
            self.confirmed.extend(ready.take_read_states());
            let mut light = self.raft.advance(ready);
            self.send(light.take_messages())?;
            self.apply(light.take_committed_entries())?;
            self.raft.advance_apply();
        }
        let applied = self.applied;
        for read in self.confirmed.extract_if(.., |read| read.index <= applied).collect::<Vec<_>>() {
            self.answer(&read.request_ctx, Replica::result);
        }
        Ok(std::mem::take(&mut self.outputs))
    }

    fn next_wakeup(&self) -> Option<Instant> {
        Some(self.next_tick)
    }
}
