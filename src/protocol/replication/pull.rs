//! The receiving end of streams: it notices that a peer has versions that this node lacks, and reads the peer's
//! change log.
//!
//! Each `Pull` message requests one step. Its entries are merged as they arrive. Once the step is complete, the
//! position in the peer's log advances in the same transaction, and the next pull follows. The last step contains the
//! dots that the peer has seen, which this node adds to its own.
//!
//! A stream fails if the peer sends nothing for `silence_max`, and its link holds nothing either. It is retried with exponential backoff, and continues
//! from its position.
//!
//! A node also pulls when a peer reconnects. If a stream breaks off, at most the entries of one message are
//! sent again.
//!
//! A node without room *skims*: it reads on from a position that it does not store, and takes only the entries that free space.

mod skimming;
mod sources;
mod stream;

use std::collections::BTreeMap;
use std::time::Duration;

use rand::{Rng, RngExt};

use crate::model::{DotSet, Instant, LogPosition, NodeId, Now, Origin};
use crate::protocol::backoff::backoff;
use crate::protocol::completeness::{Completeness, Testimony};
use crate::protocol::context::Context;
use crate::protocol::gc::handshake::Handshakes;
use crate::protocol::link::LinkView;
use crate::protocol::outbox::Level;
use crate::protocol::peer_rows::{self, RowRoute};
use crate::protocol::replica::Merged;
use crate::protocol::replication::hubs::hub_of;
use crate::protocol::replication::stream_state::StreamState;
use crate::protocol::timing::Timing;
use crate::protocol::wire::message::{PassMark, RetiredRanges, StepEnd, StepPart};
use crate::storage::{Storage, StorageError};
use stream::PullStream;

/// Maximum number of streams at the same time. Peers mostly have the same entries, so more streams would deliver them
/// several times.
pub const PULLS_MAX: usize = 2;
/// If the running stream is silent for this long, a second one may start.
pub const SLOW_AFTER: Duration = Duration::from_millis(500);
/// If a bootstrap may use only one stream, it shares the connection with those of other partitions. It then fails after this many
/// times `silence_max`.
const SHARED_PATIENCE: u32 = 5;
/// Time to wait before a gap between pushed dots leads to a stream, because the network may only have reordered the
/// pushes.
pub const GAP_PATIENCE: Duration = Duration::from_millis(50);

/// Time for which an incomplete replica reads only from its hub.
const HUB_PATIENCE: Duration = Duration::from_secs(30);
/// Clients wait for the first copy of a node. Its pause after a failed stream from a near peer grows only up to this many failures.
const COPY_FAILURES_MAX: u32 = 3;

/// The streams from all peers to this node.
#[derive(Debug)]
pub struct Pulls {
    timing: Timing,
    credit: u32,
    by_peer: BTreeMap<NodeId, PullStream>,
    next_sync: Option<Instant>,
    next_catchup: Option<Instant>,
    /// Number of received entries.
    moved: u64,
    /// The same number when far neighbours last heard of them.
    announced: u64,
    /// Number of completed streams from peers with data.
    closed: u64,
    /// Number of completed passes over a peer's change log that requested only recent versions.
    recent: u64,
    /// Set during a bootstrap.
    filling: Option<Filling>,
    /// The streams that may start now.
    bootstrap_streams: BootstrapStreams,
    /// Questions of handoffs that can be answered now.
    answered: Vec<(NodeId, u64)>,
    /// The time since which the replica may lack keys.
    lacks_since: Option<Instant>,
    started: Instant,
    is_skimming: bool,
}

/// The streams that a node may use before the end of its bootstrap.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum BootstrapStreams {
    /// As many as after the bootstrap.
    #[default]
    Several,
    /// One at a time, if possible from a peer that has all data.
    One,
    /// No new ones.
    Nothing,
}

/// How streams run during a bootstrap.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Filling {
    /// Versions with timestamps from this time on are requested first. Unix time in milliseconds; 0 for no
    /// preference.
    pub since: u64,
    /// Pause between two steps, if the source has writes of its own to do or the link is slow.
    pub throttle: Duration,
}

/// Totals of all streams since the process started.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Progress {
    /// Received entries.
    pub moved: u64,
    /// Completed streams from peers with data.
    pub closed: u64,
    /// Number of completed passes over a peer's change log that requested only recent versions.
    pub recent: u64,
}

