//! The cost of a node follows its peers, not its partitions.

use std::time::Duration;

use super::*;
use crate::model::Ack;
use crate::protocol::wire::message::Gossip;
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
