//! The messages that nodes exchange. Any of them may be lost, delayed, duplicated or reordered.

use std::time::Duration;

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use crate::model::keeper::{CallPiece, ClaimNote};
pub use crate::model::key_mark::{PassMark, Selection};
use crate::model::notice::Notice;
use crate::model::offer::RedisOffer;
use crate::model::ranking::Burden;
use crate::model::sent_duration;
use crate::model::{
    Decision, Dot, DotSet, Entry, Key, LogPosition, Member, NodeId, Origin, PartitionId, Reply, Request,
    Revocations, RowDamage, Stamp, Version, WallTime,
};
use crate::protocol::anti_entropy::sync_message::SyncMessage;
use crate::protocol::completeness::Testimony;
use crate::protocol::gc::dot_digest::{DotDigest, DotRanges, DotSetKind};

/// One message from one node to another. The order of the variants is part of the wire format.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Message {
    /// The sender's member table.
    MemberTable(MemberTable),
    /// A liveness probe with recent membership changes.
    Ping(Ping),
    /// The reply to a ping.
    Pong(Pong),
    /// The sender's new writes, sent to every peer at once.
    Push(Push),
    /// Dots that are durable at the sender.
    Durable(Durable),
    /// Asks for the next step of a stream.
    Pull(Pull),
    /// Part of one step of a stream.
    Step(StepPart),
    /// Ends a step of a stream.
    StepEnd(StepEnd),
    /// The sender refuses the receiver as a member.
    Refuse(Refuse),
    /// Asks which of two versions of a key the receiver held first.
    VoteRequest(VoteRequest),
    /// The reply to a vote request.
    VoteReply(VoteReply),
    /// The form of [`Message::LeveledHandshake`] at cluster level 10.
    Handshake(Handshake),
    /// Asks for the ranges of one of the receiver's dot sets that differ from the sender's.
    DotsRequest(DotsRequest),
    /// The reply to a request for dots.
    Dots(Dots),
    /// The form of [`Message::TestifiedData`] at cluster level 10.
    Data(Data),
    /// Opens a sync session.
    SyncOpen(SyncOpen),
    /// The reply to [`SyncOpen`] if both nodes hold the same data.
    SyncEqual(SyncEqual),
    /// One message of a sync session that found a difference.
    Sync(Box<SyncMessage>),
    /// Asks for the versions of a key.
    ReadRequest(ReadRequest),
    /// The reply to a read request.
    ReadReply(ReadReply),
    /// Versions that the receiver was found to lack.
    Repair(Repair),
    /// Recent membership changes, sent at once to a few members.
    Gossip(Gossip),
    /// Asks the receiver to probe a member that does not answer the sender.
    ProbeRequest(ProbeRequest),
    /// The reply to a probe request.
    ProbeReport(ProbeReport),
    /// Asks for the receiver's GC watermarks before a resync.
    GcWatermarksRequest(GcWatermarksRequest),
    /// The reply to a request for GC watermarks.
    GcWatermarks(GcWatermarks),
    /// Asks whether the sender may keep versions that it holds.
    ResyncCheck(ResyncCheck),
    /// The reply to a resync check.
    ResyncVerdicts(ResyncVerdicts),
    /// A message between two replicas of a partition.
    Partition(PartitionMessage),
    /// A request of a client that the sender cannot serve.
    ForwardedRequest(ForwardedRequest),
    /// The reply to a forwarded request.
    ForwardedReply(ForwardedReply),
    /// Asks for a part of the receiver's GC evidence before a resync.
    EvidenceRequest(EvidenceRequest),
    /// The reply to a request for GC evidence.
    Evidence(Evidence),
    /// Notices for the receiver's clients.
    NoticeBatch(NoticeBatch),
    /// The reply to a batch of notices.
    NoticeReceipt(NoticeReceipt),
    /// Two or more of [`Message::Partition`], in order.
    Bundle(Vec<Message>),
    /// The sum of the digests of all partitions that the sender shares with the receiver.
    SharedDigest(u64),
    /// The reply to a shared digest that differs: the digest of each shared partition.
    PartitionDigests(Vec<(PartitionId, u64)>),
    /// A partition has changed since the receiver last read its changes.
    PartitionChanged,
    /// A part of the last step of a stream.
    RetiredRanges(RetiredRanges),
    /// The votes of a poll that the sender has decided.
    VoteCount(Box<VoteCount>),
    /// Nodes below cluster level 9 had another form of [`Message::RankedOffer`].
    Offer(crate::model::Vacant),
    /// A push of a new deadline, without the value.
    Renewal(Box<Renewal>),
    /// Asks for a confirmation of dots that the receiver gets from a hub, or has already.
    DurableRequest(DotSet),
    /// A piece of a call or of its answer.
    Call(Box<CallPiece>),
    /// Claims or grants the role of the keeper.
    Claim(Box<ClaimNote>),
    /// The sender's offer to Sentinel clients, and its burden.
    RankedOffer(Box<OfferNote>, Burden),
    /// The sender's wall clock, and the damage of its rows.
    Checkup(Box<CheckupNote>),
    /// Takes the place of [`Message::VoteReply`] for a member that has a value, from cluster level 11 on.
    ValueVote(VoteReply, ValueDigest),
    /// Opens a handshake, or announces a new handshake id.
    LeveledHandshake(Handshake, StoredMarks),
    /// A message that is only valid within the handshake it was sent in, and the state of the sender's replica.
    TestifiedData(Data, Testimony),
    /// The reply to a read request if the sender's row is damaged, or hidden by a collection. It counts as no copy.
    NoCopyReply(ReadReply),
    /// A [`Message::SparingReadRequest`] that also reserves a timestamp for the next write of its key.
    Reserve(ReadRequest, Stamp, Vec<Dot>),
    /// That write, and the number of that request.
    ReservedWrite(Repair, u64),
    /// Confirms that write, or refuses either message. The number is that of the request.
    ReservationReply(u64, ReservationState),
    /// Takes the place of [`Message::Checkup`] once all members keep one time.
    TimedCheckup(Box<CheckupNote>, ClockFacts, MemberFacts),
    /// All revocations that the sender knows.
    Revocations(Revocations),
    /// The sender is about to leave, and asks how much data the receiver can take.
    RoomRequest,
    /// The bytes that the sender can take before its disk is nearly full; `None` if it knows no limit.
    RoomReply(Option<u64>),
    /// A read request whose sender has these large versions of the key. The reply only names them.
    SparingReadRequest(ReadRequest, Vec<Dot>),
    /// A pull that continues a pass in key order.
    KeyPull(Pull, Box<PassMark>),
    /// Ends a step of such a pass.
    KeyStepEnd(StepEnd, Box<PassMark>),
}

