//! Dot sets by origin, and GC watermarks by groups of keys.

use std::ops::Bound;

use super::cursor::Cursor;
use super::damaged;
use crate::model::{Dot, DotSet, Key, Origin, Retired, Stamp};
use crate::storage::{Batch, Read, StorageError, Table};

/// Stores the sequence numbers of one origin in a table. `runs` are inclusive ranges in ascending order, with
/// gaps between them. An empty list removes the row.
pub fn put_runs(batch: &mut Batch, table: Table, origin: Origin, runs: &[(u64, u64)]) {
    if runs.is_empty() {
        return batch.remove(table, origin.0.to_be_bytes());
    }
    let mut value = Vec::with_capacity(runs.len() * 16);
    for (first, last) in runs {
        value.extend_from_slice(&first.to_be_bytes());
        value.extend_from_slice(&last.to_be_bytes());
    }
    batch.put(table, origin.0.to_be_bytes(), value);
}

/// The row of a set's retired origins. It stands before the rows of all other origins.
const RETIRED: &[u8] = b"";

/// Stores which origins of a set are retired.
pub fn put_retired(batch: &mut Batch, table: Table, retired: Retired) {
    let mut value = retired.below.to_be_bytes().to_vec();
    value.extend_from_slice(&retired.digest.to_be_bytes());
    batch.put(table, RETIRED, value);
}

/// Returns which origins of a set are retired.
///
/// # Errors
/// Fails if the disk is broken or the row is invalid.
pub fn retired(store: &(impl Read + ?Sized), table: Table) -> Result<Retired, StorageError> {
    let Some(value) = store.get(table, RETIRED)? else { return Ok(Retired::default()) };
    let mut at = Cursor { bytes: &value, at: 0 };
    let (below, digest) = (at.u32(), at.u64());
    let retired = below.zip(digest).filter(|_| at.is_done()).map(|(below, digest)| Retired { below, digest });
    retired.ok_or_else(|| damaged("dots", "not a number of retired origins"))
}

/// Returns the ranges of retired origins, as far as the disk still has them.
///
/// # Errors
/// Fails if the disk is broken or a row is invalid.
pub fn retired_ranges(store: &(impl Read + ?Sized), below: u32) -> Result<DotSet, StorageError> {
    let end = Origin::new(below, 0).0.to_be_bytes();
    read_set(store, Table::Seen, (Bound::Excluded(RETIRED), Bound::Excluded(&end)))
}

/// The sequence numbers of one origin: inclusive ranges in ascending order, with gaps between them.
pub type Runs = Vec<(u64, u64)>;

/// Returns the dot set in [`Table::Seen`] or [`Table::Collected`].
///
/// # Errors
/// Fails if the disk is broken or a row is invalid.
pub fn dot_set(store: &(impl Read + ?Sized), table: Table) -> Result<DotSet, StorageError> {
    let retired = retired(store, table)?;
    let first = Origin::new(retired.below, 0).0.to_be_bytes();
    let mut set = read_set(store, table, (Bound::Included(&first), Bound::Unbounded))?;
    set.adopt(retired);
    Ok(set)
}

fn read_set(
    store: &(impl Read + ?Sized),
    table: Table,
    range: crate::storage::Range<'_>,
) -> Result<DotSet, StorageError> {
    let mut set = DotSet::default();
    for (origin, runs) in store.scan(table, range, usize::MAX, false)? {
        let (origin, runs) =
            decode_seen(&origin, &runs).ok_or_else(|| damaged("dots", "not a list of runs"))?;
        for (first, last) in runs {
            if first == 0 || last < first || last > Dot::SEQ_MAX {
                return Err(damaged("dots", "not a run of numbers"));
            }
            set.insert_run(origin, first, last);
        }
    }
    Ok(set)
}

/// The number of groups of keys with a GC watermark each.
pub const CHUNKS: u16 = 4096;

/// The group of a key.
pub fn chunk(key: &Key) -> u16 {
    let hash = xxhash_rust::xxh3::xxh3_64(crate::model::collection::owner_of(key.as_bytes()));
    u16::try_from(hash % u64::from(CHUNKS)).expect("a remainder is smaller than what it was divided by")
}

/// Returns the sequence numbers of one origin.
///
/// # Errors
/// Fails if the disk is broken or the row is invalid.
pub fn runs(store: &(impl Read + ?Sized), table: Table, origin: Origin) -> Result<Runs, StorageError> {
    let name = origin.0.to_be_bytes();
    let Some(value) = store.get(table, &name)? else { return Ok(Runs::new()) };
    let (_, runs) = decode_seen(&name, &value).ok_or_else(|| damaged("dots", "not a list of runs"))?;
    Ok(runs)
}

/// Whether a node has seen a dot. Looks in `seen`, or on disk if the origin of the dot is retired. Also returns
/// `false` if the disk no longer has the ranges of the dot's origin.
///
/// # Errors
/// Fails if the disk is broken or the row is invalid.
pub fn has_seen(store: &(impl Read + ?Sized), seen: &DotSet, dot: Dot) -> Result<bool, StorageError> {
    if dot.origin.generation() >= seen.retired().below {
        return Ok(seen.contains(dot));
    }
    let ranges = runs(store, Table::Seen, dot.origin)?;
    Ok(ranges.iter().any(|(first, last)| (*first..=*last).contains(&dot.seq)))
}

