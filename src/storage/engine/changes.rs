//! A list of changed rows in one buffer. The open turn, the write-ahead log and the layers all use this format.
//!
//! A change consists of the number of its table, its key and its value. Key and value each follow their length.

use crate::storage::Table;

/// Stands in the place of a value's length if the row was removed.
const REMOVED: u32 = u32::MAX;

/// A changed row.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct RowChange<'a> {
    pub table: Table,
    pub key: &'a [u8],
    /// `None` removes the row.
    pub value: Option<&'a [u8]>,
}

/// Changes in the order in which they were added. The list must stay below 4 GiB.
#[derive(Clone, Debug, Default)]
pub struct ChangeList(Vec<u8>);

impl ChangeList {
    /// Checks bytes from the disk. Returns `None` if they are no list of changes.
    pub fn parse(bytes: Vec<u8>) -> Option<ChangeList> {
        let mut rest = bytes.as_slice();
        while !rest.is_empty() {
            take_change(&mut rest)?;
        }
        Some(ChangeList(bytes))
    }

    pub fn as_bytes(&self) -> &[u8] {
        &self.0
    }

    /// Removes all changes, and keeps at most `bytes_max` bytes of memory for the next ones.
    pub fn clear(&mut self, bytes_max: usize) {
        self.0.clear();
        self.0.shrink_to(bytes_max);
    }

    /// Adds a change and returns its offset.
    pub fn push(&mut self, change: RowChange<'_>) -> u32 {
        let offset = length(&self.0);
        self.0.push(change.table as u8);
        for bytes in [Some(change.key), change.value] {
            self.0.extend_from_slice(&bytes.map_or(REMOVED, length).to_be_bytes());
            self.0.extend_from_slice(bytes.unwrap_or_default());
        }
        offset
    }

    /// The change that begins at `offset`.
    pub fn at(&self, offset: u32) -> RowChange<'_> {
        take_change(&mut &self.0[offset as usize..]).expect("a change begins at this offset")
    }

    /// All changes with their offsets.
    pub fn iter(&self) -> impl Iterator<Item = (u32, RowChange<'_>)> {
        let mut rest = self.as_bytes();
        std::iter::from_fn(move || Some((length(&self.0) - length(rest), take_change(&mut rest)?)))
    }

    /// A copy without the changes at these offsets, which must be in ascending order.
    pub fn without(&self, offsets: &[u32]) -> ChangeList {
        let mut parts = Vec::with_capacity(offsets.len() + 1);
        let mut start = 0;
        for &offset in offsets {
            let (before, mut rest) = self.0.split_at(offset as usize);
            parts.push(&before[start..]);
            take_change(&mut rest);
            start = self.0.len() - rest.len();
        }
        parts.push(&self.0[start..]);
        ChangeList(parts.concat())
    }
}

fn length(bytes: &[u8]) -> u32 {
    u32::try_from(bytes.len()).expect("turns are far below 4 GiB")
}

#[inline]
fn take_change<'a>(bytes: &mut &'a [u8]) -> Option<RowChange<'a>> {
    let table = *Table::ALL.get(usize::from(*bytes.split_off_first()?))?;
    Some(RowChange { table, key: take_bytes(bytes)??, value: take_bytes(bytes)? })
}

/// Takes a length and that many bytes: `Some(None)` for a removed value, `None` if `bytes` is too short.
#[inline]
fn take_bytes<'a>(bytes: &mut &'a [u8]) -> Option<Option<&'a [u8]>> {
    let (length, rest) = bytes.split_first_chunk()?;
    *bytes = rest;
    match u32::from_be_bytes(*length) {
        REMOVED => Some(None),
        length => bytes.split_off(..length as usize).map(Some),
    }
}