impl Pulls {
    /// Creates the state without any streams.
    pub fn new(timing: Timing, credit: u32, now: Now) -> Pulls {
        let next_sync = Some(now.mono + timing.sync_interval);
        let next_catchup = Some(now.mono + timing.catchup_interval);
        Pulls {
            timing,
            credit,
            by_peer: BTreeMap::new(),
            next_sync,
            next_catchup,
            moved: 0,
            announced: 0,
            closed: 0,
            recent: 0,
            filling: None,
            answered: Vec::new(),
            lacks_since: None,
            started: now.mono,
            is_skimming: false,
            bootstrap_streams: BootstrapStreams::Several,
        }
    }

    /// Sets how streams run during a bootstrap; `None` after the bootstrap.
    pub fn fill(&mut self, filling: Option<Filling>) {
        self.filling = filling;
        if filling.is_none() {
            self.bootstrap_streams = BootstrapStreams::Several;
        }
    }

    /// Sets which streams may start before the end of the bootstrap.
    pub fn limit_bootstrap(&mut self, streams: BootstrapStreams) {
        self.bootstrap_streams = streams;
    }

    /// The silence after which a stream fails.
    fn silence_max(&self) -> Duration {
        let is_shared = self.bootstrap_streams != BootstrapStreams::Several;
        self.timing.silence_max * if is_shared { SHARED_PATIENCE } else { 1 }
    }

    /// Whether a bootstrap may start streams.
    pub fn may_fill(&self) -> bool {
        self.bootstrap_streams != BootstrapStreams::Nothing
    }

    /// Whether a bootstrap has a stream, or needs one.
    pub fn is_filling(&self) -> bool {
        let is_active = |pull: &PullStream| pull.is_running() || pull.due().is_some();
        self.filling.is_some() && self.by_peer.values().any(is_active)
    }

    /// Changes the timers.
    pub fn set_timing(&mut self, now: Now, timing: Timing) {
        self.next_sync = Some(now.mono + timing.sync_interval);
        self.next_catchup = Some(now.mono + timing.catchup_interval);
        self.timing = timing;
    }

    /// The handshake with a peer has closed, so the stream from it fails.
    pub fn on_parted(&mut self, peer: &NodeId) {
        if let Some(pull) = self.by_peer.get_mut(peer).filter(|pull| pull.is_running()) {
            pull.state = StreamState::Error;
        }
    }

    /// The handshake with a peer has opened: checks at once whether the peer has something new.
    pub fn on_met(&mut self, now: Now, peer: &NodeId) {
        let pull = self.by_peer.entry(peer.clone()).or_insert_with(PullStream::new);
        pull.is_first = true;
        pull.digest = None;
        pull.in_step = false;
        pull.hole = None;
        pull.failures = 0;
        pull.retry_at = None;
        if pull.is_running() {
            // The answer to a request from an earlier handshake is no longer valid.
            pull.state = StreamState::Error;
        }
        pull.look_at = Some(now.mono);
    }

    /// A peer is no longer a member.
    pub fn on_gone(&mut self, peer: &NodeId) {
        self.by_peer.remove(peer);
    }

    /// Handles the digest of what a peer has seen.
    pub fn on_digest(&mut self, now: Now, peer: &NodeId, digest: u64, own: u64) {
        let pull = self.by_peer.entry(peer.clone()).or_insert_with(PullStream::new);
        pull.digest = Some(digest);
        pull.in_step = digest == own;
        if pull.in_step || pull.in_step_at == Instant::default() {
            pull.in_step_at = now.mono;
        }
        // The plan for a first read ends when the peer is down. The peer may return within the same handshake.
        let owes_first_read = !pull.was_level && pull.state == StreamState::Error;
        if (!pull.in_step || owes_first_read) && !pull.is_running() {
            pull.hole = None;
            pull.look_at = Some(pull.look_at.map_or(now.mono, |at| at.min(now.mono)));
        }
    }

    /// A peer wants to drop its replica, and holds versions outside its `seen`. Reads its log even if the digests are equal.
    pub fn on_question(&mut self, now: Now, peer: &NodeId, question: u64) {
        let pull = self.by_peer.entry(peer.clone()).or_insert_with(PullStream::new);
        (pull.question, pull.look_at) = (Some(question), Some(now.mono));
    }

