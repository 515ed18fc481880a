//! The switch of a node: puts messages into pipes, passes on the packets of others, and decides whom to dial.

mod arrivals;
mod paths;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;

use super::packet::{Letter, LinkFrame, Packet, Segment, named_address};
use super::pipe::DATA;
use super::remote::{Conversation, Path, REPEAT_MIN, Remote, near_idle_max};
use super::routes::REMOTES_MAX;
use super::view::{LinkView, Linking};
use crate::model::{Address, Instant, NodeId};
use crate::protocol::wire::codec;
use crate::protocol::wire::kinds::FrameRole;

/// The longest pause between two greetings to a node without a path.
const LOST_DIAL_MAX: Duration = Duration::from_secs(1);
/// The same for a former neighbour that a relay reaches. For other nodes, it is multiplied by their number.
const RELAYED_DIAL_MAX: Duration = Duration::from_secs(30);

/// Signs relayed packets and checks them, so that a relay cannot speak as another node.
pub trait Notary: Send + std::fmt::Debug {
    /// The seal of this node. An introduction contains all that a stranger needs to check it.
    fn seal(&mut self, content: &[u8], is_introduction: bool) -> Bytes;

    /// Whether a node has made this seal.
    fn check(&mut self, from: &NodeId, content: &[u8], seal: &[u8]) -> bool;
}

/// The link layer of one node. A turn calls `receive` for each frame, then `view`, `send` for each message, and `finish`.
#[derive(Debug)]
pub struct Switch {
    id: NodeId,
    address: Address,
    is_metered: bool,
    notary: Option<Box<dyn Notary>>,
    /// The number of the last pipe. It begins at random.
    pipes: u64,
    remotes: BTreeMap<NodeId, Remote>,
    /// Whether a neighbour or its routes have changed.
    has_new_routes: bool,
    /// The start of the current turn, and the length of the recent ones.
    began: Instant,
    stall: Duration,
    is_draining: bool,
    wakeup: Option<Instant>,
    frames: Vec<(Address, Bytes)>,
}

impl Switch {
    /// A switch without pipes. `random` must differ at each start, because it numbers them.
    pub fn new(id: NodeId, address: Address, is_metered: bool, random: u64) -> Switch {
        Switch {
            id,
            address,
            is_metered,
            notary: None,
            pipes: random >> 1,
            remotes: BTreeMap::new(),
            has_new_routes: false,
            began: Instant::default(),
            stall: Duration::ZERO,
            is_draining: false,
            wakeup: None,
            frames: Vec::new(),
        }
    }

    /// Seals relayed packets with a notary, and accepts only sealed ones.
    pub fn with_notary(self, notary: Option<Box<dyn Notary>>) -> Switch {
        Switch { notary, ..self }
    }

    /// The process is about to end. Nothing waits for the window any more.
    pub fn drain(&mut self) {
        self.is_draining = true;
    }

    /// The links after the frames of a turn.
    pub fn view(&mut self, now: Instant) -> LinkView {
        self.began = now;
        self.follow_paths(now);
        let links: Arc<[_]> =
            self.remotes.iter_mut().map(|(id, it)| it.view(id, now, self.is_metered)).collect();
        LinkView { links, ..LinkView::new(if self.is_metered { Linking::Metered } else { Linking::Piped }) }
    }

    /// Sends the frames of one message. Returns `false` if its lane is full.
    pub fn send(&mut self, to: &Address, frames: Vec<Bytes>) -> bool {
        let (now, is_metered) = (self.began, self.is_metered);
        let Some(id) = self.receiver(to) else {
            self.frames.extend(frames.into_iter().map(|frame| (to.clone(), frame)));
            return true;
        };
        self.dial(now, &id);
        let remote = self.remotes.get_mut(&id).expect("a receiver is known");
        // The pipe keeps data for a peer that may return. Messages about members also look for it in its earlier release.
        let is_kept = remote.talk.pipe.theirs.is_some()
            && !remote.is_bare
            && codec::role(&frames[0]) != FrameRole::Membership;
        if remote.path.is_some() || is_kept {
            return remote.queue(now, &frames, remote.is_far(is_metered));
        }
        if !remote.is_far(is_metered) {
            self.frames.extend(frames.into_iter().map(|frame| (to.clone(), frame)));
        }
        true
    }

    /// The node behind an address. `None` for a stranger, and for a second node with the id of a neighbour.
    fn receiver(&mut self, to: &Address) -> Option<NodeId> {
        let (id, _) = named_address(to)?;
        let remote = self.remote(&id)?;
        if !remote.is_neighbour() {
            remote.set_address(to);
        }
        (remote.address.as_ref() == Some(to)).then_some(id)
    }

    /// `None` for this node, and if there is no room.
    fn remote(&mut self, id: &NodeId) -> Option<&mut Remote> {
        if !self.remotes.contains_key(id) && self.remotes.len() < REMOTES_MAX && *id != self.id {
            self.pipes += 1;
            let remote =
                Remote { talk: Conversation::new(self.pipes), path_at: self.began, ..Remote::default() };
            self.remotes.insert(id.clone(), remote);
        }
        self.remotes.get_mut(id)
    }

