//! Merges sorted changes into the blocks of a table.
//!
//! The key of a block in redb is the key of its last row. If the rows of a block no longer fit, they
//! spread to the next blocks before a new block is added, as in a B*-tree. Pages are then fuller than after splits in half.
//! A block that has lost most of its rows is merged with the next one.

use std::ops::Bound;

use redb::ReadableTable;

use super::block::{BLOCK_BYTES_MAX, Block, BlockLayout, BlockRow, CHECKSUM_BYTES, add_checksum, is_state};
use super::errors::broken;
use super::sorted_changes::SortedChanges;
use crate::storage::{RawRow, RowChange, StorageError, Table};

/// Maximum number of blocks that share their rows.
const GROUP_BLOCKS_MAX: usize = 16;
/// Maximum number of blocks in a group that are rewritten although none of their rows changed.
const UNCHANGED_BLOCKS_MAX: usize = 3;
/// A group takes no further changes once its rows have this size.
const GROUP_BYTES_MAX: usize = 256 << 10;

type BlockTable<'a> = redb::Table<'a, &'static [u8], &'static [u8]>;

/// The sizes of written blocks, in bytes.
#[derive(Clone, Copy, Debug, Default)]
pub struct WrittenBytes {
    /// The pages that have changed.
    pub pages: usize,
    /// The space of the new blocks, less that of the blocks which they replace.
    pub growth: i64,
}

/// Takes changes of one table in key order, and writes them. Stops after about `bytes_max` bytes of pages, or after
/// the last change.
pub fn write_changes(
    table: &mut BlockTable<'_>,
    changes: &mut SortedChanges<'_>,
    bytes_max: usize,
) -> Result<WrittenBytes, StorageError> {
    let mut group = BlockGroup::default();
    let mut written = WrittenBytes::default();
    while let Some(first) = changes.peek().filter(|_| written.pages < bytes_max) {
        group.read(table, first, changes)?;
        group.write(table, first.table, &mut written)?;
    }
    Ok(written)
}

/// The space that a block takes in the file. The size of a page is a power of two, and small blocks share pages.
fn space(block: &[u8]) -> i64 {
    (if is_large(block) { block.len().next_power_of_two() } else { block.len() }) as i64
}

/// Whether a block has a single row, and no space for others.
fn is_large(block: &[u8]) -> bool {
    block.len() > BLOCK_BYTES_MAX + CHECKSUM_BYTES
}

/// The rows of consecutive blocks, with changes applied.
#[derive(Default)]
struct BlockGroup {
    /// The keys of the blocks that the group replaces.
    old_keys: Vec<Vec<u8>>,
    /// The space of these blocks.
    old_space: i64,
    bytes: Vec<u8>,
    /// For each row: the start of its key, the start of its value, and its end in `bytes`.
    rows: Vec<[usize; 3]>,
    /// The new blocks.
    layouts: Vec<BlockLayout>,
    is_changed: bool,
}

impl BlockGroup {
    /// Reads the block that the `first` change belongs to, and further ones while the rows do not fit or are too few.
    fn read(
        &mut self,
        table: &BlockTable<'_>,
        first: RowChange<'_>,
        changes: &mut SortedChanges<'_>,
    ) -> Result<(), StorageError> {
        let mut blocks = table.lower_bound(Bound::Included(first.key)).map_err(broken)?;
        let mut unchanged = 0;
        while let Some((key, block)) = blocks.next().map_err(broken)? {
            let (key, bytes) = (key.value(), block.value());
            let block = Block::parse(bytes)?;
            // A new checksum must not cover up damage.
            block.verify(first.table, key, is_state(first.table, key))?;
            unchanged += usize::from(changes.peek().is_none_or(|change| change.key > key));
            if !self.old_keys.is_empty() && (is_large(bytes) || unchanged > UNCHANGED_BLOCKS_MAX) {
                break;
            }
            self.old_space += space(bytes);
            self.merge(key, &block, changes)?;
            self.lay_out();
            let is_full = self.old_keys.len() == GROUP_BLOCKS_MAX || self.bytes.len() >= GROUP_BYTES_MAX;
            let is_sparse = matches!(self.layouts[..], [only] if only.is_sparse());
            if self.layouts.len() <= self.old_keys.len() && !is_sparse || is_full {
                break;
            }
        }
        if self.old_keys.is_empty() {
            // The changes come after the last block.
            while let Some(change) = changes.next_if(|_| self.bytes.len() < GROUP_BYTES_MAX) {
                self.add(change);
            }
            self.lay_out();
        } else if self.layouts.len() == self.old_keys.len() + 1
            || matches!(self.layouts[..], [_, last] if last.is_sparse())
        {
            self.spread();
        }
        Ok(())
    }

