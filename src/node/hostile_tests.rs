//! Peers that send arbitrary messages. The node must not panic, loop, or answer a client twice.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use proptest::collection::vec;
use proptest::option;
use proptest::prelude::*;
use proptest::sample::select;

use super::{Input, Node, Output, Settings};
use crate::model::collection::{CollectionKind, LIFE};
use crate::model::{
    Ack, Address, ClusterLevel, Condition, Dot, Entry, Instant, Key, Member, MemberState, Mode, NodeId, Now,
    Origin, Refusal, Reply, Request, RequestId, Stamp, Version, WallTime,
};
use crate::model::{DotSet, LogPosition};
use crate::protocol::Message;
use crate::protocol::completeness::Testimony;
use crate::protocol::gc::dot_digest::DotDigest;
use crate::protocol::wire::codec;
use crate::protocol::wire::message::{
    Data, Gossip, Handshake, MemberTable, NoticeBatch, NoticeReceipt, OfferNote, Ping, Pong, Pull, Push,
    StepEnd, StepPart,
};
use crate::protocol::wire::tenth_level;
use crate::storage::memory::{Memory, Tables};
use crate::testing::arbitrary;
use crate::testing::transcript::disk_at;

/// Maximum number of outputs that a node may send in one turn of this test.
const OUTPUTS_MAX: usize = 64;

/// One event of the test.
#[derive(Clone, Debug)]
enum Happens {
    /// If the flag is `true`, the message gets the current handshake id and request ids, so that the node accepts it.
    Message(NodeId, Message, bool),
    Request(Request),
    Passes(Duration),
    /// The wall clock jumps to this time.
    Jumps(u64),
    Restarts,
}

fn happens() -> impl Strategy<Value = Happens> {
    let message = prop_oneof![6 => arbitrary::message().boxed(), 1 => later_message().boxed()];
    let message = (arbitrary::node_id(), message, any::<bool>());
    prop_oneof![
        12 => message.prop_map(|(from, message, fits)| Happens::Message(from, message, fits)),
        4 => request().prop_map(Happens::Request),
        4 => select(vec![0, 1, 60, 600, 3000, 40_000]).prop_map(|millis| Happens::Passes(Duration::from_millis(millis))),
        1 => select(vec![0, 900_000, 1_100_000, u64::MAX]).prop_map(Happens::Jumps),
        1 => Just(Happens::Restarts),
    ]
}

/// Rows of collections, offers and notices.
fn later_message() -> impl Strategy<Value = Message> {
    use CollectionKind::{Hash, List, Set, SortedSet, Stream};
    let tag = select(vec![Hash.tag(), Set.tag(), SortedSet.tag(), List.tag(), Stream.tag(), LIFE]);
    let row = (arbitrary::entry(), tag, select(vec![0, 1, 8, 16, 24]))
        .prop_map(|(entry, tag, bytes)| Entry { key: entry.key.row(tag, &vec![7; bytes]), ..entry });
    let number = || select(vec![0, 1, 2, u64::MAX]);
    prop_oneof![
        4 => vec(row, 1..4).prop_map(|entries| Message::Push(Push { entries })),
        1 => (number(), number(), option::of(number())).prop_map(|(boot_count, number, confirms)| {
            Message::RankedOffer(Box::new(OfferNote { boot_count, number, offer: None, confirms }), Default::default())
        }),
        1 => (number(), number(), number()).prop_map(|(run, confirmed, first)| {
            Message::NoticeBatch(NoticeBatch { run, confirmed, first, notices: Vec::new() })
        }),
        1 => (number(), number()).prop_map(|(run, next)| Message::NoticeReceipt(NoticeReceipt { run, next })),
    ]
}

fn request() -> impl Strategy<Value = Request> {
    let ack = prop_oneof![Just(Ack::Local), (0_u16..4).prop_map(Ack::Nodes), Just(Ack::Majority)];
    let timeout = select(vec![Duration::ZERO, Duration::from_millis(500), Duration::MAX]);
    let ttl = option::of(select(vec![Duration::ZERO, Duration::from_secs(1), Duration::MAX]));
    let condition = select(vec![Condition::None, Condition::Exists, Condition::Absent]);
    let write = (arbitrary::key(), ack, timeout, ttl, condition);
    prop_oneof![
        8 => (write, any::<bool>()).prop_map(|((key, ack, timeout, ttl, condition), is_put)| {
            if !is_put {
                return Request::Delete { key, condition, ack, timeout };
            }
            let (value, content_type) = ("v".into(), "text/plain".into());
            Request::Put { key, value, content_type, ttl, condition, ack, timeout }
        }),
        2 => arbitrary::key().prop_map(|key: Key| Request::Get { key }),
        1 => Just(Request::Members),
        1 => Just(Request::Status),
        1 => Just(Request::Join { address: Address::new("c:7000").expect("an address") }),
        1 => arbitrary::node_id().prop_map(|id| Request::Remove { id, force: false }),
    ]
}

