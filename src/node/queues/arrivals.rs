//! Connects calls with replication.
//!
//! Each call and each answer names the latest writes that its sender has made or heard of. The receiver holds it back until it
//! has them. So a keeper has the earlier writes of a client, and the client's node has those of the keeper.

use std::time::Duration;

use super::QueueState;
use super::delivery::{ArrivalFacts, ArrivalStep, step_for};
use super::fate::WriteFate;
use super::recent_writes::RecentWrites;
use crate::model::keeper::{CallPiece, KeeperReply};
use crate::model::{Dot, Instant, MemberState, NodeId, PartitionId, Refusal, Reply};
use crate::node::Node;
use crate::protocol::replication::hubs::hub_of;
use crate::storage::Storage;

/// Maximum time for which a call waits for writes. It is then declined.
const CALL_DELAY_MAX: Duration = Duration::from_secs(1);
/// An answer waits while data is on its way. After this time without any, its link counts as failed.
const ANSWER_DELAY_MAX: Duration = Duration::from_secs(60);
/// Time for which a write to a partition is named after its last use, and awaited although its only copy may be on a node that is down.
const PLACED_WRITE_AGE_MAX: Duration = Duration::from_secs(10);
/// Maximum number of writes that a call names.
const NAMED_WRITES_MAX: usize = 256;

impl QueueState {
    /// Lets calls and `WAIT` name a write that this node has made, forwarded or heard of.
    pub(crate) fn note_write(&mut self, now: Instant, partition: PartitionId, write: Option<Dot>) {
        self.writes.extend(now, partition, write);
    }

    /// Lets answers, calls and forwarded reads name a write that an item needs.
    pub(crate) fn note_needed(&mut self, now: Instant, partition: PartitionId, write: Dot) {
        match partition {
            PartitionId::UNPLACED => self.note_write(now, partition, Some(write)),
            _ => self.of_items.renew(now, partition, write),
        }
    }

    /// The noted writes to a partition that some of its replicas may still lack.
    pub(crate) fn young_writes(&self, now: Instant, partition: PartitionId) -> Vec<Dot> {
        let all = self.writes.of(partition).iter();
        all.filter(|(_, at)| now.since(*at) < PLACED_WRITE_AGE_MAX).map(|(write, _)| *write).collect()
    }

    /// The writes to a partition that the workers of this node may be about to read.
    pub(crate) fn needed_in(&self, now: Instant, partition: PartitionId) -> Vec<Dot> {
        let all = self.of_items.of(partition).iter().chain(self.of_answers.of(partition));
        all.filter(|(_, at)| now.since(*at) < PLACED_WRITE_AGE_MAX).map(|(write, _)| *write).collect()
    }
}

impl<S: Storage> Node<S> {
    pub(super) fn on_call_piece(&mut self, from: &NodeId, piece: CallPiece) {
        let (cx, queues) = (&mut self.cx, &mut self.queues);
        let Some(mut arrival) = queues.calls.on_piece(cx, from, piece) else { return };
        arrival.writes.truncate(NAMED_WRITES_MAX);
        arrival.writes.retain(|(_, dot)| (1..=Dot::SEQ_MAX).contains(&dot.seq) && !arrival.bytes.is_empty());
        for (partition, dot) in &arrival.writes {
            queues.note_write(cx.now.mono, *partition, Some(*dot));
            if arrival.request.is_some() && *partition != PartitionId::UNPLACED {
                queues.of_answers.renew(cx.now.mono, *partition, *dot);
            }
        }
        // The sender's pushes came first, so it has left its missing writes to a stream.
        // A hub also pushes for the members behind it. A later pull could find bulk data ahead of these writes.
        let is_pushed_by_sender = |dot: &Dot| {
            let author = cx.membership.others().find(|member| member.origin == Some(dot.origin));
            author.is_some_and(|author| author.id == *from || hub_of(cx, &author.id) == Some(from))
        };
        if arrival.writes.iter().any(|(_, dot)| !cx.replica.seen().contains(*dot) && is_pushed_by_sender(dot))
        {
            self.replication.pull_from(cx.now, from);
        }
        let delay = if arrival.request.is_some() { ANSWER_DELAY_MAX } else { CALL_DELAY_MAX };
        queues.arrivals.push((arrival, cx.now.mono + delay + cx.out.links.patience(from)));
    }

