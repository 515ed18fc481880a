//! GC evidence: for each of the keys that were garbage-collected last, a hash of the key and the timestamp of its delete.
//!
//! The rows share [`Table::GcWatermarks`] with the watermarks. Each group of keys has a
//! limit of its own. A partition contains whole groups, so the partitions of a rule together stay within the same limit.
//! Under a rule with tags, each partition has keys of all groups, and the limit holds for each.
//!
//! The rows of collections belong to the group of their owner, and have the same limit once more. Their hashes are the last of the
//! group. The first of these has their gap in place of a delete, so it reaches peers like any evidence.

use std::ops::Bound;

use super::damaged;
use super::sets::{CHUNKS, gc_watermarks};
use crate::model::{Key, Stamp};
use crate::storage::{Batch, Read, Storage, StorageError, Table};

/// Maximum number of keys with evidence in one group.
pub(crate) const GROUP_KEYS_MAX: usize = 384;
/// Number of keys that a full group keeps. These are 1.3 million in all groups.
pub(crate) const GROUP_KEYS_KEPT: usize = 320;

/// First byte of the row with the number of keys in a group. The group follows.
const COUNT_ROW: u8 = 0x40;
const COLLECTION_COUNT_ROW: u8 = 0x41;
/// First byte of the row of a key. Its hash follows.
const KEY_ROW: u8 = 0x80;
/// The row of the [`Gaps`].
const GAPS_ROW: [u8; 1] = [0xc0];
const GROUP_BITS: u32 = CHUNKS.trailing_zeros();
/// The bits that are set in the hashes of the rows of collections.
const COLLECTION_BITS: u64 = (u64::MAX >> GROUP_BITS) & !(u32::MAX as u64);

/// The hash of a key. Its first bits are the group of the key.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct KeyHash(pub(crate) u64);

impl KeyHash {
    /// The greatest hash.
    pub(crate) const LAST: KeyHash = KeyHash(u64::MAX);

    /// The hash of this key.
    pub(crate) fn of(key: &Key) -> KeyHash {
        let hash = |key: &Key| xxhash_rust::xxh3::xxh3_64(key.as_bytes()).rotate_right(GROUP_BITS);
        let own = hash(key);
        KeyHash(
            key.owner().map_or(own, |owner| {
                hash(&owner) >> 32 << 32 | COLLECTION_BITS | u64::from(own as u32).max(1)
            }),
        )
    }

    /// The hash under which the gap stands, if this is the hash of a collection's row.
    pub(crate) fn gap(self) -> Option<KeyHash> {
        (self.0 & COLLECTION_BITS == COLLECTION_BITS).then_some(KeyHash(self.0 >> 32 << 32))
    }

    fn group(self) -> u16 {
        u16::try_from(self.0 >> (u64::BITS - GROUP_BITS)).expect("a group has few bits")
    }

    fn row(self) -> [u8; 9] {
        let mut row = [KEY_ROW; 9];
        row[1..].copy_from_slice(&self.0.to_be_bytes());
        row
    }
}

/// The latest timestamps of garbage-collected versions for which a node has no evidence.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct Gaps {
    /// Of those that were collected below cluster level 3.
    pub(crate) unrecorded: Stamp,
    /// Of those whose evidence has made room for later ones.
    pub(crate) dropped: Stamp,
}

impl Gaps {
    /// The timestamp after which the evidence is complete.
    pub(crate) fn end(self) -> Stamp {
        self.unrecorded.max(self.dropped)
    }
}

/// The timestamp of the latest garbage-collected version of a key, if there is evidence of one.
pub(crate) fn deleted_at(store: &(impl Read + ?Sized), hash: KeyHash) -> Result<Option<Stamp>, StorageError> {
    store.get(Table::GcWatermarks, &hash.row())?.map(|value| decode(&value)).transpose()
}

/// Whether the evidence names a key, or may have named it before it was full.
pub(crate) fn may_name(store: &impl Read, hash: KeyHash) -> Result<bool, StorageError> {
    Ok(deleted_at(store, hash)?.is_some() || gaps(store)?.dropped > Stamp::default())
}

/// The latest timestamp without evidence among the rows of collections that share a limit with this key.
pub(crate) fn own_gap(store: &(impl Read + ?Sized), hash: KeyHash) -> Result<Stamp, StorageError> {
    Ok(hash.gap().map_or(Ok(None), |gap| deleted_at(store, gap))?.unwrap_or_default())
}

/// At most `limit` keys after `after` and up to `last`, in the order of their hashes.
pub(crate) fn page(
    store: &(impl Read + ?Sized),
    after: Option<KeyHash>,
    last: KeyHash,
    limit: usize,
) -> Result<Vec<(KeyHash, Stamp)>, StorageError> {
    let (after, last) = (after.map(KeyHash::row), last.row());
    let from = after.as_ref().map_or(&[KEY_ROW][..], |row| row);
    let rows =
        store.scan(Table::GcWatermarks, (Bound::Excluded(from), Bound::Included(&last)), limit, false)?;
    let read = |(row, value): (Vec<u8>, Vec<u8>)| {
        Ok((hash_in(&row).ok_or_else(|| damaged("GC evidence", "not a hash"))?, decode(&value)?))
    };
    rows.into_iter().map(read).collect()
}

