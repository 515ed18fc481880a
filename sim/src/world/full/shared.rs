//! State that all tasks of a run share: the harness and the machines.
//!
//! One thread runs all tasks, and no task holds the lock while it waits. So the lock is always free.

use std::collections::{BTreeMap, VecDeque};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use bytes::Bytes;
use reknit::internals::driver::RequestEnvelope;
use reknit::internals::model::{Address, Instant, Now, Reply, Request};
use reknit::internals::protocol::wire::codec;
use reknit::internals::storage::engine::{Engine, Reader};
use reknit::internals::storage::memory::Tables;
use reknit::internals::storage::{Read, StorageError};
use reknit::internals::store::SharedReader;
use reknit_actor_sim::parts::hosts::{self, Surroundings};
use tokio::sync::{Notify, Semaphore, mpsc, oneshot};

use crate::calls::WorldDisks;
use crate::check::{self, Dump, dump};
use crate::disks::{DiskImage, SimDisk};
use crate::links::FrameCopy;
use crate::scenario::Boundary;
use crate::world::harness::RepairedDisk;
use crate::world::{Harness, NodeSummary};

/// Links between sites keep the order, as TCP does. madsim shuffles frames that are due sooner than this, or closer together.
const ORDERED_DELAY_MIN: Duration = Duration::from_millis(3);
const ORDERED_GAP_MIN: Duration = Duration::from_millis(1);

/// A handle to the shared state.
#[derive(Clone)]
pub(super) struct SharedWorld(Arc<WorldState>);

struct WorldState {
    state: Mutex<FullState>,
    /// Notified when a node failed, which ends the run early.
    has_node_failed: Notify,
}

/// The harness and the machines.
pub(super) struct FullState {
    pub(super) harness: Harness,
    pub(super) machines: Vec<FullMachine>,
    /// By sender and receiver, between sites.
    last_arrivals: BTreeMap<[usize; 2], Duration>,
}

/// One machine: its disk, and access to the node while it runs.
pub(super) struct FullMachine {
    pub(super) disk: SimDisk,
    pub(super) backup: Option<DiskImage>,
    /// The point of a turn at which the ordered fault happens. `BetweenTurns` if none is ordered.
    pub(super) armed: Boundary,
    /// Sends requests to the running node.
    pub(super) client: Option<MailboxClient>,
    /// Reads the durable state while the storage engine runs.
    pub(super) reader: Option<Reader>,
    /// Replies that the node has emitted and its clients have not received yet.
    pub(super) replies: BTreeMap<u64, Reply>,
    /// Number of syncs of the disk when its records were last shown to trace observers.
    pub(super) shown_at_sync: u64,
    /// Whether a sync has failed since the disk was last opened. Its writes may become durable with the next start.
    pub(super) has_failed_sync: bool,
}

impl SharedWorld {
    pub(super) fn new(harness: Harness) -> SharedWorld {
        let machine = |name: &str| FullMachine {
            disk: SimDisk::new(harness.seed(), name, harness.on_crash()),
            backup: None,
            armed: Boundary::BetweenTurns,
            client: None,
            reader: None,
            replies: BTreeMap::new(),
            shown_at_sync: 0,
            has_failed_sync: false,
        };
        let machines = harness.names().map(machine).collect();
        let state = Mutex::new(FullState { harness, machines, last_arrivals: BTreeMap::new() });
        SharedWorld(Arc::new(WorldState { state, has_node_failed: Notify::new() }))
    }

    /// Returns the harness after all tasks have ended.
    pub(super) fn into_harness(self) -> Harness {
        let inner = Arc::into_inner(self.0).expect("all tasks have ended");
        inner.state.into_inner().expect("no panic with the lock held").harness
    }

