use std::collections::{BTreeSet, VecDeque};
use std::time::Duration;

use bytes::Bytes;
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

use super::packet::{LanePart, Packet, Segment, close_frame, with_name};
use super::*;
use crate::model::{Address, Instant, Key, NodeId, Request};
use crate::protocol::Message;
use crate::protocol::wire::codec;
use crate::protocol::wire::message::{ForwardedRequest, Refuse};

fn id(node: usize) -> NodeId {
    NodeId::new(&node.to_string()).unwrap()
}

fn address() -> Address {
    Address::new("same:1").unwrap()
}

fn text(reason: String) -> Message {
    Message::Refuse(Refuse { reason })
}

/// Switches on links that take one step of 10 ms.
struct Wires {
    switches: Vec<Switch>,
    links: BTreeSet<[usize; 2]>,
    frames: VecDeque<(usize, usize, Bytes)>,
    got: Vec<(NodeId, usize, Message)>,
    refused: usize,
    loss: f64,
    now: Instant,
    rng: ChaCha8Rng,
}

impl Wires {
    fn new(seed: u64, links: &[[usize; 2]]) -> Wires {
        let mut rng = ChaCha8Rng::seed_from_u64(seed);
        let count = links.iter().flatten().fold(4, |count, node| count.max(node + 1));
        let switches = (0..count).map(|node| Switch::new(id(node), address(), false, rng.random())).collect();
        let (frames, got, now) = Default::default();
        let mut wires = Wires {
            switches,
            links: links.iter().copied().collect(),
            frames,
            got,
            refused: 0,
            loss: 0.0,
            now,
            rng,
        };
        wires.meet();
        wires
    }

    fn meet(&mut self) {
        self.links.clone().into_iter().for_each(|[from, to]| self.send(from, to, &text(String::new())));
        self.run(100);
        self.got.retain(|(_, _, message)| *message != text(String::new()));
    }

    fn send(&mut self, from: usize, to: usize, message: &Message) {
        let frames = codec::encode(message, self.rng.random()).unwrap();
        assert!(self.switches[from].send(&with_name(&id(to), &address()), frames));
    }

    fn run(&mut self, steps: usize) {
        for _ in 0..steps {
            self.now = self.now + Duration::from_millis(10);
            for (from, to, frame) in std::mem::take(&mut self.frames) {
                match self.switches[to].receive(self.now, &id(from), frame) {
                    Ok(all) => self.got.extend(all.into_iter().map(|(from, message)| (from, to, message))),
                    Err(_) => self.refused += 1,
                }
            }
            for (from, switch) in self.switches.iter_mut().enumerate() {
                switch.view(self.now);
                for (to, frame) in switch.finish(self.now) {
                    let is_there = named_address(&to).unwrap().1 == address();
                    let to: usize = named_address(&to).unwrap().0.as_str().parse().unwrap();
                    let is_packet = LinkFrame::of(&frame).is_some_and(|kind| kind != LinkFrame::Close);
                    if is_packet
                        && is_there
                        && self.links.contains(&[from.min(to), from.max(to)])
                        && !self.rng.random_bool(self.loss)
                    {
                        self.frames.push_back((from, to, frame));
                    }
                }
            }
        }
    }

    fn view(&mut self, node: usize) -> LinkView {
        self.switches[node].view(self.now)
    }
}

#[test]
fn messages_cross_two_lossy_relays_once_and_in_order() {
    for seed in 0..10 {
        let mut wires = Wires::new(seed, &[[0, 1], [1, 2], [2, 3]]);
        wires.loss = 0.03;
        let sent: Vec<_> = (0..20)
            .map(|n| (id(0), 3, text(n.to_string().repeat(wires.rng.random_range(1..50_000)))))
            .collect();
        sent.iter().for_each(|(_, _, message)| wires.send(0, 3, message));
        wires.run(3000);
        assert!(wires.got == sent, "seed {seed}: {} arrived", wires.got.len());
    }
}

#[test]
fn a_message_continues_through_the_second_relay() {
    let mut wires = Wires::new(1, &[[0, 1], [0, 2], [1, 3], [2, 3]]);
    let relay = if wires.view(0).via(&id(3)) == Some(&id(1)) { 1 } else { 2 };
    wires.send(0, 3, &text("x".repeat(1_000_000)));
    wires.run(10);
    wires.links.retain(|ends| !ends.contains(&relay));
    assert!(wires.got.is_empty());
    wires.run(1500);
    assert_eq!((wires.got.len(), wires.view(0).via(&id(3))), (1, Some(&id(3 - relay))));
    assert!(!wires.view(0).reaches(&id(relay)));
}

fn mesh(count: usize) -> Wires {
    Wires::new(1, &Vec::from_iter((0..count).flat_map(|to| (0..to).map(move |from| [from, to]))))
}

#[test]
fn the_frames_of_an_idle_node_do_not_grow_with_its_neighbours() {
    let [few, many] = [6, 16].map(|count| {
        let mut wires = mesh(count);
        let mut frames = 0;
        for _ in 0..3200 {
            wires.run(1);
            frames += wires.frames.len();
        }
        frames / count
    });
    assert!(many > 0 && many <= few * 5 / 4, "{few} frames among 6 nodes, {many} among 16");
}

#[test]
fn one_silent_neighbour_makes_a_node_probe_all_others() {
    let mut wires = mesh(16);
    wires.run(500);
    wires.links.retain(|ends| !ends.contains(&0));
    wires.send(0, 1, &text("anybody there?".into()));
    wires.run(500);
    assert!((1..16).all(|other| !wires.view(0).reaches(&id(other))));
}

