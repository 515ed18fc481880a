//! Writes of which each version has at most one confirmed successor: conditions with `ack=majority`, and all writes under
//! `majority_prefixes`. This is Paxos for one key, as in CASPaxos (Rystsov, 2018), with timestamps as its ballots.
//!
//! 1. The node takes a timestamp. A majority [reserves](crate::protocol::replica::reservations) it, and sends its rows.
//! 2. The node checks the condition on the newest row, and stores the write with that timestamp.
//! 3. A majority of the same quorum confirms it. A replica that has reserved a later timestamp meanwhile does not.
//!
//! The timestamp must be fixed before the write exists. Otherwise a write that is never confirmed could get a later one than a
//! confirmed write that it has not seen, and replace that. A node runs one such write per key at a time, so that they do not overtake each other.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use rand::RngExt;

use super::majority_writes::MajorityWrite;
use crate::model::{Condition, Entry, Instant, Key, NamedRefusal, NodeId, Refusal, Reply, RequestId, Stamp};
use crate::node::Node;
use crate::protocol::Message;
use crate::protocol::conflict::admission;
use crate::protocol::questions::OpenQuestion;
use crate::protocol::replica::WriteLinks;
use crate::protocol::replica::reservations::{RESERVATIONS_MAX, Reservation};
use crate::protocol::replication::read_repair::{ASK_AGAIN, READS_MAX, RowPurpose};
use crate::protocol::wire::message::{Repair, ReservationState};
use crate::storage::rows::{self, Record};
use crate::storage::{Storage, StorageError};

/// Maximum number of writes that wait. A replica keeps at least as many reservations.
const WAITING_MAX: usize = RESERVATIONS_MAX / 2;
/// A write that was overtaken n times pauses for up to n − 1 times this, so that one of two rivals gets through.
const RIVAL_PAUSE: Duration = Duration::from_millis(20);
/// The pause of a write whose node lacks the time of its cluster.
const TIME_PAUSE: Duration = Duration::from_millis(20);

/// The writes that wait, by their keys.
#[derive(Debug, Default)]
pub(super) struct ReservedWrites {
    lines: BTreeMap<Key, WriteLine>,
    /// The keys of the attempts that have begun.
    by_poll: BTreeMap<u64, Key>,
    count: usize,
}

#[derive(Debug)]
struct WriteLine {
    /// In the order of their arrival, and never empty.
    writes: VecDeque<(RequestId, MajorityWrite)>,
    /// The progress of the first one.
    stage: WriteStage,
    times_overtaken: u32,
}

#[derive(Debug)]
enum WriteStage {
    Pausing(Instant),
    Reserving(Reservation),
    Confirming(Box<StoredWrite>),
}

#[derive(Debug)]
struct StoredWrite {
    entry: Entry,
    poll: u64,
    /// The digest of the quorum that has made the reservation.
    quorum: u64,
    /// Each confirmation has the digest of its sender's quorum. `None` is a refusal.
    peers: OpenQuestion<Option<u64>>,
}

impl StoredWrite {
    fn confirmations(&self) -> BTreeMap<NodeId, u64> {
        self.peers.answers.iter().filter_map(|(peer, quorum)| Some((peer.clone(), (*quorum)?))).collect()
    }
}

impl WriteLine {
    fn next_wakeup(&self) -> Option<Instant> {
        let step = match &self.stage {
            WriteStage::Pausing(until) => Some(*until),
            WriteStage::Reserving(_) => None,
            WriteStage::Confirming(stored) => Some(stored.peers.next_round),
        };
        self.writes.iter().map(|(_, write)| write.ends_at).chain(step).min()
    }
}

impl ReservedWrites {
    pub fn next_wakeup(&self) -> Option<Instant> {
        self.lines.values().filter_map(WriteLine::next_wakeup).min()
    }

    fn line(&mut self, key: &Key) -> &mut WriteLine {
        self.lines.get_mut(key).expect("a write of this key waits")
    }
}

