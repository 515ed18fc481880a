//! Dispatches each message from a peer to the state machine that handles it.

use std::collections::BTreeSet;

use super::Node;
use super::buggify::RareBehavior;
use crate::model::ranking::Burden;
use crate::model::{DotSet, Entry, Feature, Member, NodeId, Origin, QuorumState};
use crate::protocol::Message;
use crate::protocol::completeness::Testimony;
use crate::protocol::peer_rows::{self, RowRoute};
use crate::protocol::replica::Merged;
use crate::protocol::replication::{hubs, renewals, serve};
use crate::protocol::wire::kinds::AcceptedSenders;
use crate::protocol::wire::message::{Data, Handshake, Ping, Pong, Pull, Refuse, Renewal};
use crate::storage::{Storage, StorageError};

impl<S: Storage> Node<S> {
    pub(super) fn on_message(&mut self, from: &NodeId, message: Message) -> Result<(), StorageError> {
        if !self.links().is_known_as_far(from) {
            self.lag.on_message(self.cx.now.mono);
        }
        let Some((message, quorum, told)) = self.admit(from, message) else { return Ok(()) };
        let Some(message) = self.fitting_part(message)? else { return Ok(()) };
        let Node { cx, handshakes, resync, sessions, votes, .. } = self;
        let now = cx.now;
        match message {
            Message::MemberTable(table) => {
                cx.membership.on_member_table(now, from, table, cx.replica.seen_digest(), &mut cx.out);
            }
            Message::Ping(ping) => self.on_ping(from, ping)?,
            Message::Pong(pong) => self.on_pong(from, pong)?,
            Message::Push(push) => self.on_push(from, &push.entries)?,
            Message::Renewal(renewal) => self.on_renewal(from, *renewal)?,
            Message::DurableRequest(dots) => self.on_durable_request(from, dots),
            Message::Durable(durable) => self.on_durable(from, quorum, &durable.dots),
            Message::Pull(pull) => self.on_pull(from, quorum, &pull)?,
            Message::Step(step) => self.take_streamed(|pulls, cx| pulls.on_step(cx, from, step))?,
            Message::RetiredRanges(part) => self.pulls.on_retired_ranges(cx, from, part)?,
            Message::StepEnd(end) => {
                self.pulls.on_testimony(from, &end, told);
                self.take_streamed(|pulls, cx| pulls.on_step_end(cx, from, end));
            }
            Message::VoteCount(count) => cx.replica.decisions.note_count(&count),
            Message::Offer(note) => self.on_offer_note(from, *note, Burden::None),
            Message::RankedOffer(note, burden) => self.on_offer_note(from, *note, burden),
            Message::Call(piece) => self.on_call_piece(from, *piece),
            Message::Claim(note) => self.on_claim_note(from, *note),
            Message::Refuse(refuse) => self.on_refuse(from, &refuse),
            Message::VoteRequest(request) => {
                let (seen, hearsay) = (cx.replica.seen(), &cx.replica.hearsay);
                votes.answer(&cx.store, seen, hearsay, from, &request, &mut cx.out)?;
            }
            Message::VoteReply(reply) => votes.on_vote_reply(from, &reply, &mut cx.out),
            Message::Handshake(handshake) => self.on_handshake(from, handshake)?,
            Message::DotsRequest(request) => handshakes.on_dots_request(cx, from, &request),
            Message::Dots(dots) => handshakes.on_dots(cx, from, &dots),
            Message::NoticeBatch(batch) => self.broadcasts.on_batch(cx, from, batch),
            Message::NoticeReceipt(receipt) => self.broadcasts.on_receipt(from, receipt),
            Message::Data(_)
            | Message::Partition(_)
            | Message::Bundle(_)
            | Message::SharedDigest(_)
            | Message::PartitionDigests(_)
            | Message::PartitionChanged
            | Message::ForwardedRequest(_)
            | Message::ForwardedReply(_) => cx.out.count("messages_malformed", 1),
            Message::SyncOpen(open) => sessions.on_sync_open(cx, handshakes, from, open)?,
            Message::SyncEqual(equal) => sessions.on_sync_equal(now, from, &equal, &mut cx.out),
            Message::Sync(message) => sessions.on_sync(cx, from, *message)?,
            Message::ReadRequest(request) => self.on_read_request(from, request)?,
            Message::ReadReply(reply) => self.on_read_reply(from, quorum, told, &reply)?,
            Message::Repair(repair) => drop(peer_rows::take(cx, RowRoute::Read, &repair.entries)?),
            Message::Gossip(gossip) => {
                cx.membership.on_gossip(now, from, gossip, cx.replica.seen_digest(), &mut cx.out);
            }
            Message::ProbeRequest(request) => {
                cx.membership.on_probe_request(now, from, request, cx.replica.seen_digest(), &mut cx.out);
            }
            Message::ProbeReport(report) => cx.membership.on_probe_report(now, from, &report, &mut cx.out),
            // The peer would adopt the whole GC cut with only a part of its evidence. It asks again.
            Message::GcWatermarksRequest(_)
                if self.collector.is_removing() && !resync.is_running() && self.disk.is_enough() =>
            {
                cx.out.count("gc_requests_late", 1);
            }
            Message::GcWatermarksRequest(request) => {
                resync.on_gc_watermarks_request(cx, handshakes, from, request)?;
            }
            Message::GcWatermarks(part) => resync.on_gc_watermarks(cx, handshakes, from, part)?,
            Message::EvidenceRequest(request) => resync.on_evidence_request(cx, handshakes, from, request)?,
            Message::Evidence(part) => resync.on_evidence(cx, handshakes, from, &part)?,
            Message::ResyncCheck(check) => resync.on_resync_check(cx, handshakes, from, check)?,
            Message::ResyncVerdicts(part) => resync.on_resync_verdicts(cx, handshakes, from, part)?,
        }
        Ok(())
    }

