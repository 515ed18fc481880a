//! A list of changed rows in one buffer. The open turn, the write-ahead log and the layers all use this format.
//!
//! A change consists of the number of its table, its key and its value. Key and value each follow their length.

use super::table::Table;

/// Stands in the place of a value's length if the row was removed.
const REMOVED: u32 = u32::MAX;

/// The table and the two lengths of a change.
const HEADER_BYTES: usize = 9;
/// A batch begins with this much memory. It is enough for one write of a small value.
const FIRST_BYTES: usize = 768;

/// A changed row.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct RowChange<'a> {
    /// The table of the row.
    pub table: Table,
    /// The key of the row.
    pub key: &'a [u8],
    /// `None` removes the row.
    pub value: Option<&'a [u8]>,
}

/// A list of changes, applied in order. It must stay below 4 GiB.
#[derive(Clone, Debug, Default)]
pub struct Batch(Vec<u8>);

impl Batch {
    /// Sets a row.
    pub fn put(&mut self, table: Table, key: impl AsRef<[u8]>, value: impl AsRef<[u8]>) {
        self.push(RowChange { table, key: key.as_ref(), value: Some(value.as_ref()) });
    }

    /// Removes a row if it exists.
    pub fn remove(&mut self, table: Table, key: impl AsRef<[u8]>) {
        self.push(RowChange { table, key: key.as_ref(), value: None });
    }

    /// Adds a change.
    #[inline]
    pub fn push(&mut self, change: RowChange<'_>) {
        let bytes = HEADER_BYTES + change.key.len() + change.value.map_or(0, <[u8]>::len);
        self.0.reserve(if self.is_empty() { bytes.max(FIRST_BYTES) } else { bytes });
        self.0.push(change.table as u8);
        for bytes in [Some(change.key), change.value] {
            self.0.extend_from_slice(&bytes.map_or(REMOVED, length).to_be_bytes());
            self.0.extend_from_slice(bytes.unwrap_or_default());
        }
    }

    /// Whether there is no change.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// All changes in order.
    pub fn iter(&self) -> impl Iterator<Item = RowChange<'_>> {
        self.iter_from(0).map(|(_, change)| change)
    }

    /// Checks bytes from the disk. Returns `None` if they are no list of changes.
    pub(super) fn parse(bytes: Vec<u8>) -> Option<Batch> {
        let mut rest = bytes.as_slice();
        while !rest.is_empty() {
            take_change(&mut rest)?;
        }
        Some(Batch(bytes))
    }

    pub(super) fn as_bytes(&self) -> &[u8] {
        &self.0
    }

    /// Removes all changes, and keeps at most `bytes_max` bytes of memory for the next ones.
    pub(super) fn clear(&mut self, bytes_max: usize) {
        self.0.clear();
        self.0.shrink_to(bytes_max);
    }

    /// Each change with its bytes.
    pub(super) fn encoded(&self) -> impl Iterator<Item = (RowChange<'_>, &[u8])> {
        let mut rest = self.as_bytes();
        std::iter::from_fn(move || {
            let start = rest;
            Some((take_change(&mut rest)?, &start[..start.len() - rest.len()]))
        })
    }

    /// Adds a change from [`Batch::encoded`].
    pub(super) fn push_encoded(&mut self, change: &[u8]) {
        self.0.extend_from_slice(change);
    }

    /// The offset that the next change will have.
    pub(super) fn end(&self) -> u32 {
        length(&self.0)
    }

    /// The change that begins at `offset`.
    #[inline]
    pub(super) fn at(&self, offset: u32) -> RowChange<'_> {
        take_change(&mut &self.0[offset as usize..]).expect("a change begins at this offset")
    }

    /// The changes from `offset` on, with their offsets.
    pub(super) fn iter_from(&self, offset: u32) -> impl Iterator<Item = (u32, RowChange<'_>)> {
        let mut rest = &self.0[offset as usize..];
        std::iter::from_fn(move || Some((length(&self.0) - length(rest), take_change(&mut rest)?)))
    }

    /// A copy without the changes at these offsets, which must be in ascending order.
    pub(super) fn without(&self, offsets: &[u32]) -> Batch {
        let mut parts = Vec::with_capacity(offsets.len() + 1);
        let mut start = 0;
        for &offset in offsets {
            let (before, mut rest) = self.0.split_at(offset as usize);
            parts.push(&before[start..]);
            take_change(&mut rest);
            start = self.0.len() - rest.len();
        }
        parts.push(&self.0[start..]);
        Batch(parts.concat())
    }
}

impl<'a> FromIterator<RowChange<'a>> for Batch {
    fn from_iter<I: IntoIterator<Item = RowChange<'a>>>(changes: I) -> Batch {
        let mut batch = Batch::default();
        changes.into_iter().for_each(|change| batch.push(change));
        batch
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
