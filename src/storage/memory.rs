//! Storage in memory. The fast world of the simulator uses it, and tests compare the real engine with it.

use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use super::{Batch, Range, RawRow, Read, RowChange, Storage, StorageError, Table};

/// The rows of all tables. A clone is an image of the disk. It shares each table until one side changes it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Tables([Arc<TableRows>; Table::ALL.len()]);

#[derive(Clone, Debug, Default)]
struct TableRows {
    rows: BTreeMap<Vec<u8>, Vec<u8>>,
    /// The size of the rows, if it was counted since their last change.
    bytes: OnceLock<usize>,
}

impl PartialEq for TableRows {
    fn eq(&self, other: &TableRows) -> bool {
        self.rows == other.rows
    }
}

impl Eq for TableRows {}

impl Tables {
    /// The rows of one table.
    pub fn rows(&self, table: Table) -> &BTreeMap<Vec<u8>, Vec<u8>> {
        &self.0[table as usize].rows
    }

    /// The size of all keys and values of one table.
    pub fn bytes(&self, table: Table) -> usize {
        let count = || self.rows(table).iter().map(|(key, value)| key.len() + value.len()).sum();
        *self.0[table as usize].bytes.get_or_init(count)
    }

    /// The rows of one table, for tests and simulated faults.
    pub fn rows_mut(&mut self, table: Table) -> &mut BTreeMap<Vec<u8>, Vec<u8>> {
        let own = Arc::make_mut(&mut self.0[table as usize]);
        own.bytes.take();
        &mut own.rows
    }

    /// Sets or removes a row. Returns the old value.
    fn set(&mut self, table: Table, key: Vec<u8>, value: Option<Vec<u8>>) -> Option<Vec<u8>> {
        let rows = self.rows_mut(table);
        match value {
            Some(value) => rows.insert(key, value),
            None => rows.remove(&key),
        }
    }
}

impl Read for Tables {
    fn get(&self, table: Table, key: &[u8]) -> Result<Option<Vec<u8>>, StorageError> {
        Ok(self.rows(table).get(key).cloned())
    }

    fn scan(
        &self,
        table: Table,
        range: Range<'_>,
        limit: usize,
        reverse: bool,
    ) -> Result<Vec<RawRow>, StorageError> {
        if is_empty(range) {
            return Ok(Vec::new());
        }
        let rows = self.rows(table).range::<[u8], _>(range);
        let own = |(key, value): (&Vec<u8>, &Vec<u8>)| (key.clone(), value.clone());
        Ok(if reverse {
            rows.rev().take(limit).map(own).collect()
        } else {
            rows.take(limit).map(own).collect()
        })
    }
}

/// Whether `range` is empty or inverted. `BTreeMap` panics on such a range.
pub(crate) fn is_empty(range: Range<'_>) -> bool {
    use std::ops::Bound::{Excluded, Included, Unbounded};
    match range {
        (Unbounded, _) | (_, Unbounded) => false,
        (Included(from), Included(to)) => from > to,
        (Included(from) | Excluded(from), Excluded(to)) | (Excluded(from), Included(to)) => from >= to,
    }
}

/// Storage in memory that behaves like a disk: [`Memory::power_loss`] discards what was not persisted.
#[derive(Debug, Default)]
pub struct Memory {
    tables: Tables,
    /// The previous values of all rows changed since the last `persist`, oldest first.
    undo: Vec<(Table, Vec<u8>, Option<Vec<u8>>)>,
    persist_takes: Duration,
    fails: Option<Fails>,
    journal: Journal,
}

/// The rows that have changed since a [`Follower`] began.
#[derive(Debug, Default)]
struct Journal {
    /// Each follower of this journal holds a clone.
    name: Arc<()>,
    rows: Vec<(Table, Vec<u8>)>,
}

/// A copy of a disk that gets its changes later. Images share rows with it, so a write copies no table.
#[doc(hidden)]
#[derive(Debug, Default)]
pub struct Follower {
    journal: Arc<()>,
    /// The number of the journal's rows that `tables` has.
    applied: usize,
    tables: Tables,
}

/// With more rows, a new journal begins.
const JOURNAL_ROWS_MAX: usize = 4096;

/// The operation that a failing disk refuses.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fails {
    /// `apply` fails.
    AtApply,
    /// `persist` fails.
    AtPersist,
}

impl Memory {
    /// Creates a disk with the given rows.
    pub fn new(tables: Tables) -> Memory {
        Memory { tables, ..Memory::default() }
    }

    /// Sets the duration of each `persist` that writes something.
    pub fn set_persist_takes(&mut self, duration: Duration) {
        self.persist_takes = duration;
    }

