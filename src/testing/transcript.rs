//! Tests one node with a script. The transcript has each line of the script, followed by the outputs of the
//! node.
//!
//! The node is `a`. The script plays its peers `b`, `c` and `d`. Time starts at millisecond 1000 and stands
//! still, except for `after`. [`notation`](super::notation) describes versions and members.
//!
//! ```text
//! set probe 500ms | set read-only | set credit 1 | set oldest      before everything else
//! meet b c                          connects peers without new data; not shown
//! put k red [ack=2] [ttl=10s] [timeout=1s], delete k, get k [ack=2], wait 1, status, leave
//! after 500ms                       fires timers; each output shows its millisecond
//! b: table [answer] [member…]       b's own record is included, as b/1.0 by default
//! b: ping [ahead] [member…]         with the digest of a's `seen`, or with another one
//! b: pong [member…]
//! b: meet [seen a1..3 b1] [collected a1..2]    b's handshake; later data uses its id
//! b: push VERSION, VERSION          also: b: durable a1..3 b1
//! b: pull [a1..3 b1] [credit 100]   what b has seen; goes on where a's last step ended
//! b: step 0 part 0 VERSION, VERSION
//! b: step-end 0 parts 1 [seen b1..2]   the last step says what b has seen; `empty`: b has no data
//! b: ask 1 k b1 a1                  also: b: answer [a1], to a's last question
//! b: read-tell [outside]            b lacks the key of a's last read, and is outside the quorum
//! b: refuse REASON
//! b: again                          repeats b's last message
//! restart | wipe                    power loss between two turns, on the same or an empty disk
//! ```

use std::collections::BTreeMap;
use std::fmt::Write;
use std::time::Duration;

use super::notation::{
    Names, WALL_AT_ZERO, address, duration, id, key, number, records, request, show_members, words,
};
use crate::model::{
    ClusterLevel, Instant, LogPosition, Mode, Now, Policies, Policy, Reply, Request, RequestId, Stamp, Status,
};
use crate::node::settings::CollisionRule;
use crate::node::{Input, Node, Output, Settings};
use crate::protocol::Message;
use crate::protocol::completeness::Testimony;
use crate::protocol::gc::dot_digest::DotDigest;
use crate::protocol::wire::message::{
    Data, Durable, GcWatermarks, Gossip, Handshake, MemberTable, Ping, Pong, ProbeReport, ProbeRequest, Pull,
    Push, ReadReply, Refuse, Repair, ResyncCheck, ResyncVerdicts, Selection, StepEnd, StepPart, VoteReply,
    VoteRequest,
};
use crate::storage::format::{self, Format};
use crate::storage::memory::{Memory, Tables};
use crate::storage::{Batch, Storage};

/// The millisecond at which a script starts.
const START: Duration = Duration::from_millis(1000);
/// A timer that never fires during a script.
const NEVER: Duration = Duration::from_secs(1_000_000);

/// Runs a script on a new node and returns the transcript.
///
/// # Panics
/// Panics if a line is invalid, or if the node sets a timer in the past.
pub fn transcript(script: &str) -> String {
    transcript_at(ClusterLevel::OLDEST, script)
}

/// The transcript at the oldest cluster level. If a line has other outputs at the latest level, these follow.
#[cfg(test)]
pub(crate) fn at_both_levels(script: &str) -> String {
    let texts = [ClusterLevel::OLDEST, ClusterLevel::LATEST].map(|level| transcript_at(level, script));
    let lines = texts.each_ref().map(|text| Vec::from_iter(text.split_inclusive('\n')));
    let [first, latest] = lines.each_ref().map(|lines| lines.chunk_by(|_, next| next.starts_with(' ')));
    let mut text = String::new();
    for (first, latest) in first.zip(latest) {
        text += &first.concat();
        if first != latest {
            text += if latest.len() == 1 {
                "  at the latest level: nothing\n"
            } else {
                "  at the latest level:\n"
            };
            text.extend(latest[1..].iter().flat_map(|output| ["  ", output]));
        }
    }
    text
}

/// An empty disk on which a node starts at this level.
pub(crate) fn disk_at(level: ClusterLevel) -> Tables {
    let (mut disk, mut batch) = (Memory::new(Tables::default()), Batch::default());
    format::put(&mut batch, Format::of(level));
    disk.apply(batch).and_then(|()| disk.persist()).expect("a memory disk does not break");
    disk.power_loss()
}

