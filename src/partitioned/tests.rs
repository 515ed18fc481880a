use std::ops::Bound;
use std::time::Duration;

use bytes::Bytes;

use super::*;
use crate::model::{Ack, RecordQuery, Refusal, Reply, Request};
use crate::testing::partitions::{PartitionedCluster, id, key, put, rule};

fn secs(seconds: u64) -> Duration {
    Duration::from_secs(seconds)
}

fn placement(cluster: &mut PartitionedCluster) -> Placement {
    let name = cluster.names()[0];
    cluster.own_mut(name).placement.clone()
}

/// Checks that exactly the owners hold each partition, and that all of them serve.
fn assert_settled(cluster: &mut PartitionedCluster, replicas: usize) {
    for (number, partition) in placement(cluster).partitions().iter().enumerate() {
        let held = cluster.replicas(*partition);
        let is_serving = held.iter().all(|(_, state)| *state == ReplicaState::Serving);
        assert!(held.len() == replicas && is_serving, "partition {number}: {held:?}");
    }
}

#[test]
fn each_node_holds_its_share_and_answers_for_all_keys() {
    let mut cluster = PartitionedCluster::with_rules("a b c d", 1, vec![rule("", 8, 2, None)]);
    assert_settled(&mut cluster, 2);
    for number in 0..40 {
        let at = ['a', 'b', 'c', 'd'][number % 4];
        let reply = cluster.put(at, &format!("k{number:02}"), &number.to_string());
        assert!(matches!(reply, Reply::Written { .. }), "{reply:?}");
    }
    cluster.run(secs(1));
    for at in ['a', 'b', 'c', 'd'] {
        for number in 0..40 {
            assert_eq!(cluster.get(at, &format!("k{number:02}")), number.to_string(), "{at}");
        }
        let query = RecordQuery {
            from: Bound::Included(Bytes::from_static(b"k05")),
            to: Bound::Unbounded,
            limit: 10,
            reverse: false,
        };
        let Reply::Records { records, is_complete, .. } =
            cluster.ask(at, Request::List { partitions: vec![], query, is_partial: false })
        else {
            panic!("no records")
        };
        let keys: Vec<String> = records.iter().map(|record| record.key.to_string()).collect();
        assert_eq!(keys, (5..15).map(|number| format!("k{number:02}")).collect::<Vec<_>>());
        assert!(!is_complete);
    }
}

#[test]
fn a_node_with_a_full_disk_says_so_and_serves_quorum_reads() {
    let mut cluster = PartitionedCluster::with_rules("a b", 1, vec![rule("", 2, 2, None)]);
    cluster.put('a', "k", "1");
    cluster.run(secs(1));

    cluster.fill_disk('a', secs(60));

    assert_eq!(cluster.put('a', "k", "2"), Reply::Refused(Refusal::DiskFull));
    let read = cluster.ask('a', Request::Read { key: key("k"), asked: Ack::Majority, timeout: secs(1) });
    assert!(!matches!(read, Reply::Refused(_)), "{read:?}");
}

#[test]
fn a_write_for_a_node_that_dies_fails_once_the_node_counts_as_down() {
    let mut cluster = PartitionedCluster::with_rules("a b", 1, vec![rule("", 8, 1, None)]);
    let writes = (0..20).map(|number| put(&format!("k{number}"), "v", Ack::Local));
    let sent: Vec<_> = writes.map(|write| cluster.send('a', write).unwrap()).collect();
    cluster.crash('b');
    cluster.run(secs(6));
    let replies: Vec<Reply> =
        sent.into_iter().map(|write| cluster.reply(write).expect("it has ended")).collect();
    let silent = replies.iter().filter(|reply| matches!(reply, Reply::Refused(Refusal::Silent(_)))).count();
    assert!((1..20).contains(&silent), "{replies:?}");
}

#[test]
fn a_step_of_changes_keeps_to_its_limit_although_several_nodes_answer() {
    let mut cluster = PartitionedCluster::with_rules("a b c", 12, vec![rule("", 8, 1, None)]);
    for number in 0..40 {
        cluster.put('a', &format!("k{number}"), "v");
    }
    let mut after: Vec<_> =
        placement(&mut cluster).partitions().iter().map(|id| (*id, Bytes::new())).collect();
    let (mut found, mut steps) = (BTreeSet::new(), 0);
    while found.len() < 40 {
        let request =
            Request::Changes { after: after.clone(), keys_max: 7, bytes_max: 1 << 20, is_partial: false };
        let Reply::Changes(parts) = cluster.ask('a', request) else { panic!("no changes") };
        let changes = parts.iter().flat_map(|part| &part.changes);
        let keys: Vec<_> = changes.map(|record| record.key.clone()).collect();
        assert!((1..=7).contains(&keys.len()), "{keys:?}");
        found.extend(keys);
        after = parts.into_iter().map(|part| (part.partition, part.cursor.unwrap())).collect();
        steps += 1;
    }
    assert!(steps >= 6);
}

