use std::time::Duration;

use bytes::Bytes;

use super::*;
use crate::model::RequestId;
use crate::testing::partitions::{PartitionedCluster, rule};

/// Reads the changes of all partitions, and then waits for further ones.
fn watch(cluster: &mut PartitionedCluster, at: char) -> RequestId {
    let after = cluster.own_mut(at).placement.partitions().iter().map(|id| (*id, Bytes::new())).collect();
    cluster.ask(at, Request::Changes { after, keys_max: 0, bytes_max: 0, is_partial: false });
    let known = cluster.node(at).watchers.signal;
    cluster.send(at, Request::AwaitChanges { known }).unwrap()
}

#[test]
fn a_change_of_any_partition_wakes_its_watcher_and_nothing_else_does() {
    let mut cluster = PartitionedCluster::with_rules("a b c", 1, vec![rule("", 8, 1, None)]);
    for number in 0..12 {
        let waiting = watch(&mut cluster, 'a');
        cluster.run(Duration::from_secs(2));
        assert_eq!(cluster.reply(waiting), None);
        cluster.put('b', &format!("k{number}"), "v");
        cluster.run(Duration::from_millis(5));
        assert!(matches!(cluster.reply(waiting), Some(Reply::Count(_))), "k{number}");
    }
}

#[test]
fn a_watcher_is_woken_when_a_node_has_forgotten_it_in_a_restart() {
    let mut cluster = PartitionedCluster::with_rules("a b", 2, vec![rule("", 8, 1, None)]);
    let waiting = watch(&mut cluster, 'a');
    cluster.crash('b');
    cluster.start('b');
    cluster.run(Duration::from_millis(100));
    assert!(cluster.reply(waiting).is_some());
}

#[test]
fn abandoned_requests_do_not_pile_up() {
    let mut cluster = PartitionedCluster::with_rules("a", 3, vec![rule("", 2, 1, None)]);
    let waiting: Vec<RequestId> = (0..=WAITING_MAX).map(|_| watch(&mut cluster, 'a')).collect();
    assert!(cluster.reply(waiting[0]).is_some());
    assert_eq!(cluster.node('a').watchers.waiting.len(), WAITING_MAX);
}
