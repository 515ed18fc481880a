//! One other node: its pipe, its path, and when to probe it, to dial it and to give it up.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use xxhash_rust::xxh3::xxh3_64;

use super::lane::ByteLane;
use super::pipe::{CONTROL, DATA, Pipe};
use super::routes::RouteTable;
use super::view::PeerLink;
use crate::model::{Address, Instant, LinkStatus, NodeId};
use crate::protocol::wire::codec::{self, Assembler};
use crate::protocol::wire::kinds::FrameRole;

/// Maximum number of bytes in a lane: all unconfirmed pushes and one step. Further messages are dropped.
pub(super) const LANE_BYTES_MAX: u64 = 16 << 20;
/// Maximum number of messages whose repetitions are recognized.
const RECENT_MAX: usize = 256;
/// A path with a longer round trip is far.
const NEAR_MAX: Duration = Duration::from_millis(250);
/// The silence after which an idle neighbour is probed. NAT routers forget a connection after a few minutes.
const IDLE_MAX: Duration = Duration::from_secs(5);
const METERED_IDLE_MAX: Duration = Duration::from_secs(90);
/// Near neighbours share one probe in this time. The round of the failure detector passes them at about the same rate.
const SHARED_PROBE_PAUSE: Duration = Duration::from_secs(1);
/// The time that a neighbour has for an answer, beyond four round trips. On a far link, TCP may pause for seconds.
const NEAR_SILENCE_MAX: Duration = Duration::from_secs(2);
const FAR_SILENCE_MAX: Duration = Duration::from_secs(10);
/// The first and the longest pause before a probe or a greeting is repeated.
pub(super) const REPEAT_MIN: Duration = Duration::from_millis(250);
const REPEAT_MAX: Duration = Duration::from_secs(60);
/// An unanswered segment is followed by a probe after at most this many pauses.
const PAUSES_MAX: u32 = 4;

#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum Path {
    Direct,
    /// The first relay, and the number of all.
    Via(NodeId, u8),
}

/// A pipe, and all that ends with it.
#[derive(Debug, Default)]
pub(super) struct Conversation {
    pub pipe: Pipe,
    pub assembler: Assembler,
    /// The routes of the peer, and those that it was told.
    pub routes: Arc<RouteTable>,
    pub told: RouteTable,
    /// The ends of the last step and of the last forwarded request in the lane for data.
    pub step_end: u64,
    pub request_end: u64,
    /// Hashes of the control messages that are under way, with their times.
    recent: VecDeque<(Instant, u64)>,
}

impl Conversation {
    pub fn new(mine: u64) -> Conversation {
        Conversation { pipe: Pipe::new(mine), ..Conversation::default() }
    }
}

#[derive(Debug, Default)]
pub(super) struct Remote {
    /// With its name. Its own word counts more than a member record.
    pub address: Option<Address>,
    /// The number of the pipe's end and the address in its last greeting.
    pub greeting: Option<(u64, Address)>,
    pub talk: Conversation,
    pub path: Option<Path>,
    /// Whether its own link was far. `None` if it never was a neighbour.
    pub was_far: Option<bool>,
    /// Whether it has sent a message outside the pipe since it was last reached, as earlier releases do.
    pub is_bare: bool,
    pub is_metered: bool,
    pub is_thin: bool,
    pub stall: Duration,
    pub heard_at: Instant,
    /// The last change of the path.
    pub path_at: Instant,
    /// The first segment that wants an answer since `heard_at`, and the last one.
    pub waits_since: Option<Instant>,
    pub asked_at: Instant,
    /// The number of probes since the last segment from the peer.
    pub probes: u32,
    pub needs_probe: bool,
    /// The earliest time at which it is asked for an introduction again.
    pub introduce_at: Instant,
    pub dial_at: Instant,
    pub dials: u32,
    /// When to end its silent connection.
    pub close_at: Option<Instant>,
}

/// The silence after which a near neighbour is probed. A relayed path relies on these links, so it keeps that time short.
pub(super) fn near_idle_max<'a>(remotes: impl Iterator<Item = &'a Remote>) -> Duration {
    let mut shared = Duration::ZERO;
    for path in remotes.filter_map(|remote| remote.path.as_ref()) {
        match path {
            Path::Direct => shared += SHARED_PROBE_PAUSE,
            Path::Via(..) => return IDLE_MAX,
        }
    }
    shared.clamp(IDLE_MAX, METERED_IDLE_MAX)
}

impl Remote {
    pub fn is_neighbour(&self) -> bool {
        self.path == Some(Path::Direct)
    }

    fn is_long_or_thin(&self) -> bool {
        let pace = &self.talk.pipe.pace;
        let is_long = pace.best() > NEAR_MAX || pace.round_trip().is_some_and(|time| time > NEAR_MAX * 4);
        is_long || pace.is_thin || self.is_thin
    }

    /// `is_metered` says whether this node is.
    pub fn is_far(&self, is_metered: bool) -> bool {
        match self.path {
            Some(Path::Direct) => self.is_long_or_thin() || is_metered || self.is_metered,
            Some(Path::Via(..)) => true,
            None => self.was_far.unwrap_or(self.talk.pipe.theirs.is_some()) && !self.is_bare,
        }
    }

