use super::super::{BlockLayout, BlockRow, EncodedRows, SharedBytes};
use super::*;
use crate::storage::RawRow;

fn plain_block(rows: &[RawRow]) -> Vec<u8> {
    let rows = || rows.iter().map(|(key, value)| BlockRow { key, value });
    BlockLayout::fill(rows()).unwrap().encode(rows())
}

fn last_key(rows: &[RawRow]) -> &[u8] {
    &rows.last().unwrap().0
}

fn checked_block(table: Table, rows: &[RawRow]) -> Vec<u8> {
    let mut bytes = plain_block(rows);
    add_checksum(table, last_key(rows), &mut bytes).unwrap();
    bytes
}

/// The state that a reader gets from a block.
fn state(table: Table, key: &[u8], bytes: &[u8]) -> Result<Vec<RawRow>, StorageError> {
    let (block, mut rows) = (Block::parse(bytes)?, Vec::new());
    block.verify(table, key, true)?;
    for index in 0..block.row_count() {
        let (mut key, mut value) = RawRow::default();
        block.read_key(index, &mut key).and_then(|()| block.read_value(index, &mut value))?;
        rows.extend(is_state(table, &key).then_some((key, value)));
    }
    Ok(rows)
}

/// Rows with many zeros, so that a wrong length often leads to one.
fn rows_of(prefixes: &[Vec<u8>], count: u8) -> Vec<RawRow> {
    let row = |(prefix, number): (&Vec<u8>, u8)| {
        ([prefix, &[0, number][..]].concat(), [&[0; 20][..], &[number]].concat())
    };
    itertools::iproduct!(prefixes, 0..count).map(row).collect()
}

fn in_partition(tables: &[Table]) -> Vec<Vec<u8>> {
    tables.iter().map(|table| [&[7; TABLE_AT][..], &[*table as u8]].concat()).collect()
}

#[test]
fn no_flipped_bit_changes_the_state_unnoticed() {
    let cases = [
        (Table::Meta, rows_of(&[vec![]], 1)),
        (Table::Seen, vec![(vec![0; 8], vec![0; 300])]),
        (Table::Seen, rows_of(&[vec![0; 6]], 4)),
        (Table::Partitions, rows_of(&in_partition(&[Table::Members]), 3)),
        (Table::Partitions, rows_of(&in_partition(&[Table::Dots, Table::Seen, Table::Meta, Table::Log]), 2)),
    ];
    for (table, rows) in cases {
        let (bytes, key) = (checked_block(table, &rows), last_key(&rows));
        let expected = Vec::from_iter(rows.iter().filter(|(key, _)| is_state(table, key)).cloned());
        assert_eq!(state(table, key, &bytes).unwrap(), expected);

        for bit in 0..bytes.len() * 8 {
            let mut flipped = bytes.clone();
            flipped[bit / 8] ^= 1 << (bit % 8);
            let read = state(table, key, &flipped);
            assert!(read.ok().is_none_or(|read| read == expected), "{table:?}, bit {bit}");
        }
    }
}

#[test]
fn a_corrupt_record_beside_the_state_is_left_to_its_own_checksum() {
    let mut rows = rows_of(&in_partition(&[Table::Records, Table::Seen]), 1);
    rows[0].1.push(0xee);
    let mut bytes = checked_block(Table::Partitions, &rows);

    *bytes.iter_mut().find(|byte| **byte == 0xee).unwrap() ^= 1;

    assert_eq!(state(Table::Partitions, last_key(&rows), &bytes).unwrap(), rows[1..]);
}

#[test]
fn a_block_with_the_longer_template_of_earlier_releases_keeps_its_rows() {
    let (shared, mut rows) = (SharedBytes { prefix: b"", template: &[5; 64], mask: 0 }, EncodedRows::new());
    rows.push(&shared, BlockRow { key: b"key", value: &[5; 70] });
    let mut bytes = rows.into_block(&shared);

    add_checksum(Table::Seen, b"key", &mut bytes).unwrap();

    assert_eq!(state(Table::Seen, b"key", &bytes).unwrap(), [(b"key".to_vec(), vec![5; 70])]);
}

#[test]
fn blocks_of_earlier_releases_are_read_and_those_without_state_stay_the_same() {
    let rows = rows_of(&in_partition(&[Table::Records, Table::Dots]), 3);

    assert_eq!(state(Table::Seen, last_key(&rows), &plain_block(&rows)).unwrap(), rows);
    for table in [Table::Records, Table::Partitions] {
        assert_eq!(checked_block(table, &rows), plain_block(&rows));
    }
}
