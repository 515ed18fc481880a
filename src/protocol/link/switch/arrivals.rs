//! The frames that reach a switch.

use super::*;
use crate::protocol::Message;
use crate::protocol::link::packet::with_name;
use crate::protocol::link::routes::{self, RELAYS_MAX, RouteChange};
use crate::protocol::wire::codec::WireError;

/// Minimum time between two requests for the introduction of one node, beyond a round trip.
const INTRODUCTION_PAUSE: Duration = Duration::from_secs(1);

type Delivered = Result<Vec<(NodeId, Message)>, WireError>;

impl Switch {
    /// A node has sent a message outside its pipe.
    pub fn on_bare(&mut self, from: &NodeId) {
        if let Some(remote) = self.remotes.get_mut(from).filter(|it| !it.is_neighbour()) {
            // There is a connection now, so a greeting is cheap.
            (remote.is_bare, remote.close_at) = (true, None);
            remote.dial_at = remote.dial_at.min(self.began + REPEAT_MIN);
        }
    }

    /// Takes a [`LinkFrame`] from a connection. Returns the messages that it completes, with their first senders.
    ///
    /// # Errors
    /// The frame, its seal or a message in it is invalid.
    pub fn receive(&mut self, now: Instant, from: &NodeId, frame: Bytes) -> Delivered {
        if LinkFrame::of(&frame) == Some(LinkFrame::Close) {
            self.on_closed(now, from);
            return Ok(Vec::new());
        }
        let (relays, letter, seal) = match codec::decode_compact(frame)? {
            Packet::Direct(segment) => return self.on_segment(now, from, &segment, &Path::Direct),
            Packet::Relayed { relays, letter, seal } => (relays, letter, seal),
        };
        if let Some(relay) = self.remotes.get_mut(from).filter(|it| it.is_neighbour()) {
            (relay.heard_at, relay.waits_since) = (now, None);
        }
        if letter.to != self.id {
            let next = match self
                .remotes
                .get(&letter.to)
                .and_then(|it| it.path.as_ref())
                .filter(|_| relays < RELAYS_MAX)
            {
                Some(Path::Direct) => letter.to.clone(),
                Some(Path::Via(next, _)) if next != from => next.clone(),
                _ => return Ok(Vec::new()),
            };
            self.pass(&next, LinkFrame::Compressible, &Packet::Relayed { relays: relays + 1, letter, seal });
            return Ok(Vec::new());
        }
        if self
            .notary
            .as_mut()
            .is_some_and(|it| !it.check(&letter.from, &LinkFrame::Packet.around(&letter), &seal))
        {
            self.ask_for_introduction(now, &letter, &Path::Via(from.clone(), relays));
            return Err(WireError::Payload(format!(
                "a relayed packet lacks a known seal of {}",
                letter.from
            )));
        }
        self.on_segment(now, &letter.from, &letter.segment, &Path::Via(from.clone(), relays))
    }

    /// Either side may have reloaded its certificates. A greeting makes the sender probe, and a probe introduces it.
    fn ask_for_introduction(&mut self, now: Instant, letter: &Letter, path: &Path) {
        if let Some(remote) = self.remotes.get_mut(&letter.from).filter(|it| it.introduce_at <= now) {
            remote.introduce_at = now + INTRODUCTION_PAUSE + remote.talk.pipe.pace.usual;
            let to = remote.talk.pipe.theirs.unwrap_or_default();
            self.greet(&letter.from, to, path);
        }
    }

    fn on_segment(&mut self, now: Instant, from: &NodeId, segment: &Segment, path: &Path) -> Delivered {
        if !self.admits(from, segment, path) {
            return Ok(Vec::new());
        }
        let remote = self.remotes.get_mut(from).expect("it was admitted");
        let is_new = remote.talk.pipe.theirs.replace(segment.from).is_none();
        self.has_new_routes |= is_new && *path == Path::Direct || remote.is_metered != segment.is_metered;
        (remote.is_metered, remote.is_thin, remote.is_bare) = (segment.is_metered, segment.is_thin, false);
        (remote.stall, remote.probes) = (Duration::from_millis(segment.stall_ms.into()), 0);
        if *path == Path::Direct && !remote.is_neighbour() {
            // Since the greeting, a message may have looked for this node at the address from which it has moved.
            if let Some((_, address)) = remote.greeting.take_if(|(end, _)| *end == segment.from) {
                remote.set_address(&address);
            }
            remote.set_path(now, Some(Path::Direct), self.is_metered);
            (remote.close_at, self.has_new_routes) = (None, true);
        }
        if *path == Path::Direct || !remote.is_neighbour() {
            (remote.heard_at, remote.waits_since) = (now, None);
        }
        remote.needs_probe |= segment.address.is_some();
        let frames = remote.talk.pipe.receive(now, segment, (self.stall + remote.stall) * 2);
        let delivered = frames.ok_or(WireError::Parts).and_then(|frames| self.deliver(from, frames));
        delivered.inspect_err(|_| self.replace_pipe(from))
    }

    /// Whether a segment belongs to the current pipe. If not, its sender learns the number of this end.
    fn admits(&mut self, from: &NodeId, segment: &Segment, path: &Path) -> bool {
        let Some(remote) = self.remote(from) else { return false };
        if let Some(address) = segment.address.as_ref().map(|address| with_name(from, address)) {
            if remote.is_neighbour() && remote.address.as_ref() != Some(&address) {
                // A second node claims the id. The member table decides that.
                return false;
            }
            remote.set_address(&address);
            remote.greeting = Some((segment.from, address));
        }
        let pipe = &remote.talk.pipe;
        if segment.to == pipe.mine {
            if pipe.theirs.is_none_or(|theirs| theirs == segment.from) {
                return true;
            }
            self.replace_pipe(from);
        }
        self.greet(from, segment.from, path);
        false
    }

    fn deliver(&mut self, from: &NodeId, frames: Vec<Bytes>) -> Delivered {
        let mut messages = Vec::new();
        for frame in frames {
            if LinkFrame::of(&frame) == Some(LinkFrame::Routes) {
                codec::decode_compact::<Vec<RouteChange>>(frame)?
                    .into_iter()
                    .for_each(|it| self.on_route(from, it));
            } else if let Some(remote) = self.remotes.get_mut(from) {
                messages.extend(remote.talk.assembler.push(frame)?.map(|message| (from.clone(), message)));
            }
        }
        Ok(messages)
    }

    fn on_route(&mut self, from: &NodeId, change: RouteChange) {
        let is_lost = routes::has_neighbour(&self.remotes[from].talk.routes, &change.0)
            && change.1.is_none_or(|reach| reach.relays > 0);
        if let Some(lost) = self.remotes.get_mut(&change.0).filter(|it| is_lost && it.is_neighbour()) {
            // Otherwise each node would notice a crash only after the one before it.
            lost.needs_probe = true;
        }
        let remote = self.remotes.get_mut(from).expect("it has a pipe");
        routes::apply(Arc::make_mut(&mut remote.talk.routes), change);
        self.has_new_routes = true;
    }
}
