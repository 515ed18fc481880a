//! One end of a pipe. It delivers each frame once and in the order of its lane, or the whole pipe is replaced.
//!
//! No timer repeats bytes. A path keeps their order, so the answer to a later segment proves that they were lost.

use std::collections::VecDeque;
use std::time::Duration;

use bytes::Bytes;

use super::lane::ByteLane;
use super::pace::{PathEstimate, SEGMENT_MIN};
use super::packet::Segment;
use crate::model::Instant;

pub(super) const CONTROL: usize = 0;
pub(super) const DATA: usize = 1;
/// Maximum number of segments whose answers are timed.
const TIMED_MAX: usize = 512;
/// Maximum number of exchanges that are told apart.
const EXCHANGES_MAX: usize = 16;
/// The time for which an answer waits for a segment to travel with.
const ANSWER_DELAY: Duration = Duration::from_millis(50);

#[derive(Debug, Default)]
pub(super) struct Pipe {
    pub mine: u64,
    /// Known once the peer has repeated `mine`.
    pub theirs: Option<u64>,
    pub lanes: [ByteLane; 2],
    pub pace: PathEstimate,
    stamp: u64,
    echo: u64,
    timed: VecDeque<TimedSegment>,
    exchanges: VecDeque<Exchange>,
    /// When the peer must get a segment, and the bytes that have arrived since the last one.
    pub answer_at: Option<Instant>,
    unanswered: u64,
    /// The last time at which a backlog began or shrank.
    pub moved_at: Instant,
}

#[derive(Debug)]
struct TimedSegment {
    stamp: u64,
    at: Instant,
    /// The positions that the peer had confirmed before.
    confirmed: [u64; 2],
    ends: [u64; 2],
    in_flight: u64,
}

/// Messages to the peer, and all that it had queued once it had handled them. That includes their answers.
#[derive(Debug)]
struct Exchange {
    began: Instant,
    ours: [u64; 2],
    theirs: Option<[u64; 2]>,
    ended: Option<Instant>,
}

impl Pipe {
    pub fn new(mine: u64) -> Pipe {
        Pipe { mine, ..Pipe::default() }
    }

    fn each(&self, of: impl Fn(&ByteLane) -> u64) -> [u64; 2] {
        self.lanes.each_ref().map(of)
    }

    pub fn sum(&self, of: impl Fn(&ByteLane) -> u64) -> u64 {
        self.each(of).into_iter().fold(0, u64::saturating_add)
    }

    /// The bytes that have yet to arrive, in both directions.
    pub fn backlog(&self) -> u64 {
        self.sum(|lane| (lane.end() - lane.confirmed).saturating_add(lane.announced - lane.received))
    }

    pub fn push(&mut self, now: Instant, lane: usize, frame: &[u8]) {
        if self.backlog() == 0 {
            self.moved_at = now;
        }
        self.lanes[lane].push(frame);
        let is_full = self.exchanges.len() >= EXCHANGES_MAX;
        let joins_last = is_full || self.exchanges.back().is_some_and(|last| last.began == now);
        let began = joins_last.then(|| self.exchanges.pop_back()).flatten().map_or(now, |last| last.began);
        self.exchanges.push_back(Exchange {
            began,
            ours: self.each(ByteLane::end),
            theirs: None,
            ended: None,
        });
    }

    /// The time of the oldest message that is still on its way, or whose answer is. A follow-up gets two more round trips.
    pub fn oldest(&mut self, now: Instant) -> Option<Instant> {
        let grace = self.pace.usual * 2;
        while self.exchanges.front().is_some_and(|first| first.ended.is_some_and(|at| at + grace <= now)) {
            self.exchanges.pop_front();
        }
        self.exchanges.front().map(|first| first.began)
    }

    pub fn is_answered(&self) -> bool {
        self.timed.is_empty()
    }

    /// The old estimate says nothing about the new path.
    pub fn on_new_path(&mut self, now: Instant) {
        let is_thin = self.pace.is_thin;
        (self.pace, self.moved_at) = (PathEstimate::default(), now);
        self.pace.is_thin = is_thin;
        self.timed.clear();
    }

