use std::time::Duration;

use super::*;
use crate::model::{Dot, Entry, Imported, Origin, Reply, Request};
use crate::storage::Table;
use crate::storage::memory::{Memory, Tables};
use crate::testing::Cluster;
use crate::testing::partitions::{id, key};

fn at(millis: u64) -> Stamp {
    Stamp { millis, counter: 0 }
}

fn store_with(keys: impl IntoIterator<Item = (u64, u64)>) -> Memory {
    let mut store = Memory::new(Tables::default());
    keys.into_iter().for_each(|(hash, millis)| evidence::add(&mut store, KeyHash(hash), at(millis)).unwrap());
    store
}

/// Copies all evidence as a resync does.
fn copy(from: &Memory, to: &mut Memory) -> Copied {
    let (mut copied, mut after) = (Copied::default(), None);
    loop {
        let part = part(from, 0, after).unwrap();
        assert!(is_well_formed(&part, after));
        copied.adopt(to, after, &part).unwrap();
        if part.is_last {
            return copied;
        }
        after = part.keys.last().map(|(hash, _)| *hash);
    }
}

#[test]
fn a_copy_unites_the_evidence_and_tells_whether_the_peer_lacks_some() {
    let step = u64::MAX / 5000;
    let peers = || (0..2 * MESSAGE_KEYS_MAX as u64).map(|number| (number * step, 5));
    let (peer, all) =
        (store_with(peers()), |store: &Memory| evidence::page(store, None, KeyHash::LAST, 9999).unwrap());
    let cases = [
        (step, 4, false),
        (step, 5, false),
        (step, 6, true),
        (3000 * step + 1, 1, true),
        (u64::MAX, 1, true),
    ];

    for (hash, millis, knows_more) in cases {
        let mut own = store_with([(hash, millis)]);

        assert_eq!(copy(&peer, &mut own).knows_more, knows_more, "{hash} at {millis}");
        assert_eq!(all(&own), all(&store_with(peers().chain([(hash, millis)]))));
    }
}

#[test]
fn a_part_that_does_not_advance_or_has_an_invalid_timestamp_is_malformed() {
    let part = |keys: &[(u64, u64)], is_last| {
        let keys = keys.iter().map(|(hash, millis)| (*hash, at(*millis))).collect();
        Evidence { nonce: 0, keys, is_last, unrecorded: at(0), dropped: at(0) }
    };

    assert!(is_well_formed(&part(&[(4, 1), (5, 1)], false), Some(3)));
    assert!(!is_well_formed(&part(&[(3, 1)], false), Some(3)));
    assert!(!is_well_formed(&part(&[(5, 1), (4, 1)], true), None));
    assert!(!is_well_formed(&part(&[], false), None));
    assert!(!is_well_formed(&part(&[(4, u64::MAX)], true), None));
}

#[test]
fn a_version_is_hidden_only_if_its_own_key_was_deleted_or_the_cluster_may_have_seen_it() {
    let store = store_with([(KeyHash::of(&key("deleted")).0, 50)]);
    let dot = |generation| Dot { origin: Origin::new(generation, 0), seq: 1 };
    let (retired, in_cut, unseen) = (dot(1), dot(5), dot(6));
    let collected = DotSet::from_iter([in_cut]);
    let weigh = |name, dot, millis, own_latest| {
        let gaps = Gaps { unrecorded: at(10), dropped: at(20) };
        let weighing = Weighing { gaps, collected: &collected, retired_below: 2, own_latest: at(own_latest) };
        let held = HeldVersion {
            dot,
            key: key(name),
            stamp: at(millis),
            tombstone: false,
            replaces: DotSet::default(),
        };
        weighing.weigh(&store, &held).unwrap()
    };

    assert_eq!(weigh("deleted", unseen, 50, 0), Weighed::Deleted);
    assert_eq!(weigh("deleted", unseen, 51, 0), Weighed::Alive);
    assert_eq!([retired, in_cut, unseen].map(|dot| weigh("other", dot, 21, 0)), [Weighed::Alive; 3]);
    assert_eq!(weigh("other", unseen, 20, 0), Weighed::Unknown);
    assert_eq!(weigh("other", unseen, 10, 0), Weighed::Deleted, "only a watermark stands for its time");
    assert_eq!(weigh("other", retired, 20, 0), Weighed::Deleted);
    assert_eq!(weigh("other", in_cut, 5, 19), Weighed::Deleted);
    assert_eq!(weigh("other", in_cut, 5, 20), Weighed::Alive, "the peer has its gaps from this side");
}

/// Keys that share the GC watermark of `name`.
fn neighbours(name: &str) -> impl Iterator<Item = String> {
    let group = rows::chunk(&key(name));
    (0..).map(|number| format!("n{number}")).filter(move |other| rows::chunk(&key(other)) == group)
}

