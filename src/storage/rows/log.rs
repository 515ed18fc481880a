//! The change log: the versions on this disk, in the order in which they were written to it.
//!
//! Each stored version has one entry. When a version is replaced, its entry is removed, and the new version gets one
//! at the end. A reader that goes through the log once therefore misses nothing: all later changes are ahead of it.

use std::collections::BTreeMap;
use std::ops::Bound;

use bytes::Bytes;

use super::cursor::Cursor;
use super::recent_places::RecentPlaces;
use super::{damaged, decode_dot, encode_dot};
use crate::model::{Dot, DotSet, Key, LogPosition, NodeId};
use crate::storage::{Batch, Read, StorageError, Table};

/// Maximum number of process starts that the disk remembers, each with the end of the log at that time.
pub const BOOTS_MAX: usize = 64;

const END: &str = "log-end";
const BOOTS: &str = "boots";

/// An entry of the change log.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct LogEntry {
    /// The place of the entry. Places count the changes of this disk from 1, and are never reused.
    pub at: u64,
    /// The version.
    pub dot: Dot,
    /// Its key.
    pub key: Key,
}

/// The end of the log, and its end at each recent process start.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct ChangeLog {
    end: u64,
    /// The end of the log as stored on disk.
    saved_end: u64,
    /// Random ids of process starts, oldest first, each with the end of the log at that time.
    boots: Vec<(u64, u64)>,
    recent: RecentPlaces,
    /// Whether the format lets the large values of new versions lie apart from their records.
    pub(crate) keeps_values_apart: bool,
}

impl ChangeLog {
    /// Lets large values lie apart. Only a running node may, because the disk may still have an old format.
    pub(crate) fn keeping_values_apart(self) -> ChangeLog {
        ChangeLog { keeps_values_apart: true, ..self }
    }

    /// Loads the end of the log.
    ///
    /// # Errors
    /// The disk is broken, or a row is invalid.
    pub fn load(store: &(impl Read + ?Sized)) -> Result<ChangeLog, StorageError> {
        let end = match store.get(Table::Meta, END.as_bytes())? {
            Some(end) => number(&end).ok_or_else(|| damaged("end of the log", "not a number"))?,
            None => 0,
        };
        let boots = store.get(Table::Meta, BOOTS.as_bytes())?.unwrap_or_default();
        let mut at = Cursor { bytes: &boots, at: 0 };
        let mut log = ChangeLog { end, saved_end: end, ..ChangeLog::default() };
        while !at.is_done() {
            let boot = at.u64().zip(at.u64()).ok_or_else(|| damaged("boots", "not pairs of numbers"))?;
            log.boots.push(boot);
        }
        Ok(log)
    }

    /// Like [`ChangeLog::load`], for a disk that may have lost the row with the end, or have an old one.
    pub(in crate::storage) fn load_after_damage(store: &impl Read) -> Result<ChangeLog, StorageError> {
        let last = store.scan(Table::Log, (Bound::Unbounded, Bound::Unbounded), 1, true)?;
        let log = ChangeLog::load(store)?;
        Ok(ChangeLog { end: last.first().and_then(|(at, _)| number(at)).unwrap_or(0).max(log.end), ..log })
    }

    /// Adds this process start to `batch`. `boot` is a random id.
    pub fn begin_boot(&mut self, boot: u64, batch: &mut Batch) {
        self.boots.push((boot, self.end));
        let first = self.boots.len().saturating_sub(BOOTS_MAX);
        self.boots.drain(..first);
        let numbers = self.boots.iter().flat_map(|(boot, end)| [*boot, *end]);
        batch.put(Table::Meta, BOOTS, numbers.flat_map(u64::to_be_bytes).collect::<Vec<u8>>());
    }

    /// Makes all positions so far invalid, because versions have gone without an entry that says so.
    pub(crate) fn invalidate_positions(&mut self, batch: &mut Batch) {
        let last = std::mem::take(&mut self.boots).pop().map_or(0, |(boot, _)| boot);
        self.begin_boot(xxhash_rust::xxh3::xxh3_64(&last.to_be_bytes()), batch);
    }

    /// The place of the last entry so far; 0 before the first one.
    pub fn end(&self) -> u64 {
        self.end
    }

