//! Copies a store of format 1 into an empty one. The old store is only read.

use std::collections::BTreeMap;
use std::ops::Bound;

use bytes::Bytes;

use super::{head, members, records};
use crate::model::{Dot, DotSet, Entry, Key, Policies, Row, Stamp, Version};
use crate::storage::format::{self, Format};
use crate::storage::rows::cursor::Cursor;
use crate::storage::rows::{self, ChangeLog};
use crate::storage::{Batch, Read, Storage, StorageError, Table};

/// Number of rows that are read at a time. A row has up to 1 MiB.
const READ_ROWS: usize = 64;
/// The new store commits after at least this many bytes.
const WRITE_BYTES: usize = 8 << 20;
/// Maximum number of corrupt records. Their keys are kept in memory.
const CORRUPT_MAX: usize = 100_000;
/// The row of [`Table::Meta`] with the [`ConvertedState`].
const CONVERTED_STATE: &[u8] = b"converted-from-1";

/// How far a conversion has come.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
#[non_exhaustive]
pub struct ConversionProgress {
    /// Number of keys that are converted, deleted ones included.
    pub keys: u64,
    /// Number of keys whose record was corrupt. They are in quarantine until a peer repairs them.
    pub corrupt: u64,
}

/// The state of a store at its conversion. Release 14b3d3a has told clients nothing beyond it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct ConvertedState {
    pub(crate) seen: DotSet,
    /// The latest timestamp.
    pub(crate) stamp: Stamp,
}

/// Fills `new` with the content of `old`, and calls `report` after every few megabytes. After an error, `new` is incomplete.
///
/// # Errors
/// A disk failed, `old` is damaged, or `policies` are not those that `old` was written with.
pub(crate) fn convert(
    old: &dyn Read,
    new: &mut impl Storage,
    policies: Option<&Policies>,
    report: &mut dyn FnMut(ConversionProgress),
) -> Result<ConversionProgress, StorageError> {
    let seen = rows::dot_set(old, Table::Seen)?;
    let mut conversion = Conversion {
        old,
        new,
        policies,
        report,
        batch: Batch::default(),
        log: ChangeLog::default(),
        state: ConvertedState { seen, stamp: Stamp::default() },
        is_all_seen: true,
        progress: ConversionProgress::default(),
    };
    for table in [Table::Collected, Table::GcWatermarks, Table::Quarantine] {
        for_each_row(old, table, |key, value| {
            conversion.batch.put(table, key, value);
            conversion.commit_if_full()
        })?;
    }
    conversion.copy_records()?;
    conversion.copy_orphans()?;
    conversion.copy_members()?;
    conversion.finish()
}

/// The state at the conversion, if this store was converted from format 1.
///
/// # Errors
/// The disk is broken, or the row is invalid.
pub(crate) fn converted_state(store: &(impl Read + ?Sized)) -> Result<Option<ConvertedState>, StorageError> {
    let Some(row) = store.get(Table::Meta, CONVERTED_STATE)? else { return Ok(None) };
    let decode = || {
        let mut at = Cursor { bytes: &row, at: 0 };
        let stamp = Stamp { millis: at.u64()?, counter: at.u16()? };
        Some(ConvertedState { stamp, seen: rows::decode_set(&row[at.at..])? })
    };
    decode().map(Some).ok_or_else(|| damaged("the state at the conversion"))
}

struct Conversion<'a, S> {
    old: &'a dyn Read,
    new: &'a mut S,
    policies: Option<&'a Policies>,
    report: &'a mut dyn FnMut(ConversionProgress),
    batch: Batch,
    log: ChangeLog,
    state: ConvertedState,
    /// Whether `seen` contains the dots of all versions so far.
    is_all_seen: bool,
    progress: ConversionProgress,
}

