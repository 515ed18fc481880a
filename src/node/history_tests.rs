//! Policy `history` in a cluster: forks, the views of all nodes, and the resolution of conflicts.

use std::time::Duration;

use crate::model::{
    Ack, Condition, DotSet, Key, Policies, Policy, Refusal, Reply, Request, Strategy, VersionId,
};
use crate::protocol::conflict::history;
use crate::storage::{Table, rows};
use crate::testing::Cluster;
use crate::testing::counted_reads::count_rows;

const KEY: &str = "log/k";

fn cluster(strategy: Strategy) -> Cluster {
    let rules = [(b"log/".to_vec(), Policy::History(strategy))];
    Cluster::with_policies("a b c", 7, Policies::new(rules).expect("a table"))
}

fn patch(cluster: &mut Cluster, at: char, offset: u64, value: &str) -> Reply {
    let (key, value) = (Key::from_path(KEY).unwrap(), value.as_bytes().to_vec().into());
    let (condition, ack, timeout) = (Condition::None, Ack::Local, Duration::from_secs(1));
    let content_type = "text/plain".into();
    cluster.ask(at, Request::Patch { key, offset, value, content_type, condition, ack, timeout })
}

fn put_if(cluster: &mut Cluster, at: char, value: &str, condition: Condition) -> Reply {
    let (key, value) = (Key::from_path(KEY).unwrap(), value.as_bytes().to_vec().into());
    let (ack, timeout) = (Ack::Local, Duration::from_secs(1));
    let content_type = "text/plain".into();
    cluster.ask(at, Request::Put { key, value, content_type, ttl: None, condition, ack, timeout })
}

/// A cluster with a forked history: one common value, then one patch on each side of a partition. The partition has
/// healed.
fn forked(strategy: Strategy) -> Cluster {
    let mut cluster = cluster(strategy);
    cluster.put('a', KEY, "....");
    cluster.settle();
    cluster.partition("a | b c");
    patch(&mut cluster, 'b', 0, "NN");
    patch(&mut cluster, 'a', 1, "LL");
    cluster.run(Duration::from_millis(100));
    cluster.heal();
    cluster.settle();
    cluster
}

fn heads_of(reply: Reply) -> Vec<VersionId> {
    match reply {
        Reply::Refused(Refusal::Heads { heads }) => heads,
        other => panic!("no conflict: {other:?}"),
    }
}

fn read(cluster: &mut Cluster, at: char) -> Reply {
    cluster.ask(at, Request::Get { key: Key::from_path(KEY).unwrap() })
}

#[test]
fn every_strategy_returns_the_same_value_on_all_nodes() {
    let shown = |strategy| forked(strategy).get_everywhere(KEY);

    assert_eq!(shown(Strategy::PreferNetwork), ["NN.."; 3]);
    assert_eq!(shown(Strategy::PreferLocal), [".LL."; 3]);
    assert_eq!(shown(Strategy::LocalOverNetwork), ["NLL."; 3]);
    assert_eq!(shown(Strategy::NetworkOverLocal), ["NNL."; 3]);
}

#[test]
fn a_write_over_a_fork_resolves_it_on_all_nodes() {
    let mut cluster = forked(Strategy::PreferNetwork);

    patch(&mut cluster, 'c', 3, "c");
    cluster.settle();

    assert_eq!(cluster.get_everywhere(KEY), ["NN.c"; 3]);
    for name in ['a', 'b', 'c'] {
        let versions: Vec<_> = cluster.records(name).into_iter().map(|(_, version)| version).collect();
        let dag = history::dag(&versions, &DotSet::default());
        assert_eq!((dag.transactions().len(), dag.heads().len()), (4, 1));
    }
}

#[test]
fn under_fail_only_a_full_write_that_names_all_heads_resolves_a_fork() {
    let mut cluster = forked(Strategy::Fail);
    let heads = heads_of(read(&mut cluster, 'c'));
    let uuids: Vec<_> = heads.iter().map(|head| head.uuid).collect();

    assert_eq!(heads.len(), 2);
    assert_eq!(heads_of(read(&mut cluster, 'a')), heads);
    assert_eq!(heads_of(put_if(&mut cluster, 'a', "x", Condition::None)), heads);
    assert_eq!(heads_of(put_if(&mut cluster, 'a', "x", Condition::Matches(uuids[..1].to_vec()))), heads);
    assert_eq!(heads_of(patch(&mut cluster, 'a', 0, "x")), heads);
    let resolved = put_if(&mut cluster, 'b', "both", Condition::Matches(uuids));
    assert!(matches!(resolved, Reply::Written { .. }), "{resolved:?}");
    cluster.settle();

    assert_eq!(cluster.get_everywhere(KEY), ["both"; 3]);
}