    /// The position of a reader that has read everything up to `at`.
    pub fn position(&self, at: u64) -> LogPosition {
        let boot = self.boots.last().map_or(0, |(boot, _)| *boot);
        LogPosition { boot, at, end: self.end }
    }

    /// Like [`ChangeLog::position`], but valid only until the next start. It suits a reader that has met damage which the log does
    /// not show: a restored disk may have the same log without that damage.
    pub(crate) fn fleeting_position(&self, at: u64) -> LogPosition {
        let position = self.position(at);
        LogPosition { boot: !position.boot, ..position }
    }

    /// Whether this is a valid result of [`ChangeLog::fleeting_position`].
    pub(crate) fn is_fleeting(&self, position: LogPosition) -> bool {
        let is_of_this_start = self.boots.last().is_some_and(|(boot, _)| !*boot == position.boot);
        is_of_this_start && position.at <= position.end && position.end <= self.end
    }

    /// Whether a reader may continue from this position. It may not if an older state of the disk was restored since
    /// then, because new versions may have places that the reader has already passed.
    pub fn is_valid(&self, position: LogPosition) -> bool {
        let Some(boot) = self.boots.iter().position(|(boot, _)| *boot == position.boot) else {
            return self.is_fleeting(position);
        };
        let end = self.boots.get(boot + 1).map_or(self.end, |(_, end)| *end);
        position.at <= position.end && position.end <= end
    }

    /// Uses up a place for a change that leaves no entry. Later positions are then invalid on a disk from before that change.
    pub(super) fn skip_place(&mut self) {
        self.end += 1;
    }

    /// Adds an entry for a new version.
    pub(super) fn append(&mut self, batch: &mut Batch, dot: Dot, key: &Key) {
        self.end += 1;
        self.recent.insert(dot, self.end);
        batch.put(Table::Log, self.end.to_be_bytes(), [&encode_dot(dot)[..], key.as_bytes()].concat());
        batch.put(Table::Dots, encode_dot(dot), self.end.to_be_bytes());
    }

    /// Removes the entry of a version.
    ///
    /// # Errors
    /// The disk is broken.
    pub fn remove(
        &self,
        store: &(impl Read + ?Sized),
        batch: &mut Batch,
        dot: Dot,
    ) -> Result<(), StorageError> {
        // A recent entry may be gone already. Removing it again does no harm, because places are never reused.
        let at = self.recent.get(dot).map_or_else(|| place(store, dot), |at| Ok(Some(at)))?;
        if let Some(at) = at {
            batch.remove(Table::Log, at.to_be_bytes());
            batch.remove(Table::Dots, encode_dot(dot));
        }
        Ok(())
    }

    /// Adds the end of the log to `batch`, for a copy of this log.
    pub fn put_end(&self, batch: &mut Batch) {
        batch.put(Table::Meta, END, self.end.to_be_bytes());
    }

    /// Adds the end of the log to `batch` if it has changed. It belongs to the same transaction as the entries.
    pub fn save(&mut self, batch: &mut Batch) {
        if self.end != self.saved_end {
            batch.put(Table::Meta, END, self.end.to_be_bytes());
            self.saved_end = self.end;
        }
    }
}

/// At most `limit` entries of the log after the place `after`, in order.
///
/// # Errors
/// The disk is broken, or a row is invalid.
pub fn log_entries(
    store: &(impl Read + ?Sized),
    after: u64,
    limit: usize,
) -> Result<Vec<LogEntry>, StorageError> {
    let after = after.to_be_bytes();
    let rows = store.scan(Table::Log, (Bound::Excluded(after.as_slice()), Bound::Unbounded), limit, false)?;
    rows.iter().map(|(at, entry)| decode_entry(at, entry)).collect()
}

/// The place of a stored version in the log.
///
/// # Errors
/// The disk is broken.
pub fn place(store: &(impl Read + ?Sized), dot: Dot) -> Result<Option<u64>, StorageError> {
    Ok(store.get(Table::Dots, &encode_dot(dot))?.and_then(|place| number(&place)))
}