    /// Takes a segment, and returns the frames that it completes. `None` if the stream is broken.
    pub fn receive(&mut self, now: Instant, segment: &Segment, stall: Duration) -> Option<Vec<Bytes>> {
        let before = (self.sum(|lane| lane.confirmed), self.sum(|lane| lane.received), self.backlog());
        if self.is_taken_back(segment) {
            return None;
        }
        let mut frames = Vec::new();
        for (lane, part) in self.lanes.iter_mut().zip(&segment.lanes) {
            lane.confirm(part.received);
            lane.receive(part, &mut frames).then_some(())?;
        }
        let (confirmed, received) = (self.sum(|lane| lane.confirmed), self.sum(|lane| lane.received));
        if (confirmed, received) != (before.0, before.1) || before.2 == 0 {
            self.moved_at = now;
        }
        self.pace.measure(now, confirmed + received, self.backlog() > SEGMENT_MIN);
        self.on_echo(now, segment.echo, stall, confirmed - before.0);
        self.follow_exchanges(now);
        self.unanswered += received - before.1;
        if segment.stamp > 0 {
            self.echo = self.echo.max(segment.stamp);
            let is_urgent = received == before.1 || self.unanswered >= SEGMENT_MIN;
            self.answer_at = if is_urgent { Some(now) } else { self.answer_at.or(Some(now + ANSWER_DELAY)) };
        }
        Some(frames)
    }

    /// Whether an answer lacks bytes that the peer had confirmed before the question. They are gone, so the gap would stay for good.
    fn is_taken_back(&self, answer: &Segment) -> bool {
        let question = self.timed.iter().take_while(|timed| timed.stamp <= answer.echo).last();
        question
            .is_some_and(|it| answer.lanes.iter().zip(it.confirmed).any(|(part, had)| part.received < had))
    }

    fn on_echo(&mut self, now: Instant, echo: u64, stall: Duration, bytes: u64) {
        let answered = self.timed.partition_point(|timed| timed.stamp <= echo);
        let Some(last) = self.timed.drain(..answered).next_back() else { return };
        self.pace.on_answer(now.since(last.at), stall, bytes, last.in_flight);
        for (number, lane) in self.lanes.iter_mut().enumerate() {
            if lane.confirmed < last.ends[number] {
                lane.sent = lane.confirmed;
                // The segments behind the gap prove nothing new.
                self.timed.iter_mut().for_each(|timed| timed.ends[number] = 0);
            }
        }
    }

    fn follow_exchanges(&mut self, now: Instant) {
        let reaches =
            |positions: [u64; 2], ends: [u64; 2]| positions[0] >= ends[0] && positions[1] >= ends[1];
        let (confirmed, received) = (self.each(|lane| lane.confirmed), self.each(|lane| lane.received));
        let announced = self.each(|lane| lane.announced);
        for exchange in
            self.exchanges.iter_mut().filter(|it| it.ended.is_none() && reaches(confirmed, it.ours))
        {
            exchange.ended = reaches(received, *exchange.theirs.get_or_insert(announced)).then_some(now);
        }
    }

    /// The next segment, if there are bytes and room for them, or an answer is due. A probe is sent in any case.
    pub fn next(&mut self, now: Instant, window: u64, is_probe: bool) -> Option<Segment> {
        let (to, in_flight) = (self.theirs?, self.sum(|lane| lane.sent - lane.confirmed));
        // The first round trip of a path is measured before data fills its queues.
        let is_open = self.pace.round_trip().is_some()
            || self.sum(ByteLane::unsent) + in_flight < SEGMENT_MIN
            || window == u64::MAX;
        let is_probe = is_probe || !is_open && self.timed.is_empty();
        let room = if is_open && in_flight < window {
            self.pace.segment().min(self.sum(ByteLane::unsent))
        } else {
            0
        };
        if room == 0 && !is_probe && self.answer_at.is_none_or(|at| at > now) {
            return None;
        }
        // Control messages go first, but cannot starve the data.
        let control = self.lanes[CONTROL].take(room - self.lanes[DATA].unsent().min(room / 4));
        let data = self.lanes[DATA].take(room - control.bytes.len() as u64);
        let mut segment =
            Segment { from: self.mine, to, echo: self.echo, lanes: [control, data], ..Segment::default() };
        if room > 0 || is_probe {
            self.stamp += 1;
            segment.stamp = self.stamp;
            self.timed.truncate(TIMED_MAX - 1);
            let confirmed = self.each(|lane| lane.confirmed);
            let (ends, in_flight) = (self.each(|lane| lane.sent), in_flight + room);
            self.timed.push_back(TimedSegment { stamp: self.stamp, at: now, confirmed, ends, in_flight });
        }
        (self.answer_at, self.unanswered) = (None, 0);
        Some(segment)
    }
}
