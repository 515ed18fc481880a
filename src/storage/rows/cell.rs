//! The encoding of a cell. Square brackets stand for a byte 0, or for a byte 1 and their content.
//!
//! ```text
//! cell:  flags u8 | [stamp | tombstone u8 | votes u16 | joined u64 | dot] | since u64 | ended u64 | reset
//!        | below u32 | [at u64 | dot | sum i128] | shares u32 | share for each
//! share: origin u64 | (0, stamp) or (1, seq u64) | began u64 | at u64 | touched u64
//!        | 4 times [seq u64 | sum i128] | closed u8
//! ```

use std::cmp::Reverse;

use super::cursor::Cursor;
use super::stamp::{decode_stamp, encode_stamp};
use super::{count, encode_dot};
use crate::model::cell::{FoldedSum, RunningSum, Share, ShareId, ShareStart, WriteRank};
use crate::model::{Amount, Cell, Origin, WallTime};

const FLAG_VALUE: u8 = 1;
const FLAG_LIFETIME: u8 = 2;
const FLAG_COUNTED: u8 = 4;
/// The size of a share without sums.
const SHARE_BYTES_MIN: usize = 46;

pub(super) fn encode(out: &mut Vec<u8>, cell: &Cell) {
    let flag = |is_set: bool, flag: u8| if is_set { flag } else { 0 };
    out.reserve(128 + cell.shares.len() * 96);
    out.push(
        flag(cell.has_value, FLAG_VALUE)
            | flag(cell.has_lifetime, FLAG_LIFETIME)
            | flag(cell.is_counted, FLAG_COUNTED),
    );
    out.push(u8::from(cell.base.is_some()));
    if let Some(WriteRank { stamp, tombstone, votes, author_joined: Reverse(joined), dot }) = cell.base {
        encode_stamp(out, stamp);
        out.push(u8::from(tombstone));
        out.extend_from_slice(&votes.to_be_bytes());
        out.extend_from_slice(&joined.0.to_be_bytes());
        out.extend_from_slice(&encode_dot(dot));
    }
    out.extend_from_slice(&cell.since.0.to_be_bytes());
    out.extend_from_slice(&cell.ended.0.to_be_bytes());
    encode_stamp(out, cell.reset);
    out.extend_from_slice(&cell.below.to_be_bytes());
    out.push(u8::from(cell.folded.is_some()));
    if let Some(FoldedSum { at, dot, sum }) = cell.folded {
        out.extend_from_slice(&at.0.to_be_bytes());
        out.extend_from_slice(&encode_dot(dot));
        out.extend_from_slice(&sum.0.to_be_bytes());
    }
    out.extend_from_slice(&count(cell.shares.len()));
    cell.shares.iter().for_each(|share| encode_share(out, share));
}

fn encode_share(out: &mut Vec<u8>, share: &Share) {
    out.extend_from_slice(&share.id.origin.0.to_be_bytes());
    out.push(u8::from(matches!(share.id.start, ShareStart::Seq(_))));
    match share.id.start {
        ShareStart::Part(began) => encode_stamp(out, began),
        ShareStart::Seq(seq) => out.extend_from_slice(&seq.to_be_bytes()),
    }
    for number in [share.began.0, share.at.0, share.touched] {
        out.extend_from_slice(&number.to_be_bytes());
    }
    for running in [share.added, share.removed, share.expired, share.delivered] {
        let is_there = running != RunningSum::default();
        out.push(u8::from(is_there));
        if is_there {
            out.extend_from_slice(&running.seq.to_be_bytes());
            out.extend_from_slice(&running.sum.0.to_be_bytes());
        }
    }
    out.push(u8::from(share.is_closed));
}

/// Accepts only the bytes that [`encode`] writes, so that equal cells have equal bytes.
pub(super) fn decode(at: &mut Cursor<'_>) -> Option<Cell> {
    let flags = at.u8().filter(|flags| flags & !(FLAG_VALUE | FLAG_LIFETIME | FLAG_COUNTED) == 0)?;
    Some(Cell {
        has_value: flags & FLAG_VALUE != 0,
        has_lifetime: flags & FLAG_LIFETIME != 0,
        is_counted: flags & FLAG_COUNTED != 0,
        base: if boolean(at)? { Some(decode_rank(at)?) } else { None },
        since: time(at)?,
        ended: time(at)?,
        reset: decode_stamp(at)?,
        below: at.u32()?,
        folded: if boolean(at)? {
            Some(FoldedSum { at: time(at)?, dot: at.dot()?, sum: amount(at)? })
        } else {
            None
        },
        shares: decode_shares(at)?,
    })
}

fn decode_rank(at: &mut Cursor<'_>) -> Option<WriteRank> {
    let (stamp, tombstone, votes) = (decode_stamp(at)?, boolean(at)?, at.u16()?);
    Some(WriteRank { stamp, tombstone, votes, author_joined: Reverse(time(at)?), dot: at.dot()? })
}

fn decode_shares(at: &mut Cursor<'_>) -> Option<Vec<Share>> {
    let count = at.u32()? as usize;
    // The count may be false, so the bytes bound the memory.
    let mut shares = Vec::with_capacity(count.min(at.bytes.len() / SHARE_BYTES_MIN));
    for _ in 0..count {
        shares.push(decode_share(at)?);
    }
    Some(shares)
}

fn decode_share(at: &mut Cursor<'_>) -> Option<Share> {
    let origin = Origin(at.u64()?);
    let start = if boolean(at)? { ShareStart::Seq(at.u64()?) } else { ShareStart::Part(decode_stamp(at)?) };
    Some(Share {
        id: ShareId { origin, start },
        began: time(at)?,
        at: time(at)?,
        touched: at.u64()?,
        added: decode_running(at)?,
        removed: decode_running(at)?,
        expired: decode_running(at)?,
        delivered: decode_running(at)?,
        is_closed: boolean(at)?,
    })
}

fn decode_running(at: &mut Cursor<'_>) -> Option<RunningSum> {
    if !boolean(at)? {
        return Some(RunningSum::default());
    }
    Some(RunningSum { seq: at.u64()?, sum: amount(at)? }).filter(|running| *running != RunningSum::default())
}

fn boolean(at: &mut Cursor<'_>) -> Option<bool> {
    at.u8().filter(|byte| *byte <= 1).map(|byte| byte == 1)
}

fn time(at: &mut Cursor<'_>) -> Option<WallTime> {
    at.u64().map(WallTime)
}

fn amount(at: &mut Cursor<'_>) -> Option<Amount> {
    at.u128().map(|units| Amount(units.cast_signed()))
}
