use crate::model::{ClusterLevel, MemberState, ProtocolRange};
use crate::node::Node;
use crate::storage::format::{self, Format};
use crate::storage::memory::{Memory, Tables};
use crate::storage::{Batch, Storage, rows};
use crate::testing::Cluster;

/// The cluster of a and b. The disk of a has format 6, and this last word of b.
fn old_cluster(level_max: u16, state: MemberState) -> (Cluster, Tables) {
    let mut cluster = Cluster::new("a b", 1);
    cluster.put('a', "k", "v");
    cluster.settle();
    cluster.crash('a');
    let (mut disk, mut batch) = (Memory::new(cluster.disk('a')), Batch::default());
    format::put(&mut batch, Format::new(6).unwrap());
    for mut row in rows::members(&disk).unwrap() {
        (row.member.protocol, row.member.state) = (ProtocolRange { min: 5, max: level_max }, state);
        rows::put_member(&mut batch, &row);
    }
    disk.apply(batch).and_then(|()| disk.persist()).unwrap();
    (cluster, disk.power_loss())
}

#[test]
fn old_data_is_converted_unless_a_member_would_be_left_behind() {
    for (level_max, state, is_asked, is_converted) in [
        (10, MemberState::Alive, false, true),
        (9, MemberState::Alive, false, false),
        (5, MemberState::Down, false, false),
        (5, MemberState::Left, false, true),
        (5, MemberState::Alive, true, true),
    ] {
        let (cluster, disk) = old_cluster(level_max, state);
        let mut settings = cluster.node('b').settings.clone();
        (settings.id, settings.converts_old_cluster) = (rows::identity(&disk).unwrap().unwrap().id, is_asked);

        match Node::open(Memory::new(disk), settings, [1; 32], cluster.node('b').cx.now) {
            Ok(node) => {
                assert!(is_converted, "{level_max} {state:?}");
                assert!(node.cluster_level() >= ClusterLevel::OLDEST);
                assert!(format::of(node.store()).unwrap() >= Format::CONVERTED);
            }
            Err(error) => {
                let text = error.to_string();
                assert!(!is_converted && text.contains("support: b.") && text.contains("0.1.11"), "{text}");
            }
        }
    }
}

#[test]
fn a_converted_node_keeps_its_data_and_follows_its_cluster() {
    let (mut cluster, disk) = old_cluster(10, MemberState::Alive);
    cluster.replace_disk('a', disk);

    cluster.start('a');
    cluster.put('b', "later", "w");
    cluster.settle();

    assert_eq!([cluster.get('a', "k"), cluster.get('a', "later")], ["v", "w"]);
    assert_eq!(cluster.node('a').cluster_level(), ClusterLevel::LATEST);
}
