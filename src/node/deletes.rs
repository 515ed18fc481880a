//! The part *deletes*: garbage collection, and the handshakes and resyncs that make it safe.

use std::time::Duration;

use super::{Node, is_due};
use crate::model::{Key, Mode, NodeId, Now, Policy, Timing, Version};
use crate::protocol::Message;
use crate::protocol::context::Context;
use crate::protocol::gc::collector::{self, Collector};
use crate::protocol::gc::handshake::Handshakes;
use crate::protocol::gc::histories;
use crate::protocol::gc::resync::{CorruptPage, Resync};
use crate::protocol::gc::retirement::Retirement;
use crate::protocol::gc::waiting::{self, CollectorFacts, GcHindrances};
use crate::protocol::replication::hubs::hub_of;
use crate::protocol::wire::message::Handshake;
use crate::storage::{DiskRoom, Storage, StorageError};

#[derive(Debug)]
pub(super) struct DeletePart {
    resync: Resync,
    collector: Collector,
    retirement: Retirement,
}

impl DeletePart {
    /// Continues a resync that a stop has interrupted.
    pub fn load(
        cx: &mut Context<impl Storage>,
        handshakes: &mut Handshakes,
        timing: &Timing,
    ) -> Result<DeletePart, StorageError> {
        let (mut resync, grace) = (Resync::new(timing.clone()), timing.tombstone_grace);
        resync.resume(cx, handshakes)?;
        let retirement = Retirement::new(collector::interval(grace), cx.now);
        Ok(DeletePart { resync, collector: Collector::new(grace, cx.now), retirement })
    }

    pub fn resync(&self) -> &Resync {
        &self.resync
    }

    pub fn collector(&self) -> &Collector {
        &self.collector
    }

    pub fn retirement(&self) -> &Retirement {
        &self.retirement
    }

    pub fn hurry(&mut self, now: Now) {
        self.collector.hurry(now);
    }

    pub fn set_grace(&mut self, now: Now, grace: Duration) {
        self.collector.set_grace(now, grace);
    }

    pub fn on_stream(&mut self, now: Now) {
        self.collector.on_stream(now);
    }

    pub fn on_copied(&mut self, policy: Policy, key: &Key, versions: &[Version]) {
        self.resync.on_copied(policy, key, versions);
    }
}

impl<S: Storage> Node<S> {
    /// Whether the edits below a delete cannot wait for the other members. A node that has lacked room would fill up again
    /// with those that it has missed.
    fn frees_histories(&self) -> bool {
        self.space.room() >= DiskRoom::Short || self.cx.replica.has_lacked_room()
    }

    /// Frees the histories that this input has deleted, in the same turn. The collector finds those that were deleted earlier.
    pub(super) fn free_deleted_histories(&mut self) -> Result<(), StorageError> {
        let keys = std::mem::take(&mut self.cx.replica.news.histories_with_deletes);
        if keys.is_empty() || !self.frees_histories() {
            return Ok(());
        }
        keys.iter().try_for_each(|key| histories::free_deleted(&mut self.cx, key))
    }

    pub(super) fn on_delete_message(&mut self, from: &NodeId, message: Message) -> Result<(), StorageError> {
        let (cx, handshakes, resync) = (&mut self.cx, &mut self.handshakes, &mut self.deletes.resync);
        match message {
            Message::LeveledHandshake(handshake, marks) => {
                self.inherit_reservations(&handshake, marks.reserved)?;
                self.on_handshake(from, handshake, marks.level)?;
            }
            Message::DotsRequest(request) => handshakes.on_dots_request(cx, from, &request),
            Message::Dots(dots) => handshakes.on_dots(cx, from, &dots),
            // The peer would adopt the whole GC cut with only a part of its evidence. It asks again.
            Message::GcWatermarksRequest(_)
                if self.deletes.collector.is_removing() && !resync.is_running() && self.space.is_enough() =>
            {
                cx.out.count("gc_requests_late", 1);
            }
            Message::GcWatermarksRequest(request) => {
                resync.on_gc_watermarks_request(cx, handshakes, from, request)?;
            }
            Message::GcWatermarks(part) => resync.on_gc_watermarks(cx, from, part)?,
            Message::EvidenceRequest(request) => resync.on_evidence_request(cx, handshakes, from, request)?,
            Message::Evidence(part) => resync.on_evidence(cx, handshakes, from, &part)?,
            Message::ResyncCheck(check) => resync.on_resync_check(cx, handshakes, from, check)?,
            Message::ResyncVerdicts(part) => resync.on_resync_verdicts(cx, handshakes, from, part)?,
            _ => unreachable!("the table of kinds gives other messages to other parts"),
        }
        while let Some(CorruptPage { first, keys }) = self.deletes.resync.take_corrupt_page() {
            keys.iter().try_for_each(|key| self.quarantine(key))?;
            self.deletes.resync.ask_from(&mut self.cx, &mut self.handshakes, first)?;
        }
        Ok(())
    }

