//! One machine of the fast world: a node, its disk in memory, and the inputs that wait for it.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use bytes::Bytes;
use reknit::internals::model::{Request, RequestId};
use reknit::internals::node::{Input, Output, Pulse, RequestQueue, StateMachine};
use reknit::internals::protocol::link::Switch;
use reknit::internals::protocol::wire::codec::Assembler;
use reknit::internals::storage::memory::{Fails, Follower, Memory, Tables};
use reknit::internals::storage::{Read, StorageError};
use reknit::internals::store::SharedReader;

use super::corruption;
use crate::calls::WorldDisks;
use crate::check::dump::{self, AccountedFor, Dump};
use crate::random::MomentRng;
use crate::scenario::Boundary;
use crate::world::Harness;
use crate::world::node::AnyNode;
use crate::world::order::outputs_before_crash;

#[derive(Default)]
pub(super) struct FastMachine {
    /// The running node, which has the disk.
    pub node: Option<AnyNode<Memory>>,
    /// The disk while no node runs.
    pub disk: Tables,
    pub backup: Option<Tables>,
    /// The source of the images that the node's store reads.
    follower: RefCell<Follower>,
    /// Assemblers that join frames into messages, one per sender.
    pub assemblers: BTreeMap<usize, Assembler>,
    pub switch: Option<Switch>,
    pub frames: VecDeque<ReceivedFrame>,
    pub requests: VecDeque<(RequestId, Request)>,
    /// The requests that the node has taken, and left for later turns.
    pub queue: RequestQueue,
    /// The turn whose outputs wait for the disk.
    pub busy: Option<BusyTurn>,
    /// Virtual time at which the node's next timer fires.
    pub wakeup: Option<Duration>,
    pub is_paused: bool,
    /// The point of a turn at which the ordered fault happens. `BetweenTurns` if none is ordered.
    pub armed: Boundary,
    /// Corruptions that the harness has ordered: each with its key, or `None` for a random key. They wait for the end
    /// of the current turn, whose outputs are based on the intact records.
    pub corruptions: Vec<Option<Vec<u8>>>,
    /// The bytes of each row in which a bit was flipped, as they were before.
    before_flips: BTreeSet<Vec<u8>>,
    pub message_number: u64,
    /// Whether the node has written since its records were last shown to trace observers.
    pub has_new_records: bool,
}

/// A frame that reached its receiver.
pub(super) struct ReceivedFrame {
    pub from: usize,
    /// Whether the frame was damaged in transit.
    pub is_damaged: bool,
    pub bytes: Bytes,
}

/// A turn that waits for the disk.
pub(super) struct BusyTurn {
    pub until: Duration,
    pub outputs: Vec<Output>,
    pub crash: Option<CrashInTurn>,
    pub pulse: Option<DuePulse>,
}

/// The pulse of a node that is still working.
pub(super) struct DuePulse {
    pub pulse: Pulse,
    pub at: Duration,
    /// The end of the work. The node then waits for its disk.
    pub until: Duration,
}

impl DuePulse {
    /// The next repeat, if the work lasts so long.
    pub fn next(self) -> Option<DuePulse> {
        Some(DuePulse { at: self.at + self.pulse.interval, ..self }).filter(|next| next.at < next.until)
    }
}

/// A power failure during the outputs of a turn.
pub(super) struct CrashInTurn {
    pub boundary: Boundary,
    /// Number of outputs that are emitted before the power fails.
    pub outputs: usize,
}

/// The state after a turn's inputs were handled.
pub(super) enum TurnOutcome {
    /// The outputs wait for the disk.
    Persists,
    /// The power fails before the writes are durable.
    PowerFails,
}

impl FastMachine {
    /// Virtual time at which the machine acts next if no input arrives before.
    pub fn acts_at(&self) -> Option<Duration> {
        match &self.busy {
            Some(busy) => Some(busy.pulse.as_ref().map_or(busy.until, |pulse| pulse.at)),
            None if self.is_paused => None,
            None => self.wakeup,
        }
    }

