//! The part *replication*: pushes and their confirmations, streams, and the catch-up of a replica that lacks data.

mod bootstrap;
mod catch_up_rules;
mod copy_waits;
pub(super) mod lag;
mod messages;
mod progress;

use std::time::Duration;

use crate::model::{DotSet, Entry, Instant, Key, Mode, NodeId, Now, Reply, RequestId, Timing};
use crate::node::buggify::RareBehavior;
use crate::node::timers::NodeTimer;
use crate::node::{Node, Settings, is_due};
use crate::protocol::context::Context;
use crate::protocol::link::SharedZones;
use crate::protocol::membership::Copies;
use crate::protocol::replica::Replica;
use crate::protocol::replication::acks::Acks;
use crate::protocol::replication::pull::Pulls;
use crate::protocol::replication::push::Pushes;
use crate::storage::{Storage, StorageError};

#[derive(Debug)]
pub(super) struct ReplicationPart {
    pushes: Pushes,
    acks: Acks,
    copy_waits: Vec<copy_waits::CopyWait>,
    pulls: Pulls,
    /// Set while the replica may lack keys.
    catch_up: Option<bootstrap::CatchUp>,
    stand_in: bootstrap::StandIn,
    /// Nodes that serve the partition, and of which this replica had no record when its node last looked.
    strangers: Vec<NodeId>,
    lag: lag::Lag,
    progress: progress::ProgressWatch,
}

impl ReplicationPart {
    pub fn new(settings: &Settings, lag: lag::Lag, replica: &Replica, now: Now) -> ReplicationPart {
        let pulls = Pulls::new(settings.timing.clone(), settings.stream_credit, now);
        let (pushes, acks, copy_waits, catch_up) = Default::default();
        ReplicationPart {
            pushes,
            acks,
            copy_waits,
            pulls,
            catch_up,
            stand_in: bootstrap::StandIn::Unneeded,
            strangers: Vec::new(),
            lag,
            progress: progress::ProgressWatch::new(now.mono, replica),
        }
    }

    pub fn acks(&self) -> &Acks {
        &self.acks
    }

    pub fn pulls(&self) -> &Pulls {
        &self.pulls
    }

    pub fn is_behind(&self) -> bool {
        self.lag.is_behind
    }

    /// Sends a write of this node at the end of the turn.
    pub fn push(&mut self, entry: Entry) {
        self.pushes.add(entry);
    }

    /// A client waits for copies of the writes of this node.
    pub fn on_awaited(&mut self, now: Instant) {
        self.pushes.on_awaited(now);
    }

    pub fn pull_from(&mut self, now: Now, peer: &NodeId) {
        self.pulls.on_news(now, peer);
    }

    pub fn read_log_for(&mut self, now: Now, peer: &NodeId, question: u64) {
        self.pulls.on_question(now, peer, question);
    }

    pub fn ask_for_confirmation(&mut self, cx: &mut Context<impl Storage>, peer: &NodeId, dots: &DotSet) {
        self.pushes.ask_for(cx, peer, dots);
    }

    pub fn on_damage(&mut self, cx: &mut Context<impl Storage>, key: &Key) -> Result<(), StorageError> {
        self.acks.on_damage(cx, key)
    }

    pub fn follow_removals(&mut self, is_removing: impl Fn(&Key) -> bool) {
        self.acks.follow_removals(is_removing);
    }

    pub fn begin_skimming(&mut self, now: Now) {
        self.pulls.begin_skimming(now);
    }

    pub fn end_skimming(&mut self, now: Now) {
        self.pulls.end_skimming(now);
    }

    pub fn on_gone(&mut self, member: &NodeId) {
        self.pulls.on_gone(member);
        self.pushes.on_gone(member);
    }

    pub fn set_timing(&mut self, now: Now, timing: Timing) {
        self.pulls.set_timing(now, timing);
    }
}

