//! The process of one machine: opens the disk, connects to the network, and lets the real driver run the
//! node.

use std::collections::BTreeMap;
use std::pin::pin;

use reknit::internals::driver::{Clock, LoopEnd, RequestEnvelope, TurnObserver, run};
use reknit::internals::model::{Instant, TimeBase};
use reknit::internals::model::{NodeId, Now, RequestId};
use reknit::internals::node::{Input, Output, Pulse};
use reknit::internals::protocol::link::Notary;
use reknit::internals::protocol::wire::codec::WireError;
use reknit::internals::storage::{Storage, StorageError};
use reknit_actor_sim::parts::hosts::{NodeClock, NodeNetwork, SimNetwork, sleep_until, spawn, until_panic};
use tokio::sync::mpsc;

use super::shared::{MailboxClient, SharedWorld};
use crate::check::dump;
use crate::disks::{PoweredDisk, SimEngine};
use crate::scenario::Boundary;
use crate::world::harness::NodeStart;
use crate::world::node::AnyNode;
use crate::world::order::outputs_before_crash;

/// The process of a node, from its start to its end.
pub(super) struct Process {
    pub(super) node: usize,
    pub(super) start: NodeStart,
    pub(super) disk: PoweredDisk,
    pub(super) envelopes: mpsc::Receiver<RequestEnvelope>,
    pub(super) client: MailboxClient,
    pub(super) network: SimNetwork<SharedWorld>,
}

impl Process {
    /// Runs the node and reports how it ended.
    pub(super) async fn run(self, world: SharedWorld) {
        let node = self.node;
        let end = until_panic(pin!(self.drive(&world))).await;
        let armed = world.state().machines[node].armed;
        match end {
            Ok(Ok(LoopEnd::PowerFailed)) => world.power_failed(node, armed),
            Ok(Ok(LoopEnd::Left)) => world.left(node),
            Ok(Ok(LoopEnd::NoClients)) => world.node_failed(node, "the driver stopped by itself".to_owned()),
            // The disk lost its power during a call.
            Ok(Err(_)) if !world.state().machines[node].disk.is_on() => world.power_failed(node, armed),
            // The harness ordered this disk fault. The error ends the process, which counts as a crash.
            Ok(Err(_)) if matches!(armed, Boundary::IoError | Boundary::DiskFull | Boundary::Damage) => {
                world.power_failed(node, armed);
            }
            Ok(Err(error)) => world.node_failed(node, error.to_string()),
            Err(panic) => world.node_failed(node, panic),
        }
    }

    async fn drive(self, world: &SharedWorld) -> Result<LoopEnd, StorageError> {
        let Process { node, mut start, disk, mut envelopes, client, network: links } = self;
        let mut network = NodeNetwork::connect(node, links.clone()).await;
        let clock = NodeClock { world: world.clone(), node };
        let persist_duration = {
            let world = world.clone();
            move |writes| {
                let (at, harness) = (world.at(), &mut world.state().harness);
                let duration = harness.turn_duration(node, at, writes);
                harness.turn_lasts(node, at + duration);
                duration
            }
        };
        let mut store = SimEngine::open(&disk, persist_duration)?;
        if !world.state().harness.flushes_often() {
            store.flush_rarely();
        }
        if let Some(past) = start.past.take() {
            store.apply(past)?;
            store.persist()?;
        }
        world.state().machines[node].reader = Some(store.engine().reader());
        world.disk_opened(node);
        let placement = world.state().harness.placement_of(node);
        let tap = world.state().harness.tap(node);
        let mut running = AnyNode::open(store, start, placement, tap, clock.now())?;
        let mut observer =
            OutputReporter { world: world.clone(), node, client, ids: BTreeMap::new(), links, pulse: None };
        run(&mut running, &clock, &mut network, &mut envelopes, &mut observer).await
    }
}

