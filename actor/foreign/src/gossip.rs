//! The SWIM library foca as an actor. The same file compiles with both of its versions.
//!
//! A node keeps nothing on its disk, renews its identity when it is declared down, and announces itself to a missing peer
//! every five seconds. The simulator's own check `never-quiet` finds the flood.

use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

use rand::SeedableRng;
use rand::rngs::StdRng;
use reknit_actor::{Actor, Event, Fatal, Input, Instant, Level, NodeId, Now, Output, Start};
use reknit_actor_sim::System;
use serde::{Deserialize, Serialize};

use crate::foca::{self, Codec, Config, Foca, Header, Notification, PostcardCodec, Timer};

const ANNOUNCE_EVERY: Duration = Duration::from_secs(5);

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Identity {
    node: NodeId,
    generation: u32,
}

impl foca::Identity for Identity {
    fn renew(&self) -> Option<Self> {
        Some(Identity { node: self.node.clone(), generation: self.generation.wrapping_add(1) })
    }

    fn has_same_prefix(&self, other: &Self) -> bool {
        self.node == other.node
    }
}

/// A packet of foca. The picture shows its header.
#[derive(Serialize, Deserialize)]
pub struct Packet(Vec<u8>);

impl fmt::Debug for Packet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let header: Header<Identity> = PostcardCodec.decode_header(&self.0[..]).expect("foca has encoded it");
        write!(f, "{:?}", header.message)
    }
}

pub struct Member {
    foca: Foca<Identity, PostcardCodec, StdRng, foca::NoCustomBroadcast>,
    peers: Vec<NodeId>,
    next_announcement: Instant,
    effects: Effects,
}

/// Collects the timers and outputs of foca.
#[derive(Default)]
struct Effects {
    now: Instant,
    timers: BTreeMap<Instant, Vec<Timer<Identity>>>,
    outputs: Vec<Output<Member>>,
}

impl Effects {
    fn log(&mut self, name: &'static str, text: String) {
        self.outputs.push(Output::Event(Event { level: Level::Info, name, text }));
    }
}

impl foca::Runtime<Identity> for Effects {
    fn notify(&mut self, notification: Notification<Identity>) {
        match notification {
            Notification::MemberDown(member) => self.log("member-down", member.node.to_string()),
            Notification::Rejoin(own) => self.log("rejoin", format!("generation {}", own.generation)),
            _ => {}
        }
    }

    fn send_to(&mut self, to: Identity, data: &[u8]) {
        self.outputs.push(Output::Send { to: to.node, message: Packet(data.to_vec()) });
    }

    fn submit_after(&mut self, timer: Timer<Identity>, after: Duration) {
        self.timers.entry(self.now + after).or_default().push(timer);
    }
}

impl Member {
    fn tick(&mut self, now: Instant) -> Result<(), foca::Error> {
        while let Some(due) = self.effects.timers.first_entry().filter(|first| *first.key() <= now) {
            for timer in due.remove() {
                if let Err(error) = self.foca.handle_timer(timer, &mut self.effects) {
                    self.effects.log("timer-refused", error.to_string());
                }
            }
        }
        if now >= self.next_announcement {
            self.next_announcement = now + ANNOUNCE_EVERY;
            self.peers.rotate_left(1);
            let is_missing =
                |peer: &&NodeId| self.foca.iter_members().all(|member| member.id().node != **peer);
            if let Some(node) = self.peers.iter().find(is_missing).cloned() {
                self.foca.announce(Identity { node, generation: 0 }, &mut self.effects)?;
            }
        }
        Ok(())
    }
}

impl Actor for Member {
    type Config = Config;
    type Message = Packet;
    type Request = ();
    type Reply = ();

    fn open(start: Start<Config>) -> Result<Self, Fatal> {
        let identity = Identity { node: start.id, generation: start.seed as u32 };
        let foca = Foca::new(identity, start.config, StdRng::seed_from_u64(start.seed), PostcardCodec);
        Ok(Member {
            foca,
            peers: start.peers,
            next_announcement: start.now.mono,
            effects: Effects::default(),
        })
    }

    fn handle(&mut self, now: Now, input: Input<Self>) -> Result<(), Fatal> {
        self.effects.now = now.mono;
        match input {
            Input::Tick => self.tick(now.mono)?,
            Input::Message { message, .. } => {
                if let Err(error) = self.foca.handle_data(&message.0, &mut self.effects) {
                    self.effects.log("packet-refused", error.to_string());
                }
            }
            Input::Request { id, .. } => self.effects.outputs.push(Output::Reply { id, reply: () }),
        }
        Ok(())
    }

    fn flush(&mut self, _: Now) -> Result<Vec<Output<Self>>, Fatal> {
        Ok(std::mem::take(&mut self.effects.outputs))
    }

    fn next_wakeup(&self) -> Option<Instant> {
        self.effects.timers.keys().take(1).copied().chain([self.next_announcement]).min()
    }
}

#[derive(Default)]
pub struct Membership;

impl System for Membership {
    type Actor = Member;
    const NODES: std::ops::RangeInclusive<usize> = 2..=5;
    const SOMETIMES: &[&str] = &["member-down", "rejoin"];

    fn config(_: &NodeId) -> Config {
        Config {
            notify_down_members: true,
            remove_down_after: Duration::from_secs(24 * 3600),
            ..Config::simple()
        }
    }

    fn state(member: &Member) -> String {
        format!("sees {} peers", member.foca.num_members())
    }
}
