//! A [`Node`] as the replica of one partition, within the node that holds it.

use std::collections::{BTreeMap, BTreeSet};

use rand::Rng;

use super::bootstrap::StandIn;
use super::{BootstrapStreams, Level, Node};
use crate::model::{
    Address, Dot, Member, MemberPlacement, MemberState, NodeId, Now, QuorumState, ReplicaState, Stamp,
};
use crate::protocol::completeness::Completeness;
use crate::protocol::membership::Membership;
use crate::storage::Storage;

impl<S: Storage> Node<S> {
    /// The member table.
    pub fn membership(&self) -> &Membership {
        &self.cx.membership
    }

    /// Adds one to a counter.
    pub fn count(&mut self, name: &'static str) {
        self.cx.out.count(name, 1);
    }

    /// Pings a member, to learn whether it answers this node directly.
    pub(crate) fn ping(&mut self, member: &NodeId) {
        let cx = &mut self.cx;
        cx.membership.ping(member, 0, cx.replica.seen_digest(), &mut cx.out);
    }

    /// Notes that a member has sent a message to a partition of this node.
    pub(crate) fn on_traffic(&mut self, now: Now, from: &NodeId) {
        self.cx.membership.on_traffic(now, from, &mut self.cx.out);
    }

    /// Sets the other members that have a replica of this partition, and whether the node counts each as reachable.
    pub(crate) fn follow_host(&mut self, now: Now, is_reachable: BTreeMap<NodeId, bool>) {
        self.cx.now = now;
        self.cx.membership.follow_host(now, is_reachable, &mut self.cx.out);
        self.plan_pings();
    }

    /// Lets a resting replica ping the members that may differ from it.
    pub(super) fn plan_pings(&mut self) {
        if !self.cx.membership.is_resting() {
            return;
        }
        let own = self.cx.replica.seen_digest();
        // These make progress only in turns of this replica.
        let is_busy =
            !self.cx.replica.is_whole() || self.resync.is_running() || self.cx.replica.has_unconfirmed();
        let is_in_step =
            |peer: &NodeId| !is_busy && self.pulls.status(peer).1 && self.pulls.has_digest(peer, own);
        self.cx.membership.plan_pings(self.cx.now, is_in_step);
    }

    /// A value that changes whenever a client that follows the changes may get further.
    pub(crate) fn change_mark(&mut self) -> (u64, u64) {
        (self.cx.replica.log().end(), self.cx.replica.seen_digest())
    }

    /// The last write of this process.
    pub(crate) fn last_write(&self) -> Option<Dot> {
        self.cx.replica.last_write()
    }

    /// Whether the replica answers clients, and has all data.
    pub(crate) fn is_readable(&self) -> bool {
        self.is_serving() && !self.state().may_lack_keys() && !self.cx.replica.has_quarantine()
    }

    /// Changes the partitions in this node's member record.
    pub fn set_placement(&mut self, now: Now, placement: MemberPlacement) {
        self.cx.membership.update_me(now, |me: &mut Member| me.placement = Some(Box::new(placement)));
    }

    /// Replaces the addresses of the seed nodes.
    pub fn set_seeds(&mut self, now: Now, seeds: Vec<Address>) {
        self.cx.membership.set_seeds(now, seeds);
    }

    /// Makes this node the first member of a new quorum. Only for a replica that has no peers.
    pub fn found_quorum(&mut self, now: Now) {
        let number = self.cx.rng.next_u64();
        self.cx.membership.update_me(now, |me| me.quorum = QuorumState::Counted(number));
        self.cx.out.event(Level::Info, "quorum-founded-alone", "this node has the only replica".into());
    }

    /// Sets which streams this replica may use until it has its first data. Ignored if it had data before.
    pub fn limit_bootstrap(&mut self, streams: BootstrapStreams) {
        if matches!(self.state(), Completeness::Empty | Completeness::Copying) {
            self.pulls.limit_bootstrap(streams);
        }
    }

    /// Number of entries that this replica has received, if its bootstrap has a stream or needs one.
    pub fn bootstrap_progress(&self) -> Option<u64> {
        self.pulls.is_filling().then(|| self.pulls.progress().moved)
    }

    /// Sets whether this replica may serve although it has met no complete one.
    pub fn set_may_found(&mut self, may_found: bool) {
        self.quorum_join.set_may_found(may_found);
    }

