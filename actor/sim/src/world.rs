//! Plays one scenario in simulated time, on the calling thread.

mod faults;
mod outputs;
mod turns;

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use reknit_actor::parts::decode;
use reknit_actor::{Actor, NodeId};

use crate::action::Action;
use crate::cluster::{Call, Cluster, Violation};
use crate::machine::Machine;
use crate::parts::event_loop::{EventLoop, NextEvent};
use crate::parts::figures::show_duration;
use crate::parts::links::{NetworkModel, SimLinks};
use crate::parts::page::Delivery;
use crate::parts::panics::catch_panic;
use crate::scenario::{Scenario, Step};
use crate::system::{Request, System};
use crate::trace::{Activity, EntryKind, SharedTrace, described};

const SECOND: Duration = Duration::from_secs(1);
/// Maximum number of turns and arrivals in one run.
const EVENTS_MAX: u64 = 2_000_000;
/// Maximum number of turns and arrivals during which no time passes.
const STANDSTILL_MAX: u64 = 100_000;
/// Maximum number of frames that wait for one node. Further frames are lost, as in a real network.
const FRAMES_WAITING_MAX: usize = 1024;

type Checked = Result<(), Violation>;

pub(crate) struct World<S: System> {
    system: S,
    cluster: Cluster<S::Actor>,
    machines: Vec<Machine<S::Actor>>,
    links: SimLinks,
    frames: EventLoop<Frame>,
    bytes_in_transit: usize,
    /// The replies that the scenario expects and has not got, by position in the history.
    expected: BTreeMap<usize, String>,
    events: u64,
    /// The time at which the run ends.
    end: Duration,
    trace: SharedTrace,
}

struct Frame {
    from: usize,
    to: usize,
    bytes: Bytes,
    /// The entry of the trace that notes whether it arrives.
    entry: Option<usize>,
}

impl<S: System> Drop for World<S> {
    fn drop(&mut self) {
        // The run has its verdict. A second panic would abort the process.
        self.cluster.actors.drain(..).for_each(|actor| drop(catch_panic(|| drop(actor))));
    }
}

impl<S: System> World<S> {
    pub fn new(scenario: &Scenario, trace: SharedTrace) -> Self {
        let nodes = || scenario.nodes.iter();
        World {
            system: S::default(),
            cluster: Cluster {
                now: Duration::ZERO,
                ids: nodes().map(|name| NodeId::new(name).expect("the parser checks names")).collect(),
                actors: nodes().map(|_| None).collect(),
                history: Vec::new(),
                counts: BTreeMap::new().into(),
            },
            machines: nodes().map(|name| Machine::new(scenario, name)).collect(),
            links: SimLinks::new(&NetworkModel::default(), &scenario.nodes, scenario.seed),
            frames: EventLoop::new(),
            bytes_in_transit: 0,
            expected: BTreeMap::new(),
            events: 0,
            end: (scenario.end() + SECOND).saturating_add(S::SETTLE_TIME),
            trace,
        }
    }

    /// Plays the scenario up to its end or its first violation.
    pub fn play(&mut self, scenario: &Scenario) -> Checked {
        (0..self.machines.len()).try_for_each(|node| self.start(node))?;
        for Step { at, line } in &scenario.timeline {
            self.run_until(*at)?;
            self.begin(None, "a verb");
            match Action::read(line, &scenario.nodes, S::VERBS).expect("the step was checked") {
                Action::Fault(fault) => self.inject(fault, line)?,
                Action::Request { node, request, expected } => self.ask(node, request, expected, line)?,
            }
        }
        self.run_until(scenario.end() + SECOND)?;
        self.end_faults()?;
        self.run_until(self.end)?;
        self.judge()
    }