/// Like [`transcript`], with the node and its peers at this level.
pub(crate) fn transcript_at(level: ClusterLevel, script: &str) -> String {
    let mut lines = script.lines().map(str::trim).filter(|line| !line.is_empty()).peekable();
    let mut settings = Settings::new(id("a"), address("a"), Vec::new());
    settings.level_max = level;
    settings.timing.probe_interval = NEVER;
    settings.timing.gossip_interval_min = NEVER;
    settings.timing.gossip_interval_max = NEVER;
    settings.timing.sync_interval = NEVER;
    settings.timing.catchup_interval = NEVER;
    settings.timing.throttle_delay = Duration::ZERO;
    settings.bootstrap_window = Duration::ZERO;
    let mut text = String::new();
    while let Some(line) = lines.next_if(|line| line.starts_with("set ")) {
        configure(&mut settings, line);
        writeln!(text, "{line}").expect("a string takes any text");
    }
    let mut play = Play::new(settings, text);
    for line in lines {
        play.line(line);
    }
    play.text
}

fn configure(settings: &mut Settings, line: &str) {
    match words(line)[1..] {
        ["read-only"] => settings.mode = Mode::ReadOnly,
        ["probe", interval] => settings.timing.probe_interval = duration(interval),
        ["oldest"] => settings.collision = CollisionRule::Oldest,
        ["credit", bytes] => settings.stream_credit = number(bytes),
        ["siblings", prefix] => {
            let rule = (prefix.as_bytes().to_vec(), Policy::Siblings);
            settings.policies = Policies::new([rule]).expect("one rule is a table");
        }
        _ => panic!("no setting: {line}"),
    }
}

struct Play {
    settings: Settings,
    /// `None` only during a restart.
    node: Option<Node<Memory>>,
    starts: u8,
    now: Instant,
    requests: u64,
    origins: Names,
    peers: BTreeMap<String, PeerIds>,
    text: String,
    is_silent: bool,
}

/// The handshake id of all peers.
const HANDSHAKE_ID: u64 = 7;

/// The state of a peer.
#[derive(Default)]
struct PeerIds {
    /// The handshake id that the node last sent to this peer.
    handshake_id: u64,
    testimony: Testimony,
    /// The nonce of the node's last ping to this peer.
    nonce: u64,
    /// The number of the node's last vote request or read request to this peer.
    poll: u64,
    /// The number of this peer's last pull.
    taking: u64,
    /// How far this peer has read the change log of node `a`.
    position: Option<LogPosition>,
    /// The number of the last pull that node `a` sent to this peer.
    giving: u64,
    /// Number of steps that this peer has sent.
    steps: u64,
    last: Option<Message>,
}

impl Play {
    fn new(settings: Settings, text: String) -> Play {
        let mut play = Play {
            settings,
            node: None,
            starts: 0,
            now: Instant(START),
            requests: 0,
            origins: Names::default(),
            peers: BTreeMap::new(),
            text,
            is_silent: false,
        };
        play.open(disk_at(play.settings.level_max));
        play
    }

    fn open(&mut self, tables: Tables) {
        self.starts += 1;
        let (settings, rng) = (self.settings.clone(), [self.starts; 32]);
        let node = Node::open(Memory::new(tables), settings, rng, self.time());
        self.node = Some(node.expect("a memory disk does not break"));
        self.turn(None);
    }

    fn line(&mut self, line: &str) {
        writeln!(self.text, "{line}").expect("a string takes any text");
        if let Some((peer, said)) = line.split_once(": ") {
            let message = self.message(peer, said);
            self.hear(peer, message);
            return;
        }
        match words(line)[..] {
            ["meet", ref peers @ ..] => self.meet(peers),
            ["after", time] => self.pass(duration(time)),
            ["restart"] => {
                let node = self.node.take().expect("the node runs");
                self.open(node.into_store().power_loss());
            }
            ["wipe"] => self.open(disk_at(self.settings.level_max)),
            _ => {
                let request = request(line, &mut self.origins);
                let id = RequestId(self.requests);
                self.requests += 1;
                self.turn(Some(Input::Request { id, request }));
            }
        }
    }

