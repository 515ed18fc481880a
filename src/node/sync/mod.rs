//! The part *sync*: keeps the rows of a node correct, with sync sessions, read repair and the scrub.

mod damage;
mod fork_bases;
mod gate;
mod last_comparison;
mod majority_writes;
mod reads;
mod rebuilt;
mod reserved_writes;
mod reserving;

use bytes::Bytes;

use crate::model::{DotSet, Instant, Key, NodeId, Now, RequestId, Timing};
use crate::node::buggify::RareBehavior;
use crate::node::follow_up::Touched;
use crate::node::timers::NodeTimer;
use crate::node::{Node, Settings, is_due};
use crate::protocol::Message;
use crate::protocol::anti_entropy::scheduler;
use crate::protocol::anti_entropy::scheduler::Sessions;
use crate::protocol::completeness::Testimony;
use crate::protocol::context::Context;
use crate::protocol::gc::histories;
use crate::protocol::outbox::Level;
use crate::protocol::peer_rows::{self, RowRoute};
use crate::protocol::replication::read_repair::Reads;
use crate::storage::{Batch, DiskRoom, Storage, StorageError};

/// In each interval, the scrub of a node stops once it has read values of this size.
pub(crate) const SCRUB_BYTES_MAX: usize = 1 << 20;
/// A chunk with more corrupt records than this is counted as mostly corrupt.
const CORRUPT_NAMED_MAX: usize = 8;
pub(super) use majority_writes::MajorityWrite;

#[derive(Debug)]
pub(super) struct SyncPart {
    sessions: Sessions,
    reads: Reads,
    majority_writes: majority_writes::MajorityWrites,
    reserved_writes: reserved_writes::ReservedWrites,
    gate: gate::Gate,
    searches: damage::Searches,
    bases: fork_bases::BaseSearch,
    last_comparison: last_comparison::LastComparison,
    /// Start of the chunk that the scrub checks next.
    scrub_at: Vec<u8>,
    /// The last key in quarantine that the scrub has checked.
    quarantine_at: Option<Key>,
}

impl SyncPart {
    pub fn new(settings: &Settings, now: Now) -> SyncPart {
        let sessions = Sessions::new(settings.timing.clone(), settings.stream_credit, now);
        let (reads, majority_writes, gate, searches, last_comparison, scrub_at, quarantine_at) =
            Default::default();
        SyncPart {
            sessions,
            reads,
            majority_writes,
            reserved_writes: reserved_writes::ReservedWrites::default(),
            gate,
            searches,
            bases: fork_bases::BaseSearch::default(),
            last_comparison,
            scrub_at,
            quarantine_at,
        }
    }

    pub fn sessions(&self) -> &Sessions {
        &self.sessions
    }

    pub fn reads(&self) -> &Reads {
        &self.reads
    }

    /// The time at which a question for a row, or a write that waits for one, needs its next step.
    pub fn next_question(&self) -> Option<Instant> {
        self.reads.next_wakeup().into_iter().chain(self.reserved_writes.next_wakeup()).min()
    }

    /// The handshake with a peer has ended, and a new one may be open.
    pub fn on_handshake<S>(&mut self, cx: &mut Context<S>, peer: &NodeId, is_open: bool) {
        self.sessions.on_parted(cx.now, peer, &mut cx.out);
        if is_open {
            self.reads.on_handshake(cx, peer);
        }
    }

    pub fn on_gone<S>(&mut self, cx: &mut Context<S>, member: &NodeId) {
        self.sessions.on_gone(cx.now, member, &mut cx.out);
    }

    pub fn await_differences(&mut self) {
        self.sessions.await_differences();
    }

    pub fn take_removed_cells(&mut self) -> DotSet {
        std::mem::take(&mut self.sessions.removed_cells)
    }

    pub fn set_timing(&mut self, now: Now, timing: Timing) {
        self.sessions.set_timing(now, timing);
    }
}

impl<S: Storage> Node<S> {
    pub(super) fn on_sync_message(
        &mut self,
        from: &NodeId,
        quorum: u64,
        told: Testimony,
        message: Message,
    ) -> Result<(), StorageError> {
        let Node { cx, handshakes, sync: SyncPart { sessions, .. }, .. } = self;
        match message {
            Message::SyncOpen(open) => sessions.on_sync_open(cx, handshakes, from, open)?,
            Message::SyncEqual(equal) => sessions.on_sync_equal(cx.now, from, &equal, &mut cx.out),
            Message::Sync(message) => sessions.on_sync(cx, from, *message)?,
            Message::ReadRequest(request) => self.on_read_request(from, request, &[])?,
            Message::SparingReadRequest(request, spared) => self.on_read_request(from, request, &spared)?,
            Message::ReadReply(reply) => self.on_read_reply(from, quorum, told, &reply, true)?,
            Message::NoCopyReply(reply) => self.on_read_reply(from, quorum, told, &reply, false)?,
            Message::Repair(repair) => drop(peer_rows::take(cx, RowRoute::Read, &repair.entries)?),
            Message::Reserve(request, stamp, spared) => self.on_reserve(from, request, stamp, &spared)?,
            Message::ReservedWrite(write, poll) => self.on_reserved_write(from, &write.entries, poll)?,
            Message::ReservationReply(poll, state) => self.on_reservation_reply(from, quorum, poll, state)?,
            _ => unreachable!("the table of kinds gives other messages to other parts"),
        }
        Ok(())
    }

