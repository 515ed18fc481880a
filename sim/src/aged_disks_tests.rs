use reknit::internals::storage::rows::ChangeLog;
use reknit::internals::storage::{Storage, memory::Memory};

use super::*;

#[test]
fn a_node_reads_the_whole_past_from_an_aged_disk() {
    let mut store = Memory::default();
    store.apply(rows(1, 2_000, "a", 0)).unwrap();
    let seen = rows::dot_set(&store, Table::Seen).unwrap();
    assert_eq!(seen, rows::dot_set(&store, Table::Collected).unwrap());
    assert_eq!((seen.retired().below, seen.origin_count()), (2_001, 3));
    assert_eq!(rows::retired_ranges(&store, 2_001).unwrap().origin_count(), 32);
    assert_eq!(ChangeLog::load(&store).unwrap().end(), LOG_END);
    assert_eq!(rows::identity(&store).unwrap().unwrap().boot_count, 2_000);
    assert_eq!(rows::members(&store).unwrap().len(), 12);
    assert_eq!(rows::gc_watermarks(&store).unwrap().len(), usize::from(CHUNKS));
}

#[test]
fn all_disks_of_a_cluster_have_the_same_past() {
    let past = |name, number| {
        let mut store = Memory::default();
        store.apply(rows(7, 9, name, number)).unwrap();
        rows::dot_set(&store, Table::Seen).unwrap()
    };
    assert_eq!(past("a", 0), past("b", 1));
}