    /// Connects peers that have no new data.
    fn meet(&mut self, peers: &[&str]) {
        self.is_silent = true;
        for peer in peers {
            for said in ["table", "meet", "step-end 0 parts 0 seen"] {
                let message = self.message(peer, said);
                self.hear(peer, message);
            }
        }
        self.is_silent = false;
    }

    /// Advances the time from timer to timer.
    fn pass(&mut self, time: Duration) {
        let end = self.now + time;
        while let Some(at) = self.node().next_wakeup().filter(|at| *at <= end) {
            self.now = at;
            self.turn(None);
        }
        self.now = end;
    }

    fn hear(&mut self, peer: &str, message: Message) {
        let known = self.peers.entry(peer.into()).or_default();
        known.last = Some(message.clone());
        let message = if message.needs_handshake() {
            let handshake = known.handshake_id.wrapping_add(HANDSHAKE_ID);
            Message::TestifiedData(Data { handshake, quorum: 0, data: Box::new(message) }, known.testimony)
        } else {
            message
        };
        self.turn(Some(Input::Message { from: id(peer), message }));
    }

    /// Runs one turn, as the driver does.
    fn turn(&mut self, input: Option<Input>) {
        let now = self.time();
        let is_timer = input.is_none();
        let node = self.node.as_mut().expect("the node runs");
        for input in [Input::Tick].into_iter().chain(input) {
            node.handle(now, input).expect("a memory disk does not break");
        }
        if node.next_wakeup().is_some_and(|at| at <= now.mono) {
            node.handle(now, Input::Tick).expect("a memory disk does not break");
        }
        let flushed = node.flush(now).expect("a memory disk does not break");
        assert!(node.next_wakeup().is_none_or(|at| at > now.mono), "every timer that was due has fired");
        for output in flushed.outputs {
            let said = self.show(output);
            if !self.is_silent {
                let at = if is_timer { format!("{} ", now.mono.0.as_millis()) } else { String::new() };
                writeln!(self.text, "  {at}{said}").expect("a string takes any text");
            }
        }
    }

    fn node(&self) -> &Node<Memory> {
        self.node.as_ref().expect("the node runs")
    }

    fn time(&self) -> Now {
        Now { mono: self.now, wall: WALL_AT_ZERO.after(self.now.0) }
    }

    /// A handshake. The dots before the word `collected` are `seen`, those after it are the GC cut.
    fn handshake(&mut self, sets: &[&str]) -> Message {
        let collected_at = sets.iter().position(|word| *word == "collected").unwrap_or(sets.len());
        let (seen, collected) = sets.split_at(collected_at);
        let seen = self.origins.dots(seen.get(1..).unwrap_or_default());
        let collected = self.origins.dots(collected.get(1..).unwrap_or_default());
        let told = Handshake {
            boot_count: 1,
            run: 0,
            draws: 0,
            handshake_id: HANDSHAKE_ID,
            membership_digest: 0,
            quorum: 0,
            policies: self.settings.policies.digest(),
            clock: Stamp::default(),
            has_unconfirmed: false,
            origin: None,
            seen: DotDigest::Whole(seen),
            collected: DotDigest::Whole(collected),
            answer: false,
            question: 0,
            owners: 0,
        };
        Message::LeveledHandshake(
            told,
            crate::protocol::wire::message::StoredMarks::of_level(self.settings.level_max.number()),
        )
    }

