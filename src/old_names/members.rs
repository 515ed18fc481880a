//! Old names of methods, and of variants without fields.
#![allow(non_upper_case_globals, reason = "a constant stands in for a variant")]

use bytes::Bytes;

use crate::driver::{DurableNotifier, EventPage};
use crate::model::{Entry, Instant, Key, NodeId, Now, RangeDigest, RequestId, Row, Version};
use crate::node::buggify::RareBehavior;
use crate::node::{Node, Output};
use crate::protocol::Message;
use crate::protocol::anti_entropy::chunks::Chunks;
use crate::protocol::anti_entropy::key_range::KeyRange;
use crate::protocol::anti_entropy::reconciler::Reconciler;
use crate::protocol::anti_entropy::scheduler::Sessions;
use crate::protocol::conflict::history::{Fate, Hidden};
use crate::protocol::conflict::vote::{VoteResult, Votes};
use crate::protocol::gc::handshake::Handshakes;
use crate::protocol::membership::Membership;
use crate::protocol::outbox::Outbox;
use crate::protocol::replica::Replica;
use crate::protocol::replication::acks::Acks;
use crate::protocol::replication::read_repair::Reads;
use crate::protocol::wire::message::ResyncVerdict;
use crate::storage::rows::Record;
use crate::storage::{Read, Storage, StorageError, Table};

#[doc(hidden)]
impl Acks {
    pub fn has_room(&self) -> bool {
        self.has_space()
    }
}

#[doc(hidden)]
impl Replica {
    pub fn is_over_somewhere(&self, now: Now, version: &Version) -> bool {
        let drift = u64::try_from(self.clock().drift_max().as_millis()).unwrap_or(u64::MAX);
        !version.is_live_at(self.clock().read_millis(now).saturating_add(drift))
    }
}

#[doc(hidden)]
impl Chunks {
    pub fn span_of(&self, start: &[u8]) -> KeyRange {
        self.range_of(start)
    }

    pub fn sums_of(&self, start: &[u8]) -> Option<&RangeDigest> {
        self.digest_of(start)
    }

    pub fn sum(
        &self,
        store: &(impl Read + ?Sized),
        range: &KeyRange,
        read: &mut usize,
    ) -> Result<RangeDigest, StorageError> {
        self.range_digest(store, range, read)
    }
}

#[doc(hidden)]
impl DurableNotifier {
    pub fn beat(&self, now: Now, outputs: &[Output]) {
        self.turn_persisted(now, outputs)
    }

    pub fn noticed_after(&self, since: u64, limit: usize) -> EventPage {
        self.events_after(since, limit)
    }
}

#[doc(hidden)]
impl Fate {
    pub const Aside: Fate = Fate::Orphaned;
}

#[doc(hidden)]
impl Handshakes {
    pub fn fence_of(&self, peer: &NodeId) -> Option<u64> {
        self.handshake_id_of(peer)
    }

    pub fn fence(&self) -> u64 {
        self.handshake_id()
    }
}

#[doc(hidden)]
impl Hidden {
    pub const Aside: Hidden = Hidden::Orphaned;
}

#[doc(hidden)]
impl Membership {
    pub fn roster(&self) -> u64 {
        self.membership_digest()
    }

    pub fn life(&self, id: &NodeId) -> Option<u64> {
        self.boot_count(id)
    }
}

#[doc(hidden)]
impl Message {
    pub fn needs_meeting(&self) -> bool {
        self.needs_handshake()
    }
}

#[doc(hidden)]
impl<S: Storage> Node<S> {
    pub fn wait_for_room(&mut self, now: Now, until: Instant) {
        self.start_disk_full(now, until)
    }
}

#[doc(hidden)]
impl Outbox {
    pub fn set_meeting(&mut self, with: &NodeId, number: Option<u64>) {
        self.set_handshake(with, number)
    }
}

#[doc(hidden)]
impl RareBehavior {
    pub const DropStepDone: RareBehavior = RareBehavior::DropPull;
}

#[doc(hidden)]
impl Reads {
    pub fn has_room(&self) -> bool {
        self.has_space()
    }
}

#[doc(hidden)]
impl Reconciler {
    pub fn print(
        &self,
        store: &(impl Read + ?Sized),
        chunks: &Chunks,
        range: &KeyRange,
    ) -> Result<u64, StorageError> {
        self.fingerprint(store, chunks, range)
    }

    pub fn hear_print(&mut self, range: KeyRange, fingerprint: u64) {
        self.receive_fingerprint(range, fingerprint)
    }

    pub fn room(&self) -> usize {
        self.range_budget()
    }

    pub fn frontier(&self) -> usize {
        self.task_count()
    }

    pub fn hear_entries(&mut self, chunks: &Chunks, entries: &[Entry]) {
        self.receive_entries(chunks, entries)
    }

    pub fn hear_loser(&mut self, key: Key) {
        self.receive_loser(key)
    }
}

#[doc(hidden)]
impl Record {
    pub const Rotten: Record = Record::Corrupt;
}

#[doc(hidden)]
impl ResyncVerdict {
    pub const Stays: ResyncVerdict = ResyncVerdict::Keep;
    pub const Goes: ResyncVerdict = ResyncVerdict::Remove;
    pub const Aside: ResyncVerdict = ResyncVerdict::Orphan;
}

#[doc(hidden)]
impl Row {
    pub fn value_bytes(&self) -> usize {
        self.size()
    }
}

#[doc(hidden)]
impl Sessions {
    pub fn wish(&mut self, id: RequestId, peer: NodeId, prefix: Bytes, dry_run: bool, out: &mut Outbox) {
        self.manual_sync(id, peer, prefix, dry_run, out)
    }
}

#[doc(hidden)]
impl Table {
    pub const Tombs: Table = Table::GcCandidates;
    pub const Horizon: Table = Table::GcWatermarks;
    pub const Aside: Table = Table::Orphans;
}

#[doc(hidden)]
impl Votes {
    pub fn take_verdicts(&mut self) -> Vec<VoteResult> {
        self.take_results()
    }
}

#[cfg(feature = "server")]
#[doc(hidden)]
impl crate::config::Config {
    pub const FILE_BYTES_MAX: u64 = crate::config::FILE_BYTES_MAX;
}