    /// Whether clients have to wait for a named write at a replica of this node. One that copies asks its peers instead.
    pub(crate) fn awaits(&self, now: Instant, replica: &Self, partition: PartitionId, write: Dot) -> bool {
        let is_young = |at| now.since(at) < PLACED_WRITE_AGE_MAX;
        let has_source = partition == PartitionId::UNPLACED
            || self.queues.writes.time_of(partition, write).is_some_and(is_young);
        !replica.state().may_lack_keys() && replica.fate(write, has_source) == WriteFate::Coming
    }

    /// Leaves only those writes to the arrivals that they still wait for. `serving` finds the replica of a partition.
    pub(crate) fn follow_arrivals<'a>(
        &mut self,
        now: Instant,
        serving: impl Fn(PartitionId) -> Option<&'a Self>,
    ) where
        S: 'a,
    {
        let mut arrivals = std::mem::take(&mut self.queues.arrivals);
        for (arrival, _) in &mut arrivals {
            arrival.writes.retain(|&(partition, write)| {
                let replica =
                    if partition == PartitionId::UNPLACED { Some(&*self) } else { serving(partition) };
                // A disk that has filled since the call takes no more, and the item of the answer is gone already.
                let replica = replica.filter(|it| arrival.request.is_none() || !it.has_left_out());
                replica.is_some_and(|replica| self.awaits(now, replica, partition, write))
            });
        }
        self.queues.arrivals = arrivals;
    }

    pub(super) fn deliver_arrivals(&mut self) {
        let (now, mut calls) = (self.cx.now.mono, Vec::new());
        if self.cx.membership.me().partitions().is_none() {
            self.follow_arrivals(now, |_| None);
        }
        for (arrival, mut until) in std::mem::take(&mut self.queues.arrivals) {
            let (from, links) = (&arrival.id.0, self.links());
            if arrival.request.is_some() && links.has_backlog(links.via(from).unwrap_or(from)) {
                until = now + ANSWER_DELAY_MAX;
            }
            let is_late = until <= now
                || self.cx.membership.member(from).is_none_or(|it| it.state > MemberState::Suspect);
            let step = step_for(ArrivalFacts {
                is_answer: arrival.request.is_some(),
                has_writes: arrival.writes.is_empty(),
                is_late,
                is_declined: arrival.is_declined(),
                is_link_busy: links.is_slow(from) || links.has_bulk(from),
                has_listener: self.queues.listener.is_some(),
            });
            if is_late {
                self.count("calls_late");
            }
            match (step, arrival.request) {
                (ArrivalStep::Deliver, Some(id)) => {
                    self.cx.out.reply(id, Reply::Keeper(arrival.into_answer()))
                }
                (ArrivalStep::Deliver, None) => calls.push((arrival.id, arrival.bytes)),
                (ArrivalStep::PutOff, Some(id)) => self.cx.out.reply(id, Reply::Keeper(KeeperReply::Later)),
                (ArrivalStep::GiveUp, Some(id)) => {
                    self.cx.out.reply(id, Reply::Refused(Refusal::Silent(arrival.id.0)))
                }
                (ArrivalStep::GiveUp, None) => self.queues.calls.decline(now, arrival.id),
                (ArrivalStep::Wait, _) | (ArrivalStep::PutOff, None) => {
                    self.queues.arrivals.push((arrival, until))
                }
            }
        }
        if let Some(id) = self.queues.listener.take_if(|_| !calls.is_empty()) {
            self.cx.out.count("calls_served", calls.len() as u64);
            self.cx.out.reply(id, Reply::Keeper(KeeperReply::Calls(calls)));
        }
    }

    pub(super) fn send_pieces(&mut self) {
        let QueueState { calls, writes, of_items, of_answers, .. } = &mut self.queues;
        calls.send_due(&mut self.cx, |cx, is_answer| {
            let tables = [&*writes, of_items].into_iter().chain((!is_answer).then_some(&*of_answers));
            RecentWrites::latest(tables, NAMED_WRITES_MAX, |partition, write, at| match partition {
                PartitionId::UNPLACED => cx.replica.seen().has_up_to(write),
                _ => cx.now.mono.since(at) < PLACED_WRITE_AGE_MAX,
            })
        });
    }
}