    fn message(&mut self, peer: &str, said: &str) -> Message {
        let Status { seen_hash: own_digest, me, .. } = self.status();
        let records = |texts: &[&str]| records(&me, peer, texts);
        let known = self.peers.entry(peer.into()).or_default();
        let said_words = words(said);
        let (verb, rest) = (said_words[0], &said_words[1..]);
        match (verb, rest) {
            ("again", []) => known.last.clone().expect("it has said something"),
            ("table", ["answer", members @ ..]) => {
                Message::MemberTable(MemberTable { members: records(members), answer: true })
            }
            ("table", members) => {
                Message::MemberTable(MemberTable { members: records(members), answer: false })
            }
            ("ping", ["ahead", members @ ..]) => {
                Message::Ping(Ping { nonce: 7, seen: !own_digest, table: 0, rumours: records(members) })
            }
            ("ping", members) => {
                Message::Ping(Ping { nonce: 7, seen: own_digest, table: 0, rumours: records(members) })
            }
            ("pong", members) => Message::Pong(Pong {
                nonce: known.nonce,
                seen: own_digest,
                table: 0,
                rumours: records(members),
            }),
            ("meet", sets) => self.handshake(sets),
            ("push", versions) => Message::Push(Push { entries: self.origins.entries(versions) }),
            ("durable", dots) => Message::Durable(Durable { dots: self.origins.dots(dots) }),
            ("pull", [seen @ .., "credit", credit]) => {
                known.taking += 1;
                let seen = DotDigest::Whole(self.origins.dots(seen));
                let (request, position, credit) = (known.taking, known.position, number(credit));
                Message::Pull(Pull { request, seen, position, selection: Selection::All, credit })
            }
            ("pull", seen) => {
                known.taking += 1;
                let seen = DotDigest::Whole(self.origins.dots(seen));
                let (request, position, credit) = (known.taking, known.position, 1 << 20);
                Message::Pull(Pull { request, seen, position, selection: Selection::All, credit })
            }
            ("step", [step, "part", part, versions @ ..]) => {
                let (request, entries) = (known.giving, self.origins.entries(versions));
                Message::Step(StepPart { request, answer: number(step), part: number(part), entries })
            }
            ("step-end", [step, "parts", parts, cover @ ..]) => {
                let seen = cover.split_first().map(|(_, dots)| self.origins.dots(dots));
                known.steps += 1;
                let is_empty = cover == ["empty"];
                let position = match is_empty {
                    true => LogPosition { boot: 1, at: 0, end: 0 },
                    false => LogPosition { boot: 1, at: known.steps, end: 9 },
                };
                let (request, answer, parts) = (known.giving, number(step), number(parts));
                Message::StepEnd(StepEnd { request, answer, parts, position, seen })
            }
            ("ask", [poll, at, a, b]) => Message::VoteRequest(VoteRequest {
                poll: number(poll),
                key: key(at),
                pair: [a, b].map(|dot| self.origins.dot(dot)),
            }),
            ("read-tell", [] | ["outside"]) => {
                known.testimony.is_outside = said.ends_with("outside");
                Message::ReadReply(ReadReply { poll: known.poll, entries: Vec::new(), ahead: Vec::new() })
            }
            ("answer", []) => Message::VoteReply(VoteReply { poll: known.poll, first: None }),
            ("answer", [dot]) => {
                Message::VoteReply(VoteReply { poll: known.poll, first: Some(self.origins.dot(dot)) })
            }
            ("news", ["unreached", unreached, members @ ..]) => {
                Message::Gossip(Gossip { rumours: records(members), unreached: vec![id(unreached)] })
            }
            ("news", members) => Message::Gossip(Gossip { rumours: records(members), unreached: Vec::new() }),
            ("reach", [target]) => Message::ProbeRequest(ProbeRequest { nonce: 7, target: id(target) }),
            ("reached", [target, answered @ ..]) => {
                let answered = answered.is_empty();
                Message::ProbeReport(ProbeReport { nonce: known.nonce, target: id(target), answered })
            }
            ("refuse", reason) => Message::Refuse(Refuse { reason: reason.join(" ") }),
            _ => panic!("nobody can say: {said}"),
        }
    }

    fn status(&mut self) -> Status {
        let now = self.time();
        let node = self.node.as_mut().expect("the node runs");
        let input = Input::Request { id: RequestId(u64::MAX), request: Request::Status };
        node.handle(now, input).expect("a memory disk does not break");
        let flushed = node.flush(now).expect("a memory disk does not break");
        match &flushed.outputs[..] {
            [Output::Reply { reply: Reply::Status(status), .. }] => (**status).clone(),
            other => panic!("asked for its status, the node said {other:?}"),
        }
    }