/// The facts of a checkup that the last release does not know, apart from those about time.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct MemberFacts {
    /// A digest of `majority_prefixes`.
    pub(crate) prefixes: u64,
    /// The number of repairs in a row of its store, until the operator has checked the disk.
    pub(crate) repairs: u8,
}

/// The facts by which others weigh the clock and the time of a node.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct ClockFacts {
    /// The milliseconds by which its time is ahead of its wall clock.
    pub(crate) correction: i64,
    /// Whether its time has agreed with another node since its start.
    pub(crate) is_checked: bool,
    /// Whether it has an address, and is not metered. Any other node is a *shop*.
    pub(crate) is_server: bool,
    /// Whether its kernel says that a service such as NTP sets the clock.
    pub(crate) is_synchronized: bool,
}

/// The marks on the disk of a handshake's sender.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct StoredMarks {
    /// Its cluster level.
    pub(crate) level: u16,
    /// The latest timestamp that it has reserved for any key.
    pub(crate) reserved: Option<Stamp>,
}

impl StoredMarks {
    pub(crate) fn of_level(level: u16) -> StoredMarks {
        StoredMarks { level, reserved: None }
    }
}

/// The state of a reservation at one replica.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum ReservationState {
    /// The replica has the write, and has reserved no later timestamp before it came.
    Fulfilled,
    /// It has reserved this timestamp for another attempt.
    Overtaken(Stamp),
}

/// A hash of the bytes and the media type of a value.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct ValueDigest(pub(crate) [u8; 16]);

/// A question of a checkup, its answer, or both.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct CheckupNote {
    /// Drawn at the sender's start.
    pub(crate) run: u64,
    /// The number of times that the damage has changed, or the clock has made a step, in this run.
    pub(crate) edition: u64,
    pub(crate) wall: WallTime,
    pub(crate) damage: RowDamage,
    pub(crate) asks: Option<CheckupQuestion>,
    pub(crate) answers: Option<CheckupQuestion>,
}

