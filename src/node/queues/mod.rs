//! All rules of a node for queues. `docs/design/queues.md` gives the reasons.
//!
//! | question | file |
//! |---|---|
//! | Which node is asked? | `choice` |
//! | May this replica hand out items, decide conditions, or give plain numbers? | `claims` |
//! | Is a write here, coming or lost? | `fate` |
//! | May a call run, or its answer reach the client? | `delivery`, with the facts and time limits from `arrivals` |
//! | Is the rest of a job in its other partitions? | `jobs` |
//! | Which peers have a write? | `copies` |
//!
//! `gives_up` in `store/as_keeper.rs` decides when a keeper sends its caller to another holder.

mod arrivals;
mod choice;
mod claims;
mod copies;
mod delivery;
mod fate;
pub(crate) mod jobs;
mod recent_writes;

use std::collections::BTreeMap;
use std::time::Duration;

use rand::Rng;

use self::recent_writes::RecentWrites;
use super::Node;
use super::procedure::ProcedureRows;
use crate::model::keeper::{KeeperReply, KeeperRequest};
use crate::model::procedure::RecordPart;
use crate::model::{Ack, Dot, DotSet, Instant, Key, Mode, NodeId, PartitionId, Refusal, Reply, RequestId};
use crate::protocol::Message;
use crate::protocol::calls::{CallArrival, CallTable};
use crate::protocol::offers::OfferExchange;
use crate::storage::rows::Record;
use crate::storage::sync_watch::SyncWatch;
use crate::storage::{Storage, StorageError};

/// Maximum time for which a request waits for a collection. Its replica may have moved.
const AWAIT_TIME_MAX: Duration = Duration::from_secs(20);

/// The replica of a partition has only claims and the changes of its turn. It leaves the rest to the node that holds it.
#[derive(Debug, Default)]
pub(crate) struct QueueState {
    claims: BTreeMap<NodeId, claims::PeerClaim>,
    /// The grants that it has not given back, each with the writes that were missing then. Unlike a claim, they outlast an outage.
    grants: BTreeMap<NodeId, DotSet>,
    /// The owners of the collections that this replica has changed in this turn.
    changed: Vec<Key>,
    /// The versions of the elements that it has removed in this turn.
    taken: DotSet,
    /// Whether it has removed any since its start.
    has_taken: bool,
    offers: OfferExchange,
    syncs: SyncWatch,
    calls: CallTable,
    writes: RecentWrites,
    /// The writes to partitions that the items of this keeper have needed, each with the time of the last such item.
    of_items: RecentWrites,
    /// The writes to partitions that answers have named, each with the time of the last such answer. Own answers leave them out, or
    /// two nodes would name them to each other for ever.
    of_answers: RecentWrites,
    /// Each arrival with the writes that are still missing, and the end of its wait. `calls` limits their number.
    arrivals: Vec<(CallArrival, Instant)>,
    listener: Option<RequestId>,
    awaited: BTreeMap<Key, Vec<RequestId>>,
    awaits_end: Option<Instant>,
}

impl QueueState {
    pub(super) fn on_synced(&mut self, now: Instant, time: Duration) {
        self.syncs.on_turn(now, time);
    }

    pub(super) fn last_sync(&self) -> Duration {
        self.syncs.last
    }

    pub(super) fn on_changed(&mut self, owner: Key) {
        self.changed.push(owner);
    }

    pub(super) fn on_removed(&mut self, element: Dot) {
        self.taken.insert_run(element.origin, 1, element.seq);
        self.has_taken = true;
    }

    pub(super) fn owes_answer(&self) -> bool {
        self.calls.owes_answer()
    }

    pub(super) fn next_wakeup(&self) -> Option<Instant> {
        let delays = self.arrivals.iter().map(|(_, until)| *until);
        delays.chain(self.calls.next_wakeup()).chain(self.awaits_end).min()
    }
}

impl<S: Storage> Node<S> {
    pub(super) fn on_queue_message(&mut self, from: &NodeId, message: Message) {
        match message {
            Message::RankedOffer(note, burden) => self.on_offer_note(from, *note, burden),
            Message::Call(piece) => self.on_call_piece(from, *piece),
            Message::Claim(note) => self.on_claim_note(from, *note),
            _ => unreachable!("the table of kinds gives other messages to other parts"),
        }
    }