    fn show(&mut self, output: Output) -> String {
        match output {
            Output::Send { to, message } => {
                let message = match message {
                    Message::Data(Data { data, .. }) | Message::TestifiedData(Data { data, .. }, _) => *data,
                    message => message,
                };
                let to = to.as_str().split(':').next().expect("an address has a host").to_owned();
                self.note(&to, &message);
                format!("send {to}: {}", self.show_message(message))
            }
            Output::Reply { id, reply } => format!("reply {id}: {}", self.show_reply(reply)),
            Output::Event(event) => format!("event {}: {}", event.name, event.text),
            Output::Stop => "stop".into(),
        }
    }

    /// Remembers the ids that the peer must repeat in its answer.
    fn note(&mut self, to: &str, message: &Message) {
        let peer = self.peers.entry(to.into()).or_default();
        match message {
            Message::Ping(Ping { nonce, .. }) => peer.nonce = *nonce,
            Message::Pull(Pull { request, .. }) | Message::KeyPull(Pull { request, .. }, _) => {
                peer.giving = *request
            }
            Message::StepEnd(StepEnd { position, .. }) => peer.position = Some(*position),
            Message::VoteRequest(VoteRequest { poll, .. }) => peer.poll = *poll,
            Message::ReadRequest(request) | Message::SparingReadRequest(request, _) => {
                peer.poll = request.poll
            }
            Message::Handshake(Handshake { handshake_id, .. })
            | Message::LeveledHandshake(Handshake { handshake_id, .. }, _) => {
                peer.handshake_id = *handshake_id
            }
            _ => {}
        }
    }

    fn show_message(&mut self, message: Message) -> String {
        let text = match message {
            Message::MemberTable(MemberTable { members, answer }) => {
                format!("table {}{}", if answer { "answer " } else { "" }, show_members(&members))
            }
            Message::Ping(Ping { rumours, .. }) => format!("ping {}", show_members(&rumours)),
            Message::Pong(Pong { rumours, .. }) => format!("pong {}", show_members(&rumours)),
            Message::Push(Push { entries }) => format!("push {}", self.origins.show_entries(&entries)),
            Message::Durable(Durable { dots }) => format!("durable {}", self.origins.show_dots(&dots)),
            Message::Pull(Pull { seen, position, .. }) | Message::KeyPull(Pull { seen, position, .. }, _) => {
                let after = position.map(|position| format!("after {} ", position.at)).unwrap_or_default();
                format!("pull {after}{}", self.origins.show_dots(seen.told()))
            }
            Message::Handshake(Handshake { seen, collected, .. })
            | Message::LeveledHandshake(Handshake { seen, collected, .. }, _) => {
                let (seen, collected) =
                    (self.show_set("seen", &seen), self.show_set("collected", &collected));
                format!("meet{seen}{collected}")
            }
            Message::DotsRequest(_) => "ask-dots".into(),
            Message::Dots(_) => "dots".into(),
            Message::GcWatermarksRequest(_) => "ask-horizons".into(),
            Message::GcWatermarks(GcWatermarks { chunks, .. }) => {
                format!("horizons of {} chunks", chunks.len())
            }
            Message::EvidenceRequest(_) => "ask-evidence".into(),
            Message::Evidence(part) => format!("evidence of {} keys", part.keys.len()),
            Message::ResyncCheck(ResyncCheck { held, .. }) => {
                let dots: Vec<String> = held.iter().map(|held| self.origins.show_dot(held.dot)).collect();
                format!("ask-held {}", dots.join(" "))
            }
            Message::ResyncVerdicts(ResyncVerdicts { fates, .. }) => format!("judged {fates:?}"),
            Message::Data(_) | Message::TestifiedData(_, _) => unreachable!("it was unwrapped"),
            Message::SyncOpen(_) => "sync-open".into(),
            Message::SyncEqual(_) => "sync-same".into(),
            Message::Sync(sync) => format!("sync-message {}", self.origins.show_entries(&sync.entries)),
            Message::ReadRequest(_) | Message::SparingReadRequest(..) => "read-ask".into(),
            Message::Reserve(..) => "reserve".into(),
            Message::ReservedWrite(..) => "reserved-write".into(),
            Message::ReservationReply(_, state) => format!("reservation {state:?}"),
            Message::ReadReply(ReadReply { entries, .. })
            | Message::NoCopyReply(ReadReply { entries, .. }) => {
                format!("read-tell {}", self.origins.show_entries(&entries))
            }
            Message::Repair(Repair { entries }) => format!("repair {}", self.origins.show_entries(&entries)),
            Message::Step(StepPart { answer, part, entries, .. }) => {
                format!("step {answer} part {part} {}", self.origins.show_entries(&entries))
            }
            Message::StepEnd(StepEnd { answer, parts, seen, .. })
            | Message::KeyStepEnd(StepEnd { answer, parts, seen, .. }, _) => {
                let seen = seen.map(|dots| format!(" seen {}", self.origins.show_dots(&dots)));
                format!("step-end {answer} parts {parts}{}", seen.unwrap_or_default())
            }
            Message::VoteRequest(VoteRequest { key, pair: [a, b], .. }) => {
                format!("ask {key} {} {}", self.origins.show_dot(a), self.origins.show_dot(b))
            }
            Message::VoteReply(VoteReply { first, .. }) | Message::ValueVote(VoteReply { first, .. }, _) => {
                format!("answer {}", first.map(|dot| self.origins.show_dot(dot)).unwrap_or_default())
            }
            Message::Refuse(Refuse { reason }) => format!("refuse {reason}"),
            Message::Gossip(Gossip { rumours, unreached }) => {
                let unreached: Vec<&str> = unreached.iter().map(|id| id.as_str()).collect();
                let who = if unreached.is_empty() {
                    String::new()
                } else {
                    format!("unreached {} ", unreached.join(" "))
                };
                format!("news {who}{}", show_members(&rumours))
            }
            Message::ProbeRequest(ProbeRequest { target, .. }) => format!("reach {target}"),
            Message::ProbeReport(ProbeReport { target, answered, .. }) => {
                format!("reached {target}{}", if answered { "" } else { " no" })
            }
            Message::VoteCount(count) => {
                let [winner, loser] =
                    [count.winner.dot, count.loser.dot].map(|dot| self.origins.show_dot(dot));
                format!("count {} {winner} over {loser}", count.key)
            }
            _ => format!("{message:?}"),
        };
        text.trim_end().to_owned()
    }