/// Returns at most `limit` dots of stored versions from `first` to `last`, both included, with their keys.
///
/// # Errors
/// The disk is broken, or a row is invalid.
pub fn dots(
    store: &(impl Read + ?Sized),
    first: Dot,
    last: Dot,
    limit: usize,
) -> Result<Vec<(Dot, Key)>, StorageError> {
    let (first, last) = (encode_dot(first), encode_dot(last));
    let range = (Bound::Included(first.as_slice()), Bound::Included(last.as_slice()));
    let mut out = Vec::new();
    for (dot, at) in store.scan(Table::Dots, range, limit, false)? {
        let dot = decode_dot(&dot).ok_or_else(|| damaged("dot", "wrong length"))?;
        let entry = store.get(Table::Log, &at)?.ok_or_else(|| damaged("dot", "no entry in the log"))?;
        out.push((dot, decode_entry(&at, &entry)?.key));
    }
    Ok(out)
}

fn decode_entry(at: &[u8], entry: &[u8]) -> Result<LogEntry, StorageError> {
    let at = number(at).ok_or_else(|| damaged("log", "not a place"))?;
    let (dot, key) = entry.split_at_checked(16).ok_or_else(|| damaged("log", "no dot"))?;
    let dot = decode_dot(dot).ok_or_else(|| damaged("log", "no dot"))?;
    let key = Key::try_from(Bytes::copy_from_slice(key)).map_err(|error| damaged("key in the log", error))?;
    Ok(LogEntry { at, dot, key })
}

fn number(bytes: &[u8]) -> Option<u64> {
    Some(u64::from_be_bytes(bytes.try_into().ok()?))
}

/// Adds a checkpoint: `seen` contains every entry up to `at`.
pub fn put_checkpoint(batch: &mut Batch, at: u64, seen: &DotSet) {
    batch.put(Table::Checkpoints, at.to_be_bytes(), super::sets::encode_set(seen));
}

/// Removes the checkpoint at this place.
pub fn remove_checkpoint(batch: &mut Batch, at: u64) {
    batch.remove(Table::Checkpoints, at.to_be_bytes());
}

/// The places of all checkpoints, in order.
///
/// # Errors
/// The disk is broken, or a row is invalid.
pub fn checkpoints(store: &(impl Read + ?Sized)) -> Result<Vec<u64>, StorageError> {
    let rows = store.scan(Table::Checkpoints, (Bound::Unbounded, Bound::Unbounded), usize::MAX, false)?;
    let place = |(at, _): &(Vec<u8>, Vec<u8>)| number(at).ok_or_else(|| damaged("checkpoint", "not a place"));
    rows.iter().map(place).collect()
}

/// The content of the checkpoint at this place.
///
/// # Errors
/// The disk is broken, or a row is invalid.
pub fn checkpoint(store: &(impl Read + ?Sized), at: u64) -> Result<Option<DotSet>, StorageError> {
    let Some(bytes) = store.get(Table::Checkpoints, &at.to_be_bytes())? else { return Ok(None) };
    super::sets::decode_set(&bytes).map(Some).ok_or_else(|| damaged("checkpoint", "not a set of dots"))
}

/// Stores how far this node has read the log of a peer. `None` removes the row.
pub fn put_position(batch: &mut Batch, peer: &NodeId, position: Option<LogPosition>) {
    let peer = peer.as_str().as_bytes();
    let Some(LogPosition { boot, at, end }) = position else { return batch.remove(Table::Positions, peer) };
    batch.put(Table::Positions, peer, [boot, at, end].map(u64::to_be_bytes).concat());
}

/// How far this node has read the logs of its peers.
///
/// # Errors
/// The disk is broken, or a row is invalid.
pub fn positions(store: &(impl Read + ?Sized)) -> Result<BTreeMap<NodeId, LogPosition>, StorageError> {
    let range = (Bound::Included(super::key_marks::END), Bound::Unbounded);
    let rows = store.scan(Table::Positions, range, usize::MAX, false)?;
    let decode = |(peer, value): &(Vec<u8>, Vec<u8>)| {
        let mut from = Cursor { bytes: value, at: 0 };
        let (boot, at, end) = (from.u64()?, from.u64()?, from.u64()?);
        let peer = NodeId::new(std::str::from_utf8(peer).ok()?).ok()?;
        from.is_done().then_some((peer, LogPosition { boot, at, end }))
    };
    rows.iter().map(|row| decode(row).ok_or_else(|| damaged("position", "not of a log"))).collect()
}

#[cfg(test)]
#[path = "log_tests.rs"]
mod tests;