    /// Forgets which logs this node has read to their ends.
    pub(crate) fn read_anew(&mut self) {
        self.by_peer.values_mut().for_each(|pull| (pull.is_fresh, pull.read) = (false, None));
    }

    /// Reads the log of a peer, unless a stream from it runs.
    pub(crate) fn read_log(&mut self, now: Now, peer: &NodeId) {
        if let Some(pull) = self.by_peer.get_mut(peer).filter(|pull| !pull.is_running()) {
            (pull.hole, pull.look_at) = (None, Some(now.mono));
        }
    }

    /// A peer has versions that its last digest did not show. The last step of a running stream may be older than they are.
    pub(crate) fn on_news(&mut self, now: Now, peer: &NodeId) {
        if let Some(pull) = self.by_peer.get_mut(peer) {
            (pull.digest, pull.hole, pull.look_at) = (None, None, Some(now.mono));
        }
    }

    /// The word of a peer at the end of its log, unless it was damaged then.
    pub(crate) fn end_of_log(&self, peer: &NodeId) -> Option<Testimony> {
        self.by_peer.get(peer)?.read.filter(|told| !told.is_damaged)
    }

    /// Whether this node has had everything of a peer at some moment since its start. An empty replica of a partition has only digests.
    pub(crate) fn was_level_with(&self, peer: &NodeId) -> bool {
        self.by_peer.get(peer).is_some_and(|pull| pull.was_level || pull.in_step && !self.may_fill())
    }

    /// Takes the questions after which this node has durably read the peer's log to its end.
    pub fn take_answered(&mut self) -> Vec<(NodeId, u64)> {
        std::mem::take(&mut self.answered)
    }

    /// A push left a gap in the dots that this node has seen of `origin`.
    pub fn on_hole(&mut self, now: Now, peer: &NodeId, origin: Origin) {
        let pull = self.by_peer.entry(peer.clone()).or_insert_with(PullStream::new);
        if pull.look_at.is_none_or(|at| at > now.mono + SLOW_AFTER) && !pull.is_running() {
            pull.hole = Some(origin);
            pull.look_at = Some(now.mono + GAP_PATIENCE);
        }
    }

    /// Handles a part of a step.
    ///
    /// # Errors
    /// The disk is broken.
    pub fn on_step(
        &mut self,
        cx: &mut Context<impl Storage>,
        peer: &NodeId,
        StepPart { request, answer, part, entries }: StepPart,
    ) -> Result<(), StorageError> {
        let silence_max = self.silence_max();
        let Some(pull) = self.expecting(peer, request, answer) else {
            cx.out.count("stream_frames_late", 1);
            if cx.out.links.reaches(peer) {
                // The pipe has kept this step over an outage. Its handshake still stands.
                let taken = peer_rows::take(cx, RowRoute::Step { has_earlier_parts: true }, &entries)?;
                self.moved += taken.iter().filter(|(_, merged)| merged.is_new()).count() as u64;
            }
            return Ok(());
        };
        pull.heard(cx.now, silence_max);
        let has_earlier_parts = (0..part).all(|earlier| pull.parts.contains(&earlier));
        let taken = peer_rows::take(cx, RowRoute::Step { has_earlier_parts }, &entries)?;
        if taken.len() < entries.len() {
            // The next attempt brings them in order.
            return Ok(());
        }
        let moved_before = pull.moved;
        for (entry, merged) in taken {
            match merged {
                Merged::Won | Merged::Lost => pull.moved += 1,
                Merged::Known => {}
                Merged::Malformed => {
                    // This node rejects the entry, which may have replaced a version in the peer's `seen`. The step
                    // must not complete, so the stream times out now.
                    pull.silent_at = cx.now.mono;
                    let text = format!("{peer} streams an entry that no node can have made: {}", entry.key);
                    cx.out.event(Level::Warn, "entry-malformed", text);
                    return Ok(());
                }
            }
        }
        // The peer answers. If other parts are lost, the next attempt need not wait for long.
        pull.failures = 0;
        pull.parts.insert(part);
        pull.has_entries |= !entries.is_empty();
        let moved = pull.moved - moved_before;
        pull.complete(&mut cx.replica, peer);
        self.moved += moved;
        Ok(())
    }

    pub(crate) fn on_retired_ranges(
        &mut self,
        cx: &mut Context<impl Storage>,
        peer: &NodeId,
        RetiredRanges { part, ranges }: RetiredRanges,
    ) -> Result<(), StorageError> {
        if let Some(pull) = self.expecting(peer, part.request, part.answer) {
            pull.ranges = ranges;
        }
        self.on_step(cx, peer, part)
    }