struct Play {
    level: ClusterLevel,
    node: Option<Node<Memory>>,
    starts: u8,
    mono: Instant,
    /// The wall clock's reading at monotonic time 0.
    wall: u64,
    /// The last pull that the node sent to each peer.
    pulls: BTreeMap<NodeId, u64>,
    /// The handshake ids of the node and of each peer, as last sent.
    handshake_ids: (u64, BTreeMap<NodeId, u64>),
    /// The nonces of the last pings.
    nonces: BTreeMap<NodeId, u64>,
    requests: u64,
    waiting: BTreeSet<RequestId>,
}

impl Play {
    fn new(level: ClusterLevel) -> Play {
        let mut play = Play {
            level,
            node: None,
            starts: 0,
            mono: Instant(Duration::from_secs(1)),
            wall: 999_000,
            pulls: BTreeMap::new(),
            handshake_ids: (0, BTreeMap::new()),
            nonces: BTreeMap::new(),
            requests: 0,
            waiting: BTreeSet::new(),
        };
        play.open(disk_at(level));
        play
    }

    fn open(&mut self, tables: Tables) {
        self.starts = self.starts.wrapping_add(1);
        let id = NodeId::new("a").expect("a letter is a node id");
        let address = |name| Address::new(name).expect("an address");
        let mut settings = Settings::new(id, address("a:7000"), vec![address("b:7000")]);
        settings.level_max = self.level;
        let node = Node::open(Memory::new(tables), settings, [self.starts; 32], self.now());
        self.node = Some(node.expect("a memory disk does not break"));
        self.waiting.clear();
        self.turn(None);
    }

    fn now(&self) -> Now {
        let passed = u64::try_from(self.mono.0.as_millis()).expect("a test is short");
        Now { mono: self.mono, wall: WallTime(self.wall.saturating_add(passed)) }
    }

    fn step(&mut self, happens: Happens) {
        match happens {
            Happens::Message(from, mut message, fits) => {
                self.lift(&mut message);
                if fits {
                    self.fit(&from, &mut message);
                }
                if let Message::Handshake(Handshake { handshake_id, .. })
                | Message::LeveledHandshake(Handshake { handshake_id, .. }, _) = &message
                {
                    self.handshake_ids.1.insert(from.clone(), *handshake_id);
                }
                let message = if fits { self.within(&from, message) } else { message };
                self.turn(Some(Input::Message { from, message }));
            }
            Happens::Request(request) => {
                self.requests += 1;
                let id = RequestId(self.requests);
                self.waiting.insert(id);
                self.turn(Some(Input::Request { id, request }));
            }
            Happens::Passes(time) => self.pass(time),
            Happens::Jumps(wall) => self.wall = wall,
            Happens::Restarts => {
                let node = self.node.take().expect("the node runs");
                self.open(node.into_store().power_loss());
            }
        }
    }

    fn pass(&mut self, time: Duration) {
        let end = self.mono + time;
        while let Some(at) = self.node.as_ref().and_then(Node::next_wakeup).filter(|at| *at <= end) {
            self.mono = at;
            self.turn(None);
        }
        self.mono = end;
    }

    /// Turns a message of the first level into one of the node's level.
    fn lift(&self, message: &mut Message) {
        match message {
            Message::Handshake(told) => {
                *message = tenth_level::lowered(
                    Message::LeveledHandshake(
                        told.clone(),
                        crate::protocol::wire::message::StoredMarks::of_level(self.level.number()),
                    ),
                    self.level,
                );
            }
            Message::MemberTable(MemberTable { members, .. })
            | Message::Ping(Ping { rumours: members, .. })
            | Message::Pong(Pong { rumours: members, .. })
            | Message::Gossip(Gossip { rumours: members, .. }) => {
                for member in members {
                    member.protocol = self.level.up_to(self.level);
                }
            }
            _ => {}
        }
    }

