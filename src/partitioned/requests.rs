//! Sends each request of a client to the replica of its partition, on this node or on another one.
//!
//! A request about one key goes to one replica. A node that does not serve the partition refuses, and the next one is
//! asked. A write that may have been carried out is never sent again. A request about many keys is divided into parts, one
//! for each partition or node. If a part fails because replicas are moving, the whole request is tried again.

use itertools::Itertools;

use super::PartitionedNode;
use super::spreading::{
    AT_ONCE, FORWARD_PATIENCE, FORWARDED_MAX, Forwarded, INTERNAL, READ_PATIENCE, Recipient, SEARCH_MAX,
    SEARCH_PAUSE,
};
use super::upkeep_timers::Upkeep;
use crate::model::{
    Ack, Entry, Feature, Instant, MemberState, Mode, NodeId, Now, PartitionId, Refusal, Reply, Request,
    RequestId, RequestTarget, Timing,
};
use crate::node::procedure::ProcedureRows;
use crate::node::{Input, Output};
use crate::protocol::Message;
use crate::protocol::wire::codec;
use crate::protocol::wire::message::{ForwardedReply, ForwardedRequest};
use crate::storage::{Storage, StorageError};

impl<S: Storage> PartitionedNode<S> {
    pub(super) fn on_request(
        &mut self,
        now: Now,
        recipient: Recipient,
        request: Request,
    ) -> Result<(), StorageError> {
        if let Request::Procedure(procedure) = &request {
            let (request, needs) = self.plan(self.main.write_clock(now), procedure)?;
            self.follow_needs(now, needs, request.is_some())?;
            return match request {
                Some(request) => self.on_request(now, recipient, request),
                None => self.answer(now, recipient, Reply::Done),
            };
        }
        if let Some(refusal) = self.main.refuses_for_rules(&request) {
            return self.answer(now, recipient, Reply::Refused(refusal));
        }
        let mode = self.main.write_mode();
        let takes_no_writes = matches!(mode, Mode::ReadOnly | Mode::Draining);
        if takes_no_writes && request.is_write() && matches!(recipient, Recipient::Client(_)) {
            // Another node might accept the write.
            let refusal = if self.main.is_disk_full() { Refusal::DiskFull } else { Refusal::Mode(mode) };
            return self.answer(now, recipient, Reply::Refused(refusal));
        }
        if let Request::GetAfter { key, writes } = request {
            return self.get_after(now, recipient, key, writes);
        }
        if matches!(request, Request::HistoryPiece { .. })
            && !self.cluster_level().has(Feature::HistoryPieces)
        {
            let none = Reply::Records { records: Vec::new(), is_complete: true, unserved: Vec::new() };
            return self.answer(now, recipient, none);
        }
        if let Some(key) = request.key() {
            let partition = self.own.placement.partition_of(key.as_bytes());
            return self.deliver(now, partition, request, recipient);
        }
        match request {
            request if request.reads_partitions() && matches!(recipient, Recipient::Peer { .. }) => {
                let reply = self.read_here(&recipient, &request)?;
                self.answer(now, recipient, reply)
            }
            request if request.reads_partitions() => self.combine(now, recipient, request),
            Request::Import { .. } | Request::Sync { .. } => self.combine(now, recipient, request),
            Request::Atomic { .. } | Request::Cursor { .. } => {
                let partitions = self.placed_partitions(&request);
                let partition = partitions.into_iter().find(|id| !self.serves(*id)).unwrap_or_default();
                self.deliver(now, partition, request, recipient)
            }
            Request::KeepCursor { cursor, replaces } => {
                self.cursors.keep(cursor, replaces);
                if mode == Mode::Draining {
                    self.cursors.save(self.main.store_mut())?;
                }
                self.answer(now, recipient, Reply::CursorKept(Some(self.settings.id.clone())))
            }
            Request::Partitions { without } => {
                let views = self.views(without.as_ref())?;
                self.answer(now, recipient, Reply::Partitions(views))
            }
            Request::PlacementProblems => {
                self.answer(now, recipient, Reply::PlacementProblems(self.problems(now)))
            }
            Request::Keeper(request) => self.on_keeper_request(now, recipient, request),
            Request::AwaitChanges { known } => self.await_changes(now, recipient, known),
            Request::AwaitLastWrite { .. } => {
                let partition = self.main.last_written_partition().filter(|id| self.serves(*id));
                self.deliver_here(now, partition.unwrap_or(PartitionId::UNPLACED), request, recipient)
            }
            Request::Leave { force } => self.begin_leaving(now, recipient, force),
            Request::Stay => self.stay(now, recipient),
            Request::Drain | Request::SetMode { .. } | Request::Retime { .. } | Request::Rekey { .. } => {
                self.deliver_to_all(now, request, recipient)
            }
            request => self.deliver_here(now, PartitionId::UNPLACED, request, recipient),
        }
    }

