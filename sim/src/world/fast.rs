//! The fast world: steps all nodes in one thread, on disks in memory.
//!
//! It has one queue of frames ordered by arrival, and one timer per node. A turn is the same as in the driver: a
//! tick, then a bounded number of frames and requests, then one flush. The outputs are sent after the disk has
//! persisted the writes. Until then the node is busy, and new inputs wait for its next turn.

mod corruption;
mod machine;

use std::time::Duration;

use super::harness::RepairedDisk;
use bytes::Bytes;
use reknit::internals::model::{Key, NodeId, Request, RequestId};
use reknit::internals::node::{Input, Output, StateMachine};
use reknit::internals::protocol::link::{LinkFrame, Switch};
use reknit::internals::protocol::wire::codec;
use reknit::internals::storage::memory::{Memory, Tables};
use reknit::internals::storage::mending;
use reknit::internals::storage::{Storage, Table};
use reknit_actor::parts::{TURN_FRAMES_MAX, TURN_REQUESTS_MAX};

use super::node::AnyNode;
use super::order::restore_backup;
use super::{FinishedWorld, Harness, NodeSummary, Order};
use crate::check::dump::dump_partitions;
use crate::check::{self, Dump};
use crate::event_loop::{EventLoop, NextEvent};
use crate::links::FrameCopy;
use crate::panics::catch_panic;
use crate::random::{self, MomentRng};
use crate::scenario::Boundary;
use machine::{BusyTurn, FastMachine, ReceivedFrame, TurnOutcome};

/// Maximum number of frames that wait for one node. Further frames are dropped, as in a real network.
const FRAMES_WAITING_MAX: usize = 4096;

/// Runs the harness's scenario to its end.
pub fn run(mut harness: Harness) -> FinishedWorld {
    let mut world = FastWorld::new(&harness);
    loop {
        match harness.next(world.at) {
            Order::Over => break,
            order => world.execute(&mut harness, order),
        }
    }
    let nodes = world.summaries(&harness);
    FinishedWorld { harness, at: world.at, nodes }
}

struct FastWorld {
    at: Duration,
    ids: Vec<NodeId>,
    machines: Vec<FastMachine>,
    /// The frames in transit, each with its receiver.
    events: EventLoop<(usize, ReceivedFrame)>,
}

impl FastWorld {
    fn new(harness: &Harness) -> FastWorld {
        let id = |name| NodeId::new(name).expect("the parser checks names");
        FastWorld {
            at: Duration::ZERO,
            ids: harness.names().map(id).collect(),
            machines: harness.names().map(|_| FastMachine::default()).collect(),
            events: EventLoop::new(),
        }
    }

    fn execute(&mut self, harness: &mut Harness, order: Order) {
        match order {
            Order::Until(until) => {
                self.run_until(harness, until);
                self.measure_disks(harness);
            }
            Order::Start(node) => self.start(harness, node),
            Order::Crash(node, Boundary::BetweenTurns) => self.crash(harness, node, Boundary::BetweenTurns),
            Order::Crash(node, Boundary::Damage) => self.damage(harness, node),
            Order::Crash(node, boundary) => self.machines[node].armed = boundary,
            Order::Corrupt(node, key) => {
                self.machines[node].corruptions.push(key);
                if self.machines[node].busy.is_none() {
                    self.corrupt_records(harness, node);
                }
            }
            Order::Disarm(node) => self.machines[node].armed = Boundary::BetweenTurns,
            Order::Pause(node) => self.machines[node].is_paused = true,
            Order::Resume(node) => {
                self.machines[node].is_paused = false;
                self.take_turn_if_free(harness, node);
            }
            Order::Wipe(node) => self.replace_disk(harness, node, Tables::default()),
            Order::Backup(node) => {
                let (machine, mut restored) = (&mut self.machines[node], Memory::default());
                restore_backup(machine.durable(), &mut restored);
                machine.backup = Some(restored.power_loss());
            }
            Order::Snapshot(node) => {
                let machine = &mut self.machines[node];
                machine.backup = Some(machine.durable().clone());
            }
            Order::Restore(node) => {
                if let Some(backup) = self.machines[node].backup.clone() {
                    self.replace_disk(harness, node, backup);
                }
            }
            Order::Clone { from, to } => {
                let disk = self.machines[from].durable().clone();
                self.replace_disk(harness, to, disk);
            }
            Order::Request { node, id, request } => {
                self.machines[node].requests.push_back((RequestId(id), request));
                self.take_turn_if_free(harness, node);
            }
            Order::Compare => {
                let in_sync = self.are_in_sync(&harness.judged_nodes());
                harness.compared(self.at, in_sync);
            }
            Order::Inspect => self.inspect(harness),
            Order::Serve(node) => harness.serve(self.at, node, &self.machines),
            Order::ReadDisks => harness.disks_read(self.at, self.dumps()),
            Order::Export(node) => harness.exported(self.machines[node].durable()),
            Order::Over => unreachable!("the caller ends the run"),
        }
    }

