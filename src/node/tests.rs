//! Tests of a cluster. `conversation_tests`, `stream_tests` and `membership_tests` have the transcripts of a node.

use crate::storage::Table;
use crate::testing::Cluster;

#[test]
fn a_write_reaches_all_nodes() {
    let mut cluster = Cluster::new("a b c", 1);

    cluster.put('a', "k", "red");
    cluster.run(std::time::Duration::from_millis(5));

    assert_eq!(cluster.get_everywhere("k"), ["red", "red", "red"]);
}

#[test]
fn both_sides_of_a_partition_agree_after_it_heals() {
    let mut cluster = Cluster::new("a b c", 7);
    cluster.partition("a | b c");
    cluster.put('a', "k", "red");
    cluster.run(std::time::Duration::from_millis(10));
    cluster.put('b', "k", "blue");

    cluster.heal();
    cluster.settle();

    assert_eq!(cluster.get_everywhere("k"), ["blue", "blue", "blue"]);
}

#[test]
fn a_returning_node_catches_up_and_does_not_restore_deleted_keys() {
    let mut cluster = Cluster::new("a b c", 3);
    for n in 1..=100 {
        cluster.put('a', &format!("k/{n}"), &n.to_string());
    }
    cluster.settle();
    cluster.crash('c');
    for n in 101..=150 {
        cluster.put('a', &format!("k/{n}"), &n.to_string());
    }
    cluster.delete('b', "k/7");
    cluster.settle();

    cluster.start('c');
    cluster.settle();

    assert_eq!(cluster.get('c', "k/125"), "125");
    assert_eq!(cluster.get_everywhere("k/7"), ["-", "-", "-"]);
    assert_eq!(cluster.records('a'), cluster.records('c'));
    assert_eq!(cluster.records('a'), cluster.records('b'));
}

#[test]
fn a_pull_makes_the_digests_of_seen_equal_despite_overwritten_versions() {
    let mut cluster = Cluster::new("a b", 4);
    cluster.crash('b');
    for round in 0..20 {
        for n in 0..10 {
            cluster.put('a', &format!("k/{n}"), &format!("{n} {round}"));
        }
    }

    cluster.start('b');
    cluster.settle();

    let seen = |cluster: &mut Cluster, at| match cluster.ask(at, crate::model::Request::Status) {
        crate::model::Reply::Status(status) => (status.seen_hash, status.dots_seen),
        other => panic!("{other:?}"),
    };
    assert_eq!(seen(&mut cluster, 'a'), seen(&mut cluster, 'b'));
    assert_eq!(seen(&mut cluster, 'b').1, 200);
    assert_eq!(cluster.row_count('b', Table::Dots), 10, "superseded entries drop out of the log");
}

#[test]
fn acknowledged_writes_survive_a_power_loss_of_all_nodes() {
    let mut cluster = Cluster::new("a b c", 5);
    cluster.put('a', "k", "red");
    cluster.put('b', "l", "blue");
    for name in ['a', 'b', 'c'] {
        cluster.crash(name);
    }

    for name in ['c', 'a', 'b'] {
        cluster.start(name);
    }
    cluster.settle();

    assert_eq!(cluster.get_everywhere("k"), ["red", "red", "red"]);
    assert_eq!(cluster.get_everywhere("l"), ["blue", "blue", "blue"]);
}

#[test]
fn a_value_of_many_frames_is_replicated() {
    let mut cluster = Cluster::new("a b", 6);
    let large = "x".repeat(crate::model::Version::VALUE_BYTES_MAX);

    cluster.put('a', "large", &large);
    cluster.settle();

    assert_eq!(cluster.get('b', "large"), large);
}

#[test]
fn an_idle_cluster_sends_no_data() {
    let mut cluster = Cluster::new("a b c", 8);
    cluster.put('a', "k", "red");
    cluster.settle();
    let pulls = |cluster: &Cluster, at| {
        let counters = cluster.node(at).counters();
        counters.iter().find(|(name, _)| *name == "pulls").map_or(0, |(_, count)| *count)
    };
    let before: Vec<u64> = ['a', 'b', 'c'].iter().map(|at| pulls(&cluster, *at)).collect();

    cluster.settle();

    let after: Vec<u64> = ['a', 'b', 'c'].iter().map(|at| pulls(&cluster, *at)).collect();
    assert_eq!(before, after);
}

#[test]
fn a_node_leaves_only_after_another_one_has_all_its_data() {
    let mut cluster = Cluster::new("a b", 9);
    cluster.partition("a | b");
    cluster.put('b', "k", "red");
    cluster.run(std::time::Duration::from_millis(100));
    cluster.heal();

    cluster.ask('b', crate::model::Request::Leave { force: false });
    cluster.crash('b');

    assert_eq!(cluster.get('a', "k"), "red");
}

#[test]
fn a_departure_without_placement_rules_survives_a_restart_until_it_is_cancelled() {
    use crate::model::{MemberState, Reply, Request};
    for is_cancelled in [false, true] {
        let mut cluster = Cluster::new("a b", 9);
        cluster.run(std::time::Duration::from_secs(20));
        cluster.partition("a | b");
        cluster.put('b', "k", "red");
        cluster.begin('b', Request::Leave { force: true });
        cluster.run(std::time::Duration::from_millis(100));
        cluster.crash('b');
        cluster.start('b');
        assert!(cluster.node('b').is_leaving());
        if is_cancelled {
            assert_eq!(cluster.ask('b', Request::Stay), Reply::Done);
            cluster.crash('b');
            cluster.start('b');
        }

        cluster.heal();
        cluster.run(std::time::Duration::from_secs(5));

        let expected = if is_cancelled { MemberState::Alive } else { MemberState::Left };
        assert_eq!(cluster.node('b').membership().me().state, expected);
        assert_eq!(cluster.get('a', "k"), "red");
    }
}