/// Reports a node's outputs to the harness, and can cut the power between two of them.
struct OutputReporter {
    world: SharedWorld,
    node: usize,
    client: MailboxClient,
    /// The harness's ids of the requests that the driver has taken.
    ids: BTreeMap<RequestId, u64>,
    links: SimNetwork<SharedWorld>,
    /// Only runs with `turn_rows` have one. Its tasks would change the schedule of the others.
    pulse: Option<Pulse>,
}

impl OutputReporter {
    /// Sends the pulse while the turn that begins now is at work. The task runs once the node has computed that turn.
    fn spawn_pulse(&self) {
        let Some(pulse) = self.pulse.clone() else { return };
        let (world, node, links, began) =
            (self.world.clone(), self.node, self.links.clone(), self.world.at());
        spawn(async move {
            let (until, mut at) = (began + world.state().harness.work_time(node), began + pulse.interval);
            while at < until {
                sleep_until(at).await;
                pulse.frames.iter().for_each(|(to, frame)| links.send(node, to, frame.clone()));
                at = world.at() + pulse.interval;
            }
        });
    }
}

impl TurnObserver for OutputReporter {
    fn is_clock_synchronized(&mut self, _now: Instant) -> bool {
        self.world.state().harness.is_synchronized(self.node)
    }

    fn set_time_base(&mut self, base: TimeBase) {
        let at = self.world.at();
        self.world.state().harness.set_time_base(at, self.node, base);
    }

    fn set_pulse(&mut self, pulse: Pulse) {
        self.pulse = self.world.state().harness.has_small_turns().then_some(pulse);
    }

    fn turn(&mut self, _now: Now, inputs: &[Input]) {
        self.spawn_pulse();
        for input in inputs {
            if let Input::Request { id, .. } = input {
                self.ids.insert(*id, self.client.next_id());
            }
        }
    }

    fn before_outputs(&mut self, _now: Now, outputs: &[Output]) -> Option<usize> {
        let at = self.world.at();
        let state = &mut *self.world.state();
        let machine = &mut state.machines[self.node];
        if state.harness.turn_ended(at, self.node) && machine.shown_at_sync != machine.disk.syncs() {
            machine.shown_at_sync = machine.disk.syncs();
            state.harness.show_records(at, self.node, &machine.dump());
        }
        let crash_after = outputs_before_crash(machine.armed, outputs);
        for output in &outputs[..crash_after.unwrap_or(outputs.len())] {
            state.harness.output_emitted(at, self.node, output);
            if let Output::Reply { id, reply } = output {
                let id = self.ids.remove(id).expect("the driver took the request");
                machine.replies.insert(id, reply.clone());
                state.harness.answered(at, id, reply);
            }
        }
        state.judge_turn(at, self.node);
        if state.harness.wants_members(self.node) {
            state.machines[self.node].read_durable(|disk| state.harness.members_read(self.node, disk));
        }
        if let Some(collection) = state.harness.take_new_collection() {
            let machines = &state.machines;
            let seen =
                machines.iter().map(|machine| machine.read_durable(|store| dump::accounted_for(store)));
            let known = machines[collection.node].read_durable(|store| dump::member_names(store));
            state.harness.judge_collection(at, &collection, &known, seen);
        }
        if crash_after.is_some() {
            state.machines[self.node].disk.power_off();
        }
        crash_after
    }

    fn notary(&mut self) -> Option<Box<dyn Notary>> {
        self.world.state().harness.notary(self.node)
    }

    fn invalid_frame(&mut self, from: &NodeId, _error: &WireError) {
        let at = self.world.at();
        let state = &mut *self.world.state();
        let from = state.harness.node_called(from.as_str()).expect("frames come from machines");
        state.harness.seal_refused(at, self.node);
        state.harness.frame_rejected(at, from, self.node);
    }

    fn message_refused(&mut self, error: &WireError) {
        let at = self.world.at();
        self.world.state().harness.message_refused(at, self.node, error);
    }
}