    /// Reports the size of every table on every disk, if that is due.
    fn measure_disks(&self, harness: &mut Harness) {
        if !harness.sizes.is_due(self.at) {
            return;
        }
        for machine in &self.machines {
            for table in Table::ALL {
                harness.sizes.measured(format!("{table:?}"), machine.durable().bytes(table) as u64);
            }
        }
    }

    fn run_until(&mut self, harness: &mut Harness, until: Duration) {
        while let Some((at, event)) = self.events.next(self.next_timer(), until) {
            self.at = self.at.max(at);
            match event {
                NextEvent::FrameArrives((to, frame)) => self.arrive(harness, to, frame),
                NextEvent::MachineActs(node) if self.machines[node].busy.is_some() => {
                    self.continue_turn(harness, node);
                }
                NextEvent::MachineActs(node) => self.take_turn(harness, node),
            }
            if harness.is_cut_short() {
                return;
            }
        }
        self.at = until;
    }

    /// The machine that acts first, after its time. At equal times, machines act in the order of their numbers.
    fn next_timer(&self) -> Option<(Duration, usize)> {
        self.machines.iter().enumerate().filter_map(|(node, machine)| Some((machine.acts_at()?, node))).min()
    }

    fn arrive(&mut self, harness: &mut Harness, to: usize, frame: ReceivedFrame) {
        let machine = &mut self.machines[to];
        let has_room = machine.node.is_some() && machine.frames.len() < FRAMES_WAITING_MAX;
        if harness.links.arrives(frame.from, to) && has_room {
            machine.frames.push_back(frame);
            self.take_turn_if_free(harness, to);
        }
    }

    /// Lets a node take a turn unless it is off, paused or waiting for its disk.
    fn take_turn_if_free(&mut self, harness: &mut Harness, node: usize) {
        let machine = &self.machines[node];
        if machine.node.is_some() && machine.busy.is_none() && !machine.is_paused {
            self.take_turn(harness, node);
        }
    }

    /// Lets a node take a turn. A panic, or an error that no fault explains, ends the run.
    fn take_turn(&mut self, harness: &mut Harness, node: usize) {
        let at = self.at;
        let inputs = self.take_inputs(harness, node);
        let machine = &mut self.machines[node];
        // An error can take the disk with it, while the node opens a partition.
        let may_fail = matches!(machine.armed, Boundary::IoError | Boundary::DiskFull);
        let durable = may_fail.then(|| machine.durable().clone());
        match catch_panic(|| machine.take_turn(harness, node, at, inputs)) {
            Ok(Ok(TurnOutcome::Persists)) => {
                if machine.busy.as_ref().is_some_and(|busy| busy.until <= at) {
                    self.end_turn(harness, node);
                }
            }
            Ok(Ok(TurnOutcome::PowerFails)) => self.crash(harness, node, Boundary::BeforePersist),
            // The harness ordered this disk fault. The error ends the process, which counts as a crash.
            Ok(Err(_)) if may_fail => {
                let boundary = machine.armed;
                (machine.node, machine.disk) = (None, durable.unwrap_or_default());
                self.crash(harness, node, boundary);
            }
            Ok(Err(error)) => self.fail(harness, node, error.to_string()),
            Err(panic) => self.fail(harness, node, panic),
        }
    }

