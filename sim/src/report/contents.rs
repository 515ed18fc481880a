//! The keys in a message.

use reknit::internals::model::Key;
use reknit::internals::protocol::wire::message::{
    Data, Message, Push, ReadReply, ReadRequest, Repair, StepPart, VoteRequest,
};

/// The keys of all entries in a message, in the same order.
pub fn keys(message: &Message) -> Vec<&Key> {
    match message {
        Message::Push(Push { entries })
        | Message::Step(StepPart { entries, .. })
        | Message::ReadReply(ReadReply { entries, .. })
        | Message::NoCopyReply(ReadReply { entries, .. })
        | Message::ReservedWrite(Repair { entries }, _)
        | Message::Repair(Repair { entries }) => entries.iter().map(|entry| &entry.key).collect(),
        Message::Sync(message) => message.entries.iter().map(|entry| &entry.key).collect(),
        Message::VoteRequest(VoteRequest { key, .. })
        | Message::ReadRequest(ReadRequest { key, .. })
        | Message::SparingReadRequest(ReadRequest { key, .. }, _)
        | Message::Reserve(ReadRequest { key, .. }, ..) => {
            vec![key]
        }
        Message::Data(Data { data, .. }) | Message::TestifiedData(Data { data, .. }, _) => keys(data),
        Message::Partition(message) => keys(&message.message),
        Message::Bundle(messages) => messages.iter().flat_map(keys).collect(),
        Message::MemberTable(_)
        | Message::SharedDigest(_)
        | Message::PartitionDigests(_)
        | Message::PartitionChanged
        | Message::Revocations(_)
        | Message::RoomRequest
        | Message::RoomReply(_)
        | Message::RetiredRanges(_)
        | Message::VoteCount(_)
        | Message::Renewal(_)
        | Message::DurableRequest(_)
        | Message::Ping(_)
        | Message::Pong(_)
        | Message::Durable(_)
        | Message::Pull(_)
        | Message::StepEnd(_)
        | Message::KeyPull(..)
        | Message::KeyStepEnd(..)
        | Message::Refuse(_)
        | Message::VoteReply(_)
        | Message::ValueVote(..)
        | Message::SyncOpen(_)
        | Message::SyncEqual(_)
        | Message::GcWatermarksRequest(_)
        | Message::GcWatermarks(_)
        | Message::EvidenceRequest(_)
        | Message::Evidence(_)
        | Message::ResyncCheck(_)
        | Message::ResyncVerdicts(_)
        | Message::ForwardedRequest(_)
        | Message::ForwardedReply(_)
        | Message::NoticeBatch(_)
        | Message::NoticeReceipt(_)
        | Message::Offer(_)
        | Message::RankedOffer(..)
        | Message::Call(_)
        | Message::Claim(_)
        | Message::ReservationReply(..)
        | Message::Checkup(_)
        | Message::TimedCheckup(..)
        | Message::Handshake(_)
        | Message::LeveledHandshake(_, _)
        | Message::DotsRequest(_)
        | Message::Dots(_)
        | Message::Gossip(_)
        | Message::ProbeRequest(_)
        | Message::ProbeReport(_) => Vec::new(),
    }
}