    /// Makes every later `apply` or `persist` fail if it has something to write.
    pub fn set_fails(&mut self, fails: Option<Fails>) {
        self.fails = fails;
    }

    /// The rows on the disk, for simulated corruption.
    pub fn tables_mut(&mut self) -> &mut Tables {
        self.journal = Journal::default();
        &mut self.tables
    }

    /// The rows on the disk, including changes that are not persisted.
    pub fn tables(&self) -> &Tables {
        &self.tables
    }

    /// An image of [`Memory::tables`]. If the last one has been dropped, its cost follows the changes since then.
    #[doc(hidden)]
    pub fn image(&self, follower: &mut Follower) -> Tables {
        let Journal { name, rows } = &self.journal;
        if !Arc::ptr_eq(name, &follower.journal) {
            *follower = Follower { journal: name.clone(), applied: rows.len(), tables: self.tables.clone() };
        }
        for (table, key) in &rows[follower.applied..] {
            follower.tables.set(*table, key.clone(), self.tables.rows(*table).get(key).cloned());
        }
        follower.applied = rows.len();
        follower.tables.clone()
    }

    /// Whether there are changes that are not persisted.
    pub fn is_dirty(&self) -> bool {
        !self.undo.is_empty()
    }

    /// Simulates a power loss. Returns the rows as of the last `persist`.
    pub fn power_loss(mut self) -> Tables {
        for (table, key, before) in self.undo.drain(..).rev() {
            self.tables.set(table, key, before);
        }
        self.tables
    }
}

impl Read for Memory {
    fn get(&self, table: Table, key: &[u8]) -> Result<Option<Vec<u8>>, StorageError> {
        self.tables.get(table, key)
    }

    fn scan(
        &self,
        table: Table,
        range: Range<'_>,
        limit: usize,
        reverse: bool,
    ) -> Result<Vec<RawRow>, StorageError> {
        self.tables.scan(table, range, limit, reverse)
    }
}

impl Storage for Memory {
    fn apply(&mut self, batch: Batch) -> Result<(), StorageError> {
        if self.fails == Some(Fails::AtApply) && !batch.is_empty() {
            return Err(StorageError::Disk("no space left".into()));
        }
        for RowChange { table, key, value } in batch.iter() {
            let before = self.tables.set(table, key.to_vec(), value.map(Vec::from));
            self.undo.push((table, key.to_vec(), before));
        }
        if self.journal.rows.len() > JOURNAL_ROWS_MAX {
            self.journal = Journal::default();
        }
        if Arc::strong_count(&self.journal.name) > 1 {
            self.journal.rows.extend(batch.iter().map(|change| (change.table, change.key.to_vec())));
        }
        Ok(())
    }

    fn persist(&mut self) -> Result<Duration, StorageError> {
        if self.undo.is_empty() {
            return Ok(Duration::ZERO);
        }
        if self.fails == Some(Fails::AtPersist) {
            return Err(StorageError::Disk("a sync failed".into()));
        }
        self.undo.clear();
        Ok(self.persist_takes)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_image_has_the_rows_of_its_moment() {
        let mut disk = Memory::default();
        let (mut images, mut follower) = (Vec::new(), Follower::default());
        for value in [&b"red"[..], b"green", b"blue"] {
            let mut batch = Batch::default();
            batch.put(Table::Records, b"k", value);
            disk.apply(batch).unwrap();
            images.push((disk.image(&mut follower), value));
        }
        disk.tables_mut().rows_mut(Table::Records).clear();

        assert!(
            images.iter().all(|(image, value)| image.get(Table::Records, b"k").unwrap().unwrap() == *value)
        );
        assert_eq!(&disk.image(&mut follower), disk.tables());
    }

    #[test]
    fn an_image_keeps_its_rows_and_its_size_when_the_disk_changes() {
        let mut disk = Tables::default();
        disk.set(Table::Records, b"k".to_vec(), Some(b"red".to_vec()));
        let (image, mut uncounted) = (disk.clone(), Tables::default());
        uncounted.set(Table::Records, b"k".to_vec(), Some(b"red".to_vec()));
        assert_eq!(disk.bytes(Table::Records), 4);
        assert_eq!(disk, uncounted);

        disk.set(Table::Records, b"k".to_vec(), Some(b"green".to_vec()));

        assert_eq!((image.bytes(Table::Records), disk.bytes(Table::Records)), (4, 6));
        assert_eq!(image.get(Table::Records, b"k").unwrap().unwrap(), b"red");
    }
}
