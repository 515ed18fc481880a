//! The frames of served actors and of their clients. Each ends with a checksum, so no message looks like a keepalive.

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use xxhash_rust::xxh3::xxh3_64;

use crate::actor::decode;
use crate::transport::{Dialect, LaneLimit, Pace};
use crate::{Address, MESSAGE_BYTES_MAX, NodeId, QUEUE_BYTES_MAX, QUEUE_MESSAGES_MAX};

const CHECKSUM_BYTES: usize = 4;
/// Maximum size of a frame: a message, with the head of a [`Call`] and a checksum.
pub(super) const FRAME_BYTES_MAX: usize = MESSAGE_BYTES_MAX + 16;
/// A node closes the connection of a client that has asked nothing for this long.
pub(super) const CLIENT_IDLE_MAX: Duration = Duration::from_secs(60);

/// Silence shows a dead link quickly. Writes wait long, because a slow actor must lose no messages.
pub(super) const PACE: Pace = Pace {
    keepalive_interval: Duration::from_secs(1),
    silence_max: Duration::from_secs(5),
    write_timeout: Duration::from_secs(600),
    finish_timeout: Duration::from_secs(60),
};

#[derive(Default)]
pub(super) struct Messages;

impl Dialect for Messages {
    const LANES: &[LaneLimit] = &[LaneLimit {
        frames: QUEUE_MESSAGES_MAX,
        bytes: QUEUE_BYTES_MAX + QUEUE_MESSAGES_MAX * CHECKSUM_BYTES,
    }];
    /// As in the simulator, a message for a peer that has just started arrives.
    const RETRY_WAIT_MAX: Option<Duration> = Some(Duration::from_millis(250));

    fn is_valid(frame: &Bytes) -> bool {
        frame.split_last_chunk().is_some_and(|(content, sum)| checksum(content) == *sum)
    }
}

/// A frame of a client. Each connection has one call at a time.
#[derive(Serialize, Deserialize)]
pub(super) enum Call {
    Ask(Bytes),
    /// Adds a member, or removes it.
    SetMember(NodeId, Option<Address>),
}

#[derive(Serialize, Deserialize)]
pub(super) enum Answer {
    Reply(Bytes),
    Members(BTreeMap<NodeId, Address>),
    Refused(String),
    Lost(String),
}

fn checksum(content: &[u8]) -> [u8; CHECKSUM_BYTES] {
    (xxh3_64(content) as u32).to_le_bytes()
}

pub(super) fn sealed(content: &[u8]) -> Bytes {
    [content, &checksum(content)].concat().into()
}

/// A frame without its checksum. `None` for an empty one.
pub(super) fn content(frame: &[u8]) -> Option<&[u8]> {
    frame.split_last_chunk::<CHECKSUM_BYTES>().map(|(content, _)| content)
}

/// The frame of a value of this crate.
pub(super) fn pack(value: &impl Serialize) -> Bytes {
    sealed(&postcard::to_vec(value).expect("our types have an encoding"))
}

pub(super) fn unpack<T: DeserializeOwned>(frame: &Bytes) -> Result<T, String> {
    decode(content(frame).filter(|_| Messages::is_valid(frame)).ok_or("its checksum is wrong")?)
}