impl<S: Storage> Node<S> {
    pub(in crate::node) fn begin_reserved_write(
        &mut self,
        id: RequestId,
        write: MajorityWrite,
    ) -> Result<(), StorageError> {
        let all = &mut self.sync.reserved_writes;
        let key = write.key.clone();
        if all.count >= WAITING_MAX {
            self.cx.out.reply(id, Reply::Refused(Refusal::TooManyPending { limit: WAITING_MAX }));
            return Ok(());
        }
        all.count += 1;
        let stage = WriteStage::Pausing(self.cx.now.mono);
        let new = WriteLine { writes: VecDeque::new(), stage, times_overtaken: 0 };
        let line = all.lines.entry(key.clone()).or_insert(new);
        line.writes.push_back((id, write));
        if line.writes.len() == 1 { self.reserve_next(&key) } else { Ok(()) }
    }

    /// Begins an attempt of the first write of a key that the node does not refuse, if there is one.
    fn reserve_next(&mut self, key: &Key) -> Result<(), StorageError> {
        while let Some(line) = self.sync.reserved_writes.lines.get(key) {
            let (id, MajorityWrite { needed, ends_at, ref condition, .. }) = line.writes[0];
            // A replica with a collection has no row to send.
            let over_collection = match condition {
                Condition::None | Condition::Saw(_) => NamedRefusal::WrongType.into(),
                _ => Refusal::Condition { found: None },
            };
            let record = self.salvaged_recent(key)?;
            let floor = self.latest_stamp(key, &record)?.max(self.cx.replica.reservations.of(key));
            let is_full = !self.sync.reads.has_space();
            let refusal = self
                .refuses(needed)
                .or(admission::refuse_after(floor))
                .or(self.collection_sight(key, &record)?.refusal(over_collection));
            if let Some(refusal) = refusal.or(is_full.then_some(Refusal::TooManyPending { limit: READS_MAX }))
            {
                self.answer_first(key, Reply::Refused(refusal));
                continue;
            }
            if self.lacks_time() {
                self.sync.reserved_writes.line(key).stage =
                    WriteStage::Pausing(self.cx.now.mono + TIME_PAUSE);
                break;
            }
            let peers = self.open_peers();
            let spared = self.spared_versions(&record);
            let cx = &mut self.cx;
            let stamp = cx.replica.issue_stamp(cx.now, floor);
            let purpose = RowPurpose::Read { id: Some(id), needed, ends_at, reserves: Some(stamp) };
            let poll = self.sync.reads.open(cx, key.clone(), purpose, peers, spared);
            let attempt = Reservation { stamp, poll };
            // The next step asks again whether this replica has the reservation.
            cx.replica.reservations.reserve(&mut cx.store, key, attempt)?;
            self.sync.reserved_writes.by_poll.insert(attempt.poll, key.clone());
            self.sync.reserved_writes.line(key).stage = WriteStage::Reserving(attempt);
            break;
        }
        Ok(())
    }

    /// The timestamp that the next write of a key has to exceed. A delete that was collected leaves only a watermark.
    fn latest_stamp(&self, key: &Key, record: &Record) -> Result<Stamp, StorageError> {
        let watermark = rows::gc_watermark(&self.cx.store, rows::chunk(key))?;
        let sound = record.versions().iter().filter(|_| record.is_sound());
        Ok(sound.map(|version| version.stamp).fold(watermark, Stamp::max))
    }