    /// Gives a change of the settings to all replicas. Those that are created later have the same settings.
    fn deliver_to_all(
        &mut self,
        now: Now,
        request: Request,
        recipient: Recipient,
    ) -> Result<(), StorageError> {
        match &request {
            Request::Retime { timing } => {
                self.settings.timing = Timing::clone(timing);
                self.upkeep = Upkeep::new(timing, now);
            }
            Request::SetMode { mode } => self.settings.mode = *mode,
            Request::Rekey { secret } => self.settings.cluster_secret.clone_from(secret),
            _ => self.cursors.save(self.main.store_mut())?,
        }
        let held: Vec<PartitionId> = self.held.keys().copied().collect();
        for partition in held {
            self.deliver_here(now, partition, request.clone(), Recipient::Nobody)?;
        }
        self.deliver_here(now, PartitionId::UNPLACED, request, recipient)
    }

    /// Whether this node answers clients for a partition.
    pub(super) fn serves(&self, partition: PartitionId) -> bool {
        let held = self.held.get(&partition);
        partition == PartitionId::UNPLACED || held.is_some_and(|held| held.node.is_serving())
    }

    /// Gives a request to a replica of its partition.
    pub(super) fn deliver(
        &mut self,
        now: Now,
        partition: PartitionId,
        request: Request,
        recipient: Recipient,
    ) -> Result<(), StorageError> {
        if self.can_serve(partition, &request) {
            return self.deliver_here(now, partition, request, recipient);
        }
        if matches!(recipient, Recipient::Peer { .. }) {
            // The peer asks the next node itself.
            return self.answer(now, recipient, Reply::Refused(Refusal::NotServing(partition)));
        }
        if self.spreading.forwarded.len() + self.spreading.waits.len() >= FORWARDED_MAX {
            let refusal = Refusal::TooManyPending { limit: FORWARDED_MAX };
            return self.answer(now, recipient, Reply::Refused(refusal));
        }
        let number = self.spreading.number();
        let whole = if let Recipient::Combined(whole) = &recipient {
            self.spreading.combined.get(whole)
        } else {
            None
        };
        let forwarded = Forwarded {
            partition,
            arrival: number,
            prepared: None,
            asked: None,
            asked_at: now.mono,
            asked_boot: None,
            tried: whole.map(|whole| whole.silent.clone()).unwrap_or_default(),
            refusal: None,
            next: now.mono,
            search_ends: now.mono + SEARCH_MAX,
            ends: now.mono + request.form().timeout + FORWARD_PATIENCE,
            request,
            recipient,
        };
        self.spreading.forwarded.insert(number, forwarded);
        self.try_forwarding(now, number)
    }

