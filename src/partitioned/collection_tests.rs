//! Garbage collection and its evidence, with placement rules.

use std::time::Duration;

use crate::model::{Ack, Condition, Entry, Imported, Placement, PlacementRule, Reply, Request};
use crate::storage::partition::{PartitionReader, stored_partitions};
use crate::storage::rows::{self, evidence};
use crate::testing::Cluster;
use crate::testing::partitions::{PartitionedCluster, key, rule};

/// Longer than the grace period and the garbage collection after it.
const LONG: Duration = Duration::from_secs(25);

fn delete(cluster: &mut PartitionedCluster, at: char, name: &str) {
    let (key, timeout) = (key(name), Duration::from_secs(1));
    let reply =
        cluster.ask(at, Request::Delete { key, condition: Condition::None, ack: Ack::Local, timeout });
    assert!(matches!(reply, Reply::Written { .. }), "{reply:?}");
}

fn restart_with(cluster: &mut PartitionedCluster, name: char, rule: PlacementRule) {
    cluster.crash(name);
    cluster.own_mut(name).placement = Placement::new([rule]).unwrap();
    cluster.start(name);
    cluster.run(Duration::from_secs(3));
}

/// The number of tombstones, and of keys with evidence, in all partitions of a node.
fn deletes(cluster: &PartitionedCluster, name: char) -> (usize, usize) {
    let store = cluster.node(name).store();
    let count = |(tombstones, keys), partition| {
        let rows = PartitionReader::new(store, partition);
        let page = evidence::page(&rows, None, evidence::KeyHash::LAST, usize::MAX).unwrap();
        (tombstones + rows::gc_candidates(&rows, None, usize::MAX).unwrap().len(), keys + page.len())
    };
    stored_partitions(store).unwrap().into_iter().fold((0, 0), count)
}

#[test]
fn neither_side_of_a_change_of_rules_collects_without_the_other() {
    let mut cluster = PartitionedCluster::with_rules("a b", 1, vec![rule("", 1, 0, None)]);
    cluster.put('b', "of b", "v");
    cluster.run(Duration::from_secs(1));
    restart_with(&mut cluster, 'b', rule("", 2, 0, None));
    delete(&mut cluster, 'a', "of a");
    delete(&mut cluster, 'b', "of b");

    cluster.run(LONG);
    assert_eq!([deletes(&cluster, 'a'), deletes(&cluster, 'b')], [(1, 0); 2]);

    restart_with(&mut cluster, 'a', rule("", 2, 0, None));
    cluster.run(LONG);
    assert_eq!([deletes(&cluster, 'a'), deletes(&cluster, 'b')], [(0, 2); 2]);
}

#[test]
fn a_repeated_import_restores_no_deleted_key_although_the_partitions_were_split() {
    const KEYS: usize = 700;
    let mut source = Cluster::new("a", 1);
    (0..2 * KEYS).for_each(|number| drop(source.put('a', &format!("k{}", number / 2), "v")));
    let entries: Vec<Entry> =
        source.records('a').into_iter().map(|(key, version)| Entry { key, version }).collect();
    let mut cluster = PartitionedCluster::with_rules("a", 1, vec![rule("", 1, 0, None)]);
    let import = |cluster: &mut PartitionedCluster| match cluster
        .ask('a', Request::Import { entries: entries.clone() })
    {
        Reply::Imported(Imported { taken, .. }) => taken,
        other => panic!("{other:?}"),
    };
    assert_eq!(import(&mut cluster), KEYS as u64);
    (0..KEYS).for_each(|number| delete(&mut cluster, 'a', &format!("k{number}")));
    cluster.run(LONG);

    assert_eq!(import(&mut cluster), 0);
    restart_with(&mut cluster, 'a', rule("", 4, 0, None));
    assert_eq!(deletes(&cluster, 'a'), (0, KEYS), "each key's evidence is in one partition");
    assert_eq!(import(&mut cluster), 0);
}
