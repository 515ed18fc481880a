//! A lane: frames as one stream of bytes in each direction. The stream can be cut and resumed at any byte.

use bytes::{Buf, BufMut, Bytes, BytesMut};

use super::packet::LanePart;
use crate::protocol::wire::codec::FRAME_BYTES_MAX;

/// Each frame follows its length.
const PREFIX_BYTES: usize = 4;

#[derive(Debug, Default)]
pub(super) struct ByteLane {
    /// The bytes from `confirmed` on.
    outgoing: BytesMut,
    pub confirmed: u64,
    pub sent: u64,
    /// The beginning of the next frame.
    incoming: BytesMut,
    pub received: u64,
    /// The end of the peer's stream, as far as it has told.
    pub announced: u64,
}

impl ByteLane {
    pub fn push(&mut self, frame: &[u8]) {
        self.outgoing.put_u32(frame.len() as u32);
        self.outgoing.put_slice(frame);
    }

    pub fn end(&self) -> u64 {
        self.confirmed + self.outgoing.len() as u64
    }

    pub fn unsent(&self) -> u64 {
        self.end() - self.sent
    }

    /// Sends up to `most` bytes.
    pub fn take(&mut self, most: u64) -> LanePart {
        debug_assert!(self.sent >= self.confirmed, "bytes that have arrived are sent again");
        let (at, length) = (self.sent, most.min(self.unsent()));
        let bytes =
            Bytes::copy_from_slice(&self.outgoing[(at - self.confirmed) as usize..][..length as usize]);
        self.sent += length;
        LanePart { received: self.received, at, bytes, waiting: self.unsent() }
    }

    /// The peer has everything before this position.
    pub fn confirm(&mut self, position: u64) {
        let position = position.clamp(self.confirmed, self.end());
        let count = (position - self.confirmed) as usize;
        (self.confirmed, self.sent) = (position, self.sent.max(position));
        if count == self.outgoing.len() {
            // An idle lane holds no memory.
            self.outgoing = BytesMut::new();
        } else {
            self.outgoing.advance(count);
        }
    }

    /// Adds the frames that these bytes complete. Ignores bytes behind a gap. Returns `false` if they are no frames.
    pub fn receive(&mut self, part: &LanePart, frames: &mut Vec<Bytes>) -> bool {
        let end = part.at.saturating_add(part.bytes.len() as u64);
        self.announced = self.announced.max(end.saturating_add(part.waiting));
        if (part.at..end).contains(&self.received) {
            self.incoming.put_slice(&part.bytes[(self.received - part.at) as usize..]);
            self.received = end;
        }
        while let Some(prefix) = self.incoming.first_chunk() {
            let length = u32::from_be_bytes(*prefix) as usize;
            if self.incoming.len() - PREFIX_BYTES < length {
                return length <= FRAME_BYTES_MAX;
            }
            self.incoming.advance(PREFIX_BYTES);
            frames.push(self.incoming.split_to(length).freeze());
        }
        true
    }
}
