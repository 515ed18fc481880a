//! Injects the faults of a scenario, and ends them.

use std::time::Duration;

use super::{Checked, World};
use crate::action::{FaultStep, NodeStep};
use crate::parts::faults::{ClockStep, LinkStep};
use crate::parts::random::MomentRng;
use crate::system::System;
use crate::trace::EntryKind;

/// Maximum time that a running sync still takes when the faults end.
const LAST_SYNC_MAX: Duration = Duration::from_secs(2);

impl<S: System> World<S> {
    pub(super) fn inject(&mut self, fault: FaultStep, line: &str) -> Checked {
        match fault {
            FaultStep::Node(node, step) => return self.change_node(node, step, line),
            FaultStep::Links(step) => {
                self.note(None, "links", line);
                self.change_links(step);
            }
            FaultStep::Late(share) => {
                self.note(None, "links", line);
                self.links.set_tail(share);
            }
            FaultStep::Clock(node, step) => {
                self.note(Some(node), "clock", line);
                self.change_clock(node, step);
            }
        }
        Ok(())
    }

    /// Ends all faults, and starts the nodes that have crashed. Clocks keep their drift.
    pub(super) fn end_faults(&mut self) -> Checked {
        self.note(None, "phase", "faults end");
        self.links.become_benign();
        self.change_links(LinkStep::Heal);
        for node in 0..self.machines.len() {
            self.machines[node].sync_time = Duration::ZERO;
            if let Some((until, _)) = &mut self.machines[node].process.syncing {
                *until = (*until).min(self.cluster.now + LAST_SYNC_MAX);
            }
            self.change_clock(node, ClockStep::Thaw);
            self.change_clock(node, ClockStep::Skew(0));
            self.change_node(node, NodeStep::Resume, "")?;
            if !self.machines[node].has_stopped {
                self.change_node(node, NodeStep::Restart, "")?;
            }
        }
        Ok(())
    }

    fn change_links(&mut self, step: LinkStep) {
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

    fn change_node(&mut self, node: usize, step: NodeStep, line: &str) -> Checked {
        let (is_running, machine) = (self.cluster.actors[node].is_some(), &mut self.machines[node]);
        match step {
            NodeStep::Restart if is_running => machine.disk.get().armed = None,
            NodeStep::Restart => return self.start(node),
            NodeStep::Crash if is_running => self.power_off(node, "crash", "loses power"),
            NodeStep::Arm(trap) if is_running => {
                let keeps = MomentRng::new(machine.key, self.cluster.now, 2).happens(0.5);
                let disk = &mut *machine.disk.get();
                (disk.armed, disk.keeps_failed_sync) = (Some(trap), keeps);
            }
            NodeStep::Pause if is_running && !machine.process.is_paused => {
                machine.process.is_paused = true;
                self.note(Some(node), "pause", "is paused");
            }
            NodeStep::Resume if machine.process.is_paused => {
                machine.process.is_paused = false;
                self.note(Some(node), "resume", "resumes");
            }
            NodeStep::Wipe => {
                self.change_node(node, NodeStep::Crash, line)?;
                self.machines[node].disk.get().durable.clear();
                self.note(Some(node), "disk", line);
            }
            NodeStep::SyncTime(time) => {
                machine.sync_time = time;
                self.note(Some(node), "disk", line);
            }
            NodeStep::Crash | NodeStep::Arm(_) | NodeStep::Pause | NodeStep::Resume => {}
        }
        Ok(())
    }
}
