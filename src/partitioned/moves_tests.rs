//! Moves of partitions over slow links and onto full disks.

use std::time::Duration;

use super::PlacementSettings;
use crate::model::{Reply, Request};
use crate::testing::partitions::{PartitionedCluster, rule};

const MINUTE: Duration = Duration::from_secs(60);

fn join(cluster: &mut PartitionedCluster, name: char) {
    let own: PlacementSettings = cluster.own_mut('a').clone();
    cluster.add(name, own);
}

fn keys_on(cluster: &mut PartitionedCluster, name: char) -> usize {
    match cluster.ask(name, Request::Partitions { without: None }) {
        Reply::Partitions(views) => views.iter().filter_map(|view| view.keys).sum::<u64>() as usize,
        other => panic!("{other:?}"),
    }
}

#[test]
fn new_nodes_on_slow_links_receive_little_more_than_they_keep() {
    const VALUE_BYTES: usize = 10_000;
    let mut cluster = PartitionedCluster::with_rules("a b c", 1, vec![rule("", 32, 3, None)]);
    for number in 0..800 {
        cluster.put('a', &format!("row/{number}"), &"v".repeat(VALUE_BYTES));
    }
    cluster.run(Duration::from_secs(5));

    cluster.rate = Some(500);
    "def".chars().for_each(|name| join(&mut cluster, name));
    cluster.run(MINUTE);

    for name in "def".chars() {
        let (kept, received) = (VALUE_BYTES * keys_on(&mut cluster, name), cluster.received(name));
        assert!(received * 10 <= kept * 13, "{name} received {received} bytes and keeps {kept}");
    }
}

#[test]
fn a_move_onto_a_full_disk_loses_nothing_and_ends_once_there_is_space() {
    let mut cluster = PartitionedCluster::with_rules("a b", 1, vec![rule("", 8, 1, None)]);
    let keys: Vec<String> = (0..100).map(|number| format!("k{number}")).collect();
    for key in &keys {
        cluster.put('a', key, key);
    }
    join(&mut cluster, 'c');
    let has_begun = |cluster: &PartitionedCluster| {
        cluster.events.iter().any(|(_, name, event)| *name == 'c' && event.name == "partition-gaining")
    };
    assert!((0..60_000).any(|_| {
        cluster.run(Duration::from_millis(1));
        has_begun(&cluster)
    }));

    cluster.fill_disk('c', Duration::from_secs(20));
    cluster.run(Duration::from_secs(10));
    keys.iter().for_each(|key| assert_eq!(&cluster.get('a', key), key));
    cluster.run(MINUTE);

    keys.iter().for_each(|key| assert_eq!(&cluster.get('c', key), key));
    let held = ['a', 'b', 'c'].map(|name| keys_on(&mut cluster, name));
    assert!(held[2] > 0 && held.iter().sum::<usize>() == keys.len(), "{held:?}");
}
