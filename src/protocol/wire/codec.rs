//! Encodes messages into frames of at most [`FRAME_BYTES_MAX`] bytes, and decodes them.
//!
//! This is the only file that uses bincode. A frame is a fixed header and a payload:
//!
//! ```text
//! magic "RKNT" 4 | protocol version u16 | codec u8 | flags u8 | kind u8 | xxh3-64 of the rest u64 | payload
//! ```
//!
//! Integers are little-endian. A message that exceeds one frame is sent in parts (flag bit 0). The payload of
//! each part starts with message number u64, part u16, number of parts u16.
//!
//! Flag bit 1 marks a payload that is compressed with zstd. The checksum covers the compressed bytes, and the
//! expanded payload must still fit one frame. Every node decodes such frames.

use std::collections::BTreeMap;

use bytes::{BufMut, Bytes, BytesMut};
use xxhash_rust::xxh3::Xxh3Default;

use crate::model::keeper::CALL_BYTES_MAX;
use crate::model::{ClusterLevel, ProtocolRange};
use crate::protocol::wire::compression;
use crate::protocol::wire::kinds::{FrameRole, MessageKind};
use crate::protocol::wire::message::Message;

/// Maximum size of a frame in bytes, with its header.
pub const FRAME_BYTES_MAX: usize = 64 * 1024;
/// Maximum size of an encoded message in bytes: the largest value and key, with space for the rest.
pub const MESSAGE_BYTES_MAX: usize = 5 * FRAME_BYTES_MAX / 4 * 16;
/// Maximum number of incomplete messages per peer. The oldest is dropped first.
pub const UNFINISHED_MAX: usize = 4;
/// Maximum number of messages in a bundle. A turn takes a bounded number of frames, and so a bounded number of messages.
pub(crate) const BUNDLED_MAX: usize = 64;
/// The version of the frame header and of the upgrade token. It never changes: new messages need a [`ClusterLevel`].
pub const PROTOCOL_VERSION: u16 = 1;
/// The cluster levels that this build supports.
pub const PROTOCOL: ProtocolRange =
    ProtocolRange { min: ClusterLevel::OLDEST.number(), max: ClusterLevel::LATEST.number() };

const MAGIC: [u8; 4] = *b"RKNT";
const CODEC_BINCODE_FIXED: u8 = 1;
const FLAG_PARTS: u8 = 1;
const FLAG_ZSTD: u8 = 2;
const HEADER_BYTES: usize = 4 + 2 + 1 + 1 + 1 + 8;
const FLAGS_AT: usize = 7;
const KIND_AT: usize = 8;
const HASH_AT: usize = 9;
/// The first bytes of an encoded [`Message::Partition`]: the number of its variant.
const PARTITION_TAG: [u8; 4] = 28_u32.to_le_bytes();
/// The first bytes of an encoded [`Message::Bundle`].
const BUNDLE_TAG: [u8; 4] = 35_u32.to_le_bytes();
/// The frame of a piece of a call without content, such as a ticket or a refusal. It follows no write, so it may overtake data.
const EMPTY_PIECE_BYTES: usize = 84;
const PART_HEADER_BYTES: usize = 8 + 2 + 2;
const PART_BYTES_MAX: usize = FRAME_BYTES_MAX - HEADER_BYTES - PART_HEADER_BYTES;

