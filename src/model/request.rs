//! Requests of clients and the replies of a node, independent of HTTP.

use std::borrow::Cow;
use std::ops::Bound;
use std::time::Duration;

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use super::amount::Amount;
use super::dot::Dot;
use super::dots::DotSet;
use super::keeper::{KeeperReply, KeeperRequest};
use super::key::Key;
pub use super::lifetime::Lifetime;
use super::member::{Address, Mode, NodeId};
use super::member_placement::ReplicaState;
use super::notice::Notice;
use super::offer::{OfferTable, RedisOffer};
use super::placement::PartitionId;
use super::procedure::Procedure;
use super::sent_duration;
use super::steps::{AtomicStep, StepCondition, StepOutcome};
use super::time::{Instant, Stamp};
use super::timing::Timing;
use super::version::{Entry, Version, VersionId};

// These are also the old paths of the types.
#[doc(hidden)]
pub use super::status::{MemberView, Status, SyncReport};

pub use reknit_actor::RequestId;

/// The number of nodes that must hold a write durably before it is acknowledged.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub enum Ack {
    /// The node that serves the write.
    #[default]
    Local,
    /// This many nodes, including the one that serves the write.
    Nodes(u16),
    /// More than half of the members that are alive, suspect or down.
    Majority,
}

/// A condition for a write (`If-Match`, `If-None-Match`). The serving node checks it.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub enum Condition {
    /// No condition.
    #[default]
    None,
    /// The key has a live value.
    Exists,
    /// The key has no live value.
    Absent,
    /// The current tag of the key is one of these. A tag is the uuid of a version, or names a set of
    /// siblings.
    Matches(Vec<uuid::Uuid>),
    /// The current tag of the key is none of these.
    Differs(Vec<uuid::Uuid>),
    /// No condition. Under the policy `siblings`, the write replaces exactly the versions in this token.
    Saw(Token),
}

impl From<StepCondition> for Condition {
    fn from(condition: StepCondition) -> Condition {
        match condition {
            StepCondition::None => Condition::None,
            StepCondition::Absent => Condition::Absent,
            StepCondition::Matches(tag) => Condition::Matches(vec![tag]),
            StepCondition::Differs(tag) => Condition::Differs(vec![tag]),
        }
    }
}

/// The causal context of a read. The client returns it with its next write to the key.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Token {
    /// The dots of all versions that the node held, and of all versions that these had replaced.
    pub context: DotSet,
    /// The latest timestamp of the row.
    pub stamp: Stamp,
}

/// The hash of a cursor that a node keeps for a client.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct CursorId(pub [u8; 16]);

impl CursorId {
    /// The id of an encoded cursor.
    pub fn of(cursor: &[u8]) -> CursorId {
        CursorId(*blake3::hash(cursor).as_bytes().first_chunk().expect("a hash has 32 bytes"))
    }
}

