use std::time::Duration;

use super::*;
use crate::redis::tests::ask_store;
use crate::store::{KeyRow, KeySpan, Visit};
use crate::testing::counted_reads::count_rows;
use crate::{Config, TestCluster};

const RANK: DeadRank = |version| version.stamp.millis.max(version.expires_at.map_or(0, |at| at.0));

/// A node with 2000 deleted keys below `t/`, and a few live ones among them.
fn cluster(rules: &str) -> TestCluster {
    cluster_with(("placement", rules))
}

fn cluster_with(setting: (&str, &str)) -> TestCluster {
    let cluster = TestCluster::new(1, 1, &Config::from_settings([("node_id", "any"), setting]).unwrap());
    let keys = Vec::from_iter((1000..3000).map(|number| format!("t/{number}")));
    let live = "SET t/1500 v | SET t/2000 v EX 60 | SADD t/2500 a b | SREM t/2500 a | SET u v | DEL u";
    let lines = format!("MSET {} v | DEL {} | {live}", keys.join(" v "), keys.join(" "));
    cluster.run(ask_store(cluster.store(0), &lines));
    cluster.advance(Duration::from_secs(10));
    cluster
}

fn by_scan(cluster: &TestCluster) -> DeadVersions {
    let add = |all: &mut DeadVersions, row: KeyRow| {
        for version in
            row.versions().iter().filter(|it| !it.is_live_at(row.millis) && row.key.owner().is_none())
        {
            all.join(DeadVersions { greatest_rank: RANK(version), dots: Some((version.dot, version.dot)) });
        }
        Ok(Visit::default())
    };
    cluster.run(cluster.store(0).scan_all(KeySpan::prefix(b"t/"), DeadVersions::default(), add)).unwrap()
}

#[test]
fn a_sum_follows_deletes_and_deadlines_and_reads_only_changed_chunks() {
    for rules in ["", "=8", "t/1=2"] {
        let cluster = cluster(rules);
        let (store, partitions) = (cluster.store(0), cluster.store(0).partitions_below(b"t/"));
        let sum = || {
            let now = store.millis().unwrap();
            let read = |disk: &dyn Read| {
                store.0.dead_sums.below(disk, &partitions, b"t/", now, RANK).unwrap().unwrap()
            };
            store.snapshot(|disk| Ok(count_rows(disk, read))).unwrap()
        };
        let (mut last, _) = sum();
        assert_eq!(last, by_scan(&cluster), "{rules}");
        for (change, seconds) in [("DEL t/1500", 0), ("PING", 60)] {
            cluster.run(ask_store(store, change));
            cluster.advance(Duration::from_secs(seconds));
            let (dead, rows) = sum();
            assert!(
                dead == by_scan(&cluster) && dead.greatest_rank > last.greatest_rank,
                "{rules}: {change}"
            );
            assert!(rows < 1000, "{rules}: {rows} rows after {change}");
            last = dead;
        }
        assert_eq!(cluster.run(store.dead_versions(b"t/", RANK)).unwrap(), Some(last), "{rules}");
    }
}

#[test]
fn the_first_sum_comes_from_the_outlooks_once_the_cluster_level_allows_them() {
    for (level, expected) in [("10", 2000..3000), ("11", 0..1000)] {
        let cluster = cluster_with(("max_cluster_level", level));
        let store = cluster.store(0);
        let now = store.millis().unwrap();
        let read = |disk: &dyn Read| store.0.dead_sums.below(disk, &[PartitionId::UNPLACED], b"t/", now, RANK).unwrap();

        let (sum, rows) = store.snapshot(|disk| Ok(count_rows(disk, read))).unwrap();

        assert_eq!(sum, Some(by_scan(&cluster)), "level {level}");
        assert!(expected.contains(&rows), "{rows} rows at level {level}");
    }
}

#[test]
fn a_node_that_lacks_a_partition_has_no_sum() {
    let mut cluster = cluster("=8x1");
    cluster.add_node();
    cluster.settle();
    assert_eq!(cluster.run(cluster.store(0).dead_versions(b"t/", RANK)).unwrap(), None);
}

#[test]
fn listings_behind_deleted_keys_find_the_live_ones() {
    let cluster = cluster("");
    let ask = |lines: &str| cluster.run(ask_store(cluster.store(0), lines));
    assert_eq!(ask("MULTI | KEYS t/* | EXEC"), "+OK +QUEUED *1 *3 $6 t/1500 $6 t/2000 $6 t/2500");
    let picks = std::collections::BTreeSet::from_iter(
        (0..20_u64).map(|seed| seed.wrapping_mul(0x9E37_79B9_7F4A_7C15)).map(|random| {
            cluster.run(cluster.store(0).random_key_of(random, Some(0))).unwrap().unwrap().to_string()
        }),
    );
    assert_eq!(Vec::from_iter(picks), ["t/1500", "t/2000", "t/2500"]);
    assert_eq!(ask("SELECT 1 | RANDOMKEY"), "+OK $-1");
}

#[test]
fn a_listing_in_a_transaction_finds_a_key_that_its_turn_has_revived() {
    let cluster = cluster("");
    let reply =
        cluster.run(ask_store(cluster.store(0), "MULTI | SET t/2250 1 | EXEC | MULTI | KEYS t/22* | EXEC"));
    assert!(reply.ends_with("*1 *1 $6 t/2250"), "{reply}");
}
