//! Tests of cluster levels. A node that is held at the oldest level stands for the last release.

use std::time::Duration;

use super::Settings;
use crate::model::{ClusterLevel, Refusal, Reply};
use crate::storage::format::{self, Format};
use crate::storage::memory::Tables;
use crate::storage::{Read, Table};
use crate::testing::Cluster;
use crate::testing::partitions::{PartitionedCluster, rule};

const OLDEST: ClusterLevel = ClusterLevel::OLDEST;
const HIGHEST: ClusterLevel = ClusterLevel::LATEST;
const EARLIER: fn(&mut Settings) = |settings| settings.level_max = OLDEST;
const LATEST: fn(&mut Settings) = |_| {};

/// The nodes a, b and c of the earlier release.
fn earlier_cluster() -> Cluster {
    cluster_of(EARLIER)
}

fn cluster_of(release: fn(&mut Settings)) -> Cluster {
    let mut cluster = Cluster::new("a b c", 1);
    for name in "abc".chars() {
        cluster.crash(name);
        cluster.replace_disk(name, Tables::default());
    }
    cluster.tune(release);
    "abc".chars().for_each(|name| cluster.start(name));
    cluster.settle();
    cluster
}

fn restart(cluster: &mut Cluster, names: &str, release: fn(&mut Settings)) {
    cluster.tune(release);
    for name in names.chars() {
        cluster.crash(name);
        cluster.start(name);
        cluster.run(Duration::from_secs(2));
    }
    cluster.settle();
}

fn levels(cluster: &Cluster, names: &str) -> Vec<ClusterLevel> {
    names.chars().map(|name| cluster.node(name).cluster_level()).collect()
}

/// The first byte of the identity. A release opens a disk only if it knows this format.
fn fence(store: &impl Read) -> u8 {
    store.get(Table::Meta, b"identity").unwrap().unwrap()[0]
}

#[test]
fn the_level_rises_with_the_last_upgrade_and_locks_the_disks_for_the_earlier_release() {
    let mut cluster = earlier_cluster();

    restart(&mut cluster, "ab", LATEST);
    cluster.put('c', "k", "mixed");
    cluster.settle();
    assert_eq!(cluster.get_everywhere("k"), ["mixed"; 3]);
    assert_eq!(levels(&cluster, "abc"), [OLDEST; 3]);
    assert_eq!(fence(cluster.node('a').store()), 11);

    restart(&mut cluster, "c", LATEST);
    cluster.put('a', "k", "raised");
    cluster.settle();
    assert_eq!(cluster.get_everywhere("k"), ["raised"; 3]);
    assert_eq!(levels(&cluster, "abc"), [HIGHEST; 3]);
    cluster.crash('b');
    assert_eq!((fence(&cluster.disk('b')), format::of(&cluster.disk('b')).unwrap()), (12, Format::LATEST));
}

#[test]
fn a_member_that_is_down_holds_the_level_whatever_release_it_ran_last() {
    let mut cluster = earlier_cluster();
    restart(&mut cluster, "c", LATEST);
    cluster.crash('c');

    restart(&mut cluster, "ab", LATEST);
    assert_eq!(levels(&cluster, "ab"), [OLDEST; 2]);

    cluster.tune(EARLIER);
    cluster.start('c');
    cluster.put('a', "k", "after the rollback");
    cluster.settle();
    assert_eq!(cluster.get('c', "k"), "after the rollback");
}

#[test]
fn a_level_never_falls() {
    let mut cluster = Cluster::new("a b", 1);
    cluster.settle();

    restart(&mut cluster, "ab", EARLIER);

    assert_eq!(levels(&cluster, "ab"), [HIGHEST; 2]);
    assert_eq!(fence(cluster.node('a').store()), 12);
}

