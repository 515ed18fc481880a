//! The machine below one actor: its disk, its clocks, and the inputs that wait for it.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use bytes::Bytes;
use reknit_actor::parts::Backlog;
use reknit_actor::{Actor, Output, RequestId};

use crate::device::SimDevice;
use crate::parts::clocks::{ClockModel, MachineClock};
use crate::parts::figures::Draw;
use crate::parts::random::{self, MomentRng};
use crate::scenario::Scenario;

pub(crate) struct Machine<A: Actor> {
    pub clock: MachineClock,
    pub disk: SimDevice,
    /// The time that each sync takes longer.
    pub sync_time: Duration,
    /// The factor of the step `slow`.
    pub slowdown: u32,
    /// The messages for this node that are in transit or wait for a turn, by sender.
    pub backlogs: Vec<Backlog>,
    /// The kind of output before which the node is isolated.
    pub isolate_on: Option<String>,
    /// The key of this machine's random numbers.
    pub key: u64,
    /// The key of its drift and of the seeds of its actor.
    pub actor_key: u64,
    /// Whether the seed of a start depends on all earlier ones, as in a scenario with `draws: shared`.
    counts_all_starts: bool,
    /// The time of the last start, and the number of starts at that time.
    pub last_start: Option<(Duration, u64)>,
    /// Whether the actor has ended its process itself.
    pub has_stopped: bool,
    /// The last result of `System::state`.
    pub state: String,
    /// The number of messages in the last second of the run, and the last of them.
    pub last_second: (u64, Bytes),
    pub process: Process<A>,
}

/// The part of a machine that a crash destroys, apart from the actor.
pub(crate) struct Process<A: Actor> {
    pub started: Duration,
    /// The beginning of its pause.
    pub paused: Option<Duration>,
    /// Whether the members have changed since the last turn.
    pub has_new_peers: bool,
    /// The kind of output after which the power fails.
    pub crash_on: Option<String>,
    /// Frames with their senders.
    pub frames: VecDeque<(usize, Bytes)>,
    /// Requests, as positions in the history.
    pub requests: VecDeque<usize>,
    /// The number of requests that the actor has got.
    pub request_count: u64,
    /// The position in the history of each request that the actor has got and not answered.
    pub unanswered: BTreeMap<RequestId, usize>,
    /// The true time of the actor's next timer.
    pub wakeup: Option<Duration>,
    /// The time at which the sync of the current turn ends, and the outputs that wait for it.
    pub syncing: Option<(Duration, Vec<Output<A>>)>,
}

impl<A: Actor> Process<A> {
    pub fn new(started: Duration) -> Self {
        Process {
            started,
            paused: None,
            has_new_peers: false,
            crash_on: None,
            frames: VecDeque::new(),
            requests: VecDeque::new(),
            request_count: 0,
            unanswered: BTreeMap::new(),
            wakeup: None,
            syncing: None,
        }
    }

    /// The positions in the history of all requests that have reached it and have no reply.
    pub fn open_requests(&self) -> Vec<usize> {
        self.unanswered.values().chain(&self.requests).copied().collect()
    }

    /// The time at which the process begins or ends its next turn.
    pub fn acts_at(&self, now: Duration) -> Option<Duration> {
        match &self.syncing {
            _ if self.paused.is_some() => None,
            Some((until, _)) => Some(*until),
            None if self.frames.is_empty() && self.requests.is_empty() && !self.has_new_peers => self.wakeup,
            None => Some(now),
        }
    }
}

impl<A: Actor> Machine<A> {
    pub fn new(scenario: &Scenario, name: &str) -> Self {
        let [key, actor_key] = [None, scenario.node_seed]
            .map(|seed| random::key(seed.unwrap_or(scenario.seed), &format!("node/{name}")));
        let most = (scenario.drift * 1e6) as u64;
        let drawn = MomentRng::new(actor_key, Duration::MAX, 0).below(2 * most + 1) as i64 - most as i64;
        let drift_ppm = scenario.own_drifts.get(name).map_or(drawn, |drift| (drift * 1e6).round() as i64);
        let model = ClockModel { skew: Draw::Each(0..=0), granularity: Duration::from_millis(1), drift_ppm };
        Machine {
            clock: MachineClock::new(&model, scenario.seed, name),
            disk: SimDevice::default(),
            sync_time: Duration::ZERO,
            slowdown: 1,
            backlogs: vec![Backlog::default(); scenario.nodes.len()],
            isolate_on: None,
            key,
            actor_key,
            counts_all_starts: scenario.shares_draws,
            last_start: None,
            has_stopped: false,
            state: String::new(),
            last_second: (0, Bytes::new()),
            process: Process::new(Duration::ZERO),
        }
    }

    /// Notes a start, and returns its `Start::seed`. That depends on the time and not on earlier starts, so the removal of
    /// one restart from a scenario leaves the seeds of the others.
    pub fn seed_of_start(&mut self, at: Duration) -> u64 {
        let at = if self.counts_all_starts { Duration::ZERO } else { at };
        let before = self.last_start.filter(|(last, _)| *last == at).map_or(0, |(_, count)| count);
        self.last_start = Some((at, before + 1));
        MomentRng::new(self.actor_key ^ random::nanos(at), Duration::MAX, before + 1).draw()
    }
}