    fn show_set(&mut self, name: &str, set: &DotDigest) -> String {
        let dots = self.origins.show_dots(set.told());
        if dots.is_empty() { dots } else { format!(" {name} {dots}") }
    }

    fn show_reply(&mut self, reply: Reply) -> String {
        match reply {
            Reply::Written { id, acked } => {
                format!("ok {} on {acked}", self.origins.show_stamp(id.stamp, id.dot))
            }
            Reply::Value(None) => "absent".into(),
            Reply::Value(Some(version)) => {
                let value = String::from_utf8_lossy(&version.value);
                format!("{value} {}", self.origins.show_stamp(version.stamp, version.dot))
            }
            Reply::Siblings { live, token } => self.origins.show_siblings(&live, &token),
            Reply::Explained(decisions) => format!("explained by {} decisions", decisions.len()),
            Reply::Status(status) => {
                let high = Stamp {
                    millis: status.high_water.millis.saturating_sub(WALL_AT_ZERO.0),
                    ..status.high_water
                };
                let far = status.counters.iter().find(|(name, _)| *name == "stamps_far_ahead");
                let far = far.map(|(_, count)| format!(", {count} far ahead")).unwrap_or_default();
                format!("{} clock {high}, {} dots{far}", show_members(&[status.me]), status.dots_seen)
            }
            Reply::Refused(refusal) => format!("refused: {refusal}"),
            Reply::Synced(report) => {
                format!("synced {}, sent {}, took {}", report.ended, report.sent, report.took)
            }
            Reply::Members(_) | Reply::Done => "done".into(),
            Reply::Copies { members, .. } => format!("{members} copies"),
            Reply::Imported(imported) => format!("{imported:?}"),
            Reply::Records { .. }
            | Reply::Changes(_)
            | Reply::Count(_)
            | Reply::Applied(_)
            | Reply::StepRefused { .. }
            | Reply::Cursor(_)
            | Reply::CursorKept(_)
            | Reply::PlacementProblems(_)
            | Reply::Notices(_)
            | Reply::Offers(_)
            | Reply::Keeper(_)
            | Reply::RecentWrites(_)
            | Reply::Partitions(_) => {
                format!("{reply:?}")
            }
        }
    }
}