    /// Locks the state. The caller must not wait while it holds the lock.
    pub(super) fn state(&self) -> MutexGuard<'_, FullState> {
        self.0.state.lock().expect("no panic with the lock held")
    }

    /// Current virtual time.
    pub(super) fn at(&self) -> Duration {
        hosts::now()
    }

    /// Waits until this virtual time, or until a node fails.
    pub(super) async fn pass(&self, until: Duration) {
        tokio::select! {
            biased;
            () = self.0.has_node_failed.notified() => {}
            () = hosts::sleep_until(until) => {}
        }
    }

    /// The power of a node failed.
    pub(super) fn power_failed(&self, node: usize, boundary: Boundary) {
        let at = self.at();
        let state = &mut *self.state();
        let machine = &mut state.machines[node];
        if boundary == Boundary::IoError {
            machine.disk.end_process();
            machine.has_failed_sync = true;
        }
        machine.disk.power_off();
        machine.stop();
        let remaining = machine.dump();
        state.harness.crashed(at, node, boundary, &remaining);
        state.judge_turn(at, node);
        state.repair(at, node, remaining);
    }

    /// A process has opened its disk. After a failed sync, the harness must see it before the node changes it: a start
    /// deletes the rows of a replica that the failed turn has dropped.
    pub(super) fn disk_opened(&self, node: usize) {
        let at = self.at();
        let state = &mut *self.state();
        if std::mem::take(&mut state.machines[node].has_failed_sync) {
            state.harness.recovered(at, node, &state.machines[node].dump());
            state.judge_turn(at, node);
        }
    }

    /// A node left its cluster, and its process ended.
    pub(super) fn left(&self, node: usize) {
        let at = self.at();
        let state = &mut *self.state();
        let machine = &mut state.machines[node];
        machine.disk.power_off();
        machine.stop();
        machine.disk.set_damage(Vec::new());
        state.harness.left(at, node);
    }

    /// A node panicked, or stopped because of an error that no fault explains.
    pub(super) fn node_failed(&self, node: usize, text: String) {
        let at = self.at();
        self.state().harness.node_failed(at, node, text);
        self.0.has_node_failed.notify_one();
    }

    /// Overwrites the disk of a node that is off.
    pub(super) fn replace_disk(&self, node: usize, image: DiskImage) {
        let at = self.at();
        let state = &mut *self.state();
        state.machines[node].disk.replace(image);
        let others = (0..state.machines.len()).filter(|&other| other != node);
        let others = others.map(|other| (other, state.machines[other].dump())).collect();
        let records = state.machines[node].dump();
        let known = state.machines[node].read_durable(|store| check::dump::member_names(store));
        state.harness.members_replaced(node, &known);
        state.harness.disk_replaced(at, node, &records, others);
    }

    /// The final state of all nodes.
    pub(super) fn summaries(&self) -> Vec<NodeSummary> {
        let state = &*self.state();
        let summary = |(node, (name, machine)): (usize, (&str, &FullMachine))| {
            machine.read_durable(|store| NodeSummary::read(name, state.harness.state_name(node), store))
        };
        state.harness.names().zip(&state.machines).enumerate().map(summary).collect()
    }
}

impl Surroundings for SharedWorld {
    const FRAME_BYTES_MAX: usize = codec::FRAME_BYTES_MAX;

    fn transmit(
        &self,
        at: Duration,
        from: usize,
        to: &Address,
        frame: Bytes,
    ) -> Option<(usize, [Option<FrameCopy>; 2])> {
        let state = &mut *self.state();
        let mut sent = state.harness.send_frame(at, from, to, frame)?;
        for copy in sent.arrivals.iter_mut().flatten().filter(|_| state.harness.has_sites()) {
            let last = state.last_arrivals.entry([from, sent.to]).or_default();
            copy.at = copy.at.max(at + ORDERED_DELAY_MIN).max(*last + ORDERED_GAP_MIN);
            *last = copy.at;
        }
        Some((sent.to, sent.arrivals))
    }

    fn arrives(&self, from: usize, to: usize) -> bool {
        self.state().harness.links.arrives(from, to)
    }

    fn now(&self, node: usize, at: Duration) -> Now {
        self.state().harness.clock(node, at)
    }

    fn when(&self, node: usize, mono: Instant) -> Duration {
        self.state().harness.when(node, mono)
    }
}

impl FullState {
    pub(super) fn dumps(&self) -> Vec<Dump> {
        self.machines.iter().map(FullMachine::dump).collect()
    }

    /// Lets the harness read all disks, if the last turn of a node needs that.
    pub(super) fn judge_turn(&mut self, at: Duration, node: usize) {
        if self.harness.wants_disks() {
            self.harness.judge_turn(at, node, &self.dumps());
        }
    }

    /// Repairs the disk of a node that is off, if it has damaged pages.
    fn repair(&mut self, at: Duration, node: usize, before: Dump) {
        let disk = &self.machines[node].disk;
        let damage = disk.set_damage(Vec::new());
        if damage.is_empty() {
            return;
        }
        let may_lack_last_turns = disk.image().may_hide_last_turns(&damage);
        disk.replace(disk.image().with_damage(&damage));
        let rebuilt = Engine::rebuild_in(&disk.power_on());
        disk.power_off();
        let opened = rebuilt.and_then(|mended| Ok((mended.harm, disk.image().open()?)));
        let Ok((harm, Some(engine))) = opened else {
            disk.replace(DiskImage::default());
            return self.harness.node_failed(at, node, format!("the repair failed: {opened:?}"));
        };
        let others = self.dumps().into_iter().enumerate().filter(|(other, _)| *other != node).collect();
        let repaired = RepairedDisk { disk: &engine, harm, before, may_lack_last_turns };
        self.harness.disk_repaired(at, node, &repaired, others);
    }

