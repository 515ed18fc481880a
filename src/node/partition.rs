//! A [`Node`] as the replica of one partition, within the node that holds it.

use std::collections::BTreeMap;

use rand::Rng;

use super::{Level, Node};
use crate::model::{Address, Dot, Member, MemberPlacement, NodeId, Now, QuorumState, Stamp};
use crate::protocol::completeness::Completeness;
use crate::protocol::membership::Membership;
use crate::storage::{Storage, StorageError};

/// The state of a node that all its replicas of partitions follow.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct HostState {
    level: crate::model::ClusterLevel,
    author_joined: crate::model::WallTime,
    awaits_former_members: bool,
    /// Whether it has seed nodes, but knows no other member yet.
    seeks_cluster: bool,
}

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
        let is_busy = !self.cx.replica.is_whole()
            || self.deletes.resync().is_running()
            || self.cx.replica.has_unconfirmed();
        let is_in_step = |peer: &NodeId| {
            !is_busy
                && self.replication.pulls().status(peer).1
                && self.replication.pulls().has_digest(peer, own)
        };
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

    /// Number of entries that this replica has received, if its bootstrap has a stream or needs one.
    pub fn bootstrap_progress(&self) -> Option<u64> {
        self.replication.pulls().is_filling().then(|| self.replication.pulls().progress().moved)
    }

    /// Whether other replicas get their versions through this one.
    pub(crate) fn is_hub(&self) -> bool {
        let peers = self.cx.membership.data_peers();
        peers.iter().any(|peer| !crate::protocol::replication::hubs::beyond(&self.cx, peer).is_empty())
    }

    /// Sets the other nodes that may hold keys of the partition. Garbage collection waits until they are known, and all of
    /// them are its members.
    pub(crate) fn set_holders(&mut self, holders: Option<Vec<NodeId>>) {
        self.handshakes.set_holders(holders);
    }

    pub(crate) fn state(&self) -> Completeness {
        self.cx.replica.state()
    }

    /// The state of this node that its replicas follow.
    pub(crate) fn as_host(&self) -> HostState {
        HostState {
            level: self.cluster_level(),
            author_joined: self.author_joined(),
            awaits_former_members: self.cx.membership.awaits_former_members(),
            seeks_cluster: !self.settings.seeds.is_empty() && self.cx.membership.count() == 1,
        }
    }

    /// Makes a replica that has just started a part of its node, which compares the digests of all its partitions for it.
    pub(crate) fn join_host(&mut self, now: Now, host: HostState) -> Result<(), StorageError> {
        self.note_host(host);
        self.sync.await_differences();
        self.follow_level(now, host.level)
    }

    pub(crate) fn follow_host_state(&mut self, now: Now, host: HostState) -> Result<(), StorageError> {
        self.note_host(host);
        if host.level == self.cluster_level() { Ok(()) } else { self.follow_level(now, host.level) }
    }

    fn note_host(&mut self, host: HostState) {
        self.set_age_of_host(host.author_joined);
        self.cx.membership.set_host_awaits_former_members(host.awaits_former_members);
        self.cx.replica.set_host_seeks_cluster(host.seeks_cluster);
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
        !self.space.is_enough()
    }

    /// Whether this node has ever had data.
    pub fn has_data(&self) -> bool {
        !self.cx.replica.seen().is_empty()
    }

    /// The reason why the replica cannot be dropped yet, if it should be.
    pub fn handoff_waits_for(&self) -> Option<&str> {
        self.gossip.handoff().waits_for()
    }

    /// The latest timestamp that this node knows.
    pub fn clock(&self) -> Stamp {
        self.cx.replica.clock().high_water()
    }

    /// Takes over what the main replica knows of the clocks of all members. A partition may have no other replica to ask.
    pub(crate) fn share_peer_clock(&mut self, main: &Self) {
        self.cx.replica.set_peer_clock(main.cx.replica.clock().peers());
        self.health.does_host_lack_time = main.lacks_time();
    }

    /// Moves the clock on to a timestamp of another partition, so that the writes of a client stay in order.
    pub fn observe_clock(&mut self, now: Now, stamp: Stamp) {
        self.cx.replica.observe_clock(now, stamp);
    }
}
