//! The links between sites. Like TCP, each needs a connection that one end has opened, keeps the order, and queues without a limit.

use std::collections::BTreeMap;
use std::time::Duration;

use reknit::internals::protocol::link::dialling::{
    BACKOFF_MAX, CONNECT_MAX, authentication_max, next_backoff, older_stays,
};

use crate::scenario::Scenario;
use crate::scenario::sites::SiteLink;

/// TCP, the challenge and the authentication.
const OPENING_ROUND_TRIPS: u32 = 3;
const OPENING_BYTES: u64 = 2500;
/// The length of a frame and its encryption.
const FRAME_HEADER_BYTES: u64 = 22;
/// The content of an IP packet, and its headers.
const PACKET_BYTES: u64 = 1448;
const PACKET_HEADER_BYTES: u64 = 52;

#[derive(Debug)]
pub(super) struct Cable {
    pub link: SiteLink,
    /// The node that dials.
    dialler: usize,
    connection: Option<SiteConnection>,
    /// For each end: the earliest time of its next attempt, and its last wait.
    retries: [(Duration, Duration); 2],
    /// For each end: whether the other one has yet to hear that their connection has ended.
    hangs_up: [bool; 2],
    /// In both directions, with the headers and acknowledgements of TCP.
    pub bytes: u64,
}

#[derive(Debug)]
struct SiteConnection {
    period: u128,
    /// When each end has dialled.
    dialled: [Option<Duration>; 2],
    /// When each direction is free.
    free_at: [Duration; 2],
}

/// By the numbers of their ends, the lower one first.
pub(super) type Cables = BTreeMap<[usize; 2], Cable>;

pub(super) fn ends(one: usize, other: usize) -> [usize; 2] {
    [one.min(other), one.max(other)]
}

pub(super) fn cables(scenario: &Scenario) -> Cables {
    let cable = |link: &SiteLink| {
        let [from, to] = link.ends.each_ref().map(|end| scenario.all_nodes().position(|name| name == end));
        Some((
            ends(from?, to?),
            Cable {
                link: link.clone(),
                dialler: from?,
                connection: None,
                retries: Default::default(),
                hangs_up: [false; 2],
                bytes: 0,
            },
        ))
    };
    scenario.sites.links.iter().filter_map(cable).collect()
}

impl Cable {
    pub fn is_open(&self) -> bool {
        self.connection.is_some()
    }

    pub fn close(&mut self) {
        (self.connection, self.hangs_up) = (None, [false; 2]);
    }

    /// Ends the connection so that both ends notice.
    pub fn hang_up(&mut self) {
        if self.connection.take().is_some() {
            self.hangs_up = [true; 2];
        }
    }

    /// The time at which the end of the connection arrives in place of this frame, if that is due.
    pub fn take_hang_up(&mut self, at: Duration, from: usize) -> Option<Duration> {
        std::mem::take(&mut self.hangs_up[usize::from(from != self.dialler)])
            .then(|| at + self.link.round_trip / 2)
    }

    /// One end dials, unless it waits after a failure. `period` is `None` if nobody will answer. `admits` runs the handshake.
    fn dial(&mut self, at: Duration, end: usize, period: Option<u128>, admits: impl FnOnce() -> bool) {
        let ((retry_at, backoff), trip) = (&mut self.retries[end], self.link.round_trip);
        if at < *retry_at {
            return;
        }
        let is_in_time = trip <= CONNECT_MAX && trip * (OPENING_ROUND_TRIPS - 1) <= authentication_max(trip);
        let Some(period) = period.filter(|_| is_in_time) else {
            *backoff = next_backoff(*backoff);
            *retry_at = at + *backoff;
            return;
        };
        if !admits() {
            (*retry_at, *backoff) = (at + BACKOFF_MAX, BACKOFF_MAX);
            return;
        }
        (*backoff, self.bytes) = (Duration::ZERO, self.bytes + OPENING_BYTES);
        let new =
            SiteConnection { period, dialled: [None; 2], free_at: [at + trip * OPENING_ROUND_TRIPS; 2] };
        let dialled = &mut self.connection.get_or_insert(new).dialled;
        dialled[end] = Some(at);
        let [Some(one), Some(other)] = *dialled else { return };
        // Each end sees the connection that it accepts half a round trip before its dialler does.
        let kept_by = |end: usize| {
            let mut opened =
                [(one, 0), (other, 1)].map(|(at, by)| (if by == end { at + trip / 2 } else { at }, by));
            opened.sort();
            let by_lower = opened.map(|(_, by)| self.link.ends[by] < self.link.ends[1 - by]);
            opened[usize::from(!older_stays(opened[1].0 - opened[0].0, by_lower))].1
        };
        assert_eq!(kept_by(0), kept_by(1), "both ends of {} keep the same connection", self.link);
    }

    /// The time at which a frame arrives, unless it is lost.
    pub fn carry(
        &mut self,
        at: Duration,
        from: usize,
        length: usize,
        is_cut: bool,
        admits: impl FnOnce() -> bool,
    ) -> Option<Duration> {
        let (period, end) = (self.link.period_at(at).filter(|_| !is_cut), usize::from(from != self.dialler));
        self.connection.take_if(|connection| Some(connection.period) != period);
        let accepts_after = self.link.round_trip * OPENING_ROUND_TRIPS - self.link.round_trip / 2;
        let is_known = |it: &SiteConnection| {
            it.dialled[end].is_some() || it.dialled[1 - end].is_some_and(|since| since + accepts_after <= at)
        };
        if (end == 0 || self.link.is_mutual) && !self.connection.as_ref().is_some_and(is_known) {
            self.dial(at, end, period, admits);
        }
        let free_at = &mut self.connection.as_mut().filter(|it| is_known(it))?.free_at[end];
        let content = length as u64 + FRAME_HEADER_BYTES;
        let packets = content.div_ceil(PACKET_BYTES);
        let bytes = content + packets * PACKET_HEADER_BYTES;
        *free_at = at.max(*free_at) + self.link.time_of(bytes);
        let arrival =
            Some(*free_at + self.link.round_trip / 2).filter(|at| self.link.period_at(*at) == period)?;
        self.bytes += bytes + packets.div_ceil(2) * PACKET_HEADER_BYTES;
        Some(arrival)
    }
}
