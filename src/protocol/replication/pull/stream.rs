//! The state of the stream from one peer.

use std::collections::BTreeSet;
use std::time::Duration;

use rand::Rng;

use crate::model::key_mark::SKIMMED;
use crate::model::{DotSet, Feature, Instant, LogPosition, NodeId, Now, Origin};
use crate::protocol::completeness::{Completeness, Testimony};
use crate::protocol::context::Context;
use crate::protocol::gc::dot_digest::DotDigest;
use crate::protocol::link::LinkView;
use crate::protocol::replica::Replica;
use crate::protocol::replication::stream_state::StreamState;
use crate::protocol::wire::message::{Message, PassMark, Pull, Selection, StepEnd};
use crate::storage::Storage;

#[derive(Debug)]
pub struct PullStream {
    pub state: StreamState,
    /// The last known digest of the peer's `seen`.
    pub digest: Option<u64>,
    /// Whether that digest equalled this node's.
    pub in_step: bool,
    /// Time at which the digests were last equal, or at which the peer was first heard.
    pub in_step_at: Instant,
    /// Time of the next check whether a stream is needed.
    pub look_at: Option<Instant>,
    /// The origin whose pushed dots have a gap, if that gap is the only reason for the next check.
    pub hole: Option<Origin>,
    /// Number of the current request.
    pub request: u64,
    pub asked_at: Option<Instant>,
    pub selection: Selection,
    /// Number of versions that this node had lost to disk errors and resyncs when it sent the request.
    pub losses: u64,
    /// Number of the answer whose parts this node accepts. The peer answers twice if the request arrives twice.
    pub answer: u32,
    pub parts: BTreeSet<u16>,
    pub end: Option<StepEnd>,
    /// The mark that has come with that end.
    pub mark: Option<PassMark>,
    /// Position in the peer's log of the pass that requests only recent versions.
    pub recent_position: Option<LogPosition>,
    /// After that pass: the selection of all other versions.
    pub rest: Option<Selection>,
    /// Whether that pass ends with this step.
    pub ends_recent: bool,
    /// Whether the step contained entries.
    pub has_entries: bool,
    /// The end of the peer's log at the last step, and whether it has grown since the step before.
    log_end: Option<u64>,
    pub is_source_busy: bool,
    /// Time at which the next step is requested.
    pub ack_at: Option<Instant>,
    /// Whether this is the last step of the stream.
    pub closes: bool,
    /// Time of the last message of the stream, or of its start if none has arrived.
    pub heard_at: Instant,
    /// Time at which the stream fails if nothing arrives.
    pub silent_at: Instant,
    /// Whether it waits for a slow link. It then holds up only streams that would bring the same.
    pub is_slow: bool,
    pub failures: u32,
    /// Time of the next attempt after a failure.
    pub retry_at: Option<Instant>,
    /// The question of a handoff that waits until this node has read the peer's whole log.
    pub question: Option<u64>,
    /// The value of `question` when the current step was requested.
    pub step_question: Option<u64>,
    pub moved: u64,
    /// The retired ranges in the current step, and the word of the peer at its end.
    pub ranges: DotSet,
    pub testimony: Testimony,
    /// Whether the current step was requested since the last [`Pulls::read_anew`](super::Pulls::read_anew).
    pub is_fresh: bool,
    /// The word of the peer at the last end of its log since then.
    pub read: Option<Testimony>,
    /// Whether this process has ever reached the end of the peer's log.
    pub was_level: bool,
    /// Whether no stream has ended since the handshake opened.
    pub is_first: bool,
    /// Whether the end of the stream has brought dots whose versions are gone.
    pub has_bare_dots: bool,
    /// Whether a hub has stood for the peer since it was last a source.
    pub was_behind_hub: bool,
    /// Whether entries of the current step may be left out.
    pub skims: bool,
    /// The position up to which the log was skimmed.
    skimmed: Option<LogPosition>,
}

impl PullStream {
    pub fn new() -> PullStream {
        PullStream {
            state: StreamState::Waiting,
            digest: None,
            in_step: false,
            in_step_at: Instant::default(),
            look_at: None,
            hole: None,
            request: 0,
            asked_at: None,
            selection: Selection::All,
            losses: 0,
            answer: 0,
            parts: BTreeSet::new(),
            end: None,
            mark: None,
            recent_position: None,
            rest: None,
            ends_recent: false,
            has_entries: false,
            log_end: None,
            is_source_busy: false,
            ack_at: None,
            closes: false,
            heard_at: Instant::default(),
            silent_at: Instant::default(),
            is_slow: false,
            failures: 0,
            retry_at: None,
            question: None,
            step_question: None,
            moved: 0,
            ranges: DotSet::default(),
            testimony: Testimony::default(),
            is_fresh: false,
            read: None,
            was_level: false,
            is_first: false,
            has_bare_dots: false,
            was_behind_hub: false,
            skims: false,
            skimmed: None,
        }
    }

    pub fn become_state(&mut self, next: StreamState) {
        assert!(self.state.may_become(next), "a stream does not go from {:?} to {next:?}", self.state);
        self.state = next;
    }

    pub fn is_running(&self) -> bool {
        !matches!(self.state, StreamState::Waiting | StreamState::Error)
    }

    /// Whether a slow link still holds the last request, or its answer.
    pub fn is_under_way(&self, links: &LinkView, peer: &NodeId) -> bool {
        self.asked_at.is_some_and(|at| links.is_under_way(peer, at))
    }

    /// Time of the next check or retry, for a stream that does not run.
    pub fn due(&self) -> Option<Instant> {
        match (self.state, self.retry_at) {
            (StreamState::Error, Some(retry_at)) => Some(retry_at),
            _ => self.look_at,
        }
    }

