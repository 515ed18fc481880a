//! Connects calls with replication, and wakes the clients that wait for a collection.
//!
//! Each call and each answer names the latest writes that its sender has made or heard of. The receiver holds it back until it
//! has them. So a keeper has the earlier writes of a client, and the client's node has those of the keeper.

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use rand::Rng;

use super::Node;
use super::recent_writes::RecentWrites;
use crate::model::keeper::{CallPiece, KeeperReply, KeeperRequest};
use crate::model::{
    Ack, Dot, DotSet, Instant, Key, Member, MemberState, Mode, NodeId, PartitionId, Refusal, Reply, RequestId,
};
use crate::protocol::Message;
use crate::protocol::calls::{CallArrival, CallTable};
use crate::storage::Storage;

/// Maximum time for which a call waits for writes. It is then left to another holder.
const CALL_DELAY_MAX: Duration = Duration::from_secs(1);
/// Maximum time for which an answer waits for writes. Its client then gets an error, as if the answer were lost.
const ANSWER_DELAY_MAX: Duration = Duration::from_secs(30);
/// Time for which a write to a partition is named after its last use, and awaited although its only copy may be on a node that is down.
pub(crate) const PLACED_WRITE_AGE_MAX: Duration = Duration::from_secs(10);
/// Maximum number of writes that a call names.
const NAMED_WRITES_MAX: usize = 256;
/// Maximum time for which a request waits for a collection. Its replica may have moved.
const AWAIT_TIME_MAX: Duration = Duration::from_secs(20);

/// The calls and waiting requests of a node. The replicas of partitions leave them to the node that holds them.
#[derive(Debug, Default)]
pub(crate) struct KeeperState {
    calls: CallTable,
    pub writes: RecentWrites,
    /// The writes to partitions that the items of this keeper have needed, each with the time of the last such item.
    of_items: RecentWrites,
    /// The writes to partitions that answers have named, each with the time of the last such answer. Own answers leave them out, or
    /// two nodes would name them to each other for ever.
    of_answers: RecentWrites,
    /// Each arrival with the writes that are still missing, and the end of its wait. `calls` limits their number.
    pub arrivals: Vec<(CallArrival, Instant)>,
    listener: Option<RequestId>,
    awaited: BTreeMap<Key, Vec<RequestId>>,
    awaits_end: Option<Instant>,
    /// The owners of the collections that this replica has changed in this turn.
    pub changed: Vec<Key>,
    /// The versions of the elements that it has removed in this turn.
    pub taken: DotSet,
}

impl KeeperState {
    /// Lets answers name the authors of taken items. The node of their taker needs the earlier writes of these.
    pub(crate) fn note_taken(&mut self, now: Instant, partition: PartitionId, taken: &DotSet) {
        if self.calls.is_serving() {
            taken.iter().for_each(|(origin, _, seq)| self.note_needed(now, partition, Dot { origin, seq }));
        }
    }

    /// Lets answers, calls and forwarded reads name a write that an item needs.
    pub(crate) fn note_needed(&mut self, now: Instant, partition: PartitionId, write: Dot) {
        match partition {
            PartitionId::UNPLACED => self.writes.extend(now, partition, Some(write)),
            _ => self.of_items.renew(now, partition, write),
        }
    }

    /// The writes to a partition that the workers of this node may be about to read.
    pub(crate) fn needed_in(&self, now: Instant, partition: PartitionId) -> Vec<Dot> {
        let all = self.of_items.of(partition).iter().chain(self.of_answers.of(partition));
        all.filter(|(_, at)| now.since(*at) < PLACED_WRITE_AGE_MAX).map(|(write, _)| *write).collect()
    }

    pub(super) fn next_wakeup(&self) -> Option<Instant> {
        let delays = self.arrivals.iter().map(|(_, until)| *until);
        delays.chain(self.calls.next_wakeup()).chain(self.awaits_end).min()
    }
}

