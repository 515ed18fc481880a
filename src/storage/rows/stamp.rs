//! The encoding of timestamps in causal metadata.

use super::cursor::Cursor;
use crate::model::Stamp;

pub(super) fn encode_stamp(out: &mut Vec<u8>, stamp: Stamp) {
    out.extend_from_slice(&stamp.millis.to_be_bytes());
    out.extend_from_slice(&stamp.counter.to_be_bytes());
}

pub(super) fn decode_stamp(at: &mut Cursor<'_>) -> Option<Stamp> {
    Some(Stamp { millis: at.u64()?, counter: at.u16()? })
}
