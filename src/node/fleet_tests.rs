//! Tests of what a node knows about absent members: their confirmations, their delays, and those of its backup.

use std::time::Duration;

use super::Settings;
use crate::model::{ClusterLevel, Reply, Request, Status, TroubleKind};
use crate::storage::memory::{Memory, Tables};
use crate::storage::{Table, backup};
use crate::testing::Cluster;
use crate::testing::stepped::id;

fn secs(seconds: u64) -> Duration {
    Duration::from_secs(seconds)
}

fn status(cluster: &mut Cluster, at: char) -> Box<Status> {
    let Reply::Status(status) = cluster.ask(at, Request::Status) else { panic!("{at} has no status") };
    status
}

#[test]
fn a_node_that_restarts_offline_counts_only_its_own_new_writes_and_knows_their_age() {
    let mut cluster = Cluster::new("a b", 1);
    cluster.put_numbers('b', "catalogue", 0..50);
    cluster.run(secs(30));
    cluster.partition("a | b");
    cluster.put_numbers('a', "deliveries", 0..7);
    cluster.run(secs(100));

    for is_restarted in [false, true] {
        let status = status(&mut cluster, 'a');
        let peer = &status.peers[0];
        assert_eq!((status.unsent_count(), peer.lag), (7, 7), "restarted: {is_restarted}");
        assert!((secs(100)..secs(102)).contains(&peer.lag_age), "{:?}", peer.lag_age);
        cluster.crash('a');
        cluster.start('a');
    }

    cluster.heal();
    cluster.settle();
    let status = status(&mut cluster, 'a');
    assert_eq!((status.unsent_count(), status.peers[0].lag_age), (0, Duration::ZERO));
}

#[test]
fn a_restart_does_not_hide_the_age_of_a_lag_whose_keys_were_rewritten() {
    let mut cluster = Cluster::new("a b", 1);
    cluster.run(secs(30));
    cluster.partition("a | b");
    for _ in 0..10 {
        cluster.put('a', "reading", "v");
        cluster.run(secs(10));
    }
    cluster.crash('a');
    cluster.start('a');

    let age = status(&mut cluster, 'a').peers[0].lag_age;
    assert!((secs(100)..secs(103)).contains(&age), "{age:?}");
}

#[test]
fn nodes_that_write_all_the_time_are_apart_only_by_their_latest_writes() {
    let mut cluster = Cluster::new("a b", 1);
    for number in 0..3000 {
        cluster.put(['a', 'b'][number % 2], &format!("k/{}", number % 50), "v");
        cluster.run(Duration::from_millis(1));
    }
    cluster.put('a', "last", "v");

    let status = status(&mut cluster, 'a');
    assert!(status.peers[0].lag > 0 && status.peers[0].divergent_ms <= 1100, "{:?}", status.peers[0]);
}

const WITHOUT_SEEDS: fn(&mut Settings) = |settings| {
    settings.seeds.clear();
    settings.timing.tombstone_grace = Duration::from_secs(1);
};

/// Node a was restored from its backup, and has deleted a key since. The others are cut off.
fn restored_alone() -> Cluster {
    let mut cluster = Cluster::new("a b c", 1);
    cluster.put('a', "k", "v");
    cluster.run(secs(30));
    cluster.partition("a | b c");
    cluster.crash('a');
    let (mut file, mut restored) = (Vec::new(), Memory::default());
    backup::write(&Memory::new(cluster.disk('a')), &mut file).unwrap();
    backup::restore(&mut &file[..], &mut restored).unwrap();
    cluster.replace_disk('a', restored.power_loss());
    cluster.tune(WITHOUT_SEEDS);
    cluster.start('a');
    cluster.run(secs(5));
    cluster.delete('a', "k");
    cluster.run(secs(30));
    cluster
}

fn unmet(cluster: &mut Cluster) -> String {
    let troubles = status(cluster, 'a').troubles.into_iter();
    troubles.filter(|it| it.kind == TroubleKind::FormerMember).map(|it| it.member.to_string()).collect()
}