    /// Notes the word of a peer that comes with the end of a step.
    pub(crate) fn on_testimony(&mut self, peer: &NodeId, end: &StepEnd, testimony: Testimony) {
        if let Some(pull) = self.expecting(peer, end.request, end.answer) {
            pull.testimony = testimony;
        }
    }

    /// Handles the end of a step. It has a mark if the step is in key order.
    pub fn on_step_end(
        &mut self,
        cx: &mut Context<impl Storage>,
        peer: &NodeId,
        end: StepEnd,
        mark: Option<PassMark>,
    ) {
        let silence_max = self.silence_max();
        let Some(pull) = self.expecting(peer, end.request, end.answer) else {
            cx.out.count("stream_frames_late", 1);
            return;
        };
        pull.heard(cx.now, silence_max);
        pull.end = Some(end);
        pull.mark = mark;
        pull.complete(&mut cx.replica, peer);
    }

    /// The peer refuses this node as a member.
    pub fn on_refused(&mut self, cx: &mut Context<impl Storage>, peer: &NodeId) {
        if self.by_peer.get(peer).is_some_and(PullStream::is_running) {
            self.fail(cx, peer);
        }
    }

    /// The turn is durable: requests the next steps, at once or after a pause.
    pub fn on_persisted(&mut self, cx: &mut Context<impl Storage>) {
        let now = cx.now;
        let throttle = self.filling.map_or(Duration::ZERO, |filling| filling.throttle);
        let silence_max = self.silence_max();
        for (peer, pull) in
            self.by_peer.iter_mut().filter(|(_, pull)| pull.state == StreamState::FsyncPending)
        {
            pull.become_state(StreamState::Acknowledging);
            self.recent += u64::from(pull.ends_recent);
            let disturbs =
                self.timing.throttles_every_copy || pull.is_source_busy || cx.out.links.is_known_as_far(peer);
            let is_put_off = disturbs && pull.has_entries && !pull.closes;
            let ack_at = if is_put_off { now.mono + throttle } else { now.mono };
            pull.ack_at = Some(ack_at);
            pull.silent_at = ack_at + silence_max;
        }
        self.go_on(cx);
        // Streams that had to wait for another stream are overdue, but timers must be in the future. Future times
        // stay unchanged. Otherwise, frequent turns would postpone them forever.
        let not_past = |at: Instant| if at > now.mono { at } else { now.mono + Duration::from_millis(1) };
        for pull in self.by_peer.values_mut().filter(|pull| !pull.is_running()) {
            pull.look_at = pull.look_at.map(not_past);
            pull.retry_at = pull.retry_at.map(not_past);
        }
    }

    /// Requests the steps that are due, and ends complete streams.
    fn go_on(&mut self, cx: &mut Context<impl Storage>) {
        let (since, mut has_ended) = (self.filling.map_or(0, |filling| filling.since), false);
        let mut has_bare_dots = false;
        for (peer, pull) in &mut self.by_peer {
            let is_due = pull.ack_at.is_some_and(|at| at <= cx.now.mono);
            if pull.state != StreamState::Acknowledging || !is_due {
                continue;
            }
            pull.ack_at = None;
            if pull.closes && pull.skims {
                pull.become_state(StreamState::Waiting);
                pull.look_at = pull.look_at.or((!self.is_skimming).then_some(cx.now.mono));
            } else if pull.closes {
                let has_data = |position: LogPosition| position.end > 0;
                self.closed += u64::from(cx.replica.position(peer).is_some_and(has_data));
                let question = pull.question.take_if(|question| pull.step_question == Some(*question));
                self.answered.extend(question.map(|question| (peer.clone(), question)));
                pull.become_state(StreamState::Waiting);
                (pull.failures, has_ended) = (0, true);
                has_bare_dots |= std::mem::take(&mut pull.has_bare_dots);
                if pull.moved > 0 {
                    let text = format!("took {} entries from {peer}", pull.moved);
                    cx.out.event(Level::Info, "caught-up", text);
                }
            } else {
                pull.become_state(StreamState::Connecting);
                pull.ask(cx, peer, self.credit, since, self.is_skimming);
            }
        }
        // Entries also come with streams that fail, and with steps that a pipe has kept. Dots without entries are news, too
        // (regression `dots_without_versions_behind_a_metered_relay`).
        if has_bare_dots || self.announced < self.moved && (has_ended || !self.is_running()) {
            self.announced = self.moved;
            cx.membership.hurry_pings(&cx.out);
        }
    }

