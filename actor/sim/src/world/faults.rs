//! Injects the faults of a scenario, and ends them.

use std::time::Duration;

use super::{Checked, World};
use crate::action::Action;
use crate::parts::faults::{ClockStep, DrawnStep, FaultStep, LinkStep, MachineStep, SharedStep, Trap};
use crate::parts::links::SimLinks;
use crate::parts::random::MomentRng;
use crate::scenario::Scenario;
use crate::system::System;
use crate::trace::EntryKind;

/// Maximum time that a running sync still takes when the faults end.
const LAST_SYNC_MAX: Duration = Duration::from_secs(2);

impl<S: System> World<S> {
    /// A step that does not fit the state of its node has no effect.
    pub(super) fn inject(&mut self, fault: FaultStep, line: &str, scenario: &Scenario) -> Checked {
        let number = |name: &str| {
            scenario.nodes.iter().position(|node| node == name).expect("the parser checks names")
        };
        match fault {
            FaultStep::Plain(DrawnStep::Machine(node, step)) => {
                return self.change_machine(number(&node), step, line, scenario);
            }
            FaultStep::Plain(DrawnStep::Links(step)) => {
                self.note(None, "links", line);
                self.change_links(step.numbered(number));
            }
            FaultStep::Shared(SharedStep::Message(fault)) => {
                self.noted_links(line).aim(number(&fault.from), number(&fault.to), fault)
            }
            FaultStep::Shared(SharedStep::Late(share)) => self.noted_links(line).set_tail(share),
            FaultStep::Bandwidth(bandwidth) => self.noted_links(line).set_bandwidth(bandwidth),
            FaultStep::Shared(SharedStep::SlowDisk(node, time)) => {
                self.machines[number(&node)].sync_time = time;
                self.note(Some(number(&node)), "disk", line);
            }
            FaultStep::Shared(SharedStep::Wait) => {}
            FaultStep::Crash(node, None) => self.crash(number(&node)),
            FaultStep::Crash(node, Some(trap)) => return self.arm(number(&node), trap),
            FaultStep::CrashOn(node, point) => {
                self.machines[number(&node)].process.crash_on = Some(point.text)
            }
            FaultStep::IsolateOn(node, point) => self.machines[number(&node)].isolate_on = Some(point.text),
            FaultStep::Wipe(node) => {
                self.crash(number(&node));
                self.machines[number(&node)].disk.get().durable.clear();
                self.note(Some(number(&node)), "disk", line);
            }
            FaultStep::Join(node) => return self.set_member(number(&node), true),
            FaultStep::Leave(node) => return self.set_member(number(&node), false),
        }
        Ok(())
    }

    fn noted_links(&mut self, line: &str) -> &mut SimLinks {
        self.note(None, "links", line);
        &mut self.links
    }

    /// Ends all faults, and starts the nodes that have crashed. Clocks keep their drift.
    pub(super) fn end_faults(&mut self) -> Checked {
        self.note(None, "phase", "faults end");
        self.trace.get().unmet = self.links.unmet().map(ToString::to_string).collect();
        self.cluster.calls_under_faults = Some(self.cluster.history.len());
        self.links.become_benign();
        self.change_links(LinkStep::Heal);
        for node in 0..self.machines.len() {
            self.machines[node].sync_time = Duration::ZERO;
            self.machines[node].slowdown = 1;
            if let Some((until, _)) = &mut self.machines[node].process.syncing {
                *until = (*until).min(self.cluster.now + LAST_SYNC_MAX);
            }
            self.change_clock(node, ClockStep::Thaw);
            self.change_clock(node, ClockStep::Skew(0));
            self.resume(node);
            if !self.machines[node].has_stopped {
                let is_down = self.cluster.actors[node].is_none() && self.cluster.is_member[node];
                self.trace.get().revived.extend(is_down.then_some(node));
                self.restart(node)?;
            }
        }
        Ok(())
    }

