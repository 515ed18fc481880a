//! Runs member tables over simulated links, one event at a time. All clocks are exact.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use bytes::Bytes;
use rand_chacha::ChaCha8Rng;
use reknit::internals::model::{
    Address, Instant, Member, MemberState, Mode, NodeId, Now, ProtocolRange, WallTime,
};
use reknit::internals::protocol::Message;
use reknit::internals::protocol::membership::Membership;
use reknit::internals::protocol::outbox::{Action, Event, Outbox};
use reknit::internals::protocol::timing::Timing;
use reknit::internals::protocol::wire::codec::{self, Assembler};
use reknit::internals::protocol::wire::message::{Gossip, MemberTable, Ping, Pong};
use reknit::internals::storage::memory::{Memory, Tables};
use reknit::internals::storage::{Batch, Storage, rows};

use crate::event_loop::{EventLoop, NextEvent};
use crate::links::SimLinks;
use crate::random;
use crate::scenario::{Draw, NetworkModel};

/// The wall clock at the beginning.
const START: WallTime = WallTime(1_767_225_600_000);

/// A network without faults other than loss.
pub fn network(loss: f64) -> NetworkModel {
    let delay = Draw::Each(Duration::from_millis(1)..=Duration::from_millis(20));
    NetworkModel { delay, loss, duplicate: 0.0, corrupt: 0.0, tail: 0.0, burst: 1, bandwidth: None }
}

/// The configuration of one member.
#[derive(Clone, Debug)]
pub struct MemberSetup {
    /// Its name. Two members with the same name are in conflict.
    pub id: NodeId,
    /// Its address. Of several members with the same address, messages reach the running one.
    pub address: Address,
    /// Its seed nodes.
    pub seeds: Vec<Address>,
    /// Digest of its conflict policies.
    pub policies: u64,
    /// Its protocol versions.
    pub protocol: ProtocolRange,
}

impl MemberSetup {
    /// A member with default settings and an address that is derived from its name.
    pub fn new(name: &str, seeds: Vec<Address>) -> MemberSetup {
        MemberSetup { id: id(name), address: address(name), seeds, policies: 0, protocol: codec::PROTOCOL }
    }
}

/// Configurations of `count` members `n0`, `n1`, …, with the first three as seed nodes.
pub fn setups(count: usize) -> Vec<MemberSetup> {
    let seeds: Vec<Address> = (0..count.min(3)).map(|node| address(&format!("n{node}"))).collect();
    (0..count).map(|node| MemberSetup::new(&format!("n{node}"), seeds.clone())).collect()
}

/// The node id of this name.
pub fn id(name: &str) -> NodeId {
    NodeId::new(name).expect("a plain name")
}

/// The address of the node with this name.
pub fn address(name: &str) -> Address {
    Address::new(&format!("{name}:7000")).expect("a plain host")
}

/// Member tables and the messages between them.
pub struct MembershipWorld {
    /// Virtual time.
    pub at: Duration,
    /// The links between the machines.
    pub links: SimLinks,
    /// Log events of all nodes: time, machine, event.
    pub log: Vec<(Duration, usize, Event)>,
    /// Number of sent messages and bytes.
    pub sent: (u64, u64),
    /// An update whose copies are counted.
    pub tracked: Option<TrackedFact>,
    machines: Vec<MemberMachine>,
    timing: Timing,
    seed: u64,
    /// The frames in transit, each after its sender and its receiver.
    events: EventLoop<(usize, usize, Bytes)>,
    wakeups: BTreeSet<(Duration, usize)>,
    numbers: u64,
}

/// An update of a membership record whose copies are counted.
#[derive(Clone, Debug)]
pub struct TrackedFact {
    /// The member.
    pub id: NodeId,
    /// Minimum boot count and incarnation of the record.
    pub since: (u64, u32),
    /// Number of copies that arrived at other nodes. Pings and pongs of the member itself do not count.
    pub copies: u64,
}

struct MemberMachine {
    setup: MemberSetup,
    table: Option<Membership>,
    disk: Tables,
    boot_count: u64,
    joined: Option<WallTime>,
    starts: u32,
    rng: ChaCha8Rng,
    out: Outbox,
    is_paused: bool,
    waiting: Vec<(usize, Bytes)>,
    assemblers: BTreeMap<usize, Assembler>,
    wakeup: Option<Duration>,
    store: Option<Memory>,
}