#[test]
fn a_new_node_takes_its_share_from_the_others() {
    let mut cluster = PartitionedCluster::with_rules("a b c", 2, vec![rule("", 16, 2, None)]);
    for number in 0..100 {
        cluster.put('a', &format!("k{number}"), "v");
    }
    let own = cluster.own_mut('a').clone();
    cluster.add('d', own);
    cluster.run(secs(40));
    assert_settled(&mut cluster, 2);
    let partitions = placement(&mut cluster).partitions().to_vec();
    let held = partitions.iter().filter(|id| cluster.node('d').replica_state(**id) == ReplicaState::Serving);
    assert!(held.count() > 2);
    for number in 0..100 {
        assert_eq!(cluster.get('d', &format!("k{number}")), "v");
    }
}

#[test]
fn a_leaving_node_hands_everything_over_first() {
    let mut cluster = PartitionedCluster::with_rules("a b c d", 3, vec![rule("", 8, 2, None)]);
    for number in 0..50 {
        cluster.put('b', &format!("k{number}"), "v");
    }
    assert_eq!(cluster.ask('a', Request::Leave { force: false }), Reply::Done);
    cluster.run(secs(1));
    assert_eq!(cluster.names(), ['b', 'c', 'd']);
    assert_settled(&mut cluster, 2);
    for number in 0..50 {
        assert_eq!(cluster.get('c', &format!("k{number}")), "v");
    }
}

#[test]
fn a_node_leaves_although_the_request_has_stopped_waiting() {
    let mut cluster = PartitionedCluster::with_rules("a b c", 3, vec![rule("", 2, 2, None)]);
    cluster.crash('c');
    let reply = cluster.ask('a', Request::Leave { force: false });
    assert!(matches!(&reply, Reply::Refused(Refusal::Member(text)) if text.starts_with("still handing off")));
    cluster.start('c');
    cluster.run(secs(20));
    assert_eq!(cluster.names(), ['b', 'c']);
}

#[test]
fn replicas_of_a_removed_node_are_replaced() {
    let mut cluster = PartitionedCluster::with_rules("a b c d", 4, vec![rule("", 8, 3, None)]);
    for number in 0..50 {
        assert!(matches!(
            cluster.ask('b', put(&format!("k{number}"), "v", Ack::Majority)),
            Reply::Written { .. }
        ));
    }
    cluster.crash('a');
    cluster.run(secs(5));
    assert_eq!(cluster.ask('b', Request::Remove { id: id('a'), force: false }), Reply::Done);
    cluster.run(secs(30));
    assert_settled(&mut cluster, 3);
    for number in 0..50 {
        let key = key(&format!("k{number}"));
        let read = Request::Read { key, asked: Ack::Majority, timeout: secs(2) };
        assert!(matches!(cluster.ask('d', read), Reply::Value(Some(_))));
    }
}

#[test]
fn a_site_works_alone_and_others_reach_its_keys_through_it() {
    let mut cluster = PartitionedCluster::new(5);
    let placement =
        Placement::new([rule("site/berlin/", 1, 0, Some("site=berlin")), rule("", 4, 2, None)]).unwrap();
    for name in ['a', 'b', 'c', 'd'] {
        let site = if name < 'c' { "berlin" } else { "paris" };
        let labels = [("site".to_owned(), site.to_owned())].into();
        cluster.add(name, PlacementSettings { placement: placement.clone(), labels, capacity: 1 });
    }
    cluster.run(secs(20));
    let berlin = placement.partition_of(b"site/berlin/x");
    assert_eq!(cluster.replicas(berlin), [('a', ReplicaState::Serving), ('b', ReplicaState::Serving)]);
    assert!(matches!(cluster.put('d', "site/berlin/door", "open"), Reply::Written { .. }));
    for (inside, outside) in [('a', 'c'), ('a', 'd'), ('b', 'c'), ('b', 'd')] {
        cluster.cut(inside, outside);
        cluster.cut(outside, inside);
    }
    cluster.run(secs(5));
    assert!(matches!(cluster.put('b', "site/berlin/door", "closed"), Reply::Written { .. }));
    cluster.run(secs(1));
    assert_eq!(cluster.get('a', "site/berlin/door"), "closed");
    let (from, to) = (Bound::Included("site/berlin/".into()), Bound::Excluded("site/berlin0".into()));
    let query = RecordQuery { from, to, limit: 10, reverse: false };
    let listed = cluster.ask('a', Request::List { partitions: vec![], query, is_partial: false });
    assert!(matches!(&listed, Reply::Records { records, .. } if records.len() == 1), "{listed:?}");
    let reply = cluster.put('c', "site/berlin/door", "broken");
    assert!(matches!(reply, Reply::Refused(Refusal::Unserved { .. })), "{reply:?}");
    let query = RecordQuery { from: Bound::Unbounded, to: Bound::Unbounded, limit: 10, reverse: false };
    let list = Request::List { partitions: vec![], query, is_partial: true };
    let Reply::Records { unserved, .. } = cluster.ask('c', list) else { panic!("no records") };
    assert!(unserved.iter().any(|left_out| left_out.id == berlin), "{unserved:?}");
    cluster.heal();
    cluster.run(secs(10));
    assert_eq!(cluster.get('c', "site/berlin/door"), "closed");
}