/// The reason why bytes are not a valid frame or message. The receiver drops them and counts the error.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum WireError {
    /// The frame is shorter than a header or longer than the limit.
    #[error("the frame has {bytes} bytes; {HEADER_BYTES} to {FRAME_BYTES_MAX} are allowed")]
    Length {
        /// The size of the frame in bytes.
        bytes: usize,
    },
    /// The frame does not start with the magic bytes.
    #[error("not a reknit frame")]
    Magic,
    /// The frame has another protocol version.
    #[error("protocol version {0}; this node speaks {PROTOCOL_VERSION}")]
    Version(u16),
    /// The codec or a flag is unknown to this version.
    #[error("unknown codec {codec} or flags {flags:#x}")]
    Codec {
        /// The codec byte.
        codec: u8,
        /// The flags byte.
        flags: u8,
    },
    /// The checksum does not match: the frame was damaged.
    #[error("the frame is damaged: its checksum does not match")]
    Checksum,
    /// The payload does not decode to a message.
    #[error("invalid message: {0}")]
    Payload(String),
    /// Parts of one message contradict each other or exceed the limits.
    #[error("the parts of the message contradict each other")]
    Parts,
    /// The compressed payload is invalid or exceeds its declared size.
    #[error("invalid compressed payload")]
    Compressed,
}

fn config() -> impl bincode::config::Config {
    bincode::config::standard().with_fixed_int_encoding().with_limit::<MESSAGE_BYTES_MAX>()
}

/// Encodes a message into frames, in order. `number` identifies the message among those to the same peer.
///
/// # Errors
/// The message is larger than [`MESSAGE_BYTES_MAX`].
pub fn encode(message: &Message, number: u64) -> Result<Vec<Bytes>, WireError> {
    let payload = encode_payload(message)?;
    if payload.len() > MESSAGE_BYTES_MAX {
        return Err(WireError::Payload(format!(
            "it has {} bytes; the limit is {MESSAGE_BYTES_MAX}",
            payload.len()
        )));
    }
    let kind = kind(message);
    if payload.len() + HEADER_BYTES <= FRAME_BYTES_MAX {
        return Ok(vec![frame(kind, 0, &[], &payload)]);
    }
    let chunks = payload.chunks(PART_BYTES_MAX);
    let parts = u16::try_from(chunks.len()).map_err(|_| WireError::Parts)?;
    let frames = chunks.enumerate().map(|(part, chunk)| {
        let mut head = [0; PART_HEADER_BYTES];
        head[..8].copy_from_slice(&number.to_le_bytes());
        head[8..10].copy_from_slice(&(part as u16).to_le_bytes());
        head[10..].copy_from_slice(&parts.to_le_bytes());
        frame(kind, FLAG_PARTS, &head, chunk)
    });
    Ok(frames.collect())
}

/// Whether a message is small enough to be sent.
pub fn fits(message: &Message) -> bool {
    size(message).is_some_and(|bytes| bytes <= MESSAGE_BYTES_MAX)
}

/// The number of bytes of an encoded message, without headers of frames. `None` if it cannot be encoded.
pub(crate) fn size(message: &Message) -> Option<usize> {
    bincode::serde::encode_into_std_write(message, &mut std::io::sink(), config()).ok()
}

fn encode_payload(message: &Message) -> Result<Vec<u8>, WireError> {
    // Most messages fit into this capacity, so the buffer rarely has to grow.
    let is_step = MessageKind::of_frame_for(message).is_some_and(|kind| kind.role == FrameRole::Step);
    let mut payload = Vec::with_capacity(if is_step { FRAME_BYTES_MAX } else { 512 });
    bincode::serde::encode_into_std_write(message, &mut payload, config())
        .map_err(|error| WireError::Payload(error.to_string()))?;
    Ok(payload)
}

fn frame(kind: u8, flags: u8, head: &[u8], payload: &[u8]) -> Bytes {
    let mut out = BytesMut::with_capacity(HEADER_BYTES + head.len() + payload.len());
    out.put_slice(&MAGIC);
    out.put_u16_le(PROTOCOL_VERSION);
    out.put_u8(CODEC_BINCODE_FIXED);
    out.put_u8(flags);
    out.put_u8(kind);
    out.put_u64_le(0);
    out.put_slice(head);
    out.put_slice(payload);
    let sum = checksum(&out);
    out[HASH_AT..HEADER_BYTES].copy_from_slice(&sum.to_le_bytes());
    out.freeze()
}