impl<S: Storage> Node<S> {
    /// Answers a client once its write has its copies. Only those of peers count that also have the versions `below`.
    pub(super) fn confirm(
        &mut self,
        id: RequestId,
        entry: &Entry,
        needed: Copies,
        timeout: Duration,
        below: DotSet,
    ) {
        if needed.nodes <= 1 {
            self.cx.out.reply(id, Reply::Written { id: entry.version.id(), acked: 1 });
        } else {
            self.replication.acks.wait(
                self.cx.now.mono,
                id,
                entry.clone(),
                needed,
                self.cx.now.mono + timeout,
            );
            self.replication.acks.require(&mut self.cx, entry.version.dot, below);
            self.replication.on_awaited(self.cx.now.mono);
            self.replication.acks.ask_soon(&self.cx, needed);
        }
    }

    pub(super) fn push_writes(&mut self) {
        // Any other message may tell of the writes.
        let may_wait = self.cx.membership.me().mode == Mode::Normal && !self.cx.out.has_messages();
        self.timers[NodeTimer::Push] =
            self.replication.pushes.pause_end(self.cx.now.mono).filter(|_| may_wait);
        if self.timers[NodeTimer::Push].is_none()
            && !self.settings.buggify.strike(RareBehavior::HoldPush, self.cx.now, &mut self.cx.rng)
        {
            self.replication.pushes.send_fresh(&mut self.cx, &self.handshakes);
        }
    }

    pub(super) fn tick_pushes(&mut self) {
        if self.is_due(NodeTimer::Push) {
            // The end of this turn sends them.
            self.timers[NodeTimer::Push] = None;
        }
        if self.is_due(NodeTimer::CopyWait) {
            self.follow_copy_waits(&DotSet::default());
        }
    }

    /// Tells the peers what the turn has made durable.
    pub(super) fn confirm_turn(&mut self) {
        self.replication.pulls.on_persisted(&mut self.cx);
        for (peer, question) in self.replication.pulls.take_answered() {
            self.handshakes.answer_question(&mut self.cx, &peer, question);
        }
        self.replication.pushes.follow_awaited(self.cx.replica.seen());
        self.replication.pushes.on_persisted(&mut self.cx.out);
        self.replication.pushes.announce_skipped(self.cx.now.mono, &mut self.cx.out);
    }

    pub(super) fn tick_acks(&mut self) -> Result<(), StorageError> {
        if is_due(self.replication.acks.next_wakeup(), self.cx.now) {
            self.replication.acks.on_tick(&mut self.cx)?;
        }
        Ok(())
    }

    pub(super) fn tick_streams(&mut self) -> Result<(), StorageError> {
        if is_due(self.replication.pulls.next_wakeup(), self.cx.now) {
            self.replication.pulls.on_tick(&mut self.cx, &self.handshakes);
        }
        if self.is_due(NodeTimer::ReadAhead) {
            self.timers[NodeTimer::ReadAhead] = None;
            for (peer, bookmarks) in &mut self.replication.pushes.bookmarks {
                bookmarks.read_ahead(&self.cx, peer)?;
            }
        }
        Ok(())
    }

    pub(super) fn follow_zones(&mut self) {
        if !self.settings.is_partition {
            let members = &self.cx.membership;
            self.cx.out.links.zones = SharedZones::of(members.others().chain([members.me()]));
        }
    }

    /// Begins a handshake with each peer that has become reachable.
    pub(super) fn meet_peers(&mut self) {
        for peer in self.cx.membership.take_met() {
            self.replication.lag.on_met(self.cx.now.mono, &peer);
            self.handshakes.on_met(&mut self.cx, &peer);
            self.compare_time_with(&peer);
        }
    }

    /// Starts or ends the streams and sync sessions with peers whose handshake changed in this turn.
    pub(super) fn follow_handshakes(&mut self) -> Result<(), StorageError> {
        for (peer, is_open) in self.handshakes.take_changed() {
            self.replication.pulls.on_parted(&peer);
            if let Some(bookmarks) = self.replication.pushes.bookmarks.get_mut(&peer) {
                bookmarks.on_parted();
            }
            self.sync.on_handshake(&mut self.cx, &peer, is_open);
            if is_open {
                self.cx.replica.note_handshake();
                self.follow_far_collection(&peer);
                self.note_lag(&peer);
                let (_, behind) = self.handshakes.apart(&peer, self.cx.replica.seen());
                if behind > 0 {
                    self.on_data_elsewhere()?;
                }
                self.replication.pulls.on_met(self.cx.now, &peer);
            }
        }
        Ok(())
    }
}