#[test]
fn a_key_in_conflict_does_not_affect_other_keys() {
    let mut cluster = forked(Strategy::Fail);

    cluster.put('a', "log/other", "fine");
    cluster.put('b', "plain", "fine");
    cluster.settle();

    assert_eq!(cluster.get_everywhere("log/other"), ["fine"; 3]);
    assert_eq!(cluster.get_everywhere("plain"), ["fine"; 3]);
    assert_eq!(heads_of(read(&mut cluster, 'b')).len(), 2);
}

#[test]
fn transactions_before_a_delete_do_not_affect_later_values() {
    let mut cluster = cluster(Strategy::LocalOverNetwork);
    cluster.put('a', KEY, "old.");
    cluster.settle();
    cluster.partition("a b | c");
    patch(&mut cluster, 'c', 2, "LL");
    cluster.delete('a', KEY);
    cluster.put('a', KEY, "new");
    cluster.heal();
    cluster.settle();

    assert_eq!(cluster.get_everywhere(KEY), ["new"; 3]);
}

#[test]
fn a_node_that_crashes_between_merges_has_each_transaction_once() {
    let mut cluster = cluster(Strategy::LocalOverNetwork);
    cluster.put('a', KEY, "....");
    cluster.settle();
    cluster.partition("a | b c");
    patch(&mut cluster, 'a', 0, "a");
    patch(&mut cluster, 'b', 1, "b");
    cluster.run(Duration::from_millis(3));
    cluster.crash('c');
    cluster.heal();
    cluster.run(Duration::from_millis(300));
    cluster.crash('b');
    cluster.start('c');
    cluster.start('b');
    cluster.settle();

    assert_eq!(cluster.get_everywhere(KEY), ["ab.."; 3]);
    for name in ['a', 'b', 'c'] {
        // Three transactions, the side note of each node, and the word of both writers that they have raced.
        assert_eq!(cluster.records(name).len(), 8);
        assert_eq!(cluster.row_count(name, Table::Versions), 8);
        assert_eq!(cluster.row_count(name, Table::Records), 1);
        assert_eq!(cluster.row_count(name, Table::Dots), 8);
    }
}

#[test]
fn changes_that_a_policy_does_not_support_are_refused() {
    let mut cluster = cluster(Strategy::PreferLocal);
    let key = Key::from_path("plain").unwrap();
    let (condition, ack, timeout) = (Condition::None, Ack::Local, Duration::from_secs(1));
    let content_type = String::from("text/plain");
    let patch = Request::Patch {
        key,
        offset: 1,
        value: "x".into(),
        content_type: content_type.clone(),
        condition: condition.clone(),
        ack,
        timeout,
    };
    let ttl = Request::Put {
        key: Key::from_path(KEY).unwrap(),
        value: "x".into(),
        content_type,
        ttl: Some(Duration::from_secs(9)),
        condition,
        ack,
        timeout,
    };

    assert!(matches!(cluster.ask('a', patch), Reply::Refused(Refusal::Policy(_))));
    assert!(matches!(cluster.ask('a', ttl), Reply::Refused(Refusal::Policy(_))));
    assert_eq!(cluster.records('a'), []);
}

/// Long enough for the tombstone grace period in a [`Cluster`] and for the garbage collection after it.
const LONG: Duration = Duration::from_secs(40);

/// Number of transactions and side notes on each node.
fn held(cluster: &Cluster) -> [usize; 3] {
    ['a', 'b', 'c'].map(|name| cluster.records(name).len())
}

#[test]
fn transactions_below_a_checkpoint_are_truncated_on_all_nodes() {
    let mut cluster = cluster(Strategy::LocalOverNetwork);
    cluster.put('a', KEY, "one");
    patch(&mut cluster, 'b', 3, "two");
    cluster.settle();
    cluster.put('c', KEY, "three");
    cluster.settle();
    patch(&mut cluster, 'a', 5, "four");

    cluster.run(LONG);

    assert_eq!(held(&cluster), [2; 3], "the checkpoint and what is on top of it");
    assert_eq!(cluster.get_everywhere(KEY), ["threefour"; 3]);
    let tables = [Table::Versions, Table::Dots, Table::GcCandidates];
    for name in ['a', 'b', 'c'] {
        assert_eq!(tables.map(|table| cluster.row_count(name, table)), [2, 2, 0], "{name}");
    }
}

#[test]
fn a_deleted_history_leaves_all_disks() {
    let mut cluster = cluster(Strategy::PreferNetwork);
    cluster.put('a', KEY, "one");
    cluster.settle();
    cluster.delete('b', KEY);

    cluster.run(LONG);

    for table in [Table::Records, Table::Dots, Table::GcCandidates] {
        assert_eq!(['a', 'b', 'c'].map(|name| cluster.row_count(name, table)), [0; 3], "{table:?}");
    }
    assert_eq!(cluster.get_everywhere(KEY), ["-"; 3]);
}

