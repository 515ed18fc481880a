//! Checksums for the rows with the state of a node, such as its identity, its members and the dots that it has seen.
//!
//! Records have checksums of their own, and peers repair them. No peer can repair the state, so a wrong checksum ends the
//! run of the node. In a block with the rows of partitions, the checksum covers only the state among them.
//!
//! The checksum lies before the first row, and the highest bit of the mask announces it. Releases that do not know it ignore
//! both, and drop them when they change the block.

use xxhash_rust::xxh3::xxh3_64_with_seed;

use super::{Block, HEADER_BYTES, MASK_AT, TEMPLATE_BYTES_MAX, damaged, number, two_bytes};
use crate::storage::partition::TABLE_AT;
use crate::storage::{StorageError, Table};

/// Size of a checksum. It is also the start of the first row, which a single flipped bit cannot turn into zero.
pub const CHECKSUM_BYTES: usize = 6;

/// Whether a row belongs to the state of a node or of one of its partitions.
pub fn is_state(table: Table, key: &[u8]) -> bool {
    match table {
        Table::Partitions => key.get(TABLE_AT).is_some_and(|number| is_state_number(*number)),
        table => is_state_table(table),
    }
}

fn is_state_table(table: Table) -> bool {
    use Table::{Checkpoints, Collected, GcWatermarks, Members, Meta, Positions, Seen};
    matches!(table, Seen | Members | Meta | Collected | GcWatermarks | Checkpoints | Positions)
}

fn is_state_number(number: u8) -> bool {
    Table::ALL.get(usize::from(number)).is_some_and(|table| is_state_table(*table))
}

/// Adds a checksum to a new block, if it contains state. `key` is the key of its last row.
pub fn add_checksum(table: Table, key: &[u8], bytes: &mut Vec<u8>) -> Result<(), StorageError> {
    let block = Block::parse(bytes)?;
    if !block.has_state(table) {
        return Ok(());
    }
    let starts_at = HEADER_BYTES + block.shared.prefix.len() + block.shared.template.len();
    let rows_at = bytes.len() - block.rows.len();
    // A changed block of an earlier release may need that bit for its template.
    let announcement = if block.shared.template.len() <= TEMPLATE_BYTES_MAX { 0x80 } else { 0 };
    for start in bytes[starts_at..rows_at].as_chunks_mut().0 {
        *start = two_bytes(number(*start) + CHECKSUM_BYTES);
    }
    bytes[MASK_AT] |= announcement;
    bytes.splice(rows_at..rows_at, [0; CHECKSUM_BYTES]);
    let checksum = Block::parse(bytes)?.checksum(table, key).ok_or_else(damaged)?;
    bytes[rows_at..][..CHECKSUM_BYTES].copy_from_slice(&checksum);
    Ok(())
}

impl Block<'_> {
    /// Checks the state in a block that is stored under `key`. `expects_state` says that the caller looks for state.
    pub fn verify(&self, table: Table, key: &[u8], expects_state: bool) -> Result<(), StorageError> {
        let is_intact = match self.start(0) {
            _ if table != Table::Partitions && !is_state_table(table) => true,
            0 if !expects_state => true,
            // An earlier release wrote the block, unless a wrong length hides its checksum.
            0 => {
                !self.announces_checksum
                    && self.shared.template.len() <= u64::BITS as usize
                    && self.ends_with(key)
            }
            CHECKSUM_BYTES => self.checksum(table, key).is_some_and(|sum| self.rows.starts_with(&sum)),
            _ => false,
        };
        if is_intact {
            return Ok(());
        }
        Err(StorageError::Damaged(format!("rows of the table {table:?} fail their checksum")))
    }

    fn ends_with(&self, key: &[u8]) -> bool {
        let last = self.row_count().checked_sub(1).and_then(|index| self.parts(index));
        last.is_some_and(|(suffix, _)| key.strip_prefix(self.shared.prefix) == Some(suffix))
    }

    fn has_state(&self, table: Table) -> bool {
        match table {
            Table::Partitions if self.shared.prefix.len() <= TABLE_AT => {
                (0..self.row_count()).any(|index| self.is_state_of_partition(index))
            }
            table => is_state(table, self.shared.prefix),
        }
    }

    /// Whether a row is state, in a block whose prefix ends before the number of the table.
    fn is_state_of_partition(&self, index: usize) -> bool {
        let number =
            self.parts(index).and_then(|(suffix, _)| suffix.get(TABLE_AT - self.shared.prefix.len()));
        number.is_some_and(|number| is_state_number(*number))
    }

    /// Returns `None` if the lengths do not fit.
    fn checksum(&self, table: Table, key: &[u8]) -> Option<[u8; CHECKSUM_BYTES]> {
        let mut sum = self.shared.mask;
        let mut add = |bytes: &[u8]| sum = xxh3_64_with_seed(bytes, sum);
        [key, self.shared.prefix, self.shared.template].into_iter().for_each(&mut add);
        if table == Table::Partitions && self.shared.prefix.len() <= TABLE_AT {
            for index in (0..self.row_count()).filter(|index| self.is_state_of_partition(*index)) {
                add(self.rows.get(self.start(index)..self.start(index + 1))?);
            }
        } else {
            add(self.starts.as_flattened());
            add(self.rows.get(CHECKSUM_BYTES..)?);
        }
        sum.to_le_bytes().first_chunk().copied()
    }
}

#[cfg(test)]
#[path = "checksum_tests.rs"]
mod tests;