impl<S: Storage> Node<S> {
    pub(super) fn on_keeper_request(&mut self, id: RequestId, request: KeeperRequest) {
        let is_read_only = self.is_read_only();
        let (cx, keeper) = (&mut self.cx, &mut self.keeper);
        let reply = match request {
            KeeperRequest::Holders(_, true) if is_read_only => {
                Reply::Refused(self.refuses(self.copies(Ack::Local)).expect("the mode allows no writes"))
            }
            KeeperRequest::Holders(..) => Reply::Keeper(KeeperReply::Holders(self.holders(|_| true))),
            KeeperRequest::Claim(_) => Reply::Keeper(KeeperReply::Claim(self.claim(self.cx.now))),
            KeeperRequest::Call(to, bytes) => return keeper.calls.call(cx, id, to, bytes),
            KeeperRequest::Listen => {
                keeper.calls.run.get_or_insert_with(|| cx.rng.next_u64());
                return keeper
                    .listener
                    .replace(id)
                    .into_iter()
                    .for_each(|old| cx.out.reply(old, Reply::Done));
            }
            KeeperRequest::Answer(call, bytes) => {
                keeper.calls.answer(cx.now.mono, call, bytes);
                Reply::Done
            }
            KeeperRequest::Await(key) => {
                keeper.awaits_end.get_or_insert(cx.now.mono + AWAIT_TIME_MAX);
                return keeper.awaited.entry(key).or_default().push(id);
            }
        };
        self.cx.out.reply(id, reply);
    }

    /// Whether this node does not even forward writes.
    pub(crate) fn is_read_only(&self) -> bool {
        matches!(self.write_mode(), Mode::ReadOnly | Mode::Draining)
    }

    /// The reachable members that hold some keys, in the same order on all nodes: those that take writes first, then by id.
    pub(crate) fn holders(&self, holds: impl Fn(&Member) -> bool) -> Vec<Option<NodeId>> {
        let membership = &self.cx.membership;
        let peers = membership.others().filter(|it| {
            it.state <= MemberState::Suspect
                && it.mode != Mode::Draining
                && membership.takes_data_from(&it.id)
        });
        let mut holders: Vec<&Member> =
            peers.chain([membership.me()]).filter(|member| holds(member)).collect();
        holders.sort_by_key(|member| (member.mode != Mode::Normal, &member.id));
        holders.iter().map(|member| (member.id != *self.id()).then(|| member.id.clone())).collect()
    }

    pub(super) fn on_call_piece(&mut self, from: &NodeId, piece: CallPiece) {
        let (cx, keeper) = (&mut self.cx, &mut self.keeper);
        let Some(mut arrival) = keeper.calls.on_piece(cx, from, piece) else { return };
        arrival.writes.truncate(NAMED_WRITES_MAX);
        arrival.writes.retain(|(_, dot)| (1..=Dot::SEQ_MAX).contains(&dot.seq) && !arrival.bytes.is_empty());
        for (partition, dot) in &arrival.writes {
            keeper.writes.extend(cx.now.mono, *partition, Some(*dot));
            if arrival.request.is_some() && *partition != PartitionId::UNPLACED {
                keeper.of_answers.renew(cx.now.mono, *partition, *dot);
            }
        }
        // The sender's pushes came first, so it has left its missing writes to a stream.
        let (origin, seen) = (cx.membership.member(from).and_then(|it| it.origin), cx.replica.seen());
        if arrival.writes.iter().any(|(_, dot)| Some(dot.origin) == origin && !seen.contains(*dot)) {
            self.pulls.on_news(cx.now, from);
        }
        let delay = if arrival.request.is_some() { ANSWER_DELAY_MAX } else { CALL_DELAY_MAX };
        keeper.arrivals.push((arrival, cx.now.mono + delay + cx.out.links.patience(from)));
    }

    /// Whether clients of this replica could miss a write, or an earlier one of its origin. One that copies asks its peers.
    pub(crate) fn lacks(&self, write: Dot) -> bool {
        !self.state().may_lack_keys() && !self.cx.replica.seen().has_up_to(write)
    }

    /// Answers the requests that wait for these collections.
    pub(crate) fn wake_awaiting(&mut self, owners: impl IntoIterator<Item = Key>) {
        let requests = owners.into_iter().filter_map(|owner| self.keeper.awaited.remove(&owner)).flatten();
        requests.for_each(|id| self.cx.out.reply(id, Reply::Done));
    }

