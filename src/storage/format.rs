//! Format numbers: a store and a backup name the encoding of their rows.
//!
//! A release opens every format up to [`Format::LATEST`], and refuses later ones. A node writes the format of its
//! cluster level, so the last release can open its data until that level rises.
//!
//! A data directory names its format in a row. Without that row, its tables tell format 1 from format 2. A
//! backup names it in its first line, such as `reknit backup 3`. Formats 1 and 2 both begin with `reknit
//! backup 1`, and their rows tell them apart. An export has the field `format` in each version.

use std::fmt;

use super::{Batch, Read, StorageError, Table};
use crate::model::ClusterLevel;

/// The row of [`Table::Meta`] with the number, in two bytes. Release d5583f5 does not write it.
pub(super) const ROW: &[u8] = b"format";

/// A format that this release can read and write. Format 1 is [converted](super::format1) instead.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct Format(u16);

impl Format {
    /// Format 2, which release d5583f5 writes.
    pub(crate) const SECOND: Format = Format(2);
    /// The first format with sorted runs.
    pub(super) const SORTED_RUNS: Format = Format(7);
    /// The format to which a node converts earlier ones.
    pub(crate) const CONVERTED: Format = Format::of(ClusterLevel::OLDEST);
    /// The latest format that this release knows.
    pub(crate) const LATEST: Format = Format::of(ClusterLevel::LATEST);

    /// The format of a node at this cluster level.
    pub(crate) const fn of(level: ClusterLevel) -> Format {
        Format(level.number() + 1)
    }

    /// The format with this number. Fails with [`StorageError::Format`] if this release does not know it.
    pub(crate) fn new(number: u16) -> Result<Format, StorageError> {
        let known = Some(Format(number)).filter(|format| (Format::SECOND..=Format::LATEST).contains(format));
        known.ok_or_else(|| too_new(&format!("the data has format {number}")))
    }

    /// The number of the format.
    pub(crate) const fn number(self) -> u16 {
        self.0
    }

    /// The cluster level at which a node with data of this format works.
    pub(crate) fn level(self) -> ClusterLevel {
        ClusterLevel::new(self.0 - 1).unwrap_or(ClusterLevel::OLDEST)
    }
}

impl fmt::Display for Format {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.number().fmt(f)
    }
}

/// The format of a store. Fails if the disk is broken, or if this release does not know the format.
pub(crate) fn of(store: &(impl Read + ?Sized)) -> Result<Format, StorageError> {
    store.get(Table::Meta, ROW)?.map_or(Ok(Format::SECOND), |value| decode(&value))
}

/// Whether a store has the row of the format.
pub(crate) fn is_named(store: &(impl Read + ?Sized)) -> Result<bool, StorageError> {
    Ok(store.get(Table::Meta, ROW)?.is_some())
}

/// The format that a row names, if it is the row of the format.
pub(super) fn in_row(table: Table, key: &[u8], value: &[u8]) -> Option<Result<Format, StorageError>> {
    (table == Table::Meta && key == ROW).then(|| decode(value))
}

fn decode(value: &[u8]) -> Result<Format, StorageError> {
    let number = value.try_into().map_err(|_| StorageError::Damaged("format: not a number".into()))?;
    Format::new(u16::from_be_bytes(number))
}

/// Adds the format to `batch`.
pub(crate) fn put(batch: &mut Batch, format: Format) {
    batch.put(Table::Meta, ROW, format.number().to_be_bytes());
}

/// The refusal of data that a later release wrote. `found` is a sentence about it.
pub(super) fn too_new(found: &str) -> StorageError {
    StorageError::Format(format!(
        "{found}, but this release reads formats 1 to {}; use the release that wrote it, or a later one",
        Format::LATEST
    ))
}