    /// Handles all timers that are due.
    pub fn on_tick(&mut self, cx: &mut Context<impl Storage>, handshakes: &Handshakes) {
        self.go_on(cx);
        self.lacks_since =
            self.lacks_since.or(Some(cx.now.mono)).filter(|_| cx.replica.state().may_lack_keys());
        let sources = self.sources(cx, handshakes);
        self.follow_hubs(cx, &sources);
        self.wait_for_links(cx, handshakes);
        let silent = |pull: &PullStream| pull.is_running() && pull.silent_at <= cx.now.mono;
        let failed: Vec<NodeId> =
            self.by_peer.iter().filter(|(_, pull)| silent(pull)).map(|(peer, _)| peer.clone()).collect();
        for peer in failed {
            self.fail(cx, &peer);
        }
        if self.next_catchup.is_some_and(|at| at <= cx.now.mono) {
            cx.replica.keep_positions(&cx.membership.counted());
        }
        self.plan_checks(cx.now, &sources, &mut cx.rng);
        self.start_due(cx, &sources);
    }

    /// Gives streams the time that their links need, and puts off those that would bring the same versions again.
    fn wait_for_links(&mut self, cx: &Context<impl Storage>, handshakes: &Handshakes) {
        let (now, links) = (cx.now.mono, &cx.out.links);
        let (mut coming, mut young) = (DotSet::default(), Vec::new());
        let news = |peer: &NodeId| {
            handshakes.seen_by(peer).map(|theirs| theirs.minus(cx.replica.seen())).unwrap_or_default()
        };
        let asked_at = |pull: &PullStream| pull.asked_at.filter(|_| pull.state != StreamState::Waiting);
        for (peer, pull) in &mut self.by_peer {
            let Some(at) =
                asked_at(pull).filter(|at| links.is_under_way(peer, *at) || pull.is_slow && *at == now)
            else {
                continue;
            };
            (pull.is_slow, pull.silent_at) = (true, pull.silent_at.max(now + self.timing.silence_max));
            coming.union(&news(peer));
            young.extend((now < at + links.patience(peer)).then(|| peer.clone()));
        }
        for (peer, pull) in
            self.by_peer.iter_mut().filter(|(_, it)| !it.is_running() && it.due().is_some_and(|at| at <= now))
        {
            let is_held = asked_at(pull).is_some_and(|at| links.holds(peer, at))
                && (links.is_slow(peer) || !links.reaches(peer));
            // Right after an outage, the states of two hubs are not known yet.
            let is_same = |theirs: DotSet| match theirs.count() {
                0 => links.is_far(peer) && young.iter().any(|other| links.are_neighbours(other, peer)),
                count => theirs.minus(&coming).count() * 2 < count,
            };
            // A step outside the pipe would time out on a thin link, and be sent again.
            let awaits_pipe = links.was_neighbour(peer) && !links.reaches(peer);
            if is_held
                || awaits_pipe
                || links.is_cut_off(peer)
                || !(coming.is_empty() && young.is_empty()) && is_same(news(peer))
            {
                (pull.look_at, pull.retry_at) = (Some(now + SLOW_AFTER), None);
            } else if links.is_opening(peer) && cx.membership.reachable().contains(peer) {
                // The first handshake can be one round trip ahead of the first pipe.
                (pull.look_at, pull.retry_at) = (Some(now + GAP_PATIENCE), None);
            }
        }
    }

    /// The time of the next timer.
    pub fn next_wakeup(&self) -> Option<Instant> {
        let room_at = std::cell::LazyCell::new(|| self.room_at());
        let of_pull = |pull: &PullStream| {
            if pull.is_running() {
                return Some(pull.ack_at.map_or(pull.silent_at, |at| at.min(pull.silent_at)));
            }
            Some(pull.due()?.max((*room_at)?))
        };
        let pulls = self.by_peer.values().filter_map(of_pull);
        pulls.chain(self.next_sync).chain(self.next_catchup).min()
    }

