//! Describes each kind of message once.

use super::message::{Data, Message, PartitionMessage};

#[derive(Debug)]
pub(crate) struct MessageKind {
    /// Its byte in the header of a frame. Queues and counters use it without decoding the message.
    pub byte: u8,
    /// Its name in traces and metrics.
    pub name: &'static str,
    pub part: NodePart,
    pub role: FrameRole,
    pub senders: AcceptedSenders,
    /// Whether it may lead to writes, so that a node with a full disk drops it.
    pub needs_space: bool,
}

/// The part of a node that handles a message.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum NodePart {
    Gossip,
    Replication,
    Sync,
    Conflicts,
    Deletes,
    Queues,
    /// The node that holds the replicas of partitions. A replica takes no such message.
    Host,
}

/// The class of a message, for queues and links.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum FrameRole {
    Membership,
    Control,
    Data,
    /// It is as urgent as control, but a pipe must not let it overtake data.
    AfterData,
    Step,
    /// A forwarded request.
    Request,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum AcceptedSenders {
    Anybody,
    Members,
    /// Members, within their current handshake.
    Handshake,
}

macro_rules! kinds {
    ($($byte:literal $name:literal $($variant:ident)|+ => $part:ident $role:ident $senders:ident $needs_space:literal;)+) => {
        /// In the order of their bytes, from 1.
        static KINDS: &[MessageKind] = &[$(MessageKind {
            byte: $byte,
            name: $name,
            part: NodePart::$part,
            role: FrameRole::$role,
            senders: AcceptedSenders::$senders,
            needs_space: $needs_space,
        }),+];

        impl Message {
            /// `None` for a message that only wraps others.
            pub(crate) fn own_kind(&self) -> Option<&'static MessageKind> {
                match self {
                    $($(Message::$variant { .. })|+ => MessageKind::of_byte($byte),)+
                    Message::Data(_) | Message::TestifiedData(..) | Message::Partition(_) | Message::Bundle(_) => None,
                }
            }
        }
    };
}

