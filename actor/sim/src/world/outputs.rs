//! Carries out the outputs of a node.

use reknit_actor::parts::encode;
use reknit_actor::{Actor, Event, Level, NodeId, Output, RequestId};
use xxhash_rust::xxh3::xxh3_64_with_seed;

use super::{Checked, Frame, SECOND, World};
use crate::aim::TurningPoint;
use crate::cluster::Violation;
use crate::effort::beginning;
use crate::parts::faults::LinkStep;
use crate::parts::messages::covers;
use crate::parts::page::Delivery;
use crate::system::System;
use crate::trace::{EntryKind, described, kind_name};

/// Maximum number of frames in transit.
const IN_TRANSIT_MAX: usize = 100_000;
/// Maximum size of all frames in transit.
const IN_TRANSIT_BYTES_MAX: usize = 256 << 20;

impl<S: System> World<S> {
    pub(super) fn emit(&mut self, node: usize, output: Output<S::Actor>) -> Checked {
        self.begin(Some(node), "an output");
        if let Some(point) = self.machines[node].isolate_on.take_if(|point| is_point(point, &output)) {
            self.note(None, "links", &format!("isolate {} on {point}", self.cluster.ids[node]));
            self.change_links(LinkStep::Isolate(node));
        }
        self.show_to_adversary(node, &output);
        let observed = self.system.observe(&self.cluster.ids[node], &output);
        match output {
            Output::Send { to, message } => self.send(node, &to, &message)?,
            Output::Reply { id, reply } => self.answer(node, id, reply)?,
            Output::Event(Event { level, name, text }) => {
                self.cluster.sometimes(name, true);
                self.note(Some(node), "log", &format!("{name}: {text}"));
                if level == Level::Error {
                    return Err(self.blame(node, "error", &format!("logs the error {name}: {text}")));
                }
            }
            Output::Stop => self.machines[node].has_stopped = true,
        }
        observed
    }

    fn show_to_adversary(&self, node: usize, output: &Output<S::Actor>) {
        let Some(adversary) = &self.adversary else { return };
        let (point, receiver) = match output {
            Output::Send { to, message } => (
                TurningPoint::Sends(kind_name(&beginning(message)).to_owned()),
                self.cluster.ids.iter().position(|id| id == to),
            ),
            Output::Reply { .. } => (TurningPoint::Replies, None),
            Output::Event(event) => (TurningPoint::Logs(event.name), None),
            Output::Stop => return,
        };
        adversary.get().sees(self.cluster.now, node, &point, receiver);
    }

    fn send(&mut self, from: usize, to: &NodeId, message: &<S::Actor as Actor>::Message) -> Checked {
        let refused = |why: &str| {
            self.blame(from, "bad-output", &format!("sends {} to {to}, but {why}", described(message)))
        };
        let receiver =
            self.cluster.ids.iter().position(|id| id == to).ok_or_else(|| refused("that is no node"))?;
        let bytes = encode(message).map_err(|error| refused(&error))?;
        if self.frames.in_transit() >= IN_TRANSIT_MAX || self.bytes_in_transit > IN_TRANSIT_BYTES_MAX {
            let (frames, bytes) = (self.frames.in_transit(), self.bytes_in_transit);
            let text = format!(
                "sends {} while {frames} messages with {bytes} bytes are in transit",
                described(message)
            );
            return Err(self.blame(from, "flood", &text));
        }
        let (at, to) = (self.cluster.now, receiver);
        if at + SECOND > self.end {
            let (count, last) = &mut self.machines[from].last_second;
            (*count, *last) = (*count + 1, bytes.clone());
        }
        let is_listed = self.trace.get().has_room();
        let text = if is_listed { format!("{message:?}") } else { beginning(message) };
        if !self.machines[to].backlogs[from].has_room(bytes.len()) {
            self.cluster.sometimes("queue-full", true);
            self.note(
                Some(from),
                "log",
                &format!("queue-full: a message for {} is lost", self.cluster.ids[to]),
            );
            return Ok(());
        }
        let copies = self.links.transmit_kind(at, from, to, kind_name(&text), bytes.clone());
        let arrives = copies.each_ref().map(|copy| copy.as_ref().map(|copy| copy.at));
        let delivery = match arrives[0] {
            Some(_) => Delivery::Arrived,
            None if self.links.is_cut(from, to) => Delivery::Cut,
            None => Delivery::Lost,
        };
        let sum = xxh3_64_with_seed(&bytes, to as u64);
        let mut trace = self.trace.get();
        trace.add_to_hash(at, Some(from), sum);
        trace.fates.note(kind_name(&text), arrives.map(|arrives| Some(arrives? - at)));
        let entry = trace.list(
            at,
            Some(from),
            EntryKind::Message { to, bytes: bytes.len(), sum, arrives, delivery },
            &text,
        );
        for (copy, is_copy) in copies.into_iter().flatten().zip([false, true]) {
            self.machines[to].backlogs[from].add(copy.frame.len());
            self.bytes_in_transit += copy.frame.len();
            self.frames.send(copy.at, Frame { from, to, bytes: copy.frame, entry, is_copy });
        }
        Ok(())
    }

    fn answer(&mut self, node: usize, id: RequestId, reply: <S::Actor as Actor>::Reply) -> Checked {
        let Some(call) = self.machines[node].process.unanswered.remove(&id) else {
            return Err(self.blame(
                node,
                "bad-output",
                &format!("replies {reply:?} to request {id}, which is not open"),
            ));
        };
        self.deliver_reply(node, call, reply)
    }

    fn blame(&self, node: usize, code: &'static str, deed: &str) -> Violation {
        Violation::new(code, format!("node {} {deed}", self.cluster.ids[node]))
    }
}

/// Whether an output is the one that `on POINT` waits for.
pub(super) fn is_point<A: Actor>(point: &str, output: &Output<A>) -> bool {
    match output {
        Output::Send { message, .. } => covers(point, kind_name(&beginning(message))),
        Output::Reply { .. } => point == "reply",
        Output::Event(event) => point == event.name,
        Output::Stop => false,
    }
}