    /// Ends the run. The node is dropped, because it may have lent its disk to a partition.
    fn fail(&mut self, harness: &mut Harness, node: usize, text: String) {
        self.machines[node].node = None;
        harness.node_failed(self.at, node, text);
    }

    /// Takes the frames and requests that wait for a node, as inputs of its next turn.
    fn take_inputs(&mut self, harness: &mut Harness, node: usize) -> Vec<Input> {
        let machine = &mut self.machines[node];
        let mut inputs = Vec::with_capacity(1 + machine.frames.len() + machine.requests.len());
        inputs.push(Input::Tick);
        for _ in 0..machine.frames.len().min(TURN_FRAMES_MAX) {
            let ReceivedFrame { from, is_damaged, bytes } = machine.frames.pop_front().expect("counted");
            if let Some(switch) = &mut machine.switch {
                if LinkFrame::of(&bytes).is_some() {
                    match switch.receive(harness.now(node, self.at).mono, &self.ids[from], bytes) {
                        Ok(all) => inputs
                            .extend(all.into_iter().map(|(from, message)| Input::Message { from, message })),
                        Err(_) if harness.seal_refused(self.at, node) => {}
                        Err(error) => harness.message_refused(self.at, from, &error),
                    }
                    continue;
                }
                switch.on_bare(&self.ids[from]);
            }
            let assembled = machine.assemblers.entry(from).or_default().push(bytes);
            if is_damaged && assembled.is_ok() {
                harness.damaged_frame_accepted(self.at, from, node);
            }
            match assembled {
                Ok(Some(message)) => inputs.push(Input::Message { from: self.ids[from].clone(), message }),
                Ok(None) => {}
                Err(_) => harness.frame_rejected(self.at, from, node),
            }
        }
        for _ in 0..machine.requests.len().min(if machine.queue.has_room() { TURN_REQUESTS_MAX } else { 0 }) {
            let (id, request) = machine.requests.pop_front().expect("counted");
            if let (Request::Drain, Some(switch)) = (&request, &mut machine.switch) {
                switch.drain();
            }
            inputs.push(Input::Request { id, request });
        }
        inputs
    }

    /// Sends the pulse of a turn that is still at work, or else ends the turn.
    fn continue_turn(&mut self, harness: &mut Harness, node: usize) {
        let machine = &mut self.machines[node];
        let busy = machine.busy.as_mut().expect("the node is in a turn");
        let Some(due) = busy.pulse.take() else { return self.end_turn(harness, node) };
        let frames = if machine.is_paused { Vec::new() } else { due.pulse.frames.clone() };
        busy.pulse = due.next();
        frames.into_iter().for_each(|(to, frame)| self.send(harness, node, &to, frame));
    }

    /// Ends a turn after the disk has persisted: emits the outputs, then takes the next turn if there are inputs.
    fn end_turn(&mut self, harness: &mut Harness, node: usize) {
        let Some(BusyTurn { outputs, crash, .. }) = self.machines[node].busy.take() else { return };
        if harness.turn_ended(self.at, node) && std::mem::take(&mut self.machines[node].has_new_records) {
            harness.show_records(self.at, node, &self.machines[node].dump());
        }
        let count = crash.as_ref().map_or(outputs.len(), |crash| crash.outputs);
        for output in outputs.into_iter().take(count) {
            let stops = matches!(output, Output::Stop);
            self.emit(harness, node, output);
            if stops {
                self.machines[node].switch.iter_mut().for_each(Switch::drain);
                self.run_switch(harness, node);
                let machine = &mut self.machines[node];
                machine.disk = machine.power_off();
                harness.left(self.at, node);
                return;
            }
        }
        if harness.wants_disks() {
            harness.judge_turn(self.at, node, &self.dumps_for_turn(harness, node));
        }
        if harness.wants_members(node) {
            harness
                .members_read(node, self.machines[node].durable())
                .expect("a disk in memory does not fail");
        }
        if let Some(collection) = harness.take_new_collection() {
            let seen = self.machines.iter().map(FastMachine::accounted_for);
            let known = self.machines[collection.node].member_names();
            harness.judge_collection(self.at, &collection, &known, seen);
        }
        if let Some(crash) = crash {
            self.crash(harness, node, crash.boundary);
            return;
        }
        self.run_switch(harness, node);
        self.corrupt_records(harness, node);
        let machine = &self.machines[node];
        let has_input =
            !machine.frames.is_empty() || !machine.requests.is_empty() || !machine.queue.is_empty();
        if has_input && !machine.is_paused {
            self.take_turn(harness, node);
        }
    }

