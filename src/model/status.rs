//! The reports of a node about itself and its peers.

use std::time::Duration;

use super::key::Key;
use super::member::{Member, NodeId};
use super::time::{Stamp, WallTime};
use super::trouble::Trouble;
use super::{DotSet, PartitionId};

/// One row of the member table.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct MemberView {
    /// The record that members exchange.
    pub member: Member,
    /// The time of the last message from the member, by this node's clock. For this node itself, the current
    /// time.
    pub last_seen: WallTime,
}

/// The state of a node.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Status {
    /// The node's own member record.
    pub me: Member,
    /// Whether the node is in disk-full mode.
    pub disk_full: bool,
    /// Whether the disk is nearly full.
    pub disk_low: bool,
    /// The reachable members whose disks are slow, with this node.
    pub slow_disks: Vec<NodeId>,
    /// The node that hands out the queues outside placement rules.
    pub keeper: Option<KeeperStatus>,
    /// Whether the node has what its reachable peers had at its start, or has waited long enough for that.
    pub is_caught_up: bool,
    /// The reason why the cluster refuses this node as a member, if it does.
    pub refused: Option<String>,
    /// The limits of this node, and how much of each is used.
    pub limits: Vec<LimitUse>,
    /// The number of members that are alive, suspect or down, including this node.
    pub member_count: usize,
    /// The number of members that are alive, including this node.
    pub alive_count: usize,
    /// The number of origins in `seen`.
    pub origins: usize,
    /// The number of dots in `seen`.
    pub dots_seen: u64,
    /// The digest of `seen`. Nodes with equal digests have seen the same versions.
    pub seen_hash: u64,
    /// The durable maximum of the hybrid logical clock.
    pub high_water: Stamp,
    /// The first keys whose records are in quarantine.
    pub quarantined: Vec<Key>,
    /// The first keys with orphaned versions.
    pub orphaned_keys: Vec<Key>,
    /// Why some keys cannot be reached, if no node serves their partitions.
    pub unserved: Vec<String>,
    /// The lasting bad states of all members, as far as this node knows them.
    pub troubles: Vec<Trouble>,
    /// Set while the node runs with other rules than its configuration has.
    pub rule_wait: Option<super::cluster_rules::RuleWait>,
    /// The replication state per peer.
    pub peers: Vec<PeerStatus>,
    /// The versions that no other member is known to have, for each replica with any.
    pub unsent: Vec<(PartitionId, DotSet)>,
    /// All counters since the start, by name.
    pub counters: Vec<(&'static str, u64)>,
}

impl Status {
    /// The number of writes that have not left this node.
    pub fn unsent_count(&self) -> u64 {
        self.unsent.iter().map(|(_, dots)| dots.count()).sum()
    }

    pub(crate) fn add_unsent(&mut self, partition: PartitionId, dots: DotSet) {
        if dots.run_count() > 0 {
            self.unsent.push((partition, dots));
        }
    }
}

/// The node that hands out queues.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct KeeperStatus {
    /// Its id.
    pub id: NodeId,
    /// Why it comes first, for people.
    pub reason: String,
}

/// The result of a sync session.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct SyncReport {
    /// `equal`, `repaired`, or the reason why the session ended early.
    pub ended: &'static str,
    /// Rows that the peer lacked or had in another version.
    pub ahead: u64,
    /// Rows that this node lacked or had in another version.
    pub behind: u64,
    /// The number of entries sent.
    pub sent: u64,
    /// The number of received entries that replaced a local version.
    pub took: u64,
    /// The number of bytes sent and received.
    pub bytes: u64,
    /// The number of messages sent and received.
    pub messages: u32,
}

/// The state of replication with one peer.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct PeerStatus {
    /// The peer.
    pub id: NodeId,
    /// The state of the stream from the peer.
    pub stream: &'static str,
    /// Whether both nodes had seen the same versions at the last message from the peer.
    pub in_step: bool,
    /// The digest of the peer's `seen`, as last received.
    pub seen_hash: Option<u64>,
    /// The number of versions that this node has seen and the peer is not known to have.
    pub lag: u64,
    /// The time for which this node has had the oldest of these versions.
    pub lag_age: Duration,
    /// The number of versions that the peer has seen and this node has not.
    pub behind: u64,
    /// The time in milliseconds for which one of the two nodes has lacked a version of the other.
    pub divergent_ms: u64,
    /// Whether a sync session with the peer is running.
    pub in_session: bool,
    /// The result of the last session, and how many milliseconds ago it ended.
    pub last_session: Option<(u64, SyncReport)>,
    /// The path to the peer, if there is one.
    pub link: Option<LinkStatus>,
}

/// How far one replica is from that of a peer. The fields are those of [`PeerStatus`].
#[derive(Clone, Copy, Debug)]
pub(crate) struct PeerDistance {
    pub lag: u64,
    pub lag_age: Duration,
    pub behind: u64,
    pub in_step: bool,
    pub divergent: Duration,
}

impl PeerStatus {
    /// Adds the replica of a partition.
    pub(crate) fn add(&mut self, distance: PeerDistance) {
        self.lag += distance.lag;
        self.lag_age = self.lag_age.max(distance.lag_age);
        self.behind += distance.behind;
        self.in_step &= distance.in_step;
        self.divergent_ms = self.divergent_ms.max(distance.divergent.as_millis() as u64);
    }
}

/// The path to a peer, and the transfer on it.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct LinkStatus {
    /// The first relay; `None` for a direct link.
    pub via: Option<NodeId>,
    /// The round trip without queues.
    pub round_trip: Option<Duration>,
    /// Bytes per second during the last backlog.
    pub rate: Option<u64>,
    /// The bytes that are queued in both directions.
    pub backlog: u64,
    /// The time for which the backlog has not moved.
    pub stalled: Duration,
}

/// How much of a limit is used.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct LimitUse {
    /// The name of the limit in metrics.
    pub name: &'static str,
    /// The current number.
    pub used: usize,
    /// The maximum.
    pub max: usize,
}