#[test]
fn a_restart_keeps_the_replicas() {
    let mut cluster = PartitionedCluster::with_rules("a", 6, vec![rule("", 4, 3, None)]);
    assert_settled(&mut cluster, 1);
    cluster.put('a', "k", "v");
    cluster.crash('a');
    cluster.start('a');
    assert_eq!(cluster.get('a', "k"), "v");
}

#[test]
fn a_rolling_restart_partitions_a_cluster() {
    let mut cluster = PartitionedCluster::with_rules("a b c d", 7, vec![]);
    for number in 0..60 {
        cluster.put('a', &format!("k{number}"), "first");
    }
    cluster.run(secs(2));
    let placement = Placement::new([rule("", 4, 2, None)]).unwrap();
    for (round, name) in ['a', 'b', 'c', 'd'].into_iter().enumerate() {
        cluster.crash(name);
        cluster.own_mut(name).placement = placement.clone();
        cluster.start(name);
        cluster.run(secs(3));
        for at in ['a', 'b', 'c', 'd'] {
            let key = format!("k{}", round * 10);
            let reply = cluster.put(at, &key, &format!("{round}{at}"));
            assert!(matches!(reply, Reply::Written { .. }), "{at}: {reply:?}");
            assert_ne!(cluster.get(at, "k59"), "-");
            // Equal timestamps would lead to a vote.
            cluster.run(Duration::from_millis(2));
        }
    }
    cluster.run(secs(40));
    assert_settled(&mut cluster, 2);
    for at in ['a', 'b', 'c', 'd'] {
        for round in 0..4 {
            assert_eq!(cluster.get(at, &format!("k{}", round * 10)), format!("{round}d"));
        }
        assert_eq!(cluster.get(at, "k59"), "first");
    }
}

#[test]
fn a_misspelt_label_drops_nothing() {
    let placement = |label| Placement::new([rule("", 2, 0, Some(label))]).unwrap();
    let mut cluster = PartitionedCluster::new(10);
    for name in ['a', 'b'] {
        let labels = [("site".to_owned(), "x".to_owned())].into();
        cluster.add(name, PlacementSettings { placement: placement("site=x"), labels, capacity: 1 });
    }
    cluster.run(secs(10));
    cluster.put('a', "k", "v");
    cluster.run(secs(1));
    for name in ['a', 'b'] {
        cluster.crash(name);
        cluster.own_mut(name).placement = placement("site=xx");
        cluster.start(name);
    }
    cluster.run(secs(20));
    assert_eq!(cluster.get('a', "k"), "v");
    let reason =
        "there is no node with site=xx that could own it; check `on` in the rule and `labels` of the nodes";
    assert_eq!(waits_for(&mut cluster, 'a'), reason);
}

#[test]
fn a_preview_shows_the_owners_without_a_node() {
    let mut cluster = PartitionedCluster::with_rules("a b c", 11, vec![rule("", 8, 2, None)]);
    let preview = Request::Partitions { without: Some(id('a')) };
    let Reply::Partitions(views) = cluster.ask('b', preview) else { panic!() };
    assert!(views.iter().all(|view| view.owners.len() == 2 && !view.owners.contains(&id('a'))));
    assert!(views.iter().any(|view| view.replicas.iter().any(|(name, _)| *name == id('a'))));
}

/// Node a has the only partition, and b has just joined to take it over.
fn before_a_move() -> PartitionedCluster {
    let mut cluster = PartitionedCluster::with_rules("a", 13, vec![rule("", 1, 1, None)]);
    cluster.put('a', "k", "v");
    cluster.events.clear();
    let own = PlacementSettings { capacity: 64, ..cluster.own_mut('a').clone() };
    cluster.add('b', own);
    cluster
}