    /// The state of the stream from `peer`, and whether the peer's last digest equalled this node's.
    pub fn status(&self, peer: &NodeId) -> (&'static str, bool) {
        self.by_peer.get(peer).map_or(("waiting", false), |pull| (pull.state.word(), pull.in_step))
    }

    /// Whether this node is reading a peer's change log.
    pub fn is_running(&self) -> bool {
        self.by_peer.values().any(PullStream::is_running)
    }

    /// Whether a stream from this peer runs, or will begin by itself.
    pub(crate) fn is_busy_with(&self, peer: &NodeId) -> bool {
        self.by_peer
            .get(peer)
            .is_some_and(|pull| pull.is_running() || pull.due().is_some() && self.may_fill())
    }

    /// Whether the first stream since the handshake with this peer runs, or is about to.
    pub(crate) fn is_catching_up_with(&self, peer: &NodeId) -> bool {
        self.is_busy_with(peer) && self.by_peer[peer].is_first
    }

    /// Whether a stream waits for the bytes of a step.
    pub(crate) fn has_backlog(&self, links: &LinkView) -> bool {
        self.by_peer.iter().any(|(peer, pull)| pull.is_under_way(links, peer) && links.has_backlog(peer))
    }

    /// Whether no stream runs or can start by itself.
    pub(crate) fn is_idle(&self) -> bool {
        self.by_peer.values().all(|pull| !pull.is_running() && (pull.due().is_none() || !self.may_fill()))
    }

    /// The last known digest of the peer's `seen`.
    pub fn digest(&self, peer: &NodeId) -> Option<u64> {
        self.by_peer.get(peer)?.digest
    }

    /// The totals of all streams.
    pub fn progress(&self) -> Progress {
        Progress { moved: self.moved, closed: self.closed, recent: self.recent }
    }

    /// Time since `peer` and this node last had the same versions. `is_apart` says that one of them is known to lack
    /// a version, although their last digests were equal.
    pub fn divergent_for(&self, now: Now, peer: &NodeId, is_apart: bool) -> Duration {
        match self.by_peer.get(peer) {
            Some(pull) if (is_apart || !pull.in_step) && pull.in_step_at != Instant::default() => {
                now.mono.since(pull.in_step_at)
            }
            _ => Duration::ZERO,
        }
    }

    /// Whether this is the last known digest of `peer`.
    pub fn has_digest(&self, peer: &NodeId, digest: u64) -> bool {
        self.by_peer.get(peer).is_some_and(|pull| pull.digest == Some(digest))
    }

    /// Time at which another stream may start. If one stream runs, it must have received nothing for `SLOW_AFTER`.
    /// `None` if no other stream may start while this one runs.
    fn room_at(&self) -> Option<Instant> {
        let is_alone = self.bootstrap_streams != BootstrapStreams::Several;
        let running = self.by_peer.values().filter(|pull| pull.is_running() && (is_alone || !pull.is_slow));
        let (count, heard_at) =
            running.fold((0, Instant::default()), |(count, at), pull| (count + 1, at.max(pull.heard_at)));
        match (count, self.bootstrap_streams) {
            (_, BootstrapStreams::Nothing) | (1.., BootstrapStreams::One) | (PULLS_MAX.., _) => None,
            (0, _) => Some(Instant::default()),
            _ => Some(heard_at + SLOW_AFTER),
        }
    }

    fn expecting(&mut self, peer: &NodeId, request: u64, answer: u32) -> Option<&mut PullStream> {
        let pull = self.by_peer.get_mut(peer).filter(|pull| pull.request == request)?;
        match pull.state {
            // A pull that arrived twice has two answers. This node uses the answer that arrives first and ignores the
            // other one.
            StreamState::Connecting => {
                pull.answer = answer;
                Some(pull)
            }
            StreamState::Streaming if pull.answer == answer => Some(pull),
            _ => None,
        }
    }

    fn fail(&mut self, cx: &mut Context<impl Storage>, peer: &NodeId) {
        let pull = self.by_peer.get_mut(peer).expect("the caller has just found it");
        pull.become_state(StreamState::Error);
        pull.failures += 1;
        let is_urgent = self.filling.is_some() && !cx.out.links.is_far(peer);
        let failures = if is_urgent { pull.failures.min(COPY_FAILURES_MAX) } else { pull.failures };
        let wait = backoff(&self.timing, failures, &mut cx.rng);
        pull.retry_at = Some(cx.now.mono + wait);
        cx.out.count("pulls_failed", 1);
    }
}