    pub(super) fn change_links(&mut self, step: LinkStep) {
        if let LinkStep::Heal = step {
            self.machines.iter_mut().for_each(|machine| machine.isolate_on = None);
        }
        if !step.apply(&mut self.links) {
            return;
        }
        let nodes = self.machines.len();
        let cuts = (0..nodes * nodes).filter(|link| self.links.is_cut(link / nodes, link % nodes)).collect();
        self.trace.get().list(self.cluster.now, None, EntryKind::Cuts(cuts), "");
    }

    fn change_clock(&mut self, node: usize, step: ClockStep) {
        step.apply(&mut self.machines[node].clock, self.cluster.now);
        if let ClockStep::Skew(millis) = step {
            self.trace.get().list(self.cluster.now, Some(node), EntryKind::Offset(millis), "");
        }
    }

    fn change_machine(&mut self, node: usize, step: MachineStep, line: &str, scenario: &Scenario) -> Checked {
        let (is_running, machine) = (self.cluster.actors[node].is_some(), &mut self.machines[node]);
        match step {
            MachineStep::Restart => return self.restart(node),
            MachineStep::Pause if is_running && machine.process.paused.is_none() => {
                machine.process.paused = Some(self.cluster.now);
                self.note(Some(node), "pause", "is paused");
                self.watch_silence(node);
            }
            MachineStep::Pause => {}
            MachineStep::Resume => self.resume(node),
            MachineStep::Clog => {
                let unclogs = |line: &str| match Action::read(line, &scenario.nodes, S::VERBS) {
                    Ok(Action::Fault(FaultStep::Plain(DrawnStep::Machine(name, MachineStep::Unclog)))) => {
                        name == scenario.nodes[node]
                    }
                    _ => false,
                };
                let end =
                    scenario.timeline.iter().find(|step| step.at > self.cluster.now && unclogs(&step.line));
                self.noted_links(line).clog(node, end.map_or(scenario.end() + super::SECOND, |step| step.at));
            }
            MachineStep::Unclog => self.noted_links(line).unclog(node),
            MachineStep::Slow(factor) => {
                machine.slowdown = factor;
                self.note(Some(node), "disk", line);
            }
            MachineStep::Clock(step) => {
                self.note(Some(node), "clock", line);
                self.change_clock(node, step);
            }
        }
        Ok(())
    }

    fn crash(&mut self, node: usize) {
        if self.cluster.actors[node].is_some() {
            self.power_off(node, "crash", "loses power");
        }
    }

    fn arm(&mut self, node: usize, trap: Trap) -> Checked {
        let starts = trap.is_at_start && self.cluster.is_member[node];
        if starts {
            self.crash(node);
        }
        if starts || self.cluster.actors[node].is_some() {
            let keeps = MomentRng::new(self.machines[node].key, self.cluster.now, 2).happens(0.5);
            let disk = &mut *self.machines[node].disk.get();
            (disk.armed, disk.keeps_failed_sync) = (Some(trap), keeps);
        }
        if starts { self.start(node) } else { Ok(()) }
    }

    fn restart(&mut self, node: usize) -> Checked {
        self.machines[node].disk.get().armed = None;
        self.machines[node].process.crash_on = None;
        if self.cluster.actors[node].is_some() { Ok(()) } else { self.start(node) }
    }

    fn resume(&mut self, node: usize) {
        if self.machines[node].process.paused.take().is_some() {
            self.note(Some(node), "resume", "resumes");
        }
    }

    fn set_member(&mut self, node: usize, is_member: bool) -> Checked {
        if std::mem::replace(&mut self.cluster.is_member[node], is_member) == is_member {
            return Ok(());
        }
        for (machine, actor) in self.machines.iter_mut().zip(&self.cluster.actors) {
            machine.process.has_new_peers = actor.is_some();
        }
        if is_member {
            return self.start(node);
        }
        self.power_off(node, "left", "leaves");
        Ok(())
    }
}