/// A request from a client or an operator. Nodes forward requests about keys that they do not hold, but never those of an
/// operator.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Request {
    /// Writes a value.
    Put {
        /// The key to write.
        key: Key,
        /// The bytes to store.
        value: Bytes,
        /// The media type of the bytes.
        content_type: String,
        /// Lifetime of the value, counted from the timestamp of the write.
        #[serde(default, deserialize_with = "sent_duration::optional")]
        ttl: Option<Duration>,
        /// The write happens only if this condition holds.
        condition: Condition,
        /// The required durability.
        ack: Ack,
        /// Maximum time to wait for `ack`.
        #[serde(deserialize_with = "sent_duration::plain")]
        timeout: Duration,
    },
    /// Writes bytes from an offset on. Only for keys of the policy `history`.
    Patch {
        /// The key to write.
        key: Key,
        /// The offset in bytes.
        offset: u64,
        /// The bytes to store.
        value: Bytes,
        /// The media type, if the key has no value yet.
        content_type: String,
        /// The write happens only if this condition holds.
        condition: Condition,
        /// The required durability.
        ack: Ack,
        /// Maximum time to wait for `ack`.
        #[serde(deserialize_with = "sent_duration::plain")]
        timeout: Duration,
    },
    /// Adds an integer to a key.
    Add {
        /// The key of the counter.
        key: Key,
        /// The number to add.
        delta: i64,
        /// When the counter expires.
        lifetime: Lifetime,
        /// The counter changes only if this condition holds.
        condition: Condition,
    },
    /// Deletes a key by writing a tombstone.
    Delete {
        /// The key to delete.
        key: Key,
        /// The delete happens only if this condition holds.
        condition: Condition,
        /// The required durability.
        ack: Ack,
        /// Maximum time to wait for `ack`.
        #[serde(deserialize_with = "sent_duration::plain")]
        timeout: Duration,
    },
    /// Reads one key in a turn of the node. The API usually reads from durable snapshots instead.
    Get {
        /// The key to read.
        key: Key,
    },
    /// Reads a key from several nodes, returns the winner, and repairs stale copies.
    Read {
        /// The key to read.
        key: Key,
        /// The number of nodes that must answer, including this one.
        asked: Ack,
        /// Maximum time to wait for their answers.
        #[serde(deserialize_with = "sent_duration::plain")]
        timeout: Duration,
    },
    /// Returns how this node decided between versions of a key.
    Explain {
        /// The key.
        key: Key,
    },
    /// Merges versions as if a peer had sent them.
    Import {
        /// The versions with their keys.
        entries: Vec<Entry>,
    },
    /// Reads records in key order, from all nodes that hold them.
    List {
        /// The partitions to read; empty for all that can contain such keys.
        partitions: Vec<PartitionId>,
        /// The records to read.
        query: RecordQuery,
        /// Whether to leave out partitions that no reachable node serves.
        #[serde(skip)]
        is_partial: bool,
    },
    /// Reads the changes of some partitions after a client's cursors.
    Changes {
        /// The partitions, each with the encoded cursor of the client. An empty cursor stands for the beginning.
        after: Vec<(PartitionId, Bytes)>,
        /// Maximum number of keys; 0 to get a cursor for later changes only.
        keys_max: u32,
        /// Maximum size of the changes, unless the first one alone is larger.
        bytes_max: u32,
        /// Whether to leave out partitions that no reachable node serves.
        #[serde(skip)]
        is_partial: bool,
    },
    /// Counts the keys with a value, on all nodes that hold them. Expired values count until they are removed.
    Count {
        /// The partitions; empty for all.
        partitions: Vec<PartitionId>,
    },
    /// Carries out all steps on one node, or none.
    Atomic {
        /// The steps.
        steps: Vec<AtomicStep>,
    },
    /// Returns a cursor that a node keeps.
    Cursor {
        /// The node.
        keeper: NodeId,
        /// The cursor.
        id: CursorId,
    },
    /// Adds a decimal number to a key of the policy `lww`.
    AddDecimal {
        /// The key.
        key: Key,
        /// The number to add.
        delta: Amount,
        /// When the key expires.
        lifetime: Lifetime,
        /// The key changes only if this condition holds.
        condition: Condition,
    },
    /// Changes the deadline of a key that has a value, and returns that value.
    Expire {
        /// The key.
        key: Key,
        /// When the key expires.
        lifetime: Lifetime,
        /// The deadline changes only if this condition holds.
        condition: Condition,
    },
    /// Counts the reachable replicas that have some writes, and all earlier ones of their origins. The reply is the lowest
    /// count of any partition.
    CountCopies {
        /// The writes, in the order of their partitions.
        writes: Vec<(PartitionId, Dot)>,
    },
    /// Like [`Request::List`], but may leave out keys without a value.
    ListLive {
        /// As for [`Request::List`].
        partitions: Vec<PartitionId>,
        /// The records to read.
        query: RecordQuery,
        /// The hybrid time against which deadlines are checked.
        millis: u64,
        /// If not, large values may be empty.
        has_values: bool,
    },
    /// Counts the keys with a value in a range. It is refused if it would have to read many rows.
    CountLive {
        /// As for [`Request::Count`].
        partitions: Vec<PartitionId>,
        /// The first key, and the key before which the range ends.
        range: (Bytes, Option<Bytes>),
        /// The hybrid time against which deadlines are checked.
        millis: u64,
    },
    /// Like [`Request::Get`], for a replica that has these writes, and all earlier ones of their origins.
    GetAfter {
        /// The key to read.
        key: Key,
        /// Writes to the partition of the key.
        writes: Vec<Dot>,
    },
    /// Reads the next versions of a history in dot order, among them the old edits that [`Request::List`] leaves out. The reply has one
    /// record. Below cluster level 11, it has none, because a listing has all edits there.
    HistoryPiece {
        /// The key.
        key: Key,
        /// The piece begins after this dot.
        after: Option<Dot>,
        /// If not, the piece has only old edits, and their values may be empty.
        has_values: bool,
    },
    // A variant that travels between nodes must stand above the skipped ones: only the encoder counts these.
    /// Keeps a cursor of changes that is too long for its client.
    #[serde(skip)]
    KeepCursor {
        /// The encoded cursor.
        cursor: Bytes,
        /// The client's previous cursor, which is dropped before others.
        replaces: Option<CursorId>,
    },
    /// Returns the member table.
    #[serde(skip)]
    Members,
    /// Returns the state of the node.
    #[serde(skip)]
    Status,
    /// Joins the cluster of the node at this address.
    #[serde(skip)]
    Join {
        /// The address of any member.
        address: Address,
    },
    /// Leaves the cluster and stops, once another member has all data of this node.
    #[serde(skip)]
    Leave {
        /// Leave even if no other member is known to have the data.
        force: bool,
    },
    /// Cancels the departure of this node.
    #[serde(skip)]
    Stay,
    /// Revokes the certificates of a node, and forgets it unless it has the last copy of some keys.
    #[serde(skip)]
    Revoke {
        /// The node.
        id: NodeId,
        /// Certificates that were issued later stay valid.
        until: super::time::WallTime,
        /// Revoke them even if no such member is known.
        force: bool,
    },
    /// Forgets a member that will not return.
    #[serde(skip)]
    Remove {
        /// The member to forget.
        id: NodeId,
        /// Forget the member even if it seems to be alive, or has the last copy of some keys.
        force: bool,
    },
    /// Refuses new writes. This is the first step of a graceful stop.
    #[serde(skip)]
    Drain,
    /// Sets the mode to [`Mode::Normal`] or [`Mode::ReadOnly`] until the next start.
    #[serde(skip)]
    SetMode {
        /// The new mode.
        mode: Mode,
    },
    /// Replaces the timers. Running operations keep their old deadlines.
    #[serde(skip)]
    Retime {
        /// The new timers.
        timing: Box<Timing>,
    },
    /// Replaces the secret from which the key of all fingerprints derives. Counts all rows again.
    #[serde(skip)]
    Rekey {
        /// The new secret.
        secret: Vec<u8>,
    },
    /// Compares this node with a peer now and repairs the differences.
    #[serde(skip)]
    Sync {
        /// The peer.
        peer: NodeId,
        /// Limits the comparison to keys with this prefix.
        prefix: Bytes,
        /// Only counts the differences.
        dry_run: bool,
    },
    /// Returns the state of each partition.
    #[serde(skip)]
    Partitions {
        /// Shows the owners as if this member had left.
        without: Option<NodeId>,
    },
    /// Returns what needs attention about the copies and moves of partitions.
    #[serde(skip)]
    PlacementProblems,
    /// Runs a procedure, and carries out the request that it plans. The reply is that of this request, or [`Reply::Done`].
    #[serde(skip)]
    Procedure(Procedure<Request>),
    /// Sends notices to all other members. The reply counts those that are reachable.
    #[serde(skip)]
    Broadcast(Vec<Notice>),
    /// Waits for the next notices of other members.
    #[serde(skip)]
    Listen,
    /// Counts the reachable members that have the writes of this process.
    #[serde(skip)]
    Copies {
        /// The last write of interest; `None` for the latest one.
        through: Option<Dot>,
    },
    /// Returns the last writes to each partition that this process has made or forwarded.
    #[serde(skip)]
    RecentWrites {
        /// Earlier writes may be left out.
        since: Instant,
    },
    /// Waits until a partition whose changes this node has read may have further ones. The reply counts as the next `known`.
    #[serde(skip)]
    AwaitChanges {
        /// The number in the last reply.
        known: u64,
    },
    /// Tells the other members this node's offer to Sentinel clients, and returns theirs.
    #[serde(skip)]
    Offer(Option<Box<RedisOffer>>),
    /// Calls another node, or serves its calls.
    #[serde(skip)]
    Keeper(KeeperRequest),
    /// Like [`Request::Copies`], but the reply waits a short time for confirmations.
    #[serde(skip)]
    AwaitCopies {
        /// The last write of interest; `None` for the latest one.
        through: Option<Dot>,
        /// The number of other members that ends the wait.
        wanted: usize,
        /// The longest wait. The node may answer sooner.
        patience: Duration,
    },
    /// Like [`Request::AwaitCopies`], at the replica that has made the latest write, of whichever partition.
    #[serde(skip)]
    AwaitLastWrite {
        /// The number of other replicas that ends the wait.
        wanted: usize,
        /// The longest wait. The node may answer sooner.
        patience: Duration,
    },
    /// A node has answered at one of the seed addresses. It may be the node itself.
    #[serde(skip)]
    SeedFound {
        /// The address as it stands in the configuration.
        seed: Address,
        /// The node that has answered.
        id: NodeId,
    },
    /// Tells the node when its certificate was issued.
    #[serde(skip)]
    SetCertified {
        /// That time.
        issued: super::time::WallTime,
    },
    /// Tells the node the number of repairs in a row of its store, until the operator has checked the disk. Then it is 0.
    #[serde(skip)]
    SetRepairs {
        /// That number.
        count: u8,
    },
}

