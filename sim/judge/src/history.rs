//! The input of the judge: what the clients and the operator of one cluster have done and seen.
//!
//! All times are true times since the beginning of the run. Nodes are numbered from 0.

use std::time::Duration;

use bytes::Bytes;
use serde::{Deserialize, Serialize};

/// One run of a cluster.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct History {
    /// The configuration that all nodes share.
    pub settings: Settings,
    /// The requests of clients, in any order.
    pub operations: Vec<Operation>,
    /// Faults and the steps of operators, in the order of their times.
    pub events: Vec<(Duration, Event)>,
}

/// The configuration that all nodes share.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Settings {
    /// The names of all nodes that may start.
    pub nodes: Vec<String>,
    /// Prefixes with their policies. The longest one counts, and other keys have [`Policy::Lww`].
    pub policies: Vec<(Bytes, Policy)>,
    /// The prefixes of caches, with their limits in bytes.
    pub caches: Vec<(Bytes, u64)>,
    /// Whether `collision` is `oldest`.
    pub decides_by_age: bool,
    /// `max_clock_drift`
    pub clock_drift_max: Duration,
    /// `tombstone_grace`
    pub tombstone_grace: Duration,
    /// Whether the cluster is old enough, or its bounds small enough, to have lost evidence of deletes.
    pub may_lack_evidence: bool,
    /// Whether its deletes leave no evidence at all, like those from below cluster level 3.
    pub has_old_deletes: bool,
    /// Whether all nodes are servers that compare their clocks, with equal votes and without drift.
    pub keep_one_time: bool,
    /// Whether [`Event::Clock`] tells the clocks of machines, although their nodes may go by the time of any other.
    pub hides_corrections: bool,
    /// Whether it may be at cluster level 10, where equal values of several authors split their votes.
    pub may_split_votes: bool,
    /// Whether all nodes are near each other, and of a release that runs conditions at a keeper.
    pub share_a_keeper: bool,
    /// The prefixes whose writes all need a majority, on all nodes.
    pub majority_prefixes: Vec<Bytes>,
    /// The time in which two nodes are in step again after a start, a cut or a disturbance.
    pub recovery_time: Duration,
    /// The time in which a write then reaches the other node.
    pub delivery_time: Duration,
}

/// The conflict policy of a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Policy {
    /// `lww`
    Lww,
    /// `siblings`
    Siblings,
    /// `counter`
    Counter,
    /// `history`
    History(Strategy),
}

/// The view of a forked history.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Strategy {
    /// `prefer-network`
    PreferNetwork,
    /// `prefer-local`
    PreferLocal,
    /// `local-over-network`
    LocalOverNetwork,
    /// `network-over-local`
    NetworkOverLocal,
    /// `fail`
    Fail,
}

/// A request with its answer.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Operation {
    /// The node that the client asked.
    pub node: usize,
    /// When the client sent the request.
    pub began: Duration,
    /// When the client got the answer, or gave up.
    pub ended: Duration,
    /// The request and the answer.
    pub action: Action,
}

/// A request with its answer. Refused writes and failed reads tell nothing, and are left out.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum Action {
    /// A write of one key.
    Write {
        /// The key.
        key: Bytes,
        /// The change.
        change: Change,
        /// The siblings that it replaces.
        context: Context,
        /// The answer.
        outcome: Outcome,
    },
    /// One write of a request with conditions, which a keeper may have run.
    Conditional {
        /// The key.
        key: Bytes,
        /// The change.
        change: Change,
        /// Whether the key had to be absent.
        creates: bool,
        /// The answer.
        outcome: Outcome,
    },
    /// The id that a script has got for a job from the counter in this key.
    Numbered(Bytes, Bytes),
    /// The sum that the increment in the preceding operation has returned.
    Sum(Bytes, Bytes),
    /// A read of one key.
    Read {
        /// The key.
        key: Bytes,
        /// Whether it had `read=majority`.
        is_majority: bool,
        /// The answer.
        found: Found,
    },
    /// A complete listing.
    List {
        /// The beginning of the keys.
        prefix: Bytes,
        /// Each listed key with its values, or `None` if it was named as corrupt.
        found: Vec<(Bytes, Option<Vec<Bytes>>)>,
    },
    /// A delete of all keys with a prefix.
    Purge {
        /// The beginning of the keys.
        prefix: Bytes,
        /// Whether it has succeeded. Otherwise it may have deleted some keys.
        is_done: bool,
    },
    /// The commands of one Redis connection.
    Redis {
        /// Each command with its arguments.
        commands: Vec<Vec<Bytes>>,
        /// The replies that have arrived.
        replies: Vec<Reply>,
        /// Whether a script has called them.
        is_script: bool,
    },
    /// The node may have evicted this key.
    Evict(Bytes),
    /// The node has refused a write as `disk-full`.
    DiskFull {
        /// The size of the value.
        bytes: u64,
        /// The size of the disk.
        capacity: u64,
    },
}