    /// Stores the write whose read has reached a majority, if this is the request of one.
    pub(super) fn on_reserved(&mut self, key: &Key, id: RequestId) -> Result<bool, StorageError> {
        let Some(WriteLine { writes, stage: WriteStage::Reserving(attempt), .. }) =
            self.sync.reserved_writes.lines.get(key).filter(|line| line.writes[0].0 == id)
        else {
            return Ok(false);
        };
        let (attempt, MajorityWrite { condition, change, needed, .. }) = (*attempt, writes[0].1.clone());
        self.sync.reads.close(attempt.poll);
        let record = self.salvaged_recent(key)?;
        let is_own = self.cx.replica.reservations.reserve(&mut self.cx.store, key, attempt)?;
        if !is_own || attempt.stamp <= self.latest_stamp(key, &record)? {
            return self.reserve_again(key).map(|()| true);
        }
        let written_at = self.cx.replica.time_of_write(self.cx.now, Some(attempt.stamp));
        let change = match self.check_write(key, &record, &condition, change, needed)? {
            Ok(change) => {
                let state = self.cx.replica.state_for_write(self.cx.now, record.versions());
                admission::as_whole_value(state, change, written_at)
            }
            Err(refusal) => Err(refusal),
        };
        match change {
            Ok(change) => {
                let links = WriteLinks { reserved: Some(attempt.stamp), ..WriteLinks::default() };
                let entry = self.write(key.clone(), &record, &condition, change, links)?;
                self.replication.push(entry.clone());
                let (quorum, peers) =
                    (self.cx.membership.quorum().digest, OpenQuestion::new(self.cx.now.mono));
                let stored = StoredWrite { entry, poll: attempt.poll, quorum, peers };
                self.sync.reserved_writes.line(key).stage = WriteStage::Confirming(Box::new(stored));
                self.send_reserved_write(key);
            }
            Err(refusal) => self.end_first(key, Reply::Refused(refusal))?,
        }
        Ok(true)
    }

    /// Gives up an attempt that has stored nothing.
    fn reserve_again(&mut self, key: &Key) -> Result<(), StorageError> {
        self.close_attempt(key);
        let line = self.sync.reserved_writes.line(key);
        let pause = (RIVAL_PAUSE * line.times_overtaken).mul_f64(self.cx.rng.random());
        line.times_overtaken += 1;
        line.stage = WriteStage::Pausing(self.cx.now.mono + pause);
        if pause.is_zero() { self.reserve_next(key) } else { Ok(()) }
    }

    fn send_reserved_write(&mut self, key: &Key) {
        let mut peers = self.open_peers();
        let cx = &mut self.cx;
        let WriteStage::Confirming(stored) = &mut self.sync.reserved_writes.line(key).stage else { return };
        // A peer that knew another quorum may know this one by now.
        let is_final = |answer: &Option<u64>| answer.is_none_or(|quorum| quorum == stored.quorum);
        peers.retain(|peer| !stored.peers.answers.get(peer).is_some_and(is_final));
        for peer in stored.peers.round(cx.now.mono, &cx.out.links, peers, ASK_AGAIN) {
            cx.out.send(
                &peer,
                Message::ReservedWrite(Repair { entries: vec![stored.entry.clone()] }, stored.poll),
            );
        }
    }

    pub(super) fn on_reservation_reply(
        &mut self,
        from: &NodeId,
        quorum: u64,
        poll: u64,
        state: ReservationState,
    ) -> Result<(), StorageError> {
        let Some(key) = self.sync.reserved_writes.by_poll.get(&poll).cloned() else { return Ok(()) };
        let cx = &mut self.cx;
        let line = self.sync.reserved_writes.line(&key);
        let (stored, (_, write)) = match (&mut line.stage, state) {
            (WriteStage::Confirming(stored), _) => (stored, &line.writes[0]),
            (_, ReservationState::Overtaken(stamp)) => {
                // The next attempt exceeds this replica's own reservation.
                cx.replica.reservations.reserve(&mut cx.store, &key, Reservation { stamp, poll })?;
                return self.reserve_again(&key);
            }
            (_, ReservationState::Fulfilled) => return Ok(()),
        };
        stored.peers.on_answer(from, (state == ReservationState::Fulfilled).then_some(quorum));
        let confirmed = stored.confirmations();
        let own = cx.membership.quorum();
        let asked = write.needed.nodes;
        let (id, acked) = (stored.entry.version.id(), u16::try_from(confirmed.len() + 1).unwrap_or(u16::MAX));
        let refusals = stored.peers.answers.len() - confirmed.len();
        if own.digest != stored.quorum || cx.membership.count() < usize::from(asked) + refusals {
            return self.give_up_first(&key);
        }
        if acked < asked || !own.is_majority(&confirmed) {
            return Ok(());
        }
        let reply = match write.change.needs_old_value() {
            true => Reply::Value(Some(stored.entry.version.clone())),
            false => Reply::Written { id, acked },
        };
        self.end_first(&key, reply)
    }