/// The answer repeats it, so that the node that has asked knows the round trip.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct CheckupQuestion {
    pub run: u64,
    /// The monotonic clock of that run.
    #[serde(deserialize_with = "sent_duration::plain")]
    pub asked: Duration,
}

/// A version without its value.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Renewal {
    pub(crate) entry: Entry,
    /// BLAKE3 of the value.
    pub(crate) hash: [u8; 32],
}

/// The sender's whole member table: sent to join, after a start, and now and then to repair lost gossip.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct MemberTable {
    /// All member records, the sender's own first.
    pub members: Vec<Member>,
    /// Whether the receiver should reply with its own table.
    pub answer: bool,
}

/// A node's offer to Sentinel clients. The receiver answers with its own.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct OfferNote {
    pub(crate) boot_count: u64,
    /// The number of changes of the offer in this process.
    pub(crate) number: u64,
    /// `None` without a Redis port.
    pub(crate) offer: Option<RedisOffer>,
    /// In an answer, the `number` of the note that it confirms.
    pub(crate) confirms: Option<u64>,
}

/// A liveness probe with recent membership changes.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Ping {
    /// Repeated in the pong.
    pub nonce: u64,
    /// Digest of the sender's `seen`.
    pub seen: u64,
    /// Digest of the sender's member table; 0 if not given.
    pub table: u64,
    /// Member records that changed recently.
    pub rumours: Vec<Member>,
}

/// The reply to a [`Ping`].
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Pong {
    /// The nonce of the ping.
    pub nonce: u64,
    /// Digest of the sender's `seen`.
    pub seen: u64,
    /// Digest of the sender's member table; 0 if not given.
    pub table: u64,
    /// Member records that changed recently.
    pub rumours: Vec<Member>,
}

/// Entries that the sender has just written.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Push {
    /// The entries in dot order.
    pub entries: Vec<Entry>,
}

/// Dots that are durable at the sender.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Durable {
    /// The dots.
    pub dots: DotSet,
}

/// Asks for the next step of a stream: the versions in the receiver's change log that the sender lacks.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Pull {
    /// Drawn by the sender for each pull and repeated in the answer.
    pub request: u64,
    /// The dots that the sender has seen. The sender may leave some out. The answer then contains versions that the
    /// sender already has.
    pub seen: DotDigest,
    /// How far the sender has read the log, if it has.
    pub position: Option<LogPosition>,
    /// The versions that the sender wants in this pass over the log.
    pub selection: Selection,
    /// Maximum number of bytes of entries in the answer.
    pub credit: u32,
}

/// Part of one step of a stream.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct StepPart {
    /// The number of the pull that this answers.
    pub request: u64,
    /// Drawn by the server. A pull that arrives twice has two answers, and their parts must not be mixed.
    pub answer: u32,
    /// Number of this part within the step, from 0.
    pub part: u16,
    /// Entries in the order of the log.
    pub entries: Vec<Entry>,
}

/// The dots that the sender has seen of its retired origins. Without them, a copy would take a replaced version for a new one.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct RetiredRanges {
    /// It has no entries.
    pub(crate) part: StepPart,
    pub(crate) ranges: DotSet,
}

/// The two leading values of a poll, each with its votes and without its bytes.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct VoteCount {
    pub(crate) key: Key,
    pub(crate) winner: Version,
    pub(crate) loser: Version,
    /// Whether any other value had as many votes as the winner.
    pub(crate) is_tie: bool,
}

impl VoteCount {
    /// The key, and the decision about it.
    pub fn decision(&self) -> (&Key, Decision) {
        let rule = if self.is_tie { "older author" } else { "votes" };
        (&self.key, Decision { winner: self.winner.clone(), loser: self.loser.clone(), rule: rule.into() })
    }
}

/// Ends a step of a stream.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct StepEnd {
    /// The number of the pull that this answers.
    pub request: u64,
    /// The `answer` of the parts of this step.
    pub answer: u32,
    /// Number of parts in the step.
    pub parts: u16,
    /// How far the receiver has read the log once it holds the entries of this step.
    pub position: LogPosition,
    /// Only in the last step of a stream: the dots that the sender has seen, without those that the pull contained.
    pub seen: Option<DotSet>,
}

/// The sender refuses the receiver as a member.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Refuse {
    /// The reason, as text for the receiver's log.
    pub reason: String,
}

/// Asks which of two versions of a key the receiver held first.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct VoteRequest {
    /// Random number of this request. The reply repeats it.
    pub poll: u64,
    /// The key that both versions belong to.
    pub key: Key,
    /// The version that the sender holds, and the one that it had first.
    pub pair: [Dot; 2],
}