    /// Failures at an earlier address say nothing about a new one.
    pub fn set_address(&mut self, address: &Address) {
        if self.address.as_ref() != Some(address) {
            (self.address, self.dial_at, self.dials) = (Some(address.clone()), Instant::default(), 0);
        }
    }

    pub fn set_path(&mut self, now: Instant, path: Option<Path>, is_metered: bool) {
        if self.is_neighbour() {
            self.was_far = Some(self.is_far(is_metered));
        }
        if self.is_neighbour() || path.is_none() {
            (self.dial_at, self.dials) = (now, 0);
        }
        (self.path, self.path_at, self.waits_since, self.probes) = (path, now, None, 0);
        self.talk.pipe.on_new_path(now);
        self.needs_probe = self.is_neighbour() || self.talk.pipe.backlog() > 0;
    }

    /// Queues the frames of a message. Returns `false` if there is no room. A far peer gets no control message twice at a time.
    pub fn queue(&mut self, now: Instant, frames: &[Bytes], is_far: bool) -> bool {
        let (talk, role) = (&mut self.talk, codec::role(&frames[0]));
        let number = if matches!(role, FrameRole::Membership | FrameRole::Control) { CONTROL } else { DATA };
        let lane = &talk.pipe.lanes[number];
        if lane.end() - lane.confirmed > LANE_BYTES_MAX {
            return false;
        }
        if is_far && number == CONTROL {
            let (hash, since) = (xxh3_64(&frames[0]), talk.pipe.pace.usual);
            talk.recent.retain(|(at, _)| now.since(*at) < since);
            if talk.recent.iter().any(|(_, known)| *known == hash) {
                return true;
            }
            talk.recent.truncate(RECENT_MAX - 1);
            talk.recent.push_front((now, hash));
        }
        frames.iter().for_each(|frame| talk.pipe.push(now, number, frame));
        match role {
            FrameRole::Step => talk.step_end = talk.pipe.lanes[DATA].end(),
            FrameRole::Request => talk.request_end = talk.pipe.lanes[DATA].end(),
            _ => {}
        }
        true
    }

    /// The time of the next segment that only asks for an answer.
    pub fn probe_at(&self, is_metered: bool, near_idle_max: Duration) -> Option<Instant> {
        let pipe = self.path.as_ref().map(|_| &self.talk.pipe)?;
        let is_opening = pipe.theirs.is_none() && (pipe.backlog() > 0 || self.is_neighbour());
        if self.needs_probe || is_opening && self.probes == 0 {
            return Some(Instant::default());
        }
        if is_opening || !pipe.is_answered() || pipe.backlog() > 0 {
            let pause = (REPEAT_MIN + pipe.pace.usual * 2) * (1 << self.probes.saturating_sub(1).min(8));
            let pause = pause.min(REPEAT_MAX);
            let at = self.asked_at.max(pipe.moved_at) + pause;
            // The bytes of the peer move the pipe, too. They must not put off the question whether ours were lost.
            return Some(if pipe.is_answered() { at } else { at.min(self.asked_at + pause * PAUSES_MAX) });
        }
        let idle = match self.is_far(is_metered) {
            true if is_metered || self.is_metered => METERED_IDLE_MAX,
            true => IDLE_MAX,
            false => near_idle_max,
        };
        // One probe serves both ends, so one of them waits longer.
        let lag = if Some(pipe.mine) < pipe.theirs { pipe.pace.usual + idle / 8 } else { Duration::ZERO };
        self.is_neighbour().then(|| self.heard_at + idle + lag)
    }

    /// The time at which a silent neighbour is none any more.
    pub fn lost_at(&self, is_metered: bool, stall: Duration) -> Option<Instant> {
        let since = self.waits_since.filter(|_| self.is_neighbour())?;
        let silence = if self.is_far(is_metered) { FAR_SILENCE_MAX } else { NEAR_SILENCE_MAX };
        Some(since + silence + self.talk.pipe.pace.usual * 4 + stall + self.stall)
    }

    pub fn view(&mut self, id: &NodeId, now: Instant, is_metered: bool) -> PeerLink {
        let (oldest, is_far) = (self.talk.pipe.oldest(now), self.is_far(is_metered));
        let pipe = &self.talk.pipe;
        let status = self.path.as_ref().map(|path| LinkStatus {
            via: if let Path::Via(relay, _) = path { Some(relay.clone()) } else { None },
            round_trip: pipe.pace.round_trip(),
            rate: pipe.pace.rate,
            backlog: pipe.backlog(),
            stalled: if pipe.backlog() > 0 { now.since(pipe.moved_at) } else { Duration::ZERO },
        });
        let is_late = oldest.is_some_and(|oldest| self.heard_at.since(oldest) > NEAR_MAX + self.stall * 8);
        PeerLink {
            id: id.clone(),
            status,
            was_neighbour: self.is_neighbour() || self.was_far.is_some(),
            is_far,
            is_metered: is_metered || self.is_metered,
            may_share_line: self.is_metered && !self.is_long_or_thin(),
            is_crowded: is_late || pipe.sum(ByteLane::unsent) > 0,
            oldest,
            usual: pipe.pace.usual,
            window: pipe.pace.window,
            unsent: pipe.lanes[super::pipe::DATA].unsent(),
            routes: Arc::clone(&self.talk.routes),
        }
    }
}