kinds! {
//  byte, name                  variants                part        role       senders   needs space
     1 "member-table"           MemberTable          => Gossip      Membership Anybody   false;
     2 "ping"                   Ping                 => Gossip      Membership Anybody   false;
     3 "pong"                   Pong                 => Gossip      Membership Anybody   false;
     4 "push"                   Push                 => Replication Data       Handshake true;
     5 "durable"                Durable              => Replication Control    Handshake false;
     6 "pull"                   Pull | KeyPull       => Replication Control    Handshake false;
     7 "step"                   Step                 => Replication Step       Handshake true;
     8 "step-end"               StepEnd | KeyStepEnd => Replication AfterData  Handshake true;
     9 "refuse"                 Refuse               => Gossip      Membership Anybody   false;
    10 "vote-request"           VoteRequest          => Conflicts   Control    Members   false;
    11 "vote-reply"             VoteReply | ValueVote => Conflicts  Control    Members   false;
    12 "handshake"              Handshake | LeveledHandshake => Deletes     Control    Members   false;
    13 "dots-request"           DotsRequest          => Deletes     Control    Members   false;
    14 "dots"                   Dots                 => Deletes     Control    Members   false;
    15 "sync-open"              SyncOpen             => Sync        Control    Handshake true;
    16 "sync-equal"             SyncEqual            => Sync        Control    Handshake true;
    17 "sync-message"           Sync                 => Sync        Data       Handshake true;
    18 "read-request"           ReadRequest | SparingReadRequest => Sync        Control    Handshake false;
    19 "read-reply"             ReadReply | NoCopyReply => Sync     AfterData  Handshake true;
    20 "repair"                 Repair               => Sync        Data       Handshake true;
    21 "gossip"                 Gossip               => Gossip      Membership Anybody   false;
    22 "probe-request"          ProbeRequest         => Gossip      Membership Anybody   false;
    23 "probe-report"           ProbeReport          => Gossip      Membership Anybody   false;
    24 "gc-watermarks-request"  GcWatermarksRequest  => Deletes     Control    Members   false;
    25 "gc-watermarks"          GcWatermarks         => Deletes     Control    Members   false;
    26 "resync-check"           ResyncCheck          => Deletes     Control    Members   false;
    27 "resync-verdicts"        ResyncVerdicts       => Deletes     Control    Members   true;
    28 "forwarded-request"      ForwardedRequest     => Host        Request    Members   false;
    29 "forwarded-reply"        ForwardedReply       => Host        Data       Members   false;
    30 "evidence-request"       EvidenceRequest      => Deletes     Control    Members   false;
    31 "evidence"               Evidence             => Deletes     Control    Members   true;
    32 "notice-batch"           NoticeBatch          => Gossip      Data       Members   false;
    33 "notice-receipt"         NoticeReceipt        => Gossip      Control    Members   false;
    34 "shared-digest"          SharedDigest         => Host        Control    Members   false;
    35 "partition-digests"      PartitionDigests     => Host        Control    Members   false;
    36 "partition-changed"      PartitionChanged     => Host        Control    Members   false;
    37 "retired-ranges"         RetiredRanges        => Replication AfterData  Handshake true;
    38 "vote-count"             VoteCount            => Conflicts   Control    Handshake false;
    39 "offer"                  Offer | RankedOffer  => Queues      Control    Members   false;
    40 "renewal"                Renewal              => Replication Data       Handshake true;
    41 "durable-request"        DurableRequest       => Replication Control    Handshake false;
    42 "call"                   Call                 => Queues      Data       Members   false;
    43 "claim"                  Claim                => Queues      Control    Members   false;
    44 "checkup"                Checkup | TimedCheckup => Gossip      Control    Anybody   false;
    45 "reserve"                Reserve              => Sync        Control    Handshake true;
    46 "reserved-write"         ReservedWrite        => Sync        Data       Handshake true;
    47 "reservation-reply"      ReservationReply     => Sync        Control    Handshake false;
    48 "revocations"            Revocations          => Gossip      Membership Anybody   false;
    49 "room-request"           RoomRequest          => Host        Control    Members   false;
    50 "room-reply"             RoomReply            => Host        Control    Members   false;
}

impl MessageKind {
    pub fn of_byte(byte: u8) -> Option<&'static MessageKind> {
        KINDS.get(usize::from(byte).checked_sub(1)?)
    }

    /// The kind in the frame of a message. A bundle with any data counts as data.
    pub fn of_frame_for(message: &Message) -> Option<&'static MessageKind> {
        match message {
            Message::Data(Data { data: inner, .. })
            | Message::TestifiedData(Data { data: inner, .. }, _)
            | Message::Partition(PartitionMessage { message: inner, .. }) => MessageKind::of_frame_for(inner),
            Message::Bundle(all) => {
                all.iter().filter_map(MessageKind::of_frame_for).min_by_key(|it| !it.is_data())
            }
            _ => message.own_kind(),
        }
    }

    /// Whether it waits in the queue for data. Other frames are sent first.
    pub fn is_data(&self) -> bool {
        matches!(self.role, FrameRole::Data | FrameRole::Step | FrameRole::Request)
    }
}

impl Message {
    /// Whether this message must be wrapped in [`Message::TestifiedData`].
    pub fn needs_handshake(&self) -> bool {
        self.senders() == AcceptedSenders::Handshake
    }

    pub(crate) fn part(&self) -> NodePart {
        self.own_kind().map_or(NodePart::Host, |kind| kind.part)
    }

    pub(crate) fn senders(&self) -> AcceptedSenders {
        self.own_kind().map_or(AcceptedSenders::Members, |kind| kind.senders)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_byte_finds_its_own_kind() {
        for kind in KINDS {
            assert_eq!(MessageKind::of_byte(kind.byte).map(|found| found.name), Some(kind.name));
        }
    }
}
