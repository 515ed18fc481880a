//! Large values, in pieces of the size of a block. redb would round a whole value up to a power of two, and could not put it
//! into the space of smaller ones.

use std::ops::Bound;

use redb::{ReadOnlyTable, ReadTransaction, ReadableTable, TableDefinition, WriteTransaction};

use super::block::BLOCK_BYTES_MAX;
use super::block_writer::{WrittenBytes, write_changes};
use super::database::definition;
use super::errors::{broken, existing};
use super::layer::Rows;
use super::sorted_changes::SortedChanges;
use crate::storage::{Batch, Range, RawRow, RowChange, StorageError, Table};

/// The table, the key and the number of the piece.
pub(super) type PieceName = (u8, &'static [u8], u32);
pub type StoredPieces = ReadOnlyTable<PieceName, &'static [u8]>;

const PIECES: TableDefinition<'static, PieceName, &[u8]> = TableDefinition::new("pieces");
/// Smaller values stay in blocks.
const PAGE_BYTES: usize = 4096;
/// The bytes that a page needs beside the key and the piece.
const HEADER_BYTES: usize = 32;

pub fn open(read: &ReadTransaction) -> Result<Option<StoredPieces>, StorageError> {
    existing(read.open_table(PIECES))
}

pub fn get(pieces: &StoredPieces, table: Table, key: &[u8]) -> Result<Option<Vec<u8>>, StorageError> {
    let found =
        ReadableTable::range(pieces, (table as u8, key, 0)..=(table as u8, key, u32::MAX)).map_err(broken)?;
    let found = found.collect::<Result<Vec<_>, _>>().map_err(broken)?;
    Ok((!found.is_empty()).then(|| Vec::from_iter(found.iter().map(|(_, piece)| piece.value())).concat()))
}

pub fn range<'a>(pieces: &'a StoredPieces, table: Table, range: Range<'a>, reverse: bool) -> Rows<'a> {
    let name = |bound: Bound<&[u8]>, included: u32, outer: u8| match bound {
        Bound::Included(key) => (table as u8, key.to_vec(), included),
        Bound::Excluded(key) => (table as u8, key.to_vec(), !included),
        Bound::Unbounded => (outer, Vec::new(), 0),
    };
    let (mut from, mut to) = (name(range.0, 0, table as u8), name(range.1, u32::MAX, table as u8 + 1));
    let mut next = move || -> Result<Option<RawRow>, StorageError> {
        let mut found =
            ReadableTable::range(pieces, (from.0, &*from.1, from.2)..(to.0, &*to.1, to.2)).map_err(broken)?;
        let Some(first) = (if reverse { found.next_back() } else { found.next() }) else { return Ok(None) };
        let key = first.map_err(broken)?.0.value().1.to_vec();
        let passed = (table as u8, key.clone(), if reverse { 0 } else { u32::MAX });
        if (from.1 > key) || (to.0, &to.1) < (passed.0, &key) {
            return Err(StorageError::Damaged("the keys of large values are out of order".into()));
        }
        *(if reverse { &mut to } else { &mut from }) = passed;
        let value = get(pieces, table, &key)?.unwrap_or_default();
        Ok(Some((key, value)))
    };
    Box::new(std::iter::from_fn(move || next().transpose()))
}

/// Takes changes of about `bytes_max` bytes. Large values become pieces, and the others enter the blocks of their table.
pub fn write(
    write: &WriteTransaction,
    table: Table,
    changes: &mut SortedChanges<'_>,
    bytes_max: usize,
) -> Result<WrittenBytes, StorageError> {
    let mut pieces = write.open_table(PIECES).map_err(broken)?;
    let (mut small, mut written) = (Batch::default(), WrittenBytes::default());
    while let Some(RowChange { key, value, .. }) = changes.next_if(|_| written.pages < bytes_max) {
        let space =
            |piece: &[u8]| (HEADER_BYTES + key.len() + piece.len()).next_multiple_of(PAGE_BYTES) as i64;
        let removes = |_: (u8, &[u8], u32), piece: &[u8]| {
            written.growth -= space(piece);
            false
        };
        pieces.retain_in((table as u8, key, 0)..=(table as u8, key, u32::MAX), removes).map_err(broken)?;
        let large = value.filter(|value| value.len() >= PAGE_BYTES).unwrap_or_default();
        for (number, piece) in
            (0..).zip(large.chunks(2 * PAGE_BYTES - HEADER_BYTES - key.len().min(PAGE_BYTES)))
        {
            pieces.insert((table as u8, key, number), piece).map_err(broken)?;
            written.growth += space(piece);
        }
        small.push(RowChange { table, key, value: value.filter(|_| large.is_empty()) });
        written.pages += large.len().max(BLOCK_BYTES_MAX);
    }
    let mut blocks = write.open_table(definition(table)).map_err(broken)?;
    written.growth += write_changes(&mut blocks, &mut SortedChanges::new(vec![&small]), usize::MAX)?.growth;
    Ok(written)
}