    /// Sets the digest of the owners of the partition. `others` contains them if this node is not an owner, and should drop
    /// its replica.
    pub fn set_owners(&mut self, digest: u64, others: Option<BTreeSet<NodeId>>) {
        self.handshakes.set_owners(digest);
        self.handoff.set_owners(others);
    }

    /// Sets the other nodes that may hold keys of the partition. Garbage collection waits until they are known, and all of
    /// them are its members.
    pub(crate) fn set_holders(&mut self, holders: Option<Vec<NodeId>>) {
        self.handshakes.set_holders(holders);
    }

    /// Sets whether a node that may hold keys of the partition is down or unknown.
    pub(crate) fn set_holder_away(&mut self, now: Now, is_away: bool) {
        self.stand_in = match self.stand_in {
            _ if !is_away => StandIn::Unneeded,
            StandIn::Unneeded => StandIn::Waiting(now.mono),
            role => role,
        };
    }

    pub(crate) fn state(&self) -> Completeness {
        self.cx.replica.state()
    }

    /// The other members that are not removed. For each, the number of versions that it lacks, the number that this node
    /// lacks, and whether both had seen the same versions at its last message.
    pub fn distances(&self) -> Vec<(NodeId, u64, u64, bool)> {
        let distance = |peer: NodeId| {
            let (lag, behind) = self.handshakes.apart(&peer, self.cx.replica.seen());
            let in_step = self.pulls.status(&peer).1 && lag + behind == 0;
            (peer, lag, behind, in_step)
        };
        self.cx.membership.counted().into_iter().map(distance).collect()
    }

    /// Whether this node's copies count for majorities, or it has announced that they will.
    pub fn is_in_quorum(&self) -> bool {
        self.cx.membership.me().quorum != QuorumState::Outside
    }

    /// The other members whose copies count for majorities.
    pub fn counted_peers(&self) -> Vec<NodeId> {
        let quorum = self.cx.membership.quorum();
        quorum.others().filter(|(_, is_counted)| *is_counted).map(|(peer, _)| peer.clone()).collect()
    }

    /// Whether this node is in disk-full mode.
    pub fn is_disk_full(&self) -> bool {
        !self.disk.is_enough()
    }

    /// Whether this node is about to leave its cluster, or has left it.
    pub fn is_leaving(&self) -> bool {
        self.leaving.is_some() || self.cx.membership.me().state == MemberState::Left
    }

    /// Whether this node has ever had data.
    pub fn has_data(&self) -> bool {
        !self.cx.replica.seen().is_empty()
    }

    /// The state of the replica. It serves clients once its copies count for majorities, because it then has everything that a
    /// majority had.
    pub fn replica_state(&self) -> ReplicaState {
        let me = self.cx.membership.me();
        let is_counted = matches!(me.quorum, QuorumState::Counted(_));
        if is_counted && self.catch_up.as_ref().is_none_or(|work| work.takes_writes) {
            ReplicaState::Serving
        } else {
            ReplicaState::Filling
        }
    }

    /// Whether the replica answers clients. It does not while it asks whether it may be dropped.
    pub fn is_serving(&self) -> bool {
        (self.replica_state() == ReplicaState::Serving || self.stand_in == StandIn::Serving)
            && !self.handoff.is_asking()
    }

    /// The reason why the replica cannot be dropped yet, if it should be.
    pub fn handoff_waits_for(&self) -> Option<&str> {
        self.handoff.waits_for()
    }

    /// The latest timestamp that this node knows.
    pub fn clock(&self) -> Stamp {
        self.cx.replica.clock().high_water()
    }

    /// Moves the clock on to a timestamp of another partition, so that the writes of a client stay in order.
    pub fn observe_clock(&mut self, now: Now, stamp: Stamp) {
        self.cx.replica.observe_clock(now, stamp);
    }

    /// Leaves the other replicas if they have everything that this one has.
    pub(super) fn hand_off_if_done(&mut self) {
        self.handoff.await_comparison(
            self.awaits_last_comparison() || self.gate.next_wakeup().is_some() || self.is_removing(),
        );
        if self.handoff.look(&mut self.cx, &mut self.handshakes) {
            self.cx.membership.leave(self.cx.now, &mut self.cx.out);
            self.cx.out.event(Level::Info, "replica-dropped", "all other replicas have everything".into());
            self.cx.out.stop();
        }
    }
}