/// The reply to a [`VoteRequest`].
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct VoteReply {
    /// The number of the request.
    pub poll: u64,
    /// The version with their timestamp that the sender had first; `None` if it cannot tell yet.
    pub first: Option<Dot>,
}

/// The sender's state for a handshake.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Handshake {
    /// The sender's boot count.
    pub boot_count: u64,
    /// Drawn at the sender's start. Distinguishes two process starts that have the same boot count because a disk was
    /// restored from a backup.
    pub run: u64,
    /// Number of handshake ids that the sender has drawn in this run.
    pub draws: u32,
    /// The sender's handshake id.
    pub handshake_id: u64,
    /// Digest of the ids of all members that the sender knows.
    pub membership_digest: u64,
    /// Digest of the quorum as the sender knows it.
    pub quorum: u64,
    /// Digest of the sender's policies.
    pub policies: u64,
    /// The sender's hybrid logical clock. The receiver's next write gets a later timestamp than every version that the
    /// sender had seen or garbage-collected.
    pub clock: Stamp,
    /// Whether the sender holds versions that are not in `seen`.
    pub has_unconfirmed: bool,
    /// The origin under which the sender writes now, if it has written since its start.
    pub origin: Option<Origin>,
    /// The dots that the sender has seen.
    pub seen: DotDigest,
    /// Union of the sender's GC cuts.
    pub collected: DotDigest,
    /// Whether the receiver should reply with its own state.
    pub answer: bool,
    /// A random number of the node that asks. The reply repeats it. 0 if the sender does not need to know which question a
    /// reply answers.
    pub question: u64,
    /// Digest of the owners of the partition as the sender knows them.
    pub owners: u64,
}

/// Asks for the ranges of one of the receiver's dot sets that differ from the sender's.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct DotsRequest {
    /// The receiver's handshake id.
    pub handshake_id: u64,
    /// The set that is asked for.
    pub which: DotSetKind,
    /// Digests of the sender's own set, range by range.
    pub digests: Vec<u64>,
    /// The first range to send.
    pub first: u8,
}

/// The reply to a [`DotsRequest`].
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Dots {
    /// The sender's handshake id.
    pub handshake_id: u64,
    /// The set that was asked for.
    pub which: DotSetKind,
    /// The requested ranges, as many as fit one message.
    pub part: DotRanges,
}

/// A message that is only valid within the handshake it was sent in.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Data {
    /// Sum of the handshake ids of both nodes.
    pub handshake: u64,
    /// Digest of the quorum as the sender knows it.
    pub quorum: u64,
    /// The message; never another [`Data`].
    pub data: Box<Message>,
}

/// A message between two replicas of a partition. Each partition has its own members, handshakes and streams.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct PartitionMessage {
    /// The partition.
    pub partition: PartitionId,
    /// The message; never another [`PartitionMessage`], and no forwarded request or reply.
    pub message: Box<Message>,
}

/// A request of a client that the sender cannot serve.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ForwardedRequest {
    /// Repeated in the reply.
    pub number: u64,
    /// The request.
    pub request: Box<Request>,
}

/// The reply to a [`ForwardedRequest`].
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ForwardedReply {
    /// The number of the request.
    pub number: u64,
    /// The reply.
    pub reply: Box<Reply>,
}

/// Consecutive notices of one process.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct NoticeBatch {
    /// Drawn once by the sending process.
    pub run: u64,
    /// The number of the first notice that the receiver has not confirmed.
    pub confirmed: u64,
    /// The number of the first notice in this batch. It is greater than `confirmed` if the sender has dropped some.
    pub first: u64,
    /// The notices.
    pub notices: Vec<Notice>,
}

/// The reply to a [`NoticeBatch`].
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct NoticeReceipt {
    /// The `run` of the batch.
    pub run: u64,
    /// The number of the next notice that the sender of this reply expects.
    pub next: u64,
}

/// Opens a sync session.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct SyncOpen {
    /// Drawn by the sender.
    pub session: u32,
    /// Fingerprint of everything that the sender holds within the scope.
    pub fingerprint: u64,
    /// The part of the data to compare; `None` for all of it.
    pub scope: Option<Box<Scope>>,
}

/// Ends a sync session: both nodes hold the same data.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct SyncEqual {
    /// The session number of the [`SyncOpen`].
    pub session: u32,
}

