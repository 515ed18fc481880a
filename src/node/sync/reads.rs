//! Asks peers for one row, and answers their questions.

use std::time::Duration;

use crate::model::{Ack, Dot, Entry, Feature, Instant, Key, NodeId, Refusal, Reply, RequestId};
use crate::node::Node;
use crate::node::ack_wait::WriteBasis;
use crate::node::collections::CollectionSight;
use crate::protocol::completeness::Testimony;
use crate::protocol::membership::Copies;
use crate::protocol::peer_rows::RowRoute;
use crate::protocol::replication::push::send_ahead;
use crate::protocol::replication::read_repair::{READS_MAX, RowAnswer, RowPurpose};
use crate::protocol::wire::message::{ReadReply, ReadRequest};
use crate::protocol::{Message, peer_rows};
use crate::storage::rows::Record;
use crate::storage::{Storage, StorageError};

/// A question names the versions with a value of at least this size. Smaller ones are not worth their names in each question.
const SPARED_BYTES_MIN: usize = 1024;

impl<S: Storage> Node<S> {
    /// Starts a read that compares the versions of several nodes.
    pub(in crate::node) fn begin_read(
        &mut self,
        id: RequestId,
        key: Key,
        ack: Ack,
        timeout: Duration,
    ) -> Result<(), StorageError> {
        self.ask_for_row(id, key, self.copies(ack), self.cx.now.mono + timeout).map(drop)
    }

    /// Returns whether it has asked. Otherwise, it has refused the request.
    pub(super) fn ask_for_row(
        &mut self,
        id: RequestId,
        key: Key,
        needed: Copies,
        ends_at: Instant,
    ) -> Result<bool, StorageError> {
        let asked = needed.nodes;
        let members = u16::try_from(self.cx.membership.count()).unwrap_or(u16::MAX);
        let peers = self.open_peers();
        if asked > members && !needed.is_majority {
            self.cx.out.reply(id, Reply::Refused(Refusal::AckAboveMembers { asked, members }));
        } else if !self.sync.reads.has_space() {
            let limit = READS_MAX;
            self.cx.out.reply(id, Reply::Refused(Refusal::TooManyPending { limit }));
        } else {
            let spared = self.spared_versions(&self.recent_record(&key)?);
            let purpose = RowPurpose::Read { id: Some(id), needed, ends_at, reserves: None };
            self.sync.reads.open(&mut self.cx, key, purpose, peers, spared);
            return Ok(true);
        }
        Ok(false)
    }

    /// The versions of its own row that this node does not want to receive again.
    pub(super) fn spared_versions(&self, record: &Record) -> Vec<Dot> {
        if !self.cluster_level().has(Feature::SparingReads) || !self.cx.replica.damaged().is_empty() {
            return Vec::new();
        }
        let large = record.versions().iter().filter(|version| version.value.len() >= SPARED_BYTES_MIN);
        large.map(|version| version.dot).collect()
    }

    /// The peers that can answer a question now.
    pub(super) fn open_peers(&self) -> Vec<NodeId> {
        self.cx.membership.reachable().into_iter().filter(|peer| self.handshakes.is_open(peer)).collect()
    }

    pub(super) fn on_read_request(
        &mut self,
        from: &NodeId,
        ReadRequest { poll, key }: ReadRequest,
        spared: &[Dot],
    ) -> Result<(), StorageError> {
        let record = self.salvaged_recent(&key)?;
        let mut lacking = entries_of(&key, &record);
        lacking.retain(|entry| !spared.contains(&entry.version.dot));
        let entries = send_ahead(&mut self.cx, from, lacking);
        let mut ahead: Vec<Dot> = record.versions().iter().map(|version| version.dot).collect();
        ahead.retain(|dot| entries.iter().all(|entry| entry.version.dot != *dot));
        let reply = ReadReply { poll, entries, ahead };
        let is_damaged = !record.is_sound() || self.cx.replica.damaged().contains_key(&key);
        // The key of a collection must not seem absent.
        let is_copy = self.collection_sight(&key, &record)? == CollectionSight::Absent && !is_damaged;
        self.cx.out.send(from, if is_copy { Message::ReadReply(reply) } else { Message::NoCopyReply(reply) });
        Ok(())
    }

    /// Merges the row that a peer has sent for a quorum read, the gate or a search.
    pub(super) fn on_read_reply(
        &mut self,
        from: &NodeId,
        quorum: u64,
        told: Testimony,
        reply: &ReadReply,
        is_copy: bool,
    ) -> Result<(), StorageError> {
        let Some(key) = self.sync.reads.key_of(reply.poll, from).cloned() else { return Ok(()) };
        if reply.entries.iter().any(|entry| entry.key != key) {
            self.cx.out.count("messages_malformed", 1);
            return Ok(());
        }
        peer_rows::take(&mut self.cx, RowRoute::Read, &reply.entries)?;
        let record = self.salvaged_recent(&key)?;
        let is_here = |dot| {
            self.cx.replica.seen().contains(dot) || record.versions().iter().any(|version| version.dot == dot)
        };
        let is_whole = record.is_sound() && !self.cx.replica.damaged().contains_key(&key);
        let has_spared = self.sync.reads.get(reply.poll).is_some_and(|question| !question.spared.is_empty());
        if !reply.ahead.iter().copied().all(is_here) || has_spared && !is_whole {
            // A part of the reply was lost, or a version that it only names. So this peer counts as silent.
            self.cx.out.count("read_replies_incomplete", 1);
            return Ok(());
        }
        self.on_search_answer(&key, from, is_copy);
        self.search_lost()?;
        // A damaged row is no copy.
        if is_copy
            && is_whole
            && let Some(id) =
                self.sync.reads.on_read_reply(&mut self.cx, from, quorum, reply, &entries_of(&key, &record))
            && !self.end_majority_read(id, WriteBasis::Majority)?
            && !self.on_reserved(&key, id)?
        {
            self.cx.out.reply(id, self.read(&key, &record));
        }
        let answer = RowAnswer { is_copy, vouches: is_copy && told.vouches(), ..RowAnswer::default() };
        self.on_fetched(reply.poll, from, answer)
    }
}

fn entries_of(key: &Key, record: &Record) -> Vec<Entry> {
    record.versions().iter().map(|version| Entry { key: key.clone(), version: version.clone() }).collect()
}
