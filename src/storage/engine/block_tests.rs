use std::collections::BTreeMap;

use proptest::collection::{btree_map, vec};
use proptest::prelude::*;

use super::*;
use crate::storage::Table;

type PlainRows = BTreeMap<Vec<u8>, Vec<u8>>;

/// Rows with common prefixes, whose values agree in most bytes.
fn similar_rows() -> impl Strategy<Value = PlainRows> {
    let byte = || prop_oneof![40 => Just(7_u8), 1 => Just(7 | 128), 1 => any::<u8>()];
    (0..90_usize)
        .prop_flat_map(move |length| btree_map(vec(byte(), 3..30), vec(byte(), length..length + 200), 1..70))
}

fn encode(rows: &PlainRows) -> Vec<u8> {
    let rows = || rows.iter().map(|(key, value)| BlockRow { key, value });
    BlockLayout::fill(rows()).unwrap().encode(rows())
}

fn decode(block: &Block<'_>) -> Vec<RawRow> {
    let row = |index| {
        let (mut key, mut value) = RawRow::default();
        block.read_key(index, &mut key).unwrap();
        block.read_value(index, &mut value).unwrap();
        (key, value)
    };
    (0..block.row_count()).map(row).collect()
}

proptest! {
    /// New values come from the block, so most of them fit its template.
    #[test]
    fn a_patched_block_has_the_changed_rows(rows in similar_rows(), picks in vec((0..5_u8, 0..40_usize, 0..40_usize), 1..6)) {
        let bytes = encode(&rows);
        let block = Block::parse(&bytes).unwrap();
        let rows = decode(&block);
        let mut changes = BTreeMap::new();
        for (kind, at, other) in picks {
            let (mut key, mut value) = (rows[at % rows.len()].0.clone(), rows[other % rows.len()].1.clone());
            match kind {
                1 => key.push(0),
                2 => key.truncate(other),
                3 => value.iter_mut().skip(2 * other).take(1).for_each(|byte| *byte ^= 1),
                _ => {}
            }
            changes.insert(key, (kind > 0).then_some(value));
        }

        let list = changes.iter().map(|(key, value)| RowChange { table: Table::Meta, key, value: value.as_deref() });
        if let Some((key, patched)) = block.patched(list).unwrap() {
            let mut expected: Vec<RawRow> = rows.into_iter().filter(|(key, _)| !changes.contains_key(key)).collect();
            expected.extend(changes.into_iter().filter_map(|(key, value)| Some((key, value?))));
            expected.sort();
            prop_assert!(key.len() + patched.len() <= BLOCK_BYTES_MAX);
            prop_assert_eq!(&key, &expected.last().unwrap().0);
            prop_assert_eq!(decode(&Block::parse(&patched).unwrap()), expected);
        }
    }

    #[test]
    fn a_block_returns_its_rows_and_fits_into_a_page(rows in similar_rows()) {
        let bytes = encode(&rows);
        let block = Block::parse(&bytes).unwrap();
        prop_assert!(bytes.len() <= BLOCK_BYTES_MAX);
        for (index, (key, value)) in rows.iter().enumerate().take(block.row_count()) {
            let mut row = Vec::new();
            block.read_key(index, &mut row).unwrap();
            block.read_value(index, &mut row).unwrap();
            prop_assert_eq!(row, [&key[..], value].concat());
            prop_assert_eq!(block.search(key).unwrap(), Ok(index));
        }
    }

    #[test]
    fn a_damaged_block_causes_no_panic(rows in similar_rows(), at in 0..200_usize, bits in 1..=255_u8) {
        let mut bytes = encode(&rows);
        let at = at % bytes.len();
        bytes[at] ^= bits;
        if let Ok(block) = Block::parse(&bytes) {
            for (index, key) in rows.keys().enumerate() {
                let _ = block.patched([RowChange { table: Table::Meta, key, value: Some(&rows[key]) }].into_iter());
                let _ = (block.search(key), block.read_key(index, &mut Vec::new()), block.read_value(index, &mut Vec::new()));
            }
        }
    }
}

#[test]
fn the_format_stores_common_bytes_once() {
    let rows = [("key/a", "v1:x"), ("key/b", "v2:xy")].map(|(key, value)| (key.into(), value.into()));

    let header = b"\0\x02\0\x04\x04\0\0\0\0\0\0\0\x02";
    let expected = [&header[..], b"key/", b"v1:x", b"\0\0\0\x04", b"\0\x01a1", b"\0\x01b2y"].concat();
    assert_eq!(encode(&rows.into()), expected);
}