impl MembershipWorld {
    /// Creates a world in which no member runs yet.
    pub fn new(
        setups: Vec<MemberSetup>,
        network: &NetworkModel,
        timing: Timing,
        seed: u64,
    ) -> MembershipWorld {
        let names: Vec<String> = (0..setups.len()).map(|machine| format!("m{machine}")).collect();
        let machine = |setup: MemberSetup| MemberMachine {
            setup,
            table: None,
            disk: Tables::default(),
            boot_count: 0,
            joined: None,
            starts: 0,
            rng: random::stream(seed, "nobody"),
            out: Outbox::default(),
            is_paused: false,
            waiting: Vec::new(),
            assemblers: BTreeMap::new(),
            wakeup: None,
            store: None,
        };
        MembershipWorld {
            at: Duration::ZERO,
            links: SimLinks::new(network, &names, seed),
            log: Vec::new(),
            sent: (0, 0),
            tracked: None,
            machines: setups.into_iter().map(machine).collect(),
            timing,
            seed,
            events: EventLoop::new(),
            wakeups: BTreeSet::new(),
            numbers: 0,
        }
    }

    /// Creates a running cluster whose members know each other.
    pub fn acquainted(count: usize, network: &NetworkModel, timing: Timing, seed: u64) -> MembershipWorld {
        let mut world = MembershipWorld::new(setups(count), network, timing, seed);
        let member = |node: usize| {
            let name = format!("n{node}");
            Member {
                id: id(&name),
                address: address(&name),
                boot_count: 1,
                incarnation: 0,
                state: MemberState::Alive,
                joined: START,
                mode: Mode::Normal,
                down_ms: 0,
                quorum: Default::default(),
                origin: None,
                policies: 0,
                protocol: codec::PROTOCOL,
                placement: None,
            }
        };
        for node in 0..count {
            let mut store = Memory::default();
            let mut batch = Batch::default();
            for other in (0..count).filter(|other| *other != node) {
                let row = rows::MemberRow { member: member(other), last_seen: START, away: Duration::ZERO };
                rows::put_member(&mut batch, &row);
            }
            store.apply(batch).and_then(|()| store.persist()).expect("memory");
            world.machines[node].disk = store.power_loss();
            world.start(node);
        }
        world
    }

    /// Number of machines.
    pub fn len(&self) -> usize {
        self.machines.len()
    }

    /// Whether there are no machines.
    pub fn is_empty(&self) -> bool {
        self.machines.is_empty()
    }

    /// Changes the configuration of a machine that is off.
    pub fn set_up(&mut self, node: usize, setup: MemberSetup) {
        self.machines[node].setup = setup;
    }

    /// Starts a node with its existing disk.
    pub fn start(&mut self, node: usize) {
        let now = self.now();
        let machine = &mut self.machines[node];
        machine.starts += 1;
        machine.boot_count += 1;
        let joined = *machine.joined.get_or_insert(now.wall);
        let name = format!("member/{node}/start/{}", machine.starts);
        machine.rng = random::stream(self.seed, &name);
        let store = Memory::new(std::mem::take(&mut machine.disk));
        let MemberSetup { id, address, seeds, policies, protocol } = machine.setup.clone();
        let me = Member {
            id,
            address,
            boot_count: machine.boot_count,
            incarnation: 0,
            state: MemberState::Alive,
            joined,
            mode: Mode::Normal,
            down_ms: 0,
            quorum: Default::default(),
            origin: None,
            policies,
            protocol,
            placement: None,
        };
        let known = rows::members(&store).expect("memory");
        machine.store = Some(store);
        machine.table = Some(Membership::load(me, known, seeds, self.timing.clone(), now, &mut machine.rng));
        machine.is_paused = false;
        self.turn(node, |_, _, _| {});
    }

    /// Powers a node off.
    pub fn crash(&mut self, node: usize) {
        let machine = &mut self.machines[node];
        machine.table = None;
        machine.waiting.clear();
        machine.assemblers.clear();
        if let Some(store) = machine.store.take() {
            machine.disk = store.power_loss();
        }
        self.set_wakeup(node, None);
    }