/// Wraps any payload in a valid frame, so that tools can test the decoder.
#[cfg(feature = "simulation")]
pub fn frame_around(kind: u8, payload: &[u8]) -> Bytes {
    frame(kind, 0, &[], payload)
}

/// Compresses a frame. Returns it unchanged if that saves too little.
pub fn compressed(frame: &Bytes) -> Bytes {
    let flags = frame[FLAGS_AT];
    if flags & FLAG_ZSTD != 0 {
        return frame.clone();
    }
    match compression::compress(&frame[HEADER_BYTES..]) {
        Some(payload) => self::frame(frame[KIND_AT], flags | FLAG_ZSTD, &[], &payload),
        None => frame.clone(),
    }
}

/// Like [`frame_around`], but marks the payload as compressed, whether it is or not.
#[cfg(feature = "simulation")]
pub fn frame_around_compressed(kind: u8, payload: &[u8]) -> Bytes {
    frame(kind, FLAG_ZSTD, &[], payload)
}

fn checksum(frame: &[u8]) -> u64 {
    let mut hasher = Xxh3Default::new();
    hasher.update(&frame[..HASH_AT]);
    hasher.update(&frame[HEADER_BYTES..]);
    hasher.digest()
}

/// The kind byte of a message. Queues and counters use it without decoding the message.
pub fn kind(message: &Message) -> u8 {
    MessageKind::of_frame_for(message).map_or(0, |kind| kind.byte)
}

/// The name of a message's kind in traces and metrics.
pub fn name(message: &Message) -> &'static str {
    name_of(kind(message))
}

/// The name of the kind with this byte.
pub fn name_of(kind: u8) -> &'static str {
    MessageKind::of_byte(kind).map_or("unknown", |kind| kind.name)
}

/// Whether a frame carries data. Control frames are sent before data frames.
pub fn is_data(frame: &[u8]) -> bool {
    kind_of(frame).and_then(MessageKind::of_byte).is_some_and(MessageKind::is_data)
}

pub(crate) fn kind_of(frame: &[u8]) -> Option<u8> {
    frame.get(KIND_AT).copied()
}

pub(crate) fn role(frame: &[u8]) -> FrameRole {
    match kind_of(frame).and_then(MessageKind::of_byte) {
        Some(MessageKind { name: "call", .. }) if frame.len() <= EMPTY_PIECE_BYTES => FrameRole::Control,
        Some(kind) => kind.role,
        None => FrameRole::Control,
    }
}

fn compact() -> impl bincode::config::Config {
    bincode::config::standard().with_limit::<MESSAGE_BYTES_MAX>()
}

/// A frame of the link layer. Its numbers have variable lengths.
pub(crate) fn encode_compact(kind: u8, content: &impl serde::Serialize) -> Bytes {
    frame(
        kind,
        0,
        &[],
        &bincode::serde::encode_to_vec(content, compact()).expect("plain data can be encoded"),
    )
}

pub(crate) fn decode_compact<T: serde::de::DeserializeOwned>(frame: Bytes) -> Result<T, WireError> {
    let decoded = bincode::serde::decode_from_slice(&open(frame)?.2, compact());
    decoded.map(|(content, _)| content).map_err(|error| WireError::Payload(error.to_string()))
}

/// The content of a call between nodes, or of its answer.
pub(crate) fn encode_call(content: &impl serde::Serialize) -> Bytes {
    bincode::serde::encode_to_vec(content, bincode::config::standard())
        .expect("plain data can be encoded")
        .into()
}

pub(crate) fn decode_call<T: serde::de::DeserializeOwned>(bytes: &[u8]) -> Result<T, WireError> {
    let decoded =
        bincode::serde::decode_from_slice(bytes, bincode::config::standard().with_limit::<CALL_BYTES_MAX>());
    decoded.map(|(content, _)| content).map_err(|error| WireError::Payload(error.to_string()))
}