/// The effect of a write.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Change {
    /// A whole value. Its lifetime is [`Lifetime::Forever`] without a `ttl`.
    Put(Bytes, Lifetime),
    /// Bytes from an offset on.
    Patch(usize, Bytes),
    /// A delete.
    Delete,
    /// An increment.
    Add(i64, Lifetime),
    /// A change of the deadline of a key that had a value.
    Expire(Lifetime),
}

/// The deadline after a write.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Lifetime {
    /// There is none.
    Forever,
    /// It is this far ahead.
    For(Duration),
    /// It stays.
    Keep,
}

/// The siblings that a write replaces.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Context {
    /// None of them.
    None,
    /// Those that the read with this position in [`History::operations`] has returned.
    Read(usize),
    /// All that its node has.
    Held,
    /// Its node still had the policy `lww` or `counter` for the key, so its timestamp decides.
    FormerPolicy,
}

/// The answer to a write.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Outcome {
    /// It was acknowledged.
    Stored {
        /// Its timestamp, if the answer has one.
        stamp: Option<Stamp>,
        /// The number of nodes that are known to have it.
        copies: usize,
        /// Whether it had `ack=majority`.
        is_majority: bool,
    },
    /// Too few nodes have confirmed it in time.
    TimedOut(Option<Stamp>),
    /// There was no answer, or an error that leaves open whether it was stored.
    Unknown,
}

/// A timestamp: milliseconds since 1970, and a counter.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Stamp(pub u64, pub u16);

/// The answer to a read.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Found {
    /// The values: none for an absent key, and several for siblings.
    Values(Vec<Bytes>),
    /// A fork under the strategy `fail`.
    Fork,
}

/// The reply to a Redis command.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Reply {
    /// A status, a string or a decimal number.
    Text(Bytes),
    /// An integer.
    Integer(i64),
    /// No value.
    Null,
    /// An array, a set, or the keys and values of a map.
    Items(Vec<Reply>),
    /// An error.
    Error(String),
}

/// A fault, the step of an operator, or something that a node tells its operator.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Event {
    /// The process of a node has started.
    Started(usize),
    /// From now on, the clock of a node and its time are ahead of the true time by so many milliseconds.
    ClockErrors {
        /// The node.
        node: usize,
        /// The error of the machine's clock.
        clock: i64,
        /// The error of the time by which the node goes.
        time: i64,
    },
    /// The process of a node has ended.
    Stopped(usize),
    /// A node has left the cluster.
    Left {
        /// The node.
        node: usize,
        /// Whether it has waited until others had its data.
        has_handed_over: bool,
    },
    /// A node is a cluster of its own: it has an empty disk and no seed nodes, or all its members have left.
    Founded(usize),
    /// The process that has just started has an empty disk.
    BeganEmpty {
        /// The node.
        node: usize,
        /// The time after which it founds a cluster if it meets none; `None` if it is not among its own seed nodes.
        listens_for: Option<Duration>,
    },
    /// A node has logged the end of its first copy, or its entry into the quorum.
    HasAllData(usize),
    /// The first node has logged the second one as a new member.
    Met(usize, usize),
    /// A node has logged that it compares its versions with a peer, which has collected without it.
    Resyncs(usize),
    /// A member has removed this node.
    Removed(usize),
    /// The disk of a node was saved.
    BackedUp(usize),
    /// A node has got another disk.
    DiskReplaced(usize, NewDisk),
    /// A record of this key was damaged at this node.
    Corrupted(usize, Bytes),
    /// From now on, exactly these links are cut, each from one node to another.
    Cuts(Vec<(usize, usize)>),
    /// Whether anything but cuts may delay writes from now on: lost messages, a backlog, a pause, a slow or full disk.
    Disturbed(bool),
    /// The wall clock of a node shows these milliseconds. Between two such events, it does not go back.
    Clock(usize, u64),
    /// From now on, a placement rule may apply to this prefix.
    Placed {
        /// The beginning of the keys.
        prefix: Bytes,
        /// The number of its partitions. Nodes with different numbers exchange no data.
        partitions: u16,
        /// Whether the rule still gives each node a replica.
        is_everywhere: bool,
    },
    /// A client has begun to import an export of this cluster at a node.
    Imported(usize),
    /// A node has logged `kept-without-evidence` for this key, or for more keys than it names.
    KeptWithoutEvidence(usize, Option<Bytes>),
    /// All faults are long over, and these nodes are the members. Later reads are *final*.
    Settled(Vec<usize>),
}

/// The content of a new disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum NewDisk {
    /// Nothing.
    Empty,
    /// The last backup of the node.
    Backup,
    /// A copy of the disk of this node.
    CloneOf(usize),
}

impl Settings {
    pub(crate) fn needs_majority(&self, key: &[u8]) -> bool {
        self.majority_prefixes.iter().any(|prefix| key.starts_with(prefix))
    }
}
