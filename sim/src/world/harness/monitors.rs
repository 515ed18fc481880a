//! Figures and facts that the harness gathers during a run, by topic.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use reknit::internals::model::{Condition, DotSet, Key, NodeId, PartitionId, Retired, WallTime};
use reknit::internals::protocol::wire::codec::Assembler;

use crate::check::membership::{MembershipClaims, MembershipViews, StoredMembers};
use crate::links::FrameCopy;
use crate::referee::sightings::Sightings;
use crate::world::requests::ExpectedReply;

/// Counts of messages and frames.
#[derive(Debug, Default)]
pub struct Traffic {
    pub messages: u64,
    pub frames: u64,
    pub frame_bytes: u64,
    pub data_frames: u64,
    /// Pull streams requested since the replicas were in sync.
    pub pulls: u64,
    /// Time of the last handshake message between two nodes. The smaller number is first, the replica last.
    pub handshakes: BTreeMap<(usize, usize, PartitionId), Duration>,
    /// By node and replica, the retired origins in its last handshake.
    retired: BTreeMap<(usize, PartitionId), Retired>,
    /// Time at which a replica last retired origins.
    pub retired_at: Duration,
    /// Time by which all replicas of partitions have given up those on a replaced disk.
    pub lost_replicas_until: Duration,
}

impl Traffic {
    /// Notes the retired origins in a handshake. A retirement has no log event.
    pub fn note_retired(&mut self, at: Duration, node: usize, replica: PartitionId, retired: Retired) {
        if self.retired.insert((node, replica), retired).is_some_and(|before| before < retired) {
            self.retired_at = at;
        }
    }
}

/// Facts about the nodes' views of each other.
#[derive(Debug, Default)]
pub struct MembershipMonitor {
    pub claims: MembershipClaims,
    pub views: MembershipViews,
    /// Member tables read by the current inspection.
    pub tables: BTreeMap<NodeId, StoredMembers>,
    /// Time since which all nodes can reach each other. `None` until the faults are over.
    pub calm_since: Option<Duration>,
}

/// Facts about cluster levels, by the numbers of the nodes.
#[derive(Debug, Default)]
pub struct LevelMonitor {
    /// The highest level that each node has ever supported.
    pub supported: BTreeMap<usize, u16>,
    /// Nodes whose last start was that of an earlier release.
    pub held: BTreeSet<usize>,
    /// The level to which the present disk of a node has risen.
    pub raised: BTreeMap<usize, u16>,
    /// The highest level that any node has reached.
    pub highest: u16,
    /// Nodes that any other has ever removed from its members.
    pub departed: BTreeSet<usize>,
    /// Each node with each member that it has added to its table.
    pub known: BTreeSet<(usize, usize)>,
}

/// Facts about garbage collection.
#[derive(Debug, Default)]
pub struct CollectionMonitor {
    /// Time of the last log event about a collection.
    pub last: Duration,
    /// Time by which all deletes and expired versions must be collected.
    pub completed_by: Duration,
    /// Whether a disk had garbage, or a value that soon expires, at the end of the quiet phase.
    pub(super) had_garbage: bool,
    /// Whether any replica has begun a resync.
    pub(super) has_resynced: bool,
    /// Whether the operator has removed the members for which a resync waited.
    pub(super) has_freed_resyncs: bool,
    /// All dots that any node has collected.
    collected: DotSet,
    /// The latest retirement of any node. `collected` lacks it if it held all dots of these origins already.
    retired: Retired,
    /// By node and member, when the member last entered the node's table. `None` if the node has removed it.
    pub gone: BTreeMap<(usize, usize), Option<Duration>>,
    /// By node and member, when the node first logged an event about the member.
    pub met: BTreeMap<(usize, usize), Duration>,
    /// A garbage collection that has not been judged yet, because the world must first read all disks.
    pub new: Option<NewCollection>,
    /// The time of that collection. A node without reachable peers shows its dots only when it meets one.
    pub(super) new_at: Duration,
    /// By node, the time of its first garbage collection since its last handshake.
    pub(super) unshown: BTreeMap<usize, Duration>,
}

impl CollectionMonitor {
    /// Adds the dots that a node has collected. Returns those that no node had collected before.
    ///
    /// Each retirement is returned once, when it first appears. It cannot be judged later, because a removed member may
    /// return with further dots of these origins.
    pub fn add(&mut self, collected: &DotSet) -> DotSet {
        let unknown = collected.minus(&self.collected);
        self.collected.union(&unknown);
        let mut new = DotSet::default();
        if self.retired < collected.retired() {
            self.retired = collected.retired();
            new.adopt(self.retired);
        }
        unknown.iter().for_each(|(origin, first, last)| new.insert_run(origin, first, last));
        new
    }

