use std::time::Duration;

use crate::model::{NodeId, Reply, Request};
use crate::testing::partitions::{PartitionedCluster, id, rule};

fn owners(cluster: &mut PartitionedCluster) -> Vec<Vec<NodeId>> {
    let Reply::Partitions(views) = cluster.ask('a', Request::Partitions { without: None }) else { panic!() };
    assert!(views.iter().all(|view| view.waits_for.is_none()), "{views:?}");
    views.into_iter().map(|view| view.owners).collect()
}

fn cluster_of(names: &str) -> PartitionedCluster {
    PartitionedCluster::with_rules(names, 1, vec![rule("", 16, 2, None)])
}

/// Starts a node on a copy of the disk of one that is off.
fn start_on_copy(cluster: &mut PartitionedCluster, from: char, name: char) {
    let own = cluster.own_mut(from).clone();
    cluster.add_on(name, own, cluster.backup(from));
    cluster.run(Duration::from_secs(30));
}

#[test]
fn a_node_keeps_its_partitions_through_two_renames() {
    let mut cluster = cluster_of("a b c");
    let mut expected = owners(&mut cluster);
    cluster.events.clear();
    for (from, name) in [('c', 'x'), ('x', 'y')] {
        cluster.crash(from);
        start_on_copy(&mut cluster, from, name);
        expected.iter_mut().flatten().filter(|owner| **owner == id(from)).for_each(|owner| *owner = id(name));
        assert_eq!(owners(&mut cluster), expected);
    }
    assert!(cluster.events.iter().all(|(.., event)| event.name != "partition-gaining"));
}

#[test]
fn a_copy_beside_its_running_original_takes_a_place_of_its_own() {
    let mut cluster = cluster_of("a b c");
    cluster.crash('c');
    let own = cluster.own_mut('c').clone();
    let copy = cluster.backup('c');
    cluster.start('c');
    cluster.add_on('d', own, copy);
    cluster.run(Duration::from_secs(30));
    assert_eq!(owners(&mut cluster), owners(&mut cluster_of("a b c d")));
}
