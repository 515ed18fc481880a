//! The link layer of three nodes. The bytes choose their messages, their restarts and the fate of each packet. They also
//! rewrite packets, which then get a correct checksum.
//!
//! No packet may cause a panic. Until one is rewritten, each lane delivers its messages at most once and in order. After the
//! faults, each lane must deliver new messages again, in both directions.

use std::collections::BTreeMap;
use std::time::Duration;

use arbitrary::{Result, Unstructured};
use bytes::Bytes;
use reknit::internals::model::{Ack, Address, Condition, Instant, Key, NodeId, Request};
use reknit::internals::protocol::Message;
use reknit::internals::protocol::link::dialling::with_name;
use reknit::internals::protocol::link::{LinkFrame, Switch, close_frame, named_address};
use reknit::internals::protocol::wire::codec;
use reknit::internals::protocol::wire::message::{ForwardedRequest, Refuse};

const NODES: usize = 3;
/// Maximum number of operations per input.
const STEPS_MAX: usize = 64;
/// The time in which all lanes must work again. The longest pause between two probes is a minute.
const RECOVERY_SECONDS: u32 = 300;
const TURN: Duration = Duration::from_millis(50);

pub fn run(bytes: &[u8]) {
    let mut input = Unstructured::new(bytes);
    let mut wires = Wires::new(input.arbitrary().unwrap_or_default());
    wires.check_all_lanes();
    for _ in 0..STEPS_MAX {
        if input.is_empty() || wires.disturb(&mut input).is_err() {
            break;
        }
    }
    wires.isolated = None;
    wires.check_all_lanes();
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Lane {
    from: usize,
    to: usize,
    is_data: bool,
}

#[derive(Clone)]
struct Flight {
    from: usize,
    to: usize,
    frame: Bytes,
}

/// Switches on links that take one turn.
#[derive(Default)]
struct Wires {
    switches: Vec<Switch>,
    /// Whether node 1 has to relay between the two others.
    is_line: bool,
    isolated: Option<usize>,
    flights: Vec<Flight>,
    now: Instant,
    /// Counts messages and starts.
    count: u64,
    /// The number of the last message that each lane has delivered.
    delivered: BTreeMap<Lane, u64>,
    is_forged: bool,
}

impl Wires {
    fn new(is_line: bool) -> Wires {
        let mut wires = Wires { is_line, ..Wires::default() };
        wires.switches = (0..NODES).map(|node| wires.start(node, false)).collect();
        wires
    }

    fn start(&mut self, node: usize, is_metered: bool) -> Switch {
        self.count += 1;
        let mut switch = Switch::new(id(node), address(), is_metered, self.count << 24);
        switch.view(self.now);
        switch
    }

    /// Sends messages, as the protocols repeat theirs, until each lane has delivered one.
    fn check_all_lanes(&mut self) {
        let pairs = (0..NODES).flat_map(|from| [1, 2].map(|step| (from, (from + step) % NODES)));
        let mut silent: Vec<Lane> =
            pairs.flat_map(|(from, to)| [false, true].map(|is_data| Lane { from, to, is_data })).collect();
        let before = self.count;
        for _ in 0..RECOVERY_SECONDS {
            silent.iter().for_each(|lane| self.send(*lane, 1000));
            (0..1000 / TURN.as_millis()).for_each(|_| self.turn(TURN));
            silent.retain(|lane| self.delivered.get(lane).is_none_or(|number| *number <= before));
            if silent.is_empty() {
                return;
            }
        }
        panic!("silent for {RECOVERY_SECONDS} s: {silent:?}");
    }

    fn disturb(&mut self, input: &mut Unstructured<'_>) -> Result<()> {
        let [operation, first, second] = input.arbitrary::<[u8; 3]>()?.map(usize::from);
        let (node, other) = (first % NODES, (first + 1 + first / NODES % 2) % NODES);
        let flight = first.checked_rem(self.flights.len());
        match (operation % 16, flight) {
            (0..3, _) => {
                self.send(Lane { from: node, to: other, is_data: second % 2 == 1 }, 1 << (second / 2 % 18));
                self.turn(TURN);
            }
            (3, _) => self.turn(TURN * second as u32),
            (4, _) => self.isolated = second.is_multiple_of(2).then_some(node),
            (5, _) => self.switches[node] = self.start(node, second % 4 == 3),
            (6, _) => self.flights.push(Flight { from: other, to: node, frame: close_frame() }),
            (7, Some(at)) => drop(self.flights.remove(at)),
            (8, Some(at)) => self.flights.push(self.flights[at].clone()),
            (9, Some(at)) => self.flights.rotate_left(at),
            (10 | 11, Some(at)) => {
                let header = codec::frame_around(0, &[]).len();
                let mut payload = self.flights[at].frame[header..].to_vec();
                let [removed, added] = input.arbitrary::<[u8; 2]>()?.map(|count| usize::from(count % 16));
                let start = second.min(payload.len());
                payload
                    .splice(start..payload.len().min(start + removed), input.bytes(added)?.iter().copied());
                self.flights[at].frame = codec::frame_around(LinkFrame::Packet as u8, &payload);
                self.is_forged = true;
            }
            _ => self.turn(TURN),
        }
        Ok(())
    }

    fn send(&mut self, lane: Lane, bytes: usize) {
        self.count += 1;
        let number = self.count;
        let message = if lane.is_data {
            let put = Request::Put {
                key: Key::new("k").expect("a letter is a key"),
                value: vec![0; bytes].into(),
                content_type: String::new(),
                ttl: None,
                condition: Condition::None,
                ack: Ack::Local,
                timeout: Duration::ZERO,
            };
            Message::ForwardedRequest(ForwardedRequest { number, request: Box::new(put) })
        } else {
            Message::Refuse(Refuse { reason: format!("{number}{}", " ".repeat(bytes)) })
        };
        let frames = codec::encode(&message, number).expect("it is small enough");
        self.switches[lane.from].send(&with_name(&id(lane.to), &address()), frames);
    }

    fn turn(&mut self, after: Duration) {
        self.now = self.now + after;
        for Flight { from, to, frame } in std::mem::take(&mut self.flights) {
            for (sender, message) in self.switches[to].receive(self.now, &id(from), frame).unwrap_or_default()
            {
                let (is_data, number) = match message {
                    Message::ForwardedRequest(request) => (true, request.number),
                    Message::Refuse(refuse) => (false, refuse.reason.trim().parse().expect("a number")),
                    other => panic!("nobody has sent {other:?}"),
                };
                let Some(from) = node_of(&sender) else { continue };
                let last = self.delivered.insert(Lane { from, to, is_data }, number);
                assert!(self.is_forged || last < Some(number), "message {number} arrives after {last:?}");
            }
        }
        for (from, switch) in self.switches.iter_mut().enumerate() {
            switch.view(self.now);
            for (to, frame) in switch.finish(self.now) {
                let to =
                    named_address(&to).filter(|(_, at)| *at == address()).and_then(|(id, _)| node_of(&id));
                let is_cut = |to: usize| {
                    self.is_line && from.abs_diff(to) > 1 || [Some(from), Some(to)].contains(&self.isolated)
                };
                let is_packet = LinkFrame::of(&frame).is_some_and(|kind| kind != LinkFrame::Close);
                self.flights.extend(to.filter(|to| is_packet && !is_cut(*to)).map(|to| Flight {
                    from,
                    to,
                    frame,
                }));
            }
        }
    }
}

fn id(node: usize) -> NodeId {
    NodeId::new(&node.to_string()).expect("a digit is an id")
}

fn node_of(name: &NodeId) -> Option<usize> {
    (0..NODES).find(|node| id(*node) == *name)
}

fn address() -> Address {
    Address::new("same:1").expect("a host and a port")
}