    /// Whether nodes have collected all these dots.
    pub fn includes(&self, collected: &DotSet) -> bool {
        collected.retired() <= self.retired && collected.minus(&self.collected).iter().next().is_none()
    }
}

/// Facts about all partitions.
#[derive(Debug, Default)]
pub struct PartitionMonitors {
    pub each: BTreeMap<PartitionId, PartitionMonitor>,
    /// Whether the last turn dropped a replica.
    pub has_dropped: bool,
    /// Whether the node of the last turn may garbage-collect versions that no message or reply has shown.
    pub(super) may_have_unsent: bool,
    /// The dots that the last turn showed as collected for the first time.
    pub collected: Vec<PartitionCollection>,
    /// The earliest time at which the operator removes members again.
    pub next_removal: Duration,
}

/// A garbage collection in a partition.
#[derive(Debug)]
pub struct PartitionCollection {
    pub partition: PartitionId,
    pub dots: DotSet,
    /// The time of the collection. A replica without peers shows its dots only when it meets one.
    pub at: Duration,
}

/// Facts about one partition.
#[derive(Debug, Default)]
pub struct PartitionMonitor {
    pub claims: MembershipClaims,
    pub collections: CollectionMonitor,
    /// Number of replicas that began to serve without the data of another one.
    pub founders: usize,
    /// Nodes whose replica was ever removed from the members by another one.
    pub forgotten: BTreeSet<usize>,
    /// By node, the time at which it last created an empty replica.
    pub created: BTreeMap<usize, Duration>,
    /// By node, the time of its first garbage collection since its last handshake.
    pub unshown: BTreeMap<usize, Duration>,
    /// Nodes whose replica has sent a handshake.
    pub shown: BTreeSet<usize>,
}

impl PartitionMonitors {
    /// The disk of a node was replaced.
    pub fn disk_replaced(&mut self, node: usize) {
        for monitor in self.each.values_mut() {
            monitor.claims.forget(node);
            // The replica on the new disk may have inherited collected dots from a split.
            monitor.shown.remove(&node);
        }
    }

    /// A node restarts from its own disk.
    pub fn restarted(&mut self, node: usize, name: &str) {
        self.each.values_mut().for_each(|monitor| monitor.claims.restarted(node, name));
    }
}

/// A garbage collection of dots that no node had collected before.
#[derive(Clone, Debug)]
pub struct NewCollection {
    /// The node that collected them.
    pub node: usize,
    /// The collected dots.
    pub dots: DotSet,
}

/// The result of sending a frame: the receiver, and the copies that will arrive.
#[derive(Clone, Debug)]
pub struct Transmission {
    /// The receiving node.
    pub to: usize,
    /// The copies that will arrive, at most two.
    pub arrivals: [Option<FrameCopy>; 2],
}

/// The simulated clients.
#[derive(Debug, Default)]
pub struct Clients {
    /// Requests without a reply, by id.
    pub pending: BTreeMap<u64, PendingRequest>,
    /// For each key, the condition that names the siblings or the branches that its last read found.
    pub contexts: BTreeMap<Vec<u8>, Condition>,
    /// Number of requests so far; also the id of the last one.
    pub requests: u64,
    /// Number of requests to nodes that were off.
    pub unreachable: u64,
}

/// A request that waits for its reply.
#[derive(Clone, Debug)]
pub struct PendingRequest {
    pub node: usize,
    pub key: Option<Key>,
    pub is_read: bool,
    pub expected: ExpectedReply,
    /// The node that the request removes from the cluster.
    pub removes: Option<usize>,
    /// The latest time that the node's wall clock has shown since the request.
    pub wall: WallTime,
}

/// Collects details for trace observers, such as the keys in each message.
#[derive(Debug)]
pub struct DetailMonitor {
    /// Reassembles the messages of each link, by sender and receiver.
    pub assemblers: BTreeMap<(usize, usize), Assembler>,
    /// For each node, the earliest time at which its records are shown again.
    pub next_dump: Vec<Duration>,
    /// By node.
    pub(crate) sightings: Vec<Sightings>,
}

impl DetailMonitor {
    pub fn new(nodes: usize) -> DetailMonitor {
        let sightings = (0..nodes).map(|_| Sightings::default()).collect();
        DetailMonitor { assemblers: BTreeMap::new(), next_dump: vec![Duration::ZERO; nodes], sightings }
    }
}

#[cfg(test)]
#[path = "monitors_tests.rs"]
mod tests;