    pub fn start(&mut self, now: Now, rng: &mut impl Rng, silence_max: Duration) {
        self.become_state(StreamState::Connecting);
        self.request = rng.next_u64();
        self.ack_at = None;
        self.closes = false;
        self.look_at = None;
        self.retry_at = None;
        self.moved = 0;
        self.heard_at = now.mono;
        self.silent_at = now.mono + silence_max;
    }

    /// Requests the next step. During a bootstrap, versions from `since` on come first.
    pub fn ask(
        &mut self,
        cx: &mut Context<impl Storage>,
        peer: &NodeId,
        credit: u32,
        since: u64,
        skims: bool,
    ) {
        self.skims = skims;
        self.request = self.request.wrapping_add(1);
        (self.asked_at, self.is_slow) = (Some(cx.now.mono), cx.out.links.is_slow(peer));
        // Over a far link, the peer sizes the step.
        let credit = if cx.out.links.is_far(peer) { credit.saturating_mul(4) } else { credit };
        self.step_question = self.question;
        (self.ranges, self.is_fresh) = (DotSet::default(), true);
        self.parts.clear();
        self.end = None;
        self.ends_recent = false;
        self.has_entries = false;
        if self.losses != cx.replica.losses() {
            // An earlier pass over recent versions may have delivered the lost version, so start that pass again.
            (self.rest, self.recent_position) = (None, None);
            self.losses = cx.replica.losses();
        }
        let mark = cx.replica.key_marks.of(peer).filter(|_| cx.out.level.has(Feature::KeyMarks));
        let marked = mark.map(|mark| mark.selection);
        self.selection = if skims { SKIMMED } else { next_selection(self.rest, marked, since) };
        let position = match (self.selection, marked) {
            _ if skims => self.skimmed.or(cx.replica.position(peer)),
            (Selection::Recent { .. }, Some(Selection::Rest { until, .. })) => {
                self.recent_position.or(Some(until))
            }
            (Selection::Recent { .. }, _) => self.recent_position,
            (Selection::All | Selection::Rest { .. }, _) => cx.replica.position(peer),
        };
        let seen = DotDigest::of(cx.replica.seen(), &cx.membership.open_origins());
        let pull = Pull { request: self.request, seen, position, selection: self.selection, credit };
        let message = match mark.filter(|mark| mark.serves(self.selection)) {
            Some(mark) => Message::KeyPull(pull, Box::new(mark.clone())),
            None => Message::Pull(pull),
        };
        cx.out.send(peer, message);
    }

    pub fn heard(&mut self, now: Now, silence_max: Duration) {
        self.heard_at = now.mono;
        self.silent_at = now.mono + silence_max;
        if self.state == StreamState::Connecting {
            self.become_state(StreamState::Streaming);
        }
    }

    /// Completes the step if all its parts have arrived, and advances the position in the peer's log. After the last
    /// step, this node has also seen everything that the peer has seen.
    pub fn complete(&mut self, replica: &mut Replica, peer: &NodeId) {
        let is_whole = |end: &mut StepEnd| self.parts.range(..end.parts).count() == usize::from(end.parts);
        let Some(StepEnd { position, seen, .. }) = self.end.take_if(is_whole) else { return };
        self.become_state(StreamState::Applying);
        self.is_source_busy = self.log_end.replace(position.end).is_some_and(|end| end != position.end);
        if let Some(mark) = self.mark.take().filter(|_| !self.skims && self.losses == replica.losses()) {
            if mark.is_whole() {
                // The pass over old versions need not read the keys again.
                replica.set_position(peer, Some(position));
            }
            replica.key_marks.set(peer, mark);
        }
        match self.selection {
            _ if self.skims => (self.skimmed, self.closes) = (Some(position), position.at == position.end),
            // This node lost a version after it sent the request, so the position must not advance. The next pull
            // reads the log again from before that version.
            _ if self.losses != replica.losses() => {}
            Selection::Recent { since } => {
                self.ends_recent = position.at == position.end;
                self.recent_position = (!self.ends_recent).then_some(position);
                self.rest = self.ends_recent.then_some(Selection::Rest { since, until: position });
            }
            Selection::All | Selection::Rest { .. } => {
                replica.set_position(peer, Some(position));
                self.closes = seen.is_some();
                if let Some(seen) = seen {
                    self.has_bare_dots |= !replica.seen().includes(&seen);
                    replica.cover_ranges(seen.retired(), &std::mem::take(&mut self.ranges));
                    replica.cover(&seen);
                    replica.key_marks.retain(|marked| marked != peer);
                    // A peer whose log has never had an entry is empty, whatever it says.
                    let state = if position.end == 0
                        && replica.seen().is_empty()
                        && self.testimony.state == Completeness::Complete
                    {
                        Completeness::Empty
                    } else {
                        self.testimony.state
                    };
                    self.read = self.is_fresh.then_some(Testimony { state, ..self.testimony });
                    (self.was_level, self.is_first) = (true, false);
                    (self.rest, self.skimmed) = (None, None);
                }
            }
        }
        self.become_state(StreamState::FsyncPending);
    }
}

/// The selection of the next pull. `rest` follows a complete pass over recent versions, `marked` is that of the stored mark, and a
/// copy that takes no writes yet wants the versions from `since` on first.
///
/// After a restart, a copy keeps the border between recent and old versions, because its mark counts for no other.
fn next_selection(rest: Option<Selection>, marked: Option<Selection>, since: u64) -> Selection {
    match (rest, marked) {
        (Some(rest), _) => rest,
        _ if since == 0 => Selection::All,
        (None, Some(Selection::All)) => Selection::All,
        (None, Some(Selection::Recent { since } | Selection::Rest { since, .. })) => {
            Selection::Recent { since }
        }
        (None, None) => Selection::Recent { since },
    }
}