    /// Erases the disk of a node that is off.
    pub fn wipe(&mut self, node: usize) {
        let machine = &mut self.machines[node];
        (machine.disk, machine.boot_count, machine.joined) = (Tables::default(), 0, None);
    }

    /// Copies the disk of a machine, including its identity, to another one that is off.
    pub fn clone_disk(&mut self, from: usize, to: usize) {
        let source = &self.machines[from];
        let disk = source.store.as_ref().map_or(&source.disk, Memory::tables).clone();
        let (boot_count, joined) = (source.boot_count, source.joined);
        let target = &mut self.machines[to];
        (target.disk, target.boot_count, target.joined) = (disk, boot_count, joined);
    }

    /// Suspends a process.
    pub fn pause(&mut self, node: usize) {
        self.machines[node].is_paused = true;
    }

    /// Resumes a process. Due timers fire first and messages follow, as in the driver.
    pub fn resume(&mut self, node: usize) {
        self.machines[node].is_paused = false;
        self.turn(node, |_, _, _| {});
        for (from, frame) in std::mem::take(&mut self.machines[node].waiting) {
            self.receive(from, node, frame);
        }
    }

    /// Calls `act` with the table of a running node, as one of its turns.
    pub fn with(&mut self, node: usize, act: impl FnOnce(&mut Membership, Now, &mut Outbox)) {
        self.turn(node, act);
    }

    /// Runs for this time.
    pub fn run(&mut self, time: Duration) {
        let until = self.at + time;
        self.run_until(until, |_| false);
    }

    /// Runs until a condition holds, which is checked after every event. Returns whether it held in time.
    pub fn run_until(&mut self, until: Duration, mut holds: impl FnMut(&MembershipWorld) -> bool) -> bool {
        if holds(self) {
            return true;
        }
        while let Some((at, event)) = self.events.next(self.wakeups.first().copied(), until) {
            self.at = self.at.max(at);
            match event {
                NextEvent::FrameArrives((from, to, frame)) => {
                    if self.links.arrives(from, to) {
                        self.receive(from, to, frame);
                    }
                }
                NextEvent::MachineActs(node) => self.turn(node, |_, _, _| {}),
            }
            if holds(self) {
                return true;
            }
        }
        self.at = until;
        holds(self)
    }

    /// The state of the member `id` in the table of a running node.
    pub fn state(&self, node: usize, id: &NodeId) -> Option<MemberState> {
        self.machines[node].table.as_ref()?.member(id).map(|member| member.state)
    }

    /// The table of a running node.
    pub fn table(&self, node: usize) -> Option<&Membership> {
        self.machines[node].table.as_ref()
    }

    /// Whether the alive members in every running table are exactly the running nodes.
    pub fn agrees(&self) -> bool {
        let up: BTreeSet<&NodeId> = self.running().map(|table| &table.me().id).collect();
        self.running().all(|table| {
            let alive =
                table.others().filter(|other| other.state == MemberState::Alive).map(|other| &other.id);
            let alive: BTreeSet<&NodeId> = alive.chain([&table.me().id]).collect();
            alive == up
        })
    }

    /// The tables of all running nodes.
    pub fn running(&self) -> impl Iterator<Item = &Membership> {
        self.machines.iter().filter_map(|machine| machine.table.as_ref())
    }

    /// Number of log events with this name.
    pub fn logged(&self, name: &str) -> usize {
        self.log.iter().filter(|(_, _, event)| event.name == name).count()
    }

    fn now(&self) -> Now {
        Now { mono: Instant(self.at), wall: START.after(self.at) }
    }

    fn receive(&mut self, from: usize, to: usize, frame: Bytes) {
        let machine = &mut self.machines[to];
        if machine.table.is_none() {
            return;
        }
        if machine.is_paused {
            machine.waiting.push((from, frame));
            return;
        }
        let Ok(Some(message)) = machine.assemblers.entry(from).or_default().push(frame) else { return };
        let from = self.machines[from].setup.id.clone();
        if let Some(tracked) = &mut self.tracked {
            tracked.note(&from, &message);
        }
        self.turn(to, move |table, now, out| react(table, now, &from, message, out));
    }