    /// Adds the rows of a block, and the changes up to its key.
    fn merge(
        &mut self,
        block_key: &[u8],
        block: &Block<'_>,
        changes: &mut SortedChanges<'_>,
    ) -> Result<(), StorageError> {
        self.old_keys.push(block_key.to_vec());
        let (mut next, limit) = (0, self.bytes.len() + GROUP_BYTES_MAX);
        while let Some(change) = changes.next_if(|change| change.key <= block_key && self.bytes.len() < limit)
        {
            let found = block.search(change.key)?;
            let (Ok(at) | Err(at)) = found;
            self.copy(block, next..at)?;
            next = next.max(at + usize::from(found.is_ok()));
            self.is_changed |= found.is_ok();
            self.add(change);
        }
        self.copy(block, next..block.row_count())
    }

    fn copy(&mut self, block: &Block<'_>, rows: std::ops::Range<usize>) -> Result<(), StorageError> {
        for index in rows {
            let key = self.bytes.len();
            block.read_key(index, &mut self.bytes)?;
            let value = self.bytes.len();
            block.read_value(index, &mut self.bytes)?;
            self.rows.push([key, value, self.bytes.len()]);
        }
        Ok(())
    }

    fn add(&mut self, change: RowChange<'_>) {
        let Some(value) = change.value else { return };
        let start = self.bytes.len();
        self.bytes.extend_from_slice(change.key);
        self.bytes.extend_from_slice(value);
        self.rows.push([start, start + change.key.len(), self.bytes.len()]);
        self.is_changed = true;
    }

    fn rows_from(&self, first: usize) -> impl Iterator<Item = BlockRow<'_>> {
        let row = |&[key, value, end]: &[usize; 3]| BlockRow {
            key: &self.bytes[key..value],
            value: &self.bytes[value..end],
        };
        self.rows[first..].iter().map(row)
    }

    /// Divides the new rows into blocks that are as full as possible.
    fn lay_out(&mut self) {
        self.layouts.pop();
        let mut first = self.layouts.iter().map(|layout| layout.rows).sum();
        while let Some(layout) = BlockLayout::fill(self.rows_from(first)) {
            first += layout.rows;
            self.layouts.push(layout);
        }
    }

    /// Gives all blocks the same number of rows if they fit, so that each has space for later rows.
    fn spread(&mut self) {
        let mut first = 0;
        let even = (1..=self.layouts.len()).rev().map_while(|blocks| {
            let share = (self.rows.len() - first).div_ceil(blocks);
            BlockLayout::fill(self.rows_from(first).take(share)).inspect(|layout| first += layout.rows)
        });
        let even = even.collect();
        if first == self.rows.len() {
            self.layouts = even;
        }
    }

    /// Replaces the old blocks, and empties the group.
    fn write(
        &mut self,
        table: &mut BlockTable<'_>,
        name: Table,
        written: &mut WrittenBytes,
    ) -> Result<(), StorageError> {
        if std::mem::take(&mut self.is_changed) {
            let mut blocks = self.encode();
            blocks.iter_mut().try_for_each(|(key, block)| add_checksum(name, key, block))?;
            written.pages += blocks.iter().map(|(_, block)| block.len()).sum::<usize>().max(BLOCK_BYTES_MAX);
            written.growth += blocks.iter().map(|(_, block)| space(block)).sum::<i64>() - self.old_space;
            replace(table, &self.old_keys, &blocks)?;
        }
        self.old_keys.clear();
        self.old_space = 0;
        self.bytes.clear();
        self.rows.clear();
        self.layouts.clear();
        Ok(())
    }

    fn encode(&self) -> Vec<RawRow> {
        let mut first = 0;
        let encode = |layout: &BlockLayout| {
            let block = layout.encode(self.rows_from(first));
            first += layout.rows;
            let [key, value, _] = self.rows[first - 1];
            (self.bytes[key..value].to_vec(), block)
        };
        self.layouts.iter().map(encode).collect()
    }
}

fn replace(
    table: &mut BlockTable<'_>,
    mut old_keys: &[Vec<u8>],
    mut blocks: &[RawRow],
) -> Result<(), StorageError> {
    // The last block mostly keeps its key. Replacing its value changes fewer pages than removing and adding it.
    if let (Some(old_key), Some((key, block))) = (old_keys.last(), blocks.last())
        && key == old_key
    {
        table.insert(key.as_slice(), block.as_slice()).map_err(broken)?;
        old_keys.split_off_last();
        blocks.split_off_last();
    }
    let Some(first) = old_keys.first().or(blocks.first().map(|(key, _)| key)) else { return Ok(()) };
    let mut cursor = table.lower_bound_mut(Bound::Included(first.as_slice())).map_err(broken)?;
    for _ in old_keys {
        cursor.remove_next().map_err(broken)?;
    }
    for (key, block) in blocks {
        cursor.insert_before(key.as_slice(), block.as_slice()).map_err(|error| match error {
            redb::CursorError::UnorderedKey => {
                StorageError::Damaged("the keys of a block are out of order".into())
            }
            error => broken(error),
        })?;
    }
    cursor.close().map_err(broken)
}
