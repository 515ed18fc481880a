use std::collections::BTreeMap;

use proptest::collection::{btree_map, vec};
use proptest::prelude::*;

use super::*;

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

proptest! {
    #![proptest_config(crate::testing::cases::of_property(256))]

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