/// A range of records in key order.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct RecordQuery {
    /// The first key.
    pub from: Bound<Bytes>,
    /// The last key.
    pub to: Bound<Bytes>,
    /// Maximum number of records. A reply can have fewer, but has at least one if there is one.
    pub limit: u32,
    /// Whether to begin at the last key.
    pub reverse: bool,
}

/// A partition that no reachable node serves.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct UnservedPartition {
    /// The partition.
    pub id: PartitionId,
    /// The reason, for example that the node with the data is down.
    pub reason: String,
}

/// A key with its versions.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct KeyRecord {
    /// The key.
    pub key: Key,
    /// The versions in dot order; `None` if the record is corrupt.
    pub versions: Option<Vec<Version>>,
}

/// Changes of one partition.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct PartitionChanges {
    /// The partition.
    pub partition: PartitionId,
    /// The encoded cursor after these changes; `None` if the node has not seen everything that the client may know.
    pub cursor: Option<Bytes>,
    /// The changed keys with their current versions.
    pub changes: Vec<KeyRecord>,
    /// Whether nothing is left. Without a cursor: whether the client has to start over, however long it waits.
    pub is_whole: bool,
}

/// The state of a partition, as one node sees it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct PartitionView {
    /// The partition.
    pub id: PartitionId,
    /// The prefix of the keys in it.
    pub prefix: Vec<u8>,
    /// The members that should hold it, best score first.
    pub owners: Vec<NodeId>,
    /// The members that hold it, with the state of their replica.
    pub replicas: Vec<(NodeId, ReplicaState)>,
    /// Number of keys on this node, if it holds the partition.
    pub keys: Option<u64>,
    /// The reason why this node's replica cannot serve or be dropped yet.
    pub waits_for: Option<String>,
}