#[test]
fn a_member_that_returns_as_the_earlier_release_exchanges_no_data_until_it_is_upgraded() {
    let mut cluster = earlier_cluster();
    cluster.crash('c');
    let before = cluster.disk('c');
    cluster.start('c');
    restart(&mut cluster, "abc", LATEST);
    // Members without data would come down to its level.
    cluster.put('a', "first", "0");
    cluster.settle();
    cluster.crash('c');
    cluster.replace_disk('c', before);

    // All member tables still say that the levels fit.
    cluster.tune(EARLIER);
    cluster.start('c');
    cluster.put('c', "old", "1");
    cluster.put('a', "new", "2");
    cluster.settle();

    assert_eq!([cluster.get('a', "old"), cluster.get('c', "new")], ["-", "-"]);
    let Reply::Refused(Refusal::NotMember(reason)) = cluster.put('c', "k", "v") else {
        panic!("c takes writes")
    };
    assert!(reason.contains("is at cluster level 11, but c works at level 10 at most"), "{reason}");
    restart(&mut cluster, "c", LATEST);
    assert_eq!([cluster.get('a', "old"), cluster.get('c', "new")], ["1", "2"]);
}

#[test]
fn a_newcomer_of_a_higher_level_does_not_lock_out_members_that_lag() {
    let mut cluster = earlier_cluster();
    restart(&mut cluster, "ab", LATEST);
    cluster.add('d');
    cluster.tune(|settings| settings.seeds.clear());
    cluster.start('d');
    assert_eq!(levels(&cluster, "d"), [HIGHEST], "a node without seeds starts a new cluster");

    restart(&mut cluster, "d", LATEST);
    assert_eq!(levels(&cluster, "abc"), [OLDEST; 3]);
    assert!(matches!(cluster.put('d', "k", "v"), Reply::Refused(Refusal::NotMember(_))));

    restart(&mut cluster, "c", LATEST);
    assert_eq!(levels(&cluster, "abcd"), [HIGHEST; 4]);
    assert_eq!(cluster.node('a').membership().count(), 4);
}

#[test]
fn new_nodes_that_meet_each_other_first_wait_for_their_seed_nodes() {
    let mut cluster = earlier_cluster();
    cluster.tune(LATEST);
    cluster.partition("a b c | d e");
    ['d', 'e'].into_iter().for_each(|name| cluster.add(name));
    ['d', 'e'].into_iter().for_each(|name| cluster.start(name));
    cluster.run(Duration::from_secs(10));

    cluster.heal();
    cluster.settle();

    assert_eq!(levels(&cluster, "abcde"), [OLDEST; 5]);
    assert_eq!(cluster.node('a').membership().count(), 5);
}

#[test]
fn partitions_replicate_before_and_after_the_level_rises_but_not_across_levels() {
    let mut cluster = PartitionedCluster::new(1);
    cluster.earlier_release.extend(['a', 'b']);
    let placement = crate::model::Placement::new(vec![rule("", 2, 2, None)]).unwrap();
    let own = crate::partitioned::PlacementSettings { placement, capacity: 1, ..Default::default() };
    ['a', 'b'].into_iter().for_each(|name| cluster.add(name, own.clone()));
    cluster.run(Duration::from_secs(10));
    cluster.crash('b');
    let before = cluster.backup('b');
    cluster.start('b');
    let upgrade_and_write = |cluster: &mut PartitionedCluster, name: char, value: &str| {
        cluster.earlier_release.remove(&name);
        cluster.crash(name);
        cluster.start(name);
        cluster.run(Duration::from_secs(10));
        cluster.put('a', "k", value);
        cluster.run(Duration::from_secs(1));
        (cluster.get('b', "k"), cluster.node('b').cluster_level())
    };

    assert_eq!(upgrade_and_write(&mut cluster, 'a', "mixed"), ("mixed".into(), OLDEST));
    assert_eq!(upgrade_and_write(&mut cluster, 'b', "raised"), ("raised".into(), HIGHEST));

    cluster.crash('b');
    cluster.replace_disk('b', Some(before));
    cluster.earlier_release.insert('b');
    cluster.start('b');
    cluster.run(Duration::from_secs(10));
    assert_eq!(cluster.latest('b', &[crate::testing::partitions::key("k")]), [None]);
    assert_eq!(upgrade_and_write(&mut cluster, 'b', "again"), ("again".into(), HIGHEST));
}
