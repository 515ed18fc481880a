use std::time::Duration;

use crate::model::{MemberState, NodeId, Reply, Request};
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

#[test]
fn an_outdated_copy_does_not_replace_its_stopped_original() {
    let mut cluster = PartitionedCluster::with_rules("a b", 1, vec![rule("", 8, 1, None)]);
    let keys = Vec::from_iter((0..24).map(|number| format!("k{number}")));
    let write = |cluster: &mut PartitionedCluster, value| {
        keys.iter().for_each(|key| drop(cluster.put('a', key, value)));
        cluster.crash('b');
    };
    write(&mut cluster, "old");
    let copy = cluster.backup('b');
    cluster.start('b');
    cluster.run(Duration::from_secs(5));
    write(&mut cluster, "new");

    let own = cluster.own_mut('b').clone();
    cluster.add_on('c', own, copy);
    cluster.run(Duration::from_secs(60));

    assert_eq!(cluster.node('a').main.membership().member(&id('b')).unwrap().state, MemberState::Down);
    let found = Vec::from_iter(keys.iter().map(|key| cluster.get('a', key)));
    assert!(found.iter().all(|value| value != "old" && value != "-"), "{found:?}");
    cluster.start('b');
    cluster.run(Duration::from_secs(30));
    keys.iter().for_each(|key| assert_eq!(cluster.get('c', key), "new"));
}