    /// Sends what the link layer has at the end of a turn.
    fn run_switch(&mut self, harness: &mut Harness, node: usize) {
        let machine = &mut self.machines[node];
        let Some(switch) = &mut machine.switch else { return };
        let frames = switch.finish(harness.now(node, self.at).mono);
        machine.wakeup =
            switch.next_wakeup().map(|at| harness.when(node, at)).into_iter().chain(machine.wakeup).min();
        frames.into_iter().for_each(|(to, frame)| self.send(harness, node, &to, frame));
    }

    fn emit(&mut self, harness: &mut Harness, node: usize, output: Output) {
        harness.output_emitted(self.at, node, &output);
        match output {
            Output::Send { to, message } => {
                let machine = &mut self.machines[node];
                machine.message_number = machine.message_number.wrapping_add(1);
                match codec::encode(&message, machine.message_number) {
                    Ok(frames) => {
                        let bytes: usize = frames.iter().map(Bytes::len).sum();
                        harness.sizes.sent(codec::name(&message), bytes as u64);
                        match &mut machine.switch {
                            Some(switch) => _ = switch.send(&to, frames),
                            None => frames.into_iter().for_each(|frame| self.send(harness, node, &to, frame)),
                        }
                    }
                    Err(error) => harness.message_refused(self.at, node, &error),
                }
            }
            Output::Reply { id, reply } => harness.answered(self.at, id.0, &reply),
            Output::Event(_) | Output::Stop => {}
        }
    }

    fn send(
        &mut self,
        harness: &mut Harness,
        from: usize,
        to: &reknit::internals::model::Address,
        frame: Bytes,
    ) {
        let Some(transmission) = harness.send_frame(self.at, from, to, frame) else { return };
        for FrameCopy { at, frame, is_damaged } in transmission.arrivals.into_iter().flatten() {
            self.events.send(at, (transmission.to, ReceivedFrame { from, is_damaged, bytes: frame }));
        }
    }

    fn start(&mut self, harness: &mut Harness, node: usize) {
        if harness.waits_for_rules(node) {
            harness.choose_rules(node, &self.machines[node].disk);
        }
        let mut start = harness.node_started(self.at, node);
        let now = harness.clock(node, self.at);
        let machine = &mut self.machines[node];
        let mut store = Memory::new(std::mem::take(&mut machine.disk));
        if let Some(past) = start.past.take() {
            store.apply(past).and_then(|()| store.persist()).expect("a disk in memory does not fail");
        }
        match catch_panic(|| AnyNode::open(store, start, harness.placement_of(node), harness.tap(node), now))
        {
            Ok(Ok(mut opened)) => {
                machine.message_number = opened.draw();
                machine.switch = opened.switch().map(|switch| switch.with_notary(harness.notary(node)));
                machine.node = Some(opened);
                self.take_turn(harness, node);
            }
            Ok(Err(error)) => harness.node_failed(self.at, node, error.to_string()),
            Err(panic) => harness.node_failed(self.at, node, panic),
        }
    }

    fn crash(&mut self, harness: &mut Harness, node: usize, boundary: Boundary) {
        let machine = &mut self.machines[node];
        machine.disk = machine.power_off();
        let remaining = machine.dump();
        harness.crashed(self.at, node, boundary, &remaining);
        if harness.wants_disks() {
            harness.judge_turn(self.at, node, &self.dumps_for_turn(harness, node));
        }
    }

