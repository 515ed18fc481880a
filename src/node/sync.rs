//! Keeps the rows of a node correct, with sync sessions, read repair and the scrub.

use std::time::Duration;

use super::buggify::RareBehavior;
use super::{Node, is_due, timers};
use crate::model::{Ack, Dot, Entry, Feature, Key, NodeId, Now, Refusal, Reply, RequestId};
use crate::protocol::Message;
use crate::protocol::anti_entropy::scheduler;
use crate::protocol::completeness::Testimony;
use crate::protocol::gc::histories;
use crate::protocol::outbox::Level;
use crate::protocol::peer_rows::{self, RowRoute};
use crate::protocol::replication::push::send_ahead;
use crate::protocol::wire::message::{ReadReply, ReadRequest};
use crate::storage::rows::Record;
use crate::storage::{Batch, DiskRoom, Storage, StorageError};

/// In each interval, the scrub of a node stops once it has read values of this size.
pub(crate) const SCRUB_BYTES_MAX: usize = 1 << 20;
/// A chunk with more corrupt records than this is counted as mostly corrupt.
const CORRUPT_NAMED_MAX: usize = 8;

impl<S: Storage> Node<S> {
    /// Runs sync sessions, reads and the scrub when they are due.
    pub(super) fn run_repairs(&mut self) -> Result<(), StorageError> {
        let cx = &mut self.cx;
        let now = cx.now;
        if self.sessions.next_wakeup() <= now.mono || self.sessions.has_work() {
            let pulls = &self.pulls;
            let compares_always = self.settings.buggify.strike(RareBehavior::CompareAlways, now, &mut cx.rng);
            let in_step = |peer: &NodeId| pulls.status(peer).1 && !compares_always;
            self.sessions.on_tick(cx, &self.handshakes, in_step)?;
        }
        if std::mem::take(&mut self.sessions.has_found_garbage) {
            self.collector.hurry(now);
        }
        if is_due(self.reads.next_wakeup(), now) {
            self.reads.on_tick(cx);
        }
        if is_due(self.next_scrub, now) {
            self.next_scrub = timers::next_scrub(&self.settings, now);
            self.scrub_step(&mut { SCRUB_BYTES_MAX })?;
        }
        Ok(())
    }

    /// Lets the replica of a partition scrub one chunk.
    pub(crate) fn scrub(&mut self, now: Now, bytes_left: &mut usize) -> Result<(), StorageError> {
        self.set_time(now)?;
        self.check_disk()?;
        self.scrub_step(bytes_left)?;
        self.follow_up()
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
        self.sessions.on_difference(now, peer);
    }

    /// Scrubs one chunk. Corrupt records go to quarantine. If rows are missing, the next sync session finds
    /// the difference.
    fn scrub_step(&mut self, bytes_left: &mut usize) -> Result<(), StorageError> {
        let (mut moves, drops_histories) =
            (Batch::default(), self.cluster_level().has(Feature::CollectedHistories));
        let found = self.cx.replica.chunks_mut().scrub_part(
            &self.cx.store,
            &self.scrub_at,
            bytes_left,
            &mut moves,
            |batch, key, versions| {
                if drops_histories {
                    histories::index_deleted(batch, key, versions);
                }
            },
        )?;
        if !moves.is_empty() && self.disk.is_enough() && self.room == DiskRoom::Ample {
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
            let name = String::from_utf8_lossy(&self.scrub_at).into_owned();
            let text =
                format!("rows are missing from the chunk that starts at `{name}`; repairing from peers");
            self.cx.out.event(Level::Warn, "rows-missing", text);
            self.sessions.hurry();
        }
        if *bytes_left > 0 {
            self.scrub_index(&self.scrub_at.clone(), &found.next, found.is_wrong)?;
        }
        self.scrub_at = found.next;
        self.quarantine_at =
            self.cx.replica.lift_quarantine(&mut self.cx.store, self.quarantine_at.as_ref())?;
        Ok(())
    }

    /// Starts a read that compares the versions of several nodes.
    pub(super) fn begin_read(&mut self, id: RequestId, key: Key, ack: Ack, timeout: Duration) {
        let needed = self.copies(ack);
        let asked = needed.nodes;
        let members = u16::try_from(self.cx.membership.count()).unwrap_or(u16::MAX);
        let peers: Vec<NodeId> =
            self.cx.membership.reachable().into_iter().filter(|peer| self.handshakes.is_open(peer)).collect();
        if asked > members && !needed.is_majority {
            self.cx.out.reply(id, Reply::Refused(Refusal::AckAboveMembers { asked, members }));
        } else if !self.reads.has_space() {
            let limit = crate::protocol::replication::read_repair::READS_MAX;
            self.cx.out.reply(id, Reply::Refused(Refusal::TooManyPending { limit }));
        } else {
            let ends_at = self.cx.now.mono + timeout;
            self.reads.begin(&mut self.cx, id, key, needed, peers, ends_at);
        }
    }

    pub(super) fn on_read_request(
        &mut self,
        from: &NodeId,
        ReadRequest { poll, key }: ReadRequest,
    ) -> Result<(), StorageError> {
        let record = self.salvaged(&key)?;
        let mut ahead: Vec<Dot> = record.versions().iter().map(|version| version.dot).collect();
        let entries = send_ahead(&mut self.cx, from, entries_of(&key, &record));
        ahead.truncate(ahead.len() - entries.len());
        let mut reply = ReadReply { poll, entries, ahead };
        let is_damaged = !record.is_sound() || self.cx.replica.damaged().contains_key(&key);
        // The key of a collection must not seem absent.
        if self.shows_collection(&key, &record)? || is_damaged {
            reply.mark_as_no_copy();
        }
        self.cx.out.send(from, Message::ReadReply(reply));
        Ok(())
    }

    /// Merges the row that a peer has sent for a quorum read, the gate or a search.
    pub(super) fn on_read_reply(
        &mut self,
        from: &NodeId,
        quorum: u64,
        told: Testimony,
        reply: &ReadReply,
    ) -> Result<(), StorageError> {
        let Some(key) = self.reads.key_of(reply.poll, from).cloned() else { return Ok(()) };
        if reply.entries.iter().any(|entry| entry.key != key) {
            self.cx.out.count("messages_malformed", 1);
            return Ok(());
        }
        peer_rows::take(&mut self.cx, RowRoute::Read, &reply.entries)?;
        let record = self.salvaged(&key)?;
        let is_here = |dot| {
            self.cx.replica.seen().contains(dot) || record.versions().iter().any(|version| version.dot == dot)
        };
        if !reply.sent_ahead().all(is_here) {
            // A part of the reply was lost, so this peer counts as silent.
            self.cx.out.count("read_replies_incomplete", 1);
            return Ok(());
        }
        let is_sound = reply.is_copy();
        self.on_search_answer(&key, from, is_sound);
        self.search_lost()?;
        // A damaged row is no copy.
        if is_sound
            && record.is_sound()
            && !self.cx.replica.damaged().contains_key(&key)
            && let Some(id) =
                self.reads.on_read_reply(&mut self.cx, from, quorum, reply, &entries_of(&key, &record))
        {
            self.cx.out.reply(id, self.read(&key, &record));
        }
        self.on_fetched(reply.poll, from, is_sound && told.vouches())
    }
}

fn entries_of(key: &Key, record: &Record) -> Vec<Entry> {
    record.versions().iter().map(|version| Entry { key: key.clone(), version: version.clone() }).collect()
}