    /// Gives a request to the replica on this node.
    pub(super) fn deliver_here(
        &mut self,
        now: Now,
        mut partition: PartitionId,
        request: Request,
        recipient: Recipient,
    ) -> Result<(), StorageError> {
        let partitions = self.placed_partitions(&request);
        let request = match request {
            Request::Cursor { id, .. } => {
                return self.answer(now, recipient, Reply::Cursor(self.cursors.get(id)));
            }
            // This node may have begun to serve the first partition of a part while the part waited for another node.
            request if request.reads_partitions() => {
                let reply = self.read_here(&recipient, &request)?;
                return self.answer(now, recipient, reply);
            }
            Request::Atomic { steps } => {
                let homes = steps
                    .iter()
                    .map(|step| self.own.placement.partition_of(step.key.as_bytes()))
                    .all_equal_value();
                let Ok(only) = homes else {
                    let reply = self.run_across(now, steps, partitions)?;
                    return self.answer(now, recipient, reply);
                };
                partition = only;
                Request::Atomic { steps }
            }
            request => request,
        };
        let id = match (recipient, partition) {
            (Recipient::Client(id), PartitionId::UNPLACED) => id,
            // The replica is not dropped before it has answered such a write.
            (Recipient::Client(id), _) if matches!(request, Request::Put { ack: Ack::Local, .. }) => id,
            (recipient, _) => {
                let number = self.spreading.number();
                self.spreading.local.insert(number, (partition, recipient));
                RequestId(INTERNAL | number)
            }
        };
        let input = Input::Request { id, request };
        match partition {
            PartitionId::UNPLACED => self.main.handle(now, input),
            partition => self.input(now, partition, input),
        }
    }

    /// Sends a forwarded request to the next node, if it is time for that.
    pub(super) fn try_forwarding(&mut self, now: Now, number: u64) -> Result<(), StorageError> {
        let Some(mut forwarded) = self.spreading.forwarded.remove(&number) else { return Ok(()) };
        let partition = forwarded.partition;
        if let Some(silent) = forwarded.asked.take() {
            self.links.on_silence(&silent);
            self.main.ping(&silent);
            if now.mono >= forwarded.ends
                || forwarded.request.is_write()
                || forwarded.request.reads_partitions()
            {
                // The node may have carried out a write, so it is not sent again.
                return self.answer(now, forwarded.recipient, Reply::Refused(Refusal::Silent(silent)));
            }
            forwarded.tried.insert(silent);
        }
        if self.can_serve(partition, &forwarded.request) {
            return self.deliver_here(now, partition, forwarded.request, forwarded.recipient);
        }
        let serving = match self.servers(partition, &forwarded.request) {
            Ok(serving) => serving,
            Err(refusal) => return self.answer(now, forwarded.recipient, Reply::Refused(refusal)),
        };
        let Some(node) = serving.iter().find(|node| !forwarded.tried.contains(node)) else {
            if now.mono >= forwarded.search_ends {
                let reason = self.why_unserved(partition);
                let refusal = forwarded.refusal.unwrap_or(Refusal::Unserved { partition, reason });
                return self.answer(now, forwarded.recipient, Reply::Refused(refusal));
            }
            forwarded.tried.clear();
            forwarded.next = now.mono + SEARCH_PAUSE;
            self.spreading.forwarded.insert(number, forwarded);
            return Ok(());
        };
        let is_other = |other: &NodeId| {
            other != node && !forwarded.tried.contains(other) && !self.links.is_silent(other)
        };
        if forwarded.request.is_write()
            && serving.iter().any(is_other)
            && !self.main.links().is_slow(node)
            && self.links.begin_check(now.mono, node)
        {
            self.main.ping(node);
        }
        if let Some(ends) = self.links.check_ends(node) {
            forwarded.next = ends;
            self.spreading.forwarded.insert(number, forwarded);
            return Ok(());
        }
        if matches!(forwarded.request, Request::Atomic { .. }) && forwarded.prepared.as_ref() != Some(node) {
            if now.mono < forwarded.search_ends && self.overtakes_write(&forwarded, node) {
                forwarded.next = now.mono + AT_ONCE;
                self.spreading.forwarded.insert(number, forwarded);
                return Ok(());
            }
            return self.await_earlier_writes(now, node, forwarded);
        }
        // Each attempt of a write has its own number. A repeated refusal of an earlier one would cause a second write.
        let number = if forwarded.request.is_write() { self.spreading.number() } else { number };
        let request = Box::new(self.with_needed_writes(now, partition, &forwarded.request));
        let message = Message::ForwardedRequest(ForwardedRequest { number, request });
        if !codec::fits(&message) {
            let refusal = Refusal::TooLargeToForward(node.clone());
            return self.answer(now, forwarded.recipient, Reply::Refused(refusal));
        }
        self.send(node, message);
        self.links.on_request(now.mono, node);
        forwarded.next = forwarded.ends;
        if !forwarded.request.is_write() {
            forwarded.next = forwarded.next.min(now.mono + forwarded.request.form().timeout + READ_PATIENCE);
        }
        forwarded.asked = Some(node.clone());
        forwarded.asked_at = now.mono;
        forwarded.asked_boot = self.main.membership().member(node).map(|member| member.boot_count);
        self.spreading.forwarded.insert(number, forwarded);
        Ok(())
    }

