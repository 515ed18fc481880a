//! Reads the versions of a key in dot order and in pieces, because the [shelf] of a history can be larger than the memory.
//!
//! The pieces of one row may come from different turns or snapshots. Versions that are removed in between are left out.

use itertools::Itertools;

use super::*;
use crate::model::DotSet;

/// A piece ends once it has this many bytes.
pub(super) const PIECE_BYTES_MAX: usize = 1 << 20;

/// The reason why [`visit_versions`] has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum PieceEnd {
    /// The visitor is full. It has seen the version with this dot last.
    Full(Dot),
    /// No version is left.
    Complete,
    /// The record is [corrupt](Record::Corrupt).
    Corrupt,
}

/// A pass over the shelf of a history. It leaves out the edits that are written after it has begun.
#[derive(Clone, Debug)]
pub(crate) struct RowPieces {
    key: Key,
    shelved: DotSet,
    after: Option<Dot>,
    is_complete: bool,
}

impl RowPieces {
    /// `None` unless the key has a shelf.
    pub fn begin(store: &(impl Read + ?Sized), key: &Key) -> Result<Option<RowPieces>, StorageError> {
        Ok(shelf::load(store, key)?.map(|(listed, shelf)| RowPieces {
            key: key.clone(),
            shelved: shelf.spanned_dots(&listed),
            after: None,
            is_complete: false,
        }))
    }

    pub fn key(&self) -> &Key {
        &self.key
    }

    /// Whether the last piece has been read.
    pub fn is_complete(&self) -> bool {
        self.is_complete
    }

    /// The next versions. `None` if the record is corrupt.
    pub fn next_piece(&mut self, store: &(impl Read + ?Sized)) -> Result<Option<Vec<Version>>, StorageError> {
        let mut piece = Vec::new();
        let mut bytes = 0;
        let add = |version: Version| {
            bytes += size_of::<Version>() + version.size();
            piece.push(version);
            bytes >= PIECE_BYTES_MAX
        };
        match visit_versions(store, &self.key, self.after, |dot| self.shelved.contains(dot), add)? {
            PieceEnd::Full(last) => self.after = Some(last),
            PieceEnd::Complete => self.is_complete = true,
            PieceEnd::Corrupt => return Ok(None),
        }
        Ok(Some(piece))
    }
}

/// Shows `visit` the wanted versions of a key that follow the dot `after`, until it returns that it is full. The visit that reaches
/// the end also notices a version that is missing from the shelf.
pub(crate) fn visit_versions(
    store: &(impl Read + ?Sized),
    key: &Key,
    after: Option<Dot>,
    is_wanted: impl Fn(Dot) -> bool,
    mut visit: impl FnMut(Version) -> bool,
) -> Result<PieceEnd, StorageError> {
    let is_next = |dot: Dot| Some(dot) > after && is_wanted(dot);
    let mut end_with = |version: Version| {
        let dot = version.dot;
        visit(version).then_some(PieceEnd::Full(dot))
    };
    let Some((listed, shelf)) = shelf::load(store, key)? else {
        let record = stored_record(store, key)?.unwrap_or(Record::Absent);
        let end = if record.is_sound() { PieceEnd::Complete } else { PieceEnd::Corrupt };
        let versions = record.row().unwrap_or_default().versions.into_iter();
        return Ok(versions.filter(|version| is_next(version.dot)).find_map(end_with).unwrap_or(end));
    };
    let shelved = shelf.rows(store, key, &listed, after).map_ok(|(dot, bytes)| (dot, Some(bytes)));
    let recent = listed.iter().map(|dot| Ok((*dot, None)));
    let dot_of = |row: &Result<(Dot, _), _>| row.as_ref().ok().map(|(dot, _)| *dot);
    let mut passed = 0;
    for row in shelved.merge_by(recent, |one, other| dot_of(one) <= dot_of(other)) {
        let (dot, bytes) = row?;
        passed += usize::from(bytes.is_some());
        if !is_next(dot) {
            continue;
        }
        let is_listed = bytes.is_none();
        let version = match bytes {
            Some(bytes) => decode_apart(store, key, dot, bytes)?,
            None => version_apart(store, key, dot)?,
        };
        let end = match version {
            Some(version) => end_with(version),
            None if is_listed => Some(PieceEnd::Corrupt),
            // The row may be left over from a corrupt record, and no part of the shelf.
            None => (!is_shelf_sound(store, key)?).then_some(PieceEnd::Corrupt),
        };
        if let Some(end) = end {
            return Ok(end);
        }
    }
    if after.is_some() {
        passed = shelf.rows(store, key, &listed, None).process_results(|rows| rows.count())?;
    }
    let is_sound = shelf.has_count(passed) || is_shelf_sound(store, key)?;
    Ok(if is_sound { PieceEnd::Complete } else { PieceEnd::Corrupt })
}

/// Whether all versions on the shelf of a key are there and pass their checksums. It holds one value at a time. A key without a
/// shelf passes.
pub(crate) fn is_shelf_sound(store: &(impl Read + ?Sized), key: &Key) -> Result<bool, StorageError> {
    let Some((listed, shelf)) = shelf::load(store, key)? else { return Ok(true) };
    let mut sound = 0;
    for row in shelf.rows(store, key, &listed, None) {
        let (dot, bytes) = row?;
        sound += usize::from(decode_apart(store, key, dot, bytes)?.is_some());
    }
    Ok(shelf.has_count(sound))
}