    fn on_handshake(&mut self, from: &NodeId, handshake: Handshake, level: u16) -> Result<(), StorageError> {
        self.check_handshake(from, &handshake);
        if handshake.policies == self.handshakes.policies() {
            self.follow_level_of_peer(level)?;
        }
        if handshake.answer && handshake.question != 0 && handshake.has_unconfirmed {
            self.on_departure_question(from, handshake.question);
        }
        self.handshakes.on_handshake(&mut self.cx, from, handshake, level);
        Ok(())
    }

    /// Looks for garbage soon if a far peer has collected more. A ship may be gone again before its next regular look.
    pub(super) fn follow_far_collection(&mut self, peer: &NodeId) {
        let own = self.cx.replica.collected();
        let is_ahead = self.handshakes.collected_by(peer).is_some_and(|theirs| !own.includes(theirs));
        if is_ahead && self.links().is_known_as_far(peer) {
            self.deletes.hurry(self.cx.now);
        }
    }

    pub(super) fn tick_handshakes(&mut self) {
        if is_due(self.handshakes.next_wakeup(), self.cx.now) {
            self.handshakes.on_tick(&mut self.cx);
        }
    }

    pub(super) fn collect_forgotten(&mut self) {
        self.deletes.collector.collect_forgotten(&mut self.cx, &mut self.handshakes);
    }

    /// Retires origins, or resyncs, as the states of the peers require.
    pub(super) fn follow_peer_states(&mut self) -> Result<(), StorageError> {
        self.deletes.retirement.look(&mut self.cx, &mut self.handshakes)?;
        self.deletes.resync.look(&mut self.cx, &mut self.handshakes)
    }

    /// Whether the replica cannot catch up before it has collected.
    fn must_collect_to_catch_up(&self) -> bool {
        let still_lacks_room = self.space.room() >= DiskRoom::Short && self.cx.replica.has_lacked_room();
        self.has_left_out() || still_lacks_room
    }

    /// Garbage-collects when that is due. [`waiting`] has the reasons not to.
    pub(super) fn collect_garbage(&mut self) -> Result<(), StorageError> {
        if !is_due(self.deletes.collector.next_wakeup(), self.cx.now) {
            return Ok(());
        }
        let is_urgent = self.must_collect_to_catch_up();
        let facts = CollectorFacts {
            is_resyncing: self.deletes.resync.is_running(),
            is_disk_full: !self.space.is_enough(),
            may_lack_keys: self.cx.replica.state().may_lack_keys(),
            has_damaged_rows: !self.cx.replica.damaged().is_empty(),
            is_urgent,
            is_removing: self.deletes.collector.is_removing(),
        };
        if !waiting::may_collect(facts) {
            self.deletes.collector.put_off(self.cx.now);
            return Ok(());
        }
        if self.replication.pulls().is_running() {
            self.deletes.collector.on_stream(self.cx.now);
        }
        let removed = self.sync.take_removed_cells();
        let has_histories = self.settings.policies.rules().any(|(_, policy)| policy.is_history());
        if has_histories {
            histories::index_removed(&mut self.cx.store, &removed)?;
        }
        self.deletes.collector.on_removed_by_peer(removed);
        self.deletes.collector.set_node_state(self.write_mode() == Mode::Normal, is_urgent);
        self.deletes.collector.set_frees_histories(has_histories && self.frees_histories());
        let hindrances = GcHindrances {
            is_reference: self.deletes.resync.is_reference(self.cx.now.mono),
            has_bulk: self.links().has_any_bulk(),
            // These two also end the waits that are over, which an urgent collection leaves for later.
            awaits_session: !is_urgent && (self.awaits_branch() || self.spreads_late_delete()),
        };
        let must_wait = waiting::must_wait(hindrances, is_urgent);
        self.deletes.collector.on_tick(&mut self.cx, &mut self.handshakes, must_wait)
    }

    /// Whether a peer has a fork of which this node lacks a part. If it collected the rest, it would refuse both.
    fn awaits_branch(&mut self) -> bool {
        if self.cx.replica.branch_missed_at.is_some_and(|at| self.has_compared_since(at)) {
            self.cx.replica.branch_missed_at = None;
        }
        self.cx.replica.branch_missed_at.is_some()
    }

    /// Whether a peer may lack a late delete. It would keep the value for good if this node collected that delete.
    fn spreads_late_delete(&mut self) -> bool {
        let Some(since) = self.cx.replica.late_delete_at else { return false };
        // A hub waits for the members behind it.
        let may_lack =
            |peer: &NodeId| hub_of(&self.cx, peer).is_none() && !self.has_compared_with(peer, since);
        if !self.cx.membership.counted().iter().any(may_lack) {
            self.cx.replica.late_delete_at = None;
            // Cursors seem to contain the delete, so a client would not notice that it has missed it.
            self.cx.replica.recall_cursors(&mut self.cx.rng);
        }
        self.cx.replica.late_delete_at.is_some()
    }

    /// Finds out whether a replica holds anything for garbage collection. It cannot become dormant before it knows.
    pub(crate) fn look_for_garbage(&mut self) -> Result<(), StorageError> {
        if self.deletes.collector.is_idle(&self.cx.replica) {
            return Ok(());
        }
        self.deletes.collector.has_candidates(&self.cx).map(drop)
    }
}
