use std::ops::Range;

use redb::backends::InMemoryBackend;

use super::super::block_writer::write_changes;
use super::super::database::{OpenDatabase, definition};
use super::super::memory_shares::MemoryShares;
use super::super::sorted_changes::SortedChanges;
use super::*;
use crate::storage::Batch;

fn keys(numbers: Range<u32>) -> impl Iterator<Item = [u8; 4]> {
    numbers.map(|number| number.wrapping_mul(0x9e37_79b9).to_be_bytes())
}

fn new_database() -> OpenDatabase {
    let database = OpenDatabase::open_plain(InMemoryBackend::new(), MemoryShares::DEFAULT).unwrap();
    database.lay_out().unwrap();
    database
}

/// Writes some keys and removes others.
fn flush(database: &OpenDatabase, filter: KeyFilter, new: Range<u32>, removed: Range<u32>) -> KeyFilter {
    let mut batch = Batch::default();
    keys(new).for_each(|key| batch.put(Table::Records, key, key.repeat(60)));
    keys(removed).for_each(|key| batch.remove(Table::Records, key));
    let changes = &mut SortedChanges::new(vec![&batch]);
    database
        .change(|write, _| {
            Ok(write_changes(
                &mut write.open_table(definition(Table::Records)).unwrap(),
                changes,
                usize::MAX,
            )?
            .growth)
        })
        .unwrap();
    filter.after_flush(batch.iter().map(|change| change.key), &DurableView::new(database).unwrap()).unwrap()
}

fn percent_of_reads_saved(filter: &KeyFilter) -> usize {
    keys(1_000_000..1_001_000).filter(|key| filter.lacks(key)).count() / 10
}

#[test]
fn no_stored_key_is_missed_while_the_filter_is_built_and_replaced() {
    let database = new_database();
    // These keys were written before a restart.
    flush(&database, KeyFilter::default(), 0..1000, 0..0);
    let mut filter = KeyFilter::default();
    for first in (1000..7000).step_by(50) {
        filter = flush(&database, filter, first..first + 50, 0..0);
        assert!(!keys(0..first + 50).any(|key| filter.lacks(&key)), "after key {first}");
    }
    assert!(percent_of_reads_saved(&filter) >= 98);
}

#[test]
fn deleted_keys_neither_fill_the_filter_nor_let_it_grow() {
    let (database, mut filter) = (new_database(), KeyFilter::default());
    for first in (200..20_000).step_by(200) {
        filter = flush(&database, filter, first..first + 200, first - 200..first);
        assert!(percent_of_reads_saved(&filter) >= 90 && filter.words.len() < 400, "after key {first}");
    }
}