#[test]
fn nothing_is_truncated_while_a_concurrent_write_is_possible() {
    let mut cluster = cluster(Strategy::LocalOverNetwork);
    cluster.put('a', KEY, "....");
    cluster.settle();
    cluster.partition("a b | c");
    patch(&mut cluster, 'c', 3, "c");
    cluster.put('a', KEY, "a");

    cluster.run(LONG);
    assert_eq!(held(&cluster), [2, 2, 2]);

    cluster.heal();
    cluster.run(LONG);
    assert_eq!(held(&cluster), [3 + 3; 3], "a fork is no checkpoint, and each node has noted its side");
    assert_eq!(cluster.get_everywhere(KEY), ["a\0\0c"; 3]);

    cluster.put('b', KEY, "whole");
    cluster.run(LONG);
    assert_eq!(held(&cluster), [1; 3]);
    assert_eq!(cluster.get_everywhere(KEY), ["whole"; 3]);
}

#[test]
fn an_old_backup_does_not_restore_truncated_transactions() {
    let mut cluster = cluster(Strategy::LocalOverNetwork);
    cluster.put('a', KEY, "old");
    patch(&mut cluster, 'b', 3, "er");
    cluster.settle();
    cluster.crash('c');
    let backup = cluster.disk('c');
    cluster.start('c');
    cluster.put('b', KEY, "new");
    cluster.run(LONG);
    assert_eq!(held(&cluster), [1; 3]);

    cluster.crash('c');
    cluster.replace_disk('c', backup);
    cluster.start('c');
    cluster.run(LONG);

    assert_eq!(held(&cluster), [1; 3]);
    assert_eq!(cluster.get_everywhere(KEY), ["new"; 3]);
}

#[test]
fn a_lost_row_is_repaired_from_a_truncated_history() {
    let mut cluster = cluster(Strategy::LocalOverNetwork);
    cluster.put('a', KEY, "old");
    cluster.settle();
    cluster.put('b', KEY, "new");
    cluster.settle();
    patch(&mut cluster, 'c', 0, "N");
    cluster.run(LONG);
    assert_eq!(held(&cluster), [2; 3]);
    let mut batch = crate::storage::Batch::default();
    batch.put(Table::Records, KEY.as_bytes(), b"rot");
    cluster.crash('a');
    cluster.damage('a', batch);
    cluster.start('a');
    read(&mut cluster, 'a');
    cluster.run(LONG);

    assert_eq!(held(&cluster), [2; 3]);
    assert_eq!(cluster.get_everywhere(KEY), ["New"; 3]);
}

/// A cluster in which `c` is away, so that nothing is truncated, and `a` has saved the key so often.
fn saved_often(saves: usize) -> Cluster {
    let mut cluster = cluster(Strategy::PreferNetwork);
    cluster.run(LONG);
    cluster.partition("a b | c");
    for number in 0..saves {
        cluster.put('a', KEY, &format!("save {number}"));
    }
    cluster.run(Duration::from_secs(1));
    cluster
}

#[test]
fn a_request_reads_as_few_rows_after_many_saves_as_after_ten_and_no_edit_is_lost() {
    let key = Key::from_path(KEY).unwrap();
    let rows_read =
        |cluster: &Cluster, name| count_rows(cluster.node(name).store(), |disk| rows::recent(disk, &key)).1;
    let (few, many) = (saved_often(10), saved_often(100));

    for name in ['a', 'b'] {
        assert_eq!(rows_read(&few, name), rows_read(&many, name), "{name}");
    }
    assert_eq!(held(&many), [100, 100, 0]);
}

#[test]
fn a_full_write_makes_room_for_patches_at_once() {
    let mut cluster = saved_often(history::TRANSACTIONS_MAX + 1);

    assert!(matches!(patch(&mut cluster, 'a', 0, "S"), Reply::Written { .. }));
    assert_eq!(cluster.get_everywhere(KEY)[0], format!("Save {}", history::TRANSACTIONS_MAX));
}

#[test]
fn a_record_is_corrupt_if_a_version_on_its_shelf_is_missing() {
    let key = Key::from_path(KEY).unwrap();
    let mut disk = saved_often(20).node('a').store().tables().clone();
    let first = rows::record(&disk, &key).unwrap().versions()[0].dot;
    disk.rows_mut(Table::Versions).remove(&[key.as_bytes(), &rows::encode_dot(first)].concat());

    assert!(!rows::record(&disk, &key).unwrap().is_sound());
}