    /// Opens a handshake with `b`, so that its data counts from the start.
    fn meet_b(&mut self) {
        let b = NodeId::new("b").expect("a letter is a node id");
        for message in
            [Message::MemberTable(MemberTable { members: vec![member(&b)], answer: false }), meet()]
        {
            self.step(Happens::Message(b.clone(), message, true));
        }
        assert!(self.pulls.contains_key(&b), "no data flows at level {}", self.level);
    }

    /// Inserts the ids that make the node accept a message.
    fn fit(&self, from: &NodeId, message: &mut Message) {
        match message {
            Message::Step(StepPart { request, .. }) | Message::StepEnd(StepEnd { request, .. }) => {
                *request = self.pulls.get(from).copied().unwrap_or_default();
            }
            Message::Pong(Pong { nonce, .. }) => *nonce = self.nonces.get(from).copied().unwrap_or_default(),
            Message::MemberTable(MemberTable { members, .. }) => {
                if let Some(first) = members.first_mut() {
                    first.id = from.clone();
                }
            }
            _ => {}
        }
    }

    /// Wraps data in the current handshake, if there is one.
    fn within(&self, from: &NodeId, message: Message) -> Message {
        if !message.needs_handshake() {
            return message;
        }
        let theirs = self.handshake_ids.1.get(from).copied().unwrap_or_default();
        let data =
            Data { handshake: self.handshake_ids.0.wrapping_add(theirs), quorum: 0, data: Box::new(message) };
        tenth_level::lowered(Message::TestifiedData(data, Testimony::default()), self.level)
    }

    fn turn(&mut self, input: Option<Input>) {
        let now = self.now();
        let node = self.node.as_mut().expect("the node runs");
        for input in [Input::Tick].into_iter().chain(input) {
            node.handle(now, input).expect("a memory disk does not break");
        }
        if node.next_wakeup().is_some_and(|at| at <= now.mono) {
            node.handle(now, Input::Tick).expect("a memory disk does not break");
        }
        let flushed = node.flush(now).expect("a memory disk does not break");
        assert!(node.next_wakeup().is_none_or(|at| at > now.mono), "a timer is left in the past");
        assert!(!node.store().is_dirty(), "outputs leave before what they speak of is durable");
        assert!(flushed.outputs.len() <= OUTPUTS_MAX, "{} outputs in one turn", flushed.outputs.len());
        for output in flushed.outputs {
            self.carry_out(output);
        }
    }

    fn carry_out(&mut self, output: Output) {
        match output {
            Output::Send { to, message } => {
                codec::encode(&message, 1).expect("what a node says fits the wire");
                let to = NodeId::new(to.as_str().split(':').next().expect("a host")).expect("a node id");
                let message = match message {
                    Message::Data(Data { data, .. }) | Message::TestifiedData(Data { data, .. }, _) => *data,
                    message => message,
                };
                match message {
                    Message::Handshake(Handshake { handshake_id, .. })
                    | Message::LeveledHandshake(Handshake { handshake_id, .. }, _) => {
                        self.handshake_ids.0 = handshake_id
                    }
                    Message::Pull(Pull { request, .. }) => drop(self.pulls.insert(to, request)),
                    Message::Ping(Ping { nonce, .. }) => drop(self.nonces.insert(to, nonce)),
                    _ => {}
                }
            }
            Output::Reply { id, reply } => {
                assert!(self.waiting.remove(&id), "one reply per request, and {id} has its own: {reply:?}");
                assert!(!matches!(reply, Reply::Refused(Refusal::Corrupt)), "nothing rots here");
            }
            Output::Event(_) | Output::Stop => {}
        }
    }
}

proptest! {
    #![proptest_config(crate::testing::cases::of_property(1000))]

    #[test]
    fn a_node_survives_arbitrary_messages(case in vec(happens(), 1..60), has_met: bool) {
        for level in [ClusterLevel::OLDEST, ClusterLevel::LATEST] {
            let mut play = Play::new(level);
            if has_met {
                play.meet_b();
            }

            for happens in &case {
                play.step(happens.clone());
            }
        }
    }
}