    /// Ends a process, and leaves what a repair would make of its disk.
    fn damage(&mut self, harness: &mut Harness, node: usize) {
        self.crash(harness, node, Boundary::Damage);
        let machine = &mut self.machines[node];
        let before = machine.dump();
        let mut rng = harness.damage_rng(self.at, node);
        let gaps = corruption::lose_rows(&mut machine.disk, machine.backup.as_ref(), &mut rng);
        let mut store = Memory::new(std::mem::take(&mut machine.disk));
        let harm = mending::mend(&mut store, &gaps).expect("a disk in memory does not fail").harm;
        machine.disk = store.power_loss();
        let repaired =
            RepairedDisk { disk: &self.machines[node].disk, harm, before, may_lack_last_turns: false };
        harness.disk_repaired(self.at, node, &repaired, self.dumps_without(node));
    }

    /// Carries out the corruptions that were ordered for a node.
    fn corrupt_records(&mut self, harness: &mut Harness, node: usize) {
        let mut rng = MomentRng::new(random::key(harness.seed(), "rot"), self.at, node as u64);
        for key in std::mem::take(&mut self.machines[node].corruptions) {
            let Some(key) = self.machines[node].flip_bit(key, &mut rng) else { continue };
            let key = Key::try_from(Bytes::from(key)).expect("only keys have records");
            let (records, others) = (self.machines[node].dump(), self.dumps_without(node));
            harness.show_corruption(node, &key, &records, &self.machines[node].member_names());
            harness.record_corrupted(self.at, node, &key, &records, others);
        }
    }

    fn replace_disk(&mut self, harness: &mut Harness, node: usize, disk: Tables) {
        self.machines[node].disk = disk;
        harness.members_replaced(node, &self.machines[node].member_names());
        harness.disk_replaced(self.at, node, &self.machines[node].dump(), self.dumps_without(node));
    }

    fn dumps(&self) -> Vec<Dump> {
        self.machines.iter().map(FastMachine::dump).collect()
    }

    /// The disks as far as [`Harness::judge_turn`] needs them. Reading all partitions of all nodes for each drop would take most
    /// of the time of a large run.
    fn dumps_for_turn(&self, harness: &Harness, node: usize) -> Vec<Dump> {
        let own = self.machines[node].dump();
        let Some((placed, wanted)) = harness.partitions_of_turn(node, &own) else { return self.dumps() };
        let dump = |(other, machine): (usize, &FastMachine)| match &machine.node {
            _ if other == node => own.clone(),
            Some(_) if harness.has_same_rules(node, other) => {
                dump_partitions(machine.durable(), &placed.rules, &wanted)
                    .expect("a disk in memory does not fail")
            }
            _ => machine.dump(),
        };
        self.machines.iter().enumerate().map(dump).collect()
    }

    fn dumps_without(&self, node: usize) -> Vec<(usize, Dump)> {
        let others = (0..self.machines.len()).filter(|&other| other != node);
        others.map(|other| (other, self.machines[other].dump())).collect()
    }

    fn are_in_sync(&self, nodes: &[usize]) -> bool {
        let records = |node: &usize| self.machines[*node].durable().rows(Table::Records);
        let are_equal = nodes.windows(2).all(|pair| records(&pair[0]) == records(&pair[1]));
        let dumps = || nodes.iter().map(|&node| (self.ids[node].to_string(), self.machines[node].dump()));
        are_equal || check::convergence::agree(&dumps().collect())
    }

    fn inspect(&self, harness: &mut Harness) {
        let nodes = harness.inspected_nodes();
        for &node in &nodes {
            let disk = self.machines[node].durable();
            let members = check::membership::stored_members(disk).expect("a disk in memory does not fail");
            let findings = check::disk::judge_under(disk, harness.policies_of(node));
            harness.disk_judged(self.at, node, findings, members);
        }
        let dumps = nodes.into_iter().map(|node| (node, self.machines[node].dump()));
        harness.inspected(self.at, &dumps.collect());
    }

    fn summaries(&self, harness: &Harness) -> Vec<NodeSummary> {
        let summary = |(node, machine): (usize, &FastMachine)| {
            let summary =
                NodeSummary::read(self.ids[node].as_str(), harness.state_name(node), machine.durable());
            summary.expect("a disk in memory does not fail")
        };
        self.machines.iter().enumerate().map(summary).collect()
    }
}

#[cfg(test)]
#[path = "fast_tests.rs"]
mod tests;
