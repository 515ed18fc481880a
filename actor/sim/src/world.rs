//! Plays one scenario in simulated time, on the calling thread.

mod clients;
mod faults;
mod outputs;
mod turns;

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use reknit_actor::parts::decode;
use reknit_actor::{Actor, NodeId};

use crate::action::Action;
use crate::aim::SharedAdversary;
use crate::cluster::{Cluster, Violation};
use crate::linearizability::UNDECIDED;
use crate::machine::Machine;
use crate::parts::event_loop::{EventLoop, NextEvent};
use crate::parts::faults::{FaultStep, SharedStep, Trap};
use crate::parts::figures::show_duration;
use crate::parts::links::{NetworkModel, SimLinks};
use crate::parts::page::Delivery;
use crate::parts::panics::catch_panic;
use crate::plan::random_run;
use crate::scenario::{Scenario, Step};
use crate::system::System;
use crate::trace::{Activity, EntryKind, SharedTrace, described};

const SECOND: Duration = Duration::from_secs(1);
/// Maximum number of turns and arrivals in one run.
const EVENTS_MAX: u64 = 2_000_000;
/// Maximum number of turns and arrivals during which no time passes.
const STANDSTILL_MAX: u64 = 100_000;
/// The clients act like a machine with this number.
const CLIENTS: usize = usize::MAX;

type Checked = Result<(), Violation>;

pub(crate) struct World<S: System> {
    system: S,
    cluster: Cluster<S::Actor>,
    machines: Vec<Machine<S::Actor>>,
    links: SimLinks,
    frames: EventLoop<Frame>,
    bytes_in_transit: usize,
    clients: clients::Clients<S>,
    events: u64,
    /// The time at which the run ends.
    end: Duration,
    trace: SharedTrace,
    /// Only until the last step.
    adversary: Option<SharedAdversary>,
}

struct Frame {
    from: usize,
    to: usize,
    bytes: Bytes,
    /// The entry of the trace that notes whether it arrives.
    entry: Option<usize>,
    is_copy: bool,
}

impl<S: System> Drop for World<S> {
    fn drop(&mut self) {
        // The run has its verdict. A second panic would abort the process.
        self.cluster.actors.drain(..).for_each(|actor| drop(catch_panic(|| drop(actor))));
    }
}

impl<S: System> World<S> {
    pub fn new(scenario: &Scenario, trace: SharedTrace, adversary: Option<SharedAdversary>) -> Self {
        let nodes = || scenario.nodes.iter();
        let machines: Vec<Machine<S::Actor>> = nodes().map(|name| Machine::new(scenario, name)).collect();
        World {
            system: S::default(),
            cluster: Cluster {
                now: Duration::ZERO,
                ids: nodes().map(|name| NodeId::new(name).expect("the parser checks names")).collect(),
                is_member: nodes().map(|name| !scenario.later.contains(name)).collect(),
                actors: nodes().map(|_| None).collect(),
                disks: machines.iter().map(|machine| machine.disk.clone()).collect(),
                history: Vec::new(),
                calls_under_faults: None,
                counts: BTreeMap::new().into(),
            },
            machines,
            links: SimLinks::new(&NetworkModel::default(), &scenario.nodes, scenario.seed),
            frames: EventLoop::new(),
            bytes_in_transit: 0,
            clients: clients::Clients::new(scenario),
            events: 0,
            end: (scenario.end() + SECOND).saturating_add(S::SETTLE_TIME),
            trace,
            adversary,
        }
    }

    /// Plays the scenario up to its end, its first violation, or the time `until`.
    pub fn play(&mut self, scenario: &Scenario, until: Duration) -> Checked {
        if let Some(seed) = scenario.drawn {
            self.begin(None, "System::draw");
            random_run(&mut self.system, seed, scenario.density)
                .map_err(|error| Violation::new("error", error))?;
        }
        self.begin(None, "a verb");
        let (first, rest): (Vec<_>, Vec<_>) =
            scenario.timeline.iter().partition(|step| Self::precedes_start(step, scenario));
        first.into_iter().try_for_each(|step| self.take(step, scenario))?;
        for node in 0..self.machines.len() {
            if self.machines[node].last_start.is_none() {
                self.start(node)?;
            }
        }
        match self.adversary.clone() {
            Some(adversary) => self.follow_adversary(&adversary, scenario, until)?,
            None => rest.into_iter().take_while(|step| step.at <= until).try_for_each(|step| {
                self.run_until(step.at)?;
                self.take(step, scenario)
            })?,
        }
        if until <= scenario.end() + SECOND {
            return self.run_until(until);
        }
        self.run_until(scenario.end() + SECOND)?;
        self.end_faults()?;
        self.begin_last_operations()?;
        self.run_until(self.end.min(until))?;
        if until < self.end { Ok(()) } else { self.judge() }
    }