#[test]
fn a_closed_connection_ends_a_near_link_at_once() {
    let mut wires = Wires::new(1, &[[0, 1]]);
    assert!(wires.view(0).is_neighbour(&id(1)));
    wires.switches[0].receive(wires.now, &id(1), close_frame()).unwrap();
    assert!(!wires.view(0).reaches(&id(1)));
}

#[test]
fn a_forwarded_request_outlasts_only_a_short_outage() {
    for (steps, arrived) in [(400, 1), (1000, 0)] {
        let mut wires = Wires::new(1, &[[0, 1]]);
        let (links, request) =
            (std::mem::take(&mut wires.links), Request::Get { key: Key::new("k").unwrap() });
        wires.send(
            0,
            1,
            &Message::ForwardedRequest(ForwardedRequest { number: 1, request: Box::new(request) }),
        );
        wires.run(steps);
        wires.links = links;
        wires.meet();
        assert_eq!((wires.got.len(), wires.view(0).reaches(&id(1))), (arrived, true));
    }
}

#[test]
fn a_pipe_leads_to_the_address_in_its_greeting() {
    let (mut wires, former) = (Wires::new(1, &[]), with_name(&id(0), &Address::new("former:1").unwrap()));
    wires.links.insert([0, 1]);
    wires.send(0, 1, &text("moved".into()));
    wires.run(2);
    wires.switches[1].send(&former, codec::encode(&text("still there?".into()), 1).unwrap());
    wires.run(20);
    wires.send(1, 0, &text("welcome".into()));
    wires.run(20);
    assert_eq!(wires.got, [(id(1), 0, text("welcome".into()))]);
}

/// Seals with the name of its owner.
#[derive(Debug)]
struct Signet(usize);

impl Notary for Signet {
    fn seal(&mut self, content: &[u8], _: bool) -> Bytes {
        format!("{} {}", self.0, blake3::hash(content)).into()
    }

    fn check(&mut self, from: &NodeId, content: &[u8], seal: &[u8]) -> bool {
        seal == format!("{from} {}", blake3::hash(content)).as_bytes()
    }
}

#[test]
fn a_relayed_message_needs_the_seal_of_its_sender() {
    for (signer, is_taken) in [(0, true), (1, false)] {
        let mut wires = Wires::new(1, &[[0, 1], [1, 2]]);
        let sealed = wires.switches.drain(..).zip([signer, 1, 2, 3]);
        wires.switches =
            sealed.map(|(switch, owner)| switch.with_notary(Some(Box::new(Signet(owner))))).collect();
        wires.send(0, 2, &text("hello".into()));
        wires.run(100);
        assert_eq!((wires.got.len() == 1, wires.refused == 0), (is_taken, is_taken));
    }
}

#[test]
fn no_numbers_in_a_segment_cause_a_panic() {
    for seed in 0..100 {
        let mut wires = Wires::new(seed, &[[0, 1]]);
        wires.send(0, 1, &text("x".into()));
        wires.run(1);
        let Ok(Packet::Direct(real)) = codec::decode_compact(wires.frames[0].2.clone()) else {
            panic!("a segment")
        };
        let mut any = || [0, 1, 40, 1 << 40, u64::MAX][wires.rng.random_range(0..5)];
        let lanes = [0, 1].map(|_| LanePart {
            received: any(),
            at: any(),
            bytes: any().to_be_bytes().to_vec().into(),
            waiting: any(),
        });
        let segment = Segment { stamp: any(), echo: any(), stall_ms: any() as u16, lanes, ..real };
        wires.frames.push_front((0, 1, LinkFrame::Packet.around(&Packet::Direct(segment))));
        wires.run(50);
        assert!(wires.view(1).reaches(&id(0)));
    }
}

#[test]
fn a_false_confirmation_does_not_silence_a_lane() {
    let mut wires = Wires::new(1, &[[0, 1]]);
    wires.send(0, 1, &text("lost".into()));
    wires.send(1, 0, &text("confirms too much".into()));
    wires.run(1);
    let (_, _, frame) = wires.frames.drain(..).find(|(from, _, _)| *from == 1).unwrap();
    let Ok(Packet::Direct(mut segment)) = codec::decode_compact(frame) else { panic!("a segment") };
    segment.lanes[0].received = u64::MAX;
    wires.frames.push_back((1, 0, LinkFrame::Packet.around(&Packet::Direct(segment))));

    for _ in 0..3 {
        wires.send(0, 1, &text("again".into()));
        wires.run(100);
    }

    assert!(wires.got.contains(&(id(0), 1, text("again".into()))));
}

#[test]
fn a_segment_keeps_its_bytes() {
    let lanes = [LanePart { received: 6, at: 7, bytes: vec![8].into(), waiting: 300 }, LanePart::default()];
    let segment = Segment {
        from: 1,
        to: 2,
        address: None,
        stamp: 3,
        echo: 4,
        stall_ms: 5,
        is_thin: true,
        is_metered: false,
        lanes,
    };
    let frame = LinkFrame::Packet.around(&Packet::Direct(segment));
    assert_eq!(
        (frame[8], &frame[17..]),
        (128, &[0, 1, 2, 0, 3, 4, 5, 1, 0, 6, 7, 1, 8, 251, 44, 1, 0, 0, 0, 0][..])
    );
}
