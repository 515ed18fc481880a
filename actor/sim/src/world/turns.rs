//! Starts, turns and crashes of a node. A turn is the same as in the real loop.

use std::ops::RangeInclusive;
use std::time::Duration;

use reknit_actor::parts::{SLEEP_MIN, TURN_BYTES_MAX, TURN_FRAMES_MAX, TURN_REQUESTS_MAX, decode, take_turn};
use reknit_actor::{Actor, Fatal, Input, NodeId, Output, RequestId, Start};

use super::outputs::is_point;
use super::{Checked, World};
use crate::cluster::Violation;
use crate::machine::{Machine, Process};
use crate::parts::disk_timing::SLOW_TURN;
use crate::parts::faults::Moment;
use crate::parts::random::MomentRng;
use crate::system::System;
use crate::trace::EntryKind;

/// The time of one sync of a healthy disk.
const SYNC_TIME: RangeInclusive<Duration> = Duration::from_millis(1)..=Duration::from_millis(5);

impl<S: System> World<S> {
    pub(super) fn start(&mut self, node: usize) -> Checked {
        if !self.cluster.is_member[node] {
            return Ok(());
        }
        let peers = self.peers(node);
        self.begin(Some(node), "Actor::open");
        self.note(Some(node), "start", "starts");
        let (at, id, machine) = (self.cluster.now, &self.cluster.ids[node], &mut self.machines[node]);
        machine.has_stopped = false;
        machine.process = Process { wakeup: Some(at), ..Process::new(at) };
        let start = Start {
            id: id.clone(),
            peers,
            config: S::config(id),
            disk: machine.disk.open(),
            seed: machine.seed_of_start(at),
            now: machine.clock.now(at, at),
        };
        self.cluster.actors[node] = self.survived(node, S::Actor::open(start))?;
        Ok(())
    }

    fn peers(&self, node: usize) -> Vec<NodeId> {
        let mut peers: Vec<_> =
            self.cluster.members().filter(|peer| **peer != self.cluster.ids[node]).cloned().collect();
        peers.sort();
        peers
    }

    pub(super) fn take_turn(&mut self, node: usize) -> Checked {
        self.begin(Some(node), "a turn");
        let inputs = self.take_inputs(node)?;
        let peers = std::mem::take(&mut self.machines[node].process.has_new_peers).then(|| self.peers(node));
        let (at, machine) = (self.cluster.now, &mut self.machines[node]);
        let actor = self.cluster.actors[node].as_mut().expect("only a running node acts");
        let now = machine.clock.now(at, machine.process.started);
        let result = peers
            .map_or(Ok(()), |peers| actor.peers_changed(now, peers))
            .and_then(|()| take_turn(actor, now, inputs));
        let wakeup =
            result.as_ref().ok().and_then(|_| actor.next_wakeup()).map(|due| due.max(now.mono + SLEEP_MIN));
        machine.process.wakeup = wakeup.map(|due| machine.clock.when(due, machine.process.started));
        let Some(outputs) = self.survived(node, result)? else { return Ok(()) };

        let machine = &mut self.machines[node];
        let syncs = std::mem::take(&mut machine.disk.get().syncs);
        let sync =
            MomentRng::new(machine.key, at, 0).within(&SYNC_TIME) * machine.slowdown + machine.sync_time;
        let takes = sync.saturating_mul(syncs).saturating_add(SLOW_TURN * (machine.slowdown - 1));
        machine.process.syncing = Some((at.saturating_add(takes), outputs));
        if takes.is_zero() { self.end_turn(node) } else { Ok(()) }
    }

    fn take_inputs(&mut self, node: usize) -> Result<Vec<Input<S::Actor>>, Violation> {
        let Machine { process, backlogs, .. } = &mut self.machines[node];
        let (mut inputs, mut bytes) = (vec![Input::Tick], 0);
        while inputs.len() <= TURN_FRAMES_MAX
            && bytes < TURN_BYTES_MAX
            && let Some((from, frame)) = process.frames.pop_front()
        {
            backlogs[from].remove(frame.len());
            bytes += frame.len();
            if !self.cluster.is_member[from] {
                continue;
            }
            let from = self.cluster.ids[from].clone();
            let refused = |error| {
                Violation::new(
                    "bad-output",
                    format!("a message of node {from} does not survive its encoding: {error}"),
                )
            };
            inputs.push(Input::Message { message: decode(&frame).map_err(refused)?, from });
        }
        for call in process.requests.drain(..process.requests.len().min(TURN_REQUESTS_MAX)) {
            // As in the real loop, the ids of each process begin at 1.
            process.request_count += 1;
            let id = RequestId(process.request_count);
            process.unanswered.insert(id, call);
            inputs.push(Input::Request { id, request: self.cluster.history[call].request.clone() });
        }
        Ok(inputs)
    }

