//! The settings of a node.

use std::time::Duration;

use super::buggify::Buggify;
use crate::model::{
    Address, Bounds, ClusterLevel, MajorityPrefixes, Mode, NextRules, NodeId, Policies, ProtocolRange,
};
pub use crate::protocol::conflict::vote::CollisionRule;
use crate::protocol::link::Linking;
pub use crate::protocol::timing::Timing;

/// Settings that were validated when the configuration was read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Settings {
    /// The node's id.
    pub id: NodeId,
    /// The address for peers.
    pub address: Address,
    /// Addresses of seed nodes. The node's own address is ignored.
    pub seeds: Vec<Address>,
    /// Whether other settings show that the node is meant to have peers, even if it has no seed nodes.
    pub expects_peers: bool,
    /// [`Mode::Normal`] or [`Mode::ReadOnly`].
    pub mode: Mode,
    /// The cluster secret, from which the key of all fingerprints derives. Empty for a cluster without a secret.
    pub cluster_secret: Vec<u8>,
    /// The conflict policies by key prefix. All nodes of a cluster must have the same.
    pub policies: Policies,
    /// The keys whose writes all need a majority.
    pub majority_prefixes: MajorityPrefixes,
    /// Digest of the placement rules; 0 if every node holds every key. Nodes with different rules exchange no data.
    pub placement: u64,
    /// The rules of the configuration, while the node keeps its former ones.
    pub next_rules: Option<Box<NextRules>>,
    /// The label `zone`. The nodes of one zone share their far links.
    pub zone: Option<String>,
    /// Whether the node is the replica of one partition, within the node that holds it.
    pub is_partition: bool,
    /// Whether the node goes by the time of its cluster. Tests and stories turn that off, so that it follows its own clock at once.
    pub compares_clocks: bool,
    /// The highest cluster level to which the node rises.
    pub level_max: ClusterLevel,
    /// Whether the node converts old data although other members were last known to run earlier releases.
    pub converts_old_cluster: bool,
    /// Whether messages go through the link layer.
    pub linking: Linking,
    /// The timers.
    pub timing: Timing,
    /// Maximum accepted lead of a received timestamp over the wall clock.
    pub clock_drift_max: Duration,
    /// The rule for two values of one key with equal timestamps.
    pub collision: CollisionRule,
    /// Age of the versions that a bootstrap receives first. Zero means no order.
    pub bootstrap_window: Duration,
    /// Maximum time for which a node that starts with data fails health checks while it catches up.
    pub ready_wait_max: Duration,
    /// Maximum number of bytes of entries in flight on one stream to this node.
    pub stream_credit: u32,
    /// Maximum sizes of the replication state.
    pub bounds: Bounds,
    /// Rare behaviour for simulations; empty in production.
    pub buggify: Buggify,
}

impl Settings {
    /// Digest of everything that two nodes must have in common to exchange data.
    pub fn data_digest(&self) -> u64 {
        self.policies.digest() ^ self.placement
    }

    /// The digest of the rules that this node is ready to take.
    pub(crate) fn announced_rules(&self) -> Option<u64> {
        self.next_rules.as_ref().filter(|next| next.obstacle.is_none()).map(|next| next.rules.digest())
    }

    /// The range of cluster levels in the member record of a node that has stored `level`. The replica of a partition
    /// never raises a level by itself.
    pub(super) fn levels(&self, level: ClusterLevel) -> ProtocolRange {
        if self.is_partition { ProtocolRange::OF_REPLICA } else { level.up_to(self.level_max) }
    }

    /// Whether an empty node must look for its cluster before it calls a key absent. Otherwise it is a new single node.
    pub(crate) fn may_have_cluster(&self) -> bool {
        !self.is_partition && (self.expects_peers || !self.seeds.is_empty())
    }

    /// Default settings.
    pub fn new(id: NodeId, address: Address, seeds: Vec<Address>) -> Settings {
        Settings {
            id,
            address,
            seeds,
            expects_peers: false,
            mode: Mode::Normal,
            cluster_secret: Vec::new(),
            policies: Policies::default(),
            majority_prefixes: MajorityPrefixes::default(),
            placement: 0,
            next_rules: None,
            zone: None,
            is_partition: false,
            compares_clocks: true,
            level_max: ClusterLevel::LATEST,
            converts_old_cluster: false,
            linking: Linking::Bare,
            timing: Timing::default(),
            clock_drift_max: Duration::from_secs(60),
            collision: CollisionRule::Majority,
            bootstrap_window: Duration::from_secs(720 * 3600),
            ready_wait_max: Duration::from_secs(60),
            stream_credit: 1 << 20,
            bounds: Bounds::default(),
            buggify: Buggify::default(),
        }
    }
}
