use std::time::Duration;

use crate::model::{Ack, Reply, Request};
use crate::testing::partitions::{PartitionedCluster, key, rule};

const KEYS: usize = 24;

fn filled(names: &str, seed: u64, prefix: &str) -> PartitionedCluster {
    let mut cluster = PartitionedCluster::with_rules(names, seed, vec![rule("", 8, 2, None)]);
    let first = cluster.names()[0];
    for number in 0..KEYS {
        cluster.put(first, &format!("{prefix}{number}"), "v");
    }
    cluster.run(Duration::from_secs(2));
    cluster
}

/// Starts the nodes of another cluster as members of this one.
fn merge(cluster: &mut PartitionedCluster, mut other: PartitionedCluster) {
    for name in other.names() {
        other.crash(name);
        cluster.add_on(name, other.own_mut(name).clone(), other.backup(name));
    }
}

fn values(cluster: &mut PartitionedCluster, at: char, prefix: &str) -> Vec<String> {
    (0..KEYS).map(|number| cluster.get(at, &format!("{prefix}{number}"))).collect()
}

/// Starts the nodes that are off, and expects each key on exactly two nodes.
fn assert_settles(cluster: &mut PartitionedCluster, keys: usize) {
    cluster.off().into_iter().for_each(|name| cluster.start(name));
    cluster.run(Duration::from_secs(60));
    let mut copies = 0;
    for at in cluster.names() {
        let Reply::Partitions(views) = cluster.ask(at, Request::Partitions { without: None }) else {
            panic!()
        };
        assert!(views.iter().all(|view| view.waits_for.is_none()), "{views:?}");
        copies += views.iter().filter_map(|view| view.keys).sum::<u64>();
    }
    assert_eq!(copies, 2 * keys as u64);
}

#[test]
fn a_merged_cluster_calls_no_key_absent_whose_holders_are_down() {
    for (seed, newcomers) in [(1, "e"), (2, "e f")] {
        let mut cluster = filled("a b c", seed, "x");
        cluster.crash('b');
        cluster.crash('c');
        cluster.run(Duration::from_secs(20));
        let before = values(&mut cluster, 'a', "x");
        assert!(before.iter().any(|value| value != "v"), "a holds all partitions");

        merge(&mut cluster, filled(newcomers, seed, "y"));
        cluster.run(Duration::from_secs(15));

        for at in ['a', 'e'] {
            let found = values(&mut cluster, at, "x");
            assert!(found.iter().all(|value| value != "-"), "{newcomers}, at {at}: {found:?}");
            assert!(before.iter().zip(&found).all(|(before, found)| before != "v" || found == "v"));
            assert_eq!(values(&mut cluster, at, "y"), ["v"; KEYS]);
        }
        for number in 0..KEYS {
            let timeout = Duration::from_secs(1);
            let read = Request::Read { key: key(&format!("x{number}")), asked: Ack::Majority, timeout };
            assert_ne!(cluster.ask('e', read), Reply::Value(None));
        }

        assert_settles(&mut cluster, 2 * KEYS);
        for at in cluster.names() {
            assert_eq!(values(&mut cluster, at, "x"), ["v"; KEYS]);
            assert_eq!(values(&mut cluster, at, "y"), ["v"; KEYS]);
            assert_eq!(values(&mut cluster, at, "z"), ["-"; KEYS]);
        }
    }
}

#[test]
fn one_holder_that_runs_ends_the_wait_of_a_merged_cluster() {
    let mut cluster = filled("a b c", 1, "x");
    cluster.crash('c');
    cluster.run(Duration::from_secs(20));
    let mut other = PartitionedCluster::new(1);
    other.run(Duration::from_secs(1));
    other.add('e', cluster.own_mut('a').clone());
    other.run(Duration::from_secs(40));

    merge(&mut cluster, other);
    cluster.run(Duration::from_secs(15));

    for at in ['a', 'e'] {
        assert_eq!(values(&mut cluster, at, "x"), ["v"; KEYS]);
        assert_eq!(values(&mut cluster, at, "z"), ["-"; KEYS]);
    }
    assert_settles(&mut cluster, KEYS);
}

#[test]
fn an_empty_cluster_that_merges_calls_no_key_absent_either() {
    let mut cluster = filled("a b c", 1, "x");
    cluster.crash('b');
    cluster.crash('c');
    cluster.run(Duration::from_secs(20));

    merge(&mut cluster, PartitionedCluster::with_rules("e f", 1, vec![rule("", 8, 2, None)]));

    // The newcomers stand in for the holders after 30 s.
    for pause in [5, 60] {
        cluster.run(Duration::from_secs(pause));
        for at in ['a', 'e'] {
            let found = values(&mut cluster, at, "x");
            assert!(found.iter().all(|value| value != "-"), "at {at}: {found:?}");
        }
    }
    assert_settles(&mut cluster, KEYS);
}