    /// Lets the node handle its inputs and begin to persist.
    pub fn take_turn(
        &mut self,
        harness: &mut Harness,
        number: usize,
        at: Duration,
        inputs: Vec<Input>,
    ) -> Result<TurnOutcome, StorageError> {
        let node = self.node.as_mut().expect("only running nodes take turns");
        let now = node.read_clock(harness.clock(number, at), harness.is_synchronized(number));
        harness.set_time_base(at, number, node.time_base());
        let fails = match self.armed {
            Boundary::IoError => Some(Fails::AtPersist),
            Boundary::DiskFull => Some(Fails::AtApply),
            _ => None,
        };
        node.store_mut().set_fails(fails);
        self.switch.iter_mut().for_each(|switch| node.set_links(switch.view(now.mono)));
        self.queue.run_turn(node, now, inputs)?;
        let writes = node.store().is_dirty();
        self.has_new_records |= writes;
        if writes && self.armed == Boundary::BeforePersist {
            return Ok(TurnOutcome::PowerFails);
        }
        node.store_mut().set_persist_takes(harness.turn_duration(number, at, true));
        let flushed = node.flush(now)?;
        harness.set_time_base(at, number, node.time_base());
        let until = at + flushed.persist_takes.max(harness.turn_duration(number, at, false));
        let wakeup = node.next_wakeup();
        assert!(wakeup.is_none_or(|wakeup| wakeup > now.mono), "every timer that was due has fired");
        self.wakeup = wakeup.map(|wakeup| harness.when(number, wakeup));
        let outputs = flushed.outputs;
        let outputs_emitted = match self.armed {
            Boundary::AfterPersist if writes => Some(0),
            armed => outputs_before_crash(armed, &outputs),
        };
        let crash = outputs_emitted.map(|outputs| CrashInTurn { boundary: self.armed, outputs });
        harness.turn_lasts(number, until);
        let work = harness.work_time(number);
        let pulse = (!work.is_zero()).then(|| node.pulse(self.switch.as_ref())).flatten();
        let pulse = pulse.and_then(|pulse| DuePulse { pulse, at, until: at + work }.next());
        self.busy = Some(BusyTurn { until, outputs, crash, pulse });
        Ok(TurnOutcome::Persists)
    }

    /// Stops the node and returns the durable content of its disk.
    pub fn power_off(&mut self) -> Tables {
        self.busy = None;
        self.wakeup = None;
        self.is_paused = false;
        self.armed = Boundary::BetweenTurns;
        self.frames.clear();
        self.requests.clear();
        self.queue = RequestQueue::default();
        self.assemblers.clear();
        match self.node.take() {
            Some(node) => node.into_store().power_loss(),
            None => std::mem::take(&mut self.disk),
        }
    }

    /// The content of the disk. Between turns, all of it is durable.
    pub fn durable(&self) -> &Tables {
        self.node.as_ref().map_or(&self.disk, |node| node.store().tables())
    }

    /// The dots of all versions that the node has seen, garbage-collected or orphaned.
    pub fn accounted_for(&self) -> AccountedFor {
        dump::accounted_for(self.durable()).expect("a disk in memory does not fail")
    }

    /// The names of all members in the member table on the disk.
    pub fn member_names(&self) -> BTreeSet<String> {
        dump::member_names(self.durable()).expect("a disk in memory does not fail")
    }

    pub fn dump(&self) -> Dump {
        dump::dump(self.durable()).expect("a disk in memory does not fail")
    }

    /// Flips a bit in the stored data of `key`, or of a random key. Returns the key, or `None` if there was
    /// nothing to corrupt.
    pub fn flip_bit(&mut self, key: Option<Vec<u8>>, rng: &mut MomentRng) -> Option<Vec<u8>> {
        let tables = match &mut self.node {
            Some(node) => node.store_mut().tables_mut(),
            None => &mut self.disk,
        };
        corruption::flip_bit(tables, key, &mut self.before_flips, rng)
    }
}

impl WorldDisks for Vec<FastMachine> {
    fn read(&self, node: usize, read: &mut dyn FnMut(&dyn Read) -> Result<(), StorageError>) {
        read(self[node].durable()).expect("the disk is intact");
    }

    fn share(&self, node: usize, reader: &SharedReader) -> bool {
        // While the reader holds the last image, the next one would have to copy its tables.
        reader.set_image(Tables::default());
        let machine = &self[node];
        reader.set_image(machine.node.as_ref().map_or_else(
            || machine.disk.clone(),
            |node| node.store().image(&mut machine.follower.borrow_mut()),
        ));
        true
    }
}