    pub(super) fn on_keeper_request(
        &mut self,
        id: RequestId,
        request: KeeperRequest,
    ) -> Result<(), StorageError> {
        let now = self.cx.now;
        let reply = match request {
            KeeperRequest::Holders(_, true, _) if self.is_read_only() => {
                Reply::Refused(self.refuses(self.copies(Ack::Local)).expect("the mode allows no writes"))
            }
            // The rest of a job would not fit.
            KeeperRequest::Holders(_, true, _) if self.has_left_out() => Reply::Refused(Refusal::DiskFull),
            KeeperRequest::Holders(.., role) => {
                self.refresh_offers(now);
                self.offer_holders(self.holders(|_| true), &[], role)
            }
            KeeperRequest::Servers(_) => Reply::Keeper(KeeperReply::Holders(Vec::new())),
            KeeperRequest::HandOver if self.hand_over(self.is_named()) => Reply::Done,
            KeeperRequest::HandOver => Reply::Keeper(KeeperReply::Later),
            KeeperRequest::AfterRemovals(scope, since, _) if self.is_removing_from(&scope, since) => {
                Reply::Keeper(KeeperReply::Removing)
            }
            KeeperRequest::AfterRemovals(scope, _, request) => {
                for key in &scope.keys {
                    for write in self.writes_in(self.record(key, RecordPart::Head)?.as_ref()) {
                        self.queues.note_needed(now.mono, PartitionId::UNPLACED, write);
                    }
                }
                return self.on_keeper_request(id, *request);
            }
            KeeperRequest::Claim(_, role) => {
                Reply::Keeper(KeeperReply::Claim(self.claim(now, role).max(self.best_claim(role))))
            }
            KeeperRequest::Call(to, bytes) => {
                self.queues.calls.call(&mut self.cx, id, to, bytes);
                return Ok(());
            }
            KeeperRequest::Listen => {
                self.queues.calls.run.get_or_insert_with(|| self.cx.rng.next_u64());
                if let Some(previous) = self.queues.listener.replace(id) {
                    self.cx.out.reply(previous, Reply::Done);
                }
                return Ok(());
            }
            KeeperRequest::Answer(call, bytes) => {
                self.queues.calls.answer(now.mono, call, bytes);
                Reply::Done
            }
            KeeperRequest::Await(key) => {
                self.queues.awaits_end.get_or_insert(now.mono + AWAIT_TIME_MAX);
                self.queues.awaited.entry(key).or_default().push(id);
                return Ok(());
            }
        };
        self.cx.out.reply(id, reply);
        Ok(())
    }

    /// The writes that a call or an answer about a record has to name. A client may have read them here, so the other node must not
    /// show an older value. It also waits for all earlier writes of their origins, so this replica must be able to send those.
    pub(crate) fn writes_in(&self, record: Option<&Record>) -> Vec<Dot> {
        let dots = record.into_iter().flat_map(Record::versions).map(|version| version.dot);
        dots.filter(|dot| self.has_up_to(*dot)).collect()
    }

    /// Whether this node does not even forward writes.
    pub(crate) fn is_read_only(&self) -> bool {
        matches!(self.write_mode(), Mode::ReadOnly | Mode::Draining)
    }

    /// Takes over what a replica has done in its turn. `None` stands for this one.
    pub(crate) fn follow_turn(&mut self, now: Instant, partition: PartitionId, replica: Option<&mut Self>) {
        let replica = replica.unwrap_or(&mut *self);
        let (last, QueueState { changed, taken, .. }) = (replica.last_write(), &mut replica.queues);
        let (changed, taken) = (std::mem::take(changed), std::mem::take(taken));
        self.wake_awaiting(changed);
        self.queues.note_write(now, partition, last);
        if self.queues.calls.is_serving() {
            // The node of a worker needs the earlier writes of the authors of its items.
            taken
                .iter()
                .for_each(|(origin, _, seq)| self.queues.note_needed(now, partition, Dot { origin, seq }));
        }
    }

    /// Ends a turn, after its pushes.
    pub(super) fn flush_queues(&mut self) {
        let now = self.cx.now.mono;
        self.follow_turn(now, PartitionId::UNPLACED, None);
        if self.queues.awaits_end.take_if(|at| *at <= now).is_some() {
            self.wake_awaiting(Vec::from_iter(self.queues.awaited.keys().cloned()));
        }
        self.deliver_arrivals();
        self.send_pieces();
    }

    fn wake_awaiting(&mut self, owners: Vec<Key>) {
        for id in owners.into_iter().filter_map(|owner| self.queues.awaited.remove(&owner)).flatten() {
            self.cx.out.reply(id, Reply::Done);
        }
    }
}