/// Whether an uncompressed frame contains a whole [`Message::Partition`] or [`Message::Bundle`]. Its kind is that of an
/// inner message.
pub(crate) fn is_of_partition(frame: &[u8]) -> bool {
    let tag = frame.get(HEADER_BYTES..).and_then(<[u8]>::first_chunk);
    frame.get(FLAGS_AT) == Some(&0) && matches!(tag, Some(&(PARTITION_TAG | BUNDLE_TAG)))
}

/// Whether bytes look like a frame. Only [`Assembler::push`] checks them fully.
pub fn is_frame(bytes: &[u8]) -> bool {
    (HEADER_BYTES..=FRAME_BYTES_MAX).contains(&bytes.len()) && bytes[..4] == MAGIC
}

/// Reassembles the messages of one peer from their frames.
#[derive(Debug, Default)]
pub struct Assembler {
    unfinished: BTreeMap<u64, Unfinished>,
    arrivals: u64,
}

#[derive(Debug)]
struct Unfinished {
    arrived: u64,
    parts: Vec<Option<Bytes>>,
}

impl Assembler {
    /// Takes a frame. Returns the message that it completes, if any.
    ///
    /// # Errors
    /// The frame is invalid. Earlier frames are kept.
    pub fn push(&mut self, frame: Bytes) -> Result<Option<Message>, WireError> {
        let (flags, kind_byte, payload) = open(frame)?;
        if flags & FLAG_PARTS == 0 {
            return decode(kind_byte, &payload).map(Some);
        }
        let Some(payload) = self.collect(payload)? else { return Ok(None) };
        decode(kind_byte, &payload).map(Some)
    }

    fn collect(&mut self, payload: Bytes) -> Result<Option<Bytes>, WireError> {
        if payload.len() <= PART_HEADER_BYTES {
            return Err(WireError::Parts);
        }
        let number = u64::from_le_bytes(payload[..8].try_into().expect("eight bytes"));
        let part = usize::from(u16::from_le_bytes([payload[8], payload[9]]));
        let parts = usize::from(u16::from_le_bytes([payload[10], payload[11]]));
        // Reject a message in a single part. It must be sent as a plain frame, so that each message has only one
        // encoding.
        if parts < 2 || part >= parts || parts * PART_BYTES_MAX > MESSAGE_BYTES_MAX + PART_BYTES_MAX {
            return Err(WireError::Parts);
        }
        self.arrivals += 1;
        let arrived = self.arrivals;
        let entry =
            self.unfinished.entry(number).or_insert_with(|| Unfinished { arrived, parts: vec![None; parts] });
        if entry.parts.len() != parts {
            self.unfinished.remove(&number);
            return Err(WireError::Parts);
        }
        entry.parts[part] = Some(payload.slice(PART_HEADER_BYTES..));
        if entry.parts.iter().all(Option::is_some) {
            let entry = self.unfinished.remove(&number).expect("just looked at");
            let parts: Vec<Bytes> = entry.parts.into_iter().flatten().collect();
            return Ok(Some(parts.concat().into()));
        }
        if self.unfinished.len() > UNFINISHED_MAX {
            let oldest = self.unfinished.iter().min_by_key(|(_, unfinished)| unfinished.arrived);
            let oldest = *oldest.expect("there are several").0;
            self.unfinished.remove(&oldest);
        }
        Ok(None)
    }
}