    /// Returns the message to handle, the digest of the quorum that the sender of data knows, and its testimony.
    /// Drops data messages from nodes that are not members, data messages without the
    /// current handshake id, and messages that need space on a full disk.
    fn admit(&mut self, from: &NodeId, message: Message) -> Option<(Message, u64, Testimony)> {
        let cx = &mut self.cx;
        if message.senders() != AcceptedSenders::Anybody {
            if !cx.membership.takes_data_from(from) {
                // The sender joins first, and then sends again.
                cx.out.count("messages_from_strangers", 1);
                return None;
            }
            // The handlers of membership messages call `on_heard` themselves, after they have merged the sender's
            // record.
            cx.membership.on_heard(cx.now, from, &mut cx.out);
        }
        let (message, quorum, told) = match message {
            Message::Data(Data { handshake, quorum, data }) => {
                let is_told = self.handshakes.level().has(Feature::Testimony);
                let number = self.handshakes.number(from).filter(|_| is_told);
                let bits = number.map_or(0, |number| (number ^ handshake) & Testimony::MASK);
                if !self.handshakes.accepts(cx, from, handshake ^ bits) {
                    return None;
                }
                let is_counted = || {
                    cx.membership.member(from).is_some_and(|it| matches!(it.quorum, QuorumState::Counted(_)))
                };
                let told = if is_told {
                    Testimony::from_bits(bits)
                } else {
                    Testimony::of_earlier_level(is_counted(), quorum == cx.out.quorum)
                };
                (*data, quorum, told)
            }
            message if message.needs_handshake() => {
                cx.out.count("messages_without_handshake", 1);
                return None;
            }
            message => (message, 0, Testimony::default()),
        };
        if message.own_kind().is_some_and(|kind| kind.needs_space) {
            // A quorum read stores nothing if this node has seen all versions in the reply.
            let is_seen = |entry: &Entry| cx.replica.seen().contains(entry.version.dot);
            let adds_nothing =
                matches!(&message, Message::ReadReply(reply) if reply.entries.iter().all(is_seen));
            if !self.disk.is_enough() && !adds_nothing {
                cx.out.count("messages_refused_disk_full", 1);
                return None;
            }
            if self.handoff.is_asking() {
                // The others could not confirm that they have everything while this node gets more.
                cx.out.count("messages_refused_handoff", 1);
                return None;
            }
        }
        Some((message, quorum, told))
    }

    fn on_handshake(&mut self, from: &NodeId, handshake: Handshake) -> Result<(), StorageError> {
        self.follow_level_in(handshake.policies)?;
        let now = self.cx.now;
        if handshake.answer && handshake.question != 0 && handshake.has_unconfirmed {
            self.handoff.give_way(now.mono, handshake.question);
            self.pulls.on_question(now, from, handshake.question);
        }
        self.handshakes.on_handshake(&mut self.cx, from, handshake);
        Ok(())
    }

    fn on_ping(&mut self, from: &NodeId, ping: Ping) -> Result<(), StorageError> {
        let (digest, boot_count) = (ping.seen, boot_count_in(from, &ping.rumours));
        let cx = &mut self.cx;
        cx.membership.on_ping(cx.now, from, ping, cx.replica.seen_digest(), &mut cx.out);
        self.on_digest(from, digest, boot_count)
    }

    fn on_pong(&mut self, from: &NodeId, pong: Pong) -> Result<(), StorageError> {
        let (digest, boot_count) = (pong.seen, boot_count_in(from, &pong.rumours));
        let cx = &mut self.cx;
        cx.membership.on_pong(cx.now, from, pong, cx.replica.seen_digest(), &mut cx.out);
        self.on_digest(from, digest, boot_count)
    }