    /// Sends the requests that have waited for an answer of this node.
    pub(super) fn on_answer(&mut self, now: Now, from: &NodeId) -> Result<(), StorageError> {
        if !self.is_member(from) || !self.links.on_answer(now.mono, from) {
            return Ok(());
        }
        let waiting = self.spreading.forwarded.iter().filter(|(_, forwarded)| forwarded.asked.is_none());
        let waiting: Vec<u64> = waiting.map(|(number, _)| *number).collect();
        waiting.into_iter().try_for_each(|number| self.try_forwarding(now, number))
    }

    pub(super) fn send(&mut self, to: &NodeId, message: Message) {
        if let Some(member) = self.main.membership().member(to) {
            self.outputs.push(Output::Send { to: self.main.links().address(member), message });
        }
    }

    /// Handles a request that another node has forwarded.
    pub(super) fn on_forwarded(
        &mut self,
        now: Now,
        from: &NodeId,
        ForwardedRequest { number, request }: ForwardedRequest,
    ) -> Result<(), StorageError> {
        if !self.main.membership().takes_data_from(from) {
            self.main.count("messages_from_strangers");
            return Ok(());
        }
        if matches!(request.form().target, RequestTarget::Node) {
            self.main.count("messages_malformed");
            return Ok(());
        }
        if request.is_write() && !self.forwarded_writes.insert(from, number) {
            return Ok(());
        }
        let recipient = Recipient::Peer { peer: from.clone(), number };
        match *request {
            // All entries of a forwarded import belong to one partition.
            Request::Import { entries } => {
                let Some(partition) = self.partition_of_entries(&entries) else {
                    self.main.count("messages_malformed");
                    return Ok(());
                };
                self.deliver(now, partition, Request::Import { entries }, recipient)
            }
            request => self.on_request(now, recipient, request),
        }
    }

    fn partition_of_entries(&self, entries: &[Entry]) -> Option<PartitionId> {
        let of = |entry: &Entry| self.own.placement.partition_of(entry.key.as_bytes());
        let first = of(entries.first()?);
        entries.iter().all(|entry| of(entry) == first).then_some(first)
    }

    /// Handles the reply to a request that this node has forwarded.
    pub(super) fn on_forwarded_reply(
        &mut self,
        now: Now,
        from: &NodeId,
        ForwardedReply { number, reply }: ForwardedReply,
    ) -> Result<(), StorageError> {
        let Some(forwarded) = self.spreading.forwarded.get_mut(&number) else {
            self.on_read_of_writes(from, number, &reply);
            return Ok(());
        };
        if forwarded.asked.as_ref() != Some(from) {
            return Ok(());
        }
        if !forwarded.request.reads_partitions()
            && let Reply::Refused(refusal @ (Refusal::NotServing(_) | Refusal::Mode(_) | Refusal::DiskFull)) =
                &*reply
        {
            // Nothing was stored, so another node may carry out the request.
            let is_elsewhere = matches!(refusal, Refusal::NotServing(_));
            forwarded.refusal = (!is_elsewhere).then(|| refusal.clone()).or(forwarded.refusal.take());
            forwarded.tried.insert(from.clone());
            forwarded.asked = None;
            return self.try_forwarding(now, number);
        }
        let forwarded = self.spreading.forwarded.remove(&number).expect("just looked");
        self.note_forwarded(now, forwarded.partition, &forwarded.request, &reply);
        self.answer_when_home(now, from, forwarded, *reply)
    }