/// Node c has written `mine` and `both` behind a partition, and was removed. The others have deleted `both` and a neighbour
/// of `mine` since, and garbage-collected these deletes.
fn after_an_absence() -> Cluster {
    let mut cluster = Cluster::new("a b c", 1);
    cluster.settle();
    cluster.partition("a b d | c");
    cluster.put('c', "mine", "kept");
    cluster.put('c', "both", "older");
    cluster.run(Duration::from_secs(5));
    cluster.ask('a', Request::Remove { id: id('c'), force: true });
    cluster.delete('a', "both");
    cluster.delete('a', &neighbours("mine").next().unwrap());
    cluster.settle();
    assert_eq!(cluster.row_count('a', Table::Records), 0);
    cluster
}

#[test]
fn a_member_that_joined_after_a_collection_has_its_evidence() {
    let mut cluster = after_an_absence();
    cluster.add('d');
    cluster.partition("a b d | c");
    cluster.start('d');
    cluster.settle();
    ['a', 'b'].into_iter().for_each(|name| cluster.crash(name));

    cluster.heal();
    cluster.settle();

    assert_eq!(cluster.get_everywhere("mine"), ["kept"; 2]);
    assert_eq!(cluster.get_everywhere("both"), ["-"; 2]);
}

#[test]
fn a_write_that_is_older_than_the_evidence_stays_and_is_reported() {
    let mut cluster = after_an_absence();
    cluster.crash('b');
    cluster.crash('a');
    let mut disk = Memory::new(cluster.disk('a'));
    let (hash, latest) = (KeyHash::of(&key("both")), evidence::latest_collected(&disk).unwrap());
    for other in 1..=evidence::GROUP_KEYS_MAX as u64 {
        evidence::add(&mut disk, KeyHash(hash.0 ^ other), latest.next()).unwrap();
    }
    disk.persist().unwrap();
    cluster.replace_disk('a', disk.power_loss());
    cluster.start('a');

    cluster.heal();
    cluster.settle();

    assert_eq!(cluster.get_everywhere("both"), ["older"; 2]);
    assert!(cluster.node('c').counters().contains(&("versions_kept_without_evidence", 2)));
}

#[test]
fn an_exported_orphan_is_restored_at_any_node_but_not_after_another_delete() {
    for at in ['a', 'c'] {
        let mut cluster = after_an_absence();
        cluster.heal();
        cluster.settle();
        let store = cluster.node('c').store();
        let orphans: Vec<Entry> =
            rows::orphans(store, None, 9).unwrap().into_iter().flat_map(|row| row.1).collect();
        let exported: Vec<Entry> =
            orphans.iter().map(|entry| rows::restorable(store, entry.clone()).unwrap()).collect();
        let import = |cluster: &mut Cluster, entries: &[Entry]| {
            let Reply::Imported(imported) = cluster.ask(at, Request::Import { entries: entries.to_vec() })
            else {
                panic!()
            };
            cluster.settle();
            imported
        };

        assert_eq!(import(&mut cluster, &orphans), Imported { beaten: 1, ..Imported::default() });
        assert_eq!(import(&mut cluster, &exported), Imported { taken: 1, ..Imported::default() });
        assert_eq!(cluster.get_everywhere("both"), ["older"; 3]);
        assert_eq!(cluster.row_count(at, Table::Orphans), 0);

        cluster.delete('b', "both");
        cluster.settle();
        import(&mut cluster, &exported);
        assert_eq!(cluster.get_everywhere("both"), ["-"; 3]);
    }
}

#[test]
fn removed_elements_displace_no_evidence_of_other_keys_and_their_gap_reaches_peers() {
    for pause in [1, 1000] {
        let (mut store, mut peer, queue) = (store_with([]), store_with([]), key("queue"));
        let item = |number: u64| (queue.row(b'l', &number.to_be_bytes()), at(100_000 + number * pause));
        record(&mut store, &queue, at(5)).unwrap();
        for (key, stamp) in (0..2000).map(item) {
            record(&mut store, &key, stamp).unwrap();
        }
        let gaps = copy(&store, &mut peer).gaps;

        assert!(is_deleted(&peer, &queue, at(5)).unwrap() && gaps == Gaps::default());
        assert!(evidence::page(&store, None, KeyHash::LAST, 9999).unwrap().len() < 400);
        for (key, stamp) in (0..2000).map(item) {
            assert!(
                is_deleted(&peer, &key, stamp).unwrap()
                    || stamp <= evidence::own_gap(&peer, KeyHash::of(&key)).unwrap()
            );
        }
        assert_eq!(is_deleted(&peer, &item(1999).0, item(1999).1).unwrap(), pause > 1);
    }
}