    /// The value of a call of the actor, or `None` if a fault of the disk has ended its process.
    fn survived<T>(&mut self, node: usize, result: Result<T, Fatal>) -> Result<Option<T>, Violation> {
        let sprung = self.machines[node].disk.get().sprung;
        let cause = match (result, sprung) {
            (_, Some(Moment::BeforeSync)) => "loses power before a sync",
            (_, Some(Moment::AfterSync)) => "loses power after a sync",
            (Err(_), Some(Moment::IoError | Moment::DiskFull)) => "ends after an error of its disk",
            (Ok(value), _) => {
                // An error that the actor has handled does not excuse a later one.
                self.machines[node].disk.get().sprung = None;
                return Ok(Some(value));
            }
            (Err(error), _) => {
                return Err(Violation::new(
                    "error",
                    format!("node {} ended with: {error}", self.cluster.ids[node]),
                ));
            }
        };
        self.power_off(node, "crash", cause);
        Ok(None)
    }

    /// Sends the outputs of a turn whose sync has ended, and runs the checks.
    pub(super) fn end_turn(&mut self, node: usize) -> Checked {
        let machine = &mut self.machines[node];
        let (_, mut outputs) = machine.process.syncing.take().expect("a turn has begun");
        let sends = outputs.iter().any(|output| matches!(output, Output::Send { .. }));
        let trap = machine.disk.get().armed.take_if(|trap| sends && trap.moment == Moment::MidSend);
        let drawn =
            || MomentRng::new(machine.key, self.cluster.now, 1).below(outputs.len() as u64 + 1) as usize;
        let at_point = || {
            let point = machine.process.crash_on.as_ref()?;
            Some(outputs.iter().position(|output| is_point(point, output))? + 1)
        };
        let crashes_after =
            trap.map(|trap| trap.position.map_or_else(drawn, |first| first as usize - 1)).or_else(at_point);
        outputs.truncate(crashes_after.unwrap_or(usize::MAX));
        self.show_state(node);
        outputs.into_iter().try_for_each(|output| self.emit(node, output))?;
        if self.machines[node].has_stopped {
            self.power_off(node, "left", "stops");
        } else if crashes_after.is_some() {
            self.power_off(node, "crash", "loses power while it sends");
        }
        self.begin(None, "System::check");
        let verdict = self.system.check(&self.cluster);
        self.decided(verdict)
    }

    fn show_state(&mut self, node: usize) {
        if !self.trace.get().has_room() && self.adversary.is_none() {
            return;
        }
        self.begin(Some(node), "System::state");
        let state = self.cluster.actors[node].as_ref().map(S::state).unwrap_or_default();
        if state != self.machines[node].state {
            self.trace.get().list(self.cluster.now, Some(node), EntryKind::State, &state);
            if let Some(adversary) = &self.adversary {
                adversary.get().sees_state(self.cluster.now, node, &state);
            }
            self.machines[node].state = state;
        }
    }

    pub(super) fn power_off(&mut self, node: usize, what: &'static str, text: &str) {
        self.break_connections(node);
        let machine = &mut self.machines[node];
        // Without power, a sync in the actor's `Drop` does not reach the disk.
        machine.disk.get().sprung = (what == "crash").then_some(Moment::BeforeSync);
        self.cluster.actors[node] = None;
        machine.process.frames.iter().for_each(|(from, frame)| machine.backlogs[*from].remove(frame.len()));
        machine.process = Process::new(self.cluster.now);
        let mut disk = machine.disk.get();
        (disk.armed, disk.sprung, disk.syncs) = (None, None, 0);
        drop(disk);
        self.note(Some(node), what, text);
    }
}