    /// Runs before the reads time out, which would answer their clients.
    pub(super) fn tick_reserved_writes(&mut self) -> Result<(), StorageError> {
        let now = self.cx.now.mono;
        let due = self.sync.reserved_writes.lines.iter().filter(|(_, line)| line.next_wakeup() <= Some(now));
        for key in Vec::from_iter(due.map(|(key, _)| key.clone())) {
            let line = self.sync.reserved_writes.line(&key);
            let (overdue, waiting): (VecDeque<_>, _) =
                line.writes.split_off(1).into_iter().partition(|(_, write)| write.ends_at <= now);
            line.writes.extend(waiting);
            match &line.stage {
                _ if line.writes[0].1.ends_at <= now => self.give_up_first(&key)?,
                WriteStage::Pausing(until) if *until <= now => self.reserve_next(&key)?,
                WriteStage::Confirming(stored) if stored.peers.is_due(now) => self.send_reserved_write(&key),
                _ => {}
            }
            for (id, MajorityWrite { needed, .. }) in overdue {
                self.sync.reserved_writes.count -= 1;
                self.cx
                    .out
                    .reply(id, Reply::Refused(Refusal::ReadTimeout { answered: 1, asked: needed.nodes }));
            }
        }
        Ok(())
    }

    /// Tells the client whether its write is stored.
    fn give_up_first(&mut self, key: &Key) -> Result<(), StorageError> {
        let line = self.sync.reserved_writes.line(key);
        let asked = line.writes[0].1.needed.nodes;
        let refusal = match &line.stage {
            WriteStage::Confirming(stored) => {
                let acked = u16::try_from(stored.confirmations().len() + 1).unwrap_or(u16::MAX);
                Refusal::AckTimeout { id: stored.entry.version.id(), acked: acked.min(asked - 1), asked }
            }
            WriteStage::Reserving(attempt) => {
                let answered = self.sync.reads.get(attempt.poll).map_or(1, |read| read.answered());
                Refusal::ReadTimeout { answered: answered.min(asked - 1), asked }
            }
            WriteStage::Pausing(_) => Refusal::ReadTimeout { answered: 1, asked },
        };
        self.end_first(key, Reply::Refused(refusal))
    }

    fn end_first(&mut self, key: &Key, reply: Reply) -> Result<(), StorageError> {
        self.answer_first(key, reply);
        self.reserve_next(key)
    }

    fn answer_first(&mut self, key: &Key, reply: Reply) {
        self.close_attempt(key);
        let all = &mut self.sync.reserved_writes;
        all.count -= 1;
        let line = all.line(key);
        let (id, _) = line.writes.pop_front().expect("a line is never empty");
        (line.stage, line.times_overtaken) = (WriteStage::Pausing(self.cx.now.mono), 0);
        if line.writes.is_empty() {
            all.lines.remove(key);
        }
        self.cx.out.reply(id, reply);
    }

    fn close_attempt(&mut self, key: &Key) {
        let poll = match &self.sync.reserved_writes.line(key).stage {
            WriteStage::Pausing(_) => return,
            WriteStage::Reserving(attempt) => attempt.poll,
            WriteStage::Confirming(stored) => stored.poll,
        };
        self.sync.reads.close(poll);
        self.sync.reserved_writes.by_poll.remove(&poll);
    }
}