#[test]
fn the_events_of_a_move_name_sources_and_owners() {
    let mut cluster = before_a_move();
    cluster.run(secs(10));
    let partition = placement(&mut cluster).partitions()[0];
    let events = cluster.events.iter().filter(|(.., event)| event.name.starts_with("partition-"));
    let mut lines: Vec<_> =
        events.map(|(_, at, event)| format!("{at} {} {}", event.name, event.text)).collect();
    lines.sort_by_key(|line| line.starts_with('a'));
    let expected = [
        format!("b partition-gaining {partition}: this node owns it now; sources: [a]"),
        format!("b partition-gained {partition}: this node has all data of it; sources: [a]"),
        format!("a partition-losing {partition}: this node hands it off; owners: [b]"),
        format!("a partition-lost {partition}: this node has dropped it; owners: [b]"),
    ];
    assert_eq!(lines, expected);
}

#[test]
fn a_handoff_names_the_corrupt_record_that_it_drops() {
    let mut cluster = before_a_move();
    let partition = placement(&mut cluster).partitions()[0];
    cluster.crash('a');
    let mut disk =
        PartitionStore::new(Box::new(crate::storage::memory::Memory::new(cluster.backup('a'))), partition);
    let mut damage = crate::storage::Batch::default();
    damage.put(crate::storage::Table::Records, b"k", [0; 64]);
    disk.apply(damage).unwrap();
    cluster.replace_disk('a', Some(disk.take().tables().clone()));
    cluster.start('a');

    cluster.run(secs(20));

    let named = cluster.events.iter().filter(|(.., event)| event.name == "corrupt-record-dropped");
    let texts: Vec<&str> = named.map(|(.., event)| event.text.as_str()).collect();
    assert!(matches!(texts[..], [text] if text.contains("record of k;")), "{texts:?}");
}

/// The reason why the first partition waits, as a node shows it.
fn waits_for(cluster: &mut PartitionedCluster, at: char) -> String {
    let Reply::Partitions(views) = cluster.ask(at, Request::Partitions { without: None }) else { panic!() };
    views[0].waits_for.clone().unwrap_or_default()
}

#[test]
fn the_rows_of_a_dropped_partition_are_deleted_only_once_the_disk_has_space() {
    let mut cluster = before_a_move();
    // One turn cannot delete the rows of so many keys.
    for number in 0..2000 {
        cluster.put('a', &format!("k{number}"), "v");
    }
    let has_rows_to_delete = |cluster: &PartitionedCluster| !cluster.node('a').dropped.is_empty();
    let has_dropped = (0..30_000).any(|_| {
        cluster.run(Duration::from_millis(1));
        has_rows_to_delete(&cluster)
    });
    assert!(has_dropped);

    cluster.fill_disk('a', secs(30));
    cluster.run(secs(20));
    assert!(has_rows_to_delete(&cluster));

    cluster.run(secs(20));
    assert!(!has_rows_to_delete(&cluster));
}

#[test]
fn a_move_to_a_full_disk_waits_and_says_so() {
    let mut cluster = before_a_move();
    cluster.run(Duration::from_millis(400));
    cluster.fill_disk('b', secs(30));
    cluster.run(secs(20));
    assert_eq!(waits_for(&mut cluster, 'b'), "waits for b, whose disk is full; make space on it");
    let reason = "waits for b, which is read-only; if its disk is full, make space on it";
    assert_eq!(waits_for(&mut cluster, 'a'), reason);
    assert_eq!(cluster.get('b', "k"), "v");
    cluster.run(secs(40));
    assert_settled(&mut cluster, 1);
    assert_eq!(waits_for(&mut cluster, 'b'), "");
    assert_eq!(cluster.get('a', "k"), "v");
}

#[test]
fn a_move_to_a_node_that_is_down_waits_and_says_so() {
    let mut cluster = before_a_move();
    cluster.run(Duration::from_millis(400));
    cluster.crash('b');
    cluster.run(secs(10));
    let reason = "waits for b, which is down; start it, or remove it if it will not return";
    assert_eq!(waits_for(&mut cluster, 'a'), reason);
}

#[test]
fn a_rule_that_names_no_node_refuses_writes_and_says_why() {
    let mut cluster = PartitionedCluster::with_rules("a", 14, vec![rule("", 1, 0, Some("site=mars"))]);
    assert!(matches!(cluster.put('a', "k", "v"), Reply::Refused(Refusal::Unserved { .. })));
    assert!(
        waits_for(&mut cluster, 'a').starts_with("there is no node with site=mars that could own it; check")
    );
}