    /// Handles the reply of a replica on this node.
    pub(super) fn on_reply(&mut self, now: Now, id: RequestId, reply: Reply) -> Result<(), StorageError> {
        if id.0 & INTERNAL == 0 {
            self.outputs.push(Output::Reply { id, reply });
            return Ok(());
        }
        // A replica that was dropped may still answer in its last turn.
        let Some((_, recipient)) = self.spreading.local.remove(&(id.0 & !INTERNAL)) else { return Ok(()) };
        self.answer(now, recipient, reply)
    }

    /// Answers the requests that a dropped replica has not answered. A write that waited for other nodes is stored on them.
    pub(super) fn answer_for_dropped(
        &mut self,
        now: Now,
        partition: PartitionId,
    ) -> Result<(), StorageError> {
        let open = self.spreading.local.iter().filter(|(_, (of, _))| *of == partition);
        let open: Vec<u64> = open.map(|(number, _)| *number).collect();
        for number in open {
            let (_, recipient) = self.spreading.local.remove(&number).expect("just listed");
            let refusal = Refusal::Silent(self.settings.id.clone());
            self.answer(now, recipient, Reply::Refused(refusal))?;
        }
        Ok(())
    }

    pub(super) fn answer(
        &mut self,
        now: Now,
        recipient: Recipient,
        reply: Reply,
    ) -> Result<(), StorageError> {
        match recipient {
            Recipient::Client(id) => self.outputs.push(Output::Reply { id, reply }),
            Recipient::Peer { peer, number } => {
                let mut message = Message::ForwardedReply(ForwardedReply { number, reply: Box::new(reply) });
                if !codec::fits(&message) {
                    let reply = Reply::Refused(Refusal::TooLargeToForward(self.settings.id.clone()));
                    message = Message::ForwardedReply(ForwardedReply { number, reply: Box::new(reply) });
                }
                self.send(&peer, message);
            }
            Recipient::Combined(number) => self.on_part(now, number, reply)?,
            Recipient::Keeper(partition, write) => self.on_copies_of_job(now, partition, write, &reply),
            Recipient::Nobody => {}
        }
        Ok(())
    }

    /// Ends the wait for nodes that are down by now, or have restarted: reads go to another node, and writes fail.
    pub(super) fn stop_waiting_for_down(&mut self, now: Now) {
        for forwarded in self.spreading.forwarded.values_mut() {
            let asked = forwarded.asked.as_ref().and_then(|node| self.main.membership().member(node));
            if asked.is_some_and(|it| {
                it.state >= MemberState::Down || Some(it.boot_count) != forwarded.asked_boot
            }) {
                forwarded.next = forwarded.next.min(now.mono + AT_ONCE);
            }
        }
    }

    /// Continues the requests whose next attempt is due.
    pub(super) fn continue_requests(&mut self, now: Now) -> Result<(), StorageError> {
        if self.spreading.next_wakeup().is_none_or(|at| at > now.mono) {
            return Ok(());
        }
        let due = |at: Instant| at <= now.mono;
        for forwarded in self.spreading.forwarded.values_mut().filter(|it| due(it.next)) {
            if forwarded
                .asked
                .as_ref()
                .is_some_and(|node| self.main.links().is_under_way(node, forwarded.asked_at))
            {
                // The time that the link takes does not count.
                (forwarded.next, forwarded.ends) = (now.mono + READ_PATIENCE, forwarded.ends + READ_PATIENCE);
            }
        }
        let forwarded: Vec<u64> = self
            .spreading
            .forwarded
            .iter()
            .filter(|(_, it)| due(it.next))
            .map(|(number, _)| *number)
            .collect();
        for number in forwarded {
            self.try_forwarding(now, number)?;
        }
        let combined = self.spreading.combined.iter().filter(|(_, it)| it.next.is_some_and(due));
        let combined: Vec<u64> = combined.map(|(number, _)| *number).collect();
        for number in combined {
            self.spread(now, number)?;
        }
        Ok(())
    }
}
