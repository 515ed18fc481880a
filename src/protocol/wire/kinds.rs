//! Describes each kind of message once.

use super::message::{Data, Message, PartitionMessage};

#[derive(Debug)]
pub(crate) struct MessageKind {
    /// Its byte in the header of a frame. Queues and counters use it without decoding the message.
    pub byte: u8,
    /// Its name in traces and metrics.
    pub name: &'static str,
    pub role: FrameRole,
    pub senders: AcceptedSenders,
    /// Whether it may lead to writes, so that a node with a full disk drops it.
    pub needs_space: bool,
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
    ($($byte:literal $name:literal $($variant:ident)|+ => $role:ident $senders:ident $needs_space:literal;)+) => {
        /// In the order of their bytes, from 1.
        static KINDS: &[MessageKind] = &[$(MessageKind {
            byte: $byte,
            name: $name,
            role: FrameRole::$role,
            senders: AcceptedSenders::$senders,
            needs_space: $needs_space,
        }),+];

        impl Message {
            /// `None` for a message that only wraps others.
            pub(crate) fn own_kind(&self) -> Option<&'static MessageKind> {
                match self {
                    $($(Message::$variant { .. })|+ => MessageKind::of_byte($byte),)+
                    Message::Data(_) | Message::Partition(_) | Message::Bundle(_) => None,
                }
            }
        }
    };
}

kinds! {
//  byte, name                  variants                role       senders   needs space
     1 "member-table"           MemberTable          => Membership Anybody   false;
     2 "ping"                   Ping                 => Membership Anybody   false;
     3 "pong"                   Pong                 => Membership Anybody   false;
     4 "push"                   Push                 => Data       Handshake true;
     5 "durable"                Durable              => Control    Handshake false;
     6 "pull"                   Pull                 => Control    Handshake false;
     7 "step"                   Step                 => Step       Handshake true;
     8 "step-end"               StepEnd              => AfterData  Handshake true;
     9 "refuse"                 Refuse               => Membership Anybody   false;
    10 "vote-request"           VoteRequest          => Control    Members   false;
    11 "vote-reply"             VoteReply            => Control    Members   false;
    12 "handshake"              Handshake            => Control    Members   false;
    13 "dots-request"           DotsRequest          => Control    Members   false;
    14 "dots"                   Dots                 => Control    Members   false;
    15 "sync-open"              SyncOpen             => Control    Handshake true;
    16 "sync-equal"             SyncEqual            => Control    Handshake true;
    17 "sync-message"           Sync                 => Data       Handshake true;
    18 "read-request"           ReadRequest          => Control    Handshake false;
    19 "read-reply"             ReadReply            => AfterData  Handshake true;
    20 "repair"                 Repair               => Data       Handshake true;
    21 "gossip"                 Gossip               => Membership Anybody   false;
    22 "probe-request"          ProbeRequest         => Membership Anybody   false;
    23 "probe-report"           ProbeReport          => Membership Anybody   false;
    24 "gc-watermarks-request"  GcWatermarksRequest  => Control    Members   false;
    25 "gc-watermarks"          GcWatermarks         => Control    Members   false;
    26 "resync-check"           ResyncCheck          => Control    Members   false;
    27 "resync-verdicts"        ResyncVerdicts       => Control    Members   true;
    28 "forwarded-request"      ForwardedRequest     => Request    Members   false;
    29 "forwarded-reply"        ForwardedReply       => Data       Members   false;
    30 "evidence-request"       EvidenceRequest      => Control    Members   false;
    31 "evidence"               Evidence             => Control    Members   true;
    32 "notice-batch"           NoticeBatch          => Data       Members   false;
    33 "notice-receipt"         NoticeReceipt        => Control    Members   false;
    34 "shared-digest"          SharedDigest         => Control    Members   false;
    35 "partition-digests"      PartitionDigests     => Control    Members   false;
    36 "partition-changed"      PartitionChanged     => Control    Members   false;
    37 "retired-ranges"         RetiredRanges        => AfterData  Handshake true;
    38 "vote-count"             VoteCount            => Control    Handshake false;
    39 "offer"                  Offer | RankedOffer  => Control    Members   false;
    40 "renewal"                Renewal              => Data       Handshake true;
    41 "durable-request"        DurableRequest       => Control    Handshake false;
    42 "call"                   Call                 => Data       Members   false;
    43 "claim"                  Claim                => Control    Members   false;
}

impl MessageKind {
    pub fn of_byte(byte: u8) -> Option<&'static MessageKind> {
        KINDS.get(usize::from(byte).checked_sub(1)?)
    }

    /// The kind in the frame of a message. A bundle with any data counts as data.
    pub fn of_frame_for(message: &Message) -> Option<&'static MessageKind> {
        match message {
            Message::Data(Data { data: inner, .. })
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
    /// Whether this message must be wrapped in [`Message::Data`].
    pub fn needs_handshake(&self) -> bool {
        self.senders() == AcceptedSenders::Handshake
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