/// Checks a frame. Returns its flags, kind and payload.
fn open(frame: Bytes) -> Result<(u8, u8, Bytes), WireError> {
    if frame.len() < HEADER_BYTES || frame.len() > FRAME_BYTES_MAX {
        return Err(WireError::Length { bytes: frame.len() });
    }
    if frame[..4] != MAGIC {
        return Err(WireError::Magic);
    }
    let version = u16::from_le_bytes([frame[4], frame[5]]);
    if version != PROTOCOL_VERSION {
        return Err(WireError::Version(version));
    }
    let sum = u64::from_le_bytes(frame[HASH_AT..HEADER_BYTES].try_into().expect("eight bytes"));
    if sum != checksum(&frame) {
        return Err(WireError::Checksum);
    }
    let (codec, flags, kind) = (frame[6], frame[FLAGS_AT], frame[KIND_AT]);
    if codec != CODEC_BINCODE_FIXED || flags & !(FLAG_PARTS | FLAG_ZSTD) != 0 {
        return Err(WireError::Codec { codec, flags });
    }
    let payload = frame.slice(HEADER_BYTES..);
    if flags & FLAG_ZSTD == 0 {
        return Ok((flags, kind, payload));
    }
    let payload =
        compression::expand(&payload, FRAME_BYTES_MAX - HEADER_BYTES).ok_or(WireError::Compressed)?;
    Ok((flags, kind, payload.into()))
}

/// The encoded variant numbers of the messages that contain another one, and the position of that one.
const DATA_VARIANTS: (&[u32], usize) = (&[14, 50], 20);
const PARTITION_VARIANTS: (&[u32], usize) = (&[28], 12);

/// Whether a message contains others in a way that no node sends. Unbounded nesting would overflow the stack.
fn is_nested(payload: &[u8]) -> bool {
    let variant = |at: usize| {
        let bytes = payload.get(at..at + 4)?;
        Some(u32::from_le_bytes(bytes.try_into().expect("four bytes")))
    };
    let mut at = 0;
    let is_one_of = |variants: &[u32], at| variant(at).is_some_and(|found| variants.contains(&found));
    for (outer, inner_at) in [PARTITION_VARIANTS, DATA_VARIANTS] {
        if is_one_of(outer, at) {
            at += inner_at;
        }
    }
    let containers = [PARTITION_VARIANTS.0, DATA_VARIANTS.0, &[u32::from_le_bytes(BUNDLE_TAG)]];
    at > 0 && containers.iter().any(|variants| is_one_of(variants, at))
}

/// Decodes the message at the start of `rest`, and moves behind it.
fn take_message(rest: &mut &[u8]) -> Result<Message, WireError> {
    if is_nested(rest) {
        return Err(WireError::Payload("a message with too many others inside".into()));
    }
    let (message, used) = bincode::serde::decode_from_slice::<Message, _>(rest, config())
        .map_err(|error| WireError::Payload(error.to_string()))?;
    *rest = &rest[used..];
    Ok(message)
}

/// Like [`take_message`], for a bundle. The nesting of each part is checked before it is decoded.
fn take_bundle(rest: &mut &[u8]) -> Result<Message, WireError> {
    let invalid = || WireError::Payload(format!("a bundle has 2 to {BUNDLED_MAX} messages of partitions"));
    let (count, parts) = rest[BUNDLE_TAG.len()..].split_first_chunk().ok_or_else(invalid)?;
    let count = u64::from_le_bytes(*count);
    if !(2..=BUNDLED_MAX as u64).contains(&count) {
        return Err(invalid());
    }
    *rest = parts;
    let part = |_| if rest.starts_with(&PARTITION_TAG) { take_message(rest) } else { Err(invalid()) };
    (0..count).map(part).collect::<Result<_, _>>().map(Message::Bundle)
}

fn decode(kind_byte: u8, mut payload: &[u8]) -> Result<Message, WireError> {
    let take = if payload.starts_with(&BUNDLE_TAG) { take_bundle } else { take_message };
    let message = take(&mut payload)?;
    if !payload.is_empty() {
        return Err(WireError::Payload(format!("{} unexpected bytes at the end", payload.len())));
    }
    if kind(&message) != kind_byte {
        return Err(WireError::Payload("the kind byte does not match".into()));
    }
    Ok(message)
}

#[cfg(test)]
#[path = "codec_tests.rs"]
mod tests;