    /// Ends a turn, after its pushes.
    pub(super) fn flush_keeper(&mut self) {
        let (now, changed) = (self.cx.now.mono, std::mem::take(&mut self.keeper.changed));
        self.wake_awaiting(changed);
        let taken = std::mem::take(&mut self.keeper.taken);
        self.keeper.note_taken(now, PartitionId::UNPLACED, &taken);
        if self.keeper.awaits_end.take_if(|at| *at <= now).is_some() {
            self.wake_awaiting(Vec::from_iter(self.keeper.awaited.keys().cloned()));
        }
        self.deliver_arrivals();
        let KeeperState { calls, writes, of_items, of_answers, .. } = &mut self.keeper;
        calls.send_due(&mut self.cx, |cx, is_answer| {
            writes.extend(now, PartitionId::UNPLACED, cx.replica.last_write());
            let tables = [&*writes, of_items].into_iter().chain((!is_answer).then_some(&*of_answers));
            RecentWrites::latest(tables, NAMED_WRITES_MAX, |partition, write, at| match partition {
                PartitionId::UNPLACED => cx.replica.seen().has_up_to(write),
                _ => now.since(at) < PLACED_WRITE_AGE_MAX,
            })
        });
    }

    fn deliver_arrivals(&mut self) {
        let (now, mut calls) = (self.cx.now.mono, Vec::new());
        for (mut arrival, until) in std::mem::take(&mut self.keeper.arrivals) {
            arrival
                .writes
                .retain(|(partition, write)| *partition != PartitionId::UNPLACED || self.lacks(*write));
            let sender = self.cx.membership.member(&arrival.id.0);
            let is_late = until <= now || sender.is_none_or(|it| it.state > MemberState::Suspect);
            if is_late {
                self.count("calls_late");
            }
            match arrival.request {
                Some(id) if arrival.writes.is_empty() => {
                    self.cx.out.reply(id, Reply::Keeper(KeeperReply::Answer(arrival.bytes)));
                }
                Some(id) if is_late => self.cx.out.reply(id, Reply::Refused(Refusal::Silent(arrival.id.0))),
                None if is_late => self.keeper.calls.answer(now, arrival.id, Bytes::new()),
                None if arrival.writes.is_empty() && self.keeper.listener.is_some() => {
                    calls.push((arrival.id, arrival.bytes));
                }
                _ => self.keeper.arrivals.push((arrival, until)),
            }
        }
        if let Some(id) = self.keeper.listener.take_if(|_| !calls.is_empty()) {
            self.cx.out.count("calls_served", calls.len() as u64);
            self.cx.out.reply(id, Reply::Keeper(KeeperReply::Calls(calls)));
        }
    }

    /// The writes for which `WAIT` waits on a node without placement rules, once it has called others.
    pub(super) fn on_recent_writes(&mut self, id: RequestId, since: Instant) {
        self.keeper.writes.extend(self.cx.now.mono, PartitionId::UNPLACED, self.last_write());
        self.cx.out.reply(id, Reply::RecentWrites(self.keeper.writes.since(since)));
    }

    /// Counts the copies of these writes.
    pub(super) fn on_count_copies(&mut self, id: RequestId, writes: &[(PartitionId, Dot)]) {
        let writes = writes.iter().map(|(_, write)| *write);
        self.ask_for_copies(writes.clone());
        self.cx.out.reply(id, Reply::Count(self.copies_of(writes)));
    }

    /// Asks the peers to confirm these writes. They confirm those of a third node only if they are asked.
    pub(crate) fn ask_for_copies(&mut self, writes: impl Iterator<Item = Dot>) {
        let mut dots = DotSet::default();
        writes
            .filter(|last| (1..=Dot::SEQ_MAX).contains(&last.seq))
            .for_each(|last| dots.insert_run(last.origin, 1, last.seq));
        for peer in
            self.cx.membership.data_peers().iter().filter(|peer| self.handshakes.apart(peer, &dots).0 > 0)
        {
            match self.cx.out.links.is_far(peer) {
                true => self.pushes.ask_for(&mut self.cx, peer, &dots),
                false => self.cx.out.send(peer, Message::DurableRequest(dots.clone())),
            }
        }
    }
}