    pub(super) fn begin_sync(&mut self, id: RequestId, peer: NodeId, prefix: Bytes, dry_run: bool) {
        self.sync.sessions.manual_sync(id, peer, prefix, dry_run, &mut self.cx.out);
    }

    /// The replica of a partition has no timer for the scrub. Its node decides when it scrubs.
    pub(super) fn plan_scrub(&mut self) {
        let interval = self.settings.timing.scrub_interval.filter(|_| !self.settings.is_partition);
        self.timers[NodeTimer::Scrub] = interval.map(|interval| self.cx.now.mono + interval);
    }

    /// Runs sync sessions, reads and the scrub when they are due.
    pub(super) fn run_repairs(&mut self) -> Result<(), StorageError> {
        self.search_fork_bases()?;
        let cx = &mut self.cx;
        let now = cx.now;
        if self.sync.sessions.next_wakeup() <= now.mono || self.sync.sessions.has_work() {
            let pulls = self.replication.pulls();
            let compares_always = self.settings.buggify.strike(RareBehavior::CompareAlways, now, &mut cx.rng);
            let in_step = |peer: &NodeId| pulls.status(peer).1 && !compares_always;
            self.sync.sessions.on_tick(cx, &self.handshakes, in_step)?;
        }
        if std::mem::take(&mut self.sync.sessions.has_found_garbage) {
            self.deletes.hurry(now);
        }
        if is_due(self.sync.next_question(), now) {
            self.tick_reserved_writes()?;
            self.end_overdue_majority_reads()?;
            self.sync.reads.on_tick(&mut self.cx);
        }
        if self.is_due(NodeTimer::Scrub) {
            self.plan_scrub();
            self.scrub_step(&mut { SCRUB_BYTES_MAX })?;
        }
        Ok(())
    }

    /// Lets the replica of a partition scrub one chunk.
    pub(crate) fn scrub(&mut self, now: Now, bytes_left: &mut usize) -> Result<(), StorageError> {
        self.set_time(now)?;
        self.check_disk()?;
        self.scrub_step(bytes_left)?;
        self.follow_up(Touched::Everything)
    }

    /// A digest that is equal on this node and a peer if they have the same handshake and the same rows. `None` unless
    /// the handshake is open.
    pub(crate) fn digest_with(&self, peer: &NodeId) -> Result<Option<u64>, StorageError> {
        let Some(handshake) = self.handshakes.number(peer).filter(|_| self.handshakes.is_open(peer)) else {
            return Ok(None);
        };
        Ok(Some(handshake ^ scheduler::fingerprint_for(&self.cx, &self.handshakes, peer)?))
    }

    /// Plans a sync session with a peer whose digest differs.
    pub(crate) fn on_difference(&mut self, now: Now, peer: &NodeId) {
        self.sync.sessions.on_difference(now, peer);
    }

    /// Scrubs one chunk. Corrupt records go to quarantine. If rows are missing, the next sync session finds
    /// the difference.
    fn scrub_step(&mut self, bytes_left: &mut usize) -> Result<(), StorageError> {
        let mut moves = Batch::default();
        let mut garbage = Vec::new();
        let found = self.cx.replica.chunks_mut().scrub_part(
            &self.cx.store,
            &self.sync.scrub_at,
            bytes_left,
            &mut moves,
            |key, versions| {
                garbage.extend(histories::left_behind(versions).map(|dot| (key.clone(), dot)));
            },
        )?;
        for (key, dot) in garbage {
            histories::index_again(&self.cx.store, &mut moves, &key, dot)?;
        }
        if !moves.is_empty() && self.space.is_enough() && self.space.room() == DiskRoom::Ample {
            self.cx.store.apply(moves)?;
        }
        self.cx.out.count("scrubbed_chunks", u64::from(*bytes_left > 0));
        for key in &found.corrupt {
            self.quarantine(key)?;
        }
        if found.corrupt.len() > CORRUPT_NAMED_MAX {
            self.cx.out.count("scrub_chunks_mostly_corrupt", 1);
        }
        if found.is_wrong {
            let name = String::from_utf8_lossy(&self.sync.scrub_at).into_owned();
            let text =
                format!("rows are missing from the chunk that starts at `{name}`; repairing from peers");
            self.cx.out.event(Level::Warn, "rows-missing", text);
            self.health.on_missing_rows(self.cx.now.mono);
            self.sync.sessions.hurry();
        }
        if *bytes_left > 0 {
            self.scrub_index(&self.sync.scrub_at.clone(), &found.next, found.is_wrong)?;
        }
        self.sync.scrub_at = found.next;
        self.sync.quarantine_at =
            self.cx.replica.lift_quarantine(&mut self.cx.store, self.sync.quarantine_at.as_ref())?;
        Ok(())
    }
}