/// Asks for the versions of a key.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ReadRequest {
    /// Random number of this request. The reply repeats it.
    pub poll: u64,
    /// The key to read.
    pub key: Key,
}

/// The reply to a [`ReadRequest`].
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ReadReply {
    /// The number of the request.
    pub poll: u64,
    /// The versions of the key; empty if there are none.
    pub entries: Vec<Entry>,
    /// Further versions of the key. The request has named them, or they did not fit and were sent ahead as repairs.
    pub ahead: Vec<Dot>,
}

/// Versions that the receiver was found to lack.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Repair {
    /// The versions.
    pub entries: Vec<Entry>,
}

/// Recent membership changes.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Gossip {
    /// Member records, the sender's own first.
    pub rumours: Vec<Member>,
    /// Suspects that the sender itself failed to reach.
    pub unreached: Vec<NodeId>,
}

/// Asks the receiver to probe a member that does not answer the sender.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ProbeRequest {
    /// Repeated in the report.
    pub nonce: u64,
    /// The member to probe.
    pub target: NodeId,
}

/// The reply to a [`ProbeRequest`].
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ProbeReport {
    /// The nonce of the request.
    pub nonce: u64,
    /// The member that was probed.
    pub target: NodeId,
    /// Whether the target answered.
    pub answered: bool,
}

/// Asks for the receiver's GC watermarks, before the sender resyncs from it.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct GcWatermarksRequest {
    /// The receiver's handshake id.
    pub handshake_id: u64,
    /// Repeated in the reply.
    pub nonce: u64,
    /// The last chunk that the sender already has.
    pub after: Option<u16>,
}

/// The reply to a [`GcWatermarksRequest`]: the greatest garbage-collected stamp of each chunk of keys.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct GcWatermarks {
    /// The nonce of the request.
    pub nonce: u64,
    /// Chunks in order.
    pub chunks: Vec<(u16, Stamp)>,
    /// Whether no more chunks follow.
    pub is_last: bool,
}

/// Asks for a part of the receiver's GC evidence, before the sender resyncs from it.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct EvidenceRequest {
    /// The receiver's handshake id.
    pub handshake_id: u64,
    /// Repeated in the reply.
    pub nonce: u64,
    /// The last hash of a key that the sender already has.
    pub after: Option<u64>,
}

/// The reply to an [`EvidenceRequest`].
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Evidence {
    /// The nonce of the request.
    pub nonce: u64,
    /// Hashes of keys in order, each with the stamp of the key's latest garbage-collected version.
    pub keys: Vec<(u64, Stamp)>,
    /// Whether no more keys follow.
    pub is_last: bool,
    /// The latest stamp that was garbage-collected below cluster level 3, and so without evidence.
    pub unrecorded: Stamp,
    /// The latest stamp whose evidence has made room for later ones.
    pub dropped: Stamp,
}

/// Asks whether the sender may keep versions that it holds. The sender has missed a garbage collection of the
/// receiver.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ResyncCheck {
    /// The receiver's handshake id.
    pub handshake_id: u64,
    /// Repeated in the reply.
    pub nonce: u64,
    /// The versions to check.
    pub held: Vec<HeldVersion>,
}

/// The reply to a [`ResyncCheck`].
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ResyncVerdicts {
    /// The nonce of the request.
    pub nonce: u64,
    /// One verdict for each version, in the same order.
    pub fates: Vec<ResyncVerdict>,
}

/// A version that the sender of a [`ResyncCheck`] holds.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct HeldVersion {
    /// The version's dot.
    pub dot: Dot,
    /// The version's key.
    pub key: Key,
    /// The version's stamp.
    pub stamp: Stamp,
    /// Whether it is a tombstone.
    pub tombstone: bool,
    /// Policy `siblings`: the dots that it replaces.
    pub replaces: DotSet,
}

/// The verdict on a [`HeldVersion`].
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum ResyncVerdict {
    /// Keep it.
    Keep,
    /// Remove it: it was replaced by a version that may have been garbage-collected.
    Remove,
    /// Orphan it: it may be data that was deleted.
    Orphan,
    /// Keep it under a new dot: nobody has seen it, and its own dot belongs to a retired origin.
    Reissue,
}

/// The part of the data that a sync session compares.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Scope {
    /// Only keys with this prefix.
    pub prefix: Bytes,
    /// Only count the differences.
    pub dry_run: bool,
}