/// Records that a version of a key was garbage-collected. A full group drops its earliest timestamps.
pub(crate) fn add(store: &mut impl Storage, hash: KeyHash, stamp: Stamp) -> Result<(), StorageError> {
    let before = deleted_at(store, hash)?;
    if before >= Some(stamp) {
        return Ok(());
    }
    let mut batch = Batch::default();
    batch.put(Table::GcWatermarks, hash.row(), encode(stamp));
    if before.is_some() {
        return store.apply(batch);
    }
    let count = count(store, hash)?;
    if count == 0 {
        begin(store)?;
    }
    put_count(&mut batch, hash, count + 1);
    store.apply(batch)?;
    if count < GROUP_KEYS_MAX { Ok(()) } else { trim(store, hash) }
}

/// Stores the gaps, unless they are stored. This must happen before a GC watermark rises because of a version with evidence.
pub(crate) fn begin(store: &mut impl Storage) -> Result<(), StorageError> {
    if store.get(Table::GcWatermarks, &GAPS_ROW)?.is_some() { Ok(()) } else { widen(store, Gaps::default()) }
}

/// The gaps in the evidence. Before [`begin`], these are all versions that the GC watermarks stand for.
pub(crate) fn gaps(store: &(impl Read + ?Sized)) -> Result<Gaps, StorageError> {
    let Some(value) = store.get(Table::GcWatermarks, &GAPS_ROW)? else {
        return Ok(Gaps { unrecorded: latest_collected(store)?, ..Gaps::default() });
    };
    let (unrecorded, dropped) = value.split_at(value.len() / 2);
    Ok(Gaps { unrecorded: decode(unrecorded)?, dropped: decode(dropped)? })
}

/// Adds to the gaps in the evidence.
pub(crate) fn widen(store: &mut impl Storage, more: Gaps) -> Result<(), StorageError> {
    let Gaps { unrecorded, dropped } = gaps(store)?;
    let value = [encode(unrecorded.max(more.unrecorded)), encode(dropped.max(more.dropped))].concat();
    let mut batch = Batch::default();
    batch.put(Table::GcWatermarks, GAPS_ROW, value);
    store.apply(batch)
}

/// The latest of all GC watermarks.
pub(crate) fn latest_collected(store: &(impl Read + ?Sized)) -> Result<Stamp, StorageError> {
    Ok(gc_watermarks(store)?.into_iter().map(|(_, stamp)| stamp).max().unwrap_or_default())
}

/// The group whose evidence a row of [`Table::GcWatermarks`] belongs to. `None` for a watermark and for the gaps.
pub(crate) fn group_of_row(row: &[u8]) -> Option<u16> {
    match row {
        [COUNT_ROW | COLLECTION_COUNT_ROW, high, low] => Some(u16::from_be_bytes([*high, *low])),
        _ => hash_in(row).map(KeyHash::group),
    }
}

fn hash_in(row: &[u8]) -> Option<KeyHash> {
    Some(KeyHash(u64::from_be_bytes(row.strip_prefix(&[KEY_ROW])?.try_into().ok()?)))
}

/// Drops the earliest timestamps in the group of a key.
fn trim(store: &mut impl Storage, hash: KeyHash) -> Result<(), StorageError> {
    let within = u64::MAX >> GROUP_BITS;
    let after = (hash.0 & !within).checked_sub(1).map(KeyHash);
    let mut keys = page(store, after, KeyHash(hash.0 | within), usize::MAX)?;
    keys.retain(|(other, _)| other.gap() == hash.gap() && Some(*other) != hash.gap());
    keys.sort_unstable_by_key(|(hash, stamp)| (*stamp, *hash));
    let (gone, kept) = keys.split_at(keys.len().saturating_sub(GROUP_KEYS_KEPT));
    let mut batch = Batch::default();
    gone.iter().for_each(|(hash, _)| batch.remove(Table::GcWatermarks, hash.row()));
    put_count(&mut batch, hash, kept.len());
    store.apply(batch)?;
    let dropped = gone.last().map(|(_, stamp)| *stamp).unwrap_or_default();
    match hash.gap() {
        Some(gap) => add(store, gap, dropped),
        None => widen(store, Gaps { dropped, ..Gaps::default() }),
    }
}

fn count_row(hash: KeyHash) -> [u8; 3] {
    let [high, low] = hash.group().to_be_bytes();
    [if hash.gap().is_some() { COLLECTION_COUNT_ROW } else { COUNT_ROW }, high, low]
}

fn count(store: &(impl Read + ?Sized), hash: KeyHash) -> Result<usize, StorageError> {
    let Some(value) = store.get(Table::GcWatermarks, &count_row(hash))? else { return Ok(0) };
    let value = value.try_into().map_err(|_| damaged("GC evidence", "not a number of keys"))?;
    Ok(u16::from_be_bytes(value).into())
}

fn put_count(batch: &mut Batch, hash: KeyHash, count: usize) {
    batch.put(Table::GcWatermarks, count_row(hash), u16::try_from(count).unwrap_or(u16::MAX).to_be_bytes());
}

/// Valid timestamps have 48 bits of milliseconds.
fn encode(stamp: Stamp) -> [u8; 8] {
    (stamp.millis.min(Stamp::MILLIS_MAX) << u16::BITS | u64::from(stamp.counter)).to_be_bytes()
}

fn decode(value: &[u8]) -> Result<Stamp, StorageError> {
    let bytes: [u8; 8] = value.try_into().map_err(|_| damaged("GC evidence", "not a stamp"))?;
    let millis = (u64::from_be_bytes(bytes) >> u16::BITS).min(Stamp::MILLIS_MAX);
    Ok(Stamp { millis, counter: u16::from_be_bytes([bytes[6], bytes[7]]) })
}

#[cfg(test)]
#[path = "evidence_tests.rs"]
mod tests;