impl<S: Storage> Conversion<'_, S> {
    fn copy_records(&mut self) -> Result<(), StorageError> {
        let mut corrupt = BTreeMap::new();
        for_each_row(self.old, Table::Records, |key, record| {
            let key = Key::try_from(Bytes::from(key)).map_err(|_| damaged("the key of a record"))?;
            match records::versions(self.old, &key, &record.into())? {
                Some(versions) => return self.put_record(&key, versions),
                None if corrupt.len() == CORRUPT_MAX => return Err(damaged("a large part of the records")),
                None => corrupt.insert(Bytes::from(key), Vec::new()),
            };
            Ok(())
        })?;
        if !corrupt.is_empty() {
            // In format 1, this table names the key of each stored version.
            for_each_row(self.old, Table::Dots, |dot, key| {
                corrupt
                    .get_mut(key.as_slice())
                    .into_iter()
                    .for_each(|dots| dots.extend(rows::decode_dot(&dot)));
                Ok(())
            })?;
        }
        corrupt.into_iter().try_for_each(|(key, dots)| self.put_corrupt(key, &dots))
    }

    fn put_record(&mut self, key: &Key, versions: Vec<Version>) -> Result<(), StorageError> {
        let versions = versions.into_iter().map(|version| self.unpack(key, version));
        let row = Row { versions: versions.collect::<Result<_, _>>()? };
        let policy = self.policies.map(|policies| policies.of(key));
        let keeps_several = policy.is_none_or(|policy| policy.is_history() || policy.has_causality_tokens());
        if row.versions.len() > 1 && !keeps_several {
            return Err(StorageError::Format(format!(
                "{key} has several versions in format 1, but a policy that keeps one; \
                 set the `policies` that the data was written with"
            )));
        }
        self.state.stamp = self.state.stamp.max(row.stamp());
        self.is_all_seen &= row.dots().all(|dot| self.state.seen.contains(dot));
        rows::put_row(self.new, &mut self.log, &mut self.batch, key, &row, &[])?;
        self.progress.keys += 1;
        self.commit_if_full()
    }

    /// Keeps the versions that can be read. The dots of the others leave `seen`, so that peers send them again.
    fn put_corrupt(&mut self, key: Bytes, dots: &[Dot]) -> Result<(), StorageError> {
        let key = Key::try_from(key).expect("it was a key before");
        let (mut saved, mut lost) = (Vec::new(), Vec::new());
        for dot in dots {
            match records::version_apart(self.old, &key, *dot)? {
                Some(version) => saved.push(version),
                None => lost.push(*dot),
            }
        }
        if !lost.is_empty() || dots.is_empty() {
            lost.iter().for_each(|dot| self.state.seen.remove(*dot));
            let record = self.old.get(Table::Records, key.as_bytes())?.unwrap_or_default();
            rows::put_quarantined(&mut self.batch, &key, record, &lost);
            self.progress.corrupt += 1;
        }
        self.put_record(&key, saved)
    }

    fn copy_orphans(&mut self) -> Result<(), StorageError> {
        for_each_row(self.old, Table::Orphans, |dot, row| {
            let key =
                rows::key_of_orphan(&row).and_then(|key| Key::try_from(Bytes::copy_from_slice(key)).ok());
            let key = key.ok_or_else(|| damaged("the key of an orphaned version"))?;
            let record = Bytes::copy_from_slice(&row[size_of::<u32>() + key.as_bytes().len()..]);
            match records::versions(self.old, &key, &record)?.and_then(|mut versions| versions.pop()) {
                Some(version) => {
                    let version = self.unpack(&key, version)?;
                    rows::put_orphan(&mut self.batch, &Entry { key, version });
                }
                // It stays listed as a corrupt one.
                None => self.batch.put(Table::Orphans, dot, row),
            }
            self.commit_if_full()
        })
    }

    /// Copies the member table and the identity. A restored backup has neither.
    fn copy_members(&mut self) -> Result<(), StorageError> {
        for_each_row(self.old, Table::Members, |id, row| {
            rows::put_member(
                &mut self.batch,
                &members::member(&id, &row).ok_or_else(|| damaged("a member"))?,
            );
            Ok(())
        })?;
        let is_filling = rows::is_filling(self.old)?;
        rows::put_filling(&mut self.batch, is_filling);
        for_each_row(self.old, Table::Meta, |name, row| {
            if rows::is_identity(Table::Meta, &name) {
                let identity = members::identity(&row, is_filling).ok_or_else(|| damaged("the identity"))?;
                self.state.stamp = self.state.stamp.max(identity.high_water);
                rows::put_identity_in(&mut self.batch, &identity, Format::CONVERTED);
            }
            Ok(())
        })
    }

    /// Stores `seen` and the format. The node computes the range digests at its start.
    fn finish(mut self) -> Result<ConversionProgress, StorageError> {
        let ConvertedState { seen, stamp } = &self.state;
        seen.origins()
            .for_each(|origin| rows::put_runs(&mut self.batch, Table::Seen, origin, seen.runs(origin)));
        if self.is_all_seen && self.log.end() > 0 {
            // Peers and clients that have seen as much need not read the new log.
            rows::put_checkpoint(&mut self.batch, self.log.end(), seen);
        }
        self.log.save(&mut self.batch);
        let state = [&stamp.millis.to_be_bytes()[..], &stamp.counter.to_be_bytes(), &rows::encode_set(seen)];
        self.batch.put(Table::Meta, CONVERTED_STATE, state.concat());
        format::put(&mut self.batch, Format::CONVERTED);
        self.commit()?;
        Ok(self.progress)
    }

    fn unpack(&self, key: &Key, version: Version) -> Result<Version, StorageError> {
        let policy = self.policies.map(|policies| policies.of(key));
        let is_written = |origin| !self.state.seen.runs(origin).is_empty();
        Ok(head::unpack(key, version, policy, is_written).map_err(StorageError::Format)?.version)
    }

    fn commit_if_full(&mut self) -> Result<(), StorageError> {
        if self.batch.as_bytes().len() >= WRITE_BYTES {
            self.commit()?;
            (self.report)(self.progress);
        }
        Ok(())
    }

    fn commit(&mut self) -> Result<(), StorageError> {
        self.new.apply(std::mem::take(&mut self.batch))?;
        self.new.persist().map(drop)
    }
}

fn for_each_row(
    store: &dyn Read,
    table: Table,
    mut take: impl FnMut(Vec<u8>, Vec<u8>) -> Result<(), StorageError>,
) -> Result<(), StorageError> {
    let mut after = Bound::Unbounded;
    loop {
        let page =
            store.scan(table, (after.as_ref().map(Vec::as_slice), Bound::Unbounded), READ_ROWS, false)?;
        let Some((last, _)) = page.last() else { return Ok(()) };
        after = Bound::Excluded(last.clone());
        page.into_iter().try_for_each(|(key, value)| take(key, value))?;
    }
}

fn damaged(what: &str) -> StorageError {
    StorageError::Damaged(format!("{what} is invalid"))
}
