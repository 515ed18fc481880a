use std::ops::RangeBounds;

use itertools::iproduct;

use super::*;
use crate::model::PartitionId;
use crate::storage::partition::place;

#[test]
fn the_lanes_of_a_range_have_all_its_rows() {
    let key =
        |(partition, inner, rest): (u64, u8, &[u8])| [&partition.to_be_bytes()[..], &[inner], rest].concat();
    let mut keys: Vec<Vec<u8>> = iproduct!([1, 2], [0, 1, 15, 16, 255], [&b""[..], b"k"]).map(key).collect();
    keys.extend([Vec::new(), 2_u64.to_be_bytes().to_vec()]);
    let bounds = keys.iter().flat_map(|key| [Bound::Included(&key[..]), Bound::Excluded(&key[..])]);
    let bounds: Vec<Bound<&[u8]>> = bounds.chain([Bound::Unbounded]).collect();
    for (table, from, to) in iproduct!([Table::Log, Table::Partitions], &bounds, &bounds) {
        for key in keys.iter().filter(|key| RangeBounds::<[u8]>::contains(&(*from, *to), &key[..])) {
            assert!(of_range(table, (*from, *to)).contains(&of_row(table, key)), "{from:?} {to:?} {key:?}");
        }
    }
}

#[test]
fn a_table_of_a_partition_is_one_lane_of_its_own() {
    let [records, dots] = [Table::Records, Table::Dots].map(|table| place(PartitionId(7), table, b""));
    let lane = of_row(Table::Partitions, &records);
    assert_eq!(
        of_range(Table::Partitions, (Bound::Included(&records), Bound::Excluded(&dots))),
        lane..lane + 1
    );
    assert_ne!(of_row(Table::Partitions, &dots), lane);
    assert_eq!(Table::ALL.last(), Some(&Table::Partitions));
}