    fn turn(&mut self, node: usize, act: impl FnOnce(&mut Membership, Now, &mut Outbox)) {
        let now = self.now();
        let machine = &mut self.machines[node];
        if machine.is_paused {
            self.set_wakeup(node, None);
            return;
        }
        let Some(table) = &mut machine.table else { return };
        tick(table, now, &mut machine.rng, &mut machine.out);
        act(table, now, &mut machine.out);
        tick(table, now, &mut machine.rng, &mut machine.out);
        table.take_met();
        let mut batch = Batch::default();
        if table.save(&mut batch) {
            machine.boot_count = table.me().boot_count;
            machine.joined = Some(table.me().joined);
        }
        if !batch.is_empty() {
            let store = machine.store.as_mut().expect("it runs");
            store.apply(batch).and_then(|()| store.persist()).expect("memory");
        }
        let wakeup = table.next_wakeup().map(|at| at.0);
        let addresses = |table: &Membership, id: &NodeId| table.address(id).cloned();
        let mut sends = Vec::new();
        for action in machine.out.take() {
            match action {
                Action::Send(to, message) => {
                    sends.extend(addresses(table, &to).map(|address| (address, message)));
                }
                Action::SendTo(address, message) => sends.push((address, message)),
                Action::Event(event) => self.log.push((self.at, node, event)),
                Action::Reply(..) | Action::Stop => {}
            }
        }
        self.set_wakeup(node, wakeup);
        for (address, message) in sends {
            self.send(node, &address, &message);
        }
    }

    fn send(&mut self, from: usize, to: &Address, message: &Message) {
        self.numbers += 1;
        let frames = codec::encode(message, self.numbers).expect("within the limit");
        self.sent.0 += 1;
        self.sent.1 += frames.iter().map(|frame| frame.len() as u64).sum::<u64>();
        let is_there = |machine: &MemberMachine| machine.setup.address == *to;
        let to = self.machines.iter().position(|machine| is_there(machine) && machine.table.is_some());
        let Some(to) = to else { return };
        for frame in frames {
            for arrival in self.links.transmit(self.at, from, to, frame).into_iter().flatten() {
                self.events.send(arrival.at, (from, to, arrival.frame));
            }
        }
    }

    fn set_wakeup(&mut self, node: usize, at: Option<Duration>) {
        let old = std::mem::replace(&mut self.machines[node].wakeup, at);
        if let Some(old) = old {
            self.wakeups.remove(&(old, node));
        }
        if let Some(at) = at {
            self.wakeups.insert((at, node));
        }
    }
}

impl TrackedFact {
    fn note(&mut self, from: &NodeId, message: &Message) {
        let is_it =
            |member: &&Member| member.id == self.id && (member.boot_count, member.incarnation) >= self.since;
        let copies = match message {
            Message::Ping(Ping { rumours, .. }) | Message::Pong(Pong { rumours, .. }) if *from != self.id => {
                rumours.iter().filter(is_it).count()
            }
            Message::Gossip(Gossip { rumours, .. }) => rumours.iter().filter(is_it).count(),
            Message::MemberTable(MemberTable { members, .. }) => members.iter().filter(is_it).count(),
            _ => 0,
        };
        self.copies += copies as u64;
    }
}

fn tick(table: &mut Membership, now: Now, rng: &mut ChaCha8Rng, out: &mut Outbox) {
    if table.next_wakeup().is_some_and(|at| at <= now.mono) {
        table.on_tick(now, 0, rng, out);
    }
}

fn react(table: &mut Membership, now: Now, from: &NodeId, message: Message, out: &mut Outbox) {
    match message {
        Message::MemberTable(theirs) => table.on_member_table(now, from, theirs, 0, out),
        Message::Ping(ping) => table.on_ping(now, from, ping, 0, out),
        Message::Pong(pong) => table.on_pong(now, from, pong, 0, out),
        Message::Gossip(gossip) => table.on_gossip(now, from, gossip, 0, out),
        Message::ProbeRequest(request) => table.on_probe_request(now, from, request, 0, out),
        Message::ProbeReport(report) => table.on_probe_report(now, from, &report, out),
        Message::Refuse(refuse) => table.on_refused(from, &refuse.reason, out),
        other => panic!("a member table does not send {}", codec::name(&other)),
    }
}
