//! Reads rows from a table of blocks.

use std::ops::Bound;

use redb::{ReadOnlyTable, ReadableTable, ReadableTableMetadata};

use super::block::{Block, is_state};
use super::errors::broken;
use super::layer::Rows;
use crate::storage::{Range, RawRow, StorageError, Table};

type Bytes = &'static [u8];
pub type StoredBlocks = ReadOnlyTable<Bytes, Bytes>;

/// The value of a row.
pub fn get(blocks: &StoredBlocks, table: Table, key: &[u8]) -> Result<Option<Vec<u8>>, StorageError> {
    if blocks.is_empty().map_err(broken)? {
        return Ok(None);
    }
    let mut cursor = blocks.lower_bound(Bound::Included(key)).map_err(broken)?;
    let Some((block_key, block)) = cursor.peek_next().map_err(broken)? else { return Ok(None) };
    let block = Block::parse(block.value())?;
    if is_state(table, key) {
        block.verify(table, block_key.value(), true)?;
    }
    let Ok(index) = block.search(key)? else { return Ok(None) };
    let mut value = Vec::new();
    block.read_value(index, &mut value)?;
    Ok(Some(value))
}

/// The rows in `range`, in key order or in reverse order.
pub fn range<'a>(
    blocks: &'a StoredBlocks,
    table: Table,
    range: Range<'a>,
    reverse: bool,
) -> Result<Rows<'a>, StorageError> {
    let cursor = if reverse { blocks.upper_bound(range.1) } else { blocks.lower_bound(range.0) };
    let mut cursor = cursor.map_err(broken)?;
    if reverse {
        // The next block ends after the range, but may begin within it.
        cursor.next().map_err(broken)?;
    }
    let mut scan = BlockScan { cursor, table, range, reverse, block: None, rows: 0..0, is_last: false };
    Ok(Box::new(std::iter::from_fn(move || scan.next_row().transpose())))
}

/// Reads the rows of a range block by block.
struct BlockScan<'a> {
    cursor: redb::Cursor<'a, Bytes, Bytes>,
    table: Table,
    range: Range<'a>,
    reverse: bool,
    block: Option<redb::AccessGuard<'a, Bytes>>,
    /// The indexes of the rows in `block` that are still to come.
    rows: std::ops::Range<usize>,
    /// Whether the range ends in `block`.
    is_last: bool,
}

impl BlockScan<'_> {
    fn next_row(&mut self) -> Result<Option<RawRow>, StorageError> {
        while self.rows.is_empty() && !self.is_last {
            self.next_block()?;
        }
        let index = if self.reverse { self.rows.next_back() } else { self.rows.next() };
        let (Some(index), Some(block)) = (index, &self.block) else { return Ok(None) };
        let block = Block::parse(block.value())?;
        let (mut key, mut value) = RawRow::default();
        block.read_key(index, &mut key)?;
        block.read_value(index, &mut value)?;
        Ok(Some((key, value)))
    }

    fn next_block(&mut self) -> Result<(), StorageError> {
        let next = if self.reverse { self.cursor.prev() } else { self.cursor.next() };
        self.is_last = true;
        let Some((key, bytes)) = next.map_err(broken)? else { return Ok(()) };
        let block = Block::parse(self.block.insert(bytes).value())?;
        let start = match self.range.0 {
            Bound::Included(start) | Bound::Excluded(start) => start,
            Bound::Unbounded => &[],
        };
        block.verify(self.table, key.value(), is_state(self.table, start))?;
        self.rows = block.rows_in(self.range)?;
        self.is_last = if self.reverse { self.rows.start > 0 } else { self.rows.end < block.row_count() };
        Ok(())
    }
}
