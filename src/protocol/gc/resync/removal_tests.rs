use std::time::Duration;

use crate::model::Placement;
use crate::storage::memory::Memory;
use crate::storage::partition::PartitionReader;
use crate::storage::rows::verdicts;
use crate::storage::{Table, split};
use crate::testing::Cluster;
use crate::testing::partitions::rule;

/// More keys than two turns remove.
const KEYS: usize = 600;

/// Node b is off, with a disk from before all keys were deleted.
fn with_old_disk(mut cluster: Cluster) -> Cluster {
    (0..KEYS).for_each(|number| drop(cluster.put('a', &format!("k{number}"), "old")));
    cluster.run(Duration::from_secs(1));
    cluster.crash('b');
    let backup = cluster.disk('b');
    cluster.start('b');
    (0..KEYS).for_each(|number| drop(cluster.delete('a', &format!("k{number}"))));
    cluster.settle();
    assert_eq!(cluster.row_count('a', Table::Records), 0);
    cluster.crash('b');
    cluster.replace_disk('b', backup);
    cluster
}

/// Starts b, and returns the number of its records once it has removed some.
fn first_removal(cluster: &mut Cluster) -> usize {
    cluster.start('b');
    for _ in 0..5000 {
        if cluster.row_count('b', Table::Records) < KEYS {
            break;
        }
        cluster.run(Duration::from_millis(1));
    }
    cluster.row_count('b', Table::Records)
}

#[test]
fn a_resync_that_has_removed_a_version_ends_without_its_peer_and_after_a_restart() {
    let mut cluster = with_old_disk(Cluster::new("a b", 1));
    assert!((1..KEYS).contains(&first_removal(&mut cluster)));
    ['a', 'b'].into_iter().for_each(|name| cluster.crash(name));

    let mut moved = Memory::new(cluster.disk('b'));
    let placement = Placement::new([rule("", 2, 0, None)]).unwrap();
    split::apply_rules(&mut moved, &placement).unwrap();
    cluster.start('b');
    cluster.run(Duration::from_secs(1));

    assert_eq!(cluster.row_count('b', Table::Records), 0);
    assert_eq!(verdicts::decided(cluster.node('b').store()).unwrap(), None);
    for partition in placement.partitions() {
        let rows = PartitionReader::new(&moved, *partition);
        assert!(verdicts::decided(&rows).unwrap().is_some() && verdicts::has_page(&rows).unwrap());
    }
}