#[test]
fn a_separate_cluster_frees_its_space_once_the_members_of_its_backup_are_removed() {
    let mut cluster = restored_alone();
    assert_eq!((unmet(&mut cluster), cluster.row_count('a', Table::Records)), ("bc".into(), 1));
    assert_eq!(status(&mut cluster, 'a').unsent_count(), 1, "its delete, but not what the backup had");

    assert_eq!(cluster.ask('a', Request::Remove { id: id('b'), force: false }), Reply::Done);
    cluster.crash('a');
    cluster.start('a');
    cluster.run(secs(30));
    assert_eq!((unmet(&mut cluster), cluster.row_count('a', Table::Records)), ("c".into(), 1));

    assert_eq!(cluster.ask('a', Request::Remove { id: id('c'), force: false }), Reply::Done);
    cluster.run(secs(30));
    assert_eq!((unmet(&mut cluster), cluster.row_count('a', Table::Records)), (String::new(), 0));
}

#[test]
fn a_restored_node_needs_no_step_once_it_has_met_its_cluster() {
    let mut cluster = restored_alone();
    cluster.heal();
    cluster.run(secs(60));

    assert_eq!(unmet(&mut cluster), "");
    let absent = cluster.get('a', "never-written");
    assert_eq!(cluster.get_everywhere("k"), vec![absent; 3]);
}

/// Node a has lost its disk and risen alone, while c, which has the last release, is away. Returns the levels of a and b.
fn levels_after_a_lost_disk(takes_a_write: bool) -> [u16; 2] {
    let mut cluster = Cluster::new("a b c", 1);
    for name in "abc".chars() {
        cluster.crash(name);
        cluster.replace_disk(name, Tables::default());
    }
    cluster.tune(|settings| settings.level_max = ClusterLevel::OLDEST);
    "abc".chars().for_each(|name| cluster.start(name));
    cluster.run(secs(20));
    cluster.crash('b');
    cluster.tune(|_| {});
    cluster.start('b');
    cluster.run(secs(20));
    cluster.partition("a | b | c");
    cluster.crash('a');
    cluster.replace_disk('a', Tables::default());
    cluster.tune(WITHOUT_SEEDS);
    cluster.start('a');
    cluster.run(secs(5));
    assert_eq!(cluster.node('a').cluster_level(), ClusterLevel::LATEST);
    if takes_a_write {
        cluster.put('a', "k", "v");
    }
    cluster.partition("a b | c");
    cluster.run(secs(60));
    let is_named =
        status(&mut cluster, 'b').troubles.iter().any(|it| matches!(it.kind, TroubleKind::OtherLevel(_)));
    assert_eq!(is_named, takes_a_write);
    ['a', 'b'].map(|name| cluster.node(name).cluster_level().number())
}

#[test]
fn a_node_that_has_lost_its_disk_lifts_no_level_and_comes_down_only_without_data() {
    assert_eq!(levels_after_a_lost_disk(false), [10, 10]);
    assert_eq!(levels_after_a_lost_disk(true), [ClusterLevel::LATEST.number(), 10]);
}

#[test]
fn a_first_copy_pauses_only_while_its_source_takes_writes() {
    let seconds_of_copy = |is_busy: bool| {
        let mut cluster = Cluster::new("a", 1);
        cluster.put_numbers('a', "k", 0..300);
        cluster.tune(|settings| {
            settings.stream_credit = 2048;
            settings.timing.throttle_delay = Duration::from_secs(1);
        });
        cluster.add('b');
        cluster.start('b');
        let began = cluster.elapsed();
        while cluster.row_count('b', Table::Records) < 300 {
            if is_busy {
                cluster.put('a', "k/0", "again");
            }
            cluster.run(Duration::from_millis(1));
        }
        (cluster.elapsed() - began).as_secs()
    };

    assert!(seconds_of_copy(false) < 2);
    assert!(seconds_of_copy(true) >= 5);
}
