use itertools::Itertools;

use super::*;

#[test]
fn a_sync_of_several_partitions_reports_the_worst_end() {
    let ends = ["equal", "repaired", "timeout"];
    for worst in 0..ends.len() {
        for order in ends[..=worst].iter().permutations(worst + 1) {
            let replies =
                order.iter().map(|ended| Reply::Synced(SyncReport { ended, ..SyncReport::default() }));
            assert_eq!(replies.fold(SyncReport::default(), add_synced).ended, ends[worst], "{order:?}");
        }
    }
}