    /// Whether a step concerns the very first start or its messages.
    fn precedes_start(step: &Step, scenario: &Scenario) -> bool {
        step.at.is_zero()
            && matches!(
                Action::read(&step.line, &scenario.nodes, S::VERBS),
                Ok(Action::Fault(
                    FaultStep::Shared(SharedStep::Message(_))
                        | FaultStep::Crash(_, Some(Trap { is_at_start: true, .. }))
                ))
            )
    }

    fn take(&mut self, step: &Step, scenario: &Scenario) -> Checked {
        self.begin(None, "a verb");
        match Action::read(&step.line, &scenario.nodes, S::VERBS).expect("the step was checked") {
            Action::Fault(fault) => self.inject(fault, &step.line, scenario),
            Action::Request { node, request, expected } => {
                self.begin_operation(node, request, expected, &step.line)
            }
        }
    }

    fn follow_adversary(
        &mut self,
        adversary: &SharedAdversary,
        scenario: &Scenario,
        until: Duration,
    ) -> Checked {
        while adversary.get().acts_at().is_some() && self.cluster.now < until {
            self.run_until(until)?;
            let due = adversary.get().take_step(self.cluster.now);
            if let Some(step) = due.filter(|step| !Self::precedes_start(step, scenario)) {
                self.take(&step, scenario)?;
            }
        }
        self.adversary = None;
        Ok(())
    }

    /// How often each event and situation has happened.
    pub fn counts(&self) -> BTreeMap<&'static str, u64> {
        self.cluster.counts.borrow().clone()
    }

    /// Stops earlier if the adversary acts.
    fn run_until(&mut self, mut until: Duration) -> Checked {
        let mut standstill = 0;
        loop {
            until = until.min(self.adversary.as_ref().and_then(|it| it.get().acts_at()).unwrap_or(until));
            let now = self.cluster.now;
            let machines = self.machines.iter().zip(0..);
            let timers = machines.filter_map(|(machine, node)| Some((machine.process.acts_at(now)?, node)));
            let timer = timers.chain(self.clients.acts_at().map(|at| (at, CLIENTS))).min();
            let Some((at, event)) = self.frames.next(timer, until) else { break };
            self.cluster.now = now.max(at);
            self.events += 1;
            standstill = if at > now { 0 } else { standstill + 1 };
            match event {
                NextEvent::FrameArrives(frame) => self.arrive(frame),
                NextEvent::MachineActs(CLIENTS) if self.events > EVENTS_MAX => {
                    let text = format!("the clients are still busy after {} events", self.events);
                    return Err(Violation::new("endless", text));
                }
                NextEvent::MachineActs(CLIENTS) => self.run_client()?,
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

    fn arrive(&mut self, Frame { from, to, bytes, entry, is_copy }: Frame) {
        self.bytes_in_transit -= bytes.len();
        let waiting = &mut self.machines[to].process.frames;
        let outcome = if !self.links.arrives(from, to) {
            Delivery::CutInFlight
        } else if self.cluster.actors[to].is_none() {
            Delivery::ReceiverDown
        } else {
            return waiting.push_back((from, bytes));
        };
        self.machines[to].backlogs[from].remove(bytes.len());
        if let Some(entry) = entry
            && let EntryKind::Message { delivery, arrives, .. } = &mut self.trace.get().entries[entry].kind
        {
            if is_copy {
                arrives[1] = None;
            } else {
                *delivery = outcome;
            }
        }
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
        self.judge_clients()?;
        let verdict = self.system.judge(&self.cluster);
        self.decided(verdict)
    }

    /// A history that the checker cannot decide proves no mistake. It is counted, once in a run.
    fn decided(&self, verdict: Checked) -> Checked {
        match verdict {
            Err(Violation { code: UNDECIDED, text }) => {
                if self.cluster.counts.borrow_mut().insert(UNDECIDED, 1).is_none() {
                    self.note(None, "log", &format!("{UNDECIDED}: {text}"));
                }
                Ok(())
            }
            verdict => verdict,
        }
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
