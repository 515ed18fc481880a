//! The forms of messages at cluster level 10, which hide three facts in other values. This file goes with that level.
//!
//! The rest of a node knows only the forms with fields. Its outbox lowers them, and it lifts all that it receives.

use super::message::{Data, Handshake, Message, StoredMarks};

use crate::model::{ClusterLevel, Dot, Feature};
use crate::protocol::completeness::Testimony;

/// A testimony flips the top four bits of a handshake's number.
const TESTIMONY_SHIFT: u32 = 60;

/// The form in which a node at this level sends a message.
pub(crate) fn lowered(message: Message, level: ClusterLevel) -> Message {
    if level.has(Feature::MessageFields) {
        return message;
    }
    match message {
        Message::LeveledHandshake(told, StoredMarks { level, .. }) => {
            Message::Handshake(Handshake { policies: told.policies ^ level_mask(level), ..told })
        }
        Message::TestifiedData(Data { handshake, quorum, mut data }, testimony) => {
            *data = lowered(*data, level);
            Message::Data(Data { handshake: handshake ^ testimony_mask(testimony), quorum, data })
        }
        Message::NoCopyReply(mut reply) => {
            reply.ahead.push(Dot::NEVER);
            Message::ReadReply(reply)
        }
        message => message,
    }
}

/// The form with fields. Only a receiver that knows the original values can find the facts in them, so it gives the digest of its own
/// policies, and the number of its handshake with the sender.
pub(crate) fn lifted(message: Message, policies: u64, number: Option<u64>) -> Message {
    match message {
        Message::Handshake(told) => {
            let oldest = ClusterLevel::OLDEST.number();
            // A new node of the last release begins at level 1.
            let is_told = |level: &u16| told.policies ^ level_mask(*level) == policies;
            let level = (1..=oldest).find(is_told).unwrap_or(oldest);
            Message::LeveledHandshake(
                Handshake { policies: told.policies ^ level_mask(level), ..told },
                StoredMarks::of_level(level),
            )
        }
        Message::Data(Data { handshake, quorum, mut data }) => {
            let bits = number.map_or(0, |number| (number ^ handshake) >> TESTIMONY_SHIFT);
            let testimony = Testimony::try_from(bits as u8).expect("any four bits are a testimony");
            if let Message::ReadReply(mut reply) = *data {
                let is_copy = !reply.ahead.contains(&Dot::NEVER);
                reply.ahead.retain(|dot| *dot != Dot::NEVER);
                *data = if is_copy { Message::ReadReply(reply) } else { Message::NoCopyReply(reply) };
            }
            Message::TestifiedData(
                Data { handshake: handshake ^ testimony_mask(testimony), quorum, data },
                testimony,
            )
        }
        message => message,
    }
}

/// The bits that a level flips in the digest of the policies.
fn level_mask(level: u16) -> u64 {
    u64::from(level - 1).wrapping_mul(0x9e37_79b9_7f4a_7c15)
}

fn testimony_mask(testimony: Testimony) -> u64 {
    u64::from(u8::from(testimony)) << TESTIMONY_SHIFT
}

#[cfg(test)]
#[path = "tenth_level_tests.rs"]
mod tests;