    /// How often each event and situation has happened.
    pub fn counts(&self) -> BTreeMap<&'static str, u64> {
        self.cluster.counts.borrow().clone()
    }

    fn run_until(&mut self, until: Duration) -> Checked {
        let mut standstill = 0;
        loop {
            let now = self.cluster.now;
            let machines = self.machines.iter().zip(0..);
            let timer =
                machines.filter_map(|(machine, node)| Some((machine.process.acts_at(now)?, node))).min();
            let Some((at, event)) = self.frames.next(timer, until) else { break };
            self.cluster.now = now.max(at);
            self.events += 1;
            standstill = if at > now { 0 } else { standstill + 1 };
            match event {
                NextEvent::FrameArrives(frame) => self.arrive(frame),
                NextEvent::MachineActs(node) if self.events > EVENTS_MAX || standstill > STANDSTILL_MAX => {
                    let (id, at) = (&self.cluster.ids[node], show_duration(at));
                    let text = format!(
                        "node {id} is still busy at {at}, after {} turns and messages of the cluster",
                        self.events
                    );
                    return Err(Violation::new("endless", text));
                }
                NextEvent::MachineActs(node) if self.machines[node].process.syncing.is_some() => {
                    self.end_turn(node)?
                }
                NextEvent::MachineActs(node) => self.take_turn(node)?,
            }
        }
        self.cluster.now = until;
        Ok(())
    }

    fn arrive(&mut self, Frame { from, to, bytes, entry }: Frame) {
        self.bytes_in_transit -= bytes.len();
        let waiting = &mut self.machines[to].process.frames;
        let outcome = if !self.links.arrives(from, to) {
            Delivery::CutInFlight
        } else if self.cluster.actors[to].is_none() {
            Delivery::ReceiverDown
        } else if waiting.len() == FRAMES_WAITING_MAX {
            Delivery::Lost
        } else {
            return waiting.push_back((from, bytes));
        };
        if let Some(entry) = entry
            && let EntryKind::Message { delivery, .. } = &mut self.trace.get().entries[entry].kind
        {
            *delivery = outcome;
        }
    }

    fn ask(&mut self, node: usize, request: Request<S>, expected: Option<String>, line: &str) -> Checked {
        let (id, call, asked) =
            (self.cluster.ids[node].clone(), self.cluster.history.len(), self.cluster.now);
        if self.cluster.actors[node].is_none() {
            self.note(Some(node), "log", &format!("is down, and misses: {line}"));
            return expected
                .map_or(Ok(()), |_| Err(Violation::new("expect", format!("node {id} is down at `{line}`"))));
        }
        self.trace.get().record(asked, Some(node), EntryKind::Request(call), line);
        self.cluster.history.push(Call { node: id, request, asked, answer: None });
        self.expected.extend(expected.map(|reply| (call, reply)));
        self.machines[node].process.requests.push_back(call);
        Ok(())
    }

    fn judge(&mut self) -> Checked {
        for (node, machine) in self.machines.iter().enumerate() {
            let (count, last) = &machine.last_second;
            if *count > S::IDLE_MESSAGES_MAX {
                self.begin(Some(node), "a message");
                let last = decode::<<S::Actor as Actor>::Message>(last)
                    .map_or_else(|error| error, |last| described(&last));
                let text = format!(
                    "node {} still sends {count} messages a second {} after the last fault (IDLE_MESSAGES_MAX is {}), such as {last}",
                    self.cluster.ids[node],
                    show_duration(S::SETTLE_TIME),
                    S::IDLE_MESSAGES_MAX,
                );
                return Err(Violation::new("never-quiet", text));
            }
        }
        self.begin(None, "System::judge");
        if let Some((call, expected)) = self.expected.first_key_value() {
            let Call { node, request, .. } = &self.cluster.history[*call];
            return Err(Violation::new(
                "expect",
                format!("{request:?} to {node} got no reply, expected {expected}"),
            ));
        }
        self.system.judge(&self.cluster)
    }

    /// Announces a call of the user's code.
    fn begin(&self, node: Option<usize>, name: &'static str) {
        let activity = &mut self.trace.get().activity;
        *activity = Activity { number: activity.number + 1, at: self.cluster.now, node, name };
    }

    fn note(&self, node: Option<usize>, what: &'static str, text: &str) {
        self.trace.get().record(self.cluster.now, node, EntryKind::Event(what), text);
    }
}
