//! Lets readers of many large values take turns. One key can have 32 siblings of 1 MiB, and each reader of its row loads them all.

use std::cell::{Cell, OnceCell};
use std::sync::{Mutex, MutexGuard, PoisonError};

use crate::storage::{Range, RawRow, Read, StorageError, Table};

/// Smaller values do not make a reader wait for its turn.
const LARGE_BYTES_MIN: usize = 64 << 10;
/// A reader needs the turn once it has read this many bytes of large values. Most pages of scans end before that.
const FREE_BYTES_MAX: usize = 4 << 20;

/// A snapshot whose reader blocks before it reads many large values beside another reader. It keeps the turn until it is dropped.
pub(super) struct TurnTakingReader<'a> {
    disk: &'a dyn Read,
    large_bytes: Cell<usize>,
    turns: &'a Mutex<()>,
    turn: OnceCell<MutexGuard<'a, ()>>,
}

impl<'a> TurnTakingReader<'a> {
    /// A thread must not have two of these at once.
    pub fn new(disk: &'a dyn Read, turns: &'a Mutex<()>) -> TurnTakingReader<'a> {
        TurnTakingReader { disk, large_bytes: Cell::new(0), turns, turn: OnceCell::new() }
    }
}

impl Read for TurnTakingReader<'_> {
    fn get(&self, table: Table, key: &[u8]) -> Result<Option<Vec<u8>>, StorageError> {
        let value = self.disk.get(table, key)?;
        if let Some(large) = value.as_ref().filter(|value| value.len() >= LARGE_BYTES_MIN) {
            self.large_bytes.update(|bytes| bytes + large.len());
            if self.large_bytes.get() > FREE_BYTES_MAX {
                // The lock guards no data, so a panic of its holder does no harm.
                self.turn.get_or_init(|| self.turns.lock().unwrap_or_else(PoisonError::into_inner));
            }
        }
        Ok(value)
    }

    fn scan(
        &self,
        table: Table,
        range: Range<'_>,
        limit: usize,
        reverse: bool,
    ) -> Result<Vec<RawRow>, StorageError> {
        self.disk.scan(table, range, limit, reverse)
    }

    fn may_be_outdated(&self) -> bool {
        self.disk.may_be_outdated()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::storage::memory::Tables;

    #[test]
    fn only_a_reader_of_many_large_values_holds_the_turn() {
        let turns = Mutex::new(());
        let mut disk = Tables::default();
        disk.rows_mut(Table::Versions).insert(b"small".into(), vec![0; 50_000]);
        disk.rows_mut(Table::Versions).insert(b"large".into(), vec![0; 1 << 20]);
        let holds_turn = |place: &[u8], reads| {
            let reader = TurnTakingReader::new(&disk, &turns);
            for _ in 0..reads {
                reader.get(Table::Versions, place).unwrap();
            }
            turns.try_lock().is_err()
        };

        let held = [holds_turn(b"large", 5), holds_turn(b"large", 4), holds_turn(b"small", 200)];

        assert_eq!(held, [true, false, false]);
    }
}
