//! The troubles that nodes report of themselves and of each other. The scenarios with the check `HEALTH` cover clocks.

use std::time::Duration;

use crate::model::{ClusterLevel, Reply, Request};
use crate::storage::{Batch, Table};
use crate::testing::Cluster;

fn troubles(cluster: &mut Cluster, at: char) -> String {
    let Reply::Status(status) = cluster.ask(at, Request::Status) else { panic!("a node has a status") };
    Vec::from_iter(status.troubles.iter().map(|it| format!("{} {:?}", it.member, it.kind))).join(", ")
}

#[test]
fn sound_members_send_no_checkups() {
    let mut cluster = Cluster::new("a b c", 1);
    cluster.put('a', "k", "v");
    cluster.crash('b');
    cluster.start('b');
    cluster.settle();

    assert_eq!(troubles(&mut cluster, 'a'), "");
    assert!(cluster.deliveries.keys().all(|(_, kind)| *kind != "checkup"), "{:?}", cluster.deliveries);
}

#[test]
fn missing_rows_are_named_until_a_peer_has_replaced_them() {
    let mut cluster = Cluster::new("a b", 1);
    cluster.put('a', "k", "v");
    cluster.settle();
    cluster.crash('a');
    cluster.crash('b');
    let mut batch = Batch::default();
    batch.remove(Table::Records, b"k".as_slice());
    cluster.damage('a', batch);

    cluster.start('a');
    cluster.run(Duration::from_secs(10));
    assert_eq!(troubles(&mut cluster, 'a'), "a MissingRows");

    cluster.start('b');
    cluster.run(Duration::from_secs(60));
    assert_eq!(cluster.get('a', "k"), "v");
    assert_eq!([troubles(&mut cluster, 'a'), troubles(&mut cluster, 'b')], ["", ""]);
}

#[test]
fn a_member_that_returns_below_the_cluster_level_is_named() {
    let mut cluster = Cluster::new("a b", 1);
    cluster.settle();
    cluster.crash('b');
    cluster.replace_disk('b', crate::testing::transcript::disk_at(ClusterLevel::OLDEST));
    cluster.tune(|settings| settings.level_max = ClusterLevel::OLDEST);

    cluster.start('b');
    cluster.run(Duration::from_secs(60));

    assert_eq!(troubles(&mut cluster, 'a'), "b OtherLevel(ProtocolRange { min: 10, max: 10 })");
}
