use std::collections::BTreeMap;

use proptest::collection::vec;
use proptest::prelude::*;

use super::*;
use crate::storage::Table;

proptest! {
    #![proptest_config(crate::testing::cases::of_property(256))]

    /// Most bytes are zero, so many keys are equal or differ only in their length.
    #[test]
    fn the_last_change_of_each_row_comes_in_key_order(
        turns in vec(vec((vec(prop_oneof![20 => Just(0_u8), 1 => any::<u8>()], 0..24), any::<[u8; 2]>()), 0..200), 0..6),
    ) {
        let batch = |rows: &Vec<(Vec<u8>, [u8; 2])>| {
            rows.iter().map(|(key, value)| RowChange { table: Table::Meta, key, value: Some(value) }).collect()
        };
        let batches: Vec<Batch> = turns.iter().map(batch).collect();
        let mut model = BTreeMap::new();
        model.extend(batches.iter().flat_map(Batch::iter).map(|change| (change.key, change)));

        let mut sorted = SortedChanges::new(batches.iter().collect());
        prop_assert!(std::iter::from_fn(|| sorted.next_if(|_| true)).eq(model.into_values()));
    }
}