    /// Whether these nodes hold the same records.
    pub(super) fn are_in_sync(&self, nodes: &[usize]) -> bool {
        let dumps = self.harness.names().zip(&self.machines).enumerate();
        let dumps = dumps.filter(|(node, _)| nodes.contains(node));
        let dumps = dumps.map(|(_, (name, machine))| (name.to_owned(), machine.dump()));
        check::convergence::agree(&dumps.collect())
    }

    /// Judges the disks of all judged nodes, and reports their records to the harness.
    pub(super) fn inspect(&mut self, at: Duration) {
        let nodes = self.harness.inspected_nodes();
        for &node in &nodes {
            let machine = &self.machines[node];
            let policies = self.harness.policies_of(node);
            let findings = machine.read_durable(|store| Ok(check::disk::judge_under(store, policies)));
            let members = machine.read_durable(|store| check::membership::stored_members(store));
            self.harness.disk_judged(at, node, findings, members);
        }
        let dumps = nodes.into_iter().map(|node| (node, self.machines[node].dump()));
        self.harness.inspected(at, &dumps.collect());
    }
}

impl FullMachine {
    /// Whether its process will end because of a fault that has already happened.
    pub(super) fn is_doomed(&self) -> bool {
        self.disk.has_failed() || self.armed == Boundary::Damage
    }

    /// All durable records.
    pub(super) fn dump(&self) -> Dump {
        self.read_durable(|store| dump::dump(store))
    }

    /// Reads the durable state, which is what would remain after a power failure.
    pub(super) fn read_durable<T>(&self, mut read: impl FnMut(&dyn Read) -> Result<T, StorageError>) -> T {
        if let Some(reader) = &self.reader
            && let Ok(result) = reader.snapshot(&mut read)
        {
            return result;
        }
        let engine = self.disk.image().open().expect("a disk opens after a power failure");
        let result = match &engine {
            Some(engine) => read(engine),
            None => read(&Tables::default()),
        };
        result.expect("the disk is intact")
    }

    /// Drops everything that belonged to the process.
    fn stop(&mut self) {
        self.armed = Boundary::BetweenTurns;
        self.client = None;
        self.reader = None;
        self.replies.clear();
    }
}

impl WorldDisks for Vec<FullMachine> {
    fn read(&self, node: usize, read: &mut dyn FnMut(&dyn Read) -> Result<(), StorageError>) {
        self[node].read_durable(read);
    }

    fn share(&self, node: usize, reader: &SharedReader) -> bool {
        reader.set(self[node].reader.clone());
        self[node].reader.is_some()
    }
}

/// Sends requests to a running node.
#[derive(Clone)]
pub(super) struct MailboxClient {
    mailbox: mpsc::Sender<RequestEnvelope>,
    /// The harness's ids of the requests in the mailbox, in the same order.
    ids: Arc<Mutex<VecDeque<u64>>>,
}

impl MailboxClient {
    /// Returns a client, and the driver's end of its mailbox. As in the fast world, all requests of a scenario fit in.
    pub(super) fn new() -> (MailboxClient, mpsc::Receiver<RequestEnvelope>) {
        let (mailbox, envelopes) = mpsc::channel(Semaphore::MAX_PERMITS);
        (MailboxClient { mailbox, ids: Arc::default() }, envelopes)
    }

    /// Sends a request and checks that the client receives the reply that the node emitted for it.
    pub(super) async fn request(&self, world: &SharedWorld, node: usize, id: u64, request: Request) {
        self.ids().push_back(id);
        let (answer, reply) = oneshot::channel();
        // If the node has stopped, the harness already knows.
        let _ = self.mailbox.try_send(RequestEnvelope { request, answer });
        let Ok(reply) = reply.await else { return };
        let emitted = world.state().machines[node].replies.remove(&id);
        // There is no emitted reply if the power failed at the same time.
        if emitted.is_some_and(|emitted| emitted != reply) {
            world.node_failed(node, format!("request {id} got the reply to another request"));
        }
    }

    /// The harness's id of the next request that the driver takes out of the mailbox.
    pub(super) fn next_id(&self) -> u64 {
        self.ids().pop_front().expect("every request has an id")
    }

    fn ids(&self) -> MutexGuard<'_, VecDeque<u64>> {
        self.ids.lock().expect("no panic with the lock held")
    }
}
