//! Counts the rows and bytes that a read takes from a disk.

use std::cell::Cell;

use crate::storage::{Range, RawRow, Read, StorageError, Table};

struct CountedReads<'a> {
    disk: &'a dyn Read,
    rows: Cell<usize>,
    bytes: Cell<usize>,
}

/// The result of `read`, and the number of its rows. A lookup without a result counts as one.
pub(crate) fn count_rows<T>(disk: &dyn Read, read: impl FnOnce(&dyn Read) -> T) -> (T, usize) {
    let counted = CountedReads { disk, rows: Cell::new(0), bytes: Cell::new(0) };
    (read(&counted), counted.rows.get())
}

/// The result of `read`, and the size of the values of its rows.
pub(crate) fn count_bytes<T>(disk: &dyn Read, read: impl FnOnce(&dyn Read) -> T) -> (T, usize) {
    let counted = CountedReads { disk, rows: Cell::new(0), bytes: Cell::new(0) };
    (read(&counted), counted.bytes.get())
}

impl Read for CountedReads<'_> {
    fn get(&self, table: Table, key: &[u8]) -> Result<Option<Vec<u8>>, StorageError> {
        self.rows.set(self.rows.get() + 1);
        let value = self.disk.get(table, key)?;
        self.bytes.set(self.bytes.get() + value.as_ref().map_or(0, Vec::len));
        Ok(value)
    }

    fn scan(
        &self,
        table: Table,
        range: Range<'_>,
        limit: usize,
        reverse: bool,
    ) -> Result<Vec<RawRow>, StorageError> {
        let rows = self.disk.scan(table, range, limit, reverse)?;
        self.rows.set(self.rows.get() + rows.len().max(1));
        self.bytes.set(self.bytes.get() + rows.iter().map(|(_, value)| value.len()).sum::<usize>());
        Ok(rows)
    }
}