/// A decision between two versions of a key.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Decision {
    /// The version that stayed, without its value.
    pub winner: Version,
    /// The version that was replaced, without its value.
    pub loser: Version,
    /// The rule that decided: the first difference in the order of versions.
    pub rule: Cow<'static, str>,
}

/// The result of an import.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Imported {
    /// Versions that are now current.
    pub taken: u64,
    /// Versions that were beaten by others.
    pub beaten: u64,
    /// Versions that this node had already seen. An import does not restore replaced or deleted ones.
    pub known: u64,
    /// Rejected versions: invalid ones, and ones with a sequence number that a running node may still use.
    pub malformed: u64,
}

/// The reply to a request. Each request gets exactly one.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Reply {
    /// The write is durable on enough nodes.
    Written {
        /// The version that was written.
        id: VersionId,
        /// The number of nodes that are known to hold the write durably.
        acked: u16,
    },
    /// The live value of the key, or `None`. After an increment, the new value of the counter.
    Value(Option<Version>),
    /// The live values of a key under the policy `siblings`.
    Siblings {
        /// The values as the clients wrote them, in dot order.
        live: Vec<Version>,
        /// The context for the client's next write.
        token: Token,
    },
    /// The result of an import.
    Imported(Imported),
    /// The remembered decisions about a key, latest first.
    Explained(Vec<Decision>),
    /// The request was carried out and returns no data.
    Done,
    /// The request was refused, or only partly carried out.
    Refused(Refusal),
    /// The records of a [`Request::List`], in the order of the request.
    Records {
        /// The records.
        records: Vec<KeyRecord>,
        /// Whether no other record is in the range.
        is_complete: bool,
        /// The partitions that were left out.
        #[serde(skip)]
        unserved: Vec<UnservedPartition>,
    },
    /// The changes of each requested partition.
    Changes(Vec<PartitionChanges>),
    /// The result of a [`Request::Count`].
    Count(u64),
    /// The outcome of each atomic step.
    Applied(Vec<StepOutcome>),
    /// One of the atomic steps was refused, so none was carried out.
    StepRefused {
        /// The place of the step.
        index: u32,
        /// The reason.
        refusal: Refusal,
    },
    /// The cursor with this id, unless the node has dropped it.
    Cursor(Option<Bytes>),
    /// The node that keeps the cursor; `None` if other nodes could not fetch it from there.
    #[serde(skip)]
    CursorKept(Option<NodeId>),
    /// The member table, including this node, ordered by id.
    #[serde(skip)]
    Members(Vec<MemberView>),
    /// The state of the node.
    #[serde(skip)]
    Status(Box<Status>),
    /// The result of a sync session.
    #[serde(skip)]
    Synced(SyncReport),
    /// The state of each partition.
    #[serde(skip)]
    Partitions(Vec<PartitionView>),
    /// Missing copies and stuck moves, each with what to do about it.
    #[serde(skip)]
    PlacementProblems(Vec<String>),
    /// Notices of other members, in the order of each.
    #[serde(skip)]
    Notices(Vec<Notice>),
    /// The result of a [`Request::Copies`].
    #[serde(skip)]
    Copies {
        /// The last write that was counted.
        through: Option<Dot>,
        /// The number of other members that have it and all before it.
        members: usize,
    },
    /// The result of a [`Request::RecentWrites`].
    #[serde(skip)]
    RecentWrites(Vec<(PartitionId, Dot)>),
    /// The result of a [`Request::Offer`].
    #[serde(skip)]
    Offers(Box<OfferTable>),
    /// The result of a [`Request::Keeper`].
    #[serde(skip)]
    Keeper(KeeperReply),
}

