//! The machine below one actor: its disk, its clocks, and the inputs that wait for it.

use std::collections::{BTreeMap, VecDeque};
use std::io;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use bytes::Bytes;
use reknit_actor::parts::{Backlog, Changes, Device, Rows, apply, open_disk};
use reknit_actor::{Actor, Disk, Output, RequestId};

use crate::parts::clocks::{ClockModel, MachineClock};
use crate::parts::faults::{Moment, Trap};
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
    pub starts: u64,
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
        let drift_ppm = MomentRng::new(actor_key, Duration::MAX, 0).below(2 * most + 1) as i64 - most as i64;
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
            starts: 0,
            has_stopped: false,
            state: String::new(),
            last_second: (0, Bytes::new()),
            process: Process::new(Duration::ZERO),
        }
    }
}

/// The medium below a simulated disk. Clones share it.
#[derive(Clone, Default)]
pub(crate) struct SimDevice(Arc<Mutex<DeviceState>>);

#[derive(Default)]
pub(crate) struct DeviceState {
    pub durable: Rows,
    /// The fault that waits for its moment.
    pub armed: Option<Trap>,
    /// The fault that has happened to this process.
    pub sprung: Option<Moment>,
    /// Whether the writes of a sync that returns an error become durable.
    pub keeps_failed_sync: bool,
    /// The number of syncs in the current turn.
    pub syncs: u32,
}

impl SimDevice {
    pub fn get(&self) -> MutexGuard<'_, DeviceState> {
        self.0.lock().expect("no panic with the lock held")
    }

    pub fn open(&self) -> Disk {
        open_disk(self.get().durable.clone(), Box::new(self.clone()))
    }
}

impl DeviceState {
    /// Whether the power has failed during a sync.
    pub fn has_lost_power(&self) -> bool {
        matches!(self.sprung, Some(Moment::BeforeSync | Moment::AfterSync))
    }
}

impl Device for SimDevice {
    fn commit(&mut self, changes: &Changes) -> io::Result<()> {
        let state = &mut *self.get();
        // The actor runs to the end of its turn, but nothing of that reaches the disk or the network.
        if state.has_lost_power() {
            return Ok(());
        }
        state.syncs += 1;
        let is_due = |trap: &mut Trap| {
            trap.moment != Moment::MidSend
                && trap.position.as_mut().is_none_or(|left| {
                    *left -= 1;
                    *left == 0
                })
        };
        let moment = state.armed.take_if(is_due).map(|trap| trap.moment);
        state.sprung = moment.or(state.sprung);
        let (is_kept, result) = match moment {
            Some(Moment::BeforeSync) => (false, Ok(())),
            Some(Moment::IoError) => (state.keeps_failed_sync, Err(io::Error::other("simulated disk error"))),
            Some(Moment::DiskFull) => (false, Err(io::ErrorKind::StorageFull.into())),
            Some(Moment::AfterSync | Moment::MidSend) | None => (true, Ok(())),
        };
        if is_kept {
            apply(changes, &mut state.durable);
        }
        result
    }
}
