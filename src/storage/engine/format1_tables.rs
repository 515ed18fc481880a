//! Reads the tables of a redb file of format 1, where each row is one value of redb.
//!
//! Release d5583f5 moves most rows of such a file into blocks before it refuses the file. So a row may be in either place.

use redb::{ReadOnlyTable, ReadTransaction, ReadableDatabase, ReadableTable, TableDefinition, TableError};

use super::database::{OpenDatabase, blocks_name, unblocked_name};
use super::errors::broken;
use super::view::DurableView;
use crate::storage::memory::is_empty;
use crate::storage::{Range, RawRow, Read, StorageError, Table};

type Bytes = &'static [u8];

/// One state of the tables.
pub(super) struct Format1Tables {
    read: ReadTransaction,
    blocks: DurableView,
    /// The names of all tables in the file.
    names: Vec<String>,
}

impl Format1Tables {
    /// The tables of `database`, if it has format 1.
    pub(super) fn of(database: &OpenDatabase) -> Result<Option<Format1Tables>, StorageError> {
        let names = database.table_names()?;
        // No later format has a table of this name.
        if !names.iter().any(|name| name == rows_name(Table::GcCandidates)) {
            return Ok(None);
        }
        let (read, blocks) = (database.begin_read().map_err(broken)?, DurableView::new(database)?);
        Ok(Some(Format1Tables { read, blocks, names }))
    }

    /// The rows that have not moved into blocks. `None` if all have.
    fn rows(&self, table: Table) -> Result<Option<ReadOnlyTable<Bytes, Bytes>>, StorageError> {
        match self.read.open_table(TableDefinition::new(rows_name(table))) {
            Err(TableError::TableDoesNotExist(_)) if self.has_blocks(table) => Ok(None),
            Err(TableError::TableDoesNotExist(name)) => {
                Err(StorageError::Damaged(format!("the table `{name}` is missing")))
            }
            opened => opened.map(Some).map_err(broken),
        }
    }

    fn has_blocks(&self, table: Table) -> bool {
        self.names.iter().any(|name| name == blocks_name(table))
    }
}

impl Read for Format1Tables {
    fn get(&self, table: Table, key: &[u8]) -> Result<Option<Vec<u8>>, StorageError> {
        let value = self.rows(table)?.map(|rows| rows.get_owned(key)).transpose().map_err(broken)?.flatten();
        match value {
            None if self.has_blocks(table) => self.blocks.get(table, key),
            value => Ok(value.map(|value| value.value().to_vec())),
        }
    }

    fn scan(
        &self,
        table: Table,
        range: Range<'_>,
        limit: usize,
        reverse: bool,
    ) -> Result<Vec<RawRow>, StorageError> {
        let mut found = Vec::new();
        if is_empty(range) {
            return Ok(found);
        }
        if self.has_blocks(table) {
            found = self.blocks.range(table, range, reverse)?.take(limit).collect::<Result<_, _>>()?;
        }
        if let Some(rows) = self.rows(table)? {
            let mut rows = rows.range(range).map_err(broken)?;
            for row in std::iter::from_fn(|| if reverse { rows.next_back() } else { rows.next() }).take(limit)
            {
                let (key, value) = row.map_err(broken)?;
                found.push((key.value().to_vec(), value.value().to_vec()));
            }
        }
        found.sort_by(|(a, _), (b, _)| if reverse { b.cmp(a) } else { a.cmp(b) });
        found.truncate(limit);
        Ok(found)
    }
}

fn rows_name(table: Table) -> &'static str {
    match table {
        Table::GcCandidates => "tombs",
        Table::GcWatermarks => "horizon",
        Table::Orphans => "aside",
        _ => unblocked_name(table),
    }
}