    /// Greets a node at its own address, if that is due. The network then connects to it.
    fn dial(&mut self, now: Instant, id: &NodeId) {
        let all = self.remotes.len() as u32;
        let Some(remote) = self.remotes.get_mut(id).filter(|it| !it.is_neighbour() && it.dial_at <= now)
        else {
            return;
        };
        let longest = match (&remote.path, remote.was_far) {
            (None, _) => LOST_DIAL_MAX,
            (_, Some(_)) => RELAYED_DIAL_MAX,
            (_, None) => RELAYED_DIAL_MAX * all,
        };
        remote.dial_at = now + longest.min(REPEAT_MIN * (1 << (2 * remote.dials).min(20)));
        remote.dials = (remote.dials + 1).min(20);
        let to = remote.talk.pipe.theirs.unwrap_or_default();
        self.greet(id, to, &Path::Direct);
    }

    fn greet(&mut self, id: &NodeId, to: u64, path: &Path) {
        let (from, address) = (self.remotes[id].talk.pipe.mine, Some(self.address.clone()));
        self.transmit(id, Segment { from, to, address, ..Segment::default() }, path);
    }

    /// A segment for each neighbour that neither carries, confirms nor asks for anything. It may be sent at any later time.
    pub(crate) fn empty_segments(&self) -> Vec<(Address, Bytes)> {
        let frame = |remote: &Remote| {
            let pipe = &remote.talk.pipe;
            let segment = Segment { from: pipe.mine, to: pipe.theirs?, ..Segment::default() };
            let packet = Packet::Direct(self.described(remote, segment));
            Some((remote.address.clone()?, LinkFrame::Packet.around(&packet)))
        };
        self.remotes.values().filter(|it| it.is_neighbour()).filter_map(frame).collect()
    }

    /// Adds what each segment tells about its sender.
    fn described(&self, remote: &Remote, segment: Segment) -> Segment {
        let stall_ms = u16::try_from(self.stall.as_millis()).unwrap_or(u16::MAX);
        Segment { stall_ms, is_thin: remote.talk.pipe.pace.is_thin, is_metered: self.is_metered, ..segment }
    }

    fn transmit(&mut self, id: &NodeId, segment: Segment, path: &Path) {
        let remote = &self.remotes[id];
        let segment = self.described(remote, segment);
        let is_dear = remote.is_far(self.is_metered) || segment.lanes[DATA].at < remote.talk.step_end;
        let (next, packet) = match path {
            Path::Direct => (id, Packet::Direct(segment)),
            Path::Via(relay, _) => {
                // A silent peer may have forgotten this node's certificate.
                let is_introduction = segment.address.is_some() || remote.probes > 0;
                let letter = Letter { from: self.id.clone(), to: id.clone(), segment };
                let seal = self
                    .notary
                    .as_mut()
                    .map(|it| it.seal(&LinkFrame::Packet.around(&letter), is_introduction));
                (relay, Packet::Relayed { relays: 0, letter, seal: seal.unwrap_or_default() })
            }
        };
        self.pass(next, if is_dear { LinkFrame::Compressible } else { LinkFrame::Packet }, &packet);
    }

    fn pass(&mut self, next: &NodeId, kind: LinkFrame, packet: &Packet) {
        let address = self.remotes.get(next).and_then(|next| next.address.clone());
        self.frames.extend(address.zip(Some(kind.around(packet)).filter(|frame| codec::is_frame(frame))));
    }

    /// Ends a turn. Returns the frames for the network.
    pub fn finish(&mut self, now: Instant) -> Vec<(Address, Bytes)> {
        self.stall = now.since(self.began).max(self.stall * 7 / 8);
        let idle_max = near_idle_max(self.remotes.values());
        let is_busy = |it: &Remote| {
            it.talk.pipe.answer_at.is_some()
                || it.talk.pipe.backlog() > 0
                || it.probe_at(self.is_metered, idle_max).is_some_and(|at| at <= now)
        };
        let busy = self.remotes.iter().filter(|(_, it)| is_busy(it));
        let busy: Vec<_> = busy.filter_map(|(id, it)| Some((id.clone(), it.path.clone()?))).collect();
        for (id, path) in busy {
            while let Some(segment) = self.next_segment(now, &id, idle_max) {
                self.transmit(&id, segment, &path);
            }
        }
        let timers = |it: &Remote| {
            let answer_at = it.talk.pipe.answer_at.filter(|_| it.path.is_some());
            let probe_at = it.probe_at(self.is_metered, idle_max);
            [answer_at, probe_at, it.lost_at(self.is_metered, self.stall), it.close_at]
        };
        let next = self.remotes.values().flat_map(timers).flatten().min();
        self.wakeup = next.map(|at| at.max(now + Duration::from_millis(1)));
        std::mem::take(&mut self.frames)
    }

    fn next_segment(&mut self, now: Instant, id: &NodeId, near_idle_max: Duration) -> Option<Segment> {
        let remote = self.remotes.get_mut(id)?;
        let is_probe = remote.probe_at(self.is_metered, near_idle_max).is_some_and(|at| at <= now);
        let pipe = &mut remote.talk.pipe;
        let segment = match pipe.theirs {
            None if is_probe => {
                Segment { from: pipe.mine, address: Some(self.address.clone()), ..Segment::default() }
            }
            _ => pipe.next(now, if self.is_draining { u64::MAX } else { pipe.pace.window }, is_probe)?,
        };
        if is_probe || segment.stamp > 0 {
            remote.waits_since.get_or_insert(now);
            (remote.asked_at, remote.needs_probe) = (now, false);
            remote.probes += u32::from(is_probe);
        }
        Some(segment)
    }

    /// The time of the next turn, if no other reason comes first.
    pub fn next_wakeup(&self) -> Option<Instant> {
        self.wakeup
    }
}
