//! Requests that replicas are carrying out, and the recipients of the replies.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use xxhash_rust::xxh3::xxh3_64;

use crate::model::{
    Dot, Instant, Key, NodeId, PartitionId, Refusal, Reply, Request, RequestId, UnservedPartition,
};

/// Maximum time to look for a node that serves a partition.
pub(super) const SEARCH_MAX: Duration = Duration::from_secs(3);
/// Maximum time to wait for another node, in addition to what the request itself allows.
pub(super) const FORWARD_PATIENCE: Duration = Duration::from_secs(10);
/// A read goes to the next node after this time without a reply.
pub(super) const READ_PATIENCE: Duration = Duration::from_secs(1);
/// Pause before the next search for a node that serves a partition.
pub(super) const SEARCH_PAUSE: Duration = Duration::from_millis(50);
/// The earliest time of the next attempt. A timer must not be due in the turn that sets it.
pub(super) const AT_ONCE: Duration = Duration::from_millis(1);
/// Maximum number of requests that wait for other nodes.
pub(super) const FORWARDED_MAX: usize = 1 << 16;
/// Versions of an import are sent on in parts of about this many bytes.
pub(super) const IMPORT_BYTES_MAX: usize = 256 << 10;
/// Requests with this bit in their id come from this module, not from the driver.
pub(super) const INTERNAL: u64 = 1 << 63;

/// Recipient of the reply to a request.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum Recipient {
    /// A client of this node.
    Client(RequestId),
    /// A node that has forwarded the request.
    Peer { peer: NodeId, number: u64 },
    /// A request with several parts.
    Combined(u64),
    /// This node, which holds an item back until the replicas of a partition have this write.
    Keeper(PartitionId, Dot),
    /// Nobody.
    Nobody,
}

/// Requests that replicas are carrying out.
#[derive(Debug)]
pub(super) struct Spreading {
    /// The last number that a request was given.
    last: u64,
    /// Requests that replicas on this node carry out, with their partitions and the recipients of the replies.
    pub(super) local: BTreeMap<u64, (PartitionId, Recipient)>,
    pub(super) forwarded: BTreeMap<u64, Forwarded>,
    pub(super) combined: BTreeMap<u64, Combined>,
    /// Forwarded steps and their replies, while they wait for writes.
    pub(super) waits: Vec<WriteWait>,
}

/// A request for another node.
#[derive(Debug)]
pub(super) struct Forwarded {
    /// The partition that decides which nodes can be asked.
    pub(super) partition: PartitionId,
    pub(super) request: Request,
    pub(super) recipient: Recipient,
    /// Its first number, which tells the order of the requests.
    pub(super) arrival: u64,
    /// A node that has the earlier writes of its keys.
    pub(super) prepared: Option<NodeId>,
    /// The node that was asked; `None` while there is none.
    pub(super) asked: Option<NodeId>,
    pub(super) asked_at: Instant,
    /// The boot count that the node had then.
    pub(super) asked_boot: Option<u64>,
    /// Nodes that have refused the request, or did not answer.
    pub(super) tried: BTreeSet<NodeId>,
    /// The last reason for which a node refused the request.
    pub(super) refusal: Option<Refusal>,
    /// The time of the next attempt.
    pub(super) next: Instant,
    pub(super) search_ends: Instant,
    pub(super) ends: Instant,
}

/// Some writes to a partition, which a replica must have.
#[derive(Debug)]
pub(super) struct OwedWrites {
    /// The node of the replica; `None` for this one.
    pub(super) node: Option<NodeId>,
    pub(super) partition: PartitionId,
    /// Any key of the partition.
    pub(super) key: Key,
    pub(super) writes: Vec<Dot>,
}

/// What happens after a wait for writes.
#[derive(Debug)]
pub(super) enum Continuation {
    /// Atomic steps go to this node.
    Send(NodeId, Box<Forwarded>),
    Answer(Recipient, Reply),
}

/// A wait of [atomic steps](super::own_writes).
#[derive(Debug)]
pub(super) struct WriteWait {
    /// By the number of the question about them.
    pub(super) owed: BTreeMap<u64, OwedWrites>,
    pub(super) then: Continuation,
    pub(super) pause: Duration,
    /// The time of the next questions.
    pub(super) next: Instant,
    pub(super) ends: Instant,
}

impl Spreading {
    /// Starts the numbers of requests at a random place. Other nodes may still reply to an earlier process of this node, and
    /// a reply names its request only by this number. A stored counter would not do, because a restored disk repeats it.
    pub(super) fn new(seed: &[u8; 32]) -> Spreading {
        // 62 bits leave room for 2^62 requests below `INTERNAL`.
        let last = xxh3_64(seed) >> 2;
        let (local, forwarded, combined, waits) = Default::default();
        Spreading { last, local, forwarded, combined, waits }
    }

    pub(super) fn next_wakeup(&self) -> Option<Instant> {
        let forwarded = self.forwarded.values().map(|forwarded| forwarded.next);
        let forwarded = forwarded.chain(self.waits.iter().map(|wait| wait.next));
        forwarded.chain(self.combined.values().filter_map(|combined| combined.next)).min()
    }

    pub(super) fn number(&mut self) -> u64 {
        self.last += 1;
        self.last
    }
}

/// A request that consists of several parts.
#[derive(Debug)]
pub(super) struct Combined {
    pub(super) request: Request,
    pub(super) recipient: Recipient,
    /// The number of parts without a reply.
    pub(super) waiting: usize,
    pub(super) replies: Vec<Reply>,
    /// The time of the next attempt after a part has failed.
    pub(super) next: Option<Instant>,
    pub(super) ends: Instant,
    /// Nodes that did not answer.
    pub(super) silent: BTreeSet<NodeId>,
    /// Partitions that the request leaves out.
    pub(super) unserved: Vec<UnservedPartition>,
}