#[test]
fn a_version_with_an_invalid_sequence_number_is_dropped() {
    for seq in [0, Dot::SEQ_MAX + 1, u64::MAX] {
        let mut play = Play::new(ClusterLevel::OLDEST);
        let b = NodeId::new("b").expect("a letter is a node id");
        let key = Key::from_path("k").expect("a test's key");
        let none = Version { dot: Dot { origin: Origin(1), seq }, ..second_version() };
        let push = Message::Push(Push { entries: vec![Entry { key, version: none }] });
        for message in
            [Message::MemberTable(MemberTable { members: vec![member(&b)], answer: false }), meet(), push]
        {
            let message = play.within(&b, message);
            play.turn(Some(Input::Message { from: b.clone(), message }));
        }

        play.pass(Duration::from_secs(5));
    }
}

#[test]
fn a_node_under_constant_load_still_pulls_missed_writes() {
    let mut play = Play::new(ClusterLevel::OLDEST);
    let b = NodeId::new("b").expect("a letter is a node id");
    let key = Key::from_path("k").expect("a test's key");
    let says = |play: &mut Play, mut message: Message| {
        play.lift(&mut message);
        let message = play.within(&b, message);
        play.turn(Some(Input::Message { from: b.clone(), message }));
        play.pulls.remove(&b)
    };
    says(&mut play, Message::MemberTable(MemberTable { members: vec![member(&b)], answer: false }));
    let request = says(&mut play, meet()).expect("it asks whom it meets");
    let (position, seen) = (LogPosition::default(), Some(DotSet::default()));
    says(&mut play, Message::StepEnd(StepEnd { request, answer: 0, parts: 0, position, seen }));

    says(
        &mut play,
        Message::Push(Push { entries: vec![Entry { key: key.clone(), version: second_version() }] }),
    );
    let asks = (0..250).any(|_| {
        play.mono = play.mono + Duration::from_micros(400);
        play.step(Happens::Request(Request::Get { key: key.clone() }));
        play.pulls.contains_key(&b)
    });

    assert!(asks, "a hole is asked for however close the turns follow each other");
}

#[test]
fn a_handshake_inside_a_message_with_data_is_dropped() {
    let mut play = Play::new(ClusterLevel::OLDEST);
    let b = NodeId::new("b").expect("a letter is a node id");
    let table = Message::MemberTable(MemberTable { members: vec![member(&b)], answer: false });
    for message in [table, meet()] {
        play.step(Happens::Message(b.clone(), message, false));
    }
    assert!(play.pulls.contains_key(&b), "the handshake is open");

    let message = Message::Data(Data { handshake: play.handshake_ids.0, quorum: 0, data: Box::new(meet()) });
    play.turn(Some(Input::Message { from: b, message }));

    let counters = play.node.expect("the node runs").cx.out.counters();
    assert!(counters.contains(&("messages_malformed", 1)), "{counters:?}");
}

/// The handshake of a peer without data, with id 0.
fn meet() -> Message {
    let nothing = || DotDigest::Whole(DotSet::default());
    let (boot_count, draws, handshake_id, membership_digest, policies) = (1, 0, 0, 0, 0);
    Message::Handshake(Handshake {
        boot_count,
        run: 1,
        draws,
        handshake_id,
        membership_digest,
        quorum: 0,
        policies,
        clock: Stamp::default(),
        has_unconfirmed: false,
        origin: None,
        seen: nothing(),
        collected: nothing(),
        answer: false,
        question: 0,
        owners: 0,
    })
}

fn member(id: &NodeId) -> Member {
    Member {
        id: id.clone(),
        address: Address::new(&format!("{id}:7000")).expect("an address"),
        boot_count: 1,
        incarnation: 0,
        state: MemberState::Alive,
        joined: WallTime(1_000_000),
        mode: Mode::Normal,
        down_ms: 0,
        quorum: Default::default(),
        origin: None,
        policies: 0,
        protocol: codec::PROTOCOL,
        placement: None,
    }
}

/// The second write of an origin whose first one is missing.
fn second_version() -> Version {
    Version {
        stamp: Stamp { millis: 1_000_000, counter: 1 },
        dot: Dot { origin: Origin(1), seq: 2 },
        author_joined: WallTime(1_000_000),
        causality: Default::default(),
        votes: 0,
        vote_winner: None,
        tombstone: true,
        expires_at: None,
        content_type: String::new(),
        value: bytes::Bytes::new(),
    }
}