/// Returns the GC watermark of a group: the latest timestamp of its garbage-collected versions.
///
/// # Errors
/// Fails if the disk is broken or the row is invalid.
pub fn gc_watermark(store: &(impl Read + ?Sized), chunk: u16) -> Result<Stamp, StorageError> {
    let Some(value) = store.get(Table::GcWatermarks, &chunk.to_be_bytes())? else {
        return Ok(Stamp::default());
    };
    decode_stamp(&value).ok_or_else(|| damaged("GC watermarks", "not a stamp"))
}

/// Returns the GC watermarks of all groups that have one.
///
/// # Errors
/// Fails if the disk is broken or a row is invalid.
pub fn gc_watermarks(store: &(impl Read + ?Sized)) -> Result<Vec<(u16, Stamp)>, StorageError> {
    gc_watermarks_after(store, None, usize::MAX)
}

/// At most `limit` of the GC watermarks, from the group behind `after` on.
pub(crate) fn gc_watermarks_after(
    store: &(impl Read + ?Sized),
    after: Option<u16>,
    limit: usize,
) -> Result<Vec<(u16, Stamp)>, StorageError> {
    // The rows of the GC evidence follow.
    let (after, end) = (after.map(u16::to_be_bytes), CHUNKS.to_be_bytes());
    let from = after.as_ref().map_or(Bound::Unbounded, |after| Bound::Excluded(after.as_slice()));
    let rows = store.scan(Table::GcWatermarks, (from, Bound::Excluded(&end)), limit, false)?;
    let decode = |(chunk, stamp): &(Vec<u8>, Vec<u8>)| {
        Some((u16::from_be_bytes(chunk.as_slice().try_into().ok()?), decode_stamp(stamp)?))
    };
    rows.iter()
        .map(|row| decode(row).ok_or_else(|| damaged("GC watermarks", "not a stamp of a chunk")))
        .collect()
}

/// Adds the GC watermark of a group to `batch`.
pub fn put_gc_watermark(batch: &mut Batch, chunk: u16, stamp: Stamp) {
    let mut value = stamp.millis.to_be_bytes().to_vec();
    value.extend_from_slice(&stamp.counter.to_be_bytes());
    batch.put(Table::GcWatermarks, chunk.to_be_bytes(), value);
}

fn decode_stamp(bytes: &[u8]) -> Option<Stamp> {
    let mut at = Cursor { bytes, at: 0 };
    let stamp = Stamp { millis: at.u64()?, counter: at.u16()? };
    at.is_done().then_some(stamp)
}

fn decode_seen(origin: &[u8], runs: &[u8]) -> Option<(Origin, Runs)> {
    let origin = Origin(u64::from_be_bytes(origin.try_into().ok()?));
    let mut at = Cursor { bytes: runs, at: 0 };
    let mut out = Vec::with_capacity(runs.len() / 16);
    while !at.is_done() {
        out.push((at.u64()?, at.u64()?));
    }
    Some((origin, out))
}

/// Encodes a dot set: the retired origins, then each other origin with the number of its ranges and the distances
/// between their bounds.
pub fn encode_set(set: &DotSet) -> Vec<u8> {
    let mut out = Vec::new();
    put_number(&mut out, u64::from(set.retired().below));
    if set.retired().below > 0 {
        out.extend_from_slice(&set.retired().digest.to_be_bytes());
    }
    for origin in set.origins() {
        let runs = set.runs(origin);
        out.extend_from_slice(&origin.0.to_be_bytes());
        put_number(&mut out, runs.len() as u64);
        let mut before = 0;
        for &(first, last) in runs {
            put_number(&mut out, first - before);
            put_number(&mut out, last - first);
            before = last;
        }
    }
    out
}

/// Reads what [`encode_set`] wrote; `None` for anything else.
pub fn decode_set(mut rest: &[u8]) -> Option<DotSet> {
    let mut retired = Retired { below: take_number(&mut rest)?.try_into().ok()?, digest: 0 };
    if retired.below > 0 {
        let (digest, after) = rest.split_first_chunk::<8>()?;
        (retired.digest, rest) = (u64::from_be_bytes(*digest), after);
    }
    let mut origins = Vec::new();
    while !rest.is_empty() {
        let (origin, after) = rest.split_first_chunk::<8>()?;
        rest = after;
        let count = take_number(&mut rest)?;
        let mut runs = Vec::new();
        let mut before: u64 = 0;
        for _ in 0..count {
            let first = before.checked_add(take_number(&mut rest)?)?;
            let last = first.checked_add(take_number(&mut rest)?)?;
            runs.push((first, last));
            before = last;
        }
        origins.push((Origin(u64::from_be_bytes(*origin)), runs));
    }
    DotSet::try_from((retired, origins)).ok()
}

/// Writes a number in LEB128: seven bits per byte, the lowest bits first. The top bit is set if more bytes follow.
fn put_number(out: &mut Vec<u8>, mut number: u64) {
    while number >= 0x80 {
        out.push(0x80 | (number & 0x7f) as u8);
        number >>= 7;
    }
    out.push(number as u8);
}

fn take_number(rest: &mut &[u8]) -> Option<u64> {
    let mut number: u64 = 0;
    for shift in (0..63).step_by(7) {
        let (&byte, after) = rest.split_first()?;
        *rest = after;
        number |= u64::from(byte & 0x7f) << shift;
        if byte < 0x80 {
            return Some(number);
        }
    }
    None
}