    /// Compares the digest of a peer's `seen` with this node's.
    fn on_digest(&mut self, from: &NodeId, digest: u64, boot_count: Option<u64>) -> Result<(), StorageError> {
        if !self.cx.membership.takes_data_from(from) {
            return Ok(());
        }
        let own = self.cx.replica.seen_digest();
        if own != digest {
            self.on_data_elsewhere()?;
        } else if let Some(boot_count) = boot_count {
            self.handshakes.is_equal(&self.cx, from, boot_count);
        }
        self.pulls.on_digest(self.cx.now, from, digest, own);
        Ok(())
    }

    fn on_push(&mut self, from: &NodeId, entries: &[Entry]) -> Result<(), StorageError> {
        let cx = &mut self.cx;
        let mut taken = peer_rows::take(cx, RowRoute::Push, entries)?;
        if taken.len() < entries.len() {
            self.pulls.on_news(cx.now, from);
        }
        // A malformed entry may have a sequence number out of range.
        taken.retain(|(_, merged)| *merged != Merged::Malformed);
        let beyond = hubs::beyond(cx, from);
        if !beyond.is_empty() {
            let stored = taken.iter().filter(|(entry, merged)| {
                *merged == Merged::Won && cx.replica.seen().contains(entry.version.dot)
            });
            let stored = stored.map(|(entry, _)| (*entry).clone()).collect();
            self.pushes.send(cx, &beyond, stored);
        }
        let theirs: DotSet = taken.iter().map(|(entry, _)| entry.version.dot).collect();
        let new = taken.iter().filter(|(_, merged)| merged.is_new());
        let origins: BTreeSet<Origin> = new.map(|(entry, _)| entry.version.dot.origin).collect();
        self.handshakes.covers(from, &theirs);
        let seen = cx.replica.seen();
        self.pushes.owe(from, &theirs.intersection(seen));
        for origin in origins.into_iter().filter(|origin| seen.has_hole(*origin)) {
            self.pulls.on_hole(cx.now, from, origin);
        }
        Ok(())
    }

    fn on_renewal(&mut self, from: &NodeId, renewal: Renewal) -> Result<(), StorageError> {
        match renewals::completed(&self.cx.store, renewal)? {
            Some(entry) => self.on_push(from, &[entry])?,
            None => self.pulls.on_news(self.cx.now, from),
        }
        Ok(())
    }

    fn on_durable_request(&mut self, from: &NodeId, dots: DotSet) {
        if !self.cx.replica.seen().includes(&dots) {
            self.pulls.on_news(self.cx.now, hubs::hub_of(&self.cx, from).unwrap_or(from));
        }
        self.pushes.on_durable_request(from, dots);
    }

    fn on_durable(&mut self, from: &NodeId, quorum: u64, dots: &DotSet) {
        self.handshakes.covers(from, dots);
        self.cx.replica.note_delivered(dots);
        self.acks.on_durable(from, dots, quorum, &self.cx.membership, &mut self.cx.out);
        self.pushes.on_durable(self.cx.now.mono, from, dots);
    }

    fn on_pull(&mut self, from: &NodeId, quorum: u64, pull: &Pull) -> Result<(), StorageError> {
        let cx = &mut self.cx;
        if self.settings.buggify.strike(RareBehavior::DropPull, cx.now, &mut cx.rng) {
            return Ok(());
        }
        let known = self.handshakes.learn(cx, from, &pull.seen);
        // A peer reports a dot as seen only after the write is durable there, so this also acknowledges the write.
        self.acks.on_durable(from, &known, quorum, &cx.membership, &mut cx.out);
        if !known.includes(cx.replica.seen()) {
            self.collector.on_stream(cx.now);
        }
        if self.pushes.are_under_way(&cx.out, from, &known)
            || serve::offer_renewals(
                cx,
                from,
                pull,
                &known,
                self.pushes.offered.entry(from.clone()).or_default(),
            )?
        {
            self.pushes.on_step(from, Some(cx.now.mono));
            serve::put_off(cx, from, pull);
            return Ok(());
        }
        let (level, bookmarks) =
            (self.cluster_level(), self.pushes.bookmarks.entry(from.clone()).or_default());
        let (corrupt, is_last) = serve::on_pull_at(level, &mut self.cx, from, pull, &known, Some(bookmarks))?;
        self.pushes.on_step(from, (!is_last).then_some(self.cx.now.mono));
        for key in corrupt {
            self.quarantine(&key)?;
        }
        Ok(())
    }

    fn on_refuse(&mut self, from: &NodeId, refuse: &Refuse) {
        self.cx.membership.on_refused(from, &refuse.reason, &mut self.cx.out);
        self.pulls.on_refused(&mut self.cx, from);
    }
}

/// The boot count of the sender of these member records. The sender's own record is the first one.
fn boot_count_in(from: &NodeId, rumours: &[Member]) -> Option<u64> {
    rumours.first().filter(|member| member.id == *from).map(|member| member.boot_count)
}