/// The reason why a request was not carried out as requested.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error, Serialize, Deserialize)]
pub enum Refusal {
    /// The node accepts no writes in this mode. While it is syncing, it also cannot answer for keys that it lacks. Nothing was stored.
    #[error("this node is {0:?} and {limit}", limit = if *.0 == Mode::Syncing { "may lack this data" } else { "takes no writes" })]
    Mode(Mode),
    /// No member of the cluster accepts this node, for this reason. Nothing was stored.
    #[error("the cluster refuses this node as a member: {0}")]
    NotMember(String),
    /// The disk of the node is full. Nothing was stored.
    #[error("the disk is full: this node takes no writes until there is room")]
    DiskFull,
    /// The condition of the write did not hold. Nothing was stored.
    #[error("the condition does not hold")]
    Condition {
        /// The live version, if there is one.
        found: Option<VersionId>,
    },
    /// The request asks for more nodes than there are members. Nothing was stored.
    #[error("ack={asked} is more than the {members} members of the cluster")]
    AckAboveMembers {
        /// The requested number of nodes.
        asked: u16,
        /// The number of members that are alive, suspect or down, including this node.
        members: u16,
    },
    /// The write is stored on this node, but too few others confirmed it in time. It is safe to retry.
    #[error("stored here, but on {acked} of {asked} nodes within the timeout")]
    AckTimeout {
        /// The version that was written.
        id: VersionId,
        /// The number of nodes that confirmed in time, including this one.
        acked: u16,
        /// The requested number of nodes.
        asked: u16,
    },
    /// Too few nodes answered a read in time. It is safe to retry.
    #[error("{answered} of {asked} nodes answered within the timeout")]
    ReadTimeout {
        /// The number of nodes that answered in time, including this one.
        answered: u16,
        /// The requested number of nodes.
        asked: u16,
    },
    /// The record on disk fails its checksum. Nothing was stored.
    #[error("the stored record fails its checksum")]
    Corrupt,
    /// Too many writes wait for confirmations. Nothing was stored.
    #[error("{limit} writes already wait for confirmations")]
    TooManyPending {
        /// The maximum number of waiting writes.
        limit: usize,
    },
    /// The history of the key has several heads, and its strategy is `fail`.
    ///
    /// A full write whose condition names all heads resolves the conflict.
    #[error("the history has {} heads; a full write whose If-Match names all of them resolves it", heads.len())]
    Heads {
        /// All heads. The head whose author joined the cluster first comes first.
        heads: Vec<VersionId>,
    },
    /// The key's history has reached a limit for patches. Nothing was stored.
    #[error(
        "the history has reached its limit of {limit} {what}; write the whole value or delete it, then the history is truncated"
    )]
    HistoryFull {
        /// The unit of the limit: `transactions` or `bytes`.
        what: Cow<'static, str>,
        /// The maximum.
        limit: usize,
    },
    /// The key has the maximum number of siblings, and the write would add one. Nothing was stored.
    #[error("the key has {limit} concurrent values, the most it may have; read it and write with its token")]
    TooManySiblings {
        /// The maximum number of siblings.
        limit: usize,
    },
    /// The key's policy does not support this request. Nothing was stored.
    #[error("{0}")]
    Policy(Cow<'static, str>),
    /// The cluster has the maximum number of origins, so this process cannot get one for its writes. Nothing was
    /// stored.
    #[error("{limit} runs of nodes have written already, and no further one may begin to")]
    TooManyOrigins {
        /// The maximum number of origins.
        limit: usize,
    },
    /// There is no such member, or it cannot be removed.
    #[error("{0}")]
    Member(String),
    /// This node holds no complete replica of the partition. Nothing was stored. Another node may serve the request.
    #[error("this node does not serve partition {0}")]
    NotServing(PartitionId),
    /// No reachable node serves the partition. Nothing was stored.
    #[error("no reachable node serves partition {partition}: {reason}")]
    Unserved {
        /// The partition.
        partition: PartitionId,
        /// The reason, for example that too few nodes are reachable.
        reason: String,
    },
    /// The node that serves the key did not answer in time. It may have carried out the request.
    #[error("{0} serves the key, but did not answer in time")]
    Silent(NodeId),
    /// The reply is larger than a message between nodes.
    #[error("the values of the key are too large for a message between nodes; ask {0} directly")]
    TooLargeToForward(NodeId),
    /// An increment by an integer found another value. Nothing was stored.
    #[error("value is not an integer or out of range")]
    NotInteger,
    /// An increment by a decimal number found a value that is no number. Nothing was stored.
    #[error("value is not a valid float")]
    NotDecimal,
    /// The result of an increment is outside the range of 64-bit integers. Nothing was stored.
    #[error("increment or decrement would overflow")]
    Overflow,
}
