//! The cost of a node follows its peers, not its partitions.

use std::time::Duration;

use super::*;
use crate::model::{Ack, Request, Timing};
use crate::protocol::wire::message::Gossip;
use crate::storage::{Table, rows};
use crate::testing::partitions::{PartitionedCluster, id, key, put, rule};

fn secs(seconds: u64) -> Duration {
    Duration::from_secs(seconds)
}

/// Number of messages between the replicas of partitions within the next ten seconds.
fn traffic(cluster: &mut PartitionedCluster) -> u64 {
    let before = cluster.partition_messages();
    cluster.run(secs(10));
    cluster.partition_messages() - before
}

fn counts_as_down(cluster: &PartitionedCluster, at: char, name: char) -> Vec<bool> {
    let tables = cluster.node(at).held.values().map(|held| held.node.membership());
    tables.map(|table| table.member(&id(name)).unwrap().state == MemberState::Down).collect()
}

#[test]
fn idle_partitions_send_nothing_also_while_a_member_is_down() {
    let mut cluster = PartitionedCluster::with_rules("a b c", 1, vec![rule("", 16, 3, None)]);
    assert_eq!(traffic(&mut cluster), 0);
    cluster.put('a', "k", "1");
    assert!((1..40).contains(&traffic(&mut cluster)), "only one partition wakes");

    cluster.crash('c');
    cluster.run(secs(5));
    assert_eq!(counts_as_down(&cluster, 'a', 'c'), [true; 16]);
    assert_eq!(traffic(&mut cluster), 0);

    cluster.put('a', "k", "2");
    cluster.start('c');
    cluster.run(secs(5));
    assert_eq!(counts_as_down(&cluster, 'a', 'c'), [false; 16]);
    assert_eq!(cluster.get('c', "k"), "2");
    assert_eq!(traffic(&mut cluster), 0);
}

#[test]
fn a_resting_partition_notices_a_lost_push_and_the_end_of_a_split() {
    for split in [Duration::from_millis(20), secs(10)] {
        let mut cluster = PartitionedCluster::with_rules("a b", 2, vec![rule("", 2, 2, None)]);
        cluster.cut('a', 'b');
        cluster.cut('b', 'a');
        cluster.ask('a', put("k", "v", Ack::Local));
        cluster.run(split);
        assert_eq!(cluster.latest('b', &[key("k")]), [None]);
        cluster.heal();
        cluster.run(secs(3));
        assert_eq!(cluster.get('b', "k"), "v");
        assert_eq!(traffic(&mut cluster), 0);
    }
}

#[test]
fn a_member_whose_partitions_are_heard_is_not_suspected() {
    let mut cluster = PartitionedCluster::with_rules("a b", 3, vec![rule("", 1, 2, None)]);
    let partition = cluster.own_mut('a').placement.partitions()[0];
    cluster.cut('b', 'a');
    for _ in 0..100 {
        let message = Box::new(Message::Gossip(Gossip { rumours: Vec::new(), unreached: Vec::new() }));
        cluster.receive('a', 'b', Message::Partition(PartitionMessage { partition, message }));
        cluster.run(Duration::from_millis(100));
    }
    assert!(
        cluster.events.iter().all(|(.., event)| !["member-suspect", "member-down"].contains(&event.name))
    );
}

fn timers(cluster: &PartitionedCluster) -> usize {
    cluster.names().into_iter().map(|name| cluster.node(name).wakeups.len()).sum()
}

#[test]
fn idle_partitions_have_no_timer_and_no_sync_session() {
    let mut cluster = PartitionedCluster::with_rules("a b c", 4, vec![rule("", 16, 3, None)]);
    cluster.put('a', "k", "1");
    // The last timer stores what the peers have confirmed.
    cluster.run(secs(25));
    assert_eq!(timers(&cluster), 0);
    let before = cluster.partition_messages();
    cluster.run(Timing::default().sync_interval);
    assert_eq!(cluster.partition_messages(), before);

    let (condition, timeout) = (Default::default(), secs(1));
    cluster.ask('a', Request::Delete { key: key("k"), condition, ack: Ack::Local, timeout });
    cluster.run(secs(2));
    assert_eq!(timers(&cluster), 3, "the tombstone waits for garbage collection");
    cluster.run(secs(20));
    assert_eq!(cluster.latest('b', &[key("k")]), [None]);
    assert_eq!(timers(&cluster), 0);
}

#[test]
fn the_shared_digest_finds_a_row_that_a_disk_has_lost() {
    let mut cluster = PartitionedCluster::with_rules("a b", 5, vec![rule("", 16, 2, None)]);
    (0..40).for_each(|number| drop(cluster.put('a', &format!("k{number}"), "v")));
    cluster.run(secs(2));
    cluster.crash('b');
    let (mut disk, damaged) = (cluster.backup('b'), cluster.own_mut('b').placement.partition_of(b"k7"));
    let mut lost = Batch::default();
    lost.remove(Table::Records, "k7");
    rows::remove_root(&mut lost);
    for row in lost.iter() {
        disk.rows_mut(Table::Partitions).remove(&partition::place(damaged, row.table, row.key)).unwrap();
    }
    cluster.replace_disk('b', Some(disk));
    cluster.start('b');
    cluster.run(secs(10));
    assert_eq!(cluster.get('b', "k7"), "-");

    let before = cluster.partition_messages();
    cluster.run(Timing::default().sync_interval);
    assert_eq!(cluster.get('b', "k7"), "v");
    assert!(cluster.partition_messages() - before < 16, "only one partition is compared");
}

#[test]
fn the_time_for_which_a_partition_was_dormant_is_no_downtime() {
    let mut cluster = PartitionedCluster::with_rules("a b c", 6, vec![rule("", 1, 3, None)]);
    cluster.run(secs(700));
    cluster.crash('c');
    cluster.run(secs(5));
    let replica = &cluster.node('a').held.values().next().unwrap().node;
    let member = replica.membership().member(&id('c')).unwrap();
    assert!(member.state == MemberState::Down && member.down_ms < 5000, "{member:?}");
    assert!(replica.counters().iter().all(|(name, _)| *name != "stalls"));
}

#[test]
fn nodes_that_start_together_create_only_the_replicas_that_they_keep() {
    let mut cluster = PartitionedCluster::new(1);
    let placement = crate::model::Placement::new([rule("", 16, 2, None)]).unwrap();
    let own = PlacementSettings { placement, capacity: 1, ..PlacementSettings::default() };
    cluster.add('a', own.clone());
    for name in "bcdef".chars() {
        cluster.add(name, own.clone());
        cluster.run(Duration::from_millis(100));
    }
    cluster.run(secs(20));

    assert_eq!(cluster.events.iter().filter(|(.., event)| event.name == "partition-gaining").count(), 32);
    assert_eq!("abcdef".chars().map(|name| cluster.node(name).held.len()).sum::<usize>(), 32);
}
